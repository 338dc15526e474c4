//! Place of the data in a container: the log directory of the settings, or the volume that another image would use.
//!
//! The directory of all clusters is a symbolic link to that place, so that every `kr` in the container finds the data.

use std::fs;
use std::path::{Path, PathBuf};

use kr_devcluster::ClusterDir;
use kr_os::file::{is_writable, symlink};

use crate::error::InterchangeError;
use kr_text::message::{Level, Message};

/// Link beside the directory of all clusters that points to the image's own volume.
const DEFAULT_LINK: &str = "default";

/// Mount points in the files for other images, with the directories for the data.
const VOLUMES: [(&str, &str); 7] = [
    ("bitnami/kafka/data", "bitnami/kafka/data"),
    ("bitnami/kafka", "bitnami/kafka/data"),
    ("bitnami", "bitnami/kafka/data"),
    ("kafka/data", "kafka/data"),
    ("kafka", "kafka/data"),
    ("tmp/kraft-combined-logs", "tmp/kraft-combined-logs"),
    ("tmp/kafka-logs", "tmp/kafka-logs"),
];

/// Points the link `root` to the place of the data. `image` is the root of the container's files.
pub(super) fn link(
    root: &Path,
    log_dir: Option<PathBuf>,
    image: &Path,
    notes: &mut Vec<Message>,
) -> Result<(), InterchangeError> {
    let dir = match (root.with_file_name(DEFAULT_LINK).canonicalize(), log_dir) {
        (Ok(default), log_dir) => choose(default, log_dir, image, notes),
        (Err(_), Some(dir)) => dir,
        (Err(_), None) => return Ok(()),
    };
    fs::create_dir_all(&dir).map_err(InterchangeError::at("create", &dir))?;
    let dir = dir.canonicalize().map_err(InterchangeError::at("read", &dir))?;
    if root.canonicalize().is_ok_and(|present| present == dir) {
        return Ok(());
    }
    let moved = fs::remove_file(root).and_then(|()| symlink(dir, root));
    moved.map_err(InterchangeError::at("replace", root))
}

/// Returns the directory that the file intends, or the default one with a warning.
fn choose(default: PathBuf, log_dir: Option<PathBuf>, image: &Path, notes: &mut Vec<Message>) -> PathBuf {
    let is_explicit = log_dir.is_some();
    let Some(dir) = log_dir.or_else(|| mounted_directory(image)) else { return default };
    if dir.join("clusters").exists() || (is_explicit && dir.exists()) {
        return dir;
    }

    let has_cluster = |dir: &Path| !ClusterDir::all(dir).is_empty();
    let obstacle = if !is_explicit && has_cluster(&default) {
        "an earlier start has put it there; remove that volume to start again".to_owned()
    } else if !is_explicit && let Some(foreign) = data_of_apache_kafka(&dir) {
        format!(
            "{} has the data of Apache Kafka, which is not used; mount an empty volume",
            foreign.display()
        )
    } else if fs::create_dir_all(&dir).is_err() || !is_writable(&dir) {
        "this user cannot write there; add `user: root` to the service".to_owned()
    } else {
        return dir;
    };

    notes.push(Level::Warning.message(format!(
        "the data is in {}, not in {}: {obstacle}",
        default.display(),
        dir.display()
    )));
    default
}

fn mounted_directory(image: &Path) -> Option<PathBuf> {
    let mounts = kr_text::file::read_lossy(&image.join("proc/self/mounts")).ok()?;
    let points: Vec<&str> =
        mounts.lines().filter_map(|line| line.split(' ').nth(1)?.strip_prefix('/')).collect();
    VOLUMES.iter().find(|(point, _)| points.contains(point)).map(|(_, dir)| image.join(dir))
}

/// Finds a log directory in or beside this one. Some images name it after the host or the broker.
fn data_of_apache_kafka(dir: &Path) -> Option<PathBuf> {
    let entries = dir.ancestors().take(2).flat_map(fs::read_dir).flatten().flatten();
    entries.map(|entry| entry.path()).find(|path| path.join("meta.properties").exists())
}

/// Refuses a directory of all clusters that cannot be written, or that Apache Kafka has used.
pub(super) fn check(root: &Path, cluster_dir: &ClusterDir) -> Result<(), InterchangeError> {
    let shown = root.canonicalize().unwrap_or_else(|_| root.to_owned());
    if root.exists() && !is_writable(root) {
        return Err(InterchangeError::refused(
            format!("cannot write to {}", shown.display()),
            "give the user of the container write access to the volume, or add `user: root` to the service",
        ));
    }
    if root.join("meta.properties").exists() && !cluster_dir.holds_state() {
        return Err(InterchangeError::refused(
            format!("{} contains the data of Apache Kafka", shown.display()),
            "mount an empty volume, or copy the data with `kr dev import`; the files are unchanged",
        ));
    }
    Ok(())
}

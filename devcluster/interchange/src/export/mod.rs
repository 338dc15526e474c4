//! Writes a cluster of `kr dev` for Apache Kafka. The metadata is read from the cluster's files, so it need not run.

mod cluster_file;
mod compose;
mod empty_replicas;
mod nodes;
mod properties;
mod source;
mod strimzi;
mod strimzi_users;

use std::fs;
use std::path::Path;

use kr_devcluster::{ClusterDir, State, check_log_dirs};

use self::source::Source;
pub use self::source::{ExportFormat, Exported};
use crate::copy::{Transfer, create_dir};
use crate::error::InterchangeError;

/// Exports a cluster to `target`, an absolute path of a directory that is empty or does not exist.
///
/// # Errors
/// Fails if a file cannot be read or written, or the data of a running or incomplete cluster is requested. Nothing
/// is left behind.
pub fn export(
    cluster_dir: &ClusterDir,
    state: &State,
    format: ExportFormat,
    target: &Path,
    transfer: &Transfer,
) -> Result<Exported, InterchangeError> {
    // The lock keeps the cluster from running while its data is copied.
    let _lock = match format {
        ExportFormat::PropertiesWithData => {
            let lock = cluster_dir.lock().map_err(InterchangeError::at("lock", cluster_dir.dir()))?;
            let lock = lock.ok_or_else(|| cluster_dir.in_use_error())?;
            check_log_dirs(cluster_dir, state)?;
            Some(lock)
        }
        _ => None,
    };

    let existed = target.exists();
    if existed && target.read_dir().map_err(InterchangeError::at("read", target))?.next().is_some() {
        let reason = format!("{} is not empty", target.display());
        return Err(InterchangeError::refused(reason, "choose another directory with --out"));
    }
    // Commas separate the entries of `log.dirs`.
    if target.to_str().is_none_or(|path| path.contains(',')) {
        let reason = format!("Apache Kafka cannot use the path {}", target.display());
        return Err(InterchangeError::refused(reason, "choose a directory without commas with --out"));
    }

    create_dir(target)?;
    let exported = Source::read(cluster_dir, state, format, target).and_then(|source| match format {
        ExportFormat::Properties => properties::write(&source, None),
        ExportFormat::PropertiesWithData => properties::write(&source, Some(transfer)),
        ExportFormat::Compose => compose::write(&source),
        ExportFormat::Strimzi => strimzi::write(&source),
    });
    if exported.is_err() {
        // The first error is the one to report.
        let _ = remove_content(target).and_then(|()| if existed { Ok(()) } else { fs::remove_dir(target) });
    }
    exported
}

fn remove_content(dir: &Path) -> std::io::Result<()> {
    for entry in dir.read_dir()? {
        let path = entry?.path();
        if path.is_dir() { fs::remove_dir_all(path)? } else { fs::remove_file(path)? }
    }
    Ok(())
}

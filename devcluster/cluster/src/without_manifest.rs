//! Derives the files of a cluster or a snapshot that has no [manifest](crate::ownership), as in releases up to 0.10.0, or
//! whose manifest has lost its end.
//!
//! A readable state file gives their exact names. Without one, only a `meta.properties` shows that there was a cluster.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use kr_log::RealDisk;
use kr_log::meta_properties::MetaProperties;

use crate::load_list;
use crate::names::{
    self, CONTROL, COPIES, LOADS, LOCK, LOGS, PROCESS_LOG, SNAPSHOT_INFO, TEMPORARY_DIRS, entries,
};
use crate::state_file::{FILE_NAME, State, is_log_dir_name};

/// Returns the files of a cluster, relative to its directory.
pub(crate) fn cluster_files(dir: &Path) -> Vec<PathBuf> {
    let mut paths = match State::read(dir) {
        Ok(Some(state)) => {
            let mut paths = names::file_names(&state, &names::users(dir));
            paths.retain(|path| !TEMPORARY_DIRS.map(Path::new).contains(&&**path) || dir.join(path).is_dir());
            paths.retain(|path| path != Path::new(LOADS) || load_list::is_list(&dir.join(path)));
            paths
        }
        Ok(None) => return Vec::new(),
        Err(_) => {
            let log_dirs = formatted_log_dirs(dir);
            if log_dirs.is_empty() {
                return Vec::new();
            }
            let mut paths = vec![FILE_NAME.into(), LOCK.into(), Path::new(LOGS).join(PROCESS_LOG)];
            paths.extend(names::of_run(&log_dirs));
            paths.extend(names::rotated_logs(&paths));
            paths.extend(log_dirs.into_iter().map(PathBuf::from));
            paths
        }
    };
    paths.extend(progress_files(dir));
    paths.extend(logs_of_nodes(dir));
    // A cluster writes some of its logs late or never, so others may have used their names.
    paths.retain(|path| !path.starts_with(LOGS) || path.ends_with(PROCESS_LOG) || is_log(&dir.join(path)));
    // A log directory that is missing may be put back.
    paths
        .retain(|path| is_log_dir_name(&path.to_string_lossy()) || dir.join(path).symlink_metadata().is_ok());
    paths
}

/// Returns the files of a snapshot, relative to its directory.
pub(crate) fn snapshot_files(dir: &Path) -> Vec<PathBuf> {
    let mut paths = match State::read(dir) {
        Ok(Some(state)) => names::of_data(&state, &names::users(dir)),
        _ => formatted_log_dirs(dir).into_iter().map(PathBuf::from).collect(),
    };
    paths.extend([FILE_NAME, SNAPSHOT_INFO].map(PathBuf::from));
    paths
}

/// Returns true if a file that is evidently one of the cluster in this directory is not listed.
pub(crate) fn has_unlisted_file(dir: &Path, is_listed: impl Fn(&Path) -> bool) -> bool {
    let Ok(Some(state)) = State::read(dir) else { return false };
    let mut paths = names::needed_by_start(&state, &[]);
    paths.extend([LOCK.into(), LOADS.into(), Path::new(LOGS).join(PROCESS_LOG)]);
    paths.iter().any(|path| !is_listed(path) && is_written_by_cluster(dir, path, &state))
}

/// Returns true if a path that the cluster needs exists, and cannot be a file of others.
fn is_written_by_cluster(dir: &Path, path: &Path, state: &State) -> bool {
    let found = dir.join(path);
    let Ok(metadata) = found.symlink_metadata() else { return false };

    if is_log_dir_name(&path.to_string_lossy()) {
        let meta = MetaProperties::read(&RealDisk::default(), &found);
        return matches!(meta, Ok(Some(meta)) if meta.cluster_id.as_ref() == Some(&state.cluster_id));
    }
    if path.starts_with(LOGS) {
        return is_log(&found);
    }
    if path == Path::new(LOADS) {
        return load_list::is_list(&found);
    }
    if path == Path::new(CONTROL) {
        let is_socket = !(metadata.is_file() || metadata.is_dir() || metadata.is_symlink());
        return is_socket;
    }
    // The first start writes the other files, so their names were never free.
    metadata.is_file()
}

fn formatted_log_dirs(dir: &Path) -> Vec<String> {
    let is_formatted =
        |name: &str| matches!(MetaProperties::read(&RealDisk::default(), &dir.join(name)), Ok(Some(_)));
    entries(dir).filter(|name| is_log_dir_name(name) && is_formatted(name)).collect()
}

/// Returns true if a file is empty, or begins with a line of a log.
fn is_log(path: &Path) -> bool {
    let example = "1970-01-01T00:00:00.000Z";
    let has_same_form = |(found, expected): (&u8, u8)| {
        *found == expected || found.is_ascii_digit() && expected.is_ascii_digit()
    };

    let mut start = Vec::new();
    let read = File::open(path).and_then(|file| file.take(example.len() as u64).read_to_end(&mut start));
    read.is_ok() && start.iter().zip(example.bytes()).all(has_same_form)
}

/// Returns the logs of all nodes, including removed ones, which the state does not list.
fn logs_of_nodes(dir: &Path) -> Vec<PathBuf> {
    let nodes = entries(&dir.join(LOGS)).filter_map(|name| Some(name.strip_suffix(".log")?.to_owned()));
    let mut paths = names::of_run(&Vec::from_iter(nodes.filter(|name| is_log_dir_name(name))));
    paths.extend(names::rotated_logs(&paths));
    paths
}

/// Returns the progress files of `kr copy`, which the state does not list. Their names end with a hash of 16 digits.
fn progress_files(dir: &Path) -> Vec<PathBuf> {
    let has_hash = |name: &String| {
        let stem = name.strip_suffix(".jsonl").or_else(|| name.strip_suffix(".json"));
        let hash = stem.and_then(|stem| stem.rsplit_once('-')).map(|(_, hash)| hash);
        hash.is_some_and(|hash| hash.len() == 16 && u64::from_str_radix(hash, 16).is_ok())
    };

    let mut paths = Vec::new();
    for archive in entries(&dir.join(COPIES)).map(|name| Path::new(COPIES).join(name)) {
        paths.extend(entries(&dir.join(&archive)).filter(has_hash).map(|name| archive.join(name)));
    }
    paths
}

//! Notices a log directory that has disappeared. A node would format it again, and start without its records.
//!
//! A node formats its own directories, so a missing one may also be new. The cluster therefore keeps an empty file in
//! `formatted/` for each directory that a node has used. Whatever deletes a directory on purpose deletes that file first.

use std::fs;
use std::path::{Path, PathBuf};

use crate::cluster_dir::ClusterDir;
use crate::error::UpError;
use crate::names::FORMATTED;
use crate::state_file::{NodeState, State};
use crate::symlinks::refuse_broken_link;

/// Refuses a cluster that lacks a log directory which one of its nodes has used.
///
/// # Errors
/// Fails with [`UpError::MissingLogDirs`] or [`UpError::BrokenLink`].
pub fn check_log_dirs(cluster_dir: &ClusterDir, state: &State) -> Result<(), UpError> {
    check(cluster_dir, &state.nodes, state.log_dirs)
}

/// Like [`check_log_dirs`], for some nodes. Each broker has `count` log directories.
pub(crate) fn check<'a>(
    cluster_dir: &ClusterDir,
    nodes: impl IntoIterator<Item = &'a NodeState>,
    count: u32,
) -> Result<(), UpError> {
    let names = nodes.into_iter().flat_map(|node| node.log_dir_names(count));
    let log_dirs = names.map(|name| cluster_dir.dir().join(name));

    // A directory that cannot be examined is a failed disk, which the node handles.
    let is_missing = |dir: &PathBuf| matches!(dir.try_exists(), Ok(false)) && marker(dir).exists();
    let paths: Vec<PathBuf> = log_dirs.filter(is_missing).collect();
    paths.iter().try_for_each(|path| refuse_broken_link(path))?;
    if paths.is_empty() { Ok(()) } else { Err(UpError::MissingLogDirs { paths }) }
}

/// Records that a node uses a log directory.
pub(crate) fn remember(cluster_dir: &ClusterDir, log_dir: &Path) {
    // A node must start on a full disk too, and its next start tries again.
    if cluster_dir.claim(&[marker_name(log_dir)]).is_ok() {
        let _ = fs::create_dir(cluster_dir.dir().join(FORMATTED));
        let _ = fs::write(marker(log_dir), []);
    }
}

/// Returns the marker of a log directory, relative to the directory of the cluster.
pub(crate) fn marker_name(log_dir: &Path) -> PathBuf {
    Path::new(FORMATTED).join(log_dir.file_name().unwrap_or_default())
}

fn marker(log_dir: &Path) -> PathBuf {
    log_dir.with_file_name(marker_name(log_dir))
}

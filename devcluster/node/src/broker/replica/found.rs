//! Content of the log directories at startup: logs with their topic ids, checkpoints, and interrupted moves.
//!
//! The scan deletes only what an earlier run had already given up. [`super::removal`] compares the logs with the
//! metadata, once that is current.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use kr_log::clean_shutdown::CleanShutdown;
use kr_log::layout::{self, DirState};
use kr_log::{Disk, LogError, partition_metadata};
use kr_wire::ids::{Offset, TopicId, Uuid};

use super::checkpoints::{Checkpoints, LogName};
use crate::log_dirs::LogDirs;
use crate::partition_key::PartitionKey;

/// Broker state found in the log directories.
pub(crate) struct Found {
    pub(crate) clean: Option<CleanShutdown>,
    /// False if the node started with an empty metadata log.
    pub(super) has_metadata: bool,
    /// Logs that were neither opened nor removed yet. Each log directory can have one with the same name.
    pub(super) logs: BTreeMap<LogName, Vec<FoundLog>>,
    /// Target directories of the moves that were interrupted. They start again after their logs are open.
    pub(super) interrupted_moves: BTreeMap<PartitionKey, PathBuf>,
    pub(super) checkpoints: Checkpoints,
    /// True if the checkpoints have an offset beyond the end of an opened log, or lack its start offset.
    pub(super) has_outdated_checkpoint: bool,
}

/// Directory of a log.
pub(super) struct FoundLog {
    pub(super) dir: PathBuf,
    pub(super) topic_id: StoredId,
}

/// Content of `partition.metadata`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StoredId {
    Known(TopicId),
    /// The file is missing or incomplete, as after a power failure before the first flush.
    Missing,
    Corrupt,
}

impl Found {
    pub(crate) fn new(clean: Option<CleanShutdown>, metadata_log_end: Offset) -> Self {
        Self {
            clean,
            has_metadata: metadata_log_end > Offset::ZERO,
            logs: BTreeMap::new(),
            interrupted_moves: BTreeMap::new(),
            checkpoints: Checkpoints::default(),
            has_outdated_checkpoint: false,
        }
    }

    /// Scans the online directories, and takes those offline that cannot be read. Adds the errors of ignored checkpoints
    /// to `unreadable`.
    ///
    /// **Errors:** the first directory cannot be read.
    pub(crate) fn scan(
        &mut self,
        disk: &dyn Disk,
        log_dirs: &mut LogDirs,
        unreadable: &mut Vec<LogError>,
    ) -> Result<(), LogError> {
        for log_dir in log_dirs.online() {
            if let Err(error) = self.scan_dir(disk, &log_dir, unreadable) {
                log_dirs.fail(&log_dir).ok_or(error)?;
                self.forget_dir(&log_dir);
            }
        }
        Ok(())
    }

    /// Forgets the logs in a failed log directory.
    pub(super) fn forget_dir(&mut self, log_dir: &Path) {
        for logs in self.logs.values_mut() {
            logs.retain(|log| !log.dir.starts_with(log_dir));
        }
    }

    fn scan_dir(
        &mut self,
        disk: &dyn Disk,
        log_dir: &Path,
        unreadable: &mut Vec<LogError>,
    ) -> Result<(), LogError> {
        let io_error = |action, source| LogError::Io { action, path: log_dir.to_owned(), source };
        let entries = disk.list(log_dir).map_err(|error| io_error("list", error))?;

        let mut current = BTreeSet::new();
        let mut abandoned = Vec::new();
        let mut deleted_with_entries = BTreeSet::new();
        for entry in entries.iter().filter(|entry| entry.is_dir && entry.name != layout::METADATA_DIR) {
            let Some(parsed) = layout::parse_partition_dir(&entry.name) else { continue };
            let dir = log_dir.join(&entry.name);
            let name = (parsed.topic, parsed.partition);
            match parsed.state {
                DirState::Current => {
                    let topic_id = read_topic_id(disk, &dir)?;
                    current.insert(name.clone());
                    self.logs.entry(name).or_default().push(FoundLog { dir, topic_id });
                }
                DirState::Deleted => {
                    // A clean shutdown writes all checkpoints anew.
                    if self.clean.is_none() && !has_deletion_id(&entry.name) {
                        deleted_with_entries.insert(name);
                    }
                    abandoned.push(dir);
                }
                DirState::Future => {
                    if let Ok(Some(topic)) = partition_metadata::read(disk, &dir) {
                        let key = PartitionKey { topic, partition: parsed.partition };
                        self.interrupted_moves.insert(key, log_dir.to_owned());
                    }
                    abandoned.push(dir);
                }
                DirState::Stray => {}
            }
        }

        let is_valid = |name: &LogName| current.contains(name) && !deleted_with_entries.contains(name);
        let is_rewritten = self.checkpoints.load(disk, log_dir, is_valid, unreadable)?;
        if is_rewritten {
            disk.sync_dir(log_dir).map_err(|error| io_error("sync", error))?;
        }

        for dir in abandoned {
            // An error is ignored, because the directory only uses disk space.
            let _ = disk.remove_dir_all(&dir);
        }
        Ok(())
    }
}

fn read_topic_id(disk: &dyn Disk, dir: &Path) -> Result<StoredId, LogError> {
    match partition_metadata::read(disk, dir) {
        Ok(id) => Ok(id.map_or(StoredId::Missing, StoredId::Known)),
        Err(LogError::Corrupt { .. }) => Ok(StoredId::Corrupt),
        Err(error) => Err(error),
    }
}

/// Returns the id for the directory name of a deleted log, whose entries have been removed from the checkpoints.
///
/// Releases before 0.7.0 used UUIDs of version 4, and kept the entries for up to a minute, as long as the directory.
pub(super) fn deletion_id(random: Uuid) -> Uuid {
    uuid::Builder::from_custom_bytes(random.into_bytes()).into_uuid()
}

/// Returns true if the directory of a deleted log is named with a [`deletion_id`].
fn has_deletion_id(dir_name: &str) -> bool {
    layout::id_in_dir_name(dir_name).is_some_and(|id| id == deletion_id(id))
}

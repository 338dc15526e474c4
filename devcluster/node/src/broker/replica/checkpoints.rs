//! Content of the offset checkpoints in each log directory. A file is written only when its content changes.
//!
//! Kafka's format identifies a log by the name of its topic. So an entry must be gone before the directory of its log is,
//! or it would apply to the next topic with that name.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use kr_log::checkpoint::{self, Offsets};
use kr_log::{Disk, LogError, layout};
use kr_wire::ids::{Offset, PartitionId};

/// Topic name and partition index.
pub(super) type LogName = (String, PartitionId);

const FILES: [&str; 4] = [
    layout::RECOVERY_POINT_CHECKPOINT,
    layout::LOG_START_CHECKPOINT,
    layout::HIGH_WATERMARK_CHECKPOINT,
    layout::CLEANER_CHECKPOINT,
];

/// Checkpoints by log directory and file name.
#[derive(Debug, Default)]
pub(super) struct Checkpoints {
    dirs: BTreeMap<PathBuf, BTreeMap<&'static str, CheckpointFile>>,
}

#[derive(Debug, Default)]
struct CheckpointFile {
    offsets: Offsets,
    is_changed: bool,
}

/// Entries of one log.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SavedOffsets {
    pub(super) recovery_point: Option<Offset>,
    pub(super) log_start: Option<Offset>,
    pub(super) high_watermark: Option<Offset>,
    pub(super) cleaned_to: Option<Offset>,
}

impl SavedOffsets {
    pub(super) fn highest(self) -> Option<Offset> {
        self.recovery_point.max(self.log_start).max(self.high_watermark).max(self.cleaned_to)
    }
}

impl Checkpoints {
    /// Reads the checkpoints of a log directory, and removes the entries that are not valid. Returns true if a file is
    /// rewritten.
    ///
    /// An unreadable file counts as empty: its logs are recovered, replicated and cleaned from their first segments.
    pub(super) fn load(
        &mut self,
        disk: &dyn Disk,
        log_dir: &Path,
        is_valid: impl Fn(&LogName) -> bool,
        unreadable: &mut Vec<LogError>,
    ) -> Result<bool, LogError> {
        let files = self.dirs.entry(log_dir.to_owned()).or_default();
        for file_name in FILES {
            let file = match checkpoint::read_offsets(disk, &log_dir.join(file_name)) {
                Ok(mut offsets) => {
                    let entries = offsets.len();
                    offsets.retain(|name, _| is_valid(name));
                    CheckpointFile { is_changed: offsets.len() < entries, offsets }
                }
                Err(error) => {
                    unreadable.push(error);
                    CheckpointFile { offsets: Offsets::new(), is_changed: true }
                }
            };
            files.insert(file_name, file);
        }

        let is_changed = files.values().any(|file| file.is_changed);
        self.save(disk, log_dir)?;
        Ok(is_changed)
    }

    /// Returns the entries of the log in `partition_dir`.
    pub(super) fn entries(&self, partition_dir: &Path, name: &LogName) -> SavedOffsets {
        let files = partition_dir.parent().and_then(|log_dir| self.dirs.get(log_dir));
        let entry = |file_name| files?.get(file_name)?.offsets.get(name).copied();
        SavedOffsets {
            recovery_point: entry(layout::RECOVERY_POINT_CHECKPOINT),
            log_start: entry(layout::LOG_START_CHECKPOINT),
            high_watermark: entry(layout::HIGH_WATERMARK_CHECKPOINT),
            cleaned_to: entry(layout::CLEANER_CHECKPOINT),
        }
    }

    /// Removes the entries of the log in `partition_dir`.
    pub(super) fn remove(&mut self, partition_dir: &Path, name: &LogName) {
        let Some(files) = partition_dir.parent().and_then(|log_dir| self.dirs.get_mut(log_dir)) else {
            return;
        };
        for file in files.values_mut() {
            file.is_changed |= file.offsets.remove(name).is_some();
        }
    }

    /// Sets or removes the entry of the log in `partition_dir` in one file.
    pub(super) fn set(
        &mut self,
        partition_dir: &Path,
        file_name: &'static str,
        name: LogName,
        offset: Option<Offset>,
    ) {
        let Some(log_dir) = partition_dir.parent() else { return };
        let file = self.dirs.entry(log_dir.to_owned()).or_default().entry(file_name).or_default();
        let previous = match offset {
            Some(offset) => file.offsets.insert(name, offset),
            None => file.offsets.remove(&name),
        };
        file.is_changed |= previous != offset;
    }

    /// Replaces all entries of a file.
    pub(super) fn replace(&mut self, log_dir: &Path, file_name: &'static str, offsets: Offsets) {
        let file = self.dirs.entry(log_dir.to_owned()).or_default().entry(file_name).or_default();
        file.is_changed |= file.offsets != offsets;
        file.offsets = offsets;
    }

    /// Writes the changed files of a log directory, as chores.
    pub(super) fn save(&mut self, disk: &dyn Disk, log_dir: &Path) -> Result<(), LogError> {
        for (file_name, file) in self.dirs.get_mut(log_dir).into_iter().flatten() {
            if std::mem::take(&mut file.is_changed) {
                checkpoint::write_offsets(disk, &log_dir.join(file_name), &file.offsets)?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn setting_an_entry_keeps_the_others_and_rewrites_the_file_only_for_a_change() {
        let dir = Path::new("/data/t-0");
        let name = |index| ("t".to_owned(), PartitionId(index));
        let mut checkpoints = Checkpoints::default();
        checkpoints.set(dir, layout::LOG_START_CHECKPOINT, name(1), Some(Offset(9)));

        for (start, is_rewritten) in [(Some(5), true), (Some(5), false), (None, true), (None, false)] {
            let start = start.map(Offset);
            checkpoints.dirs.values_mut().flatten().for_each(|(_, file)| file.is_changed = false);
            checkpoints.set(dir, layout::LOG_START_CHECKPOINT, name(0), start);

            let file = &checkpoints.dirs[Path::new("/data")][layout::LOG_START_CHECKPOINT];
            assert_eq!(file.is_changed, is_rewritten);
            assert_eq!(checkpoints.entries(dir, &name(0)).log_start, start);
            assert_eq!(checkpoints.entries(dir, &name(1)).log_start, Some(Offset(9)));
        }
    }
}

//! Moves logs between the log directories of a broker (KIP-113). The log is copied in the background, then replaced by
//! the complete copy.
//!
//! If a restart interrupts a move, it starts again with a new copy.

use std::path::{Path, PathBuf};
use std::time::Duration;

use kr_log::layout::{self, DirState};
use kr_log::{AppendError, Log, LogError, OpenLog, ReadError};
use kr_wire::ids::Offset;

use super::found::deletion_id;
use super::{LogCopy, ReplicaDriver};
use crate::partition_key::PartitionKey;

/// Maximum number of bytes that are copied from a log at once.
const SLICE: usize = 1 << 20;

/// Interval between checks of a complete copy that cannot replace the log yet.
const PAUSE: Duration = Duration::from_millis(50);

/// State of a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Progress {
    Behind,
    Complete,
}

impl ReplicaDriver<'_> {
    /// Starts to move a log to another directory. An earlier move of the log is cancelled, unless it has the same target.
    /// If the log is already in `to`, no new move starts.
    pub(crate) fn move_log(&mut self, key: PartitionKey, to: &Path) {
        let Some(partition) = self.replicas.get(key) else { return };
        let stays = partition.log.dir().starts_with(to);
        let copy = self.replicas.moves.copy(key);
        if copy.is_some_and(|copy| copy.dir().starts_with(to)) {
            return;
        }

        self.cancel_move(key);
        if stays {
            return;
        }

        let id = self.env.random_uuid();
        let Some(partition) = self.replicas.partitions.get(&key) else { return };
        let dir = to.join(layout::partition_dir_in(DirState::Future, &partition.topic, key.partition, id));
        let start = partition.log.start_offset();
        let truncations = partition.log.truncations();
        let config = partition.log.config().clone();
        let open = self.open_at(key, dir, config, Offset::ZERO);
        let opened = Log::open(open).and_then(|(mut log, _)| {
            log.truncate_fully_and_start_at(start)?;
            Ok(log)
        });

        match opened {
            Ok(log) => {
                let now = self.env.now.mono;
                self.replicas.moves.copies.insert(key, LogCopy { log, truncations });
                self.replicas.moves.next_at = Some(now);
            }
            Err(error) => self.storage_failed(&error, "copy a log"),
        }
    }

    /// Cancels the move of a log and deletes the copy.
    pub(super) fn cancel_move(&mut self, key: PartitionKey) {
        let copy = self.replicas.moves.copies.remove(&key);
        if let Some(copy) = copy {
            let dir = copy.log.dir().to_owned();
            drop(copy);
            self.schedule_dir_deletion(dir);
        }
    }

    /// Copies the next part of each log, and replaces logs whose copies are complete.
    pub(super) fn tick_moves(&mut self) {
        let now = self.env.now.mono;
        if self.replicas.moves.next_at.is_none_or(|at| at > now) {
            return;
        }
        let keys: Vec<PartitionKey> = self.replicas.moves.copies.keys().copied().collect();
        let mut next_at = now + PAUSE;
        for key in keys {
            match self.copy_slice(key) {
                Ok(Progress::Behind) => next_at = now,
                Ok(Progress::Complete) => {
                    if let Err(error) = self.finish_move(key) {
                        self.storage_failed(&error, "move a log");
                    }
                }
                Err(error) => {
                    self.storage_failed(&error, "copy a log");
                    self.cancel_move(key);
                }
            }
        }
        self.replicas.moves.next_at = Some(next_at);
    }

    /// Appends the next part of a log to its copy. Returns `Complete` if there was nothing left to copy. Cancels the move
    /// if the partition is gone.
    fn copy_slice(&mut self, key: PartitionKey) -> Result<Progress, LogError> {
        let now = self.env.now;
        let replicas = &mut *self.replicas;
        let Some(copy) = replicas.moves.copies.get_mut(&key) else { return Ok(Progress::Behind) };
        let Some(partition) = replicas.partitions.get(&key) else {
            self.cancel_move(key);
            return Ok(Progress::Behind);
        };

        let start = partition.log.start_offset();
        let end = partition.log.end_offset();
        // The copy starts again if the original was truncated, or has deleted the records that come next.
        if copy.truncations != partition.log.truncations() || copy.log.end_offset() < start {
            copy.truncations = partition.log.truncations();
            copy.log.truncate_fully_and_start_at(start)?;
        }

        let from = copy.log.end_offset();
        if from >= end {
            return Ok(Progress::Complete);
        }

        let records = partition.log.read(from, SLICE, true, end).map_err(|error| match error {
            ReadError::Storage(error) => error,
            other => LogError::Corrupt { path: copy.log.dir().to_owned(), reason: other.to_string() },
        })?;
        let appended = copy.log.append_as_follower(&records, partition.assignment.leader_epoch, now);
        appended.map_err(|error| match error {
            AppendError::Storage(error) => error,
            other => LogError::Corrupt { path: copy.log.dir().to_owned(), reason: other.to_string() },
        })?;
        Ok(Progress::Behind)
    }

    /// Replaces a log by its complete copy, and schedules the deletion of the original. Nothing is appended during this
    /// call. Does nothing while the log is being cleaned; the next tick tries again.
    fn finish_move(&mut self, key: PartitionKey) -> Result<(), LogError> {
        let replicas = &mut *self.replicas;
        let Some(partition) = replicas.partitions.get(&key).filter(|p| !p.log.is_being_cleaned()) else {
            return Ok(());
        };
        let start = partition.log.start_offset();
        let end = partition.log.end_offset();
        let topic = partition.topic.clone();
        let config = partition.log.config().clone();
        let cleaned_to = partition.log.cleaned_to();
        let high_watermark = partition.high_watermark();

        // The copy is closed, gets the directory name of a regular log, and is opened again.
        let Some(copy) = replicas.moves.copies.remove(&key) else { return Ok(()) };
        let dir = self.close_and_rename(copy.log, &layout::partition_dir(&topic, key.partition))?;
        let open = self.open_at(key, dir, config, end);
        let (mut log, _) =
            Log::open(OpenLog { clean: true, log_start: Some(start), high_watermark, ..open })?;
        if let Some(offset) = cleaned_to {
            log.set_cleaned_to(offset);
        }

        self.replace_log(key, log)
    }

    /// Closes a log, and durably gives its directory a new name in the same parent. Returns the new path.
    fn close_and_rename(&self, log: Log, name: &str) -> Result<PathBuf, LogError> {
        let from = log.dir().to_owned();
        let to = from.with_file_name(name);
        let clean = true;
        log.close(clean)?;

        // A log that was never written has no directory.
        if self.env.disk.exists(&from) {
            let io_error = |action, source| LogError::Io { action, path: from.clone(), source };
            self.env.disk.rename(&from, &to).map_err(|error| io_error("rename", error))?;
            self.env.disk.sync_dir(to.parent().unwrap_or(&to)).map_err(|error| io_error("sync", error))?;
        }
        Ok(to)
    }

    /// Gives a partition a log that is completely on disk, and schedules the deletion of the original.
    fn replace_log(&mut self, key: PartitionKey, log: Log) -> Result<(), LogError> {
        let Some(partition) = self.replicas.touch(key) else { return Ok(()) };
        partition.segments_flushed = log.segment_count();
        partition.flushed_at = self.env.now.mono;
        let original = std::mem::replace(&mut partition.log, log);
        self.env.forget_flushes(key);

        // The entries of the log move to the checkpoints of its new log directory.
        self.checkpoint_all();
        self.await_checkpoints();
        if let Some(dir) = original.mark_deleted(deletion_id(self.env.random_uuid()))? {
            // After a crash, the original must not be taken for the log that has the next records.
            let parent = dir.parent().unwrap_or(&dir);
            let synced = self.env.disk.sync_dir(parent);
            synced.map_err(|source| LogError::Io { action: "sync", path: parent.to_owned(), source })?;
            self.schedule_dir_deletion(dir);
        }
        self.log_placed(key);
        Ok(())
    }
}

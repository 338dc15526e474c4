//! Writes the checkpoint of the log start offsets as soon as one has changed.
//!
//! The low watermark counts only saved offsets, so records do not return after DeleteRecords has succeeded. (Kafka
//! writes this checkpoint once a minute.)

use std::collections::BTreeMap;

use kr_log::{ChoreMark, layout};
use kr_wire::ids::Offset;

use super::partition::Partition;
use super::{ReplicaDriver, Replicas, start_to_checkpoint};
use crate::partition_key::PartitionKey;

/// Log start offsets that are not on disk yet.
#[derive(Debug, Default)]
pub(super) struct UnsavedStarts {
    waiting: BTreeMap<PartitionKey, Offset>,
    /// Offsets in the checkpoint that is being written.
    writing: BTreeMap<PartitionKey, Offset>,
    /// End of the chores that write it.
    written_at: Option<ChoreMark>,
}

impl UnsavedStarts {
    /// Notes the log start offset of a partition after a change. `None` means that it was deleted.
    pub(super) fn update(&mut self, key: PartitionKey, partition: Option<&Partition>) {
        let Some(partition) = partition else {
            self.waiting.remove(&key);
            self.writing.remove(&key);
            return;
        };
        if partition.saved_start != partition.log.start_offset() {
            self.waiting.insert(key, partition.log.start_offset());
        }
    }
}

impl ReplicaDriver<'_> {
    /// Completes the checkpoint that is being written, or starts the next one. Returns `true` if it did either.
    pub(crate) fn save_log_starts(&mut self) -> bool {
        let starts = &mut self.replicas.unsaved_starts;
        match starts.written_at {
            Some(mark) if self.env.housekeeping.has_reached(mark) => {
                starts.written_at = None;
                for (key, start) in std::mem::take(&mut starts.writing) {
                    self.log_start_saved(key, start);
                }
                true
            }
            None if !starts.waiting.is_empty() => {
                starts.writing = std::mem::take(&mut starts.waiting);
                self.checkpoint_changed_starts();
                self.replicas.unsaved_starts.written_at = Some(self.env.housekeeping.mark());
                true
            }
            Some(_) | None => false,
        }
    }

    /// Updates the entries of the partitions that are being written, and leaves all others as they are.
    fn checkpoint_changed_starts(&mut self) {
        let Replicas { unsaved_starts, partitions, checkpoints, .. } = self.replicas;
        for partition in unsaved_starts.writing.keys().filter_map(|key| partitions.get(key)) {
            let start = start_to_checkpoint(&partition.log);
            checkpoints.set(partition.log.dir(), layout::LOG_START_CHECKPOINT, partition.log_name(), start);
        }
        self.save_checkpoints();
    }

    fn log_start_saved(&mut self, key: PartitionKey, start: Offset) {
        let Some(partition) = self.replicas.touch(key) else { return };
        partition.saved_start = start;
        if let Some(leader) = partition.assignment.leader {
            self.replicas.fetchers.fetch_soon(key, leader);
        }
    }
}

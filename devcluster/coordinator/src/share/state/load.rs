//! Loading and unloading of a shard, and replay of replicated records.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::primitives::DecodeError;
use kr_wire::share_records::{SharePartitionKey, ShareRecord};
use kr_wire::time::Now;

use super::partition_state::PartitionState;
use super::shard::{ShareStateShard, key_of};
use crate::shard::{Lifecycle, Replayed};

impl ShareStateShard {
    /// Applies the record at an offset of the partition, in log order. Unknown types are skipped.
    ///
    /// # Errors
    /// Returns an error if the record is malformed. The state is then unchanged.
    pub fn replay(&mut self, record: Replayed<'_>, at: Offset) -> Result<(), DecodeError> {
        if let Some(record) = ShareRecord::decode(record.key, record.value)? {
            self.apply(record, at);
        }
        Ok(())
    }

    /// Activates the shard after all records were replayed.
    pub fn loaded(&mut self, now: Now) {
        self.lifecycle = Lifecycle::Active;
        self.schedule_maintenance(now);
    }

    /// Deactivates the shard because another broker has become the coordinator. Pending and further requests are
    /// answered with NOT_COORDINATOR.
    pub fn unload(&mut self) {
        self.lifecycle = Lifecycle::Unloaded;
        for mut entry in std::mem::take(&mut self.entries).into_values() {
            for token in entry.take_waiting() {
                self.reply(token, Err(ErrorCode::NOT_COORDINATOR));
            }
        }
        self.timers.clear();
    }

    /// Applies a replicated record.
    pub(super) fn apply(&mut self, record: ShareRecord, at: Offset) {
        let key = key_of(&record).clone();
        let entry = self.entries.entry(key.clone()).or_default();
        let before = entry.state.take();
        let snapshot_before = before.as_ref().and_then(|state| state.snapshot_at);
        match record {
            ShareRecord::Snapshot(_, Some(snapshot)) => {
                let limit = self.config.updates_per_snapshot;
                entry.state = Some(PartitionState::after_snapshot(before.as_ref(), snapshot, at, limit));
                self.snapshot_written(key, snapshot_before, at);
            }
            ShareRecord::Update(_, Some(update)) => {
                entry.state = Some(PartitionState::after_update(before, update));
            }
            ShareRecord::Snapshot(_, None) | ShareRecord::Update(_, None) => {
                if entry.change.is_none() && entry.waiting.is_empty() {
                    self.entries.remove(&key);
                }
                self.snapshot_written(key.clone(), snapshot_before, at);
                self.snapshots.remove(&(at, key));
            }
        }
    }

    /// Registers a new snapshot, and updates the first offset that is still needed.
    fn snapshot_written(&mut self, key: SharePartitionKey, before: Option<Offset>, at: Offset) {
        if let Some(before) = before {
            self.snapshots.remove(&(before, key.clone()));
        }
        self.snapshots.insert((at, key));
        if let Some((oldest, _)) = self.snapshots.first() {
            self.needed_from = *oldest;
        }
    }
}

//! Maintenance of the log: snapshots of idle states, pruning of obsolete records, and removal of deleted topics.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_wire::ids::TopicId;
use kr_wire::share_records::{SharePartitionKey, ShareRecord, ShareSnapshotValue};
use kr_wire::time::Now;

use super::shard::{Entry, ShareStateShard, ShareStateTimer, Work};

/// Maximum number of snapshots per batch.
const SNAPSHOTS_PER_APPEND: usize = 1000;
/// Minimum interval between two runs of the same task.
const MIN_INTERVAL: Duration = Duration::from_millis(10);

impl ShareStateShard {
    /// Returns the topics that have a share partition with state.
    pub fn topics(&self) -> BTreeSet<TopicId> {
        self.entries.keys().map(|key| key.topic_id).collect()
    }

    /// Deletes the states of topics that were deleted.
    pub fn topics_deleted(&mut self, topics: &BTreeSet<TopicId>, now: Now) {
        let deleted = self.entries.keys().filter(|key| topics.contains(&key.topic_id));
        for key in deleted.cloned().collect::<Vec<_>>() {
            if let Some(entry) = self.entries.get_mut(&key) {
                entry.waiting.push_back(Work::Purge);
            }
            self.run(&key, now);
        }
    }

    pub(super) fn schedule_maintenance(&mut self, now: Now) {
        let cold = self.config.cold_snapshot_interval.max(MIN_INTERVAL);
        self.timers.set(ShareStateTimer::ColdSnapshots, now.mono + cold);
        self.timers.set(ShareStateTimer::Prune, now.mono + self.config.prune_interval.max(MIN_INTERVAL));
    }

    /// Writes new snapshots of idle states, because an old snapshot prevents pruning of all later records. Does nothing
    /// if every state already has such a snapshot.
    pub(super) fn snapshot_cold_states(&mut self, now: Now) {
        let interval = self.config.cold_snapshot_interval.max(MIN_INTERVAL);
        self.timers.set(ShareStateTimer::ColdSnapshots, now.mono + interval);

        let states = self.entries.values().filter_map(|entry| entry.state.as_ref());
        if states.clone().all(|state| state.current.create_timestamp != state.current.write_timestamp) {
            return;
        }

        let age = i64::try_from(interval.as_millis()).unwrap_or(i64::MAX);
        let snapshot_if_cold = |(key, entry): (&SharePartitionKey, &Entry)| {
            if entry.change.is_some() {
                return None;
            }
            let current = &entry.state.as_ref()?.current;
            let is_cold = now.wall_ms.saturating_sub(current.write_timestamp) >= age;
            let snapshot = ShareSnapshotValue {
                snapshot_epoch: current.snapshot_epoch + 1,
                write_timestamp: now.wall_ms,
                ..current.clone()
            };
            is_cold.then(|| ShareRecord::Snapshot(key.clone(), Some(snapshot)))
        };
        let records: Vec<ShareRecord> = self.entries.iter().filter_map(snapshot_if_cold).collect();
        for records in records.chunks(SNAPSHOTS_PER_APPEND) {
            self.append(records.to_vec());
        }
    }

    pub(super) fn prune(&mut self, now: Now) {
        let interval = self.config.prune_interval.max(MIN_INTERVAL);
        self.timers.set(ShareStateTimer::Prune, now.mono + interval);
        if self.needed_from > self.pruned_to {
            self.pruned_to = self.needed_from;
            self.delete_records(self.needed_from);
        }
    }
}

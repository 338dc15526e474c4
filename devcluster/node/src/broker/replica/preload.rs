//! Opens the logs of a starting broker in small groups, before the broker takes part.
//!
//! Opening thousands of logs at once would take longer than the timeouts of the quorum. The replicas are neither
//! leaders nor followers before the broker takes part, and the metadata may still change.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use kr_log::Log;
use kr_metadata::{Delta, Image, PartitionDelta};
use kr_wire::ids::{NodeId, Offset};
use kr_wire::time::Mono;

use crate::log_dirs::LogDirs;
use crate::partition_key::PartitionKey;

/// Log, with the high watermark from its checkpoint.
pub(crate) type OpenedLog = (Log, Offset);

/// Logs that are opened in advance.
#[derive(Debug, Default)]
pub(crate) struct Preload {
    waiting: VecDeque<(PartitionKey, Arc<str>)>,
    opened: BTreeMap<PartitionKey, OpenedLog>,
    /// Time at which the next logs must be opened, which is always immediately.
    due: Option<Mono>,
}

impl Preload {
    /// Schedules the logs of the partitions that a broker hosts. New ones have no files and are opened later.
    pub(super) fn expect(&mut self, delta: &Delta, broker: NodeId, log_dirs: &LogDirs, now: Mono) {
        if !delta.deleted.is_empty() {
            let deleted: BTreeSet<_> = delta.deleted.iter().map(|topic| topic.id).collect();
            self.waiting.retain(|(key, _)| !deleted.contains(&key.topic));
            self.opened.retain(|key, _| !deleted.contains(&key.topic));
        }
        let hosted = delta.partitions.iter().filter(|change| change.after.replicas.contains(&broker));
        let may_exist = |change: &&PartitionDelta| log_dirs.may_hold(&change.topic, change.partition);
        for change in hosted.filter(|change| change.before.is_none()).filter(may_exist) {
            let key = PartitionKey { topic: change.topic_id, partition: change.partition };
            self.waiting.push_back((key, Arc::clone(&change.topic)));
        }
        self.due = Some(now);
    }

    /// Returns the next partition whose log must be opened, with the name of its topic.
    pub(super) fn next(&mut self, now: Mono) -> Option<(PartitionKey, Arc<str>)> {
        self.due = Some(now);
        self.waiting.pop_front()
    }

    /// Adds an opened log.
    pub(super) fn add(&mut self, key: PartitionKey, log: OpenedLog) {
        self.opened.insert(key, log);
    }

    /// Returns an opened log.
    pub(crate) fn take(&mut self, key: PartitionKey) -> Option<OpenedLog> {
        self.opened.remove(&key)
    }

    /// Returns true if there are more logs to open.
    pub(crate) fn is_pending(&self) -> bool {
        !self.waiting.is_empty()
    }

    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        if self.is_pending() { self.due } else { None }
    }

    /// Closes logs that are no longer needed, because their partitions were deleted or moved in the meantime.
    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }
}

/// Maximum number of replicas assigned per turn. They take some milliseconds.
const ASSIGNED: usize = 500;

/// Replicas of a broker that is about to take part.
pub(crate) struct Joining {
    /// Metadata that contains the replicas. Later changes follow when all are assigned.
    image: Image,
    left: VecDeque<PartitionDelta>,
}

impl Joining {
    pub(crate) fn new(image: Image) -> Self {
        let left = Delta::between(&Image::default(), &image).partitions.into();
        Self { image, left }
    }

    pub(crate) fn image(&self) -> &Image {
        &self.image
    }

    /// Removes and returns the replicas to assign in this turn.
    pub(crate) fn next_group(&mut self) -> Vec<PartitionDelta> {
        self.left.drain(..self.left.len().min(ASSIGNED)).collect()
    }

    /// Returns true if more replicas are assigned in the next turns.
    pub(crate) fn has_more(&self) -> bool {
        !self.left.is_empty()
    }
}

//! Determines whether a `/migration` that records a completed copy belongs to this migration or to an earlier attempt.
//!
//! New controllers trust the node (`KRaftMigrationDriver`, BECOME_CONTROLLER): they skip the copy, and delete what they
//! do not know from ZooKeeper (strimzi-kafka-operator#11262).

use crate::model::{Controller, MigrationNode};
use crate::source::log_facts::{LogFacts, Migration};

/// Time without a write after which dual write counts as stopped. It normally writes to ZooKeeper twice per second,
/// even without changes.
pub(crate) const MAX_IDLE_MS: i64 = 30_000;

/// Origin of `/migration`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mark {
    /// The controllers of this metadata log.
    UnderWay,
    /// No log was given, or it was copied before the node was written.
    Unknown,
    /// An earlier attempt.
    Leftover,
}

impl Mark {
    /// Classifies the node by the controller in ZooKeeper and the metadata log; `None` if nothing was copied yet.
    pub(crate) fn of(
        node: Option<&MigrationNode>,
        controller: Option<&Controller>,
        log: Option<&LogFacts>,
        now_ms: i64,
    ) -> Option<Self> {
        let node = node.filter(|node| node.metadata_offset > 0)?;
        // After the copy, the active controller must be a KRaft controller.
        if controller.is_some_and(|controller| !controller.is_kraft()) {
            return Some(Self::Leftover);
        }
        let Some(log) = log else { return Some(Self::Unknown) };
        let is_older = log.appended_ms < node.modified_ms;
        let has_it = (log.epoch, log.end - 1) >= (node.metadata_epoch, node.metadata_offset);
        Some(match log.committed() {
            // The log may have been copied a moment before the node was written.
            _ if is_older && !has_it && node.modified_ms - log.appended_ms <= MAX_IDLE_MS => Self::Unknown,
            Some(Migration::Pre) => Self::Leftover,
            _ if has_it => Self::UnderWay,
            // A follower's log may be a moment behind.
            _ if now_ms - node.modified_ms <= MAX_IDLE_MS => Self::Unknown,
            _ => Self::Leftover,
        })
    }
}

//! Tells a crash loop from a job that runs often. Pure.

use std::collections::BTreeSet;

use super::progress::stands_still;
use super::{GroupEvidence, PartitionTimes};

impl GroupEvidence {
    /// Returns true if all members keep being replaced. A job that runs every minute does that, too.
    pub(crate) fn keeps_restarting(&self) -> bool {
        let seen = &self.second;
        let restarts = &seen.times.restarts;
        restarts.start_ms(seen.at_ms).is_some_and(|start_ms| {
            seen.group.members.iter().all(|member| restarts.has_joined_since(&member.id, start_ms))
        })
    }

    /// Returns true if the members keep being replaced, and a partition has stood still for the whole life of one of them.
    pub(crate) fn restarts_without_commit(&self) -> bool {
        let seen = &self.second;
        let restarts = &seen.times.restarts;
        let Some(start_ms) = restarts.start_ms(seen.at_ms) else { return false };
        let has_waited = |times: &PartitionTimes| times.unread.is_some_and(|unread| unread.at_ms < start_ms);

        let (moved, unmoved): (Vec<_>, Vec<_>) =
            seen.times.partitions.iter().partition(|(_, times)| times.committed.at_ms > start_ms);
        // A job may take several runs for a backlog.
        if moved.iter().any(|(_, times)| has_waited(times)) {
            return false;
        }

        // A job that commits only in other topics may have dropped this one.
        let topics: BTreeSet<&str> = moved.iter().map(|(partition, _)| &*partition.topic).collect();
        let is_read = |topic: &str| self.should_read(topic) && (topics.is_empty() || topics.contains(topic));
        unmoved.iter().any(|(partition, times)| {
            // An older owner hangs, whatever the other members do.
            let has_only_new_owners =
                times.owners.iter().all(|owner| restarts.has_joined_since(&owner.member, start_ms));
            has_waited(times)
                && has_only_new_owners
                && is_read(&partition.topic)
                && stands_still(self, partition)
        })
    }
}

//! Finds the waits that a command cannot judge. Pure.
//!
//! A running view has seen records arrive and members leave. A command has only timestamps and a few seconds of
//! observations, so it tells a user who asks about a group if that view could have an alarm.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;

use crate::group::finding::note;
use crate::group::{
    COMMITTED_WITHIN_MS, FindingId, GroupEvidence, GroupFinding, Limit, NextRecord,
    rarely_committed_within_ms,
};
use crate::problems::late_group;

impl GroupEvidence {
    /// Returns a note if only a running view can tell whether the group is late.
    pub(super) fn unclear_wait_note(&self) -> Option<GroupFinding> {
        note(
            FindingId::NeedsWatching,
            format!(
                "a single check cannot tell whether group {} is late in {}",
                self.second.group.id,
                self.unclear_wait()?
            ),
            vec![
                "this command cannot see how long the group has been behind, or made no progress".to_owned(),
            ],
            "if `kr tui` or the exporter has an alarm for the group, trust that alarm",
        )
    }

    /// Returns a partition in which the group may be late without an alarm. Prefers one that stands still.
    fn unclear_wait(&self) -> Option<&TopicPartition> {
        let seen = &self.second;
        if self.expectations.ignores_group(&seen.group.id) || late_group::alarm(self).is_some() {
            return None;
        }

        let mut partitions =
            self.read_partitions().filter(|partition| !self.expectations.ignores_topic(&partition.topic));
        if !seen.has_offsets() {
            // Without a declared limit, the group is assumed to store its offsets elsewhere.
            self.expectations.max_lag_of(&seen.group.id)?;
            return partitions.find(|partition| seen.log(partition).start < seen.log(partition).end);
        }
        // A command looks only once at members whose unread records are all new.
        if self.is_provisional {
            return None;
        }
        let has_limit = self.expectations.max_lag_of(&seen.group.id).is_some();
        let mut added = if has_limit { seen.added_partitions() } else { BTreeSet::new() };
        added.retain(|partition| seen.log(partition).start < seen.log(partition).end);
        partitions
            .filter(|partition| added.contains(partition) || self.may_be_late_in(partition))
            .min_by_key(|partition| self.has_moved(partition))
    }

    fn may_be_late_in(&self, partition: &TopicPartition) -> bool {
        let seen = &self.second;
        let Some(since) = late_group::waiting_since(seen, partition) else { return false };
        let first_end = self.oldest().log(partition).end;
        if first_end.is_some() && seen.committed(partition) >= first_end {
            return false;
        }

        !since.is_exact
            || self.may_be_compacted(partition)
            || seen.at_ms - since.at_ms > self.harmless_wait_ms(partition)
    }

    /// Returns true if records after the committed offset may be gone, so that the next one is too new to date the wait.
    fn may_be_compacted(&self, partition: &TopicPartition) -> bool {
        let next = self.second.times.partitions.get(partition).and_then(|times| times.next.as_ref());
        match (next, self.second.committed(partition)) {
            // A single offset is usually a transaction marker.
            (Some(NextRecord::Found(record)), Some(committed)) => record.offset - committed > 1,
            _ => false,
        }
    }

    /// Returns the wait that is no alarm, whatever has happened to the group before.
    fn harmless_wait_ms(&self, partition: &TopicPartition) -> i64 {
        let group = &self.second.group;
        if let Some(declared) = self.expectations.max_lag_of(&group.id)
            && self.second.committed(partition).is_some()
        {
            Limit::Declared(declared).ms()
        } else if !self.has_moved(partition) {
            rarely_committed_within_ms(group).unwrap_or(COMMITTED_WITHIN_MS)
        } else if group.members.is_empty() {
            Limit::Stopped.ms()
        } else {
            Limit::WithMembers.ms()
        }
    }
}

//! Tells a crash loop from a job that runs often, also with the changes that the coordinator has stored. Pure.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_wire::ids::Offset;

use super::progress::stands_still;
use super::restarts::{self, Restarts};
use super::{GroupEvidence, GroupObservation, NAMED_AFTER_MS, PartitionTimes};

/// Wait from which the past of a group is worth reading, unless the group is stable.
const UNSETTLED_WAIT_MS: i64 = 15_000;

/// Record of `__consumer_offsets` about a group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum GroupChange {
    /// A rebalance of a classic group has ended with these members.
    Members(BTreeSet<String>),
    /// A member of another type of group has joined.
    Joined(String),
    /// It has left.
    Left(String),
    /// The group has committed an offset, which may be the same as before.
    Committed(TopicPartition, Offset),
}

/// Changes of a group that its coordinator has stored. They show restarts that no observation has caught.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupPast {
    /// Time from which the changes are complete, in milliseconds since 1970.
    pub since_ms: i64,
    /// Changes with their times, the oldest first.
    pub changes: Vec<(i64, GroupChange)>,
}

impl GroupPast {
    /// Time that covers the slowest crash loop.
    pub const SPAN_MS: i64 = restarts::SPAN_MS;

    /// Returns the restarts up to an observation.
    fn restarts(&self, seen: &GroupObservation) -> Option<Restarts> {
        let mut restarts = Restarts::default();
        let mut members: Option<BTreeSet<&str>> = None;
        for (at_ms, change) in &self.changes {
            let mut before = members.clone().unwrap_or_default();
            let mut after = before.clone();
            match change {
                GroupChange::Committed(..) => continue,
                GroupChange::Joined(id) => after.extend([id.as_str()]),
                GroupChange::Left(id) => {
                    before.insert(id);
                    after.remove(id.as_str());
                }
                GroupChange::Members(ids) => {
                    after = ids.iter().map(String::as_str).collect();
                    if members.is_none() {
                        // They may have joined long ago.
                        before.clone_from(&after);
                    } else if before.is_empty() && after.is_empty() {
                        // A member has come and gone within one rebalance, so its id was never stored.
                        before.insert("");
                        restarts.observe(*at_ms, &after, &before);
                    }
                }
            }
            restarts.observe(*at_ms, &before, &after);
            members = Some(after);
        }

        restarts.observe(seen.at_ms, &members?, &seen.member_ids());
        Some(restarts)
    }

    /// Returns the time since which the committed offset of each partition has stayed the same, with that offset.
    fn commits(&self) -> BTreeMap<&TopicPartition, (i64, Offset)> {
        let mut commits = BTreeMap::new();
        for (at_ms, change) in &self.changes {
            if let GroupChange::Committed(partition, offset) = change
                && commits.get(partition).is_none_or(|(_, before)| before != offset)
            {
                commits.insert(partition, (*at_ms, *offset));
            }
        }
        commits
    }
}

impl GroupEvidence {
    /// Returns true if records wait in a partition that stands still, so that restarts could be the cause.
    pub fn needs_past(&self) -> bool {
        let seen = &self.second;
        let wait_ms = if seen.is_settled() { NAMED_AFTER_MS } else { UNSETTLED_WAIT_MS };
        let has_waited = |partition| seen.unread_age_ms(partition) >= Some(wait_ms);
        self.read_partitions().any(|partition| has_waited(partition) && stands_still(self, partition))
    }

    /// Adds what the coordinator has stored, if it shows restarts.
    pub fn add_past(&mut self, past: &GroupPast) {
        let seen = &mut self.second;
        let Some(restarts) = past.restarts(seen) else { return };
        if restarts.start_ms(seen.at_ms).is_none() {
            return;
        }
        seen.times.restarts = restarts;

        let commits = past.commits();
        for (partition, times) in &mut seen.times.partitions {
            let current = seen.positions.get(partition).and_then(|position| position.offset());
            let since_ms = match commits.get(partition) {
                None => past.since_ms,
                Some((at_ms, offset)) if Some(*offset) == current => *at_ms,
                Some(_) => continue,
            };
            if !times.committed.is_exact {
                times.committed.at_ms = times.committed.at_ms.min(since_ms);
            }
        }
    }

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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::Since;
    use crate::group::scenarios::*;

    const NOW_MS: i64 = 1_000_000;

    /// Returns a group without members, at offset 4, whose next record has waited for this time.
    fn stopped(waited_ms: i64) -> GroupEvidence {
        let mut now = observation(NOW_MS, Some(4), 0, 10, 10);
        now.group.members.clear();
        now.group.state = "Empty".to_owned();
        let mut seen = GroupObservation::new(NOW_MS, now.group, now.positions, None);
        seen.times.partitions.entry(topic_partition(0)).or_default().unread =
            Some(Since { at_ms: NOW_MS - waited_ms, is_exact: true });
        case(seen.clone(), seen)
    }

    /// Returns changes that are five seconds apart and end now: `ab` are members, `+a` joins, `-a` leaves, `4` is a commit.
    fn past(steps: &str) -> GroupPast {
        let change = |step: &str| match (step.split_at_checked(1), step.parse()) {
            (Some(("+", id)), _) => GroupChange::Joined(id.to_owned()),
            (Some(("-", id)), _) => GroupChange::Left(id.to_owned()),
            (_, Ok(offset)) => GroupChange::Committed(topic_partition(0), Offset(offset)),
            _ => GroupChange::Members(step.chars().map(String::from).collect()),
        };
        let times = (0..).map(|age| NOW_MS - age * 5_000);
        let mut changes = Vec::from_iter(times.zip(steps.rsplit(',').map(change)));
        changes.reverse();
        GroupPast { since_ms: 0, changes }
    }

    #[test]
    fn stored_changes_show_a_crash_loop_to_a_single_observation() {
        for (what, steps, is_restarting) in [
            ("closes", "a,,b,,c,", true),
            ("is killed", "a,b,c,", true),
            ("closes during its first rebalance", ",,,", true),
            ("new protocol", "-a,+b,-b,+c,-c", true),
            ("commits the same offset again", "a,4,,b,4,,c,4,", true),
            ("job that works off a backlog", "a,2,,b,3,,c,4,", false),
            ("one rolling restart", "ab,b,bx,x,xy,", false),
            ("scales", "+a,+b,+c,-a,-c,-b", false),
            ("ran once", ",a,", false),
        ] {
            let mut case = stopped(300_000);
            case.add_past(&past(steps));
            assert_eq!(
                found(&case),
                [if is_restarting { "!rebalance-loop" } else { "!no-members" }],
                "{what}"
            );
        }
    }

    #[test]
    fn stored_changes_alone_raise_no_alarm_because_records_may_have_old_event_times() {
        let mut case = stopped(900_000);
        case.add_past(&past("a,,b,,c,"));
        assert!(case.restarts_without_commit() && !case.summary().has_alarm());
    }

    #[test]
    fn past_is_not_read_for_new_records() {
        assert_eq!([5_000, 60_000].map(|waited_ms| stopped(waited_ms).needs_past()), [false, true]);
    }
}

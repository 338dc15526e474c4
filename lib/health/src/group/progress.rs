//! Finds the partitions in which a group makes no progress. Pure.

use std::collections::BTreeSet;

use kr_client::admin::{GroupMember, GroupType, TopicPartition};
use kr_text::count::counted;
use kr_text::duration::{millis, show_seconds};
use kr_wire::ids::Offset;

use super::finding::{FindingId, GroupFinding, names, note};
use super::{
    COMMITTED_WITHIN_MS, GroupEvidence, GroupObservation, LEFT_BEHIND_AFTER_MS, NextRecord, Pace, Since,
    rarely_committed_within_ms,
};

/// Time for which a commit shows that a group works. Consumers that crash commit only between their restarts.
const COMMIT_COUNTS_MS: i64 = 75_000;

/// Partition with unread records whose committed offset stays the same.
pub(crate) struct StalledPartition<'a> {
    pub partition: &'a TopicPartition,
    pub owners: Vec<&'a GroupMember>,
    /// True if its owners work through a backlog in other partitions. Consumers process one partition after another.
    pub is_waiting: bool,
}

impl StalledPartition<'_> {
    pub fn describe(&self, case: &GroupEvidence) -> String {
        let partition = self.partition;
        let seen = &case.second;
        let busy = if self.is_waiting { ", which is busy with other partitions" } else { "" };
        let reader = match self.owners[..] {
            [] => "no member has it now".to_owned(),
            _ => format!("read by {}{busy}", names(&self.owners)),
        };

        let (Some(offset), Some(lag)) = (seen.committed(partition), seen.lag(partition)) else {
            return format!("{partition}: new records, but no committed offset, {reader}");
        };
        let age = seen
            .unread_since(partition)
            .map(|unread| format!(", the oldest {} old", unread.describe(seen.at_ms)));
        format!(
            "{partition}: stays at {offset} with {}{}; {reader}",
            counted(lag, "unread record"),
            age.unwrap_or_default()
        )
    }
}

/// Returns true if the group has read everything up to an open transaction. Members that have not committed yet may have
/// started there.
pub(crate) fn is_blocked(observation: &GroupObservation, partition: &TopicPartition) -> bool {
    waits_for_transaction(observation, partition, next_record(observation, partition))
}

/// Returns the offset of the first record after the committed one. Markers of earlier transactions can lie between them.
fn next_record(observation: &GroupObservation, partition: &TopicPartition) -> Option<Offset> {
    match observation.times.partitions.get(partition)?.next.as_ref()? {
        NextRecord::Found(record) => Some(record.offset),
        NextRecord::Missing | NextRecord::Denied { .. } => None,
    }
}

fn waits_for_transaction(
    observation: &GroupObservation,
    partition: &TopicPartition,
    next: Option<Offset>,
) -> bool {
    let log = observation.log(partition);
    let (Some(stable), Some(end)) = (log.stable_end, log.end) else { return false };

    let has_arrived = match observation.committed(partition) {
        // A group beyond the last stable offset does not use `read_committed`.
        Some(committed) => committed == stable || committed < stable && next >= Some(stable),
        None => !observation.group.members.is_empty(),
    };
    stable < end && has_arrived
}

/// Returns true if the group has waited for the same open transaction in both observations.
pub fn stays_blocked(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    let GroupEvidence { first, second, .. } = case;
    let has_stayed = || {
        first.committed(partition) == second.committed(partition)
            && first.log(partition).stable_end < first.log(partition).end
    };
    is_blocked(second, partition)
        && (has_stayed() || is_blocked(first, partition))
        && first.log(partition).stable_end == second.log(partition).stable_end
}

/// Returns true if a partition had unread records in the first observation. Without a committed offset, these are the
/// records that were written before it.
fn had_unread_records(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    match case.first.lag(partition) {
        Some(lag) => lag > 0,
        None => case
            .earlier
            .as_ref()
            .is_some_and(|earlier| earlier.log(partition).end < case.first.log(partition).end),
    }
}

/// Returns true if the unread records of a partition only wait for the next of its rare commits.
pub(crate) fn awaits_commit(seen: &GroupObservation, partition: &TopicPartition) -> bool {
    seen.times.partitions.get(partition).is_some_and(|times| {
        times.pace.interval_ms() > Some(COMMITTED_WITHIN_MS)
            && times
                .unread
                .is_some_and(|unread| times.pace.is_next_pending(unread.at_ms, &times.arrivals, seen.at_ms))
    })
}

/// Returns the earlier time between commits, if the group has exceeded it in one of these partitions.
pub(crate) fn missed_interval_ms<'a>(
    case: &GroupEvidence,
    partitions: impl IntoIterator<Item = &'a TopicPartition>,
) -> Option<i64> {
    let seen = &case.second;
    let all_times = partitions.into_iter().filter_map(|partition| seen.times.partitions.get(partition));
    let mut overdue = all_times
        .filter(|times| times.unread.is_some_and(|unread| times.pace.is_overdue(unread.at_ms, seen.at_ms)));
    // A member that works through its partitions in turn has no fixed interval in each.
    let silence_ms = seen.times.activity.last().commit_ms().map(|at_ms| seen.at_ms - at_ms);
    // One that works in bursts has paused for as long before.
    let usual_ms = seen.times.activity.longest_pause_ms() * 3 / 2;
    overdue.next()?.pace.interval_ms().filter(|interval_ms| silence_ms > Some(usual_ms.max(*interval_ms)))
}

/// Returns true if a partition stands still, and neither its log, a transaction nor the habit of the group explains it.
pub(crate) fn stands_still(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    had_unread_records(case, partition)
        && !case.has_moved(partition)
        && case.second.log(partition).end.is_some()
        && !case.has_only_markers(partition)
        && !awaits_commit(&case.second, partition)
        && !is_blocked(&case.second, partition)
        // The transaction may have ended only a moment ago.
        && !waits_for_transaction(&case.first, partition, next_record(&case.second, partition))
}

/// Returns the partitions that stand still: the assigned ones, and those that the group leaves behind.
pub(crate) fn stalled_partitions(case: &GroupEvidence) -> Vec<StalledPartition<'_>> {
    let seen = &case.second;
    if case.seconds() == 0 || !seen.positions.keys().any(|at| had_unread_records(case, at)) {
        return Vec::new();
    }

    let assigned = seen.assigned();
    let has_backlog = |partition| case.pace(partition).is_some_and(|pace| pace != Pace::KeepsUp);
    let worked_on =
        assigned.iter().filter(|(partition, _)| case.has_moved(partition) && has_backlog(partition));
    let busy: BTreeSet<&str> =
        worked_on.flat_map(|(_, owners)| owners).map(|owner| owner.id.as_str()).collect();

    let left_behind = left_behind(case);
    let was_paused = case.was_paused();
    let commit_due_ms = rarely_committed_within_ms(&seen.group).unwrap_or(i64::MIN);

    let mut stalled = Vec::new();
    for partition in seen.positions.keys().filter(|partition| stands_still(case, partition)) {
        let owners = assigned.get(partition).cloned().unwrap_or_default();
        let waited_ms = seen.unread_age_ms(partition).unwrap_or(case.seconds() * 1000);
        let is_expected_to_move = !owners.is_empty() && !was_paused && waited_ms >= commit_due_ms;
        if is_expected_to_move || left_behind.contains(partition) {
            let catches_up = case.catch_up.get(partition).is_some_and(|course| course.is_catching_up());
            let is_waiting = !owners.is_empty()
                && (catches_up || owners.iter().all(|owner| busy.contains(owner.id.as_str())));
            stalled.push(StalledPartition { partition, owners, is_waiting });
        }
    }
    stalled
}

/// Returns the partitions whose records have waited for minutes, while the group keeps up in another one of their topic.
/// This needs no members, so it also holds between the restarts of consumers that crash.
pub(crate) fn left_behind(case: &GroupEvidence) -> BTreeSet<&TopicPartition> {
    let seen = &case.second;
    let is_old = |partition: &&TopicPartition| {
        let is_in_log = seen.committed(partition) >= seen.log(partition).start;
        seen.unread_age_ms(partition) >= Some(LEFT_BEHIND_AFTER_MS)
            && is_in_log
            && stands_still(case, partition)
    };
    let mut old: BTreeSet<&TopicPartition> = seen.positions.keys().filter(is_old).collect();

    // Only a classic rebalance stops all members. In other groups, the member that blocks it explains its partitions.
    let waits_for_member = || seen.group.group_type != GroupType::Classic && case.stuck_rebalance().is_some();
    if old.is_empty() || waits_for_member() {
        return BTreeSet::new();
    }

    let current = seen.positions.keys().filter(|partition| keeps_committing(case, partition));
    let topics: BTreeSet<&str> = current.map(|partition| &*partition.topic).collect();
    old.retain(|partition| topics.contains(&*partition.topic));
    old
}

/// Returns true if the group has just committed in a partition, and its records had not waited long for that.
pub(crate) fn keeps_committing(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    let seen = &case.second;
    let Some(times) = seen.times.partitions.get(partition) else { return false };
    let has_just_committed =
        times.committed.is_exact && seen.at_ms - times.committed.at_ms < COMMIT_COUNTS_MS;
    has_just_committed && seen.unread_age_ms(partition) < Some(LEFT_BEHIND_AFTER_MS)
}

/// Notes that records wait for the next commit of a group that is known to commit rarely.
pub(crate) fn commits_rarely(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    let awaiting = seen.times.partitions.iter().filter(|(partition, _)| awaits_commit(seen, partition));
    let measured_ms = awaiting.filter_map(|(_, times)| times.pace.interval_ms()).max();
    let of_framework = || {
        let oldest = Since::earliest(seen.times.partitions.values().filter_map(|times| times.unread))?;
        rarely_committed_within_ms(&seen.group).filter(|interval_ms| seen.at_ms - oldest.at_ms < *interval_ms)
    };

    let interval_ms = measured_ms.or_else(of_framework)?;
    note(
        FindingId::CommitsRarely,
        "the group commits rarely",
        vec![format!("its commits can be {} apart", show_seconds(millis(interval_ms)))],
        "the lag drops with the next commit",
    )
}

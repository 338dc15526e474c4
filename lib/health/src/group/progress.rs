//! Findings about the progress of a group in its partitions: blocked, stuck or slow. Pure.

use std::collections::BTreeSet;

use kr_text::count::counted;

use super::finding::{GroupFinding, names, note, problem};
use super::{
    COMMITTED_WITHIN_MS, GroupEvidence, GroupObservation, LagSample, NextRecord, Pace, Since, is_rebalancing,
    rarely_committed_within_ms,
};
use kr_client::admin::{GroupMember, GroupType, TopicPartition};

/// Returns true if the group has read everything up to an open transaction. Members that have not committed yet may have
/// started there.
fn is_blocked(observation: &GroupObservation, partition: &TopicPartition) -> bool {
    let log = observation.log(partition);
    let (Some(stable), Some(end)) = (log.stable_end, log.end) else { return false };
    // The markers of earlier transactions can lie between the committed offset and the open one.
    let next = match observation.times.partitions.get(partition).and_then(|times| times.next.as_ref()) {
        Some(NextRecord::Found(record)) => Some(record.offset),
        _ => None,
    };
    let has_arrived = match observation.committed(partition) {
        // A group beyond the last stable offset does not use `read_committed`.
        Some(committed) => committed == stable || committed < stable && next >= Some(stable),
        None => !observation.group.members.is_empty(),
    };
    stable < end && has_arrived
}

/// Returns true if the group has waited for the same open transaction in both observations.
pub fn stays_blocked(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    let (first, second) = (&case.first, &case.second);
    let has_stayed = || {
        first.committed(partition) == second.committed(partition)
            && first.log(partition).stable_end < first.log(partition).end
    };
    is_blocked(second, partition)
        && (has_stayed() || is_blocked(first, partition))
        && first.log(partition).stable_end == second.log(partition).stable_end
}

/// Finds partitions in which the group waits for an open transaction.
pub(super) fn blocked(case: &GroupEvidence) -> Option<GroupFinding> {
    let partitions: Vec<&TopicPartition> =
        case.second.positions.keys().filter(|partition| stays_blocked(case, partition)).collect();
    let mut evidence = Vec::new();
    for partition in &partitions {
        let log = case.second.log(partition);
        let (stable, end) = (log.stable_end.unwrap_or_default(), log.end.unwrap_or_default());
        let who = case.open.get(*partition).into_iter().flatten().map(|producer| {
            let since =
                producer.transaction_start.map_or_else(|| "?".to_owned(), |start| start.0.to_string());
            format!("producer {} epoch {} from offset {since}", producer.id, producer.epoch)
        });
        let who: Vec<String> = who.collect();
        let who = if who.is_empty() { String::new() } else { format!(": {}", who.join(", ")) };
        evidence.push(format!("{partition}: last stable offset {stable}, end {end}{who}"));
    }
    problem(
        "blocked",
        format!("an open transaction blocks {}", counted(partitions.len(), "partition")),
        evidence,
        "it ends when the producer commits or aborts, or after transaction.timeout.ms; find hanging ones with `kr txn hung`",
    )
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

/// Assigned partition with unread records whose committed offset stays the same.
struct StalledPartition<'a> {
    partition: &'a TopicPartition,
    owners: Vec<&'a GroupMember>,
    /// True if its owners work through a backlog in other partitions. Consumers process one partition after another.
    is_waiting: bool,
}

impl StalledPartition<'_> {
    fn describe(&self, case: &GroupEvidence) -> String {
        let (partition, seen, member) = (self.partition, &case.second, names(&self.owners));
        let busy = if self.is_waiting { ", which is busy with other partitions" } else { "" };
        let (Some(offset), Some(lag)) = (seen.committed(partition), seen.lag(partition)) else {
            return format!("{partition}: new records, but no committed offset, read by {member}{busy}");
        };
        let unread = seen.times.partitions.get(partition).and_then(|times| times.unread);
        let age = unread.map(|unread| format!(", the oldest {} old", unread.describe(seen.at_ms)));
        let (records, age) = (counted(lag, "unread record"), age.unwrap_or_default());
        format!("{partition}: stays at {offset} with {records}{age}; read by {member}{busy}")
    }
}

/// Returns the lag of a partition in each observation.
pub(super) fn samples(case: &GroupEvidence, partition: &TopicPartition) -> Vec<LagSample> {
    case.observations().filter_map(|seen| seen.sample(partition)).collect()
}

/// Returns true if a classic group was rebalancing, which stops its healthy members as well.
fn was_paused(case: &GroupEvidence) -> bool {
    case.observations()
        .any(|seen| seen.group.group_type == GroupType::Classic && is_rebalancing(&seen.group.state))
}

fn stalled_partitions(case: &GroupEvidence) -> Vec<StalledPartition<'_>> {
    if case.seconds() == 0
        || was_paused(case)
        || !case.second.positions.keys().any(|at| had_unread_records(case, at))
    {
        return Vec::new();
    }
    let (seen, assigned) = (&case.second, case.second.assigned());
    let has_backlog =
        |partition| Pace::of(&samples(case, partition)).is_some_and(|pace| pace != Pace::KeepsUp);
    let worked_on =
        assigned.iter().filter(|(partition, _)| case.has_moved(partition) && has_backlog(**partition));
    let busy: BTreeSet<&str> =
        worked_on.flat_map(|(_, owners)| owners).map(|owner| owner.id.as_str()).collect();
    let mut stalled = Vec::new();
    for (&partition, owners) in &assigned {
        let unread = seen.times.partitions.get(partition).and_then(|times| times.unread);
        let waited_ms = unread.map_or(case.seconds() * 1000, |unread| seen.at_ms - unread.at_ms);
        let is_explained = is_blocked(seen, partition)
            || case.has_only_markers(partition)
            || seen.log(partition).end.is_none()
            || rarely_committed_within_ms(&seen.group).is_some_and(|within_ms| waited_ms < within_ms);
        if !is_explained && !case.has_moved(partition) && had_unread_records(case, partition) {
            let is_waiting = owners.iter().all(|owner| busy.contains(owner.id.as_str()));
            stalled.push(StalledPartition { partition, owners: owners.clone(), is_waiting });
        }
    }
    stalled
}

/// Finds partitions in which members make no progress although they have nothing else to do.
pub(super) fn stuck_members(case: &GroupEvidence) -> Option<GroupFinding> {
    let mut stalled = stalled_partitions(case);
    stalled.retain(|stalled| !stalled.is_waiting);
    let evidence: Vec<String> = stalled.iter().map(|stalled| stalled.describe(case)).collect();
    // A screen has often watched the partitions for longer than the compared observations cover.
    let waiting_since_ms = |stalled: &StalledPartition<'_>| {
        let times = case.second.times.partitions.get(stalled.partition)?;
        Some(times.committed.at_ms.max(times.unread?.at_ms))
    };
    let at_ms = stalled.iter().filter_map(waiting_since_ms).fold(case.oldest().at_ms, i64::min);
    let span = Since { at_ms, is_exact: false }.describe(case.second.at_ms);
    problem(
        "stuck",
        format!("{}: no progress for {span}", counted(evidence.len(), "partition")),
        evidence,
        "the member does not commit: it is stuck, fails on the same record again and again, or commits rarely",
    )
    .map(|finding| finding.blaming(stalled.into_iter().flat_map(|stalled| stalled.owners)))
}

/// Describes the partitions that the group reads at this pace while their lag grows. Also returns their owners.
fn growing(case: &GroupEvidence, pace: Pace) -> (Vec<String>, Vec<&GroupMember>) {
    if case.second.total().exact() == Some(0) {
        return Default::default();
    }
    let (assigned, mut slow) = (case.second.assigned(), Vec::new());
    let seconds = Some(case.seconds()).filter(|seconds| *seconds > 0 && !was_paused(case));
    let describe = |partition: &TopicPartition| {
        let samples = samples(case, partition);
        let (before, after) = (samples.first()?, samples.last()?);
        let written = after.end - before.end;
        let read = written - (after.lag - before.lag);
        let is_so = case.has_moved(partition) && read < written && Pace::of(&samples) == Some(pace);
        if !is_so || is_blocked(&case.second, partition) {
            return None;
        }
        let (read, written) = (read as f64 / seconds? as f64, written as f64 / seconds? as f64);
        let digits = usize::from(written < 10.0);
        let owners = assigned.get(partition);
        slow.extend(owners.into_iter().flatten().copied());
        Some(format!(
            "{partition}: reads {read:.digits$}/s, producers write {written:.digits$}/s, lag {} -> {}{}",
            before.lag,
            after.lag,
            owners.map(|owners| format!("; read by {}", names(owners))).unwrap_or_default()
        ))
    };
    let mut evidence: Vec<String> = case.second.positions.keys().filter_map(describe).collect();
    // Partitions that wait for their turn are a problem only while the whole group falls behind.
    let has_grown = case.second.total().at_least() > case.oldest().total().at_least();
    if has_grown == (pace == Pace::FallsBehind) {
        for stalled in stalled_partitions(case).into_iter().filter(|stalled| stalled.is_waiting) {
            evidence.push(stalled.describe(case));
            slow.extend(stalled.owners);
        }
    }
    (evidence, slow)
}

/// Finds partitions that the group reads more slowly than producers write.
pub(super) fn slow_partitions(case: &GroupEvidence) -> Option<GroupFinding> {
    let (evidence, slow) = growing(case, Pace::FallsBehind);
    problem(
        "slow",
        format!("{}: growing lag", counted(evidence.len(), "partition")),
        evidence,
        "add members, up to the number of partitions, or process each record faster",
    )
    .map(|finding| finding.blaming(slow))
}

/// Finds partitions with a backlog whose growth the times of the commits may explain.
pub(super) fn behind(case: &GroupEvidence) -> Option<GroupFinding> {
    let (evidence, _) = growing(case, Pace::Behind);
    note(
        "behind",
        format!("{}: a backlog that may be growing", counted(evidence.len(), "partition")),
        evidence,
        "the lag also varies between two commits; watch it for longer, as `kr group explain --between 30s` does",
    )
}

/// Notes that records wait for the next commit of a group that is known to commit rarely.
pub(super) fn commits_rarely(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    let interval_ms = rarely_committed_within_ms(&seen.group).unwrap_or(0).max(case.usual_wait_ms);
    let oldest = Since::earliest(seen.times.partitions.values().filter_map(|times| times.unread))?;
    let is_waiting = interval_ms >= 2 * COMMITTED_WITHIN_MS && seen.at_ms - oldest.at_ms < interval_ms;
    let evidence = is_waiting.then(|| format!("its commits can be {} s apart", interval_ms / 1000));
    note(
        "commits-rarely",
        "the group commits rarely",
        evidence.into_iter().collect(),
        "the lag drops with the next commit",
    )
}

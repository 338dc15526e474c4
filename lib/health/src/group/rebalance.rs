//! Findings about rebalances, and about the members that block them. Pure.

use std::collections::{BTreeMap, BTreeSet};

use super::finding::{FindingId, GroupFinding, problem, truncate_evidence};
use super::{GroupEvidence, GroupObservation, PartitionTimes, Since, StuckRebalance, is_rebalancing};
use kr_client::admin::{GroupMember, GroupType, TopicPartition};
use kr_maps::CollectMap;
use kr_text::duration::{millis, show_seconds};

/// Time within which healthy members stop for a rebalance. They learn of it from a heartbeat, every 3 seconds by default.
const STOPPED_WITHIN_MS: i64 = 4_000;

/// The same time if it is measured by polls, and not by the timestamps of records.
const SEEN_STOPPED_WITHIN_MS: i64 = 15_000;

impl GroupEvidence {
    /// Returns the rebalance of the group if it has made no progress for [`StuckRebalance::AFTER`].
    pub fn stuck_rebalance(&self) -> Option<StuckRebalance> {
        let seen = &self.second;
        if seen.times.churn.describe_loop(seen.at_ms).is_some() || self.restarts_without_commit() {
            return None;
        }
        let waited_ms = u128::try_from(seen.at_ms - seen.times.state.at_ms).ok()?;
        let waiting = StuckRebalance::between(&seen.group, &seen.group)?;
        let waits_for = blockers(seen).into_iter().map(GroupMember::describe).collect();
        (waited_ms >= StuckRebalance::AFTER.as_millis()).then_some(StuckRebalance { waits_for, ..waiting })
    }
}

/// Returns the members that a rebalance waits for. For a classic group, they are inferred.
fn blockers(seen: &GroupObservation) -> Vec<&GroupMember> {
    match seen.group.state.as_str() {
        "PreparingRebalance" => stopped_first(seen),
        _ => seen.group.members.iter().filter(|member| member.is_behind(&seen.group)).collect(),
    }
}

/// Returns the members of a classic group that stopped committing before the others. Healthy members commit until a
/// rebalance begins, and again when they give up their partitions.
fn stopped_first(seen: &GroupObservation) -> Vec<&GroupMember> {
    let mut owned: BTreeMap<&str, Vec<&PartitionTimes>> = BTreeMap::new();
    for times in seen.times.partitions.values() {
        for owner in &times.owners {
            owned.entry(&owner.member).or_default().push(times);
        }
    }
    let unread = |all: &[&PartitionTimes]| Since::earliest(all.iter().filter_map(|times| times.unread));
    // A member with a backlog has old unread records, but recent commits.
    let stopped_ms = |all: &[&PartitionTimes]| {
        let committed_ms = all.iter().filter_map(|times| times.committed_after_ms).max();
        unread(all).map(|unread| unread.at_ms).max(committed_ms)
    };
    let last_ms = owned.values().filter_map(|all| stopped_ms(all)).max();
    let first_ms = owned.values().filter(|all| unread(all).is_some()).filter_map(|all| stopped_ms(all)).min();
    let is_suspect = |member: &GroupMember| {
        let all = owned.get(member.id.as_str())?;
        unread(all)?;
        let margin_ms = if all.iter().any(|times| times.has_timestamp()) {
            STOPPED_WITHIN_MS
        } else {
            SEEN_STOPPED_WITHIN_MS
        };
        let own_ms = stopped_ms(all)?;
        // If only one member had partitions, the others have just joined.
        Some(owned.len() == 1 || (own_ms - first_ms? <= margin_ms && last_ms? - own_ms > margin_ms))
    };
    seen.group.members.iter().filter(|member| is_suspect(member) == Some(true)).collect()
}

/// Describes why members of a classic group are suspected, or the partitions that lead to them.
fn suspicions(seen: &GroupObservation) -> Vec<String> {
    // Some brokers report no assignments during the rebalance of a classic group.
    let knows_owners = seen.times.partitions.values().any(|times| !times.owners.is_empty());
    if knows_owners {
        stopped_first(seen).into_iter().filter_map(|member| describe_suspect(seen, member)).collect()
    } else {
        describe_partitions_stopped_first(seen).into_iter().collect()
    }
}

/// Describes the partitions of a member that stopped first; `None` if they have no unread records.
fn describe_suspect(seen: &GroupObservation, member: &GroupMember) -> Option<String> {
    let is_owned = |times: &PartitionTimes| times.owners.iter().any(|owner| owner.member == member.id);
    let owned = || seen.times.partitions.iter().filter(|(_, times)| is_owned(times));
    let unread = Since::earliest(owned().filter_map(|(_, times)| times.unread))?;

    Some(format!(
        "{} stopped first: records in {} have waited for {}",
        member.describe(),
        list(owned().map(|(partition, _)| partition)),
        unread.describe(seen.at_ms)
    ))
}

/// Describes the partitions whose unread records are much older than those of others, if there are any.
fn describe_partitions_stopped_first(seen: &GroupObservation) -> Option<String> {
    let unread = || {
        seen.times.partitions.iter().filter_map(|(partition, times)| {
            let since = times.unread?;
            times.has_timestamp().then_some((partition, since.at_ms))
        })
    };
    let first_ms = unread().map(|(_, at_ms)| at_ms).min()?;
    let last_ms = unread().map(|(_, at_ms)| at_ms).max()?;
    // Partitions that stopped at about the same time point to no member.
    if last_ms - first_ms <= 2 * STOPPED_WITHIN_MS {
        return None;
    }

    let oldest = unread().filter(|(_, at_ms)| at_ms - first_ms <= STOPPED_WITHIN_MS);
    Some(format!(
        "the oldest unread records are in {}, {} older than in others: suspect the member that read them",
        list(oldest.map(|(partition, _)| partition)),
        show_seconds(millis(last_ms - first_ms))
    ))
}

fn list<'a>(partitions: impl IntoIterator<Item = &'a TopicPartition>) -> String {
    truncate_evidence(partitions.into_iter().map(TopicPartition::to_string).collect()).join(", ")
}

/// Finds a rebalance that is in progress, or that happened between the observations.
pub(crate) fn rebalancing(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    let state = &seen.group.state;
    let since = seen.times.state;
    let state_with_duration = format!("state {state} for {}", since.describe(seen.at_ms));

    if let Some(stuck) = case.stuck_rebalance() {
        let mut evidence = vec![format!("{state_with_duration}: {}", stuck.describe())];
        if state == "PreparingRebalance" {
            evidence.extend(suspicions(seen));
        }
        evidence.extend(describe_epoch_change(case));

        let advice = "restart the member that has stopped polling; otherwise the group waits until session.timeout.ms or max.poll.interval.ms removes it";
        let finding = problem(FindingId::Rebalancing, "the rebalance is stuck", evidence, advice)?;
        return Some(finding.blaming(blockers(seen)));
    }

    let is_in_progress = is_rebalancing(state);
    let mut evidence = Vec::new();
    if is_in_progress {
        let has_lasted_a_second = seen.at_ms - since.at_ms >= 1000;
        evidence.push(if has_lasted_a_second { state_with_duration } else { format!("state {state}") });
    }
    evidence.extend(describe_epoch_change(case));

    let what = if is_in_progress { "rebalance in progress" } else { "the group has just rebalanced" };
    let advice =
        "look for members that restart or exceed max.poll.interval.ms; static membership reduces rebalances";
    // Without evidence, there was no rebalance, and `problem` returns `None`.
    problem(FindingId::Rebalancing, what, evidence, advice)
}

/// Describes the change of the group epoch between the observations, if there is one.
fn describe_epoch_change(case: &GroupEvidence) -> Option<String> {
    let before = case.first.group.epoch?;
    let after = case.second.group.epoch?;
    let interval = show_seconds(millis(case.second.at_ms - case.first.at_ms));
    (before != after).then(|| format!("the group epoch went from {before} to {after} within {interval}"))
}

/// Finds members that joined or left.
pub(crate) fn members_changed(case: &GroupEvidence) -> Option<GroupFinding> {
    let only_in = |one: &GroupObservation, other: &GroupObservation, verb: &str| -> Vec<String> {
        let known = other.member_ids();
        let members = one.group.members.iter().filter(|member| !known.contains(member.id.as_str()));
        members.map(|member| format!("{verb}: {} ({})", member.describe(), member.id)).collect()
    };
    let first = &case.first;
    let second = &case.second;
    problem(
        FindingId::MembersChanged,
        "members joined or left",
        [only_in(first, second, "left"), only_in(second, first, "joined")].concat(),
        "if this repeats, check the logs of these clients for restarts, lost sessions or slow polls",
    )
}

/// Finds members that stay behind the epoch of the group.
pub(crate) fn reconciling(case: &GroupEvidence) -> Option<GroupFinding> {
    let first = &case.first.group;
    let second = &case.second.group;
    let was_behind: BTreeMap<&str, Option<i32>> = first
        .members
        .iter()
        .filter(|member| member.is_behind(first))
        .map(|member| (member.id.as_str(), member.epoch))
        .collect_map();
    let is_late = |member: &&GroupMember| {
        member.is_behind(second) && was_behind.get(member.id.as_str()) == Some(&member.epoch)
    };
    let late: Vec<&GroupMember> = second.members.iter().filter(is_late).collect();
    if late.is_empty() {
        return None;
    }

    let epoch = second.epoch?;
    let describe = |member: &&GroupMember| {
        Some(format!("{} is at epoch {}, the group is at {epoch}", member.describe(), member.epoch?))
    };
    let mut evidence: Vec<String> = late.iter().filter_map(describe).collect();
    let holders = holders(&case.second);
    evidence.extend(second.members.iter().flat_map(|member| waits_for(member, &holders)));

    let advice = match second.group_type {
        GroupType::Share => {
            "the other members go on; a member without heartbeats is removed after its session"
        }
        _ => "a member that does not poll keeps its partitions until the rebalance timeout",
    };
    Some(
        problem(FindingId::Reconciling, "members have not adopted their new assignment", evidence, advice)?
            .blaming(late),
    )
}

/// Returns the member that reads each partition, or that was the last to read it.
fn holders(seen: &GroupObservation) -> BTreeMap<&TopicPartition, &GroupMember> {
    let members: BTreeMap<&str, &GroupMember> =
        seen.group.members.iter().map(|member| (member.id.as_str(), member)).collect_map();
    let former = seen.times.partitions.iter().filter_map(|(partition, times)| {
        Some((partition, *members.get(times.owners.first()?.member.as_str())?))
    });
    former.chain(seen.assigned().into_iter().map(|(partition, owners)| (partition, owners[0]))).collect_map()
}

/// Returns the partitions in a member's target assignment that it has not received yet, with the member that still
/// holds them.
fn waits_for(member: &GroupMember, holders: &BTreeMap<&TopicPartition, &GroupMember>) -> Vec<String> {
    let (Some(target), Some(assignment)) = (&member.target, &member.assignment) else { return Vec::new() };
    let assigned: BTreeSet<&TopicPartition> = assignment.iter().collect();
    let mut missing: BTreeMap<Option<String>, Vec<&TopicPartition>> = BTreeMap::new();
    for partition in target.iter().filter(|partition| !assigned.contains(partition)) {
        missing.entry(holders.get(partition).map(|holder| holder.describe())).or_default().push(partition);
    }

    let line = |(holder, partitions): (Option<String>, Vec<&TopicPartition>)| {
        let name = member.describe();
        let partitions = list(partitions);
        match holder {
            Some(holder) => format!("{name} waits for {partitions}, which {holder} still holds"),
            // Coordinators do not report which member still has to give up a partition.
            None => format!("{name} waits for {partitions}, which a member has yet to give up"),
        }
    };
    missing.into_iter().map(line).collect()
}

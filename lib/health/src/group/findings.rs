//! Finds the problems of a group by comparing observations of it. Each finding has its evidence. Pure.
//!
//! | finding | condition |
//! |---|---|
//! | no-members | the group has no members and commits nothing, but has unread records |
//! | not-ready | a Kafka Streams group waits for its topics |
//! | rebalance-loop | members are replaced again and again, or the same members keep rebalancing |
//! | rebalancing | the group is in this state, or its epoch changed between the observations |
//! | members-changed | members joined or left between the observations |
//! | reconciling | a member is behind the group's epoch in both observations |
//! | no-leader | a partition has no leader, or does not exist |
//! | unreadable | the end offset of a partition is unavailable for another reason |
//! | hidden-topics | the user may not see all topics |
//! | out-of-range | the committed offset is before the start of the log, or after its end |
//! | expiring | the group does not catch up, and retention is about to delete its oldest unread record |
//! | unassigned | a partition of a subscribed topic is assigned to no member |
//! | blocked | everything up to the last stable offset was read, and an open transaction blocks the rest |
//! | stuck | an assigned partition had unread records, and its committed offset did not change since; its member has no backlog that it works on |
//! | slow | the committed offset increased, but the lag grew by more than the time between commits explains |
//! | behind | the same with less growth, in a partition with older unread records |
//! | commits-rarely | records wait, but for less than the known time between two commits |
//! | abandoned-topics | the group has committed offsets in topics that no member reads |
//! | never-committed | a partition has records, but no committed offset |
//! | idle-members | there are more members than partitions |

use kr_text::count::counted;
use serde::{Deserialize, Serialize};

use super::GroupEvidence;
use super::finding::{GroupFinding, names, note, problem};
use super::progress::{behind, blocked, commits_rarely, slow_partitions, stuck_members};
use super::rebalance::{members_changed, rebalance_loop, rebalancing, reconciling};
use super::retention::{expiring, out_of_range};

/// Findings for which a single observation is too little, because healthy groups show the same for a moment.
const NEED_COMPARISON: [&str; 5] = ["no-members", "not-ready", "reconciling", "blocked", "expiring"];
/// Findings that follow from a rebalance loop, and that would blame its healthy members.
const EFFECTS_OF_LOOP: [&str; 5] = ["rebalancing", "members-changed", "reconciling", "stuck", "slow"];

kr_text::named_enum! {
    /// State of a group according to its most important problem. Recordings of the screen store the position of the
    /// value, so new ones belong at the end.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub enum GroupVerdict {
        /// It has unread records, but no members and no commits.
        Dead = "dead",
        /// It is rebalancing, or has just rebalanced.
        Rebalancing = "rebalancing",
        /// It waits for an open transaction.
        Blocked = "blocked",
        /// It makes no progress in a partition.
        Stuck = "stuck",
        /// It reads more slowly than producers write.
        Slow = "slow",
        /// No problem was found, but partitions may be hidden or could not be read.
        Unknown = "unknown",
        /// It has no members, and no known unread records.
        Empty = "empty",
        /// It has no lag.
        CaughtUp = "caught up",
        /// It has lag, and no problem was found.
        Working = "working",
        /// It has not been observed long enough.
        Measuring = "measuring",
    }

    /// Returns the name in output.
    pub fn name;
}

impl GroupEvidence {
    /// Derives all findings, problems first.
    pub fn findings(&self) -> Vec<GroupFinding> {
        let rules: [fn(&Self) -> Option<GroupFinding>; 20] = [
            no_members,
            not_ready,
            rebalance_loop,
            rebalancing,
            members_changed,
            reconciling,
            no_leader,
            unreadable,
            hidden_topics,
            out_of_range,
            expiring,
            unassigned,
            blocked,
            stuck_members,
            slow_partitions,
            behind,
            commits_rarely,
            abandoned_topics,
            never_committed,
            idle_members,
        ];
        let mut found: Vec<GroupFinding> = rules.into_iter().filter_map(|rule| rule(self)).collect();
        found.retain(|finding| !(self.is_provisional && NEED_COMPARISON.contains(&finding.id)));
        if found.iter().any(|finding| finding.id == "rebalance-loop") {
            found.retain(|finding| !EFFECTS_OF_LOOP.contains(&finding.id));
        }
        found.sort_by_key(|finding| !finding.is_problem);
        found
    }

    /// Returns the verdict that follows from the findings.
    pub fn verdict(&self, findings: &[GroupFinding]) -> GroupVerdict {
        let has =
            |ids: &[&str]| findings.iter().any(|finding| finding.is_problem && ids.contains(&finding.id));
        let is_caught_up = self.second.total().exact() == Some(0);
        match () {
            () if has(&["no-members"]) => GroupVerdict::Dead,
            () if has(&["rebalance-loop", "rebalancing", "members-changed", "reconciling"]) => {
                GroupVerdict::Rebalancing
            }
            () if has(&["blocked"]) => GroupVerdict::Blocked,
            () if has(&["stuck", "no-leader", "out-of-range", "unassigned", "not-ready"]) => {
                GroupVerdict::Stuck
            }
            () if has(&["slow", "expiring"]) => GroupVerdict::Slow,
            () if self.is_provisional && !is_caught_up => GroupVerdict::Measuring,
            () if !self.unreadable.is_empty() || self.hidden.is_some() => GroupVerdict::Unknown,
            () if self.second.group.members.is_empty() && !commits(self) => GroupVerdict::Empty,
            () if is_caught_up => GroupVerdict::CaughtUp,
            () => GroupVerdict::Working,
        }
    }
}

/// Returns true if a committed offset changed between the observations.
fn commits(case: &GroupEvidence) -> bool {
    case.second.positions.keys().any(|partition| case.has_moved(partition))
}

fn no_members(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    if !observation.group.members.is_empty() {
        return None;
    }
    let lag = observation.total();
    let evidence = vec![format!("state {}, no members, lag {lag}", observation.group.state)];
    let start_or_delete = "start a consumer, or delete the group if it is no longer needed";
    if commits(case) {
        let advice = "its consumers assign partitions themselves, or its offsets were reset";
        return note("no-members", "no members, but its committed offsets change", evidence, advice);
    }
    let has_records = |partition| observation.lag(partition) > Some(0) && !case.has_only_markers(partition);
    lag.at_least()?;
    match (observation.positions.keys().any(has_records), lag.exact().is_some() && case.hidden.is_none()) {
        (false, true) => note("no-members", "no members", evidence, "no unread records: nothing to do"),
        (false, false) => {
            note("no-members", "no members, and there may be unread records", evidence, start_or_delete)
        }
        _ => problem("no-members", "no members, but unread records", evidence, start_or_delete),
    }
}

fn not_ready(case: &GroupEvidence) -> Option<GroupFinding> {
    let is_waiting = case.observations().all(|observation| observation.group.state == "NotReady");
    problem(
        "not-ready",
        "the group is not ready to assign its tasks",
        is_waiting.then(|| "state NotReady".to_owned()).into_iter().collect(),
        "a source topic or an internal topic is missing or has the wrong number of partitions",
    )
}

fn no_leader(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let lost = observation.positions.iter().filter(|(_, position)| position.log.end.is_none());
    let lost = lost.filter(|(partition, _)| !case.unreadable.contains_key(partition));
    let evidence: Vec<String> =
        lost.map(|(partition, _)| format!("{partition}: log end offset unknown")).collect();
    problem(
        "no-leader",
        format!("{} cannot be read", counted(evidence.len(), "partition")),
        evidence,
        "the partition has no leader, or the topic was deleted; see `kr partition explain`",
    )
}

fn unreadable(case: &GroupEvidence) -> Option<GroupFinding> {
    note(
        "unreadable",
        format!("the lag in {} is unknown", counted(case.unreadable.len(), "partition")),
        case.unreadable.iter().map(|(partition, why)| format!("{partition}: {why}")).collect(),
        "the members may still be able to read them",
    )
}

fn hidden_topics(case: &GroupEvidence) -> Option<GroupFinding> {
    note(
        "hidden-topics",
        "the group may read topics that this user cannot see",
        case.hidden.iter().cloned().collect(),
        "the findings cover only the visible topics",
    )
}

fn unassigned(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    if observation.group.members.is_empty() || !observation.is_settled() || !case.first.is_settled() {
        return None;
    }
    // If the assignment of one member is unknown, it may contain the partition.
    if observation.group.members.iter().any(|member| member.assignment.is_none()) {
        return None;
    }
    let owners = observation.assigned();
    let all = case.subscribed.values().flatten();
    let evidence: Vec<String> = all
        .filter(|partition| !owners.contains_key(partition))
        .map(|partition| format!("{partition} is not assigned"))
        .collect();
    problem(
        "unassigned",
        format!("{} of the subscribed topics have no member", counted(evidence.len(), "partition")),
        evidence,
        "members rebalance after they discover new partitions (metadata.max.age.ms); otherwise check the assignor",
    )
}

fn abandoned_topics(case: &GroupEvidence) -> Option<GroupFinding> {
    let topics: Vec<String> = case.abandoned_topics().into_iter().map(str::to_owned).collect();
    note(
        "abandoned-topics",
        format!("the group no longer reads {}", counted(topics.len(), "topic")),
        topics,
        "their lag counts until you delete the offsets with `kr offset delete GROUP --topic TOPIC`",
    )
}

fn never_committed(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let owners = observation.assigned();
    let silent = observation.positions.iter().filter(|(_, position)| position.committed.is_none());
    let with_records = silent.filter_map(|(partition, position)| {
        let records = position.log.end? - position.log.start?;
        let member =
            owners.get(partition).map(|owners| format!(", read by {}", names(owners))).unwrap_or_default();
        (records > 0)
            .then(|| format!("{partition}: no committed offset, {}{member}", counted(records, "record")))
    });
    let evidence: Vec<String> = with_records.collect();
    note(
        "never-committed",
        format!("no committed offset for {} with records", counted(evidence.len(), "partition")),
        evidence,
        "the group starts at the position set by auto.offset.reset; the lag is unknown until it commits",
    )
}

fn idle_members(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let members = observation.group.members.iter();
    let idle = members.filter(|member| member.assignment.as_ref().is_some_and(Vec::is_empty));
    let evidence: Vec<String> = idle.map(|member| format!("{} ({})", member.describe(), member.id)).collect();
    if !observation.is_settled() {
        return None;
    }
    note(
        "idle-members",
        format!("{} without partitions", counted(evidence.len(), "member")),
        evidence,
        "members beyond the number of partitions stay idle",
    )
}

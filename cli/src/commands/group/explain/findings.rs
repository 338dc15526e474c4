//! Finds the problems of a group by comparing observations of it. Each finding has its evidence. Pure.
//!
//! | finding | condition |
//! |---|---|
//! | no-members | the group has no members and commits nothing, but has unread records |
//! | not-ready | a Kafka Streams group waits for its topics |
//! | rebalancing | the group is in this state, or its epoch changed between the observations |
//! | members-changed | members joined or left between the observations |
//! | reconciling | a member is behind the group's epoch in both observations |
//! | no-leader | a partition has no leader, or does not exist |
//! | unreadable | the end offset of a partition is unavailable for another reason |
//! | hidden-topics | the user may not see all topics |
//! | out-of-range | the committed offset is before the start of the log, or after its end |
//! | unassigned | a partition of a subscribed topic is assigned to no member |
//! | blocked | everything up to the last stable offset was read, and an open transaction blocks the rest |
//! | stuck | an assigned partition had unread records, and its committed offset did not change since |
//! | slow | the committed offset increased, but the lag grew by more than the time between commits explains |
//! | behind | the same with less growth, in a partition with older unread records |
//! | never-committed | a partition has records, but no committed offset |
//! | idle-members | there are more members than partitions |

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{GroupMember, TopicPartition};
use kr_client::health::{StuckRebalance, is_rebalancing};

use super::observation::{GroupEvidence, GroupObservation};
use super::progress::{behind, blocked, slow_partitions, stuck_members};
use crate::commands::prelude::*;

/// Maximum number of partitions in the evidence of a finding.
const EVIDENCE_MAX: usize = 10;

/// Severity of a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// The group is not consuming as it should.
    Problem,
    /// Worth knowing.
    Note,
}

/// Something found.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Finding {
    /// Stable identifier of the finding.
    pub id: &'static str,
    pub severity: Severity,
    /// Title.
    pub what: String,
    /// Supporting values.
    pub evidence: Vec<String>,
    /// Suggested fix.
    pub advice: Option<&'static str>,
}

/// Derives all findings, problems first.
pub fn findings(case: &GroupEvidence) -> Vec<Finding> {
    let mut found: Vec<Finding> = [
        no_members(case),
        not_ready(case),
        rebalancing(case),
        members_changed(case),
        reconciling(case),
        no_leader(case),
        unreadable(case),
        hidden_topics(case),
        out_of_range(case),
        unassigned(case),
        blocked(case),
        stuck_members(case),
        slow_partitions(case),
        behind(case),
        never_committed(case),
        idle_members(case),
    ]
    .into_iter()
    .flatten()
    .collect();
    found.sort_by_key(|finding| finding.severity);
    found
}

/// Returns a single word for the state of the group, according to its most important problem.
pub fn verdict(case: &GroupEvidence, findings: &[Finding]) -> &'static str {
    let has = |id: &str| findings.iter().any(|f| f.id == id && f.severity == Severity::Problem);
    match () {
        () if has("no-members") => "dead",
        () if has("rebalancing") || has("members-changed") || has("reconciling") => "rebalancing",
        () if has("blocked") => "blocked",
        () if has("stuck") || has("no-leader") || has("out-of-range") || has("unassigned") => "stuck",
        () if has("not-ready") => "stuck",
        () if has("slow") => "slow",
        () if !case.unreadable.is_empty() || case.hidden.is_some() => "unknown",
        () if case.second.group.members.is_empty() && !commits(case) => "empty",
        () if case.second.total().exact() == Some(0) => "caught up",
        () => "working",
    }
}

/// Returns a problem, or `None` without evidence for it. Long evidence is shortened.
pub fn problem(
    id: &'static str,
    what: impl Into<String>,
    evidence: Vec<String>,
    advice: &'static str,
) -> Option<Finding> {
    (!evidence.is_empty()).then(|| Finding {
        id,
        severity: Severity::Problem,
        what: what.into(),
        evidence: truncate_evidence(evidence),
        advice: Some(advice),
    })
}

/// Like [`problem`], for a finding that is only worth knowing.
pub fn note(
    id: &'static str,
    what: impl Into<String>,
    evidence: Vec<String>,
    advice: &'static str,
) -> Option<Finding> {
    Some(Finding { severity: Severity::Note, ..problem(id, what, evidence, advice)? })
}

fn truncate_evidence(mut evidence: Vec<String>) -> Vec<String> {
    let more = evidence.len().saturating_sub(EVIDENCE_MAX);
    evidence.truncate(EVIDENCE_MAX);
    if more > 0 {
        evidence.push(format!("and {more} more"));
    }
    evidence
}

/// Returns true if a committed offset changed between the observations.
fn commits(case: &GroupEvidence) -> bool {
    case.second.positions.keys().any(|partition| case.has_moved(partition))
}

fn no_members(case: &GroupEvidence) -> Option<Finding> {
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
    let has_records =
        |partition| observation.lag(partition) > Some(0) && !case.only_markers.contains(partition);
    lag.at_least()?;
    match (observation.positions.keys().any(has_records), lag.exact().is_some() && case.hidden.is_none()) {
        (false, true) => note("no-members", "no members", evidence, "no unread records: nothing to do"),
        (false, false) => {
            note("no-members", "no members, and there may be unread records", evidence, start_or_delete)
        }
        _ => problem("no-members", "no members, but unread records", evidence, start_or_delete),
    }
}

fn not_ready(case: &GroupEvidence) -> Option<Finding> {
    let is_waiting = case.observations().all(|observation| observation.group.state == "NotReady");
    problem(
        "not-ready",
        "the group is not ready to assign its tasks",
        is_waiting.then(|| "state NotReady".to_owned()).into_iter().collect(),
        "a source topic or an internal topic is missing or has the wrong number of partitions",
    )
}

fn rebalancing(case: &GroupEvidence) -> Option<Finding> {
    let (first, second) = (&case.first.group, &case.second.group);
    let mut evidence = Vec::new();
    let seconds = (case.second.at_ms - case.first.at_ms) / 1000;
    if let Some(stuck) = StuckRebalance::between(first, second) {
        evidence.push(format!("state {} for at least {seconds} s: {}", stuck.state, stuck.describe()));
    } else if is_rebalancing(&second.state) {
        evidence.push(format!("state {} at first, {} after {seconds} s", first.state, second.state));
    }
    if let (Some(before), Some(after)) = (first.epoch, second.epoch)
        && before != after
    {
        evidence.push(format!("group epoch {before} at first, {after} after {seconds} s"));
    }
    problem(
        "rebalancing",
        if is_rebalancing(&second.state) { "rebalance in progress" } else { "the group has just rebalanced" },
        evidence,
        "look for members that restart or exceed max.poll.interval.ms; static membership reduces rebalances",
    )
}

fn members_changed(case: &GroupEvidence) -> Option<Finding> {
    let (first, second) = (case.first.member_ids(), case.second.member_ids());
    let mut evidence: Vec<String> = first.difference(&second).map(|id| format!("left: {id}")).collect();
    evidence.extend(second.difference(&first).map(|id| format!("joined: {id}")));
    problem(
        "members-changed",
        "members joined or left",
        evidence,
        "if this repeats, check the logs of these clients for restarts, lost sessions or slow polls",
    )
}

fn reconciling(case: &GroupEvidence) -> Option<Finding> {
    let behind = |observation: &GroupObservation| -> BTreeMap<String, i32> {
        let Some(epoch) = observation.group.epoch else { return BTreeMap::new() };
        let late =
            observation.group.members.iter().filter(|member| member.epoch.is_some_and(|own| own < epoch));
        late.map(|member| (member.id.clone(), member.epoch.unwrap_or_default())).collect()
    };
    // Members of a share group do not have to give up partitions.
    let (first, second) = (behind(&case.first), behind(&case.second));
    let epoch = case.second.group.epoch?;
    let late = second.iter().filter(|(id, own)| first.get(*id) == Some(own));
    let mut evidence: Vec<String> =
        late.map(|(id, own)| format!("member {id} is at epoch {own}, the group is at {epoch}")).collect();
    if evidence.is_empty() {
        return None;
    }
    evidence.extend(case.second.group.members.iter().flat_map(|member| waits_for(member, &case.second)));
    problem(
        "reconciling",
        "members have not adopted their new assignment",
        evidence,
        "a member that does not poll keeps its partitions until the rebalance timeout",
    )
}

/// Returns the partitions in a member's target assignment that it has not received yet, with the client that still
/// reads them.
fn waits_for(member: &GroupMember, observation: &GroupObservation) -> Vec<String> {
    let (Some(target), Some(assignment)) = (&member.target, &member.assignment) else { return Vec::new() };
    let assigned: BTreeSet<&TopicPartition> = assignment.iter().collect();
    let owners = observation.owners();
    let mut missing: BTreeMap<Option<&str>, Vec<&TopicPartition>> = BTreeMap::new();
    for partition in target.iter().filter(|partition| !assigned.contains(partition)) {
        missing.entry(owners.get(partition).copied()).or_default().push(partition);
    }
    let line = |(owner, partitions): (Option<&str>, Vec<&TopicPartition>)| {
        let partitions =
            truncate_evidence(partitions.into_iter().map(TopicPartition::to_string).collect()).join(", ");
        match owner {
            Some(owner) => format!("member {} waits for {partitions}, which {owner} still reads", member.id),
            // Coordinators do not report which member still has to give up a partition.
            None => format!("member {} waits for {partitions}, which a member has yet to give up", member.id),
        }
    };
    missing.into_iter().map(line).collect()
}

fn no_leader(case: &GroupEvidence) -> Option<Finding> {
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

fn unreadable(case: &GroupEvidence) -> Option<Finding> {
    note(
        "unreadable",
        format!("the lag in {} is unknown", counted(case.unreadable.len(), "partition")),
        case.unreadable.iter().map(|(partition, why)| format!("{partition}: {why}")).collect(),
        "the members may still be able to read them",
    )
}

fn hidden_topics(case: &GroupEvidence) -> Option<Finding> {
    note(
        "hidden-topics",
        "the group may read topics that this user cannot see",
        case.hidden.iter().cloned().collect(),
        "the findings cover only the visible topics",
    )
}

fn out_of_range(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    let mut evidence = Vec::new();
    for partition in observation.positions.keys() {
        let (Some(committed), log) = (observation.committed(partition), observation.log(partition)) else {
            continue;
        };
        if let Some(start) = log.start.filter(|start| committed < *start) {
            let gone = start - committed;
            evidence.push(format!(
                "{partition}: committed {committed}, but the log starts at {start}; {gone} were deleted"
            ));
        } else if let Some(end) = log.end.filter(|end| committed > *end) {
            evidence.push(format!("{partition}: committed {committed}, but the log ends at {end}"));
        }
    }
    problem(
        "out-of-range",
        format!("{} outside the log", offsets_are(evidence.len())),
        evidence,
        "members continue at the position set by auto.offset.reset; records before the log start offset were deleted unread",
    )
}

fn offsets_are(number: usize) -> String {
    if number == 1 { "1 committed offset is".to_owned() } else { format!("{number} committed offsets are") }
}

fn unassigned(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    if observation.group.members.is_empty() || !observation.is_settled() || !case.first.is_settled() {
        return None;
    }
    // If the assignment of one member is unknown, it may contain the partition.
    if observation.group.members.iter().any(|member| member.assignment.is_none()) {
        return None;
    }
    let owners = observation.owners();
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

fn never_committed(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    let owners = observation.owners();
    let silent = observation.positions.iter().filter(|(_, position)| position.committed.is_none());
    let with_records = silent.filter_map(|(partition, position)| {
        let records = position.log.end? - position.log.start?;
        let member = owners.get(partition).map(|member| format!(", read by {member}")).unwrap_or_default();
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

fn idle_members(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    let members = observation.group.members.iter();
    let idle = members.filter(|member| member.assignment.as_ref().is_some_and(Vec::is_empty));
    let evidence: Vec<String> =
        idle.map(|member| format!("{} at {} ({})", member.client_id, member.host, member.id)).collect();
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

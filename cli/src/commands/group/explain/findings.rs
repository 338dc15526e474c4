//! Finds the problems of a group by comparing two observations of it. Each finding has its evidence. Pure.
//!
//! | finding | condition |
//! |---|---|
//! | no-members | the group has no members, but unread records |
//! | rebalancing | the group is in this state, or its epoch changed between the observations |
//! | members-changed | members joined or left between the observations |
//! | reconciling | a member is behind the group's epoch in both observations |
//! | no-leader | the end offset of a partition is unavailable |
//! | out-of-range | the committed offset is before the start of the log, or after its end |
//! | unassigned | a partition of a subscribed topic is assigned to no member |
//! | blocked | everything up to the last stable offset was read, and an open transaction blocks the rest |
//! | stuck | an assigned partition had unread records, and its committed offset did not change since |
//! | slow | the committed offset increased, but the lag as well |
//! | never-committed | a partition has records, but no committed offset |
//! | idle-members | there are more members than partitions |

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{
    ActiveProducer, GroupDescription, GroupMember, LogRange, Position, Positions, TopicPartition, TotalLag,
};
use kr_wire::ids::Offset;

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

/// Observation of a group.
#[derive(Clone, Debug)]
pub struct GroupObservation {
    /// Time in milliseconds since 1970.
    pub at_ms: i64,
    /// State and members.
    pub group: GroupDescription,
    /// Committed offsets and log bounds of all consumed partitions.
    pub positions: Positions,
}

impl GroupObservation {
    fn lag(&self, place: &TopicPartition) -> Option<i64> {
        self.positions.get(place).and_then(Position::lag)
    }

    /// Returns the total lag of the group.
    pub fn total(&self) -> TotalLag {
        self.positions.values().collect()
    }

    fn committed(&self, place: &TopicPartition) -> Option<Offset> {
        self.positions.get(place).and_then(Position::offset)
    }

    fn log(&self, place: &TopicPartition) -> LogRange {
        self.positions.get(place).map(|position| position.log).unwrap_or_default()
    }

    fn owners(&self) -> BTreeMap<&TopicPartition, &str> {
        let members = self.group.members.iter();
        let places = members.flat_map(|member| {
            member.assignment.iter().flatten().map(move |place| (place, member.client_id.as_str()))
        });
        places.collect()
    }

    fn member_ids(&self) -> BTreeSet<&str> {
        self.group.members.iter().map(|member| member.id.as_str()).collect()
    }

    fn is_settled(&self) -> bool {
        self.group.state == "Stable"
    }
}

/// Data about a group from which the findings are derived.
#[derive(Clone, Debug)]
pub struct GroupEvidence {
    /// Observation before the first one, if two were not enough ([`needs_third_observation`]).
    pub earlier: Option<GroupObservation>,
    /// First observation.
    pub first: GroupObservation,
    /// Second observation; equal to the first one if waiting was unnecessary.
    pub second: GroupObservation,
    /// All partitions of the subscribed topics.
    pub subscribed: BTreeMap<String, Vec<TopicPartition>>,
    /// Producers with open transactions, by partition.
    pub open: BTreeMap<TopicPartition, Vec<ActiveProducer>>,
}

/// Returns true if a member received records between two observations, but committed nothing. It may have received them
/// just now, or it may be stuck: only a third observation shows the difference.
pub fn needs_third_observation(first: &GroupObservation, second: &GroupObservation) -> bool {
    second.owners().into_keys().any(|place| {
        let has_new_records = first.log(place).end < second.log(place).end;
        let was_caught_up = first.lag(place).is_none_or(|lag| lag == 0);
        has_new_records && was_caught_up && first.committed(place) == second.committed(place)
    })
}

/// Derives all findings, problems first.
pub fn findings(case: &GroupEvidence) -> Vec<Finding> {
    let mut found: Vec<Finding> = [
        no_members(case),
        rebalancing(case),
        members_changed(case),
        reconciling(case),
        no_leader(case),
        out_of_range(case),
        unassigned(case),
        blocked(case),
        stuck_members(case),
        slow_partitions(case),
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
        () if has("slow") => "slow",
        () if case.second.group.members.is_empty() => "empty",
        () if case.second.total().exact() == Some(0) => "caught up",
        () => "working",
    }
}

/// Returns a problem, or `None` without evidence for it. Long evidence is shortened.
fn problem(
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
fn note(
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

fn no_members(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    if !observation.group.members.is_empty() {
        return None;
    }
    let lag = observation.total();
    let evidence = vec![format!("state {}, no members, lag {lag}", observation.group.state)];
    let start_or_delete = "start a consumer, or delete the group if it is no longer needed";
    match (lag.at_least()?, lag.exact()) {
        (0, Some(_)) => note("no-members", "no members", evidence, "no unread records: nothing to do"),
        (0, None) => {
            note("no-members", "no members, and there may be unread records", evidence, start_or_delete)
        }
        _ => problem("no-members", "no members, but unread records", evidence, start_or_delete),
    }
}

fn rebalancing(case: &GroupEvidence) -> Option<Finding> {
    let (first, second) = (&case.first.group, &case.second.group);
    let mut evidence = Vec::new();
    let is_moving = |state: &str| !matches!(state, "Stable" | "Empty" | "Dead");
    if is_moving(&first.state) && is_moving(&second.state) {
        evidence.push(format!("state {} at first, {} then", first.state, second.state));
    }
    if let (Some(before), Some(after)) = (first.epoch, second.epoch)
        && before != after
    {
        evidence.push(format!("group epoch {before} at first, {after} then"));
    }
    problem(
        "rebalancing",
        "rebalance in progress",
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
        "members join and leave repeatedly",
        evidence,
        "check the logs of these clients for restarts, lost sessions or slow polls",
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
    for place in target.iter().filter(|place| !assigned.contains(place)) {
        missing.entry(owners.get(place).copied()).or_default().push(place);
    }
    let line = |(owner, places): (Option<&str>, Vec<&TopicPartition>)| {
        let places =
            truncate_evidence(places.into_iter().map(TopicPartition::to_string).collect()).join(", ");
        match owner {
            Some(owner) => format!("member {} waits for {places}, which {owner} still reads", member.id),
            // Coordinators do not report which member still has to give up a partition.
            None => format!("member {} waits for {places}, which a member has yet to give up", member.id),
        }
    };
    missing.into_iter().map(line).collect()
}

fn no_leader(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    let lost = observation.positions.iter().filter(|(_, position)| position.log.end.is_none());
    let evidence: Vec<String> = lost.map(|(place, _)| format!("{place}: log end offset unknown")).collect();
    problem(
        "no-leader",
        format!("{} cannot be read", counted(evidence.len(), "partition")),
        evidence,
        "the partition has no leader, its leader does not respond, or the topic was deleted; see `kr topic describe`",
    )
}

fn out_of_range(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    let mut evidence = Vec::new();
    for place in observation.positions.keys() {
        let (Some(committed), log) = (observation.committed(place), observation.log(place)) else { continue };
        if let Some(start) = log.start.filter(|start| committed < *start) {
            let gone = start - committed;
            evidence.push(format!(
                "{place}: committed {committed}, but the log starts at {start}; {gone} were deleted"
            ));
        } else if let Some(end) = log.end.filter(|end| committed > *end) {
            evidence.push(format!("{place}: committed {committed}, but the log ends at {end}"));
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
        .filter(|place| !owners.contains_key(place))
        .map(|place| format!("{place} is not assigned"))
        .collect();
    problem(
        "unassigned",
        format!("{} of the subscribed topics have no member", counted(evidence.len(), "partition")),
        evidence,
        "members rebalance after they discover new partitions (metadata.max.age.ms); otherwise check the assignor",
    )
}

/// Returns true if the group has read everything up to an open transaction.
fn is_blocked(observation: &GroupObservation, place: &TopicPartition) -> bool {
    let (log, committed) = (observation.log(place), observation.committed(place));
    let (Some(stable), Some(end), Some(committed)) = (log.stable_end, log.end, committed) else {
        return false;
    };
    stable < end && committed >= stable
}

fn blocked(case: &GroupEvidence) -> Option<Finding> {
    let places: Vec<&TopicPartition> = case
        .second
        .positions
        .keys()
        .filter(|place| is_blocked(&case.first, place) && is_blocked(&case.second, place))
        .filter(|place| case.first.log(place).stable_end == case.second.log(place).stable_end)
        .collect();
    let mut evidence = Vec::new();
    for place in &places {
        let log = case.second.log(place);
        let (stable, end) = (log.stable_end.unwrap_or_default(), log.end.unwrap_or_default());
        let who = case.open.get(*place).into_iter().flatten().map(|producer| {
            let since =
                producer.transaction_start.map_or_else(|| "?".to_owned(), |start| start.0.to_string());
            format!("producer {} epoch {} from offset {since}", producer.id, producer.epoch)
        });
        let who: Vec<String> = who.collect();
        let who = if who.is_empty() { String::new() } else { format!(": {}", who.join(", ")) };
        evidence.push(format!("{place}: last stable offset {stable}, end {end}{who}"));
    }
    problem(
        "blocked",
        format!("an open transaction blocks {}", counted(places.len(), "partition")),
        evidence,
        "it ends when the producer commits or aborts, or after transaction.timeout.ms; find hanging ones with `kr txn hung`",
    )
}

/// Returns the assigned partitions that had unread records in both observations.
fn waiting(case: &GroupEvidence) -> impl Iterator<Item = (&TopicPartition, i64, i64)> {
    let owners = case.second.owners();
    let places: Vec<&TopicPartition> =
        case.second.positions.keys().filter(|place| owners.contains_key(place)).collect();
    places.into_iter().filter_map(|place| {
        let (before, after) = (case.first.lag(place)?, case.second.lag(place)?);
        (before > 0 && after > 0).then_some((place, before, after))
    })
}

fn seconds_between(case: &GroupEvidence) -> i64 {
    ((case.second.at_ms - case.first.at_ms) / 1000).max(0)
}

/// Returns true if a partition had unread records in the first observation. Without a committed offset, these are the
/// records that were written before it.
fn had_unread_records(case: &GroupEvidence, place: &TopicPartition) -> bool {
    match case.first.lag(place) {
        Some(lag) => lag > 0,
        None => {
            case.earlier.as_ref().is_some_and(|earlier| earlier.log(place).end < case.first.log(place).end)
        }
    }
}

fn stuck_members(case: &GroupEvidence) -> Option<Finding> {
    if seconds_between(case) == 0 {
        return None;
    }
    let owners = case.second.owners();
    let mut evidence = Vec::new();
    for (place, member) in &owners {
        let committed = case.second.committed(place);
        let has_moved = case.first.committed(place) != committed;
        if has_moved || !had_unread_records(case, place) || is_blocked(&case.second, place) {
            continue;
        }
        evidence.push(match (committed, case.second.lag(place)) {
            (Some(offset), Some(lag)) => format!("{place}: stays at {offset}, lag {lag}, read by {member}"),
            _ => format!("{place}: new records, but no committed offset, read by {member}"),
        });
    }
    problem(
        "stuck",
        format!("{}: no progress in {} s", counted(evidence.len(), "partition"), seconds_between(case)),
        evidence,
        "the member does not commit: it is stuck, fails on the same record again and again, or commits rarely",
    )
}

fn slow_partitions(case: &GroupEvidence) -> Option<Finding> {
    let seconds = seconds_between(case);
    if seconds == 0 {
        return None;
    }
    let mut evidence = Vec::new();
    for (place, before, after) in waiting(case) {
        let moved = case.second.committed(place)? - case.first.committed(place)?;
        if moved > 0 && after > before {
            let written = case.second.log(place).end? - case.first.log(place).end?;
            let (read, wrote) = (moved / seconds, written / seconds);
            evidence
                .push(format!("{place}: reads {read}/s, producers write {wrote}/s, lag {before} -> {after}"));
        }
    }
    problem(
        "slow",
        format!("{}: growing lag", counted(evidence.len(), "partition")),
        evidence,
        "add members, up to the number of partitions, or process each record faster",
    )
}

fn never_committed(case: &GroupEvidence) -> Option<Finding> {
    let observation = &case.second;
    let owners = observation.owners();
    let silent = observation.positions.iter().filter(|(_, position)| position.committed.is_none());
    let with_records = silent.filter_map(|(place, position)| {
        let records = position.log.end? - position.log.start?;
        let member = owners.get(place).map(|member| format!(", read by {member}")).unwrap_or_default();
        (records > 0).then(|| format!("{place}: no committed offset, {}{member}", counted(records, "record")))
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

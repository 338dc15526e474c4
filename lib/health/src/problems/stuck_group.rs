//! A group makes no progress in a partition.
//!
//! It may hang or fail on a record. The offsets look the same, so the advice never blames a record. Unless its earlier commits
//! are known, it may also commit rarely.

use std::collections::BTreeSet;

use kr_client::admin::{GroupMember, GroupType, TopicPartition};
use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_text::duration::{millis, show_duration};
use kr_text::list::and_more;
use kr_text::shell::option;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::finding::{note, problem};
use crate::group::progress::{
    StalledPartition, keeps_committing, left_behind, missed_interval_ms, stalled_partitions,
};
use crate::group::quota::{ReadQuota, possible_quota};
use crate::group::{FindingId, GroupEvidence, GroupFinding, GroupProblem, Since};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    260,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::Stuck, FindingId::NoLeader, FindingId::Unassigned, FindingId::NotReady],
        explanation: Some("it makes no progress"),
        title,
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::StuckGroup,
    severity: Severity::Warning,
    title: "group makes no progress",
    fix: "a member hangs, fails on the same record, is limited or commits rarely; see `kr explain --group GROUP`",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::StuckGroup) },
};

fn title(name: &str, problem: &GroupProblem) -> String {
    match &problem.reason {
        None if problem.is_overdue => format!("{name} is stuck"),
        None => format!("{name} is stuck, or commits rarely"),
        Some(reason) => format!("{name} leaves records unread: {reason}"),
    }
}

/// Finds partitions in which the group makes no progress although it has nothing else to do.
///
/// The finding has the most specific explanation that the evidence supports: a quota that throttles the members, else a
/// partition that is left behind while others move, else a list of the usual causes.
pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let mut stalled = stalled_partitions(case);
    // A partition whose owners work through a backlog elsewhere only waits for its turn.
    stalled.retain(|stalled| !stalled.is_waiting);
    if stalled.is_empty() {
        return None;
    }

    let what =
        format!("{}: no progress for {}", counted(stalled.len(), "partition"), watched_for(case, &stalled));
    let mut evidence: Vec<String> = stalled.iter().map(|stalled| stalled.describe(case)).collect();
    let owners: Vec<&GroupMember> = stalled.iter().flat_map(|stalled| stalled.owners.clone()).collect();

    let left_behind = left_behind(case);
    let (reason, mut advice) = if let Some(quota) = ReadQuota::explaining(case, &owners) {
        evidence.insert(0, quota.evidence());
        (Some(quota.reason()), quota.advice())
    } else if let Some(first) = stalled.iter().find(|stalled| left_behind.contains(stalled.partition)) {
        let partitions = and_more(&first.partition.to_string(), left_behind.len() - 1);
        (Some(format!("it leaves {partitions} behind")), advice_for(case, first))
    } else {
        // A quota that is only possible comes second, after the first stalled partition.
        let missed_ms = missed_interval_ms(case, stalled.iter().map(|stalled| stalled.partition));
        let habit = missed_ms
            .map(|interval_ms| format!("it used to commit every {}", show_duration(millis(interval_ms))));
        evidence.splice(1..1, possible_quota(case, &owners).into_iter().chain(habit));
        let possible = if case.second.times.churn.has_lost_member(case.second.at_ms) {
            "its members leave before they commit, as when they crash or exceed max.poll.interval.ms"
        } else if missed_ms.is_some() {
            "it hangs, exceeds max.poll.interval.ms, fails on a record, or may no longer read the topic"
        } else {
            "it commits rarely, hangs, exceeds max.poll.interval.ms, fails on a record, or may no longer read the topic"
        };
        let verb = if case.second.has_offsets() { "peek" } else { "describe" };
        (None, format!("{possible}: look in its log, and at `kr group {verb} {}`", case.operand()))
    };
    advice.extend(advice_for_static_member(case, &owners));
    Some(problem(FindingId::Stuck, what, evidence, advice)?.because(reason).blaming(owners))
}

/// Describes how long the partitions have stood still. A screen has often watched them for longer than the compared
/// observations cover.
fn watched_for(case: &GroupEvidence, stalled: &[StalledPartition<'_>]) -> String {
    let waiting_since_ms = |stalled: &StalledPartition<'_>| {
        let times = case.second.times.partitions.get(stalled.partition)?;
        Some(times.committed.at_ms.max(times.unread?.at_ms))
    };
    let at_ms = stalled.iter().filter_map(waiting_since_ms).fold(case.oldest().at_ms, i64::min);
    Since { at_ms, is_exact: false }.describe(case.second.at_ms)
}

/// Returns the advice for a partition that is left behind.
fn advice_for(case: &GroupEvidence, stalled: &StalledPartition<'_>) -> String {
    let partition = stalled.partition;
    format!(
        "its consumer is missing, hangs, commits rarely or fails on a record: look in its log, and at `kr group peek {} {}`",
        case.operand(),
        option("--topic", &format!("{}:{}", partition.topic, partition.partition))
    )
}

/// Returns the end of the advice if a static member commits nothing. A dead one keeps its partitions until its session expires.
fn advice_for_static_member(case: &GroupEvidence, owners: &[&GroupMember]) -> Option<String> {
    if case.second.group.group_type != GroupType::Classic {
        return None;
    }

    let silent =
        owners.iter().filter(|owner| !owner.assignment.iter().flatten().any(|own| case.has_moved(own)));
    let instance = silent.filter_map(|owner| owner.instance_id.as_ref()).min()?;
    Some(format!(
        "; if the process of {instance} has died, free its partitions with `kr group member remove {} {}`",
        case.operand(),
        option("--instance", instance)
    ))
}

pub(crate) fn not_ready(case: &GroupEvidence) -> Option<GroupFinding> {
    let is_waiting = case.observations().all(|observation| observation.group.state == "NotReady");
    problem(
        FindingId::NotReady,
        "the group is not ready to assign its tasks",
        is_waiting.then(|| "state NotReady".to_owned()).into_iter().collect(),
        "a source topic or an internal topic is missing or has the wrong number of partitions; see `kr topic list`",
    )
.map(|found| found.because(Some("it waits for its topics".to_owned())))
}

pub(crate) fn no_leader(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let lost = observation.positions.iter().filter(|(_, position)| position.log.end.is_none());
    let lost = lost.filter(|(partition, _)| !case.unreadable.contains_key(partition));
    let evidence: Vec<String> =
        lost.map(|(partition, _)| format!("{partition}: log end offset unknown")).collect();

    problem(
        FindingId::NoLeader,
        format!("{} cannot be read", counted(evidence.len(), "partition")),
        evidence,
        "the partition has no leader, or the topic was deleted; see `kr explain TOPIC`",
    )
    .map(|found| found.because(Some("a partition cannot be read".to_owned())))
}

/// Finds partitions that nobody reads, such as those that were added later.
pub(crate) fn unassigned(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    if seen.group.members.is_empty() {
        return overlooked(case);
    }
    // If the assignment of one member is unknown, it may contain the partition.
    let is_known = seen.group.members.iter().all(|member| member.assignment.is_some());
    if !is_known || !seen.is_settled() || !case.first.is_settled() {
        return None;
    }

    let owners = seen.assigned();
    let unassigned = case.subscribed.values().flatten().filter(|partition| !owners.contains_key(partition));
    let evidence: Vec<String> = unassigned.map(|partition| format!("{partition} is not assigned")).collect();

    let partitions = counted(evidence.len(), "partition");
    let advice = format!(
        "members rebalance after they discover new partitions (metadata.max.age.ms); otherwise check the assignor with `kr group describe {}`",
        case.operand()
    );
    let found = problem(
        FindingId::Unassigned,
        format!("{partitions} of the subscribed topics have no member"),
        evidence,
        advice,
    )?;
    Some(found.because(Some(format!("nobody reads {partitions}"))))
}

/// Notes the partitions that consumers leave out when they assign partitions themselves. That can be intended.
fn overlooked(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    let read = seen.positions.keys().filter(|partition| keeps_committing(case, partition));
    let topics: BTreeSet<&str> = read.map(|partition| &*partition.topic).collect();

    let is_overlooked = |partition: &&TopicPartition| {
        let log = seen.log(partition);
        topics.contains(&*partition.topic) && seen.committed(partition).is_none() && log.start < log.end
    };
    let overlooked = seen.positions.keys().filter(is_overlooked);
    let evidence: Vec<String> =
        overlooked.map(|partition| format!("{partition} has records, but no committed offset")).collect();

    let reason = format!("nobody reads {}", counted(evidence.len(), "partition"));
    let advice = format!(
        "its consumers assign partitions themselves: give them the others, too; see `kr group describe {}`",
        case.operand()
    );
    Some(note(FindingId::Unassigned, &reason, evidence, advice)?.because(Some(reason)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::scenarios::*;

    #[test]
    fn unchanged_offset_is_stuck_only_after_some_time() {
        let (first, second) = (observation(0, Some(4), 0, 10, 10), observation(6_000, Some(4), 0, 12, 12));
        assert_eq!(diagnosis(&case(first.clone(), second)), ("stuck", vec!["!stuck".to_owned()]));
        assert_eq!(found(&case(first.clone(), first)), [""; 0]);
    }

    #[test]
    fn unassigned_partitions_and_idle_members_are_different_findings() {
        let mut case = case(observation(0, Some(10), 0, 10, 10), observation(6_000, Some(10), 0, 10, 10));
        case.subscribed.insert("t".to_owned(), vec![topic_partition(0), topic_partition(1)]);
        assert_eq!(diagnosis(&case), ("stuck", vec!["!unassigned".to_owned()]));
        case.subscribed.insert("t".to_owned(), vec![topic_partition(0)]);
        case.first.group.members.push(member("b", &[]));
        case.second.group.members.push(member("b", &[]));
        assert_eq!(diagnosis(&case), ("caught up", vec!["idle-members".to_owned()]));
    }

    #[test]
    fn members_that_commit_every_ten_minutes_raise_no_alarm() {
        for start in [1_200, 1_450, 1_790] {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            for second in (start..4_000).step_by(5) {
                let committed = [second / 600 * 600, (second + 300) / 600 * 600 - 300];
                let case =
                    group.see(second, "Stable", vec![member("a", &[0]), member("b", &[1])], &committed);

                let alarm = case.summary().problem.filter(|problem| problem.is_alarm);
                assert_eq!(alarm, None, "from {start}, at {second}");
            }
        }
    }

    #[test]
    fn consumers_that_crash_on_one_record_keep_one_alarm_that_names_the_partition() {
        let mut group = Watched { has_timestamps: true, ..Watched::default() };
        for second in (2_000..2_300).step_by(5) {
            let (state, members) = match second % 15 {
                0 => ("Stable", vec![member(&second.to_string(), &[0, 1])]),
                _ => ("Empty", Vec::new()),
            };
            let problem = group.see(second, state, members, &[second / 15 * 15, 500]).summary().problem;
            if second < 2_040 {
                continue;
            }

            let problem = problem.unwrap();
            assert_eq!((problem.behaviour(), problem.is_alarm), (CauseKind::StuckGroup, true), "{second}");
            assert_eq!(problem.reason.as_deref(), Some("it leaves t-1 behind"));
        }
    }

    #[test]
    fn advice_shows_the_records_or_frees_a_static_member_but_skips_nothing() {
        let advice = |members: fn() -> Vec<GroupMember>, moves: bool| {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let cases = (1_000..1_060).step_by(5).map(|second| {
                group.see(second, "Stable", members(), &[if moves { second } else { 500 }, 500])
            });
            cases.reduce(|_, newer| newer).unwrap().findings().remove(0).advice
        };

        let only_static =
            || vec![GroupMember { instance_id: Some("shop-0".to_owned()), ..member("a", &[0, 1]) }];
        assert!(advice(only_static, true).ends_with("`kr group peek g --topic t:1`"));
        assert!(advice(only_static, false).ends_with("`kr group member remove g --instance shop-0`"));
        assert!(advice(|| vec![member("a", &[0, 1])], false).ends_with("`kr group peek g`"));
    }

    #[test]
    fn members_are_said_to_leave_only_if_one_has_left() {
        for (steps, has_left) in [(",,a,a,a,a", false), ("a,a,a,b,b,b", true)] {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let cases = (1_000..).step_by(5).zip(steps.split(',')).map(|(second, id)| {
                let members = Vec::from_iter((!id.is_empty()).then(|| member(id, &[0])));
                group.see(second, if id.is_empty() { "Empty" } else { "Stable" }, members, &[900])
            });
            let advice = find(&cases.reduce(|_, newer| newer).unwrap()).unwrap().advice;

            assert_eq!(advice.contains("members leave"), has_left, "{advice}");
        }
    }

    #[test]
    fn added_partition_that_nobody_reads_makes_the_group_late() {
        for (age_ms, is_alarm) in [(720_000, false), (721_000, true)] {
            let mut case = case(observation(0, Some(10), 0, 10, 10), observation(6_000, Some(10), 0, 10, 10));
            let added = observation(6_000, None, 0, 5, 5).positions.into_values().next().unwrap();
            case.subscribed.insert("t".to_owned(), vec![topic_partition(0), topic_partition(1)]);
            let seen = &mut case.second;
            seen.group.members[0].topics = Some(vec!["t".to_owned()]);
            seen.positions.insert(topic_partition(1), added);
            assert_eq!(seen.orphaned().len(), 1);

            seen.times.partitions.entry(topic_partition(1)).or_default().unread =
                Some(Since { at_ms: 6_000 - age_ms, is_exact: true });
            assert_eq!(case.summary().problem.unwrap().is_alarm, is_alarm, "{age_ms}");
        }
    }
}

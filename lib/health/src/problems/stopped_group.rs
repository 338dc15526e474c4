//! A group has unread records, but no members and no commits.
//!
//! A forgotten group, a batch job between two runs and a service whose consumers have died all look like this. Only their
//! earlier commits tell them apart, and a service may be stopped on purpose. So this is a note unless the group is late.

use kr_client::admin::TopicPartition;
use kr_kafka::finding::Severity;
use kr_text::list::and_more;

use super::declaration::{GroupRule, Problem};
use super::late_group::CONSOLE_CONSUMER;
use crate::check_id::CheckId;
use crate::group::finding::{note, problem};
use crate::group::progress::stands_still;
use crate::group::{FindingId, GroupEvidence, GroupFinding};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    270,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::NoMembers],
        explanation: Some("it has no members"),
        title: |name, _| format!("{name} has no members, and records wait"),
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::StoppedGroup,
    severity: Severity::Warning,
    title: "group has no members, and records wait",
    fix: "start its consumers, unless it is a batch job between two runs",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::StoppedGroup) },
};

pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    if !seen.group.members.is_empty() {
        return None;
    }

    let lag = seen.total();
    let mut evidence = vec![format!("state {}, no members, lag {lag}", seen.group.state)];
    evidence.extend(seen.times.activity.last().describe_absence(seen.at_ms));
    let has_records = seen.positions.keys().any(|at| seen.lag(at) > Some(0) && !case.has_only_markers(at));
    if is_committing(case) {
        return commits_without_members(case, evidence, has_records);
    }
    lag.at_least()?;

    let advice =
        format!("if it should run, start its consumers; see `kr group lag {}`", case.operand_with("--time"));
    if has_records {
        problem(FindingId::NoMembers, "no members, but unread records", evidence, advice)
    } else if lag.exact().is_some() && case.hidden.is_none() {
        note(FindingId::NoMembers, "no members", evidence, "no unread records: nothing to do")
    } else {
        note(FindingId::NoMembers, "no members, and there may be unread records", evidence, advice)
    }
}

/// Returns true if a group without members was seen to commit, or is between two of its usual commits.
pub(crate) fn is_committing(case: &GroupEvidence) -> bool {
    let seen = &case.second;
    case.has_committed()
        || seen.times.activity.last().is_commit_without_members()
            && seen.positions.keys().any(|partition| is_on_time(case, partition))
}

/// Returns true if the last commit in a partition was no longer ago than usual.
fn is_on_time(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    case.second.times.partitions.get(partition).is_some_and(|times| times.pace.is_on_time(case.second.at_ms))
}

/// Returns the time at which the group has stopped, if it was a service and that is news.
pub(crate) fn stopped_ms(case: &GroupEvidence) -> Option<i64> {
    let seen = &case.second;
    if !seen.group.members.is_empty() || seen.group.id.starts_with(CONSOLE_CONSUMER) {
        return None;
    }
    seen.times.activity.stopped_ms(seen.at_ms, seen.total().at_least()?)
}

/// Describes a group whose consumers assign partitions themselves. If one of several has died, its partitions stand still.
fn commits_without_members(
    case: &GroupEvidence,
    evidence: Vec<String>,
    has_records: bool,
) -> Option<GroupFinding> {
    let is_still = |partition: &&_| stands_still(case, partition) && !is_on_time(case, partition);
    let still: Vec<_> = case.read_partitions().filter(is_still).collect();
    let Some(first) = still.first() else {
        let advice =
            "its consumers have just left or assign partitions themselves, or its offsets were reset";
        let found =
            note(FindingId::NoMembers, "no members, but its committed offsets change", evidence, advice)?;
        return Some(found.because(has_records.then(|| "it commits without members".to_owned())));
    };

    let partitions = and_more(&first.to_string(), still.len() - 1);
    let reason = format!("it commits without members, but not in {partitions}");
    let advice = format!("its consumers assign partitions themselves: check the one that reads {first}");
    Some(note(FindingId::NoMembers, &reason, evidence, advice)?.because(Some(reason)))
}

#[cfg(test)]
mod tests {
    use crate::group::scenarios::*;

    #[test]
    fn group_without_members_is_dead_if_it_has_lag() {
        let mut left = observation(0, Some(4), 0, 10, 10);
        left.group.members.clear();
        left.group.state = "Empty".to_owned();
        assert_eq!(diagnosis(&case(left.clone(), left.clone())), ("dead", vec!["!no-members".to_owned()]));
        let mut done = observation(0, Some(10), 0, 10, 10);
        done.group = left.group;
        assert_eq!(diagnosis(&case(done.clone(), done)), ("empty", vec!["no-members".to_owned()]));
    }

    #[test]
    fn group_that_commits_without_members_is_not_dead() {
        let mut case = case(observation(0, Some(4), 0, 10, 10), observation(6_000, Some(12), 0, 15, 15));
        case.first.group.members.clear();
        case.second.group.members.clear();
        assert_eq!(diagnosis(&case), ("working", vec!["no-members".to_owned()]));
    }

    #[test]
    fn group_without_members_works_until_it_misses_a_commit() {
        for (until, verdict) in [(400, "working"), (460, "dead")] {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let see = |second: i64| group.see(second, "Empty", Vec::new(), &[(second / 45 * 45).min(360)]);
            let case = (0..=until).step_by(5).map(see).reduce(|_, newer| newer).unwrap();
            assert_eq!(diagnosis(&case).0, verdict);
        }
    }

    #[test]
    fn partition_that_stands_still_among_moving_ones_is_named() {
        let reason = |second_partition: fn(i64) -> i64| {
            let mut group = Watched { has_timestamps: true, ..Watched::default() };
            let see =
                |second| group.see(second, "Empty", Vec::new(), &[second - 1, second_partition(second)]);
            let case = (940..=1_000).step_by(5).map(see).reduce(|_, newer| newer).unwrap();
            super::find(&case).unwrap().reason
        };
        assert_eq!(reason(|second| second - 1), None);
        assert!(reason(|_| 930).unwrap().starts_with("it commits without members, but not in "));
    }
}

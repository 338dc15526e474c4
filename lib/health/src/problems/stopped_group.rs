//! A group has unread records, but no members and no commits.
//!
//! A forgotten group, a batch job between two runs and a service whose consumers have died all look like this. It is an
//! alarm only if the group was seen working as a service.

use kr_kafka::finding::Severity;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::finding::{note, problem};
use crate::group::{FindingId, GroupEvidence, GroupFinding, GroupProblem};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    270,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::NoMembers],
        is_alarm: |harm| harm.case.habits.is_service && harm.is_overdue(),
        title,
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::StoppedGroup,
    severity: Severity::Warning,
    title: "group has no members, and its lag grows",
    fix: "start its consumers, unless it is a batch job between two runs",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::StoppedGroup) },
};

/// Time for which the lag of a group counts as growing after a write.
const GROWING_FOR_MS: i64 = 300_000;

fn title(name: &str, problem: &GroupProblem) -> String {
    if problem.is_alarm {
        format!("{name} has stopped, and records wait")
    } else {
        format!("{name} has no members, and its lag grows")
    }
}

/// Returns true if a group without members is worth an entry in the diagnosis of the whole cluster.
pub(crate) fn is_noteworthy(case: &GroupEvidence) -> bool {
    let seen = &case.second;
    let is_growing = seen.times.written_ms.is_some_and(|at_ms| seen.at_ms - at_ms < GROWING_FOR_MS);
    is_growing || case.habits.is_service
}

pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let seen = &case.second;
    if !seen.group.members.is_empty() {
        return None;
    }

    let lag = seen.total();
    let evidence = vec![format!("state {}, no members, lag {lag}", seen.group.state)];
    if case.has_committed() {
        let advice = "its consumers assign partitions themselves, or its offsets were reset";
        return note(FindingId::NoMembers, "no members, but its committed offsets change", evidence, advice);
    }
    lag.at_least()?;

    let advice = format!(
        "start its consumers, unless it is a batch job, commits rarely or is no longer needed; see `kr group lag {} --time`",
        case.operand()
    );
    let has_records = seen.positions.keys().any(|at| seen.lag(at) > Some(0) && !case.has_only_markers(at));
    if has_records {
        problem(FindingId::NoMembers, "no members, but unread records", evidence, advice)
    } else if lag.exact().is_some() && case.hidden.is_none() {
        note(FindingId::NoMembers, "no members", evidence, "no unread records: nothing to do")
    } else {
        note(FindingId::NoMembers, "no members, and there may be unread records", evidence, advice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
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
    fn group_without_members_is_a_note_only_while_records_arrive() {
        assert_eq!(problem_after(3_600, stop), None);

        let growing = problem_after(3_600, |case| {
            stop(case);
            case.second.times.written_ms = Some(0);
        });
        assert_eq!(growing, Some((CauseKind::StoppedGroup, false)));
    }

    /// Watches a group for 1,500 seconds, in which it has a member while `runs`. Returns the first second with an alarm.
    fn first_alarm(id: &str, runs: fn(i64) -> bool) -> Option<i64> {
        let mut group = Watched { id: id.to_owned(), has_timestamps: true, ..Watched::default() };
        let mut committed = 1;
        (1_000..2_500).step_by(5).find(|&second| {
            let case = if runs(second - 1_000) {
                committed = second;
                group.see(second, "Stable", vec![member("a", &[0])], &[committed])
            } else {
                group.see(second, "Empty", Vec::new(), &[committed])
            };
            case.summary().problem.is_some_and(|problem| problem.is_alarm)
        })
    }

    #[test]
    fn only_a_service_that_was_seen_working_raises_an_alarm_when_it_stops() {
        assert_eq!(first_alarm("shop", |second| second <= 60), Some(1_180));
        assert_eq!(first_alarm("forgotten", |_| false), None);
        assert_eq!(first_alarm("console-consumer-4711", |second| second <= 60), None);
        assert_eq!(first_alarm("batch", |second| (20..60).contains(&(second % 600))), None);
    }
}

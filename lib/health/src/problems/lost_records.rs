//! A committed offset is outside the log.

use kr_kafka::finding::Severity;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::finding::problem;
use crate::group::{FindingId, GroupEvidence, GroupFinding};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    210,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::OutOfRange],
        is_alarm: |harm| harm.case.is_in_use(),
        title: |name, _| format!("{name} has lost records: its offset is outside the log"),
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::LostRecords,
    severity: Severity::Warning,
    title: "committed offset is outside the log",
    fix: "records were deleted unread, or the log was truncated; choose where to continue with `kr group reset GROUP`",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::LostRecords) },
};

/// Finds committed offsets before the start of the log or after its end.
pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let observation = &case.second;
    let mut evidence = Vec::new();
    for partition in case.read_partitions() {
        let Some(committed) = observation.committed(partition) else { continue };
        let log = observation.log(partition);
        if let Some(start) = log.start.filter(|start| committed < *start) {
            let gone = start - committed;
            evidence.push(format!(
                "{partition}: committed {committed}, but the log starts at {start}; {gone} were deleted"
            ));
        } else if let Some(end) = log.end.filter(|end| committed > *end) {
            evidence.push(format!("{partition}: committed {committed}, but the log ends at {end}"));
        }
    }

    // A shift by 0 moves an offset to the nearest end of its log, and leaves all others where they are.
    let advice = format!(
        "members continue at the position set by auto.offset.reset; to move only these offsets into the log, stop them and run `kr group reset {} --all-topics --to +0 --dry-run`",
        case.operand()
    );
    problem(
        FindingId::OutOfRange,
        format!("{} outside the log", offsets_are(evidence.len())),
        evidence,
        advice,
    )
}

fn offsets_are(number: usize) -> String {
    if number == 1 { "1 committed offset is".to_owned() } else { format!("{number} committed offsets are") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::scenarios::*;

    #[test]
    fn offsets_outside_the_log_are_out_of_range() {
        let expired = case(observation(0, Some(3), 5, 10, 10), observation(6_000, Some(3), 5, 10, 10));
        assert!(found(&expired).contains(&"!out-of-range".to_owned()));
        let cut = case(observation(0, Some(30), 5, 10, 10), observation(6_000, Some(30), 5, 10, 10));
        assert_eq!(found(&cut), ["!out-of-range"]);
    }

    #[test]
    fn forgotten_group_behind_the_start_of_the_log_is_no_alarm() {
        let mut case = case(observation(0, Some(3), 5, 10, 10), observation(6_000, Some(3), 5, 10, 10));
        assert!(case.summary().problem.unwrap().is_alarm);

        stop(&mut case);
        let problem = case.summary().problem.unwrap();
        assert_eq!((problem.kind, problem.is_alarm), (CauseKind::LostRecords, false));
    }
}

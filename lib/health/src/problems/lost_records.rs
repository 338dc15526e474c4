//! A committed offset is outside the log. Consumers may crash on that, so it ranks before a late group.

use kr_client::admin::TopicPartition;
use kr_kafka::finding::Severity;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::finding::{note, problem};
use crate::group::{AfterCommit, FindingId, GroupEvidence, GroupFinding, GroupProblem};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    203,
    &[CHECK.id],
    GroupRule { findings: &[FindingId::OutOfRange], explanation: None, title },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::LostRecords,
    severity: Severity::Warning,
    title: "committed offset is outside the log",
    fix: "records were deleted unread, or the log was truncated; choose where to continue with `kr group reset GROUP --to POSITION --dry-run`, which counts the skipped records",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::LostRecords) },
};

fn title(name: &str, problem: &GroupProblem) -> String {
    match &problem.reason {
        Some(doubt) => format!("{name} may have lost records: {doubt}"),
        None => format!("{name} has lost records: retention or a trim deleted them before it read them"),
    }
}

/// Committed offset outside the log.
struct Loss {
    evidence: String,
    may_be_marker: bool,
}

fn loss_in(case: &GroupEvidence, partition: &TopicPartition) -> Option<Loss> {
    let seen = &case.second;
    let committed = seen.committed(partition)?;
    let log = seen.log(partition);
    if let Some(end) = log.end.filter(|end| committed > *end) {
        let evidence = format!("{partition}: committed {committed}, but the log ends at {end}");
        return Some(Loss { evidence, may_be_marker: false });
    }

    let start = log.start.filter(|start| committed < *start)?;
    let gone = start - committed;
    let may_be_marker = match seen.times.partitions.get(partition).and_then(|times| times.after_commit) {
        Some(AfterCommit::Record(offset) | AfterCommit::MarkersUntil(offset)) if start <= offset => {
            return None;
        }
        Some(_) => false,
        None => gone == 1,
    };
    let deleted = if gone == 1 { "1 was deleted".to_owned() } else { format!("{gone} were deleted") };
    let evidence = format!("{partition}: committed {committed}, but the log starts at {start}; {deleted}");
    Some(Loss { evidence, may_be_marker })
}

/// Finds committed offsets before the start of the log or after its end.
pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let mut losses: Vec<Loss> =
        case.read_partitions().filter_map(|partition| loss_in(case, partition)).collect();
    losses.sort_by_key(|loss| loss.may_be_marker);
    let may_be_markers = losses.first()?.may_be_marker;
    let evidence: Vec<String> = losses.into_iter().map(|loss| loss.evidence).collect();
    let what = format!("{} outside the log", offsets_are(evidence.len()));

    if may_be_markers {
        let advice = format!(
            "if the producers use transactions, nothing is lost; see `kr group describe {}`",
            case.operand()
        );
        let doubt = "the deleted offset may also have been a transaction marker";
        return Some(note(FindingId::OutOfRange, what, evidence, advice)?.because(Some(doubt.to_owned())));
    }

    let is_truncated = case
        .second
        .positions
        .values()
        .any(|position| position.log.end.is_some() && position.offset() > position.log.end);
    let skipped = if is_truncated {
        "an unknown number of records written since the truncation"
    } else {
        "no record that still exists"
    };
    // A shift by 0 moves an offset to the nearest end of its log, and leaves all others where they are.
    let advice = format!(
        "if this repeats, raise the retention or speed up the group; members continue at the position set by auto.offset.reset; to move only these offsets into the log, which skips {skipped}, stop them and run `kr group reset {}`",
        case.operand_with("--all-topics --to +0 --dry-run")
    );
    let doubt =
        is_truncated.then(|| "its offset is beyond the end of the log, which was truncated".to_owned());
    Some(problem(FindingId::OutOfRange, what, evidence, advice)?.because(doubt))
}

fn offsets_are(number: usize) -> String {
    if number == 1 { "1 committed offset is".to_owned() } else { format!("{number} committed offsets are") }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::scenarios::*;
    use crate::group::{GroupHistory, NextRecord};
    use kr_client::admin::RecordTime;
    use kr_wire::ids::Offset;

    #[test]
    fn offsets_outside_the_log_are_out_of_range() {
        let expired = case(observation(0, Some(3), 5, 10, 10), observation(6_000, Some(3), 5, 10, 10));
        assert!(found(&expired).contains(&"!out-of-range".to_owned()));
        let cut = case(observation(0, Some(30), 5, 10, 10), observation(6_000, Some(30), 5, 10, 10));
        assert_eq!(found(&cut), ["!out-of-range"]);
        assert!(expired.findings()[0].advice.contains("skips no record"));
        assert!(cut.findings()[0].advice.contains("skips an unknown number"));
    }

    /// Adds an observation of a log that ends at 10. Returns for a loss whether it is an alarm.
    fn see(
        history: &mut GroupHistory,
        second: i64,
        [committed, start]: [i64; 2],
        next: Option<NextRecord>,
    ) -> Option<bool> {
        let now = observation(second * 1_000, Some(committed), start, 10, 10);
        let mut seen = history.observe(now.at_ms, now.group, now.positions);
        if let Some(next) = next {
            seen.times.partitions.entry(topic_partition(0)).or_default().set_next(next);
        }

        let case = history.add(seen, &Default::default());
        let summary = history.summarize(&case);
        summary
            .problems()
            .find(|problem| problem.kind == CauseKind::LostRecords)
            .map(|problem| problem.is_alarm)
    }

    #[test]
    fn expiry_of_the_last_offset_is_a_loss_only_if_it_was_a_record() {
        let record = NextRecord::Found(RecordTime {
            offset: Offset(9),
            timestamp_ms: None,
            fetched_bytes: 0,
            bytes_per_offset: 100,
        });
        for (next, is_alarm) in
            [(Some(record), Some(true)), (Some(NextRecord::Missing), None), (None, Some(false))]
        {
            let mut history = GroupHistory::default();
            see(&mut history, 0, [9, 0], next);
            assert_eq!([5, 400].map(|second| see(&mut history, second, [9, 10], None)), [is_alarm; 2]);
        }
    }

    #[test]
    fn loss_stays_an_alarm_for_five_minutes_after_the_members_have_skipped_it() {
        let mut history = GroupHistory::default();
        see(&mut history, 0, [2, 8], None);
        assert_eq!(
            [5, 299, 300].map(|second| see(&mut history, second, [10, 8], None)),
            [Some(true), Some(true), None]
        );
    }

    #[test]
    fn loss_comes_before_the_lateness_that_it_causes() {
        assert_eq!(problem_after(900, |_| ()), Some((CauseKind::LateGroup, true)));

        let mut case = case(observation(0, Some(3), 5, 10, 10), observation(6_000, Some(3), 5, 10, 10));
        case.second.times.partitions.entry(topic_partition(0)).or_default().unread =
            Some(crate::Since { at_ms: -900_000, is_exact: true });
        let mut facts = crate::checks::tests::healthy();
        facts.groups.push(case.summary().into());
        assert_eq!(
            crate::Verdict::new(&crate::diagnose(&facts), &[], crate::Checked::Cluster).line(),
            "Not healthy: group g has lost records: retention or a trim deleted them before it read them; group g is late: it makes no progress"
        );
        assert_eq!(found(&case)[..2], ["!out-of-range", "!late"]);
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

//! Retention is about to delete records that a group has not read. A loss cannot be made up for, so this ranks before a
//! late group.

use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_text::duration::show_duration;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::finding::problem;
use crate::group::{FindingId, GroupEvidence, GroupFinding, GroupObservation, Pace};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    204,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::Expiring],
        explanation: None,
        title: |name, _| format!("{name} is about to lose unread records to retention"),
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::ExpiringRecords,
    severity: Severity::Warning,
    title: "retention is about to delete unread records",
    fix: "raise retention.ms or retention.bytes of the topic until the group has caught up",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::ExpiringRecords) },
};

/// Age of a record, in percent of `retention.ms`, from which it is about to be deleted.
const EXPIRING_PERCENT: i64 = 80;
/// Number of further deletions like the last one within which the start of the log may not reach a group.
const DELETIONS_AHEAD: i64 = 3;

/// Finds partitions in which retention approaches a group that does not catch up.
pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let losing = case.read_partitions().filter(|partition| is_losing_ground(case, partition));
    let evidence: Vec<String> = losing
        .filter_map(|partition| by_age(case, partition).or_else(|| by_distance(case, partition)))
        .collect();

    let what =
        format!("{}: retention is about to delete unread records", counted(evidence.len(), "partition"));
    let advice = format!(
        "raise retention.ms or retention.bytes of the topic until the group has caught up; see `kr group lag {}`",
        case.operand_with("--time")
    );
    problem(FindingId::Expiring, what, evidence, advice)
}

fn is_losing_ground(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    let lag = case.second.lag(partition);
    let keeps_up = || lag < case.oldest().lag(partition) || case.pace(partition) == Some(Pace::KeepsUp);
    lag > Some(0) && !(case.has_moved(partition) && keeps_up())
}

fn by_age(case: &GroupEvidence, partition: &TopicPartition) -> Option<String> {
    let now_ms = case.second.at_ms;
    let unread = case.second.unread_since(partition)?;
    let retention_ms = *case.retention_ms.get(&*partition.topic)?;
    if now_ms - unread.at_ms < retention_ms / 100 * EXPIRING_PERCENT {
        return None;
    }

    let retention = show_duration(Duration::from_millis(retention_ms.unsigned_abs()));
    Some(format!(
        "{partition}: the oldest unread record is {} old, and retention.ms is {retention}",
        unread.describe(now_ms)
    ))
}

/// Follows the start of the log, which also covers `retention.bytes`.
fn by_distance(case: &GroupEvidence, partition: &TopicPartition) -> Option<String> {
    // Kafka Streams deletes the records of its repartition topics up to its committed offset.
    let is_purged = partition.topic.ends_with("-repartition");
    let has_deleted = case.oldest().log(partition).start < case.second.log(partition).start;
    if is_purged || !has_deleted {
        return None;
    }

    let distance = |seen: &GroupObservation| Some(seen.committed(partition)? - seen.log(partition).start?);
    let was = distance(case.oldest())?;
    let is = distance(&case.second)?;
    let is_near = is > 0 && is / DELETIONS_AHEAD < was - is;
    is_near.then(|| {
        format!("{partition}: the start of the log was {was} records before the group, and now is {is}")
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::scenarios::*;

    #[test]
    fn retention_is_a_problem_only_for_a_group_that_it_approaches() {
        fn keep_100_s(case: &mut GroupEvidence) {
            case.retention_ms.insert("t".to_owned(), 100_000);
        }
        assert_eq!(problem_after(80, keep_100_s), Some((CauseKind::ExpiringRecords, true)));
        assert_eq!(problem_after(79, keep_100_s), Some((CauseKind::StuckGroup, false)));
        let catching_up = problem_after(99, |case| {
            keep_100_s(case);
            case.first = observation(0, Some(0), 0, 10, 10);
        });
        assert_eq!(catching_up, None);
        let deleted_to = |start| {
            found(&case(observation(0, Some(50), 0, 99, 99), observation(6_000, Some(50), start, 99, 99)))
        };
        assert_eq!([deleted_to(30), deleted_to(5)], [vec!["!expiring", "!stuck"], vec!["!stuck"]]);
    }
}

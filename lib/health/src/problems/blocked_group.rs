//! A group has read everything up to an open transaction. That is normal while its producer writes and commits in time.

use std::collections::BTreeSet;

use kr_client::admin::{ActiveProducer, TopicPartition};
use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_text::shell::operand;

use super::declaration::{GroupRule, Problem};
use super::late_group;
use crate::check_id::CheckId;
use crate::group::finding::{note, problem};
use crate::group::{FindingId, GroupEvidence, GroupFinding, stays_blocked};
use crate::kind::CauseKind;
use crate::symptoms::check::{Check, Rule};
use crate::symptoms::groups::{LAG_DATA, problems};

pub(super) const PROBLEM: Problem = Problem::of_group(
    250,
    &[CHECK.id],
    GroupRule {
        findings: &[FindingId::Blocked],
        explanation: Some("it waits for an open transaction"),
        title: |name, _| format!("{name} waits for an open transaction"),
    },
);

pub(crate) const CHECK: Check = Check {
    id: CheckId::BlockedGroup,
    severity: Severity::Warning,
    title: "group waits for an open transaction",
    fix: "find its producer with `kr txn list`",
    rule: Rule { needs: LAG_DATA, judge: |facts| problems(facts, CauseKind::BlockedGroup) },
};

pub(crate) fn find(case: &GroupEvidence) -> Option<GroupFinding> {
    let (_, partitions) = waiting_partitions(case);
    let first = partitions.first()?;

    let what = format!("an open transaction blocks {}", counted(partitions.len(), "partition"));
    let evidence = partitions.iter().map(|partition| describe(case, partition)).collect();
    problem(FindingId::Blocked, what, evidence, advice(case, first))
}

/// Notes the partitions in which the group only waits for the next commit of a producer.
pub(crate) fn live_transaction(case: &GroupEvidence) -> Option<GroupFinding> {
    let (partitions, _) = waiting_partitions(case);
    note(
        FindingId::LiveTransaction,
        "the group waits for the commit of a transaction whose producer is writing",
        partitions.iter().map(|partition| describe(case, partition)).collect(),
        "the lag drops with that commit",
    )
}

/// Returns the partitions in which the group waits for a live transaction, and those in which a transaction blocks it:
/// its producer is silent or unknown, or the wait is long.
fn waiting_partitions(case: &GroupEvidence) -> (Vec<&TopicPartition>, Vec<&TopicPartition>) {
    let seen = &case.second;
    let written = case.open.keys().filter(|partition| case.is_written(partition));
    let writing: BTreeSet<i64> =
        written.filter_map(|partition| Some(case.oldest_open(partition)?.id)).collect();
    let near_limit: BTreeSet<&TopicPartition> = late_group::near_limit(case).collect();

    let waiting = seen
        .positions
        .keys()
        .filter(|partition| stays_blocked(case, partition) && !has_ended(case, partition));
    waiting.partition(|partition| {
        let is_writing = case.oldest_open(partition).is_some_and(|producer| writing.contains(&producer.id));
        is_writing && !near_limit.contains(partition)
    })
}

/// Returns true if only later transactions are open. Producers are read after the offsets.
fn has_ended(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    // An empty list can also mean a denial, so it shows nothing.
    let start = case.oldest_open(partition).and_then(|producer| producer.transaction_start);
    start > case.second.log(partition).stable_end
}

fn describe(case: &GroupEvidence, partition: &TopicPartition) -> String {
    let producer = |producer: &ActiveProducer| {
        let start = producer.transaction_start.map_or_else(|| "?".to_owned(), |start| start.to_string());
        format!("producer {} epoch {} from offset {start}", producer.id, producer.epoch)
    };
    let producers: Vec<String> = case.open.get(partition).into_iter().flatten().map(producer).collect();
    let who = if producers.is_empty() { String::new() } else { format!(": {}", producers.join(", ")) };

    let log = case.second.log(partition);
    format!(
        "{partition}: last stable offset {}, end {}{who}",
        log.stable_end.unwrap_or_default(),
        log.end.unwrap_or_default()
    )
}

fn advice(case: &GroupEvidence, partition: &TopicPartition) -> String {
    const ENDS: &str = "it ends when the producer commits or aborts, or after transaction.timeout.ms";

    match case.oldest_open(partition).and_then(|producer| case.transactional_ids.get(&producer.id)) {
        Some(id) => {
            format!("{ENDS}; if the producer has died, abort it now: `kr txn terminate {}`", operand(id))
        }
        None => format!("{ENDS}; find hanging ones with `kr txn hung`"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::NextRecord;
    use crate::group::scenarios::*;
    use kr_wire::ids::Offset;

    #[test]
    fn open_transaction_blocks_a_member_that_has_not_committed_yet() {
        let mut case = case(observation(6_000, None, 0, 0, 4), observation(12_000, None, 0, 0, 8));
        case.earlier = Some(observation(0, None, 0, 0, 1));
        let (verdict, findings) = diagnosis(&case);
        assert_eq!((verdict, findings[0].as_str()), ("blocked", "!blocked"));
        assert!(!findings.contains(&"!stuck".to_owned()), "{findings:?}");
    }

    #[test]
    fn open_transaction_blocks_after_the_marker_of_an_earlier_one() {
        let mut case = case(observation(0, Some(6), 0, 7, 10), observation(6_000, Some(6), 0, 7, 12));
        assert_eq!(diagnosis(&case).0, "stuck");
        let record = kr_client::admin::RecordTime {
            offset: Offset(7),
            timestamp_ms: None,
            fetched_bytes: 0,
            bytes_per_offset: 100,
        };
        case.second
            .times
            .partitions
            .entry(topic_partition(0))
            .or_default()
            .set_next(NextRecord::Found(record));
        assert_eq!(diagnosis(&case), ("blocked", vec!["!blocked".to_owned()]));
    }

    #[test]
    fn open_transaction_blocks_with_its_producer_as_evidence() {
        let mut case = case(observation(0, Some(7), 0, 7, 12), observation(6_000, Some(7), 0, 7, 12));
        let producer = ActiveProducer {
            id: 42,
            epoch: 3,
            last_sequence: None,
            last_timestamp_ms: None,
            coordinator_epoch: None,
            transaction_start: Some(Offset(7)),
        };
        case.open.insert(topic_partition(0), vec![producer]);
        assert_eq!(diagnosis(&case), ("blocked", vec!["!blocked".to_owned()]));
        let evidence = &case.findings()[0].evidence;
        assert_eq!(evidence, &["t-0: last stable offset 7, end 12: producer 42 epoch 3 from offset 7"]);

        case.transactional_ids.insert(42, "pay 1".to_owned());
        assert!(case.findings()[0].advice.ends_with("`kr txn terminate 'pay 1'`"));

        case.open.values_mut().flatten().for_each(|producer| producer.transaction_start = Some(Offset(13)));
        assert_eq!(found(&case), [""; 0], "it has ended, and the next one has begun");
    }

    #[test]
    fn transaction_blocks_only_if_its_producer_is_silent_or_the_wait_is_long() {
        const NOW_MS: i64 = 1_000_000;
        const LIVE: &str = "live-transaction";
        for (what, [own, others], timestamp_age_ms, waited_ms, expected) in [
            ("writes", [2, 0], 1_000, 55_000, LIVE),
            ("writes old event times", [2, 0], 200_000, 250_000, LIVE),
            ("writes rarely", [0, 0], 10_000, 55_000, LIVE),
            ("may write rarely, among others", [0, 2], 45_000, 55_000, LIVE),
            ("is dead", [0, 0], 30_000, 55_000, "!blocked"),
            ("is dead, and its clock was ahead", [0, 0], -900_000, 55_000, "!blocked"),
            ("is dead, among others", [0, 2], 130_000, 130_000, "!blocked"),
            ("never commits", [2, 0], 1_000, 400_000, "!blocked"),
        ] {
            let first = observation(NOW_MS - 6_000, Some(7), 0, 7, 10);
            let mut second = observation(NOW_MS, Some(7), 0, 7, i64::from(10 + own + others));
            second.times.partitions.entry(topic_partition(0)).or_default().unread =
                Some(crate::Since { at_ms: NOW_MS - waited_ms, is_exact: true });

            let mut case = case(first.clone(), first.clone());
            for (seen, sequence) in [(first, 0), (second, own)] {
                let producer = ActiveProducer {
                    id: 42,
                    epoch: 3,
                    last_sequence: Some(sequence),
                    last_timestamp_ms: Some(NOW_MS - timestamp_age_ms),
                    coordinator_epoch: None,
                    transaction_start: Some(Offset(7)),
                };
                case.second = seen;
                case.open.insert(topic_partition(0), vec![producer]);
                case.follow_writes();
            }

            assert_eq!(found(&case), [expected], "the producer {what}");
        }
    }

    #[test]
    fn reader_gets_time_for_the_records_of_a_transaction_that_has_just_committed() {
        let waiting = observation(0, Some(7), 0, 7, 500);
        let [released, later] = [6_000, 12_000].map(|at_ms| observation(at_ms, Some(7), 0, 560, 570));

        assert_eq!(found(&case(waiting, released.clone())), [""; 0]);
        assert_eq!(found(&case(released, later)), ["!stuck"]);
    }

    #[test]
    fn group_that_has_read_past_an_open_transaction_is_not_blocked() {
        assert_eq!(
            found(&case(observation(0, Some(8), 0, 4, 10), observation(6_000, Some(10), 0, 4, 10))),
            [""; 0]
        );
    }
}

//! A group has read everything up to an open transaction.

use kr_client::admin::{ActiveProducer, TopicPartition};
use kr_kafka::finding::Severity;
use kr_text::count::counted;
use kr_text::shell::operand;

use super::declaration::{GroupRule, Problem};
use crate::check_id::CheckId;
use crate::group::finding::problem;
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
    let is_blocked =
        |partition: &&TopicPartition| stays_blocked(case, partition) && !has_ended(case, partition);
    let partitions: Vec<&TopicPartition> = case.second.positions.keys().filter(is_blocked).collect();
    let first = partitions.first()?;

    let what = format!("an open transaction blocks {}", counted(partitions.len(), "partition"));
    let evidence = partitions.iter().map(|partition| describe(case, partition)).collect();
    problem(FindingId::Blocked, what, evidence, advice(case, first))
}

/// Returns true if only later transactions are open. Producers are read after the offsets.
fn has_ended(case: &GroupEvidence, partition: &TopicPartition) -> bool {
    let oldest = case.open.get(partition).into_iter().flatten().filter_map(|it| it.transaction_start).min();
    oldest > case.second.log(partition).stable_end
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

    let oldest =
        case.open.get(partition).into_iter().flatten().min_by_key(|producer| producer.transaction_start);
    match oldest.and_then(|producer| case.transactional_ids.get(&producer.id)) {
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
        let record = kr_client::admin::RecordTime { offset: Offset(7), timestamp_ms: None, fetched_bytes: 0 };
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
        let mut case = case(observation(0, Some(7), 0, 7, 10), observation(6_000, Some(7), 0, 7, 12));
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
    fn group_that_has_read_past_an_open_transaction_is_not_blocked() {
        assert_eq!(
            found(&case(observation(0, Some(8), 0, 4, 10), observation(6_000, Some(10), 0, 4, 10))),
            [""; 0]
        );
    }
}

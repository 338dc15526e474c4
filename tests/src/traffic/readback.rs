//! Compares the acknowledged records with the log: none may be lost, duplicated, reordered or at another offset.
//!
//! A failed record may be in the log or not. Every acknowledged record must occur once, at its acknowledged offset, and
//! the numbers in a partition must ascend.

use std::fmt;
use std::time::{Duration, Instant};

use kr_client::admin::TopicPartition;
use kr_client::{Client, Consumer, ConsumerOptions, StartAt};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};

use super::{Ledger, read_mark};

/// Maximum number of findings with a description. Further ones are only counted.
const TOLD_FINDINGS: usize = 10;

/// Content of all partitions, compared with the acknowledged records.
#[derive(Clone, Debug, Default)]
pub struct Findings {
    /// Number of acknowledged records.
    pub acknowledged: u64,
    /// Number of records that could not be sent.
    pub failed: u64,
    /// Number of records read.
    pub read: u64,
    /// Duration of the reading.
    pub took: Duration,
    /// Number of acknowledged records that are missing.
    pub lost: u64,
    /// Number of records that occur more than once.
    pub duplicated: u64,
    /// Number of records that come after a later one.
    pub reordered: u64,
    /// Number of records that are not at their acknowledged offset.
    pub moved: u64,
    /// Number of records that were never sent to their partition.
    pub foreign: u64,
    /// Descriptions of the first findings.
    pub descriptions: Vec<String>,
}

impl Findings {
    /// Returns true if the log matches the acknowledgements.
    pub fn is_clean(&self) -> bool {
        self.wrong() == 0
    }

    /// Returns the number of records with a problem.
    pub fn wrong(&self) -> u64 {
        self.lost + self.duplicated + self.reordered + self.moved + self.foreign
    }

    fn describe(&mut self, what: impl FnOnce() -> String) {
        if self.descriptions.len() < TOLD_FINDINGS {
            self.descriptions.push(what());
        }
    }
}

impl fmt::Display for Findings {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} acknowledged, {} failed, {} read: {} lost, {} duplicated, {} reordered, {} moved, {} foreign",
            self.acknowledged,
            self.failed,
            self.read,
            self.lost,
            self.duplicated,
            self.reordered,
            self.moved,
            self.foreign
        )?;
        self.descriptions.iter().try_for_each(|line| write!(f, "\n  {line}"))
    }
}

/// Reads a topic completely and compares it with the ledgers of its partitions, starting with partition 0.
///
/// # Errors
/// Fails with a description if the topic cannot be read.
pub async fn compare(client: &Client, topic: &str, ledgers: &[Ledger]) -> Result<Findings, String> {
    let topic_partitions: Vec<(TopicPartition, StartAt)> = (0..)
        .zip(ledgers)
        .map(|(id, _)| (TopicPartition::new(topic, PartitionId(id)), StartAt::Earliest))
        .collect();
    let spans = client.spans(&topic_partitions, true, IsolationLevel::ReadUncommitted).await;
    let began = Instant::now();
    let mut consumer = Consumer::new(client, ConsumerOptions::default());
    consumer.assign(spans.map_err(|error| error.to_string())?);
    let mut findings = Findings::default();
    let mut partitions: Vec<Comparison<'_>> =
        (0..).zip(ledgers).map(|(id, ledger)| Comparison::new(PartitionId(id), ledger)).collect();
    while let Some(chunk) = consumer.next().await.map_err(|error| error.to_string())? {
        let found =
            usize::try_from(chunk.topic_partition.partition.0).ok().and_then(|at| partitions.get_mut(at));
        let Some(partition) = found else { continue };
        for batch in &chunk.batches {
            let batch = batch.open().map_err(|error| error.to_string())?;
            for record in batch.records() {
                let record = record.map_err(|error| error.to_string())?;
                partition.check(record.offset, record.value.unwrap_or_default(), &mut findings);
            }
        }
    }
    findings.took = began.elapsed();
    for partition in partitions {
        partition.finish(&mut findings);
    }
    Ok(findings)
}

/// Comparison of one partition.
struct Comparison<'a> {
    partition: PartitionId,
    ledger: &'a Ledger,
    seen: Vec<bool>,
    last: Option<u64>,
}

impl<'a> Comparison<'a> {
    fn new(partition: PartitionId, ledger: &'a Ledger) -> Self {
        let sent = usize::try_from(ledger.sent()).unwrap_or_default();
        Self { partition, ledger, seen: vec![false; sent], last: None }
    }

    fn check(&mut self, offset: Offset, value: &[u8], findings: &mut Findings) {
        findings.read += 1;
        let here = self.partition;
        let number = read_mark(value).filter(|(partition, _)| *partition == here).map(|(_, number)| number);
        let slot = number.and_then(|number| self.seen.get_mut(usize::try_from(number).ok()?));
        let (Some(number), Some(slot)) = (number, slot) else {
            findings.foreign += 1;
            findings.describe(|| format!("partition {here}: the record at offset {offset} was never sent"));
            return;
        };
        if std::mem::replace(slot, true) {
            findings.duplicated += 1;
            findings
                .describe(|| format!("partition {here}: record {number} is duplicated at offset {offset}"));
            return;
        }
        if self.last.is_some_and(|last| number < last) {
            findings.reordered += 1;
            findings
                .describe(|| format!("partition {here}: record {number} at offset {offset} is out of order"));
        }
        self.last = self.last.max(Some(number));
        if let Some(expected) = self.ledger.offset(number).filter(|expected| *expected != offset) {
            findings.moved += 1;
            findings.describe(|| {
                format!("partition {here}: record {number} was acknowledged at {expected} and is at {offset}")
            });
        }
    }

    fn finish(self, findings: &mut Findings) {
        findings.acknowledged += self.ledger.acknowledged();
        let (failed, words) = self.ledger.failures();
        findings.failed += failed;
        for word in words {
            findings.describe(|| format!("partition {}: {word}", self.partition));
        }
        for (number, _) in (0..).zip(&self.seen).filter(|(_, seen)| !**seen) {
            if self.ledger.is_acknowledged(number) {
                findings.lost += 1;
                let position = self.ledger.offset(number).map_or(-1, |offset| offset.0);
                findings.describe(|| {
                    format!(
                        "partition {}: record {number}, acknowledged at {position}, is lost",
                        self.partition
                    )
                });
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::traffic::mark;

    fn compared(acknowledged: &[Option<i64>], log: &[(i64, u64)]) -> Findings {
        let ledger = Ledger::of(acknowledged);
        let mut findings = Findings::default();
        let mut comparison = Comparison::new(PartitionId(3), &ledger);
        for (offset, number) in log {
            comparison.check(Offset(*offset), &mark(PartitionId(3), *number, 12), &mut findings);
        }
        comparison.finish(&mut findings);
        findings
    }

    fn wrong(findings: &Findings) -> [u64; 5] {
        [findings.lost, findings.duplicated, findings.reordered, findings.moved, findings.foreign]
    }

    #[test]
    fn matching_log_is_clean_with_or_without_failed_records() {
        let sent = [Some(0), None, Some(1), None];
        assert!(compared(&sent, &[(0, 0), (1, 2)]).is_clean());
        assert!(compared(&[Some(0), None, Some(2)], &[(0, 0), (1, 1), (2, 2)]).is_clean());
    }

    #[test]
    fn each_kind_of_damage_is_detected() {
        let sent = [Some(0), Some(1), Some(2)];
        assert_eq!(wrong(&compared(&sent, &[(0, 0), (2, 2)])), [1, 0, 0, 0, 0]);
        assert_eq!(wrong(&compared(&sent, &[(0, 0), (1, 1), (2, 2), (3, 1)])), [0, 1, 0, 0, 0]);
        assert_eq!(wrong(&compared(&[None, Some(0)], &[(0, 1), (1, 0)])), [0, 0, 1, 0, 0]);
        assert_eq!(wrong(&compared(&sent, &[(0, 0), (1, 1), (5, 2)])), [0, 0, 0, 1, 0]);
        assert_eq!(wrong(&compared(&sent, &[(0, 0), (1, 1), (2, 2), (3, 9)])), [0, 0, 0, 0, 1]);
    }
}

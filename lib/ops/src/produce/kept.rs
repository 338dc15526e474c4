//! Checks that the partitions in the input fit the topic, as after `kr consume -J` of another one.
//!
//! Keys that no known partitioner explains are left where they are, because an application may have its own.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::produce::partitioner::Partitioner;
use kr_text::count::counted;
use kr_wire::ids::PartitionId;

use super::{IGNORE_PARTITION, KEYS_MIN, OutgoingRecord, RecordFinding, read_partition_count};
use crate::finding::{Finding, Mistake};
use crate::keys::{KEY_PARTITIONERS, Sample, fits};

/// Number of keys after which the partitioner counts as custom.
const KEYS_MAX: usize = 1_000;

/// Highest number of partitions that a source is assumed to have, unless the input shows more.
const SOURCE_PARTITIONS_MAX: i32 = 1_024;

/// Knowledge about the partitions in the input.
#[derive(Debug)]
pub(super) enum KeptPartitions {
    /// These partitioners select the same partitions in this topic.
    Matching(Vec<Partitioner>),
    /// None does. These keys do not yet show why.
    Unexplained(BTreeSet<Sample>),
    /// The partitions are intended, or their mistake was reported.
    Settled,
}

impl Default for KeptPartitions {
    fn default() -> Self {
        Self::Matching(KEY_PARTITIONERS.into())
    }
}

impl KeptPartitions {
    /// Finds the first record whose partition does not fit a topic with `count` partitions.
    pub async fn check(
        &mut self,
        client: &Client,
        records: &[OutgoingRecord<'_>],
        count: i32,
    ) -> Option<RecordFinding> {
        let topic = &records[0].record.topic;
        let is_missing = |partition: &PartitionId| partition.0 >= count;
        let missing = records
            .iter()
            .enumerate()
            .find_map(|(index, outgoing)| Some((index, outgoing.record.partition.filter(is_missing)?)));
        if let Some((index, partition)) = missing {
            return Some((index, mistake(format!("topic \"{topic}\" has no partition {partition}"))));
        }

        let was_matching = matches!(self, Self::Matching(_));
        let index = self.first_unexplained(records, count)?;
        let named_source = records[index].source_topic.filter(|_| was_matching);
        let described_count = match named_source {
            Some(source) => read_partition_count(client, source).await,
            None => None,
        };

        let source_count = self.source_count(records, described_count).filter(|source| *source != count)?;
        let text = format!(
            "its key was placed for {}, and topic \"{topic}\" has {count}, so producers put it into another one",
            counted(source_count.unsigned_abs(), "partition")
        );
        Some((index, mistake(text)))
    }

    /// Returns the index of the first record from which no partitioner selects all partitions in this topic.
    fn first_unexplained(&mut self, records: &[OutgoingRecord<'_>], count: i32) -> Option<usize> {
        for (index, key, partition) in placed_keys(records) {
            match self {
                Self::Matching(partitioners) => {
                    partitioners.retain(|partitioner| partitioner.by_key(key, count) == Some(partition));
                    if partitioners.is_empty() {
                        *self = Self::Unexplained(BTreeSet::new());
                        return Some(index);
                    }
                }
                Self::Unexplained(_) => return Some(index),
                Self::Settled => return None,
            }
        }
        None
    }

    /// Returns the number of partitions for which the keys were placed, once that is known.
    fn source_count(&mut self, records: &[OutgoingRecord<'_>], described_count: Option<i32>) -> Option<i32> {
        let Self::Unexplained(samples) = self else { return None };
        for (_, key, partition) in placed_keys(records) {
            if samples.len() == KEYS_MAX {
                break;
            }
            samples.insert((key.to_vec(), partition));
        }

        let source_count = described_count.or_else(|| infer_count(samples));
        if source_count.is_some() || samples.len() >= KEYS_MIN {
            *self = Self::Settled;
        }
        source_count
    }
}

fn mistake(text: String) -> Finding {
    Finding::mistake(Mistake::MisplacedKey, text).hint(IGNORE_PARTITION)
}

/// Returns the index, the key and the partition of each record that has both. librdkafka puts an empty key anywhere.
fn placed_keys<'a>(
    records: &'a [OutgoingRecord<'_>],
) -> impl Iterator<Item = (usize, &'a [u8], PartitionId)> {
    records.iter().enumerate().filter_map(|(index, OutgoingRecord { record, .. })| {
        Some((index, record.key.as_deref().filter(|key| !key.is_empty())?, record.partition?))
    })
}

/// Returns the lowest number of partitions for which a known partitioner has placed all keys.
fn infer_count(samples: &BTreeSet<Sample>) -> Option<i32> {
    let lowest = samples.iter().map(|(_, partition)| partition.0).max()?.saturating_add(1);
    let explains = |partitioner, count| samples.iter().all(|sample| fits(sample, partitioner, count));
    let mut counts = lowest..=SOURCE_PARTITIONS_MAX.max(lowest.saturating_mul(2));

    if samples.len() < KEYS_MIN {
        return None;
    }
    counts.find(|count| KEY_PARTITIONERS.into_iter().any(|partitioner| explains(partitioner, *count)))
}

#[cfg(test)]
mod tests {
    use kr_client::NewRecord;

    use super::*;

    /// Returns the result for each batch of keys, which `place` puts into partitions, in a topic with `count` of them.
    fn source_counts(
        batches: &[usize],
        count: i32,
        place: impl Fn(&[u8]) -> Option<PartitionId>,
    ) -> Vec<Option<i32>> {
        let mut kept = KeptPartitions::default();
        let mut all = (0..).map(|index| {
            let key = format!("key-{index}").into_bytes();
            NewRecord {
                topic: "t".into(),
                partition: place(&key),
                key: Some(key.into()),
                value: None,
                headers: Vec::new(),
                timestamp_ms: None,
            }
        });

        let result = |size: &usize| {
            let mut records: Vec<NewRecord> = all.by_ref().take(*size).collect();
            let batch = Vec::from_iter(
                records.iter_mut().map(|record| OutgoingRecord { record, source_topic: None }),
            );
            kept.first_unexplained(&batch, count)?;
            kept.source_count(&batch, None)
        };
        batches.iter().map(result).collect()
    }

    #[test]
    fn keys_of_any_partitioner_fit_only_the_width_of_their_source() {
        for partitioner in KEY_PARTITIONERS {
            for source in 1..8 {
                let place = |key: &[u8]| partitioner.by_key(key, source);
                assert_eq!(source_counts(&[30], source, place), [None]);
                assert_eq!(source_counts(&[30], 12, place), [Some(source)]);
            }
        }
    }

    #[test]
    fn keys_of_a_custom_partitioner_are_kept() {
        let place = |key: &[u8]| Some(PartitionId(i32::from(key.len() > 5)));
        assert_eq!(source_counts(&[30, 30], 3, place), [None, None]);
    }

    #[test]
    fn evidence_adds_up_over_small_batches() {
        let found = source_counts(&[1; 30], 7, |key| Partitioner::Murmur2.by_key(key, 3));
        assert_eq!(found[0], None);
        assert_eq!(Vec::from_iter(found.into_iter().flatten()), [3]);
    }
}

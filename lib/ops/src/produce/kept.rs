//! Checks that the partitions in the input fit the topic, as after `kr consume -J` of another one.
//!
//! Keys that no known partitioner explains are left where they are, because an application may have its own. So are a few
//! keys in lines that no consumer has printed, because the user has chosen their partitions.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::produce::partitioner::Partitioner;
use kr_wire::ids::PartitionId;

use super::{IGNORE_PARTITION, OutgoingRecord, RecordFinding, odds, partitioner_hint, read_partition_count};
use crate::finding::{Finding, Mistake};
use crate::keys::{Fit, KEY_PARTITIONERS, KeyPattern, Sample, fits};

/// Number of keys after which the input has shown how its partitions were chosen.
const KEYS_MAX: usize = 1_000;

/// Highest number of partitions that a source is assumed to have, unless the input shows more.
const SOURCE_PARTITIONS_MAX: i32 = 1_024;

/// Odds against a fit by chance from which keys prove their partitioner.
const PROOF_ODDS: u64 = 100_000;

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

/// Agreement of keys with the known partitioners, for any number of partitions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Explanation {
    /// None has placed them.
    Custom,
    /// One may have, but so few keys also fit by chance.
    Possible,
    Proven(Partitioner),
}

/// Knowledge about the topic that the records come from.
#[derive(Clone, Copy, Debug)]
enum Source {
    /// No consumer has printed the records.
    None,
    UnknownWidth,
    /// A topic of its name in this cluster has as many partitions as the target.
    SameWidth,
    OtherWidth,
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
        let mut indexed = records.iter().enumerate();
        let missing = indexed
            .find_map(|(index, outgoing)| Some((index, outgoing.record.partition.filter(is_missing)?)));
        if let Some((index, partition)) = missing {
            let explanation = explain(&samples(records).take(KEYS_MAX).collect());
            return Some((
                index,
                mistake(format!("topic \"{topic}\" has no partition {partition}"), explanation),
            ));
        }

        let (index, explanation) = self.first_misplaced(client, records, count).await?;
        let text = format!(
            "its partition is not the one that producers select among the {count} of topic \"{topic}\""
        );
        Some((index, mistake(text, explanation)))
    }

    async fn first_misplaced(
        &mut self,
        client: &Client,
        records: &[OutgoingRecord<'_>],
        count: i32,
    ) -> Option<(usize, Explanation)> {
        let matched_default = self.matches_default();
        if let Some(index) = self.first_unexplained(records, count) {
            let source = read_source(client, &records[index], count).await;
            return Some((index, self.judge(records, source, count)?));
        }

        // A few keys often fit another partitioner by chance.
        let (index, ..) =
            placed_keys(records).next().filter(|_| matched_default && !self.matches_default())?;
        let keys: BTreeSet<Sample> = samples(records).take(KEYS_MAX).collect();
        let is_misplaced = odds(count, keys.len()) < PROOF_ODDS
            && matches!(read_source(client, &records[index], count).await, Source::OtherWidth);
        is_misplaced.then(|| (index, explain(&keys)))
    }

    fn matches_default(&self) -> bool {
        matches!(self, Self::Matching(partitioners) if partitioners.contains(&Partitioner::default()))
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

    /// Adds the keys of unexplained records. Returns their explanation if they were placed for another topic.
    fn judge(&mut self, records: &[OutgoingRecord<'_>], source: Source, count: i32) -> Option<Explanation> {
        let Self::Unexplained(known) = self else { return None };
        for sample in samples(records) {
            if known.len() == KEYS_MAX {
                break;
            }
            known.insert(sample);
        }

        let explanation = explain_grown(known, count).unwrap_or_else(|| explain(known));
        let is_mistake = match (explanation, source) {
            // A name does not prove an identity, so the keys count first.
            (Explanation::Proven(_), _) | (_, Source::OtherWidth) => true,
            (Explanation::Possible, Source::UnknownWidth) => true,
            (Explanation::Possible, Source::None | Source::SameWidth) | (Explanation::Custom, _) => false,
        };
        if is_mistake || explanation == Explanation::Custom || known.len() == KEYS_MAX {
            *self = Self::Settled;
        }
        is_mistake.then_some(explanation)
    }
}

async fn read_source(client: &Client, outgoing: &OutgoingRecord<'_>, count: i32) -> Source {
    let Some(origin) = outgoing.origin else { return Source::None };
    let Some(name) = origin.topic else { return Source::UnknownWidth };
    match read_partition_count(client, name).await {
        None => Source::UnknownWidth,
        Some(source_count) if source_count == count => Source::SameWidth,
        Some(_) => Source::OtherWidth,
    }
}

fn mistake(text: String, explanation: Explanation) -> Finding {
    let hint = match explanation {
        Explanation::Proven(partitioner) if partitioner != Partitioner::default() => {
            partitioner_hint(partitioner)
        }
        _ => IGNORE_PARTITION.to_owned(),
    };
    Finding::mistake(Mistake::MisplacedKey, text).hint(hint)
}

/// Returns the index, the key and the partition of each record that has both. librdkafka puts an empty key anywhere, and a
/// record that reaches the value of its key is in the right place.
fn placed_keys<'a>(
    records: &'a [OutgoingRecord<'_>],
) -> impl Iterator<Item = (usize, &'a [u8], PartitionId)> {
    let indexed = records.iter().enumerate().filter(|(_, outgoing)| !outgoing.reaches_key);
    indexed.filter_map(|(index, OutgoingRecord { record, .. })| {
        Some((index, record.key.as_deref().filter(|key| !key.is_empty())?, record.partition?))
    })
}

fn samples(records: &[OutgoingRecord<'_>]) -> impl Iterator<Item = Sample> {
    placed_keys(records).map(|(_, key, partition)| (key.to_vec(), partition))
}

/// Returns the partitioner of a source that has grown, but not to `count` partitions.
fn explain_grown(samples: &BTreeSet<Sample>, count: i32) -> Option<Explanation> {
    let width = samples.iter().map(|(_, partition)| partition.0).max()?.saturating_add(1);
    let pattern = KeyPattern::infer(&Vec::from_iter(samples.iter().cloned()), width, None);
    (width != count && matches!(pattern.fit, Fit::Grown(_)))
        .then_some(Explanation::Proven(pattern.partitioner))
}

fn explain(samples: &BTreeSet<Sample>) -> Explanation {
    let Some(highest) = samples.iter().map(|(_, partition)| partition.0).max() else {
        return Explanation::Custom;
    };

    let mut explanation = Explanation::Custom;
    for count in highest.saturating_add(1)..=SOURCE_PARTITIONS_MAX.max(highest.saturating_mul(2)) {
        let explains =
            |partitioner: &Partitioner| samples.iter().all(|sample| fits(sample, *partitioner, count));
        let Some(partitioner) = KEY_PARTITIONERS.into_iter().find(explains) else { continue };

        // One key fits some of the many counts anyway, so only the others are evidence.
        if odds(count, samples.len() - 1) >= PROOF_ODDS {
            return Explanation::Proven(partitioner);
        }
        explanation = Explanation::Possible;
    }
    explanation
}

#[cfg(test)]
mod tests {
    use kr_client::NewRecord;

    use super::*;

    /// Returns the result for each batch of keys, which `place` puts into partitions, in a topic with `count` of them.
    fn judge(
        batches: &[usize],
        count: i32,
        source: Source,
        place: impl Fn(&[u8]) -> Option<PartitionId>,
    ) -> Vec<Option<Explanation>> {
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
            let batch = Vec::from_iter(records.iter_mut().map(|record| OutgoingRecord::new(record, None)));
            kept.first_unexplained(&batch, count)?;
            kept.judge(&batch, source, count)
        };
        batches.iter().map(result).collect()
    }

    #[test]
    fn many_keys_fit_only_the_width_of_their_source_whatever_its_name_suggests() {
        for partitioner in KEY_PARTITIONERS {
            for width in 2..8 {
                let place = |key: &[u8]| partitioner.by_key(key, width);
                assert_eq!(judge(&[30], width, Source::OtherWidth, place), [None]);
                assert_eq!(
                    judge(&[30], 12, Source::SameWidth, place),
                    [Some(Explanation::Proven(partitioner))]
                );
            }
        }
    }

    #[test]
    fn few_keys_and_custom_ones_are_judged_by_their_source() {
        let sources = [Source::None, Source::SameWidth, Source::UnknownWidth, Source::OtherWidth];
        let refused = |keys, place: &dyn Fn(&[u8]) -> Option<PartitionId>| {
            sources.map(|source| judge(&[keys], 12, source, place)[0].is_some())
        };

        assert_eq!(refused(4, &|key| Partitioner::Murmur2.by_key(key, 3)), [false, false, true, true]);
        assert_eq!(refused(30, &|_| Some(PartitionId(0))), [false, false, true, true]);
        assert_eq!(
            refused(30, &|key| Some(PartitionId(i32::from(key.len() > 5)))),
            [false, false, false, true]
        );
    }

    #[test]
    fn keys_of_a_grown_source_fit_only_its_present_width() {
        let place = |key: &[u8]| Partitioner::Murmur2.by_key(key, if key.len() > 6 { 6 } else { 3 });
        assert_eq!(judge(&[200], 6, Source::UnknownWidth, place), [None]);
        assert_eq!(
            judge(&[200], 12, Source::UnknownWidth, place),
            [Some(Explanation::Proven(Partitioner::Murmur2))]
        );
    }

    #[test]
    fn evidence_adds_up_over_small_batches() {
        let found = judge(&[1; 30], 7, Source::None, |key| Partitioner::Murmur2.by_key(key, 3));
        assert_eq!(found[0], None);
        assert_eq!(Vec::from_iter(found.into_iter().flatten()), [Explanation::Proven(Partitioner::Murmur2)]);
    }
}

//! Reads which partitions of a topic have a value for which key, or only a sample of that.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};
use std::ops::Range;
use std::sync::Arc;

use kr_client::admin::OffsetSpec;
use kr_client::{Client, RecordRef};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};

use super::pattern::Sample;
use super::placement::Gap;
use super::reader::{KeySearchProgress, Reader};

/// Number of offsets up to which the sample is the whole topic.
const WHOLE_SAMPLE_OFFSETS: i64 = 5_000;

/// Number of bytes after which a sample ends early.
const SAMPLE_BYTES: usize = 8 << 20;

/// Size of the sample of a larger topic. Any partition shows the partitioner, so a wide topic needs no more.
const SAMPLED_PARTITIONS: usize = 3;
const SAMPLED_OFFSETS: i64 = 100;

/// Number of bytes of [`ReadLimit::Precaution`].
const PRECAUTION_BYTES: usize = 32 << 20;

/// Keys with the partitions in which their newest record is no tombstone. Only hashes are kept.
#[derive(Debug, Default)]
pub(crate) struct LiveKeys(BTreeSet<(u64, PartitionId)>);

impl LiveKeys {
    /// Applies the next record of a partition.
    pub fn apply(&mut self, key: &[u8], partition: PartitionId, has_value: bool) {
        if has_value {
            self.0.insert((hash(key), partition));
        } else {
            self.0.remove(&(hash(key), partition));
        }
    }

    /// Returns the partitions that have a value for a key.
    pub fn partitions(&self, key: &[u8]) -> impl Iterator<Item = PartitionId> {
        let hash = hash(key);
        self.0.range((hash, PartitionId(0))..=(hash, PartitionId(i32::MAX))).map(|(_, partition)| *partition)
    }

    fn add(&mut self, record: &RecordRef<'_>) {
        if let Some(key) = record.key {
            self.apply(key, record.partition, record.value.is_some());
        }
    }
}

fn hash(key: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    hasher.write(key);
    hasher.finish()
}

/// Effort for reading all keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReadLimit {
    /// The limits of a search.
    Search,
    /// Much less, because nothing suggests that a key is out of place.
    Precaution,
}

/// Committed records that a topic had when it was located.
#[derive(Debug)]
pub(crate) struct KeyLog {
    topic: Arc<str>,
    /// Offsets of the partitions that have any.
    ranges: BTreeMap<PartitionId, Range<Offset>>,
    /// Reason why a partition is missing.
    pub gap: Option<Gap>,
}

impl KeyLog {
    /// Looks up the offsets of all partitions.
    pub async fn locate(client: &Client, topic: &Arc<str>, partition_count: i32) -> Self {
        let reader = Reader::new(client, topic, KeySearchProgress::default());
        let all: Vec<PartitionId> = (0..partition_count).map(PartitionId).collect();
        let (starts, ends) = tokio::join!(
            reader.offsets(&all, OffsetSpec::Earliest, IsolationLevel::ReadUncommitted),
            reader.offsets(&all, OffsetSpec::Latest, IsolationLevel::ReadCommitted),
        );

        let mut log = Self { topic: Arc::clone(topic), ranges: BTreeMap::new(), gap: None };
        for id in all {
            match (&starts[&id], &ends[&id]) {
                (&Ok(start), &Ok(end)) => log.ranges.extend((start < end).then_some((id, start..end))),
                (Err(error), _) | (_, Err(error)) => log.gap = Some(Gap::Failed(error.clone())),
            }
        }
        log
    }

    /// Returns keys of the oldest and the newest values. If those are all, it also returns the live keys.
    pub async fn sample(&self, client: &Client) -> Result<(Vec<Sample>, Option<LiveKeys>), Gap> {
        let offsets: i64 = self.ranges.values().map(|range| range.end.0 - range.start.0).sum();
        let is_whole = offsets <= WHOLE_SAMPLE_OFFSETS;
        let windows = if is_whole { vec![self.ranges.clone()] } else { self.both_ends().into() };

        let mut reader = Reader::new(client, &self.topic, KeySearchProgress::default());
        reader.bytes_left = SAMPLE_BYTES;
        let mut samples = BTreeSet::new();
        let mut live = LiveKeys::default();
        for ranges in windows {
            let visit = |record: &RecordRef<'_>| {
                live.add(record);
                samples.extend(record.value.and(record.key).map(|key| (key.to_vec(), record.partition)));
            };
            match reader.read(ranges, IsolationLevel::ReadCommitted, visit).await {
                Err(Gap::CutShort(_)) => return Ok((Vec::from_iter(samples), None)),
                read => read?,
            }
        }
        Ok((Vec::from_iter(samples), is_whole.then_some(live)))
    }

    /// Returns the first and the last offsets of a few partitions. The first show if partitions were added later.
    fn both_ends(&self) -> [BTreeMap<PartitionId, Range<Offset>>; 2] {
        let mut firsts = BTreeMap::new();
        let mut lasts = BTreeMap::new();
        for (id, Range { start, end }) in self.ranges.iter().take(SAMPLED_PARTITIONS) {
            let first_end = (*start + SAMPLED_OFFSETS).min(*end);
            firsts.insert(*id, *start..first_end);
            lasts.insert(*id, (*end - SAMPLED_OFFSETS).max(first_end)..*end);
        }
        [firsts, lasts]
    }

    /// Reads all records.
    pub async fn live_keys(&self, client: &Client, limit: ReadLimit) -> Result<LiveKeys, Gap> {
        let mut reader = Reader::new(client, &self.topic, KeySearchProgress::default());
        if limit == ReadLimit::Precaution {
            reader.bytes_left = PRECAUTION_BYTES;
        }

        let mut live = LiveKeys::default();
        reader.read(self.ranges.clone(), IsolationLevel::ReadCommitted, |record| live.add(record)).await?;
        Ok(live)
    }
}

//! Reads a topic backwards, in growing windows, until older records cannot change the placement of the wanted keys.
//!
//! The first window of each partition is also the sample for the partitioner. A window counts only if it was read to its
//! end, because otherwise its last record for a key may not be the newest.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::OffsetSpec;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Client, NewRecord, RecordRef};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};
use tokio::time::timeout;

use super::pattern::{Fit, KeyPattern};
use super::placement::{Gap, KeyQuery, Placement, SearchScope, TopicKeys};
use super::reader::{KeySearchProgress, Reader};

/// Time limit of one search.
const TIME_MAX: Duration = Duration::from_secs(10);

/// Number of offsets in the first windows of all partitions together, and the bounds for one partition.
const SAMPLE_OFFSETS: i64 = 2_000;
const FIRST_WINDOW_MIN: i64 = 5;
const FIRST_WINDOW_MAX: i64 = 200;

/// Factor between the sizes of two windows.
const GROWTH: i64 = 4;

/// Topic that is about to receive records.
#[derive(Clone, Copy, Debug)]
pub struct SearchedTopic<'a> {
    /// Its name.
    pub name: &'a Arc<str>,
    /// Its number of partitions.
    pub partition_count: usize,
    /// Partitioner that the context stores for it.
    pub stored_partitioner: Option<Partitioner>,
}

/// Reads what a topic has for these keys. A failure or a limit is part of the result.
pub async fn search(
    client: &Client,
    topic: SearchedTopic<'_>,
    queries: &[KeyQuery],
    progress: &KeySearchProgress,
) -> TopicKeys {
    let keys = TopicKeys {
        partition_count: topic.partition_count.try_into().unwrap_or(i32::MAX),
        stored_partitioner: topic.stored_partitioner,
        pattern: KeyPattern::infer(&[], 1, topic.stored_partitioner),
        ..TopicKeys::default()
    };
    let reader = Reader::new(client, topic.name, progress.clone());
    let mut search = Search { reader, queries, keys, unread: BTreeMap::new(), failed: BTreeMap::new() };

    let outcome = timeout(client.patience(TIME_MAX), search.run()).await;
    search.keys.gap = outcome.unwrap_or(Err(Gap::CutShort(progress.records()))).err();
    search.keys
}

/// Returns true if the key of a record has got a newer record since its placement.
pub async fn is_outdated(client: &Client, record: &NewRecord, placement: &Placement) -> bool {
    let (Some(partition), Some(from)) = (placement.partition, placement.valid_until) else { return false };
    let mut reader = Reader::new(client, &record.topic, KeySearchProgress::default());

    let mut has_newer = false;
    let reading = async {
        let ends = reader.offsets(&[partition], OffsetSpec::Latest, IsolationLevel::ReadCommitted).await;
        let Some(Ok(end)) = ends.into_values().next() else { return Ok(()) };
        let visit = |found: &RecordRef<'_>| has_newer |= found.key == record.key.as_deref();
        reader.read([(partition, from..end)].into(), IsolationLevel::ReadCommitted, visit).await
    };
    // This only narrows the time between the preview and the write, so a failure does not stop the write.
    let _ = timeout(client.patience(TIME_MAX), reading).await;
    has_newer
}

/// State of a search.
struct Search<'a> {
    reader: Reader<'a>,
    queries: &'a [KeyQuery],
    keys: TopicKeys,
    /// Offsets of each partition that were not read yet.
    unread: BTreeMap<PartitionId, Range<Offset>>,
    /// Errors of the partitions whose offsets are unknown.
    failed: BTreeMap<PartitionId, String>,
}

impl Search<'_> {
    async fn run(&mut self) -> Result<(), Gap> {
        self.keys.is_compacted = self.reader.is_compacted().await;
        if self.keys.is_compacted == Some(false) && self.keys.partition_count == 1 {
            return Ok(());
        }

        let unstable = self.locate().await;
        let mut window = (SAMPLE_OFFSETS / i64::from(self.keys.partition_count.max(1)))
            .clamp(FIRST_WINDOW_MIN, FIRST_WINDOW_MAX);
        self.sample(window).await?;
        if self.keys.is_compacted != Some(false) {
            self.find_unstable(unstable).await?;
        }

        loop {
            let needed = self.needed_partitions();
            let readable: Vec<PartitionId> =
                needed.iter().copied().filter(|id| self.unread.contains_key(id)).collect();
            if readable.is_empty() {
                let error = needed.iter().find_map(|id| self.failed.get(id));
                return error.map_or(Ok(()), |error| Err(Gap::Failed(error.clone())));
            }
            window = window.saturating_mul(GROWTH);
            self.read_window(&readable, window, |_| {}).await?;
        }
    }

    /// Looks up the offsets of all partitions. Returns the ranges after their last stable offsets.
    async fn locate(&mut self) -> BTreeMap<PartitionId, Range<Offset>> {
        let all: Vec<PartitionId> = (0..self.keys.partition_count).map(PartitionId).collect();
        let (starts, stable_ends, high_watermarks) = tokio::join!(
            self.reader.offsets(&all, OffsetSpec::Earliest, IsolationLevel::ReadUncommitted),
            self.reader.offsets(&all, OffsetSpec::Latest, IsolationLevel::ReadCommitted),
            self.reader.offsets(&all, OffsetSpec::Latest, IsolationLevel::ReadUncommitted),
        );

        let mut unstable = BTreeMap::new();
        for id in all {
            match (&starts[&id], &stable_ends[&id], &high_watermarks[&id]) {
                (&Ok(start), &Ok(stable_end), &Ok(high_watermark)) => {
                    self.keys.ends.insert(id, stable_end);
                    self.unread.extend((start < stable_end).then_some((id, start..stable_end)));
                    unstable.insert(id, stable_end..high_watermark);
                }
                (Err(error), ..) | (_, Err(error), _) | (.., Err(error)) => {
                    self.failed.insert(id, error.clone());
                }
            }
        }
        unstable
    }

    /// Reads the end of each partition, and infers the partitioner.
    async fn sample(&mut self, window: i64) -> Result<(), Gap> {
        let mut samples = BTreeSet::new();
        let partitions: Vec<PartitionId> = self.unread.keys().copied().collect();
        let collect =
            |record: &RecordRef<'_>| samples.extend(record.key.map(|key| (key.to_vec(), record.partition)));
        let read = self.read_window(&partitions, window, collect).await;

        let samples = Vec::from_iter(samples);
        self.keys.pattern =
            KeyPattern::infer(&samples, self.keys.partition_count, self.keys.stored_partitioner);
        let failure = read.err().or_else(|| {
            let error = self.failed.values().next().filter(|_| self.keys.pattern.fit == Fit::NoKeys);
            error.cloned().map(Gap::Failed)
        });
        match failure {
            Some(gap) if self.queries.iter().any(|query| self.keys.depends_on_records(query)) => Err(gap),
            _ => Ok(()),
        }
    }

    /// Finds the wanted keys among the records that consumers cannot read yet.
    async fn find_unstable(&mut self, mut ranges: BTreeMap<PartitionId, Range<Offset>>) -> Result<(), Gap> {
        let likely: BTreeSet<PartitionId> =
            self.queries.iter().flat_map(|query| self.keys.likely_partitions(query)).collect();
        ranges.retain(|id, _| likely.contains(id));

        let wanted = wanted_keys(self.queries);
        let unstable = &mut self.keys.unstable;
        let visit = |record: &RecordRef<'_>| {
            unstable.extend(record.key.filter(|key| wanted.contains(key)).map(<[u8]>::to_vec));
        };
        self.reader.read(ranges, IsolationLevel::ReadUncommitted, visit).await
    }

    /// Returns the partitions whose unread records could change a placement.
    fn needed_partitions(&self) -> BTreeSet<PartitionId> {
        let open: Vec<PartitionId> = self.unread.keys().chain(self.failed.keys()).copied().collect();
        let mut needed = BTreeSet::new();
        for query in self.queries {
            let lacks_key = |id: &PartitionId| !self.keys.has_record(&query.key, *id);
            let likely =
                || self.keys.likely_partitions(query).filter(|id| open.contains(id)).filter(lacks_key);
            match self.keys.search_scope(query) {
                SearchScope::Nothing => {}
                SearchScope::Likely => needed.extend(likely()),
                SearchScope::LikelyFirst if likely().next().is_some() => needed.extend(likely()),
                SearchScope::LikelyFirst | SearchScope::All => {
                    needed.extend(open.iter().copied().filter(lacks_key))
                }
            }
            if needed.len() == open.len() {
                break;
            }
        }
        needed
    }

    /// Reads the last unread offsets of these partitions, and keeps the newest record of each wanted key.
    async fn read_window(
        &mut self,
        partitions: &[PartitionId],
        window: i64,
        mut visit: impl FnMut(&RecordRef<'_>),
    ) -> Result<(), Gap> {
        let mut windows = BTreeMap::new();
        for id in partitions {
            let Range { start, end } = self.unread[id];
            windows.insert(*id, Offset(end.0.saturating_sub(window)).max(start)..end);
        }

        let wanted = wanted_keys(self.queries);
        let mut found = BTreeMap::new();
        let keep_wanted = |record: &RecordRef<'_>| {
            visit(record);
            if let Some(key) = record.key.and_then(|key| wanted.get(key)) {
                found.insert((*key, record.partition), record.to_record());
            }
        };
        self.reader.read(windows.clone(), IsolationLevel::ReadCommitted, keep_wanted).await?;

        for ((key, partition), record) in found {
            self.keys.newest.entry(key.to_vec()).or_default().entry(partition).or_insert(record);
        }
        for (id, window) in windows {
            self.unread.entry(id).and_modify(|unread| unread.end = window.start);
        }
        self.unread.retain(|_, unread| !unread.is_empty());
        Ok(())
    }
}

fn wanted_keys(queries: &[KeyQuery]) -> BTreeSet<&[u8]> {
    queries.iter().map(|query| &query.key[..]).collect()
}

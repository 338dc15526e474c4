//! Reads ranges of one topic for a search of its keys, within limits.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use kr_client::admin::{ConfigTarget, FoundOffset, OffsetSpec, TopicPartition, list_items};
use kr_client::consume::OffsetRange;
use kr_client::{Client, Consumer, ConsumerOptions, Error, RecordRef};
use kr_text::causes::with_causes;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{Offset, PartitionId};

use super::placement::Gap;

/// Limits of one search.
const RECORDS_MAX: u64 = 2_000_000;
const BYTES_MAX: usize = 512 << 20;

/// Progress of a search, which another thread can show and cancel.
#[derive(Clone, Debug, Default)]
pub struct KeySearchProgress(Arc<SharedProgress>);

#[derive(Debug, Default)]
struct SharedProgress {
    records: AtomicU64,
    is_cancelled: AtomicBool,
}

impl KeySearchProgress {
    /// Returns the number of records that were read.
    pub fn records(&self) -> u64 {
        self.0.records.load(Ordering::Relaxed)
    }

    /// Ends the search soon. Its result is then incomplete.
    pub fn cancel(&self) {
        self.0.is_cancelled.store(true, Ordering::Relaxed);
    }
}

impl PartialEq for KeySearchProgress {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.0, &other.0)
    }
}

impl Eq for KeySearchProgress {}

/// Sends the requests of a search, within its limits.
pub(super) struct Reader<'a> {
    client: &'a Client,
    topic: &'a Arc<str>,
    progress: KeySearchProgress,
    /// Size of the batches that may still be read.
    pub bytes_left: usize,
}

impl<'a> Reader<'a> {
    pub fn new(client: &'a Client, topic: &'a Arc<str>, progress: KeySearchProgress) -> Self {
        Self { client, topic, progress, bytes_left: BYTES_MAX }
    }

    fn partition(&self, id: PartitionId) -> TopicPartition {
        TopicPartition::new(Arc::clone(self.topic), id)
    }

    /// Returns `None` if the cleanup policy cannot be read.
    pub async fn is_compacted(&self) -> Option<bool> {
        let configs =
            self.client.describe_configs(&ConfigTarget::Topic(self.topic.to_string())).await.ok()?;
        let policy = configs.into_iter().find(|entry| entry.name == "cleanup.policy")?.value?;
        Some(list_items(&policy).any(|policy| policy == "compact"))
    }

    /// Returns an offset or a message for each partition. One without a leader fails at once.
    pub async fn offsets(
        &self,
        ids: &[PartitionId],
        spec: OffsetSpec,
        isolation: IsolationLevel,
    ) -> BTreeMap<PartitionId, Result<Offset, String>> {
        let wanted: Vec<_> = ids.iter().map(|id| (self.partition(*id), spec)).collect();
        let mut found = self.client.offsets_now(&wanted, isolation).await;

        let mut offsets = BTreeMap::new();
        for (partition, _) in wanted {
            let offset = match found.remove(&partition) {
                Some(Err(error)) => Err(with_causes(&error)),
                Some(Ok(FoundOffset { offset: Some(offset), .. })) => Ok(offset),
                _ => Err(format!("the broker has no offset for {partition}")),
            };
            offsets.insert(partition.partition, offset);
        }
        offsets
    }

    /// Calls `visit` for the records in these ranges, in the order of each partition.
    pub async fn read(
        &mut self,
        ranges: BTreeMap<PartitionId, Range<Offset>>,
        isolation: IsolationLevel,
        mut visit: impl FnMut(&RecordRef<'_>),
    ) -> Result<(), Gap> {
        let failed = |error: Error| Gap::Failed(with_causes(&error));
        let ranges = ranges.into_iter().filter(|(_, range)| !range.is_empty()).map(|(id, range)| {
            OffsetRange { topic_partition: self.partition(id), from: range.start, until: Some(range.end) }
        });
        let mut consumer =
            Consumer::new(self.client, ConsumerOptions { isolation, ..ConsumerOptions::default() });
        consumer.assign(ranges.collect());

        while let Some(chunk) = consumer.next().await.map_err(failed)? {
            let SharedProgress { records, is_cancelled } = &*self.progress.0;
            let is_over = self.progress.records() >= RECORDS_MAX || self.bytes_left == 0;
            if is_over || is_cancelled.load(Ordering::Relaxed) {
                return Err(Gap::CutShort(self.progress.records()));
            }

            self.bytes_left = self.bytes_left.saturating_sub(chunk.size());
            for batch in &chunk.batches {
                for record in batch.open().map_err(failed)?.records() {
                    visit(&record.map_err(failed)?);
                    records.fetch_add(1, Ordering::Relaxed);
                }
            }
        }
        Ok(())
    }
}

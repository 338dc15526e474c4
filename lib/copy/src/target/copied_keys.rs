//! Reads the keys that earlier runs of a filtered copy have written to a cluster. [`crate::copied_keys`] explains why.

use kr_client::admin::TopicPartition;
use kr_client::{Chunk, ReadEvent};
use kr_maps::CollectMap;
use kr_ops::error::OpsError;
use kr_ops::report::Failure;
use kr_wire::fetch::IsolationLevel;

use super::ClusterCopy;
use crate::contents::{Ranges, is_compacted};
use crate::mapping::Mapping;
use crate::reader::consumer_of;
use crate::tally::Tally;

impl ClusterCopy {
    /// Lets the filter delete keys wherever the source or its target is compacted.
    pub(super) fn track_copied_keys(&mut self) {
        if self.source.converter.filter.is_none() {
            return;
        }

        for partition in self.source.contents.ranges().into_keys() {
            let target = self.topics.get(&*partition.topic);
            if target.is_some_and(|target| is_compacted(&target.configs)) {
                self.source.converter.copied_keys.entry(partition).or_default();
            }
        }
    }

    /// Reads the keys of the partitions that have records left to copy, and gives up those whose target cannot be read.
    pub(super) async fn read_copied_keys_to_continue(&mut self, logs: &Ranges) -> Result<(), OpsError> {
        let left = self.ranges();
        let mut logs = logs.clone();
        logs.retain(|partition, _| left.get(partition).is_some_and(|offsets| !offsets.is_empty()));

        let mut tally = Tally::default();
        self.read_copied_keys(&logs, &mut tally).await?;
        self.tally.add_problems_of(tally);
        Ok(())
    }

    /// Reads the keys up to the end of the target's `logs`, which are given by source partition. A partition whose target
    /// cannot be read fails in `tally`.
    pub(super) async fn read_copied_keys(
        &mut self,
        logs: &Ranges,
        tally: &mut Tally,
    ) -> Result<(), OpsError> {
        let mut unread = Ranges::new();
        for (partition, log) in logs {
            let Some(keys) = self.source.converter.copied_keys.get_mut(partition) else { continue };
            let offsets = keys.target_end.max(log.start)..log.end;
            if !offsets.is_empty() {
                keys.target_end = offsets.end;
                unread.insert(partition.clone(), offsets);
            }
        }
        if unread.is_empty() {
            return Ok(());
        }

        let noted = self.noted_copies()?;
        let sources = unread.keys().map(|source| (self.target_of(source), source)).collect_map();
        let ranges =
            sources.iter().map(|(target, source)| (target.clone(), unread[*source].clone())).collect_map();
        let mut consumer = consumer_of(&self.client, &ranges, IsolationLevel::ReadUncommitted);
        while let Some(event) = consumer.next_event().await? {
            match event {
                ReadEvent::Records(chunk) => {
                    let source = sources[&chunk.topic_partition];
                    self.add_copied_keys(source, &chunk, noted.get(source)).await?;
                }
                ReadEvent::Lost { topic_partition, error } => {
                    let hint = "--where on a compacted topic must read the target, to delete keys that no longer match";
                    tally.fail(
                        sources[&topic_partition].clone(),
                        Failure::of(topic_partition.to_string(), &error).hint(hint),
                    );
                }
                ReadEvent::Delayed { .. } | ReadEvent::Notice { .. } | ReadEvent::Grown { .. } => {}
            }
        }
        Ok(())
    }

    /// Adds the keys of records in the target of a source partition.
    async fn add_copied_keys(
        &mut self,
        source: &TopicPartition,
        chunk: &Chunk,
        noted: Option<&Mapping>,
    ) -> Result<(), OpsError> {
        for batch in &chunk.batches {
            for record in batch.open()?.records() {
                let record = record?;
                let is_own = !self.options.appends
                    || self.is_copied(source, record.batch.producer_id, record.offset.0)
                    || noted.is_some_and(|noted| noted.has_target(record.offset.0));
                let converter = &mut self.source.converter;
                let matches = !is_own && converter.selects(&record).await?;
                match converter.copied_keys.get_mut(source) {
                    Some(keys) if is_own => keys.add_from_target(&record),
                    Some(keys) => keys.add_foreign(&record, matches),
                    None => {}
                }
            }
        }
        Ok(())
    }
}

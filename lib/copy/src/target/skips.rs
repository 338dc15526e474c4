//! Counts the target's own records that the translated offsets would make groups skip.
//!
//! The progress shows which offsets are copies. The others are read, because they may also be transaction markers,
//! compacted records, or copies whose originals the source has deleted.

use std::collections::BTreeMap;
use std::ops::Range;

use kr_client::admin::{Offsets, TopicPartition};
use kr_maps::CollectMap;
use kr_ops::change::SkippedRecords;
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_wire::fetch::IsolationLevel;

use super::ClusterCopy;
use super::groups::Translation;
use crate::compare::{DigestStore, read_target};
use crate::contents::{Ranges, partition_of};
use crate::tally::length;

/// Forward move of a group in one partition.
#[derive(Debug)]
pub(super) struct GroupMove {
    group: String,
    /// Partition in the source.
    partition: TopicPartition,
    /// Offsets that the group passes in the target.
    offsets: Range<i64>,
    /// False if the group has no committed offset in any partition of the target.
    pub has_offset: bool,
}

/// Returns the number of records that a group skips after its committed offsets.
pub(super) fn unread_records(skips: &[SkippedRecords], group: &str) -> u64 {
    skips.iter().filter(|skip| skip.group == group && skip.has_offset).map(|skip| skip.records).sum()
}

impl ClusterCopy {
    /// Returns the forward moves of a group that has the `current` offsets in the target.
    pub(super) fn moves_of(
        &self,
        group: &str,
        current: &Offsets,
        translated: &Translation,
    ) -> Vec<GroupMove> {
        let mut moves = Vec::new();
        for source in &self.source.contents.groups[group].offsets {
            let partition = partition_of(&source.topic, source.partition);
            let Some(translation) = translated.of(source, source.offset) else { continue };
            // A partition that this run creates has no earlier records.
            let Some(log) = self.logs.get(&partition) else { continue };

            let committed = current.get(&self.target_of(&partition)).map(|committed| committed.offset.0);
            let new = self.position_before_copy(source, committed).unwrap_or(translation);
            let offsets = committed.unwrap_or(0).max(log.start)..new;
            if !offsets.is_empty() {
                moves.push(GroupMove {
                    group: group.to_owned(),
                    partition,
                    offsets,
                    has_offset: !current.is_empty(),
                });
            }
        }
        moves
    }

    /// Returns the records from elsewhere that the moves pass, by group and topic.
    pub(super) async fn skipped_records(
        &mut self,
        moves: &[GroupMove],
        observer: &mut dyn Observer,
    ) -> Result<Vec<SkippedRecords>, OpsError> {
        if moves.is_empty() {
            return Ok(Vec::new());
        }
        let mut copies = self.noted_copies()?;
        for moved in moves {
            copies.entry(moved.partition.clone()).or_default();
        }

        let gaps_of = |moved: &GroupMove| copies[&moved.partition].target_gaps(moved.offsets.clone());
        let mut ranges = Ranges::new();
        for moved in moves {
            for gap in gaps_of(moved) {
                let range = ranges.entry(self.target_of(&moved.partition)).or_insert(gap.clone());
                *range = range.start.min(gap.start)..range.end.max(gap.end);
            }
        }
        if ranges.is_empty() {
            return Ok(Vec::new());
        }

        let sources =
            moves.iter().map(|moved| (self.target_of(&moved.partition), &moved.partition)).collect_map();
        let is_own = |target: &TopicPartition, producer, offset| {
            let source = sources[target];
            self.is_copied(source, producer, offset) || copies[source].has_target(offset)
        };
        let mut store = DigestStore::new(&self.source.selection.temp_dir);
        let cluster = (&self.client, IsolationLevel::ReadUncommitted);
        let lists = read_target(cluster, &ranges, &is_own, &mut store, observer).await?;

        let mut counts: BTreeMap<_, u64> = BTreeMap::new();
        for moved in moves {
            let target = self.target_of(&moved.partition);
            let count = counts.entry((&moved.group, target.topic.clone(), moved.has_offset)).or_default();
            match lists.get(&target) {
                Some(Ok(list)) => store.for_each(list, |record| {
                    *count += u64::from(!record.is_own && moved.offsets.contains(&record.offset));
                })?,
                // Each offset that cannot be read may be a record.
                _ => *count += gaps_of(moved).iter().map(length).sum::<u64>(),
            }
        }

        counts.retain(|_, records| *records > 0);
        let skips = counts.into_iter().map(|((group, topic, has_offset), records)| SkippedRecords {
            group: group.clone(),
            topic: topic.to_string(),
            records,
            has_offset,
        });
        Ok(skips.collect())
    }
}

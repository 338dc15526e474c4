//! Tombstones that compaction has removed from the source before they were copied.
//!
//! A comparison before the copy finds the values that the target still has. Each missed tombstone has left an offset without
//! a record in the source. It is written again at such an offset, so that targets treat it like any other record. The source
//! has no record of its key, so its exact place does not matter.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use kr_ops::error::OpsError;

use crate::batch::Packer;
use crate::contents::Ranges;
use crate::convert::Converter;
use crate::mapping::Mapping;
use crate::reader::{Input, ReadStep, Reader};

/// Target offsets of the values whose tombstones were missed, ascending.
pub(crate) type UndeletedValues = BTreeMap<TopicPartition, Vec<i64>>;

/// Keys that have a value in a target partition, and no record in its source.
#[derive(Debug)]
pub(crate) struct StaleKeys {
    pub count: usize,
    /// Target offsets of their values, ascending. Keys that a purge of the source may have removed are left out.
    pub values: Vec<i64>,
    /// Number of the offsets left to copy at which the source has no record.
    pub free_offsets: usize,
}

/// Decision about the stale keys of a partition.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TombstonePlan {
    /// Target offsets of the values that get a tombstone, ascending.
    pub deleted_values: Vec<i64>,
    /// Number of keys that stay, because the source may have lost them or never had them.
    pub unexplained: usize,
    /// Number of deleted keys that stay, because no offset is free for their tombstones.
    pub without_offset: usize,
}

impl TombstonePlan {
    /// Deletes a key only if the `progress` shows that the source had its value.
    pub fn new(stale: &StaleKeys, progress: &Mapping) -> Self {
        let mut deleted_values = stale.values.clone();
        deleted_values.retain(|offset| progress.has_target(*offset));

        let unexplained = stale.count - deleted_values.len();
        let without_offset = deleted_values.len().saturating_sub(stale.free_offsets);
        deleted_values.truncate(stale.free_offsets);
        Self { deleted_values, unexplained, without_offset }
    }
}

/// Tombstone that is still to be written.
#[derive(Debug)]
struct Tombstone {
    key: Vec<u8>,
    /// Timestamp of the value that it deletes. Its own is lost.
    timestamp_ms: Option<i64>,
}

/// Missed tombstones of one partition.
#[derive(Debug, Default)]
pub(crate) struct MissedTombstones(VecDeque<Tombstone>);

impl MissedTombstones {
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Adds as many tombstones as fit into source offsets without a record.
    pub fn fill(&mut self, free_offsets: Range<i64>, packer: &mut Packer) {
        for offset in free_offsets {
            let Some(Tombstone { key, timestamp_ms }) = self.0.pop_front() else { return };
            packer.push_tombstone(offset, &key, timestamp_ms);
        }
    }
}

/// Returns the offsets of a target that contain all undeleted values.
pub(crate) fn ranges_of(values: &UndeletedValues) -> Ranges {
    let range = |(partition, offsets): (&TopicPartition, &Vec<i64>)| {
        Some((partition.clone(), *offsets.first()?..*offsets.last()? + 1))
    };
    values.iter().filter_map(range).collect_map()
}

/// Reads the undeleted values from a target, and returns the tombstones for them.
pub(crate) async fn read_missed(
    target: Input,
    values: &UndeletedValues,
) -> Result<BTreeMap<TopicPartition, MissedTombstones>, OpsError> {
    let mut converter = Converter::default();
    let mut reader = Reader::new(target, ranges_of(values), &mut converter, None);

    let mut missed = BTreeMap::<_, MissedTombstones>::new();
    while let Some(step) = reader.next().await {
        let ReadStep::Records(piece) = step else { continue };
        let offsets = &values[&piece.partition];
        for batch in piece.batches {
            let batch = batch.readable(&piece.partition);
            for record in batch.records(&batch.stored.open()?) {
                let record = record?;
                if let Some(key) = record.key
                    && offsets.binary_search(&record.offset.0).is_ok()
                {
                    let tombstone = Tombstone { key: key.to_vec(), timestamp_ms: record.timestamp_ms };
                    missed.entry(piece.partition.clone()).or_default().0.push_back(tombstone);
                }
            }
        }
    }
    Ok(missed)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::batch::Run;

    /// Plans for values at these target offsets, of which the progress has 0 to 4.
    fn plan(count: usize, values: &[i64], free_offsets: usize) -> (Vec<i64>, usize, usize) {
        let stale = StaleKeys { count, values: values.to_vec(), free_offsets };
        let plan = TombstonePlan::new(&stale, &Mapping(vec![(Run(100, 5), 0)]));
        (plan.deleted_values, plan.unexplained, plan.without_offset)
    }

    #[test]
    fn key_is_deleted_only_if_the_progress_has_its_value() {
        assert_eq!(plan(0, &[], 0), (vec![], 0, 0));
        assert_eq!(plan(2, &[1, 4], 2), (vec![1, 4], 0, 0));
        assert_eq!(plan(2, &[1, 5], 2), (vec![1], 1, 0));
    }

    #[test]
    fn key_that_may_have_been_purged_stays() {
        assert_eq!(plan(2, &[1], 2), (vec![1], 1, 0));
    }

    #[test]
    fn each_tombstone_needs_a_free_offset() {
        assert_eq!(plan(3, &[1, 2, 9], 1), (vec![1], 1, 1));
    }
}

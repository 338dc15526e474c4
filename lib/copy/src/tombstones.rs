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
use crate::reader::{Input, ReadStep, Reader};

/// Target offsets of the values whose tombstones were missed, ascending.
pub(crate) type UndeletedValues = BTreeMap<TopicPartition, Vec<i64>>;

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

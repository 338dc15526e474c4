//! Leader epochs of the records that a member has read. A commit carries the epoch of the record before its offset, with
//! which the next consumer detects a truncated log (KIP-320).

use std::collections::BTreeMap;
use std::ops::Range;

use kr_wire::ids::{LeaderEpoch, Offset};

use crate::admin::TopicPartition;
use crate::consume::{Chunk, StoredBatch};

/// Offsets that were read in each leader epoch, oldest first.
#[derive(Debug, Default)]
pub(super) struct ReadEpochs(BTreeMap<TopicPartition, Vec<(LeaderEpoch, Range<Offset>)>>);

impl ReadEpochs {
    pub fn add(&mut self, chunk: &Chunk) {
        let epochs = self.0.entry(chunk.topic_partition.clone()).or_default();
        for header in chunk.batches.iter().filter_map(StoredBatch::header) {
            let Some(epoch) = header.partition_leader_epoch else { continue };
            match epochs.last_mut() {
                Some((last, offsets)) if *last == epoch => offsets.end = header.next_offset(),
                _ => epochs.push((epoch, header.base_offset..header.next_offset())),
            }
        }
    }

    /// Returns the epoch of the record before an offset, if that is known.
    pub fn before(&self, partition: &TopicPartition, offset: Offset) -> Option<LeaderEpoch> {
        let mut newest_first = self.0.get(partition)?.iter().rev();
        let (epoch, _) = newest_first.find(|(_, offsets)| offsets.start < offset && offset <= offsets.end)?;
        Some(*epoch)
    }
}

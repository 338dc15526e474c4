//! Finds the targets whose producers will put the copied keys into other partitions. Records keep their partition, which is
//! right for their keys only if both topics have the same number of partitions.

use std::collections::{BTreeMap, BTreeSet};

use kr_ops::error::OpsError;

use super::ClusterCopy;
use super::topics::TargetTopic;
use crate::batch::Piece;
use crate::contents::Ranges;
use crate::convert::Purpose;
use crate::reader::ReadStep;

/// Size of the records of a topic that are searched for a key. A topic with more counts as having keys.
const SEARCHED_BYTES_MAX: usize = 64 * 1024 * 1024;

impl ClusterCopy {
    /// Marks the targets that get keys which are placed for another number of partitions.
    pub(super) async fn check_key_placement(&mut self) -> Result<(), OpsError> {
        let mut ranges = self.ranges();
        ranges.retain(|partition, range| {
            let source_partitions = self.source.contents.topics[&*partition.topic].partitions;
            !range.is_empty() && places_keys_differently(&self.topics[&*partition.topic], source_partitions)
        });
        if ranges.is_empty() {
            return Ok(());
        }

        let with_keys = self.topics_that_may_have_keys(ranges).await?;
        for (name, topic) in &mut self.topics {
            topic.gets_misplaced_keys = with_keys.contains(name);
        }
        Ok(())
    }

    async fn topics_that_may_have_keys(&mut self, ranges: Ranges) -> Result<BTreeSet<String>, OpsError> {
        let mut found = BTreeSet::new();
        let mut searched_bytes = BTreeMap::<_, usize>::new();
        let mut reader = self.source.read(ranges, Purpose::Compare)?;
        while let Some(step) = reader.next().await {
            let (partition, may_have_keys) = match step {
                ReadStep::Records(piece) => {
                    let searched = searched_bytes.entry(piece.partition.topic.clone()).or_default();
                    *searched += piece.batches.iter().map(|batch| batch.bytes.len()).sum::<usize>();
                    (piece.partition.clone(), *searched > SEARCHED_BYTES_MAX || has_key(piece)?)
                }
                ReadStep::Failed(partition, _) => (partition, true),
                ReadStep::Delayed(_) | ReadStep::Gap(_) => continue,
            };

            if may_have_keys {
                found.insert(partition.topic.to_string());
            }
            if found.contains(&*partition.topic) {
                reader.stop(&partition);
            }
        }
        Ok(found)
    }
}

fn places_keys_differently(target: &TargetTopic, source_partitions: i32) -> bool {
    let partitions = target.planned_partitions();
    // A standby gets the new partitions of its source in a later run, and a single partition has all keys.
    let stays_narrower = partitions < source_partitions && partitions > 1 && !target.is_continued;
    partitions > source_partitions || stays_narrower
}

fn has_key(piece: Piece) -> Result<bool, OpsError> {
    for batch in piece.batches {
        let batch = batch.readable(&piece.partition);
        if batch.stored.open()?.records().flatten().any(|record| record.key.is_some()) {
            return Ok(true);
        }
    }
    Ok(false)
}

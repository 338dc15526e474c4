//! Finds the missed tombstones of a copy into a cluster. [`crate::tombstones`] explains how they are written.

use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_wire::fetch::IsolationLevel;

use super::ClusterCopy;
use crate::reader::{Input, consumer_of};
use crate::tombstones::{UndeletedValues, ranges_of, read_missed};

impl ClusterCopy {
    /// Compares the compacted partitions that may have lost tombstones since the last run, and plans to add those.
    pub(super) async fn plan_tombstones(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let partitions = self.may_lack_tombstones();
        if partitions.is_empty() {
            return Ok(());
        }

        // A target that cannot be read is still copied to, so the failures of this comparison are discarded.
        let tally = std::mem::take(&mut self.tally);
        let compared = self.compare_records(partitions.clone(), partitions.clone(), observer).await;
        self.tally = tally;
        let compared = compared?;

        let mut undeleted = UndeletedValues::new();
        for partition in &partitions {
            if let Some(found) = compared.get(partition) {
                undeleted.insert(self.target_of(partition), found.comparison.undeleted.clone());
            } else {
                self.unchecked_for_tombstones.insert(partition.topic.clone());
            }
        }

        // The comparison has only the offsets of these values, so the records are read from the target.
        let consumer = consumer_of(&self.client, &ranges_of(&undeleted), IsolationLevel::ReadCommitted);
        let mut missed = read_missed(Input::Cluster(Box::new(consumer)), &undeleted).await?;
        for partition in partitions {
            if let Some(tombstones) = missed.remove(&self.target_of(&partition)) {
                self.source.converter.missed_tombstones.insert(partition, tombstones);
            }
        }
        Ok(())
    }

    fn may_lack_tombstones(&self) -> Vec<TopicPartition> {
        // Other writers may use the same keys, and a damaged archive lacks keys that were never deleted.
        if self.options.appends || self.source.archive().is_some_and(|archive| archive.is_salvaged) {
            return Vec::new();
        }

        let left = self.ranges();
        let mut partitions = self.existing_partitions();
        partitions.retain(|partition| {
            let topic = &self.topics[&*partition.topic];
            let has_new_offsets = !left[partition].is_empty();
            topic.is_continued
                && has_new_offsets
                && self.source.may_lack_tombstones(&partition.topic, topic.progress.modified_ms())
        });
        partitions
    }
}

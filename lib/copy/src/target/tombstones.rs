//! Finds the missed tombstones of a copy into a cluster. [`crate::tombstones`] explains how they are written.

use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_ops::observer::{Observer, warn_each};
use kr_text::count::counted;
use kr_wire::fetch::IsolationLevel;

use super::ClusterCopy;
use super::progress::Entry;
use crate::contents::Ranges;
use crate::reader::{Input, consumer_of};
use crate::tombstones::{UndeletedValues, ranges_of, read_missed};

impl ClusterCopy {
    /// Compares the compacted partitions that may have lost tombstones since the last run, and plans to add those.
    ///
    /// A key is deleted only if the progress shows that the source had its value. Without that, the source may never have
    /// had the key, or may have lost it in a truncation that nothing records.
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

        let noted = self.noted_copies()?;
        let mut undeleted = UndeletedValues::new();
        let mut warnings = Vec::new();
        for partition in &partitions {
            let Some(found) = compared.get(partition) else {
                self.unchecked_for_tombstones.insert(partition.topic.clone());
                continue;
            };
            let is_noted = |offset: &i64| noted.get(partition).is_some_and(|noted| noted.has_target(*offset));
            let (mut deleted, unexplained): (Vec<i64>, Vec<i64>) =
                found.comparison.undeleted.iter().copied().partition(is_noted);

            let target = self.target_of(partition);
            if !unexplained.is_empty() {
                warnings.push(format!(
                    "{target} keeps {} that the source lacks: no progress file tells a deletion from a loss, or from a key \
                     that the source never had",
                    counted(unexplained.len(), "key")
                ));
            }

            // The tombstones need no confirmation: no later run could add them once this one has passed their offsets.
            if deleted.len() > found.free_offsets {
                warnings.push(format!(
                    "{target} keeps {} that the source has deleted: an earlier run has passed the offsets of the \
                     tombstones; delete such a key in the source once more, and copy again",
                    counted(deleted.len() - found.free_offsets, "key")
                ));
                deleted.truncate(found.free_offsets);
            }
            undeleted.insert(target, deleted);
        }
        warn_each(observer, warnings);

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
            let progress = topic.progress.state.partitions.get(&partition.partition.0);
            let complete_run = progress.and_then(|progress| progress.complete_run);
            topic.is_continued
                && has_new_offsets
                && self.source.may_lack_tombstones(&partition.topic, complete_run)
        });
        partitions
    }

    /// Notes the compacted partitions that this run has copied to their end. The next run need not compare them for a while.
    pub(super) fn record_complete_partitions(&mut self, ranges: &Ranges) {
        for (partition, range) in ranges.iter().filter(|(_, range)| !range.is_empty()) {
            let index = partition.partition.0;
            let complete_run = match self.source.archive() {
                _ if self.source.selection.stop.is_some() => None,
                Some(archive) => archive.history.complete_runs.get(partition).copied(),
                None => self.source.contents.complete_run(&partition.topic),
            };
            if complete_run.is_some()
                && let Some(topic) = self.topics.get_mut(&*partition.topic)
                && let Some(progress) = topic.progress.state.partitions.get(&index)
                && progress.next >= range.end
            {
                let (source, target) = (progress.next, progress.target_end);
                topic.progress.record(Entry::At { partition: index, source, target, complete_run });
            }
        }
    }
}

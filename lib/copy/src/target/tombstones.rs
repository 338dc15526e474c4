//! Finds the missed tombstones of a copy into a cluster. [`crate::tombstones`] explains how they are written.

use kr_client::admin::TopicPartition;
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_wire::fetch::IsolationLevel;

use super::ClusterCopy;
use super::progress::Entry;
use crate::contents::Ranges;
use crate::losses::Loss;
use crate::problems::Affected;
use crate::reader::{Input, consumer_of};
use crate::tally::{Tally, length};
use crate::tombstones::{TombstonePlan, UndeletedValues, ranges_of, read_missed};

impl ClusterCopy {
    /// Compares the compacted partitions that may have lost tombstones since the last run, and plans to add those.
    ///
    /// The tombstones need no confirmation: no later run could add them once this one has passed their offsets.
    pub(super) async fn plan_tombstones(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        let partitions = self.may_lack_tombstones();
        if partitions.is_empty() {
            return Ok(());
        }

        // A target that cannot be read is still copied to, so the failures of this comparison are discarded.
        let compared = self
            .compare_records(partitions.clone(), partitions.clone(), &mut Tally::default(), observer)
            .await?;

        let mut noted = self.noted_copies()?;
        let mut undeleted = UndeletedValues::new();
        for partition in &partitions {
            let Some(found) = compared.get(partition) else {
                self.unchecked_for_tombstones.insert(partition.topic.clone());
                continue;
            };
            let plan = TombstonePlan::new(&found.stale_keys, &noted.remove(partition).unwrap_or_default());
            self.report_kept_keys(partition, &plan);
            undeleted.insert(self.target_of(partition), plan.deleted_values);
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

    fn report_kept_keys(&mut self, partition: &TopicPartition, plan: &TombstonePlan) {
        let target = self.target_of(partition);
        if plan.unexplained > 0 {
            let loss = Loss::UnexplainedKeys { target: target.clone(), count: plan.unexplained };
            self.tally.problems.push_for(partition.into(), loss);
        }
        if plan.without_offset > 0 {
            self.tally
                .problems
                .push_for(partition.into(), Loss::UndeletedKeys { target, count: plan.without_offset });
        }
    }

    /// Reports the topics that could not be checked for missed tombstones, if they had fewer records than offsets.
    pub(super) fn report_unchecked_tombstones(&mut self, copied: &Ranges) {
        for name in &self.unchecked_for_tombstones {
            let of_topic = copied.iter().filter(|(partition, _)| partition.topic == *name);
            let offsets: u64 = of_topic.map(|(_, range)| length(range)).sum();
            if self.tally.topics.get(&**name).is_some_and(|topic| topic.records < offsets) {
                let loss = Loss::UncheckedTombstones { topic: name.to_string() };
                self.tally.problems.push_for(Affected::Topic(name.to_string()), loss);
            }
        }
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
            // The next run must find the keys that stay, too.
            if self.tally.problems.parts().any(|part| *part == Affected::from(partition)) {
                continue;
            }

            let index = partition.partition.0;
            let complete_run = match self.source.archive() {
                _ if self.source.selection.stop.is_some() => None,
                Some(archive) => archive.runs.history.complete_runs.get(partition).copied(),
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

//! Compares a target cluster with its source. The records are compared here, the topics in [`super::definition`], and the
//! committed offsets in [`super::verify_groups`].

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_ops::report::Failure;
use kr_ops::topic::retention::Retention;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::ProducerId;

use super::ClusterCopy;
use crate::compare::{Comparison, DigestLists, DigestStore, PartitionDigests, Rules, read_target};
use crate::contents::partition_of;
use crate::mapping::Mapping;
use crate::tally::{Tally, length};
use crate::tombstones::StaleKeys;

/// Result for the records of one partition.
pub(super) struct ComparedPartition {
    pub comparison: Comparison,
    /// True if the target has replaced timestamps.
    has_append_time: bool,
    pub stale_keys: StaleKeys,
}

impl ClusterCopy {
    /// Compares all that is selected in the source with the target, in both directions.
    pub async fn verify(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        // Offsets are read before the records, so that the records cover them.
        let offsets = self.read_group_offsets().await?;
        let selected: Vec<_> = self.ranges().into_keys().collect();
        let existing = if self.options.only_compares { self.existing_partitions() } else { selected.clone() };
        let mut reading = Tally::default();
        reading.verifies = true;
        let compared = self.compare_records(selected, existing, &mut reading, observer).await?;
        self.tally.add_problems_of(reading);
        self.source.drop_failures_of_deleted_topics(&mut self.tally, observer).await;

        let mut replaced_times = BTreeSet::new();
        for (partition, ComparedPartition { comparison, has_append_time, .. }) in &compared {
            self.tally.count_verified(partition, comparison.pairing.equal);
            self.tally.problems.extend(comparison.failures(partition));
            if *has_append_time {
                replaced_times.insert(&*partition.topic);
            }
        }

        let of_groups = self.group_differences(offsets, &compared).await;
        self.tally.differ(of_groups, observer);

        let of_topic = |name: &String| self.topic_differences(name, replaced_times.contains(name.as_str()));
        let of_topics: Vec<_> = self.topics.keys().flat_map(of_topic).collect();
        self.tally.differ(of_topics, observer);

        if let Some(schemas) = &mut self.source.converter.schemas {
            self.tally.differ(schemas.differences(self.options.appends).await?, observer);
        }
        self.source.report_stray_ids(self.has_registry, &mut self.tally, observer).await;
        Ok(())
    }

    /// Compares the `selected` source partitions. Those that are not `existing` in the target count as empty there.
    /// Those that cannot be read fail in `tally`.
    pub(super) async fn compare_records(
        &mut self,
        selected: Vec<TopicPartition>,
        existing: Vec<TopicPartition>,
        tally: &mut Tally,
        observer: &mut dyn Observer,
    ) -> Result<BTreeMap<TopicPartition, ComparedPartition>, OpsError> {
        let mut noted = self.noted_copies()?;
        let mut store = DigestStore::new(&self.source.selection.temp_dir);
        let mut targets = self.read_targets(existing, &noted, &mut store, tally, observer).await?;

        let readable = selected.into_iter().filter(|partition| !tally.failed.contains(partition));
        let ranges = readable.map(|partition| (partition.clone(), self.selected(&partition))).collect_map();
        let sources = self.source.read_to_verify(ranges, &mut store, tally, observer).await?;

        let now_ms = jiff::Timestamp::now().as_millisecond();
        let left = self.ranges();
        let mut compared = BTreeMap::new();
        for (partition, source) in sources {
            let target = targets.remove(&partition).unwrap_or_default();
            let noted = noted.remove(&partition).unwrap_or_default();
            let rules = Rules {
                source_start_in_target: Some(*noted.positions(source.start).end()),
                target_retention: Some((Retention::of(&self.topics[&*partition.topic].configs), now_ms)),
                ..self.rules(&partition)
            };

            let digests = PartitionDigests { store: &store, source: &source, target: &target };
            let comparison = Comparison::of(digests, &rules)?;
            let has_append_time = target.has_append_time && comparison.pairing.has_other_timestamps;

            let mut free_offsets = 0;
            if let Some(left) = left.get(&partition).filter(|_| !comparison.undeleted.is_empty()) {
                let mut records = 0;
                store.for_each(&source, |record| records += usize::from(left.contains(&record.offset)))?;
                free_offsets = (length(left) as usize).saturating_sub(records);
            }
            let stale_keys = StaleKeys {
                count: comparison.deleted_keys(),
                values: comparison.undeleted.clone(),
                free_offsets,
            };
            compared.insert(partition, ComparedPartition { comparison, has_append_time, stale_keys });
        }
        Ok(compared)
    }

    /// Returns the offsets in the progress files. They only tell which records are copies, and where the source may have
    /// deleted their originals.
    pub(super) fn noted_copies(&mut self) -> Result<BTreeMap<TopicPartition, Mapping>, OpsError> {
        let mut noted: BTreeMap<TopicPartition, Mapping> = BTreeMap::new();
        for (name, topic) in &mut self.topics {
            let mut add =
                |index, run, target| noted.entry(partition_of(name, index)).or_default().push(run, target);
            topic.with_progress(|progress| progress.copied(&mut add))?;
        }
        Ok(noted)
    }

    /// Reads the committed records of the targets of source partitions. The keys of the result are source partitions too.
    /// Also stores the log bounds of the targets, and notes a failure for each one that cannot be read.
    async fn read_targets(
        &mut self,
        partitions: Vec<TopicPartition>,
        noted: &BTreeMap<TopicPartition, Mapping>,
        store: &mut DigestStore,
        tally: &mut Tally,
        observer: &mut dyn Observer,
    ) -> Result<DigestLists, OpsError> {
        let logs = self.read_log_bounds(partitions, IsolationLevel::ReadCommitted, tally).await;
        let sources = logs.keys().map(|source| (self.target_of(source), source.clone())).collect_map();
        let ranges =
            sources.iter().map(|(target, source)| (target.clone(), logs[source].clone())).collect_map();
        self.read_copied_keys(&logs, tally).await?;
        self.logs.extend(logs);

        // Tells the records that are copies from those that other clients wrote.
        let is_own = |target: &TopicPartition, producer: Option<ProducerId>, offset| {
            let source = &sources[target];
            self.is_copied(source, producer, offset)
                || noted.get(source).is_some_and(|noted| noted.has_target(offset))
        };
        let read =
            read_target((&self.client, IsolationLevel::ReadCommitted), &ranges, &is_own, store, observer)
                .await?;

        let mut targets = DigestLists::new();
        for (target, list) in read {
            let source = sources[&target].clone();
            match list {
                Ok(list) => drop(targets.insert(source, list)),
                Err(error) => tally.fail(source, Failure::of(target.to_string(), &error)),
            }
        }
        Ok(targets)
    }
}

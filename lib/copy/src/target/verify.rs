//! Compares a target cluster with its source: records, committed offsets, partitions, configs and schemas.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{GroupType, Offsets, TopicPartition};
use kr_ops::error::OpsError;
use kr_ops::observer::Observer;
use kr_ops::report::{Failure, successes};
use kr_text::shell::operand;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::ProducerId;

use super::ClusterCopy;
use crate::compare::{Comparison, DigestStore, Rules, Sides, read_target};
use crate::contents::partition_of;
use crate::losses::difference;
use crate::mapping::Mapping;
use crate::source::group_type_of;

/// Offsets of each group in the source and in the target.
type GroupOffsets = BTreeMap<String, (Option<i64>, Option<i64>)>;

impl ClusterCopy {
    /// Compares all that is selected in the source with the target, in both directions.
    pub async fn verify(&mut self, observer: &mut dyn Observer) -> Result<(), OpsError> {
        // The notes only tell which records are copies, and where the source may have deleted their originals.
        let mut noted: BTreeMap<TopicPartition, Mapping> = BTreeMap::new();
        for (name, topic) in &mut self.topics {
            let mut add =
                |index, run, target| noted.entry(partition_of(name, index)).or_default().push(run, target);
            topic.with_progress(|progress| progress.copied(&mut add))?;
        }
        let mut store = DigestStore::new(&self.source.selection.temp_dir);
        let mut groups = self.read_group_offsets().await?;
        let mut targets = self.read_targets(&noted, &mut store, observer).await?;
        let (left, mut ranges) = (self.ranges(), self.source.contents.ranges());
        ranges.retain(|partition, _| left.contains_key(partition));
        let sources = self.source.read_to_verify(ranges, &mut store, &mut self.tally, observer).await?;
        let mut replaced_times = BTreeSet::new();
        for (partition, source) in &sources {
            let (target, noted) =
                (targets.remove(partition).unwrap_or_default(), noted.remove(partition).unwrap_or_default());
            let rules =
                Rules { expired_before: Some(*noted.positions(source.start).end()), ..self.rules(partition) };
            let comparison = Comparison::of(&store, [source, &target], &rules)?;
            self.tally.count_verified(partition, comparison.equal);
            self.tally.failures.extend(comparison.failures(partition));
            for (group, offsets) in groups.remove(partition).unwrap_or_default() {
                self.tally.failures.extend(self.compare_offsets(
                    &group,
                    partition,
                    offsets,
                    &comparison.mapping,
                ));
            }
            replaced_times.extend(target.has_append_time.then_some(&*partition.topic));
        }
        for (name, topic) in &self.topics {
            self.tally.failures.extend(self.topic_differences(
                name,
                topic,
                replaced_times.contains(name.as_str()),
            ));
        }
        if let Some(schemas) = &mut self.source.converter.schemas {
            self.tally.failures.extend(schemas.differences(self.options.appends).await?);
        }
        self.source.report_stray_ids(self.has_registry, &mut self.tally, observer).await;
        Ok(())
    }

    /// Reads the committed records of the targets that exist. The keys are source partitions.
    async fn read_targets(
        &mut self,
        noted: &BTreeMap<TopicPartition, Mapping>,
        store: &mut DigestStore,
        observer: &mut dyn Observer,
    ) -> Result<Sides, OpsError> {
        let partitions = if self.options.only_compares {
            self.existing_partitions()
        } else {
            self.ranges().into_keys().collect()
        };
        let logs = self.locate(partitions, IsolationLevel::ReadCommitted).await;
        let sources: BTreeMap<_, _> =
            logs.keys().map(|source| (self.target_of(source), source.clone())).collect();
        let ranges = sources.iter().map(|(target, source)| (target.clone(), logs[source].clone())).collect();
        self.logs.extend(logs);
        let is_own = |target: &TopicPartition, producer: Option<ProducerId>, offset| {
            let source = &sources[target];
            self.is_own_producer(source, producer)
                || self.progress(source).is_some_and(|known| offset < known.adopted_end)
                || noted.get(source).is_some_and(|noted| noted.has_target(offset))
        };
        let read =
            read_target((&self.client, IsolationLevel::ReadCommitted), &ranges, &is_own, store, observer)
                .await?;
        let mut targets = Sides::new();
        for (target, list) in read {
            match list {
                Ok(list) => drop(targets.insert(sources[&target].clone(), list)),
                Err(error) => {
                    self.tally.fail(sources[&target].clone(), Failure::of(target.to_string(), &error))
                }
            }
        }
        Ok(targets)
    }

    /// Reads the offsets of the selected groups by source partition.
    async fn read_group_offsets(&mut self) -> Result<BTreeMap<TopicPartition, GroupOffsets>, OpsError> {
        let (contents, mut found) = (&self.source.contents, BTreeMap::<_, GroupOffsets>::new());
        let mut types = BTreeMap::new();
        if contents.has_all_groups && !self.options.appends {
            let (listed, unasked) = self.client.list_groups().await?;
            types.extend(
                listed.into_iter().map(|group| (group.id, group_type_of(group.group_type.as_deref()))),
            );
            self.tally
                .failures
                .extend(unasked.iter().map(|(broker, error)| Failure::of(format!("broker {broker}"), error)));
        }
        for (id, group) in &contents.groups {
            types.entry(id.clone()).or_insert(if group.is_share_group {
                GroupType::Share
            } else {
                GroupType::Classic
            });
            for at in &group.offsets {
                found
                    .entry(partition_of(&at.topic, at.partition))
                    .or_default()
                    .insert(id.clone(), (Some(at.offset), None));
            }
        }
        if types.is_empty() {
            return Ok(found);
        }
        let (sources, mut unreadable) = (self.sources_by_target(), Vec::new());
        let read: Vec<(String, Offsets)> =
            successes(self.client.offsets_of_groups(&types).await, &mut unreadable);
        for (id, offsets) in read {
            for (target, committed) in offsets {
                let Some(source) = sources.get(&*target.topic) else { continue };
                let groups = found.entry(partition_of(source, target.partition.0)).or_default();
                groups.entry(id.clone()).or_default().1 = Some(committed.offset.0);
            }
        }
        // A group that does not exist has no offsets, which the comparison reports.
        self.tally.failures.extend(
            unreadable
                .into_iter()
                .filter(|failure| failure.unknown.is_none() && contents.groups.contains_key(&failure.target)),
        );
        Ok(found)
    }

    /// Returns a difference unless a group reads the same records next on both sides.
    fn compare_offsets(
        &self,
        group: &str,
        partition: &TopicPartition,
        offsets: (Option<i64>, Option<i64>),
        equal: &Mapping,
    ) -> Option<Failure> {
        let (target, end) = (self.target_of(partition), self.logs.get(partition).map_or(0, |log| log.end));
        let delete = format!("kr offset delete {} -t {}", operand(group), operand(&target.topic));
        let (text, hint) = match offsets {
            (_, None) => ("has no offset".to_owned(), "copy again".to_owned()),
            (None, Some(_)) => (
                "has an offset only in the target,".to_owned(),
                format!("run `{delete}`, or select groups with --group"),
            ),
            (Some(source), Some(found)) => {
                let positions = equal.positions(source);
                let expected = found.min(end).min(*positions.end()).max(*positions.start());
                if found == expected {
                    return None;
                }
                (
                    format!("is at offset {found} instead of {expected}"),
                    format!("run `{delete}` and copy again, or use --no-groups"),
                )
            }
        };
        Some(difference(group, format!("group \"{group}\" {text} in {target}")).hint(hint))
    }
}

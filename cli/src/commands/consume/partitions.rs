//! Selects the partitions that `kr consume` reads without a group, also if topics get more partitions while it runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Consumer, ReadPlan, StartAt};
use kr_ops::topic::partition_set::PartitionSet;
use kr_wire::ids::PartitionId;

use super::reader::{PartitionScope, PlainReader};
use super::request::ConsumeRequest;
use super::run::Run;
use crate::commands::prelude::*;
use crate::inputs::record_options::window::Until;

/// Name of a topic with its number of partitions.
pub type SizedTopic = (Arc<str>, usize);

/// Rule that selects partitions and the part of them to read.
pub struct PartitionSelection<'a> {
    pub reader: &'a PlainReader,
    topics: &'a [SizedTopic],
    request: &'a ConsumeRequest,
    /// Partitioner and bytes of the key, for each topic in which only its partition is read.
    keys: BTreeMap<Arc<str>, (Partitioner, Vec<u8>)>,
}

impl<'a> PartitionSelection<'a> {
    /// Selects the partitions, and says if the key leaves some out.
    pub async fn new(
        reader: &'a PlainReader,
        topics: &'a [SizedTopic],
        request: &'a ConsumeRequest,
        run: &mut Run,
        context: &mut Context,
    ) -> Result<Self, CliError> {
        let mut selection = Self { reader, topics, request, keys: BTreeMap::new() };
        let PartitionScope::OfKey(partitioner) = reader.partitions else { return Ok(selection) };

        for (name, _) in topics {
            // The bytes of a key with a schema are unknown, and so is its partition.
            if !run.decodes_keys_of(name, context).await? {
                let key = request.stored_key(std::slice::from_ref(name), context)?.unwrap_or_default();
                selection.keys.insert(Arc::clone(name), (partitioner, key));
            }
        }
        selection.explain_key(context);
        Ok(selection)
    }

    /// Returns the plans for all partitions of the topics, the selected ones, or that of the key.
    pub fn plans(&self) -> Result<Vec<ReadPlan>, CliError> {
        let mut plans = Vec::new();
        for (name, count) in self.topics {
            let missing = self.listed().iter().find_map(|set| set.first_from(as_id(*count)));
            if let Some(missing) = missing {
                return Err(CliError::failed(format!("topic \"{name}\" has no partition {missing}"))
                    .hint(format!("it has {}, counted from 0", counted(*count, "partition"))));
            }
            plans.extend(
                self.selected(name, *count).map(|partition| self.plan(partition, self.reader.window.start)),
            );
        }
        Ok(plans)
    }

    /// Makes the consumer report the partitions that are added later, if they must be read as well.
    pub fn watch_added(&self, consumer: &mut Consumer) {
        if self.continues() && self.listed().is_empty() {
            for (name, partition_count) in self.topics {
                consumer.watch_partitions(Arc::clone(name), *partition_count);
            }
        }
    }

    /// Adds the partitions that are selected after a topic has grown from `before` partitions.
    pub fn extend(&self, consumer: &mut Consumer, (name, count): &SizedTopic, before: usize) {
        let is_read =
            |topic_partition: &TopicPartition| consumer.assignment().any(|read| read == topic_partition);
        let plan = |topic_partition: TopicPartition| match self.reader.window.start {
            start @ StartAt::Timestamp(_) if topic_partition.partition.0 >= as_id(before) => {
                Some(self.plan(topic_partition, start))
            }
            _ if topic_partition.partition.0 >= as_id(before) => {
                Some(self.plan(topic_partition, StartAt::Earliest))
            }
            // The key now belongs to another of the old partitions.
            _ if self.partition_of_key(name, *count).is_some() && !is_read(&topic_partition) => {
                Some(self.plan(topic_partition, StartAt::Timestamp(self.request.launch.as_millisecond())))
            }
            _ => None,
        };
        let plans = self.selected(name, *count).filter_map(plan).collect();
        consumer.add(plans);
    }

    fn explain_key(&self, context: &mut Context) {
        let searched = |(name, count): &SizedTopic| {
            let partition = self.partition_of_key(name, *count)?;
            (*count > 1).then(|| format!("{name}-{partition}"))
        };
        let subject = match &Vec::from_iter(self.topics.iter().filter_map(searched))[..] {
            [] => return,
            [topic_partition] => format!("partition {topic_partition}"),
            all => format!("one partition of each of {} topics", all.len()),
        };
        context.note(format!(
            "--key searches only {subject}, which the partitioner selects; without --partitioner, it searches all"
        ));
    }

    /// Returns the partitions of `-p`.
    fn listed(&self) -> &[PartitionSet] {
        match &self.reader.partitions {
            PartitionScope::Listed(sets) => sets,
            PartitionScope::All | PartitionScope::OfKey(_) => &[],
        }
    }

    /// Returns true if the run reads beyond the current end.
    fn continues(&self) -> bool {
        self.request.follows && self.reader.window.until != Some(Until::End)
    }

    fn partition_of_key(&self, name: &str, count: usize) -> Option<PartitionId> {
        let (partitioner, key) = self.keys.get(name)?;
        partitioner.by_key(key, as_id(count))
    }

    fn selected(&self, name: &Arc<str>, count: usize) -> impl Iterator<Item = TopicPartition> {
        let of_key = self.partition_of_key(name, count);
        let sets = self.listed();
        let is_wanted = move |id: &PartitionId| match of_key {
            Some(of_key) => *id == of_key,
            None => sets.is_empty() || sets.iter().any(|set| set.contains(*id)),
        };
        (0..as_id(count))
            .map(PartitionId)
            .filter(is_wanted)
            .map(move |id| TopicPartition::new(Arc::clone(name), id))
    }

    fn plan(&self, topic_partition: TopicPartition, start: StartAt) -> ReadPlan {
        ReadPlan { topic_partition, start, to_the_end: !self.continues(), stop: self.reader.window.stop() }
    }
}

/// Returns the id of the partition that follows this number of partitions.
fn as_id(count: usize) -> i32 {
    i32::try_from(count).unwrap_or(i32::MAX)
}

//! Selects the partitions that `kr consume` reads without a group, also if topics get more partitions while it runs.

use std::sync::Arc;

use jiff::Timestamp;
use kr_client::admin::TopicPartition;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Consumer, ReadPlan, StartAt};
use kr_wire::ids::PartitionId;

use super::ConsumeArgs;
use crate::commands::prelude::*;
use crate::inputs::record_options::window::{Until, Window};

/// Name of a topic with its number of partitions.
pub type SizedTopic = (Arc<str>, usize);

/// Rule that selects partitions and the part of them to read.
pub struct PartitionSelection<'a> {
    /// Arguments with `-p`, `--key` and `-F`.
    pub args: &'a ConsumeArgs,
    /// Range to read.
    pub window: Window,
    /// Start time of the command.
    pub launch: Timestamp,
}

impl PartitionSelection<'_> {
    /// Returns the plans for all partitions of the topics, the selected ones, or that of the key.
    pub fn plans(&self, topics: &[SizedTopic]) -> Result<Vec<ReadPlan>, CliError> {
        let mut plans = Vec::new();
        for (name, count) in topics {
            let missing = self.args.partitions.iter().find_map(|set| set.first_from(as_id(*count)));
            if let Some(missing) = missing {
                return Err(CliError::failed(format!("topic \"{name}\" has no partition {missing}"))
                    .hint(format!("it has {}, counted from 0", counted(*count, "partition"))));
            }
            plans
                .extend(self.selected(name, *count).map(|partition| self.plan(partition, self.window.start)));
        }
        Ok(plans)
    }

    /// Returns true if partitions that are added later must be read as well.
    pub fn includes_added(&self) -> bool {
        self.args.follow && self.args.partitions.is_empty() && self.window.until != Some(Until::End)
    }

    /// Adds the partitions that are selected after a topic has grown from `before` partitions.
    pub fn extend(&self, consumer: &mut Consumer, (name, count): &SizedTopic, before: usize) {
        let is_read =
            |topic_partition: &TopicPartition| consumer.assignment().any(|read| read == topic_partition);
        let plan = |topic_partition: TopicPartition| match self.window.start {
            start @ StartAt::Timestamp(_) if topic_partition.partition.0 >= as_id(before) => {
                Some(self.plan(topic_partition, start))
            }
            _ if topic_partition.partition.0 >= as_id(before) => {
                Some(self.plan(topic_partition, StartAt::Earliest))
            }
            // The key now belongs to another of the old partitions.
            _ if self.partition_of_key(*count).is_some() && !is_read(&topic_partition) => {
                Some(self.plan(topic_partition, StartAt::Timestamp(self.launch.as_millisecond())))
            }
            _ => None,
        };
        let plans = self.selected(name, *count).filter_map(plan).collect();
        consumer.add(plans);
    }

    /// Prints which partitions the key has selected, if it has excluded others.
    pub fn explain_key(&self, topics: &[SizedTopic], context: &mut Context) {
        let searched = |(name, count): &SizedTopic| {
            let partition = self.partition_of_key(*count)?;
            (*count > 1).then(|| format!("{name}-{partition}"))
        };
        let searched: Vec<String> = topics.iter().filter_map(searched).collect();
        let subject = match &searched[..] {
            [] => return,
            [topic_partition] => format!("partition {topic_partition}"),
            all => format!("one partition of each of {} topics", all.len()),
        };

        context.warn(&format!("warning: --key reads only {subject}"));
        context.warn(
            "hint: the key is elsewhere if its producer has another partitioner or partitions were added; \
            --partitioner random searches all partitions",
        );
    }

    fn partition_of_key(&self, count: usize) -> Option<PartitionId> {
        if !self.args.partitions.is_empty() {
            return None;
        }
        let key = self.args.stored_key().ok()??;
        Partitioner::from(self.args.partitioner).by_key(&key, as_id(count))
    }

    fn selected(&self, name: &Arc<str>, count: usize) -> impl Iterator<Item = TopicPartition> {
        let of_key = self.partition_of_key(count);
        let sets = &self.args.partitions;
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
        let to_the_end = !self.args.follow || self.window.until == Some(Until::End);
        ReadPlan { topic_partition, start, to_the_end, stop: self.window.stop() }
    }
}

/// Returns the id of the partition that follows this number of partitions.
fn as_id(count: usize) -> i32 {
    i32::try_from(count).unwrap_or(i32::MAX)
}

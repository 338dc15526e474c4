//! Selects the partitions that `kr consume` reads without a group, also if topics get more partitions while it runs.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;
use kr_client::admin::TopicPartition;
use kr_client::consume::LocatedRange;
use kr_client::produce::partitioner::Partitioner;
use kr_client::{Consumer, ReadPlan, StartAt};
use kr_wire::ids::PartitionId;

use super::ConsumeArgs;
use crate::commands::prelude::*;
use crate::inputs::record_options::window::{Until, Window};

/// Number of offsets up to which `--key` searches all partitions. A key is in several after partitions were added, or if its
/// producers differ.
const FULL_SEARCH_OFFSETS_MAX: i64 = 1_000_000;

/// Name of a topic with its number of partitions.
pub type SizedTopic = (Arc<str>, usize);

/// Rule that selects partitions and the part of them to read.
pub struct PartitionSelection<'a> {
    /// Arguments with `-p`, `--key` and `-F`.
    pub args: &'a ConsumeArgs,
    /// Range to read.
    pub window: Window,
    /// Start time of the command.
    launch: Timestamp,
    /// Partitioner and bytes of the key, for each topic in which only its partition is read.
    keys: BTreeMap<Arc<str>, (Partitioner, Vec<u8>)>,
}

impl<'a> PartitionSelection<'a> {
    /// Selects all partitions, or those of `-p`.
    pub fn new(args: &'a ConsumeArgs, window: Window, launch: Timestamp) -> Self {
        Self { args, window, launch, keys: BTreeMap::new() }
    }

    /// Selects only the partition of `--key` if the user has named the partitioner, or if the others take long to read.
    pub async fn narrow_to_key(
        &mut self,
        client: &Client,
        topics: &[SizedTopic],
        context: &mut Context,
    ) -> Result<(), CliError> {
        let args = self.args;
        if args.key.is_none() || !args.partitions.is_empty() {
            return Ok(());
        }
        if args.partitioner.is_none() {
            let spans = client.spans_now(&self.plans(topics)?, args.isolation()).await;
            let length =
                |span: LocatedRange| (span.range.until.unwrap_or(span.log_end).0 - span.range.from.0).max(0);
            let offsets: Result<i64, _> = spans.into_values().map(|span| span.map(length)).sum();
            if offsets.is_ok_and(|offsets| offsets <= FULL_SEARCH_OFFSETS_MAX) {
                return Ok(());
            }
        }

        for (name, _) in topics {
            let partitioner =
                args.partitioner.map(Partitioner::from).or(context.config.topic_formats.of(name).partitioner);
            let key = args.stored_key(std::slice::from_ref(name), context)?.unwrap_or_default();
            self.keys.insert(Arc::clone(name), (partitioner.unwrap_or_default(), key));
        }
        Ok(())
    }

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
            _ if self.partition_of_key(name, *count).is_some() && !is_read(&topic_partition) => {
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
            let partition = self.partition_of_key(name, *count)?;
            (*count > 1).then(|| format!("{name}-{partition}"))
        };
        let searched: Vec<String> = topics.iter().filter_map(searched).collect();
        let subject = match &searched[..] {
            [] => return,
            [topic_partition] => format!("partition {topic_partition}"),
            all => format!("one partition of each of {} topics", all.len()),
        };

        let others: usize = topics
            .iter()
            .filter(|(name, count)| self.partition_of_key(name, *count).is_some())
            .map(|(_, count)| count.saturating_sub(1))
            .sum();
        context.warning(format!(
            "--key searches only {subject}; it skips {}",
            counted(others, "other partition")
        ));
        context.hint(
            "the key is elsewhere if its producer has another partitioner or partitions were added; \
            --partitioner random searches all partitions",
        );
    }

    fn partition_of_key(&self, name: &str, count: usize) -> Option<PartitionId> {
        let (partitioner, key) = self.keys.get(name)?;
        partitioner.by_key(key, as_id(count))
    }

    fn selected(&self, name: &Arc<str>, count: usize) -> impl Iterator<Item = TopicPartition> {
        let of_key = self.partition_of_key(name, count);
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

//! Arguments that select partitions, by name or by topic.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::{Partition, Topic};
use kr_ops::topic::measure;
use kr_ops::topic::partition_set::{PartitionSet, parse_partition, unknown_partition};

use crate::commands::prelude::*;
use crate::inputs::selection::patterns::TopicFilter;

/// Partitions by name, or by topic.
#[derive(Clone, Debug, Default, Args)]
#[command(mut_arg("topics", |topics| topics.help("Select all partitions of these topics; `-` reads them from standard input")))]
pub struct PartitionSelection {
    /// Partitions, as TOPIC-NUMBER
    #[arg(value_name = "PARTITION", add = Names::PARTITIONS, add = Dash::PipedNames)]
    pub(super) partition_names: Vec<String>,
    #[command(flatten)]
    topics: TopicFilter,
    /// Select only these partitions of the topics, such as 0,2,4-7
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS", requires = "topics")]
    partitions: Option<PartitionSet>,
}

/// Selected partitions with their topics.
#[derive(Debug, Default)]
pub(super) struct SelectedPartitions {
    /// Topics, ascending by name.
    pub(super) topics: Vec<Topic>,
    pub(super) partitions: Vec<TopicPartition>,
}

impl SelectedPartitions {
    /// Finds a topic.
    fn topic(&self, name: &str) -> Option<&Topic> {
        let index = self.topics.binary_search_by(|topic| topic.name.as_str().cmp(name)).ok()?;
        self.topics.get(index)
    }

    /// Finds a partition.
    pub(super) fn partition(&self, topic_partition: &TopicPartition) -> Option<&Partition> {
        self.topic(&topic_partition.topic)?.partition(topic_partition.partition)
    }
}

impl PartitionSelection {
    /// Returns true if no partition was specified.
    pub(super) fn is_empty(&self) -> bool {
        self.partition_names.is_empty() && self.topics.is_empty()
    }

    /// Returns the selected partitions. Missing ones are added to the failures.
    pub(super) async fn find(
        &self,
        context: &mut Context,
        failures: &mut Vec<Failure>,
    ) -> Result<SelectedPartitions, CliError> {
        let read = |text: &String| {
            parse_partition(text).map_err(|_| {
                CliError::usage(format!("\"{text}\" is not a partition"))
                    .hint("use TOPIC-NUMBER, such as orders-0")
            })
        };
        let wanted = self.partition_names.iter().map(read).collect::<Result<Vec<_>, _>>()?;
        let in_option = self.topics.names(context).await?;

        let mut names: Vec<&str> = wanted.iter().map(|topic_partition| &*topic_partition.topic).collect();
        names.extend(in_option.iter().map(String::as_str));
        names.sort_unstable();
        names.dedup();
        let mut named = SelectedPartitions::default();
        let topics = successes(context.client().await?.describe_topics(&names).await?, failures);
        named.topics = topics.into_iter().map(|(_, topic)| topic).collect();

        for topic_partition in wanted {
            let Some(topic) = named.topic(&topic_partition.topic) else { continue };
            match topic.partition(topic_partition.partition) {
                Some(_) => named.partitions.push(topic_partition),
                None => failures.push(unknown_partition(&topic_partition, topic.partitions.len())),
            }
        }

        let names_in_option: BTreeSet<&String> = in_option.iter().collect();
        let topics_in_option = named.topics.iter().filter(|topic| names_in_option.contains(&topic.name));
        if let Some(numbers) = &self.partitions {
            failures.extend(topics_in_option.clone().filter_map(|topic| numbers.missing(topic)));
        }
        named.partitions.extend(measure::selected_partitions(topics_in_option, self.partitions.as_ref()));

        named.partitions.sort();
        named.partitions.dedup();
        Ok(named)
    }
}

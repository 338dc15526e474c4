//! `kr partition list`: lists partitions of all or some topics.

use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::{Partition, Topic};
use kr_ops::cluster::unconfirmed;
use kr_ops::topic::health::HealthFacts;
use kr_ops::topic::measure::Ends;

use crate::commands::prelude::*;
use crate::context::warnings::warn_without_controller;
use crate::inputs::selection::health::HealthArgs;
use crate::inputs::selection::topics::TopicSelection;
use crate::output::rows::partition::{PartitionRow, partitions_table};

const EXAMPLES: &str = "\
Examples:
  kr partition list orders
  kr partition list --under-replicated
  kr partition list 'orders.*' --regex --offline -o name";

/// Arguments of `kr partition list`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ListArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Include partitions of Kafka's internal topics
    #[arg(long = "include-internal")]
    internal: bool,
    /// Only show partitions that this broker leads
    #[arg(long, value_name = "ID")]
    leader: Option<i32>,
    /// Only show partitions with a replica on this broker
    #[arg(long, value_name = "ID")]
    broker: Option<i32>,
    #[command(flatten)]
    health: HealthArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PartitionListRow {
    topic: String,
    #[serde(flatten)]
    partition: PartitionRow,
}

impl Item for PartitionListRow {
    const KIND: &'static str = "kr.partition.list/v1";
    const IS_BULK: bool = true;

    fn write(items: &[Self], page: &mut Page) {
        let table = partitions_table(items.iter().map(|row| (row.topic.as_str(), &row.partition)));
        page.table_or(&table, "no partitions");
    }

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition.partition)
    }
}

published!(PartitionListRow, "partition list");

/// Runs `kr partition list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report::default();
    let topics = topics(args, context, &mut report.failures).await?;
    let client = context.client().await?;
    let all: Vec<&Topic> = topics.iter().collect();
    let facts = HealthFacts::look_up(&client, &all, args.health.needs_min_isr()).await;
    report.failures.extend(facts.unjudged.clone());

    let mut wanted = Vec::new();
    for topic in &topics {
        let name: Arc<str> = topic.name.as_str().into();
        let is_wanted = |partition: &&Partition| args.health.wants(facts.judge(topic, partition));
        for partition in topic.partitions.iter().filter(is_wanted) {
            let matches_leader =
                args.leader.is_none_or(|id| partition.leader.is_some_and(|leader| leader.0 == id));
            let matches_broker =
                args.broker.is_none_or(|id| partition.replicas.iter().any(|node| node.0 == id));
            if matches_leader && matches_broker {
                wanted.push((TopicPartition::new(Arc::clone(&name), partition.id), partition));
            }
        }
    }

    let partitions: Vec<TopicPartition> =
        wanted.iter().map(|(topic_partition, _)| topic_partition.clone()).collect();
    // Only a replica outside the ISR can be eligible. One other partition shows whether the cluster reports them at all.
    let out_of_sync = wanted.iter().filter(|(_, partition)| !is_in_sync(partition));
    let asked = wanted.first().into_iter().chain(out_of_sync);
    let mut names: Vec<&str> = asked.map(|(name, _)| &*name.topic).collect();
    names.dedup();
    let (ends, eligible) = tokio::join!(Ends::of(&client, &partitions), client.eligible_replicas(&names));
    let eligible = eligible.ok().flatten();

    let row = |(topic_partition, partition): &(TopicPartition, &Partition)| PartitionListRow {
        topic: topic_partition.topic.to_string(),
        partition: PartitionRow::of(
            topic_partition,
            partition,
            &ends,
            eligible.as_ref(),
            &facts.reassignments,
        ),
    };
    report.items = wanted.iter().map(row).collect();

    // In-sync partitions that were not asked about get empty lists, if the cluster reports such lists.
    if let Some(sample) = eligible.iter().flat_map(|all| all.values()).next() {
        let in_sync =
            report.items.iter_mut().zip(&wanted).filter(|(_, (_, partition))| is_in_sync(partition));
        for (PartitionListRow { partition: row, .. }, _) in in_sync {
            row.eligible_leader_replicas =
                row.eligible_leader_replicas.take().or(sample.eligible.as_ref().map(|_| Vec::new()));
            row.last_known_eligible =
                row.last_known_eligible.take().or(sample.last_known.as_ref().map(|_| Vec::new()));
        }
    }

    // A filter by health may miss partitions if the state is unconfirmed, so doubts are failures then.
    if !args.health.wants_all() {
        report.failures.extend(unconfirmed::doubts(&client).await);
    } else {
        warn_without_controller(&client, context).await;
    }
    context.show(&report)
}

fn is_in_sync(partition: &Partition) -> bool {
    partition.leader.is_some() && partition.isr.len() == partition.replicas.len()
}

async fn topics(
    args: &ListArgs,
    context: &mut Context,
    failures: &mut Vec<Failure>,
) -> Result<Vec<Topic>, CliError> {
    if args.topics.is_empty() {
        let mut topics = context.client().await?.list_topics().await?;
        topics.retain(|topic| args.internal || !topic.is_internal);
        return Ok(topics);
    }
    args.topics.find_existing(context, args.internal, failures).await
}

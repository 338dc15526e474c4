//! `kr partition list`: lists partitions of all or some topics.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::{EligibleReplicas, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_maps::look_up_all;
use kr_ops::cluster::unconfirmed;
use kr_ops::topic::health::{HealthFacts, MinIsrUse};
use kr_ops::topic::measure::Ends;

use crate::commands::prelude::*;
use crate::context::warnings::warn_without_controller;
use crate::inputs::selection::health::HealthArgs;
use crate::inputs::selection::topics::TopicSelection;
use crate::output::rows::partition::{PartitionRow, partitions_table};
use crate::process::discard::discard;

declare!("partition list", selects: Cluster, needs: [Quorum, Brokers], covers: Visible);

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
    #[arg(long, value_name = "ID", add = Names::BROKERS)]
    leader: Option<i32>,
    /// Only show partitions with a replica on this broker
    #[arg(long, value_name = "ID", add = Names::BROKERS)]
    broker: Option<i32>,
    #[command(flatten)]
    health: HealthArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PartitionListRow {
    topic: Arc<str>,
    #[serde(flatten)]
    partition: PartitionRow,
}

impl Item for PartitionListRow {
    const KIND: &'static str = "kr.partition.list/v1";
    const IS_BULK: bool = true;

    fn write(items: &[Self], page: &mut Page) {
        let table = partitions_table(items.iter().map(|row| (&*row.topic, &row.partition)));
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
    let all: Vec<&Topic> = topics.iter().map(Arc::as_ref).collect();
    let min_isr_use = if args.health.needs_min_isr() { MinIsrUse::Required } else { MinIsrUse::Unused };
    let facts = HealthFacts::look_up(&client, &all, min_isr_use).await;
    report.failures.extend(facts.unjudged.clone());

    let selected = select_partitions(args, &topics, &facts);
    let partitions: Vec<TopicPartition> =
        selected.iter().map(|(topic_partition, _)| topic_partition.clone()).collect();
    let (ends, eligible) =
        tokio::join!(Ends::of(&client, &partitions), eligible_replicas(&client, &selected));
    // Eligible replicas that were not reported stay unknown in the rows.
    let eligible = eligible.unwrap_or_default();

    let start_offsets = look_up_all(&ends.starts, &partitions);
    let end_offsets = look_up_all(&ends.ends, &partitions);
    let eligible_lists = look_up_all(&eligible, &partitions);
    report.items = Vec::with_capacity(selected.len());
    for (index, (topic_partition, partition)) in selected.into_iter().enumerate() {
        let mut row = PartitionRow::without_offsets(
            &topic_partition,
            partition,
            eligible_lists[index],
            &facts.reassignments,
        );
        row.start_offset = start_offsets[index].map(|offset| offset.0);
        row.end_offset = end_offsets[index].map(|offset| offset.0);
        if is_in_sync(partition) {
            add_empty_eligible_lists(&mut row, &eligible);
        }
        report.items.push(PartitionListRow { topic: topic_partition.topic, partition: row });
    }

    // A filter by health may miss partitions if the state is unconfirmed, so doubts are failures then.
    if !args.health.wants_all() {
        report.failures.extend(unconfirmed::doubts(&client).await);
    } else {
        warn_without_controller(&client, context).await;
    }
    let exit = Exit::of(&report);
    context.keep_matching(&mut report.items)?;
    context.show(&report)?;
    discard((report, topics, ends));
    Ok(exit)
}

/// Returns the partitions that match the filters by health, leader and broker.
fn select_partitions<'a>(
    args: &ListArgs,
    topics: &'a [Arc<Topic>],
    facts: &HealthFacts,
) -> Vec<(TopicPartition, &'a Partition)> {
    let mut selected = Vec::new();
    for topic in topics {
        let name: Arc<str> = topic.name.as_str().into();
        for partition in &topic.partitions {
            let matches_health = args.health.wants(facts.judge(topic, partition));
            let matches_leader =
                args.leader.is_none_or(|id| partition.leader.is_some_and(|leader| leader.0 == id));
            let matches_broker =
                args.broker.is_none_or(|id| partition.replicas.iter().any(|node| node.0 == id));
            if matches_health && matches_leader && matches_broker {
                selected.push((TopicPartition::new(Arc::clone(&name), partition.id), partition));
            }
        }
    }
    selected
}

/// Requests the eligible leader replicas of the topics with partitions that are not in sync, because only a replica
/// outside the ISR can be eligible. The first topic is always included, to show whether the cluster reports them at all.
async fn eligible_replicas(
    client: &Client,
    partitions: &[(TopicPartition, &Partition)],
) -> Option<BTreeMap<TopicPartition, EligibleReplicas>> {
    let out_of_sync = partitions.iter().filter(|(_, partition)| !is_in_sync(partition));
    let asked = partitions.first().into_iter().chain(out_of_sync);
    let mut names: Vec<&str> = asked.map(|(topic_partition, _)| &*topic_partition.topic).collect();
    names.dedup();
    client.eligible_replicas(&names).await.ok().flatten()
}

/// Gives a partition that is in sync empty lists of eligible replicas, although they may not have been requested. A list
/// stays unknown if the cluster does not report it.
fn add_empty_eligible_lists(row: &mut PartitionRow, reported: &BTreeMap<TopicPartition, EligibleReplicas>) {
    // A cluster reports a list for all partitions or for none.
    let Some(any_partition) = reported.values().next() else { return };

    if any_partition.eligible.is_some() {
        row.eligible_leader_replicas.get_or_insert_default();
    }
    if any_partition.last_known.is_some() {
        row.last_known_eligible.get_or_insert_default();
    }
}

fn is_in_sync(partition: &Partition) -> bool {
    partition.leader.is_some() && partition.isr.len() == partition.replicas.len()
}

async fn topics(
    args: &ListArgs,
    context: &mut Context,
    failures: &mut Vec<Failure>,
) -> Result<Vec<Arc<Topic>>, CliError> {
    if args.topics.is_empty() {
        let mut topics = context.client().await?.list_shared_topics().await?;
        topics.retain(|topic| args.internal || !topic.is_internal);
        return Ok(topics);
    }
    let found = args.topics.find_existing(context, args.internal, failures).await?;
    Ok(found.into_iter().map(Arc::new).collect())
}

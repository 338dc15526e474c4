//! `kr txn producers`: lists the producers that the leader or another replica of a partition knows. Same as `kr topic
//! producers`, but for partitions.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_ops::topic::partition_set::parse_partition;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;
use crate::output::rows::producer;

declare!("txn producers", selects: Cluster, needs: []);

/// Arguments of `kr txn producers`.
#[derive(Debug, Args)]
pub struct ProducersArgs {
    /// Partitions, as TOPIC-PARTITION
    #[arg(value_name = "PARTITION", required = true, value_parser = parse_partition)]
    #[arg(add = Names::PARTITIONS, add = Dash::PipedNames)]
    partitions: Vec<TopicPartition>,
    /// Ask this broker instead of the partition leader
    #[arg(long, alias = "broker-id", value_name = "ID", add = Names::BROKERS)]
    broker: Option<i32>,
}

/// Runs `kr txn producers`.
pub async fn run(args: &ProducersArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let topics: BTreeSet<&str> = args.partitions.iter().map(|partition| &*partition.topic).collect();
    let mut report = Report::default();
    let described = client.describe_topics(&topics.into_iter().collect::<Vec<_>>()).await?;
    let found: BTreeSet<String> =
        successes(described, &mut report.failures).into_iter().map(|(name, _)| name).collect();
    let partitions: BTreeSet<TopicPartition> =
        args.partitions.iter().filter(|partition| found.contains(&*partition.topic)).cloned().collect();
    report.items = producer::rows(&client, &partitions, args.broker.map(NodeId), &mut report.failures).await;
    context.show(&report)
}

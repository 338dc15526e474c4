//! `kr topic producers`: lists the idempotent and transactional producers that partition leaders know. Other producers
//! leave no trace and are not listed.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;
use kr_ops::topic::measure;
use kr_ops::topic::partition_set::PartitionSet;
use kr_wire::ids::NodeId;

use crate::commands::prelude::*;
use crate::inputs::selection::topics::TopicSelection;
use crate::output::rows::producer::rows;

declare!("topic producers", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr topic producers orders
  kr topic producers orders -p 0 --broker 2 -o json";

/// Arguments of `kr topic producers`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ProducersArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Only show these partitions, such as 0,2,4-7
    #[arg(short = 'p', long = "partition", value_name = "PARTITIONS")]
    partitions: Option<PartitionSet>,
    /// Ask this broker instead of the partition leaders
    #[arg(long, value_name = "ID", add = Names::BROKERS)]
    broker: Option<i32>,
}

/// Runs `kr topic producers`.
pub async fn run(args: &ProducersArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report::default();
    let topics = args.topics.find_existing(context, false, &mut report.failures).await?;
    let partitions: BTreeSet<TopicPartition> =
        measure::selected_partitions(&topics, args.partitions.as_ref()).into_iter().collect();
    let client = context.client().await?;
    report.items = rows(&client, &partitions, args.broker.map(NodeId), &mut report.failures).await;
    context.show_list(report)
}

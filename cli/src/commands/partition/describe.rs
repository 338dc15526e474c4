//! `kr partition describe`: shows each replica with its log end offset, size and directory.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_health::partition::ReplicaRow;
use kr_ops::cluster::unconfirmed;
use kr_ops::partition::observe;
use kr_ops::topic::measure::Ends;
use kr_wire::ids::{LeaderEpoch, PartitionId};

use super::selection::PartitionSelection;
use crate::commands::prelude::*;
use crate::context::warnings::warn_of;
use crate::output::Fetched;
use crate::output::rows::partition::PartitionRow;
use crate::output::rows::replica;

declare!("partition describe", selects: Cluster, needs: [Quorum, Brokers], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr partition describe orders-0
  kr partition describe orders-0 --epochs
  kr partition describe -t orders -p 0-2 -o json";

/// Arguments of `kr partition describe`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DescribeArgs {
    #[command(flatten)]
    selection: PartitionSelection,
    /// Also show leader epochs with their first offset and the time of their first batch
    #[arg(long)]
    epochs: bool,
}

/// A leader epoch that records were written in.
#[derive(Debug, Serialize, JsonSchema)]
struct EpochRow {
    epoch: i32,
    /// The offset of its first record; null when it is not known.
    start_offset: Option<i64>,
    /// Timestamp of its first batch, milliseconds since 1970; null when it cannot be read.
    first_batch_ms: Option<i64>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PartitionDescription {
    topic: String,
    #[serde(flatten)]
    partition: PartitionRow,
    /// State of each replica, in assignment order.
    replica_states: Vec<ReplicaRow>,
    /// Leader epochs, newest first; absent without --epochs, and null if they cannot be determined.
    #[serde(skip_serializing_if = "Option::is_none")]
    leader_epochs: Fetched<Vec<EpochRow>>,
}

/// Row of CSV.
#[derive(Serialize, JsonSchema)]
struct ReplicaLine<'a> {
    topic: &'a str,
    partition: i32,
    #[serde(flatten)]
    replica: &'a ReplicaRow,
}

impl Item for PartitionDescription {
    const KIND: &'static str = "kr.partition.describe/v1";

    fn write(items: &[Self], page: &mut Page) {
        let rows = items.iter().flat_map(|item| {
            let name = item.name();
            item.replica_states.iter().map(move |replica| (name.clone(), replica))
        });
        page.table_or(&replica::table(rows), "no partitions");

        if items.iter().any(|item| matches!(item.leader_epochs, Some(Some(_)))) {
            page.gap();
            page.table_or(&epoch_table(items), "no leader epochs: the partition has no records yet");
        } else {
            page.csv_rows(items.iter().flat_map(|item| {
                let topic = item.topic.as_str();
                let partition = item.partition.partition;
                item.replica_states.iter().map(move |replica| ReplicaLine { topic, partition, replica })
            }));
        }
    }

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition.partition)
    }
}

published!(PartitionDescription, "partition describe");

fn epoch_table(items: &[PartitionDescription]) -> Table {
    let epochs = items
        .iter()
        .flat_map(|item| item.leader_epochs.iter().flatten().flatten().map(move |epoch| (item, epoch)));
    Table::of_items(
        &epochs.collect::<Vec<_>>(),
        &[
            ("PARTITION", |(item, _)| Cell::text(item.name())),
            ("EPOCH", |(_, epoch)| Cell::number(epoch.epoch)),
            ("FIRST OFFSET", |(_, epoch)| Cell::maybe(epoch.start_offset)),
            ("FIRST BATCH", |(_, epoch)| Cell::time(epoch.first_batch_ms)),
        ],
    )
}

/// Returns the leader epochs of a partition, as reported by its leader.
async fn epochs(client: &Client, partition: &TopicPartition, latest: Option<i32>) -> Option<Vec<EpochRow>> {
    let history =
        kr_monitor::poller::requests::epochs(client, partition, latest.map(LeaderEpoch), &BTreeMap::new())
            .await;
    let row = |start: kr_monitor::snapshot::EpochStart| EpochRow {
        epoch: start.epoch.0,
        start_offset: start.start.ok().map(|offset| offset.0),
        first_batch_ms: start.at.map(|at| at.0),
    };
    Some(history.epochs.ok()?.into_iter().map(row).collect())
}

/// Runs `kr partition describe`.
pub async fn run(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    if args.selection.is_empty() {
        return Err(CliError::usage("specify a partition")
            .hint("use TOPIC-NUMBER, or -t TOPIC for all its partitions"));
    }

    let client = context.client().await?;
    let mut report = Report::default();
    let named = args.selection.find(context, &mut report.failures).await?;
    let names: Vec<&str> = named.topics.iter().map(|topic| topic.name.as_str()).collect();

    let silence = unconfirmed::find_unconfirmed_state(&client).await;
    warn_of(&silence.doubts, context);
    let (reassignments, ends, eligible, mut replicas) = tokio::join!(
        client.reassignments_of(&named.topics),
        Ends::of(&client, &named.partitions),
        client.eligible_replicas(&names),
        observe::replicas(&client, &named.topics, &named.partitions, &silence.brokers),
    );
    let eligible = eligible.ok().flatten();

    let row = |topic_partition: &TopicPartition| {
        let partition = named.partition(topic_partition)?;
        Some(PartitionDescription {
            topic: topic_partition.topic.to_string(),
            partition: PartitionRow::of(topic_partition, partition, &ends, eligible.as_ref(), &reassignments),
            replica_states: replicas.remove(topic_partition).unwrap_or_default(),
            leader_epochs: None,
        })
    };
    report.items = named.partitions.iter().filter_map(row).collect();

    if args.epochs || context.view.asks_for(&["leader_epochs"]) {
        for item in &mut report.items {
            let topic_partition =
                TopicPartition::new(item.topic.as_str(), PartitionId(item.partition.partition));
            item.leader_epochs = Some(epochs(&client, &topic_partition, item.partition.leader_epoch).await);
        }
    }
    context.show(&report)
}

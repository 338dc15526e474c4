//! `kr txn abort`: writes an abort marker to a single partition without the coordinator. It is refused unless the
//! transaction is known to hang.

use std::collections::BTreeSet;

use kr_client::admin::{OpenTransaction, TopicPartition};
use kr_ops::send::Target;
use kr_ops::topic::partition_set::parse_partition;

use crate::commands::prelude::*;

declare!("txn abort", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr txn abort orders-3 --start-offset 1042 --dry-run
  kr txn abort orders-3 --start-offset 1042 --yes";

/// Arguments of `kr txn abort`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct AbortArgs {
    /// Partition, as TOPIC-PARTITION
    #[arg(value_name = "PARTITION", value_parser = parse_partition)]
    #[arg(add = Names::PARTITIONS, add = Dash::PipedNames)]
    partition: TopicPartition,
    /// First offset of the transaction, see `kr topic producers`
    #[arg(long, value_name = "OFFSET", value_parser = clap::value_parser!(i64).range(0..))]
    start_offset: i64,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct AbortRow {
    topic: String,
    partition: i32,
    producer_id: i64,
    producer_epoch: i32,
    start_offset: i64,
    /// Reason why the transaction is hanging; null if its coordinator would end it, or if that is unknown.
    reason: Option<&'static str>,
}

impl Item for AbortRow {
    const KIND: &'static str = "kr.txn.abort/v1";
    const COLUMNS: Columns<Self> = &[
        ("PARTITION", |row| Cell::text(format!("{}-{}", row.topic, row.partition))),
        ("PRODUCER ID", |row| Cell::number(row.producer_id)),
        ("EPOCH|PRODUCER EPOCH", |row| Cell::number(row.producer_epoch)),
        ("START OFFSET", |row| Cell::number(row.start_offset)),
        ("REASON", |row| Cell::text_or_dash(row.reason)),
        ("OUTCOME", |_| Cell::done("aborted")),
    ];
}

published!(AbortRow, "txn abort");

/// Runs `kr txn abort`.
pub async fn run(args: &AbortArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let topic_partition = &args.partition;
    // This checks that the topic exists, and loads the metadata that `open_transactions` needs.
    for (_, topic) in client.describe_topics(&[&topic_partition.topic]).await? {
        topic?;
    }

    let mut report = args.change.empty_report::<AbortRow>();
    let partitions = BTreeSet::from([topic_partition.clone()]);
    // Transactions of any age count.
    let last_write_before_ms = i64::MAX;
    let found = client.open_transactions(&partitions, last_write_before_ms).await;
    if found.transactions.is_empty() && !found.failures.is_empty() {
        report.failures = found.failures.iter().map(|(target, error)| Failure::of(target, error)).collect();
        return context.show(&report);
    }

    let starts_at_offset =
        |open: &&OpenTransaction| open.producer.transaction_start.is_some_and(|at| at.0 == args.start_offset);
    let open = found.transactions.iter().find(starts_at_offset).ok_or_else(|| {
        let offset = args.start_offset;
        CliError::failed(format!("no open transaction starts at offset {offset} of {topic_partition}")).hint(
            format!(
                "list open transactions with `kr topic producers --partition {} {}`",
                topic_partition.partition,
                kr_text::shell::operand(&topic_partition.topic)
            ),
        )
    })?;

    let intent = Intent::from(Change::AbortTransactions(vec![open.clone()]));
    let reviewed = ChangeRun::review(context, intent, args.change).await?;
    let row = AbortRow {
        topic: topic_partition.topic.to_string(),
        partition: topic_partition.partition.0,
        producer_id: open.producer.id,
        producer_epoch: open.producer.epoch,
        start_offset: args.start_offset,
        reason: open.hang_reason().map(|reason| reason.name()),
    };
    reviewed
        .send_rows(context, Report::of(vec![row]), |row| {
            Target::Transaction(topic_partition.clone(), row.producer_id)
        })
        .await
}

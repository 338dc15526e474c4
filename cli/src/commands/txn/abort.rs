//! `kr txn abort`: writes an abort marker to a single partition without the coordinator. It is rejected if the
//! coordinator can still end the transaction.

use std::collections::BTreeSet;

use kr_client::admin::TopicPartition;

use super::open_transactions::{CoordinatorStates, OpenTransaction, open_since};
use crate::commands::prelude::*;
use crate::commands::topic::partition_set::parse_partition;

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
    partition: TopicPartition,
    /// First offset of the transaction, see `kr txn producers`
    #[arg(long, value_name = "OFFSET", value_parser = clap::value_parser!(i64).range(0..))]
    start_offset: i64,
    /// Abort the transaction even if its coordinator is going to end it
    #[arg(long)]
    even_alive: bool,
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
    /// Reason why the transaction is hanging; null if its coordinator would end it.
    reason: Option<&'static str>,
}

impl Item for AbortRow {
    const KIND: &'static str = "kr.txn.abort/v1";
    const COLUMNS: Columns<Self> = &[
        ("PARTITION", |row| Cell::text(format!("{}-{}", row.topic, row.partition))),
        ("PRODUCER ID", |row| Cell::number(row.producer_id)),
        ("EPOCH", |row| Cell::number(row.producer_epoch)),
        ("START OFFSET", |row| Cell::number(row.start_offset)),
        ("REASON", |row| Cell::text_or_dash(row.reason)),
        ("OUTCOME", |_| Cell::done("aborted")),
    ];
}

published!(AbortRow, "txn abort");

/// Runs `kr txn abort`.
pub async fn run(args: &AbortArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let place = &args.partition;
    for (_, topic) in client.describe_topics(&[&place.topic]).await? {
        topic?;
    }
    let mut report = Report::<AbortRow> { applied: Some(!args.change.dry_run), ..Report::default() };
    let places = BTreeSet::from([place.clone()]);
    let open = open_since(&client, &places, i64::MAX, &mut report.failures).await;
    if !report.failures.is_empty() {
        return context.show(&report);
    }
    let begins =
        |open: &&OpenTransaction| open.producer.transaction_start.is_some_and(|at| at.0 == args.start_offset);
    let open = open.iter().find(begins).ok_or_else(|| {
        let offset = args.start_offset;
        CliError::failed(format!("no open transaction starts at offset {offset} of {place}"))
            .hint(format!("list open transactions with `kr txn producers {place}`"))
    })?;
    let known = CoordinatorStates::read(&client, std::slice::from_ref(open), &mut report.failures).await?;
    let reason = known.reason(open);
    if reason.is_none() && !args.even_alive {
        let id = known.transactional_id(open.producer.id).unwrap_or("unknown");
        let message = format!(
            "did not abort the transaction in {place}: its coordinator (transactional id \"{id}\") will end it"
        );
        return Err(CliError::new(Kind::Refused, message).hint(
            "stop its producer and let the transaction time out; --even-alive aborts it here, while it may still commit in other partitions",
        ));
    }
    let row = AbortRow {
        topic: place.topic.to_string(),
        partition: place.partition.0,
        producer_id: open.producer.id,
        producer_epoch: open.producer.epoch,
        start_offset: args.start_offset,
        reason: reason.map(|reason| reason.name()),
    };
    let (plan, send) = (plan(&row), client.abort_transaction(place, &open.producer));
    change::make_one(context, &plan, &args.change, row, place.to_string(), send).await
}

fn plan(row: &AbortRow) -> Plan<'static> {
    let place = format!("{}-{}", row.topic, row.partition);
    let mut effects = vec![format!(
        "consumers with read_committed will never see the records of producer {} from offset {} on",
        row.producer_id, row.start_offset
    )];
    if row.reason.is_none() {
        effects.push(
            "its coordinator is alive and may commit the same transaction in other partitions".to_owned(),
        );
    }
    Plan {
        action: format!("abort the transaction in {place}"),
        operations: &[Operation::TXN_ABORT],
        risk: Risk::Lossy,
        effects,
        targets: vec![place],
    }
}

//! `kr txn describe`: shows state, producer, age and partitions of transactions.

use jiff::Timestamp;
use kr_client::admin::{Listing, TransactionDescription};
use kr_text::duration::{millis, show_duration};

use crate::commands::prelude::*;

declare!("txn describe", selects: Cluster, needs: [], covers: Named);

/// Arguments of `kr txn describe`.
#[derive(Debug, Args)]
pub struct DescribeArgs {
    /// Transactional ids
    #[arg(value_name = "ID", required = true, add = Names::TRANSACTIONS, add = Dash::PipedNames)]
    ids: Vec<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TransactionDescriptionRow {
    transactional_id: String,
    coordinator: Option<i32>,
    state: String,
    producer_id: i64,
    producer_epoch: i16,
    /// Transaction timeout.
    timeout_ms: i32,
    /// When the transaction began, milliseconds since 1970; null when there is none.
    started_ms: Option<i64>,
    /// Time since the start of the transaction, by the clock of this machine.
    duration_ms: Option<i64>,
    /// `TOPIC-PARTITION` of each partition in it.
    partitions: Vec<String>,
}

impl TransactionDescriptionRow {
    fn of(id: String, found: &TransactionDescription) -> Self {
        let now = Timestamp::now().as_millisecond();
        Self {
            transactional_id: id,
            coordinator: found.coordinator.map(|id| id.0),
            state: found.state.clone(),
            producer_id: found.producer_id,
            producer_epoch: found.producer_epoch,
            timeout_ms: found.timeout_ms,
            started_ms: found.started_ms,
            duration_ms: found.started_ms.map(|started| (now - started).max(0)),
            partitions: found.partitions.iter().map(ToString::to_string).collect(),
        }
    }
}

impl Item for TransactionDescriptionRow {
    const KIND: &'static str = "kr.txn.describe/v1";
    const COLUMNS: Columns<Self> = &[
        ("TRANSACTIONAL ID", |row| Cell::text(&row.transactional_id)),
        ("STATE", |row| Cell::text(&row.state)),
        ("PRODUCER ID", |row| Cell::number(row.producer_id)),
        ("EPOCH|PRODUCER EPOCH", |row| Cell::number(row.producer_epoch)),
        ("COORDINATOR", |row| Cell::maybe(row.coordinator)),
        ("TIMEOUT", |row| Cell::number(show_duration(millis(row.timeout_ms.into())))),
        ("RUNNING", |row| Cell::maybe(row.duration_ms.map(millis).map(show_duration))),
        ("PARTITIONS", |row| Cell::list(&row.partitions)),
    ];
}

published!(TransactionDescriptionRow, "txn describe");

/// Runs `kr txn describe`.
pub async fn run(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let mut report = Report::default();
    for id in &args.ids {
        match client.describe_transaction(id).await {
            Ok(found) => report.items.push(TransactionDescriptionRow::of(id.clone(), &found)),
            Err(error) => report.failures.push(Failure::of(id.as_str(), &error)),
        }
    }
    if report.items.iter().any(|row| row.started_ms.is_some()) {
        client.hidden(Listing::TransactionPartitions).await;
    }
    context.show(&report)
}

//! `kr txn list`: lists the transactional ids of all coordinators.

use std::time::Duration;

use kr_client::admin::TransactionFilter;
use kr_text::duration::parse_duration;
use regex::Regex;

use crate::args::{candidates, one_of};
use crate::commands::prelude::*;

declare!("txn list", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr txn list
  kr txn list --state Ongoing --older-than 5m
  kr txn list --id-pattern 'orders-.*' -o name";

/// Arguments of `kr txn list`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ListArgs {
    /// Only show transactions in this state: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit,
    /// CompleteAbort, Dead
    #[arg(long = "state", alias = "filter-states", value_name = "STATE", value_delimiter = ',', value_parser = state)]
    #[arg(add = candidates(&STATES))]
    states: Vec<String>,
    /// Only show transactions of this producer id; may be repeated
    #[arg(long = "producer-id", value_name = "ID", value_delimiter = ',', add = Names::FreeText)]
    producer_ids: Vec<i64>,
    /// Only show transactions that run longer than this (Kafka 3.8 and newer)
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    older_than: Option<Duration>,
    /// Only show transactional ids that match this regular expression as a whole
    #[arg(long, alias = "transactional-id-pattern", value_name = "REGEX", value_parser = parse_whole_name_regex)]
    id_pattern: Option<Regex>,
}

/// States of transactions (Kafka: `TransactionState`).
const STATES: [&str; 8] = [
    "Empty",
    "Ongoing",
    "PrepareCommit",
    "PrepareAbort",
    "CompleteCommit",
    "CompleteAbort",
    "Dead",
    "PrepareEpochFence",
];

fn state(text: &str) -> Result<String, String> {
    one_of(&STATES, text)
}

fn parse_whole_name_regex(text: &str) -> Result<Regex, String> {
    Regex::new(&format!("^(?:{text})$"))
        .map_err(|error| format!("`{text}` is not a valid regular expression: {error}"))
}

#[derive(Debug, Serialize, JsonSchema)]
struct TransactionRow {
    transactional_id: String,
    state: String,
    producer_id: i64,
    /// The broker that coordinates it.
    coordinator: i32,
}

impl Item for TransactionRow {
    const KIND: &'static str = "kr.txn.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("TRANSACTIONAL ID", |row| Cell::text(&row.transactional_id)),
        ("STATE", |row| Cell::text(&row.state).styled_if(row.state == "Ongoing", TextStyle::Warning)),
        ("PRODUCER ID", |row| Cell::number(row.producer_id)),
        ("COORDINATOR", |row| Cell::number(row.coordinator)),
    ];
    const IF_EMPTY: &str = "no transactions";
}

published!(TransactionRow, "txn list");

/// Runs `kr txn list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let filter = TransactionFilter {
        states: args.states.clone(),
        producer_ids: args.producer_ids.clone(),
        longer_than_ms: args.older_than.map(|span| i64::try_from(span.as_millis()).unwrap_or(i64::MAX)),
    };
    let listed = context.client().await?.list_transactions(&filter).await?;
    let mut report = Report::default();
    let is_wanted = |id: &str| args.id_pattern.as_ref().is_none_or(|pattern| pattern.is_match(id));
    for found in listed.transactions.into_iter().filter(|found| is_wanted(&found.id)) {
        report.items.push(TransactionRow {
            transactional_id: found.id,
            state: found.state,
            producer_id: found.producer_id,
            coordinator: found.coordinator.0,
        });
    }
    for (broker, error) in listed.failures {
        report.failures.push(Failure::of(broker.to_string(), &error));
    }
    context.show_list(report)
}

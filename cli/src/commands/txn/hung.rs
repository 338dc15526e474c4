//! `kr txn hung`: finds all hanging transactions in the cluster, and the consumer groups that they block.

use std::collections::BTreeSet;
use std::time::Duration;

use jiff::Timestamp;
use kr_client::admin::{OffsetSpec, OpenTransaction, TopicPartition, TransactionVerdict};
use kr_ops::send::Target;
use kr_ops::topic::measure::all_partitions;
use kr_text::duration::parse_duration;
use kr_wire::fetch::IsolationLevel;

use crate::commands::prelude::*;
use crate::inputs::selection::patterns::TopicFilter;

declare!("txn hung", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr txn hung
  kr txn hung -t orders -o json
  kr txn hung --abort --dry-run";

/// Arguments of `kr txn hung`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct HungArgs {
    #[command(flatten)]
    topics: TopicFilter,
    /// Ignore transactions with writes within this time; use transaction.max.timeout.ms of the brokers
    #[arg(long, value_name = "DURATION", default_value = "15m", value_parser = parse_duration)]
    older_than: Duration,
    /// Abort the hanging transactions
    #[arg(long)]
    abort: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct HungTransactionRow {
    topic: String,
    partition: i32,
    producer_id: i64,
    producer_epoch: i32,
    /// Transactional id of the producer; null if no coordinator knows it any more.
    transactional_id: Option<String>,
    start_offset: Option<i64>,
    /// Time of the producer's last write, milliseconds since 1970.
    last_timestamp_ms: Option<i64>,
    /// `no-coordinator`, `newer-producer` or `not-in-transaction`.
    reason: &'static str,
    /// Offsets between the last stable offset and the high watermark, which `read_committed` consumers cannot read.
    held_back: Option<i64>,
    /// Groups whose committed offset waits at or behind its start.
    groups: Vec<String>,
    /// True if it was aborted.
    aborted: bool,
}

impl Item for HungTransactionRow {
    const KIND: &'static str = "kr.txn.hung/v1";
    const COLUMNS: Columns<Self> = &[
        ("PARTITION", |row| Cell::text(format!("{}-{}", row.topic, row.partition))),
        ("PRODUCER ID", |row| Cell::number(row.producer_id)),
        ("EPOCH|PRODUCER EPOCH", |row| Cell::number(row.producer_epoch)),
        ("START OFFSET", |row| Cell::maybe(row.start_offset)),
        ("REASON", |row| Cell::text(row.reason).styled(TextStyle::Bad)),
        ("HELD BACK", |row| Cell::maybe(row.held_back)),
        ("GROUPS", |row| Cell::list(&row.groups)),
        ("OUTCOME", |row| Cell::text(if row.aborted { "aborted" } else { "open" })),
    ];
    const IF_EMPTY: &str = "no hanging transactions";
}

published!(HungTransactionRow, "txn hung");

/// Runs `kr txn hung`: lists the hanging transactions, and with `--abort` aborts them.
pub async fn run(args: &HungArgs, context: &mut Context) -> Result<Exit, CliError> {
    let topics = args.topics.names(context).await?;
    let client = context.client().await?;
    let mut report = Report::default();
    let partitions = select_partitions(&client, &topics, &mut report.failures).await?;
    let older_ms = i64::try_from(args.older_than.as_millis()).unwrap_or(i64::MAX);
    let before_ms = Timestamp::now().as_millisecond().saturating_sub(older_ms);
    let found = client.open_transactions(&partitions, before_ms).await;

    report.failures.extend(found.failures.iter().map(|(target, error)| Failure::of(target, error)));
    report.failures.extend(found.transactions.iter().filter_map(undecided));
    let hung: Vec<_> = found.transactions.into_iter().filter(|open| open.hang_reason().is_some()).collect();
    report.items = rows(&client, &hung).await;
    if !args.abort || hung.is_empty() {
        return context.show(&report);
    }

    report.applied = Some(!args.change.dry_run);
    let reviewed =
        ChangeRun::review(context, Change::AbortTransactions(hung.clone()).into(), args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            for (open, row) in hung.iter().zip(&mut report.items) {
                row.aborted = !args.change.dry_run
                    && sent.is_made(&Target::Transaction(open.topic_partition.clone(), open.producer.id));
            }
        })
        .await?;

    let exit = context.show(&report)?;
    if report.items.iter().any(|row| row.aborted) {
        return Ok(exit);
    }
    // Nothing was aborted. The rows would count as successes, so the exit code comes from the failures alone.
    Ok(Exit::of(&Report::<HungTransactionRow> { failures: report.failures, ..Report::default() }))
}

/// Returns all partitions of the given topics, or of all topics.
async fn select_partitions(
    client: &Client,
    topics: &[String],
    failures: &mut Vec<Failure>,
) -> Result<BTreeSet<TopicPartition>, CliError> {
    let mut found = Vec::new();
    if topics.is_empty() {
        found = client.list_topics().await?;
    } else {
        let names: Vec<&str> = topics.iter().map(String::as_str).collect();
        let named = successes(client.describe_topics(&names).await?, failures);
        found.extend(named.into_iter().map(|(_, topic)| topic));
    }
    Ok(all_partitions(&found).into_iter().collect())
}

/// Returns a failure for a transaction that may or may not hang.
fn undecided(open: &OpenTransaction) -> Option<Failure> {
    let TransactionVerdict::Unknown(why) = &open.verdict else { return None };
    let producer = open.producer.id;
    let partition = &open.topic_partition;
    let message =
        format!("cannot tell whether the transaction of producer {producer} in {partition} hangs: {why}");
    Some(Failure::new("UNDECIDED", partition.to_string(), message))
}

async fn rows(client: &Client, hung: &[OpenTransaction]) -> Vec<HungTransactionRow> {
    let at = hung.iter().map(|open| (open.topic_partition.clone(), OffsetSpec::Latest)).collect::<Vec<_>>();
    let ends = client.offsets_now(&at, IsolationLevel::ReadUncommitted).await;
    let stable = client.offsets_now(&at, IsolationLevel::ReadCommitted).await;
    let groups = if hung.is_empty() { Vec::new() } else { waiting(client, hung).await };
    let row = |open: &OpenTransaction| {
        let end = ends.get(&open.topic_partition).and_then(|found| found.as_ref().ok()?.offset);
        let stable = stable.get(&open.topic_partition).and_then(|found| found.as_ref().ok()?.offset);
        let waits = groups.iter().filter(|(partition, _)| *partition == open.topic_partition);
        HungTransactionRow {
            topic: open.topic_partition.topic.to_string(),
            partition: open.topic_partition.partition.0,
            producer_id: open.producer.id,
            producer_epoch: open.producer.epoch,
            transactional_id: open.transactional_id.clone(),
            start_offset: open.producer.transaction_start.map(|offset| offset.0),
            last_timestamp_ms: open.producer.last_timestamp_ms,
            reason: open.hang_reason().map_or("", |reason| reason.name()),
            held_back: end.zip(stable).map(|(end, stable)| end - stable),
            groups: waits.map(|(_, group)| group.clone()).collect(),
            aborted: false,
        }
    };
    hung.iter().map(row).collect()
}

/// Returns the groups that are blocked by open transactions. Groups that cannot be read are recorded as a gap.
async fn waiting(client: &Client, hung: &[OpenTransaction]) -> Vec<(TopicPartition, String)> {
    const SUBJECT: &str = "blocked groups";

    let listed = client.list_groups().await;
    client.note_failures(SUBJECT, [&listed]);
    let (listed, failed) = listed.unwrap_or_default();
    for (_, error) in failed {
        client.note_gap(SUBJECT, error.with_causes());
    }

    let ids: Vec<String> = listed.into_iter().map(|group| group.id).collect();
    let mut found = Vec::new();
    for (group, offsets) in client.committed_offsets_of(&ids).await {
        let offsets = match offsets {
            Ok(offsets) => offsets,
            // The client has recorded the denial.
            Err(error) if error.required_right().is_some() => continue,
            Err(error) => {
                client.note_gap(SUBJECT, error.with_causes());
                continue;
            }
        };
        for open in hung {
            let committed = offsets.get(&open.topic_partition).map(|committed| committed.offset);
            if committed.zip(open.producer.transaction_start).is_some_and(|(at, start)| at >= start) {
                found.push((open.topic_partition.clone(), group.clone()));
            }
        }
    }
    found
}

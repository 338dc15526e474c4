//! `kr group peek`: shows the records around the position of a group, without joining it or committing offsets.
//!
//! This includes records of open and aborted transactions, because they may be the reason why the group is stuck.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ConsumedPartitions, GroupType, TopicPartition};
use kr_client::{Consumer, ConsumerOptions, OffsetRange, ReadEvent};
use kr_collections::{CollectMap as _, OrderBy as _};
use kr_ops::group::topics::{self, TopicChoice};
use kr_records::json as record_json;
use kr_text::local_time::show_time;
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::Offset;

use crate::commands::prelude::*;

const EXAMPLES: &str = "\
Examples:
  kr group peek billing
  kr group peek billing -t orders:3 -B 0 -A 1 -o json";

/// Arguments of `kr group peek`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct PeekArgs {
    /// Name of the group
    #[arg(value_name = "GROUP")]
    group: String,
    /// Only show this topic, or some of its partitions (orders:0,2-5); may be repeated
    #[arg(short = 't', long = "topic", value_name = "TOPIC[:PARTITIONS]", value_parser = topics::parse)]
    topics: Vec<TopicChoice>,
    /// Number of offsets to show before the committed offset
    #[arg(short = 'B', long, value_name = "N", default_value_t = 3)]
    before: u32,
    /// Number of offsets to show from the committed offset on
    #[arg(short = 'A', long, value_name = "N", default_value_t = 3)]
    after: u32,
}

#[derive(Debug, Serialize, JsonSchema)]
struct NextRecordRow {
    topic: String,
    partition: i32,
    offset: i64,
    /// True if the group has already consumed the record.
    done: bool,
    /// True if the group reads this record next.
    next: bool,
    /// Milliseconds since 1970; null when the producer gave none.
    timestamp: Option<i64>,
    /// Text, or `{"base64": ".."}`; null when it has none.
    key: Option<serde_json::Value>,
    /// Text, or `{"base64": ".."}`; null for a tombstone.
    value: Option<serde_json::Value>,
}

fn data_cell(data: Option<&serde_json::Value>) -> Cell {
    match data {
        Some(serde_json::Value::String(text)) => Cell::text(text),
        other => Cell::text_or_dash(other.map(ToString::to_string)),
    }
}

impl Item for NextRecordRow {
    const KIND: &'static str = "kr.group.peek/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("OFFSET", |row| Cell::number(row.offset)),
        ("GROUP", |row| match (row.next, row.done) {
            (true, _) => Cell::text("next").styled(TextStyle::Good),
            (false, true) => Cell::text("done"),
            (false, false) => Cell::text("-"),
        }),
        ("TIME", |row| Cell::text_or_dash(row.timestamp.map(show_time))),
        ("KEY", |row| data_cell(row.key.as_ref())),
        ("VALUE", |row| data_cell(row.value.as_ref())),
    ];
    const IF_EMPTY: &str = "no records at this position";

    fn name(&self) -> String {
        format!("{}-{}:{}", self.topic, self.partition, self.offset)
    }
}

published!(NextRecordRow, "group peek");

/// Runs `kr group peek`.
pub async fn run(args: &PeekArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let mut report = Report::default();
    let committed = committed(&client, args, &mut report.failures).await?;
    if committed.is_empty() && report.failures.is_empty() {
        return Err(CliError::failed(format!(
            "group \"{}\" has no committed offsets for this selection",
            args.group
        ))
        .hint("list its offsets with `kr group describe`"));
    }
    let partitions: ConsumedPartitions =
        committed.keys().map(|topic_partition| (topic_partition.clone(), None)).collect_map();
    let found = client.positions(BTreeMap::from([(args.group.clone(), partitions)]), true).await;
    let mut spans = Vec::new();
    for (topic_partition, position) in found.into_values().flatten() {
        let at = committed.get(&topic_partition).copied().unwrap_or_default();
        let (Some(start), Some(end)) = (position.log.start, position.log.end) else {
            let what = format!("read {topic_partition}");
            let error = kr_client::Error::broker(what, kr_client::ErrorCode::LEADER_NOT_AVAILABLE, None);
            report.failures.push(Failure::of(topic_partition.to_string(), &error));
            continue;
        };
        if !(start.0..=end.0).contains(&at) {
            context.warn(&format!(
                "warning: the committed offset {at} of {topic_partition} is outside its log, which starts at {start} and ends at \
                {end}; auto.offset.reset decides where the group continues"
            ));
        }
        let from = at.saturating_sub(args.before.into()).max(start.0);
        let until = at.saturating_add(args.after.into()).min(end.0);
        if from < until {
            spans.push(OffsetRange { topic_partition, from: Offset(from), until: Some(Offset(until)) });
        }
    }
    report.items = rows(&client, spans, &committed, &mut report.failures).await?;
    context.show(&report)
}

/// Returns the committed offsets of the selected partitions.
async fn committed(
    client: &Client,
    args: &PeekArgs,
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<TopicPartition, i64>, CliError> {
    let mut types: BTreeMap<String, GroupType> = BTreeMap::new();
    for (name, described) in client.describe_groups(std::slice::from_ref(&args.group)).await {
        types.insert(name, described?.group_type);
    }
    let mut committed = BTreeMap::new();
    for (_, offsets) in client.offsets_of_groups(&types).await {
        committed.extend(offsets?.into_iter().map(|(partition, found)| (partition, found.offset.0)));
    }
    if args.topics.is_empty() {
        return Ok(committed);
    }
    // Report misspelled topics, but ignore existing ones without committed offsets.
    let (selected, unknown) = topics::resolve(client, &args.topics).await?;
    failures.extend(unknown);
    committed.retain(|partition, _| selected.contains(partition));
    Ok(committed)
}

async fn rows(
    client: &Client,
    spans: Vec<OffsetRange>,
    committed: &BTreeMap<TopicPartition, i64>,
    failures: &mut Vec<Failure>,
) -> Result<Vec<NextRecordRow>, CliError> {
    let options =
        ConsumerOptions { isolation: IsolationLevel::ReadUncommitted, ..ConsumerOptions::default() };
    let mut consumer = Consumer::new(client, options);
    consumer.assign(spans);
    let mut rows = Vec::new();
    while let Some(event) = consumer.next_event().await? {
        let (topic_partition, records) = match event {
            ReadEvent::Records(chunk) => (chunk.topic_partition.clone(), chunk.to_records()),
            ReadEvent::Lost { topic_partition, error } => (topic_partition, Err(error)),
            _ => continue,
        };
        let records = records.unwrap_or_else(|error| {
            failures.push(Failure::of(topic_partition.to_string(), &error));
            consumer.finish(&topic_partition);
            Vec::new()
        });
        let at = committed.get(&topic_partition).copied().unwrap_or(0);
        for record in records {
            rows.push(NextRecordRow {
                topic: record.topic.to_string(),
                partition: record.partition.0,
                offset: record.offset.0,
                done: record.offset.0 < at,
                next: false,
                timestamp: record.timestamp_ms,
                key: record.key.as_deref().map(record_json::data),
                value: record.value.as_deref().map(record_json::data),
            });
        }
    }
    rows.order_by(|a, b| (&a.topic, a.partition, a.offset).cmp(&(&b.topic, b.partition, b.offset)));
    // There may be no record at the committed offset. The group continues with the next existing one.
    let mut seen = BTreeSet::new();
    for row in rows.iter_mut().filter(|row| !row.done) {
        row.next = seen.insert((row.topic.clone(), row.partition));
    }
    Ok(rows)
}

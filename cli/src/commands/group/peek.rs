//! `kr group peek`: shows the records around the position of a group, without joining it or committing offsets.
//!
//! This includes records of open and aborted transactions, because they may be the reason why the group is stuck.
//! Partitions with lag come first, and the usual view only counts the others.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::ConsumedRecord;
use kr_client::admin::{Bounds, ConsumedPartitions, GroupType, TopicPartition};
use kr_maps::CollectMap;
use kr_ops::group::excerpt::{Excerpt, ExcerptSize, read_excerpts};
use kr_ops::group::hidden_offsets::note_if_all_hidden;
use kr_ops::group::topics::{self, TopicChoice};
use kr_records::json as record_json;
use kr_records::output::Undecoded;
use kr_records::schemas::{Decoded, Fields, RecordDecoder};
use kr_text::shell::{operand, option};
use serde_json::Value;

use crate::commands::prelude::*;
use crate::inputs::record_options::schemas::{DecodeFlags, HEADING, RecordSchemaArgs, note_unknown_binary};
use crate::inputs::selection::patterns::PartitionFilter;
use crate::output::Format;

declare!("group peek", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr group peek billing
  kr group peek billing -t orders:3 -A 500
  kr group peek billing -t orders:3 -B 0 -A 1 --decode -o json";

/// Default of `max.poll.records`. Many consumers commit only after this number of records.
const RECORDS_PER_POLL: u32 = 500;

/// Arguments of `kr group peek`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct PeekArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    group: String,
    #[command(flatten)]
    topics: PartitionFilter,
    /// Number of records to show before the committed offset
    #[arg(short = 'B', long, value_name = "N", default_value_t = 3)]
    before: u32,
    /// Number of records to show from the committed offset on
    #[arg(short = 'A', long, value_name = "N", default_value_t = 3)]
    after: u32,
    /// Decode Avro, Protobuf and JSON Schema to JSON, also in a pipe or with -o json
    #[arg(long, help_heading = HEADING)]
    decode: bool,
    /// Show the stored bytes, also at a terminal
    #[arg(long, help_heading = HEADING, conflicts_with_all = ["decode", "value_schema", "key_schema", "value_type", "key_type", "json_style"])]
    raw: bool,
    #[command(flatten)]
    schemas: RecordSchemaArgs,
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
    /// Text, which is JSON if the key was decoded, or `{"base64": ".."}`; null when it has none.
    key: Option<Value>,
    /// Text, which is JSON if the value was decoded, or `{"base64": ".."}`; null for a tombstone.
    value: Option<Value>,
}

/// Returns a key or value for a row. Decoded JSON stays text, which keeps all digits of its decimals.
fn shown_data(stored: &[u8], decoded: &Decoded) -> Value {
    match (decoded.json(), decoded.text()) {
        (None, Some(failure)) => serde_json::from_slice(failure).unwrap_or_default(),
        (json, _) => record_json::data(json.unwrap_or(stored)),
    }
}

fn data_cell(data: Option<&Value>) -> Cell {
    match data {
        Some(Value::String(text)) => Cell::text(text),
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
        ("TIMESTAMP", |row| Cell::time(row.timestamp)),
        ("KEY", |row| data_cell(row.key.as_ref())),
        ("VALUE", |row| data_cell(row.value.as_ref())),
    ];
    const IF_EMPTY: &str = "no records at this position";

    fn name(&self) -> String {
        format!("{}-{}:{}", self.topic, self.partition, self.offset)
    }
}

published!(NextRecordRow, "group peek");

/// Runs `kr group peek`: reads, decodes and shows the records before and after each committed offset.
pub async fn run(args: &PeekArgs, context: &mut Context) -> Result<Exit, CliError> {
    let is_for_people =
        context.io.stdout_is_terminal && matches!(context.view.format, Format::Table | Format::Wide);
    let flags = DecodeFlags { decode: args.decode, raw: args.raw, is_implied: is_for_people, follows: false };

    let client = context.client().await?;
    let mut report = Report::default();
    let choices = args.topics.choices(context).await?;
    let committed = committed(&client, args, &choices, &mut report.failures).await?;
    if committed.is_empty() && report.failures.is_empty() {
        return Err(CliError::failed(format!(
            "group \"{}\" has no committed offsets for this selection",
            args.group
        ))
        .hint("list its offsets with `kr group describe`"));
    }

    let mut topics: Vec<_> = committed.keys().map(|partition| partition.topic.clone()).collect();
    topics.dedup();
    let mut decoder = args.schemas.decoder(flags, &topics, context).await?;

    let mut excerpts = excerpts_around(&client, args, &committed, &mut report.failures, context).await;
    report.failures.extend(read_excerpts(&client, &mut excerpts).await?);
    let has_more = excerpts.values().any(Excerpt::has_more);
    let folded = if context.wants_answer() { fold_caught_up(&mut excerpts, &choices) } else { 0 };
    let records = longest_wait_first(excerpts);

    let undecoded = add_rows(&records, &committed, &mut decoder, &mut report).await;
    if undecoded.count > 0 && decoder.outage().is_none() {
        context.warning(undecoded);
    }
    decoder.doubts().for_each(|doubt| context.warning(doubt));
    if decoder.has_skipped_frames() && !args.raw && context.config.has_registry() {
        context.tip("values start with a schema id; use --decode to show their fields");
    }
    if let Some(topic) = decoder.unknown_binary().filter(|_| args.schemas.decodes(flags)) {
        note_unknown_binary(topic, context);
    }

    let exit = context.show(&report)?;
    if folded > 0 {
        context.status(format!(
            "not shown: {} without lag; use -o wide to see all",
            counted(folded, "partition")
        ));
    }
    if has_more {
        let after = args.after.saturating_mul(10).max(RECORDS_PER_POLL);
        context.status(format!(
            "the failing record can be far past the committed offset; to see later records, use -A {after}"
        ));
    }
    // If one partition is stuck, its next record has waited longest.
    let next_records = report.items.iter().filter(|row| row.next);
    if let Some(next) = next_records.min_by_key(|row| row.timestamp.unwrap_or(i64::MAX)) {
        note_how_to_skip(&args.group, next, context);
    }
    Ok(exit)
}

/// Removes the partitions without lag if others have some, except those that `--topic` names by number. Returns their count.
fn fold_caught_up(excerpts: &mut BTreeMap<TopicPartition, Excerpt>, choices: &[TopicChoice]) -> usize {
    if excerpts.values().all(Excerpt::is_caught_up) {
        return 0;
    }

    let count = excerpts.len();
    excerpts.retain(|partition, excerpt| {
        let is_named = choices.iter().any(|choice| choice.partitions.is_some() && choice.includes(partition));
        is_named || !excerpt.is_caught_up()
    });
    count - excerpts.len()
}

/// Returns the records by partition, starting with the partition whose next record is the oldest.
fn longest_wait_first(excerpts: BTreeMap<TopicPartition, Excerpt>) -> Vec<ConsumedRecord> {
    let mut excerpts: Vec<Excerpt> = excerpts.into_values().collect();
    excerpts.sort_by_key(|excerpt| {
        let waits_since = excerpt.next_record().and_then(|record| record.timestamp_ms);
        (excerpt.is_caught_up(), waits_since.unwrap_or(i64::MAX))
    });
    excerpts.into_iter().flat_map(|excerpt| excerpt.records).collect()
}

/// Explains how to skip a record. Only the application knows if one is bad, so the example is a dry run.
fn note_how_to_skip(group: &str, example: &NextRecordRow, context: &mut Context) {
    let NextRecordRow { topic, partition, offset, .. } = example;
    let selection = format!("{} {}", operand(group), option("--topic", &format!("{topic}:{partition}")));
    let following = offset.saturating_add(1);

    context.status("to skip a record that the application reports as bad, stop the consumers and reset to its offset plus 1");
    context.status(
        "  this also skips all records between the commit and that one, even if they were never processed",
    );
    context.status(format!(
        "  to skip 1 record, at offset {offset} of {topic}-{partition}: `kr group reset {selection} --to offset:{following} --dry-run`"
    ));
}

/// Returns the committed offsets of the selected partitions.
async fn committed(
    client: &Client,
    args: &PeekArgs,
    choices: &[TopicChoice],
    failures: &mut Vec<Failure>,
) -> Result<BTreeMap<TopicPartition, i64>, CliError> {
    let mut types: BTreeMap<String, GroupType> = BTreeMap::new();
    let groups = client.describe_groups(std::slice::from_ref(&args.group)).await;
    if choices.is_empty() {
        client.check_subscriptions(&groups).await?;
    }
    for (name, described) in groups {
        types.insert(name, described?.group_type);
    }
    let mut committed = BTreeMap::new();
    for (_, offsets) in client.offsets_of_groups(&types).await {
        let offsets = offsets?;
        note_if_all_hidden(client, &offsets).await;
        committed.extend(offsets.into_iter().map(|(partition, found)| (partition, found.offset.0)));
    }
    if choices.is_empty() {
        return Ok(committed);
    }
    // Report misspelled topics, but ignore existing ones without committed offsets.
    let (selected, unknown) = topics::resolve(client, choices).await?;
    failures.extend(unknown);
    committed.retain(|partition, _| selected.contains(partition));
    Ok(committed)
}

/// Returns an empty excerpt for each committed offset. Warns of one that is outside its log.
async fn excerpts_around(
    client: &Client,
    args: &PeekArgs,
    committed: &BTreeMap<TopicPartition, i64>,
    failures: &mut Vec<Failure>,
    context: &mut Context,
) -> BTreeMap<TopicPartition, Excerpt> {
    let partitions: ConsumedPartitions =
        committed.keys().map(|topic_partition| (topic_partition.clone(), None)).collect_map();
    // Only the start and end offsets of the logs are needed from this.
    let found = client.positions(BTreeMap::from([(args.group.clone(), partitions)]), Bounds::All).await;

    let size = ExcerptSize { before: args.before, after: args.after };
    let mut excerpts = BTreeMap::new();
    for (topic_partition, position) in found.into_values().flatten() {
        let offset = committed.get(&topic_partition).copied().unwrap_or_default();
        let (Some(start), Some(end)) = (position.log.start, position.log.end) else {
            let what = format!("read {topic_partition}");
            let error = kr_client::Error::broker(what, kr_client::ErrorCode::LEADER_NOT_AVAILABLE, None);
            failures.push(Failure::of(topic_partition.to_string(), &error));
            continue;
        };
        if !(start.0..=end.0).contains(&offset) {
            context.warning(format!(
                "the committed offset {offset} of {topic_partition} is outside its log, which starts at {start} and ends at \
                {end}; auto.offset.reset decides where the group continues"
            ));
        }

        excerpts.insert(topic_partition, Excerpt::new(offset, start.0..end.0, size));
    }
    excerpts
}

/// Decodes the records, and adds their rows to the report. Returns those that could not be decoded.
async fn add_rows(
    records: &[ConsumedRecord],
    committed: &BTreeMap<TopicPartition, i64>,
    decoder: &mut RecordDecoder,
    report: &mut Report<NextRecordRow>,
) -> Undecoded {
    let mut undecoded = Undecoded::default();
    let mut partitions_with_next = BTreeSet::new();
    for record in records {
        let view = record.borrow();
        if let Err(error) = decoder.load_for(&view, Fields::BOTH).await {
            report.failures.push(Failure::of_service("schema registry", &error));
        }
        let decoded = decoder.decode(&view, Fields::BOTH);
        undecoded.add(&view, decoded);

        let partition = TopicPartition::new(record.topic.clone(), record.partition);
        let done = record.offset.0 < committed.get(&partition).copied().unwrap_or(0);
        report.items.push(NextRecordRow {
            topic: record.topic.to_string(),
            partition: record.partition.0,
            offset: record.offset.0,
            done,
            // There may be no record at the committed offset. The group continues with the next existing one.
            next: !done && partitions_with_next.insert(partition),
            timestamp: record.timestamp_ms,
            key: record.key.as_deref().map(|key| shown_data(key, &decoded.key)),
            value: record.value.as_deref().map(|value| shown_data(value, &decoded.value)),
        });
    }
    undecoded
}

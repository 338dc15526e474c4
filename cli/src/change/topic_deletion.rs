//! Deletes topics: shows the data that will be lost, asks for confirmation, and prints the result.

use kr_client::cluster_view::Topic;
use kr_ops::change::{Change, Intent};
use kr_ops::cluster::unconfirmed;
use kr_ops::report::Failure;
use kr_ops::send::Target;
use kr_ops::topic::lookup::{confirm_absence, is_unknown};
use kr_ops::topic::usage::{TopicUsage, usage_of_topics};
use kr_text::size::human_bytes;
use schemars::JsonSchema;
use serde::Serialize;

use crate::args::ChangeArgs;
use crate::change::ChangeRun;
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::inputs::selection::topics::{TopicSelection, refuse_internal};
use crate::output::schemas::published;
use crate::output::{Cell, Columns, Item};

/// Request to delete topics.
#[derive(Debug, Default)]
pub struct TopicDeletion {
    /// Topics by name or pattern.
    pub topics: TopicSelection,
    /// Ids of further topics.
    pub ids: Vec<String>,
    /// True if a topic that does not exist is no failure.
    pub if_exists: bool,
    /// True if Kafka's internal topics may be deleted.
    pub include_internal: bool,
    /// Options for the dry run and the confirmation.
    pub change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TopicDeleteRow {
    name: String,
    id: Option<String>,
    partitions: usize,
    /// Upper bound of the record count: end offsets minus start offsets. Null if a partition cannot be queried.
    records: Option<i64>,
    /// Bytes on disk of all replicas; null if the size of any replica is unknown, or if records are only in tiered storage.
    replica_bytes: Option<u64>,
    /// The highest timestamp of its records, milliseconds since 1970; null when it is empty or not known.
    last_write_ms: Option<i64>,
    /// Groups with committed offsets on it; null when none is known and some groups could not be examined.
    groups: Option<Vec<String>>,
    /// True if all groups could be examined, so that no other one reads it.
    groups_complete: bool,
    /// Idempotent and transactional producers that wrote in the last five minutes; null when not known.
    active_producers: Option<usize>,
}

impl TopicDeleteRow {
    fn of(topic: &Topic, usage: TopicUsage) -> Self {
        Self {
            name: topic.name.clone(),
            id: topic.id.map(|id| id.to_string()),
            partitions: topic.partitions.len(),
            records: usage.records,
            replica_bytes: usage.bytes,
            last_write_ms: usage.last_write_ms,
            groups: (usage.knows_all_groups || !usage.groups.is_empty()).then_some(usage.groups),
            groups_complete: usage.knows_all_groups,
            active_producers: usage.active_producers,
        }
    }
}

impl Item for TopicDeleteRow {
    const KIND: &'static str = "kr.topic.delete/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("TOPIC|NAME", |row| Cell::text(&row.name)),
        ("PARTITIONS", |row| Cell::number(row.partitions)),
        ("RECORDS", |row| Cell::maybe(row.records)),
        ("SIZE", |row| Cell::maybe(row.replica_bytes.map(human_bytes))),
        ("LAST WRITE", |row| Cell::time(row.last_write_ms)),
        ("GROUPS", |row| {
            let more = if row.groups_complete { "" } else { "+" };
            Cell::maybe(row.groups.as_ref().map(|groups| format!("{}{more}", groups.len())))
        }),
        ("PRODUCERS|ACTIVE PRODUCERS", |row| Cell::maybe(row.active_producers)),
        ("OUTCOME", |_| Cell::done("deleted")),
    ];
    const IF_EMPTY: &str = "nothing to delete";
}

published!(TopicDeleteRow, "topic delete", "group internal-topics delete");

/// Deletes the topics and prints the result.
pub async fn run(args: &TopicDeletion, context: &mut Context) -> Result<Exit, CliError> {
    let mut report = args.change.empty_report();
    let client = context.client_to_change().await?;
    let topics = select_topics(args, context, &mut report.failures).await?;
    if args.topics.is_pattern() {
        // Further topics may match.
        report.failures.extend(unconfirmed::outdated(&client));
    }
    if topics.is_empty() {
        return context.show(&report);
    }
    let all: Vec<&Topic> = topics.iter().collect();
    let mut found = usage_of_topics(&client, &context.workers(), &all).await;
    let with_usage = |topic: &Topic| (topic.clone(), found.get(&topic.name).cloned().unwrap_or_default());
    let deletion = Change::DeleteTopics(topics.iter().map(with_usage).collect());
    let reviewed =
        ChangeRun::review(context, Intent { wants_state: args.if_exists, ..deletion.into() }, args.change)
            .await?;

    let row = |topic: &Topic| TopicDeleteRow::of(topic, found.remove(&topic.name).unwrap_or_default());
    report.items = topics.iter().map(row).collect();
    reviewed.send_rows(context, report, |row| Target::Topic(row.name.clone())).await
}

/// Returns the selected topics that exist. Failures of the others are added to the list.
async fn select_topics(
    args: &TopicDeletion,
    context: &mut Context,
    failures: &mut Vec<Failure>,
) -> Result<Vec<Topic>, CliError> {
    let mut found =
        args.topics.for_deletion().find_with_ids(&args.ids, context, args.include_internal).await?;
    Box::pin(confirm_absence(&context.client().await?, &mut found)).await?;

    let mut topics = Vec::new();
    for (name, topic) in found {
        match topic {
            Ok(topic) => {
                if !args.include_internal {
                    refuse_internal(&topic)?;
                }
                topics.push(topic);
            }
            Err(error) if args.if_exists && is_unknown(&error) => {}
            Err(error) => failures.push(Failure::of(name, &error)),
        }
    }
    Ok(topics)
}

//! `kr topic delete`: shows the data that will be lost, asks for confirmation and deletes topics.

use std::collections::BTreeSet;

use jiff::Timestamp;
use kr_client::admin::{ConfigDetail, ConfigSource, ConfigTarget};
use kr_client::cluster_view::Topic;
use kr_client::undo::{TopicBefore, UndoData};
use kr_ops::denied;
use kr_text::local_time::show_time;
use kr_text::size::human_bytes;

use super::select::{TopicSelection, is_unknown, refuse_internal};
use super::usage::{TopicUsage, usage_of_topics};
use crate::commands::prelude::*;

const EXAMPLES: &str = "\
Examples:
  kr topic delete orders
  kr topic delete 'test-.*' --regex --dry-run
  kr topic delete --id 5JTjKzURRhqTLcXKvJ2Kmg --yes";

/// Arguments of `kr topic delete`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DeleteArgs {
    #[command(flatten)]
    topics: TopicSelection,
    /// Delete the topic with this id; may be repeated
    #[arg(long = "id", value_name = "ID", conflicts_with_all = ["regex", "prefix"])]
    ids: Vec<String>,
    /// Succeed if a topic does not exist
    #[arg(long)]
    if_exists: bool,
    /// Allow Kafka's internal topics
    #[arg(long)]
    include_internal: bool,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TopicDeleteRow {
    name: String,
    id: Option<String>,
    partitions: usize,
    /// Upper bound of the record count: end offsets minus start offsets. Null if a partition cannot be queried.
    records: Option<i64>,
    /// Bytes on disk of all replicas; null if the size of any replica is unknown.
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
    fn of(topic: &Topic, blast: TopicUsage) -> Self {
        Self {
            name: topic.name.clone(),
            id: topic.id.map(|id| id.to_string()),
            partitions: topic.partitions.len(),
            records: blast.records,
            replica_bytes: blast.bytes,
            last_write_ms: blast.last_write_ms,
            groups: (blast.knows_all_groups || !blast.groups.is_empty()).then_some(blast.groups),
            groups_complete: blast.knows_all_groups,
            active_producers: blast.active_producers,
        }
    }
}

impl Item for TopicDeleteRow {
    const KIND: &'static str = "kr.topic.delete/v1";
    const COLUMNS: Columns<Self> = &[
        ("NAME", |row| Cell::text(&row.name)),
        ("PARTITIONS", |row| Cell::number(row.partitions)),
        ("RECORDS", |row| Cell::maybe(row.records)),
        ("SIZE", |row| Cell::maybe(row.replica_bytes.map(human_bytes))),
        ("LAST WRITE", |row| Cell::text_or_dash(row.last_write_ms.map(show_time))),
        ("GROUPS", |row| {
            let more = if row.groups_complete { "" } else { "+" };
            Cell::maybe(row.groups.as_ref().map(|groups| format!("{}{more}", groups.len())))
        }),
        ("PRODUCERS", |row| Cell::maybe(row.active_producers)),
        ("OUTCOME", |_| Cell::done("deleted")),
    ];
    const IF_EMPTY: &str = "nothing to delete";
}

published!(TopicDeleteRow, "topic delete", "group internal-topics delete");

impl DeleteArgs {
    /// Returns the arguments to delete these topics.
    pub fn of(names: Vec<String>, change: ChangeArgs) -> Self {
        let topics = TopicSelection::of(names, false, false);
        Self { topics, ids: Vec::new(), if_exists: false, include_internal: false, change }
    }
}

/// Runs `kr topic delete`.
pub async fn run(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report { applied: Some(!args.change.dry_run), ..Report::default() };
    let client = context.client_to_change().await?;
    let topics = select_topics(args, context, &mut report.failures).await?;
    if topics.is_empty() {
        return context.show(&report);
    }
    let all: Vec<&Topic> = topics.iter().collect();
    let mut found = usage_of_topics(&client, &all).await;
    let plan = plan(&topics, |topic| found.get(&topic.name).cloned().unwrap_or_default());
    let row = |topic: &Topic| TopicDeleteRow::of(topic, found.remove(&topic.name).unwrap_or_default());
    report.items = topics.iter().map(row).collect();
    let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
    if args.change.dry_run {
        report.record(denied::topic_deletions(&client, &names).await, |row| row.name.clone());
    }
    change::make(context, &plan, &args.change, report, async |_, report| {
        let undo = definitions(&client, &topics).await;
        report.record(client.delete_topics(&names).await?, |row| row.name.clone());
        Ok(undo.map(|undo| only_deleted(undo, &report.items)))
    })
    .await
}

/// Returns the selected topics that exist. Failures of the others are added to the list.
async fn select_topics(
    args: &DeleteArgs,
    context: &mut Context,
    failures: &mut Vec<Failure>,
) -> Result<Vec<Topic>, CliError> {
    let mut topics = Vec::new();
    for (name, topic) in args.topics.find_with_ids(&args.ids, context, args.include_internal).await? {
        match topic {
            Ok(topic) => {
                if !args.include_internal {
                    refuse_internal(&topic, "deleting it loses committed offsets or transactions")?;
                }
                topics.push(topic);
            }
            Err(error) if args.if_exists && is_unknown(&error) => {}
            Err(error) => failures.push(Failure::of(name, &error)),
        }
    }
    Ok(topics)
}

fn plan(topics: &[Topic], blast: impl Fn(&Topic) -> TopicUsage) -> Plan<'static> {
    let now = Timestamp::now();
    Plan {
        action: format!("delete {}", counted(topics.len(), "topic")),
        operations: &[Operation::TOPIC_DELETE],
        partitions: 0,
        risk: Risk::Lossy,
        effects: topics.iter().map(|topic| blast(topic).line(topic, now)).collect(),
        targets: topics.iter().map(|topic| topic.name.clone()).collect(),
    }
}

/// Returns the definitions of topics for `kr undo`, which cannot restore records.
async fn definitions(client: &Client, topics: &[Topic]) -> Option<UndoData> {
    let targets: Vec<ConfigTarget> = topics.iter().map(|t| ConfigTarget::Topic(t.name.clone())).collect();
    let described = client.describe_all_configs(&targets, ConfigDetail::default()).await.ok()?;
    let mut before = Vec::new();
    for (topic, (_, configs)) in topics.iter().zip(described) {
        let own = configs.ok()?.into_iter().filter(|config| config.source == ConfigSource::Topic);
        let replicas = topic.partitions.iter().map(|p| p.replicas.iter().map(|node| node.0).collect());
        before.push(TopicBefore {
            name: topic.name.clone(),
            replicas: replicas.collect(),
            configs: own.filter_map(|config| Some((config.name, config.value?))).collect(),
        });
    }
    Some(UndoData::CreateTopics { topics: before })
}

/// Removes the topics that were not deleted.
fn only_deleted(undo: UndoData, deleted: &[TopicDeleteRow]) -> UndoData {
    match undo {
        UndoData::CreateTopics { mut topics } => {
            let deleted: BTreeSet<&str> = deleted.iter().map(|row| row.name.as_str()).collect();
            topics.retain(|topic| deleted.contains(topic.name.as_str()));
            UndoData::CreateTopics { topics }
        }
        other => other,
    }
}

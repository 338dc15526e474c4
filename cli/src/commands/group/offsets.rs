//! `kr offset delete`: deletes committed offsets of topics that no group member reads.
//!
//! For share groups, only the offsets of complete topics can be deleted, and only while the group has no members
//! (KIP-932).

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{AclOperation, GroupDescription, GroupType, Offsets, Subscription, TopicPartition};
use kr_client::undo::UndoData;
use kr_client::{Error, ErrorCode};
use kr_collections::CollectMap as _;
use kr_ops::change::{GroupOffsets, OffsetEdit};
use kr_ops::denied;
use kr_ops::group::changeable::ChangeableGroup;
use kr_ops::group::reset::changes;
use kr_ops::group::reset::commit::offset_before;

use super::reset::TopicArgs;
use crate::commands::prelude::*;

const EXAMPLES: &str = "\
Examples:
  kr offset delete billing --topic orders-old
  kr offset delete billing --topic orders:4-7 --dry-run";

/// Verbs of `kr group offsets`.
#[derive(Debug, Subcommand)]
pub enum OffsetsCommand {
    /// Same as `kr offset delete`
    #[command(alias = "rm")]
    Delete(DeleteArgs),
}

/// Arguments of `kr offset delete`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DeleteArgs {
    /// Name of the group
    #[arg(value_name = "GROUP")]
    group: String,
    #[command(flatten)]
    topics: TopicArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct OffsetDeleteRow {
    group: String,
    topic: String,
    partition: i32,
    /// Committed offset.
    offset: i64,
}

impl Item for OffsetDeleteRow {
    const KIND: &'static str = "kr.group.offsets.delete/v1";
    const COLUMNS: Columns<Self> = &[
        ("GROUP", |row| Cell::text(&row.group)),
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("OFFSET", |row| Cell::number(row.offset)),
        ("OUTCOME", |_| Cell::done("deleted")),
    ];
    const IF_EMPTY: &str = "no matching offsets";

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

published!(OffsetDeleteRow, "offset delete", "group offsets delete");

/// Runs a subcommand of `kr group offsets`.
pub async fn run(command: &OffsetsCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        OffsetsCommand::Delete(args) => delete(args, context).await,
    }
}

/// Runs `kr offset delete`.
pub async fn delete(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let TopicArgs { topics, all_topics } = &args.topics;
    if topics.is_empty() && !all_topics {
        return Err(CliError::usage("specify a topic")
            .hint("use --topic TOPIC[:PARTITIONS], or --all-topics for all topics with committed offsets"));
    }
    let client = context.client().await?;
    let group = client.describe_group(&args.group).await?;
    let group_type = group.group_type;
    if group_type == GroupType::Share && topics.iter().any(|choice| choice.partitions.is_some()) {
        return Err(CliError::usage("offsets of a share group can only be deleted for whole topics")
            .hint("leave out the partitions"));
    }
    let standing = BTreeMap::from([(args.group.clone(), ChangeableGroup { group_type, state: None })]);
    let (mut found, failures) = changes::offsets_of(&client, &standing).await;
    let offsets = found.remove(&args.group).unwrap_or_default();
    let is_meant = |topic_partition: &TopicPartition| {
        *all_topics || topics.iter().any(|choice| choice.includes(topic_partition))
    };
    let row = |(topic_partition, committed): (&TopicPartition, &kr_client::admin::CommittedOffset)| {
        OffsetDeleteRow {
            group: args.group.clone(),
            topic: topic_partition.topic.to_string(),
            partition: topic_partition.partition.0,
            offset: committed.offset.0,
        }
    };
    let selected: Offsets =
        offsets.into_iter().filter(|(topic_partition, _)| is_meant(topic_partition)).collect_map();
    let items: Vec<OffsetDeleteRow> = selected.iter().map(row).collect();
    let mut report = Report { applied: None, failures, items };
    let deletions = selected
        .iter()
        .map(|(partition, committed)| OffsetEdit::new(partition.clone(), Some(committed.offset.0), None));
    let deleted = GroupOffsets { group: args.group.clone(), state: None, offsets: deletions.collect() };
    let reviewed = change::review(context, Change::SetOffsets(vec![deleted]).into()).await?;
    if args.change.dry_run {
        predict_failures(&client, &group, &mut report).await;
    }
    change::make(context, &reviewed, &args.change, report, async |_, report| {
        let failed = delete_offsets(&client, &args.group, group_type, &selected).await;
        let partitions: BTreeSet<String> =
            failed.iter().map(|(topic_partition, _)| topic_partition.to_string()).collect();
        report.items.retain(|row| !partitions.contains(&row.name()));
        report.failures.extend(failed.into_iter().map(|(_, failure)| failure));
        Ok((group_type != GroupType::Share).then(|| undo_data(&args.group, &report.items, &selected)))
    })
    .await
}

/// Moves the offsets that the coordinator would not delete to the failures.
async fn predict_failures(client: &Client, group: &GroupDescription, report: &mut Report<OffsetDeleteRow>) {
    let (ids, verb) = (std::slice::from_ref(&group.id), "delete offsets of");
    report.record(denied::groups(client, ids, AclOperation::Delete, verb).await, |row| row.group.clone());
    let mut topics: Vec<&str> = report.items.iter().map(|row| row.topic.as_str()).collect();
    topics.dedup();
    let unreadable = denied::topics(client, &topics, AclOperation::Read, verb).await;
    report.record(unreadable, |row| row.topic.clone());
    let subscribed = Subscription::from(group).topics;
    let refused = report.items.iter().filter_map(|row| {
        let code = match group.group_type {
            GroupType::Share if !group.members.is_empty() => ErrorCode::NON_EMPTY_GROUP,
            _ if subscribed.contains(row.topic.as_str()) => ErrorCode::GROUP_SUBSCRIBED_TO_TOPIC,
            _ => return None,
        };
        let what = format!("delete the offset of group \"{}\" in {}", group.id, row.name());
        Some((row.name(), Err(Error::broker(what, code, None))))
    });
    let refused: Vec<_> = refused.collect();
    report.record(refused, Item::name);
}

/// Deletes offsets. Returns the failed partitions.
async fn delete_offsets(
    client: &Client,
    group: &str,
    group_type: GroupType,
    selected: &Offsets,
) -> Vec<(TopicPartition, Failure)> {
    let partitions: Vec<TopicPartition> = selected.keys().cloned().collect();
    let all = |error: Error| {
        let failure =
            |partition: &TopicPartition| (partition.clone(), Failure::of(partition.to_string(), &error));
        partitions.iter().map(failure).collect::<Vec<_>>()
    };
    if group_type != GroupType::Share {
        let outcomes = match client.delete_group_offsets(group, &partitions).await {
            Ok(outcomes) => outcomes,
            Err(error) => return all(error),
        };
        let failed =
            outcomes.into_iter().filter_map(|(partition, outcome)| Some((partition, outcome.err()?)));
        return failed
            .map(|(partition, error)| {
                let failure = Failure::of(partition.to_string(), &error);
                (partition, failure)
            })
            .collect();
    }
    let topics: BTreeSet<String> = partitions.iter().map(|partition| partition.topic.to_string()).collect();
    let topics: Vec<String> = topics.into_iter().collect();
    let outcomes = match client.delete_share_offsets(group, &topics).await {
        Ok(outcomes) => outcomes,
        Err(error) => return all(error),
    };
    let errors: BTreeMap<String, Error> =
        outcomes.into_iter().filter_map(|(topic, outcome)| Some((topic, outcome.err()?))).collect_map();
    let failure = |partition: &TopicPartition| {
        Some((partition.clone(), Failure::of(partition.to_string(), errors.get(&*partition.topic)?)))
    };
    partitions.iter().filter_map(failure).collect()
}

fn undo_data(group: &str, rows: &[OffsetDeleteRow], selected: &Offsets) -> UndoData {
    let gone: BTreeSet<String> = rows.iter().map(Item::name).collect();
    let before = selected.iter().filter(|(partition, _)| gone.contains(&partition.to_string()));
    let before = before.map(|(partition, committed)| offset_before(partition, Some(committed), None));
    UndoData::GroupOffsets { group: group.to_owned(), offsets: before.collect() }
}

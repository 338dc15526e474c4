//! `kr offset delete`: deletes committed offsets of topics that no group member reads.
//!
//! For share groups, only the offsets of complete topics can be deleted, and only while the group has no members
//! (KIP-932).

use std::collections::BTreeMap;

use kr_client::admin::{GroupDescription, GroupType, Offsets, Subscription, TopicPartition};
use kr_client::{Error, ErrorCode};
use kr_maps::CollectMap;
use kr_ops::change::{GroupOffsets, OffsetEdit};
use kr_ops::group::changeable::ChangeableGroup;
use kr_ops::group::reset::changes;
use kr_ops::send::Target;
use kr_ops::topic::lookup::missing_topics;
use kr_wire::ids::PartitionId;

use super::reset::TopicArgs;
use crate::commands::prelude::*;
use crate::inputs::selection::patterns::PatternArgs;

declare!("offset delete", selects: Cluster, needs: [], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr offset delete billing --topic orders-old
  kr offset delete billing --topic orders:4-7 --dry-run";

/// Arguments of `kr offset delete`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DeleteArgs {
    /// Name of the group
    #[arg(value_name = "GROUP", add = Names::GROUPS, add = Dash::PipedNames)]
    group: String,
    #[command(flatten)]
    topics: TopicArgs,
    #[command(flatten)]
    patterns: PatternArgs,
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
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("GROUP", |row| Cell::text(&row.group)),
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("COMMITTED|OFFSET", |row| Cell::number(row.offset)),
        ("OUTCOME", |_| Cell::done("deleted")),
    ];
    const IF_EMPTY: &str = "no matching offsets";

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

published!(OffsetDeleteRow, "offset delete");

/// Runs `kr offset delete`.
pub async fn delete(args: &DeleteArgs, context: &mut Context) -> Result<Exit, CliError> {
    let TopicArgs { topics, all_topics } = &args.topics;
    if topics.is_empty() && !all_topics {
        return Err(CliError::usage("specify a topic")
            .hint("use --topic TOPIC[:PARTITIONS], or --all-topics for all topics with committed offsets"));
    }

    let topics = args.patterns.choices(topics, context).await?;
    let client = context.client().await?;
    let group = client.describe_group(&args.group).await?;
    let group_type = group.group_type;
    if group_type == GroupType::Share && topics.iter().any(|choice| choice.partitions.is_some()) {
        return Err(CliError::usage("offsets of a share group can only be deleted for whole topics")
            .hint("leave out the partitions"));
    }

    let standing = BTreeMap::from([(
        args.group.clone(),
        ChangeableGroup { group_type, state: Some(group.state.clone()) },
    )]);
    let (mut found, failures) = changes::offsets_of(&client, &standing).await;
    let offsets = found.remove(&args.group).unwrap_or_default();
    let is_selected = |topic_partition: &TopicPartition| {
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
        offsets.into_iter().filter(|(topic_partition, _)| is_selected(topic_partition)).collect_map();
    let items: Vec<OffsetDeleteRow> = selected.iter().map(row).collect();
    let mut report = Report { applied: None, failures, items };

    // Kafka deletes offsets with their topic, so a clean-up after that must still succeed.
    let filter: Vec<&str> = topics.iter().map(|choice| choice.topic.as_str()).collect();
    for missing in missing_topics(&client, &filter, selected.keys()).await? {
        context.note(format!("topic \"{}\" does not exist", missing.target));
    }

    // An edit without a new offset is a deletion.
    let deletions = selected
        .iter()
        .map(|(partition, committed)| OffsetEdit::new(partition.clone(), Some(committed.clone()), None));
    let deleted =
        GroupOffsets { group: args.group.clone(), state: None, group_type, offsets: deletions.collect() };
    let reviewed = ChangeRun::review(context, Change::SetOffsets(vec![deleted]).into(), args.change).await?;
    reviewed
        .send(context, &mut report, |report, sent| {
            report.items.retain(|row| {
                sent.is_made(&Target::Offset(
                    row.group.clone(),
                    TopicPartition::new(row.topic.as_str(), PartitionId(row.partition)),
                ))
            })
        })
        .await?;
    if args.change.dry_run {
        predict_failures(&group, &mut report);
    }
    context.show(&report)
}

/// Moves the offsets that the coordinator would not delete to the failures.
fn predict_failures(group: &GroupDescription, report: &mut Report<OffsetDeleteRow>) {
    let mut subscribed = Subscription::from(group).topics;
    if !group.members.is_empty() {
        let parts = group.topology.iter().flat_map(|topology| &topology.subtopologies);
        subscribed
            .extend(parts.flat_map(|part| &part.repartition_source_topics).map(|name| name.as_str().into()));
    }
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

//! `kr topic groups`: lists the groups that read a topic with their lag.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Bounds, GroupListing, Position, Positions, TopicPartition};
use kr_maps::CollectMap;
use kr_ops::topic::readers::readers;
use kr_wire::ids::PartitionId;

use crate::commands::prelude::*;
use crate::inputs::selection::topics::TopicSelection;
use crate::output::rows::lag::LagFields;

declare!("topic groups", selects: Cluster, needs: [Brokers], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr topic groups orders
  kr topic groups orders payments -o json";

/// Arguments of `kr topic groups`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct GroupsArgs {
    #[command(flatten)]
    topics: TopicSelection,
}

/// A group and the topic it reads; also printed by `kr topic describe`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct TopicGroupRow {
    /// Name of the topic.
    pub topic: String,
    /// Id of the group that reads the topic.
    pub group: String,
    /// Its state; null on clusters older than 2.6.
    pub state: Option<String>,
    /// `Classic`, `Consumer`, `Share`, `Streams`; null on clusters older than 3.8.
    #[serde(rename = "type")]
    pub group_type: Option<String>,
    #[serde(flatten)]
    pub total: LagFields,
    /// Partitions with a committed offset.
    pub partitions: Vec<LagRow>,
}

/// Position of a group in a partition.
#[derive(Debug, Serialize, JsonSchema)]
pub struct LagRow {
    partition: i32,
    /// The next record it reads.
    committed_offset: i64,
    /// The offset after the last record; null when the partition has no leader.
    end_offset: Option<i64>,
    /// Number of unread records.
    lag: Option<i64>,
}

impl TopicGroupRow {
    fn of(group: &GroupListing, topic: &str, positions: &Positions) -> Self {
        let first = TopicPartition::new(topic, PartitionId(i32::MIN));
        let of_topic =
            || positions.range(&first..).take_while(|(topic_partition, _)| &*topic_partition.topic == topic);
        let row = |(topic_partition, position): (&TopicPartition, &Position)| {
            Some(LagRow {
                partition: topic_partition.partition.0,
                committed_offset: position.offset()?.0,
                end_offset: position.log.end.map(|offset| offset.0),
                lag: position.lag(),
            })
        };
        Self {
            topic: topic.to_owned(),
            group: group.id.clone(),
            state: group.state.clone(),
            group_type: group.group_type.clone(),
            total: of_topic().collect(),
            partitions: of_topic().filter_map(row).collect(),
        }
    }
}

/// Returns a table of groups with their lag and a single header for any number of topics.
pub fn table<'a>(rows: impl IntoIterator<Item = &'a TopicGroupRow>) -> Table {
    Table::of_items(
        rows,
        &[
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("GROUP", |row| Cell::text(&row.group)),
            ("TYPE", |row| Cell::text_or_dash(row.group_type.as_deref())),
            ("STATE", |row| Cell::text_or_dash(row.state.as_deref())),
            ("PARTITIONS", |row| Cell::number(row.total.partitions())),
            ("LAG", |row| row.total.cell()),
        ],
    )
}

impl Item for TopicGroupRow {
    const KIND: &'static str = "kr.topic.groups/v1";

    fn write(items: &[Self], page: &mut Page) {
        page.table_or(&table(items), "found no group that reads this topic or has committed offsets in it");
    }

    fn name(&self) -> String {
        self.group.clone()
    }
}

published!(TopicGroupRow, "topic groups");

/// Returns the groups that read topics or have committed offsets for them, sorted by topic and group. Failures are
/// added to the list.
pub async fn rows(
    client: &Client,
    topics: &[&str],
    failures: &mut Vec<Failure>,
) -> Result<Vec<TopicGroupRow>, CliError> {
    let (readers, failed) = readers(client, topics).await?;
    failures.extend(failed.iter().map(|(target, error)| Failure::of(target.as_str(), error)));
    let groups: Vec<GroupListing> = readers.iter().map(|reader| reader.group.clone()).collect();
    let consumed = readers.into_iter().map(|reader| (reader.group.id, reader.consumed)).collect_map();
    let positions = client.positions(consumed, Bounds::OfLag).await;
    let mut by_topic: BTreeMap<&str, Vec<TopicGroupRow>> = BTreeMap::new();
    for group in &groups {
        let Some(positions) = positions.get(&group.id) else { continue };
        for topic in positions.keys().map(|partition| &*partition.topic).collect::<BTreeSet<_>>() {
            by_topic.entry(topic).or_default().push(TopicGroupRow::of(group, topic, positions));
        }
    }
    Ok(topics.iter().filter_map(|topic| by_topic.remove(*topic)).flatten().collect())
}

/// Runs `kr topic groups`.
pub async fn run(args: &GroupsArgs, context: &mut Context) -> Result<Exit, CliError> {
    let mut report = Report::default();
    let topics = args.topics.find_existing(context, false, &mut report.failures).await?;
    let names: Vec<String> = topics.into_iter().map(|topic| topic.name).collect();
    if !names.is_empty() {
        let client = context.client().await?;
        let names: Vec<&str> = names.iter().map(String::as_str).collect();
        report.items = rows(&client, &names, &mut report.failures).await?;
    }
    context.show_list(report)
}

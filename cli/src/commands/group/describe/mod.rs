//! `kr group describe`: shows state, epochs, members, committed offsets and lag, by partition, by topic and in total.
//!
//! The JSON document contains everything. `--section` selects the parts of the text output ([`page`]).

mod page;
mod tasks;

use std::collections::BTreeMap;

use kr_client::admin::{Bounds, GroupDescription, GroupMember, Position, Positions, TopicPartition};
use kr_wire::ids::Offset;

use super::select::GroupSelection;
use super::topology;
use crate::commands::prelude::*;
use crate::inputs::selection::names::GroupNames;
use crate::output::rows::lag::LagFields;

declare!("group describe", selects: Cluster, needs: [Brokers], covers: Visible);

const EXAMPLES: &str = "\
Examples:
  kr group describe billing
  kr group describe billing --section members,assignment
  kr group describe 'billing-.*' --regex --section lag
  kr group describe streams-app --section assignment
  kr group list -o name --state stable | kr group describe - -o json";

/// Arguments of `kr group describe`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct DescribeArgs {
    #[command(flatten)]
    pick: GroupSelection,
    /// Part of the description to show
    #[arg(long, value_enum, value_name = "SECTION", value_delimiter = ',')]
    section: Vec<Section>,
}

/// Part of the description.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Section {
    /// State, epochs, coordinator and counts
    #[value(alias = "state")]
    Summary,
    /// Committed offset, log end offset and lag per partition and topic
    Lag,
    /// Members with host, epoch and number of partitions
    Members,
    /// Current and target partitions of each member, or tasks of Kafka Streams
    Assignment,
    /// Committed offsets with leader epoch and metadata, and the log start and end offsets
    Offsets,
}

/// Default sections.
const USUAL: [Section; 2] = [Section::Summary, Section::Lag];

impl DescribeArgs {
    /// Returns the arguments to describe these groups with the default sections.
    pub fn of(names: GroupNames) -> Self {
        Self { pick: GroupSelection::of(names), section: Vec::new() }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct Description {
    group: String,
    /// Classic, Consumer (KIP-848), Share (KIP-932) or Streams (KIP-1071).
    #[serde(rename = "type")]
    group_type: &'static str,
    /// `consumer` for classic consumer groups, empty for offsets without members, null if not reported.
    protocol_type: Option<String>,
    state: String,
    assignor: Option<String>,
    /// Epoch of the group; null for classic groups.
    epoch: Option<i32>,
    /// Epoch of the target assignment; behind the group's while a new one is computed.
    assignment_epoch: Option<i32>,
    coordinator: Option<i32>,
    #[serde(flatten)]
    total: LagFields,
    topics: Vec<GroupTopicRow>,
    members: Vec<MemberRow>,
    offsets: Vec<OffsetRow>,
    /// Topology of a Kafka Streams group; null for other groups.
    topology: Option<topology::TopologyDescription>,
    #[serde(skip)]
    sections: Vec<Section>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct GroupTopicRow {
    topic: String,
    partitions: usize,
    #[serde(flatten)]
    total: LagFields,
}

#[derive(Debug, Serialize, JsonSchema)]
struct MemberRow {
    member_id: String,
    /// `group.instance.id` of a static member.
    instance_id: Option<String>,
    client_id: String,
    host: String,
    rack: Option<String>,
    /// The member's epoch; null for classic groups.
    epoch: Option<i32>,
    /// True if the member uses the classic protocol in a group with the consumer protocol; null if not reported.
    is_classic: Option<bool>,
    /// Topics that the member subscribes to by name; null if unknown.
    topics: Option<Vec<String>>,
    /// Subscription pattern.
    topic_pattern: Option<String>,
    /// Current assignment; null if unknown.
    partitions: Option<Vec<String>>,
    /// Target assignment; null if there is none.
    target: Option<Vec<String>>,
    /// Tasks of a Kafka Streams member; null in other groups.
    tasks: Option<tasks::MemberTasks>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct OffsetRow {
    topic: String,
    partition: i32,
    /// Offset of the next record to read. For a share group, the first record that is not fully processed.
    committed: Option<i64>,
    committed_leader_epoch: Option<i32>,
    /// Metadata that was committed with the offset.
    metadata: Option<String>,
    /// The first offset of the log.
    start: Option<i64>,
    /// The high watermark.
    end: Option<i64>,
    /// Last stable offset; `read_committed` consumers cannot read past it.
    stable_end: Option<i64>,
    /// Number of unread records, an upper bound because offsets may have gaps; null without a committed offset.
    lag: Option<i64>,
    member_id: Option<String>,
    client_id: Option<String>,
    host: Option<String>,
}

/// Runs `kr group describe`.
pub async fn run(args: &DescribeArgs, context: &mut Context) -> Result<Exit, CliError> {
    if !args.section.is_empty() && !context.view.format.is_for_people() {
        return Err(CliError::usage("--section selects tables, so it works only with -o table and -o wide")
            .hint("leave it out, or select fields with --columns"));
    }

    let names = args.pick.read(context).await?;
    let client = context.client().await?;
    let sections = if args.section.is_empty() { USUAL.to_vec() } else { args.section.clone() };
    let mut report = Report::default();
    let mut descriptions = describe(&client, &names).await?;
    // In the order of the arguments.
    for name in names {
        match descriptions.remove(&name) {
            Some(Ok(description)) => {
                report.items.push(Description { sections: sections.clone(), ..description });
            }
            Some(Err(failure)) => report.failures.push(failure),
            None => {}
        }
    }
    context.show(&report)
}

async fn describe(
    client: &Client,
    names: &[String],
) -> Result<BTreeMap<String, Result<Description, Failure>>, CliError> {
    let mut outcomes = BTreeMap::new();
    let mut groups: BTreeMap<String, GroupDescription> = BTreeMap::new();
    let (described, found) = client.describe_consumers(names).await?;
    for (name, outcome) in described {
        match outcome {
            Ok(group) => drop(groups.insert(name, group)),
            Err(error) => drop(outcomes.insert(name.clone(), Err(Failure::of(name, &error)))),
        }
    }
    let mut consumed = BTreeMap::new();
    for (name, found) in found {
        match found {
            Ok(found) => drop(consumed.insert(name, found)),
            Err(error) => drop(outcomes.insert(name.clone(), Err(Failure::of(name, &error)))),
        }
    }
    for (name, positions) in client.positions(consumed, Bounds::All).await {
        let Some(group) = groups.remove(&name) else { continue };
        outcomes.insert(name, Ok(Description::of(group, &positions)));
    }
    Ok(outcomes)
}

impl Description {
    fn of(group: GroupDescription, positions: &Positions) -> Self {
        let offsets = offset_rows(&group, positions);
        Self {
            group: group.id,
            group_type: group.group_type.name(),
            protocol_type: group.protocol_type,
            state: group.state,
            assignor: group.assignor,
            epoch: group.epoch,
            assignment_epoch: group.assignment_epoch,
            coordinator: group.coordinator.map(|id| id.0),
            total: positions.iter().collect(),
            topics: topic_rows(positions),
            members: group.members.into_iter().map(MemberRow::of).collect(),
            offsets,
            topology: group.topology.as_ref().map(topology::TopologyDescription::of),
            sections: Vec::new(),
        }
    }
}

impl MemberRow {
    fn of(member: GroupMember) -> Self {
        let names =
            |partitions: Vec<TopicPartition>| partitions.iter().map(TopicPartition::to_string).collect();
        Self {
            member_id: member.id,
            instance_id: member.instance_id,
            client_id: member.client_id,
            host: member.host,
            rack: member.rack,
            epoch: member.epoch,
            is_classic: member.is_classic,
            topics: member.topics,
            topic_pattern: member.topic_pattern,
            partitions: member.assignment.map(names),
            target: member.target.map(names),
            tasks: member.tasks.map(tasks::MemberTasks::of),
        }
    }
}

fn topic_rows(positions: &Positions) -> Vec<GroupTopicRow> {
    let mut topics: BTreeMap<&str, Vec<(&TopicPartition, &Position)>> = BTreeMap::new();
    for (partition, position) in positions {
        topics.entry(&partition.topic).or_default().push((partition, position));
    }
    let row = |(topic, positions): (&str, Vec<(&TopicPartition, &Position)>)| GroupTopicRow {
        topic: topic.to_owned(),
        partitions: positions.len(),
        total: positions.into_iter().collect(),
    };
    topics.into_iter().map(row).collect()
}

/// Returns every partition with a committed offset or a member, like `kafka-consumer-groups`.
fn offset_rows(group: &GroupDescription, positions: &Positions) -> Vec<OffsetRow> {
    let mut owners: BTreeMap<&TopicPartition, Vec<&GroupMember>> = BTreeMap::new();
    for member in &group.members {
        for topic_partition in member.assignment.iter().flatten() {
            owners.entry(topic_partition).or_default().push(member);
        }
    }

    let number = |offset: Option<Offset>| offset.map(|offset| offset.0);
    let row = |(topic_partition, position): (&TopicPartition, &Position)| {
        let committed = position.committed.as_ref();
        // Several members of a share group may read the same partition.
        let owner =
            owners.get(topic_partition).filter(|members| members.len() == 1).map(|members| members[0]);
        OffsetRow {
            topic: topic_partition.topic.to_string(),
            partition: topic_partition.partition.0,
            committed: number(position.offset()),
            committed_leader_epoch: committed.and_then(|found| found.leader_epoch).map(|epoch| epoch.0),
            metadata: committed.map(|found| found.metadata.clone()),
            start: number(position.log.start),
            end: number(position.log.end),
            stable_end: number(position.log.stable_end),
            lag: position.lag(),
            member_id: owner.map(|member| member.id.clone()),
            client_id: owner.map(|member| member.client_id.clone()),
            host: owner.map(|member| member.host.clone()),
        }
    };

    let is_listed = |(topic_partition, position): &(&TopicPartition, &Position)| {
        position.committed.is_some() || owners.contains_key(topic_partition)
    };
    positions.iter().filter(is_listed).map(row).collect()
}

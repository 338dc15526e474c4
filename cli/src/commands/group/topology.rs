//! `kr group topology`: shows the topology of Kafka Streams groups (KIP-1071).

use kr_client::admin::{GroupDescription, GroupType, Subtopology, Topology};

use super::select::GroupSelection;
use crate::commands::prelude::*;

declare!("group topology", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr group topology word-count
  kr group list --type streams -o name | kr group topology - -o json";

/// Arguments of `kr group topology`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct TopologyArgs {
    #[command(flatten)]
    pick: GroupSelection,
}

/// Topology of a Kafka Streams group.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct TopologyDescription {
    /// Incremented with each change of the topology.
    epoch: i32,
    subtopologies: Vec<SubtopologyDescription>,
}

/// A part of a topology; each of its partitions is a task.
#[derive(Debug, Serialize, JsonSchema)]
struct SubtopologyDescription {
    id: String,
    /// Input topics, without repartition topics.
    source_topics: Vec<String>,
    /// Repartition topics that it reads.
    repartition_source_topics: Vec<String>,
    /// Repartition topics that it writes.
    repartition_sink_topics: Vec<String>,
    /// Changelogs of its state.
    changelog_topics: Vec<String>,
}

impl TopologyDescription {
    pub(super) fn of(topology: &Topology) -> Self {
        let part = |part: &Subtopology| SubtopologyDescription {
            id: part.id.clone(),
            source_topics: part.source_topics.clone(),
            repartition_source_topics: part.repartition_source_topics.clone(),
            repartition_sink_topics: part.repartition_sink_topics.clone(),
            changelog_topics: part.changelog_topics.clone(),
        };
        Self { epoch: topology.epoch, subtopologies: topology.subtopologies.iter().map(part).collect() }
    }
}

#[derive(Debug, Serialize, JsonSchema)]
struct GroupTopologyRow {
    group: String,
    state: String,
    /// Null until the first member has sent the topology.
    topology: Option<TopologyDescription>,
}

/// Row of CSV.
#[derive(Serialize, JsonSchema)]
struct SubtopologyLine<'a> {
    group: &'a str,
    state: &'a str,
    #[serde(flatten)]
    part: &'a SubtopologyDescription,
}

impl Item for GroupTopologyRow {
    const KIND: &'static str = "kr.group.topology/v1";
    fn write(items: &[Self], page: &mut Page) {
        let parts = items.iter().flat_map(|row| {
            row.topology.iter().flat_map(|topology| &topology.subtopologies).map(move |part| (row, part))
        });
        page.csv_rows(parts.clone().map(|(row, part)| SubtopologyLine {
            group: &row.group,
            state: &row.state,
            part,
        }));
        let table = Table::of_items(
            &parts.collect::<Vec<_>>(),
            &[
                ("GROUP", |(row, _)| Cell::text(&row.group)),
                ("SUBTOPOLOGY", |(_, part)| Cell::text(&part.id)),
                ("READS", |(_, part)| {
                    Cell::list(part.source_topics.iter().chain(&part.repartition_source_topics))
                }),
                ("WRITES", |(_, part)| Cell::list(&part.repartition_sink_topics)),
                ("CHANGELOGS", |(_, part)| Cell::list(&part.changelog_topics)),
            ],
        );
        page.table_or(&table, "no topology known yet");
    }

    fn name(&self) -> String {
        self.group.clone()
    }
}

published!(GroupTopologyRow, "group topology");

/// Runs `kr group topology`.
pub async fn run(args: &TopologyArgs, context: &mut Context) -> Result<Exit, CliError> {
    let names = args.pick.read(context).await?;
    let client = context.client().await?;
    let mut report = Report::default();
    for (name, outcome) in client.describe_groups(&names).await {
        match outcome {
            Ok(group) if group.group_type == GroupType::Streams => report.items.push(GroupTopologyRow {
                topology: group.topology.as_ref().map(TopologyDescription::of),
                group: group.id,
                state: group.state,
            }),
            Ok(group) => report.failures.push(of_another_type(&group)),
            Err(error) => report.failures.push(Failure::of(name, &error)),
        }
    }
    context.show(&report)
}

fn of_another_type(group: &GroupDescription) -> Failure {
    let id = &group.id;
    let kind = group.group_type.name();
    let message = format!("cannot show the topology of group \"{id}\": it is a {kind} group");
    Failure::new("INVALID", id, message)
        .hint("only groups of Kafka Streams with group.protocol=streams report their topology")
}

//! `kr partition leaders elect`: elects the preferred replica, or the most complete one that is left.
//!
//! Requests are sent only for partitions that need an election. The others are reported as unchanged.

use std::collections::{BTreeMap, BTreeSet};

use clap::ArgGroup;
use kr_client::ErrorCode;
use kr_client::admin::{Election, TopicPartition};
use kr_maps::CollectMap;
use kr_ops::partition::election::{ExpectedResult, election_failure, leaders, predict_result};
use kr_ops::reassign::order::most_complete_first;
use kr_ops::send::Target;
use kr_ops::topic::measure;
use kr_text::whole::Whole;
use kr_wire::ids::PartitionId;
use serde::Deserialize;

use super::selection::{PartitionSelection, SelectedPartitions};
use crate::commands::prelude::*;
use crate::inputs::files::read_text;

declare!("partition leaders elect", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr partition leaders elect --preferred --all
  kr partition leaders elect --preferred -t orders --dry-run
  kr partition leaders elect --unclean orders-3 --yes";

/// Arguments of `kr partition leaders elect`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
#[command(group(ArgGroup::new("election").args(["preferred", "unclean"]).required(true)))]
pub struct ElectArgs {
    #[command(flatten)]
    selection: PartitionSelection,
    /// Elect the preferred leader: the first replica, if it is in sync
    #[arg(long)]
    preferred: bool,
    /// Elect the most complete live replica of offline partitions; records that only others have are lost
    #[arg(long)]
    unclean: bool,
    /// Select all partitions that need an election
    #[arg(long, alias = "all-topic-partitions", conflicts_with_all = ["partition_names", "topics", "partitions", "regex", "prefix"])]
    all: bool,
    /// Read partitions from a file in the format of kafka-leader-election; `-` is standard input
    #[arg(long = "file", alias = "path-to-json-file", value_name = "FILE", conflicts_with = "all")]
    #[arg(add = Names::Paths)]
    from_file: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
pub(crate) struct ElectionRow {
    pub topic: String,
    pub partition: i32,
    /// Previous leader; null if there was none.
    leader_before: Option<i32>,
    /// Leader after the election, or the expected leader in a dry run; null if unknown.
    leader: Option<i32>,
    /// `elected`, `would be elected` or `unchanged`.
    #[schemars(with = "String")]
    pub outcome: ElectionOutcome,
}

/// Result of the election in one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ElectionOutcome {
    Planned,
    Elected,
    Unchanged,
}

impl ElectionOutcome {
    fn name(self) -> &'static str {
        match self {
            Self::Planned => "would be elected",
            Self::Elected => "elected",
            Self::Unchanged => "unchanged",
        }
    }
}

impl Serialize for ElectionOutcome {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

impl Item for ElectionRow {
    const KIND: &'static str = "kr.partition.leaders.elect/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("LEADER BEFORE", |row| Cell::maybe(row.leader_before)),
        ("LEADER", |row| Cell::maybe(row.leader)),
        ("OUTCOME", |row| Cell::text(row.outcome.name())),
    ];
    const IF_EMPTY: &str = "every partition already has the right leader";
}

published!(ElectionRow, "partition leaders elect");

/// Runs `kr partition leaders elect`.
pub async fn run(args: &ElectArgs, context: &mut Context) -> Result<Exit, CliError> {
    let election = if args.unclean { Election::Unclean } else { Election::Preferred };
    let client = context.client().await?;
    let mut report = Report::default();
    let selected = select_partitions(args, context, &client, &mut report.failures).await?;
    let pending = plan_elections(election, &selected, &mut report);
    // With --all, partitions that need no election are not listed.
    if args.all {
        report.items.retain(|row| row.outcome != ElectionOutcome::Unchanged);
    }

    // Before an unclean election, the replicas are reordered so that the most complete one is elected.
    let moves = if args.unclean {
        most_complete_first(&client, &selected.topics, &pending).await
    } else {
        Vec::new()
    };
    let predicted_leaders: BTreeMap<String, _> =
        moves.iter().map(|reorder| (reorder.partition.to_string(), Some(reorder.to[0].0))).collect_map();

    note_kept_replicas(&moves, context);
    let mut changes = Vec::new();
    if !moves.is_empty() {
        changes.push(Change::from(moves));
    }
    changes.push(Change::ElectLeaders(election, pending.clone()));
    let topics: BTreeSet<String> = pending.iter().map(|name| name.topic.to_string()).collect();
    let reviewed = ChangeRun::review(
        context,
        Intent { changes, targets: Some(Vec::from_iter(topics)), ..Intent::default() },
        args.change,
    )
    .await?;

    reviewed
        .send(context, &mut report, |report, sent| {
            // The election is the last step.
            let is_election_sent = sent.steps == reviewed.intent().changes.len();
            let already_led = sent.accept(ErrorCode::ELECTION_NOT_NEEDED);
            if !args.change.dry_run {
                set_outcomes(&mut report.items, &already_led);
            }
            report.items.retain(|row| {
                let has_succeeded = is_election_sent && sent.is_made(&target_of(row));
                has_succeeded || row.outcome == ElectionOutcome::Unchanged
            });
        })
        .await?;

    let new_leaders = if args.change.dry_run || pending.is_empty() {
        predicted_leaders
    } else {
        leaders(&client, &pending.into_iter().collect()).await
    };
    for row in &mut report.items {
        if let Some(leader) = new_leaders.get(&row.name()) {
            row.leader = *leader;
        }
    }
    context.show(&report)
}

/// Names the new leaders that a running reassignment was about to remove.
fn note_kept_replicas(reorders: &[kr_ops::reassign::plan::Move], context: &mut Context) {
    for reorder in reorders {
        if let Some(broker) = reorder.adding().next() {
            context.note(format!(
                "{} keeps its replica on broker {broker}, which its reassignment would remove; reassign it again afterwards",
                reorder.partition
            ));
        }
    }
}

/// Adds the expected result for each partition to the report, and returns the partitions that need an election.
fn plan_elections(
    election: Election,
    selected: &SelectedPartitions,
    report: &mut Report<ElectionRow>,
) -> Vec<TopicPartition> {
    let mut pending = Vec::new();
    for topic_partition in &selected.partitions {
        let Some(partition) = selected.partition(topic_partition) else { continue };
        let before = partition.leader.map(|node| node.0);
        match predict_result(election, partition) {
            ExpectedResult::Unchanged => {
                report.items.push(row(topic_partition, before, before, ElectionOutcome::Unchanged))
            }
            ExpectedResult::Elects(leader) => {
                pending.push(topic_partition.clone());
                report.items.push(row(topic_partition, before, leader, ElectionOutcome::Planned));
            }
            ExpectedResult::Cannot => report.failures.push(election_failure(election, topic_partition)),
        }
    }
    pending
}

/// Marks the planned rows as elected, except for the partitions that already had the right leader.
fn set_outcomes(rows: &mut [ElectionRow], already_led: &BTreeSet<Target>) {
    for row in rows.iter_mut().filter(|row| row.outcome == ElectionOutcome::Planned) {
        let was_needless = already_led.contains(&target_of(row));
        row.outcome = if was_needless { ElectionOutcome::Unchanged } else { ElectionOutcome::Elected };
    }
}

fn target_of(row: &ElectionRow) -> Target {
    Target::Partition(TopicPartition::new(row.topic.as_str(), PartitionId(row.partition)))
}

async fn select_partitions(
    args: &ElectArgs,
    context: &mut Context,
    client: &Client,
    failures: &mut Vec<Failure>,
) -> Result<SelectedPartitions, CliError> {
    if args.all {
        let topics = client.list_topics().await?;
        let partitions = measure::all_partitions(&topics);
        return Ok(SelectedPartitions { topics, partitions });
    }
    let mut partitions = args.selection.clone();
    if let Some(path) = &args.from_file {
        partitions.partition_names.extend(read_file(path, context)?);
    }
    if partitions.is_empty() {
        return Err(CliError::usage("specify a partition")
            .hint("use TOPIC-NUMBER, -t TOPIC for all its partitions, or --all"));
    }
    partitions.find(context, failures).await
}

/// Partitions in the JSON format of Apache Kafka's tool. Other fields, such as the replicas, are ignored.
#[derive(Deserialize)]
struct PartitionFile {
    /// `items` is the name of the field in the output of `kr partition list -o json`.
    #[serde(alias = "items")]
    partitions: Vec<PartitionInFile>,
}

#[derive(Deserialize)]
struct PartitionInFile {
    topic: String,
    partition: Whole<u32>,
}

fn read_file(path: &str, context: &mut Context) -> Result<Vec<String>, CliError> {
    let text = read_text(path, context)?;
    let file: PartitionFile = kr_text::document::json(&text).map_err(|error| {
        CliError::usage(format!("{path} contains no partitions"))
            .caused_by(error)
            .hint(r#"expected {"partitions": [{"topic": "orders", "partition": 0}]}"#)
    })?;
    if file.partitions.is_empty() {
        return Err(CliError::usage(format!("{path} contains no partitions: its list is empty")));
    }
    Ok(file
        .partitions
        .iter()
        .map(|topic_partition| format!("{}-{}", topic_partition.topic, topic_partition.partition.0))
        .collect())
}

fn row(
    topic_partition: &TopicPartition,
    leader_before: Option<i32>,
    leader: Option<i32>,
    outcome: ElectionOutcome,
) -> ElectionRow {
    ElectionRow {
        topic: topic_partition.topic.to_string(),
        partition: topic_partition.partition.0,
        leader_before,
        leader,
        outcome,
    }
}

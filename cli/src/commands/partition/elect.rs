//! `kr partition leaders elect`: elects the preferred replica, or any live replica if no other is left.
//!
//! Requests are sent only for partitions that need an election. The others are reported as unchanged.

use std::collections::{BTreeMap, BTreeSet};

use clap::ArgGroup;
use kr_client::ErrorCode;
use kr_client::admin::{Election, TopicPartition};
use kr_client::cluster_view::Partition;
use serde::Deserialize;

use super::selection::{PartitionSelection, SelectedPartitions};
use crate::commands::names::read_text;
use crate::commands::prelude::*;
use crate::commands::topic::measure;
use kr_text::whole::Whole;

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
    /// Elect any live replica of partitions without a leader; records that only other replicas have are lost
    #[arg(long)]
    unclean: bool,
    /// Select all partitions that need an election
    #[arg(long, alias = "all-topic-partitions", conflicts_with_all = ["partition_names", "topics", "partitions"])]
    all: bool,
    /// Read partitions from a file in the format of kafka-leader-election; `-` is standard input
    #[arg(long = "file", alias = "path-to-json-file", value_name = "FILE", conflicts_with = "all")]
    from_file: Option<String>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Clone, Debug, Serialize, JsonSchema)]
struct ElectionRow {
    topic: String,
    partition: i32,
    /// Previous leader; null if there was none.
    leader_before: Option<i32>,
    /// Leader after the election, or the expected leader in a dry run; null if unknown.
    leader: Option<i32>,
    /// `elected`, `would be elected` or `unchanged`.
    outcome: &'static str,
}

impl Item for ElectionRow {
    const KIND: &'static str = "kr.partition.leaders.elect/v1";
    const COLUMNS: Columns<Self> = &[
        ("TOPIC", |row| Cell::text(&row.topic)),
        ("PARTITION", |row| Cell::number(row.partition)),
        ("LEADER BEFORE", |row| Cell::maybe(row.leader_before)),
        ("LEADER", |row| Cell::maybe(row.leader)),
        ("OUTCOME", |row| Cell::text(row.outcome)),
    ];
    const IF_EMPTY: &str = "every partition already has the right leader";
}

published!(ElectionRow, "partition leaders elect", "partition elect");

/// Expected result of an election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ExpectedResult {
    /// The partition already has the right leader.
    Unchanged,
    /// This replica becomes the leader; `None` if Kafka chooses.
    Elects(Option<i32>),
    /// The preferred replica is not in sync, or no replica is alive.
    Cannot,
}

/// Predicts the result of an election. Pure.
fn predict_result(election: Election, partition: &Partition) -> ExpectedResult {
    let first = partition.replicas.first();
    match election {
        Election::Preferred if partition.leader.as_ref() == first => ExpectedResult::Unchanged,
        Election::Preferred => match first.filter(|first| partition.isr.contains(first)) {
            Some(first) if !partition.offline.contains(first) => ExpectedResult::Elects(Some(first.0)),
            _ => ExpectedResult::Cannot,
        },
        Election::Unclean if partition.leader.is_some() => ExpectedResult::Unchanged,
        Election::Unclean => {
            let mut live = partition.replicas.iter().filter(|node| !partition.offline.contains(node));
            live.next().map_or(ExpectedResult::Cannot, |first| ExpectedResult::Elects(Some(first.0)))
        }
    }
}

/// Runs `kr partition leaders elect`.
pub async fn run(args: &ElectArgs, context: &mut Context) -> Result<Exit, CliError> {
    let election = if args.unclean { Election::Unclean } else { Election::Preferred };
    let client = context.client().await?;
    let mut report = Report::default();
    let named = select_partitions(args, context, &client, &mut report.failures).await?;
    let mut pending = BTreeSet::new();
    for topic_partition in &named.partitions {
        let Some(partition) = named.partition(topic_partition) else { continue };
        let outlook = predict_result(election, partition);
        // With --all, partitions that need no election are not listed.
        if outlook == ExpectedResult::Unchanged && args.all {
            continue;
        }
        let before = partition.leader.map(|node| node.0);
        match outlook {
            ExpectedResult::Unchanged => report.items.push(row(topic_partition, before, before, "unchanged")),
            ExpectedResult::Elects(leader) => {
                pending.insert(topic_partition.clone());
                report.items.push(row(topic_partition, before, leader, "would be elected"));
            }
            ExpectedResult::Cannot => report.failures.push(election_failure(election, topic_partition)),
        }
    }
    let plan = plan(election, &report.items);
    if election == Election::Unclean && !pending.is_empty() {
        context.warn("warning: records that only the last in-sync replicas have are lost permanently");
    }
    change::make(context, &plan, &args.change, report, async |_, report| {
        let results = client.elect_leaders(election, Some(&pending)).await?;
        let leaders = leaders(&client, &pending).await;
        let mut results: BTreeMap<String, _> = results
            .into_iter()
            .map(|(topic_partition, result)| (topic_partition.to_string(), result))
            .collect();
        for row in report.items.iter_mut().filter(|row| row.outcome == "would be elected") {
            let name = row.name();
            let error = results.get(&name).and_then(|result| result.as_ref().err());
            row.outcome = "elected";
            if error.is_some_and(|error| error.code() == Some(ErrorCode::ELECTION_NOT_NEEDED)) {
                row.outcome = "unchanged";
                results.remove(&name);
            }
            // Use the reported leader, even if it is unknown, instead of the expected one.
            row.leader = leaders.get(&name).copied().flatten();
        }
        report.record(results, Item::name);
        Ok(None)
    })
    .await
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
    partitions.find(client, failures).await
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
    outcome: &'static str,
) -> ElectionRow {
    ElectionRow {
        topic: topic_partition.topic.to_string(),
        partition: topic_partition.partition.0,
        leader_before,
        leader,
        outcome,
    }
}

/// Returns the failure that the controller would report.
fn election_failure(election: Election, partition: &TopicPartition) -> Failure {
    let (code, reason) = match election {
        Election::Preferred => {
            (ErrorCode::PREFERRED_LEADER_NOT_AVAILABLE, "the preferred replica is not in sync")
        }
        Election::Unclean => (ErrorCode::ELIGIBLE_LEADERS_NOT_AVAILABLE, "no replica is alive"),
    };
    let name = partition.to_string();
    let error = kr_client::Error::broker(format!("elect a leader of {name}"), code, Some(reason));
    Failure::of(name, &error)
}

fn plan(election: Election, rows: &[ElectionRow]) -> Plan<'static> {
    let hit: Vec<&ElectionRow> = rows.iter().filter(|row| row.outcome == "would be elected").collect();
    let number = |id: Option<i32>| id.map_or_else(|| "none".to_owned(), |id| id.to_string());
    let effect = |row: &&ElectionRow| {
        format!("{}: leader {} -> {}", row.name(), number(row.leader_before), number(row.leader))
    };
    let (kind, risk) = match election {
        Election::Preferred => ("preferred leaders", Risk::Careful),
        Election::Unclean => ("leaders uncleanly", Risk::Lossy),
    };
    let mut targets: Vec<String> = hit.iter().map(|row| row.topic.clone()).collect();
    targets.dedup();
    Plan {
        action: format!("elect {kind} of {}", counted(hit.len(), "partition")),
        operations: &[Operation::PARTITION_ELECT],
        partitions: hit.len(),
        risk,
        effects: hit.iter().map(effect).collect(),
        targets,
    }
}

/// Returns the current leaders of partitions.
async fn leaders(client: &Client, partitions: &BTreeSet<TopicPartition>) -> BTreeMap<String, Option<i32>> {
    let mut names: Vec<&str> = partitions.iter().map(|topic_partition| &*topic_partition.topic).collect();
    names.dedup();
    let topics: BTreeMap<_, _> =
        client.describe_topics(&names).await.unwrap_or_default().into_iter().collect();
    let leader = |topic_partition: &TopicPartition| {
        let partition =
            topics.get(&*topic_partition.topic)?.as_ref().ok()?.partition(topic_partition.partition)?;
        let leader = partition.leader.map(|node| node.0);
        Some((topic_partition.to_string(), leader))
    };
    partitions.iter().filter_map(leader).collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{NodeId, PartitionId};

    use super::*;

    fn partition(leader: Option<i32>, isr: &[i32], offline: &[i32]) -> Partition {
        let nodes = |ids: &[i32]| ids.iter().map(|id| NodeId(*id)).collect();
        Partition {
            id: PartitionId(0),
            leader: leader.map(NodeId),
            leader_epoch: None,
            replicas: nodes(&[1, 2, 3]),
            isr: nodes(isr),
            offline: nodes(offline),
        }
    }

    #[test]
    fn preferred_leader_must_be_in_the_isr() {
        let preferred = |partition| predict_result(Election::Preferred, &partition);
        assert_eq!(preferred(partition(Some(1), &[1, 2, 3], &[])), ExpectedResult::Unchanged);
        assert_eq!(preferred(partition(Some(2), &[1, 2, 3], &[])), ExpectedResult::Elects(Some(1)));
        assert_eq!(preferred(partition(Some(2), &[2, 3], &[])), ExpectedResult::Cannot);
        assert_eq!(preferred(partition(Some(2), &[1, 2], &[1])), ExpectedResult::Cannot);
    }

    #[test]
    fn unclean_election_does_not_replace_leaders() {
        let unclean = |partition| predict_result(Election::Unclean, &partition);
        assert_eq!(unclean(partition(Some(2), &[2], &[1])), ExpectedResult::Unchanged);
        assert_eq!(unclean(partition(None, &[1], &[1])), ExpectedResult::Elects(Some(2)));
        assert_eq!(unclean(partition(None, &[1], &[1, 2, 3])), ExpectedResult::Cannot);
    }
}

//! `kr partition explain`: explains why a partition is under-replicated or offline, with evidence.
//!
//! The log end offset of each replica is requested twice, to distinguish slow replicas from stuck ones. Without
//! arguments, all unhealthy partitions are explained.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{Listing, Reassignments, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_health::partition::{Evidence, PartitionEvidence, ReplicaObservations, ReplicaRow, State};
use kr_health::{Cause, Confidence, Data, Facts, Missing, Replication, Subject, causes_of, diagnose};
use kr_ops::cluster::unconfirmed;
use kr_ops::facts::{Reading, Wanted};
use kr_ops::partition::observe::{self, Replicas};
use kr_ops::report::hidden_failure;
use kr_text::duration::parse_duration;
use kr_wire::ids::NodeId;
use tokio::time::Instant;

use super::describe::table as replica_table;
use super::selection::{PartitionSelection, SelectedPartitions};
use crate::commands::prelude::*;
use crate::context::warnings::warn_of;

declare!("partition explain", selects: Cluster, needs: [Quorum, Brokers], covers: Visible);

/// Maximum number of partitions to explain if none were specified, because many usually have the same cause.
const EXPLAINED_MAX: usize = 20;

const EXAMPLES: &str = "\
Examples:
  kr partition explain orders-0
  kr partition explain -t orders --interval 10s
  kr partition explain";

/// Arguments of `kr partition explain`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ExplainArgs {
    #[command(flatten)]
    selection: PartitionSelection,
    /// Time between the two measurements of each replica
    #[arg(long, value_name = "DURATION", default_value = "2s", value_parser = parse_duration)]
    interval: Duration,
}

#[derive(Debug, Serialize, JsonSchema)]
struct PartitionExplanation {
    topic: String,
    partition: i32,
    state: State,
    /// Causes in the cluster, then evidence for the state, the most certain first.
    evidence: Vec<Evidence>,
    /// State of each replica, in assignment order.
    replica_states: Vec<ReplicaRow>,
}

impl Item for PartitionExplanation {
    const KIND: &'static str = "kr.partition.explain/v1";

    fn write(items: &[Self], page: &mut Page) {
        if items.is_empty() {
            return page.line("every partition has a leader and all replicas in sync");
        }
        let lines = items.iter().flat_map(|row| row.evidence.iter().map(move |line| (row, line)));
        page.table(&Table::of_items(
            &lines.collect::<Vec<_>>(),
            &[
                ("PARTITION", |(row, _)| Cell::text(row.name())),
                ("STATE", |(row, _)| Cell::text(row.state.name()).styled(style(row.state))),
                ("CONFIDENCE", |(_, line)| Cell::text(line.confidence.name())),
                ("FINDING", |(_, line)| Cell::text(&line.finding)),
            ],
        ));
        page.gap();
        let replicas = items.iter().flat_map(|row| row.replica_states.iter().map(|r| (row.name(), r)));
        page.table(&replica_table(replicas));
    }

    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

published!(PartitionExplanation, "partition explain");

/// Runs `kr partition explain`: observes the replicas of the selected or unhealthy partitions twice, `--interval` apart, and
/// explains each partition.
pub async fn run(args: &ExplainArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let mut report = Report::default();

    // A broker that is cut off from the controllers keeps reporting its last ISRs, so use one that is up to date.
    client.catch_up(&[]).await;
    let mut all_topics = client.list_topics().await?;
    if args.selection.is_empty() {
        leave_out_ignored(&mut all_topics, context);
    }
    let reassignments = client.reassignments_of(&all_topics).await;
    let silence = unconfirmed::find_unconfirmed_state(&client).await;

    let named = if args.selection.is_empty() {
        unhealthy_partitions(&all_topics, &reassignments, &silence.brokers, context)
    } else {
        args.selection.find(&client, &mut report.failures).await?
    };
    if args.selection.is_empty() && named.partitions.is_empty() {
        // An empty list claims that all partitions are healthy, so hidden topics and doubts are failures here.
        report.failures.extend(client.hidden(Listing::Topics).await.as_ref().map(hidden_failure));
        report.failures.extend(silence.doubts);
        return context.show(&report);
    }
    warn_of(&silence.doubts, context);
    if named.partitions.is_empty() {
        return context.show(&report);
    }

    explain(&client, &named, &silence.brokers, args.interval, &mut report, context).await?;
    context.show(&report)
}

/// Adds an explanation of each partition to the report, from the causes in the cluster and from two observations of the
/// replicas, `interval` apart.
async fn explain(
    client: &Client,
    named: &SelectedPartitions,
    silent_brokers: &BTreeSet<NodeId>,
    interval: Duration,
    report: &mut Report<PartitionExplanation>,
    context: &mut Context,
) -> Result<(), CliError> {
    let topics = named.topics.iter().map(|topic| topic.name.clone()).collect();
    let Reading { facts, gaps, .. } =
        Reading::of(client, &Wanted { topics: Some(topics), ..Wanted::causes() }).await?;
    if let Some(failure) = gaps.failures(&[Data::Transactions].into()).first() {
        context.warning(format!("cannot check for hanging transactions: {}", failure.message));
    }
    let causes = diagnose(&facts);

    let began = Instant::now();
    let before = observe::replicas(client, &named.topics, &named.partitions, silent_brokers).await;
    tokio::time::sleep(interval).await;
    // The pause does not count against the timeout.
    client.options().deadline.extend(interval);

    // Leaders and ISRs may have changed between the two requests, so use the newer state.
    let names: Vec<&str> = named.topics.iter().map(|topic| topic.name.as_str()).collect();
    let described = successes(client.describe_topics(&names).await?, &mut report.failures);
    let topics: Vec<Topic> = described.into_iter().map(|(_, topic)| topic).collect();
    let now = observe::replicas(client, &topics, &named.partitions, silent_brokers).await;
    let between = began.elapsed();

    for partition in &named.partitions {
        report.items.extend(
            without_replicas(partition, &topics)
                .or_else(|| row(partition, [&before, &now], between, &facts, &causes)),
        );
    }
    Ok(())
}

fn leave_out_ignored(topics: &mut Vec<Topic>, context: &mut Context) {
    let expectations = &context.config.expectations;
    let ignored =
        expectations.describe_ignored([].into_iter(), topics.iter().map(|topic| topic.name.as_str()));
    topics.retain(|topic| !expectations.ignores_topic(&topic.name));

    if let Some(ignored) = ignored {
        context.status(&ignored);
    }
}

/// Returns the unhealthy partitions up to a limit: those without a leader, with missing in-sync replicas, or with
/// in-sync replicas on unresponsive brokers.
fn unhealthy_partitions(
    topics: &[Topic],
    reassignments: &Reassignments,
    silent: &BTreeSet<NodeId>,
    context: &mut Context,
) -> SelectedPartitions {
    let mut named = SelectedPartitions::default();
    for topic in topics {
        let unhealthy = topic.partitions.iter().filter(|partition| {
            let replication = Replication::of(partition, reassignments.adding(&topic.name, partition.id));
            let has_silent_replica = partition.isr.iter().any(|node| silent.contains(node));
            partition.leader.is_none() || replication.is_under_replicated() || has_silent_replica
        });
        let partitions = unhealthy.map(|partition| TopicPartition::new(topic.name.as_str(), partition.id));
        let before = named.partitions.len();
        named.partitions.extend(partitions);
        if named.partitions.len() > before {
            named.topics.push(topic.clone());
        }
    }

    if named.partitions.len() > EXPLAINED_MAX {
        context.status(format!(
            "{} partitions have problems; only the first {EXPLAINED_MAX} are explained",
            named.partitions.len()
        ));
        named.partitions.truncate(EXPLAINED_MAX);
        named.topics.retain(|topic| {
            named.partitions.iter().any(|topic_partition| *topic_partition.topic == *topic.name)
        });
    }
    named
}

/// Explains a partition of which the cluster names only the leader.
fn without_replicas(name: &TopicPartition, topics: &[Topic]) -> Option<PartitionExplanation> {
    let topic = topics.iter().find(|topic| *topic.name == *name.topic)?;
    let leader = topic.partition(name.partition).filter(|partition| partition.hides_replicas())?.leader?;

    let finding = format!("broker {leader} leads it; this cluster does not list replicas");
    Some(PartitionExplanation {
        topic: topic.name.clone(),
        partition: name.partition.0,
        state: State::Healthy,
        evidence: vec![Evidence { confidence: Confidence::Certain, broker: Some(leader.0), finding }],
        replica_states: Vec::new(),
    })
}

/// Explains a partition from two observations of its replicas, taken `between` apart. Returns `None` if the second one
/// lacks the partition.
fn row(
    topic_partition: &TopicPartition,
    [before, now]: [&Replicas; 2],
    between: Duration,
    cluster: &Facts,
    causes: &[Cause],
) -> Option<PartitionExplanation> {
    let now = now.get(topic_partition)?;
    let end_before = |broker: i32| {
        let replicas = before.get(topic_partition)?;
        replicas.iter().find(|replica| replica.broker == broker)?.end_offset
    };
    let leader = now.iter().find(|replica| replica.leader).map(|leader| NodeId(leader.broker));
    let observations = |replica: &ReplicaRow| ReplicaObservations {
        now: replica.clone(),
        end_before: end_before(replica.broker),
        throttle: if replica.in_sync {
            None
        } else {
            cluster.replica_throttle(topic_partition, NodeId(replica.broker), leader)
        },
    };

    let subject = Subject::Partition(topic_partition.clone());
    let moving = cluster.under_way.get(topic_partition);
    let facts = PartitionEvidence {
        name: topic_partition.to_string(),
        replicas: now.iter().map(observations).collect(),
        between,
        min_isr: cluster
            .topics
            .iter()
            .find(|topic| *topic.name == *topic_partition.topic)
            .and_then(|topic| cluster.min_isr(topic)),
        eligible: cluster.eligible.get(topic_partition).cloned(),
        adding: moving.map(|moving| moving.adding.clone()).unwrap_or_default(),
        awaited: moving.map(|moving| moving.awaited(cluster.profile)).unwrap_or_default(),
        causes: causes_of(&subject, cluster, causes).into_iter().map(Arc::new).collect(),
        is_adding_unknown: cluster.under_way.why_missing().is_some_and(|why| *why != Missing::NotOffered),
        transactions: cluster
            .transactions
            .iter()
            .filter(|found| found.topic_partition == *topic_partition)
            .cloned()
            .collect(),
    };

    Some(PartitionExplanation {
        topic: topic_partition.topic.to_string(),
        partition: topic_partition.partition.0,
        state: facts.state(),
        evidence: facts.evidence(),
        replica_states: now.clone(),
    })
}

/// Returns the style of a state in a table.
fn style(state: State) -> TextStyle {
    match state {
        State::Healthy | State::Reassigning => TextStyle::Good,
        State::Unconfirmed | State::UnderReplicated => TextStyle::Warning,
        State::UnderMinIsr | State::Leaderless | State::Blocked => TextStyle::Bad,
    }
}

//! Measures the replicas of partitions. Each log end offset is requested twice, to tell slow replicas from stuck ones.

use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_client::cluster_view::{Partition, Topic};
use kr_health::partition::{Evidence, PartitionEvidence, ReplicaObservations, ReplicaRow, State};
use kr_health::{Cause, CauseKind, Confidence, Facts, Missing, Subject, causes_of, diagnose};
use kr_ops::cluster::unconfirmed;
use kr_ops::partition::observe::{self, Replicas};
use kr_wire::ids::NodeId;
use tokio::time::Instant;

use super::scope::Scope;
use crate::commands::prelude::*;
use crate::output::Format;
use crate::output::rows::replica;

/// Maximum number of partitions to measure, because many usually have the same cause.
const MEASURED_MAX: usize = 20;
/// Default time between two measurements.
const INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct PartitionDetails {
    topic: String,
    partition: i32,
    state: State,
    /// Causes in the cluster, then evidence for the state, the most certain first.
    evidence: Vec<Evidence>,
    /// State of each replica, in assignment order.
    replica_states: Vec<ReplicaRow>,
    /// Number of causes at the start of the evidence.
    #[serde(skip)]
    cause_count: usize,
}

impl PartitionDetails {
    fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }
}

/// Returns the evidence and the replicas as tables for an answer, which already has the causes.
pub(super) fn tables(partitions: &[PartitionDetails]) -> Vec<Table> {
    if partitions.is_empty() {
        return Vec::new();
    }
    let lines =
        partitions.iter().flat_map(|row| row.evidence[row.cause_count..].iter().map(move |line| (row, line)));
    let evidence = Table::of_items(
        &lines.collect::<Vec<_>>(),
        &[
            ("PARTITION", |(row, _)| Cell::text(row.name())),
            ("STATE", |(row, _)| Cell::text(row.state.name()).styled(style(row.state))),
            ("CONFIDENCE", |(_, line)| Cell::text(line.confidence.name())),
            ("FINDING", |(_, line)| Cell::text(&line.finding)),
        ],
    );
    let replicas: Vec<_> = partitions
        .iter()
        .flat_map(|row| row.replica_states.iter().map(|replica| (row.name(), replica)))
        .collect();
    std::iter::once(evidence).chain((!replicas.is_empty()).then(|| replica::table(replicas))).collect()
}

/// Observes the replicas of the partitions in the scope twice, unless none is behind.
pub(super) async fn measure(
    client: &Client,
    scope: &Scope<'_>,
    facts: &Facts,
    interval: Option<Duration>,
    failures: &mut Vec<Failure>,
    context: &mut Context,
) -> Vec<PartitionDetails> {
    let mut selected = select(scope, facts, context);
    if selected.is_empty() {
        return Vec::new();
    }
    if selected.len() > MEASURED_MAX {
        context.note(format!(
            "{} partitions have problems; only the first {MEASURED_MAX} are measured",
            selected.len()
        ));
        selected.sort_by_key(|(topic, _)| topic.is_internal);
        selected.truncate(MEASURED_MAX);
    }
    let partitions = Vec::from_iter(selected.iter().map(|(topic, partition)| name_of(topic, partition)));
    selected.dedup_by_key(|(topic, _)| topic.name.clone());
    let mut topics: Vec<Topic> = selected.into_iter().map(|(topic, _)| topic.clone()).collect();
    let mut silent = unconfirmed::find_unconfirmed_state(client).await.brokers;
    silent.extend(facts.unreachable.keys());

    let began = Instant::now();
    let before = observe::replicas(client, &topics, &partitions, &silent).await;
    let is_settled =
        before.values().flatten().all(|replica| replica.in_sync && replica.behind.unwrap_or(0) == 0);
    let mut later = None;
    if !is_settled {
        let interval = interval.unwrap_or(INTERVAL);
        tokio::time::sleep(interval).await;
        // The pause does not count against the timeout.
        client.options().deadline.extend(interval);

        // Leaders and ISRs may have changed between the two requests, so use the newer state.
        let names: Vec<&str> = topics.iter().map(|topic| topic.name.as_str()).collect();
        match client.describe_topics(&names).await {
            Ok(described) => {
                topics = successes(described, failures).into_iter().map(|(_, topic)| topic).collect()
            }
            Err(error) => failures.push(Failure::of("topics", &error)),
        }
        later = Some(observe::replicas(client, &topics, &partitions, &silent).await);
    }
    let between = began.elapsed();
    let observations = [&before, later.as_ref().unwrap_or(&before)];

    let causes = diagnose(facts);
    let details =
        |name| without_replicas(name, &topics).or_else(|| row(name, observations, between, facts, &causes));
    partitions.iter().filter_map(details).collect()
}

/// Returns the named partition. If the output has room for details, also returns the unhealthy ones of a topic or the cluster.
fn select<'a>(scope: &Scope<'_>, facts: &'a Facts, context: &Context) -> Vec<(&'a Topic, &'a Partition)> {
    let wants_unhealthy = context.wants_details()
        || matches!(context.view.format, Format::Json | Format::Yaml | Format::JsonPath);
    let is_selected = |(topic, partition): &(&Topic, &Partition)| {
        let is_of_interest = || wants_unhealthy && is_unhealthy(facts, topic, partition);
        match scope {
            Scope::Cluster => is_of_interest() && !context.config.expectations.ignores_topic(&topic.name),
            Scope::Objects(subjects) => subjects.iter().any(|subject| match subject {
                Subject::Partition(named) => *named.topic == *topic.name && named.partition == partition.id,
                Subject::Topic(name) => **name == *topic.name && is_of_interest(),
                _ => false,
            }),
            Scope::UnknownName(_) => false,
        }
    };
    facts.partitions().filter(is_selected).collect()
}

/// Returns true if a partition has no leader, lacks in-sync replicas, or has one on a broker that does not answer.
fn is_unhealthy(facts: &Facts, topic: &Topic, partition: &Partition) -> bool {
    let has_silent_replica = partition.isr.iter().any(|node| facts.unreachable.contains_key(node));
    partition.leader.is_none()
        || facts.replication(topic, partition).is_under_replicated()
        || has_silent_replica
}

fn name_of(topic: &Topic, partition: &Partition) -> TopicPartition {
    TopicPartition::new(topic.name.as_str(), partition.id)
}

/// Explains a partition of which the cluster names only the leader.
fn without_replicas(name: &TopicPartition, topics: &[Topic]) -> Option<PartitionDetails> {
    let topic = topics.iter().find(|topic| *topic.name == *name.topic)?;
    let leader = topic.partition(name.partition).filter(|partition| partition.hides_replicas())?.leader?;

    let finding = format!("broker {leader} leads it; this cluster does not list replicas");
    Some(PartitionDetails {
        topic: topic.name.clone(),
        partition: name.partition.0,
        state: State::Healthy,
        evidence: vec![Evidence { confidence: Confidence::Certain, broker: Some(leader.0), finding }],
        replica_states: Vec::new(),
        cause_count: 0,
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
) -> Option<PartitionDetails> {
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

    Some(PartitionDetails {
        topic: topic_partition.topic.to_string(),
        partition: topic_partition.partition.0,
        state: facts.state(),
        evidence: facts.evidence(),
        replica_states: now.clone(),
        cause_count: facts.causes.iter().filter(|cause| cause.kind != CauseKind::HangingTransaction).count(),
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

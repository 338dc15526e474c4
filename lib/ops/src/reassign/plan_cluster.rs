//! State of the cluster from which plans are made.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{ClusterNode, Listing, LogDir, TopicPartition};
use kr_client::cluster_view::Topic;
use kr_client::{Attempt, Client, Error, ErrorCode};
use kr_health::Facts;
use kr_text::shell::operand;
use kr_wire::api::ApiKey;
use kr_wire::ids::NodeId;

use super::plan::{CORDON_HINT, Move};
use super::plan::{PlanBroker, PlanCluster, PlanPartition};
use crate::cluster::disks::{online, room_bytes};
use crate::error::{Kind, OpsError};
use crate::observer::Observer;
use crate::report::Failure;

const UNKNOWN_REASSIGNMENTS: &str = "partitions with replicas out of sync may be in a reassignment: \
    their old and their new replicas both count";

/// Reads brokers, partitions with their target replicas, and sizes. If sizes or reassignments are unavailable, there is
/// only a warning.
pub async fn describe_cluster(client: &Client, observer: &mut dyn Observer) -> Result<PlanCluster, OpsError> {
    let cluster = client.describe_cluster().await?;
    let mut plan_cluster = PlanCluster::default();
    add_brokers(&mut plan_cluster, &cluster.brokers);
    let topics = client.list_topics().await?;
    plan_cluster.reassignments = client.reassignments_of(&topics).await;
    if plan_cluster.reassignments.is_unknown {
        observer.warn(UNKNOWN_REASSIGNMENTS.to_owned());
    }
    let sizes = read_log_dirs(client, &mut plan_cluster, observer).await;
    for topic in topics {
        add(&mut plan_cluster, &topic, &sizes);
    }
    Ok(plan_cluster)
}

impl From<&Facts> for PlanCluster {
    /// Converts the facts of the diagnosis, which have neither sizes nor cordons.
    fn from(facts: &Facts) -> Self {
        let mut plan_cluster = Self { reassignments: facts.reassignments(), ..Self::default() };
        add_brokers(&mut plan_cluster, &facts.brokers);
        for topic in &facts.topics {
            add(&mut plan_cluster, topic, &BTreeMap::new());
        }
        plan_cluster
    }
}

fn add_brokers(plan_cluster: &mut PlanCluster, brokers: &[ClusterNode]) {
    for broker in brokers {
        let is_usable = broker.is_in_service();
        plan_cluster
            .brokers
            .insert(broker.id, PlanBroker { rack: broker.rack.clone(), is_usable, ..PlanBroker::default() });
    }
}

/// Returns an error if one of these topics is missing in the state because this user may not describe it.
pub async fn refuse_hidden<'a>(
    client: &Client,
    plan_cluster: &PlanCluster,
    topics: impl Iterator<Item = &'a str>,
) -> Result<(), OpsError> {
    let known: BTreeSet<&str> = plan_cluster.partitions.keys().map(|name| &*name.topic).collect();
    let missing: BTreeSet<&str> = topics.filter(|topic| !known.contains(topic)).collect();
    match client.hidden_topics(&Vec::from_iter(missing)).await?.first() {
        Some(name) => Err(Error::from_response(
            ApiKey::Metadata,
            Attempt::on_topic("find", name),
            ErrorCode::TOPIC_AUTHORIZATION_FAILED,
            None,
        )
        .into()),
        None => Ok(()),
    }
}

/// Returns an error if brokers may have replicas that are missing in the state, so that a plan cannot empty them. Their
/// log directories list the replicas of all topics, even of those that this user may not describe.
pub async fn require_all_replicas(
    client: &Client,
    plan_cluster: &PlanCluster,
    brokers: &[NodeId],
) -> Result<(), OpsError> {
    let Some(hidden) = client.hidden(Listing::Topics).await else { return Ok(()) };
    let is_known = |dir: &LogDir| {
        dir.failure.is_none()
            && dir.replicas.iter().all(|replica| plan_cluster.partitions.contains_key(&replica.partition))
    };
    let described = client.describe_log_dirs(brokers, None).await;
    match described.iter().find(|(_, dirs)| !dirs.as_ref().is_ok_and(|dirs| dirs.iter().all(is_known))) {
        Some((broker, _)) => {
            Err(OpsError::new(Kind::Refused, format!("cannot plan to empty broker {broker}: {hidden}"))
                .hint("to move only some topics, name them with --topic"))
        }
        None => Ok(()),
    }
}

fn add(plan_cluster: &mut PlanCluster, topic: &Topic, sizes: &BTreeMap<TopicPartition, u64>) {
    for partition in &topic.partitions {
        let name = TopicPartition::new(topic.name.as_str(), partition.id);
        // Brokers that have replicas but are not listed are down.
        for node in &partition.replicas {
            plan_cluster.brokers.entry(*node).or_default();
        }
        let found = PlanPartition {
            replicas: plan_cluster.reassignments.target(&topic.name, partition),
            isr: partition.isr.clone(),
            bytes: sizes.get(&name).copied(),
        };
        plan_cluster.partitions.insert(name, found);
    }
}

/// Returns the size of each partition's largest replica, which is the complete one.
/// Also notes the cordons and the room of the brokers.
async fn read_log_dirs(
    client: &Client,
    plan_cluster: &mut PlanCluster,
    observer: &mut dyn Observer,
) -> BTreeMap<TopicPartition, u64> {
    let brokers: Vec<NodeId> =
        plan_cluster.brokers.iter().filter(|(_, broker)| broker.is_usable).map(|(id, _)| *id).collect();
    let mut sizes: BTreeMap<TopicPartition, u64> = BTreeMap::new();
    for (id, dirs) in client.describe_log_dirs(&brokers, None).await {
        let dirs = match dirs {
            Ok(dirs) => dirs,
            // The client reports a missing right itself.
            Err(error) if error.required_right().is_some() => continue,
            Err(error) => {
                observer.warn(format!("some sizes are unknown: {error}"));
                continue;
            }
        };
        let broker = plan_cluster.brokers.entry(id).or_default();
        broker.is_cordoned = LogDir::are_cordoned(&dirs);
        broker.room_bytes = room_bytes(&online(&dirs));

        for replica in dirs.into_iter().flat_map(|dir| dir.replicas).filter(|replica| !replica.is_future) {
            let bytes = u64::try_from(replica.bytes).unwrap_or(0);
            let known = sizes.entry(replica.partition).or_default();
            *known = bytes.max(*known);
        }
    }
    sizes
}

/// Takes the moves out of a plan that would give an offline partition empty replicas, or delete one that runs. They could
/// neither finish nor be cancelled.
pub fn without_offline(client: &Client, moves: &mut Vec<Move>) -> Vec<Failure> {
    let view = client.view();
    let must_wait = |one: &mut Move| {
        let partition =
            view.topic(&one.partition.topic).and_then(|topic| topic.partition(one.partition.partition));
        let has_survivor =
            partition.is_some_and(|at| at.leader.is_none() && at.replicas.len() > at.offline.len());
        has_survivor && one.adding().chain(one.removing()).next().is_some()
    };
    let failure = |one: Move| {
        let name = one.partition.to_string();
        let hint = format!("plan again when the partition has a leader; see `kr explain {}`", operand(&name));
        Failure::new(
            "LEADER_NOT_AVAILABLE",
            &name,
            format!("{name} is not part of the plan: it has no leader"),
        )
        .hint(hint)
    };
    moves.extract_if(.., must_wait).map(failure).collect()
}

/// Takes the moves out of a plan that a cordoned broker prevents.
pub fn without_cordoned(plan_cluster: &PlanCluster, moves: &mut Vec<Move>) -> Vec<Failure> {
    let mut failures = Vec::new();
    moves.retain(|one| {
        let Some(reason) = one.cordon(|id| plan_cluster.is_cordoned(id)) else { return true };
        let message = format!("{reason}, so it is not part of the plan");
        failures.push(
            Failure::new("INVALID_REPLICA_ASSIGNMENT", one.partition.to_string(), message).hint(CORDON_HINT),
        );
        false
    });
    failures
}

//! Compares requested replicas with the cluster: rejects impossible requests, and finds the remaining moves.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{Reassignment, TopicPartition};
use kr_wire::ids::NodeId;

use super::plan::{Move, PlanCluster, PlanRequest, RequestedReplicas, Strategy, plan};
use super::throttle;
use crate::cluster::log_dirs::check_directory;
use crate::error::{Kind, OpsError};

/// Returns an error for missing partitions and brokers before anything is changed.
pub fn check(
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    plan_cluster: &PlanCluster,
) -> Result<(), OpsError> {
    let refused = |message: String| OpsError::new(Kind::Failed, message);
    for (name, wanted) in wanted {
        if !plan_cluster.partitions.contains_key(name) {
            return Err(refused(format!("the plan moves {name}, which does not exist"))
                .hint("check the name with `kr partition list`, or create a new plan"));
        }
        let moving = plan_cluster.reassignments.under_way.get(name);
        let present = moving.map_or(&plan_cluster.partitions[name].replicas, |moving| &moving.replicas);
        for node in &wanted.replicas {
            match plan_cluster.brokers.get(node) {
                None => {
                    return Err(refused(format!(
                        "the plan puts {name} on broker {node}, which does not exist"
                    ))
                    .hint("list the brokers with `kr broker list`"));
                }
                Some(broker) if !broker.is_usable && !present.contains(node) => {
                    return Err(refused(format!("the plan puts {name} on broker {node}, which is down"))
                        .hint("start the broker, or create a plan without it"));
                }
                Some(_) => {}
            }
        }
    }
    Ok(())
}

/// Returns the remaining moves. A move that is in progress starts from its original replicas, and one that replaces
/// another reassignment from the target of that one.
pub fn remaining_moves(
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    plan_cluster: &PlanCluster,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> Vec<Move> {
    let change = |(name, wanted): (&TopicPartition, &RequestedReplicas)| {
        let now = &plan_cluster.partitions[name];
        let from = match under_way.get(name) {
            Some(moving) if moving.target() == wanted.replicas => moving.origin(),
            Some(moving) => moving.target(),
            None => now.replicas.clone(),
        };
        Move { partition: name.clone(), from, to: wanted.replicas.clone(), bytes: now.bytes }
    };
    let moves = wanted.iter().map(change);
    moves
        .filter(|change| change.from != change.to || !wanted[&change.partition].directories.is_empty())
        .collect()
}

/// Returns the replicas that the plan puts into a certain log directory: broker and path.
pub fn directories(
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
) -> impl Iterator<Item = (NodeId, &str)> {
    wanted.values().flat_map(|wanted| &wanted.directories).map(|(node, path)| (*node, path.as_str()))
}

/// Returns an error if a log directory of the plan cannot be used, or if their throttle has no effect or is denied.
pub async fn check_directories(
    client: &Client,
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    throttle: Option<u64>,
) -> Result<(), OpsError> {
    let directories: BTreeSet<(NodeId, &str)> = directories(wanted).collect();
    let mut brokers: Vec<NodeId> = directories.iter().map(|(node, _)| *node).collect();
    brokers.dedup();
    if let Some(rate) = throttle {
        if brokers.is_empty() {
            return Err(OpsError::usage(
                "--directory-throttle has no effect: the plan names no log directories",
            )
            .hint("limit the replication between brokers with --throttle"));
        }
        let mut limits = throttle::Limits::default();
        limits.add_directories(brokers.iter().copied(), rate);
        throttle::check_rights(client, &limits).await?;
    }
    let described = client.describe_log_dirs(&brokers, None).await;
    directories.into_iter().try_for_each(|(broker, path)| match described.get(&broker) {
        Some(Ok(known)) => check_directory(broker, path, known),
        // The request that moves the replica reports the error.
        _ => Ok(()),
    })
}

/// Returns the requested partitions that need no move, as moves that change nothing.
pub fn done_before<'a>(
    wanted: &'a BTreeMap<TopicPartition, RequestedReplicas>,
    moves: &'a [Move],
) -> impl Iterator<Item = Move> + 'a {
    let is_due: BTreeSet<&TopicPartition> = moves.iter().map(|change| &change.partition).collect();
    wanted.iter().filter(move |(name, _)| !is_due.contains(name)).map(|(name, wanted)| Move {
        partition: name.clone(),
        from: wanted.replicas.clone(),
        to: wanted.replicas.clone(),
        bytes: None,
    })
}

/// Returns the partitions that stay on the brokers which a plan seems to drain, such as those of a newer topic.
///
/// A plan does not state its purpose. It seems to drain a broker that it never names, and that loses most of its replicas.
pub fn left_behind<'a>(
    moves: &[Move],
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    plan_cluster: &'a PlanCluster,
) -> BTreeMap<NodeId, Vec<&'a TopicPartition>> {
    let named: BTreeSet<&NodeId> = wanted.values().flat_map(|wanted| &wanted.replicas).collect();
    let mut losses = BTreeMap::<NodeId, usize>::new();
    for broker in moves.iter().flat_map(|change| &change.from).filter(|broker| !named.contains(broker)) {
        *losses.entry(*broker).or_default() += 1;
    }

    let mut left = BTreeMap::<NodeId, Vec<_>>::new();
    for (name, partition) in plan_cluster.partitions.iter().filter(|(name, _)| !wanted.contains_key(name)) {
        for broker in partition.replicas.iter().filter(|broker| losses.contains_key(broker)) {
            left.entry(*broker).or_default().push(name);
        }
    }
    left.retain(|broker, partitions| partitions.len() < losses[broker]);
    left
}

/// Returns the moves that give topics these replication factors.
pub(crate) fn to_factors(
    topics: impl Iterator<Item = (String, usize)>,
    plan_cluster: &PlanCluster,
) -> Result<Vec<Move>, OpsError> {
    let mut by_factor = BTreeMap::<usize, BTreeSet<String>>::new();
    for (topic, factor) in topics {
        by_factor.entry(factor).or_default().insert(topic);
    }

    let mut moves = Vec::new();
    for (factor, topics) in by_factor {
        let request = PlanRequest { topics: Some(topics), ..Strategy::SetReplicationFactor(factor).into() };
        let planned = plan(plan_cluster, &request)
            .map_err(|error| OpsError::failed("cannot change the replication factor").caused_by(error))?;
        moves.extend(planned.moves);
    }
    Ok(moves)
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;
    use crate::reassign::plan::PlanPartition;

    #[test]
    fn replicas_are_left_behind_only_by_a_plan_that_nearly_drains_a_broker() {
        let name = |id| TopicPartition::new("orders", PartitionId(id));
        let on_broker_1 =
            |id| (name(id), PlanPartition { replicas: vec![NodeId(1)], isr: vec![NodeId(1)], bytes: None });
        let plan_cluster =
            PlanCluster { partitions: (0..4).map(on_broker_1).collect(), ..PlanCluster::default() };

        for (moved, left) in [(2, 0), (3, 1), (4, 0)] {
            let wanted = (0..moved).map(|id| (name(id), vec![NodeId(2)].into())).collect();
            let moves = remaining_moves(&wanted, &plan_cluster, &BTreeMap::new());
            assert_eq!(
                left_behind(&moves, &wanted, &plan_cluster).values().flatten().count(),
                left,
                "{moved}"
            );
        }
    }

    #[test]
    fn current_reassignment_keeps_its_original_replicas() {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let partition = TopicPartition::new("orders", PartitionId(0));
        let now = PlanPartition { replicas: nodes(&[3, 4]), isr: nodes(&[1, 2]), bytes: None };
        let plan_cluster =
            PlanCluster { partitions: [(partition.clone(), now)].into(), ..PlanCluster::default() };
        let moving =
            Reassignment { replicas: nodes(&[3, 4, 1, 2]), adding: nodes(&[3, 4]), removing: nodes(&[1, 2]) };
        let under_way = BTreeMap::from([(partition.clone(), moving)]);
        let from = |to: &[i32]| {
            let wanted = nodes(to).into();
            remaining_moves(&[(partition.clone(), wanted)].into(), &plan_cluster, &under_way).remove(0).from
        };
        assert_eq!(from(&[3, 4]), nodes(&[1, 2]));
        assert_eq!(from(&[3, 5]), nodes(&[3, 4]));
        assert_eq!(from(&[1, 2]), nodes(&[3, 4]));
        assert_eq!(from(&[3, 4, 1, 2]), nodes(&[3, 4]));
    }
}

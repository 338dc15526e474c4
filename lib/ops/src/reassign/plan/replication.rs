//! Plans that change the replication factor of topics.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::NodeId;

use super::load::Load;
use super::{BalanceMeasure, Move, PlanCluster, PlanError, moves};

/// Gives every partition of `topics` exactly `factor` replicas (at least 1).
///
/// Replicas are removed in this order: dead ones, those that are not in sync, those that share their rack with another
/// one, then the last one in the list. The preferred leader is removed only if no other replica is left to remove.
pub fn replication(
    plan_cluster: &PlanCluster,
    topics: &BTreeSet<String>,
    factor: usize,
    weigh: BalanceMeasure,
) -> Result<Vec<Move>, PlanError> {
    let usable = plan_cluster.receivers();
    let mut load = Load::of_cluster(plan_cluster, weigh);
    let mut wanted = BTreeMap::new();

    for (name, partition) in &plan_cluster.partitions {
        if !topics.contains(&*name.topic) {
            continue;
        }

        let mut replicas = partition.replicas.clone();
        while replicas.len() > factor.max(1) {
            let Some(index) = first_to_remove(plan_cluster, &replicas, &partition.isr) else { break };
            load.take(replicas.remove(index), partition);
        }

        while replicas.len() < factor {
            let new = plan_cluster.best(&replicas, &usable, &load).ok_or_else(|| PlanError::TooFew {
                partition: name.clone(),
                wanted: factor,
                usable: usable.len(),
            })?;
            load.add(new, partition);
            replicas.push(new);
        }
        wanted.insert(name.clone(), replicas);
    }
    Ok(moves(plan_cluster, wanted))
}

/// Returns the index of the replica that should be removed first.
fn first_to_remove(plan_cluster: &PlanCluster, replicas: &[NodeId], isr: &[NodeId]) -> Option<usize> {
    let is_dead = |node: NodeId| !plan_cluster.brokers.get(&node).is_some_and(|broker| broker.is_usable);
    let shares_rack = |node: NodeId| {
        let others = replicas.iter().filter(|other| **other != node);
        let rack = plan_cluster.rack(node);
        rack.is_some() && others.into_iter().any(|other| plan_cluster.rack(*other) == rack)
    };
    let badness = |index: usize| {
        let node = replicas[index];
        (is_dead(node), !isr.contains(&node), Reverse(index == 0), shares_rack(node), index)
    };
    (0..replicas.len()).max_by_key(|index| badness(*index))
}

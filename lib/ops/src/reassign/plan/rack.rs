//! Plans that distribute each partition over as many racks as possible.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::ids::NodeId;

use super::load::Load;
use super::{BalanceMeasure, Move, PlanCluster, moves};

/// Moves replicas that share a rack to racks that the partition does not use yet. Of two replicas on one rack, the
/// later one in the list is moved. Without configured racks, nothing moves.
pub fn racks(
    plan_cluster: &PlanCluster,
    only: Option<&BTreeSet<String>>,
    weigh: BalanceMeasure,
) -> Vec<Move> {
    let usable = plan_cluster.receivers();
    let mut load = Load::of_cluster(plan_cluster, weigh);
    let mut wanted = BTreeMap::new();
    for (name, partition) in &plan_cluster.partitions {
        if only.is_some_and(|topics| !topics.contains(&*name.topic)) {
            continue;
        }
        let mut replicas = partition.replicas.clone();
        while let Some(index) = crowded(plan_cluster, &replicas) {
            let used: BTreeSet<&str> = replicas.iter().filter_map(|node| plan_cluster.rack(*node)).collect();
            let in_new_rack =
                |node: &NodeId| plan_cluster.rack(*node).is_some_and(|rack| !used.contains(rack));
            let among: BTreeSet<NodeId> = usable.iter().copied().filter(in_new_rack).collect();
            let Some(new) = plan_cluster.best(&replicas, &among, &load) else { break };
            load.take(replicas[index], partition);
            load.add(new, partition);
            replicas[index] = new;
        }
        wanted.insert(name.clone(), replicas);
    }
    moves(plan_cluster, wanted)
}

/// Returns the index of the last replica that shares its rack with an earlier one.
fn crowded(plan_cluster: &PlanCluster, replicas: &[NodeId]) -> Option<usize> {
    (0..replicas.len()).rev().find(|index| {
        let rack = plan_cluster.rack(replicas[*index]);
        rack.is_some() && replicas[..*index].iter().any(|other| plan_cluster.rack(*other) == rack)
    })
}

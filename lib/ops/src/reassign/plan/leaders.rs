//! Plans for balancing preferred leaders. Only the order of replicas changes, no data is moved.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use super::{Move, PlanCluster, moves};

/// Balances the number of partitions for which each broker is the preferred leader.
///
/// Moves one preferred leader at a time: from the broker with the most to the replica whose broker has the fewest, as
/// long as this reduces the difference. A broker that is not usable gives up all that it can. `only` limits the changes to
/// these topics.
pub fn leaders(plan_cluster: &PlanCluster, only: Option<&BTreeSet<String>>) -> Vec<Move> {
    let mut lists: BTreeMap<TopicPartition, Vec<NodeId>> = BTreeMap::new();
    let mut leaderships: BTreeMap<NodeId, usize> =
        plan_cluster.usable().into_iter().map(|node| (node, 0)).collect();
    for (name, partition) in &plan_cluster.partitions {
        if let Some(first) = partition.replicas.first() {
            *leaderships.entry(*first).or_default() += 1;
        }
        if only.is_none_or(|topics| topics.contains(&*name.topic)) {
            lists.insert(name.clone(), partition.replicas.clone());
        }
    }

    let usable = plan_cluster.usable();
    let mut lists: Vec<(TopicPartition, Vec<NodeId>)> = lists.into_iter().collect();
    // Possible changes by the old and new leader: the position of the new one among the replicas, and the partition.
    let mut swaps: BTreeMap<(NodeId, NodeId), BTreeSet<(usize, usize)>> = BTreeMap::new();
    for (index, (_, replicas)) in lists.iter().enumerate() {
        for (pair, position) in swaps_of(replicas, &usable) {
            swaps.entry(pair).or_default().insert((position, index));
        }
    }

    loop {
        let gain = |from: NodeId, to: NodeId| {
            let count = |node| leaderships.get(&node).copied().unwrap_or(0);
            count(from).saturating_sub(count(to))
        };
        // With a difference of 1, a swap would only exchange the counts of the two brokers.
        let best = swaps
            .iter()
            .filter_map(|(&(from, to), swaps)| Some((from, to, *swaps.first()?)))
            .filter(|(from, to, _)| gain(*from, *to) >= 2 || !usable.contains(from))
            .max_by_key(|(from, to, swap)| (gain(*from, *to), Reverse(*swap)));
        let Some((from, to, (position, index))) = best else { break };

        // The swap changes which further ones this partition allows.
        let replicas = &mut lists[index].1;
        for (pair, position) in swaps_of(replicas, &usable) {
            swaps.entry(pair).or_default().remove(&(position, index));
        }
        replicas.swap(0, position);
        for (pair, position) in swaps_of(replicas, &usable) {
            swaps.entry(pair).or_default().insert((position, index));
        }

        if let Some(count) = leaderships.get_mut(&from) {
            *count = count.saturating_sub(1);
        }
        *leaderships.entry(to).or_default() += 1;
    }
    moves(plan_cluster, lists.into_iter().collect())
}

/// Returns the replicas that can become the preferred leader: the old and the new leader, and the position of the new one.
fn swaps_of(
    replicas: &[NodeId],
    usable: &BTreeSet<NodeId>,
) -> impl Iterator<Item = ((NodeId, NodeId), usize)> {
    let others = replicas.iter().enumerate().skip(1).filter(|(_, node)| usable.contains(node));
    others.map(|(index, node)| ((replicas[0], *node), index))
}

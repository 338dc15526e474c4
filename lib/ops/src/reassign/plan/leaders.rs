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
    let usable = plan_cluster.usable();
    let mut leaderships: BTreeMap<NodeId, usize> = BTreeMap::new();
    let mut wanted: Vec<(TopicPartition, Vec<NodeId>)> = Vec::new();
    for (name, partition) in &plan_cluster.partitions {
        if let Some(preferred) = partition.replicas.first() {
            *leaderships.entry(*preferred).or_default() += 1;
        }
        if only.is_none_or(|topics| topics.contains(&*name.topic)) {
            wanted.push((name.clone(), partition.replicas.clone()));
        }
    }

    let mut swaps = PossibleSwaps { usable: &usable, by_brokers: BTreeMap::new() };
    for (partition_index, (_, replicas)) in wanted.iter().enumerate() {
        swaps.add(partition_index, replicas);
    }

    while let Some(Swap { position, partition_index, from, to }) = swaps.best(&leaderships) {
        // The swap changes which further ones this partition allows.
        let (_, replicas) = &mut wanted[partition_index];
        swaps.remove(partition_index, replicas);
        replicas.swap(0, position);
        swaps.add(partition_index, replicas);

        if let Some(count) = leaderships.get_mut(&from) {
            *count = count.saturating_sub(1);
        }
        *leaderships.entry(to).or_default() += 1;
    }
    moves(plan_cluster, wanted.into_iter().collect())
}

/// Exchange of the preferred leader of a partition with another replica. Of equally useful swaps, the least one is made.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Swap {
    /// Position of the new leader among the replicas.
    position: usize,
    partition_index: usize,
    from: NodeId,
    to: NodeId,
}

/// Swaps that give a leadership to a usable broker.
struct PossibleSwaps<'a> {
    usable: &'a BTreeSet<NodeId>,
    /// Swaps by the old and the new leader.
    by_brokers: BTreeMap<(NodeId, NodeId), BTreeSet<Swap>>,
}

impl PossibleSwaps<'_> {
    fn add(&mut self, partition_index: usize, replicas: &[NodeId]) {
        for swap in swaps_of(partition_index, replicas, self.usable) {
            self.by_brokers.entry((swap.from, swap.to)).or_default().insert(swap);
        }
    }

    fn remove(&mut self, partition_index: usize, replicas: &[NodeId]) {
        for swap in swaps_of(partition_index, replicas, self.usable) {
            self.by_brokers.entry((swap.from, swap.to)).or_default().remove(&swap);
        }
    }

    /// Returns the useful swap between the brokers whose numbers of leaderships differ the most.
    fn best(&self, leaderships: &BTreeMap<NodeId, usize>) -> Option<Swap> {
        let count = |node: NodeId| leaderships.get(&node).copied().unwrap_or(0);
        let difference = |swap: &Swap| count(swap.from).saturating_sub(count(swap.to));
        // With a difference of 1, a swap would only exchange the counts of the two brokers.
        let is_useful = |swap: &Swap| difference(swap) >= 2 || !self.usable.contains(&swap.from);

        let first_of_each_pair = self.by_brokers.values().filter_map(|swaps| swaps.first().copied());
        first_of_each_pair.filter(is_useful).max_by_key(|swap| (difference(swap), Reverse(*swap)))
    }
}

/// Returns a swap for each replica of a partition that can become its preferred leader.
fn swaps_of(
    partition_index: usize,
    replicas: &[NodeId],
    usable: &BTreeSet<NodeId>,
) -> impl Iterator<Item = Swap> {
    let others = replicas.iter().enumerate().skip(1).filter(|(_, node)| usable.contains(node));
    others.map(move |(position, node)| Swap { position, partition_index, from: replicas[0], to: *node })
}

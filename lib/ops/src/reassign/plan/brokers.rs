//! Plans for brokers: remove all replicas from a broker, fill a new broker, or balance all brokers.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use super::load::Load;
use super::{BalanceMeasure, Move, PlanCluster, PlanError, PlanPartition, moves};

/// Plans to move every replica off the brokers `from`. Nothing else moves. New replicas are placed on the brokers `to`,
/// or on any usable broker if `to` is empty. `only` limits the plan to these topics.
pub fn drain(
    plan_cluster: &PlanCluster,
    from: &BTreeSet<NodeId>,
    to: &BTreeSet<NodeId>,
    only: Option<&BTreeSet<String>>,
    weigh: BalanceMeasure,
) -> Result<Vec<Move>, PlanError> {
    plan_cluster.check(from)?;
    plan_cluster.check(to)?;

    let mut receivers = plan_cluster.receivers();
    receivers.retain(|node| !from.contains(node) && (to.is_empty() || to.contains(node)));
    let mut load = Load::of_cluster(plan_cluster, weigh);
    let mut wanted = BTreeMap::new();

    for (name, partition) in heaviest_first(plan_cluster, only, &load) {
        let mut replicas = partition.replicas.clone();
        for index in 0..replicas.len() {
            let old = replicas[index];
            if !from.contains(&old) {
                continue;
            }

            // The old replica will be removed, so its rack can be used again.
            let stay: Vec<NodeId> = replicas.iter().copied().filter(|node| !from.contains(node)).collect();
            let new = plan_cluster.best(&stay, &receivers, &load).ok_or_else(|| PlanError::TooFew {
                partition: name.clone(),
                wanted: partition.replicas.len(),
                usable: receivers.union(&stay.iter().copied().collect()).count(),
            })?;
            load.take(old, partition);
            load.add(new, partition);
            replicas[index] = new;
        }
        wanted.insert(name.clone(), replicas);
    }
    Ok(moves(plan_cluster, wanted))
}

/// Plans to move replicas to the brokers `to` until each has its fair share. Replicas are taken from the brokers with
/// the highest load.
pub fn add(
    plan_cluster: &PlanCluster,
    to: &BTreeSet<NodeId>,
    only: Option<&BTreeSet<String>>,
    weigh: BalanceMeasure,
) -> Result<Vec<Move>, PlanError> {
    plan_cluster.check(to)?;
    let others: BTreeSet<NodeId> = plan_cluster.usable().difference(to).copied().collect();
    Ok(even_out(
        plan_cluster,
        &others,
        &to.iter().copied().filter(|id| !plan_cluster.brokers[id].is_cordoned).collect(),
        only,
        weigh,
    ))
}

/// Plans to move replicas from brokers with more than the average load to those with less.
pub fn rebalance(
    plan_cluster: &PlanCluster,
    only: Option<&BTreeSet<String>>,
    weigh: BalanceMeasure,
) -> Vec<Move> {
    even_out(plan_cluster, &plan_cluster.usable(), &plan_cluster.receivers(), only, weigh)
}

/// Moves replicas from the fullest of the brokers `givers` to the emptiest of `takers` as long as this reduces the
/// difference. `only` limits the moves to these topics.
fn even_out(
    plan_cluster: &PlanCluster,
    givers: &BTreeSet<NodeId>,
    takers: &BTreeSet<NodeId>,
    only: Option<&BTreeSet<String>>,
    weigh: BalanceMeasure,
) -> Vec<Move> {
    let mut load = Load::of_cluster(plan_cluster, weigh);
    let mut wanted: BTreeMap<TopicPartition, Vec<NodeId>> = heaviest_first(plan_cluster, only, &load)
        .into_iter()
        .map(|(name, partition)| (name.clone(), partition.replicas.clone()))
        .collect();
    let mut candidates = Candidates::of(plan_cluster, only, &load);
    let mean_load = mean(givers.union(takers).map(|node| load.of(*node)));

    // Each round reduces the differences, so the loop ends. A partition is moved at most once.
    loop {
        // The first pair with a suitable partition makes the move of this round.
        let next_move = uneven_pairs(givers, takers, &load, mean_load)
            .into_iter()
            .find_map(|(giver, taker)| Some((giver, taker, candidates.take(giver, taker, &load)?)));
        let Some((giver, taker, (name, partition))) = next_move else { break };

        load.take(giver, partition);
        load.add(taker, partition);
        if let Some(replicas) = wanted.get_mut(name) {
            replicas.iter_mut().filter(|node| **node == giver).for_each(|node| *node = taker);
        }
    }
    moves(plan_cluster, wanted)
}

/// Pairs each giver above the mean load, the fullest first, with each taker that is not above it, the emptiest first.
fn uneven_pairs(
    givers: &BTreeSet<NodeId>,
    takers: &BTreeSet<NodeId>,
    load: &Load,
    mean_load: u64,
) -> Vec<(NodeId, NodeId)> {
    let mut pairs = Vec::new();
    for giver in by_load(givers, load).into_iter().rev().filter(|node| load.of(*node) > mean_load) {
        for taker in by_load(takers, load).into_iter().filter(|node| load.of(*node) <= mean_load) {
            pairs.push((giver, taker));
        }
    }
    pairs
}

/// Returns the mean, or 0 without values.
fn mean(values: impl Iterator<Item = u64>) -> u64 {
    let mut sum = 0;
    let mut count = 0;
    for value in values {
        sum += value;
        count += 1;
    }
    sum / u64::max(count, 1)
}

/// Partitions that may be moved to balance brokers.
struct Candidates<'a> {
    plan_cluster: &'a PlanCluster,
    /// Partitions, the heaviest first.
    order: Vec<(&'a TopicPartition, &'a PlanPartition)>,
    /// True for each partition that is already part of the plan.
    is_moved: Vec<bool>,
    /// Positions in the order that can never move from one broker to another, so that searches need not repeat.
    skipped: BTreeMap<(NodeId, NodeId), Range<usize>>,
}

impl<'a> Candidates<'a> {
    /// Leaves out very small partitions, because their moves would hardly change the balance.
    fn of(plan_cluster: &'a PlanCluster, only: Option<&BTreeSet<String>>, load: &Load) -> Self {
        let mean_weight = mean(plan_cluster.partitions.values().map(|partition| load.weight(partition)));
        let min_weight = mean_weight / 10;

        let mut order = heaviest_first(plan_cluster, only, load);
        order.retain(|(_, partition)| load.weight(partition) >= min_weight);
        Self { plan_cluster, is_moved: vec![false; order.len()], order, skipped: BTreeMap::new() }
    }

    /// Removes and returns the heaviest partition whose move reduces the difference between two brokers.
    fn take(
        &mut self,
        giver: NodeId,
        taker: NodeId,
        load: &Load,
    ) -> Option<(&'a TopicPartition, &'a PlanPartition)> {
        let first = self.order.partition_point(|(_, partition)| !evens_out(load, giver, taker, partition));
        let skipped = self.skipped.entry((giver, taker)).or_insert(first..first);
        if !(skipped.start..=skipped.end).contains(&first) {
            *skipped = first..first;
        }
        while let Some(&(name, partition)) = self.order.get(skipped.end) {
            let is_moved = &mut self.is_moved[skipped.end];
            skipped.end += 1;
            if !*is_moved && may_move(self.plan_cluster, &partition.replicas, giver, taker) {
                *is_moved = true;
                return Some((name, partition));
            }
        }
        None
    }
}

/// Returns true if moving the partition reduces the load difference between the two brokers.
fn evens_out(load: &Load, giver: NodeId, taker: NodeId, partition: &PlanPartition) -> bool {
    load.of(giver) > load.of(taker).saturating_add(load.weight(partition))
}

/// Returns true if `taker` can replace `giver` without using fewer racks, and no cordoned broker stays.
fn may_move(plan_cluster: &PlanCluster, replicas: &[NodeId], giver: NodeId, taker: NodeId) -> bool {
    let keeps_cordoned = || replicas.iter().any(|node| *node != giver && plan_cluster.is_cordoned(*node));
    if !replicas.contains(&giver) || replicas.contains(&taker) || keeps_cordoned() {
        return false;
    }
    let racks = |replicas: &mut dyn Iterator<Item = NodeId>| -> usize {
        replicas.filter_map(|node| plan_cluster.rack(node)).collect::<BTreeSet<_>>().len()
    };
    let before = racks(&mut replicas.iter().copied());
    let after = racks(&mut replicas.iter().map(|node| if *node == giver { taker } else { *node }));
    after >= before
}

fn by_load(nodes: &BTreeSet<NodeId>, load: &Load) -> Vec<NodeId> {
    let mut nodes: Vec<NodeId> = nodes.iter().copied().collect();
    nodes.sort_by_key(|node| (load.of(*node), *node));
    nodes
}

/// Returns the partitions that may be moved, the heaviest first, because large ones are hard to place at the end.
fn heaviest_first<'a>(
    plan_cluster: &'a PlanCluster,
    only: Option<&BTreeSet<String>>,
    load: &Load,
) -> Vec<(&'a TopicPartition, &'a PlanPartition)> {
    let is_wanted = |name: &TopicPartition| only.is_none_or(|topics| topics.contains(&*name.topic));
    let mut all: Vec<_> = plan_cluster.partitions.iter().filter(|(name, _)| is_wanted(name)).collect();
    all.sort_by_key(|(name, partition)| (std::cmp::Reverse(load.weight(partition)), *name));
    all
}

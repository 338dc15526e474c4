//! Orders the replicas of each partition, after their brokers are chosen. This copies no data.
//!
//! The first replica is the preferred leader. The second is its successor, which Kafka elects when the leader fails.

use kr_placement::chains;
use kr_placement::layout::{
    BrokerLoad, CHANGE, Layout, PREFERENCE, Penalty, Placement, UNAVAILABLE, UNWANTED,
};
use kr_wire::ids::NodeId;

use super::request::Strategy;
use super::scope::{Scope, ScopedPartition};

const LEADER: usize = 0;
const SUCCESSOR: usize = 1;

/// Spreads the preferred leaders of each topic, and then the successors of each broker. `lists` has the planned
/// replicas of all partitions of the scope.
pub fn order(scope: &Scope<'_>, lists: &mut [Vec<NodeId>]) {
    spread_leaders(scope, lists);
    fill_position(scope, lists, SUCCESSOR, successor_placement);
}

/// Spreads only the preferred leaders.
pub fn spread_leaders(scope: &Scope<'_>, lists: &mut [Vec<NodeId>]) {
    fill_position(scope, lists, LEADER, leader_placement);
}

/// Chooses the replica for one position of all lists.
fn fill_position(
    scope: &Scope<'_>,
    lists: &mut [Vec<NodeId>],
    position: usize,
    placement: fn(&Scope<'_>, &ScopedPartition<'_>, &[NodeId]) -> Placement,
) {
    let mut layout = Layout::new(vec![BrokerLoad::default(); scope.broker_ids.len()]);
    for (partition, list) in scope.partitions.iter().zip(&*lists) {
        layout.push(if position < list.len() {
            placement(scope, partition, list)
        } else {
            Placement::default()
        });
    }
    chains::minimise_penalty(&mut layout);

    for (list, placement) in lists.iter_mut().zip(&layout.placements) {
        let chosen = placement.holders.first().map(|broker| scope.broker_ids[*broker]);
        if let Some(old_position) = list.iter().position(|id| Some(*id) == chosen) {
            list.swap(position, old_position);
        }
    }
}

fn leader_placement(scope: &Scope<'_>, partition: &ScopedPartition<'_>, list: &[NodeId]) -> Placement {
    let before = &partition.state.replicas;
    let candidates: Vec<NodeId> = list.iter().copied().filter(|id| scope.may_lead(before, *id)).collect();
    let leader = candidates.first().copied().unwrap_or(list[LEADER]);

    let is_in_plan = list != before;
    // A broker that is down may only be restarting, so it stays preferred unless the plan is about leaders.
    let is_leader_live = scope.is_usable(leader);
    let is_allowed = match scope.request.strategy {
        Strategy::Leaders => true,
        Strategy::Add(_) | Strategy::Rebalance => is_leader_live,
        Strategy::Drain { .. } | Strategy::SetReplicationFactor(_) | Strategy::Racks => {
            is_leader_live && is_in_plan
        }
    };
    if !is_allowed || scope.is_excluded(leader) || !may_reorder(scope, partition, list) {
        return fixed(scope, partition.topic, leader);
    }

    // Changes go to partitions that are in the plan anyway, which keeps it short.
    let lengthens_plan = if is_in_plan { 0 } else { PREFERENCE };
    let penalty = |id| if before.first() == Some(&id) { 0 } else { CHANGE + lengthens_plan };
    choice(scope, partition.topic, &candidates, penalty)
}

/// Groups partitions by their leader. A better successor alone adds no partition to the plan.
fn successor_placement(scope: &Scope<'_>, partition: &ScopedPartition<'_>, list: &[NodeId]) -> Placement {
    let group = scope.index_of(list[LEADER]);
    if list == partition.state.replicas || !may_reorder(scope, partition, list) {
        return fixed(scope, group, list[SUCCESSOR]);
    }
    choice(scope, group, &list[SUCCESSOR..], |id| if scope.is_excluded(id) { UNWANTED } else { 0 })
}

/// The order of an offline partition decides an unclean election. Kafka rejects a new list with a cordoned broker.
fn may_reorder(scope: &Scope<'_>, partition: &ScopedPartition<'_>, list: &[NodeId]) -> bool {
    partition.is_selected && partition.is_online && !list.iter().any(|id| scope.is_cordoned(*id))
}

fn fixed(scope: &Scope<'_>, group: usize, id: NodeId) -> Placement {
    let holders = vec![scope.index_of(id)];
    Placement { group, pinned: holders.clone(), holders, ..Placement::default() }
}

/// Returns the choice of one candidate, which starts with the first.
fn choice(
    scope: &Scope<'_>,
    group: usize,
    candidates: &[NodeId],
    penalty: impl Fn(NodeId) -> Penalty,
) -> Placement {
    let mut homes = Vec::with_capacity(candidates.len());
    for &id in candidates {
        let if_dead = if scope.is_usable(id) { 0 } else { UNAVAILABLE };
        homes.push((scope.index_of(id), penalty(id) + if_dead));
    }
    Placement { group, holders: vec![scope.index_of(candidates[0])], homes, ..Placement::default() }
}

//! Chooses the brokers of each partition. This is the only place that knows which moves a strategy allows.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kr_placement::layout::{
    BrokerIndex, BrokerLoad, CHANGE, Layout, PREFERENCE, Penalty, Placement, UNAVAILABLE, UNWANTED,
};
use kr_placement::{chains, disks};
use kr_wire::ids::NodeId;

use super::request::{BalanceMeasure, PlanError, Strategy};
use super::scope::{Scope, ScopedPartition};

/// Returns the best layout of the replicas that the request allows.
pub fn place(scope: &Scope<'_>) -> Result<Layout, PlanError> {
    let mut layout = Layout::new(scope.broker_ids.iter().map(|id| broker_load(scope, *id)).collect());
    for partition in &scope.partitions {
        layout.push(placement(scope, partition));
    }
    add_missing_replicas(scope, &mut layout)?;
    if matches!(scope.request.strategy, Strategy::Add(_)) {
        let_old_brokers_receive(scope, &mut layout);
    }

    optimise(scope, &mut layout);
    // No partition returns to a cordoned broker, so this ends.
    while unpin_after_cordon(scope, &mut layout) {
        optimise(scope, &mut layout);
    }
    Ok(layout)
}

fn optimise(scope: &Scope<'_>, layout: &mut Layout) {
    let is_for_racks = scope.request.strategy == Strategy::Racks;
    let copy_penalty = if is_for_racks { UNWANTED } else { CHANGE };
    match scope.request.measure {
        BalanceMeasure::Count => {
            layout.copy_penalty = copy_penalty;
            chains::minimise_penalty(layout);
            disks::break_ties(layout);
        }
        BalanceMeasure::Bytes => {
            // Uneven counts justify no copy. They only spread the copies that are needed anyway.
            layout.copy_penalty = UNWANTED;
            chains::minimise_penalty(layout);
            layout.copy_penalty = copy_penalty;
            disks::balance(layout);
        }
    }
}

/// Lets the other replicas of a partition move, once it has left its cordoned broker. Returns false if there are none.
fn unpin_after_cordon(scope: &Scope<'_>, layout: &mut Layout) -> bool {
    let is_cordoned = |broker: BrokerIndex| scope.is_cordoned(scope.broker_ids[broker]);
    let mut has_unpinned = false;
    for (partition, placement) in scope.partitions.iter().zip(&mut layout.placements) {
        if !placement.former_holders().any(is_cordoned) {
            continue;
        }

        let list = replica_list(scope, &partition.state.replicas, placement);
        let is_free = |broker: &mut BrokerIndex| may_move(scope, partition, &list, scope.broker_ids[*broker]);
        let freed: Vec<BrokerIndex> = placement.pinned.extract_if(.., is_free).collect();
        if !freed.is_empty() {
            placement.homes.retain(|(home, _)| !is_cordoned(*home));
            placement.homes.extend(freed.into_iter().map(|broker| (broker, 0)));
            has_unpinned = true;
        }
    }
    has_unpinned
}

/// Lets the other brokers get copies too, because an even result can need that. By count, they only exchange replicas.
fn let_old_brokers_receive(scope: &Scope<'_>, layout: &mut Layout) {
    if !layout.brokers.iter().any(|load| load.is_receiver) {
        return;
    }
    for (load, &id) in layout.brokers.iter_mut().zip(&scope.broker_ids) {
        // An empty broker may have been drained.
        if !load.is_receiver && load.count > 0 && load.takes_share && !scope.is_cordoned(id) {
            load.is_receiver = true;
            load.max_count = (scope.request.measure == BalanceMeasure::Count).then_some(load.count);
        }
    }
}

fn broker_load(scope: &Scope<'_>, id: NodeId) -> BrokerLoad {
    let broker = &scope.cluster.brokers[&id];
    let takes_share = broker.is_usable && !scope.request.strategy.drains(id) && !scope.is_excluded(id);
    let is_selected = scope.request.targets.is_empty() || scope.request.targets.contains(&id);
    let is_target = match &scope.request.strategy {
        Strategy::Add(new) => new.contains(&id),
        Strategy::Racks => broker.rack.is_some(),
        Strategy::Drain { .. } | Strategy::Rebalance | Strategy::SetReplicationFactor(_) => true,
        Strategy::Leaders => false,
    };

    // The first broker of a rack stands for it.
    let rack =
        scope.cluster.brokers.values().position(|other| other.rack.is_some() && other.rack == broker.rack);
    BrokerLoad {
        rack,
        takes_share,
        is_receiver: is_selected && is_target && takes_share && !broker.is_cordoned,
        room: broker.room_bytes.map(i128::from),
        ..BrokerLoad::default()
    }
}

/// Returns the replicas of a partition, without those that must go.
fn placement(scope: &Scope<'_>, partition: &ScopedPartition<'_>) -> Placement {
    let replicas = &partition.state.replicas;
    let wanted = scope.wanted_replicas(partition);
    let is_shrinking = wanted < replicas.len();
    let mut placement = Placement {
        group: partition.topic,
        may_copy: !is_shrinking,
        // Never zero, so that a plan by bytes spreads an empty cluster too.
        bytes: partition.state.bytes.unwrap_or(0).max(1).into(),
        ..Placement::default()
    };

    for (position, &id) in replicas.iter().enumerate() {
        if partition.is_selected && scope.request.strategy.drains(id) {
            continue;
        }

        let broker = scope.index_of(id);
        let preference = if position == 0 { -PREFERENCE } else { 0 };
        if is_shrinking {
            placement.homes.push((broker, preference + penalty_of_keeping(scope, partition, id)));
        } else if may_move(scope, partition, replicas, id) {
            placement.homes.push((broker, preference));
        } else {
            placement.pinned.push(broker);
        }
        if position < wanted {
            placement.holders.push(broker);
        }
    }
    placement
}

/// Returns true if a replica that could stay may move to another broker.
fn may_move(scope: &Scope<'_>, partition: &ScopedPartition<'_>, replicas: &[NodeId], id: NodeId) -> bool {
    if !partition.is_selected {
        return false;
    }
    let mut others = replicas.iter().filter(|other| **other != id);
    match scope.request.strategy {
        Strategy::Drain { .. } | Strategy::SetReplicationFactor(_) | Strategy::Leaders => false,
        Strategy::Racks => true,
        // A broker that is down may only be restarting. Kafka rejects a new list that keeps a cordoned broker.
        Strategy::Add(_) | Strategy::Rebalance => {
            partition.is_online
                && scope.is_usable(id)
                && !scope.is_excluded(id)
                && !others.any(|other| scope.is_cordoned(*other))
        }
    }
}

/// Ranks the replicas of a partition that loses some: dead ones go first, then those that are out of sync.
fn penalty_of_keeping(scope: &Scope<'_>, partition: &ScopedPartition<'_>, id: NodeId) -> Penalty {
    let mut penalty = 0;
    if !scope.is_usable(id) {
        penalty += 2 * UNAVAILABLE;
    }
    if !partition.state.isr.contains(&id) {
        penalty += UNAVAILABLE;
    }
    if scope.is_cordoned(id) {
        penalty += UNWANTED;
    }

    // If only excluded followers remained, one of them would lead.
    let replicas = &partition.state.replicas;
    let excluded_followers = replicas.iter().filter(|other| !scope.may_lead(replicas, **other));
    if !scope.may_lead(replicas, id) && excluded_followers.count() >= scope.wanted_replicas(partition) {
        penalty += 2 * UNWANTED;
    }
    penalty
}

/// Gives each partition its number of replicas. Large ones come first, while the disks still have room.
fn add_missing_replicas(scope: &Scope<'_>, layout: &mut Layout) -> Result<(), PlanError> {
    let mut missing = Vec::new();
    for (index, (partition, placement)) in scope.partitions.iter().zip(&layout.placements).enumerate() {
        for _ in placement.holders.len()..scope.wanted_replicas(partition) {
            missing.push((Reverse(placement.bytes), index));
        }
    }
    missing.sort_unstable();

    let mut blocked = Vec::new();
    for &(_, index) in &missing {
        match best_receiver(scope, layout, index) {
            Some(broker) => layout.assign(index, broker),
            None => blocked.push(index),
        }
    }
    let Some(&first) = blocked.first() else { return Ok(()) };

    let topic = |index: usize| &*scope.partitions[index].name.topic;
    let mut blocking_topics: BTreeSet<String> =
        blocked.iter().map(|index| topic(*index).to_owned()).collect();
    if missing.iter().all(|(_, index)| blocking_topics.contains(topic(*index))) {
        blocking_topics.clear();
    }
    let partition = &scope.partitions[first];
    Err(PlanError::TooFew {
        partition: partition.name.clone(),
        wanted: scope.wanted_replicas(partition),
        usable: layout.placements[first].holders.len(),
        blocking_topics,
    })
}

/// Returns the best broker for one more replica. It lacks the room only if all do.
fn best_receiver(scope: &Scope<'_>, layout: &Layout, partition: usize) -> Option<BrokerIndex> {
    let placement = &layout.placements[partition];
    let is_free = |broker: &usize| layout.brokers[*broker].is_receiver && !placement.holders.contains(broker);
    (0..layout.brokers.len()).filter(is_free).min_by_key(|&broker| {
        let is_full = !layout.brokers[broker].has_room(placement.bytes);
        // A replica that a running reassignment is about to remove still has the data.
        let is_in_sync = scope.partitions[partition].state.isr.contains(&scope.broker_ids[broker]);
        (
            is_full,
            layout.assignment_penalty(partition, broker),
            !is_in_sync,
            layout.tie_breaker(partition, broker),
        )
    })
}

/// Returns the new replica list of a partition. A new replica takes the position of the one that it replaces.
pub fn replica_list(scope: &Scope<'_>, before: &[NodeId], placement: &Placement) -> Vec<NodeId> {
    let holders = || placement.holders.iter().map(|broker| scope.broker_ids[*broker]);
    let mut added = holders().filter(|id| !before.contains(id));

    let mut list = Vec::with_capacity(placement.holders.len());
    for &id in before {
        list.extend(holders().find(|holder| *holder == id).or_else(|| added.next()));
    }
    list.extend(added);
    list
}

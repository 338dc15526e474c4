//! Identities of the partitions that a change moves, or whose moves it cancels.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{ChangeWait, Reassignment, TopicPartition};
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::evidence::{Found, Identity};
use crate::change::Change;
use crate::reassign::earlier_runs::has_same_brokers;
use crate::reassign::plan::Move;
use crate::target::Target;
use crate::topic::lookup::existing_topics;

/// Returns the replicas that the changes expect.
pub(super) fn planned(changes: &[Change], under_way: &BTreeMap<TopicPartition, Reassignment>) -> Found {
    let mut found = Found::new();
    for change in moves(changes) {
        let is_resumed = under_way.get(&change.partition).is_some_and(|moving| moving.target() == change.to);
        let identity = if is_resumed { Identity::Absent } else { Identity::Replicas(change.from.clone()) };
        found.insert(Target::Partition(change.partition.clone()), identity);
    }
    for (name, moving) in cancellations(changes) {
        found.insert(Target::Partition(name.clone()), Identity::Replicas(moving.target()));
    }
    found
}

/// Reads the present replicas for all moves and cancellations.
pub(super) async fn of_changes(client: &Client, changes: &[Change]) -> Found {
    let mut found = of_moves(client, &Vec::from_iter(moves(changes))).await;
    let names: Vec<_> = cancellations(changes).map(|(name, _)| name.clone()).collect();
    if !names.is_empty()
        && let Ok(under_way) = client.list_reassignments(Some(&names)).await
    {
        for name in names {
            let identity = under_way.get(&name).map(|moving| Identity::Replicas(moving.target()));
            found.insert(Target::Partition(name), identity.unwrap_or(Identity::Absent));
        }
    }
    found
}

/// Reads the present replicas of the partitions of moves.
pub(super) async fn of_moves(client: &Client, moves: &[&Move]) -> Found {
    if moves.is_empty() {
        return Found::new();
    }

    let mut wait = ChangeWait::in_full(client);
    loop {
        let Some(now) = destinations(client, moves).await else { return Found::new() };
        let pairs = || moves.iter().zip(&now);
        let is_outdated =
            pairs().any(|(change, now)| now.as_ref().is_some_and(|now| looks_moving(change, now)));
        if !is_outdated || !wait.pause().await {
            let identities = pairs().map(|(change, now)| {
                let identity = now.clone().filter(|now| *now != change.to).map(Identity::Replicas);
                (Target::Partition(change.partition.clone()), identity.unwrap_or(Identity::Absent))
            });
            return identities.collect_map();
        }
    }
}

/// Returns the replicas that each partition has or is moving to; `None` for one that does not exist.
async fn destinations(client: &Client, moves: &[&Move]) -> Option<Vec<Option<Vec<NodeId>>>> {
    let partitions: Vec<_> = moves.iter().map(|change| change.partition.clone()).collect();
    let under_way = client.list_reassignments(Some(&partitions)).await.ok()?;

    // The broker must know of the moves that the controller no longer lists.
    client.catch_up_to_change(&[]).await;
    let names: BTreeSet<&str> = partitions.iter().map(|name| &*name.topic).collect();
    let topics = existing_topics(client, &Vec::from_iter(names)).await.ok()?;

    let destination = |name: &TopicPartition| match under_way.get(name) {
        Some(moving) => Some(moving.target()),
        None => Some(topics.get(&*name.topic)?.partition(name.partition)?.replicas.clone()),
    };
    Some(partitions.iter().map(destination).collect())
}

/// Returns true if these are the replicas of the running move. With ZooKeeper, a broker still shows them just after its end.
fn looks_moving(change: &Move, replicas: &[NodeId]) -> bool {
    let removed: Vec<NodeId> = change.removing().collect();
    let rest = replicas.strip_prefix(change.to.as_slice());
    replicas != change.from
        && !removed.is_empty()
        && rest.is_some_and(|rest| has_same_brokers(rest, &removed))
}

fn moves(changes: &[Change]) -> impl Iterator<Item = &Move> {
    changes.iter().flat_map(Change::moves)
}

fn cancellations(changes: &[Change]) -> impl Iterator<Item = (&TopicPartition, &Reassignment)> {
    let steps = changes.iter().filter_map(|change| {
        if let Change::CancelMoves(under_way, _) = change { Some(under_way) } else { None }
    });
    steps.flatten()
}

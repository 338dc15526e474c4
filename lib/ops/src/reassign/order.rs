//! Changes the order of replicas, so that an election picks another one. No data is copied.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::Client;
use kr_client::admin::{Election, Reassignments, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_health::partition::most_complete;
use kr_wire::ids::NodeId;

use crate::partition::election::{ExpectedResult, predict_result};
use crate::partition::observe;
use crate::reassign::plan::{Exclusions, Move};
use crate::report::{Failure, Report};

/// Returns the moves that put the most complete replica of offline partitions first. An unclean election picks the first
/// one that runs, even if it is empty.
pub async fn most_complete_first(client: &Client, topics: &[Topic], offline: &[TopicPartition]) -> Vec<Move> {
    let silent = BTreeSet::new();
    let (logs, reassignments) =
        tokio::join!(observe::replicas(client, topics, offline, &silent), client.reassignments_of(topics));

    let all =
        topics.iter().flat_map(|topic| topic.partitions.iter().map(move |partition| (topic, partition)));
    let moves = all.filter_map(|(topic, partition)| {
        let name = TopicPartition::new(topic.name.as_str(), partition.id);
        let logs = logs.get(&name)?;
        let from = reassignments.target(&topic.name, partition);
        let best = most_complete(logs)?;

        // The controller rejects a list with a broker that is no longer registered.
        let is_gone = |id: i32| {
            best.fenced.is_some() && logs.iter().any(|log| log.broker == id && log.fenced.is_none())
        };
        let others = from.iter().copied().filter(|id| id.0 != best.broker && !is_gone(id.0));
        let to = [NodeId(best.broker)].into_iter().chain(others).collect();

        let is_picked =
            predict_result(Election::Unclean, partition) == ExpectedResult::Elects(Some(best.broker));
        (!is_picked).then_some(Move { partition: name, from, to, bytes: Some(0) })
    });
    moves.collect()
}

/// Returns the new order of the partitions that these brokers lead or are preferred for, each with its present leader.
/// The in-sync replica with the fewest leaderships comes first, and these brokers last. Partitions that are being reassigned
/// or have no other in-sync replica are among the failures.
pub fn demote(
    topics: &[Topic],
    reassignments: &Reassignments,
    brokers: &[NodeId],
    exclusions: &Exclusions,
) -> Report<(Move, Option<NodeId>)> {
    let all =
        || topics.iter().flat_map(|topic| topic.partitions.iter().map(move |partition| (topic, partition)));
    let mut leaderships = BTreeMap::<NodeId, usize>::new();
    for leader in all().filter_map(|(_, partition)| partition.leader) {
        *leaderships.entry(leader).or_default() += 1;
    }

    let mut report = Report::default();
    for (topic, partition) in all() {
        let preferred = partition.replicas.first();
        let is_affected = partition.leader.iter().chain(preferred).any(|id| brokers.contains(id));
        if !is_affected || exclusions.has_topic(&topic.name) {
            continue;
        }

        let name = TopicPartition::new(topic.name.as_str(), partition.id);
        let failure = |reason: &str| {
            Failure::new("NOT_DEMOTED", name.to_string(), format!("{name} keeps its leader: {reason}"))
        };
        if reassignments.of(&topic.name, partition.id).is_some() {
            report.failures.push(failure("it is being reassigned"));
            continue;
        }
        let Some(next) = next_leader(partition, brokers, exclusions, &leaderships) else {
            let reason = match next_leader(partition, brokers, &Exclusions::default(), &leaderships) {
                Some(_) => "the other in-sync replicas are on excluded brokers",
                None => "no other replica is in sync",
            };
            report.failures.push(failure(reason));
            continue;
        };

        *leaderships.entry(next).or_default() += usize::from(partition.leader != Some(next));
        // `false` sorts first, so the next leader comes first, and the demoted brokers last.
        let mut to = partition.replicas.clone();
        to.sort_by_key(|id| (*id != next, brokers.contains(id)));
        let reorder = Move { partition: name, from: partition.replicas.clone(), to, bytes: Some(0) };
        report.items.push((reorder, partition.leader));
    }
    report
}

/// Chooses among the in-sync replicas that are not on `demoted` brokers: the current leader, or else the preferred one, or
/// else the one with the fewest leaderships. An excluded broker can only remain the leader.
fn next_leader(
    partition: &Partition,
    demoted: &[NodeId],
    exclusions: &Exclusions,
    leaderships: &BTreeMap<NodeId, usize>,
) -> Option<NodeId> {
    let candidates =
        partition.isr.iter().copied().filter(|id| !demoted.contains(id) && !partition.offline.contains(id));
    let may_lead = |id: &NodeId| !exclusions.brokers.contains(id) || partition.leader == Some(*id);
    candidates.filter(may_lead).min_by_key(|id| {
        let is_leader = partition.leader == Some(*id);
        let is_preferred = partition.replicas.first() == Some(id);
        (!is_leader, !is_preferred, leaderships.get(id).copied(), *id)
    })
}

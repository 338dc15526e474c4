//! Finds brokers that are registered but serve no metadata, and the likely cause.
//!
//! A broker in ZooKeeper mode does not fetch its metadata: the controller connects to it and sends it. If that fails,
//! the broker stays registered and in the ISRs, so that the cluster looks healthy from every other side.

use std::collections::BTreeSet;

use super::detect::{in_service, list};
use super::{Facts, Node};
use crate::timeline::Phase;

/// Time that a node needs to go into service, apart from the recovery of a broker's logs.
pub(super) const START_MS: i64 = 60_000;

/// Time after which a broker that has stopped is no longer registered. `zookeeper.session.timeout.ms` is 18 seconds.
pub(super) const SESSION_MS: i64 = 30_000;

/// Returns the brokers that answer, but have no metadata. This is normal for a moment after their start.
fn without_metadata(facts: &Facts) -> BTreeSet<i32> {
    facts.nodes.iter().filter(|node| node.lacks_metadata()).filter_map(|node| node.id).collect()
}

/// Returns the brokers that still have no metadata after the time of a normal start. They serve no client.
pub(super) fn out_of_service(facts: &Facts) -> BTreeSet<i32> {
    without_metadata(facts)
        .into_iter()
        .filter(|id| has_had_time_to_start(facts, *id))
        .chain(reverted(facts))
        .collect()
}

/// Returns the brokers that run with their settings from before the migration, although KRaft has taken over.
pub(super) fn reverted(facts: &Facts) -> BTreeSet<i32> {
    // In a rollback, the controllers stop before any broker gets these settings.
    let is_taken_over =
        facts.zookeeper.as_ref().is_some_and(|zookeeper| zookeeper.is_taken_over() && !zookeeper.is_copy);
    let old = facts.nodes.iter().filter(|node| is_taken_over && node.has_old_settings());
    old.filter_map(|node| node.id).collect()
}

/// Returns the brokers that stay registered, although they have not answered for longer than a session lasts.
pub(super) fn unresponsive(facts: &Facts, phase: Option<Phase>) -> BTreeSet<i32> {
    let silent = registered_but_silent(facts, phase).into_iter();
    silent.filter(|(_, silent_ms)| *silent_ms > SESSION_MS).map(|(id, _)| id).collect()
}

/// Returns true if only further polls can tell whether a broker has just stopped, or runs without answering.
pub(super) fn is_undecided(facts: &Facts, phase: Option<Phase>) -> bool {
    registered_but_silent(facts, phase).iter().any(|(_, silent_ms)| *silent_ms <= SESSION_MS)
}

/// Returns the id of each such broker, and the duration of its silence. Brokers that start or shut down are left out.
fn registered_but_silent(facts: &Facts, phase: Option<Phase>) -> Vec<(i32, i64)> {
    // Only after the first gate is it known that the operator's machine can reach every broker.
    let has_begun = phase.is_some_and(|phase| phase != Phase::ZooKeeper);
    let is_copy = facts.zookeeper.as_ref().is_some_and(|zookeeper| zookeeper.is_copy);
    if !has_begun || is_copy {
        return Vec::new();
    }

    let mut silent = Vec::new();
    for node in facts.nodes.iter().filter(|node| !node.is_controller && !node.is_running()) {
        let silent_ms = facts.silent_ms.get(&node.address).copied().unwrap_or(0);
        silent.extend(ids_of(node, facts).into_iter().map(|id| (id, silent_ms)));
    }

    let registered = in_service(facts);
    let is_fenced =
        |id: &i32| facts.log.iter().filter_map(|log| log.brokers.get(id)).any(|one| one.is_fenced);
    silent.retain(|(id, _)| registered.contains(id) && !is_fenced(id) && has_had_time_to_start(facts, *id));
    silent
}

/// A node without an id stands for all bootstrap servers.
fn ids_of(node: &Node, facts: &Facts) -> Vec<i32> {
    match (node.id, &facts.zookeeper) {
        (Some(id), _) => vec![id],
        (None, Some(zookeeper)) => node
            .address
            .split(',')
            .filter_map(|address| zookeeper.broker_at(address))
            .map(|(id, _)| id)
            .collect(),
        (None, None) => Vec::new(),
    }
}

fn has_had_time_to_start(facts: &Facts, id: i32) -> bool {
    let in_zookeeper = facts.zookeeper.as_ref().and_then(|zookeeper| zookeeper.brokers.get(&id).copied());
    let in_log = facts.log.as_ref().and_then(|log| log.brokers.get(&id)).map(|broker| broker.since_ms);
    in_zookeeper.max(in_log).is_some_and(|since_ms| facts.now_ms - since_ms > START_MS)
}

/// Returns true if the controllers are known to have no leader.
pub(super) fn is_leaderless(facts: &Facts) -> bool {
    facts.quorum.as_ref().is_some_and(|quorum| quorum.leader.is_none() && quorum.refusal.is_none())
}

/// Names the controller that should send the metadata, and the addresses that the first of the brokers advertises.
pub(super) fn likely_cause(facts: &Facts, brokers: &BTreeSet<i32>) -> String {
    let zookeeper = facts.zookeeper.as_ref();
    let controller = match zookeeper.map(|zookeeper| zookeeper.controller()) {
        Some(None) => return "no controller is active that could send it".to_owned(),
        Some(Some(controller)) if !controller.is_kraft() => {
            format!("the controller, broker {},", controller.id)
        }
        _ if is_leaderless(facts) => return "no controller is active that could send it".to_owned(),
        _ => "the KRaft controller".to_owned(),
    };

    let cause = format!("{controller} probably cannot reach their address between brokers");
    let advertised = brokers.first().and_then(|id| Some((id, zookeeper?.endpoints.get(id)?)));
    match advertised {
        Some((id, endpoints)) => format!("{cause} (broker {id} advertises {})", list(endpoints)),
        None => cause,
    }
}

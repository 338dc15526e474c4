//! Finds brokers that are registered but serve no metadata, the likely cause, and the step that ends the outage.
//!
//! A broker in ZooKeeper mode does not fetch its metadata: the controller connects to it and sends it. If that fails,
//! the broker stays registered and in the ISRs, so that the cluster looks healthy from every other side.

use std::collections::BTreeSet;

use super::detect::{in_kraft_mode, in_service};
use super::progress_checks::NO_METADATA;
use super::trouble::START_MS;
use super::{Assessment, Facts, Goal, Node, Trouble, Urgency, list};
use crate::timeline::Phase;

/// Time after which a broker that has stopped is no longer registered. `zookeeper.session.timeout.ms` is 18 seconds.
const SESSION_MS: i64 = 30_000;

/// Returns the brokers that answer, but have no metadata. This is normal for a moment after their start.
pub(super) fn without_metadata(facts: &Facts) -> BTreeSet<i32> {
    facts.nodes.iter().filter(|node| node.lacks_metadata()).filter_map(|node| node.id).collect()
}

/// Returns the brokers that still have no metadata after the time of a normal start. They serve no client.
pub(super) fn out_of_service(facts: &Facts) -> BTreeSet<i32> {
    without_metadata(facts).into_iter().filter(|id| has_had_time_to_start(facts, *id)).collect()
}

/// Returns the brokers that stay registered, although they have not answered for longer than a session lasts.
pub(super) fn unresponsive(facts: &Facts, phase: Option<Phase>) -> BTreeSet<i32> {
    let silent = registered_but_silent(facts, phase).into_iter();
    silent.filter(|(_, silent_ms)| *silent_ms > SESSION_MS).map(|(id, _)| id).collect()
}

/// Returns true if only further polls can tell whether a broker has just stopped, or runs without answering.
pub fn is_silence_undecided(facts: &Facts, assessment: &Assessment) -> bool {
    registered_but_silent(facts, assessment.phase).iter().any(|(_, silent_ms)| *silent_ms <= SESSION_MS)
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

/// Returns the step that brings brokers without metadata back into service, if the scripts have one.
pub(super) fn way_out(facts: &Facts, phase: Option<Phase>) -> Option<Goal> {
    if out_of_service(facts).is_empty() {
        return None;
    }
    match phase? {
        Phase::Hybrid => Some(Goal::DualWrite),
        Phase::Copy => Some(Goal::Handover),
        _ => None,
    }
}

/// Reports the brokers that answer without metadata.
pub(super) fn no_metadata(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let out = out_of_service(facts);
    if out.is_empty() {
        let starting = list(facts.nodes.iter().filter(|node| node.lacks_metadata()).map(Node::name));
        let what = format!("brokers {starting} have received no metadata yet");
        let remedy = "restart no other broker; this is normal for some seconds after a start";
        return (!starting.is_empty()).then(|| Trouble::new(Urgency::Notice, NO_METADATA.id, what, remedy));
    }

    let what = format!(
        "brokers {} are registered, but serve no metadata, so their clients can neither read nor write; {}",
        list(&out),
        likely_cause(facts, &out)
    );
    let remedy = match way_out(facts, assessment.phase) {
        Some(Goal::DualWrite) if in_kraft_mode(facts).is_empty() => {
            "restart them in KRaft mode, in which they fetch the metadata themselves: `plan.sh dual-write`; or roll back \
            with `rollback.sh 2`, then 3"
        }
        Some(Goal::DualWrite) => {
            "restart them in KRaft mode, in which they fetch the metadata themselves: `plan.sh dual-write`"
        }
        Some(_) => "roll back with `rollback.sh 2`, then 3",
        None => NO_METADATA.fix,
    };
    Some(Trouble::new(Urgency::Alarm, NO_METADATA.id, what, remedy))
}

/// Names the controller that should send the metadata, and the addresses that the first of the brokers advertises.
fn likely_cause(facts: &Facts, brokers: &BTreeSet<i32>) -> String {
    let zookeeper = facts.zookeeper.as_ref();
    let controller = match zookeeper.map(|zookeeper| zookeeper.controller()) {
        Some(None) => return "no controller is active that could send it".to_owned(),
        Some(Some(controller)) if !controller.is_kraft() => {
            format!("the controller, broker {},", controller.id)
        }
        _ if facts
            .quorum
            .as_ref()
            .is_some_and(|quorum| quorum.leader.is_none() && quorum.refusal.is_none()) =>
        {
            return "no controller is active that could send it".to_owned();
        }
        _ => "the KRaft controller".to_owned(),
    };

    let cause = format!("{controller} probably cannot reach their address between brokers");
    let advertised = brokers.first().and_then(|id| Some((id, zookeeper?.endpoints.get(id)?)));
    match advertised {
        Some((id, endpoints)) => format!("{cause} (broker {id} advertises {})", list(endpoints)),
        None => cause,
    }
}

/// Reports the brokers that keep their registration without answering.
pub(super) fn no_answer(facts: &Facts, assessment: &Assessment) -> Option<Trouble> {
    let silent = unresponsive(facts, assessment.phase);
    let what = format!(
        "brokers {} stay registered, but have answered no request for metadata for more than {} s",
        list(&silent),
        SESSION_MS / 1000
    );
    let remedy = "check that this machine reaches their advertised addresses; if it does, stop them and run the last step \
        again, or roll back with WITHOUT=broker-ID";
    (!silent.is_empty()).then(|| Trouble::new(Urgency::Alarm, NO_METADATA.id, what, remedy))
}

//! Causes that a picture shows above its panes: the timers that are running out, and the votes of an election. Pure.
//!
//! The timers of nodes are their own. One that healthy peers keep resetting is left out.

use std::time::Duration;

use kr_devcluster::NodeView;
use kr_monitor::lab::scenario::{Cue, Gauge};
use kr_wire::ids::NodeId;

use crate::cast::{BROKERS, CONSUMERS, VOTERS, node_name};
use crate::feeds::SESSION_TIMEOUT;
use crate::observed::Observed;

/// Default of `controller.quorum.fetch.timeout.ms`. No election timer is longer.
const FETCH_TIMEOUT: Duration = Duration::from_secs(2);
/// Time without fetches of a majority after which the active controller resigns.
const RESIGNS_AFTER: Duration = Duration::from_secs(3);
/// Default of `broker.session.timeout.ms`.
const BROKER_SESSION: Duration = Duration::from_secs(9);

/// Returns the cues, the most important first.
pub(crate) fn cues(seen: &Observed) -> Vec<Cue> {
    let has_working_controller = seen.active_controller().is_some_and(|(id, _)| seen.fault_of(id).is_none());
    let is_shown = |id: &NodeId| match seen.node(*id) {
        Some(node) => !has_working_controller || (seen.fault_of(*id).is_some() && !follows(node)),
        None => false,
    };

    let voters = VOTERS.into_iter().filter(is_shown).filter_map(|id| voter_timer(seen, id));
    let brokers = BROKERS.into_iter().filter_map(|id| session_timer(seen, id));
    voters.chain(election(seen)).chain(brokers).chain(consumer_timer(seen)).collect()
}

fn follows(node: &NodeView) -> bool {
    node.quorum.as_deref() == Some("follower")
}

fn timer(subject: String, text: String, left: Duration, length: Duration) -> Cue {
    Cue { subject, text, gauge: Some(Gauge::Timer { left, length }) }
}

fn voter_timer(seen: &Observed, id: NodeId) -> Option<Cue> {
    let node = seen.node(id)?;
    let epoch = node.epoch?;
    let (text, length) = match node.quorum.as_deref()? {
        "leader" if !node.is_running() => {
            (format!("active in epoch {epoch}; frozen, time left"), RESIGNS_AFTER)
        }
        "leader" => (format!("active in epoch {epoch}; resigns in"), RESIGNS_AFTER),
        "follower" => ("hears nothing; asks for votes in".to_owned(), FETCH_TIMEOUT),
        "resigned" | "unattached" => ("has no leader; asks for votes in".to_owned(), FETCH_TIMEOUT),
        _ => ("lacks votes; asks again in".to_owned(), FETCH_TIMEOUT),
    };
    Some(timer(node_name(id), text, node.time_left.quorum?, length))
}

/// Returns the votes of the latest election in this step, and the epochs before it that nobody has won.
fn election(seen: &Observed) -> Vec<Cue> {
    let [.., previous, term] = &seen.history.controllers[..] else { return Vec::new() };
    if term.offset < seen.step_began_at {
        return Vec::new();
    }

    let votes = VOTERS.map(|id| (id, term.supporters.contains(&id))).into();
    let text = format!("active in epoch {}; votes", term.epoch);
    let won = Cue { subject: node_name(term.node), text, gauge: Some(Gauge::Votes(votes)) };

    let skipped = match (previous.epoch.0 + 1, term.epoch.0 - 1) {
        (first, last) if first > last => return vec![won],
        (first, last) if first == last => format!("epoch {first}"),
        (first, last) => format!("epochs {first}-{last}"),
    };
    vec![
        won,
        Cue { subject: skipped, text: "no candidate got a majority of the votes".to_owned(), gauge: None },
    ]
}

/// Returns the session of a failed broker at the active controller.
fn session_timer(seen: &Observed, id: NodeId) -> Option<Cue> {
    let fault = seen.fault_of(id)?;
    seen.history.image.broker(id).filter(|broker| !broker.fenced)?;
    let (controller, _) = seen.active_controller()?;

    // One scenario has sessions of hours, which never end.
    let left =
        *seen.node(controller)?.time_left.sessions.get(&id.0).filter(|left| **left <= BROKER_SESSION)?;
    Some(timer(node_name(id), format!("{fault}: no heartbeats; is fenced in"), left, BROKER_SESSION))
}

/// Returns the session of a dead consumer. Its last heartbeat came before its death, so the time is an upper bound.
fn consumer_timer(seen: &Observed) -> Option<Cue> {
    let (index, died) = seen.consumers.iter().find_map(|(index, consumer)| Some((*index, consumer.died?)))?;
    let is_replaced =
        seen.consumers.values().any(|consumer| consumer.died.is_none() && consumer.reads_first_partition());
    let left =
        SESSION_TIMEOUT.checked_sub(seen.looked.saturating_duration_since(died)).filter(|_| !is_replaced)?;

    let text = "dead: no heartbeats; is removed within".to_owned();
    Some(timer(format!("consumer {}", CONSUMERS[index]), text, left, SESSION_TIMEOUT))
}

//! Recent events and connection attempts that the diagnosis depends on.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_health::{BrokerStep, History, PastEvent};
use kr_wire::ids::NodeId;

use super::ClusterState;
use super::quorum::{is_new_leader, leader_now};
use crate::event::{Change, Event};
use crate::snapshot::{ObservedValue, Reachability, Source};

impl ClusterState {
    /// Adds the newest event to the summary.
    pub(super) fn summarize_event(&mut self, event: &Event) {
        let leader = event.change.topic_partition().and_then(|partition| self.partition(partition)?.leader);
        self.event_summary.add(event, leader);
    }
}

/// Returns the recent events.
pub(super) fn of(cluster: &ClusterState) -> History {
    let mut events = controller_changes(cluster);
    events.extend(cluster.event_summary.events(cluster.now));
    events.extend(cluster.brokers().iter().flat_map(|broker| broker_events(cluster, broker.id)));
    for event in unclean_elections(cluster) {
        let Some(partition) = event.change.topic_partition() else { continue };
        let is_deleted = cluster.topics_as_of.is_some() && cluster.partition(partition).is_none();
        if !is_deleted {
            events.push((
                cluster.now.since(event.when.latest()),
                PastEvent::UncleanElection(partition.clone()),
            ));
        }
    }

    // Before the start of the screen, only the leader is known.
    let is_controller_new = cluster.is_before_start()
        || cluster.known_quorum().is_some_and(|quorum| is_new_leader(cluster, leader_now(cluster, quorum)));
    History { is_controller_new, ..History::from_events(events) }
}

/// Returns the changes of a broker's registration with their ages, oldest first.
fn broker_events(cluster: &ClusterState, broker: NodeId) -> Vec<(Duration, PastEvent)> {
    let mut events = Vec::new();
    for event in cluster.registration_events(broker) {
        let step = match event.change {
            Change::Shutdown(_) => BrokerStep::ShuttingDown,
            Change::Fence(_) => BrokerStep::Fenced,
            Change::Unfence(_) => BrokerStep::Unfenced,
            _ => continue,
        };
        events.push((cluster.now.since(event.when.latest()), PastEvent::Broker(broker, step)));
    }
    events.reverse();
    events
}

/// Returns one change for each controller. A replaced one can answer again for a moment, and an election can fail.
fn controller_changes(cluster: &ClusterState) -> Vec<(Duration, PastEvent)> {
    let mut epochs = BTreeSet::new();
    let led = cluster.terms.iter().rev().filter(|term| term.leader.is_some());
    // ZooKeeper's controllers say nothing about the quorum, and a migration replaces them with each round of restarts.
    let is_zookeeper_only = cluster.known_quorum().is_none() && !cluster.is_migrating();
    let led = led.filter(|term| term.epoch.is_some() || (is_zookeeper_only && !term.has_unknown_start()));
    // The oldest known controller is not a change.
    let changes = led.filter(|term| term.epoch.is_none_or(|epoch| epochs.insert(epoch))).skip(1);
    changes.map(|term| (cluster.now.since(term.since.latest()), PastEvent::ControllerChange)).collect()
}

/// Returns the recent unclean elections, newest first.
pub fn unclean_elections(cluster: &ClusterState) -> impl Iterator<Item = &Event> {
    let events = cluster.event_index.unclean().filter_map(|number| cluster.event(number));
    events
        .map(|event| &**event)
        .take_while(|event| cluster.now.since(event.when.latest()) < History::UNCLEAN_FOR)
}

/// Returns the last connection attempt to a broker that is out of service. An answer from before its failure does not
/// count.
pub fn last_attempt(cluster: &ClusterState, id: NodeId) -> Option<&ObservedValue<Reachability>> {
    let seen = cluster.reach.get(&id)?;
    let has_failed_since = cluster.is_silent(id) && cluster.pulses[&id].as_of > seen.as_of;
    let is_overtaken = seen.source != Source::Probe || has_failed_since;
    (!(is_overtaken && matches!(seen.value, Reachability::Answers(_)))).then_some(seen)
}

/// Returns the event by which the broker was fenced, if it has not been unfenced since.
pub fn fence_of(cluster: &ClusterState, id: NodeId) -> Option<&Event> {
    let is_wanted = |event: &&Event| matches!(event.change, Change::Fence(_) | Change::Unfence(_));
    cluster.registration_events(id).find(is_wanted).filter(|last| matches!(last.change, Change::Fence(_)))
}

/// Returns true if a broker is fenced after a controlled shutdown.
pub(super) fn is_shut_down(cluster: &ClusterState, id: NodeId) -> bool {
    History::from_events(broker_events(cluster, id)).is_shut_down(id)
}

/// Returns the controlled shutdown that preceded a fence, in which the broker handed over its leaderships. Only the
/// metadata log contains it.
pub fn shutdown_before<'a>(cluster: &'a ClusterState, fence: &Event) -> Option<&'a Event> {
    let Change::Fence(fenced) = &fence.change else { return None };
    let before = cluster.registration_events(fenced.broker).skip_while(|event| *event != fence).nth(1)?;
    matches!(&before.change, Change::Shutdown(shut) if shut.epoch == fenced.epoch).then_some(before)
}

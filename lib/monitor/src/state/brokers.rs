//! Gathers the observations about a broker, from which [`kr_health`] derives its state.

use std::time::Duration;

use kr_health::Cause;
use kr_health::nodes::Process;
use kr_health::{BrokerEvidence, BrokerState, CauseKind, is_leader_lost};
use kr_wire::ids::NodeId;

use super::history::{fence_of, is_shut_down, last_attempt};
use super::{ClusterState, quorum};
use crate::snapshot::UnknownReason;

impl ClusterState {
    /// Returns the state of a broker.
    pub fn broker_state(&self, id: NodeId) -> BrokerState {
        let listed_as_fenced = self.broker(id).map(|broker| broker.is_fenced);
        BrokerState::from_evidence(BrokerEvidence {
            is_list_known: self.cluster.is_some(),
            // The metadata log can arrive before the list of brokers.
            is_fenced: listed_as_fenced.or_else(|| fence_of(self, id).map(|_| true)),
            is_shut_down: is_shut_down(self, id),
            silence: (self.is_silent(id) || self.is_misrouted(id)).then(String::new),
            store: self.profile().store,
        })
    }

    /// Returns the mean of the recent response times of a broker that answers.
    pub fn response_time(&self, id: NodeId) -> Option<Duration> {
        self.watched.nodes.as_ref()?.value.0.response_times.mean(id).filter(|_| !self.is_silent(id))
    }

    /// Returns true if the diagnosis has evidence that the quorum cannot commit.
    pub fn has_lost_majority(&self) -> bool {
        self.alarms().iter().any(|cause| cause.kind == CauseKind::QuorumLost)
    }

    /// Returns true if a broker stays far slower than its peers.
    pub fn is_slow(&self, id: NodeId) -> bool {
        let Some(seen) = self.watched.nodes.as_ref().filter(|_| self.response_time(id).is_some()) else {
            return false;
        };
        let is_named = |cause: &Cause| cause.kind == CauseKind::SlowBroker && cause.scope.nodes.contains(&id);
        self.alarms().iter().any(is_named)
            && seen.value.0.response_times.slow().iter().any(|slow| slow.id == id)
    }

    /// Returns true if the process of a broker has ended.
    pub fn is_broker_down(&self, id: NodeId) -> bool {
        let state = self.broker_state(id);
        if state == BrokerState::Up {
            return false;
        }

        let is_lost_voter =
            self.known_quorum().is_some_and(|known| quorum::fault_tolerance(self, known).lost.contains(&id));
        state.is_down(self.process(id).as_ref(), is_lost_voter || self.has_no_controller())
    }

    /// Returns true if the diagnosis has found a broker to be frozen.
    pub fn is_broker_frozen(&self, id: NodeId) -> bool {
        let mut causes = self.causes().iter();
        causes.any(|cause| cause.kind == CauseKind::BrokerFrozen && cause.scope.nodes.contains(&id))
    }

    /// Returns the result of the latest connection attempt to a broker.
    fn process(&self, id: NodeId) -> Option<Process> {
        let requested = last_attempt(self, id).map(|seen| (seen.as_of, seen.value.process()));
        let polled = self
            .watched
            .nodes
            .as_ref()
            .and_then(|seen| Some((seen.as_of, seen.value.0.processes.get(&id)?.clone())));
        requested.into_iter().chain(polled).max_by_key(|(as_of, _)| *as_of).map(|(_, process)| process)
    }

    /// Returns true if the partitions that the metadata lists with this leader are offline.
    pub(super) fn is_leader_lost(&self, id: NodeId) -> bool {
        // If no broker answers, the fault may be on this machine.
        self.lost_since().is_none() && is_leader_lost(self.has_no_controller(), || self.broker_state(id))
    }

    /// Returns false if the metadata may wrongly list a broker as a leader or as in sync.
    pub fn are_roles_known(&self, id: NodeId) -> bool {
        self.lost_since().is_none() && !self.is_leader_lost(id)
    }

    /// Returns the brokers that do not respond although they are not fenced.
    pub fn silent_brokers(&self) -> impl Iterator<Item = NodeId> {
        let in_service = self.brokers().iter().filter(|broker| !broker.is_fenced);
        in_service.map(|broker| broker.id).filter(|id| self.is_silent(*id))
    }

    /// Returns true if the broker did not respond to the last request.
    pub fn is_silent(&self, id: NodeId) -> bool {
        self.pulses
            .get(&id)
            .is_some_and(|pulse| matches!(pulse.value.round_trip, Err(UnknownReason::Unreachable(_))))
    }

    /// Returns the number of partitions whose leaders do not respond although their brokers are not fenced.
    pub fn led_by_silent(&self) -> i64 {
        self.silent_brokers().filter_map(|id| self.loads.get(&id)).map(|load| load.leads).sum()
    }
}

//! Handling of requests from other nodes, with one file per API, and the checks that they share.

mod begin_quorum_epoch;
mod end_quorum_epoch;
mod fetch;
mod fetch_snapshot;
mod vote;
mod voter_change;

use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::raft::Raft;
use crate::rpc::{Endpoint, Head, Refusal, ReplicaKey};
use crate::state::State;

/// Maximum difference between the epoch of a request and the current epoch. No replica misses that many elections.
/// Without the limit, a single wrong request could use up all epochs.
const MAX_EPOCH_JUMP: i32 = 1 << 20;

impl Raft {
    /// Builds the part that all responses have in common.
    pub(crate) fn head(&self, error: Option<Refusal>) -> Head {
        let election = self.state.election(self.own_key());
        let endpoints = election.leader.map_or(&[][..], |leader| self.endpoints(leader)).to_vec();
        Head { error, leader: election.leader, epoch: election.epoch, endpoints }
    }

    /// Checks the cluster id, if the request has one.
    fn check_cluster(&self, cluster_id: Option<&str>) -> Result<(), Refusal> {
        match cluster_id {
            Some(id) if *id != *self.config.cluster_id => Err(Refusal::InconsistentClusterId),
            _ => Ok(()),
        }
    }

    /// Checks the epoch and the sender of Vote, BeginQuorumEpoch and EndQuorumEpoch requests.
    fn check_voter_request(&self, epoch: LeaderEpoch, sender: NodeId) -> Result<(), Refusal> {
        let known = self.state.epoch();
        if epoch < known {
            Err(Refusal::FencedLeaderEpoch)
        } else if sender.0 < 0 || epoch.0.saturating_sub(known.0) > MAX_EPOCH_JUMP {
            Err(Refusal::InvalidRequest)
        } else {
            Ok(())
        }
    }

    /// Checks that this replica leads the epoch of a request.
    fn check_leader_request(&self, epoch: LeaderEpoch) -> Result<(), Refusal> {
        if epoch < self.state.epoch() {
            Err(Refusal::FencedLeaderEpoch)
        } else if epoch > self.state.epoch() {
            Err(Refusal::UnknownLeaderEpoch)
        } else if !matches!(self.state, State::Leader(_)) {
            Err(if self.stopping.is_some() {
                Refusal::BrokerNotAvailable
            } else {
                Refusal::NotLeaderOrFollower
            })
        } else {
            Ok(())
        }
    }

    /// Checks that a request was meant for this replica.
    fn check_addressee(&self, voter: Option<ReplicaKey>) -> Result<(), Refusal> {
        match voter {
            Some(key) if !key.matches(self.own_key()) => Err(Refusal::InvalidVoterKey),
            _ => Ok(()),
        }
    }

    /// Returns true if the leader named by a message does not contradict the known one (Kafka: `hasConsistentLeader`).
    pub(crate) fn is_consistent_leader(&self, leader: Option<NodeId>, epoch: LeaderEpoch) -> bool {
        let Some(leader) = leader else { return true };
        let known =
            if epoch == self.state.epoch() { self.state.election(self.own_key()).leader } else { None };
        if leader == self.config.node_id {
            // No other node can know that this replica leads an epoch if the replica itself does not know it.
            epoch < self.state.epoch() || known == Some(leader)
        } else {
            known.is_none_or(|known| known == leader)
        }
    }

    /// Adopts the epoch and the leader of a message (Kafka: `KafkaRaftClient.maybeTransition`).
    ///
    /// The caller has checked that the message is consistent and not from an older epoch.
    pub(crate) fn follow_message(
        &mut self,
        leader: Option<NodeId>,
        epoch: LeaderEpoch,
        offered: Vec<Endpoint>,
    ) {
        let own = self.config.node_id;
        let reachable = leader.filter(|leader| *leader != own).and_then(|leader| {
            let known = self.endpoints(leader);
            let endpoints = if offered.is_empty() { known.to_vec() } else { offered };
            (!endpoints.is_empty()).then_some((leader, endpoints))
        });
        let is_higher = epoch > self.state.epoch();
        match (reachable, &mut self.state) {
            (Some((leader, endpoints)), _) if is_higher => self.become_follower(epoch, leader, endpoints),
            (None, _) if is_higher => self.become_unattached(epoch, leader),
            (Some((leader, endpoints)), State::Unattached(_) | State::Candidate(_)) => {
                self.become_follower(epoch, leader, endpoints);
            }
            (Some((leader, endpoints)), State::Prospective(state)) if state.leader.is_none() => {
                self.become_follower(epoch, leader, endpoints);
            }
            (Some((_, endpoints)), State::Follower(state)) if endpoints.len() > state.endpoints.len() => {
                state.endpoints = endpoints;
            }
            _ => {}
        }
    }
}

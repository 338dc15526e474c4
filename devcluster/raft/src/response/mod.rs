//! Handling of the responses from other nodes, with one file per API, and the part that they share.

mod fetch;
mod fetch_snapshot;
mod quorum_epoch;
mod vote;

use crate::calls::PendingRequest;
use crate::event::{CallError, CallId};
use crate::output::Peer;
use crate::raft::Raft;
use crate::rpc::{Head, Refusal, Response};
use crate::state::State;

/// Remaining work after the common part of a response was processed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Rest {
    /// Process the body, which may still contain an error.
    Read,
    /// Nothing. The peer gets its next request after a backoff.
    Nothing,
}

impl Raft {
    /// Handles the response to a pending request.
    pub(crate) fn on_answer(
        &mut self,
        call: CallId,
        peer: Peer,
        pending: PendingRequest,
        response: Response,
    ) {
        let generation = self.calls.generation();
        let is_useful = match self.read_head(peer, response.head()) {
            Rest::Nothing => false,
            Rest::Read => match (pending, response) {
                (PendingRequest::Vote { pre_vote }, Response::Vote(response)) => {
                    self.on_vote_response(peer, pre_vote, &response)
                }
                (PendingRequest::BeginQuorumEpoch, Response::BeginQuorumEpoch(head)) => {
                    self.on_begin_quorum_epoch_response(peer, &head)
                }
                (PendingRequest::EndQuorumEpoch, Response::EndQuorumEpoch(head)) => {
                    self.on_end_quorum_epoch_response(peer, &head)
                }
                (PendingRequest::Fetch { offset, last_epoch }, Response::Fetch(response)) => {
                    self.on_fetch_response(call, (offset, last_epoch), &response)
                }
                (PendingRequest::FetchSnapshot { snapshot }, Response::FetchSnapshot(response)) => {
                    self.on_fetch_snapshot_response(call, snapshot, &response)
                }
                _ => false,
            },
        };
        // The state has changed, and with it all backoffs were reset.
        if generation != self.calls.generation() {
            return;
        }
        if is_useful {
            self.calls.succeeded(peer);
        } else {
            self.pause(peer);
        }
    }

    /// Handles a request that ended without a response.
    pub(crate) fn on_call_failed(&mut self, peer: Peer, pending: PendingRequest, error: CallError) {
        if error == CallError::UnsupportedVersion
            && pending == (PendingRequest::Vote { pre_vote: true })
            && let State::Prospective(_) = self.state
        {
            // The peer does not support pre-votes (KIP-996), so it can only take part in a real election.
            return self.become_candidate();
        }
        self.pause(peer);
        if let Peer::Node(node) = peer
            && error == CallError::Disconnected
        {
            self.on_peer_lost(node);
        }
    }

    /// Adopts the epoch and the leader of the response (Kafka: `maybeHandleCommonResponse`).
    fn read_head(&mut self, peer: Peer, head: &Head) -> Rest {
        let (epoch, own_epoch) = (head.epoch, self.state.epoch());
        if head.error == Some(Refusal::InvalidRequest) {
            self.fail(format!("a peer rejected a request of epoch {own_epoch} as invalid"));
            return Rest::Nothing;
        }
        // Responses with such an error contain no leader and no epoch.
        if head.error.is_some_and(Refusal::is_top_level)
            || epoch < own_epoch
            || head.error == Some(Refusal::UnknownLeaderEpoch)
        {
            return Rest::Nothing;
        }
        if !self.is_consistent_leader(head.leader, epoch) {
            let leader = head.leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string());
            self.fail(format!("a peer reported an inconsistent leader of epoch {epoch}: {leader}"));
            return Rest::Nothing;
        }
        self.follow_message(head.leader, epoch, head.endpoints.clone());
        match head.error {
            Some(Refusal::NotLeaderOrFollower) => self.suspect_resigned_leader(peer),
            Some(Refusal::FencedLeaderEpoch | Refusal::BrokerNotAvailable | Refusal::InvalidVoterKey) => {}
            _ if epoch > own_epoch && head.error.is_some() => {}
            _ => return Rest::Read,
        }
        Rest::Nothing
    }

    /// Treats a leader that responds NOT_LEADER_OR_FOLLOWER like a lost connection, because it has resigned or
    /// restarted.
    fn suspect_resigned_leader(&mut self, peer: Peer) {
        if let State::Follower(follower) = &self.state
            && peer == Peer::Node(follower.leader)
        {
            let leader = follower.leader;
            self.on_peer_lost(leader);
        }
    }
}

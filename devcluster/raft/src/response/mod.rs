//! Handling of the responses from other nodes, with one file per API, and the part that they share.

mod fetch;
mod fetch_snapshot;
mod quorum_epoch;
mod vote;

use kr_wire::ids::NodeId;

use crate::calls::PendingRequest;
use crate::event::{CallError, CallId};
use crate::raft::Raft;
use crate::rpc::{Head, Refusal, Response};
use crate::state::State;

/// Treatment of the body of a response after its common part was processed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Body {
    /// The body is processed. It may still contain an error.
    Process,
    /// The body is ignored. The peer gets its next request after a backoff.
    Ignore,
}

impl Raft {
    /// Handles the response to a pending request. If it is of no use, the next request to the peer waits for a backoff.
    pub(crate) fn on_answer(
        &mut self,
        call: CallId,
        peer: NodeId,
        pending: PendingRequest,
        response: Response,
    ) {
        let generation = self.calls.generation();
        let is_useful = match self.read_head(peer, response.head()) {
            Body::Ignore => false,
            Body::Process => match (pending, response) {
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
                // A rejected update is repeated later, and must not delay the next fetch.
                (PendingRequest::UpdateVoter, Response::UpdateVoter(_)) => true,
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
    pub(crate) fn on_call_failed(&mut self, peer: NodeId, pending: PendingRequest, error: CallError) {
        if error == CallError::UnsupportedVersion
            && pending == (PendingRequest::Vote { pre_vote: true })
            && let State::Prospective(_) = self.state
        {
            // The peer does not support pre-votes (KIP-996), so it can only take part in a real election.
            return self.become_candidate();
        }
        self.pause(peer);
        if error == CallError::Disconnected {
            self.on_peer_lost(peer);
        }
    }

    /// Adopts the epoch and the leader of the response (Kafka: `maybeHandleCommonResponse`). Returns whether its body must
    /// still be processed. An invalid request or an inconsistent leader is fatal.
    fn read_head(&mut self, peer: NodeId, head: &Head) -> Body {
        let epoch = head.epoch;
        let own_epoch = self.state.epoch();
        if head.error == Some(Refusal::InvalidRequest) {
            self.fail(format!("a peer rejected a request of epoch {own_epoch} as invalid"));
            return Body::Ignore;
        }

        // Responses with a top-level error contain no leader and no epoch.
        let lacks_epoch = head.error.is_some_and(Refusal::is_top_level);
        let is_peer_behind = epoch < own_epoch || head.error == Some(Refusal::UnknownLeaderEpoch);
        if lacks_epoch || is_peer_behind {
            return Body::Ignore;
        }

        if !self.is_consistent_leader(head.leader, epoch) {
            // After a disk was replaced, the others may still name its previous owner, which had the same node id.
            if head.leader == Some(self.config.node_id) && !self.is_voter() {
                return Body::Ignore;
            }
            let leader = head.leader.map_or_else(|| "none".to_owned(), |leader| leader.to_string());
            self.fail(format!("a peer reported an inconsistent leader of epoch {epoch}: {leader}"));
            return Body::Ignore;
        }

        self.follow_message(head.leader, epoch, head.endpoints.clone());
        match head.error {
            None => Body::Process,
            Some(Refusal::NotLeaderOrFollower) => {
                self.suspect_resigned_leader(peer);
                Body::Ignore
            }
            Some(Refusal::FencedLeaderEpoch | Refusal::BrokerNotAvailable | Refusal::InvalidVoterKey) => {
                Body::Ignore
            }
            // The error concerns a request of the epoch that this node has just left.
            Some(_) if epoch > own_epoch => Body::Ignore,
            // Other errors are handled with the body, by the code for the API.
            Some(_) => Body::Process,
        }
    }

    /// Treats a leader that responds NOT_LEADER_OR_FOLLOWER like a lost connection, because it has resigned or
    /// restarted.
    fn suspect_resigned_leader(&mut self, peer: NodeId) {
        if let State::Follower(follower) = &self.state
            && peer == follower.leader
        {
            let leader = follower.leader;
            self.on_peer_lost(leader);
        }
    }
}

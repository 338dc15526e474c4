//! BeginQuorumEpoch and EndQuorumEpoch responses, with which voters acknowledge the message (KIP-595).

use crate::output::Peer;
use crate::raft::Raft;
use crate::rpc::Head;
use crate::state::State;

impl Raft {
    /// Records that a voter knows the new leader.
    pub(super) fn on_begin_quorum_epoch_response(&mut self, peer: Peer, head: &Head) -> bool {
        if let (State::Leader(leader), Peer::Node(voter)) = (&mut self.state, peer)
            && head.error.is_none()
        {
            leader.unacknowledged.remove(&voter);
            return true;
        }
        false
    }

    /// Records that a voter knows that the leader resigned.
    pub(super) fn on_end_quorum_epoch_response(&mut self, peer: Peer, head: &Head) -> bool {
        if let (State::Resigned(resigned), Peer::Node(voter)) = (&mut self.state, peer)
            && head.error.is_none()
        {
            resigned.unacknowledged.remove(&voter);
            return true;
        }
        false
    }
}

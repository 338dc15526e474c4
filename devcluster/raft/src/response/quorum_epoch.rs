//! BeginQuorumEpoch and EndQuorumEpoch responses, with which voters acknowledge the message (KIP-595).

use kr_wire::ids::NodeId;

use crate::raft::Raft;
use crate::rpc::Head;
use crate::state::State;

impl Raft {
    /// Records that a voter knows the new leader.
    pub(super) fn on_begin_quorum_epoch_response(&mut self, voter: NodeId, head: &Head) -> bool {
        if let State::Leader(leader) = &mut self.state
            && head.error.is_none()
        {
            leader.unacknowledged.remove(&voter);
            return true;
        }
        false
    }

    /// Records that a voter knows that the leader resigned.
    pub(super) fn on_end_quorum_epoch_response(&mut self, voter: NodeId, head: &Head) -> bool {
        if let State::Resigned(resigned) = &mut self.state
            && head.error.is_none()
        {
            resigned.unacknowledged.remove(&voter);
            return true;
        }
        false
    }
}

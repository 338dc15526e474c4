//! Extra time for peers that are known to work, so that a slow machine causes no election.
//!
//! It only postpones timeouts, and only while such a peer is silent. A peer that refuses a request or closes its
//! connection gets none.

use std::time::Duration;

use kr_wire::ids::{NodeId, Offset};

use crate::config::Patience;
use crate::raft::Raft;
use crate::state::Follower;
use crate::vote::Tally;

impl Raft {
    /// Returns the extra time that a follower waits for its leader.
    pub(crate) fn patience_with_leader(&self, follower: &Follower) -> Duration {
        only_if(self.expects_answer(follower.leader), self.config.patience.fetch)
    }

    /// Returns the extra time that a leader waits for a majority.
    pub(crate) fn patience_with_followers(&self) -> Duration {
        let Patience { peers, fetch, .. } = &self.config.patience;
        let working = self.voters().ids().filter(|id| *id == self.config.node_id || peers.contains(id));
        only_if(working.count() >= self.voters().majority(), *fetch)
    }

    /// Returns the extra time that a candidate waits for votes.
    pub(crate) fn patience_with_voters(&self, tally: &Tally) -> Duration {
        only_if(tally.unanswered().any(|id| self.expects_answer(id)), self.config.patience.election)
    }

    /// Returns the extra time before the first election of a new quorum. The working voter with the lowest id gets
    /// none, so the vote is never split.
    pub(crate) fn patience_with_first_candidate(&self) -> Duration {
        let Patience { peers, election, .. } = &self.config.patience;
        let is_before = |id: NodeId| id < self.config.node_id && peers.contains(&id);
        only_if(self.log.end == Offset::ZERO && self.voters().ids().any(is_before), *election)
    }

    /// Returns true if the other voters of a new quorum wait for the election of this one.
    pub(crate) fn is_first_candidate(&self) -> bool {
        let is_lowest = self.voters().ids().all(|id| id >= self.config.node_id);
        self.log.end == Offset::ZERO && is_lowest && !self.config.patience.election.is_zero()
    }

    fn expects_answer(&self, peer: NodeId) -> bool {
        self.config.patience.peers.contains(&peer) && !self.calls.has_failed(peer)
    }
}

fn only_if(applies: bool, extra: Duration) -> Duration {
    if applies { extra } else { Duration::ZERO }
}

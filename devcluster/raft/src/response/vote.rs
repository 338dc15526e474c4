//! Vote responses: count the votes and end the election (KIP-595, KIP-996).

use kr_wire::ids::NodeId;

use crate::raft::Raft;
use crate::rpc::VoteResponse;
use crate::state::State;

impl Raft {
    /// Counts a vote of the current election. Returns false if the response contains an error.
    pub(super) fn on_vote_response(
        &mut self,
        voter: NodeId,
        pre_vote: bool,
        response: &VoteResponse,
    ) -> bool {
        if response.head.error.is_some() {
            return false;
        }
        match &mut self.state {
            State::Prospective(state) if pre_vote => {
                state.tally.record(voter, response.granted);
                if state.tally.is_won() {
                    self.become_candidate();
                } else if state.tally.is_lost() {
                    self.stop_being_prospective();
                }
            }
            State::Candidate(state) if !pre_vote => {
                state.tally.record(voter, response.granted);
                if state.tally.is_won() {
                    self.become_leader();
                } else if !response.granted {
                    self.shorten_election_timeout();
                }
            }
            _ => {}
        }
        true
    }

    /// Returns to the previous leader if it is known, or becomes unattached.
    pub(crate) fn stop_being_prospective(&mut self) {
        let State::Prospective(state) = &self.state else { return };
        let epoch = state.epoch;
        let leader = state.leader;

        self.failed_hints = self.failed_hints.saturating_add(1);
        match leader {
            Some(id) if !self.endpoints(id).is_empty() => {
                let endpoints = self.endpoints(id).to_vec();
                self.become_follower(epoch, id, endpoints);
            }
            _ => self.become_unattached(epoch, leader),
        }
    }

    /// Starts the next election earlier if another candidate has split the vote. Applies only with `hint_stagger`.
    fn shorten_election_timeout(&mut self) {
        if self.config.timers.hint_stagger.is_none() {
            return;
        }
        let deadline = self.now.mono + self.draw_backoff();
        if let State::Candidate(state) = &mut self.state {
            state.election_deadline = state.election_deadline.min(deadline);
        }
    }
}

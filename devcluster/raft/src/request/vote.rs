//! Vote and pre-vote requests (KIP-595, KIP-996).
//!
//! A request with a higher epoch moves this replica to that epoch, even if the vote is rejected.

use kr_wire::ids::LeaderEpoch;

use crate::mutants::mutant;
use crate::raft::Raft;
use crate::rpc::{Refusal, ReplicaKey, VoteRequest, VoteResponse};
use crate::state::State;
use crate::vote::{Ballot, may_grant};

impl Raft {
    /// Answers a request for a vote. A granted vote is persisted first.
    pub(crate) fn on_vote_request(&mut self, request: &VoteRequest) -> VoteResponse {
        match self.decide_vote(request) {
            Ok(granted) => VoteResponse { head: self.head(None), granted },
            Err(refusal) => VoteResponse { head: self.head(Some(refusal)), granted: false },
        }
    }

    fn decide_vote(&mut self, request: &VoteRequest) -> Result<bool, Refusal> {
        self.check_cluster(request.cluster_id.as_deref())?;
        self.check_voter_request(request.epoch, request.candidate.id)?;
        check_log_position(request)?;
        if request.epoch > self.state.epoch() {
            self.become_unattached(request.epoch, None);
        }
        if !mutant!(self.config, votes_ignore_directory) {
            self.check_vote_addressee(request.voter)?;
        }
        let ballot = Ballot {
            candidate: request.candidate,
            pre_vote: request.pre_vote,
            is_leader_alive: matches!(&self.state, State::Follower(follower)
                if follower.is_leader_alive(self.now.mono, self.patience_with_leader(follower))),
            is_up_to_date: self.log.is_covered_by(request.last_epoch, request.last_offset)
                || mutant!(self.config, votes_ignore_log),
        };
        let granted = may_grant(&self.state, ballot) || self.may_vote_again(ballot);
        if granted && !request.pre_vote {
            self.add_vote(request.candidate);
        }
        Ok(granted)
    }

    /// Checks that the candidate wants the vote of this directory.
    ///
    /// A candidate that has missed the upgrade to a dynamic quorum names no directory. A replica without static voters
    /// may have a new disk, and must not vote in place of the old one.
    fn check_vote_addressee(&self, voter: Option<ReplicaKey>) -> Result<(), Refusal> {
        if self.config.voters.is_empty() && voter.is_none_or(|voter| voter.directory.is_none()) {
            return Err(Refusal::InvalidVoterKey);
        }
        self.check_addressee(voter)
    }

    /// Returns true if the planted bug `votes_twice` applies.
    fn may_vote_again(&self, ballot: Ballot) -> bool {
        mutant!(self.config, votes_twice)
            && ballot.is_up_to_date
            && matches!(self.state, State::Unattached(_) | State::Prospective(_))
    }
}

/// Checks the epoch of the sender's last record. For a vote it must be lower than the new epoch; for a pre-vote it may
/// be equal.
fn check_log_position(request: &VoteRequest) -> Result<(), Refusal> {
    let newest =
        if request.pre_vote { request.epoch } else { LeaderEpoch(request.epoch.0.saturating_sub(1)) };
    if request.last_offset.0 < 0 || request.last_epoch.0 < 0 || request.last_epoch > newest {
        Err(Refusal::InvalidRequest)
    } else {
        Ok(())
    }
}

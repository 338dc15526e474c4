//! Rules for granting votes and for winning an election.
//!
//! Source: KIP-595 (votes), KIP-996 (pre-votes).

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use crate::rpc::ReplicaKey;
use crate::state::State;
use crate::voters::VoterSet;

/// Request for a vote in the current epoch of the receiver.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ballot {
    /// Candidate.
    pub(crate) candidate: ReplicaKey,
    /// True for a pre-vote.
    pub(crate) pre_vote: bool,
    /// True if the candidate's log is at least as up to date as the receiver's.
    pub(crate) is_up_to_date: bool,
    /// True if the receiver is a follower that still hears from its leader.
    pub(crate) is_leader_alive: bool,
}

/// Returns true if a replica in this state grants the vote.
pub(crate) fn may_grant(state: &State, ballot: Ballot) -> bool {
    if ballot.pre_vote { may_grant_pre_vote(state, ballot) } else { may_grant_vote(state, ballot) }
}

fn may_grant_vote(state: &State, ballot: Ballot) -> bool {
    let (voted, leader) = match state {
        State::Unattached(unattached) => (unattached.voted, unattached.leader),
        State::Prospective(prospective) => (prospective.voted, prospective.leader),
        State::Candidate(_) | State::Leader(_) | State::Follower(_) | State::Resigned(_) => return false,
    };
    match (voted, leader) {
        (Some(voted), _) => {
            voted.id == ballot.candidate.id
                && (voted.directory.is_none() || voted.directory == ballot.candidate.directory)
        }
        (None, Some(_)) => false,
        (None, None) => ballot.is_up_to_date,
    }
}

fn may_grant_pre_vote(state: &State, ballot: Ballot) -> bool {
    match state {
        State::Leader(_) => false,
        // A follower that still hears from its leader does not help to replace it.
        State::Follower(_) => ballot.is_up_to_date && !ballot.is_leader_alive,
        State::Unattached(_) | State::Prospective(_) | State::Candidate(_) | State::Resigned(_) => {
            ballot.is_up_to_date
        }
    }
}

/// Responses to a candidate's requests, by voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Tally {
    answers: BTreeMap<NodeId, Option<bool>>,
    majority: usize,
}

impl Tally {
    /// Creates a tally that contains only the candidate's own vote, if the candidate is a voter.
    pub(crate) fn new(voters: &VoterSet, candidate: NodeId) -> Self {
        let answers = voters.ids().map(|id| (id, (id == candidate).then_some(true))).collect_map();
        Self { answers, majority: voters.majority() }
    }

    /// Counts the response of a voter. Later responses of the same voter and those of other nodes are ignored.
    pub(crate) fn record(&mut self, voter: NodeId, granted: bool) {
        if let Some(answer @ None) = self.answers.get_mut(&voter) {
            *answer = Some(granted);
        }
    }

    /// Returns true if a majority granted its vote.
    pub(crate) fn is_won(&self) -> bool {
        self.granting().count() >= self.majority
    }

    /// Returns true if so many voters rejected the request that a majority is no longer possible.
    pub(crate) fn is_lost(&self) -> bool {
        let rejected = self.answers.values().filter(|answer| **answer == Some(false)).count();
        self.answers.len() - rejected < self.majority
    }

    /// Returns the voters that granted their vote, including the candidate, ordered by id.
    pub(crate) fn granting(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.answers.iter().filter(|(_, answer)| **answer == Some(true)).map(|(id, _)| *id)
    }

    /// Returns the voters that have not responded, ordered by id.
    pub(crate) fn unanswered(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.answers.iter().filter(|(_, answer)| answer.is_none()).map(|(id, _)| *id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::voters::Voter;

    fn tally(voters: i32) -> Tally {
        Tally::new(&VoterSet::new((1..=voters).map(|id| (NodeId(id), Voter::default()))), NodeId(1))
    }

    #[test]
    fn single_voter_wins_by_its_own_vote() {
        assert!(tally(1).is_won());
    }

    #[test]
    fn tally_is_won_by_a_majority() {
        let mut tally = tally(4);
        tally.record(NodeId(2), true);
        assert!(!tally.is_won());
        tally.record(NodeId(3), true);
        assert!(tally.is_won());
    }

    #[test]
    fn tally_is_lost_when_no_majority_is_left() {
        let mut tally = tally(3);
        tally.record(NodeId(2), false);
        assert!(!tally.is_lost());
        tally.record(NodeId(3), false);
        assert!(tally.is_lost());
    }

    #[test]
    fn tally_counts_the_first_response_and_ignores_other_nodes() {
        let mut tally = tally(3);
        tally.record(NodeId(2), true);
        tally.record(NodeId(2), false);
        tally.record(NodeId(9), false);
        assert!(tally.is_won() && !tally.is_lost());
        assert_eq!(tally.unanswered().collect::<Vec<_>>(), [NodeId(3)]);
    }
}

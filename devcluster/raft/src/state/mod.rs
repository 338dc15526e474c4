//! The six states of a replica and the transitions between them.
//!
//! A transition persists epoch, leader and vote, forgets the pending requests of the old state, and answers the fetches
//! that waited in it. `raft`, `request` and `response` decide when a transition happens.
//!
//! ```text
//!  Unattached --timer--> Prospective --majority of pre-votes--> Candidate --majority--> Leader
//!     |  ^                 |   ^  ^                                |                      |
//!     |  '---- rejected ---'   |  '------------ timer ------------'        resign, check-quorum
//!     '-- leader --> Follower -'                                                          v
//!            found       timer        Unattached (epoch + 1) <-----------timer-------- Resigned
//!  from any state: higher epoch --> Follower if its leader can be reached, else Unattached
//! ```

mod candidate;
mod follower;
mod leader;
mod prospective;
mod resigned;
mod unattached;

use std::collections::BTreeMap;

use kr_wire::ids::{LeaderEpoch, NodeId};
use kr_wire::time::Mono;

pub(crate) use candidate::Candidate;
pub(crate) use follower::Follower;
pub(crate) use leader::{ChangeKind, CheckQuorum, Joining, Leader, MAX_PARKED, Parked, PendingChange};
pub(crate) use prospective::Prospective;
pub(crate) use resigned::Resigned;
pub(crate) use unattached::Unattached;

use crate::describe::Role;
use crate::election::Election;
use crate::mutants::mutant;
use crate::output::Output;
use crate::progress::Progress;
use crate::raft::Raft;
use crate::rpc::{Endpoint, Refusal, ReplicaKey, Response};
use crate::vote::Tally;

/// State of a replica in the quorum (Kafka: `EpochState`).
#[derive(Clone, Debug)]
pub(crate) enum State {
    Unattached(Unattached),
    Prospective(Prospective),
    Candidate(Candidate),
    Leader(Box<Leader>),
    Follower(Follower),
    Resigned(Resigned),
}

impl State {
    /// Returns the epoch, which never decreases.
    pub(crate) fn epoch(&self) -> LeaderEpoch {
        match self {
            Self::Unattached(state) => state.epoch,
            Self::Prospective(state) => state.epoch,
            Self::Candidate(state) => state.epoch,
            Self::Leader(state) => state.epoch,
            Self::Follower(state) => state.epoch,
            Self::Resigned(state) => state.epoch,
        }
    }

    /// Returns the name of the state.
    pub(crate) fn role(&self) -> Role {
        match self {
            Self::Unattached(_) => Role::Unattached,
            Self::Prospective(_) => Role::Prospective,
            Self::Candidate(_) => Role::Candidate,
            Self::Leader(_) => Role::Leader,
            Self::Follower(_) => Role::Follower,
            Self::Resigned(_) => Role::Resigned,
        }
    }

    /// Returns the part of the state that must be on disk. `own` is the key of this replica.
    pub(crate) fn election(&self, own: ReplicaKey) -> Election {
        let (leader, voted) = match self {
            Self::Unattached(state) => (state.leader, state.voted),
            Self::Prospective(state) => (state.leader, state.voted),
            Self::Candidate(_) => (None, Some(own)),
            Self::Leader(_) | Self::Resigned(_) => (Some(own.id), None),
            Self::Follower(state) => (Some(state.leader), state.voted),
        };
        Election { epoch: self.epoch(), leader, voted }
    }

    /// Returns the time of the next transition by timeout. `None` for a leader, whose timers are separate.
    pub(crate) fn election_deadline(&self) -> Option<Mono> {
        match self {
            Self::Unattached(state) => state.election_deadline,
            Self::Prospective(state) => Some(state.election_deadline),
            Self::Candidate(state) => Some(state.election_deadline),
            Self::Follower(state) => Some(state.election_deadline()),
            Self::Resigned(state) => Some(state.election_deadline),
            Self::Leader(_) => None,
        }
    }
}

impl Raft {
    /// Enters a higher epoch without a known leader, or ends the prospective state in the current epoch.
    ///
    /// The time until the next election is kept, so that a stream of requests cannot postpone it forever.
    pub(crate) fn become_unattached(&mut self, epoch: LeaderEpoch, leader: Option<NodeId>) {
        let voted = self.voted_in(epoch);
        let left = match &self.state {
            State::Prospective(state) if state.epoch == epoch => None,
            state => state.election_deadline(),
        };
        let election_deadline = if self.may_be_elected() {
            Some(left.unwrap_or_else(|| self.draw_election_deadline()))
        } else {
            None
        };
        self.enter(State::Unattached(Unattached { epoch, leader, voted, election_deadline }));
    }

    /// Requests pre-votes in the current epoch. A single voter continues immediately.
    pub(crate) fn become_prospective(&mut self) {
        assert!(self.may_be_elected(), "observers do not start elections");
        assert!(
            !matches!(self.state, State::Leader(_) | State::Prospective(_)),
            "no transition from {:?} to prospective",
            self.state.role()
        );
        let election = self.state.election(self.own_key());
        let leader = election.leader.filter(|leader| *leader != self.config.node_id);
        let election_deadline = self.draw_election_deadline();
        let tally = Tally::new(self.voters(), self.config.node_id);
        let is_won = tally.is_won();
        // The new state keeps the vote, even a candidate's vote for itself, because it belongs to the same epoch.
        self.enter(State::Prospective(Prospective {
            epoch: election.epoch,
            leader,
            voted: election.voted,
            election_deadline,
            tally,
        }));
        if is_won {
            self.become_candidate();
        }
    }

    /// Starts a new epoch, votes for itself and requests votes. A single voter continues immediately.
    pub(crate) fn become_candidate(&mut self) {
        assert!(
            matches!(self.state, State::Prospective(_)),
            "only a prospective replica becomes a candidate"
        );
        let Some(epoch) = self.next_epoch() else { return };
        self.restart_as_candidate(epoch);
    }

    /// Requests votes in an epoch in which this replica votes for itself.
    pub(crate) fn restart_as_candidate(&mut self, epoch: LeaderEpoch) {
        let election_deadline = self.draw_election_deadline();
        let tally = Tally::new(self.voters(), self.config.node_id);
        let is_won = tally.is_won();
        self.enter(State::Candidate(Candidate { epoch, election_deadline, tally }));
        if is_won {
            self.become_leader();
        }
    }

    /// Becomes the leader of its epoch, appends the LEADER_CHANGE record and informs the other voters.
    pub(crate) fn become_leader(&mut self) {
        let State::Candidate(candidate) = &self.state else { panic!("only a candidate is elected") };
        assert!(candidate.tally.is_won(), "a leader needs a majority of votes");
        let epoch = candidate.epoch;
        let granting = candidate.tally.granting().collect();
        let epoch_start = self.log.end;
        let own = self.config.node_id;
        let leader = Leader {
            epoch,
            epoch_start,
            high_watermark: None,
            progress: Progress::new(self.voters()),
            begin_deadline: self.now.mono + self.begin_interval(),
            unacknowledged: self.voters().others(own).collect(),
            check_quorum: self.start_check_quorum(),
            change: None,
            parked: BTreeMap::new(),
        };
        self.enter(State::Leader(Box::new(leader)));
        self.announce();
        let voters = self.voters().ids().collect();
        let voter_set = self.voters_for_new_epoch();
        self.log.append(epoch, epoch_start + if voter_set.is_some() { 3 } else { 1 });
        if let Some(set) = voter_set.clone() {
            self.voter_history.append(self.log.end, set);
        }
        let offset = epoch_start;
        self.emit(Output::AppendLeaderChange { epoch, offset, leader: own, voters, granting, voter_set });
        self.request_flush();
    }

    /// Follows the leader of this or a higher epoch.
    pub(crate) fn become_follower(&mut self, epoch: LeaderEpoch, leader: NodeId, endpoints: Vec<Endpoint>) {
        assert!(leader != self.config.node_id, "a replica cannot follow itself");
        let voted = self.voted_in(epoch);
        if epoch > self.state.epoch() {
            self.failed_hints = 0;
        }
        let fetch_deadline = self.now.mono + self.config.timers.fetch_timeout;
        self.enter(State::Follower(Follower {
            epoch,
            leader,
            endpoints,
            voted,
            fetch_deadline,
            suspected_until: None,
            has_fetched: false,
            next_update: self.now.mono,
            download: None,
        }));
    }

    /// Stops leading, but stays in the epoch.
    pub(crate) fn become_resigned(&mut self) {
        let State::Leader(leader) = &self.state else { panic!("only a leader resigns") };
        let epoch = leader.epoch;
        let successors = leader.progress.successors(self.config.node_id);
        let election_deadline = self.draw_election_deadline();
        let unacknowledged = self.voters().others(self.config.node_id).collect();
        self.enter(State::Resigned(Resigned { epoch, election_deadline, successors, unacknowledged }));
    }

    /// Grants a vote (not a pre-vote) in the current epoch, and restarts the election timer.
    pub(crate) fn add_vote(&mut self, candidate: ReplicaKey) {
        let deadline = self.draw_election_deadline();
        match &mut self.state {
            State::Unattached(state) => {
                state.voted = Some(candidate);
                state.election_deadline = state.election_deadline.map(|_| deadline);
            }
            State::Prospective(state) => {
                state.voted = Some(candidate);
                state.election_deadline = deadline;
            }
            _ => panic!("{:?} grants no votes", self.state.role()),
        }
        if !mutant!(self.config, vote_not_persisted) {
            self.persist();
        }
    }

    /// Writes epoch, leader and vote to disk if they have changed.
    pub(crate) fn persist(&mut self) {
        let election = self.state.election(self.own_key());
        if self.persisted != Some(election) {
            self.persisted = Some(election);
            self.emit_persist(election);
        }
    }

    fn voted_in(&self, epoch: LeaderEpoch) -> Option<ReplicaKey> {
        if epoch == self.state.epoch() { self.state.election(self.own_key()).voted } else { None }
    }

    fn enter(&mut self, state: State) {
        let from = self.state.epoch();
        let to = state.epoch();
        assert!(to >= from, "epoch would decrease from {from} to {to}");

        let old = std::mem::replace(&mut self.state, state);
        self.calls.reset();
        self.persist();
        match old {
            State::Leader(leader) => self.leave_leadership(*leader),
            State::Follower(Follower { download: Some(download), .. }) => {
                self.emit(Output::DropSnapshot { snapshot: download.id });
            }
            _ => {}
        }
    }

    fn leave_leadership(&mut self, leader: Leader) {
        for id in leader.parked.into_keys() {
            let response = self.fetch_refused(Refusal::NotLeaderOrFollower);
            self.emit(Output::Reply { id, response: Response::Fetch(response) });
        }
        if let Some(change) = leader.change {
            self.abandon_change(&change);
        }
        if leader.high_watermark.is_some() {
            self.emit(Output::LostLeadership { epoch: leader.epoch });
        }
    }
}

//! Startup, lost connections, resignation and shutdown.

use std::time::Duration;

use kr_wire::ids::{LeaderEpoch, NodeId};

use crate::election::Election;
use crate::output::Output;
use crate::raft::Raft;
use crate::state::{Follower, Resigned, State, Unattached};

impl Raft {
    /// Enters the first state (Kafka: `QuorumState.initialize`).
    pub(crate) fn start(&mut self, stored: Election) {
        self.start_from_snapshot();

        // If the log has a later epoch than the quorum-state file, the file is outdated, and so are its vote and
        // leader.
        let last_epoch = self.log.last_epoch();
        let election = if last_epoch > stored.epoch {
            Election { epoch: last_epoch, ..Election::default() }
        } else {
            stored
        };
        // The node stays unattached unless it had one of the roles below.
        self.state = State::Unattached(self.first_unattached(election));
        self.request_flush();

        let own = self.own_key();
        let was_candidate = election.voted.is_some_and(|voted| voted.matches(own));
        match election.leader {
            // A leader does not resume after a restart. It resigns, and tells the other voters.
            Some(leader) if leader == own.id => {
                self.state = State::Resigned(Resigned {
                    epoch: election.epoch,
                    election_deadline: self.draw_election_deadline(),
                    successors: Vec::new(),
                    unacknowledged: self.voters().others(own.id).collect(),
                });
            }
            // A follower resumes if it knows the address of its leader.
            Some(leader) if !self.endpoints(leader).is_empty() => {
                self.state = State::Follower(self.first_follower(election, leader));
            }
            _ if was_candidate && self.may_be_elected() => {
                return self.restart_as_candidate(election.epoch);
            }
            _ => {}
        }

        self.persist();
        if self.voters().len() == 1 && self.is_voter() {
            // A single voter needs no other votes, so it starts its election at once.
            self.become_prospective();
        }
    }

    /// Aligns the log with the latest snapshot, if there is one, and marks the records in the snapshot as committed.
    fn start_from_snapshot(&mut self) {
        let Some(snapshot) = self.log.latest_snapshot() else { return };
        // Snapshots are durable before they are announced, but records may not be. After a crash, the log can therefore
        // end before the snapshot, or contain outdated records again.
        if !self.log.agrees_with(snapshot) {
            self.log.restart(snapshot);
            self.voter_history.truncate(snapshot.end);
            self.emit(Output::RestartLog { snapshot });
        }
        self.raise_high_watermark(snapshot.end);
    }

    fn first_unattached(&mut self, election: Election) -> Unattached {
        let election_deadline = if self.may_be_elected() {
            let delay =
                if self.is_first_candidate() { Some(Duration::ZERO) } else { self.draw_stagger(None) };
            let eager = delay.map(|delay| self.now.mono + delay);
            Some(eager.unwrap_or_else(|| self.draw_election_deadline()))
        } else {
            None
        };
        Unattached {
            epoch: election.epoch,
            leader: election.leader,
            voted: election.voted,
            election_deadline,
        }
    }

    fn first_follower(&self, election: Election, leader: NodeId) -> Follower {
        Follower {
            epoch: election.epoch,
            leader,
            endpoints: self.endpoints(leader).to_vec(),
            voted: election.voted,
            fetch_deadline: self.now.mono + self.config.timers.fetch_timeout,
            suspected_until: None,
            has_fetched: false,
            next_update: self.now.mono,
            download: None,
        }
    }

    /// Treats a lost connection to the leader as an expired fetch timer, if `hint_stagger` is set.
    pub(crate) fn on_peer_lost(&mut self, node: NodeId) {
        let State::Follower(follower) = &self.state else { return };
        if follower.leader != node {
            return;
        }
        let is_new = follower.suspected_until.is_none();
        let Some(delay) = self.draw_stagger(Some(node)) else { return };
        self.calls.abandon(node);
        self.pause(node);
        let until = self.now.mono + delay;
        if let State::Follower(follower) = &mut self.state
            && is_new
        {
            follower.suspected_until = Some(until);
        }
    }

    /// Resigns if this node still leads the given epoch.
    pub(crate) fn on_resign(&mut self, epoch: LeaderEpoch) {
        if let State::Leader(leader) = &self.state
            && leader.epoch == epoch
        {
            self.become_resigned();
        }
    }

    /// Starts the shutdown. The leader of a quorum with several voters first waits for a successor.
    pub(crate) fn on_shutdown(&mut self) {
        let has_heirs = self.voters().others(self.config.node_id).next().is_some();
        match self.state {
            State::Leader(_) => self.become_resigned(),
            State::Resigned(_) => {}
            _ => return self.halt(Output::Stopped),
        }
        if !has_heirs {
            return self.halt(Output::Stopped);
        }
        if self.stopping.is_none() {
            self.stopping = Some(self.now.mono + self.config.timers.shutdown_timeout);
        }
    }

    /// Completes the shutdown when there is a new leader or the deadline has passed.
    pub(crate) fn maybe_finish_shutdown(&mut self) {
        let Some(deadline) = self.stopping else { return };
        if self.reachable_leader().is_some() || deadline <= self.now.mono {
            self.halt(Output::Stopped);
        }
    }
}

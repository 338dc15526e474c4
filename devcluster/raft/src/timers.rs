//! Lengths of the timeouts, and the deadline that comes next.
//!
//! `raft` handles the expired deadlines.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use kr_wire::ids::NodeId;
use kr_wire::time::Mono;
use rand_chacha::rand_core::Rng;

use crate::raft::Raft;
use crate::state::{CheckQuorum, State};

/// Maximum number of times that the election delay after lost connections is doubled.
const MAX_HINT_DOUBLINGS: u32 = 5;

impl Raft {
    /// Returns a random election deadline, between one and two election timeouts from now.
    pub(crate) fn draw_election_deadline(&mut self) -> Mono {
        let shortest = self.config.timers.election_timeout;
        self.now.mono + self.draw(shortest..shortest * 2)
    }

    /// Returns a random time that the loser of an election waits before the next one.
    pub(crate) fn draw_backoff(&mut self) -> Duration {
        let longest = self.config.timers.election_backoff_max;
        self.draw(longest / 8..longest)
    }

    /// Returns a random delay between a lost connection and the election that this voter starts. Returns `None` if lost
    /// connections are ignored.
    ///
    /// The range is divided into one slot per voter, without the node `lost`. Each voter draws from the first half of
    /// its own slot, so that the next voter receives its request before starting an election as well.
    pub(crate) fn draw_stagger(&mut self, lost: Option<NodeId>) -> Option<Duration> {
        let range = self.config.timers.hint_stagger.clone()?;
        let own = self.config.node_id;
        let rivals = || self.voters().ids().filter(|id| Some(*id) != lost);
        let rank = u32::try_from(rivals().filter(|id| *id < own).count()).unwrap_or(u32::MAX);
        let count = u32::try_from(rivals().count()).unwrap_or(u32::MAX).max(1);
        let slot = range.end.saturating_sub(range.start) / count;
        let start = range.start + slot * rank;
        let delay = self.draw(start..start + slot / 2);
        Some(delay * (1 << self.failed_hints.min(MAX_HINT_DOUBLINGS)))
    }

    /// Returns the interval at which a leader repeats BeginQuorumEpoch.
    pub(crate) fn begin_interval(&self) -> Duration {
        self.config.timers.fetch_timeout / 2
    }

    /// Returns the time after which a leader resigns if it has not heard from a majority.
    pub(crate) fn check_quorum_timeout(&self) -> Duration {
        self.config.timers.fetch_timeout * 3 / 2
    }

    /// Starts to count the voters that a leader hears from. The only voter has no deadline.
    pub(crate) fn start_check_quorum(&self) -> CheckQuorum {
        let has_others = self.voters().others(self.config.node_id).next().is_some();
        let deadline = has_others.then(|| self.now.mono + self.check_quorum_timeout());
        CheckQuorum { deadline, heard: BTreeSet::new() }
    }

    /// Returns the time at which this replica leaves its state unless it hears from others: a leader resigns, and any
    /// other voter starts an election.
    pub fn state_deadline(&self) -> Option<Mono> {
        match &self.state {
            State::Leader(leader) => leader.check_quorum.deadline,
            state => state.election_deadline().filter(|_| self.may_be_elected()),
        }
    }

    /// Returns the earliest deadline of the current state, the pending requests and the shutdown.
    pub(crate) fn earliest_deadline(&self) -> Option<Mono> {
        let state = match &self.state {
            State::Unattached(_) if self.stopping.is_some() => None,
            State::Unattached(state) => {
                state.election_deadline.map(|at| at + self.patience_with_first_candidate())
            }
            State::Prospective(state) => {
                Some(state.election_deadline + self.patience_with_voters(&state.tally))
            }
            State::Candidate(state) => {
                Some(state.election_deadline + self.patience_with_voters(&state.tally))
            }
            State::Follower(_) if !self.may_be_elected() => None,
            State::Follower(state) => Some(state.election_deadline() + self.patience_with_leader(state)),
            State::Resigned(state) => Some(state.election_deadline),
            State::Leader(leader) => leader
                .parked
                .values()
                .map(|parked| parked.deadline)
                .chain(leader.check_quorum.deadline.map(|at| at + self.patience_with_followers()))
                .chain(leader.change.as_ref().map(|change| change.deadline))
                .chain([leader.begin_deadline])
                .min(),
        };

        [state, self.calls.next_deadline(&self.config.patience), self.stopping].into_iter().flatten().min()
    }

    fn draw(&mut self, range: Range<Duration>) -> Duration {
        let width = u64::try_from(range.end.saturating_sub(range.start).as_micros()).unwrap_or(u64::MAX);
        range.start + Duration::from_micros(self.rng.next_u64() % width.max(1))
    }
}

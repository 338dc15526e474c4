//! The raft state machine. It passes each event and each expired timer to its handler, and contains no rules itself.

use std::collections::{BTreeSet, VecDeque};

use kr_wire::ids::{DirectoryId, LeaderEpoch, NodeId, Offset};
use kr_wire::time::{Mono, Now};
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;

use crate::calls::Calls;
use crate::config::{Config, Stored};
use crate::describe::{QuorumView, ReplicaView, Status};
use crate::election::Election;
use crate::event::{CallError, CallId, Event, RequestId};
use crate::flush::Flushes;
use crate::log_view::LogView;
use crate::membership::outdated_endpoints;
use crate::output::Output;
use crate::rpc::{Endpoint, Refusal, ReplicaKey, Request, Response};
use crate::state::{State, Unattached};
use crate::voters::VoterHistory;

/// Maximum number of timers to handle per event. Each one leads to a state with a later deadline, so few are needed.
const MAX_STEPS: usize = 8;

/// Replica of the metadata log. The documentation of the crate describes how to drive it.
#[derive(Debug)]
pub struct Raft {
    pub(crate) config: Config,
    pub(crate) rng: ChaCha8Rng,
    pub(crate) now: Now,
    pub(crate) state: State,
    /// Content of the quorum-state file after all outputs are executed.
    pub(crate) persisted: Option<Election>,
    pub(crate) log: LogView,
    pub(crate) voter_history: VoterHistory,
    /// Addresses of voters in the log that the configuration has replaced.
    pub(crate) outdated_endpoints: BTreeSet<(NodeId, Vec<Endpoint>)>,
    /// High watermark: all records below this offset are known to be committed. It survives changes of the state.
    pub(crate) high_watermark: Offset,
    pub(crate) calls: Calls,
    pub(crate) flushes: Flushes,
    /// Index of the peer that was last asked for the leader, so that they take turns.
    pub(crate) asked_last: usize,
    /// Number of consecutive elections that were started after a lost connection and failed.
    pub(crate) failed_hints: u32,
    /// Deadline of the running shutdown.
    pub(crate) stopping: Option<Mono>,
    announced: (Option<NodeId>, LeaderEpoch),
    outputs: VecDeque<Output>,
    is_halted: bool,
}

/// Next append position of a leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LeaderPosition {
    /// Epoch for the next batch (`partitionLeaderEpoch`).
    pub epoch: LeaderEpoch,
    /// Base offset of the next batch: the log end offset.
    pub next: Offset,
}

impl Raft {
    /// Creates a replica from the state on disk. There may be outputs to perform immediately.
    pub fn new(config: Config, stored: Stored, seed: u64, now: Now) -> Self {
        let log = LogView::new(&stored);
        // This is a placeholder until `start` has chosen the first state.
        let state = State::Unattached(Unattached {
            epoch: LeaderEpoch(0),
            leader: None,
            voted: None,
            election_deadline: None,
        });
        let mut raft = Self {
            voter_history: VoterHistory::new(config.voters.clone(), &stored.voters),
            outdated_endpoints: outdated_endpoints(&config, &stored.voters),
            config,
            rng: ChaCha8Rng::seed_from_u64(seed),
            now,
            state,
            persisted: stored.election,
            log,
            high_watermark: Offset::ZERO,
            calls: Calls::default(),
            flushes: Flushes::default(),
            asked_last: 0,
            failed_hints: 0,
            stopping: None,
            announced: (None, LeaderEpoch(0)),
            outputs: VecDeque::new(),
            is_halted: false,
        };

        raft.start(stored.election.unwrap_or_default());
        raft.settle();
        raft
    }

    /// Handles an event. The driver must perform all outputs of [`Raft::poll_output`] before the next event.
    pub fn handle(&mut self, event: Event, now: Now) {
        if self.is_halted {
            return;
        }
        self.now = now;
        match event {
            Event::Request { id, request } => self.on_request(id, request),
            Event::RequestGone { id } => self.on_request_gone(id),
            Event::Response { call, result } => self.on_response(call, result),
            Event::Appended { epoch, end } => self.on_appended(epoch, end),
            Event::Flushed { id } => self.on_flushed(id),
            Event::SnapshotCreated { snapshot } => self.log.add_snapshot(snapshot),
            Event::SnapshotLoaded { voters } => self.on_snapshot_loaded(voters),
            Event::Upgrade => self.on_upgrade(),
            Event::LogStartMoved { start } => {
                self.log.move_start(start);
                self.voter_history.move_start(self.log.start);
            }
            Event::PeerLost { node } => self.on_peer_lost(node),
            Event::Patience(patience) => self.config.patience = patience,
            Event::Resign { epoch } => self.on_resign(epoch),
            Event::Shutdown => self.on_shutdown(),
            Event::Tick => {}
        }
        self.settle();
    }

    /// Returns the next effect to perform.
    pub fn poll_output(&mut self) -> Option<Output> {
        self.outputs.pop_front()
    }

    /// Returns the time at which [`Event::Tick`] is due if no other event comes first.
    pub fn next_deadline(&self) -> Option<Mono> {
        if self.is_halted { None } else { self.earliest_deadline() }
    }

    /// Returns the position for the next append, between [`Output::BecameLeader`] and the loss of leadership.
    pub fn leader_position(&self) -> Option<LeaderPosition> {
        match &self.state {
            State::Leader(leader) if leader.high_watermark.is_some() && !self.is_halted => {
                Some(LeaderPosition { epoch: leader.epoch, next: self.log.end })
            }
            _ => None,
        }
    }

    /// Returns the state of the quorum. `now` must be the current time, because clients use it to compute the age of
    /// each fetch.
    ///
    /// Fails with [`Refusal::NotLeaderOrFollower`] if this node is not the leader.
    pub fn describe(&self, now: Now) -> Result<QuorumView, Refusal> {
        let State::Leader(leader) = &self.state else { return Err(Refusal::NotLeaderOrFollower) };
        let session = self.config.timers.observer_session;
        let own = ReplicaView::of_leader(self.own_key(), self.log.end, now);
        // Only the voter set assigns directories to voters. A static one has none.
        let mut voters = leader.progress.voter_views(own);
        voters.iter_mut().for_each(|voter| voter.replica = self.voters().key(voter.replica.id));
        let mut observers = leader.progress.observer_views(now.mono, session);
        if !self.is_voter() {
            observers.push(own);
            observers.sort_by_key(|observer| observer.replica);
        }
        Ok(QuorumView {
            leader: self.config.node_id,
            epoch: leader.epoch,
            high_watermark: leader.high_watermark,
            voters,
            observers,
        })
    }

    /// Returns the status of this replica.
    pub fn status(&self) -> Status {
        Status {
            role: self.state.role(),
            is_voter: self.is_voter(),
            epoch: self.state.epoch(),
            leader: self.reachable_leader(),
            high_watermark: self.high_watermark,
            log_end: self.log.end,
        }
    }

    /// Returns the election state that is on disk after all outputs so far have been performed.
    pub fn election(&self) -> Election {
        self.state.election(self.own_key())
    }

    /// Returns the id of this replica's metadata directory.
    pub fn directory(&self) -> DirectoryId {
        self.config.directory_id
    }

    fn on_request(&mut self, id: RequestId, request: Request) {
        let response = match request {
            Request::Vote(request) => Response::Vote(self.on_vote_request(&request)),
            Request::BeginQuorumEpoch(request) => {
                Response::BeginQuorumEpoch(self.on_begin_quorum_epoch_request(request))
            }
            Request::EndQuorumEpoch(request) => {
                Response::EndQuorumEpoch(self.on_end_quorum_epoch_request(&request))
            }
            Request::Fetch(request) => return self.on_fetch_request(id, &request),
            Request::FetchSnapshot(request) => return self.on_fetch_snapshot_request(id, &request),
            Request::AddVoter(request) => return self.on_add_voter_request(id, request),
            Request::RemoveVoter(request) => return self.on_remove_voter_request(id, &request),
            Request::UpdateVoter(request) => Response::UpdateVoter(self.on_update_voter_request(request)),
        };
        self.emit(Output::Reply { id, response });
    }

    fn on_response(&mut self, call: CallId, result: Result<Response, CallError>) {
        let Some((peer, pending)) = self.calls.finish(call) else { return };
        match result {
            Ok(response) => self.on_answer(call, peer, pending, response),
            Err(error) => self.on_call_failed(peer, pending, error),
        }
    }

    /// Handles expired timers, then sends the requests that are due.
    fn settle(&mut self) {
        for _ in 0..MAX_STEPS {
            if self.is_halted || !self.expire() {
                break;
            }
        }
        if self.is_halted {
            return;
        }
        self.announce();
        self.maybe_finish_shutdown();
        if !self.is_halted {
            self.send_calls();
        }
    }

    /// Handles one expired timer. Returns false if there is none.
    fn expire(&mut self) -> bool {
        if let Some((peer, pending)) = self.calls.expire(self.now.mono, &self.config.patience) {
            self.on_call_failed(peer, pending, CallError::TimedOut);
            return true;
        }
        if let State::Leader(_) = self.state {
            return self.expire_leader();
        }
        // The earliest deadline ignores the timers that do not apply to this replica, for example those of observers.
        if self.stopping.is_some_and(|deadline| deadline <= self.now.mono)
            || self.earliest_deadline().is_none_or(|deadline| deadline > self.now.mono)
        {
            return false;
        }
        match &self.state {
            State::Unattached(_) | State::Follower(_) | State::Candidate(_) => self.become_prospective(),
            State::Prospective(_) => self.stop_being_prospective(),
            State::Resigned(_) => {
                let Some(epoch) = self.next_epoch() else { return true };
                self.become_unattached(epoch, None);
            }
            State::Leader(_) => return false,
        }
        true
    }

    /// Queues an effect.
    pub(crate) fn emit(&mut self, output: Output) {
        if !self.is_halted {
            self.outputs.push_back(output);
        }
    }

    /// Queues a write of the quorum-state file. Replaces the last output if that is such a write, so that a new epoch
    /// and a vote in it need only one write.
    pub(crate) fn emit_persist(&mut self, election: Election) {
        match self.outputs.back_mut() {
            Some(Output::Persist(waiting)) => *waiting = election,
            _ => self.emit(Output::Persist(election)),
        }
    }

    /// Stops the state machine after a last output.
    pub(crate) fn halt(&mut self, output: Output) {
        self.emit(output);
        self.is_halted = true;
    }

    /// Stops the state machine because its state may be inconsistent.
    pub(crate) fn fail(&mut self, reason: String) {
        self.halt(Output::Fatal { reason });
    }

    /// Emits [`Output::LeaderChanged`] if the leader or the epoch has changed.
    pub(crate) fn announce(&mut self) {
        let current = (self.reachable_leader(), self.state.epoch());
        if self.announced != current {
            self.announced = current;
            let (leader, epoch) = current;
            self.emit(Output::LeaderChanged { leader, epoch });
        }
    }

    /// Returns this replica's id and directory.
    pub(crate) fn own_key(&self) -> ReplicaKey {
        ReplicaKey { id: self.config.node_id, directory: Some(self.config.directory_id) }
    }

    /// Returns the leader that this replica follows, or this replica if it leads.
    pub(crate) fn reachable_leader(&self) -> Option<NodeId> {
        match &self.state {
            State::Leader(_) => Some(self.config.node_id),
            State::Follower(follower) => Some(follower.leader),
            State::Prospective(prospective) => prospective.leader,
            State::Unattached(_) | State::Candidate(_) | State::Resigned(_) => None,
        }
    }

    /// Returns the next epoch. Stops the state machine if the largest possible epoch has been reached.
    pub(crate) fn next_epoch(&mut self) -> Option<LeaderEpoch> {
        let epoch = self.state.epoch();
        if epoch.0 == i32::MAX {
            self.fail(format!("epoch {epoch} is the largest possible epoch"));
            return None;
        }
        Some(epoch.next())
    }
}

//! Chooses the requests to send to other nodes. Runs after every event and is idempotent.
//!
//! A node gets a request only while it is ready, so a failed request is repeated after its backoff, as long as the
//! current state still needs it.

use kr_wire::ids::{NodeId, Offset};

use crate::calls::PendingRequest;
use crate::mutants::mutant;
use crate::output::Output;
use crate::raft::Raft;
use crate::rpc::{
    BeginQuorumEpochRequest, EndQuorumEpochRequest, FetchRequest, FetchSnapshotRequest, Request,
    SeenHighWatermark, UpdateVoterRequest, VoteRequest,
};
use crate::snapshot::Download;
use crate::state::State;

/// Value of `max_bytes` in fetches (Kafka: the largest metadata batch, 8 MiB).
const MAX_FETCH_BYTES: i32 = 8 * 1024 * 1024;

impl Raft {
    /// Sends the requests that the current state needs to all peers that are ready.
    pub(crate) fn send_calls(&mut self) {
        match &self.state {
            State::Unattached(_) => self.discover(None),
            State::Prospective(state) => {
                let voters = state.tally.unanswered().collect();
                self.ask_for_votes(voters, true);
            }
            State::Candidate(state) => {
                let voters = state.tally.unanswered().collect();
                self.ask_for_votes(voters, false);
            }
            State::Leader(leader) => {
                let voters = leader.unacknowledged.iter().copied().collect();
                self.begin_quorum_epoch(voters);
            }
            State::Resigned(state) => {
                let voters = state.unacknowledged.iter().copied().collect();
                self.end_quorum_epoch(voters);
            }
            State::Follower(state) => self.follow(state.leader, state.download),
        }
    }

    /// Starts the backoff of a peer after a failed request.
    pub(crate) fn pause(&mut self, peer: NodeId) {
        let timers = &self.config.timers;
        self.calls.pause(peer, timers.retry_backoff, timers.election_backoff_max, self.now.mono);
    }

    fn ask_for_votes(&mut self, voters: Vec<NodeId>, pre_vote: bool) {
        for id in voters {
            let request = VoteRequest {
                cluster_id: Some(self.config.cluster_id.clone()),
                voter: Some(self.voters().key(id)),
                candidate: self.own_key(),
                epoch: self.state.epoch(),
                last_epoch: self.log.last_epoch(),
                last_offset: self.log.end,
                pre_vote,
            };
            self.call(id, PendingRequest::Vote { pre_vote }, Request::Vote(request));
        }
    }

    fn begin_quorum_epoch(&mut self, voters: Vec<NodeId>) {
        for id in voters {
            let request = BeginQuorumEpochRequest {
                cluster_id: Some(self.config.cluster_id.clone()),
                voter: Some(self.voters().key(id)),
                leader: self.config.node_id,
                epoch: self.state.epoch(),
                endpoints: self.endpoints(self.config.node_id).to_vec(),
            };
            self.call(id, PendingRequest::BeginQuorumEpoch, Request::BeginQuorumEpoch(request));
        }
    }

    fn end_quorum_epoch(&mut self, voters: Vec<NodeId>) {
        for id in voters {
            let State::Resigned(state) = &self.state else { return };
            let request = EndQuorumEpochRequest {
                cluster_id: Some(self.config.cluster_id.clone()),
                leader: self.config.node_id,
                epoch: state.epoch,
                successors: state.successors.clone(),
            };
            self.call(id, PendingRequest::EndQuorumEpoch, Request::EndQuorumEpoch(request));
        }
    }

    /// Fetches from the leader. While the leader does not respond, also asks other nodes for a newer leader.
    fn follow(&mut self, leader: NodeId, download: Option<Download>) {
        match download {
            Some(download) => self.fetch_snapshot(leader, download),
            None => {
                self.update_own_entry(leader);
                self.fetch(leader);
            }
        }
        if self.calls.is_pausing(leader) {
            self.discover(Some(leader));
        }
    }

    /// Sends UpdateRaftVoter between two fetches if the voter set has outdated addresses of this voter.
    fn update_own_entry(&mut self, leader: NodeId) {
        let Some(voter) = self.own_entry_if_outdated() else { return };
        if !self.calls.is_ready(leader) {
            return;
        }

        // The leader would refuse while the current voters are not committed.
        let is_settled = self.are_voters_committed();
        let State::Follower(follower) = &mut self.state else { return };
        if !is_settled || !follower.has_fetched || follower.next_update > self.now.mono {
            return;
        }

        follower.next_update = self.now.mono + self.config.timers.fetch_timeout;
        let request = UpdateVoterRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            epoch: follower.epoch,
            id: self.config.node_id,
            voter,
        };
        self.call(leader, PendingRequest::UpdateVoter, Request::UpdateVoter(request));
    }

    /// Fetches from one voter or bootstrap server after the other until a response names the leader.
    fn discover(&mut self, leader: Option<NodeId>) {
        if self.calls.is_fetching_elsewhere(leader) {
            return;
        }
        let own = self.config.node_id;
        let bootstrap = self.config.controllers.others(own).filter(|id| !self.voters().contains(*id));
        let peers: Vec<NodeId> = self.voters().others(own).chain(bootstrap).collect();
        for turn in 1..=peers.len() {
            let at = (self.asked_last + turn) % peers.len();
            if Some(peers[at]) != leader && self.calls.is_ready(peers[at]) {
                self.asked_last = at;
                return self.fetch(peers[at]);
            }
        }
    }

    /// Fetches records. A voter waits until its whole log is flushed, because its fetch offset confirms that.
    fn fetch(&mut self, peer: NodeId) {
        if !self.may_report_log_end() && !mutant!(self.config, fetches_before_flush) {
            return;
        }

        let offset = self.log.end;
        let last_epoch = self.log.last_epoch();
        let request = FetchRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            replica: Some(self.own_key()),
            max_wait_ms: i32::try_from(self.config.timers.fetch_max_wait.as_millis()).unwrap_or(i32::MAX),
            max_bytes: MAX_FETCH_BYTES,
            epoch: self.state.epoch(),
            offset,
            last_epoch,
            high_watermark: match self.high_watermark {
                Offset::ZERO => SeenHighWatermark::Unknown,
                known => SeenHighWatermark::At(known),
            },
        };
        self.call(peer, PendingRequest::Fetch { offset, last_epoch }, Request::Fetch(request));
    }

    fn fetch_snapshot(&mut self, peer: NodeId, download: Download) {
        let request = FetchSnapshotRequest {
            cluster_id: Some(self.config.cluster_id.clone()),
            replica: Some(self.own_key()),
            epoch: self.state.epoch(),
            snapshot: download.id,
            position: download.written,
            max_bytes: MAX_FETCH_BYTES,
        };
        let pending = PendingRequest::FetchSnapshot { snapshot: download.id };
        self.call(peer, pending, Request::FetchSnapshot(request));
    }

    fn call(&mut self, to: NodeId, pending: PendingRequest, request: Request) {
        if self.calls.is_ready(to) {
            let id = self.calls.start(to, pending, self.now.mono + self.config.timers.request_timeout);
            self.emit(Output::Call { to, id, request });
        }
    }
}

//! Driver of the raft state machine. It performs its outputs on the metadata log, the quorum-state file, snapshots and
//! connections, and applies committed records.

use bytes::Bytes;
use kr_log::{FlushMark, Origin as AppendOrigin};
use kr_raft::{CallError, CallId, FlushId, Output as Out, RequestId, SnapshotId, VoterSet};
use kr_wire::batch::Batches;
use kr_wire::control::{ControlRecord, LeaderChange, Voter, control_batch};
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::topic_ref::TopicRef;

use super::voter_records::{version_and_voters, voters_record};
use super::{Quorum, QuorumChange, raft_fetch, raft_messages};
use crate::env::{Env, FlushPurpose};
use crate::network::links::{Call, CallBody, CallFailure, CallReply, CallTag, Purpose};
use crate::output::Level;
use crate::request::Token;

/// Maximum size of the committed records that are applied per turn. A few thousand records take some milliseconds.
const APPLY_BYTES: usize = 128 << 10;

/// Quorum with the parts of the node that it uses.
pub(crate) struct QuorumDriver<'a> {
    pub(crate) quorum: &'a mut Quorum,
    pub(crate) env: &'a mut Env,
}

impl QuorumDriver<'_> {
    /// Passes an event to the raft state machine and performs all resulting outputs.
    pub(crate) fn raft_event(&mut self, event: kr_raft::Event) {
        self.quorum.events.push_back(event);
        self.drain_raft();
    }

    /// Performs the outputs of the raft state machine until there are none left.
    pub(crate) fn drain_raft(&mut self) {
        loop {
            while let Some(output) = self.quorum.raft.poll_output() {
                self.raft_output(output);
            }
            let Some(event) = self.quorum.events.pop_front() else { break };
            self.quorum.raft.handle(event, self.env.now);
        }
        self.quorum.fetched = None;
    }

    /// Performs one output of the raft state machine. A failure of the disk stops the node.
    fn raft_output(&mut self, output: Out) {
        match output {
            Out::Persist(election) => {
                let written = self.quorum.store.write_election(&election, self.quorum.raft.voters());
                self.env.must(written, "quorum-state");
            }
            Out::Call { to, id, request } => self.raft_call(to, id, request),
            Out::Reply { id, response } => self.raft_reply(id, &response),
            Out::ReplyFetch { id, response, from, max_bytes } => {
                let max = usize::try_from(max_bytes).unwrap_or(0);
                let records = self.quorum.log.read(from, max, true, self.quorum.log.end_offset());
                match records {
                    Ok(records) => self.reply_raft_fetch(id, &response, records),
                    Err(error) => self.env.fatal(format!("cannot read the metadata log: {error}")),
                }
            }
            Out::ReplyFetchSnapshot { id, response, max_bytes } => {
                self.reply_snapshot(id, response, max_bytes)
            }
            Out::AppendLeaderChange { epoch, offset, leader, voters, granting, voter_set } => {
                let records = [leader_change(leader, &voters, &granting)];
                self.append_control(
                    offset,
                    epoch,
                    &[&records[..], &version_and_voters(voter_set.as_ref())].concat(),
                );
            }
            Out::AppendVoters { epoch, offset, voters, is_upgrade } => {
                let records =
                    if is_upgrade { version_and_voters(Some(&voters)) } else { vec![voters_record(&voters)] };
                self.append_control(offset, epoch, &records);
                self.log_voters(&voters);
            }
            Out::AppendFetched { call, end } => self.append_fetched(call, end),
            Out::Truncate { to } => {
                let truncated = self.quorum.log.truncate_to(to);
                self.env.must(truncated, "the metadata log");
            }
            Out::Flush { id, up_to: _ } => self.flush_metadata(id),
            Out::AppendSnapshot { call, snapshot, position } => {
                let bytes = self.fetched_bytes(call);
                let written = self.quorum.store.append_snapshot(snapshot, position, &bytes);
                self.env.must(written, "a snapshot");
            }
            Out::DropSnapshot { snapshot } => {
                let dropped = self.quorum.store.drop_snapshot(snapshot);
                self.env.must(dropped, "a snapshot");
            }
            Out::InstallSnapshot { snapshot } => self.install_snapshot(snapshot),
            Out::RestartLog { snapshot } => self.restart_log(snapshot),
            Out::HighWatermark(offset) => self.quorum.committed = offset,
            Out::LeaderChanged { leader, epoch } => self.leader_changed(leader, epoch),
            Out::BecameLeader { epoch, epoch_start } => self.quorum.led = Some((epoch, epoch_start)),
            Out::LostLeadership { .. } => {
                self.quorum.led = None;
                self.quorum.changes.push_back(QuorumChange::LostLeadership);
            }
            Out::Stopped => self.quorum.changes.push_back(QuorumChange::Stopped),
            Out::Fatal { reason } => self.env.fatal(reason),
        }
    }

    fn reply_snapshot(&mut self, id: RequestId, response: kr_raft::FetchSnapshotResponse, max_bytes: i32) {
        let max = usize::try_from(max_bytes).unwrap_or(0);
        match self.quorum.store.read_snapshot(response.snapshot, response.position, max) {
            Ok(bytes) => {
                let response = kr_raft::Response::FetchSnapshot(response);
                self.respond(id, &response, bytes);
            }
            Err(error) => self.env.fatal(format!("cannot read snapshot {}: {error}", response.snapshot)),
        }
    }

    fn append_control(&mut self, offset: Offset, epoch: LeaderEpoch, records: &[ControlRecord]) {
        let batch = control_batch(offset, epoch, self.env.now.wall_ms, records);
        let appended = self.quorum.log.append_as_leader(&batch, epoch, AppendOrigin::Raft, self.env.now);
        self.env.must(appended, "the metadata log");
    }

    fn log_voters(&mut self, voters: &VoterSet) {
        let ids: Vec<String> = voters.ids().map(|id| id.to_string()).collect();
        self.env.log(Level::Info, format!("recorded the voters {}", ids.join(", ")));
    }

    fn leader_changed(&mut self, leader: Option<NodeId>, epoch: LeaderEpoch) {
        self.quorum.leader = leader;
        self.quorum.epoch = epoch;
        let who = leader.map_or("nobody".to_owned(), |id| format!("node {id}"));
        self.env.log(Level::Info, format!("{who} leads the quorum in epoch {epoch}"));
        self.quorum.changes.push_back(QuorumChange::Leader);
    }

    fn raft_call(&mut self, node: NodeId, call: CallId, request: kr_raft::Request) {
        let Some((host, port)) = self.quorum.address(node) else {
            self.quorum
                .events
                .push_back(kr_raft::Event::Response { call, result: Err(CallError::Disconnected) });
            return;
        };
        let waits = matches!(request, kr_raft::Request::Fetch(_) | kr_raft::Request::FetchSnapshot(_));
        let purpose = if waits { Purpose::RaftFetch(node) } else { Purpose::Raft(node) };
        let body = match raft_messages::request(&request) {
            Some(message) => CallBody::message(message),
            None => match request {
                kr_raft::Request::Fetch(fetch) => CallBody::Fetch(Box::new(raft_fetch::request(&fetch))),
                _ => unreachable!("every other request of a replica is a message"),
            },
        };
        let timeout = self.env.settings.quorum_request_timeout;
        let tag = CallTag::Raft { call };
        let ended = self.env.links.call(
            purpose,
            (&host, port),
            Call { tag, body, timeout },
            self.env.now,
            &mut self.env.out,
        );
        if let Some(ended) = ended {
            let result = Err(call_error(ended.result.err()));
            self.quorum.events.push_back(kr_raft::Event::Response { call, result });
        }
    }

    /// Handles the response to a request of the raft state machine.
    pub(crate) fn raft_answered(&mut self, call: CallId, result: Result<CallReply, CallFailure>) {
        let result = match result {
            Ok(CallReply::Fetch(response)) => match raft_fetch::read_response(*response) {
                Some((response, records)) => {
                    self.quorum.fetched = Some((call, records));
                    Ok(kr_raft::Response::Fetch(response))
                }
                None => Err(CallError::Malformed),
            },
            Ok(CallReply::Message { response }) => match raft_messages::read_response(*response) {
                Some((response, bytes)) => {
                    self.quorum.fetched = Some((call, bytes));
                    Ok(response)
                }
                None => Err(CallError::Malformed),
            },
            Err(failure) => Err(call_error(Some(failure))),
        };
        self.raft_event(kr_raft::Event::Response { call, result });
    }

    fn raft_reply(&mut self, id: RequestId, response: &kr_raft::Response) {
        match response {
            kr_raft::Response::Fetch(fetch) => self.reply_raft_fetch(id, fetch, Bytes::new()),
            other => self.respond(id, other, Bytes::new()),
        }
    }

    fn respond(&mut self, id: RequestId, response: &kr_raft::Response, bytes: Bytes) {
        let token = Token(id.0);
        let Some(mut message) = raft_messages::response(response, bytes) else { return };
        if self.env.conns.header(token).is_some_and(|(_, version)| version == 0) {
            raft_messages::remove_endpoints(&mut message);
        }
        self.env.respond(token, message);
    }

    fn reply_raft_fetch(&mut self, id: RequestId, response: &kr_raft::FetchResponse, records: Bytes) {
        let token = Token(id.0);
        let Some((correlation_id, version)) = self.env.conns.header(token) else { return };
        let topic = if version >= raft_fetch::FIRST_BY_ID {
            TopicRef::Id(TopicId::METADATA)
        } else {
            TopicRef::Name(StrBytes::from_static_str(raft_messages::METADATA_TOPIC))
        };
        match raft_fetch::response(response, topic, records).encode(correlation_id, version) {
            Ok(frame) => self.env.respond_frame(token, frame.into_iter().map(Into::into).collect()),
            Err(error) => self.env.fatal(format!("an answer cannot be encoded: {error}")),
        }
    }

    fn fetched_bytes(&self, call: CallId) -> Bytes {
        match &self.quorum.fetched {
            Some((of, bytes)) if *of == call => bytes.clone(),
            _ => Bytes::new(),
        }
    }

    fn append_fetched(&mut self, call: CallId, end: Offset) {
        let bytes = self.fetched_bytes(call);
        let mut upto = 0;
        let mut last_epoch = LeaderEpoch(0);
        let mut batches = Batches::new(&bytes);
        while let Some(Ok(batch)) = batches.next() {
            if batch.header.next_offset() > end {
                break;
            }
            last_epoch = batch.header.partition_leader_epoch.unwrap_or(last_epoch);
            upto = batches.position();
        }
        if upto == 0 {
            return;
        }
        let appended = self.quorum.log.append_as_follower(&bytes.slice(..upto), last_epoch, self.env.now);
        self.env.must(appended, "the metadata log");
    }

    fn flush_metadata(&mut self, id: FlushId) {
        let log = &mut self.quorum.log;
        match log.defer_epochs().and_then(|()| log.unflushed()) {
            Ok(Some(request)) => {
                self.env.flush(request.files, FlushPurpose::Metadata { id, mark: request.mark });
            }
            Ok(None) => self.quorum.events.push_back(kr_raft::Event::Flushed { id }),
            Err(error) => self.env.fatal(format!("cannot flush the metadata log: {error}")),
        }
    }

    /// Handles a completed flush of the metadata log.
    pub(crate) fn metadata_flushed(&mut self, id: FlushId, mark: FlushMark) {
        self.quorum.log.flushed(mark);
        self.raft_event(kr_raft::Event::Flushed { id });
    }

    fn restart_log(&mut self, snapshot: SnapshotId) {
        let restarted = self.quorum.log.truncate_fully_and_start_at(snapshot.end);
        self.env.must(restarted, "the metadata log");
    }

    fn install_snapshot(&mut self, snapshot: SnapshotId) {
        let installed = self.quorum.store.install_snapshot(snapshot);
        let Some((image, voters)) = self.env.must(installed, "a snapshot") else { return };
        self.quorum.events.push_front(kr_raft::Event::SnapshotLoaded { voters });
        self.restart_log(snapshot);
        self.quorum.loader.install(image);
        self.quorum.unpublished = true;
        self.quorum.applied = snapshot.end;
        self.quorum.committed = self.quorum.committed.max(snapshot.end);
        let size = self.quorum.store.snapshot_size(snapshot).unwrap_or(0);
        self.quorum.snapshots.add(kr_raft::Snapshot { id: snapshot, size }, self.env.now.mono);
    }

    /// Applies committed records. Returns `true` if there were any, and `None` after a fatal error.
    pub(crate) fn apply_committed(&mut self) -> Option<bool> {
        let from = self.quorum.applied;
        if !self.quorum.may_apply || from >= self.quorum.committed {
            return Some(false);
        }
        let applied = match self.quorum.log.read(from, APPLY_BYTES, true, self.quorum.committed) {
            Ok(bytes) => self.quorum.apply(&bytes),
            Err(error) => Err(format!("cannot read the metadata log at {from}: {error}")),
        };
        if let Err(reason) = applied {
            self.env.fatal(reason);
            return None;
        }
        self.quorum.may_apply = self.quorum.applied >= self.quorum.committed;
        Some(self.quorum.applied > from)
    }
}

fn leader_change(leader: NodeId, voters: &[NodeId], granting: &[NodeId]) -> ControlRecord {
    let list = |ids: &[NodeId]| ids.iter().map(|id| Voter { voter_id: *id }).collect();
    ControlRecord::LeaderChange(LeaderChange {
        leader_id: leader,
        voters: list(voters),
        granting_voters: list(granting),
    })
}

fn call_error(failure: Option<CallFailure>) -> CallError {
    match failure {
        Some(CallFailure::TimedOut) => CallError::TimedOut,
        Some(CallFailure::Unsupported) => CallError::UnsupportedVersion,
        Some(CallFailure::Garbled) => CallError::Malformed,
        Some(CallFailure::Refused | CallFailure::Disconnected) | None => CallError::Disconnected,
    }
}

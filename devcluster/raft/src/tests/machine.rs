//! A single replica with an in-memory disk that can lose data that was not flushed.
//!
//! It performs all outputs itself, except calls, replies and flushes, which it returns as effects.

use std::collections::BTreeMap;
use std::rc::Rc;

use kr_wire::ids::{DirectoryId, LeaderEpoch, NodeId, Offset, Uuid};
use kr_wire::time::Now;

use crate::{
    BatchSpan, CallId, Config, Election, Endpoint, Event, FlushId, KRAFT_VERSIONS, Output, Raft, ReplicaKey,
    Request, RequestId, Response, Snapshot, SnapshotId, Stored, Timers, Voter, VoterSet,
};

/// Record of the log. The value 0 stands for a control record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) epoch: LeaderEpoch,
    pub(crate) value: u64,
    /// Content of a KRAFT_VOTERS record.
    pub(crate) voters: Option<Rc<VoterSet>>,
    /// False if the next record belongs to the same batch.
    ends_batch: bool,
}

impl Record {
    /// Creates a record in a batch of its own.
    pub(crate) fn new(epoch: LeaderEpoch, value: u64) -> Self {
        Self { epoch, value, voters: None, ends_batch: true }
    }
}

/// Returns the voter sets in records that begin at `start`, each with its end offset.
pub(crate) fn voter_sets(
    records: &[Record],
    start: i64,
) -> impl DoubleEndedIterator<Item = (Offset, &VoterSet)> {
    let sets = records.iter().enumerate();
    sets.filter_map(move |(at, record)| Some((Offset(start + at as i64 + 1), record.voters.as_deref()?)))
}

/// Log in memory: the records and the offset of the first one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct MemLog {
    pub(crate) start: i64,
    pub(crate) records: Vec<Record>,
}

impl MemLog {
    pub(crate) fn end(&self) -> i64 {
        self.start + self.records.len() as i64
    }

    pub(crate) fn at(&self, offset: i64) -> Option<&Record> {
        usize::try_from(offset - self.start).ok().and_then(|at| self.records.get(at))
    }

    /// Appends a control batch whose last record contains the voters.
    fn append_control(&mut self, epoch: LeaderEpoch, count: usize, voters: Option<&VoterSet>) {
        let record = Record::new(epoch, 0);
        self.records.extend(std::iter::repeat_n(Record { ends_batch: false, ..record.clone() }, count - 1));
        self.records.push(Record { voters: voters.cloned().map(Rc::new), ..record });
    }

    pub(crate) fn truncate(&mut self, to: i64) {
        self.records.truncate(usize::try_from(to - self.start).unwrap_or(0));
    }

    fn trim(&mut self, start: i64) {
        if start > self.end() {
            *self = Self { start, records: Vec::new() };
        } else if start > self.start {
            self.records.drain(..(start - self.start) as usize);
            self.start = start;
        }
    }

    fn epochs(&self) -> Vec<(LeaderEpoch, Offset)> {
        let mut epochs: Vec<(LeaderEpoch, Offset)> = Vec::new();
        for (at, record) in self.records.iter().enumerate() {
            if epochs.last().is_none_or(|(epoch, _)| *epoch != record.epoch) {
                epochs.push((record.epoch, Offset(self.start + at as i64)));
            }
        }
        epochs
    }
}

/// Disk content, and the part of it that survives a crash.
#[derive(Clone, Debug, Default)]
pub(crate) struct Disk {
    pub(crate) election: Option<Election>,
    pub(crate) log: MemLog,
    /// All records below this offset are flushed.
    pub(crate) flushed: i64,
    /// Log at the time of the last flush. May still contain records that were truncated since.
    durable: MemLog,
    flushing: Option<(MemLog, i64)>,
    /// Snapshots with all records that they cover.
    pub(crate) snapshots: BTreeMap<SnapshotId, Vec<Record>>,
    partial: Vec<Record>,
    /// Voters of the bootstrap snapshot.
    pub(crate) initial_voters: Option<VoterSet>,
}

impl Disk {
    /// Loses data that was not flushed: goes back to the last flush, or keeps `kept` modulo n of the n unflushed
    /// records.
    pub(crate) fn crash(&mut self, to_last_flush: bool, kept: u64) {
        if to_last_flush {
            self.log = self.durable.clone();
        } else {
            let unflushed = (self.log.end() - self.flushed).max(0) as u64;
            self.log.truncate(self.flushed + (kept % (unflushed + 1)) as i64);
            while self.log.records.pop_if(|last| !last.ends_batch).is_some() {}
        }
        self.durable = self.log.clone();
        self.flushed = self.log.end();
        self.flushing = None;
        self.partial.clear();
    }

    fn restart_log(&mut self, start: i64) {
        self.log = MemLog { start, records: Vec::new() };
        self.durable = self.log.clone();
        self.flushed = start;
    }

    /// Returns the voters of the latest snapshot and of the log after it.
    pub(crate) fn voters(&self) -> Vec<(Offset, VoterSet)> {
        let (end, first) = match self.snapshots.last_key_value() {
            Some((id, records)) => (id.end, voter_sets(records, 0).next_back().map(|(_, set)| set)),
            None => (Offset::ZERO, self.initial_voters.as_ref()),
        };
        let later = voter_sets(&self.log.records, self.log.start).filter(|(at, _)| *at > end);
        first.map(|set| (end, set)).into_iter().chain(later).map(|(at, set)| (at, set.clone())).collect()
    }

    fn stored(&self) -> Stored {
        Stored {
            election: self.election,
            log_start: Offset(self.log.start),
            log_end: Offset(self.log.end()),
            flushed: Offset(self.log.end()),
            epochs: self.log.epochs(),
            voters: self.voters(),
            snapshots: self
                .snapshots
                .iter()
                .map(|(id, records)| Snapshot { id: *id, size: records.len() as i64 })
                .collect(),
        }
    }
}

/// Response together with the records that the driver adds.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Answer {
    pub(crate) response: Response,
    pub(crate) records: Vec<Record>,
}

/// Output of a machine for its environment.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Effect {
    Call {
        to: NodeId,
        id: CallId,
        request: Request,
    },
    Reply {
        id: RequestId,
        answer: Answer,
    },
    Flush {
        id: FlushId,
        up_to: Offset,
    },
    /// Output that the machine has already performed. Tests can inspect it.
    Done(Output),
}

/// A replica that can be stopped and started.
pub(crate) struct Machine {
    pub(crate) id: NodeId,
    pub(crate) config: Config,
    pub(crate) disk: Disk,
    pub(crate) raft: Option<Raft>,
    /// Number of starts. Messages to an earlier run are lost.
    pub(crate) life: u64,
    /// Committed records from offset 0.
    pub(crate) applied: Vec<Record>,
    /// Maximum number of records in a fetch response or in a part of a snapshot.
    pub(crate) portion: usize,
}

/// Creates the configuration of a node, given the ids of the voters.
pub(crate) fn config(id: i32, voters: &[i32], timers: Timers) -> Config {
    let voters = VoterSet::new(voters.iter().map(|id| (NodeId(*id), voter(*id, None))));
    let is_voter = voters.contains(NodeId(id));
    let mut config = Config::new(NodeId(id), first_directory(id), "cluster", voters, timers);
    config.can_become_voter = is_voter;
    config
}

/// Returns the entry of a controller in a voter set.
pub(crate) fn voter(id: i32, directory: Option<DirectoryId>) -> Voter {
    let endpoint = Endpoint { listener: "CONTROLLER".into(), host: format!("node{id}"), port: 9093 };
    Voter { directory, endpoints: vec![endpoint], kraft_versions: KRAFT_VERSIONS }
}

fn first_directory(id: i32) -> DirectoryId {
    DirectoryId(Uuid::from_u128(1000 + id as u128))
}

impl Machine {
    /// Lets the node know all controllers, including those that are not voters.
    pub(crate) fn know_controllers(&mut self, ids: &[i32]) {
        self.config.controllers = VoterSet::new(ids.iter().map(|id| (NodeId(*id), voter(*id, None))));
        self.config.can_become_voter = ids.contains(&self.id.0);
    }

    /// Moves the static voters from the configuration to the bootstrap snapshot, which only they have.
    pub(crate) fn format_as_dynamic(&mut self) {
        let voters = std::mem::take(&mut self.config.voters);
        let initial = voters.ids().map(|id| (id, voter(id.0, Some(first_directory(id.0)))));
        self.disk.initial_voters = voters.contains(self.id).then(|| VoterSet::new(initial));
    }

    /// Gives the stopped node of a dynamic quorum an empty disk with a new directory id. Returns the old disk.
    pub(crate) fn replace_disk(&mut self) -> Disk {
        self.config.directory_id = DirectoryId(Uuid::from_u128(self.config.directory_id.0.as_u128() + 1000));
        self.config.voters = VoterSet::default();
        std::mem::take(&mut self.disk)
    }

    pub(crate) fn key(&self) -> ReplicaKey {
        ReplicaKey { id: self.id, directory: Some(self.config.directory_id) }
    }

    pub(crate) fn new(config: Config) -> Self {
        let id = config.node_id;
        let disk = Disk::default();
        Self { id, config, disk, raft: None, life: 0, applied: Vec::new(), portion: 10 }
    }

    /// Starts the replica from its disk.
    pub(crate) fn start(&mut self, seed: u64, now: Now) -> Vec<Effect> {
        self.life += 1;
        self.applied.clear();
        self.disk.flushed = self.disk.log.end();
        self.disk.durable = self.disk.log.clone();
        self.raft = Some(Raft::new(self.config.clone(), self.disk.stored(), seed, now));
        self.drain(&[])
    }

    /// Handles an event. `records` is the data that came with a response.
    pub(crate) fn handle(&mut self, event: Event, records: &[Record], now: Now) -> Vec<Effect> {
        if let Event::Flushed { .. } = event
            && let Some((log, up_to)) = self.disk.flushing.take()
        {
            self.disk.durable = log;
            self.disk.durable.truncate(up_to);
            self.disk.flushed = self.disk.flushed.max(up_to);
        }
        let Some(raft) = &mut self.raft else { return Vec::new() };
        raft.handle(event, now);
        self.drain(records)
    }

    /// Handles a response, after adding the headers of its batches.
    pub(crate) fn answer(&mut self, call: CallId, mut answer: Answer, now: Now) -> Vec<Effect> {
        match &mut answer.response {
            Response::Fetch(fetch) => {
                let Some(raft) = &self.raft else { return Vec::new() };
                let mut end = raft.status().log_end;
                for batch in answer.records.split_inclusive(|record| record.ends_batch) {
                    let (base, last) = (end, &batch[batch.len() - 1]);
                    end = base + batch.len() as i64;
                    let voters = last.voters.as_deref().cloned();
                    fetch.batches.push(BatchSpan { base, end, epoch: last.epoch, voters });
                }
            }
            Response::FetchSnapshot(snapshot) => snapshot.bytes = answer.records.len() as i64,
            _ => {}
        }
        self.handle(Event::Response { call, result: Ok(answer.response) }, &answer.records, now)
    }

    /// Appends a record if this machine is the leader.
    pub(crate) fn propose(&mut self, value: u64, now: Now) -> Option<Vec<Effect>> {
        let position = self.raft.as_ref()?.leader_position()?;
        assert_eq!(position.next.0, self.disk.log.end(), "leader {} has the wrong log end offset", self.id);
        self.disk.log.records.push(Record::new(position.epoch, value));
        let event = Event::Appended { epoch: position.epoch, end: Offset(self.disk.log.end()) };
        Some(self.handle(event, &[], now))
    }

    /// Creates a snapshot of all committed records.
    pub(crate) fn snapshot(&mut self, now: Now) -> Vec<Effect> {
        let Some(last) = self.applied.last() else { return Vec::new() };
        let id = SnapshotId { end: Offset(self.applied.len() as i64), epoch: last.epoch };
        self.disk.snapshots.insert(id, self.applied.clone());
        let snapshot = Snapshot { id, size: self.applied.len() as i64 };
        self.handle(Event::SnapshotCreated { snapshot }, &[], now)
    }

    /// Deletes the log and the snapshots before the latest snapshot.
    pub(crate) fn trim(&mut self, now: Now) -> Vec<Effect> {
        let Some(latest) = self.disk.snapshots.keys().next_back().copied() else { return Vec::new() };
        self.disk.snapshots.retain(|id, _| id.end >= latest.end);
        let start = latest.end.0;
        if start <= self.disk.log.start {
            return Vec::new();
        }
        self.disk.log.trim(start);
        self.disk.durable.trim(start);
        if let Some((log, _)) = &mut self.disk.flushing {
            log.trim(start);
        }
        self.handle(Event::LogStartMoved { start: Offset(start) }, &[], now)
    }

    fn drain(&mut self, records: &[Record]) -> Vec<Effect> {
        let mut effects = Vec::new();
        let mut loaded = None;
        while let Some(output) = self.raft.as_mut().and_then(Raft::poll_output) {
            if let Output::InstallSnapshot { .. } = output {
                let voters = voter_sets(&self.disk.partial, 0).next_back().map(|(_, set)| set.clone());
                loaded = Some(Event::SnapshotLoaded { voters });
            }
            effects.push(self.perform(output, records));
        }
        if let Some((event, now)) = loaded.zip(self.raft.as_ref().map(|raft| raft.now)) {
            effects.extend(self.handle(event, &[], now));
        }
        effects
    }

    fn perform(&mut self, output: Output, records: &[Record]) -> Effect {
        let disk = &mut self.disk;
        match &output {
            Output::Call { to, id, request } => {
                return Effect::Call { to: *to, id: *id, request: request.clone() };
            }
            Output::Reply { id, response } => {
                let answer = Answer { response: response.clone(), records: Vec::new() };
                return Effect::Reply { id: *id, answer };
            }
            Output::ReplyFetch { id, response, from, .. } => {
                let skipped = usize::try_from(from.0 - disk.log.start)
                    .expect("the leader has the records that it sends");
                let batches = disk.log.records[skipped..].split_inclusive(|record| record.ends_batch);
                let records = batches.take(self.portion).flatten().cloned().collect();
                let answer = Answer { response: Response::Fetch(response.clone()), records };
                return Effect::Reply { id: *id, answer };
            }
            Output::ReplyFetchSnapshot { id, response, .. } => {
                let skipped = usize::try_from(response.position).expect("position was checked");
                let content = disk.snapshots.get(&response.snapshot).expect("snapshot was checked");
                let records = content[skipped..].iter().take(self.portion).cloned().collect();
                let answer = Answer { response: Response::FetchSnapshot(response.clone()), records };
                return Effect::Reply { id: *id, answer };
            }
            Output::Persist(election) => disk.election = Some(*election),
            Output::AppendLeaderChange { epoch, offset, voter_set, .. } => {
                assert_eq!(offset.0, disk.log.end());
                disk.log.append_control(*epoch, if voter_set.is_some() { 3 } else { 1 }, voter_set.as_ref());
            }
            Output::AppendVoters { epoch, offset, voters, is_upgrade } => {
                assert_eq!(offset.0, disk.log.end());
                disk.log.append_control(*epoch, if *is_upgrade { 2 } else { 1 }, Some(voters));
            }
            Output::AppendFetched { end, .. } => {
                let count = usize::try_from(end.0 - disk.log.end()).expect("an append extends the log");
                disk.log.records.extend_from_slice(&records[..count]);
            }
            Output::Truncate { to } => {
                disk.log.truncate(to.0);
                disk.flushed = disk.flushed.min(to.0);
                if let Some((_, up_to)) = &mut disk.flushing {
                    *up_to = (*up_to).min(to.0);
                }
            }
            Output::Flush { id, up_to } => {
                assert!(disk.flushing.is_none(), "only one flush runs at a time");
                disk.flushing = Some((disk.log.clone(), up_to.0));
                return Effect::Flush { id: *id, up_to: *up_to };
            }
            Output::AppendSnapshot { position, .. } => {
                disk.partial.truncate(usize::try_from(*position).expect("the position is not negative"));
                assert_eq!(disk.partial.len() as i64, *position);
                disk.partial.extend_from_slice(records);
            }
            Output::DropSnapshot { .. } => disk.partial.clear(),
            Output::InstallSnapshot { snapshot } => self.install(*snapshot),
            Output::RestartLog { snapshot } => disk.restart_log(snapshot.end.0),
            Output::HighWatermark(to) => self.apply(to.0),
            Output::LeaderChanged { .. }
            | Output::BecameLeader { .. }
            | Output::LostLeadership { .. }
            | Output::Stopped
            | Output::Fatal { .. } => {}
        }
        Effect::Done(output)
    }

    fn install(&mut self, id: SnapshotId) {
        let disk = &mut self.disk;
        let content = std::mem::take(&mut disk.partial);
        assert_eq!(content.len() as i64, id.end.0, "a snapshot contains all records before its end");
        self.applied.clone_from(&content);
        disk.snapshots.retain(|other, _| other.end > id.end);
        disk.snapshots.insert(id, content);
        disk.restart_log(id.end.0);
        if let Some((log, up_to)) = &mut disk.flushing {
            *log = disk.log.clone();
            *up_to = id.end.0;
        }
    }

    fn apply(&mut self, to: i64) {
        let done = self.applied.len() as i64;
        if done < self.disk.log.start {
            let newest = self.disk.snapshots.iter().next_back().expect("a trimmed log has a snapshot");
            self.applied.clone_from(newest.1);
        }
        for offset in self.applied.len() as i64..to {
            self.applied.push(self.disk.log.at(offset).expect("committed records are in the log").clone());
        }
    }
}

//! Observations of a scenario's cluster: the files of its logs, the account of each node, and its clients.
//!
//! The questions about events consider all since the end of the first step, whoever has caused them.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;
use std::time::{Duration, Instant};

use kr_client::ErrorCode;
use kr_client::cluster_view::Broker;
use kr_client::produce::Acks;
use kr_devcluster::{NodeView, State};
use kr_kafka::coordinator::partition_for;
use kr_metadata::Partition;
use kr_monitor::lab::report::Report;
use kr_monitor::lab::scenario::ProbeView;
use kr_monitor::replicated_log::{LogReader, ReplicaLog, ReplicatedLog};
use kr_monitor::snapshot::Time;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset, PartitionId};

use crate::cast::{CONSUMERS, Cast, GROUP, OFFSETS_PARTITIONS, TOPIC, VOTERS, node_name};
use crate::history::{History, Term};
use crate::log_files::{LogFiles, METADATA_LOG, Record};
use crate::lookup::Lookup;

/// Log that a scenario can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Log {
    Metadata,
    /// The scenario's partition.
    Partition,
    /// The partition of `__consumer_offsets` that has the scenario's group.
    Offsets,
}

impl Log {
    /// Returns the topic and the partition.
    pub(crate) fn partition(self) -> (&'static str, PartitionId) {
        match self {
            Self::Metadata => ("__cluster_metadata", PartitionId(0)),
            Self::Partition => (TOPIC, PartitionId(0)),
            Self::Offsets => ("__consumer_offsets", partition_for(GROUP, OFFSETS_PARTITIONS)),
        }
    }

    /// Returns `TOPIC-PARTITION`, which is also the name of its directories.
    pub(crate) fn name(self) -> String {
        let (topic, partition) = self.partition();
        format!("{topic}-{partition}")
    }
}

/// News about the cluster.
#[derive(Debug)]
pub(crate) enum Observation {
    /// Status of all nodes, and the high watermarks that leaders have reported.
    Nodes(Vec<NodeView>, Vec<(Log, Offset)>),
    Probe(Acks, Box<Report>),
    /// The producer of this probe has had its last acknowledgement.
    ProducerStopped(Acks),
    /// State of the consumer with this index.
    Consumer(usize, ConsumerState),
    /// The consumers' group has committed this offset.
    Committed(Offset),
    /// Answer of one broker to a request for metadata.
    Brokers(Vec<Broker>),
    /// Error for the registration of a second broker with the same id.
    TwinRefused(ErrorCode),
    /// The creation of a topic has had no answer for this time.
    TimedOut(Duration),
    /// An offset was looked up in the files of the leader.
    LookedUp(Lookup),
    /// A client in the background has ended with this error.
    Failed(String),
}

/// Consumer by its own account.
#[derive(Clone, Debug, Default)]
pub(crate) struct ConsumerState {
    /// Its partitions; `None` before its first assignment and during a rebalance.
    pub(crate) partitions: Option<Vec<PartitionId>>,
    /// Partitions that it had before the last rebalance.
    pub(crate) former_partitions: Vec<PartitionId>,
    /// Offsets that it has read in the first partition.
    pub(crate) read: Option<Range<Offset>>,
    pub(crate) died: Option<Instant>,
}

impl ConsumerState {
    pub(crate) fn reads_first_partition(&self) -> bool {
        self.partitions.as_ref().is_some_and(|partitions| partitions.contains(&PartitionId(0)))
    }
}

/// Everything that was observed.
#[derive(Debug)]
pub(crate) struct Observed {
    pub(crate) cast: Cast,
    /// End of the committed metadata when the roles were given.
    cast_at: Offset,
    /// Start of the current step.
    pub(crate) step_began: Time,
    /// End of the committed metadata at that time.
    pub(crate) step_began_at: Offset,
    /// Time of the last look at the nodes.
    pub(crate) looked: Instant,
    pub(crate) history: History,
    files: BTreeMap<(Log, NodeId), LogFiles>,
    nodes: Vec<NodeView>,
    high_watermarks: BTreeMap<Log, Offset>,
    pub(crate) probes: Vec<ProbeView>,
    /// Number of records acknowledged with `acks=all` in the first report without an active controller.
    acknowledged_with_controller: Option<u64>,
    pub(crate) consumers: BTreeMap<usize, ConsumerState>,
    pub(crate) group_offset: Option<Offset>,
    pub(crate) brokers: Vec<Broker>,
    pub(crate) twin_refusal: Option<ErrorCode>,
    pub(crate) timed_out: Option<Duration>,
    pub(crate) lookup: Option<Lookup>,
    /// Error that keeps the cluster from being observed.
    pub(crate) hindrance: Option<String>,
    /// Error that ends the current step.
    pub(crate) failure: Option<String>,
}

impl Observed {
    /// Creates the state before the first observation of the cluster in a directory.
    pub(crate) fn new(directory: &Path, state: &State, probes: &[Acks]) -> Self {
        let mut files = BTreeMap::new();
        for node in &state.nodes {
            let mut follow = |log, name: &str| {
                files.insert(
                    (log, NodeId(node.id)),
                    LogFiles::new(directory.join(node.dir_name()).join(name)),
                );
            };
            follow(Log::Metadata, METADATA_LOG);
            if node.roles.is_broker() {
                follow(Log::Partition, &Log::Partition.name());
                follow(Log::Offsets, &Log::Offsets.name());
            }
        }

        let probe = |acks: &Acks| ProbeView { acks: *acks, is_stopped: false, report: Report::default() };
        Self {
            cast: Cast::FIRST,
            cast_at: Offset::ZERO,
            step_began: Time::default(),
            step_began_at: Offset::ZERO,
            looked: Instant::now(),
            history: History::default(),
            files,
            nodes: Vec::new(),
            high_watermarks: BTreeMap::new(),
            probes: probes.iter().map(probe).collect(),
            acknowledged_with_controller: None,
            consumers: BTreeMap::new(),
            group_offset: None,
            brokers: Vec::new(),
            twin_refusal: None,
            timed_out: None,
            lookup: None,
            hindrance: None,
            failure: None,
        }
    }

    /// Gives the roles to the nodes that have them now.
    pub(crate) fn recast(&mut self) {
        self.cast.controller = self.active_controller().map_or(self.cast.controller, |(active, _)| active);
        self.cast.leader =
            self.partition(Log::Partition).and_then(|now| now.leader).unwrap_or(self.cast.leader);
        self.cast_at = self.history.end;
        self.step_began_at = self.history.end;
    }

    /// Adds an observation.
    pub(crate) fn add(&mut self, observation: Observation) {
        match observation {
            Observation::Nodes(nodes, marks) => {
                let committed =
                    nodes.iter().filter_map(|node| Some((Log::Metadata, Offset(node.high_watermark?))));
                committed.chain(marks).for_each(|(log, mark)| self.raise_high_watermark(log, mark));
                self.nodes = nodes.into_iter().map(|node| self.with_last_account(node)).collect();
                self.looked = Instant::now();
                self.read_files();
            }
            Observation::Probe(acks, report) => {
                if acks == Acks::All {
                    let first = self.acknowledged_with_controller.unwrap_or(report.counts.acknowledged);
                    self.acknowledged_with_controller = self.active_controller().is_none().then_some(first);
                }
                if let Some(probe) = self.probes.iter_mut().find(|probe| probe.acks == acks) {
                    probe.report = *report;
                }
            }
            Observation::ProducerStopped(acks) => {
                self.probes.iter_mut().for_each(|probe| probe.is_stopped |= probe.acks == acks);
            }
            Observation::Consumer(index, state) => {
                // A consumer gets only committed records.
                state.read.iter().for_each(|read| self.raise_high_watermark(Log::Partition, read.end));
                self.consumers.insert(index, state);
            }
            Observation::Committed(offset) => self.group_offset = Some(offset),
            Observation::Brokers(brokers) => self.brokers = brokers,
            Observation::TwinRefused(code) => self.twin_refusal = Some(code),
            Observation::TimedOut(waited) => self.timed_out = Some(waited),
            Observation::LookedUp(lookup) => self.lookup = Some(lookup),
            Observation::Failed(error) => self.failure = Some(error),
        }
    }

    /// Gives a frozen node the role that it last reported. It still believes that.
    fn with_last_account(&self, node: NodeView) -> NodeView {
        match self.node(NodeId(node.id)) {
            Some(last) if node.state == "paused" => NodeView {
                quorum: last.quorum.clone(),
                epoch: last.epoch,
                time_left: last.time_left.clone(),
                ..node
            },
            _ => node,
        }
    }

    fn raise_high_watermark(&mut self, log: Log, mark: Offset) {
        let known = self.high_watermarks.entry(log).or_insert(mark);
        *known = mark.max(*known);
    }

    /// Reads the logs. They are read after the high watermarks, so that the newest replica has all committed records.
    pub(crate) fn read_files(&mut self) {
        self.hindrance = None;
        for ((log, node), files) in &mut self.files {
            if let Err(error) = files.refresh() {
                self.hindrance = Some(format!("cannot read {} of {}: {error}", log.name(), node_name(*node)));
                return;
            }
        }

        let committed = self.high_watermark(Log::Metadata).unwrap_or_default();
        let Some(newest) = self.newest(Log::Metadata) else { return };
        let records = self.files[&(Log::Metadata, newest)].records_from(self.history.end);
        let replayed = records
            .take_while(|record| record.offset < committed)
            .try_for_each(|record| self.history.add(record));
        self.hindrance = replayed.err();
    }

    /// Returns the highest high watermark that was reported. That of a dead leader may have risen after its last report.
    pub(crate) fn high_watermark(&self, log: Log) -> Option<Offset> {
        let leader = self.partition(log).and_then(|partition| partition.leader);
        self.high_watermarks
            .get(&log)
            .copied()
            .filter(|_| leader.is_none_or(|leader| self.is_running(leader)))
    }

    /// Returns the replica of a node. Controllers have only the metadata log.
    pub(crate) fn files(&self, log: Log, node: NodeId) -> &LogFiles {
        &self.files[&(log, node)]
    }

    /// Returns the node with the longest of the replicas that have the latest epoch.
    pub(crate) fn newest(&self, log: Log) -> Option<NodeId> {
        let replicas = self.files.iter().filter(|((own, _), _)| *own == log);
        let rank = |files: &LogFiles| (files.epochs().last().map(|(epoch, _)| *epoch), files.offsets().end);
        replicas.max_by_key(|(_, files)| rank(files)).map(|((_, node), _)| *node)
    }

    /// Returns the replicas of a log on some nodes.
    pub(crate) fn replicas(&self, log: Log, nodes: &[NodeId]) -> ReplicatedLog {
        let replica = |id: &NodeId| {
            let (role, is_leader) = self.role_of(log, *id);
            let truncated = self.truncated(log, *id);
            let truncated = truncated.first().zip(truncated.last());
            ReplicaLog {
                node: node_name(*id),
                role,
                is_leader,
                fault: self.fault_of(*id),
                truncated: truncated.map(|(first, last)| first.offset..Offset(last.offset.0 + 1)),
                ..self.extent(log, *id)
            }
        };

        let has_readers = log == Log::Partition;
        ReplicatedLog {
            name: if log == Log::Metadata { "Metadata log".to_owned() } else { log.name() },
            high_watermark: self.high_watermark(log),
            replicas: nodes.iter().map(replica).collect(),
            readers: self
                .consumers
                .iter()
                .filter(|_| has_readers)
                .map(|(index, state)| reader(*index, state))
                .collect(),
            group_offset: self.group_offset.filter(|_| has_readers),
        }
    }

    /// Returns a replica with only its offsets and epochs.
    fn extent(&self, log: Log, node: NodeId) -> ReplicaLog {
        let files = self.files(log, node);
        ReplicaLog { offsets: Some(files.offsets()), epochs: files.epochs(), ..ReplicaLog::default() }
    }

    /// Returns those records that the newest replica rules out.
    fn ruled_out<'a>(&self, log: Log, records: impl Iterator<Item = &'a Record>) -> Vec<&'a Record> {
        let Some(newest) = self.newest(log).map(|node| self.extent(log, node)) else { return Vec::new() };
        records.filter(|record| newest.rules_out(record.offset, record.epoch)).collect()
    }

    /// Returns the diverged records that a node has.
    pub(crate) fn diverged(&self, log: Log, node: NodeId) -> Vec<&Record> {
        self.ruled_out(log, self.files(log, node).records_from(Offset::ZERO))
    }

    /// Returns the diverged records that a node has had.
    pub(crate) fn truncated(&self, log: Log, node: NodeId) -> Vec<&Record> {
        self.ruled_out(log, self.files(log, node).removed.iter().map(|(_, record)| record))
    }

    /// Returns the word for the role of a node, and true if it leads. Controllers give their own account.
    fn role_of(&self, log: Log, id: NodeId) -> (&'static str, bool) {
        if log == Log::Metadata {
            return match self.node(id).and_then(|node| node.quorum.as_deref()) {
                None => ("", false),
                Some(_) if !VOTERS.contains(&id) => ("observer", false),
                Some("leader") => ("active", true),
                Some(_) if self.active_controller().is_none() => ("leaderless", false),
                Some("follower") => ("standby", false),
                Some(_) => ("electing", false),
            };
        }

        let Some(partition) = self.partition(log) else { return ("", false) };
        let believes_so =
            self.fault_of(id) == Some(CUT_OFF) && self.node(id).is_some_and(|node| node.leading > Some(0));
        match partition.leader {
            Some(leader) if leader == id => {
                (if log == Log::Offsets { "coordinator" } else { "leader" }, true)
            }
            _ if believes_so => ("old leader", true),
            _ if partition.isr.contains(&id) => ("in sync", false),
            _ => ("out of sync", false),
        }
    }

    /// Returns the word for the fault of a node, if it has one.
    pub(crate) fn fault_of(&self, id: NodeId) -> Option<&'static str> {
        let node = self.node(id)?;
        match node.state.as_str() {
            "running" => (node.cut_off.len() + 1 == self.nodes.len()).then_some(CUT_OFF),
            "paused" => Some("frozen"),
            _ => Some("down"),
        }
    }

    /// Returns a node by its own account.
    pub(crate) fn node(&self, id: NodeId) -> Option<&NodeView> {
        self.nodes.iter().find(|node| node.id == id.0)
    }

    /// Returns a partition according to the committed metadata.
    pub(crate) fn partition(&self, log: Log) -> Option<&Partition> {
        let (topic, partition) = log.partition();
        self.history.image.partition_by_name(topic, partition)
    }

    /// Returns true unless the node is known to be down or frozen.
    pub(crate) fn is_running(&self, id: NodeId) -> bool {
        self.node(id).is_none_or(NodeView::is_running)
    }

    /// Returns true if a node has applied the metadata record at an offset.
    pub(crate) fn has_applied(&self, id: NodeId, offset: Offset) -> bool {
        self.node(id).is_some_and(|node| node.applied > Some(offset.0))
    }

    /// Returns the voter that reports itself as the leader of the highest epoch, with that epoch.
    pub(crate) fn active_controller(&self) -> Option<(NodeId, LeaderEpoch)> {
        let active = self.nodes.iter().filter(|node| node.quorum.as_deref() == Some("leader"));
        active
            .filter_map(|node| Some((NodeId(node.id), LeaderEpoch(node.epoch?))))
            .max_by_key(|(_, epoch)| *epoch)
    }

    /// Returns the active controller if the first one follows it, and has applied all that is committed.
    pub(crate) fn followed_by_former_controller(&self) -> Option<(NodeId, LeaderEpoch)> {
        let (active, epoch) = self.active_controller()?;
        let former = self.node(self.cast.controller)?;
        let follows = former.quorum.as_deref() == Some("follower") && former.epoch == Some(epoch.0);
        (follows && former.applied? >= self.history.end.0).then_some((active, epoch))
    }

    /// Returns the partition if all its replicas are in sync, and every probe has read a record from it.
    pub(crate) fn running_partition(&self) -> Option<&Partition> {
        let partition = self.partition(Log::Partition)?;
        let has_traffic = self.probes.iter().all(|probe| probe.report.counts.read > 0);
        (has_traffic && partition.isr.len() == partition.replicas.len()).then_some(partition)
    }

    /// Returns the latest report of a probe.
    pub(crate) fn probe(&self, acks: Acks) -> Option<&Report> {
        self.probes.iter().find(|probe| probe.acks == acks).map(|probe| &probe.report)
    }

    /// Returns the report of the probe with `acks=all` if it has had an acknowledgement after a time, and has checked all
    /// those before.
    pub(crate) fn probe_after(&self, time: Time) -> Option<&Report> {
        self.probe(Acks::All)
            .filter(|report| report.acknowledged_at > Some(time) && report.checked_until > time)
    }

    /// Returns the number of records that were acknowledged with `acks=all` since the last controller was active.
    pub(crate) fn acknowledged_without_controller(&self) -> Option<u64> {
        self.probe(Acks::All)?.counts.acknowledged.checked_sub(self.acknowledged_with_controller?)
    }

    /// Returns the first election of a controller.
    pub(crate) fn election(&self) -> Option<&Term> {
        self.history.controllers.iter().find(|term| term.offset >= self.cast_at)
    }

    /// Returns the election that has replaced the first controller.
    pub(crate) fn successor(&self) -> Option<&Term> {
        self.history
            .controllers
            .iter()
            .find(|term| term.offset >= self.cast_at && term.node != self.cast.controller)
    }

    /// Returns the election that has replaced the first leader of the partition.
    pub(crate) fn new_leader(&self) -> Option<&Term> {
        self.history.leaders.iter().find(|term| term.offset >= self.cast_at && term.node != self.cast.leader)
    }

    /// Returns the change that has brought the first leader of the partition back into the ISR after that.
    pub(crate) fn rejoined_isr(&self) -> Option<&Term> {
        let replaced = self.new_leader()?.offset;
        self.history
            .leaders
            .iter()
            .find(|term| term.offset > replaced && term.supporters.contains(&self.cast.leader))
    }

    /// Returns the records that a node has appended to its metadata log since the roles were given.
    pub(crate) fn new_metadata(&self, node: NodeId) -> Vec<&Record> {
        self.files(Log::Metadata, node).records_from(self.cast_at).collect()
    }
}

/// Fault of a node that reaches no other.
const CUT_OFF: &str = "cut off";

fn reader(index: usize, state: &ConsumerState) -> LogReader {
    let role = match state.partitions {
        _ if state.died.is_some() => "",
        None => "joins",
        Some(_) if state.reads_first_partition() => "reads",
        Some(_) => "reads others",
    };
    let name = format!("consumer {}", CONSUMERS[index]);
    LogReader { name, role, fault: state.died.map(|_| "dead"), read: state.read.clone() }
}

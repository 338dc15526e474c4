//! Machine of the simulated cluster: a disk, a clock and a process that can end and restart.

use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;

use kr_log::testing::{INJECTED_FAULT, MemDisk};
use kr_node::{ConnId, Event, LinkId, Node, NodeConfig, Profile, QuorumMode, Roles, Voter};
use kr_wire::ids::{DirectoryId, NodeId, Uuid};
use kr_wire::time::{Mono, Now};

use super::agenda::MS;
use super::net::ConnectionId;
use super::plan::Plan;

/// Wall clock at the start of every run, in milliseconds since 1970.
const EPOCH_MS: i64 = 1_700_000_000_000;

/// Log directories of a broker. Most plans use only the first.
pub const LOG_DIRS: [&str; 2] = ["/data", "/more"];

/// Fault of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DiskFault {
    /// An operation fails or has failed. Unflushed data may be lost.
    Failing,
    /// The disk is full.
    Full,
}

/// Machine with the node that runs on it.
pub struct Machine {
    /// Configuration of the node.
    pub config: NodeConfig,
    /// Data that survives crashes.
    pub disk: MemDisk,
    /// Id of the log directory on the disk.
    pub directory: DirectoryId,
    /// True if the node has not joined the cluster yet, or has left it. Its process is not started.
    pub is_absent: bool,
    /// Running process, if any.
    pub node: Option<Node>,
    /// Number of processes started so far.
    pub life: u64,
    /// True if the machine has power. Only then does it refuse and reset connections after its process has ended.
    pub is_on: bool,
    /// Events that wait while the process is paused; `None` if it is not paused.
    pub paused: Option<VecDeque<Event>>,
    /// True if the pause is a stall of the machine, and not a fault.
    pub is_stalled: bool,
    /// Number of the disk operation in which the process is to die.
    pub dies_at: Option<u64>,
    /// Current fault of the disk.
    pub disk_fault: Option<DiskFault>,
    /// Value of `life` at the latest injected I/O error. A node sees the error of a chore only in a later event.
    pub disk_failed_in: Option<u64>,
    /// True during a controlled shutdown.
    pub is_stopping: bool,
    /// Current maximum duration of a flush in microseconds.
    pub flush_max: u64,
    /// Connections by the id that the node uses.
    pub conns: BTreeMap<ConnId, ConnectionId>,
    /// Links by the id that the node uses.
    pub links: BTreeMap<LinkId, ConnectionId>,
    /// Next deadline of the node.
    pub deadline: Option<u64>,
    /// Time and number of consecutive ticks at the same time.
    pub idle_ticks: (u64, u32),
    next_conn: u64,
    skew_ms: i64,
}

/// Returns an empty disk. One in four has the rules of Windows.
fn new_disk(seed: u64) -> MemDisk {
    if seed.is_multiple_of(4) { MemDisk::with_windows_rules(seed) } else { MemDisk::new(seed) }
}

impl Machine {
    /// Creates a machine with power, an empty disk and no process.
    pub fn new(id: i32, plan: &Plan, skew_ms: i64) -> Self {
        Self {
            config: config(id, plan),
            disk: new_disk(plan.seed.wrapping_mul(31).wrapping_add(id as u64)),
            directory: first_directory(id),
            is_absent: id > plan.nodes,
            node: None,
            life: 0,
            is_on: true,
            paused: None,
            is_stalled: false,
            dies_at: None,
            disk_fault: None,
            disk_failed_in: None,
            is_stopping: false,
            flush_max: plan.flush_max,
            conns: BTreeMap::new(),
            links: BTreeMap::new(),
            deadline: None,
            idle_ticks: (0, 0),
            next_conn: 0,
            skew_ms,
        }
    }

    /// Gives the machine an empty disk with a new directory id. Its process must have ended.
    pub fn replace_disk(&mut self, seed: u64) {
        self.disk = new_disk(seed);
        self.directory = DirectoryId(Uuid::from_u128(self.directory.0.as_u128() + 0x1000));
        self.config.quorum = QuorumMode::Dynamic { initial_voters: BTreeMap::new() };
    }

    /// Returns the time according to the clocks of this machine.
    pub fn now(&self, at: u64) -> Now {
        // The monotonic clocks of different machines are unrelated.
        let wall_ms = EPOCH_MS + self.skew_ms + (at / 1000) as i64;
        Now { mono: Mono(at + 1_000_000), wall_ms }
    }

    /// Updates the next deadline of the node.
    pub fn read_deadline(&mut self) {
        self.deadline =
            self.node.as_ref().and_then(Node::next_deadline).map(|mono| mono.0.saturating_sub(1_000_000));
    }

    /// Returns an id for an accepted connection.
    pub fn name_conn(&mut self, connection: ConnectionId) -> ConnId {
        self.next_conn += 1;
        let conn = ConnId(self.next_conn);
        self.conns.insert(conn, connection);
        conn
    }

    /// Returns true if the process has ended during a disk operation.
    pub fn has_died(&self) -> bool {
        self.dies_at.is_some_and(|at| self.disk.operations() > at)
    }

    /// Returns true if a message reports the I/O error that was injected into this process.
    pub fn is_injected_error(&self, message: &str) -> bool {
        let has_failed =
            self.disk_fault == Some(DiskFault::Failing) || self.disk_failed_in == Some(self.life);
        has_failed && message.contains(INJECTED_FAULT)
    }
}

/// Returns the port of a node's broker listener.
pub fn broker_port(id: i32) -> u16 {
    9000 + id as u16
}

/// Returns the port of a node's controller listener.
pub fn controller_port(id: i32) -> u16 {
    9500 + id as u16
}

/// Returns the node that listens on a port.
pub fn node_of_port(port: u16) -> i32 {
    i32::from(port % 500)
}

fn first_directory(id: i32) -> DirectoryId {
    // The ids of the other directories of a node differ in the lowest bits.
    DirectoryId(Uuid::from_u128(0x1000 + 0x10 * id as u128))
}

fn config(id: i32, plan: &Plan) -> NodeConfig {
    let is_spare_controller = plan.spare_nodes().is_some_and(|(controller, _)| id == controller);
    let roles = match (id <= plan.controllers, plan.combined) {
        _ if is_spare_controller => Roles::Controller,
        (true, true) => Roles::Combined,
        (true, false) => Roles::Controller,
        (false, _) => Roles::Broker,
    };
    let voters = (1..=plan.controllers)
        .chain(is_spare_controller.then_some(id))
        .map(|id| Voter { id: NodeId(id), host: "127.0.0.1".to_owned(), port: controller_port(id) })
        .collect();
    let mut config =
        NodeConfig::new(NodeId(id), "c2ltdWxhdGVkLWNsdXN0ZQ".to_owned(), roles, PathBuf::from(LOG_DIRS[0]));
    if plan.has_two_log_dirs && roles.is_broker() {
        config.more_log_dirs.push(PathBuf::from(LOG_DIRS[1]));
    }
    config.host = "127.0.0.1".to_owned();
    config.broker_port = broker_port(id);
    config.controller_port = controller_port(id);
    config.voters = voters;
    if id > plan.nodes || plan.starts_dynamic {
        let initial = (1..=plan.controllers).filter(|_| id <= plan.controllers);
        let initial_voters = initial.map(|id| (NodeId(id), first_directory(id))).collect();
        config.quorum = QuorumMode::Dynamic { initial_voters };
    }
    config.profile = if plan.uses_timeouts_only { Profile::Real } else { Profile::Fast };
    config.properties = properties(plan);
    if let Some(mutant) = plan.mutant {
        mutant.plant(&mut config);
    }
    config
}

fn properties(plan: &Plan) -> BTreeMap<String, String> {
    let mut properties = vec![
        ("min.insync.replicas", "2".to_owned()),
        ("default.replication.factor", "3".to_owned()),
        ("offsets.topic.num.partitions", "2".to_owned()),
        ("offsets.topic.replication.factor", "3".to_owned()),
        ("transaction.state.log.num.partitions", "2".to_owned()),
        ("transaction.state.log.replication.factor", "3".to_owned()),
        ("group.min.session.timeout.ms", "100".to_owned()),
        ("group.consumer.session.timeout.ms", (plan.session_timeout / MS).to_string()),
        ("group.consumer.assignment.interval.ms", "0".to_owned()),
        ("group.streams.session.timeout.ms", (plan.session_timeout / MS).to_string()),
        ("group.streams.assignment.interval.ms", "0".to_owned()),
        ("group.streams.initial.rebalance.delay.ms", "100".to_owned()),
        ("group.streams.num.standby.replicas", "1".to_owned()),
        ("share.coordinator.state.topic.num.partitions", "2".to_owned()),
        ("share.coordinator.snapshot.update.records.per.snapshot", "20".to_owned()),
        ("group.share.session.timeout.ms", (plan.session_timeout / MS).to_string()),
        ("group.share.assignment.interval.ms", "0".to_owned()),
        ("group.share.auto.offset.reset", "earliest".to_owned()),
        ("group.share.record.lock.duration.ms", (plan.record_lock / MS).to_string()),
        ("group.share.delivery.count.limit", plan.delivery_limit.to_string()),
        ("max.incremental.fetch.session.cache.slots", plan.fetch_sessions.to_string()),
        ("auto.create.topics.enable", "false".to_owned()),
        ("replica.high.watermark.checkpoint.interval.ms", "500".to_owned()),
        ("log.flush.offset.checkpoint.interval.ms", "1000".to_owned()),
        ("log.retention.check.interval.ms", "700".to_owned()),
        ("log.cleaner.backoff.ms", "100".to_owned()),
        ("log.cleaner.min.cleanable.ratio", "0.1".to_owned()),
        // Small enough for several steps and rounds.
        ("log.cleaner.io.buffer.size", "600".to_owned()),
        ("log.cleaner.dedupe.buffer.size", "1000000".to_owned()),
    ];
    if plan.uses_timeouts_only {
        // Kafka's timeouts divided by about three, so that more happens in the same virtual time.
        properties.extend([
            ("controller.quorum.election.timeout.ms", "300".to_owned()),
            ("controller.quorum.fetch.timeout.ms", "700".to_owned()),
            ("controller.quorum.election.backoff.max.ms", "300".to_owned()),
            ("broker.heartbeat.interval.ms", "300".to_owned()),
            ("broker.session.timeout.ms", "2000".to_owned()),
            ("replica.lag.time.max.ms", "3000".to_owned()),
        ]);
    }
    if plan.topics.iter().any(|topic| topic.is_compacted) {
        // Only closed segments are compacted, including those of `__consumer_offsets`.
        properties.push(("log.roll.ms", "300".to_owned()));
    }
    if plan.has_developer {
        properties.push(("log.flush.start.offset.checkpoint.interval.ms", "1000".to_owned()));
    }
    if plan.deletes_files_soon() {
        properties.push(("log.segment.delete.delay.ms", "200".to_owned()));
    }
    if let Some(bytes) = plan.snapshot_bytes {
        properties.extend([
            ("metadata.log.max.record.bytes.between.snapshots", bytes.to_string()),
            ("metadata.max.retention.bytes", "1".to_owned()),
        ]);
    }
    properties.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

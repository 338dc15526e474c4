//! Parameters of a run, drawn from its seed: the cluster, its timeouts, the faults and the clients.
//!
//! Each kind of fault is disabled in half of the runs, so that the others have more effect (swarm testing).

use super::agenda::MS;
use super::chance::Chance;
use super::mutant::Mutant;

/// Name of the developer's topic, group and transactional id.
pub const SCRATCH: &str = "scratch";

/// Strength of the faults, which determines the invariants to check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// Only faults that the cluster guarantees to survive. All invariants must hold.
    #[default]
    Within,
    /// All machines may lose power, even at the same time, so that acknowledged records may be lost. No node may fail,
    /// the quorum must lose nothing, and the cluster must work normally afterwards.
    Beyond,
}

/// Changes of the cluster's shape during the faults. With any of them, a controller and a broker join the cluster, and
/// the broker leaves it again.
///
/// A delayed request can remove a voter at any time, so no run both removes running voters and replaces disks. Together,
/// they could leave the quorum without a majority for good.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShapePlan {
    /// Nodes and voters stay the same.
    Fixed,
    /// Running controllers are added to the voters and removed from them, including the leader.
    ChangeVoters,
    /// Nodes get empty disks. Their old voters are then removed, and the new ones added.
    ReplaceDisks,
}

/// Topic that the clients write to.
#[derive(Clone, Debug)]
pub struct TopicPlan {
    /// Name of the topic.
    pub name: &'static str,
    /// Number of partitions.
    pub partitions: i32,
    /// True if the topic is compacted. Its records have keys.
    pub is_compacted: bool,
}

/// Weights of the faults; 0 disables a fault.
#[derive(Clone, Debug, Default)]
pub struct FaultPlan {
    /// A process is killed. Its disk keeps all data, and its connections are closed.
    pub kill: u64,
    /// A machine loses power. Unflushed data and file names are lost, and its connections stay open.
    pub power: u64,
    /// A process dies during a disk operation.
    pub die_in_write: u64,
    /// A node performs a controlled shutdown.
    pub stop: u64,
    /// A process is paused for a while.
    pub pause: u64,
    /// One direction between two machines is cut.
    pub cut_one_way: u64,
    /// Both directions between two machines are cut.
    pub cut_both_ways: u64,
    /// A machine is isolated from all others, sometimes in one direction only.
    pub isolate: u64,
    /// Connections are reset.
    pub reset: u64,
    /// The disks of all machines are slow for a while.
    pub slow_disk: u64,
    /// A single write or flush fails.
    pub disk_error: u64,
    /// A disk is full for a while.
    pub disk_full: u64,
    /// All machines lose power at the same time. Only in [`Mode::Beyond`].
    pub blackout: u64,
}

/// Behaviour of the network while it is not cut.
#[derive(Clone, Debug)]
pub struct NetPlan {
    /// Minimum delay of a frame in microseconds.
    pub delay_min: u64,
    /// Maximum random delay in microseconds.
    pub delay_spread: u64,
    /// Number of frames per thousand that TCP loses and repeats later.
    pub loss_per_mille: u64,
    /// Number of requests per thousand that are sent a second time on another connection.
    pub repeats_per_mille: u64,
}

/// Parameters of a run.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Source of all randomness.
    pub seed: u64,
    /// Strength of the faults.
    pub mode: Mode,
    /// Number of machines at the start. The first [`Plan::controllers`] of them are controllers.
    pub nodes: i32,
    /// Number of controllers.
    pub controllers: i32,
    /// True if the controllers are also brokers.
    pub combined: bool,
    /// True if failed nodes are detected only by timeouts, as in Kafka, not by closed connections.
    pub uses_timeouts_only: bool,
    /// Weights of the faults.
    pub faults: FaultPlan,
    /// Mean time between faults in microseconds.
    pub fault_interval: u64,
    /// Duration of the faults in microseconds.
    pub chaos: u64,
    /// Parameters of the network.
    pub net: NetPlan,
    /// Maximum duration of a flush in microseconds, if the disk is not slow.
    pub flush_max: u64,
    /// True if the wall clocks differ by up to 30 s.
    pub skewed: bool,
    /// Topics that the clients write to.
    pub topics: Vec<TopicPlan>,
    /// Numbers of producers and consumers.
    pub clients: (usize, usize),
    /// Number of members of the classic group, at most three. The third one is a static member.
    pub members: usize,
    /// Number of members of the consumer group.
    pub reconciling_members: usize,
    /// Number of members of the share group.
    pub share_members: usize,
    /// `group.share.record.lock.duration.ms`, but in microseconds.
    pub record_lock: u64,
    /// `group.share.delivery.count.limit`
    pub delivery_limit: i16,
    /// Number of members of the streams group.
    pub streams_members: usize,
    /// `session.timeout.ms` of the members, but in microseconds.
    pub session_timeout: u64,
    /// Minimum time in microseconds between two batches of a producer for a partition.
    pub batch_interval: u64,
    /// `metadata.log.max.record.bytes.between.snapshots`, low enough for frequent snapshots; `None` for no snapshots.
    pub snapshot_bytes: Option<u64>,
    /// `max.incremental.fetch.session.cache.slots`. With a low number, most fetches have no session.
    pub fetch_sessions: u64,
    /// True if the administrator changes the retention of topics.
    pub retains: bool,
    /// `delete.retention.ms` of the compacted topic. With a short time, consumers can miss tombstones.
    pub delete_retention_ms: Option<u64>,
    /// True if the administrator moves replicas and deletes records up to any offset, even inside a batch.
    pub trims: bool,
    /// Number of transactional producers.
    pub transactors: usize,
    /// Changes of the cluster's shape.
    pub shape: ShapePlan,
    /// True if the quorum is dynamic from the start. Otherwise it is upgraded, unless the shape is fixed.
    pub starts_dynamic: bool,
    /// True if the quorum's leader is often cut off just after it has appended a change of the voters.
    pub interrupts_voter_changes: bool,
    /// Duration in microseconds of the first phase, which has only stalls. `None` unless all nodes share one process.
    pub calm: Option<u64>,
    /// True if a developer reuses names and ids, and restarts all nodes together.
    pub has_developer: bool,
    /// True if each broker has a second log directory.
    pub has_two_log_dirs: bool,
    /// Planted bug, if any.
    pub mutant: Option<Mutant>,
}

impl Plan {
    /// Returns the smallest number of replicas that the administrator moves a partition to. A single replica keeps its
    /// records only if no machine loses unflushed data.
    pub fn min_replicas(&self) -> u64 {
        if self.mode == Mode::Within && self.may_lose_data() { 2 } else { 1 }
    }

    /// Returns true if a machine may lose unflushed data, or its disk.
    pub fn may_lose_data(&self) -> bool {
        self.faults.power > 0 || self.faults.disk_error > 0 || self.shape == ShapePlan::ReplaceDisks
    }

    /// Returns the ids of the controller and the broker that join the cluster later.
    pub fn spare_nodes(&self) -> Option<(i32, i32)> {
        (self.shape != ShapePlan::Fixed).then_some((self.nodes + 1, self.nodes + 2))
    }

    /// Returns true if the files of deleted replicas and segments are removed within a run, and not after a minute.
    pub fn deletes_files_soon(&self) -> bool {
        self.has_developer || self.topics.iter().any(|topic| topic.is_compacted)
    }

    /// Draws the parameters for a seed.
    pub fn draw(seed: u64, mode: Mode, mutant: Option<Mutant>) -> Self {
        let chance = &mut Chance::new(seed ^ 0x706c_616e);
        let (nodes, controllers, combined) = match chance.below(10) {
            0..=6 => (3, 3, true),
            7 => (4, 3, true),
            8 => (5, 3, true),
            _ => (6, 3, false),
        };
        let faults = FaultPlan::draw(mode, chance);
        let uses_timeouts_only = chance.percent(25);
        let mut topics = vec![
            TopicPlan { name: "orders", partitions: 2, is_compacted: false },
            TopicPlan { name: "events", partitions: 1, is_compacted: false },
        ];
        if chance.percent(50) {
            topics.push(TopicPlan { name: "settings", partitions: 1, is_compacted: true });
        }
        let plan = Self {
            seed,
            mode,
            nodes,
            controllers,
            combined,
            uses_timeouts_only,
            faults,
            fault_interval: chance.between(100, if uses_timeouts_only { 1500 } else { 700 }) * MS,
            chaos: chance.between(4, 9) * if uses_timeouts_only { 2000 } else { 1000 } * MS,
            net: NetPlan {
                delay_min: chance.between(20, 300),
                delay_spread: *chance.pick(&[200, 1000, 5 * MS, 20 * MS]).expect("there are four"),
                loss_per_mille: if chance.percent(50) { chance.between(1, 30) } else { 0 },
                repeats_per_mille: if chance.percent(50) { chance.between(1, 100) } else { 0 },
            },
            flush_max: *chance.pick(&[300, 3 * MS, 20 * MS]).expect("there are three"),
            skewed: chance.percent(30),
            topics,
            clients: (chance.between(2, 3) as usize, 2),
            members: chance.between(2, 3) as usize,
            session_timeout: chance.between(300, 1500) * MS,
            batch_interval: chance.between(5, 60) * MS,
            snapshot_bytes: chance.percent(50).then(|| chance.between(1, 8) * 1000),
            fetch_sessions: *chance.pick(&[1000, 1000, 2, 0]).expect("there are four"),
            retains: chance.percent(50),
            delete_retention_ms: chance.percent(30).then(|| chance.between(1, 1000)),
            trims: chance.percent(50),
            reconciling_members: chance.between(2, 3) as usize,
            // In the other mode, transactions may take effect partially, which these clients would report.
            transactors: if mode == Mode::Within { chance.below(4) as usize } else { 0 },
            share_members: if chance.percent(60) { chance.between(2, 3) as usize } else { 0 },
            record_lock: chance.between(300, 3000) * MS,
            delivery_limit: *chance.pick(&[3, 5, 10, 100]).expect("there are four"),
            streams_members: if chance.percent(50) { chance.between(2, 3) as usize } else { 0 },
            shape: ShapePlan::draw(mode, chance),
            starts_dynamic: chance.percent(50),
            interrupts_voter_changes: chance.percent(50),
            calm: (!uses_timeouts_only && chance.percent(35)).then(|| chance.between(2000, 8000) * MS),
            has_developer: false,
            has_two_log_dirs: false,
            mutant,
        };
        if chance.percent(40) { plan.with_developer(chance) } else { plan }
    }

    fn with_developer(mut self, chance: &mut Chance) -> Self {
        self.has_developer = true;
        // The developer causes outages too, and needs a cluster that works in between.
        self.fault_interval *= 2;
        self.chaos += 3000 * MS;
        // A node sees a deleted topic at its start if its latest snapshot is older than the deletion.
        self.snapshot_bytes = chance.percent(85).then(|| chance.between(1, 8) * 1000);

        self.has_two_log_dirs = chance.percent(35);
        if self.has_two_log_dirs {
            // A broker survives the failure of its second directory, and nobody would restart it.
            self.faults.disk_error = 0;
            self.faults.disk_full = 0;
        }
        self
    }
}

impl ShapePlan {
    fn draw(mode: Mode, chance: &mut Chance) -> Self {
        match (mode, chance.below(4)) {
            (Mode::Within, 0) => Self::ChangeVoters,
            (Mode::Within, 1) => Self::ReplaceDisks,
            _ => Self::Fixed,
        }
    }
}

impl FaultPlan {
    fn draw(mode: Mode, chance: &mut Chance) -> Self {
        let mut weight = |most: u64| if chance.percent(50) { chance.between(1, most) } else { 0 };
        let mut faults = FaultPlan {
            kill: weight(8),
            power: weight(8),
            die_in_write: weight(4),
            stop: weight(4),
            pause: weight(6),
            cut_one_way: weight(4),
            cut_both_ways: weight(4),
            isolate: weight(6),
            reset: weight(6),
            slow_disk: weight(3),
            disk_error: weight(3),
            disk_full: weight(3),
            blackout: 0,
        };
        match mode {
            Mode::Within if faults.sum() == 0 => faults.kill = 1,
            Mode::Within => {}
            Mode::Beyond => (faults.power, faults.blackout) = (faults.power + 6, chance.between(1, 6)),
        }
        faults
    }

    /// Returns the sum of all weights.
    pub fn sum(&self) -> u64 {
        self.weights().iter().sum()
    }

    /// Returns the weights in the order of the fields.
    pub fn weights(&self) -> [u64; 13] {
        [
            self.kill,
            self.power,
            self.die_in_write,
            self.stop,
            self.pause,
            self.cut_one_way,
            self.cut_both_ways,
            self.isolate,
            self.reset,
            self.slow_disk,
            self.disk_error,
            self.disk_full,
            self.blackout,
        ]
    }
}

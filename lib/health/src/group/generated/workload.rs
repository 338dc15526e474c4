//! Generated producers, consumers and outages, in steps of one second. Uses no code of the product.
//!
//! The group has a committed offset in each partition, and nothing expires.

use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

pub(super) const MINUTE: i64 = 60;

/// Settings that stay the same during a run. Times are in seconds.
#[derive(Clone, Copy, Debug)]
pub(super) struct Setup {
    pub max_lag: Option<i64>,
    pub commit_interval: i64,
    pub client_id: &'static str,
    pub is_console_consumer: bool,
    /// True if the consumers assign partitions themselves, so that they are no members.
    pub is_standalone: bool,
    /// True if the user of `kr` may not read records.
    pub is_read_denied: bool,
    pub view_start: i64,
    pub poll_interval: i64,
    pub variation: Option<Variation>,
}

/// Further property of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Variation {
    /// The first partition has its own topic, which the consumers drop at this time.
    DroppedTopic(i64),
    /// The group is deleted once it has no members after this time.
    DeletedGroup(i64),
    /// Only the newest record and those of the last two minutes remain.
    Compaction,
    /// The first partition is read at a tenth of the speed of the others.
    UnevenSpeeds,
}

/// Behaviour of the consumers for some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Phase {
    /// They read at most this percentage of the rate of writes.
    Reading(i64),
    Paused,
    StuckInFirstPartition,
    Rebalancing,
    /// They join, crash before they commit, and are restarted.
    CrashLoop,
    Stopped,
}

/// Data that `kr` cannot read for some time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outage {
    /// The first partition has no leader, so it is neither written nor read.
    FirstPartition,
    /// `kr` cannot reach the coordinator. The consumers continue.
    Group,
}

/// Record or transaction marker.
#[derive(Clone, Copy, Debug)]
pub(super) struct LogEntry {
    pub arrived: i64,
    pub timestamp: Option<i64>,
    pub is_marker: bool,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Producer {
    interval: i64,
    batch_size: i64,
    /// Difference between a timestamp and the true time; `None` if records have no timestamp.
    skew: Option<i64>,
    is_transactional: bool,
    end: i64,
}

impl Producer {
    /// Returns the highest number of offsets that are written in this time.
    pub fn offsets_in(self, span: i64) -> usize {
        ((span / self.interval + 1) * (self.batch_size + i64::from(self.is_transactional))) as usize
    }
}

/// Partition with its producer and the progress of the group.
pub(super) struct PartitionLog {
    pub producer: Producer,
    pub entries: Vec<LogEntry>,
    pub committed: usize,
    /// Offset before which compaction has removed all records.
    compacted: usize,
    /// Offset after the last processed record.
    position: usize,
    /// Number of records that the consumer has had time to process.
    capacity: f64,
}

impl PartitionLog {
    fn new(rng: &mut StdRng) -> Self {
        let producer = Producer {
            interval: pick(rng, &[1, 1, 7, 45, 5 * MINUTE]),
            batch_size: pick(rng, &[1, 1, 4]),
            skew: pick(rng, &[Some(0), Some(0), Some(0), Some(-60 * MINUTE), Some(60 * MINUTE), None]),
            is_transactional: rng.random_bool(0.3),
            end: pick(rng, &[10 * MINUTE, 30 * MINUTE, i64::MAX, i64::MAX]),
        };
        Self { producer, entries: Vec::new(), committed: 0, compacted: 0, position: 0, capacity: 0.0 }
    }

    /// Returns the offset of the first record from this one on.
    pub fn record_from(&self, offset: usize) -> Option<usize> {
        (offset..self.entries.len()).find(|offset| !self.entries[*offset].is_marker)
    }

    /// Like [`Self::record_from`], without the records that compaction has removed.
    pub fn remaining_from(&self, offset: usize) -> Option<usize> {
        self.record_from(offset.max(self.compacted))
    }

    fn compact(&mut self, now: i64) {
        let newest = self.entries.iter().rposition(|entry| !entry.is_marker).unwrap_or(0);
        self.compacted = newest.min(self.entries.partition_point(|entry| now - entry.arrived > 2 * MINUTE));
    }

    fn produce(&mut self, now: i64) {
        let producer = self.producer;
        if now >= producer.end || now % producer.interval != 0 {
            return;
        }

        let timestamp = producer.skew.map(|skew| now + skew);
        let record = LogEntry { arrived: now, timestamp, is_marker: false };
        self.entries.extend((0..producer.batch_size).map(|_| record));
        if producer.is_transactional {
            self.entries.push(LogEntry { is_marker: true, ..record });
        }
    }

    fn consume(&mut self, percent: i64) {
        self.capacity += (self.producer.batch_size * percent) as f64 / (self.producer.interval * 100) as f64;
        while let Some(offset) = self.remaining_from(self.position) {
            if self.capacity < 1.0 {
                return;
            }
            self.capacity -= 1.0;
            self.position = offset + 1;
        }
        self.capacity = 0.0;
    }
}

/// Group that reads up to three partitions.
pub(super) struct Workload {
    pub setup: Setup,
    pub now: i64,
    pub logs: Vec<PartitionLog>,
    pub phase: Phase,
    pub outage: Option<Outage>,
    /// Number of the process that is the member of the group.
    pub member: Option<i64>,
    phase_end: i64,
    outage_end: i64,
    rng: StdRng,
}

impl Workload {
    pub fn from_seed(seed: u64) -> Self {
        let mut rng = StdRng::seed_from_u64(seed);
        let setup = Setup {
            max_lag: rng.random_bool(0.3).then(|| pick(&mut rng, &[MINUTE, 5 * MINUTE, 20 * MINUTE])),
            commit_interval: pick(&mut rng, &[1, 5, 5, 30, MINUTE, 5 * MINUTE]),
            client_id: pick(&mut rng, &["app", "app-StreamThread-1-consumer", "connector-consumer-sink-0"]),
            is_console_consumer: rng.random_bool(0.15),
            is_standalone: rng.random_bool(0.1),
            is_read_denied: rng.random_bool(0.15),
            view_start: rng.random_range(1..30 * MINUTE),
            poll_interval: pick(&mut rng, &[5, 13, 20, 30, 30]),
            variation: draw_variation(seed),
        };
        let logs = (0..rng.random_range(1..=3)).map(|_| PartitionLog::new(&mut rng)).collect();

        let phase = Phase::Stopped;
        Self { setup, now: 0, logs, phase, outage: None, member: None, phase_end: 0, outage_end: 0, rng }
    }

    pub fn has_leader(&self, partition: usize) -> bool {
        partition > 0 || self.outage != Some(Outage::FirstPartition)
    }

    pub fn is_dropped(&self, partition: usize) -> bool {
        partition == 0
            && matches!(self.setup.variation, Some(Variation::DroppedTopic(time)) if self.now >= time)
    }

    pub fn is_deleted(&self) -> bool {
        self.member.is_none()
            && matches!(self.setup.variation, Some(Variation::DeletedGroup(time)) if self.now >= time)
    }

    /// Advances the time by one second.
    pub fn step(&mut self) {
        self.now += 1;
        self.draw_events();

        let is_running = match self.phase {
            Phase::Stopped => false,
            Phase::CrashLoop => self.now % 50 < 35,
            _ => true,
        };
        let is_member = is_running && !self.setup.is_standalone;
        self.member = is_member.then(|| self.member.unwrap_or(self.now));

        for partition in 0..self.logs.len() {
            if self.has_leader(partition) {
                self.step_partition(partition);
            }
        }
    }

    fn step_partition(&mut self, partition: usize) {
        let is_dropped = self.is_dropped(partition);
        let is_slow = partition == 0 && self.setup.variation == Some(Variation::UnevenSpeeds);
        let log = &mut self.logs[partition];
        log.produce(self.now);
        if self.setup.variation == Some(Variation::Compaction) && self.now % MINUTE == 0 {
            log.compact(self.now);
        }

        match self.phase {
            _ if is_dropped => {}
            Phase::Reading(percent) if is_slow => log.consume(percent / 10),
            Phase::Reading(percent) => log.consume(percent),
            Phase::StuckInFirstPartition if partition > 0 => log.consume(10_000),
            Phase::StuckInFirstPartition | Phase::Paused => {}
            Phase::Rebalancing | Phase::CrashLoop | Phase::Stopped => log.position = log.committed,
        }
        if self.now % self.setup.commit_interval == 0 {
            log.committed = log.position;
        }
    }

    fn draw_events(&mut self) {
        use Phase::*;

        let rng = &mut self.rng;
        if self.now >= self.phase_end {
            self.phase = if rng.random_bool(0.5) {
                Reading(pick(rng, &[20, 100, 150, 300, 10_000, 10_000]))
            } else {
                pick(rng, &[Paused, StuckInFirstPartition, Rebalancing, CrashLoop, Stopped, Stopped])
            };
            self.phase_end = self.now + rng.random_range(MINUTE..25 * MINUTE);
        }
        if self.now >= self.outage_end {
            self.outage = rng.random_bool(0.15).then(|| pick(rng, &[Outage::FirstPartition, Outage::Group]));
            self.outage_end = self.now + pick(rng, &[20, MINUTE, 4 * MINUTE, 11 * MINUTE]);
        }
    }
}

/// Uses its own generator, so that a new variation changes nothing else about a seed.
fn draw_variation(seed: u64) -> Option<Variation> {
    use Variation::*;

    let mut rng = StdRng::seed_from_u64(!seed);
    let time = rng.random_range(MINUTE..50 * MINUTE);
    rng.random_bool(0.7)
        .then(|| pick(&mut rng, &[DroppedTopic(time), DeletedGroup(time), Compaction, UnevenSpeeds]))
}

fn pick<T: Copy>(rng: &mut StdRng, choices: &[T]) -> T {
    choices[rng.random_range(0..choices.len())]
}

//! A share partition under random members, a random log, failing writes and changes of leader.
//!
//! At any time, no record is locked by two members, and no accepted record is delivered again. At the end, each record
//! was processed or has reached the delivery limit. In the latter case it was copied to the dead-letter topic, if the
//! group has one.

use std::collections::{BTreeMap, BTreeSet};

use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};

use super::*;

const SEEDS: u64 = if option_env!("KR_TEST_LONG").is_some() { 500 } else { 100 };
const STEPS: usize = 300;
const MEMBERS: [&str; 3] = ["a", "b", "c"];

/// The share coordinator: of two states of a record, the one with more deliveries wins.
#[derive(Default)]
struct Coordinator {
    start: Option<i64>,
    records: BTreeMap<i64, (i16, i8)>,
}

impl Coordinator {
    fn write(&mut self, write: &StateWrite) {
        let start = self.start.map_or(write.start.0, |start| start.max(write.start.0));
        for batch in &write.batches {
            for offset in batch.first_offset.0..=batch.last_offset.0 {
                let new = (batch.delivery_count, batch.delivery_state);
                let saved = self.records.entry(offset).or_insert(new);
                *saved = new.max(*saved);
            }
        }
        self.start = Some(start);
        self.records = self.records.split_off(&start);
    }

    fn read(&self) -> Vec<StateBatch> {
        let batch = |(offset, (deliveries, state)): (&i64, &(i16, i8))| StateBatch {
            first_offset: Offset(*offset),
            last_offset: Offset(*offset),
            delivery_state: *state,
            delivery_count: *deliveries,
        };
        self.records.iter().map(batch).collect()
    }
}

struct Simulation {
    rig: Rig,
    rng: ChaCha8Rng,
    coordinator: Coordinator,
    /// Locks as the members see them: owner and end.
    locks: BTreeMap<i64, (&'static str, Mono)>,
    waiting: BTreeMap<UpdateId, Vec<i64>>,
    /// Records whose acceptance was confirmed to the member.
    accepted: BTreeSet<i64>,
    /// Records that a member has accepted, with or without a confirmation.
    processed: BTreeSet<i64>,
    /// Highest number of deliveries.
    delivered: BTreeMap<i64, i16>,
    /// Records in the dead-letter topic.
    copied: BTreeSet<i64>,
}

impl Simulation {
    fn new(seed: u64) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let (mut log, mut at) = (Vec::new(), 0);
        while at < 200 {
            let end = at + 1 + i64::from(rng.next_u32() % 12);
            let kind = rng.next_u32() % 10;
            if kind > 0 {
                log.push(FetchedBatch { first: Offset(at), end: Offset(end), is_aborted: kind == 1 });
            }
            at = end;
        }
        let mut rig = Rig::with_log(log);
        rig.config.delivery_limit = 2 + i16::try_from(rng.next_u32() % 6).unwrap();
        rig.config.has_dead_letter_topic = rng.next_u32() % 2 == 0;
        rig.config.max_record_locks = 20 + i64::from(rng.next_u32() % 100);
        let (coordinator, locks, waiting) = (Coordinator::default(), BTreeMap::new(), BTreeMap::new());
        let (accepted, processed, delivered) = (BTreeSet::new(), BTreeSet::new(), BTreeMap::new());
        let copied = BTreeSet::new();
        Self { rig, rng, coordinator, locks, waiting, accepted, processed, delivered, copied }
    }

    fn below(&mut self, bound: u32) -> u32 {
        self.rng.next_u32() % bound
    }

    fn step(&mut self) {
        let member = MEMBERS[self.below(3) as usize];
        match self.below(21) {
            0..=6 => self.acquire(member),
            7..=11 => self.acknowledge(member),
            12..=15 => self.write(true),
            16 => self.write(false),
            17 => {
                let time = Duration::from_secs(self.below(20).into());
                self.rig.advance(time);
            }
            18 => {
                self.rig.partition.release_member(member, &self.rig.config);
                self.locks.retain(|_, (owner, _)| *owner != member);
            }
            19 => self.copy_dead_letters(),
            _ => self.change_leader(),
        }
    }

    fn acquire(&mut self, member: &'static str) {
        let mode = if self.below(2) == 0 { AcquireMode::RecordLimit } else { AcquireMode::BatchOptimized };
        let max_records = 1 + i64::from(self.below(40));
        let acquired = self.rig.acquire_as(member, max_records, mode);
        let now = self.rig.now;
        let count: i64 = acquired.iter().map(|(first, end, _)| end - first).sum();
        assert!(mode == AcquireMode::BatchOptimized || count <= max_records, "{acquired:?}");
        for (first, end, deliveries) in acquired {
            for offset in first..end {
                assert!(!self.accepted.contains(&offset), "{offset} was accepted");
                let other = self.locks.get(&offset).filter(|(_, until)| *until > now);
                assert_eq!(other, None, "{member} acquired {offset}");
                let until = now + self.rig.config.lock_duration;
                self.locks.insert(offset, (member, until));
                let highest = self.delivered.entry(offset).or_default();
                *highest = deliveries.max(*highest);
            }
        }
    }

    fn acknowledge(&mut self, member: &'static str) {
        let now = self.rig.now;
        let owned = self.locks.iter().filter(|(_, (owner, until))| *owner == member && *until > now);
        let owned: Vec<i64> = owned.map(|(offset, _)| *offset).collect();
        let what = match self.below(4) {
            0 => AcknowledgeType::Release,
            1 => AcknowledgeType::Renew,
            _ => AcknowledgeType::Accept,
        };
        let mut some = Vec::new();
        for offset in owned {
            if self.below(3) > 0 {
                some.push(offset);
            }
        }
        let batches: Vec<_> = some.iter().map(|offset| acknowledgement(*offset, *offset, &[what])).collect();
        let result = self.rig.partition.acknowledge(member, &batches, &self.rig.config, now);
        let update = result.expect("the member has the locks");
        if what == AcknowledgeType::Renew {
            let until = now + self.rig.config.lock_duration;
            some.iter().for_each(|offset| self.locks.get_mut(offset).unwrap().1 = until);
            return;
        }
        self.locks.retain(|offset, _| !some.contains(offset));
        if let Some(update) = update.filter(|_| what == AcknowledgeType::Accept) {
            self.processed.extend(&some);
            self.waiting.insert(update, some);
        }
    }

    fn write(&mut self, succeeds: bool) {
        let Some(write) = self.rig.partition.next_write() else { return };
        // The leader may see an error although the write was saved.
        if succeeds || self.below(2) == 0 {
            self.coordinator.write(&write);
        }
        for update in self.rig.partition.written(succeeds, &self.rig.config, self.rig.now) {
            let offsets = self.waiting.remove(&update).unwrap_or_default();
            if succeeds {
                self.accepted.extend(offsets);
            }
        }
    }

    fn copy_dead_letters(&mut self) {
        for letters in self.rig.partition.take_dead_letters() {
            self.copied.extend(letters.first.0..letters.end.0);
            self.rig.partition.archive_dead_letters(&letters);
        }
    }

    /// Members lose their locks, and learn nothing about acknowledgements that were not saved.
    fn change_leader(&mut self) {
        self.rig.load(self.coordinator.start, &self.coordinator.read(), 0..1000, 0);
        self.locks.clear();
        self.waiting.clear();
    }

    /// Every record is processed as soon as all failures are over.
    fn finish(&mut self) {
        self.rig.advance(Duration::from_secs(60));
        let end = self.rig.log.last().unwrap().end;
        for _ in 0..5_000 {
            self.write(true);
            self.copy_dead_letters();
            if self.rig.partition.start() >= end {
                break;
            }
            self.locks.clear();
            for (first, end, _) in self.rig.acquire("a", 50) {
                let update = self.rig.acknowledge("a", first, end - 1, AcknowledgeType::Accept).unwrap();
                self.waiting.insert(update.unwrap(), (first..end).collect());
                self.processed.extend(first..end);
            }
        }
        assert_eq!(self.rig.partition.start(), end);
    }
}

#[test]
fn records_are_never_locked_twice_lost_or_delivered_after_they_were_accepted() {
    for seed in 0..SEEDS {
        let outcome = std::panic::catch_unwind(|| {
            let mut simulation = Simulation::new(seed);
            (0..STEPS).for_each(|_| simulation.step());
            simulation.finish();
            simulation
        });
        let Ok(simulation) = outcome else { panic!("seed {seed} failed") };
        let readable = simulation.rig.log.iter().filter(|batch| !batch.is_aborted);
        for offset in readable.flat_map(|batch| batch.first.0..batch.end.0) {
            let deliveries = simulation.delivered.get(&offset).copied().unwrap_or_default();
            let is_given_up = match simulation.rig.config.has_dead_letter_topic {
                true => simulation.copied.contains(&offset),
                false => deliveries >= simulation.rig.config.delivery_limit,
            };
            let is_done = simulation.processed.contains(&offset) || is_given_up;
            assert!(is_done, "seed {seed}: {offset} was lost");
        }
    }
}

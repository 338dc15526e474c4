//! Tests of cleanings with a crash at every disk operation, and of logs that are cleaned repeatedly.

use std::collections::BTreeMap;

use super::cleaning::{clean, compacted, keyed, keys};
use super::*;
use crate::cleaner::CleanerLimits;
use crate::testing::{Chance, Crash};

/// All written records: offset, key and value.
type Written = Vec<(i64, String, Option<String>)>;

/// Appends records with a few different keys, including tombstones, and flushes them.
fn write(log: &mut Log, count: usize, chance: &mut Chance, written: &mut Written) {
    for _ in 0..count {
        let records: Vec<(String, Option<String>)> = (0..1 + chance.below(3))
            .map(|_| {
                let value = (chance.below(5) > 0).then(|| format!("{:030}", chance.below(1000)));
                (format!("k{}", chance.below(6)), value)
            })
            .collect();
        let of_batch: Vec<_> = records.iter().map(|(key, value)| (key.as_str(), value.as_deref())).collect();
        let base = produce(log, &keyed(&of_batch)).base_offset.0;
        written.extend((base..).zip(records).map(|(offset, (key, value))| (offset, key, value)));
    }
    flush(log);
}

/// Checks that the log contains only written records, and the latest value of each key.
fn check(log: &Log, written: &Written, context: &str) {
    let found = keys(log);
    for record in &found {
        assert_eq!(written.get(record.0 as usize), Some(record), "{context}");
    }
    let newest: BTreeMap<&String, &(i64, String, Option<String>)> =
        written.iter().map(|record| (&record.1, record)).collect();
    for record in newest.values().filter(|(.., value)| value.is_some()) {
        assert!(found.contains(record), "{context}: {record:?} is lost");
    }
    assert_eq!(log.end_offset().0, written.len() as i64, "{context}");
}

fn recover(disk: &MemDisk, recovery_point: Offset) -> Log {
    let open = OpenLog { recovery_point, tail: TailCache::new(0, 0), ..options(disk, compacted()) };
    Log::open(open).unwrap().0
}

#[test]
fn cleaning_killed_at_any_operation_loses_no_records() {
    let seeds = if option_env!("KR_TEST_LONG").is_some() { 0..6 } else { 1..2 };
    for seed in seeds {
        let before = MemDisk::new(seed);
        let (mut chance, mut written) = (Chance(seed), Written::new());
        let mut log = open(&before, compacted());
        write(&mut log, 60, &mut chance, &mut written);
        if seed % 2 == 1 {
            // Segments that were merged before are merged again with others.
            clean(&mut log, CleanerLimits::default(), now()).unwrap();
            write(&mut log, 30, &mut chance, &mut written);
        }
        let recovery_point = log.recovery_point();
        let whole = before.fork();
        clean(&mut recover(&whole, recovery_point), CleanerLimits::default(), now()).unwrap();
        let operations = whole.operations() - before.operations();
        assert!(operations > 20, "{operations}");
        for at in 0..operations {
            for how in [Crash::Process, Crash::Power, Crash::Torn] {
                let disk = before.fork();
                let mut log = recover(&disk, recovery_point);
                disk.die_after(at.saturating_sub(disk.operations() - before.operations()));
                let _ = clean(&mut log, CleanerLimits::default(), now());
                disk.crash(how);
                let context = format!("seed {seed}, {how:?} at {at}");
                let mut log = recover(&disk, recovery_point);
                check(&log, &written, &context);
                clean(&mut log, CleanerLimits::default(), at_second(2)).unwrap();
                check(&log, &written, &context);
            }
        }
    }
}

fn at_second(second: u64) -> Now {
    at(1000 * second)
}

#[test]
fn repeated_cleaning_keeps_the_latest_values() {
    for seed in 0..40 {
        let disk = MemDisk::new(seed);
        let (mut chance, mut written) = (Chance(seed), Written::new());
        let mut log = open(&disk, compacted());
        for round in 0..12 {
            write(&mut log, 1 + chance.below(30), &mut chance, &mut written);
            let limits = CleanerLimits {
                io_buffer_bytes: 1 + chance.below(1000),
                dedupe_buffer_bytes: [0, 1 << 20][chance.below(2)],
                ..CleanerLimits::default()
            };
            clean(&mut log, limits, at_second(round)).unwrap();
            log.reap(at_second(round)).unwrap();
            check(&log, &written, &format!("seed {seed}, round {round}"));
            if chance.below(4) == 0 {
                let recovery_point = log.recovery_point();
                drop(log);
                log = recover(&disk, recovery_point);
                check(&log, &written, &format!("seed {seed}, recovered in round {round}"));
            }
        }
    }
}

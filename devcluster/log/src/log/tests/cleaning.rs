//! Tests of compaction: remaining records, offsets, producer state and transactions.

use super::*;
use crate::cleaner::{CleanerLimits, CleaningStep};
use crate::config::CleanupPolicy;
use crate::layout::FileKind;

pub(super) const SECOND: Duration = Duration::from_secs(1);

/// Returns a configuration with small segments, in which tombstones are kept for one second.
pub(super) fn compacted() -> LogConfig {
    LogConfig {
        cleanup: CleanupPolicy::COMPACT,
        delete_retention: SECOND,
        file_delete_delay: Duration::ZERO,
        ..small()
    }
}

/// Cleans the log as far as possible, with the high watermark at the log end offset. Returns the number of replaced
/// segments.
pub(super) fn clean(log: &mut Log, limits: CleanerLimits, now: Now) -> Result<usize, LogError> {
    let dirt = log.dirt(log.last_stable_offset(log.end_offset()), now)?;
    let mut cleaning = log.begin_cleaning(&dirt, limits, 7, now)?;
    let mut replaced = 0;
    loop {
        match cleaning.step()? {
            CleaningStep::Working { .. } => {}
            CleaningStep::Segment(segment) => {
                assert!(log.is_cleaned_by(cleaning.id()));
                replaced += segment.replaces.len();
                log.install_cleaned(&segment, now)?;
            }
            CleaningStep::Finished { cleaned_to } => {
                log.set_cleaned_to(cleaned_to);
                log.end_cleaning();
                return Ok(replaced);
            }
        }
    }
}

/// Creates a client's batch of records with keys. A record without a value is a tombstone.
pub(super) fn keyed(records: &[(&str, Option<&str>)]) -> Bytes {
    let mut builder = BatchBuilder::new(Offset::ZERO);
    for (key, value) in records {
        builder.push(NOW_MS, Some(key.as_bytes()), value.map(str::as_bytes), &[]);
    }
    builder.build()
}

fn set(log: &mut Log, key: &str, value: &str) -> Offset {
    produce(log, &keyed(&[(key, Some(value))])).base_offset
}

/// Returns offset, key and value of all records on disk.
pub(super) fn keys(log: &Log) -> Vec<(i64, String, Option<String>)> {
    let mut found = Vec::new();
    let mut at = log.start_offset();
    while at < log.end_offset() {
        let bytes = log.read(at, 1 << 20, true, log.end_offset()).unwrap();
        for batch in Batches::new(&bytes).map(Result::unwrap) {
            batch.verify_crc().unwrap();
            at = batch.header.next_offset();
            if batch.header.attributes.is_control() {
                continue;
            }
            let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
            let payload = batch.payload(Limit::default()).unwrap();
            found.extend(payload.records().map(Result::unwrap).map(|record| {
                (record.offset.0, text(record.key.unwrap_or_default()), record.value.map(text))
            }));
        }
    }
    found
}

fn entry(offset: i64, key: &str, value: &str) -> (i64, String, Option<String>) {
    (offset, key.to_owned(), Some(value.to_owned()))
}

fn roll(log: &mut Log) {
    log.roll(now()).unwrap();
}

#[test]
fn compaction_keeps_the_latest_record_of_each_key_at_its_offset() {
    let disk = MemDisk::new(0);
    let mut log = open(&disk, compacted());
    for n in 0..40 {
        set(&mut log, &format!("k{}", n % 3), &format!("{n:060}"));
    }
    let active = log.segments.last().unwrap().base.0;
    assert!(log.segment_count() > 3 && active < 39, "{active}");
    let before = keys(&log);
    clean(&mut log, CleanerLimits::default(), now()).unwrap();
    let after = keys(&log);
    let newest_before_active = (active - 3).max(0);
    let expected: Vec<_> =
        before.into_iter().filter(|(offset, ..)| *offset >= newest_before_active).collect();
    assert_eq!(after, expected);
    assert_eq!((log.start_offset(), log.end_offset()), (Offset::ZERO, Offset(40)));
    assert_eq!(log.cleaned_to(), Some(Offset(active)));
    // The next cleaning merges the small segments into one.
    clean(&mut log, CleanerLimits::default(), now()).unwrap();
    assert_eq!((keys(&log), log.segment_count()), (after.clone(), 2));
    for offset in 0..40 {
        let found = log.read(Offset(offset), 1, true, Offset(40)).unwrap();
        let batch = Batches::new(&found).next().unwrap().unwrap();
        assert!(batch.header.next_offset().0 > offset, "a read from {offset} continues after it");
    }
    let copy = keys(&open(&disk.fork(), compacted()));
    log.close(true).unwrap();
    assert_eq!(keys(&reopen_cleanly(&disk, compacted())), after);
    assert_eq!(copy, after);
}

#[test]
fn compaction_removes_single_records_of_a_batch() {
    for codec in [kr_wire::compression::Codec::None, kr_wire::compression::Codec::Zstd] {
        let mut log = open(&MemDisk::new(0), compacted());
        let mut builder = BatchBuilder::new(Offset::ZERO).codec(codec);
        for (key, value) in [("a", "1"), ("b", "1"), ("a", "2"), ("c", "1")] {
            builder.push(NOW_MS, Some(key.as_bytes()), Some(value.as_bytes()), &[("h", Some(b"x"))]);
        }
        produce(&mut log, &builder.build());
        roll(&mut log);
        set(&mut log, "c", "2");
        roll(&mut log);
        set(&mut log, "b", "9");
        clean(&mut log, CleanerLimits::default(), now()).unwrap();
        assert_eq!(
            keys(&log),
            [entry(1, "b", "1"), entry(2, "a", "2"), entry(4, "c", "2"), entry(5, "b", "9")]
        );
    }
}

#[test]
fn tombstone_stays_until_the_delete_horizon_of_its_batch() {
    let mut log = open(&MemDisk::new(0), compacted());
    set(&mut log, "a", "1");
    produce(&mut log, &keyed(&[("a", None), ("b", Some("1"))]));
    roll(&mut log);
    set(&mut log, "c", "1");
    let tombstone = (1, "a".to_owned(), None);
    let left = [tombstone, entry(2, "b", "1"), entry(3, "c", "1")];
    clean(&mut log, CleanerLimits::default(), at(500)).unwrap();
    assert_eq!(keys(&log), left);
    let bytes = log.read(Offset(1), 1, true, log.end_offset()).unwrap();
    let header = Batches::new(&bytes).next().unwrap().unwrap().header;
    assert_eq!(header.delete_horizon_ms(), Some(NOW_MS + 1500));
    clean(&mut log, CleanerLimits::default(), at(1499)).unwrap();
    assert_eq!(keys(&log), left, "cleaning again does not move the horizon");
    clean(&mut log, CleanerLimits::default(), at(1500)).unwrap();
    assert_eq!(keys(&log), left[1..]);
}

#[test]
fn compaction_removes_aborted_records_and_keeps_markers_until_their_horizon() {
    let disk = MemDisk::new(0);
    let mut log = open(&disk, compacted());
    let write = |log: &mut Log, producer: i64, sequence: i32, key: &str, value: &str| {
        let mut batch =
            BatchBuilder::new(Offset::ZERO).producer(ProducerId(producer), 0, Some(sequence)).transactional();
        batch.push(NOW_MS, Some(key.as_bytes()), Some(value.as_bytes()), &[]);
        produce(log, &batch.build());
    };
    write(&mut log, 1, 0, "a", "committed");
    end_transaction(&mut log, 1, true);
    write(&mut log, 2, 0, "a", "aborted");
    write(&mut log, 2, 1, "b", "aborted");
    end_transaction(&mut log, 2, false);
    write(&mut log, 1, 1, "c", "committed");
    end_transaction(&mut log, 1, true);
    roll(&mut log);
    // Both producers write more records, so that none of the earlier batches is the last one of its producer.
    write(&mut log, 1, 2, "d", "x");
    write(&mut log, 2, 2, "d", "x");
    end_transaction(&mut log, 1, true);
    end_transaction(&mut log, 2, true);
    let markers = |log: &Log| {
        let bytes = log.read(Offset::ZERO, 1 << 20, true, Offset(7)).unwrap();
        let control = |batch: &kr_wire::batch::Batch<'_>| {
            batch.header.attributes.is_control() && batch.header.count > 0
        };
        let batches = Batches::new(&bytes).map(Result::unwrap);
        batches.filter(control).map(|batch| batch.header.base_offset.0).collect::<Vec<_>>()
    };
    clean(&mut log, CleanerLimits::default(), at(0)).unwrap();
    assert_eq!(keys(&log)[..2], [entry(0, "a", "committed"), entry(5, "c", "committed")]);
    assert_eq!(markers(&log), [1, 4, 6]);
    assert_eq!(log.aborted_transactions(Offset::ZERO, Offset(7)).unwrap().len(), 1);
    // The aborted transaction has no batches left. Its marker gets a delete horizon and is removed after it.
    clean(&mut log, CleanerLimits::default(), at(100)).unwrap();
    assert_eq!(markers(&log), [1, 4, 6]);
    assert_eq!(log.aborted_transactions(Offset::ZERO, Offset(7)).unwrap(), []);
    clean(&mut log, CleanerLimits::default(), at(1100)).unwrap();
    assert_eq!(markers(&log), [1, 6]);
    assert_eq!(keys(&log)[..2], [entry(0, "a", "committed"), entry(5, "c", "committed")]);
}

#[test]
fn producer_state_survives_compaction_of_all_records() {
    let disk = MemDisk::new(0);
    let mut log = open(&disk, compacted());
    let write = |sequence: i32, key: &str| {
        let mut batch = BatchBuilder::new(Offset::ZERO).producer(ProducerId(9), 4, Some(sequence));
        batch.push(NOW_MS, Some(key.as_bytes()), Some(b"x"), &[]);
        batch.build()
    };
    for sequence in 0..3 {
        produce(&mut log, &write(sequence, "a"));
    }
    roll(&mut log);
    set(&mut log, "a", "newer");
    roll(&mut log);
    set(&mut log, "b", "1");
    clean(&mut log, CleanerLimits::default(), now()).unwrap();
    assert_eq!(keys(&log), [entry(3, "a", "newer"), entry(4, "b", "1")]);
    let before = log.producers();
    assert_eq!((before[0].epoch, before[0].last_sequence), (4, 2));
    // After a crash, the state is restored from the batches alone.
    disk.list(Path::new(DIR)).unwrap().iter().filter(|file| file.name.ends_with(".snapshot")).for_each(
        |file| {
            disk.remove_file(&Path::new(DIR).join(&file.name)).unwrap();
        },
    );
    let mut log = open(&disk, compacted());
    assert_eq!(log.producers(), before);
    assert!(produce(&mut log, &write(2, "a")).duplicate);
    assert!(!produce(&mut log, &write(3, "a")).duplicate);
}

#[test]
fn keys_beyond_the_memory_limit_are_cleaned_next_time() {
    let mut log = open(&MemDisk::new(0), compacted());
    for n in 0..4000 {
        set(&mut log, &format!("{:04}", n % 2000), "x");
    }
    roll(&mut log);
    set(&mut log, "last", "x");
    let limits = CleanerLimits { dedupe_buffer_bytes: 40_000, ..CleanerLimits::default() };
    let mut rounds = 0;
    while log.cleaned_to() != Some(Offset(4000)) {
        let before = log.cleaned_to();
        clean(&mut log, limits, now()).unwrap();
        assert!(log.cleaned_to() > before, "each round makes progress");
        rounds += 1;
    }
    assert!(rounds > 2, "{rounds}");
    let offsets: Vec<i64> = keys(&log).into_iter().map(|(offset, ..)| offset).collect();
    assert_eq!(offsets, (2000..=4000).collect::<Vec<_>>());
}

#[test]
fn only_closed_committed_segments_of_sufficient_age_are_dirty() {
    let mut log = open(&MemDisk::new(0), compacted());
    fill(&mut log, 35);
    let bases = bases(&log);
    let dirt = log.dirt(log.end_offset(), now()).unwrap();
    assert_eq!((dirt.first_dirty, dirt.first_uncleanable.0), (Offset::ZERO, *bases.last().unwrap()));
    assert_eq!((dirt.clean_bytes, dirt.cleanable_bytes), (0, 30 * 98));
    assert!((dirt.ratio() - 1.0).abs() < f64::EPSILON && !dirt.is_overdue);
    let stable = log.dirt(Offset(15), now()).unwrap();
    assert_eq!(stable.first_uncleanable, Offset(10), "the segment with the last stable offset stays");
    // The timestamps of the records are equal to their offsets, in milliseconds.
    log.set_config(LogConfig { min_compaction_lag: SECOND, ..compacted() });
    assert_eq!(log.dirt(log.end_offset(), at(1010)).unwrap().first_uncleanable, Offset(10));
    log.set_config(LogConfig { max_compaction_lag: SECOND, ..compacted() });
    assert!(!log.dirt(log.end_offset(), at(1000)).unwrap().is_overdue);
    assert!(log.dirt(log.end_offset(), at(1001)).unwrap().is_overdue);
    log.set_cleaned_to(Offset(20));
    let dirt = log.dirt(log.end_offset(), now()).unwrap();
    assert_eq!((dirt.clean_bytes, dirt.cleanable_bytes), (20 * 98, 10 * 98));
    log.truncate_to(Offset(12)).unwrap();
    assert_eq!(log.cleaned_to(), Some(Offset(12)), "newly appended records are dirty");
}

#[test]
fn cleaning_started_before_a_truncation_is_discarded() {
    let mut log = open(&MemDisk::new(0), compacted());
    fill(&mut log, 35);
    let dirt = log.dirt(log.end_offset(), now()).unwrap();
    let cleaning = log.begin_cleaning(&dirt, CleanerLimits::default(), 7, now()).unwrap();
    assert!(log.is_cleaned_by(cleaning.id()));
    log.truncate_to(Offset(12)).unwrap();
    assert!(!log.is_cleaned_by(cleaning.id()));
}

#[test]
fn segments_are_not_deleted_while_they_are_cleaned() {
    let policy = CleanupPolicy { compact: true, delete: true };
    let config = LogConfig { cleanup: policy, retention_bytes: Some(0), ..compacted() };
    let mut log = open(&MemDisk::new(0), config);
    fill(&mut log, 35);
    let dirt = log.dirt(log.end_offset(), now()).unwrap();
    let cleaning = log.begin_cleaning(&dirt, CleanerLimits::default(), 7, now()).unwrap();
    assert_eq!(log.retain(log.end_offset(), now()).unwrap(), []);
    drop(cleaning);
    log.end_cleaning();
    assert!(!log.retain(log.end_offset(), now()).unwrap().is_empty());
}

#[test]
fn cached_records_are_cleaned_too() {
    let (mut log, _) = Log::open(options(&MemDisk::new(0), compacted())).unwrap();
    for n in 0..25 {
        set(&mut log, "a", &format!("{n:060}"));
    }
    clean(&mut log, CleanerLimits::default(), now()).unwrap();
    let active = log.segments.last().unwrap().base.0;
    assert_eq!(keys(&log)[0].0, active - 1);
}

#[test]
fn follower_of_a_compacted_log_has_the_same_records() {
    let mut leader = open(&MemDisk::new(0), compacted());
    for n in 0..60 {
        set(&mut leader, &format!("k{}", n % 7), &format!("{n:060}"));
    }
    clean(&mut leader, CleanerLimits::default(), now()).unwrap();
    let disk = MemDisk::new(0);
    let mut follower = open(&disk, compacted());
    while follower.end_offset() < leader.end_offset() {
        let bytes = leader.read(follower.end_offset(), 500, true, leader.end_offset()).unwrap();
        follower.append_as_follower(&bytes, LeaderEpoch(1), now()).unwrap();
    }
    assert_eq!(keys(&follower), keys(&leader));
    // There must be no gaps between the segments. If a log is not compacted, recovery treats a gap as data loss.
    let mut recovered = open(&disk, LogConfig { cleanup: CleanupPolicy::DELETE, ..compacted() });
    assert_eq!(keys(&recovered), keys(&leader));
    clean(&mut recovered, CleanerLimits::default(), now()).unwrap();
    assert!(keys(&leader).ends_with(&keys(&recovered)) && keys(&recovered).len() >= 7);
}

#[test]
fn merged_segments_leave_no_files_behind() {
    let disk = MemDisk::new(0);
    let mut log = open(&disk, compacted());
    for n in 0..100 {
        set(&mut log, "a", &format!("{n:060}"));
    }
    for _ in 0..3 {
        clean(&mut log, CleanerLimits::default(), now()).unwrap();
    }
    log.reap(now()).unwrap();
    let logs = names(&disk).iter().filter(|name| name.ends_with(".log")).count();
    let snapshots = names(&disk).iter().filter(|name| name.ends_with(".snapshot")).count();
    assert_eq!((logs, snapshots), (2, 1));
    let leftover =
        |name: &&String| crate::layout::parse_offset_file(name).is_some_and(|f| f.leftover.is_some());
    assert_eq!(names(&disk).iter().find(leftover), None);
    assert!(disk.exists(&log.dir.file(Offset::ZERO, FileKind::OffsetIndex)));
}

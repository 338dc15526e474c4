//! Files of a partition, as `kr decode` and a broker read them. A recovered log is readable, and needs no second recovery.
//!
//! The parts of an input are names and contents of files in turn. A file `clean` skips the recovery.

#![no_main]

use std::io::{Cursor, Read};
use std::path::Path;
use std::sync::Arc;

use kr_log::inspect::{self, BatchReader};
use kr_log::layout::{self, FileKind};
use kr_log::meta_properties::MetaProperties;
use kr_log::testing::MemDisk;
use kr_log::{Disk, Log, LogConfig, LogError, OpenLog, Recovered, TailCache, checkpoint, partition_metadata};
use kr_wire::ids::{Offset, TopicId};
use kr_wire::quorum_state::QuorumState;
use kr_wire::time::Now;

const DIRECTORY: &str = "/orders-0";

libfuzzer_sys::fuzz_target!(|input: &[u8]| kr_fuzz::check_within(64 << 20, input, check));

fn check(input: &[u8]) {
    let (disk, directory) = (MemDisk::new(0), Path::new(DIRECTORY));
    disk.create_dir(directory).expect("the disk is empty");
    let mut parts = kr_fuzz::parts(input);
    while let (Some(name), Some(content)) = (parts.next(), parts.next()) {
        let name = String::from_utf8_lossy(name);
        if !name.starts_with(char::is_alphanumeric) || name.contains('/') {
            return;
        }
        let content = sealed(&name, content.to_vec());
        decode(&name, &content);
        disk.put(&directory.join(&*name), &content, false).expect("the disk has room");
    }

    _ = MetaProperties::read(&disk, directory);
    _ = checkpoint::read_offsets(&disk, &directory.join(layout::HIGH_WATERMARK_CHECKPOINT));
    let is_clean = disk.read(&directory.join("clean")).is_ok();
    let Ok((log, _)) = open(&disk, is_clean) else { return };
    let (start, end) = (log.start_offset(), log.end_offset());
    assert!(start <= end);

    _ = (log.producers(), log.last_stable_offset(end), log.aborted_transactions(start, end));
    _ = (log.offset_for_timestamp(1, end), log.max_timestamp_offset(end));
    for from in [start, Offset(start.0.midpoint(end.0))] {
        let records = log.read(from, 1 << 16, true, end);
        assert!(is_clean || records.is_ok(), "{records:?}");
    }

    if !is_clean {
        log.close(true).expect("the disk has room");
        let (log, recovered) = open(&disk, false).expect("the log was recovered");
        assert_eq!((log.end_offset(), recovered.truncated_bytes, recovered.dropped_segments), (end, 0, 0));
    }
}

fn sealed(name: &str, mut content: Vec<u8>) -> Vec<u8> {
    if name.contains(".log") {
        kr_fuzz::seal_batches(&mut content);
    } else if name.ends_with(".snapshot") && content.len() > 6 {
        let checksum = crc_fast::crc32_iscsi(&content[6..]);
        content[2..6].copy_from_slice(&checksum.to_be_bytes());
    }
    content
}

fn decode(name: &str, content: &[u8]) {
    let file: Box<dyn Read> = Box::new(Cursor::new(content.to_vec()));
    match layout::parse_offset_file(name).map(|file| (file.kind, file.offset)) {
        Some((FileKind::Log, _)) => {
            // The reader continues behind damage.
            let mut reader = BatchReader::new(file);
            while !matches!(reader.next_batch(), Ok(None)) {}
        }
        Some((FileKind::OffsetIndex, base)) => inspect::offset_index(file, base).for_each(drop),
        Some((FileKind::TimeIndex, base)) => inspect::time_index(file, base).for_each(drop),
        Some((FileKind::TransactionIndex, _)) => inspect::transaction_index(file).for_each(drop),
        Some((FileKind::ProducerSnapshot, _)) => _ = inspect::producer_snapshot(file),
        None => {
            if let Ok(state) = QuorumState::parse(&String::from_utf8_lossy(content)) {
                assert_eq!(QuorumState::parse(&state.to_json()).ok(), Some(state));
            }
        }
    }
}

fn open(disk: &MemDisk, clean: bool) -> Result<(Log, Recovered), LogError> {
    Log::open(OpenLog {
        disk: Arc::new(disk.clone()),
        dir: DIRECTORY.into(),
        topic_id: partition_metadata::read(disk, Path::new(DIRECTORY))?.unwrap_or(TopicId::METADATA),
        config: LogConfig::default(),
        tail: TailCache::new(0, 0),
        clean,
        recovery_point: Offset::ZERO,
        log_start: None,
        high_watermark: Offset::ZERO,
        now: Now { wall_ms: 1_795_221_600_000, ..Now::default() },
    })
}

//! A whole migration of Apache Kafka 3.9.2, checked after every transaction of its ZooKeeper server: the phases come in
//! their order, none is missed, and there is never a false alarm.
//!
//! `testdata/phases` has the server's files and the metadata log of the controller that led, both from the end.

use std::fs;
use std::path::Path;

use kr_migrate::model::Model;
use kr_migrate::phase::{Facts, Urgency, ZooKeeper, assess};
use kr_migrate::source::log_facts::LogFacts;
use kr_migrate::source::metadata_log::MetadataLog;
use kr_migrate::source::zk_files::ZkFiles;
use kr_migrate::timeline::Phase;

/// Chroot of the cluster.
const CHROOT: &str = "/kafka";

#[test]
fn every_moment_of_a_real_migration_has_its_phase_and_no_alarm() {
    let unpacked = tempfile::tempdir().expect("a temporary directory");
    let recorded = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/phases");
    let bytes = |file: &str| {
        zstd::decode_all(&fs::read(recorded.join(file)).expect(file)[..]).expect("recorded with zstd")
    };
    tar::Archive::new(&bytes("zookeeper.tar.zst")[..]).unpack(unpacked.path()).expect("a tar archive");
    let segments = unpacked.path().join("log");
    fs::create_dir(&segments).expect("it is new");
    fs::write(segments.join("00000000000000000000.log"), bytes("metadata.log.zst")).expect("it is writable");
    let whole = MetadataLog::open(&segments).expect("a good log");
    let files = ZkFiles::open(&[unpacked.path()]).expect("the files of a server");

    let mut moments = Vec::new();
    files
        .transactions(|transaction| {
            moments.push((transaction.zxid, transaction.time_ms));
            true
        })
        .expect("an undamaged log");
    let mut phases: Vec<Phase> = Vec::new();
    for (zxid, now_ms) in moments {
        let tree = files.load_until(zxid).expect("good files").tree;
        // Before the brokers are up there is no cluster.
        let Some(tree) = tree.below(CHROOT).filter(|tree| tree.get("/controller").is_some()) else {
            continue;
        };
        let log = log_until(&whole, now_ms);
        let facts = Facts {
            zookeeper: Some(ZooKeeper::of(&tree, &Model::read(&tree))),
            log: (log.end > 0).then_some(log),
            now_ms,
            ..Facts::default()
        };
        let assessment = assess(&facts);
        let phase = assessment.phase.unwrap_or_else(|| panic!("0x{zxid:x}: {:?}", assessment.evidence));
        let bad: Vec<_> =
            assessment.troubles.iter().filter(|trouble| trouble.urgency < Urgency::Notice).collect();
        assert!(bad.is_empty(), "0x{zxid:x}, {phase}: {bad:?}");
        if phases.last() != Some(&phase) {
            phases.push(phase);
        }
    }
    assert_eq!(phases, Phase::ALL[..phases.len()], "in order, none missed");
    assert!(phases.contains(&Phase::DualWrite), "{phases:?}");
    assert_eq!(
        assess(&Facts { log: Some(LogFacts::of(&whole)), ..Facts::default() }).phase,
        Some(Phase::Final)
    );
}

/// The log as it was at a time.
fn log_until(whole: &MetadataLog, now_ms: i64) -> LogFacts {
    let mut log = whole.clone();
    log.batches.retain(|batch| batch.appended_ms <= now_ms);
    if let Some(last) = log.batches.last() {
        log.end = last.base_offset + i64::try_from(last.records.len()).expect("a batch is small");
    }
    LogFacts::of(&log)
}

//! Memory of a log without records. A broker can have 100,000 of them.

use std::path::Path;
use std::sync::Arc;

use kr_log::testing::MemDisk;
use kr_log::{Disk, Log, LogConfig, OpenLog, TailCache};
use kr_wire::ids::{LeaderEpoch, Offset, TopicId, Uuid};
use kr_wire::time::{Mono, Now};

#[test]
fn empty_log_of_a_leader_takes_at_most_512_bytes() {
    let disk: Arc<dyn Disk> = Arc::new(MemDisk::new(0));
    let (tail, config) = (TailCache::new(1 << 20, 1 << 20), Arc::new(LogConfig::default()));
    let mut kept = None;
    let memory = allocation_counter::measure(|| {
        let mut log = Log::open_new(OpenLog {
            disk: Arc::clone(&disk),
            dir: Path::new("/data").join("orders-0"),
            topic_id: TopicId(Uuid::from_u128(7)),
            config: LogConfig::default(),
            tail: tail.clone(),
            clean: false,
            recovery_point: Offset::ZERO,
            log_start: None,
            high_watermark: Offset::ZERO,
            now: Now { mono: Mono(0), wall_ms: 0 },
        })
        .unwrap();
        log.set_config(Arc::clone(&config));
        log.assign_epoch(LeaderEpoch(0), Offset::ZERO).unwrap();
        kept = Some(Box::new(log));
    });
    assert!(memory.bytes_current <= 512, "{memory:?}");
    assert_eq!(memory.count_current, 4, "the log, its path, its segment and its epoch");
}

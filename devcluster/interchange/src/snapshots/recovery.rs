//! Recovers the logs in the copy of a running broker once, so that the clusters from a snapshot need not read them.

use std::path::Path;
use std::sync::Arc;

use kr_log::{
    CleanupPolicy, Disk, Log, LogConfig, LogError, OpenLog, RealDisk, TailCache, checkpoint, clean_shutdown,
    layout, partition_metadata,
};
use kr_wire::ids::Offset;
use kr_wire::time::Now;

/// Writes the indexes and producer state of these partitions, and marks their log directory as cleanly closed.
///
/// The mark has no broker epoch. The controller therefore still assumes that the broker may have lost records, which is
/// true after a simulated power loss.
pub(super) fn close_logs(dir: &Path, partitions: &[String], now: Now) -> Result<(), LogError> {
    if dir.join(layout::CLEAN_SHUTDOWN).exists() {
        return Ok(());
    }

    let disk: Arc<dyn Disk> = Arc::new(RealDisk::default());
    let recovery_points =
        checkpoint::read_offsets(&*disk, &dir.join(layout::RECOVERY_POINT_CHECKPOINT)).unwrap_or_default();
    for name in partitions {
        let path = dir.join(name);
        let partition = layout::parse_partition_dir(name);
        // A log without an id has no records.
        let (Some(topic_id), Some(partition)) = (partition_metadata::read(&*disk, &path)?, partition) else {
            continue;
        };

        // Opening the log as unclean recovers it.
        let (log, _) = Log::open(OpenLog {
            disk: Arc::clone(&disk),
            dir: path,
            topic_id,
            // Recovery then accepts the gaps that compaction leaves. Other logs have none.
            config: LogConfig { cleanup: CleanupPolicy::COMPACT, ..LogConfig::default() },
            tail: TailCache::new(0, 0),
            clean: false,
            recovery_point: recovery_points
                .get(&(partition.topic, partition.partition))
                .copied()
                .unwrap_or(Offset::ZERO),
            log_start: None,
            high_watermark: Offset::ZERO,
            now,
        })?;
        log.close_unsynced()?;
    }

    clean_shutdown::write(&*disk, dir, None)
}

//! Recovers the logs in a copy once, so that the brokers that start from it need not read them.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use kr_log::layout::{self, FileKind};
use kr_log::{
    CleanupPolicy, Closing, Disk, Log, LogConfig, LogError, LogShape, OpenLog, RealDisk, TailCache,
    checkpoint, partition_metadata,
};
use kr_wire::ids::Offset;
use kr_wire::time::Now;

use crate::copy::LogDir;

/// Writes the indexes and producer state that the partitions in a log directory lack. Returns true if there were any.
pub(crate) fn close_logs(dir: &LogDir, closing: Closing, now: Now) -> Result<bool, LogError> {
    let is_clean = dir.path.join(layout::CLEAN_SHUTDOWN).exists();
    let mut open_logs = shapes(dir);
    open_logs.retain(|_, shape| !(closing.skips(*shape) || is_clean && shape.has_index));

    let disk: Arc<dyn Disk> = Arc::new(RealDisk::default());
    // Without the checkpoint, the logs are read from their start.
    let recovery_points = checkpoint::read_offsets(&*disk, &dir.path.join(layout::RECOVERY_POINT_CHECKPOINT))
        .unwrap_or_default();
    for name in open_logs.keys() {
        let path = dir.path.join(name);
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
        log.close_unsynced(Closing::Complete)?;
    }
    Ok(!open_logs.is_empty())
}

/// Returns the files of each partition, by the name of its directory.
fn shapes(dir: &LogDir) -> BTreeMap<&str, LogShape> {
    let mut shapes: BTreeMap<&str, LogShape> = BTreeMap::new();
    for (path, size) in &dir.files {
        let partition = path.parent().and_then(Path::to_str).filter(|name| *name != layout::METADATA_DIR);
        let file = path.file_name().and_then(|name| layout::parse_offset_file(name.to_str()?));
        let (Some(partition), Some(file)) = (partition, file) else { continue };

        let shape = shapes.entry(partition).or_default();
        shape.has_index |= file.kind == FileKind::OffsetIndex;
        if file.kind == FileKind::Log {
            shape.segments += 1;
            shape.bytes += size;
        }
    }
    shapes
}

//! Log of one partition: append, read, truncate, roll, retention and flush.
//!
//! A log is a list of adjacent segments. Records are appended to the last one. The log also keeps the data derived from
//! its batches: leader epochs, producer state and aborted transactions. It does not know the high watermark.

mod append;
mod cleaning;
mod closing;
mod epochs_file;
mod flush;
mod open;
mod read;
mod repair;
mod retention;
mod truncate;

use std::path::PathBuf;
use std::sync::Arc;

use kr_wire::ids::{LeaderEpoch, Offset, ProducerId, TopicId};
use kr_wire::time::{Mono, Now};

pub use self::closing::{Closing, LogShape};
use crate::config::LogConfig;
use crate::dir::Dir;
use crate::disk::{Disk, DiskFile};
use crate::epoch_cache::EpochCache;
use crate::error::LogError;
use crate::lazy::Lazy;
use crate::producer_state::{ProducerState, ProducerView};
use crate::segment::Segment;
use crate::tail_cache::{Tail, TailCache};
use cleaning::Cleaned;
pub use cleaning::Dirt;
use epochs_file::EpochsFile;

/// Parameters of [`Log::open`].
#[derive(Clone, Debug)]
pub struct OpenLog {
    /// Disk that contains the directory.
    pub disk: Arc<dyn Disk>,
    /// Directory of the partition. The first write creates it if it does not exist.
    pub dir: PathBuf,
    /// Topic id, written to `partition.metadata` before the first append.
    pub topic_id: TopicId,
    /// Configuration.
    pub config: LogConfig,
    /// Cache for recent batches, shared by all logs of a node.
    pub tail: TailCache,
    /// True if the node stopped cleanly (`.kafka_cleanshutdown` existed). Always false for `__cluster_metadata`.
    pub clean: bool,
    /// Offset below which all records are known to be durable (`recovery-point-offset-checkpoint`). 0 if unknown.
    pub recovery_point: Offset,
    /// Log start offset from `log-start-offset-checkpoint`.
    pub log_start: Option<Offset>,
    /// High watermark from `replication-offset-checkpoint`. 0 if unknown.
    pub high_watermark: Offset,
    /// Current time.
    pub now: Now,
}

/// Result of the recovery when a log was opened.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovered {
    /// Number of invalid bytes that were removed at the end.
    pub truncated_bytes: u64,
    /// Number of segments after the invalid data that were deleted.
    pub dropped_segments: usize,
    /// Number of segments whose batches were checked and whose indexes were rebuilt.
    pub recovered_segments: usize,
    /// Files that were damaged or missing. Their content was restored from the batches.
    pub repaired: Vec<PathBuf>,
}

/// Result of an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appended {
    /// Offset of the first record. For a duplicate, that of the original append.
    pub base_offset: Offset,
    /// Offset of the last record. `base_offset - 1` if nothing was appended.
    pub last_offset: Offset,
    /// Timestamp assigned to all records, if the topic uses log append time.
    pub log_append_time_ms: Option<i64>,
    /// Log start offset.
    pub log_start: Offset,
    /// True if the batch was already in the log and was not appended again.
    pub duplicate: bool,
}

/// Record found by its timestamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FoundTimestamp {
    /// Offset of the record.
    pub offset: Offset,
    /// Timestamp of the record.
    pub timestamp_ms: i64,
    /// Leader epoch of its batch.
    pub epoch: Option<LeaderEpoch>,
}

/// Segment that retention removed from the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DeletedSegment {
    /// Base offset.
    pub base_offset: Offset,
    /// Size of its batches in bytes.
    pub bytes: u64,
    /// Reason for the deletion.
    pub reason: DeletionReason,
}

/// Reason why a segment is deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DeletionReason {
    /// All its records are below the log start offset.
    BelowStart,
    /// The log exceeds `retention.bytes`.
    Size,
    /// Its newest record is older than `retention.ms`.
    Age,
}

/// Files to sync, in order. Call [`Log::flushed`] when all are synced.
#[derive(Clone, Debug)]
pub struct FlushRequest {
    /// Files, followed by directories.
    pub files: Vec<Arc<dyn DiskFile>>,
    /// Value to pass to [`Log::flushed`].
    pub mark: FlushMark,
}

/// Identifies a flush.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FlushMark {
    /// All records below this offset are durable after the flush.
    pub up_to: Offset,
    /// Number of truncations before the request. A later truncation makes the flush invalid.
    truncations: u64,
    /// Number of file name changes before the request.
    name_changes: u64,
    /// Version of the leader epochs that the flush writes to their file.
    epochs: u64,
}

/// Log of one partition.
///
/// **Durability:** an append returns when the data is in the page cache; see [`Log::unflushed`]. If the process is
/// killed, recovery finds all appended records. If the machine fails, only records that were not flushed can be lost.
#[derive(Debug)]
pub struct Log {
    dir: Dir,
    topic_id: TopicId,
    config: Arc<LogConfig>,
    /// Segments ordered by base offset. There is at least one. All but the last are closed.
    segments: Vec<Segment>,
    start: Offset,
    end: Offset,
    epochs: EpochCache,
    epochs_file: EpochsFile,
    producers: Lazy<ProducerState>,
    /// Latest known high watermark. The current one may be higher.
    high_watermark: Offset,
    /// Offsets of the producer snapshots on disk, in ascending order.
    snapshots: Vec<Offset>,
    tail: Tail,
    /// True if the directory and the file with the topic id exist.
    has_dir: bool,
    /// True if there are changes that a clean close must write.
    changed: bool,
    /// Number of file name changes in the directory, and the number of those that are durable.
    name_changes: u64,
    synced_name_changes: u64,
    recovery_point: Offset,
    truncations: u64,
    cleaned: Lazy<Cleaned>,
    /// True if a cleaning reads the segments. No segment may be deleted then.
    is_being_cleaned: bool,
    /// Files of deleted segments that must be removed.
    deleted_files: Vec<DeletedFile>,
    /// Time of the latest operation.
    last_used: Now,
}

/// File to delete, with the time at which it is due.
#[derive(Debug)]
struct DeletedFile {
    at: Mono,
    path: PathBuf,
}

impl Log {
    /// Returns the log start offset.
    pub fn start_offset(&self) -> Offset {
        self.start
    }

    /// Returns the log end offset.
    pub fn end_offset(&self) -> Offset {
        self.end
    }

    /// Returns the start offsets of the leader epochs.
    pub fn epochs(&self) -> &EpochCache {
        &self.epochs
    }

    /// Records that an epoch starts at an offset, which is the log end offset of a new leader.
    ///
    /// **Durability:** the epoch is written to disk before the recovery point passes the offset. After a crash, an
    /// epoch without records may be lost.
    pub fn assign_epoch(&mut self, epoch: LeaderEpoch, at: Offset) -> Result<(), LogError> {
        self.note_epoch(epoch, at);
        Ok(())
    }

    fn note_epoch(&mut self, epoch: LeaderEpoch, at: Offset) {
        if self.epochs.assign(epoch, at) {
            self.epochs_file.changed();
        }
    }

    /// Returns the total size of all segments in bytes.
    pub fn size_bytes(&self) -> u64 {
        self.segments.iter().map(Segment::size).sum()
    }

    /// Returns the number of segments, at least one.
    pub fn segment_count(&self) -> usize {
        self.segments.len()
    }

    /// Returns the base offset of the first segment. The log start offset may be higher.
    pub fn first_segment_base(&self) -> Offset {
        self.segments.first().map_or(self.start, |segment| segment.base)
    }

    /// Returns the first offset of the oldest transaction that is open, or whose marker is not below the high
    /// watermark. If the first records of the transaction were deleted, this is the log start offset.
    pub fn first_unstable_offset(&self, high_watermark: Offset) -> Option<Offset> {
        self.producers.first_unstable_offset(high_watermark).map(|first| first.max(self.start))
    }

    /// Returns the last stable offset: the first unstable offset or the high watermark, whichever is lower.
    pub fn last_stable_offset(&self, high_watermark: Offset) -> Offset {
        self.first_unstable_offset(high_watermark).map_or(high_watermark, |first| first.min(high_watermark))
    }

    /// Returns true if a producer has an open transaction in this epoch.
    pub fn has_open_transaction(&self, producer: ProducerId, epoch: i16) -> bool {
        self.producers.has_open_transaction(producer, epoch)
    }

    /// Returns the latest epoch of a producer.
    pub fn producer_epoch(&self, producer: ProducerId) -> Option<i16> {
        self.producers.epoch(producer)
    }

    /// Returns true if the producer state contains batches of the producer's latest epoch.
    pub fn has_batches_of(&self, producer: ProducerId) -> bool {
        self.producers.has_batches(producer)
    }

    /// Returns the state of all producers, ordered by id (DescribeProducers).
    pub fn producers(&self) -> Vec<ProducerView> {
        self.producers.views()
    }

    /// Replaces the configuration. It applies from the next append on. Logs can share one configuration.
    pub fn set_config(&mut self, config: impl Into<Arc<LogConfig>>) {
        self.config = config.into();
    }

    /// Returns the configuration.
    pub fn config(&self) -> &LogConfig {
        &self.config
    }

    /// Returns the number of truncations since the log was opened.
    pub fn truncations(&self) -> u64 {
        self.truncations
    }

    /// Returns true while a cleaning reads the segments.
    pub fn is_being_cleaned(&self) -> bool {
        self.is_being_cleaned
    }

    /// Returns the topic id.
    pub fn topic_id(&self) -> TopicId {
        self.topic_id
    }

    /// Returns the path of the directory. It may not exist yet.
    pub fn dir(&self) -> &std::path::Path {
        &self.dir.path
    }

    /// Returns the index of the segment for an offset.
    fn segment_of(&self, offset: Offset) -> usize {
        self.segments.partition_point(|segment| segment.base <= offset).saturating_sub(1)
    }
}

#[cfg(test)]
mod tests;

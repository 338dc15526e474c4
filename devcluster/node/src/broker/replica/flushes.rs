//! Flushes of partition logs after a segment was rolled, and at the interval of `flush.ms`.
//!
//! Requests do not wait for these flushes. `flush.messages` is handled by the log during the append.

use std::time::Duration;

use kr_log::{FlushMark, LogError};

use super::{ReplicaDriver, Replicas};
use crate::env::FlushPurpose;
use crate::partition_key::PartitionKey;

/// Default interval between two checks for logs to flush. Apache Kafka does not check by default, so `flush.ms` alone
/// has no effect there.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(1);

impl ReplicaDriver<'_> {
    /// Returns the interval between two checks for logs whose `flush.ms` has passed.
    fn flush_interval(&self) -> Duration {
        let interval = self.view().configs().broker_i64("log.flush.scheduler.interval.ms");
        match u64::try_from(interval) {
            Ok(ms) if interval != i64::MAX => Duration::from_millis(ms.max(1)),
            _ => DEFAULT_INTERVAL,
        }
    }

    /// Flushes logs that have rolled a segment since their last flush, as Kafka does. After a crash, only the active
    /// segment must then be recovered.
    pub(super) fn flush_rolled(&mut self) {
        let mut rolled = Vec::new();
        let Replicas { index, partitions, .. } = self.replicas;
        for key in &index.written {
            let Some(partition) = partitions.get_mut(key) else { continue };
            let segments = partition.log.segment_count();
            if std::mem::replace(&mut partition.segments_flushed, segments) < segments {
                rolled.push(*key);
            }
        }
        self.flush_logs(rolled);
    }

    /// Flushes logs whose `flush.ms` has passed, and schedules the next check.
    pub(super) fn flush_aged(&mut self) {
        let now = self.env.now.mono;
        let next_flush = now + self.flush_interval();
        self.replicas.next_flush = next_flush;
        let mut aged = Vec::new();
        let Replicas { index, partitions, .. } = self.replicas;
        for key in &index.written {
            let Some(partition) = partitions.get_mut(key) else { continue };
            let is_aged =
                partition.flush_interval.is_some_and(|interval| partition.flushed_at + interval <= now);
            if is_aged {
                partition.flushed_at = now;
                aged.push(*key);
            }
        }
        self.flush_logs(aged);
    }

    fn flush_logs(&mut self, keys: Vec<PartitionKey>) {
        for key in keys {
            let partition = self.replicas.partitions.get_mut(&key);
            match partition.map(|partition| partition.log.unflushed()) {
                Some(Ok(Some(request))) => {
                    self.env.flush(request.files, FlushPurpose::Partition { key, mark: request.mark });
                }
                Some(Err(error)) => self.storage_failed(&error, "flush a log"),
                Some(Ok(None)) | None => {}
            }
        }
    }

    /// Handles a failed flush of a partition's log.
    pub(crate) fn partition_not_flushed(&mut self, key: PartitionKey, reason: String) {
        let partition = self.replicas.get(key);
        // A deleted replica needs no flush.
        if let Some(path) = partition.map(|partition| partition.log.dir().to_owned()) {
            let source = std::io::Error::other(reason);
            self.storage_failed(&LogError::Io { action: "sync", path, source }, "flush a log");
        }
    }

    /// Handles a completed flush of a partition's log.
    pub(crate) fn partition_flushed(&mut self, key: PartitionKey, mark: FlushMark) {
        if let Some(partition) = self.replicas.untouched(key) {
            partition.log.flushed(mark);
        }
    }
}

//! Periodic tasks for the replicas of a broker, and their requests to other nodes.

use std::time::Duration;

use kr_log::{DeletedSegment, DeletionReason, LogError, layout};
use kr_wire::ids::{BrokerEpoch, Offset};
use kr_wire::time::{Mono, Now};

use super::partition::Partition;
use super::{ReplicaDriver, Replicas, start_to_checkpoint};
use crate::output::Level;

/// Interval at which cached batches expire. They stay for one or two intervals; later reads use the files.
const TAIL_EXPIRATION_INTERVAL: Duration = Duration::from_secs(1);

impl ReplicaDriver<'_> {
    /// Runs periodic tasks: timeouts of fetches, ISR shrinks, checkpoints, flushes, retention, compaction, moves of logs,
    /// deletion of files, and the expiration of producers and cached batches.
    pub(crate) fn tick_replicas(&mut self) {
        let now = self.env.now;
        // `due` also schedules the next run of a task that is due.
        let is_shrink_due = due(&mut self.replicas.next_shrink, self.env.settings.replica_lag_max / 2, now);
        let are_high_watermarks_due = due(
            &mut self.replicas.next_high_watermarks,
            self.env.settings.high_watermark_checkpoint_interval,
            now,
        );
        let are_recovery_points_due =
            due(&mut self.replicas.next_recovery_points, self.env.settings.recovery_checkpoint_interval, now);
        let are_log_starts_due =
            due(&mut self.replicas.next_log_starts, self.env.settings.log_start_checkpoint_interval, now);
        let is_flush_due = self.replicas.next_flush <= now.mono;
        let is_retention_due =
            due(&mut self.replicas.next_retention, self.env.settings.retention_check_interval, now);

        let interval = self.env.settings.producer_expiration_check_interval;
        if due(&mut self.replicas.next_producer_expiration, interval, now) {
            self.replicas.expire_producers(now);
        }
        if due(&mut self.replicas.next_tail_expiration, TAIL_EXPIRATION_INTERVAL, now) {
            self.replicas.tail.expire();
        }

        if is_shrink_due {
            self.shrink_isrs();
        }
        if are_high_watermarks_due {
            self.checkpoint_high_watermarks();
        }
        if are_recovery_points_due {
            self.flush_rolled();
            // This also writes the log start offsets.
            self.checkpoint_recovery_points();
        } else if are_log_starts_due {
            self.checkpoint_log_starts();
        }
        if is_flush_due {
            self.flush_aged();
        }
        if is_retention_due {
            self.apply_retention();
        }

        self.tick_cleaner();
        self.tick_moves();
        self.delete_due_files();
        self.tick_fetches();
    }

    /// Sends fetches, ISR changes and log directories as the broker with this epoch. Returns `true` if a fetch was sent.
    pub(crate) fn send_requests(&mut self, epoch: Option<BrokerEpoch>) -> bool {
        let has_fetched = self.run_fetchers(epoch);
        self.send_isr_changes(epoch);
        self.send_placements(epoch);
        has_fetched
    }

    /// Writes all checkpoints that have changed.
    pub(crate) fn checkpoint_all(&mut self) {
        self.checkpoint_high_watermarks();
        self.checkpoint_recovery_points();
        self.checkpoint_cleaned();
    }

    fn checkpoint_high_watermarks(&mut self) {
        self.write_checkpoints(layout::HIGH_WATERMARK_CHECKPOINT, |p| after_zero(p.high_watermark()));
    }

    /// Writes the current recovery points and log start offsets.
    fn checkpoint_recovery_points(&mut self) {
        self.write_checkpoints(layout::RECOVERY_POINT_CHECKPOINT, |p| after_zero(p.log.recovery_point()));
        self.checkpoint_log_starts();
    }

    /// Writes the checkpoints after a recovery point has decreased, and waits for them. The next start must not trust the
    /// records that are appended below the old one.
    pub(super) fn checkpoint_truncation(&mut self) {
        self.checkpoint_recovery_points();
        self.await_checkpoints();
    }

    /// Blocks until the checkpoints are on disk.
    pub(super) fn await_checkpoints(&mut self) {
        for dir in self.env.log_dirs.online() {
            if let Err(source) = self.env.disk.sync_dir(&dir) {
                self.storage_failed(
                    &LogError::Io { action: "sync", path: dir, source },
                    "write a checkpoint",
                );
            }
        }
    }

    fn checkpoint_log_starts(&mut self) {
        self.write_checkpoints(layout::LOG_START_CHECKPOINT, |p| start_to_checkpoint(&p.log));
    }

    fn apply_retention(&mut self) {
        let now = self.env.now;
        let mut failed = None;
        let mut shortened = Vec::new();
        let Replicas { index, partitions, touched, .. } = self.replicas;
        for key in &index.written {
            let Some(partition) = partitions.get_mut(key) else { continue };
            match partition.log.retain(partition.high_watermark(), now) {
                Ok(deleted) if !deleted.is_empty() => {
                    self.env.log(Level::Info, describe_retention(partition, &deleted));
                    partition.lift_high_watermark_to_start();
                    touched.insert(*key);
                    shortened.push(*key);
                }
                Ok(_) => {}
                Err(error) => failed = Some(error),
            }
        }

        for key in shortened {
            self.schedule_reap(key);
        }
        if let Some(error) = failed {
            self.storage_failed(&error, "delete old segments");
        }
    }
}

/// Returns the log line for the segments that retention has deleted. There is at least one.
fn describe_retention(partition: &Partition, deleted: &[DeletedSegment]) -> String {
    let config = partition.log.config();
    let mut reasons: Vec<String> = deleted
        .iter()
        .map(|segment| match segment.reason {
            DeletionReason::BelowStart => "they are below the log start offset".to_owned(),
            DeletionReason::Size => {
                format!("the log exceeds retention.bytes={}", config.retention_bytes.unwrap_or_default())
            }
            DeletionReason::Age => format!(
                "their timestamps are older than retention.ms={}",
                config.retention_age.unwrap_or_default().as_millis()
            ),
        })
        .collect();
    reasons.dedup();

    let first = deleted[0].base_offset;
    let last = partition.log.first_segment_base() - 1;
    let label = layout::partition_dir(&partition.topic, partition.key.partition);
    let bytes: u64 = deleted.iter().map(|segment| segment.bytes).sum();
    format!(
        "retention deleted offsets {first} to {last} of {label} ({bytes} bytes): {}",
        reasons.join(", or ")
    )
}

/// Returns an offset unless it is 0, which is the default for partitions that are not in a checkpoint. Thousands of empty
/// partitions would make checkpoints slow.
fn after_zero(offset: Offset) -> Option<Offset> {
    (offset > Offset::ZERO).then_some(offset)
}

/// Returns true if a periodic task is due, and schedules it again after `every`.
fn due(at: &mut Mono, every: Duration, now: Now) -> bool {
    if *at > now.mono {
        return false;
    }
    *at = now.mono + every;
    true
}

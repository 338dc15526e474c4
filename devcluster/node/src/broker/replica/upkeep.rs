//! Periodic tasks for the replicas of a broker, and the tasks that follow a change of a partition.

use std::time::Duration;

use kr_log::layout;
use kr_wire::ids::Offset;
use kr_wire::time::{Mono, Now};

use super::{Replicas, inner_start};
use crate::node::Node;

impl Node {
    /// Runs periodic tasks: timeouts, ISR shrinks, checkpoints, flushes, retention and the expiration of producers.
    pub(crate) fn tick_replicas(&mut self) {
        let now = self.now;
        let Some(broker) = &mut self.broker else { return };
        let late = broker.replicas.appends.expired(now.mono);
        let shrink = due(&mut broker.replicas.next_shrink, self.settings.replica_lag_max / 2, now);
        let marks = due(
            &mut broker.replicas.next_high_watermarks,
            self.settings.high_watermark_checkpoint_interval,
            now,
        );
        let points =
            due(&mut broker.replicas.next_recovery_points, self.settings.recovery_checkpoint_interval, now);
        let starts =
            due(&mut broker.replicas.next_log_starts, self.settings.log_start_checkpoint_interval, now);
        let flush = broker.replicas.next_flush <= now.mono;
        let retention = due(&mut broker.replicas.next_retention, self.settings.retention_check_interval, now);
        let interval = self.settings.producer_expiration_check_interval;
        if due(&mut broker.replicas.next_producer_expiration, interval, now) {
            broker.replicas.expire_producers(now);
        }
        for owner in late {
            self.append_decided(owner, kr_wire::error_code::ErrorCode::REQUEST_TIMED_OUT);
        }
        if shrink {
            self.shrink_isrs();
        }
        if marks {
            self.checkpoint_high_watermarks();
        }
        if points {
            self.flush_rolled();
            self.checkpoint_recovery_points();
        } else if starts {
            self.checkpoint_log_starts();
        }
        if flush {
            self.flush_aged();
        }
        if retention {
            self.apply_retention();
        }
        self.tick_cleaner();
        self.tick_moves();
        self.delete_due_files();
        self.tick_fetches();
    }

    /// Completes all work that the changes of this turn made possible. Returns `true` if there was any.
    pub(crate) fn run_replicas(&mut self) -> bool {
        let Some(broker) = &mut self.broker else { return false };
        let touched = std::mem::take(&mut broker.replicas.touched);
        let mut moved = !touched.is_empty();
        for key in touched {
            let Some(broker) = &mut self.broker else { return moved };
            let replicas = &mut broker.replicas;
            let partition = replicas.partitions.get(&key).map(Box::as_ref);
            let decided = replicas.appends.decided(key, partition);
            replicas.index.update(key, partition);
            replicas.fetchers.check(key);
            for (owner, code) in decided {
                self.append_decided(owner, code);
            }
            self.wake_fetches(key);
            self.wake_delete_records(key);
            self.partition_moved_for_shares(key);
        }
        moved |= self.run_fetchers();
        self.send_isr_changes();
        self.send_placements();
        moved
    }

    fn checkpoint_high_watermarks(&mut self) {
        self.write_checkpoints(layout::HIGH_WATERMARK_CHECKPOINT, |p| after_zero(p.high_watermark()));
    }

    /// Writes the current recovery points and log start offsets.
    pub(crate) fn checkpoint_recovery_points(&mut self) {
        self.write_checkpoints(layout::RECOVERY_POINT_CHECKPOINT, |p| after_zero(p.log.recovery_point()));
        self.checkpoint_log_starts();
    }

    fn checkpoint_log_starts(&mut self) {
        self.write_checkpoints(layout::LOG_START_CHECKPOINT, inner_start);
    }

    fn apply_retention(&mut self) {
        let now = self.now;
        let Some(broker) = &mut self.broker else { return };
        let (mut failed, mut shortened) = (None, Vec::new());
        let Replicas { index, partitions, touched, .. } = &mut broker.replicas;
        for key in &index.written {
            let Some(partition) = partitions.get_mut(key) else { continue };
            match partition.log.retain(partition.high_watermark(), now) {
                Ok(deleted) if !deleted.is_empty() => {
                    partition.lift_high_watermark_to_start();
                    touched.insert(*key);
                    shortened.push(*key);
                }
                Ok(_) => {}
                Err(error) => failed = Some(error),
            }
        }
        shortened.into_iter().for_each(|key| self.schedule_reap(key));
        if let Some(error) = failed {
            self.storage_failed(&error, "delete old segments");
        }
    }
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

//! Deletion of old segments: by age, by size, or below the log start offset (KIP-107; Kafka: `deleteOldSegments`).

use kr_wire::ids::Offset;
use kr_wire::time::{Mono, Now};

use super::{DeletedFile, DeletedSegment, DeletionReason, Log};
use crate::error::LogError;
use crate::layout::FileKind;

impl Log {
    /// Removes segments that are too old, exceed the maximum size of the log, or are below the log start offset. Only
    /// segments below the high watermark are removed. If the active segment is removed, an empty one replaces it. The
    /// files are renamed to `.deleted`, and later calls delete them after a delay.
    pub fn retain(&mut self, high_watermark: Offset, now: Now) -> Result<Vec<DeletedSegment>, LogError> {
        self.last_used = now;
        self.reap(now)?;
        self.high_watermark = high_watermark;
        self.producers.forget_ended_below(high_watermark);
        let reasons = if self.is_being_cleaned { Vec::new() } else { self.deletable(high_watermark, now)? };
        if reasons.is_empty() {
            return Ok(Vec::new());
        }

        if reasons.len() == self.segments.len() {
            self.roll_to(self.end, now)?;
        }
        let mut deleted = Vec::with_capacity(reasons.len());
        for reason in reasons {
            deleted.push(self.delete_first_segment(reason, now)?);
        }
        self.advance_start(self.first_segment_base())?;
        self.drop_old_snapshots()?;
        Ok(deleted)
    }

    /// Removes the state of producers that have been idle for too long and have no open transaction.
    pub fn expire_producers(&mut self, now: Now) {
        self.producers.expire(now.wall_ms, self.config.producer_expiration);
    }

    /// Returns a reason for each segment at the start of the log that can be deleted.
    fn deletable(&self, high_watermark: Offset, now: Now) -> Result<Vec<DeletionReason>, LogError> {
        let by_policy = self.config.cleanup.delete;
        let mut excess = match self.config.retention_bytes {
            Some(limit) if by_policy => self.size_bytes().saturating_sub(limit),
            _ => 0,
        };
        let mut reasons = Vec::new();
        for (at, segment) in self.segments.iter().enumerate() {
            let next = self.segments.get(at + 1).map(|next| next.base);
            let end = next.unwrap_or(self.end);
            if end > high_watermark || (next.is_none() && segment.is_empty()) {
                break;
            }

            let reason = if next.is_some_and(|next| next <= self.start) {
                DeletionReason::BelowStart
            } else if excess > 0 && excess >= segment.size() {
                DeletionReason::Size
            } else if by_policy && self.is_too_old(at, now)? {
                DeletionReason::Age
            } else {
                break;
            };
            excess = excess.saturating_sub(segment.size());
            reasons.push(reason);
        }
        Ok(reasons)
    }

    fn is_too_old(&self, at: usize, now: Now) -> Result<bool, LogError> {
        let Some(limit) = self.config.retention_age else { return Ok(false) };
        Ok(self.segments[at].age(&self.dir, now.wall_ms)?.is_some_and(|age| age > limit))
    }

    fn delete_first_segment(&mut self, reason: DeletionReason, now: Now) -> Result<DeletedSegment, LogError> {
        let first = self.segments.first().expect("a log has at least one segment");
        let deleted = DeletedSegment { base_offset: first.base, bytes: first.size(), reason };
        self.schedule_deletion(deleted.base_offset, now)?;
        self.segments.remove(0);
        self.name_changes += 1;
        self.changed = true;
        // The cache may still contain their batches, but these are now below the log start offset.
        Ok(deleted)
    }

    /// Deletes the producer snapshots below the first segment, except the latest one.
    fn drop_old_snapshots(&mut self) -> Result<(), LogError> {
        let first = self.first_segment_base();
        while self.snapshots.len() > 1 && self.snapshots[0] < first {
            self.dir.remove_later(&self.dir.file(self.snapshots[0], FileKind::ProducerSnapshot))?;
            self.snapshots.remove(0);
            self.name_changes += 1;
        }
        Ok(())
    }

    /// Returns the time at which the next file of a deleted segment must be removed.
    pub fn next_reap(&self) -> Option<Mono> {
        self.deleted_files.iter().map(|file| file.at).min()
    }

    /// Deletes the files of removed segments whose delay has passed.
    pub fn reap(&mut self, now: Now) -> Result<(), LogError> {
        let (due, later) =
            std::mem::take(&mut self.deleted_files).into_iter().partition(|file| file.at <= now.mono);
        self.deleted_files = later;
        let due: Vec<DeletedFile> = due;
        due.iter().try_for_each(|file| self.dir.remove_later(&file.path))
    }
}

//! Truncation: at the end if the leader has different records, and at the start if records were deleted.

use kr_wire::ids::Offset;

use super::Log;
use crate::error::LogError;
use crate::layout::FileKind;
use crate::segment::Segment;

impl Log {
    /// Removes all records at and after an offset. Only whole batches are removed, so the log may end below the offset.
    /// If the offset is at or after the log end offset, only epochs that start there are removed.
    ///
    /// **Durability:** the recovery point decreases. The node must write its checkpoint before the next append.
    pub fn truncate_to(&mut self, offset: Offset) -> Result<(), LogError> {
        if offset < self.first_segment_base() {
            return self.truncate_fully_and_start_at(offset);
        }

        if offset >= self.end {
            self.truncate_epochs(offset);
            return Ok(());
        }

        self.forget_after_truncation(offset);
        self.truncate_segments(offset)?;
        let start_was_in_removed_batch = self.end < self.start && self.start <= offset;
        if start_was_in_removed_batch {
            // Deleted records must not reappear, so the log restarts at its start offset.
            return self.truncate_fully_and_start_at(self.start);
        }

        self.start = self.start.min(self.end);
        self.drop_snapshots_above(self.end)?;
        self.rebuild_producers(self.end)?;
        self.truncate_epochs(self.end);
        Ok(())
    }

    /// Deletes the segments after the one with this offset, truncates that one, and sets the log end offset.
    fn truncate_segments(&mut self, offset: Offset) -> Result<(), LogError> {
        let keep = self.segment_of(offset) + 1;
        if self.segments.len() > keep {
            // Segments are deleted from the end, and durably before the last one is truncated. Otherwise a crash could
            // leave a gap between segments.
            while self.segments.len() > keep {
                self.remove_last_segment()?;
            }
            self.dir.sync()?;
        }

        let active = self.segments.last_mut().expect("a log has at least one segment");
        // The next flush must include the truncated file, even if a new segment starts at this offset.
        self.recovery_point = self.recovery_point.min(active.base);
        active.truncate(&self.dir, offset, self.config.index_interval_bytes)?;
        self.end = active.next;
        Ok(())
    }

    /// Removes the epochs that start at or after an offset.
    ///
    /// The next flush updates the file. It may be outdated until then: opening the log removes epochs after the log end
    /// offset, and recovery restores the epochs from all batches after the recovery point.
    fn truncate_epochs(&mut self, offset: Offset) {
        if self.epochs.truncate_from_end(offset) {
            self.epochs_file.changed();
        }
    }

    /// Removes all records. The log restarts at an offset, which may be higher or lower than before.
    ///
    /// **Durability:** as for [`Log::truncate_to`].
    pub fn truncate_fully_and_start_at(&mut self, offset: Offset) -> Result<(), LogError> {
        self.make_dir()?;
        self.forget_after_truncation(offset);
        self.recovery_point = self.recovery_point.min(self.first_segment_base());
        while !self.segments.is_empty() {
            if let Err(error) = self.remove_last_segment() {
                // A log always needs a segment. The failed one could not be deleted.
                if self.segments.is_empty() {
                    self.segments.push(Segment::new(self.end, self.last_used.wall_ms));
                }
                return Err(error);
            }
        }
        let gone = self.dir.sync();
        let mut segment = Segment::new(offset, self.last_used.wall_ms);
        let created = gone.and_then(|()| segment.create(&self.dir)).and_then(|()| self.dir.sync());
        self.segments.push(segment);
        (self.start, self.end) = (offset, offset);
        self.recovery_point = offset;
        self.name_changes += 1;
        self.drop_snapshots_above(Offset(-1))?;
        self.producers = Default::default();
        if self.epochs.clear() {
            self.epochs_file.changed();
        }
        created?;
        self.save_epochs()
    }

    /// Increases the log start offset, but not above the log end offset. Never decreases it. The next [`Log::retain`]
    /// deletes the segments below it.
    ///
    /// **Durability:** none. The node writes `log-start-offset-checkpoint`.
    pub fn advance_start(&mut self, offset: Offset) -> Result<(), LogError> {
        let offset = offset.min(self.end);
        if offset <= self.start {
            return Ok(());
        }
        self.start = offset;
        self.changed = true;
        if self.epochs.truncate_from_start(offset) {
            self.epochs_file.changed();
        }
        Ok(())
    }

    fn forget_after_truncation(&mut self, offset: Offset) {
        self.tail.clear();
        self.truncations += 1;
        self.changed = true;
        self.recovery_point = self.recovery_point.min(offset);
        self.cleaned.truncate(offset);
    }

    fn remove_last_segment(&mut self) -> Result<(), LogError> {
        let Some(last) = self.segments.last() else { return Ok(()) };
        // The batches are deleted first. When the log is opened, index files without batches are deleted, but batches
        // without an index would be recovered.
        for kind in FileKind::OF_SEGMENT {
            self.dir.remove(&self.dir.file(last.base, kind))?;
        }
        self.segments.pop();
        self.name_changes += 1;
        if let Some(last) = self.segments.last() {
            self.end = last.next;
        }
        Ok(())
    }

    /// Deletes the producer snapshots above an offset.
    pub(super) fn drop_snapshots_above(&mut self, offset: Offset) -> Result<(), LogError> {
        while let Some(newest) = self.snapshots.last().copied().filter(|newest| *newest > offset) {
            self.dir.remove(&self.dir.file(newest, FileKind::ProducerSnapshot))?;
            self.snapshots.pop();
            self.name_changes += 1;
        }
        Ok(())
    }
}

//! Selection of segments for compaction, and installation of compacted ones (Kafka:
//! `LogCleanerManager.cleanableOffsets`, `UnifiedLog.replaceSegments`).

use std::ops::Range;
use std::time::Duration;

use kr_wire::ids::Offset;
use kr_wire::time::Now;

use super::{DeletedFile, Log};
use crate::cleaner::{CleanedSegment, CleanerLimits, Cleaning, CleaningId, CleaningInput, Source};
use crate::error::LogError;
use crate::layout::{FileKind, Leftover};
use crate::lazy::Empty;
use crate::segment::Segment;

/// Part of a log that can be compacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dirt {
    /// First offset that is not compacted.
    pub first_dirty: Offset,
    /// Base offset of the first segment that cannot be compacted yet.
    pub first_uncleanable: Offset,
    /// Size of the compacted segments in bytes.
    pub clean_bytes: u64,
    /// Size in bytes of the dirty segments that can be compacted.
    pub cleanable_bytes: u64,
    /// True if a segment has exceeded `max.compaction.lag.ms`.
    pub is_overdue: bool,
}

impl Dirt {
    /// Returns the dirty ratio, from 0 to 1 (`min.cleanable.dirty.ratio`).
    pub fn ratio(&self) -> f64 {
        let total = self.clean_bytes + self.cleanable_bytes;
        if total == 0 { 0.0 } else { self.cleanable_bytes as f64 / total as f64 }
    }
}

/// Compaction progress of a log.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Cleaned {
    /// First offset that is not compacted. `None` if the log was never compacted.
    to: Option<Offset>,
    /// Same offset, but only after the new file names are durable. `name_changes` is the required number of durable name
    /// changes.
    durably_to: Option<Offset>,
    name_changes: u64,
}

impl Empty for Cleaned {
    const EMPTY: &'static Self = &Self { to: None, durably_to: None, name_changes: 0 };
}

impl Cleaned {
    pub(super) fn truncate(&mut self, offset: Offset) {
        self.to = self.to.map(|to| to.min(offset));
        self.durably_to = self.durably_to.map(|to| to.min(offset));
    }

    pub(super) fn names_synced(&mut self, name_changes: u64) {
        if name_changes >= self.name_changes {
            self.durably_to = self.to;
        }
    }
}

impl Log {
    /// Returns the first offset that is not compacted, or `None` if the log was never compacted.
    pub fn cleaned_to(&self) -> Option<Offset> {
        self.cleaned.to
    }

    /// Returns the offset for `cleaner-offset-checkpoint`. Compaction up to this offset is durable.
    pub fn durably_cleaned_to(&self) -> Option<Offset> {
        self.cleaned.durably_to
    }

    /// Sets the first offset that is not compacted, from the checkpoint or a completed cleaning.
    pub fn set_cleaned_to(&mut self, offset: Offset) {
        self.cleaned.to = Some(offset);
        self.cleaned.name_changes = self.name_changes;
        self.cleaned.names_synced(self.synced_name_changes);
    }

    /// Determines the part that can be compacted: closed segments below the last stable offset that are old enough.
    pub fn dirt(&self, last_stable: Offset, now: Now) -> Result<Dirt, LogError> {
        // An offset outside the log is outdated, and the whole log then counts as dirty.
        let cleaned_to = self.cleaned.to.filter(|offset| (self.start..=self.end).contains(offset));
        let first_dirty = cleaned_to.unwrap_or(self.start);

        let cleanable = self.cleanable_segments(first_dirty, last_stable, now)?;
        let active_index = self.segments.len() - 1;
        let is_overdue = self.exceeds_max_lag(&self.segments[cleanable.start..active_index], now)?;

        let total_size = |segments: &[Segment]| segments.iter().map(Segment::size).sum();
        let clean_count = self.segments.partition_point(|segment| segment.base < first_dirty);
        let clean_bytes = total_size(&self.segments[..clean_count]);

        let first_uncleanable = self.segments[cleanable.end].base.max(first_dirty);
        let has_cleanable_offsets = first_dirty < first_uncleanable;
        let cleanable_bytes = if has_cleanable_offsets { total_size(&self.segments[cleanable]) } else { 0 };
        Ok(Dirt { first_dirty, first_uncleanable, clean_bytes, cleanable_bytes, is_overdue })
    }

    /// Returns the indexes of the segments that can be compacted, from the one with `first_dirty` on. They end before the
    /// segment with the last stable offset, or before the first with a record younger than `min.compaction.lag.ms`.
    fn cleanable_segments(
        &self,
        first_dirty: Offset,
        last_stable: Offset,
        now: Now,
    ) -> Result<Range<usize>, LogError> {
        let active_index = self.segments.len() - 1;
        let end_index = self.segment_of(last_stable).min(active_index);
        let start_index = self.segment_of(first_dirty).min(end_index);
        if self.config.min_compaction_lag.is_zero() {
            return Ok(start_index..end_index);
        }

        let too_young_after = timestamp_before(now, self.config.min_compaction_lag);
        for index in start_index..end_index {
            let largest = self.segments[index].largest(&self.dir)?;
            if largest.is_some_and(|(timestamp, _)| timestamp > too_young_after) {
                return Ok(start_index..index);
            }
        }
        Ok(start_index..end_index)
    }

    /// Returns true if the first batch of one of these segments is older than `max.compaction.lag.ms`.
    fn exceeds_max_lag(&self, segments: &[Segment], now: Now) -> Result<bool, LogError> {
        if self.config.max_compaction_lag == Duration::MAX {
            return Ok(false);
        }

        let overdue_before = timestamp_before(now, self.config.max_compaction_lag);
        let mut is_overdue = false;
        for segment in segments {
            let Some((_, first_batch)) = segment.find(&self.dir, segment.base)? else { continue };
            let has_timestamp = first_batch.max_timestamp > 0;
            is_overdue |= has_timestamp && first_batch.max_timestamp < overdue_before;
        }
        Ok(is_overdue)
    }

    /// Starts a cleaning of the dirty part. No segment is deleted until [`Log::end_cleaning`] is called.
    pub fn begin_cleaning(
        &mut self,
        dirt: &Dirt,
        limits: CleanerLimits,
        seed: u64,
        now: Now,
    ) -> Result<Cleaning, LogError> {
        let cleanable = self.segments.iter().take_while(|segment| segment.next <= dirt.first_uncleanable);
        let sources = cleanable
            .map(|segment| Source { base: segment.base, next: segment.next, size: segment.size() })
            .collect();
        let input = CleaningInput {
            dir: self.dir.clone(),
            sources,
            first_dirty: dirt.first_dirty,
            aborted: self.aborted_transactions(self.first_segment_base(), dirt.first_uncleanable)?,
            last_records: self.producers.last_records(),
            config: self.config().clone(),
            limits,
            seed,
            now_ms: now.wall_ms,
            id: self.cleaning_id(),
        };
        self.is_being_cleaned = true;
        Ok(Cleaning::new(input))
    }

    /// Returns true if this log has started the cleaning and was not truncated since then.
    pub fn is_cleaned_by(&self, cleaning: CleaningId) -> bool {
        self.is_being_cleaned && cleaning == self.cleaning_id()
    }

    fn cleaning_id(&self) -> CleaningId {
        CleaningId { log: self.tail.id(), truncations: self.truncations }
    }

    /// Ends a cleaning, whether it was successful or not.
    pub fn end_cleaning(&mut self) {
        self.is_being_cleaned = false;
    }

    /// Replaces segments by a cleaned one. The old files are deleted after a delay.
    ///
    /// This is safe in a crash. First, the new files get the suffix `.swap`, the one with the batches last. Then the
    /// old files are removed, and the new ones get their final names, again with the batches last. If the log is opened
    /// while there are batches with the suffix `.swap`, the replacement is completed. Otherwise the new files are
    /// deleted.
    ///
    /// **Durability:** the contents are durable. The names are durable after the next flush.
    pub fn install_cleaned(&mut self, cleaned: &CleanedSegment, now: Now) -> Result<(), LogError> {
        let base = cleaned.base;
        let first = self.segments.partition_point(|segment| segment.base < base);
        let replaced = first..first + cleaned.replaces.len();
        let next = self.segments[replaced.end - 1].next;
        let batches_last = || FileKind::OF_SEGMENT.into_iter().rev();
        for kind in batches_last() {
            let from = self.dir.leftover(base, kind, Leftover::Cleaned);
            self.dir.rename_later(&from, &self.dir.leftover(base, kind, Leftover::Swap))?;
        }
        for old in &cleaned.replaces {
            self.schedule_deletion(*old, now)?;
        }
        for kind in batches_last() {
            let from = self.dir.leftover(base, kind, Leftover::Swap);
            self.dir.rename_later(&from, &self.dir.file(base, kind))?;
        }
        let segment = Segment::sealed(base, next, cleaned.size, now.wall_ms);
        self.segments.splice(replaced, [segment]);
        self.tail.forget_below(next);
        self.name_changes += 1;
        self.changed = true;
        self.drop_snapshots_of(&cleaned.replaces[1..])
    }

    /// Renames the files of a segment to `.deleted`, and schedules their deletion.
    pub(super) fn schedule_deletion(&mut self, base: Offset, now: Now) -> Result<(), LogError> {
        // The batches are renamed last. After a crash in between, the segment is recovered and later deleted again.
        for kind in FileKind::OF_SEGMENT.into_iter().rev() {
            let aside = self.dir.leftover(base, kind, Leftover::Deleted);
            if self.dir.rename_later(&self.dir.file(base, kind), &aside)? {
                self.deleted_files
                    .push(DeletedFile { at: now.mono + self.config.file_delete_delay, path: aside });
            }
        }
        Ok(())
    }

    /// Deletes the producer snapshots at the base offsets of replaced segments.
    fn drop_snapshots_of(&mut self, bases: &[Offset]) -> Result<(), LogError> {
        for base in bases {
            if let Ok(at) = self.snapshots.binary_search(base) {
                self.dir.remove_later(&self.dir.file(*base, FileKind::ProducerSnapshot))?;
                self.snapshots.remove(at);
            }
        }
        Ok(())
    }
}

/// Returns the timestamp in milliseconds that lies `age` before now.
fn timestamp_before(now: Now, age: Duration) -> i64 {
    now.wall_ms.saturating_sub(i64::try_from(age.as_millis()).unwrap_or(i64::MAX))
}

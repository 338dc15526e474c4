//! Opening of a log: cleanup of its directory, recovery after an unclean shutdown, and producer state.
//!
//! After an unclean shutdown, all batches from the recovery point on are checked, and the indexes, epochs and producer
//! state are rebuilt from them. Data below the recovery point is durable. Only the files that are derived from it are
//! checked (see `repair`).

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

use kr_wire::batch::Batches;
use kr_wire::ids::Offset;
use kr_wire::producer_snapshot;

use super::epochs_file::EpochsFile;
use super::{Log, OpenLog, Recovered};
use crate::checkpoint;
use crate::dir::Dir;
use crate::epoch_cache::{EpochCache, EpochStart};
use crate::error::{IoContext, LogError, ReadError};
use crate::layout::{FileKind, LEADER_EPOCH_CHECKPOINT, Leftover, parse_offset_file};
use crate::lazy::Lazy;
use crate::mutants::{self, Mutant};
use crate::partition_metadata;
use crate::producer_state::{ProducerEffect, ProducerState};
use crate::segment::{Extent, Segment};

/// Number of bytes read at once to restore epochs that the file does not contain.
const FORGOTTEN_BYTES: usize = 1 << 20;

impl Log {
    /// Opens a log, and recovers it after an unclean shutdown. If it does not exist, creates an empty log that starts
    /// at offset 0 and has no files yet.
    ///
    /// **Errors:** I/O error or corrupt topic id. Invalid batches are not an error: the log ends before them.
    pub fn open(open: OpenLog) -> Result<(Self, Recovered), LogError> {
        let found = DirContent::clean_up(&Dir { disk: Arc::clone(&open.disk), path: open.dir.clone() })?;
        Self::open_found(open, found)
    }

    /// Like [`Log::open`] for a directory that does not exist. It does not access the disk, which would take seconds for
    /// 100,000 new partitions.
    pub fn open_new(open: OpenLog) -> Result<Self, LogError> {
        Ok(Self::open_found(open, None)?.0)
    }

    /// Opens a log from the content of its directory. `found` is `None` if the directory does not exist.
    fn open_found(open: OpenLog, found: Option<DirContent>) -> Result<(Self, Recovered), LogError> {
        let mut dir = Dir { disk: open.disk, path: open.dir };
        dir.path.shrink_to_fit();
        let exists = found.is_some();
        let found = found.unwrap_or_default();
        let mut repaired = Vec::new();
        let epochs = if exists { read_epochs(&dir, &mut repaired)? } else { EpochCache::default() };

        let mut log = Self {
            dir,
            topic_id: open.topic_id,
            config: Arc::new(open.config),
            segments: Vec::with_capacity(found.logs.len().max(1)),
            start: Offset::ZERO,
            end: Offset::ZERO,
            epochs_file: EpochsFile::found(&epochs),
            epochs,
            producers: Lazy::default(),
            high_watermark: open.high_watermark,
            snapshots: found.snapshots.iter().copied().collect(),
            tail: open.tail.join(),
            has_dir: found.has_topic_id,
            changed: false,
            name_changes: 0,
            synced_name_changes: 0,
            recovery_point: open.recovery_point,
            truncations: 0,
            cleaned: Default::default(),
            is_being_cleaned: false,
            deleted_files: Vec::new(),
            last_used: open.now,
        };

        if exists {
            // The directory may still lack the file with the topic id.
            log.make_dir()?;
        }
        let recovered = log.load(&found, open.clean, repaired)?;
        // Without a directory, the checkpoint belongs to an earlier log with the same name.
        let log_start = if exists { open.log_start } else { None };
        let is_intact = open.clean && recovered == Recovered::default();
        log.finish_opening(is_intact, log_start)?;
        Ok((log, recovered))
    }

    /// Loads the segments, epochs and producer state. Segments that are flushed and indexed are trusted, and the batches of
    /// the others are checked. `clean` is true after a clean shutdown. `repaired` has the files that were repaired so far.
    fn load(
        &mut self,
        found: &DirContent,
        clean: bool,
        mut repaired: Vec<PathBuf>,
    ) -> Result<Recovered, LogError> {
        let segments: Vec<(Offset, u64)> = found.logs.iter().map(|(base, size)| (*base, *size)).collect();
        let (trusted, mut unchecked) = segments.split_at(self.count_trusted(&segments, found, clean));

        repaired.extend(self.repair(trusted, found.has_transaction_index)?);
        for (at, (base, size)) in trusted.iter().enumerate() {
            let next = segments.get(at + 1).map_or(*base, |(next, _)| *next);
            self.segments.push(Segment::sealed(*base, next, *size, self.last_used.wall_ms));
        }

        // If all segments are trusted, the last one becomes the active one. If that fails, it is checked after all.
        if unchecked.is_empty()
            && let Some(last @ (base, size)) = trusted.last()
        {
            let is_active = self.activate_last_segment(*base, *size)?;
            if !is_active {
                unchecked = std::slice::from_ref(last);
            }
        }
        let recovered = self.check(unchecked)?;
        Ok(Recovered { repaired, ..recovered })
    }

    /// Returns the number of segments at the start of the log whose batches need no check: they have their indexes, and
    /// were flushed or closed by a clean shutdown.
    fn count_trusted(&self, segments: &[(Offset, u64)], found: &DirContent, clean: bool) -> usize {
        let indexed = segments.iter().take_while(|(base, _)| found.indexed.contains(base)).count();
        if clean {
            return indexed;
        }

        // The last segment that starts below the recovery point is not trusted. Even if it ends there, its indexes may
        // have been written after the flush.
        let below_recovery_point = segments.partition_point(|(base, _)| *base < self.recovery_point);
        below_recovery_point.saturating_sub(1).min(indexed)
    }

    /// Loads the last segment again as the active one, and restores the producer state at its end. If its file does not
    /// end with a valid batch, takes the segment out of the log and returns false.
    fn activate_last_segment(&mut self, base: Offset, size: u64) -> Result<bool, LogError> {
        let interval = self.config.index_interval_bytes;
        let (segment, extent) = Segment::load(&self.dir, base, size, interval, self.last_used.wall_ms)?;
        self.segments.pop();
        if extent.valid != extent.file {
            return Ok(false);
        }

        self.end = segment.next;
        self.segments.push(segment);
        self.rebuild_producers(self.end)?;
        Ok(true)
    }

    /// Checks the last segments of the log, given by base offset and size. Removes invalid batches and all data after them.
    fn check(&mut self, unchecked: &[(Offset, u64)]) -> Result<Recovered, LogError> {
        let mut recovered = Recovered::default();
        let Some((first, _)) = unchecked.first() else { return Ok(recovered) };

        // The epochs and the producer state from the first of these segments on are rebuilt from the batches.
        self.epochs.truncate_from_end(*first);
        let trusted_snapshots = self.snapshots.partition_point(|offset| offset <= first);
        let untrusted_snapshots = self.snapshots.split_off(trusted_snapshots);
        self.rebuild_producers(*first)?;
        self.changed = true;
        self.epochs_file.changed();

        let mut previous_was_compacted = false;
        for (at, (base, size)) in unchecked.iter().enumerate() {
            // A gap before a segment means that the end of the previous one was lost, unless compaction has removed it.
            // Compaction never leaves a gap only at the end, so the previous segment must then have other gaps too.
            let is_first = at == 0;
            let follows_lost_records = !is_first && *base > self.end && !previous_was_compacted;
            let overlaps = *base < self.end;
            if follows_lost_records || overlaps {
                recovered.dropped_segments = self.drop_segments(&unchecked[at..])?;
                break;
            }

            if !is_first {
                self.seal_checked(*base)?;
            }
            let (extent, has_gaps) = self.check_segment(*base, *size)?;
            // The current cleanup policy proves nothing, because it may have changed since the compaction.
            previous_was_compacted = has_gaps;
            recovered.recovered_segments += 1;
            let has_invalid_tail = extent.valid < extent.file;
            if has_invalid_tail {
                recovered.truncated_bytes = extent.file - extent.valid;
                recovered.dropped_segments = self.drop_segments(&unchecked[at + 1..])?;
                break;
            }
        }

        self.delete_unconfirmed_snapshots(untrusted_snapshots)?;
        Ok(recovered)
    }

    /// Deletes producer snapshots that are not confirmed by the batches. Keeps new ones, and one at the log end offset
    /// if its content is correct.
    fn delete_unconfirmed_snapshots(&mut self, untrusted: Vec<Offset>) -> Result<(), LogError> {
        for offset in untrusted {
            if self.snapshots.contains(&offset) {
                continue;
            }
            let expected = producer_snapshot::encode(&self.producers.snapshot());
            if offset == self.end && self.dir.read(offset, FileKind::ProducerSnapshot)? == Some(expected) {
                self.snapshots.push(offset);
            } else {
                self.dir.remove(&self.dir.file(offset, FileKind::ProducerSnapshot))?;
            }
        }
        Ok(())
    }

    /// Checks a segment, truncates it at the first invalid batch, and makes it the active one. Also returns true if
    /// there are gaps between the offsets of its records.
    fn check_segment(&mut self, base: Offset, size: u64) -> Result<(Extent, bool), LogError> {
        let now_ms = self.last_used.wall_ms;
        let Self { dir, epochs, producers, config, .. } = self;
        let interval = config.index_interval_bytes;
        let mut has_gaps = false;
        let visit = |segment: &mut Segment, batch: &kr_wire::batch::Batch<'_>| {
            let is_whole = batch.header.count > batch.header.last_offset_delta;
            has_gaps |= batch.header.base_offset > segment.next || !is_whole;
            let Ok(effect) = ProducerEffect::of(batch) else { return Ok(false) };
            if let Some(epoch) = batch.header.partition_leader_epoch {
                epochs.assign(epoch, batch.header.base_offset);
            }
            if mutants::planted(Mutant::ProducerStateNotRebuilt) {
                return Ok(true);
            }
            if let Some(aborted) = producers.apply(&batch.header, effect) {
                segment.push_aborted(dir, aborted)?;
            }
            Ok(true)
        };
        let (mut segment, extent) = Segment::recover(dir, base, size, interval, now_ms, visit)?;
        if extent.valid < extent.file && !mutants::planted(Mutant::TornTailKept) {
            segment.cut(dir, extent.valid)?;
        }
        self.end = segment.next;
        self.segments.push(segment);
        Ok((extent, has_gaps))
    }

    /// Closes the last checked segment, because another one follows.
    fn seal_checked(&mut self, next: Offset) -> Result<(), LogError> {
        self.snapshot_producers(next)?;
        let segment = self.segments.last_mut().expect("a segment was checked before");
        segment.seal(&self.dir)?;
        segment.next = next;
        // The next flush must include the new index files.
        self.recovery_point = self.recovery_point.min(segment.base);
        Ok(())
    }

    /// Deletes the files of segments, last one first. Returns the number of segments.
    fn drop_segments(&mut self, segments: &[(Offset, u64)]) -> Result<usize, LogError> {
        for (base, _) in segments.iter().rev() {
            for kind in FileKind::OF_SEGMENT {
                self.dir.remove(&self.dir.file(*base, kind))?;
            }
        }
        Ok(segments.len())
    }

    /// Sets the offsets, epochs and producer state after the segments were loaded.
    fn finish_opening(&mut self, clean: bool, log_start: Option<Offset>) -> Result<(), LogError> {
        if self.segments.is_empty() {
            self.segments.push(Segment::new(Offset::ZERO, self.last_used.wall_ms));
        }
        self.drop_snapshots_above(self.end)?;
        self.recovery_point = if clean { self.end } else { self.recovery_point.min(self.end) };
        if !clean && self.has_dir {
            self.changed = true;
            self.name_changes += 1;
        }

        let mut start = log_start.unwrap_or(Offset::ZERO);
        if self.end < start {
            if self.size_bytes() == 0 {
                return self.truncate_fully_and_start_at(start);
            }
            // Either the log has lost its end, or the checkpoint describes an earlier log with the same name. Kafka
            // assumes the first and deletes all records. In doubt, they are kept.
            start = Offset::ZERO;
        }
        self.start = start.max(self.first_segment_base());
        let cut = self.epochs.truncate_from_end(self.end);
        if self.epochs.truncate_from_start(self.start) || cut {
            self.epochs_file.changed();
        }

        // The file lacks the epochs of records that were deleted before a flush. With an outdated last epoch, a follower
        // would go back to the end of that epoch.
        let is_last_epoch_unknown = self.size_bytes() == 0 && self.recovery_point < self.end;
        if is_last_epoch_unknown && self.epochs.clear() {
            self.epochs_file.changed();
        }
        self.find_forgotten_epochs()
    }

    /// Restores epochs that the file does not contain from the first batches. After a crash, deleted segments can
    /// reappear if their deletion was not durable, but the file no longer contains their epochs.
    fn find_forgotten_epochs(&mut self) -> Result<(), LogError> {
        let known = self.epochs.entries().to_vec();
        let end = known.first().map_or(self.end, |first| first.start);
        let mut found = Vec::new();
        let mut at = self.start;
        while at < end {
            let bytes = match self.read(at, FORGOTTEN_BYTES, true, end) {
                Ok(bytes) => bytes,
                Err(ReadError::Storage(error)) => return Err(error),
                Err(ReadError::OffsetOutOfRange { .. }) => break,
            };
            let before = at;
            for header in Batches::new(&bytes).map_while(Result::ok).map(|batch| batch.header) {
                let start = header.base_offset.max(self.start);
                found.extend(header.partition_leader_epoch.map(|epoch| EpochStart { epoch, start }));
                at = header.next_offset();
            }
            // Batches written before Kafka 0.11 have no epoch.
            if at == before {
                break;
            }
        }
        if !found.is_empty() {
            self.epochs = EpochCache::from_entries(found.into_iter().chain(known));
            self.epochs_file.changed();
            self.changed = true;
        }
        Ok(())
    }

    /// Restores the producer state at an offset from a snapshot before it and the batches after the snapshot.
    ///
    /// Snapshots do not contain completed transactions. If one can have its marker above the high watermark, a snapshot
    /// below the high watermark is used, so that the batches show the transaction. Otherwise `read_committed` consumers
    /// would get its records before the marker is replicated.
    pub(super) fn rebuild_producers(&mut self, at: Offset) -> Result<(), LogError> {
        let mut from = self.segments.first().map_or(at, |first| first.base);
        self.producers = Lazy::default();
        for offset in self.snapshots.clone().into_iter().rev().filter(|offset| *offset <= at) {
            let content = self.dir.read(offset, FileKind::ProducerSnapshot)?.unwrap_or_default();
            if let Ok(entries) = producer_snapshot::decode(&content) {
                let has_markers = entries.iter().any(|entry| entry.coordinator_epoch >= 0);
                if offset > self.high_watermark && has_markers {
                    continue;
                }
                let expiration = self.config.producer_expiration;
                self.producers = ProducerState::restore(&entries, self.last_used.wall_ms, expiration).into();
                from = offset;
                break;
            }
            // The snapshot is incomplete, so an older one and more batches are used.
            self.dir.remove(&self.dir.file(offset, FileKind::ProducerSnapshot))?;
            self.snapshots.retain(|kept| *kept != offset);
        }
        let Self { dir, segments, producers, .. } = self;
        for segment in segments.iter().filter(|segment| segment.next > from) {
            segment.for_each_producer_batch(dir, from, |batch| {
                if let Ok(effect) = ProducerEffect::of(batch) {
                    producers.apply(&batch.header, effect);
                }
            })?;
        }
        Ok(())
    }
}

/// Reads the file with the leader epochs. A damaged one is deleted and added to `repaired`, because the batches contain
/// the epochs too.
fn read_epochs(dir: &Dir, repaired: &mut Vec<PathBuf>) -> Result<EpochCache, LogError> {
    let path = dir.path.join(LEADER_EPOCH_CHECKPOINT);
    match checkpoint::read_epochs(dir.disk.as_ref(), &path) {
        Err(LogError::Corrupt { .. }) => {
            dir.remove(&path)?;
            repaired.push(path);
            Ok(EpochCache::default())
        }
        read => read,
    }
}

/// Content of a partition's directory after the cleanup.
#[derive(Debug, Default)]
struct DirContent {
    has_topic_id: bool,
    has_transaction_index: bool,
    /// Sizes of the segments, by base offset.
    logs: BTreeMap<Offset, u64>,
    /// Base offsets of the segments that have both index files.
    indexed: BTreeSet<Offset>,
    snapshots: BTreeSet<Offset>,
}

impl DirContent {
    /// Lists a directory, deletes leftover files, and installs completed output of a cleaning. Returns `None` if the
    /// directory does not exist.
    fn clean_up(dir: &Dir) -> Result<Option<Self>, LogError> {
        let entries = match dir.disk.list(&dir.path) {
            Ok(entries) => entries,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(error).at("list", &dir.path),
        };

        // A cleaning gives its output the suffix `.swap` while it replaces the old segments.
        let mut swapped_logs = BTreeMap::new();
        let mut swapped_indexes = Vec::new();
        let has_topic_id = partition_metadata::read(dir.disk.as_ref(), &dir.path)?.is_some();
        let mut found = Self { has_topic_id, ..Self::default() };
        let mut indexes: BTreeSet<(Offset, FileKind)> = BTreeSet::new();
        for entry in entries.into_iter().filter(|entry| !entry.is_dir) {
            let path = dir.path.join(&entry.name);
            if entry.name.strip_suffix(".tmp").and_then(parse_offset_file).is_some() {
                dir.remove(&path)?;
                continue;
            }
            let Some(file) = parse_offset_file(&entry.name) else { continue };
            match (file.leftover, file.kind) {
                (Some(Leftover::Deleted | Leftover::Cleaned), _) => dir.remove(&path)?,
                (Some(Leftover::Swap), FileKind::Log) => {
                    swapped_logs.insert(file.offset, entry.len);
                }
                (Some(Leftover::Swap), kind) => swapped_indexes.push((file.offset, kind)),
                (None, FileKind::Log) => {
                    found.logs.insert(file.offset, entry.len);
                }
                (None, FileKind::ProducerSnapshot) => {
                    found.snapshots.insert(file.offset);
                }
                (None, kind) => {
                    indexes.insert((file.offset, kind));
                }
            }
        }

        // The output of a cleaning is complete if its log file is a swap file. Swap indexes without one are deleted.
        for (base, size) in &swapped_logs {
            found.swap_in(dir, (*base, *size), &swapped_indexes, &mut indexes)?;
        }
        for (base, kind) in swapped_indexes.iter().filter(|(base, _)| !swapped_logs.contains_key(base)) {
            dir.remove(&dir.leftover(*base, *kind, Leftover::Swap))?;
        }

        found.match_indexes(dir, &indexes)?;
        Ok(Some(found))
    }

    /// Notes the segments that have both an offset index and a time index. Deletes indexes without a log file.
    fn match_indexes(&mut self, dir: &Dir, indexes: &BTreeSet<(Offset, FileKind)>) -> Result<(), LogError> {
        for (base, kind) in indexes {
            self.has_transaction_index |= *kind == FileKind::TransactionIndex;
            if !self.logs.contains_key(base) {
                dir.remove(&dir.file(*base, *kind))?;
            } else if indexes.contains(&(*base, FileKind::OffsetIndex))
                && indexes.contains(&(*base, FileKind::TimeIndex))
            {
                self.indexed.insert(*base);
            }
        }
        Ok(())
    }

    /// Replaces segments by a cleaned one (see [`Log::install_cleaned`]).
    fn swap_in(
        &mut self,
        dir: &Dir,
        (base, size): (Offset, u64),
        swapped_indexes: &[(Offset, FileKind)],
        indexes: &mut BTreeSet<(Offset, FileKind)>,
    ) -> Result<(), LogError> {
        let swap = dir.leftover(base, FileKind::Log, Leftover::Swap);
        let file = dir.disk.open(&swap, false).at("open", &swap)?;
        let end = Segment::end_of(file.as_ref(), &swap, base, size)?;
        drop(file);
        let replaced: Vec<Offset> = self.logs.range(base..end.max(base + 1)).map(|(base, _)| *base).collect();
        for old in replaced {
            // The batches are deleted last. As long as they exist, the index files belong to them, and afterwards to
            // the new segment.
            for kind in FileKind::OF_SEGMENT.into_iter().rev() {
                dir.remove(&dir.file(old, kind))?;
                indexes.remove(&(old, kind));
            }
            self.logs.remove(&old);
        }
        for (_, kind) in swapped_indexes.iter().filter(|(offset, _)| *offset == base) {
            dir.rename(&dir.leftover(base, *kind, Leftover::Swap), &dir.file(base, *kind))?;
            indexes.insert((base, *kind));
        }
        dir.disk.rename(&swap, &dir.file(base, FileKind::Log)).at("rename", &swap)?;
        self.logs.insert(base, size);
        Ok(())
    }
}

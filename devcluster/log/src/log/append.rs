//! Appends of leaders, which validate the batches, and of followers.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::batch::{Batch, BatchHeader, Batches, TimestampType};
use kr_wire::ids::{LeaderEpoch, Offset};
use kr_wire::time::Now;

use super::{Appended, Log};
use crate::config::LogConfig;
use crate::error::{AppendError, LogError};
use crate::mutants::{self, Mutant};
use crate::producer_state::{Checked, ProducerEffect};
use crate::segment::{Placed, Segment};
use crate::validate::{Origin, corrupt, validate, validate_placed};

/// Batch with its position in the bytes to append.
#[derive(Debug)]
struct Incoming {
    range: Range<usize>,
    header: BatchHeader,
    effect: ProducerEffect,
}

/// Numbers of records at the end of the log that are searched for a duplicate. The first value is enough in most cases.
/// The second one allows for records that other producers have appended before the retry.
const OLDER_RECORDS: [i64; 2] = [200, 10_000];

/// Maximum number of bytes read per search.
const OLDER_BYTES: usize = 4 << 20;

/// Size up to which a follower caches what it appends. Its records are rarely read, and large ones are read quickly from
/// the file.
const CACHED_COPY_BYTES: usize = 64 << 10;

impl Log {
    /// Appends a batch as the leader of the partition. Validates it, and assigns offsets, leader epoch and timestamps.
    ///
    /// A duplicate batch of a client is not appended again. The result is that of the original append.
    ///
    /// **Errors:** see [`AppendError`]. The log is then unchanged.
    pub fn append_as_leader(
        &mut self,
        batch: &Bytes,
        epoch: LeaderEpoch,
        origin: Origin,
        now: Now,
    ) -> Result<Appended, AppendError> {
        // The quorum assigns offsets and epochs itself, and has no producers.
        if origin == Origin::Raft {
            let header = validate_placed(batch, self.end)?;
            let incoming = Incoming { range: 0..batch.len(), header, effect: ProducerEffect::Nothing };
            return Ok(self.append_placed(batch, &[incoming], now)?);
        }

        let valid = validate(batch, origin, &self.config, now.wall_ms)?;
        let effect = ProducerEffect::of(&Batch::parse(batch).map_err(|error| corrupt(&error))?)
            .map_err(|error| corrupt(&error))?;
        let uses_append_time = self.config.timestamp_type == TimestampType::LogAppendTime;

        let checked = self.check_producer(&valid.header, effect, origin)?;
        if let Checked::Duplicate { base_offset, last_offset, timestamp } = checked {
            return Ok(Appended {
                base_offset,
                last_offset,
                log_append_time_ms: uses_append_time.then_some(timestamp),
                log_start: self.start,
                duplicate: true,
            });
        }

        let placed = valid.place(batch, self.end, epoch).map_err(|error| corrupt(&error))?;
        let header = BatchHeader::parse(&placed).map_err(|error| corrupt(&error))?;
        let incoming = Incoming { range: 0..placed.len(), header, effect };
        let appended = self.append_placed(&placed, &[incoming], now)?;
        Ok(Appended { log_append_time_ms: uses_append_time.then_some(header.max_timestamp), ..appended })
    }

    /// Checks the epoch and sequence number of a batch against the state of its producer, and detects duplicates.
    fn check_producer(
        &self,
        header: &BatchHeader,
        effect: ProducerEffect,
        origin: Origin,
    ) -> Result<Checked, AppendError> {
        match self.producers.check(header, effect, origin) {
            // The batch may be the retry of one that is older than those in the producer state.
            Err(error @ AppendError::OutOfOrderSequence { found, last, .. }) if found <= last => {
                self.find_older(header).ok_or(error)
            }
            checked => checked,
        }
    }

    /// Searches the end of the log for a duplicate batch that the producer state does not contain. A state that was
    /// loaded from a snapshot contains only the last batch, but clients may retry the last five. If such a retry were
    /// rejected, the client would repeat it without success.
    fn find_older(&self, wanted: &BatchHeader) -> Option<Checked> {
        let is_wanted = |header: &BatchHeader| {
            header.producer_id == wanted.producer_id
                && header.producer_epoch == wanted.producer_epoch
                && header.base_sequence == wanted.base_sequence
                && header.last_sequence() == wanted.last_sequence()
        };
        let found =
            OLDER_RECORDS.iter().find_map(|records| self.find_from(self.end - *records, is_wanted))?;
        Some(Checked::Duplicate {
            base_offset: found.base_offset,
            last_offset: found.last_offset(),
            timestamp: found.max_timestamp,
        })
    }

    /// Searches for a batch from an offset on. Reads a limited number of bytes.
    fn find_from(&self, from: Offset, is_wanted: impl Fn(&BatchHeader) -> bool) -> Option<BatchHeader> {
        let mut at = from.max(self.start);
        let mut bytes_left = OLDER_BYTES;
        while at < self.end && bytes_left > 0 {
            // A read returns only batches of one segment.
            let bytes = self.read(at, bytes_left, true, self.end).ok()?;
            let before = at;
            for header in Batches::new(&bytes).map_while(Result::ok).map(|batch| batch.header) {
                if is_wanted(&header) {
                    return Some(header);
                }
                at = header.next_offset();
            }
            bytes_left = bytes_left.saturating_sub(bytes.len());
            if at == before {
                break;
            }
        }
        None
    }

    /// Appends batches from the leader unchanged. Ignores an incomplete last batch. Stops at the first batch with an
    /// epoch above `max_epoch`.
    ///
    /// The start offset of an empty log may be inside the first batch, because the records before it were deleted. The
    /// batch is then stored completely, and the log start offset stays unchanged (Kafka:
    /// `Partition.appendRecordsToFollowerOrFutureReplica`).
    ///
    /// **Errors:** [`AppendError::Corrupt`], or [`AppendError::UnexpectedOffset`] if a batch overlaps with the log or
    /// the previous batch. In both cases, nothing was appended. After [`AppendError::Storage`], the first batches may
    /// have been appended.
    pub fn append_as_follower(
        &mut self,
        batches: &Bytes,
        max_epoch: LeaderEpoch,
        now: Now,
    ) -> Result<Appended, AppendError> {
        let incoming = self.check_leader_batches(batches, max_epoch)?;

        let start = self.start;
        if let Some(first) = incoming.first()
            && first.header.base_offset < start
        {
            // The log start offset is inside the first batch: the log restarts at that batch, then gets its start back.
            self.truncate_fully_and_start_at(first.header.base_offset)?;
            let appended = self.append_placed(batches, &incoming, now)?;
            self.advance_start(start)?;
            return Ok(Appended { log_start: self.start, ..appended });
        }

        let appended = self.append_placed(batches, &incoming, now);
        // A follower's records are rarely read, so large appends are not kept in the cache.
        if batches.len() > CACHED_COPY_BYTES {
            self.tail.clear();
        }
        Ok(appended?)
    }

    /// Verifies the checksums and offsets of batches from the leader. Returns those before the first with an epoch above
    /// `max_epoch`.
    fn check_leader_batches(
        &self,
        batches: &Bytes,
        max_epoch: LeaderEpoch,
    ) -> Result<Vec<Incoming>, AppendError> {
        let mut incoming: Vec<Incoming> = Vec::new();
        let mut next = self.end;
        for batch in Batches::new(batches) {
            let batch = batch.map_err(|error| corrupt(&error))?;
            batch.verify_crc().map_err(|error| corrupt(&error))?;
            if batch.header.partition_leader_epoch.is_some_and(|epoch| epoch > max_epoch) {
                break;
            }
            if batch.header.base_offset < next {
                let may_overlap = incoming.is_empty() && self.begins_inside(&batch.header);
                if !may_overlap {
                    return Err(AppendError::UnexpectedOffset {
                        expected: next,
                        found: batch.header.base_offset,
                    });
                }
            }

            next = batch.header.next_offset();
            let effect = ProducerEffect::of(&batch).map_err(|error| corrupt(&error))?;
            incoming.push(Incoming { range: batch.range(), header: batch.header, effect });
        }
        Ok(incoming)
    }

    /// Returns true if the log is empty and its start offset is inside the batch.
    fn begins_inside(&self, batch: &BatchHeader) -> bool {
        let is_empty = self.start == self.end;
        let is_inside = batch.base_offset < self.start && self.start < batch.next_offset();
        is_empty && is_inside && !mutants::planted(Mutant::BatchAroundLogStartRefused)
    }

    /// Appends adjacent batches in `bytes`, with one write per segment. Rolls full segments, updates the epochs, the
    /// producer state and the cache, and flushes if `flush.messages` is reached.
    fn append_placed(
        &mut self,
        bytes: &Bytes,
        incoming: &[Incoming],
        now: Now,
    ) -> Result<Appended, LogError> {
        self.last_used = now;
        let mut appended = Appended {
            base_offset: incoming.first().map_or(self.end, |first| first.header.base_offset),
            last_offset: self.end - 1,
            log_append_time_ms: None,
            log_start: self.start,
            duplicate: false,
        };

        let mut rest = incoming;
        while let Some(first) = rest.first() {
            self.make_dir()?;
            self.roll_if_full_for(&first.header, now)?;

            let (fitting, later) = rest.split_at(self.run_length(rest));
            self.write_to_active(bytes, fitting)?;
            appended.last_offset = self.end - 1;
            rest = later;
        }

        let unflushed = u64::try_from(self.end - self.recovery_point).unwrap_or_default();
        if self.config.flush_messages.is_some_and(|most| unflushed >= most) {
            self.flush_now()?;
        }
        Ok(appended)
    }

    /// Starts a new segment if the active one is too large or too old for a batch.
    fn roll_if_full_for(&mut self, batch: &BatchHeader, now: Now) -> Result<(), LogError> {
        let active = self.segments.last().expect("a log has at least one segment");
        let max_age = self.segment_age(active.base);
        if !active.is_full_for(Placed::of(batch), &self.config, max_age, now.wall_ms) {
            return Ok(());
        }

        // Offsets removed by compaction are assigned to the new segment, unless its index cannot represent the
        // difference.
        let fits_index = batch.last_offset() - self.end <= i64::from(i32::MAX);
        self.roll_to(if fits_index { self.end } else { self.end.max(batch.base_offset) }, now)
    }

    /// Appends adjacent batches in `bytes` to the active segment with one write, and updates the state of the log.
    fn write_to_active(&mut self, bytes: &Bytes, batches: &[Incoming]) -> Result<(), LogError> {
        let (Some(first), Some(last)) = (batches.first(), batches.last()) else { return Ok(()) };
        let written = bytes.slice(first.range.start..last.range.end);

        let active = self.segments.last_mut().expect("a log has at least one segment");
        if self.config.preallocate && active.is_empty() {
            active.reserve(&self.dir, self.config.segment_bytes.into())?;
        }
        let placed = batches.iter().map(|batch| Placed::of(&batch.header));
        active.append(&self.dir, &written, placed, self.config.index_interval_bytes)?;
        self.changed = true;

        for batch in batches {
            self.note(&batch.header, batch.effect)?;
        }
        self.tail.push(first.header.base_offset, self.end, written);
        Ok(())
    }

    /// Returns the age at which a segment is rolled. The random reduction is derived from the path and the base offset,
    /// so it is constant for each segment.
    fn segment_age(&self, base: Offset) -> Duration {
        let LogConfig { segment_age, segment_jitter, .. } = *self.config;
        let most = segment_jitter.min(segment_age);
        if most.is_zero() {
            return segment_age;
        }
        let mut hasher = DefaultHasher::new();
        (&self.dir.path, base.0).hash(&mut hasher);
        // As in Kafka, the reduction is always less than the limit.
        segment_age - most.mul_f64((hasher.finish() >> 11) as f64 / (1_u64 << 53) as f64)
    }

    /// Returns the number of batches that can be appended to the active segment with one write, at least one.
    fn run_length(&self, batches: &[Incoming]) -> usize {
        let Some(active) = self.segments.last() else { return 1 };
        let mut bytes = 0;
        let fits = batches.iter().take_while(|batch| {
            bytes += batch.header.size as u64;
            active.takes_run(Placed { bytes, ..Placed::of(&batch.header) }, &self.config)
        });
        fits.count().max(1)
    }

    /// Updates the state of the log for a batch in the active segment.
    pub(super) fn note(&mut self, header: &BatchHeader, effect: ProducerEffect) -> Result<(), LogError> {
        if let Some(epoch) = header.partition_leader_epoch {
            self.note_epoch(epoch, header.base_offset);
        }
        self.end = header.next_offset();
        if let Some(aborted) = self.producers.apply(header, effect) {
            let active = self.segments.last_mut().expect("a log has at least one segment");
            active.push_aborted(&self.dir, aborted)?;
        }
        Ok(())
    }

    /// Starts a new segment at the log end offset, unless the active one is empty.
    pub fn roll(&mut self, now: Now) -> Result<(), LogError> {
        if self.segments.last().is_some_and(Segment::is_empty) {
            return Ok(());
        }
        self.roll_to(self.end, now)
    }

    /// Closes the active segment and starts a new one at `base`. Can be called again after an error.
    pub(super) fn roll_to(&mut self, base: Offset, now: Now) -> Result<(), LogError> {
        self.snapshot_producers(base)?;
        let active = self.segments.last_mut().expect("a log has at least one segment");
        if self.config.preallocate {
            active.release(&self.dir, self.config.segment_bytes.into())?;
        }
        active.seal(&self.dir)?;
        active.next = base;
        let mut segment = Segment::new(base, now.wall_ms);
        segment.create(&self.dir)?;
        self.segments.push(segment);
        self.end = self.end.max(base);
        self.name_changes += 1;
        Ok(())
    }
}

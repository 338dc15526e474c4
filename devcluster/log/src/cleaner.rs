//! Log compaction, which keeps the latest record of each key (Kafka: `Cleaner`).
//!
//! A [`Cleaning`] reads closed segments and writes new ones next to them, in steps of limited size. A driver can
//! therefore run it on another thread while the log is in use. It first records the latest offset of each key in the
//! dirty part of the log, then copies the remaining records. The log installs each new segment with
//! [`Log::install_cleaned`](crate::Log::install_cleaned). The node decides which log is cleaned, and when.

mod filter;
mod groups;
mod offset_map;
mod output;
mod source;
mod transactions;

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::ops::Range;
use std::path::Path;
use std::time::Duration;

use kr_wire::batch::{Batch, BatchError, BatchHeader, Batches};
use kr_wire::ids::{LeaderEpoch, Offset, ProducerId};

use crate::config::LogConfig;
use crate::dir::Dir;
use crate::error::LogError;
use crate::index::AbortedTransaction;
use crate::producer_state::LastRecord;
use filter::{Filter, Kept};
use offset_map::OffsetMap;
use output::Output;
pub(crate) use source::Source;
use source::{Piece, SourceReader};
use transactions::Transactions;

/// Limits of a cleaning, with the names of Kafka's broker configs.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct CleanerLimits {
    /// Memory in bytes for the offsets of keys (`log.cleaner.dedupe.buffer.size`).
    pub dedupe_buffer_bytes: usize,
    /// Maximum share of that memory to use, from 0 to 1 (`log.cleaner.io.buffer.load.factor`).
    pub load_factor: f64,
    /// Bytes read per step. At least one batch is read (`log.cleaner.io.buffer.size`).
    pub io_buffer_bytes: usize,
}

impl Default for CleanerLimits {
    fn default() -> Self {
        Self { dedupe_buffer_bytes: 128 << 20, load_factor: 0.9, io_buffer_bytes: 512 << 10 }
    }
}

/// Result of one step of a cleaning.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CleaningStep {
    /// The cleaning is not complete.
    Working {
        /// Number of bytes read and written.
        bytes: u64,
    },
    /// A segment is complete. The log must install it before the next step.
    Segment(CleanedSegment),
    /// The cleaning is complete.
    Finished {
        /// First offset that was not cleaned.
        cleaned_to: Offset,
    },
}

/// Cleaned segment that replaces one or more others.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CleanedSegment {
    pub(crate) base: Offset,
    pub(crate) size: u64,
    /// Base offsets of the replaced segments.
    pub(crate) replaces: Vec<Offset>,
    /// Total size of the replaced segments in bytes.
    pub(crate) replaced_bytes: u64,
}

impl CleanedSegment {
    /// Returns the size of the new segment and that of the replaced ones, in bytes.
    pub fn bytes(&self) -> (u64, u64) {
        (self.size, self.replaced_bytes)
    }
}

/// Parameters of a cleaning.
#[derive(Debug)]
pub(crate) struct CleaningInput {
    pub dir: Dir,
    /// Closed segments, starting with the first one of the log.
    pub sources: Vec<Source>,
    pub first_dirty: Offset,
    pub aborted: Vec<AbortedTransaction>,
    pub last_records: BTreeMap<ProducerId, LastRecord>,
    pub config: LogConfig,
    pub limits: CleanerLimits,
    /// Random seed for the hashes of keys, so that clients cannot cause collisions.
    pub seed: u64,
    pub now_ms: i64,
    pub id: CleaningId,
}

/// Identifies a log and its number of truncations. The log uses it to check that a cleaning is still valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CleaningId {
    pub(crate) log: u64,
    pub(crate) truncations: u64,
}

/// Running cleaning of a log.
pub struct Cleaning {
    dir: Dir,
    sources: Vec<Source>,
    first_dirty: Offset,
    aborted: Vec<AbortedTransaction>,
    config: LogConfig,
    filter: Filter,
    transactions: Transactions,
    reader: SourceReader,
    phase: Phase,
    id: CleaningId,
}

#[derive(Debug)]
enum Phase {
    /// Records the latest offset of each key.
    Map,
    /// Copies the remaining records.
    Copy { waiting: VecDeque<Range<usize>>, current: Option<Box<Copying>> },
}

/// Group of segments that are merged into one.
#[derive(Debug)]
struct Copying {
    group: Range<usize>,
    output: Output,
    /// True if segments are merged, or any record was removed or changed.
    has_changes: bool,
    /// Leader epoch of the last batch.
    epoch: Option<LeaderEpoch>,
}

impl Copying {
    /// Adds the records of a batch that compaction keeps to the output. `ends_segment` is true for the last batch of a
    /// source segment.
    fn copy_batch(
        &mut self,
        batch: &Batch<'_>,
        ends_segment: bool,
        filter: &Filter,
        transactions: &mut Transactions,
    ) -> Result<(), BatchError> {
        // A rewritten batch gets a new checksum, so the old one must be verified first.
        batch.verify_crc()?;
        let begins_epoch = batch.header.partition_leader_epoch != self.epoch;
        self.epoch = batch.header.partition_leader_epoch;

        // Two kinds of empty batches must be kept. The last batch of a segment: otherwise there would be a gap between
        // the segments, which recovery treats as data loss if the log is not compacted. The first batch of an epoch:
        // otherwise a replica that derives the epochs from the batches would not know the start offset of this epoch,
        // and could keep records of another leader.
        let keep_empty = ends_segment || begins_epoch;
        let (kept, aborted) = filter.apply(batch, transactions, keep_empty)?;

        if let Some(aborted) = aborted {
            self.output.push_aborted(aborted);
        }
        self.has_changes |= kept != Kept::All;
        match kept {
            Kept::Nothing => {}
            Kept::All => self.output.push(&batch.header, batch.bytes()),
            Kept::Some(rewritten) => self.output.push(&BatchHeader::parse(&rewritten)?, &rewritten),
        }
        Ok(())
    }
}

impl fmt::Debug for Cleaning {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The buffers are omitted, because they can be very large.
        f.debug_struct("Cleaning").field("dir", &self.dir.path).field("id", &self.id).finish_non_exhaustive()
    }
}

impl Cleaning {
    pub(crate) fn new(input: CleaningInput) -> Self {
        let limits = input.limits;
        let first = input.sources.partition_point(|source| source.next <= input.first_dirty);
        let filter = Filter {
            map: OffsetMap::new(limits.dedupe_buffer_bytes, limits.load_factor, input.seed),
            mapped_to: input.first_dirty,
            now_ms: input.now_ms,
            delete_retention: input.config.delete_retention,
            last_records: input.last_records,
        };
        Self {
            transactions: Transactions::new(&input.aborted, input.first_dirty),
            reader: SourceReader::new(first, limits.io_buffer_bytes),
            dir: input.dir,
            sources: input.sources,
            first_dirty: input.first_dirty,
            aborted: input.aborted,
            config: input.config,
            filter,
            phase: Phase::Map,
            id: input.id,
        }
    }

    /// Returns the id, for [`Log::is_cleaned_by`](crate::Log::is_cleaned_by).
    pub fn id(&self) -> CleaningId {
        self.id
    }

    /// Returns the directory of the log.
    pub fn dir(&self) -> &Path {
        &self.dir.path
    }

    /// Performs the next step.
    ///
    /// # Errors
    /// I/O error, or the log contains an unreadable batch. The log is then unchanged.
    pub fn step(&mut self) -> Result<CleaningStep, LogError> {
        match self.phase {
            Phase::Map => self.map(),
            Phase::Copy { .. } => self.copy(),
        }
    }

    /// Deletes the files that were written but not installed.
    pub fn discard(self) {
        if let Phase::Copy { current: Some(copying), .. } = self.phase {
            // Remaining files are deleted at the next start.
            let _ = output::discard(&self.dir, self.sources[copying.group.start].base);
        }
    }

    fn map(&mut self) -> Result<CleaningStep, LogError> {
        let Some(Piece { source, bytes, .. }) = self.reader.read(&self.dir, &self.sources)? else {
            self.begin_copying(self.sources.last().map_or(self.first_dirty, |last| last.next));
            return Ok(CleaningStep::Working { bytes: 0 });
        };
        let corrupt = |error: &dyn std::fmt::Display| source.corrupt(&self.dir, error);
        for batch in Batches::new(bytes) {
            let batch = batch.map_err(|error| corrupt(&error))?;
            if batch.header.next_offset() <= self.first_dirty {
                continue;
            }
            let noted = self.filter.note(&batch, &mut self.transactions, self.first_dirty);
            if !noted.map_err(|error| corrupt(&error))? {
                let mapped_to = self.filter.mapped_to;
                self.begin_copying(mapped_to);
                return Ok(CleaningStep::Working { bytes: 0 });
            }
            self.filter.mapped_to = batch.header.next_offset();
        }
        let bytes = bytes.len() as u64;
        self.reader.pass(bytes);
        Ok(CleaningStep::Working { bytes })
    }

    /// Starts to copy the segments below `mapped_to`, because the offsets of all their keys are known.
    fn begin_copying(&mut self, mapped_to: Offset) {
        self.filter.mapped_to = mapped_to;
        self.sources.retain(|source| source.base < mapped_to);
        self.transactions = Transactions::new(&self.aborted, Offset::ZERO);
        let waiting = groups::of(&self.sources, &self.config).into();
        self.phase = Phase::Copy { waiting, current: None };
    }

    /// Copies the records that compaction keeps from the next piece of a group of segments. Starts the next group if there
    /// is no current one, and completes a group at its end.
    fn copy(&mut self) -> Result<CleaningStep, LogError> {
        let Phase::Copy { waiting, current } = &mut self.phase else { unreachable!("the phase is Copy") };
        let copying = match current {
            Some(copying) => copying,
            None => {
                let Some(group) = waiting.pop_front() else {
                    return Ok(CleaningStep::Finished { cleaned_to: self.filter.mapped_to });
                };
                self.reader.go_to(group.start);
                let base = self.sources[group.start].base;
                let output = Output::create(&self.dir, base, self.config.index_interval_bytes)?;
                let merges_segments = group.len() > 1;
                current.insert(Box::new(Copying { has_changes: merges_segments, group, output, epoch: None }))
            }
        };

        let sources = &self.sources[..copying.group.end];
        let Some(Piece { source, bytes, is_last }) = self.reader.read(&self.dir, sources)? else {
            return self.complete();
        };

        let corrupt = |error: BatchError| source.corrupt(&self.dir, &error);
        for batch in Batches::new(bytes) {
            let batch = batch.map_err(corrupt)?;
            let ends_segment = is_last && batch.range().end == bytes.len();
            copying
                .copy_batch(&batch, ends_segment, &self.filter, &mut self.transactions)
                .map_err(corrupt)?;
        }

        let read = bytes.len() as u64;
        self.reader.pass(read);
        let written = copying.output.write()?;
        Ok(CleaningStep::Working { bytes: read + written })
    }

    /// Completes the new segment. Discards it if nothing has changed.
    fn complete(&mut self) -> Result<CleaningStep, LogError> {
        let Phase::Copy { current, .. } = &mut self.phase else { unreachable!("the phase is Copy") };
        let Some(copying) = current.take() else { return Ok(CleaningStep::Working { bytes: 0 }) };
        let Copying { group, output, has_changes, .. } = *copying;
        let sources = &self.sources[group];
        let base = sources[0].base;
        if !has_changes {
            output::discard(&self.dir, base)?;
            return Ok(CleaningStep::Working { bytes: 0 });
        }
        Ok(CleaningStep::Segment(CleanedSegment {
            base,
            size: output.finish()?,
            replaces: sources.iter().map(|source| source.base).collect(),
            replaced_bytes: sources.iter().map(|source| source.size).sum(),
        }))
    }
}

/// Returns the delay after a step with this number of bytes that limits the rate of a cleaning
/// (`log.cleaner.io.max.bytes.per.second`).
pub fn pause_after(bytes: u64, max_bytes_per_second: f64) -> Duration {
    Duration::try_from_secs_f64(bytes as f64 / max_bytes_per_second.max(1.0)).unwrap_or(Duration::ZERO)
}

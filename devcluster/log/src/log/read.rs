//! Reads by offset and by timestamp, and lookup of aborted transactions.

use bytes::Bytes;
use kr_wire::batch::{Batch, Batches, Limit};
use kr_wire::ids::Offset;

use super::{FoundTimestamp, Log};
use crate::error::{IoContext, LogError, ReadError};
use crate::index::AbortedTransaction;
use crate::layout::FileKind;
use crate::piece::Piece;
use crate::segment::Segment;
use crate::tail_cache::Span;

impl Log {
    /// Reads whole batches, starting with the one that contains `from`, up to `max_bytes`. With `at_least_one`, the
    /// first batch is returned even if it is larger. Batches that end above `below` are omitted.
    ///
    /// Recent batches come from memory. A read from disk returns only batches of one segment, so there may be more.
    ///
    /// **Errors:** [`ReadError::OffsetOutOfRange`] if `from` is not between the log start offset and the log end
    /// offset.
    pub fn read(
        &self,
        from: Offset,
        max_bytes: usize,
        at_least_one: bool,
        below: Offset,
    ) -> Result<Bytes, ReadError> {
        let piece = self.slice(Span { from, below, max_bytes, at_least_one }, usize::MAX)?;
        Ok(piece.into_bytes().at("read", &self.dir.path)?)
    }

    /// Like [`Log::read`], but batches of at least `in_file_from` bytes are not loaded into memory. This is only
    /// allowed for records that cannot be truncated before they are sent.
    ///
    /// **Errors:** those of [`Log::read`].
    pub fn slice(&self, span: Span, in_file_from: usize) -> Result<Piece, ReadError> {
        let Span { from, below, .. } = span;
        if from < self.start || from > self.end {
            return Err(ReadError::OffsetOutOfRange { from, start: self.start, end: self.end });
        }
        if from >= below.min(self.end) {
            return Ok(Piece::default());
        }
        if let Some(bytes) = self.tail.read(span) {
            return Ok(bytes.into());
        }
        for segment in &self.segments[self.segment_of(from)..] {
            if let Some(piece) = segment.slice(&self.dir, &span, in_file_from)? {
                return Ok(piece);
            }
        }
        Ok(Piece::default())
    }

    /// Finds the first record whose timestamp is at least `timestamp_ms`. Returns `None` if it is not below an offset
    /// (ListOffsets).
    pub fn offset_for_timestamp(
        &self,
        timestamp_ms: i64,
        below: Offset,
    ) -> Result<Option<FoundTimestamp>, LogError> {
        for segment in &self.segments[self.segment_of(self.start)..] {
            let Some((largest, _)) = segment.largest(&self.dir)? else { continue };
            if largest < timestamp_ms {
                continue;
            }
            let from = segment.before(&self.dir, timestamp_ms)?.max(self.start);
            let is_it = |timestamp: i64| timestamp >= timestamp_ms;
            if let Some(found) = self.first_record(segment, from, timestamp_ms, is_it)? {
                return Ok(Some(found).filter(|found| found.offset < below));
            }
        }
        Ok(None)
    }

    /// Finds the first record with the largest timestamp. Returns `None` if it is not below an offset, or if no record
    /// has a timestamp.
    pub fn max_timestamp_offset(&self, below: Offset) -> Result<Option<FoundTimestamp>, LogError> {
        let mut largest: Option<(i64, Offset, &Segment)> = None;
        for segment in &self.segments {
            if let Some((timestamp, offset)) = segment.largest(&self.dir)?
                && largest.is_none_or(|(found, ..)| timestamp > found)
            {
                largest = Some((timestamp, offset, segment));
            }
        }
        let Some((timestamp, offset, segment)) = largest.filter(|(timestamp, ..)| *timestamp >= 0) else {
            return Ok(None);
        };
        let found = match self.first_record(segment, offset, timestamp, |found| found == timestamp)? {
            Some(found) => Some(found),
            // The segment still contains the batch, but the record is below the log start offset.
            None => self.max_timestamp_from_start()?,
        };
        Ok(found.filter(|found| found.offset < below))
    }

    /// Like [`Log::max_timestamp_offset`], but without the indexes, because they ignore the log start offset.
    fn max_timestamp_from_start(&self) -> Result<Option<FoundTimestamp>, LogError> {
        let mut largest = self.max_timestamp_of_first_batch()?;
        let mut later: Option<(i64, Offset, &Segment)> = None;
        for segment in &self.segments[self.segment_of(self.start)..] {
            segment.for_each_header(&self.dir, 0, |_, header| {
                let known =
                    later.map(|(timestamp, ..)| timestamp).or(largest.map(|found| found.timestamp_ms));
                if header.base_offset >= self.start && header.max_timestamp > known.unwrap_or(-1) {
                    later = Some((header.max_timestamp, header.base_offset, segment));
                }
            })?;
        }
        if let Some((timestamp, offset, segment)) = later {
            largest = self.first_record(segment, offset, timestamp, |found| found == timestamp)?;
        }
        Ok(largest)
    }

    /// Returns the record with the largest timestamp in the batch that contains the log start offset.
    fn max_timestamp_of_first_batch(&self) -> Result<Option<FoundTimestamp>, LogError> {
        let bytes = match self.read(self.start, 0, true, self.end) {
            Ok(bytes) => bytes,
            Err(ReadError::Storage(error)) => return Err(error),
            Err(ReadError::OffsetOutOfRange { .. }) => return Ok(None),
        };
        let Some(Ok(batch)) = Batches::new(&bytes).next() else { return Ok(None) };
        let Ok(payload) = batch.payload(Limit::default()) else { return Ok(None) };
        let mut largest: Option<FoundTimestamp> = None;
        for record in payload.records().map_while(Result::ok).filter(|record| record.offset >= self.start) {
            if record.timestamp_ms > largest.map_or(-1, |found| found.timestamp_ms) {
                largest = Some(FoundTimestamp {
                    offset: record.offset,
                    timestamp_ms: record.timestamp_ms,
                    epoch: batch.header.partition_leader_epoch,
                });
            }
        }
        Ok(largest)
    }

    /// Returns the first record with a matching timestamp, starting at the batch that contains `from`. Skips batches
    /// whose largest timestamp is below `at_least`.
    fn first_record(
        &self,
        segment: &Segment,
        from: Offset,
        at_least: i64,
        fits: impl Fn(i64) -> bool,
    ) -> Result<Option<FoundTimestamp>, LogError> {
        let mut next = segment.find(&self.dir, from)?.map(|(position, _)| position);
        while let Some(position) = next {
            let found = segment.find_timestamp(&self.dir, position, at_least)?;
            let Some((position, header)) = found else { return Ok(None) };
            next = Some(position + header.size as u64);

            let bytes = segment.batch_at(&self.dir, position, &header)?;
            let corrupt = |error: kr_wire::batch::BatchError| {
                let path = self.dir.file(segment.base, FileKind::Log);
                LogError::corrupt(&path, format!("batch at offset {}: {error}", header.base_offset))
            };
            let batch = Batch::parse(&bytes).map_err(corrupt)?;
            let payload = batch.payload(Limit::default()).map_err(corrupt)?;

            for record in payload.records() {
                let record = record.map_err(corrupt)?;
                if fits(record.timestamp_ms) && record.offset >= self.start {
                    return Ok(Some(FoundTimestamp {
                        offset: record.offset,
                        timestamp_ms: record.timestamp_ms,
                        epoch: header.partition_leader_epoch,
                    }));
                }
            }
        }
        Ok(None)
    }

    /// Returns the aborted transactions with records in `from..to`, ordered by the offsets of their markers
    /// (`read_committed` fetches).
    pub fn aborted_transactions(
        &self,
        from: Offset,
        to: Offset,
    ) -> Result<Vec<AbortedTransaction>, LogError> {
        let mut found = Vec::new();
        for segment in &self.segments[self.segment_of(from)..] {
            let all = segment.aborted(&self.dir)?;
            for aborted in &all[all.partition_point(|aborted| aborted.last_offset < from)..] {
                if aborted.first_offset < to {
                    found.push(*aborted);
                }
                // All transactions that were open below `to` have ended.
                if aborted.last_stable_offset >= to {
                    return Ok(found);
                }
            }
        }
        Ok(found)
    }
}

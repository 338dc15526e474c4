//! Committed data: every batch that any node has ever reported as committed, in order.
//!
//! It only grows. All later data of nodes and all responses to clients are compared with it.

use std::collections::{BTreeMap, BTreeSet};

use kr_log::Log;
use kr_wire::batch::{Batch, Batches, Limit};
use kr_wire::ids::Offset;

use super::compacted::CommittedRecords;

/// Committed batch, or a range of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct CommittedBatch {
    base: i64,
    next: i64,
    /// Hash of the batch. `None` for a range of batches that were deleted before they were observed.
    hash: Option<u64>,
}

/// Committed part of a log.
#[derive(Debug, Default)]
pub struct CommittedLog {
    batches: Vec<CommittedBatch>,
    /// Records of a compacted log, whose batches may change.
    records: Option<CommittedRecords>,
}

/// Committed part of a partition that clients write to.
#[derive(Debug, Default)]
pub struct CommittedPartition {
    /// Committed batches.
    pub log: CommittedLog,
    /// Value of each record by offset; see [`value`].
    values: Vec<u64>,
    /// Progress of each producer by id and epoch.
    producers: BTreeMap<(i64, i16), Position>,
    /// Latest number of each producer's records.
    counters: BTreeMap<u16, u64>,
    /// True if the first records were adopted from a log without checks.
    is_adopted: bool,
    /// Highest log start offset of all replicas. Records below it are deleted.
    pub start: Offset,
}

/// Progress of a producer.
#[derive(Clone, Copy, Debug, Default)]
struct Position {
    /// Sequence number of the next record.
    next: i32,
    /// End of the latest batch.
    end: Offset,
}

/// Placeholder for a value that was deleted before it was observed.
const UNSEEN: u64 = u64::MAX;

/// Number of bytes to read at once when logs are compared.
const READ_BYTES: usize = 1 << 20;

impl CommittedLog {
    /// Returns the end of the committed part.
    pub fn end(&self) -> Offset {
        Offset(self.batches.last().map_or(0, |entry| entry.next))
    }

    /// Returns the records of a compacted log.
    pub fn records(&self) -> Option<&CommittedRecords> {
        self.records.as_ref()
    }

    /// Treats the log as compacted if the configuration of a replica says so.
    pub fn expect_settings_of(&mut self, log: &Log) {
        if self.batches.is_empty() && log.config().cleanup.compact {
            self.records.get_or_insert_default();
        }
    }

    /// Compares the range `from..to` of a node's log with the committed data. New batches are added to it and passed to
    /// `learn`.
    ///
    /// # Errors
    /// Fails if the log differs.
    pub fn compare_and_extend(
        &mut self,
        log: &Log,
        from: Offset,
        to: Offset,
        mut learn: impl FnMut(&Batch<'_>) -> Result<(), String>,
    ) -> Result<(), String> {
        let mut at = from;
        let mut found = BTreeSet::new();
        while at < to {
            let bytes =
                log.read(at, READ_BYTES, true, to).map_err(|e| format!("cannot read at {at}: {e}"))?;
            if bytes.is_empty() && self.records.is_some() {
                break;
            }
            if bytes.is_empty() {
                return Err(format!("there is no batch at {at}, although all below {to} is committed"));
            }
            for batch in Batches::new(&bytes) {
                let batch = batch.map_err(|e| format!("bad batch at {at}: {e}"))?;
                at = batch.header.next_offset();
                if self.is_new(&batch)? {
                    if let Some(records) = &mut self.records {
                        records.learn(&batch)?;
                    }
                    learn(&batch)?;
                }
                if let Some(records) = &self.records {
                    found.extend(records.compare(&batch)?);
                }
            }
        }
        match &self.records {
            Some(records) => records.check_none_missing(&found, from.max(log.start_offset()).0, to.0),
            None => Ok(()),
        }
    }

    /// Adopts a compacted log without checks. Other replicas may lack some of its records, because they removed them in
    /// favour of newer ones that were lost since.
    fn adopt_compacted(
        &mut self,
        log: &Log,
        to: Offset,
        mut learn: impl FnMut(&Batch<'_>) -> Result<(), String>,
    ) -> Result<(), String> {
        let mut at = log.start_offset();
        while at < to {
            let bytes = log.read(at, READ_BYTES, true, to).map_err(|e| format!("cannot read: {e}"))?;
            let before = at;
            for batch in Batches::new(&bytes) {
                let batch = batch.map_err(|e| format!("bad batch at {at}: {e}"))?;
                at = batch.header.next_offset();
                learn(&batch)?;
            }
            if at == before {
                break;
            }
        }
        if to > self.end() {
            self.batches.push(CommittedBatch { base: self.end().0, next: to.0, hash: None });
        }
        self.records.get_or_insert_default().skip_to(to.0);
        Ok(())
    }

    fn is_new(&mut self, batch: &Batch<'_>) -> Result<bool, String> {
        let entry = CommittedBatch {
            base: batch.header.base_offset.0,
            next: batch.header.next_offset().0,
            hash: Some(hash(batch.bytes())),
        };
        let end = self.end().0;
        if entry.base == end {
            self.batches.push(entry);
            return Ok(true);
        }
        if entry.base > end {
            return Err(format!("batch {}..{} leaves a gap after {end}", entry.base, entry.next));
        }
        let at = self.batches.partition_point(|known| known.base <= entry.base);
        let known = self.batches[at - 1];
        let is_unseen = known.hash.is_none() && entry.next <= known.next;
        let is_same = match self.records {
            Some(_) => (known.base, known.next) == (entry.base, entry.next),
            None => known == entry,
        };
        if is_same || is_unseen {
            return Ok(false);
        }
        Err(format!(
            "batch {}..{} differs from the committed {}..{}",
            entry.base, entry.next, known.base, known.next
        ))
    }

    /// Marks everything below the first batch of the log as committed, but deleted before it was observed.
    ///
    /// # Errors
    /// Fails if the first batch cannot be read.
    fn skip_to_first_batch(&mut self, log: &Log) -> Result<(), String> {
        let start = log.start_offset();
        let bytes = log.read(start, 0, true, log.end_offset()).map_err(|e| format!("cannot read: {e}"))?;
        let first = Batches::new(&bytes).next().and_then(Result::ok);
        // The log may start inside a batch, which is still stored completely.
        let next = first.map_or(start, |batch| batch.header.base_offset).0;
        if next > self.end().0 {
            self.batches.push(CommittedBatch { base: self.end().0, next, hash: None });
        }
        Ok(())
    }
}

impl CommittedPartition {
    /// Like [`CommittedLog::compare_and_extend`], but also checks that new batches continue the sequence numbers and
    /// record numbers of their producers.
    ///
    /// # Errors
    /// Fails if the log differs, or if records are lost, duplicated or reordered.
    pub fn compare_and_extend_values(&mut self, log: &Log, from: Offset, to: Offset) -> Result<(), String> {
        if log.start_offset() > self.log.end() {
            // These records were committed and deleted during the same event.
            self.log.skip_to_first_batch(log)?;
            self.values.resize(self.log.end().0 as usize, UNSEEN);
        }
        let Self { log: committed, values, producers, counters, is_adopted, .. } = self;
        committed.compare_and_extend(log, from, to, |batch| {
            let header = &batch.header;
            let (Some(id), Some(base)) = (header.producer_id, header.base_sequence) else {
                return Err(format!("the batch at {} has no producer", header.base_offset));
            };
            let key = (id.0, header.producer_epoch);
            let is_unknown = *is_adopted && !producers.contains_key(&key);
            let known = producers.entry(key).or_default();
            // If all records of a producer have been deleted, the leader accepts any sequence number from it, as in
            // Kafka.
            let mut is_forgotten = is_unknown || log.start_offset().0 > 0 && known.end <= log.start_offset();
            if base != known.next && !is_forgotten {
                let (what, next) = (if base < known.next { "again" } else { "too early" }, known.next);
                let at = header.base_offset;
                return Err(format!(
                    "I11: sequence {base} of producer {id} is {what} at {at}, next is {next}"
                ));
            }
            *known = Position { next: base + header.count, end: header.next_offset() };
            for (_, value) in values_of(batch)? {
                let (producer, counter) = split(value);
                let newest = counters.entry(producer).or_insert(0);
                if counter != *newest + 1 && !is_forgotten {
                    let at = values.len();
                    return Err(format!("I11: producer {producer} has {counter} at {at} behind {newest}"));
                }
                is_forgotten = false;
                *newest = counter;
                values.push(value);
            }
            Ok(())
        })
    }

    /// Adopts a log up to its high watermark without checking it against earlier acknowledgements.
    ///
    /// # Errors
    /// Fails if the log cannot be read.
    pub fn adopt(
        &mut self,
        log: &Log,
        high_watermark: Offset,
        learn: impl FnMut(&Batch<'_>) -> Result<(), String>,
    ) -> Result<(), String> {
        self.is_adopted = true;
        self.values.resize(high_watermark.0 as usize, UNSEEN);
        self.log.expect_settings_of(log);
        if self.log.records.is_some() {
            return self.log.adopt_compacted(log, high_watermark, learn);
        }
        self.log.skip_to_first_batch(log)?;
        self.log.compare_and_extend(log, log.start_offset(), high_watermark, learn)
    }

    /// Returns true if the value is committed at the offset, or if the record there was never observed.
    pub fn holds(&self, offset: i64, value: u64) -> bool {
        self.value(offset).is_some_and(|found| found == value || found == UNSEEN)
    }

    /// Returns the number of the latest committed record of a producer, or 0 if there is none.
    pub fn newest_of(&self, producer: u16) -> u64 {
        self.counters.get(&producer).copied().unwrap_or(0)
    }

    /// Returns the committed value at an offset.
    pub fn value(&self, offset: i64) -> Option<u64> {
        self.values.get(usize::try_from(offset).ok()?).copied()
    }
}

/// Returns the value of a record: the id of its producer, and its number among the producer's records in the partition,
/// starting at 1.
pub fn value(producer: u16, counter: u64) -> u64 {
    u64::from(producer) << 48 | counter
}

/// Returns producer id and number of a value.
pub fn split(value: u64) -> (u16, u64) {
    ((value >> 48) as u16, value & 0xffff_ffff_ffff)
}

/// Returns the values in a batch with their offsets. Tombstones have their value in a header.
///
/// # Errors
/// Fails if the batch was not written by a simulated producer.
pub fn values_of(batch: &Batch<'_>) -> Result<Vec<(i64, u64)>, String> {
    let payload = batch.payload(Limit::default()).map_err(|e| format!("bad batch: {e}"))?;
    payload
        .records()
        .map(|record| {
            let record = record.map_err(|e| format!("bad record: {e}"))?;
            let header = || record.headers.clone().next().and_then(|(_, value)| value);
            let bytes = record.value.or_else(header);
            let bytes =
                bytes.and_then(|value| value.first_chunk::<8>()).ok_or("a record without its value")?;
            Ok((record.offset.0, u64::from_be_bytes(*bytes)))
        })
        .collect()
}

fn hash(bytes: &[u8]) -> u64 {
    bytes.chunks(8).fold(bytes.len() as u64, |hash, chunk| {
        let mut word = [0; 8];
        word[..chunk.len()].copy_from_slice(chunk);
        (hash.rotate_left(5) ^ u64::from_le_bytes(word)).wrapping_mul(0x517c_c1b7_2722_0a95)
    })
}

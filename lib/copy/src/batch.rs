//! Batches on their way to a target, with the offsets that their records have in the source.
//!
//! A broker accepts only batches whose offsets have no gaps, so those of the source are kept beside the batch.

use std::collections::VecDeque;

use bytes::Bytes;
use kr_client::admin::TopicPartition;
use kr_client::consume::OpenBatch;
use kr_client::{Error, RecordRef, StoredBatch};
use kr_records::schemas::{Fields, RecordField};
use kr_schema::SchemaId;
use kr_wire::batch::{Batch, BatchBuilder, TimestampType};
use kr_wire::compression::Codec;
use kr_wire::ids::Offset;
use serde::{Deserialize, Serialize};

/// Size before compression at which a new batch is full. It is half of Kafka's default for `max.message.bytes`.
const PACKED_BYTES: usize = 512 * 1024;

/// Limits for merged batches with compression: their size in the source, which merging does not increase, and their
/// size before compression.
const MERGED_BYTES: usize = 900 * 1024;
const MERGED_PLAIN_BYTES: usize = 4 * 1024 * 1024;

/// Consecutive offsets: the first one, and their number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Run(pub i64, pub u32);

impl Run {
    /// Returns the offset after the last one.
    pub fn end(self) -> i64 {
        self.0.saturating_add(self.1.into())
    }
}

/// Returns the number of offsets in the runs.
pub(crate) fn count_of(runs: &[Run]) -> usize {
    runs.iter().map(|run| run.1 as usize).sum()
}

/// Returns the offset after the last run.
pub(crate) fn end_of(runs: &[Run]) -> i64 {
    runs.last().map_or(0, |run| run.end())
}

/// Removes up to `count` offsets from the start of the runs, and returns them.
pub(crate) fn take_first(runs: &mut VecDeque<Run>, mut count: usize) -> Vec<Run> {
    let mut taken = Vec::new();
    while count > 0
        && let Some(Run(first, length)) = runs.pop_front()
    {
        let part = Run(first, length.min(u32::try_from(count).unwrap_or(u32::MAX)));
        if part.1 < length {
            runs.push_front(Run(part.end(), length - part.1));
        }
        count -= part.1 as usize;
        taken.push(part);
    }
    taken
}

/// Batch with at least one record, which can be produced once it has a producer id.
#[derive(Clone, Debug)]
pub(crate) struct CopyBatch {
    /// The batch. Its base offset has no meaning.
    pub bytes: Bytes,
    /// Offsets of its records in the source, ascending.
    pub runs: Vec<Run>,
}

/// Batches of one source partition, in order.
#[derive(Debug)]
pub(crate) struct Piece {
    pub partition: TopicPartition,
    pub batches: Vec<CopyBatch>,
    /// Source offset before which everything has been read.
    pub next: i64,
}

/// Batch as it was read.
#[derive(Debug)]
pub(crate) struct SourceBatch {
    pub stored: StoredBatch,
    /// Offsets of its records, unless the batch has them itself.
    pub runs: Option<Vec<Run>>,
}

/// Returns true if a broker accepts the records of a batch from a log as they are, and keeps their timestamps.
pub(crate) fn can_be_produced(batch: &Batch<'_>) -> bool {
    let header = batch.header;
    let attributes = header.attributes;
    header.count > 0
        && header.count - 1 == header.last_offset_delta
        && attributes.timestamp_type() == TimestampType::CreateTime
        && !attributes.has_delete_horizon()
        && !attributes.is_control()
}

impl SourceBatch {
    /// Returns the batch and the offsets of its records, if it can be copied without a change.
    pub fn unchanged(&self) -> Option<(Batch<'_>, Vec<Run>)> {
        let batch = self.stored.whole().filter(can_be_produced)?;
        let own = || vec![Run(batch.header.base_offset.0, batch.header.count.unsigned_abs())];
        Some((batch, self.runs.clone().unwrap_or_else(own)))
    }

    /// Returns the records of the opened batch, with their offsets in the source.
    pub fn records<'a>(
        &'a self,
        open: &'a OpenBatch<'_>,
    ) -> impl Iterator<Item = Result<RecordRef<'a>, Error>> {
        let mut offsets = self.runs.iter().flatten().flat_map(|run| run.0..run.end());
        open.records().map(move |record| {
            record.map(|record| RecordRef { offset: offsets.next().map_or(record.offset, Offset), ..record })
        })
    }
}

impl CopyBatch {
    /// Returns the number of records.
    pub fn count(&self) -> usize {
        count_of(&self.runs)
    }

    /// Returns the batch in the form in which it can be opened.
    pub fn readable(self, partition: &TopicPartition) -> SourceBatch {
        SourceBatch { stored: StoredBatch::of(partition.clone(), self.bytes), runs: Some(self.runs) }
    }
}

/// Packs the records of batches anew. A batch ends before each record for which `starts_batch` is true; it gets the
/// position of the record among all, and its offset.
pub(crate) fn repack(
    partition: &TopicPartition,
    batches: impl IntoIterator<Item = CopyBatch>,
    starts_batch: &dyn Fn(usize, i64) -> bool,
) -> Result<Vec<CopyBatch>, Error> {
    let mut packer = Packer { max_bytes: usize::MAX, ..Packer::default() };
    let mut index = 0;
    for batch in batches {
        let batch = batch.readable(partition);
        for record in batch.records(&batch.stored.open()?) {
            let record = record?;
            if starts_batch(index, record.offset.0) {
                packer.close();
            }
            packer.push(&record, Fields::default());
            index += 1;
        }
    }
    Ok(packer.finish())
}

/// Collects records and complete batches in order.
#[derive(Debug)]
pub(crate) struct Packer {
    max_bytes: usize,
    /// Compression of new batches, instead of that of their first record.
    codec: Option<Codec>,
    /// Size in the source of the batches whose records are in the open one, and their compression.
    merged: (usize, Option<Codec>),
    batches: Vec<CopyBatch>,
    open: Option<(BatchBuilder, Vec<Run>)>,
}

impl Default for Packer {
    fn default() -> Self {
        Self { max_bytes: PACKED_BYTES, codec: None, merged: (0, None), batches: Vec::new(), open: None }
    }
}

impl Packer {
    pub fn with_codec(codec: Option<Codec>) -> Self {
        Self { codec, ..Self::default() }
    }

    /// Announces the batch whose records follow, so that compressed ones are merged up to their size after compression.
    /// Returns true if that completes a batch.
    pub fn announce(&mut self, batch: &StoredBatch) -> bool {
        let codec = batch.whole().and_then(|batch| batch.header.attributes.codec().ok());
        let is_full = self.merged.0 + batch.size() > MERGED_BYTES;
        if is_full {
            self.close();
        }
        // The size is predictable only if all records keep their codec.
        let is_kept = self.codec.is_none() && (self.open.is_none() || self.merged.1 == codec);
        self.merged = (self.merged.0 + batch.size(), codec.filter(|codec| is_kept && *codec != Codec::None));
        self.max_bytes = if self.merged.1.is_some() { MERGED_PLAIN_BYTES } else { PACKED_BYTES };
        is_full
    }

    /// Adds a batch without opening it. Its bytes are copied, so that it does not keep a whole response in memory.
    pub fn push_batch(&mut self, batch: &Batch<'_>, runs: Vec<Run>) {
        self.close();
        self.batches.push(CopyBatch { bytes: Bytes::copy_from_slice(batch.bytes()), runs });
    }

    /// Adds a record, with other schema ids where `ids` has them.
    pub fn push(&mut self, record: &RecordRef<'_>, ids: Fields<Option<SchemaId>>) {
        let size = record.key.map_or(0, <[u8]>::len) + record.value.map_or(0, <[u8]>::len);
        let builder = self.builder_for(record.offset.0, size, record.batch.attributes.codec().ok());
        let mut headers: Vec<_> = record.headers.clone().collect();
        let mut data = Fields { key: record.key, value: record.value };
        let rewritten = RecordField::BOTH.map(|field| {
            let id = ids[field]?;
            let header = headers.iter().rposition(|(name, _)| *name == field.header().as_bytes());
            let header = header.filter(|at| headers[*at].1.is_some());
            Some((field, header, id.replace_in(header.map_or(data[field], |at| headers[at].1)?)))
        });
        for (field, header, bytes) in rewritten.iter().flatten() {
            match header {
                Some(at) => headers[*at].1 = Some(bytes),
                None => data[*field] = Some(bytes),
            }
        }
        builder.push_stored(record.timestamp_ms.unwrap_or(-1), data.key, data.value, &headers);
    }

    /// Adds a tombstone that stands for a source offset.
    pub fn push_tombstone(&mut self, offset: i64, key: &[u8], timestamp_ms: Option<i64>) {
        self.builder_for(offset, key.len(), None).push_stored(
            timestamp_ms.unwrap_or(-1),
            Some(key),
            None,
            &[],
        );
    }

    /// Notes the source offset of the next record, and returns the batch that has room for it.
    fn builder_for(&mut self, offset: i64, size: usize, codec: Option<Codec>) -> &mut BatchBuilder {
        if self.open.as_ref().is_some_and(|(builder, _)| builder.size() + size > self.max_bytes) {
            self.close();
        }

        let codec = self.codec.or(codec).unwrap_or_default();
        let (builder, runs) =
            self.open.get_or_insert_with(|| (BatchBuilder::new(Offset::ZERO).codec(codec), Vec::new()));
        match runs.last_mut() {
            Some(run) if run.end() == offset => run.1 += 1,
            _ => runs.push(Run(offset, 1)),
        }
        builder
    }

    fn close(&mut self) {
        self.merged.0 = 0;
        self.batches
            .extend(self.open.take().map(|(builder, runs)| CopyBatch { bytes: builder.build(), runs }));
    }

    /// Returns the batches.
    pub fn finish(mut self) -> Vec<CopyBatch> {
        self.close();
        self.batches
    }
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use crate::contents::partition_of;

    /// Returns a compressed batch whose records have their source offsets as values.
    pub fn batch_of(runs: &[Run]) -> CopyBatch {
        let mut builder = BatchBuilder::new(Offset::ZERO).codec(Codec::Lz4);
        for offset in runs.iter().flat_map(|run| run.0..run.end()) {
            builder.push_stored(offset * 1000, None, Some(&offset.to_be_bytes()), &[(b"\xff", None)]);
        }
        CopyBatch { bytes: builder.build(), runs: runs.to_vec() }
    }

    #[test]
    fn splitting_and_joining_keeps_records_and_source_offsets() {
        let (partition, whole) = (partition_of("t", 0), batch_of(&[Run(3, 2), Run(9, 3)]));
        let parts = repack(&partition, [whole.clone()], &|index, offset| index == 1 || offset == 10).unwrap();
        let runs: Vec<_> = parts.iter().map(|part| part.runs.clone()).collect();
        assert_eq!(runs, [vec![Run(3, 1)], vec![Run(4, 1), Run(9, 1)], vec![Run(10, 2)]]);
        let joined = repack(&partition, parts, &|_, _| false).unwrap();
        assert_eq!((&joined[0].bytes, &joined[0].runs), (&whole.bytes, &whole.runs));
    }

    #[test]
    fn batch_with_log_append_time_is_rebuilt_with_that_time() {
        let mut builder = BatchBuilder::new(Offset(7)).log_append_time(5000);
        builder.push(1, None, None, &[]);
        let batch =
            SourceBatch { stored: StoredBatch::of(partition_of("t", 0), builder.build()), runs: None };
        assert!(batch.unchanged().is_none());
        let mut packer = Packer::default();
        let open = batch.stored.open().unwrap();
        batch.records(&open).for_each(|record| packer.push(&record.unwrap(), Fields::default()));
        let packed = packer.finish().remove(0);
        let header = Batch::parse(&packed.bytes).unwrap().header;
        assert_eq!(
            (header.base_timestamp, header.attributes.timestamp_type()),
            (5000, TimestampType::CreateTime)
        );
        assert_eq!(packed.runs, [Run(7, 1)]);
    }
}

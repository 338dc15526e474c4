//! Builds a record batch from records.
//!
//! Records get consecutive offsets. The caller limits the size of the batch: [`BatchBuilder::size`] returns its size
//! without compression.

use std::borrow::Cow;

use bytes::Bytes;

use crate::ids::{LeaderEpoch, Offset, ProducerId};
use crate::primitives::Writer;

use super::batch_header::{Attributes, HEADER_BYTES, LENGTH_END, MAGIC, TimestampType};
use super::compression::{self, Codec};

/// Header of a record to write: key and nullable value.
pub type Header<'a> = (&'a str, Option<&'a [u8]>);

/// Builder that collects records and encodes them as a batch.
#[derive(Clone, Debug)]
pub struct BatchBuilder {
    base_offset: Offset,
    leader_epoch: Option<LeaderEpoch>,
    codec: Codec,
    level: Option<i32>,
    attributes: Attributes,
    append_time_ms: Option<i64>,
    producer_id: Option<ProducerId>,
    producer_epoch: i16,
    base_sequence: Option<i32>,
    base_timestamp: i64,
    max_timestamp: i64,
    count: i32,
    /// Room for the header, followed by the records.
    bytes: Writer,
}

impl BatchBuilder {
    /// Starts a batch with create time and without compression, producer or leader epoch.
    pub fn new(base_offset: Offset) -> Self {
        let mut bytes = Writer::new(false);
        bytes.raw(&[0; HEADER_BYTES]);
        Self {
            base_offset,
            leader_epoch: None,
            codec: Codec::None,
            level: None,
            attributes: Attributes::default(),
            append_time_ms: None,
            producer_id: None,
            producer_epoch: -1,
            base_sequence: None,
            base_timestamp: -1,
            max_timestamp: -1,
            count: 0,
            bytes,
        }
    }

    /// Allocates room for records of this size, so that they are not moved when more are added.
    pub fn reserve(&mut self, bytes: usize) {
        self.bytes.reserve(bytes);
    }

    /// Sets the partition leader epoch.
    pub fn leader_epoch(self, epoch: LeaderEpoch) -> Self {
        Self { leader_epoch: Some(epoch), ..self }
    }

    /// Sets the compression.
    pub fn codec(self, codec: Codec) -> Self {
        Self { codec, ..self }
    }

    /// Sets the compression level. `None` selects the default of the codec.
    pub fn level(self, level: Option<i32>) -> Self {
        Self { level, ..self }
    }

    /// Sets the sequence number without a producer. Kafka's coordinators write 0.
    pub fn base_sequence(self, sequence: i32) -> Self {
        Self { base_sequence: Some(sequence), ..self }
    }

    /// Sets the producer. Control batches have no sequence number.
    pub fn producer(self, id: ProducerId, epoch: i16, base_sequence: Option<i32>) -> Self {
        Self { producer_id: Some(id), producer_epoch: epoch, base_sequence, ..self }
    }

    /// Marks the batch as part of its producer's transaction.
    pub fn transactional(self) -> Self {
        Self { attributes: self.attributes.transactional(), ..self }
    }

    /// Marks the batch as a control batch.
    pub fn control(self) -> Self {
        Self { attributes: self.attributes.control(), ..self }
    }

    /// Selects log append time as the timestamp of all records, in milliseconds since 1970.
    pub fn log_append_time(self, append_time_ms: i64) -> Self {
        let attributes = self.attributes.with_timestamp_type(TimestampType::LogAppendTime);
        Self { attributes, append_time_ms: Some(append_time_ms), ..self }
    }

    /// Appends a record. The timestamp of the first one becomes the base timestamp of the batch.
    pub fn push(
        &mut self,
        timestamp_ms: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        headers: &[Header<'_>],
    ) {
        self.append(timestamp_ms, key, value, headers);
    }

    /// Like [`BatchBuilder::push`], for a record that was read: the names of its headers need not be UTF-8.
    pub fn push_stored(
        &mut self,
        timestamp_ms: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        headers: &[(&[u8], Option<&[u8]>)],
    ) {
        self.append(timestamp_ms, key, value, headers);
    }

    fn append(
        &mut self,
        timestamp_ms: i64,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        headers: &[(impl AsRef<[u8]>, Option<&[u8]>)],
    ) {
        if self.count == 0 {
            self.base_timestamp = timestamp_ms;
        }
        self.max_timestamp = self.max_timestamp.max(timestamp_ms);
        let deltas = (timestamp_ms.wrapping_sub(self.base_timestamp), self.count);
        write_record(&mut self.bytes, deltas, key, value, headers);
        self.count += 1;
    }

    /// Returns the number of records so far.
    pub fn count(&self) -> i32 {
        self.count
    }

    /// Returns true if there are no records yet.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// Returns the current size of the batch in bytes without compression.
    pub fn size(&self) -> usize {
        self.bytes.len()
    }

    /// Returns the offset after the last record so far.
    pub fn next_offset(&self) -> Offset {
        self.base_offset + i64::from(self.count)
    }

    /// Encodes the batch. Records that cannot be compressed are written uncompressed.
    ///
    /// # Panics
    /// Panics without records, because such a batch has no last offset.
    pub fn build(self) -> Bytes {
        assert!(self.count > 0, "a batch without records has no last offset");
        let mut bytes = self.bytes.into_vec();
        let codec = match compression::compress_at(self.codec, self.level, &bytes[HEADER_BYTES..]) {
            Ok(Cow::Owned(compressed)) => {
                bytes = [&[0; HEADER_BYTES][..], &compressed].concat();
                self.codec
            }
            Ok(Cow::Borrowed(_)) | Err(_) => Codec::None,
        };
        let attributes = self.attributes.with_codec(codec);

        let mut batch = Writer::with_capacity(HEADER_BYTES, false);
        batch.i64(self.base_offset.0);
        batch.i32(length(bytes.len() - LENGTH_END));
        batch.i32(LeaderEpoch::to_wire(self.leader_epoch));
        batch.i8(MAGIC);

        // The CRC covers all bytes after it, so it is filled in last.
        let crc_start = batch.len();
        batch.u32(0);
        let crc_end = batch.len();

        let last_offset_delta = self.count - 1;
        batch.i16(attributes.0);
        batch.i32(last_offset_delta);
        batch.i64(self.base_timestamp);
        batch.i64(self.append_time_ms.unwrap_or(self.max_timestamp));
        batch.i64(ProducerId::to_wire(self.producer_id));
        batch.i16(self.producer_epoch);
        batch.i32(self.base_sequence.unwrap_or(-1));
        batch.i32(self.count);

        bytes[..HEADER_BYTES].copy_from_slice(batch.as_slice());
        let crc = crc_fast::crc32_iscsi(&bytes[crc_end..]);
        bytes[crc_start..crc_end].copy_from_slice(&crc.to_be_bytes());
        // A batch may be kept for long.
        bytes.shrink_to(bytes.len() + bytes.len() / 4);
        Bytes::from(bytes)
    }
}

/// Appends a record whose timestamp and offset are given relative to its batch.
pub(super) fn write_record<Name: AsRef<[u8]>>(
    records: &mut Writer,
    (timestamp_delta, offset_delta): (i64, i32),
    key: Option<&[u8]>,
    value: Option<&[u8]>,
    headers: &[(Name, Option<&[u8]>)],
) {
    let header_size =
        |(key, value): &(Name, Option<&[u8]>)| nullable_size(Some(key.as_ref())) + nullable_size(*value);
    let numbers = [timestamp_delta, offset_delta.into(), length(headers.len()).into()];
    // The first byte has the attributes.
    let size = 1
        + numbers.into_iter().map(varint_size).sum::<usize>()
        + nullable_size(key)
        + nullable_size(value)
        + headers.iter().map(header_size).sum::<usize>();
    records.varint(length(size));
    records.i8(0);
    records.varlong(timestamp_delta);
    records.varint(offset_delta);
    write_nullable(records, key);
    write_nullable(records, value);
    records.varint(length(headers.len()));
    for (key, value) in headers {
        write_nullable(records, Some(key.as_ref()));
        write_nullable(records, *value);
    }
}

/// Returns the number of bytes of a zigzag varint, which has seven bits in each.
fn varint_size(value: i64) -> usize {
    let zigzag = (value << 1 ^ value >> 63).cast_unsigned();
    (zigzag | 1).ilog2() as usize / 7 + 1
}

fn nullable_size(bytes: Option<&[u8]>) -> usize {
    bytes.map_or(1, |bytes| varint_size(length(bytes.len()).into()) + bytes.len())
}

fn length(bytes: usize) -> i32 {
    i32::try_from(bytes).expect("records come from frames, which are far below 2 GiB")
}

fn write_nullable(writer: &mut Writer, bytes: Option<&[u8]>) {
    writer.varint(bytes.map_or(-1, |bytes| length(bytes.len())));
    writer.raw(bytes.unwrap_or_default());
}

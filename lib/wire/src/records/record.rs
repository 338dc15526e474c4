//! Records of a batch, decoded without copying.
//!
//! A record consists of varint length, attributes, varlong timestamp delta, varint offset delta, key, value and
//! headers. Iterating over records allocates no memory; only decompression does, up to a limit. Only the structure is
//! checked. The log decides which offsets and timestamps a leader accepts.

use std::borrow::Cow;

use crate::ids::Offset;
use crate::primitives::{DecodeError, Decoded, Reader};

use super::batch_header::{BatchError, BatchHeader, TimestampType};
use super::compression::{self, Codec};
use super::legacy;

pub use super::compression::Limit;

/// Decompressed records of a batch.
#[derive(Clone, Debug)]
pub struct Payload<'a> {
    header: BatchHeader,
    bytes: Cow<'a, [u8]>,
}

impl<'a> Payload<'a> {
    pub(super) fn of(header: &BatchHeader, records: &'a [u8], limit: Limit) -> Result<Self, BatchError> {
        let bytes = match header.attributes.codec()? {
            Codec::None => Cow::Borrowed(records),
            codec => Cow::Owned(compression::decompress(codec, records, limit)?),
        };
        Ok(Self { header: *header, bytes })
    }

    pub(super) fn of_legacy(header: &BatchHeader, message: &[u8], limit: Limit) -> Result<Self, BatchError> {
        let (header, records) = legacy::records(header, message, limit)?;
        Ok(Self { header, bytes: Cow::Owned(records) })
    }

    /// Returns the bytes of the records.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns an iterator over the records.
    pub fn records(&self) -> Records<'_> {
        Records { header: self.header, reader: Reader::new(&self.bytes, false), index: 0, failed: false }
    }
}

/// Record of a batch.
#[derive(Clone, Debug)]
pub struct Record<'a> {
    /// Offset of the record.
    pub offset: Offset,
    /// Offset relative to the base offset of the batch.
    pub offset_delta: i32,
    /// Timestamp in milliseconds since 1970. With log append time, this is the max timestamp of the batch.
    pub timestamp_ms: i64,
    /// Timestamp relative to the base timestamp of the batch, as stored.
    pub timestamp_delta: i64,
    /// Key, if any.
    pub key: Option<&'a [u8]>,
    /// Value; `None` for a tombstone.
    pub value: Option<&'a [u8]>,
    /// Headers of the record.
    pub headers: Headers<'a>,
    /// Size in bytes, including the length field.
    pub size: usize,
}

/// Headers of a record. They were validated when the record was read.
#[derive(Clone, Debug)]
pub struct Headers<'a> {
    bytes: &'a [u8],
    left: i32,
}

impl<'a> Iterator for Headers<'a> {
    /// Key and nullable value.
    type Item = (&'a [u8], Option<&'a [u8]>);

    fn next(&mut self) -> Option<Self::Item> {
        if self.left <= 0 {
            return None;
        }
        self.left -= 1;
        let mut reader = Reader::new(self.bytes, false);
        let header = read_header(&mut reader).ok();
        self.bytes = reader.rest();
        header
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let left = usize::try_from(self.left).unwrap_or(0);
        (left, Some(left))
    }
}

impl ExactSizeIterator for Headers<'_> {}

/// Iterator over the records of a [`Payload`]. Ends after the first error.
#[derive(Clone, Debug)]
pub struct Records<'a> {
    header: BatchHeader,
    reader: Reader<'a>,
    index: i32,
    failed: bool,
}

impl<'a> Iterator for Records<'a> {
    type Item = Result<Record<'a>, BatchError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.failed {
            return None;
        }
        if self.index == self.header.count {
            let left = self.reader.rest().len();
            return (left > 0).then(|| self.fail(BatchError::Trailing(left)));
        }
        match read_record(&mut self.reader, &self.header) {
            Ok(record) => {
                self.index += 1;
                Some(Ok(record))
            }
            Err(source) => Some(self.fail(BatchError::Record { index: self.index, source })),
        }
    }
}

impl<'a> Records<'a> {
    fn fail(&mut self, error: BatchError) -> Result<Record<'a>, BatchError> {
        self.failed = true;
        Err(error)
    }
}

/// Reads the next record, and computes its offset and timestamp from the header of its batch.
fn read_record<'a>(reader: &mut Reader<'a>, batch: &BatchHeader) -> Decoded<Record<'a>> {
    let start = reader.position();
    let length = read_length(reader)?.ok_or(DecodeError::Null { at: start })?;
    let mut body = Reader::new(reader.take(length)?, false);

    body.i8()?; // attributes, none defined
    let timestamp_delta = body.varlong()?;
    let offset_delta = body.varint()?;
    if !(0..=batch.last_offset_delta).contains(&offset_delta) {
        return Err(DecodeError::Value {
            at: start,
            what: "offset delta of a record",
            value: offset_delta.into(),
        });
    }

    let key = read_nullable(&mut body)?;
    let value = read_nullable(&mut body)?;
    let headers = read_headers(&mut body)?;
    body.finish()?;

    let timestamp_ms = match batch.attributes.timestamp_type() {
        TimestampType::CreateTime => batch.base_timestamp.wrapping_add(timestamp_delta),
        TimestampType::LogAppendTime => batch.max_timestamp,
    };
    Ok(Record {
        offset: batch.base_offset + i64::from(offset_delta),
        offset_delta,
        timestamp_ms,
        timestamp_delta,
        key,
        value,
        headers,
        size: reader.position() - start,
    })
}

/// Validates all headers, so that iterating over them later cannot fail.
fn read_headers<'a>(body: &mut Reader<'a>) -> Decoded<Headers<'a>> {
    let at = body.position();
    let count = body.varint()?;
    // A header takes at least two bytes, so a wrong count is detected at the end of the record.
    if count < 0 {
        return Err(DecodeError::Length { at, claimed: count.into(), remaining: body.remaining() });
    }
    if count == 0 {
        return Ok(Headers { bytes: &[], left: 0 });
    }
    let bytes = body.clone().rest();
    for _ in 0..count {
        read_header(body)?;
    }
    Ok(Headers { bytes, left: count })
}

fn read_header<'a>(reader: &mut Reader<'a>) -> Decoded<(&'a [u8], Option<&'a [u8]>)> {
    let at = reader.position();
    let key = read_nullable(reader)?.ok_or(DecodeError::Null { at })?;
    Ok((key, read_nullable(reader)?))
}

#[inline]
fn read_nullable<'a>(reader: &mut Reader<'a>) -> Decoded<Option<&'a [u8]>> {
    read_length(reader)?.map(|length| reader.take(length)).transpose()
}

/// Reads a length as a varint; -1 means null.
#[inline]
fn read_length(reader: &mut Reader<'_>) -> Decoded<Option<usize>> {
    let at = reader.position();
    let claimed = reader.varint()?;
    match usize::try_from(claimed) {
        Ok(length) => Ok(Some(length)),
        Err(_) if claimed == -1 => Ok(None),
        Err(_) => Err(DecodeError::Length { at, claimed: claimed.into(), remaining: reader.remaining() }),
    }
}

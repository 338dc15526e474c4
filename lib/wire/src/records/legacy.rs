//! Messages in the record formats 0 and 1, which Kafka wrote before 0.11. Brokers return them as they are stored.
//!
//! ```text
//!  0 offset               8     17 attributes           1
//!  8 length after this    4     18 timestamp            8, only in format 1
//! 12 CRC-32 of 16..       4        key, value           each with a length of 4 bytes
//! 16 magic (0 or 1)       1
//! ```
//!
//! The value of a compressed message contains further messages, and its offset is that of the last one. A message is
//! presented as a batch, and its records are converted to format 2. The old formats are never written.

use std::borrow::Cow;

use crate::ids::Offset;
use crate::primitives::{DecodeError, Decoded, Reader, Writer};

use super::batch_builder::write_record;
use super::batch_header::{Attributes, BatchError, BatchHeader, LENGTH_END, MAGIC_AT};
use super::compression::{self, Codec, Limit};

/// Bits of the attributes that the old formats define: codec and timestamp type. Format 2 uses the same bits.
const ATTRIBUTE_BITS: i16 = 0b1111;

/// Timestamp of a message that has none.
const NO_TIMESTAMP: i64 = -1;

/// Start of an lz4 frame with independent blocks and without optional fields: magic number and flags.
const LZ4_START: [u8; 5] = [0x04, 0x22, 0x4d, 0x18, 0x60];

/// Codes of the maximum block sizes of lz4, each with the checksum of a frame header that has [`LZ4_START`].
const LZ4_CHECKSUMS: [(u8, u8); 4] = [(0x40, 0x82), (0x50, 0xfb), (0x60, 0x51), (0x70, 0x73)];

struct Message<'a> {
    offset: i64,
    crc: u32,
    magic: i8,
    attributes: Attributes,
    timestamp_ms: i64,
    key: Option<&'a [u8]>,
    value: Option<&'a [u8]>,
}

/// Returns true if `bytes` start with a message in format 0 or 1.
pub(super) fn is_message(bytes: &[u8]) -> bool {
    matches!(bytes.get(MAGIC_AT), Some(0 | 1))
}

/// Describes the message at the start of `bytes` as a batch of one record. The first offset and the number of records
/// of a compressed message are known only after [`records`].
pub(super) fn header(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
    let mut reader = Reader::new(bytes, false);
    let length = reader.i64().and_then(|_| reader.i32()).map_err(malformed(0))?;
    let size = usize::try_from(length)
        .map_err(|_| BatchError::Header { what: "size", value: length.into() })?
        + LENGTH_END;
    let Some(bytes) = bytes.get(..size) else {
        return Err(BatchError::Truncated { needed: size, available: bytes.len() });
    };
    let message = read(&mut Reader::new(bytes, false)).map_err(malformed(0))?;
    if !(0..i64::MAX).contains(&message.offset) {
        return Err(BatchError::Header { what: "offset", value: message.offset });
    }
    Ok(BatchHeader {
        base_offset: Offset(message.offset),
        size,
        partition_leader_epoch: None,
        crc: message.crc,
        attributes: message.attributes,
        last_offset_delta: 0,
        base_timestamp: 0,
        max_timestamp: message.timestamp_ms,
        producer_id: None,
        producer_epoch: -1,
        base_sequence: None,
        count: 1,
    })
}

/// Returns the CRC-32 of a complete message. It covers all bytes from the magic on.
pub(super) fn crc_of(message: &[u8]) -> u32 {
    let mut crc = flate2::Crc::new();
    crc.update(&message[MAGIC_AT..]);
    crc.sum()
}

/// Converts a complete message to uncompressed records of format 2. Returns them with the header that they refer to.
pub(super) fn records(
    header: &BatchHeader,
    bytes: &[u8],
    limit: Limit,
) -> Result<(BatchHeader, Vec<u8>), BatchError> {
    let outer = read(&mut Reader::new(bytes, false)).map_err(malformed(0))?;
    let value = outer.value.unwrap_or_default();
    // A compressed message wraps further messages in its value. An uncompressed one is the only record itself.
    let messages = match outer.attributes.codec()? {
        Codec::None => Cow::Borrowed(bytes),
        Codec::Lz4 if outer.magic == 0 => {
            Cow::Owned(compression::decompress(Codec::Lz4, &with_valid_lz4_checksum(value), limit)?)
        }
        codec => Cow::Owned(compression::decompress(codec, value, limit)?),
    };

    let mut reader = Reader::new(&messages, false);
    let mut records = Writer::new(false);
    let mut first_offset = None;
    let mut last_offset_delta = -1;
    let mut count = 0;
    while reader.remaining() > 0 {
        let message = read(&mut reader).map_err(malformed(count))?;
        let first_offset = *first_offset.get_or_insert(message.offset);
        let delta = message.offset.checked_sub(first_offset).and_then(|delta| i32::try_from(delta).ok());
        // Offsets must increase, and their distance from the first one must fit into 32 bits.
        last_offset_delta = match delta {
            Some(delta) if delta > last_offset_delta => delta,
            _ => return Err(BatchError::Header { what: "a record with offset", value: message.offset }),
        };

        write_record::<&str>(
            &mut records,
            (message.timestamp_ms, last_offset_delta),
            message.key,
            message.value,
            &[],
        );
        count += 1;
    }

    // Inner offsets are absolute in format 0 and relative in format 1. In both, the last one has the outer offset.
    let base_offset = outer.offset.saturating_sub(last_offset_delta.into());
    if count == 0 || base_offset < 0 {
        return Err(BatchError::Header { what: "record count", value: count.into() });
    }
    let header = BatchHeader { base_offset: Offset(base_offset), last_offset_delta, count, ..*header };
    Ok((header, records.into_vec()))
}

fn read<'a>(reader: &mut Reader<'a>) -> Decoded<Message<'a>> {
    let offset = reader.i64()?;
    let mut body = Reader::new(reader.bytes()?, false);
    let crc = body.u32()?;
    let magic = body.i8()?;
    let attributes = Attributes(i16::from(body.i8()?) & ATTRIBUTE_BITS);
    let timestamp_ms = if magic == 0 { NO_TIMESTAMP } else { body.i64()? };
    let key = body.nullable_bytes()?;
    let value = body.nullable_bytes()?;
    body.finish()?;
    Ok(Message { offset, crc, magic, attributes, timestamp_ms, key, value })
}

fn malformed(index: i32) -> impl FnOnce(DecodeError) -> BatchError {
    move |source| BatchError::Record { index, source }
}

/// Corrects the checksum of the frame header, which Kafka's clients computed wrongly in format 0 (KIP-57).
fn with_valid_lz4_checksum(frame: &[u8]) -> Vec<u8> {
    let mut frame = frame.to_vec();
    if frame.starts_with(&LZ4_START)
        && let [block_size, checksum, ..] = &mut frame[LZ4_START.len()..]
        && let Some((_, valid)) = LZ4_CHECKSUMS.iter().find(|(code, _)| code == block_size)
    {
        *checksum = *valid;
    }
    frame
}

#[cfg(test)]
mod tests {
    use lz4_flex::frame::{BlockSize, FrameEncoder, FrameInfo};

    use super::super::batch::Batches;
    use super::*;

    const LOG_APPEND_TIME: u8 = 1 << 3;

    /// Encodes a message with key `k`. In format 1, its timestamp is 1,000 plus its offset.
    fn message(magic: i8, offset: i64, attributes: u8, value: &[u8]) -> Vec<u8> {
        let mut body = Writer::new(false);
        body.i8(magic);
        body.u8(attributes);
        if magic == 1 {
            body.i64(1_000 + offset);
        }
        body.bytes(b"k");
        body.bytes(value);
        let mut crc = flate2::Crc::new();
        crc.update(body.as_slice());
        let mut message = Writer::new(false);
        message.i64(offset);
        message.bytes(&[&crc.sum().to_be_bytes()[..], body.as_slice()].concat());
        message.into_vec()
    }

    fn read_all(bytes: &[u8]) -> Result<Vec<String>, BatchError> {
        let mut read = Vec::new();
        for batch in Batches::of_any_format(bytes) {
            let batch = batch?;
            batch.verify_crc()?;
            for record in batch.payload(Limit::default())?.records() {
                let record = record?;
                assert_eq!(record.key, Some(&b"k"[..]));
                let value = record.value.unwrap().escape_ascii();
                read.push(format!("{} {} {value}", record.offset, record.timestamp_ms));
            }
        }
        Ok(read)
    }

    #[test]
    fn messages_of_both_formats_are_read_up_to_an_incomplete_one() {
        let bytes = [message(0, 4, 0, b"a"), message(1, 5, 0, b"b"), message(1, 6, 0, b"c")].concat();
        assert_eq!(read_all(&bytes[..bytes.len() - 1]).unwrap(), ["4 -1 a", "5 1005 b"]);
    }

    #[test]
    fn compressed_messages_keep_their_offsets_and_gaps() {
        for codec in [Codec::Gzip, Codec::Snappy, Codec::Lz4] {
            let wrapper = |magic, first, attributes: u8| {
                let inner = [message(magic, first, 0, b"a"), message(magic, first + 2, 0, b"b")].concat();
                let compressed = compression::compress(codec, &inner).unwrap();
                read_all(&message(magic, 12, attributes | codec.number(), &compressed)).unwrap()
            };
            assert_eq!(wrapper(0, 10, 0), ["10 -1 a", "12 -1 b"], "{codec}");
            assert_eq!(wrapper(1, 0, 0), ["10 1000 a", "12 1002 b"], "{codec}");
            assert_eq!(wrapper(1, 0, LOG_APPEND_TIME), ["10 1012 a", "12 1012 b"], "{codec}");
        }
    }

    #[test]
    fn wrong_lz4_checksum_of_format_0_is_accepted() {
        for size in [BlockSize::Max64KB, BlockSize::Max256KB, BlockSize::Max1MB, BlockSize::Max4MB] {
            let mut encoder = FrameEncoder::with_frame_info(FrameInfo::new().block_size(size), Vec::new());
            std::io::Write::write_all(&mut encoder, &message(0, 3, 0, b"a")).unwrap();
            // Without this, the header would get the size of the content, which Kafka's clients omit.
            std::io::Write::flush(&mut encoder).unwrap();
            let mut frame = encoder.finish().unwrap();
            frame[6] ^= 0xff;
            assert_eq!(read_all(&message(0, 3, Codec::Lz4.number(), &frame)).unwrap(), ["3 -1 a"]);
        }
    }

    #[test]
    fn every_changed_byte_after_the_length_is_an_error() {
        let sound = message(1, 0, 0, b"a value that is long enough for the header of a batch");
        for at in LENGTH_END..sound.len() {
            let mut damaged = sound.clone();
            damaged[at] ^= 0x41;
            assert!(read_all(&damaged).is_err(), "byte {at}");
        }
    }
}

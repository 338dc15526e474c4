//! Reads the batches of a file, and finds the next intact one after damage.

use std::io::{self, Read};

use bytes::Bytes;
use kr_wire::batch::{Batch, BatchError, BatchHeader, LENGTH_END, Limit};
use kr_wire::compression::Codec;
use kr_wire::ids::Offset;

use super::lookahead::Lookahead;
use super::{InspectError, damaged};

/// Maximum stored size of a batch. By default, a broker accepts no request above 100 MiB.
const BATCH_BYTES_MAX: usize = 128 << 20;

/// Total size of the false candidates in a file at which the search ends. They can overlap, so its time would be quadratic.
const FALSE_CANDIDATE_BYTES_MAX: u64 = 4 << 30;

/// Size of the start of a batch that has its length and its format.
const PREFIX_BYTES: usize = 17;

/// Bits of the attributes that Kafka defines.
const ATTRIBUTE_BITS: i16 = 0x7f;

/// Offset that no real log reaches: a million records per second need nine years.
const OFFSET_MAX: Offset = Offset(1 << 48);

/// Batch with a valid checksum.
#[derive(Debug)]
pub struct FileBatch {
    /// Start in the file.
    pub position: u64,
    /// Parsed header, which covers all records in the old formats too.
    pub header: BatchHeader,
    /// Whole batch.
    pub bytes: Bytes,
}

/// Reader for the batches of a segment or a metadata snapshot.
pub struct BatchReader {
    file: Lookahead,
    next_offset: Offset,
    zero_bytes: u64,
    false_candidate_bytes: u64,
}

impl BatchReader {
    /// Creates a reader.
    pub fn new(file: Box<dyn Read>) -> Self {
        Self {
            file: Lookahead::new(file),
            next_offset: Offset::ZERO,
            zero_bytes: 0,
            false_candidate_bytes: 0,
        }
    }

    /// Returns the end of the last batch or damage.
    pub fn position(&self) -> u64 {
        self.file.position() - self.zero_bytes
    }

    /// Returns the number of zeros after the last batch, as `log.preallocate` leaves them.
    pub fn zero_bytes(&self) -> u64 {
        self.zero_bytes
    }

    /// Returns the next batch, or `None` at the end. After [`InspectError::Damaged`], the next call continues behind the damage.
    pub fn next_batch(&mut self) -> Result<Option<FileBatch>, InspectError> {
        if self.has_given_up() {
            return Ok(None);
        }

        // The batches end with the file, or where its preallocated zeros begin.
        let position = self.file.position();
        if self.file.skip_zeros()? {
            self.zero_bytes += self.file.position() - position;
            return Ok(None);
        }

        let header = match self.check_batch(position) {
            Err(InspectError::Damaged { reason, .. }) => {
                let outcome = self.skip_damage()?;
                return Err(damaged(position, format!("{reason}; {outcome}")));
            }
            checked => checked?,
        };

        // The checksum does not cover the offset. Either batch can have the wrong one, so the next call returns this batch.
        if header.base_offset < self.next_offset {
            let reason = format!("offset {} follows offset {}", header.base_offset, self.next_offset.0 - 1);
            self.next_offset = Offset::ZERO;
            return Err(damaged(position, reason));
        }

        let bytes = Bytes::copy_from_slice(self.file.peek(header.size)?);
        self.file.consume(header.size);
        self.next_offset = header.next_offset();
        Ok(Some(FileBatch { position, header, bytes }))
    }

    /// Returns the header of the batch that is expected at `position`, without consuming it.
    fn check_batch(&mut self, position: u64) -> Result<BatchHeader, InspectError> {
        let has_skipped_zeros = self.file.position() > position;
        let prefix = self.file.peek(PREFIX_BYTES)?;
        if has_skipped_zeros || prefix == [0; PREFIX_BYTES] {
            return Err(damaged(position, "there are zeros instead of a batch, and other data after them"));
        }
        if prefix.len() < PREFIX_BYTES {
            return Err(damaged(position, "the file ends inside a batch"));
        }

        let size = claimed_size(prefix).ok_or_else(|| damaged(position, "no batch starts here"))?;
        if size > BATCH_BYTES_MAX {
            let reason =
                format!("the batch claims {size} bytes, and the limit is {} MiB", BATCH_BYTES_MAX >> 20);
            return Err(damaged(position, reason));
        }

        let bytes = self.file.peek(size)?;
        if bytes.len() < size {
            return Err(damaged(position, format!("the file ends inside a batch of {size} bytes")));
        }
        verified_header(bytes).map_err(|error| damaged(position, error))
    }

    /// Moves to the next intact batch, and describes the outcome.
    fn skip_damage(&mut self) -> io::Result<String> {
        // The search comes second, because it could find a batch that is only the value of a record.
        let skipped = self.confirmed_size()?.unwrap_or(1);
        self.file.consume(skipped);

        while !self.file.skip_zeros()? {
            if self.has_given_up() {
                return Ok(format!(
                    "the search for an intact batch gives up at position {}",
                    self.file.position()
                ));
            }
            if self.is_intact_at(0)? {
                return Ok(format!("continuing at position {}", self.file.position()));
            }
            self.file.consume(1);
        }
        Ok("no intact batch follows".to_owned())
    }

    /// Returns the size that a damaged batch claims, if the next batch or the end of the file confirms it.
    fn confirmed_size(&mut self) -> io::Result<Option<usize>> {
        let Some(size) = self.size_at(0)? else { return Ok(None) };
        let is_last = self.file.peek(size + 1)?.len() == size;
        let is_confirmed = is_last || self.is_intact_at(size)?;
        Ok(is_confirmed.then_some(size))
    }

    /// Returns the size that a batch `distance` bytes ahead claims, if it is within the limit.
    fn size_at(&mut self, distance: usize) -> io::Result<Option<usize>> {
        let prefix = self.file.peek(distance + PREFIX_BYTES)?.get(distance..);
        Ok(prefix.and_then(claimed_size).filter(|size| *size <= BATCH_BYTES_MAX))
    }

    /// Returns true if a batch with a later offset and a valid checksum starts `distance` bytes ahead.
    fn is_intact_at(&mut self, distance: usize) -> io::Result<bool> {
        let Some(size) = self.size_at(distance)? else { return Ok(false) };
        let bytes = &self.file.peek(distance + size)?[distance..];
        let Ok(batch) = Batch::parse_any_format(bytes) else { return Ok(false) };

        let header = &batch.header;
        let is_plausible = (self.next_offset..OFFSET_MAX).contains(&header.base_offset)
            && header.attributes.0 & !ATTRIBUTE_BITS == 0
            && header.count - 1 <= header.last_offset_delta;
        if !is_plausible {
            return Ok(false);
        }

        let is_intact = batch.verify_crc().is_ok();
        if !is_intact {
            self.false_candidate_bytes += size as u64;
        }
        Ok(is_intact)
    }

    fn has_given_up(&self) -> bool {
        self.false_candidate_bytes > FALSE_CANDIDATE_BYTES_MAX
    }
}

fn claimed_size(prefix: &[u8]) -> Option<usize> {
    // Base offset (8 bytes), length (4), leader epoch or checksum (4), and the magic byte with the format.
    let [_, _, _, _, _, _, _, _, a, b, c, d, _, _, _, _, 0..=2] = *prefix else { return None };
    let size = usize::try_from(i32::from_be_bytes([a, b, c, d])).ok()? + LENGTH_END;
    (size > PREFIX_BYTES).then_some(size)
}

fn verified_header(bytes: &[u8]) -> Result<BatchHeader, BatchError> {
    let batch = Batch::parse_any_format(bytes)?;
    batch.verify_crc()?;

    let has_old_format = BatchHeader::parse(bytes).is_err();
    if !has_old_format || batch.header.attributes.codec()? == Codec::None {
        return Ok(batch.header);
    }

    // A compressed message of format 0 or 1 names only its last offset.
    let mut header = BatchHeader { count: 0, ..batch.header };
    let payload = batch.payload(Limit { max_bytes: BATCH_BYTES_MAX })?;
    for record in payload.records() {
        let record = record?;
        header.base_offset = header.base_offset.min(record.offset);
        header.last_offset_delta = record.offset_delta;
        header.count += 1;
    }
    Ok(header)
}

#[cfg(test)]
mod tests {
    use kr_wire::batch::BatchBuilder;

    use super::*;

    fn batch(offset: i64) -> Vec<u8> {
        let mut builder = BatchBuilder::new(Offset(offset));
        builder.push(7, None, Some(b"value"), &[]);
        builder.build().to_vec()
    }

    /// Returns the base offsets of the intact batches, and the damage.
    fn read(parts: &[&[u8]]) -> (Vec<i64>, String) {
        let mut reader = BatchReader::new(Box::new(io::Cursor::new(parts.concat())));
        let mut offsets = Vec::new();
        let mut damage = String::new();
        while let Some(batch) = reader.next_batch().transpose() {
            match batch {
                Ok(batch) => offsets.push(batch.header.base_offset.0),
                Err(error) => damage += &error.to_string(),
            }
        }
        (offsets, damage)
    }

    #[test]
    fn gaps_and_preallocated_zeros_are_no_damage() {
        assert_eq!(read(&[]), (vec![], String::new()));
        assert_eq!(read(&[&batch(0), &batch(9), &[0; 100_000]]), (vec![0, 9], String::new()));
    }

    #[test]
    fn damage_is_named_after_the_intact_batches() {
        let second = batch(5);
        let mut flipped = second.clone();
        *flipped.last_mut().unwrap() ^= 1;

        for (rest, reason, intact) in [
            (second[..30].to_vec(), "ends inside a batch", vec![4]),
            (second[..9].to_vec(), "ends inside a batch", vec![4]),
            (flipped, "has crc", vec![4]),
            ([&second[..8], &[0x7f], &second[9..]].concat(), "the limit is 128 MiB", vec![4]),
            (batch(0), "offset 0 follows offset 4", vec![4, 0]),
            ([&[0; 40][..], &second].concat(), "zeros instead of a batch", vec![4, 5]),
            (b"this is not a batch, but text".to_vec(), "no batch starts here", vec![4]),
        ] {
            let (offsets, damage) = read(&[&batch(4), &rest]);
            let start = format!("damaged at position {}: ", second.len());
            assert!(offsets == intact && damage.starts_with(&start) && damage.contains(reason), "{damage}");
        }
    }

    #[test]
    fn flipped_bit_loses_no_other_batch() {
        for bit in 0..batch(5).len() * 8 {
            let mut flipped = batch(5);
            flipped[bit / 8] ^= 1 << (bit % 8);

            let (offsets, damage) = read(&[&batch(4), &flipped, &batch(6), &batch(7)]);
            assert!(matches!(offsets[..], [4, 6, 7] | [4, _, 6, 7]), "bit {bit}: {offsets:?}");
            assert!(offsets == [4, 5, 6, 7] || !damage.is_empty(), "bit {bit}");
        }
    }

    #[test]
    fn batch_is_found_after_zeros_of_any_length() {
        for length in (1..40).chain(4_070..4_110).chain([600_000]) {
            let (offsets, damage) = read(&[&vec![0; length], &batch(0)]);
            assert!(
                offsets == [0] && damage.ends_with(&format!("continuing at position {length}")),
                "{damage}"
            );
        }
    }

    #[test]
    fn value_in_a_damaged_batch_is_not_taken_for_a_batch() {
        let mut builder = BatchBuilder::new(Offset(5));
        builder.push(7, None, Some(&batch(99)[..]), &[]);
        let mut outer = builder.build().to_vec();
        *outer.last_mut().unwrap() ^= 1;

        assert_eq!(read(&[&outer, &batch(6)]).0, [6]);
        assert_eq!(read(&[&batch(4), &outer]).0, [4]);
    }

    #[test]
    fn compressed_message_of_format_1_covers_all_its_records() {
        // Offsets 10 to 14 with gzip.
        let message = b"\
            \x00\x00\x00\x00\x00\x00\x00\x0e\x00\x00\x00\x4b\x90\xd7\x9e\x72\x01\x01\x00\x00\x00\x00\x00\x00\
            \x00\x07\xff\xff\xff\xff\x00\x00\x00\x35\x1f\x8b\x08\x00\x00\x00\x00\x00\x02\x03\x63\x60\x80\x03\
            \xf1\xb0\xbd\x31\xe1\x8c\x30\x1e\xfb\x7f\x20\x00\xd2\x8c\x65\x50\x01\x46\xc2\x4a\x98\x08\x2b\x61\
            \x26\xac\x84\x05\x8f\x12\x00\x0e\x7c\x11\xed\xaf\x00\x00\x00";
        let header = verified_header(message).unwrap();
        assert_eq!((header.base_offset, header.last_offset(), header.count), (Offset(10), Offset(14), 5));
    }
}

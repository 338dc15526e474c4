//! Reads single files of a log from start to end, for `kr decode`. Nothing is repaired, and a damaged file yields its intact part.

use std::io::{self, Read};

use bytes::Bytes;
use kr_wire::batch::{Batch, BatchHeader, LENGTH_END};
use kr_wire::ids::Offset;

use crate::index::{AbortedTransaction, OFFSET_ENTRY, OffsetEntry, TIME_ENTRY, TimeEntry, transaction};

/// Memory that is reserved for a batch before its bytes have arrived. A damaged length can claim 2 GiB.
const RESERVED_MAX: usize = 1 << 20;

/// Size of the start of a batch that has its length and its format.
const PREFIX_BYTES: usize = 17;

/// Reason why the rest of a file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    /// The content is invalid from this byte on.
    #[error("damaged at position {position}: {reason}")]
    Damaged {
        /// Length of the intact part.
        position: u64,
        /// Description of the damage.
        reason: String,
    },
    /// The operating system has failed.
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// Batch with a valid checksum.
#[derive(Debug)]
pub struct FileBatch {
    /// Start in the file.
    pub position: u64,
    /// Parsed header.
    pub header: BatchHeader,
    /// Whole batch.
    pub bytes: Bytes,
}

/// Reader for the batches of a segment or a metadata snapshot.
pub struct BatchReader {
    file: Box<dyn Read>,
    position: u64,
    next_offset: Offset,
    zero_bytes: u64,
}

impl BatchReader {
    /// Creates a reader. The file should have a buffer.
    pub fn new(file: Box<dyn Read>) -> Self {
        Self { file, position: 0, next_offset: Offset::ZERO, zero_bytes: 0 }
    }

    /// Returns the end of the last batch.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Returns the number of zeros after the last batch, as `log.preallocate` leaves them.
    pub fn zero_bytes(&self) -> u64 {
        self.zero_bytes
    }

    /// Returns the next batch, or `None` at the end.
    pub fn next_batch(&mut self) -> Result<Option<FileBatch>, InspectError> {
        let mut bytes = Vec::with_capacity(PREFIX_BYTES);
        self.file.by_ref().take(PREFIX_BYTES as u64).read_to_end(&mut bytes)?;
        // The batches end with the file, or where its preallocated zeros begin.
        if is_zero(&bytes) {
            return self.skip_zeros(bytes.len()).map(|()| None);
        }

        // Base offset (8 bytes), length (4), leader epoch or checksum (4), and the magic byte with the format.
        let [_, _, _, _, _, _, _, _, a, b, c, d, _, _, _, _, format] = bytes[..] else {
            return Err(self.damaged("the file ends inside a batch"));
        };
        let size = usize::try_from(i32::from_be_bytes([a, b, c, d])).map_or(0, |length| length + LENGTH_END);
        if size <= PREFIX_BYTES || format > 2 {
            return Err(self.damaged("no batch starts here"));
        }

        bytes.reserve_exact(size.min(RESERVED_MAX) - PREFIX_BYTES);
        self.file.by_ref().take((size - PREFIX_BYTES) as u64).read_to_end(&mut bytes)?;
        if bytes.len() < size {
            return Err(self.damaged(format!("the file ends inside a batch of {size} bytes")));
        }

        let batch = Batch::parse_any_format(&bytes).map_err(|error| self.damaged(error))?;
        batch.verify_crc().map_err(|error| self.damaged(error))?;
        // The checksum does not cover the offset.
        let header = batch.header;
        if header.base_offset < self.next_offset {
            return Err(self.damaged(format!(
                "offset {} follows offset {}",
                header.base_offset,
                self.next_offset.0 - 1
            )));
        }

        let position = self.position;
        self.position += size as u64;
        self.next_offset = header.next_offset();
        Ok(Some(FileBatch { position, header, bytes: bytes.into() }))
    }

    fn skip_zeros(&mut self, already_read: usize) -> Result<(), InspectError> {
        self.zero_bytes += already_read as u64;
        let mut block = vec![0; 64 * 1024];
        loop {
            let length = self.file.read(&mut block)?;
            if length == 0 {
                return Ok(());
            }
            if !is_zero(&block[..length]) {
                return Err(self.damaged("there are zeros instead of a batch, and other data after them"));
            }
            self.zero_bytes += length as u64;
        }
    }

    fn damaged(&self, reason: impl ToString) -> InspectError {
        InspectError::Damaged { position: self.position, reason: reason.to_string() }
    }
}

fn is_zero(bytes: &[u8]) -> bool {
    bytes.iter().fold(0, |any, byte| any | byte) == 0
}

/// Entries of an index, and the damage after them.
pub type IndexEntries<T> = (Vec<T>, Option<InspectError>);

/// Returns the offsets and positions in the offset index of a segment.
pub fn offset_index(file: &[u8], base: Offset) -> IndexEntries<(Offset, u32)> {
    let parse = |entry: &[u8; OFFSET_ENTRY]| {
        let OffsetEntry { relative, position } = OffsetEntry::parse(entry);
        Some((base + i64::from(relative), position))
    };
    entries(file, parse, |earlier, later| earlier.0 < later.0 && earlier.1 < later.1)
}

/// Returns the timestamps and offsets in the time index of a segment.
pub fn time_index(file: &[u8], base: Offset) -> IndexEntries<(i64, Offset)> {
    let parse = |entry: &[u8; TIME_ENTRY]| {
        let TimeEntry { timestamp, relative } = TimeEntry::parse(entry);
        Some((timestamp, base + i64::from(relative)))
    };
    entries(file, parse, |earlier, later| earlier.0 <= later.0 && earlier.1 <= later.1)
}

/// Returns the aborted transactions of a segment.
pub fn transaction_index(file: &[u8]) -> IndexEntries<AbortedTransaction> {
    let parse = |entry: &[u8; transaction::ENTRY]| transaction::decode(entry)?.pop();
    entries(file, parse, |earlier, later| earlier.last_offset < later.last_offset)
}

/// Parses entries up to the zeros with which Kafka fills the index of an active segment.
fn entries<const SIZE: usize, T>(
    file: &[u8],
    parse: impl Fn(&[u8; SIZE]) -> Option<T>,
    is_in_order: impl Fn(&T, &T) -> bool,
) -> IndexEntries<T> {
    let used = file.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
    let mut entries: Vec<T> = Vec::new();

    for position in (0..used).step_by(SIZE) {
        let reason = match file[position..].first_chunk().map(&parse) {
            None => "the file ends inside an entry",
            Some(None) => "the entry has an unknown version",
            Some(Some(entry)) if entries.last().is_some_and(|last| !is_in_order(last, &entry)) => {
                "the entry is not in order"
            }
            Some(Some(entry)) => {
                entries.push(entry);
                continue;
            }
        };
        return (
            entries,
            Some(InspectError::Damaged { position: position as u64, reason: reason.to_owned() }),
        );
    }
    (entries, None)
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

    /// Returns the number of intact batches, and the damage.
    fn read(parts: &[&[u8]]) -> (usize, String) {
        let mut reader = BatchReader::new(Box::new(io::Cursor::new(parts.concat())));
        let mut count = 0;
        loop {
            match reader.next_batch() {
                Ok(Some(_)) => count += 1,
                Ok(None) => return (count, String::new()),
                Err(error) => return (count, error.to_string()),
            }
        }
    }

    #[test]
    fn gaps_and_preallocated_zeros_are_no_damage() {
        assert_eq!(read(&[]), (0, String::new()));
        assert_eq!(read(&[&batch(0), &batch(9), &[0; 100_000]]), (2, String::new()));
    }

    #[test]
    fn damage_is_named_after_the_intact_batches() {
        let second = batch(5);
        let mut flipped = second.clone();
        *flipped.last_mut().unwrap() ^= 1;

        for (rest, reason) in [
            (second[..30].to_vec(), "ends inside a batch"),
            (second[..9].to_vec(), "ends inside a batch"),
            (flipped, "has crc"),
            (batch(0), "offset 0 follows offset 4"),
            ([&[0; 40][..], &second].concat(), "zeros instead of a batch"),
            (b"this is not a batch, but text".to_vec(), "no batch starts here"),
        ] {
            let (count, damage) = read(&[&batch(4), &rest]);
            let start = format!("damaged at position {}: ", second.len());
            assert!(count == 1 && damage.starts_with(&start) && damage.contains(reason), "{damage}");
        }
    }

    #[test]
    fn index_ends_at_its_zeros_or_its_damage() {
        let entry = |relative: u32, position: u32| [relative.to_be_bytes(), position.to_be_bytes()].concat();
        let read = |rest: &[u8]| {
            let (entries, damage) = offset_index(&[&entry(3, 4096), rest].concat(), Offset(100));
            assert_eq!(entries, [(Offset(103), 4096)]);
            damage.map(|damage| damage.to_string())
        };

        assert_eq!(read(&[0; 80]), None);
        assert_eq!(read(&entry(2, 9000)).unwrap(), "damaged at position 8: the entry is not in order");
        assert_eq!(read(&[1]).unwrap(), "damaged at position 8: the file ends inside an entry");
    }
}

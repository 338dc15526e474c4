//! Reads the entries of indexes and producer snapshots.

use std::io::Read;
use std::iter;

use kr_wire::ids::Offset;
use kr_wire::producer_snapshot::{ProducerEntry, decode};

use super::lookahead::Lookahead;
use super::{InspectError, damaged};
use crate::index::{AbortedTransaction, OFFSET_ENTRY, OffsetEntry, TIME_ENTRY, TimeEntry, transaction};

/// Maximum size of a producer snapshot, which is read as a whole. It is enough for two million producers.
const SNAPSHOT_BYTES_MAX: usize = 90 << 20;

/// Entries of a file. An error is the last item.
pub type Entries<T> = Box<dyn Iterator<Item = Result<T, InspectError>>>;

/// Returns the offsets and positions in the offset index of a segment.
pub fn offset_index(file: Box<dyn Read>, base: Offset) -> Entries<(Offset, u32)> {
    let parse = move |entry: &[u8; OFFSET_ENTRY]| {
        let OffsetEntry { relative, position } = OffsetEntry::parse(entry);
        Some((base + i64::from(relative), position))
    };
    entries(file, parse, |earlier, later| earlier.0 < later.0 && earlier.1 < later.1)
}

/// Returns the timestamps and offsets in the time index of a segment.
pub fn time_index(file: Box<dyn Read>, base: Offset) -> Entries<(i64, Offset)> {
    let parse = move |entry: &[u8; TIME_ENTRY]| {
        let TimeEntry { timestamp, relative } = TimeEntry::parse(entry);
        Some((timestamp, base + i64::from(relative)))
    };
    entries(file, parse, |earlier, later| earlier.0 <= later.0 && earlier.1 <= later.1)
}

/// Returns the aborted transactions of a segment.
pub fn transaction_index(file: Box<dyn Read>) -> Entries<AbortedTransaction> {
    let parse = |entry: &[u8; transaction::ENTRY]| transaction::decode(entry)?.pop();
    entries(file, parse, |earlier, later| earlier.last_offset < later.last_offset)
}

/// Returns the state of the producers. One checksum covers the whole file, so no part of a damaged one is intact.
pub fn producer_snapshot(file: Box<dyn Read>) -> Result<Vec<ProducerEntry>, InspectError> {
    let mut file = Lookahead::new(file);
    let content = file.peek(SNAPSHOT_BYTES_MAX + 1)?;
    if content.len() > SNAPSHOT_BYTES_MAX {
        return Err(damaged(
            0,
            format!("a producer snapshot is limited to {} MiB", SNAPSHOT_BYTES_MAX >> 20),
        ));
    }
    decode(content).map_err(|error| damaged(0, error))
}

/// Parses entries up to the zeros with which Kafka fills the index of an active segment.
fn entries<const SIZE: usize, T: Clone + 'static>(
    file: Box<dyn Read>,
    parse: impl Fn(&[u8; SIZE]) -> Option<T> + 'static,
    is_in_order: fn(&T, &T) -> bool,
) -> Entries<T> {
    let mut file = Lookahead::new(file);
    let mut previous: Option<T> = None;
    let mut has_failed = false;

    Box::new(iter::from_fn(move || {
        if has_failed {
            return None;
        }

        let position = file.position();
        let entry = next_entry::<SIZE>(&mut file).transpose()?.and_then(|bytes| {
            let entry = parse(&bytes).ok_or_else(|| damaged(position, "the entry has an unknown version"))?;
            match previous.replace(entry.clone()) {
                Some(earlier) if !is_in_order(&earlier, &entry) => {
                    Err(damaged(position, "the entry is not in order"))
                }
                _ => Ok(entry),
            }
        });
        has_failed = entry.is_err();
        Some(entry)
    }))
}

fn next_entry<const SIZE: usize>(file: &mut Lookahead) -> Result<Option<[u8; SIZE]>, InspectError> {
    let position = file.position();
    if file.skip_zeros()? {
        return Ok(None);
    }
    if file.position() > position {
        return Err(damaged(position, "there are zeros instead of an entry, and other data after them"));
    }

    let entry = *file
        .peek(SIZE)?
        .first_chunk::<SIZE>()
        .ok_or_else(|| damaged(position, "the file ends inside an entry"))?;
    file.consume(SIZE);
    Ok(Some(entry))
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    #[test]
    fn endless_file_is_not_read_to_its_end() {
        assert_eq!(offset_index(Box::new(io::repeat(1)), Offset::ZERO).count(), 2);
        assert_eq!(transaction_index(Box::new(io::repeat(1))).count(), 1);
        assert!(producer_snapshot(Box::new(io::repeat(1))).unwrap_err().to_string().contains("limited to"));
    }

    #[test]
    fn index_ends_at_its_zeros_or_its_damage() {
        let entry = |relative: u32, position: u32| [relative.to_be_bytes(), position.to_be_bytes()].concat();
        let read = |rest: &[u8]| {
            let file = io::Cursor::new([&entry(3, 4096), rest].concat());
            let mut entries = offset_index(Box::new(file), Offset(100));
            assert_eq!(entries.next().unwrap().unwrap(), (Offset(103), 4096));
            entries.next().map(|damage| damage.unwrap_err().to_string())
        };

        assert_eq!(read(&[0; 80]), None);
        assert_eq!(read(&entry(2, 9000)).unwrap(), "damaged at position 8: the entry is not in order");
        assert_eq!(read(&[1]).unwrap(), "damaged at position 8: the file ends inside an entry");
    }
}

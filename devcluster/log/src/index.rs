//! Indexes of a segment.
//!
//! The index of the active segment is kept in memory, and its files are not updated. Recovery can rebuild them. They
//! are written when the segment is rolled or the log is closed. The indexes of older segments are read from their
//! files.

mod building;
mod sealed;
pub(crate) mod transaction;

pub(crate) use building::{Building, IndexedBatch};
pub(crate) use sealed::Sealed;
pub use transaction::AbortedTransaction;

/// Size of an entry in the offset index: relative offset (4 bytes), position (4 bytes).
pub(crate) const OFFSET_ENTRY: usize = 8;
/// Size of an entry in the time index: timestamp (8 bytes), relative offset (4 bytes).
pub(crate) const TIME_ENTRY: usize = 12;

/// Entry of the offset index: position of a batch.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct OffsetEntry {
    /// Last offset of the batch, relative to the base offset.
    pub relative: u32,
    /// Start of the batch in the file.
    pub position: u32,
}

/// Entry of the time index: largest timestamp up to an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimeEntry {
    /// Milliseconds since 1970.
    pub timestamp: i64,
    /// Last offset of the batch with this timestamp, relative to the base offset.
    pub relative: u32,
}

impl OffsetEntry {
    pub(crate) fn parse(entry: &[u8; OFFSET_ENTRY]) -> Self {
        let [a, b, c, d, rest @ ..] = *entry;
        Self { relative: u32::from_be_bytes([a, b, c, d]), position: u32::from_be_bytes(rest) }
    }

    fn write(self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&self.relative.to_be_bytes());
        bytes.extend_from_slice(&self.position.to_be_bytes());
    }
}

impl TimeEntry {
    pub(crate) fn parse(entry: &[u8; TIME_ENTRY]) -> Self {
        let [a, b, c, d, e, f, g, h, rest @ ..] = *entry;
        Self { timestamp: i64::from_be_bytes([a, b, c, d, e, f, g, h]), relative: u32::from_be_bytes(rest) }
    }

    fn write(self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&self.timestamp.to_be_bytes());
        bytes.extend_from_slice(&self.relative.to_be_bytes());
    }
}

/// Parses the entries of an index file. An incomplete last entry is ignored.
fn parse_all<const N: usize, T>(bytes: &[u8], parse: impl Fn(&[u8; N]) -> T) -> Vec<T> {
    bytes.as_chunks::<N>().0.iter().map(parse).collect()
}

//! Producer snapshot file `<offset>.snapshot`: state of the producers of a partition at that offset.
//!
//! ```text
//!  0 version (1)         2      per entry, 46 bytes:
//!  2 CRC-32C of 6..      4       0 producer id     8    22 offset delta           4
//!  6 entries             4       8 epoch           2    26 timestamp              8
//! 10 entries, each      46      10 last sequence   4    34 coordinator epoch      4
//!                               14 last offset     8    38 transaction's start    8
//! ```
//!
//! If the file cannot be read, the log deletes it and rebuilds the state from its records.

use crate::ids::{Offset, ProducerId};
use crate::primitives::{DecodeError, Decoded, Reader, Writer};

/// Version of the file. Kafka has written no other since 0.11.
const VERSION: i16 = 1;
/// Position from which the CRC covers the data.
const COVERED_AT: usize = 6;
const ENTRY_BYTES: usize = 46;

/// State of a producer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProducerEntry {
    /// Id of the producer.
    pub producer_id: ProducerId,
    /// Epoch of the producer.
    pub producer_epoch: i16,
    /// Last batch with data, if known.
    pub last_batch: Option<LastBatch>,
    /// Timestamp of the last batch or marker in milliseconds since 1970; -1 if unknown.
    pub timestamp: i64,
    /// Epoch of the transaction coordinator that wrote the last marker; -1 if there is none.
    pub coordinator_epoch: i32,
    /// First offset of the open transaction, if any.
    pub current_txn_first_offset: Option<Offset>,
}

/// Position of a producer's last batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastBatch {
    /// Sequence number of the last record.
    pub last_sequence: i32,
    /// Offset of the last record.
    pub last_offset: Offset,
    /// Difference between the offsets of the last and the first record.
    pub offset_delta: i32,
}

/// Reason why a snapshot cannot be used.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProducerSnapshotError {
    /// The file has the wrong size or contains invalid values.
    #[error("producer snapshot is malformed")]
    Malformed(#[from] DecodeError),
    /// The version is not 1.
    #[error("producer snapshot version {0} is not supported")]
    Version(i16),
    /// The checksum does not match.
    #[error("producer snapshot has crc {computed:08x}, its header says {stored:08x}")]
    Crc {
        /// Checksum in the header.
        stored: u32,
        /// Checksum of the data.
        computed: u32,
    },
}

/// Encodes the file. The entries keep their order.
pub fn encode(entries: &[ProducerEntry]) -> Vec<u8> {
    let mut covered = Writer::with_capacity(4 + entries.len() * ENTRY_BYTES, false);
    covered.array(entries, |writer, entry| {
        let none = LastBatch { last_sequence: -1, last_offset: Offset(-1), offset_delta: 0 };
        let last = entry.last_batch.unwrap_or(none);
        writer.i64(entry.producer_id.0);
        writer.i16(entry.producer_epoch);
        writer.i32(last.last_sequence);
        writer.i64(last.last_offset.0);
        writer.i32(last.offset_delta);
        writer.i64(entry.timestamp);
        writer.i32(entry.coordinator_epoch);
        writer.i64(Offset::to_wire(entry.current_txn_first_offset));
    });
    let mut file = Writer::with_capacity(COVERED_AT + covered.len(), false);
    file.i16(VERSION);
    file.u32(crc_fast::crc32_iscsi(covered.as_slice()));
    file.raw(covered.as_slice());
    file.into_vec()
}

/// Decodes the file.
///
/// # Errors
/// Fails with [`ProducerSnapshotError`] if version, CRC or size is wrong.
pub fn decode(file: &[u8]) -> Result<Vec<ProducerEntry>, ProducerSnapshotError> {
    let mut reader = Reader::new(file, false);
    let version = reader.i16()?;
    if version != VERSION {
        return Err(ProducerSnapshotError::Version(version));
    }
    let stored = reader.u32()?;
    let computed = crc_fast::crc32_iscsi(&file[COVERED_AT..]);
    if stored != computed {
        return Err(ProducerSnapshotError::Crc { stored, computed });
    }
    let entries = reader.array(read_entry)?;
    reader.finish()?;
    Ok(entries)
}

fn read_entry(reader: &mut Reader<'_>) -> Decoded<ProducerEntry> {
    let producer_id = ProducerId(reader.i64()?);
    let producer_epoch = reader.i16()?;
    let last_sequence = reader.i32()?;
    let last_offset = Offset::from_wire(reader.i64()?);
    let offset_delta = reader.i32()?;
    Ok(ProducerEntry {
        producer_id,
        producer_epoch,
        last_batch: last_offset.map(|last_offset| LastBatch { last_sequence, last_offset, offset_delta }),
        timestamp: reader.i64()?,
        coordinator_epoch: reader.i32()?,
        current_txn_first_offset: Offset::from_wire(reader.i64()?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entries() -> Vec<ProducerEntry> {
        let idempotent = ProducerEntry {
            producer_id: ProducerId(7),
            producer_epoch: 1,
            last_batch: Some(LastBatch { last_sequence: 9, last_offset: Offset(99), offset_delta: 4 }),
            timestamp: 1_700_000_000_000,
            coordinator_epoch: -1,
            current_txn_first_offset: None,
        };
        let transactional = ProducerEntry {
            producer_id: ProducerId(8),
            last_batch: None,
            coordinator_epoch: 3,
            current_txn_first_offset: Some(Offset(50)),
            ..idempotent
        };
        vec![idempotent, transactional]
    }

    #[test]
    fn snapshot_can_be_decoded_again() {
        let file = encode(&entries());
        assert_eq!(file.len(), 10 + 2 * ENTRY_BYTES);
        assert_eq!(decode(&file), Ok(entries()));
        assert_eq!(decode(&encode(&[])), Ok(vec![]));
    }

    #[test]
    fn snapshot_with_a_changed_or_missing_byte_is_rejected() {
        let file = encode(&entries());
        for at in 0..file.len() {
            let mut changed = file.clone();
            changed[at] ^= 1;
            assert!(decode(&changed).is_err(), "byte {at}");
            assert!(decode(&file[..at]).is_err(), "cut at {at}");
        }
    }
}

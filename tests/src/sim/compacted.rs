//! Committed records of a compacted log, and the rules for their removal.
//!
//! The newest record of each key must stay. Older records, tombstones, markers and aborted records may be removed.
//! Every remaining record must be the one that was committed at its offset.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::batch::{Batch, Limit, Record};
use kr_wire::control::ControlRecord;

/// All records that were committed.
#[derive(Debug, Default)]
pub struct CommittedRecords {
    records: BTreeMap<i64, Known>,
    newest: BTreeMap<Vec<u8>, i64>,
    /// Records of open transactions, by producer.
    open: BTreeMap<i64, Vec<i64>>,
    /// Records below this offset were never observed.
    unseen_below: i64,
}

#[derive(Debug)]
struct Known {
    key: Vec<u8>,
    content: u64,
    is_tombstone: bool,
    is_aborted: bool,
}

impl CommittedRecords {
    /// Marks the records below an offset as not observed.
    pub fn skip_to(&mut self, offset: i64) {
        self.unseen_below = offset;
    }

    /// Adds a newly committed batch.
    ///
    /// # Errors
    /// Fails if the batch cannot be read.
    pub fn learn(&mut self, batch: &Batch<'_>) -> Result<(), String> {
        let (header, producer) = (&batch.header, batch.header.producer_id.map(|id| id.0));
        let payload = batch.payload(Limit::default()).map_err(|e| format!("bad batch: {e}"))?;
        for record in payload.records() {
            let record = record.map_err(|e| format!("bad record: {e}"))?;
            if header.attributes.is_control() {
                let open = producer.and_then(|producer| self.open.remove(&producer)).unwrap_or_default();
                if matches!(ControlRecord::decode(record.key, record.value), Ok(ControlRecord::Abort(_))) {
                    self.abort(&open);
                }
                continue;
            }
            if let Some(producer) = producer.filter(|_| header.attributes.is_transactional()) {
                self.open.entry(producer).or_default().push(record.offset.0);
            }
            let key = record.key.ok_or("a record without a key in a compacted log")?.to_vec();
            self.newest.insert(key.clone(), record.offset.0);
            let known = Known {
                key,
                content: content(&record),
                is_tombstone: record.value.is_none(),
                is_aborted: false,
            };
            self.records.insert(record.offset.0, known);
        }
        Ok(())
    }

    fn abort(&mut self, offsets: &[i64]) {
        for offset in offsets {
            let Some(record) = self.records.get_mut(offset) else { continue };
            record.is_aborted = true;
            let key = record.key.clone();
            let older = self.records.iter().rev().find(|(_, known)| known.key == key && !known.is_aborted);
            match older.map(|(offset, _)| *offset) {
                Some(older) => self.newest.insert(key, older),
                None => self.newest.remove(&key),
            };
        }
    }

    /// Compares a batch with the committed records. Returns the offsets of its records.
    ///
    /// # Errors
    /// Fails if a record is not the one that was committed at its offset.
    pub fn compare(&self, batch: &Batch<'_>) -> Result<Vec<i64>, String> {
        let payload = batch.payload(Limit::default()).map_err(|e| format!("bad batch: {e}"))?;
        let mut offsets = Vec::new();
        for record in payload.records() {
            let record = record.map_err(|e| format!("bad record: {e}"))?;
            let offset = record.offset.0;
            let known = self.records.get(&offset).map(|known| known.content);
            let is_unknown = batch.header.attributes.is_control() || offset < self.unseen_below;
            if known != Some(content(&record)) && !is_unknown {
                return Err(format!("I22: the record at {offset} is not the one that was committed there"));
            }
            offsets.push(offset);
        }
        Ok(offsets)
    }

    /// Checks that the offsets found in a range include all records that must stay.
    ///
    /// # Errors
    /// Fails if the newest record of a key is missing.
    pub fn check_none_missing(&self, found: &BTreeSet<i64>, from: i64, to: i64) -> Result<(), String> {
        let range = from.max(self.unseen_below)..to.max(from).max(self.unseen_below);
        let missing = self.records.range(range).find(|(offset, known)| {
            let is_newest = self.newest.get(&known.key) == Some(offset);
            is_newest && !known.is_tombstone && !known.is_aborted && !found.contains(offset)
        });
        match missing {
            Some((offset, known)) => {
                let key = String::from_utf8_lossy(&known.key);
                Err(format!("I22: the newest record of key {key:?}, at {offset}, is missing"))
            }
            None => Ok(()),
        }
    }

    /// Returns the offset of the newest record of each key that has a value.
    pub fn view(&self) -> BTreeMap<&[u8], i64> {
        let live = self.newest.iter().filter(|(_, offset)| !self.records[*offset].is_tombstone);
        live.map(|(key, offset)| (key.as_slice(), *offset)).collect()
    }
}

/// Returns a hash of everything that a consumer sees of a record.
fn content(record: &Record<'_>) -> u64 {
    let mut hash = record.timestamp_ms.cast_unsigned();
    let mut mix = |bytes: &[u8]| {
        for byte in bytes.iter().chain(&[0xff]) {
            hash = (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
        }
    };
    mix(record.key.unwrap_or_default());
    mix(record.value.unwrap_or(b"tombstone"));
    for (key, value) in record.headers.clone() {
        mix(key);
        mix(value.unwrap_or_default());
    }
    hash
}

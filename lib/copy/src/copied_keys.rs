//! Keys that a copy with `--where` has written to a compacted partition.
//!
//! The last record of a key is its state, so leaving a later record out would keep an outdated value or revive a deleted key.
//! A rejected record of a copied key therefore becomes a tombstone. Keys that never matched do not reach the target.
//!
//! The keys of earlier runs are read from the target, so the rule needs no progress file.

use std::collections::{HashMap, HashSet};

use kr_client::RecordRef;
use kr_records::schemas::RecordField;
use twox_hash::XxHash3_64;

/// Size of a magic byte and a schema id. The id may differ between the sides.
const SCHEMA_ID_BYTES: usize = 5;

/// Fate of a record that does not match the filter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Rejected {
    LeftOut,
    /// It is copied without its value.
    Tombstone,
    /// It is the last record of its key in the target. It has matched earlier, as with a relative time.
    AlreadyCopied,
}

/// Hash of the value of a record, and its timestamp.
type Version = (Option<u64>, Option<i64>);

/// Hashes of the copied keys of one partition. A collision only adds a tombstone for a key that the target does not have.
#[derive(Debug, Default)]
pub(crate) struct CopiedKeys {
    /// Last record of each key in the target.
    in_target: HashMap<u64, Version>,
    /// Target offset before which those records have been read.
    pub target_end: i64,
    /// Keys whose last value in the target is from elsewhere, but matches the filter, as in an earlier part of the source.
    matching_in_target: HashSet<u64>,
    /// Keys that have matched in the current read of the source.
    matched: HashSet<u64>,
}

impl CopiedKeys {
    /// Adds the next record of the target.
    pub fn add_from_target(&mut self, record: &RecordRef<'_>) {
        if let Some(key) = hash(record, RecordField::Key) {
            self.in_target.insert(key, version(record));
        }
    }

    /// Adds the next record of another writer in the target.
    pub fn add_foreign(&mut self, record: &RecordRef<'_>, matches: bool) {
        let Some(key) = hash(record, RecordField::Key) else { return };
        if matches && record.value.is_some() {
            self.matching_in_target.insert(key);
        } else {
            self.matching_in_target.remove(&key);
        }
    }

    /// Forgets the matches of the previous read, which may not have been written.
    pub fn start_read(&mut self) {
        self.matched.clear();
    }

    /// Adds a record of the source that matches the filter.
    pub fn add_match(&mut self, record: &RecordRef<'_>) {
        self.matched.extend(hash(record, RecordField::Key));
    }

    /// Decides about a record of the source that does not match the filter.
    pub fn reject(&self, record: &RecordRef<'_>) -> Rejected {
        let Some(key) = hash(record, RecordField::Key) else { return Rejected::LeftOut };
        match self.in_target.get(&key) {
            Some(last) if *last == version(record) => Rejected::AlreadyCopied,
            Some(_) => Rejected::Tombstone,
            None if self.matched.contains(&key) => Rejected::Tombstone,
            None if record.value.is_none() && self.matching_in_target.contains(&key) => Rejected::Tombstone,
            None => Rejected::LeftOut,
        }
    }
}

fn version(record: &RecordRef<'_>) -> Version {
    (hash(record, RecordField::Value), record.timestamp_ms)
}

/// Returns the hash of a key or value without its schema id.
fn hash(record: &RecordRef<'_>, field: RecordField) -> Option<u64> {
    let bytes = field.of(record)?;
    let has_id = field.frame(record).is_some_and(|frame| !frame.is_in_header());
    let data = if has_id { bytes.get(SCHEMA_ID_BYTES..).unwrap_or(bytes) } else { bytes };
    Some(XxHash3_64::oneshot(data))
}

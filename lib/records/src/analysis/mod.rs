//! Statistics about a sample of records, for `kr topic analyze`. Their memory does not depend on the size of the sample.

mod frequent_keys;
mod key_excerpt;

use std::collections::BTreeMap;

use kr_client::{Chunk, Error, RecordRef};
use kr_schema::SchemaId;
use kr_wire::ids::Offset;

pub use frequent_keys::{EXACT_KEYS_MAX, FrequentKey, FrequentKeys};
pub use key_excerpt::KeyExcerpt;

use crate::distribution::Distribution;
use crate::number::NumberType;
use crate::schemas::{Fields, RecordField};

/// Maximum number of schema ids of keys, and of values. Other binary data looks like a new id again and again.
const SCHEMA_IDS_MAX: usize = 100;

/// Statistics of the records so far. All sizes are in bytes.
#[derive(Debug, Default)]
pub struct Analysis {
    /// Sizes of key, value and headers together, without compression.
    pub record_sizes: Distribution,
    /// Sizes of the keys that are not null.
    pub key_sizes: Distribution,
    /// Sizes of the values that are not null.
    pub value_sizes: Distribution,
    /// Sizes of the names and values of all headers, for the records that have some.
    pub header_sizes: Distribution,
    /// Sizes of the batches, as they are stored.
    pub batch_sizes: Distribution,
    /// Numbers of records in the batches.
    pub batch_records: Distribution,
    /// Batches by the name of their codec.
    pub codecs: BTreeMap<&'static str, CodecUse>,
    /// Numbers of records by schema id.
    schema_ids: Fields<BTreeMap<SchemaId, u64>>,
    /// The same for data that may as well be a binary number.
    doubtful_schema_ids: Fields<BTreeMap<SchemaId, u64>>,
    /// Keys.
    pub keys: FrequentKeys,
}

/// Batches with one codec.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CodecUse {
    /// Number of batches.
    pub batches: u64,
    /// Their size as they are stored.
    pub stored_bytes: u64,
    /// Their size without compression.
    pub plain_bytes: u64,
}

impl Analysis {
    /// Adds the records of a chunk, and their whole batches, except one that reaches the offset `counted_from`.
    pub fn add(&mut self, chunk: &Chunk, counted_from: Offset) -> Result<(), Error> {
        for stored in &chunk.batches {
            let batch = stored.open()?;
            for record in batch.records() {
                self.add_record(&record?);
            }

            if stored.header().is_some_and(|header| header.last_offset() >= counted_from) {
                continue;
            }
            self.batch_sizes.add(stored.size() as u64, 1);
            if let Some(count) = stored.count() {
                self.batch_records.add(count as u64, 1);
            }
            let codec = self.codecs.entry(batch.codec().name()).or_default();
            codec.batches += 1;
            codec.stored_bytes += stored.size() as u64;
            codec.plain_bytes += batch.plain_size() as u64;
        }
        Ok(())
    }

    fn add_record(&mut self, record: &RecordRef<'_>) {
        let length = |bytes: Option<&[u8]>| bytes.map_or(0, |bytes| bytes.len() as u64);
        let header_bytes: u64 =
            record.headers.clone().map(|(name, value)| name.len() as u64 + length(value)).sum();
        self.record_sizes.add(length(record.key) + length(record.value) + header_bytes, 1);

        if header_bytes > 0 {
            self.header_sizes.add(header_bytes, 1);
        }
        if let Some(key) = record.key {
            self.key_sizes.add(key.len() as u64, 1);
            self.keys.add(key, record.partition);
        }
        if let Some(value) = record.value {
            self.value_sizes.add(value.len() as u64, 1);
        }

        for field in RecordField::BOTH {
            self.add_schema_id(record, field);
        }
    }

    fn add_schema_id(&mut self, record: &RecordRef<'_>, field: RecordField) {
        let Some(frame) = field.frame(record) else { return };
        let may_be_number = !frame.is_in_header() && field.of(record).and_then(NumberType::guess).is_some();

        let ids =
            if may_be_number { &mut self.doubtful_schema_ids[field] } else { &mut self.schema_ids[field] };
        if ids.len() < SCHEMA_IDS_MAX || ids.contains_key(&frame.id) {
            *ids.entry(frame.id).or_default() += 1;
        }
    }

    /// Returns the schema ids with their numbers of records, except ids that occur only in what may be binary numbers.
    pub fn schema_ids(&self, field: RecordField) -> impl Iterator<Item = (SchemaId, u64)> {
        let doubtful = &self.doubtful_schema_ids[field];
        self.schema_ids[field]
            .iter()
            .map(move |(id, records)| (*id, records + doubtful.get(id).unwrap_or(&0)))
    }

    /// Returns the number of records.
    pub fn records(&self) -> u64 {
        self.record_sizes.count()
    }
}

/// Divides a sample among partitions with these numbers of offsets, in proportion, so that it represents the whole topic.
pub fn sample_sizes(offsets: &[u64], limit: u64) -> Vec<u64> {
    let total: u128 = offsets.iter().map(|count| u128::from(*count)).sum();
    if total <= u128::from(limit) {
        return offsets.to_vec();
    }

    // Rounding the running sum makes the sizes add up to the limit.
    let mut offsets_so_far = 0;
    let mut sampled_so_far = 0;
    let size = |count: &u64| {
        offsets_so_far += u128::from(*count);
        let sampled = u64::try_from(offsets_so_far * u128::from(limit) / total).unwrap_or(limit);
        sampled - std::mem::replace(&mut sampled_so_far, sampled)
    };
    offsets.iter().map(size).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sample_is_divided_in_proportion() {
        assert_eq!(sample_sizes(&[900, 0, 100], 10), [9, 0, 1]);
        assert_eq!(sample_sizes(&[5, 5, 5], 10), [3, 3, 4]);
        assert_eq!(sample_sizes(&[3, 4], 10), [3, 4]);
    }
}

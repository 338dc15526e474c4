//! Finds records that seem to have schemas although one side has no registry.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::RecordRef;
use kr_client::admin::TopicPartition;
use kr_client::consume::OpenBatch;
use kr_records::schemas::RecordField;
use kr_schema::SchemaId;

use super::{SourceSchemas, may_be_number};
use crate::batch::SourceBatch;

/// Highest id that counts. Registries number their schemas from 1 or 100,001.
const LIKELY_ID_MAX: i32 = 10_000_000;

/// Examined batches of a topic.
#[derive(Debug, Default)]
pub(crate) struct Sample {
    /// Id in the first batch whose records all have a likely one.
    pub first_id: Option<SchemaId>,
    batches: u64,
    /// Number of such batches, without those that may have 64-bit numbers instead.
    with_ids: u64,
}

impl Sample {
    /// Returns true if most batches have ids. Other binary data has a likely id only now and then.
    pub fn is_conclusive(&self) -> bool {
        self.with_ids * 2 > self.batches
    }

    fn add(&mut self, batch: &OpenBatch<'_>) {
        let mut has_ids = false;
        for field in RecordField::BOTH {
            let records = || batch.records().flatten().filter(|record| field.of(record).is_some());
            let Some(first) = records().next().and_then(|record| likely_id(&record, field)) else { continue };
            if records().all(|record| likely_id(&record, field).is_some()) {
                self.first_id.get_or_insert(first);
                has_ids |= !records().all(|record| may_be_number(&record, field));
            }
        }
        self.batches += 1;
        self.with_ids += u64::from(has_ids);
    }
}

/// Result of the search so far.
#[derive(Debug, Default)]
pub(crate) struct StrayIds {
    pub topics: BTreeMap<Arc<str>, Sample>,
    /// Present if the source has schemas, and the target lacks the registry.
    pub source_schemas: Option<SourceSchemas>,
    /// Number of batches so far.
    batches: BTreeMap<TopicPartition, u64>,
}

impl StrayIds {
    pub fn for_target(source_schemas: SourceSchemas) -> Self {
        Self { source_schemas: Some(source_schemas), ..Self::default() }
    }

    /// Examines all batches, or else only a few of each partition, so that a copy need not decompress the others.
    pub fn examine(&mut self, partition: &TopicPartition, batches: &[SourceBatch], examines_all: bool) {
        let count = self.batches.entry(partition.clone()).or_default();
        let sample = self.topics.entry(Arc::clone(&partition.topic)).or_default();
        for batch in batches {
            *count += 1;
            if (examines_all || count.is_power_of_two())
                && let Ok(open) = batch.stored.open()
            {
                sample.add(&open);
            }
        }
    }
}

/// Returns the id of a field if it is in a header, or if a registry is likely to give it out.
fn likely_id(record: &RecordRef<'_>, field: RecordField) -> Option<SchemaId> {
    // A time in milliseconds of this century starts like these ids, except for the first ones of hosted registries.
    let is_time = |id| {
        may_be_number(record, field) && (50_000..150_000).contains(&id) && !(100_001..101_000).contains(&id)
    };
    let frame = field.frame(record)?;
    let is_likely = matches!(frame.id, SchemaId::Number(id @ 1..=LIKELY_ID_MAX) if !is_time(id));
    (frame.is_in_header() || is_likely).then_some(frame.id)
}

#[cfg(test)]
mod tests {
    use kr_client::StoredBatch;
    use kr_wire::batch::BatchBuilder;
    use kr_wire::ids::Offset;

    use super::*;
    use crate::contents::partition_of;

    /// Examines one batch for each value. Returns true if an id was found, and true if that is conclusive.
    fn examine(values: &[&[u8]]) -> (bool, bool) {
        let partition = partition_of("t", 0);
        let mut search = StrayIds::default();
        for value in values {
            let mut builder = BatchBuilder::new(Offset::ZERO);
            builder.push_stored(0, None, Some(value), &[]);
            let stored = StoredBatch::of(partition.clone(), builder.build());
            search.examine(&partition, &[SourceBatch { stored, runs: None }], true);
        }
        (search.topics["t"].first_id.is_some(), search.topics["t"].is_conclusive())
    }

    #[test]
    fn ids_are_conclusive_only_in_most_batches_and_outside_of_numbers() {
        let avro = b"\0\0\0\0\x01\x02";
        assert_eq!(examine(&[avro, avro, b"text"]), (true, true));
        assert_eq!(examine(&[avro, b"\x01binary", b"\x02binary"]), (true, false));
        assert_eq!(examine(&[&20_000_000_i64.to_be_bytes()]), (true, false));
        assert_eq!(examine(&[&1_790_000_000_000_i64.to_be_bytes()]), (false, false));
    }
}

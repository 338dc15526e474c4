//! Finds records that seem to have schemas although one side has no registry.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::RecordRef;
use kr_client::admin::TopicPartition;
use kr_records::schemas::RecordField;
use kr_schema::SchemaId;

use crate::batch::SourceBatch;

/// Highest id that counts. Registries number their schemas from 1 or 100,001.
const LIKELY_ID_MAX: i32 = 10_000_000;

/// Result of the search so far.
#[derive(Debug, Default)]
pub(crate) struct StrayIds {
    /// Topics with such records.
    pub topics: BTreeSet<Arc<str>>,
    /// True if the source has schemas, and the target lacks the registry.
    pub is_for_target: bool,
    /// Number of batches so far.
    batches: BTreeMap<TopicPartition, u64>,
}

impl StrayIds {
    pub fn for_target() -> Self {
        Self { is_for_target: true, ..Self::default() }
    }

    /// Examines all batches, or else only a few of each partition, so that a copy need not decompress the others.
    pub fn examine(&mut self, partition: &TopicPartition, batches: &[SourceBatch], examines_all: bool) {
        let count = self.batches.entry(partition.clone()).or_default();
        for batch in batches {
            *count += 1;
            if (examines_all || count.is_power_of_two())
                && !self.topics.contains(&partition.topic)
                && let Ok(open) = batch.stored.open()
            {
                // Other binary data has a likely id only now and then.
                let has_ids = |field: RecordField| {
                    let mut records =
                        open.records().flatten().filter(|record| field.of(record).is_some()).peekable();
                    records.peek().is_some() && records.all(|record| has_likely_id(&record, field))
                };
                self.topics
                    .extend(RecordField::BOTH.into_iter().any(has_ids).then(|| Arc::clone(&partition.topic)));
            }
        }
    }
}

/// Returns true if a field has an id in a header, or starts with one that a registry is likely to give out.
fn has_likely_id(record: &RecordRef<'_>, field: RecordField) -> bool {
    // A time in milliseconds of this century starts like these ids, except for the first ones of hosted registries.
    let is_number = |id| {
        field.of(record).is_some_and(|data| data.len() == 8)
            && (50_000..150_000).contains(&id)
            && !(100_001..101_000).contains(&id)
    };
    field.frame(record).is_some_and(|frame| {
        frame.is_in_header() || matches!(frame.id, SchemaId::Number(id @ 1..=LIKELY_ID_MAX) if !is_number(id))
    })
}

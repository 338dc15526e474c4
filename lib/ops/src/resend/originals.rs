//! Reads the records that incomplete dead letters refer to. That of a share group never has the headers of its
//! original, and has the key and the value only with `errors.deadletterqueue.copy.record.enable`.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_client::{Client, ConsumedRecord, Consumer, ConsumerOptions, Error, ReadPlan, StartAt, StopBefore};
use kr_wire::ids::Offset;

use crate::report::Failure;

/// Originals within this number of offsets are read together.
const WINDOW: i64 = 1_000;

/// Name of the failure for a missing record.
pub const NOT_FOUND: &str = "RECORD_NOT_FOUND";

/// Records that were looked up.
#[derive(Default)]
pub struct Originals {
    found: BTreeMap<(TopicPartition, Offset), ConsumedRecord>,
    errors: BTreeMap<TopicPartition, Error>,
}

impl Originals {
    /// Reads the committed records at these offsets.
    pub async fn read(client: &Client, wanted: BTreeMap<TopicPartition, BTreeSet<Offset>>) -> Self {
        let mut originals = Self::default();
        for (partition, offsets) in wanted {
            if let Err(error) = originals.read_partition(client, &partition, offsets).await {
                originals.errors.insert(partition, error);
            }
        }
        originals
    }

    async fn read_partition(
        &mut self,
        client: &Client,
        partition: &TopicPartition,
        mut left: BTreeSet<Offset>,
    ) -> Result<(), Error> {
        while let Some(&first) = left.first() {
            let last =
                left.range(..=Offset(first.0.saturating_add(WINDOW))).next_back().map_or(first, |last| *last);
            let mut consumer = Consumer::new(client, ConsumerOptions::default());
            consumer.add(vec![ReadPlan {
                topic_partition: partition.clone(),
                start: StartAt::Offset(first),
                to_the_end: true,
                stop: Some(StopBefore::Offset(Offset(last.0.saturating_add(1)))),
            }]);
            while let Some(chunk) = consumer.next().await? {
                let records = chunk.to_records()?.into_iter().filter(|record| left.contains(&record.offset));
                self.found.extend(records.map(|record| ((partition.clone(), record.offset), record)));
            }
            left.retain(|offset| *offset > last);
        }
        Ok(())
    }

    /// Returns a record, or the reason why it is missing.
    pub fn at(&self, partition: &TopicPartition, offset: Offset) -> Result<&ConsumedRecord, Box<Failure>> {
        let topic = &*partition.topic;
        self.found.get(&(partition.clone(), offset)).ok_or_else(|| {
            Box::new(match self.errors.get(partition) {
                Some(error) => Failure::of(topic, error),
                None => Failure::new(
                    NOT_FOUND,
                    topic,
                    format!("{partition} has no committed record at offset {offset}"),
                ),
            })
        })
    }
}

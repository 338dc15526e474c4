//! Output of the idempotent and transactional producers of partitions.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::{ActiveProducer, TopicPartition};
use kr_ops::report::{Failure, successes};
use kr_wire::ids::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use crate::output::schemas::published;
use crate::output::{Cell, Item, Page, Table, TextStyle};

/// A producer of a partition; also printed by `kr topic describe`.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ProducerRow {
    pub topic: String,
    partition: i32,
    producer_id: i64,
    producer_epoch: i32,
    /// Sequence of its last record.
    last_sequence: Option<i32>,
    /// Time of the last write, milliseconds since 1970.
    last_timestamp_ms: Option<i64>,
    /// Epoch of the coordinator that ended its last transaction here.
    coordinator_epoch: Option<i32>,
    /// First offset of the open transaction; null if there is none.
    transaction_start_offset: Option<i64>,
}

impl ProducerRow {
    fn of(topic_partition: &TopicPartition, producer: &ActiveProducer) -> Self {
        Self {
            topic: topic_partition.topic.to_string(),
            partition: topic_partition.partition.0,
            producer_id: producer.id,
            producer_epoch: producer.epoch,
            last_sequence: producer.last_sequence,
            last_timestamp_ms: producer.last_timestamp_ms,
            coordinator_epoch: producer.coordinator_epoch,
            transaction_start_offset: producer.transaction_start.map(|offset| offset.0),
        }
    }
}

impl Item for ProducerRow {
    const KIND: &'static str = "kr.topic.producers/v1";

    fn write(items: &[Self], page: &mut Page) {
        page.table_or(&table(items), "no idempotent or transactional producers");
    }

    fn name(&self) -> String {
        self.producer_id.to_string()
    }
}

published!(ProducerRow, "topic producers");

/// Returns a table of producers with a single header for any number of partitions.
pub fn table<'a>(rows: impl IntoIterator<Item = &'a ProducerRow>) -> Table {
    Table::of_items(
        rows,
        &[
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("PARTITION", |row| Cell::number(row.partition)),
            ("PRODUCER ID", |row| Cell::number(row.producer_id)),
            ("EPOCH|PRODUCER EPOCH", |row| Cell::number(row.producer_epoch)),
            ("SEQUENCE|LAST SEQUENCE", |row| Cell::maybe(row.last_sequence)),
            ("LAST WRITE", |row| Cell::time(row.last_timestamp_ms)),
            ("COORDINATOR EPOCH", |row| Cell::maybe(row.coordinator_epoch)),
            ("OPEN SINCE OFFSET|TRANSACTION START OFFSET", |row| {
                Cell::maybe(row.transaction_start_offset).styled(TextStyle::Warning)
            }),
        ],
    )
}

/// Returns the producers of partitions. Failures are added to the list.
pub async fn rows(
    client: &Client,
    partitions: &BTreeSet<TopicPartition>,
    broker: Option<NodeId>,
    failures: &mut Vec<Failure>,
) -> Vec<ProducerRow> {
    let mut rows = Vec::new();
    for (partition, producers) in successes(client.describe_producers(partitions, broker).await, failures) {
        rows.extend(producers.iter().map(|producer| ProducerRow::of(&partition, producer)));
    }
    rows
}

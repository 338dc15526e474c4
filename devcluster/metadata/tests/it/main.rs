//! Tests with requests and metadata logs that were recorded from Apache Kafka.

mod deltas;
mod exchanges;
mod recorded;

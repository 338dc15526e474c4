//! Tests with requests and metadata logs that were recorded from Apache Kafka.

mod exchanges;
mod recorded;

//! Formats of stored data: record batches, Kafka's internal records, and two small files.
//!
//! Batches, compression and control records are used for all data. The other modules define the records of the metadata
//! log and of the coordinators' topics. This module only encodes and decodes them; other crates interpret them.

pub mod batch;
mod batch_builder;
mod batch_header;
pub mod compression;
pub mod control;
mod coordinator;
pub mod display_value;
pub mod group_records;
mod legacy;
pub mod metadata_records;
pub mod producer_snapshot;
pub mod quorum_state;
mod record;
mod retained;
pub(crate) mod schema;
mod share_group_records;
pub mod share_records;
mod streams_group_records;
pub mod txn_records;

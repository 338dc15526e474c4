//! Requests and responses of the Produce API, versions 3 to 13.
//!
//! Not generated like other messages, because Produce is performance-critical: record batches remain slices of the
//! received frame. Their content is not checked here.

mod request;
mod response;

pub use request::{ProducePartition, ProduceRequest, ProduceTopic};
pub use response::{ProducePartitionResponse, ProduceResponse, ProduceTopicResponse, RecordError};

const KEY: i16 = 0;

/// First version that identifies topics by id (KIP-516).
const FIRST_BY_ID: i16 = 13;

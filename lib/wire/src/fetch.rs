//! Requests and responses of the Fetch API, versions 4 to 18, for consumers, followers and the metadata quorum.
//!
//! Not generated like other messages, because Fetch is performance-critical: record batches are not copied. A response
//! refers to the batches in the log, and a received batch is a slice of its frame.

mod request;
mod response;

pub use request::{FetchPartition, FetchReplica, FetchRequest, FetchTopic, ForgottenTopic, IsolationLevel};
pub use response::{
    AbortedTransaction, EpochEndOffset, FetchPartitionResponse, FetchResponse, FetchTopicResponse, SnapshotId,
};

const KEY: i16 = 1;

/// First version that identifies topics by id (KIP-516).
const FIRST_BY_ID: i16 = 13;

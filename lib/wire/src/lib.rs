//! Encoding and decoding of Kafka's protocol and storage formats: frames, headers, messages, record batches and
//! internal records.
//!
//! This crate is pure: it uses no I/O, no clock and no threads. It validates the lengths in received data before it
//! allocates memory for them.

pub mod api;
pub mod error_code;
pub mod fetch;
pub mod frame;
pub mod header;
pub mod ids;
pub mod items;
pub mod leader_hint;
pub mod message;
pub mod messages;
pub mod primitives;
pub mod produce;
pub mod records;
pub mod text;
pub mod time;
pub mod topic_ref;

pub use records::{
    batch, compression, control, display_value, group_records, metadata_records, producer_snapshot,
    quorum_state, share_records, txn_records,
};

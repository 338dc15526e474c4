//! Share coordinator as a replicated state machine (KIP-932). A shard manages the delivery state in one
//! `__share_group_state` partition. Kafka: `ShareCoordinatorShard`.
//!
//! For each share partition (group, topic, partition) it keeps the start offset and the delivery state of the offsets
//! after it. A snapshot record holds the whole state, and an update record holds later changes. A change takes effect
//! after it is replicated; requests for the same share partition wait for it. The broker splits requests
//! by share partition.

mod batches;
mod config;
mod load;
mod maintenance;
mod partition_state;
mod request;
mod rules;
mod shard;

#[cfg(test)]
mod tests;

pub use config::ShareStateConfig;
pub use request::{
    ShareState, ShareStateAction, ShareStateRequest, ShareStateResponse, ShareStateResult, ShareStateSummary,
};
pub use shard::{ShareStateOutput, ShareStateShard};

//! Group, transaction and share coordinators as replicated state machines.
//!
//! This crate has no clock, sockets, files or log. A [`GroupShard`] manages the groups of one `__consumer_offsets`
//! partition: it takes requests and the time, and emits responses and records. Its driver appends the records, reports
//! when they are replicated, and replays them after a change of the leader.
//!
//! Classic groups (JoinGroup, SyncGroup), consumer groups (KIP-848), share groups (KIP-932) and streams groups
//! (KIP-1071) are implemented. The broker authorizes requests, checks that topics exist, and splits requests that
//! concern several partitions.

mod appends;
mod changes;
mod cluster_metadata;
mod config;
mod consumer;
mod effects;
mod group;
mod inspect;
mod load;
mod modern;
mod mutants;
mod offsets;
mod partition;
mod request;
mod routing;
mod settle;
mod shard;
mod share;
mod share_partition;
mod share_state;
mod streams;
mod timers;
mod txn;

#[cfg(test)]
mod tests;

pub use appends::AppendId;
pub use cluster_metadata::{ClusterMetadata, GroupOverrides, GroupSettings, TopicMetadata};
pub use config::{
    ConsumerConfig, GroupConfig, GroupTimeOverrides, GroupTimes, MigrationPolicy, ShareGroupConfig,
};
pub use consumer::Assignor;
#[cfg(any(test, feature = "mutants"))]
pub use mutants::Mutants;
pub use offsets::{join_offset_fetch, split_offset_fetch};
pub use partition::partition_for;
pub use request::{Caller, GroupRequest, GroupResponse};
pub use shard::{GroupShard, Output, Replayed, Token, TopicPartitions};
pub use share::{ShareCallId, SharePartitionsOfTopic, ShareStateResults};
pub use share_partition::{
    AcknowledgeError, AcknowledgeType, Acknowledgement, AcquireMode, AcquireRequest, AcquiredRecords,
    DeadLetterCause, DeadLetters, FetchedBatch, ShareConfig, SharePartition, StateWrite, UpdateId,
    check_acknowledgements,
};
pub use share_state::{
    ShareState, ShareStateAction, ShareStateConfig, ShareStateOutput, ShareStateRequest, ShareStateResponse,
    ShareStateResult, ShareStateShard, ShareStateSummary,
};
pub use streams::{MISSING_INTERNAL_TOPICS, StreamsConfig, StreamsOverrides, topics_of};
#[cfg(any(test, feature = "mutants"))]
pub use txn::TxnMutants;
pub use txn::{
    AddPartitions, EndTransaction, Ending, InitProducer, Markers, Producer, TopicPartition, TxnConfig,
    TxnOutput, TxnRequest, TxnResponse, TxnShard,
};

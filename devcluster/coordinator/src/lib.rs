//! Group, transaction and share coordinators as replicated state machines.
//!
//! This crate has no clock, sockets, files or log. A [`GroupShard`] manages the groups of one `__consumer_offsets`
//! partition: it takes requests and the time, and emits responses and records. Its driver appends the records, reports
//! when they are replicated, and replays them after a change of the leader.
//!
//! Classic groups (JoinGroup, SyncGroup), consumer groups (KIP-848), share groups (KIP-932) and streams groups
//! (KIP-1071) are implemented. The broker checks that topics exist, and splits requests that
//! concern several partitions.

mod group;
mod mutants;
mod shard;
mod share;
mod timers;
mod txn;

pub use group::cluster_metadata::ClusterMetadata;
pub use group::config::{
    Assignor, ConsumerConfig, GroupConfig, GroupTimes, MigrationPolicy, ShareGroupConfig, StreamsConfig,
};
pub use group::effects::Output;
pub use group::offsets::{join_offset_fetch, split_offset_fetch};
pub use group::request::{Caller, GroupRequest, GroupResponse, HiddenTopics, SharePartitionsOfTopic};
pub use group::shard::forced_rebalance::{ForcedRebalance, GroupAction};
pub use group::shard::{GroupShard, TopicPartitions};
pub use group::share::{ShareCallId, ShareStateResults};
pub use group::streams::{MISSING_INTERNAL_TOPICS, topics_of};
pub use kr_kafka::coordinator::partition_for;
#[cfg(any(test, feature = "mutants"))]
pub use mutants::Mutants;
pub use shard::AppendId;
pub use shard::{Replayed, Token};
pub use share::partition::{
    AcknowledgeError, AcknowledgeType, Acknowledgement, AcquireMode, AcquireRequest, AcquiredRecords,
    DeadLetterCause, DeadLetters, FetchedBatch, ShareConfig, SharePartition, StateWrite, UpdateId,
    check_acknowledgements,
};
pub use share::state::{
    ShareState, ShareStateAction, ShareStateConfig, ShareStateOutput, ShareStateRequest, ShareStateResponse,
    ShareStateResult, ShareStateShard, ShareStateSummary,
};
#[cfg(any(test, feature = "mutants"))]
pub use txn::TxnMutants;
pub use txn::{
    AddPartitions, EndTransaction, Ending, InitProducer, Markers, Producer, TopicPartition, TxnConfig,
    TxnOutput, TxnRequest, TxnResponse, TxnShard,
};

//! Health of partitions, groups and the metadata quorum, and the causes of problems. All commands and the screen use
//! this module, so that they report the same results in the same words. Only [`survey`], [`readiness`] and the
//! `observe` module of [`group`] do I/O.
//!
//! - [`partition`]: under-replicated, below min ISR, offline
//! - [`finding`]: causes of missing leaders and of replicas that are not in sync
//! - [`quorum`]: healthy voters, and the number of further failures that the quorum tolerates
//! - [`group`]: groups that are stuck, slow or rebalancing, and the members that cause it
//! - [`transaction`]: transactions that hang
//! - [`stop`]: partitions and the quorum after nodes have been stopped
//! - [`survey`]: requests that find stuck rebalances and hanging transactions
//! - [`readiness`]: requests that confirm a full ISR and a full quorum

mod finding;
mod group;
mod partition;
mod quorum;
mod readiness;
mod stop;
mod survey;
mod transaction;

pub use finding::{BrokerState, Candidates, Cause, Confidence, Finding, ReplicaFacts, diagnose};
pub use group::{
    GroupEvidence, GroupFinding, GroupHistory, GroupObservation, GroupPositions, GroupTimes, GroupVerdict,
    LagSample, NextRecord, Pace, PartitionOwner, PartitionTimes, RecordLookup, Since, StuckRebalance,
    is_rebalancing, needs_third_observation,
};
pub use partition::{AddedReplicas, MinIsr, Replication};
pub use quorum::{FaultTolerance, ReplicaProgress, ReplicaState, SILENT_AFTER};
pub use stop::StopEffect;
pub use survey::Survey;
pub use transaction::BlockingTransaction;

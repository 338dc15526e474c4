//! Diagnosis of a Kafka cluster. All commands and the screen use it, so that they name the same causes in the same words.
//!
//! ```text
//!  read once, poll or replay ──► Facts ──┬── diagnose ──► causes, for people
//!                                        └── checks ────► numbered findings, for scripts
//! ```
//!
//! [`partition`], `group`, `quorum` and `transaction` judge single objects. The crate does no I/O: `kr-collect` reads the facts.

mod cause;
pub mod checks;
mod diagnose;
mod facts;
mod group;
pub mod nodes;
pub mod partition;
mod quorum;
mod stop;
mod transaction;

pub use cause::{Cause, CauseKind, Effects, Scope, Subject};
pub use diagnose::diagnose;
pub use facts::{Data, Facts, History};
pub use group::{
    COMMITTED_WITHIN_MS, GroupEvidence, GroupFinding, GroupHistory, GroupObservation, GroupProblem,
    GroupSummary, GroupTimes, GroupVerdict, LagSample, MARKERS_MAX, NextRecord, Pace, PartitionOwner,
    PartitionTimes, Since, StuckRebalance, TopicLag, is_rebalancing, needs_third_observation,
    rarely_committed_within_ms, stays_blocked,
};
pub use kr_kafka::finding::Severity;
pub use partition::{
    AddedReplicas, BrokerState, Confidence, MinIsr, PartitionFinding, Reason, ReplicaFacts, Replication,
};
pub use quorum::{FaultTolerance, ReplicaProgress, ReplicaState, SILENT_AFTER};
pub use stop::StopEffect;
pub use transaction::BlockingTransaction;

//! Diagnosis of a Kafka cluster. All commands and the screen use it, so that they name the same causes in the same words.
//!
//! ```text
//!  read once, poll or replay ──► Facts ──┬── diagnose ──► causes, for people
//!                                        └── checks ────► numbered findings, for scripts
//! ```
//!
//! `problems` has one file for each kind of cause. [`partition`], `group`, `quorum` and `transaction` judge single objects.
//! The crate does no I/O: `kr-collect` reads the facts.

mod broker;
mod cause;
mod check_id;
pub mod checks;
mod data;
mod diagnose;
mod expectations;
mod fact;
mod facts;
mod group;
mod history;
pub mod json_only;
mod kind;
mod lag_episodes;
mod links;
pub mod nodes;
pub mod partition;
mod problems;
mod quorum;
mod remedy;
mod response_times;
mod stop;
mod symptoms;
mod target;
mod throttle_history;
mod throttle_needs;
mod throttle_shortfall;
mod topic_writes;
mod transaction;
mod verdict;

pub use broker::{BrokerEvidence, is_leader_lost};
pub use cause::{Cause, Effects, Scope, Subject};
pub use check_id::CheckId;
pub use data::{Data, Excused, describe_missing_rights};
pub use diagnose::{causes_of, diagnose};
pub use expectations::{ContextCommand, Expectations};
pub use fact::{Fact, Missing};
pub use facts::{ConnectFacts, Facts, TOPIC_KEYS};
pub use group::unread::describe_unread;
pub use group::{
    COMMITTED_WITHIN_MS, FindingId, GroupChange, GroupEvidence, GroupFinding, GroupHistory, GroupObservation,
    GroupPast, GroupProblem, GroupSummary, GroupTimes, GroupVerdict, LEFT_BEHIND_AFTER_MS, LagSample,
    LastActivity, Limit, MARKERS_MAX, NAMED_AFTER_MS, NextRecord, OffsetSums, Pace, PartitionOwner,
    PartitionTimes, Quotas, Since, StuckRebalance, TopicLag, is_rebalancing, needs_third_observation,
    rarely_committed_within_ms, stays_blocked,
};
pub use history::{BrokerEvent, BrokerStep, Handover, History, PastEvent, RepeatedLag, shows_recent_failure};
pub use kind::{CauseKind, Family};
pub use kr_kafka::finding::Severity;
pub use lag_episodes::{IsrUpdate, LagEpisodes};
pub use partition::{
    BrokerState, Confidence, Health, MinIsr, PartitionFinding, Reason, ReplicaFacts, Replication,
};
pub use quorum::{FaultTolerance, ReplicaProgress, ReplicaState, SILENT_AFTER, VoterEvidence};
pub use remedy::{Proposal, Remedy};
pub use response_times::{ResponseTimes, SlowBroker};
pub use stop::StopEffect;
pub use target::Target;
pub use throttle_history::{ReplicaBytes, ThrottleHistory};
pub use throttle_needs::{ALL_REPLICAS, StandingThrottles, ThrottleKey, ThrottleNeeds};
pub use throttle_shortfall::ThrottleShortfall;
pub use topic_writes::{ConfigChange, ConfigChanges, WritesBeforeChange};
pub use transaction::BlockingTransaction;
pub use verdict::{Checked, OtherProblem, Outcome, Verdict};

//! Kafka node with broker and controller as a deterministic state machine.
//!
//! A driver passes [`Event`]s with the current time, performs the [`Output`]s in order, and sends a tick at
//! [`Node::next_deadline`]. The driver is either the tokio runtime of `kr-server` or the simulator. The node has no
//! clock, sockets or threads. It accesses the disk synchronously through [`kr_log::Disk`], except for flushes, which
//! are outputs.
//!
//! # Invariants
//!
//! - Message lengths are validated before memory is allocated, and each message has a memory budget.
//! - A node uses the latest voter set in its log, committed or not.
//! - The fetch offset of a voter covers only flushed records.
//! - The high watermark of the quorum advances only after a record of the leader's current epoch is committed.
//! - A leader changes the voters only after the previous change and a record of its own epoch are committed.
//! - The controller responds only after the records of the change are committed.
//! - The high watermark of a partition waits for the ISR and for replicas that are joining it. It does not advance
//!   while the ISR is smaller than `min.insync.replicas`.
//! - A follower truncates its log where the epochs diverge, not at its high watermark.
//! - Zero-copy transfers serve only consumers, because records above the high watermark can be truncated during a
//!   transfer.
//! - A broker serves clients only after it has applied the metadata that unfences its current registration.
//! - A broker opens and removes no log before it has applied its own registration. Earlier metadata may lack the newest
//!   topics.
//! - A log's checkpoint entries are removed before its directory is renamed or deleted. A new log with the same name
//!   accepts writes only after both steps.
//! - The topic id, not the name, decides whether a stored log belongs to a topic.
//! - `DeleteRecords` is acknowledged only after the new log start offset is checkpointed. A replica that missed the
//!   request saves that offset before it rejoins the ISR.
//! - Every change to a partition's log, role or ISR must call `Replicas::touch`, or waiting requests and periodic tasks
//!   will miss it.
//! - A group coordinator returns offsets only after the high watermark of its partition has reached the start of its
//!   epoch.
//! - A transactional id has at most one pending change. It starts a transaction only after all markers of the previous
//!   one are written.
//! - By default, a partition accepts a transaction's first record only after the coordinator confirms that the
//!   transaction includes the partition. A transaction marker written meanwhile invalidates the confirmation.
//! - A broker has at most one pending request for ISR changes.

mod access;
mod api;
mod broker;
mod config;
mod controller;
mod env;
mod event;
mod fault_rules;
mod inspect;
mod log_dirs;
mod log_limit;
#[cfg(feature = "mutants")]
mod mutants;
mod network;
mod node;
mod observation;
mod output;
mod partition_key;
mod peers;
mod quorum;
mod quota;
mod request;
mod seed;
mod selection;
mod start;
mod status;
mod view;

pub use kr_coordinator::{ForcedRebalance, GroupAction};
pub use kr_metadata::bootstrap::{check_feature_levels, parse_feature_level};
pub use kr_metadata::snapshot::SnapshotError;

pub use api::rule_checks::injectable_errors;
pub use api::table::served;
pub use config::listeners::{ListenerConfig, Listeners, SocketRules};
pub use config::login::{ListenerError, TlsSettings};
pub use config::node_secret::{NODE_LOGIN_PREFIX, NodeSecret};
pub use config::patience::FAILURE_TIMEOUTS;
pub use config::window::Window;
pub use config::{
    BadProperty, NodeConfig, Profile, QuorumMode, Roles, Settings, SettingsError, StoreCheck, Voter,
    check_property,
};
pub use event::{CleaningToken, ConnId, Event, FlushToken, LinkDownReason, LinkId, Listener};
pub use fault_rules::{
    Chance, ErrorName, FaultAction, FaultRule, FaultRules, RuleError, RuleState, RuleStatus,
};
pub use inspect::{CoordinatorView, Inspection, ReplicaView};
#[cfg(feature = "mutants")]
pub use mutants::Mutants;
pub use network::login::scram_records;
pub use node::Node;
pub use observation::{FaultHit, Observation, ObservedDetail, RequestCounts, RequestOutcome, ServedRequest};
pub use output::{Level, Output};
pub use seed::Seed;
pub use selection::{Api, RegistryRequest, RequestInfo, Selector, SelectorError, Source, Subject};
pub use start::{StartError, format};
pub use status::{BrokerStatus, ControllerStatus, Deadlines, NodeStatus, QuorumStatus};

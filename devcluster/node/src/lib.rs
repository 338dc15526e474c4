//! Kafka node with broker and controller as a deterministic state machine.
//!
//! A driver passes [`Event`]s with the current time, performs the [`Output`]s in order, and sends a tick at
//! [`Node::next_deadline`]. The driver is either the tokio runtime of `kr-server` or the simulator. The node has no
//! clock, sockets or threads. It accesses the disk synchronously through [`kr_log::Disk`], except for flushes, which
//! are outputs.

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
pub use status::{BrokerStatus, ControllerStatus, NodeStatus, QuorumStatus};

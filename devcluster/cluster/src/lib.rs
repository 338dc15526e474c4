//! Supervisor of a local cluster, for `kr dev` and for tests.
//!
//! [`up`] reads the existing state, plans the cluster, reserves ports and starts one thread per node. The resulting
//! [`Cluster`] returns its status and injects faults or ends them; other processes use it through [`Remote`]. A cluster
//! keeps its identity, ports and data under its name. It listens only on this machine unless [`Spec::listen`] is set.
//! The behaviour of the nodes is defined in `kr_node`.

mod adoption;
mod chaos;
mod cluster;
mod cluster_dir;
mod control;
mod detach;
mod dispatcher;
mod error;
mod fault_rules;
mod faults;
mod freeze;
mod handover;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod heap;
mod holder;
mod host;
mod leftovers;
mod links;
mod listen;
mod logs;
mod lookup;
mod membership;
mod node_ids;
mod open_files;
mod plan;
mod plan_error;
mod ports;
mod properties;
mod readiness;
mod registry;
mod reservation;
mod reshape;
mod running;
mod secure;
mod secure_mode;
mod secure_properties;
mod spec;
mod state_file;
mod status;
mod targets;
mod trace_stream;
mod traffic;
mod traffic_requests;
mod up;

pub use kr_node::{
    Api, Chance, ErrorName, FaultAction, FaultRule, Profile, RequestOutcome, RuleError, RuleState,
    RuleStatus, Selector, SelectorError, Source, injectable_errors, parse_feature_level,
};
pub use kr_traffic::{ClientFinding, ClientList, ClientReport, FindingKind, RequestError, TraceLine};

pub use crate::adoption::{AdoptedNode, AdoptedNodes, Adoption};
pub use crate::chaos::run::{Chaos, ChaosEvent, ChaosSummary};
pub use crate::chaos::schedule::{ChaosKind, Schedule, Step};
pub use crate::cluster::{Cluster, End};
pub use crate::cluster_dir::{ClusterDir, PROCESS_LOG};
pub use crate::control::{Remote, RemoteError, Reply, Request};
pub use crate::detach::{leave_session, release_stdout};
pub use crate::dispatcher::Notice;
pub use crate::error::UpError;
pub use crate::fault_rules::{awaited_hits, is_served};
pub use crate::faults::fault::{DiskFault, Fault, FaultError, RebalancedGroup};
pub use crate::freeze::FrozenCluster;
pub use crate::handover::{copy_security, hand_over};
pub use crate::leftovers::{RUN_PREFIX, RUN_VARIABLE, remove_leftovers};
pub use crate::listen::{AdvertisedAddress, BadAddress, is_localhost};
pub use crate::logs::{LogLine, Reader as LogReader, SUPERVISOR, node_log};
pub use crate::membership::{ChangedNode, NewNode, NodeChange, NodeChangeError};
pub use crate::open_files::TooFew;
pub use crate::plan::check;
pub use crate::plan_error::PlanError;
pub use crate::ports::PortError;
pub use crate::properties::{is_deployment_property, too_few_brokers, without_effect};
pub use crate::registry::registry_variables;
pub use crate::running::OptionRefused;
pub use crate::secure::{Authority, CertificateSubject, CertifiedKey};
pub use crate::secure::{
    Login, SecurityDir, add_user, admin_options, is_open_without_acls, renew_certificate, requires_login,
    write_login,
};
pub use crate::secure_mode::{ADMIN, CertificateDefect, SecureMode};
pub use crate::spec::profile_name;
pub use crate::spec::{
    BadTopic, KRAFT_VERSION, Layout, MAX_NODES, METADATA_VERSION, RegistryChoice, Spec, TopicSpec,
    is_valid_name,
};
pub use crate::state_file::{NodeState, State, StateError};
pub use crate::status::{Action, ActiveFault, ClusterStatus, NodeReport, NodeView};
pub use crate::targets::{Partition, Target, TargetError};
pub use crate::trace_stream::{Trace, TraceEvent};
pub use crate::traffic::TraceOptions;
pub use crate::up::{Up, up};

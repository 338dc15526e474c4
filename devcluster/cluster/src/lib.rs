//! Supervisor of a local cluster, for `kr dev` and for tests.
//!
//! [`up`] reads the existing state, plans the cluster, reserves ports and starts one thread per node. The resulting
//! [`Cluster`] returns its status and injects faults or ends them; other processes use it through [`Remote`]. A cluster
//! keeps its identity, ports and data under its name. It listens only on this machine unless [`Spec::listen`] is set.
//! The behaviour of the nodes is defined in `kr_node`.
//!
//! The folders follow the start of a cluster, and each one uses only those before it: `spec` (the options), `plan`, `os`
//! (ports and limits), `secure`, `faults`, `traffic`, `nodes` (threads and their owner), `cluster` (the handle and its
//! control socket) and `chaos`. Only `deletion` removes data.

mod address_map;
mod adoption;
mod chaos;
mod cluster;
mod cluster_dir;
mod deletion;
mod error;
mod faults;
mod formatted_dirs;
mod handover;
mod leftovers;
mod load_list;
mod loads;
mod logs;
mod names;
mod nodes;
mod os;
mod ownership;
mod plan;
mod readiness;
mod registry;
mod secure;
mod spec;
mod state_file;
mod status;
mod symlinks;
mod temporary;
mod traffic;
mod up;
mod without_manifest;

pub use kr_node::{
    Api, Chance, ErrorName, FaultAction, FaultRule, GroupAction, Profile, RequestOutcome, RuleError,
    RuleState, RuleStatus, Selector, SelectorError, Source, injectable_errors, parse_feature_level,
};
pub use kr_registry_server::TOPIC as SCHEMAS_TOPIC;
pub use kr_traffic::{
    ClientFinding, ClientList, ClientReport, FindingKind, RefusalCount, RequestError, TraceLine,
};

pub use crate::address_map::address_map;
pub use crate::adoption::{AdoptedNode, AdoptedNodes, Adoption};
pub use crate::chaos::run::{Chaos, ChaosEvent, ChaosSummary};
pub use crate::chaos::schedule::{ChaosKind, Schedule, Step};
pub use crate::cluster::control::{Remote, RemoteError, Reply, Request};
pub use crate::cluster::fault_rules::{awaited_hits, is_served};
pub use crate::cluster::freeze::FrozenCluster;
pub use crate::cluster::{Cluster, End};
pub use crate::cluster_dir::ClusterDir;
pub use crate::deletion::{DeletedCluster, DeletionProof};
pub use crate::error::UpError;
pub use crate::faults::fault::{DiskFault, Fault, FaultError, RebalancedGroup};
pub use crate::faults::targets::{Partition, Target, TargetError};
pub use crate::formatted_dirs::check_log_dirs;
pub use crate::handover::{copy_security, hand_over};
pub use crate::leftovers::{RUN_PREFIX, RUN_VARIABLE, processes_of_run, remove_leftovers, run_id};
pub use crate::loads::{Load, Loads};
pub use crate::logs::{LogLine, Reader as LogReader, node_log};
pub use crate::names::{PROCESS_LOG, REQUESTS_LOG, SNAPSHOT_INFO, SUPERVISOR, file_names};
pub use crate::nodes::dispatcher::Notice;
pub use crate::nodes::membership::{ChangedNode, NewNode, NodeChange, NodeChangeError};
pub use crate::os::open_files::TooFew;
pub use crate::os::ports::PortError;
pub use crate::ownership::{foreign_files_in_snapshot, is_file_manager_file, record_snapshot};
pub use crate::plan::check;
pub use crate::plan::declared::{Reconfiguration, check_file, reconfiguration};
pub use crate::plan::error::PlanError;
pub use crate::plan::properties::{
    is_deployment_property, replication_defaults_for, too_few_brokers, without_effect,
};
pub use crate::plan::running::{OptionRefused, check as check_running};
pub use crate::registry::registry_variables;
pub use crate::secure::{Authority, CertificateSubject, CertifiedKey};
pub use crate::secure::{
    Login, SecurityDir, add_user, admin_options, is_open_without_acls, renew_certificate, requires_login,
    write_login, write_strimzi_login,
};
pub use crate::spec::declared::{Declared, has_setting};
pub use crate::spec::listen::{AdvertisedAddress, BadAddress, is_localhost};
pub use crate::spec::naming::Naming;
pub use crate::spec::scram_credential::ScramCredential;
pub use crate::spec::secure_mode::{ADMIN, ANONYMOUS, CertificateDefect, SecureMode};
pub use crate::spec::{
    BadTopic, Layout, MAX_NODES, RegistryChoice, Spec, TopicSpec, is_valid_name, name_hint, parse_cluster_id,
    profile_name,
};
pub use crate::state_file::{NodeState, State, StateError};
pub use crate::status::{Action, ActiveFault, ClusterStatus, NodeReport, NodeView, TimeLeft};
pub use crate::symlinks::Symlinks;
pub use crate::temporary::{NAME_SUFFIX, temporary_name, up_temporary};
pub use crate::traffic::TraceOptions;
pub use crate::traffic::trace_stream::{Trace, TraceEvent};
pub use crate::up::{Up, up, up_and_report};

//! Faults as users and schedules describe them, before their targets are resolved.

use std::fmt;
use std::time::Duration;

use kr_text::duration::duration_value;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::faults::targets::{Target, TargetError};
use crate::status::Action;

/// Fault that lasts until it is undone or its time is up.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Fault {
    /// Ends or freezes nodes.
    Process {
        /// Action on these nodes.
        action: Action,
        /// Nodes.
        targets: Vec<Target>,
    },
    /// Cuts the links between groups of nodes: connections stay open, but no data arrives. A single group is separated
    /// from all other nodes. Clients can still reach every node.
    Partition {
        /// Nodes that can still reach each other.
        groups: Vec<Vec<Target>>,
    },
    /// Delays the traffic between nodes. Clients are not delayed directly.
    Slow {
        /// Nodes at one end of the links.
        targets: Vec<Target>,
        /// Nodes at the other end; all other nodes if empty.
        peers: Vec<Target>,
        /// Delay in each direction.
        delay_ms: u64,
    },
    /// Makes log directories full, or makes them fail.
    Disk {
        /// Kind of defect.
        defect: DiskFault,
        /// Nodes.
        targets: Vec<Target>,
        /// Number of one log directory, from 1; all directories if absent.
        log_dir: Option<u32>,
    },
}

/// Defect of a disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum DiskFault {
    /// Writes fail.
    Full,
    /// Reads and writes fail.
    Failed,
}

impl DiskFault {
    /// Returns the verb of `kr dev` that causes the defect.
    pub fn verb(self) -> &'static str {
        match self {
            Self::Full => "fill-disk",
            Self::Failed => "fail-disk",
        }
    }
}

/// Reason why a fault was not injected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FaultError {
    /// A target selects no node.
    #[error(transparent)]
    Target(#[from] TargetError),
    /// A node has fewer log directories.
    #[error("node {node} has no log directory {number}, only {count}")]
    NoLogDir {
        /// `node.id`
        node: i32,
        /// Requested directory.
        number: u32,
        /// Number of its directories.
        count: usize,
    },
    /// The coordinator does not know the group.
    #[error("there is no group {0:?}")]
    NoGroup(String),
}

impl FaultError {
    /// Returns advice for the user.
    pub fn hint(&self) -> Option<String> {
        match self {
            Self::Target(_) => None,
            Self::NoLogDir { .. } => Some("give brokers more with `kr dev up --log-dirs N`".to_owned()),
            Self::NoGroup(_) => Some("list the groups with `kr group list`".to_owned()),
        }
    }
}

/// Group on which a rebalance was forced.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct RebalancedGroup {
    /// Group id.
    pub group: String,
    /// `classic`, `consumer`, `share` or `streams`.
    pub protocol: String,
    /// Number of members. A group without members does not rebalance.
    pub members: usize,
    /// Id of the broker that coordinates the group.
    pub coordinator: i32,
    /// True if one member is evicted.
    #[serde(default)]
    pub evicts: bool,
}

impl Fault {
    /// Returns the verb of `kr dev` that injects the fault.
    pub fn verb(&self) -> &'static str {
        match self {
            Self::Process { action, .. } => action.as_str(),
            Self::Partition { .. } => "partition",
            Self::Slow { .. } => "slow",
            Self::Disk { defect, .. } => defect.verb(),
        }
    }
}

/// Writes the fault as the arguments of `kr dev`.
impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let joined = |targets: &[Target], separator: &str| {
            targets.iter().map(Target::to_string).collect::<Vec<_>>().join(separator)
        };
        f.write_str(self.verb())?;
        match self {
            Self::Process { targets, .. } => write!(f, " {}", joined(targets, " ")),
            Self::Partition { groups } => {
                groups.iter().try_for_each(|group| write!(f, " {}", joined(group, ",")))
            }
            Self::Slow { targets, peers, delay_ms } => {
                write!(f, " {}", joined(targets, " "))?;
                peers.iter().try_for_each(|peer| write!(f, " --to {peer}"))?;
                write!(f, " --delay {}", duration_value(Duration::from_millis(*delay_ms)))
            }
            Self::Disk { targets, log_dir, .. } => {
                write!(f, " {}", joined(targets, " "))?;
                log_dir.iter().try_for_each(|number| write!(f, " --log-dir {number}"))
            }
        }
    }
}

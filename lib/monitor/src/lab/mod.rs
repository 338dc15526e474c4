//! State of the Lab: the nodes of the development cluster and the injected faults.

pub mod report;
pub mod scenario;

use std::collections::VecDeque;
use std::sync::Arc;

use kr_wire::ids::NodeId;
use serde::{Deserialize, Serialize};

use crate::snapshot::Time;
use report::Report;

/// Number of faults that are stored.
const FAULTS_MAX: usize = 100;

kr_text::named_enum! {
    /// Fault to inject into a node of the development cluster, or to undo.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
    pub enum Fault {
        /// Kills the node.
        Kill = "kill",
        /// Shuts the node down cleanly.
        Stop = "stop",
        /// Starts a stopped node.
        Start = "start",
        /// Freezes the node; its connections stay open.
        Pause = "pause",
        /// Resumes a frozen node.
        Resume = "resume",
        /// Cuts the links to all other nodes.
        Partition = "partition",
        /// Undoes all faults of all nodes.
        Heal = "heal",
        /// Kills the node and drops its unflushed data.
        PowerOff = "power-off",
        /// Delays the links to all other nodes.
        Slow = "slow",
        /// Makes writes to the node's disk fail.
        FillDisk = "fill-disk",
        /// Makes reads and writes on the node's disk fail.
        FailDisk = "fail-disk",
        /// Forces all groups to rebalance.
        Rebalance = "rebalance",
    }

    /// Returns the subcommand of `kr dev` for the fault.
    pub fn verb;
}

impl Fault {
    /// Returns true if it undoes a fault.
    pub fn is_heal(self) -> bool {
        matches!(self, Self::Start | Self::Resume | Self::Heal)
    }
}

/// Node as reported by the supervisor.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Node {
    /// `node.id`.
    pub id: NodeId,
    /// `process.roles`.
    pub roles: Arc<str>,
    /// `running`, `paused`, `stopping`, `stopped`, `killed` or `failed`.
    pub state: Arc<str>,
    /// State in the quorum as reported by the node; absent if it does not respond.
    pub quorum: Option<Arc<str>>,
    /// True if the controller has fenced the broker; absent for controllers and unresponsive nodes.
    pub is_fenced: Option<bool>,
    /// Number of partitions that the node leads.
    pub leads: Option<i64>,
    /// Nodes that it cannot reach because of a fault.
    pub cut_off: Vec<NodeId>,
    /// Fault of its disk or, without one, of its links. Recordings have only the moment at which it was injected.
    #[serde(skip)]
    pub defect: Option<Fault>,
}

/// Fault that was injected or undone by the user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InjectedFault {
    /// Start time.
    pub at: Time,
    /// Fault.
    pub fault: Fault,
    /// Affected node; `None` stands for all.
    pub node: Option<NodeId>,
}

impl InjectedFault {
    /// Describes the fault, as in `kill node 2`.
    pub fn words(&self) -> String {
        let verb = match self.fault {
            Fault::Rebalance => return "rebalance all groups".to_owned(),
            Fault::Partition => "isolate",
            Fault::PowerOff => "power off",
            Fault::Slow => "delay the links of",
            Fault::FillDisk => "fill the disk of",
            Fault::FailDisk => "break the disk of",
            fault => fault.verb(),
        };
        self.node.map_or(format!("{verb} all nodes"), |node| format!("{verb} node {node}"))
    }
}

/// State of the Lab.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lab {
    /// Nodes in the order of their ids.
    pub nodes: Vec<Node>,
    /// Time of the last successful request for the nodes.
    pub as_of: Option<Time>,
    /// Reason why the last request failed.
    pub gap: Option<Arc<str>>,
    /// Injected faults, oldest first.
    pub injected_faults: VecDeque<InjectedFault>,
    /// Report of the probe while it runs.
    pub probe: Option<Report>,
}

impl Lab {
    /// Stores the result of a request for the nodes.
    pub fn observe(&mut self, at: Time, nodes: Result<Vec<Node>, Arc<str>>) {
        match nodes {
            Ok(mut nodes) => {
                nodes.sort_by_key(|node| node.id);
                (self.nodes, self.as_of, self.gap) = (nodes, Some(at), None);
            }
            Err(gap) => self.gap = Some(gap),
        }
    }

    /// Records that a fault was injected or undone.
    pub fn inject_fault(&mut self, inject_fault: InjectedFault) {
        self.injected_faults.push_back(inject_fault);
        if self.injected_faults.len() > FAULTS_MAX {
            self.injected_faults.pop_front();
        }
    }

    /// Returns the last injected fault, ignoring those that undo one.
    pub fn last_fault(&self) -> Option<&InjectedFault> {
        self.injected_faults.iter().rev().find(|inject_fault| !inject_fault.fault.is_heal())
    }

    /// Returns the state of a node, if it is known.
    pub fn state_of(&self, id: NodeId) -> Option<&str> {
        self.nodes.iter().find(|node| node.id == id).map(|node| &*node.state)
    }
}

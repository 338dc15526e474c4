//! Status of a cluster and its nodes, as `kr dev status` prints it and the control socket sends it.
//!
//! The doc comments of the serialized types are published in `docs/schemas`.

use std::collections::BTreeMap;
use std::fmt;
use std::time::{Duration, Instant};

use kr_node::NodeStatus;
use kr_server::Clock;
use kr_text::duration::show_duration;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::faults::fault::DiskFault;
use crate::spec::profile_name;
use crate::state_file::{NodeState, State};

/// A cluster at one moment.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct ClusterStatus {
    /// Name of the cluster.
    pub name: String,
    /// `cluster.id`
    pub cluster_id: String,
    /// `ready`, `not ready` or `down`.
    pub state: String,
    /// Why it is not ready.
    pub reason: Option<String>,
    /// The process that runs it.
    pub pid: Option<u32>,
    /// Milliseconds since it was started.
    pub uptime_ms: Option<u64>,
    /// Addresses for clients.
    pub bootstrap: String,
    /// Addresses for clients in containers and on other machines; null if there are none, or if they depend on the
    /// address that the client connects to.
    #[serde(default)]
    pub advertised_servers: Option<String>,
    /// URL of the schema registry; null without `--schema-registry`.
    #[serde(default)]
    pub schema_registry_url: Option<String>,
    /// `tls`, `mtls`, `plain`, `scram` or `oauth`; null without `--secure`.
    #[serde(default)]
    pub secure: Option<String>,
    /// `fast` or `real`
    pub profile: String,
    /// True if it is removed when it ends.
    pub ephemeral: bool,
    /// Directory of its state.
    pub data_dir: String,
    /// Id of the active controller.
    pub controller: Option<i32>,
    /// Number of partitions that none of the running brokers can lead; null if no controller is active.
    #[serde(default)]
    pub offline_partitions: Option<usize>,
    /// Names of up to three of these partitions.
    #[serde(default)]
    pub offline_examples: Vec<String>,
    /// Its nodes, by id.
    pub nodes: Vec<NodeView>,
    /// Faults that were injected and have not ended, oldest first.
    #[serde(default)]
    pub faults: Vec<ActiveFault>,
}

/// A fault that has not ended.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct ActiveFault {
    /// Verb of `kr dev` that injected it, such as `kill`, `slow` or `fill-disk`; `rule` for a fault rule.
    pub fault: String,
    /// Ids of the nodes that it is aimed at; empty for a rule on all nodes.
    pub nodes: Vec<i32>,
    /// Its links, delay, log directory or rule, as text.
    pub details: Option<String>,
    /// Milliseconds until it ends; null if it lasts until it is undone.
    pub ends_in_ms: Option<u64>,
}

impl fmt::Display for ActiveFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nodes: Vec<String> = self.nodes.iter().map(i32::to_string).collect();
        write!(f, "{} {}", self.fault, nodes.join(","))?;
        self.details.iter().try_for_each(|details| write!(f, " ({details})"))?;
        self.ends_in_ms
            .iter()
            .try_for_each(|ms| write!(f, " for {}", show_duration(Duration::from_millis(*ms))))
    }
}

/// A node at one moment.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct NodeView {
    /// `node.id`
    pub id: i32,
    /// `process.roles`
    pub roles: String,
    /// `broker.rack`
    pub rack: Option<String>,
    /// `running`, `paused`, `stopping`, `stopped`, `killed` or `failed`.
    pub state: String,
    /// Why it failed.
    pub reason: Option<String>,
    /// Port of the broker listener.
    pub broker_port: Option<u16>,
    /// Port of the controller listener.
    pub controller_port: Option<u16>,
    /// Its state in the quorum: `leader`, `follower`, `observer` and so on; null when it does not answer.
    pub quorum: Option<String>,
    /// Epoch of the quorum's leader.
    pub epoch: Option<i32>,
    /// High watermark of the metadata log.
    pub high_watermark: Option<i64>,
    /// End of the metadata that it has applied.
    pub applied: Option<i64>,
    /// True if the controller keeps the broker out of service.
    pub fenced: Option<bool>,
    /// Partitions that it hosts.
    pub partitions: Option<usize>,
    /// Partitions that it leads.
    pub leading: Option<usize>,
    /// Partitions that it leads with an incomplete ISR.
    pub under_replicated: Option<usize>,
    /// Ids of the nodes that it cannot reach, because the links are cut.
    #[serde(default)]
    pub cut_off: Vec<i32>,
    /// Its timers. They are known only in the process of the cluster.
    #[serde(skip)]
    pub time_left: TimeLeft,
}

/// Time until a node acts, unless it hears from others.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TimeLeft {
    /// The active controller resigns, or another voter starts an election.
    pub quorum: Option<Duration>,
    /// The active controller fences the brokers with these ids.
    pub sessions: BTreeMap<i32, Duration>,
}

impl NodeView {
    /// Creates a view of a node from its state file entry alone.
    pub fn of(node: &NodeState, state: &str, reason: Option<String>) -> Self {
        let port = |port: u16| (port != 0).then_some(port);
        Self {
            id: node.id,
            roles: node.roles.as_str().to_owned(),
            rack: node.rack.clone(),
            state: state.to_owned(),
            reason,
            broker_port: port(node.broker_port),
            controller_port: port(node.controller_port),
            quorum: None,
            epoch: None,
            high_watermark: None,
            applied: None,
            fenced: None,
            partitions: None,
            leading: None,
            under_replicated: None,
            cut_off: Vec::new(),
            time_left: TimeLeft::default(),
        }
    }

    /// Returns true if the node is neither down nor frozen.
    pub fn is_running(&self) -> bool {
        self.state == "running"
    }

    /// Adds the status that the node reports.
    #[must_use]
    pub fn with(mut self, status: &NodeStatus) -> Self {
        let now = Clock::now().mono;
        let sessions = status.deadlines.sessions.iter().map(|(id, end)| (id.0, *end - now));
        self.time_left =
            TimeLeft { quorum: status.deadlines.quorum.map(|end| end - now), sessions: sessions.collect() };

        self.quorum = Some(status.quorum.state.to_owned());
        self.epoch = Some(status.quorum.epoch.0);
        self.high_watermark = status.quorum.high_watermark.map(|offset| offset.0);
        self.applied = Some(status.quorum.applied.0);
        if let Some(broker) = &status.broker {
            self.fenced = Some(broker.fenced);
            self.partitions = Some(broker.partitions);
            self.leading = Some(broker.leading);
            self.under_replicated = Some(broker.under_replicated);
        }
        self
    }
}

impl ClusterStatus {
    /// Returns the ids of the nodes that have failed without an injected fault of their disk.
    pub fn failed_nodes(&self) -> Vec<i32> {
        let verbs = [DiskFault::Full, DiskFault::Failed].map(DiskFault::verb);
        let disk_faults = self.faults.iter().filter(|active| verbs.contains(&active.fault.as_str()));
        let explained: Vec<i32> = disk_faults.flat_map(|active| &active.nodes).copied().collect();

        let failed = self.nodes.iter().filter(|node| node.state == "failed");
        failed.map(|node| node.id).filter(|id| !explained.contains(id)).collect()
    }

    /// Creates the status of a cluster that is not running.
    pub fn down(state: &State, data_dir: String) -> Self {
        Self {
            name: state.name.clone(),
            cluster_id: state.cluster_id.clone(),
            state: "down".to_owned(),
            reason: None,
            pid: None,
            uptime_ms: None,
            bootstrap: state.bootstrap(),
            advertised_servers: state.advertised_servers(),
            schema_registry_url: state.registry_url(),
            secure: state.secure.map(|mode| mode.name().to_owned()),
            profile: profile_name(state.profile).to_owned(),
            ephemeral: state.ephemeral,
            data_dir,
            controller: None,
            offline_partitions: None,
            offline_examples: Vec::new(),
            nodes: state.nodes.iter().map(|node| NodeView::of(node, "stopped", None)).collect(),
            faults: Vec::new(),
        }
    }
}

/// Result of a fault for one node.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
pub struct NodeReport {
    /// `node.id`
    pub node: i32,
    /// Its state now, as in [`NodeView::state`].
    pub state: String,
    /// True if anything changed.
    pub changed: bool,
    /// Why it could not be done.
    pub error: Option<String>,
    /// Milliseconds until the fault ends; null if it lasts until it is undone.
    #[serde(default)]
    pub ends_in_ms: Option<u64>,
    /// Size of the unflushed data that a power loss has dropped.
    #[serde(default)]
    pub lost_bytes: Option<u64>,
}

impl NodeReport {
    pub(crate) fn new(node: i32, state: String, changed: bool) -> Self {
        Self { node, state, changed, error: None, ends_in_ms: None, lost_bytes: None }
    }

    /// Adds the time at which the fault ends.
    pub(crate) fn ending_at(self, end: Option<Instant>) -> Self {
        let left = end.map(|end| end.saturating_duration_since(Instant::now()).as_micros().div_ceil(1000));
        Self { ends_in_ms: left.map(|ms| u64::try_from(ms).unwrap_or(u64::MAX)), ..self }
    }

    /// Adds the result of a power loss, if there was one.
    pub(crate) fn add_power_loss(&mut self, lost: Option<Result<u64, String>>) {
        match lost {
            Some(Ok(bytes)) => (self.lost_bytes, self.changed) = (Some(bytes), self.changed || bytes > 0),
            Some(Err(error)) => self.error = Some(error),
            None => {}
        }
    }
}

/// Action that injects a fault into a node, or undoes one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Action {
    /// Kills the node without flushing its logs or notifying other nodes. Undone by `start`.
    Kill,
    /// Controlled shutdown. Undone by `start`.
    Stop,
    /// Starts a node that is down.
    Start,
    /// Freezes the node and keeps its sockets open. Undone by `resume`.
    Pause,
    /// Resumes a paused node.
    Resume,
    /// Kills the node and drops the data that it has not flushed. Undone by `start`.
    #[serde(rename = "power-off")]
    PowerOff,
}

impl Action {
    /// Returns the name of the action, as in the command line.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Kill => "kill",
            Self::Stop => "stop",
            Self::Start => "start",
            Self::Pause => "pause",
            Self::Resume => "resume",
            Self::PowerOff => "power-off",
        }
    }
}

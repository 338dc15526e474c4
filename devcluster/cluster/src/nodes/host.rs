//! Node of a running cluster: its ports, its thread and its state.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kr_log::{DirLock, RealDisk};
use kr_maps::CollectMap;
use kr_node::{
    Event, FaultRules, Listener, Node, NodeConfig, NodeSecret, NodeStatus, QuorumMode, Seed, Voter,
};
use kr_os::file::make_dir_private;
use kr_os::private_file::create_private_dir;
use kr_server::{
    DiskDefect, Exit, FaultyDisk, FlushPool, Limits, LockedNode, MemoryNetwork, NodeHandle, ServerConfig,
    Syncs,
};
use kr_wire::ids::{DirectoryId, NodeId, Uuid};

use crate::cluster_dir::ClusterDir;
use crate::deletion::delete_node;
use crate::error::UpError;
use crate::formatted_dirs;
use crate::logs;
use crate::os::open_files::Shares;
use crate::os::ports::Port;
use crate::plan::properties::import_defaults;
use crate::secure::NodeSettings;
use crate::state_file::{NodeState, State};
use crate::traffic::Traffic;

/// Address at which the nodes of a cluster reach each other.
const HOST: &str = "127.0.0.1";

/// Handle of a running node.
pub(crate) type Handle = Arc<NodeHandle<NodeStatus>>;

/// Settings that all nodes of a cluster share.
#[derive(Debug)]
pub(crate) struct Site {
    pub(crate) cluster_dir: ClusterDir,
    pub(crate) state: State,
    pub(crate) disk: RealDisk,
    pub(crate) flush: FlushPool,
    pub(crate) network: MemoryNetwork,
    pub(crate) syncs: Syncs,
    pub(crate) shares: Shares,
    pub(crate) seed: Option<Arc<Seed>>,
    pub(crate) node_secret: NodeSecret,
    pub(crate) fault_rules: FaultRules,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) settings: NodeSettings,
    /// Defaults for replication. They stay the same while brokers come and go, so that all nodes agree.
    pub(crate) replication: BTreeMap<String, String>,
}

impl Site {
    /// Formats the nodes of a new cluster with its controllers as the first voters of a dynamic quorum. A node that
    /// finds its directory empty later gets a new directory id, and is an observer.
    pub(crate) fn format_with_voters(&self) -> Result<(), UpError> {
        let initial_voters: BTreeMap<NodeId, DirectoryId> =
            self.state.controllers().map(|node| (NodeId(node.id), DirectoryId(random_id()))).collect_map();
        self.state.nodes.iter().try_for_each(|node| {
            let directory = initial_voters.get(&NodeId(node.id)).copied().unwrap_or(DirectoryId(random_id()));
            let quorum = QuorumMode::Dynamic { initial_voters: initial_voters.clone() };
            let formatted =
                kr_node::format(&NodeConfig { quorum, ..self.config(node) }, &self.node_disk(), directory);
            formatted.map_err(|error| UpError::NodeEnded {
                node: node.id,
                reason: format!("could not start: {error}"),
            })
        })
    }

    fn node_disk(&self) -> FaultyDisk {
        FaultyDisk::new(self.disk.clone(), self.syncs.clone())
    }

    /// Returns the configuration with which a node starts.
    fn config(&self, node: &NodeState) -> NodeConfig {
        let voters = self.state.nodes.iter().filter(|other| other.roles.is_controller());
        let voters = voters.map(|other| Voter {
            id: NodeId(other.id),
            host: HOST.to_owned(),
            port: other.controller_port,
        });

        // Later properties override earlier ones.
        let mut properties = self.replication.clone();
        properties.extend(import_defaults(&self.state));
        properties.extend(self.settings.properties.clone());
        properties.extend(self.state.node_properties.get(&node.id).cloned().unwrap_or_default());
        let quorum = if self.state.has_dynamic_quorum {
            QuorumMode::Dynamic { initial_voters: BTreeMap::new() }
        } else {
            QuorumMode::Static
        };

        let names = node.log_dir_names(self.state.log_dirs);
        let mut log_dirs = names.iter().map(|name| self.cluster_dir.dir().join(name));
        let first_log_dir = log_dirs.next().unwrap_or_else(|| self.cluster_dir.dir().join(node.dir_name()));
        NodeConfig {
            more_log_dirs: log_dirs.collect(),
            host: HOST.to_owned(),
            advertised: self.state.advertised(node.id).filter(|_| !self.state.is_proxied()),
            proxy: self.state.advertised(node.id).filter(|_| self.state.is_proxied()),
            broker_port: node.broker_port,
            broker_position: self.state.broker_position(node.id),
            listener_ports: node.listener_ports.clone(),
            controller_port: node.controller_port,
            voters: voters.collect(),
            quorum,
            feature_levels: self.state.feature_levels.clone(),
            rack: node.rack.clone(),
            profile: self.state.profile,
            compares_logs: self.state.profile == kr_node::Profile::Fast,
            properties,
            seed: self.seed.clone(),
            first_records: self.settings.first_records.clone(),
            node_secret: Some(self.node_secret.clone()),
            fault_rules: self.fault_rules.clone(),
            check_stores: Some(kr_server::check_tls),
            ..NodeConfig::new(NodeId(node.id), self.state.cluster_id.clone(), node.roles, first_log_dir)
        }
    }
}

/// State of a node's thread.
pub(crate) enum HostState {
    Running(Handle),
    Paused(Handle),
    Stopping(Handle),
    Stopped,
    Killed,
    Failed(String),
}

impl HostState {
    /// Returns the name of the state, as `kr dev status` shows it.
    pub(crate) fn as_str(&self) -> &'static str {
        match self {
            Self::Running(_) => "running",
            Self::Paused(_) => "paused",
            Self::Stopping(_) => "stopping",
            Self::Stopped => "stopped",
            Self::Killed => "killed",
            Self::Failed(_) => "failed",
        }
    }

    /// Returns the reason if the node failed.
    pub(crate) fn reason(&self) -> Option<String> {
        match self {
            Self::Failed(reason) => Some(reason.clone()),
            _ => None,
        }
    }

    /// Returns the handle of the node's thread, if it is running.
    pub(crate) fn handle(&self) -> Option<&Handle> {
        match self {
            Self::Running(handle) | Self::Paused(handle) | Self::Stopping(handle) => Some(handle),
            Self::Stopped | Self::Killed | Self::Failed(_) => None,
        }
    }
}

/// Node of a running cluster, with the ports reserved for it.
pub(crate) struct Host {
    pub(crate) node: NodeState,
    pub(crate) state: HostState,
    /// Number of starts. Distinguishes the end of an earlier run from the end of the current one.
    pub(crate) run: u64,
    /// Nodes that it is patient with.
    working_nodes: BTreeSet<NodeId>,
    ports: Vec<(Listener, Port)>,
    /// Created at the first start.
    disk: Option<FaultyDisk>,
    /// Network in which the node listens, once it was started.
    network: Option<MemoryNetwork>,
}

impl Host {
    /// Creates a node that is not running yet. The ports stay reserved for it.
    pub(crate) fn new(node: NodeState, ports: Vec<(Listener, Port)>) -> Self {
        Self {
            node,
            state: HostState::Stopped,
            run: 0,
            working_nodes: BTreeSet::new(),
            ports,
            disk: None,
            network: None,
        }
    }

    /// Starts the node with the data on its disk, which may be an empty directory.
    pub(crate) fn start(&mut self, site: &Site) -> io::Result<Handle> {
        formatted_dirs::check(&site.cluster_dir, [&self.node], site.state.log_dirs)
            .map_err(|error| io::Error::other(format!("{error}; {}", error.hint().unwrap_or_default())))?;

        let mut listeners = Vec::new();
        for (listener, port) in &mut self.ports {
            listeners.extend(port.listen()?.into_iter().map(|socket| (*listener, socket)));
        }
        let config = NodeConfig { working_nodes: self.working_nodes.clone(), ..site.config(&self.node) };
        let limits = Limits {
            connections: Limits::from_properties(&config.properties).connections.min(site.shares.connections),
            ..Limits::from_properties(&config.properties)
        };
        let server = ServerConfig {
            name: format!("kr-node-{}", self.node.id),
            listeners,
            network: self.network.insert(site.network.clone()).clone(),
            limits,
            flush: site.flush.clone(),
            log: logs::sink(&site.cluster_dir, &logs::node_log(self.node.id)),
        };
        let real = site.disk.clone();
        let disk = self.disk.get_or_insert_with(|| site.node_disk()).clone();
        // The errors of an earlier run need no further restart.
        disk.take_failure();
        let requests = site.traffic.sink(config.node_id);
        let cluster_dir = site.cluster_dir.clone();
        let start = move |now| {
            let locks = prepare_log_dirs(&config, &real, &disk, &cluster_dir)?;
            let seed = random_id().as_u128() as u64;
            let node = Node::start(config, Arc::new(disk), seed, now).map_err(|error| error.to_string())?;
            Ok(LockedNode { node, locks, requests })
        };
        let handle = LockedNode::spawn(server, Box::new(start))?;
        let handle = Arc::new(handle);
        self.run += 1;
        self.state = HostState::Running(handle.clone());
        Ok(handle)
    }

    /// Deletes the directories of a node that is down, and forgets what its disk had not flushed.
    pub(crate) fn replace_disk(&mut self, site: &Site) -> Result<(), UpError> {
        if self.state.handle().is_some() {
            let reason = "was started again before its disk was replaced".to_owned();
            return Err(UpError::NodeEnded { node: self.node.id, reason });
        }
        self.disk = None;
        delete_node(&site.cluster_dir, &self.node, site.state.log_dirs)
    }

    /// Tells the node which nodes work, if that has changed. A node that is down learns it at its start.
    pub(crate) fn set_working_nodes(&mut self, nodes: BTreeSet<NodeId>) {
        if nodes != self.working_nodes
            && let Some(handle) = self.state.handle()
        {
            handle.send(Event::WorkingNodes(nodes.clone()));
        }
        self.working_nodes = nodes;
    }

    /// Gives exactly these directories a defect.
    pub(crate) fn set_disk_defects(&self, defects: Vec<(PathBuf, DiskDefect)>) {
        if let Some(disk) = &self.disk {
            disk.set_defects(defects);
        }
    }

    /// Returns true if a defect has made an operation fail since the last call or start.
    pub(crate) fn take_disk_failure(&self) -> bool {
        self.disk.as_ref().is_some_and(FaultyDisk::take_failure)
    }

    /// Drops the data that the node has not flushed, and returns its size in bytes. The node must have ended.
    pub(crate) fn lose_power(&self) -> io::Result<u64> {
        self.disk.as_ref().map_or(Ok(0), FaultyDisk::lose_power)
    }

    /// Refuses new connections. The ports stay reserved for the node.
    pub(crate) fn refuse(&mut self) {
        for (_, port) in &mut self.ports {
            port.refuse();
            if let Some(network) = &self.network {
                network.refuse(port.number());
            }
        }
    }

    /// Handles the end of the node's thread.
    pub(crate) fn ended(&mut self, exit: Exit) {
        self.refuse();
        self.ports.iter_mut().for_each(|(_, port)| port.keep_reserved());
        self.state = match exit {
            Exit::Stopped => HostState::Stopped,
            Exit::Killed => HostState::Killed,
            Exit::NotStarted(_) | Exit::Fatal(_) | Exit::Panicked(_) => HostState::Failed(exit.to_string()),
        };
    }
}

impl fmt::Debug for Host {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Host({}, {}, run {})", self.node.id, self.state.as_str(), self.run)
    }
}

/// Locks and formats the directories of a node.
fn prepare_log_dirs(
    config: &NodeConfig,
    real: &RealDisk,
    disk: &FaultyDisk,
    cluster_dir: &ClusterDir,
) -> Result<Vec<DirLock>, String> {
    let mut locks = vec![lock(real, &config.log_dir)?];
    // If an additional log directory is unusable, the node starts without it.
    for dir in config.more_log_dirs.iter().filter(|dir| create_private_dir(dir).is_ok()) {
        locks.push(lock(real, dir)?);
    }
    kr_node::format(config, disk, DirectoryId(random_id())).map_err(|error| error.to_string())?;

    let log_dirs = std::iter::once(&config.log_dir).chain(&config.more_log_dirs);
    log_dirs.filter(|dir| dir.is_dir()).for_each(|dir| formatted_dirs::remember(cluster_dir, dir));
    Ok(locks)
}

/// Creates a directory that other users cannot enter, and locks it as Kafka does.
fn lock(disk: &RealDisk, dir: &Path) -> Result<DirLock, String> {
    let at = |error: io::Error| format!("{}: {error}", dir.display());
    create_private_dir(dir).map_err(at)?;
    // This fails if the directory has another owner, or the file system has no permissions. New partitions are still private.
    let _ = make_dir_private(dir);
    disk.lock_dir(dir).map_err(|error| match error.kind() {
        io::ErrorKind::WouldBlock | io::ErrorKind::PermissionDenied => {
            format!("{} is in use by another process", dir.display())
        }
        _ => at(error),
    })
}

/// Returns a secret for one run of a cluster.
pub(crate) fn random_secret() -> NodeSecret {
    NodeSecret::new(rand::random())
}

/// Returns a random id that does not begin with a dash, so that it can be an argument of any tool. Kafka does the same.
pub(crate) fn random_id() -> Uuid {
    loop {
        let id = Uuid::new_v4();
        if !kr_wire::ids::uuid_text(id).starts_with('-') {
            return id;
        }
    }
}

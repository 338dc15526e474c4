//! Starts a cluster: reads the existing state, plans, reserves ports, writes the new state and starts the nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use kr_kafka::topic_name;
use kr_log::meta_properties::MetaProperties;
use kr_log::{LogError, RealDisk};
use kr_node::{Listeners, Profile, Seed};
use kr_os::local_socket::{self, LocalListener};
use kr_server::{DeferredSyncs, FlushPool, MemoryNetwork, Syncs};
use kr_wire::metadata_records::MetadataRecord;
use tokio::sync::{broadcast, mpsc, watch};

use crate::cluster::control::{self, Remote};
use crate::cluster::{self, Cluster, End, Inner};
use crate::cluster_dir::{ClusterDir, ClusterLock};
use crate::deletion::{DeletedCluster, Deletion, DeletionProof, delete, vacate};
use crate::error::UpError;
use crate::logs;
use crate::names::{self, CONTROL, LOCK, REQUESTS_LOG};
use crate::nodes::dispatcher::{COMMANDS, Dispatcher};
use crate::nodes::host::{Host, Site, random_id, random_secret};
use crate::nodes::reservation::{ports_of_other_clusters, reserve_ports_with_retry, take};
use crate::os::open_files;
use crate::os::ports::PortError;
use crate::plan::declared::options_of_start;
use crate::plan::error::PlanError;
use crate::plan::inherit::inheriting;
use crate::plan::properties;
use crate::plan::running;
use crate::plan::{self, NodePlan, PortRule};
use crate::registry;
use crate::secure::{self, TokenEndpoint};
use crate::spec::listen::addresses;
use crate::spec::secure_mode::SecureMode;
use crate::spec::{Spec, TopicSpec};
use crate::state_file::{NodeState, State, StateError};
use crate::traffic::Traffic;

/// Maximum time to wait for a process that has the lock but does not respond.
const BUSY_TIMEOUT: Duration = Duration::from_secs(10);
const BUSY_POLL: Duration = Duration::from_millis(20);
/// Number of notices that a slow receiver can be behind before it loses some.
const NOTICES: usize = 256;

/// Result of [`up`].
#[derive(Debug)]
pub enum Up {
    /// The cluster was started in this process.
    Started(Cluster),
    /// The cluster is already running in another process.
    Running(Remote),
}

/// Starts a cluster whose directory is below `root`. The nodes are still starting when this returns; see
/// [`Cluster::ready`]. If another process already runs the cluster, only checks that the options match it.
///
/// # Errors
/// Fails with an [`UpError`]. No node is running in this case.
pub async fn up(root: &Path, spec: &Spec) -> Result<Up, UpError> {
    up_and_report(root, spec, &mut None).await
}

/// Like [`up`]. Sets `deleted` if it deletes an earlier cluster, even if the start fails afterwards.
///
/// # Errors
/// Fails like [`up`].
pub async fn up_and_report(
    root: &Path,
    spec: &Spec,
    deleted: &mut Option<DeletedCluster>,
) -> Result<Up, UpError> {
    let started = Instant::now();
    plan::check(spec)?;
    let cluster_dir = ClusterDir::of(root, &spec.name);
    // A state that cannot be read is reported or deleted later.
    let earlier = cluster_dir.state().ok().flatten();
    let is_lasting = earlier.as_ref().is_some_and(|state| !state.ephemeral || cluster_dir.is_running());
    let is_from_options = spec.metadata.is_none() && !spec.replaces_settings;
    let spec = &match earlier.as_ref().filter(|_| is_lasting && is_from_options) {
        Some(state) if spec.fresh.is_some() => inheriting(spec, state),
        Some(state) if spec.declared.is_some() => {
            options_of_start(spec, state, &ports_of_other_clusters(root, &spec.name).into_keys().collect())?
        }
        _ => spec.clone(),
    };

    if let Some(naming) = &spec.fresh {
        // An ambiguous name is reported before the cluster is stopped.
        DeletionProof::from_naming(&cluster_dir, naming)?;
        check_before_wiping(spec)?;
        // An ephemeral cluster belongs to the command that has started it.
        if is_from_options && earlier.is_some_and(|state| !state.ephemeral) && cluster_dir.is_running() {
            // A cluster that still runs is refused below.
            let _ = Remote::new(cluster_dir.control_socket()).down().await;
        }
    }

    let seed = spec.metadata.as_deref().map(seed).transpose()?;
    let Some(lock) = lock(&cluster_dir, &spec.name).await? else {
        // If there is no state file, the other process is about to end.
        if let Ok(Some(state)) = cluster_dir.state() {
            running::check(spec, &state)?;
        }
        return Ok(Up::Running(Remote::new(cluster_dir.control_socket())));
    };

    let others = ports_of_other_clusters(root, &spec.name);
    let (reserved, replaced) = match plan_and_reserve(spec, &cluster_dir, seed, &others).await {
        Ok(prepared) => prepared,
        Err(error) => {
            vacate(&cluster_dir, &lock);
            return Err(error);
        }
    };
    // The earlier cluster is deleted as late as possible, so that it survives a wrong option or a taken port.
    if let Some(proof) = replaced {
        drop(registry::listen(&mut reserved.state.clone(), reserved.has_free_ports, &others)?);
        *deleted = delete(&proof, &lock, Deletion::Content)?;
    }

    let created = DeletionProof::from_unused(&cluster_dir, &lock);
    if let Some(proof) = &created {
        // A start that was killed may have left certificates for another cluster id.
        delete(proof, &lock, Deletion::Content)?;
    }
    let outcome = start(cluster_dir, lock.clone(), reserved, &others, started).await;
    if outcome.is_err()
        && let Some(proof) = created
    {
        // A new cluster that failed to start leaves no files behind. Errors are ignored, because leftover files do no
        // harm. The lock is still held, so no other process can start a cluster here in the meantime.
        let _ = delete(&proof, &lock, Deletion::Directory);
    }
    Ok(Up::Started(outcome?))
}

/// Finds mistakes in the options before `--fresh` deletes the data.
fn check_before_wiping(spec: &Spec) -> Result<(), UpError> {
    plan::check(spec)?;
    let listeners = plan::listeners(spec, None)?;
    if spec.metadata.is_none() {
        let nodes = plan::plan(spec, None, None, &BTreeSet::new(), String::new())?.nodes;
        let brokers = nodes.iter().filter(|planned| planned.node.roles.is_broker()).count();
        spec.topics.iter().try_for_each(|topic| check_topic(topic, brokers))?;
    }
    if spec.secure.is_none() {
        check_stores(&listeners)?;
    }
    Ok(())
}

fn check_topic(topic: &TopicSpec, brokers: usize) -> Result<(), PlanError> {
    let impossible = |reason| PlanError::Topic { name: topic.name.clone(), reason };
    topic_name::check(&topic.name).map_err(|error| impossible(error.to_string()))?;

    let replicas = topic.replication_factor.and_then(|factor| usize::try_from(factor).ok()).unwrap_or(1);
    if replicas > brokers {
        return Err(impossible(format!(
            "{replicas} replicas need as many brokers, and the cluster has {brokers}"
        )));
    }
    Ok(())
}

/// Loads the key stores of the listeners.
pub(crate) fn check_stores(listeners: &Listeners) -> Result<(), PlanError> {
    kr_server::check_tls(listeners).map_err(|reason| PlanError::PropertyValue { reason })
}

/// Maximum size of a metadata snapshot. It is enough for more than a million partitions.
const SEED_MAX_BYTES: u64 = 256 << 20;

/// Reads the initial metadata of a cluster.
fn seed(path: &Path) -> Result<Arc<Seed>, UpError> {
    let unusable = |why: String| UpError::Snapshot { path: path.to_owned(), why };
    let mut bytes = Vec::new();
    let read =
        std::fs::File::open(path).and_then(|file| file.take(SEED_MAX_BYTES + 1).read_to_end(&mut bytes));
    if read.map_err(|error| unusable(error.to_string()))? as u64 > SEED_MAX_BYTES {
        return Err(unusable(format!("it has more than {} MiB", SEED_MAX_BYTES >> 20)));
    }
    Seed::read(&bytes).map(Arc::new).map_err(|error| unusable(error.to_string()))
}

/// Plans the cluster and reserves its ports. Also returns the proof for an earlier cluster that must be deleted first.
async fn plan_and_reserve(
    spec: &Spec,
    cluster_dir: &ClusterDir,
    seed: Option<Arc<Seed>>,
    others: &BTreeMap<u16, String>,
) -> Result<(Reserved, Option<DeletionProof>), UpError> {
    let replaced = replaced_cluster(cluster_dir, spec)?;
    let observed = if replaced.is_some() { None } else { existing_state(cluster_dir, spec)? };
    observed.iter().try_for_each(|state| crate::check_log_dirs(cluster_dir, state))?;

    check_advertised_address(spec, cluster_dir)?;

    let taken = others.keys().copied().collect();
    let new_id = kr_wire::ids::uuid_text(random_id());
    let mut plan = plan::plan(spec, seed.as_deref(), observed.as_ref(), &taken, new_id)?;
    open_files::raise(plan.nodes.len())?;
    if replaced.is_none() {
        for planned in &plan.nodes {
            check_identity(cluster_dir, &plan.state, planned, &RealDisk::default())?;
        }
    }

    let hosts = match (reserve_ports_with_retry(&plan, others).await, &observed) {
        // With `--port 0`, a cluster keeps its ports as long as they are free.
        (Err(UpError::Port(PortError::Taken { .. })), Some(observed)) if spec.port == Some(0) => {
            plan::move_ports(&mut plan.nodes, spec, observed)?;
            reserve_ports_with_retry(&plan, others).await?
        }
        (hosts, _) => hosts?,
    };
    registry::give_up_taken_port(&mut plan.state, spec);

    let nodes = hosts.iter().map(|host| host.node.clone()).collect();
    cluster_dir.check_names(&State { nodes, ..plan.state.clone() })?;

    let has_free_ports =
        spec.port == Some(0) || plan.nodes.iter().any(|node| node.broker_port == Some(PortRule::Any));
    let users = spec.scram_credentials.iter().map(|credential| credential.record()).collect();
    let reserved =
        Reserved { state: plan.state, hosts, seed, users, is_new: observed.is_none(), has_free_ports };
    Ok((reserved, replaced))
}

/// Refuses the address of a proxy or a published port that leads to another running cluster.
fn check_advertised_address(spec: &Spec, cluster_dir: &ClusterDir) -> Result<(), PlanError> {
    let Some(address) = spec.advertise.as_ref().filter(|address| address.port.is_some()) else {
        return Ok(());
    };
    let has_address = |other: &ClusterDir| {
        other.is_running()
            && matches!(other.state(), Ok(Some(state)) if state.advertise.as_ref() == Some(address))
    };
    match ClusterDir::all(cluster_dir.root()).iter().find(|other| *other != cluster_dir && has_address(other))
    {
        Some(other) => {
            Err(PlanError::Conflict(format!("cluster \"{}\" already advertises {address}", other.name())))
        }
        None => Ok(()),
    }
}

/// Creates the directory and takes its lock. Returns `None` if another process holds the lock and responds.
pub(crate) async fn lock(cluster_dir: &ClusterDir, name: &str) -> Result<Option<ClusterLock>, UpError> {
    let began = Instant::now();
    let remote = Remote::new(cluster_dir.control_socket());
    loop {
        cluster_dir.create()?;
        match cluster_dir.lock() {
            Ok(Some(lock)) => return Ok(Some(lock)),
            Ok(None) => {}
            // An ephemeral cluster that was ending has deleted the directory.
            Err(error) if error.kind() == io::ErrorKind::NotFound && began.elapsed() < BUSY_TIMEOUT => {
                continue;
            }
            Err(source) => return Err(UpError::disk("lock", &cluster_dir.dir().join(LOCK), source)),
        }
        if remote.status().await.is_ok() {
            return Ok(None);
        }
        if began.elapsed() > BUSY_TIMEOUT {
            return Err(UpError::Busy { name: name.to_owned() });
        }
        tokio::time::sleep(BUSY_POLL).await;
    }
}

impl ClusterDir {
    /// Gives a stopped cluster its earlier ports and settings again, after a start that was refused. A cluster that has got
    /// other nodes keeps its state.
    ///
    /// # Errors
    /// Fails if the state cannot be written.
    pub fn restore_state(&self, earlier: &State) -> Result<(), UpError> {
        let Ok(Some(_lock)) = self.lock() else { return Ok(()) };
        let identity = |state: &State| (state.cluster_id.clone(), state.nodes.len(), state.log_dirs);
        if !self.state().is_ok_and(|now| now.as_ref().map(identity) == Some(identity(earlier))) {
            return Ok(());
        }
        earlier.write(self.dir()).map_err(|source| UpError::disk("write", self.dir(), source))
    }
}

impl DeletionProof {
    /// Locks a stopped cluster as a start does, and deletes its directory.
    ///
    /// # Errors
    /// Fails if the cluster runs or was recreated, or a file cannot be deleted.
    pub async fn delete_cluster(self) -> Result<(), UpError> {
        let cluster_dir = self.cluster_dir();
        let lock = lock(cluster_dir, &cluster_dir.name()).await?.ok_or_else(|| cluster_dir.in_use_error())?;
        delete(&self, &lock, Deletion::Directory).map(drop)
    }
}

/// Returns the proof for a cluster that the start replaces: with `--fresh`, or an ephemeral one whose process was killed.
fn replaced_cluster(cluster_dir: &ClusterDir, spec: &Spec) -> Result<Option<DeletionProof>, UpError> {
    match (&spec.fresh, cluster_dir.state()) {
        // With `--fresh`, an unreadable state is deleted too.
        (Some(naming), _) if cluster_dir.holds_state() => {
            DeletionProof::from_naming(cluster_dir, naming).map(Some)
        }
        (_, Ok(Some(state))) => Ok(DeletionProof::from_ephemeral(cluster_dir, &state)),
        _ => Ok(None),
    }
}

/// Returns the state of the cluster that starts again, if there is one.
fn existing_state(cluster_dir: &ClusterDir, spec: &Spec) -> Result<Option<State>, UpError> {
    let dir = cluster_dir.dir();
    let path = dir.join(crate::state_file::FILE_NAME);
    let state = match cluster_dir.state() {
        Ok(state) => state,
        Err(StateError::Io(source)) => return Err(UpError::disk("read", &path, source)),
        Err(error) => return Err(UpError::State { path, why: error.to_string() }),
    };
    if state.is_some() && spec.ephemeral {
        return Err(UpError::KeepsData { name: spec.name.clone() });
    }
    if state.is_none() {
        let foreign =
            cluster_dir.obstacle_to_new_cluster().map_err(|source| UpError::disk("read", dir, source))?;
        if let Some(name) = foreign {
            let why = format!("it contains {name} but no {}", crate::state_file::FILE_NAME);
            return Err(UpError::Foreign { path: dir.to_owned(), why });
        }
    }
    Ok(state)
}

/// Cluster whose nodes have their ports.
pub(crate) struct Reserved {
    pub(crate) state: State,
    pub(crate) hosts: Vec<Host>,
    pub(crate) seed: Option<Arc<Seed>>,
    /// SCRAM credentials that a new cluster begins with.
    pub(crate) users: Vec<MetadataRecord>,
    /// True if no node has a directory yet.
    pub(crate) is_new: bool,
    /// True if the brokers got any free ports instead of the usual ones.
    pub(crate) has_free_ports: bool,
}

/// Returns the listeners in the properties, if their key stores and trust stores can be used.
fn usable_listeners(properties: &BTreeMap<String, String>) -> Result<Listeners, UpError> {
    let listeners = properties::listeners(properties)?;
    check_stores(&listeners)?;
    Ok(listeners)
}

/// Writes the state of a cluster, and starts its nodes and its tasks. Also starts the schema registry and the OAuth
/// token endpoint, if the cluster has them. `others` has the ports of other clusters.
pub(crate) async fn start(
    cluster_dir: ClusterDir,
    lock: ClusterLock,
    Reserved { mut state, hosts, seed, users, is_new, has_free_ports }: Reserved,
    others: &BTreeMap<u16, String>,
    started: Instant,
) -> Result<Cluster, UpError> {
    let file_shares = open_files::raise(hosts.len())?;

    // The state gets all its ports first, because the client files and the state file contain them.
    state.nodes = hosts.iter().map(|host| host.node.clone()).collect();
    let registry_sockets = registry::listen(&mut state, has_free_ports, others)?;
    let (ended, _) = watch::channel(None);
    start_token_endpoint(&cluster_dir, &mut state, others, &ended)?;

    let mut settings = secure::prepare(&cluster_dir, &state)?;
    settings.first_records.splice(..0, users);
    let listeners = usable_listeners(&settings.properties)?;
    let network = MemoryNetwork::avoiding(former_ports(&cluster_dir, &state));
    let control_socket = publish(&cluster_dir, &mut state)?;

    // The site has everything from which nodes are started, now and after a fault.
    let (fault_rules, node_secret) = (kr_node::FaultRules::default(), random_secret());
    let replication_defaults = properties::replication_defaults(&state);
    let traffic = Arc::new(Traffic::with_log(logs::sink(&cluster_dir, REQUESTS_LOG)));
    let site = Site {
        cluster_dir: cluster_dir.clone(),
        state: state.clone(),
        disk: RealDisk::new(file_shares.data_files),
        flush: FlushPool::default(),
        network,
        syncs: syncs(&state),
        shares: file_shares,
        seed,
        node_secret: node_secret.clone(),
        fault_rules: fault_rules.clone(),
        traffic: Arc::clone(&traffic),
        settings,
        replication: replication_defaults.clone(),
    };

    if is_new && state.has_dynamic_quorum {
        site.format_with_voters()?;
    }

    let state = watch::Sender::new(Arc::new(state));
    let start_registry = |sockets| registry::start(sockets, &site, state.subscribe(), &listeners);
    let registry = registry_sockets.map(start_registry).transpose()?;

    // The dispatcher owns the nodes. The cluster reaches them only through these channels.
    let (commands, inbox) = mpsc::channel(COMMANDS);
    let (notices, _) = broadcast::channel(NOTICES);
    let unbalanced_restart = watch::Sender::new((!is_new).then_some(started));
    let mut dispatcher =
        Dispatcher::new(site, hosts, commands.downgrade(), notices.clone(), unbalanced_restart.clone());
    dispatcher.start_all();
    tokio::spawn(dispatcher.run(inbox));

    let inner = Arc::new(Inner {
        cluster_dir,
        state,
        commands,
        notices,
        started,
        node_secret,
        is_secured: listeners.is_secured,
        registry,
        fault_rules,
        unused_rules: Default::default(),
        traffic,
        lock: Mutex::new(Some(lock)),
        unbalanced_restart,
        ended,
        replication: Mutex::new(replication_defaults),
        reshaping: tokio::sync::Mutex::default(),
    });
    spawn_tasks(control_socket, &inner);
    Ok(Cluster::new(inner))
}

/// Returns the ports that the cluster gives up with this start. Its metadata still names them, and the original of a copied
/// directory may be listening there.
fn former_ports(cluster_dir: &ClusterDir, state: &State) -> BTreeSet<u16> {
    // A new cluster has no earlier state, and a damaged one was refused or deleted before.
    let earlier = cluster_dir.state().ok().flatten();
    let current: BTreeSet<u16> = state.nodes.iter().flat_map(NodeState::ports).collect();
    let nodes = earlier.iter().flat_map(|earlier| &earlier.nodes);
    nodes.flat_map(NodeState::ports).filter(|port| !current.contains(port)).collect()
}

/// Returns the policy for syncs. Only the profile `real` makes the quorum wait for the drive.
fn syncs(state: &State) -> Syncs {
    match state.profile {
        Profile::Real => Syncs::Immediate,
        Profile::Fast if state.ephemeral => Syncs::Skipped,
        Profile::Fast => Syncs::Deferred(DeferredSyncs::default()),
    }
}

/// Starts the tasks that end with the cluster.
fn spawn_tasks(socket: LocalListener, inner: &Arc<Inner>) {
    tokio::spawn(control::serve(socket, Arc::downgrade(inner)));
    tokio::spawn(cluster::stalls::watch(&inner.state.borrow(), Arc::downgrade(inner)));
    tokio::spawn(cluster::leaders::balance_after_restarts(
        inner.unbalanced_restart.subscribe(),
        Arc::downgrade(inner),
    ));
    tokio::spawn(cluster::watch_directory(Arc::downgrade(inner)));
    kr_os::heap::release_when_idle(Arc::downgrade(inner));
}

/// Writes the state with the id of this process, and binds the control socket.
fn publish(cluster_dir: &ClusterDir, state: &mut State) -> Result<LocalListener, UpError> {
    let mut paths = names::log_dirs(state);
    paths.extend([crate::state_file::FILE_NAME, CONTROL].map(str::to_owned));
    cluster_dir.claim(&paths)?;
    cluster_dir.with_manifest(|manifest| manifest.set_cluster(&state.cluster_id))?;

    state.pid = Some(std::process::id());
    state.is_relocated = false;
    state.ephemeral_dir = state.ephemeral.then(|| cluster_dir.real_path());
    state.write(cluster_dir.dir()).map_err(|source| UpError::disk("write", cluster_dir.dir(), source))?;
    let path = cluster_dir.control_socket();
    local_socket::bind(&path).map_err(|source| UpError::disk("listen on", &path, source))
}

/// With OAuth, serves tokens until the cluster ends, on the port of the last run if that is free.
fn start_token_endpoint(
    cluster_dir: &ClusterDir,
    state: &mut State,
    others: &BTreeMap<u16, String>,
    ended: &watch::Sender<Option<End>>,
) -> Result<(), UpError> {
    if state.secure != Some(SecureMode::Oauth) {
        return Ok(());
    }

    let promised = others.keys().copied().chain(state.nodes.iter().flat_map(NodeState::ports)).collect();
    let rule = state.token_port.map_or(PortRule::Any, PortRule::From);
    let mut port = take(rule, &addresses(state.listen), &promised, others)?;
    let endpoint = TokenEndpoint::open(cluster_dir)?;
    endpoint
        .spawn(port.listen().map_err(|source| PortError::Refused { port: port.number(), source })?, ended);
    state.token_port = Some(port.number());
    Ok(())
}

/// Rejects a node directory that was formatted for another node or cluster, before anything is changed.
fn check_identity(
    cluster_dir: &ClusterDir,
    state: &State,
    planned: &NodePlan,
    disk: &RealDisk,
) -> Result<(), UpError> {
    let path = cluster_dir.dir().join(planned.node.dir_name());
    let foreign = |why: String| UpError::Foreign { path: path.clone(), why };
    let meta = match MetaProperties::read(disk, &path) {
        Ok(Some(meta)) => meta,
        Ok(None) => return Ok(()),
        Err(LogError::Io { action, path, source }) => return Err(UpError::disk(action, &path, source)),
        Err(error) => return Err(foreign(error.to_string())),
    };
    if let Some(other) = meta.cluster_id.filter(|id| *id != state.cluster_id) {
        return Err(foreign(format!("it belongs to cluster id {other}, not to {}", state.cluster_id)));
    }
    match meta.node_id {
        Some(other) if other.0 != planned.node.id => Err(foreign(format!("it belongs to node {other}"))),
        _ => Ok(()),
    }
}

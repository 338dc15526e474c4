//! Creates a cluster around log directories that the caller provides: from an import, or from a snapshot.
//!
//! The caller fills a staging directory, so an earlier cluster with the same name stays intact until the data is
//! complete. The content of the log directories is not examined here.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Instant;

use kr_maps::CollectMap;
use kr_node::Roles;
use kr_wire::metadata_records::MetadataRecord;

use crate::cluster::Cluster;
use crate::cluster_dir::{ClusterDir, ClusterLock};
use crate::deletion::{DeletedCluster, Deletion, DeletionProof, delete, discard_staging, vacate};
use crate::error::UpError;
use crate::handover::copy_security;
use crate::names::STAGING;
use crate::nodes::host::{Host, random_id};
use crate::nodes::reservation::{ports_of_other_clusters, reserve_ports_with_retry};
use crate::plan::error::PlanError;
use crate::plan::properties;
use crate::plan::{self, NodePlan, Plan, PortRule};
use crate::secure;
use crate::spec::naming::Naming;
use crate::spec::{Layout, Spec};
use crate::state_file::{NodeState, State};
use crate::up::{self, Reserved};

/// Node that a cluster takes over.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AdoptedNode {
    /// `node.id`
    pub id: i32,
    /// `process.roles`
    pub roles: Roles,
    /// `broker.rack`
    pub rack: Option<String>,
}

/// Identity and nodes that a cluster takes over.
#[derive(Clone, Debug)]
pub struct AdoptedNodes {
    /// `cluster.id`
    pub cluster_id: String,
    /// Nodes, ordered by id.
    pub nodes: Vec<AdoptedNode>,
    /// Number of log directories of each broker.
    pub log_dirs: u32,
    /// True if the metadata log names the voters.
    pub has_dynamic_quorum: bool,
}

/// Cluster whose log directories are being filled. Dropping it discards them.
#[derive(Debug)]
pub struct Adoption {
    cluster_dir: ClusterDir,
    lock: ClusterLock,
    proof: DeletionProof,
    state: State,
    /// Nodes with their ports, which stay reserved while the directories are filled.
    hosts: Vec<Host>,
    is_returning: bool,
}

impl Adoption {
    /// Locks the cluster's directory, plans the cluster and selects its ports. With [`Spec::fresh`], it may replace a
    /// stopped cluster.
    ///
    /// # Errors
    /// Fails if the cluster exists or runs, the options are invalid, or a port is taken.
    pub async fn begin(root: &Path, spec: &Spec, adopted: &AdoptedNodes) -> Result<Self, UpError> {
        let origins = origins(root, &spec.name, &adopted.cluster_id);
        let naming = spec.fresh.clone().map(|naming| naming.with_candidates(origins));
        let (mut adoption, earlier) = Self::lock(root, spec, naming.as_ref()).await?;
        let earlier = earlier.filter(|earlier| {
            earlier.cluster_id == adopted.cluster_id
                && (spec.secure.is_none() || spec.secure == earlier.secure)
        });
        let others = ports_of_other_clusters(root, &spec.name);
        let plan = plan_adopted(spec, adopted, earlier.as_ref(), &others.keys().copied().collect())?;
        adoption.reserve(plan, &others).await?;
        adoption.is_returning = earlier.is_some();
        Ok(adoption)
    }

    /// Like [`Adoption::begin`], for a cluster with the nodes and settings of `saved`, and with the certificates and users
    /// in `saved_dir`. A new cluster gets its own id and free ports. One that is replaced keeps both.
    ///
    /// # Errors
    /// Fails like [`Adoption::begin`], or if an option does not fit the saved cluster.
    pub async fn begin_copy(
        root: &Path,
        spec: &Spec,
        saved: &State,
        saved_dir: &Path,
    ) -> Result<Self, UpError> {
        let (mut adoption, earlier) = Self::lock(root, spec, spec.fresh.as_ref()).await?;
        let plan = plan_copy(spec, saved, earlier.as_ref())?;
        adoption.reserve(plan, &ports_of_other_clusters(root, &spec.name)).await?;
        copy_security(saved, saved_dir, &adoption.cluster_dir.staging())?;
        Ok(adoption)
    }

    /// Returns an adoption without nodes, and the state of the cluster that it replaces, if that can be read. Without
    /// `naming`, it replaces none.
    async fn lock(
        root: &Path,
        spec: &Spec,
        naming: Option<&Naming>,
    ) -> Result<(Self, Option<State>), UpError> {
        plan::check(spec)?;
        let cluster_dir = ClusterDir::of(root, &spec.name);
        // These refusals come before any advice to stop the cluster.
        if cluster_dir.holds_state() {
            proof_for_existing(&cluster_dir, naming)?;
        }

        let lock = up::lock(&cluster_dir, &spec.name).await?.ok_or_else(|| cluster_dir.in_use_error())?;
        let proof = if cluster_dir.holds_state() {
            proof_for_existing(&cluster_dir, naming)
        } else {
            proof_for_new(&cluster_dir, &lock)
        };
        let proof = proof.inspect_err(|_| vacate(&cluster_dir, &lock))?;

        // From here on, a failure removes the directory of a new cluster.
        let earlier = cluster_dir.state().ok().flatten();
        let state = State::new(spec.name.clone(), String::new(), spec.profile.unwrap_or_default(), false);
        Ok((Self { cluster_dir, lock, proof, state, hosts: Vec::new(), is_returning: false }, earlier))
    }

    /// Reserves the ports of a plan, and creates an empty staging directory.
    async fn reserve(&mut self, plan: Plan, others: &BTreeMap<u16, String>) -> Result<(), UpError> {
        self.hosts = reserve_ports_with_retry(&plan, others).await?;
        self.state = State { nodes: self.hosts.iter().map(|host| host.node.clone()).collect(), ..plan.state };
        self.cluster_dir.check_names(&self.state)?;
        self.cluster_dir.claim(&[STAGING])?;
        let staging = self.cluster_dir.staging();
        fs::create_dir(&staging).map_err(|source| UpError::disk("create", &staging, source))
    }

    /// Returns the directory that the cluster will have.
    pub fn dir(&self) -> &Path {
        self.cluster_dir.dir()
    }

    /// Returns the state that the cluster will have.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns true if the data replaces that of the same cluster, which keeps its ports, settings and users.
    pub fn is_returning(&self) -> bool {
        self.is_returning
    }

    /// Returns the paths at which the caller creates the log directories of a node.
    pub fn log_dirs(&self, node: &NodeState) -> Vec<PathBuf> {
        node.log_dir_names(self.state.log_dirs)
            .iter()
            .map(|name| self.cluster_dir.staging().join(name))
            .collect()
    }

    /// Creates the files of a secured cluster after [`Adoption::begin`]. Returns the credentials of new users, which the
    /// caller adds to the metadata.
    ///
    /// # Errors
    /// Fails if a file cannot be written.
    pub fn prepare_security(&self) -> Result<Vec<MetadataRecord>, UpError> {
        let staging = self.cluster_dir.staging();
        if self.is_returning {
            return copy_security(&self.state, self.dir(), &staging).map(|()| Vec::new());
        }
        // The client files get their final paths when the cluster starts.
        Ok(secure::prepare(&ClusterDir::exported(&staging), &self.state)?.first_records)
    }

    /// Replaces the earlier cluster by the new content. The cluster can then be started. Returns the earlier one.
    ///
    /// # Errors
    /// Fails if a directory cannot be moved, or the state cannot be written.
    pub fn finish(self) -> Result<Option<DeletedCluster>, UpError> {
        self.replace_earlier()
    }

    /// Like [`Adoption::finish`], and starts the nodes without releasing the lock or the ports in between. Sets
    /// `deleted` if it replaces a cluster, even if the start fails afterwards.
    ///
    /// # Errors
    /// Fails like [`Adoption::finish`] and [`crate::up`].
    pub async fn start(mut self, deleted: &mut Option<DeletedCluster>) -> Result<Cluster, UpError> {
        // A mistake in the settings must not cost the earlier cluster.
        let staged = secure::prepare(&ClusterDir::exported(&self.cluster_dir.staging()), &self.state)?;
        up::check_stores(&properties::listeners(&staged.properties)?)?;
        *deleted = self.replace_earlier()?;
        let others = ports_of_other_clusters(self.cluster_dir.root(), &self.state.name);
        let hosts = std::mem::take(&mut self.hosts);
        let reserved = Reserved {
            state: self.state.clone(),
            hosts,
            seed: None,
            users: Vec::new(),
            is_new: false,
            has_free_ports: true,
        };
        up::start(self.cluster_dir.clone(), self.lock.clone(), reserved, &others, Instant::now()).await
    }

    fn replace_earlier(&self) -> Result<Option<DeletedCluster>, UpError> {
        let staging = self.cluster_dir.staging();
        self.state.write(&staging).map_err(|source| UpError::disk("write", self.dir(), source))?;
        delete(&self.proof, &self.lock, Deletion::Replacement)
    }
}

impl Drop for Adoption {
    fn drop(&mut self) {
        discard_staging(&self.cluster_dir);
        vacate(&self.cluster_dir, &self.lock);
    }
}

/// Returns the names of the local clusters that data with this cluster id comes from, unless `target` is one of them.
fn origins(root: &Path, target: &str, cluster_id: &str) -> Vec<String> {
    let has_id = |dir: &&ClusterDir| matches!(dir.state(), Ok(Some(state)) if state.cluster_id == cluster_id);
    let names: Vec<String> = ClusterDir::all(root).iter().filter(has_id).map(ClusterDir::name).collect();
    if names.iter().any(|name| name == target) { Vec::new() } else { names }
}

fn proof_for_existing(cluster_dir: &ClusterDir, naming: Option<&Naming>) -> Result<DeletionProof, UpError> {
    let naming = naming.ok_or_else(|| UpError::Exists { name: cluster_dir.name() })?;
    DeletionProof::from_naming(cluster_dir, naming)
}

fn proof_for_new(cluster_dir: &ClusterDir, lock: &ClusterLock) -> Result<DeletionProof, UpError> {
    let dir = cluster_dir.dir();
    let foreign =
        cluster_dir.obstacle_to_new_cluster().map_err(|source| UpError::disk("read", dir, source))?;
    DeletionProof::from_unused(cluster_dir, lock).ok_or_else(|| {
        let why = format!("it contains {}", foreign.as_deref().unwrap_or("other files"));
        UpError::Foreign { path: dir.to_owned(), why }
    })
}

/// Plans a cluster with the adopted nodes. `taken` are ports that it must avoid.
///
/// `earlier` is the same cluster before it was exported. Its settings are kept, and so are its ports unless `spec` has one.
fn plan_adopted(
    spec: &Spec,
    adopted: &AdoptedNodes,
    earlier: Option<&State>,
    taken: &BTreeSet<u16>,
) -> Result<Plan, PlanError> {
    let brokers = adopted.nodes.iter().filter(|node| node.roles.is_broker()).count();
    let separate = spec_with_separate_roles(spec, adopted, earlier);

    // A plan with separate roles has one port rule for each broker and each controller. The adopted nodes replace its
    // nodes, and take these rules in order.
    let mut plan = plan::plan(&separate, None, None, taken, String::new())?;
    let (for_brokers, for_controllers) = plan.nodes.split_at(brokers);
    let mut broker_ports = for_brokers.iter().filter_map(|planned| planned.broker_port);
    let mut controller_ports = for_controllers.iter().filter_map(|planned| planned.controller_port);

    let mut nodes = Vec::new();
    for AdoptedNode { id, roles, rack } in &adopted.nodes {
        let mut planned = NodePlan::new(*id, *roles);
        planned.node.rack.clone_from(rack);
        if roles.is_broker() {
            planned.broker_port = broker_ports.next();
        }
        if roles.is_controller() {
            planned.controller_port = controller_ports.next();
        }
        if spec.port.is_none()
            && let Some(earlier_node) = earlier.and_then(|state| state.node(*id))
        {
            keep_ports(&mut planned, earlier_node);
            planned.node.listener_ports.clone_from(&earlier_node.listener_ports);
        }
        nodes.push(planned);
    }
    plan.nodes = nodes;

    plan.state.is_copy = earlier.is_none_or(|earlier| earlier.is_copy);
    plan.state.is_imported = earlier.is_none_or(|earlier| earlier.is_imported);
    plan.state.token_port = earlier.and_then(|earlier| earlier.token_port);
    plan.state.has_dynamic_quorum = adopted.has_dynamic_quorum;
    if let Some(earlier) = earlier {
        plan.state.registry_port = earlier.registry_port;
        plan.state.authority_of.clone_from(&earlier.authority_of);
        plan.state.node_properties.clone_from(&earlier.node_properties);
        plan.state.node_properties.retain(|id, _| adopted.nodes.iter().any(|node| node.id == *id));
    }
    plan.set_node_properties(spec)?;
    Ok(plan)
}

/// Returns the options for a new cluster with as many brokers and controllers as the adopted nodes have, each in a node
/// of its own, and with the settings of `earlier`.
fn spec_with_separate_roles(spec: &Spec, adopted: &AdoptedNodes, earlier: Option<&State>) -> Spec {
    let count =
        |has_role: fn(Roles) -> bool| adopted.nodes.iter().filter(|node| has_role(node.roles)).count();
    let mut separate = Spec {
        nodes: Some(count(Roles::is_broker) as u32),
        controllers: Some(count(Roles::is_controller) as u32),
        layout: Some(Layout::Separate),
        log_dirs: Some(adopted.log_dirs),
        copy_of: Some(adopted.cluster_id.clone()),
        node_properties: BTreeMap::new(),
        ..spec.clone()
    };
    if let Some(earlier) = earlier {
        separate.properties =
            earlier.properties.clone().into_iter().chain(spec.properties.clone()).collect_map();
        separate.profile = spec.profile.or(Some(earlier.profile));
        separate.secure = earlier.secure;
        separate.port = spec.port.or(Some(0));
    }
    separate
}

/// Gives the broker and controller listeners of a node the ports that they had before.
fn keep_ports(planned: &mut NodePlan, earlier: &NodeState) {
    planned.broker_port = planned.broker_port.map(|rule| keep_port(earlier.broker_port, rule));
    planned.controller_port = planned.controller_port.map(|rule| keep_port(earlier.controller_port, rule));
}

/// Returns the rule that keeps a node's earlier port, or `fallback` if that port is 0, which stands for none.
fn keep_port(earlier_port: u16, fallback: PortRule) -> PortRule {
    if earlier_port == 0 { fallback } else { PortRule::Exactly(earlier_port) }
}

/// Plans a cluster like a saved one, on other ports and with retention paused.
///
/// `earlier` is the cluster that it replaces. Its id is kept, and so are its ports unless `spec` has one.
fn plan_copy(spec: &Spec, saved: &State, earlier: Option<&State>) -> Result<Plan, PlanError> {
    let state = State { ephemeral: spec.ephemeral, ephemeral_dir: None, ..state_of_copy(saved, earlier) };

    let any_port = Spec { port: Some(0), ..spec.clone() };
    let mut plan = plan::plan(&any_port, None, Some(&state), &BTreeSet::new(), String::new())?;
    plan.state.name.clone_from(&spec.name);

    // The plan still has the ports of the saved cluster, so new ones replace them.
    let brokers = plan.nodes.iter().filter(|planned| planned.node.roles.is_broker()).count() as u32;
    let port_spec = if spec.port.is_some() { spec } else { &any_port };
    let first_port = plan::first_port(port_spec, brokers, &BTreeSet::new())?;
    plan::assign_ports(&mut plan.nodes, first_port);

    if spec.port.is_none()
        && let Some(earlier) = earlier
    {
        let has_same_listeners =
            earlier.properties.get("listeners") == plan.state.properties.get("listeners");
        for planned in &mut plan.nodes {
            let Some(earlier_node) = earlier.node(planned.node.id) else { continue };
            keep_ports(planned, earlier_node);
            if planned.node.roles.is_broker() && has_same_listeners {
                planned.node.listener_ports.clone_from(&earlier_node.listener_ports);
            }
        }
    }
    Ok(plan)
}

/// Returns the state of a saved cluster with retention paused, and with the identity of `earlier` or a new one.
fn state_of_copy(saved: &State, earlier: Option<&State>) -> State {
    let new_id = || kr_wire::ids::uuid_text(random_id());
    let cluster_id = earlier.map_or_else(new_id, |earlier| earlier.cluster_id.clone());
    // The copy keeps the certificates, so it records which cluster created their authority.
    let authority_of = saved.authority_of.clone().unwrap_or_else(|| saved.cluster_id.clone());
    let mut state = State {
        authority_of: (saved.secure.is_some() && authority_of != cluster_id).then_some(authority_of),
        cluster_id,
        is_copy: earlier.is_some_and(|earlier| earlier.is_copy),
        token_port: earlier.and_then(|earlier| earlier.token_port),
        // A saved registry gets the earlier port, or 0, which lets the start choose one.
        registry_port: saved
            .registry_port
            .map(|_| earlier.and_then(|earlier| earlier.registry_port).unwrap_or(0)),
        ..saved.clone()
    };
    properties::pause_retention(&mut state);
    state
}

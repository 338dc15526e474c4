//! Creates a stopped cluster around log directories that the caller provides.
//!
//! The caller fills a staging directory, so an earlier cluster with the same name stays intact until the data is
//! complete. The content of the log directories is not examined here.

use std::fs;
use std::path::{Path, PathBuf};

use kr_node::Roles;
use kr_wire::metadata_records::MetadataRecord;

use crate::cluster_dir::{ClusterDir, ClusterLock, SECURITY};
use crate::error::UpError;
use crate::plan::{self, NodePlan, Plan, PortRule};
use crate::plan_error::PlanError;
use crate::reservation::{ports_of_other_clusters, reserve_ports_with_retry};
use crate::secure;
use crate::spec::{Layout, Spec};
use crate::state_file::{NodeState, State};
use crate::up::lock;

/// Name of the staging directory. With this suffix, a leftover does not prevent a new cluster.
const STAGING: &str = "import.tmp";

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
}

/// Cluster whose log directories are being filled. Dropping it discards them.
#[derive(Debug)]
pub struct Adoption {
    cluster_dir: ClusterDir,
    _lock: ClusterLock,
    state: State,
    is_returning: bool,
}

impl Adoption {
    /// Locks the cluster's directory, plans the cluster and selects its ports. With [`Spec::fresh`], it may replace a
    /// stopped cluster.
    ///
    /// # Errors
    /// Fails if the cluster exists or runs, the options are invalid, or a port is taken.
    pub async fn begin(root: &Path, spec: &Spec, adopted: &AdoptedNodes) -> Result<Self, UpError> {
        plan::check(spec)?;
        let cluster_dir = ClusterDir::of(root, &spec.name);
        let name = || spec.name.clone();
        if cluster_dir.holds_state() && !spec.fresh {
            return Err(UpError::Exists { name: name() });
        }
        let lock = lock(&cluster_dir, &spec.name).await?.ok_or_else(|| UpError::InUse { name: name() })?;
        // From here on, a failure removes the directory of a new cluster.
        let state = State::new(name(), adopted.cluster_id.clone(), spec.profile.unwrap_or_default(), false);
        let mut adoption = Self { cluster_dir, _lock: lock, state, is_returning: false };
        let earlier = adoption.earlier_state(spec)?.filter(|earlier| {
            earlier.cluster_id == adopted.cluster_id
                && (spec.secure.is_none() || spec.secure == earlier.secure)
        });
        let others = ports_of_other_clusters(root, &spec.name);
        let plan = plan_adopted(spec, adopted, earlier.as_ref(), &others.keys().copied().collect())?;
        let hosts = reserve_ports_with_retry(&plan, &others).await?;
        adoption.state = plan.state;
        adoption.state.nodes = hosts.into_iter().map(|host| host.node).collect();
        adoption.is_returning = earlier.is_some();
        let staging = adoption.staging();
        let _ = fs::remove_dir_all(&staging);
        fs::create_dir(&staging).map_err(|source| UpError::disk("create", &staging, source))?;
        Ok(adoption)
    }

    /// Returns the state of the cluster that is replaced, if it can be read.
    fn earlier_state(&self, spec: &Spec) -> Result<Option<State>, UpError> {
        let dir = self.cluster_dir.dir();
        if self.cluster_dir.holds_state() {
            let exists = || UpError::Exists { name: spec.name.clone() };
            return spec.fresh.then(|| self.cluster_dir.state().ok().flatten()).ok_or_else(exists);
        }
        match self.cluster_dir.holds_foreign_files().map_err(|source| UpError::disk("read", dir, source))? {
            Some(name) => Err(UpError::Foreign { path: dir.to_owned(), why: format!("it contains {name}") }),
            None => Ok(None),
        }
    }

    fn staging(&self) -> PathBuf {
        self.cluster_dir.dir().join(STAGING)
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
        node.log_dir_names(self.state.log_dirs).iter().map(|name| self.staging().join(name)).collect()
    }

    /// Deletes the earlier cluster, and creates the files of a secured one. Returns the credentials of new users, which
    /// the caller adds to the metadata.
    ///
    /// # Errors
    /// Fails if a file cannot be deleted or written.
    pub fn replace_earlier(&self) -> Result<Vec<MetadataRecord>, UpError> {
        let kept: &[&str] =
            if self.is_returning { &[STAGING, SECURITY, crate::state_file::FILE_NAME] } else { &[STAGING] };
        let wiped = self.cluster_dir.wipe_except(kept);
        wiped.map_err(|source| UpError::disk("empty", self.cluster_dir.dir(), source))?;
        if self.is_returning {
            return Ok(Vec::new());
        }
        Ok(secure::prepare(&self.cluster_dir, &self.state)?.first_records)
    }

    /// Moves the log directories into place, and writes the state. The cluster can then be started.
    ///
    /// # Errors
    /// Fails if a directory cannot be moved, or the state cannot be written.
    pub fn finish(self) -> Result<(), UpError> {
        let dir = self.cluster_dir.dir();
        let failed = |source| UpError::disk("write", dir, source);
        for entry in fs::read_dir(self.staging()).map_err(failed)? {
            let entry = entry.map_err(failed)?;
            fs::rename(entry.path(), dir.join(entry.file_name())).map_err(failed)?;
        }
        self.state.write(dir).map_err(failed)
    }
}

impl Drop for Adoption {
    fn drop(&mut self) {
        // The next import removes what is left after an error.
        let _ = fs::remove_dir_all(self.staging());
        if !self.cluster_dir.holds_state() {
            self.cluster_dir.vacate();
        }
    }
}

/// Plans a cluster with the adopted nodes. `earlier` is the same cluster before it was exported.
fn plan_adopted(
    spec: &Spec,
    adopted: &AdoptedNodes,
    earlier: Option<&State>,
    taken: &std::collections::BTreeSet<u16>,
) -> Result<Plan, PlanError> {
    let count =
        |has_role: fn(Roles) -> bool| adopted.nodes.iter().filter(|node| has_role(node.roles)).count();
    let brokers = count(Roles::is_broker);
    let mut separate = Spec {
        nodes: Some(brokers as u32),
        controllers: Some(count(Roles::is_controller) as u32),
        layout: Some(Layout::Separate),
        log_dirs: Some(adopted.log_dirs),
        copy_of: Some(adopted.cluster_id.clone()),
        ..spec.clone()
    };
    if let Some(earlier) = earlier {
        separate.properties = earlier.properties.clone().into_iter().chain(spec.properties.clone()).collect();
        separate.profile = spec.profile.or(Some(earlier.profile));
        separate.secure = earlier.secure;
        separate.port = spec.port.or(Some(0));
    }
    // A cluster with separate roles has one port rule for each broker and each controller.
    let mut plan = plan::plan(&separate, None, None, taken, String::new())?;
    let (for_brokers, for_controllers) = plan.nodes.split_at(brokers);
    let mut broker_ports = for_brokers.iter().filter_map(|planned| planned.broker_port);
    let mut controller_ports = for_controllers.iter().filter_map(|planned| planned.controller_port);
    let planned = |AdoptedNode { id, roles, rack }: &AdoptedNode| {
        let same = earlier
            .filter(|_| spec.port.is_none())
            .and_then(|state| state.nodes.iter().find(|node| node.id == *id));
        let kept = |port: Option<u16>| port.filter(|port| *port != 0).map(PortRule::Exactly);
        let broker_port = roles.is_broker().then(|| broker_ports.next()).flatten();
        let controller_port = roles.is_controller().then(|| controller_ports.next()).flatten();
        NodePlan {
            node: NodeState {
                id: *id,
                roles: *roles,
                rack: rack.clone(),
                broker_port: 0,
                listener_ports: same.map(|node| node.listener_ports.clone()).unwrap_or_default(),
                controller_port: 0,
            },
            broker_port: broker_port.map(|rule| kept(same.map(|node| node.broker_port)).unwrap_or(rule)),
            controller_port: controller_port
                .map(|rule| kept(same.map(|node| node.controller_port)).unwrap_or(rule)),
        }
    };
    plan.nodes = adopted.nodes.iter().map(planned).collect();
    plan.state.is_copy = earlier.is_none_or(|earlier| earlier.is_copy);
    plan.state.is_imported = earlier.is_none_or(|earlier| earlier.is_imported);
    plan.state.token_port = earlier.and_then(|earlier| earlier.token_port);
    Ok(plan)
}

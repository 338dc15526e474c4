//! Tells a client about the dev clusters of this machine. They take turns on the same ports, so an address does not
//! identify one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kr_client::expected_cluster::ExpectedCluster;
use kr_devcluster::{ClusterDir, is_valid_name};
use kr_maps::CollectMap;
use kr_ops::error::Kind;

use super::{Config, ValueSource, dev_login, split};
use crate::error::CliError;
use crate::process::environment::Environment;

impl Config {
    /// Returns the cluster that the bootstrap servers must lead to.
    pub(super) fn expected_cluster(&self, environment: &Environment) -> ExpectedCluster {
        let selected = self.dev_cluster.clone().or_else(|| self.dev_cluster_of_variables(environment));
        let root = selected.as_ref().map(|directory| directory.root().to_owned());
        let Some(root) = root.or_else(|| environment.clusters_dir()) else {
            return ExpectedCluster::default();
        };
        let name = selected.as_ref().map(ClusterDir::name);
        ExpectedCluster::with_dev_clusters(Arc::new(move || current_ids(&root)), name)
    }

    /// Fails if a dev cluster is stopped, and its copy or its original runs on its ports. The cluster id would not reveal that.
    pub(crate) fn refuse_twin(
        &self,
        cluster_dir: &ClusterDir,
        environment: &Environment,
    ) -> Result<(), CliError> {
        let Some(twin) = cluster_dir.running_twin(&self.known_data_dirs(environment)) else { return Ok(()) };
        let message = format!(
            "cluster \"{}\" is not running, and its addresses lead to the cluster in {}",
            cluster_dir.name(),
            twin.dir().display()
        );
        Err(CliError::new(Kind::Unreachable, message)
            .hint("start it on other ports with `kr dev up -d --port 0`"))
    }

    /// Returns the data directory of this process, the default one, and those that contexts list.
    fn known_data_dirs(&self, environment: &Environment) -> Vec<PathBuf> {
        let listed = self.store.contexts.values().flat_map(|entry| entry.data_dirs.iter().cloned());
        let own = [environment.clusters_dir(), environment.data_dir()].into_iter().flatten();
        Vec::from_iter(own.chain(listed).collect::<BTreeSet<_>>())
    }

    /// Returns the data directory of the selected dev cluster, unless it is that of this process.
    pub(crate) fn other_data_dir(&self, environment: &Environment) -> Option<&Path> {
        let own = environment.clusters_dir().and_then(|root| std::path::absolute(root).ok());
        self.dev_cluster.as_ref().map(ClusterDir::root).filter(|root| own.as_deref() != Some(*root))
    }

    /// Returns the dev cluster whose variables have set the bootstrap servers.
    pub(super) fn dev_cluster_of_variables(&self, environment: &Environment) -> Option<ClusterDir> {
        if !matches!(self.bootstrap.source, ValueSource::Variable(_)) || !self.controllers.is_empty() {
            return None;
        }
        dev_cluster_at(&self.bootstrap.value, environment)
    }
}

/// Returns the dev cluster that the variables name, if it has one of these brokers.
pub(super) fn dev_cluster_at(servers: &[String], environment: &Environment) -> Option<ClusterDir> {
    let name = environment.var(dev_login::NAME_VARIABLE).filter(|name| is_valid_name(name))?;

    // A cluster with the same name but other addresses is not meant: there may be several data directories.
    let directory = ClusterDir::of(&std::path::absolute(environment.clusters_dir()?).ok()?, name);
    let state = directory.state().ok()??;
    split(&state.bootstrap()).iter().any(|server| servers.contains(server)).then_some(directory)
}

fn current_ids(root: &Path) -> BTreeMap<String, String> {
    let states = ClusterDir::all(root).into_iter().filter_map(|directory| directory.state().ok()?);
    states.map(|state| (state.name, state.cluster_id)).collect_map()
}

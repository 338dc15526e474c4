//! Tells a client about the dev clusters of this machine. They take turns on the same ports, so an address does not
//! identify one.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use kr_client::expected_cluster::ExpectedCluster;
use kr_devcluster::{ClusterDir, is_valid_name};
use kr_maps::CollectMap;

use super::{Config, ValueSource, dev_login, split};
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

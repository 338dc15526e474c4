//! Tells a client about the dev clusters of this machine. They take turns on the same ports, so an address does not
//! identify one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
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
        let roots = self.known_data_dirs(environment);
        ExpectedCluster::with_dev_clusters(
            Arc::new(move || current_ids(&root, selected.as_ref(), &roots)),
            name,
        )
    }

    /// Returns the data directory of this process, the default one, and those that contexts list.
    pub(crate) fn known_data_dirs(&self, environment: &Environment) -> Vec<PathBuf> {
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

/// Returns the ids of the clusters in a data directory. `roots` are the directories that may have a copy of the selected one.
fn current_ids(root: &Path, selected: Option<&ClusterDir>, roots: &[PathBuf]) -> BTreeMap<String, String> {
    let entry = |directory: ClusterDir| {
        let mut state = directory.state().ok()??;
        // A copy has the id of its original, so the id must not match while the other one answers.
        if selected == Some(&directory) && directory.running_twin(&state, roots).is_some() {
            state.cluster_id.push_str(", but it is stopped");
        }
        Some((state.name, state.cluster_id))
    };
    ClusterDir::all(root).into_iter().filter_map(entry).collect_map()
}

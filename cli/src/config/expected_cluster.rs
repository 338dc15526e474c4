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
        let Some(root) = environment.clusters_dir() else { return ExpectedCluster::default() };
        let selected = self.selected_dev_cluster(&root, environment);
        ExpectedCluster::with_dev_clusters(Arc::new(move || current_ids(&root)), selected)
    }

    /// Returns the name of the dev cluster whose context or variables have set the bootstrap servers.
    fn selected_dev_cluster(&self, root: &Path, environment: &Environment) -> Option<String> {
        let names = match (&self.bootstrap.source, &self.context) {
            (ValueSource::Context { name, .. }, Some(context)) if context.value.is_dev => {
                vec![name.as_str(), context.value.cluster()]
            }
            (ValueSource::Variable(_), _) => vec![environment.var(dev_login::NAME_VARIABLE)?],
            _ => return None,
        };

        // A cluster with the same name but other addresses is not meant: there may be several data directories.
        let mut states = names
            .into_iter()
            .filter(|name| is_valid_name(name))
            .filter_map(|name| ClusterDir::of(root, name).state().ok()?);
        let is_selected = |server: &String| self.bootstrap.value.contains(server);
        states.find(|state| split(&state.bootstrap()).iter().any(is_selected)).map(|state| state.name)
    }
}

fn current_ids(root: &Path) -> BTreeMap<String, String> {
    let states = ClusterDir::all(root).into_iter().filter_map(|directory| directory.state().ok()?);
    states.map(|state| (state.name, state.cluster_id)).collect_map()
}

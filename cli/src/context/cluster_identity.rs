//! Identity of a cluster in the journal and in saved state. The cluster of `kr migrate rehearse` has the id of the
//! original, but its changes must never be undone or continued there.

use kr_client::Client;
use kr_devcluster::ClusterDir;

use crate::config::is_local;
use crate::process::environment::Environment;

/// Returns the id of a client's cluster, with the suffix `-copy` for a local copy of another cluster.
pub(crate) fn cluster_identity(client: &Client, environment: &Environment) -> Option<String> {
    let view = client.view();
    let id = view.cluster_id.clone()?;
    let is_copy = |directory: &ClusterDir| {
        let Ok(Some(state)) = directory.state() else { return false };
        let is_own = |port: u16| state.ports().any(|own| own == port);
        state.is_copy
            && state.cluster_id == id
            && view.brokers().any(|broker| is_local(&broker.address.host) && is_own(broker.address.port))
    };
    let directories = environment.clusters_dir().map(|root| ClusterDir::all(&root)).unwrap_or_default();
    Some(if directories.iter().any(is_copy) { format!("{id}-copy") } else { id })
}

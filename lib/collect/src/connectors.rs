//! Reads the connectors of the workers that a context names.

use std::time::Duration;

use kr_client::Client;
use kr_connect::{Connect, Error};
use kr_health::ConnectFacts;

/// Maximum time to wait for workers that may be down.
const WORKER_TIMEOUT: Duration = Duration::from_secs(5);

/// Lists the connectors, and compares the cluster of their workers with that of the client.
pub async fn connectors(connect: &Connect, client: &Client) -> Result<ConnectFacts, Error> {
    let connect = connect.within(WORKER_TIMEOUT);
    let (connectors, worker) = tokio::join!(connect.list(), connect.worker());

    // A proxy may pass only the paths of the connectors.
    let cluster_id = client.view().cluster_id.clone();
    let other_cluster =
        worker.ok().and_then(|worker| worker.other_cluster(cluster_id.as_deref()).map(str::to_owned));
    Ok(ConnectFacts { connectors: connectors?, other_cluster })
}

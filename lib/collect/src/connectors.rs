//! Reads the connectors of the workers that a context names.

use std::time::Duration;

use kr_client::Client;
use kr_connect::{Connect, Error, ErrorKind};
use kr_health::ConnectFacts;

/// Maximum time to wait for workers that may be down.
const WORKER_TIMEOUT: Duration = Duration::from_secs(5);

/// Failure to list the connectors.
#[derive(Debug)]
pub struct UnreadConnectors {
    /// Error of the request.
    pub error: Error,
    /// True if no worker answers at all. A rejected login or a slow list is no outage.
    pub are_workers_down: bool,
}

/// Lists the connectors, and compares the cluster of their workers with that of the client.
pub async fn connectors(connect: &Connect, client: &Client) -> Result<ConnectFacts, UnreadConnectors> {
    let connect = connect.within(WORKER_TIMEOUT);
    let (connectors, worker) = tokio::join!(connect.list(), connect.worker());
    let connectors = connectors.map_err(|error| {
        // A load balancer without workers answers with a temporary failure.
        let is_silent =
            matches!(error.kind(), ErrorKind::Unreachable | ErrorKind::TimedOut | ErrorKind::Failing);
        UnreadConnectors { error, are_workers_down: is_silent && worker.is_err() }
    })?;

    // A proxy may pass only the paths of the connectors.
    let cluster_id = client.view().cluster_id.clone();
    let other_cluster =
        worker.ok().and_then(|worker| worker.other_cluster(cluster_id.as_deref()).map(str::to_owned));
    Ok(ConnectFacts { connectors, other_cluster })
}

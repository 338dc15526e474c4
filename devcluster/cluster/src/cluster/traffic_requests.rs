//! Requests for the clients, the trace and the refusals of a cluster.

use std::time::Duration;

use kr_traffic::{ClientList, RefusalCount};

use crate::cluster::Cluster;
use crate::cluster::control::{Remote, RemoteError, Reply, Request, invalid_response};
use crate::traffic::TraceOptions;
use crate::traffic::trace_stream::Trace;

impl Cluster {
    /// Returns the requests that were refused since the last call. The first call starts the counting.
    pub async fn take_refusals(&self) -> Vec<RefusalCount> {
        // A node that answers has reported its earlier responses.
        self.nodes().await;
        self.inner.traffic.restart_tally().into_counts()
    }
}

impl Remote {
    /// Returns the clients that were connected within `since`. Starts all counts again if `reset` is true.
    pub async fn clients(&self, since: Duration, reset: bool) -> Result<ClientList, RemoteError> {
        let request =
            Request::Clients { since_ms: u64::try_from(since.as_millis()).unwrap_or(u64::MAX), reset };
        match self.call(&request, self.action_timeout()).await? {
            Reply::Clients(list) => Ok(list),
            other => Err(invalid_response(&other)),
        }
    }

    /// Starts a trace. It gets every request that a node receives after this call has returned.
    pub async fn trace(&self, options: TraceOptions) -> Result<Trace, RemoteError> {
        match self.open(&Request::Trace(Box::new(options)), self.action_timeout()).await? {
            (Reply::Trace, stream) => Ok(Trace::new(stream)),
            (other, _) => Err(invalid_response(&other)),
        }
    }
}

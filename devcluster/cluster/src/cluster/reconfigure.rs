//! Gives a running cluster more brokers and other properties. Its nodes restart in this process, on the same ports.

use std::collections::BTreeMap;
use std::sync::{MutexGuard, PoisonError};
use std::time::Duration;

use kr_node::Level;

use crate::cluster::control::{Remote, RemoteError, Reply, Request, invalid_response};
use crate::cluster::{Cluster, SHUTDOWN_TIMEOUT};
use crate::error::UpError;
use crate::nodes::membership::{NewNode, NodeChange, NodeChangeError};
use crate::plan::declared::Reconfiguration;
use crate::plan::properties::replication_defaults;
use crate::state_file::State;
use crate::status::Action;

impl Remote {
    /// Makes the changes, and waits until the cluster is ready. `timeout` limits each wait.
    pub async fn reconfigure(&self, change: Reconfiguration, timeout: Duration) -> Result<(), RemoteError> {
        // Each new broker, the restart, and a restart with the earlier properties may each wait twice.
        let waits = 2 * (change.added_brokers.len() as u32 + 2);
        let request =
            Request::Reconfigure { change: Box::new(change), timeout_ms: timeout.as_millis() as u64 };
        match self.call(&request, timeout.saturating_mul(waits).saturating_add(SHUTDOWN_TIMEOUT)).await? {
            Reply::Ready => Ok(()),
            other => Err(invalid_response(&other)),
        }
    }
}

impl Cluster {
    /// Like [`Remote::reconfigure`]. Nodes that do not start with the new properties get the earlier ones again.
    pub(super) async fn reconfigure(
        &self,
        change: Reconfiguration,
        timeout: Duration,
    ) -> Result<(), NodeChangeError> {
        let Reconfiguration { added_brokers, properties, declared } = change;
        let has_other_properties = properties != self.state().properties;
        if has_other_properties || !added_brokers.is_empty() {
            self.require_no_node_fault().await?;
        }

        let only_change = self.inner.reshaping.lock().await;
        let earlier = State::clone(&self.state());
        self.reshape(State { properties, declared: Some(declared), ..earlier.clone() }, Vec::new()).await?;
        if has_other_properties && let Err(error) = self.restart_nodes(timeout).await {
            self.reshape(earlier, Vec::new()).await?;
            self.restart_nodes(timeout).await?;
            return Err(NodeChangeError::failed(
                format!("the cluster keeps its settings: {error}"),
                "correct the file",
            ));
        }
        drop(only_change);

        if added_brokers.is_empty() {
            return Ok(());
        }
        for rack in added_brokers {
            let new = NewNode { is_broker: true, rack, ..NewNode::default() };
            let is_dry_run = false;
            self.change_node(&NodeChange::Add(new), is_dry_run, timeout).await?;
        }
        Ok(self.adapt_replication(timeout).await?)
    }

    /// Gives the nodes the defaults for replication that a new cluster of this size has.
    async fn adapt_replication(&self, timeout: Duration) -> Result<(), UpError> {
        let _only_change = self.inner.reshaping.lock().await;
        let wanted = replication_defaults(&self.state());
        if *self.replication_defaults() == wanted {
            return Ok(());
        }

        *self.replication_defaults() = wanted;
        self.reshape(State::clone(&self.state()), Vec::new()).await?;
        self.restart_nodes(timeout).await
    }

    pub(super) fn replication_defaults(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.inner.replication.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Refuses a restart that would end a fault which the user has injected.
    async fn require_no_node_fault(&self) -> Result<(), NodeChangeError> {
        let faults = self.active_faults().await;
        let Some(fault) = faults.iter().find(|fault| fault.fault != "rule") else { return Ok(()) };
        Err(NodeChangeError::failed(
            format!("the nodes need a restart for the file, but the cluster has a fault: {fault}"),
            "end it with `kr dev heal`, and repeat the command",
        ))
    }

    async fn restart_nodes(&self, timeout: Duration) -> Result<(), UpError> {
        self.log(Level::Info, "restarting all nodes with other properties");
        let _ = tokio::time::timeout(SHUTDOWN_TIMEOUT, self.stop_all()).await;
        self.act_on_all(Action::Kill).await;
        self.act_on_all(Action::Start).await;
        self.ready(timeout).await
    }
}

//! Nodes that have failed by themselves, for example on a full disk. Injected faults do not count.

use kr_node::Roles;

use crate::cluster::Cluster;
use crate::cluster::control::{Remote, RemoteError};
use crate::error::UpError;
use crate::faults::fault::Fault;
use crate::faults::targets::Target;
use crate::nodes::dispatcher::NodeSnapshot;
use crate::status::Action;

impl Cluster {
    /// Waits until all brokers or most controllers have failed by themselves, and returns the error of one node. The
    /// remaining nodes may never fail, because they have nothing to write.
    pub async fn failed(&self) -> UpError {
        let mut notices = self.notices();
        loop {
            if let Some(error) = outage(&self.snapshots().await) {
                return error;
            }
            // The cluster owns the sender, so an error only means that notices were skipped.
            let _ = notices.recv().await;
        }
    }
}

fn outage(nodes: &[NodeSnapshot]) -> Option<UpError> {
    let (failed, others): (Vec<_>, Vec<_>) = nodes.iter().partition(|node| node.has_failed_by_itself());
    let has_lost_brokers = count(&others, Roles::is_broker) == 0;
    let has_lost_quorum = count(&failed, Roles::is_controller) > count(&others, Roles::is_controller);
    if !has_lost_brokers && !has_lost_quorum {
        return None;
    }

    let first = failed.first()?;
    Some(UpError::NodeEnded { node: first.node.id, reason: first.reason.clone()? })
}

fn count(nodes: &[&NodeSnapshot], has_role: fn(Roles) -> bool) -> usize {
    nodes.iter().filter(|snapshot| has_role(snapshot.node.roles)).count()
}

impl Remote {
    /// Starts the nodes that have failed by themselves. [`Remote::ready`] reports those that fail again.
    pub async fn start_failed_nodes(&self) -> Result<(), RemoteError> {
        let failed = self.status().await?.failed_nodes();
        if !failed.is_empty() {
            let targets = failed.iter().copied().map(Target::Node).collect();
            self.inject(Fault::Process { action: Action::Start, targets }, None).await?;
        }
        Ok(())
    }
}

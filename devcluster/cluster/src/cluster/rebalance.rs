//! Forces groups to rebalance, by asking their coordinators.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kr_collections::OrderBy as _;

use super::resolve::{ROLE_POLL, ROLE_TIMEOUT};
use crate::cluster::Cluster;
use crate::cluster::control::{ACTION_TIMEOUT, Remote, RemoteError, Reply, Request, invalid_response};
use crate::faults::fault::{FaultError, RebalancedGroup};
use crate::faults::targets::{Target, TargetError};
use crate::nodes::dispatcher::NodeSnapshot;

/// Maximum time for a node to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

impl Cluster {
    /// Starts a rebalance of a group, or of all groups whose coordinator is running. Returns the groups by id.
    ///
    /// # Errors
    /// Fails if the one group does not exist, or has no coordinator for five seconds.
    pub async fn rebalance(&self, group: Option<&str>) -> Result<Vec<RebalancedGroup>, FaultError> {
        let groups = match group {
            Some(group) => self.rebalance_one(group).await?,
            None => self.rebalance_all().await,
        };
        self.inner.traffic.rebalances_forced(&groups);
        Ok(groups)
    }

    async fn rebalance_all(&self) -> Vec<RebalancedGroup> {
        // A broker that is cut off may still consider itself the coordinator of a group.
        let mut snapshots = self.snapshots().await;
        snapshots.order_by_key(|snapshot| std::cmp::Reverse(snapshot.cut_off.len()));
        let mut groups = BTreeMap::new();
        for snapshot in &snapshots {
            let forced = force_on(snapshot, None).await.unwrap_or_default();
            groups.extend(forced.into_iter().map(|forced| (forced.group.clone(), forced)));
        }
        groups.into_values().collect()
    }

    async fn rebalance_one(&self, group: &str) -> Result<Vec<RebalancedGroup>, FaultError> {
        let began = Instant::now();
        loop {
            let coordinators = self.resolve(&[Target::Coordinator(group.to_owned())]).await?;
            let snapshots = self.snapshots().await;
            let forced = match snapshots.iter().find(|snapshot| coordinators.contains(&snapshot.node.id)) {
                Some(coordinator) => force_on(coordinator, Some(group)).await,
                None => None,
            };
            match forced {
                Some(forced) if forced.is_empty() => return Err(FaultError::NoGroup(group.to_owned())),
                Some(forced) => return Ok(forced),
                None if began.elapsed() < ROLE_TIMEOUT => tokio::time::sleep(ROLE_POLL).await,
                None => {
                    let why = "its broker is frozen or still loads the group".to_owned();
                    return Err(TargetError::NoCoordinator { group: group.to_owned(), why }.into());
                }
            }
        }
    }
}

async fn force_on(snapshot: &NodeSnapshot, only: Option<&str>) -> Option<Vec<RebalancedGroup>> {
    let forced = snapshot.handle.as_ref()?.force_rebalance(only, ANSWER_TIMEOUT).await?;
    let groups = forced.into_iter().map(|forced| RebalancedGroup {
        group: forced.group,
        protocol: forced.protocol,
        members: forced.members,
        coordinator: snapshot.node.id,
    });
    Some(groups.collect())
}

impl Remote {
    /// Starts a rebalance, like [`Cluster::rebalance`].
    pub async fn rebalance(&self, group: Option<String>) -> Result<Vec<RebalancedGroup>, RemoteError> {
        match self.call(&Request::Rebalance { group }, self.timeout.unwrap_or(ACTION_TIMEOUT)).await? {
            Reply::Rebalanced(groups) => Ok(groups),
            other => Err(invalid_response(&other)),
        }
    }
}

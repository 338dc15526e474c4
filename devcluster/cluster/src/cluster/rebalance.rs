//! Forces groups to rebalance, by asking their coordinators.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use kr_node::GroupAction;

use super::resolve::{ROLE_POLL, ROLE_TIMEOUT};
use crate::cluster::Cluster;
use crate::cluster::control::{ACTION_TIMEOUT, Remote, RemoteError, Reply, Request, invalid_response};
use crate::faults::fault::{FaultError, RebalancedGroup};
use crate::faults::targets::{Target, TargetError};
use crate::nodes::dispatcher::NodeSnapshot;

/// Maximum time for a node to answer.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);

impl Cluster {
    /// Starts a rebalance of all groups whose coordinator is running. Returns the groups by id.
    pub async fn force_on_groups(&self, action: GroupAction) -> Vec<RebalancedGroup> {
        // A broker that is cut off may still consider itself the coordinator of a group.
        let mut snapshots = self.snapshots().await;
        snapshots.sort_by_key(|snapshot| std::cmp::Reverse(snapshot.cut_off.len()));
        let mut groups = BTreeMap::new();
        for snapshot in &snapshots {
            let forced = force_on(snapshot, None, action).await.unwrap_or_default();
            groups.extend(forced.into_iter().map(|forced| (forced.group.clone(), forced)));
        }
        self.note_forced(groups.into_values().collect(), action)
    }

    /// Tells the table of clients which groups rebalance through no mistake of their members. Returns all groups.
    fn note_forced(&self, groups: Vec<RebalancedGroup>, action: GroupAction) -> Vec<RebalancedGroup> {
        let rebalances = |group: &&RebalancedGroup| {
            group.evicts || matches!(action, GroupAction::Rebalance | GroupAction::ExpireSessions)
        };
        self.inner.traffic.rebalances_forced(&groups.iter().filter(rebalances).cloned().collect::<Vec<_>>());
        groups
    }

    /// Starts a rebalance of one group.
    ///
    /// # Errors
    /// Fails if the group does not exist, or has no coordinator for five seconds.
    pub(super) async fn force_on_group(
        &self,
        group: &str,
        action: GroupAction,
    ) -> Result<Vec<RebalancedGroup>, FaultError> {
        let began = Instant::now();
        loop {
            let coordinators = self.resolve(&[Target::Coordinator(group.to_owned())]).await?;
            let snapshots = self.snapshots().await;
            let forced = match snapshots.iter().find(|snapshot| coordinators.contains(&snapshot.node.id)) {
                Some(coordinator) => force_on(coordinator, Some(group), action).await,
                None => None,
            };
            match forced {
                Some(forced) if forced.is_empty() => return Err(FaultError::NoGroup(group.to_owned())),
                Some(forced) => return Ok(self.note_forced(forced, action)),
                None if began.elapsed() < ROLE_TIMEOUT => tokio::time::sleep(ROLE_POLL).await,
                None => {
                    let why = "its broker is frozen or still loads the group".to_owned();
                    return Err(TargetError::NoCoordinator { group: group.to_owned(), why }.into());
                }
            }
        }
    }
}

async fn force_on(
    snapshot: &NodeSnapshot,
    only: Option<&str>,
    action: GroupAction,
) -> Option<Vec<RebalancedGroup>> {
    let forced = snapshot.handle.as_ref()?.force_rebalance(only, action, ANSWER_TIMEOUT).await?;
    let groups = forced.into_iter().map(|forced| RebalancedGroup {
        group: forced.group,
        protocol: forced.protocol,
        members: forced.members,
        coordinator: snapshot.node.id,
        evicts: forced.evicts,
    });
    Some(groups.collect())
}

impl Remote {
    /// Starts a rebalance of one group or of all. With `evicts`, one member of each loses its partitions to the others.
    pub async fn rebalance(
        &self,
        group: Option<String>,
        evicts: bool,
    ) -> Result<Vec<RebalancedGroup>, RemoteError> {
        let request = if evicts { Request::Evict { group } } else { Request::Rebalance { group } };
        match self.call(&request, self.timeout.unwrap_or(ACTION_TIMEOUT)).await? {
            Reply::Rebalanced(groups) => Ok(groups),
            other => Err(invalid_response(&other)),
        }
    }
}

//! Finds the nodes that have a role now, such as the leader of a partition.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use crate::cluster::{Cluster, ask_all};
use crate::faults::targets::{self, Target, TargetError, View};
use crate::nodes::dispatcher::NodeSnapshot;
use crate::nodes::lookup::Replicas;
use crate::readiness;

/// Maximum time that a role may be vacant before a target with that role fails, and the pause between two checks.
pub(super) const ROLE_TIMEOUT: Duration = Duration::from_secs(5);
pub(super) const ROLE_POLL: Duration = Duration::from_millis(20);

impl Cluster {
    /// Returns the nodes that the targets select now. If a role is vacant, for example during an election, waits for up
    /// to five seconds.
    ///
    /// # Errors
    /// Fails with the first target that selects no node.
    pub async fn resolve(&self, targets: &[Target]) -> Result<BTreeSet<i32>, TargetError> {
        let began = Instant::now();
        loop {
            match self.resolve_now(targets).await {
                Err(error) if error.is_vacancy() && began.elapsed() < ROLE_TIMEOUT => {
                    tokio::time::sleep(ROLE_POLL).await;
                }
                resolved => return resolved,
            }
        }
    }

    /// Looks up the holders of the roles among the targets once, without waiting, and returns the selected nodes.
    async fn resolve_now(&self, targets: &[Target]) -> Result<BTreeSet<i32>, TargetError> {
        let snapshots = self.snapshots().await;
        let controller = if targets.contains(&Target::Controller) {
            readiness::controller(&ask_all(&snapshots).await)
        } else {
            None
        };

        // A broker that has not received the latest metadata may still name a node that is down.
        let unless_down = |role: &str, id: i32| match snapshot_of(&snapshots, id) {
            Some(snapshot) if snapshot.handle.is_none() => {
                Err(format!("its last {role}, node {id}, is down"))
            }
            _ => Ok(id),
        };

        let mut roles = BTreeMap::new();
        for target in targets {
            let holder = match target {
                Target::Leader(partition) => {
                    let replicas = self.brokers(&snapshots).await.replicas(partition).await;
                    replicas.and_then(|replicas| unless_down("leader", replicas.leader))
                }
                Target::Follower(partition) => {
                    let replicas = self.brokers(&snapshots).await.replicas(partition).await;
                    replicas.and_then(|replicas| follower(&replicas, &snapshots))
                }
                Target::Coordinator(group) => {
                    let coordinator = self.brokers(&snapshots).await.coordinator(group).await;
                    coordinator.and_then(|id| unless_down("coordinator", id))
                }
                Target::All | Target::Node(_) | Target::Controller | Target::Rack(_) => continue,
            };
            roles.insert(target.clone(), holder);
        }

        targets::resolve(targets, &View { nodes: &self.state().nodes, controller, roles: &roles })
    }
}

fn snapshot_of(snapshots: &[NodeSnapshot], id: i32) -> Option<&NodeSnapshot> {
    snapshots.iter().find(|snapshot| snapshot.node.id == id)
}

/// Returns the first follower whose node is up. One that runs and is in sync is preferred.
fn follower(replicas: &Replicas, snapshots: &[NodeSnapshot]) -> Result<i32, String> {
    if replicas.followers.is_empty() {
        return Err("it has only one replica".to_owned());
    }
    let nodes = replicas.followers.iter().filter_map(|id| snapshot_of(snapshots, *id));
    let best = nodes
        .filter(|snapshot| snapshot.handle.is_some())
        .min_by_key(|snapshot| (snapshot.state != "running", !replicas.isr.contains(&snapshot.node.id)));
    best.map(|snapshot| snapshot.node.id).ok_or_else(|| "all its other replicas are down".to_owned())
}

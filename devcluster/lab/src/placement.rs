//! Rules that keep a scenario off the user's cluster, and the choice of its nodes. Pure.
//!
//! A scenario kills or freezes one node there. That harms no record if every partition has another in-sync replica, and
//! every producer can repeat a write safely. An error is the reason for a temporary cluster, as a clause after "because".

use kr_client::cluster_view::Topic;
use kr_devcluster::{ClientReport, ClusterStatus, FindingKind, NodeView};
use kr_monitor::lab::scenario::ControllerState;
use kr_wire::ids::NodeId;

use crate::cast::Cast;
use crate::observed::controller_state;

/// Number of brokers and of voters that a scenario needs, and the replication factor of its topic.
pub(crate) const NODES: usize = 3;

/// Fails unless the cluster runs without faults.
pub(crate) fn check_faults(status: &ClusterStatus) -> Result<(), String> {
    if status.faults.is_empty() && status.nodes.iter().all(NodeView::is_running) {
        return Ok(());
    }
    Err(format!("cluster \"{}\" has faults already", status.name))
}

/// Fails if the loss of one broker could harm a partition.
pub(crate) fn check_partitions(topics: &[Topic]) -> Result<(), String> {
    for topic in topics {
        if let Some(partition) = topic.partitions.iter().find(|partition| partition.isr.len() < 2) {
            return Err(format!("partition {}-{} has no second in-sync replica", topic.name, partition.id));
        }
    }
    Ok(())
}

/// Fails if a failover could lose or duplicate the records of a producer.
pub(crate) fn check_producers(clients: &[ClientReport]) -> Result<(), String> {
    let is_unsafe = |client: &&ClientReport| {
        let mut kinds = client.findings.iter().map(|finding| finding.id);
        kinds.any(|kind| matches!(kind, FindingKind::NoAcks | FindingKind::NoIdempotence))
    };
    match clients.iter().find(is_unsafe) {
        Some(client) => {
            Err(format!("client \"{}\" writes without acks=all and idempotence", client.client_id))
        }
        None => Ok(()),
    }
}

/// Returns the roles, and the replicas of the scenario's partition. Its leader is not the active controller, so that a
/// fault has only one effect.
pub(crate) fn choose_nodes(status: &ClusterStatus) -> Result<(Cast, Vec<NodeId>), String> {
    let is_voter = |node: &&NodeView| {
        matches!(controller_state(node), ControllerState::Active | ControllerState::Standby)
    };
    let voters: Vec<NodeId> = status.nodes.iter().filter(is_voter).map(|node| NodeId(node.id)).collect();
    let brokers = status.nodes.iter().filter(|node| node.broker_port.is_some());
    let mut replicas: Vec<NodeId> = brokers.map(|node| NodeId(node.id)).collect();
    if voters.len() < NODES || replicas.len() < NODES {
        return Err("it needs three brokers and three controllers".to_owned());
    }

    let controller = status.controller.map(NodeId).ok_or("no controller is active")?;
    replicas.sort_by_key(|id| *id == controller);
    replicas.truncate(NODES);
    Ok((Cast { leader: replicas[0], controller, voters }, replicas))
}

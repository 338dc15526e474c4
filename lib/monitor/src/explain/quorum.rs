//! Fault tolerance of the quorum according to the displayed data.

use kr_health::{FaultTolerance, StopEffect};
use kr_wire::ids::NodeId;

use crate::format::words::ids;
use crate::snapshot::{QuorumReplica, UnknownReason};
use crate::state::ClusterState;
use crate::state::quorum::fault_tolerance;

/// Returns the fault tolerance, or `None` if the quorum or the state of its followers is unknown.
pub fn margin(cluster: &ClusterState) -> Option<FaultTolerance> {
    let quorum = cluster.known_quorum()?;
    let is_known = |voter: &QuorumReplica| Some(voter.id) != quorum.leader && voter.end.is_some();
    if quorum.voters.len() > 1 && !quorum.voters.iter().any(is_known) {
        return None;
    }
    Some(fault_tolerance(cluster, quorum))
}

/// Returns false if the quorum loses its majority with a node, or `None` if that is unknown.
pub fn keeps_quorum(cluster: &ClusterState, failed: NodeId) -> Option<bool> {
    if matches!(cluster.quorum.as_ref()?.value, Err(UnknownReason::Unsupported(_))) {
        return Some(true);
    }
    let voters: Vec<NodeId> = cluster.working_quorum()?.voters.iter().map(|voter| voter.id).collect();
    Some(StopEffect::on_quorum(&voters, &margin(cluster)?, &[failed].into()).is_none())
}

/// Returns the reason why the failure of one of these brokers would not be followed by elections and smaller ISRs. A
/// quorum that was configured without spare voters is no such reason.
pub fn no_failover(cluster: &ClusterState, brokers: &[NodeId]) -> Option<String> {
    let margin = margin(cluster);
    if cluster.is_quorum_lost() || margin.as_ref().is_some_and(|margin| margin.can_fail().is_none()) {
        return Some("without a controller quorum, no leader is elected and no ISR shrinks".to_owned());
    }
    let lost = margin.filter(|margin| margin.can_fail() == Some(0) && !margin.lost.is_empty())?.lost;
    let voters = cluster.known_quorum()?.voters.iter().map(|voter| voter.id);
    let needed: Vec<NodeId> = voters.filter(|id| brokers.contains(id) && !lost.contains(id)).collect();
    let nodes = match needed.as_slice() {
        [] => return None,
        [id] => format!("node {id}"),
        several => format!("one of nodes {}", ids(several)),
    };
    Some(format!("if {nodes} fails, the controller quorum stops, and with it all failovers"))
}

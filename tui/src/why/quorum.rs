//! Fault tolerance of the quorum according to the displayed data.

use kr_client::health::FaultTolerance;

use crate::model::cluster_state::ClusterState;
use crate::model::quorum::is_current;
use crate::snapshot::QuorumReplica;

/// Returns the fault tolerance, or `None` if the quorum or the state of its followers is unknown.
pub fn margin(cluster: &ClusterState) -> Option<FaultTolerance> {
    let quorum = cluster.known_quorum()?;
    let is_known = |voter: &QuorumReplica| Some(voter.id) != quorum.leader && voter.end.is_some();
    if quorum.voters.len() > 1 && !quorum.voters.iter().any(is_known) {
        return None;
    }
    let lost = quorum.voters.iter().filter(|voter| !is_current(cluster, quorum, voter));
    Some(FaultTolerance { voters: quorum.voters.len(), lost: lost.map(|voter| voter.id).collect() })
}

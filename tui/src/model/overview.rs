//! Facts for the overview that both its layout and its drawing need.

use kr_monitor::snapshot::Broker;
use kr_monitor::state::ClusterState;

/// Returns the reason why there may be unhealthy partitions although none is known.
pub fn doubt(cluster: &ClusterState) -> Option<&'static str> {
    let is_silent = |broker: &Broker| !broker.is_fenced && cluster.is_silent(broker.id);
    match cluster.topics_as_of {
        None => Some("loading topics"),
        // Without a controller, no replica is removed from an ISR.
        Some(_) if cluster.is_quorum_lost() => Some("none when the quorum last answered"),
        Some(_) if cluster.lost_since().is_some() => Some("none when a broker last answered"),
        Some(_) if cluster.brokers().iter().any(is_silent) => {
            Some("none reported, but a broker does not answer")
        }
        Some(_) if cluster.diagnosis.hidden.topics.is_some() => Some("none in the visible topics"),
        Some(_) => None,
    }
}

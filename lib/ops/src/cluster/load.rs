//! Number of leaders and replicas of each broker.

use std::collections::BTreeMap;

use kr_client::cluster_view::Topic;
use kr_wire::ids::NodeId;

/// Number of leaders and replicas of a broker.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Load {
    /// Partitions that it leads.
    pub leaders: usize,
    /// Partitions whose preferred leader it is.
    pub preferred: usize,
    /// Replicas on the broker.
    pub replicas: usize,
    /// Replicas that are not in sync.
    pub out_of_sync: usize,
}

/// Counts the leaders and replicas of each broker.
pub fn loads(topics: &[Topic]) -> BTreeMap<NodeId, Load> {
    let mut loads: BTreeMap<NodeId, Load> = BTreeMap::new();
    for partition in topics.iter().flat_map(|topic| &topic.partitions) {
        if let Some(leader) = partition.leader {
            loads.entry(leader).or_default().leaders += 1;
        }
        if let Some(first) = partition.replicas.first() {
            loads.entry(*first).or_default().preferred += 1;
        }
        for replica in &partition.replicas {
            let load = loads.entry(*replica).or_default();
            load.replicas += 1;
            load.out_of_sync += usize::from(!partition.isr.contains(replica));
        }
    }
    loads
}

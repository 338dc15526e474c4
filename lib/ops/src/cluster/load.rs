//! Number of leaders and replicas of each broker.

use std::collections::BTreeMap;

use kr_client::admin::Reassignments;
use kr_client::cluster_view::Topic;
use kr_client::{Client, Error};
use kr_health::Replication;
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
    /// Replicas that are not in sync, except those that a reassignment is adding.
    pub out_of_sync: usize,
}

/// Reads the topics, and counts the leaders and replicas of each broker.
///
/// # Errors
/// The topics cannot be listed.
pub async fn read_loads(client: &Client) -> Result<BTreeMap<NodeId, Load>, Error> {
    let topics = client.list_topics().await?;
    Ok(loads(&topics, &client.reassignments_of(&topics).await))
}

/// Counts the leaders and replicas of each broker.
pub fn loads(topics: &[Topic], reassignments: &Reassignments) -> BTreeMap<NodeId, Load> {
    let mut loads: BTreeMap<NodeId, Load> = BTreeMap::new();
    for topic in topics {
        for partition in &topic.partitions {
            if let Some(leader) = partition.leader {
                loads.entry(leader).or_default().leaders += 1;
            }
            if let Some(first) = partition.replicas.first() {
                loads.entry(*first).or_default().preferred += 1;
            }
            for replica in &partition.replicas {
                loads.entry(*replica).or_default().replicas += 1;
            }
            for replica in
                Replication::of(partition, reassignments.adding(&topic.name, partition.id)).missing()
            {
                loads.entry(replica).or_default().out_of_sync += 1;
            }
        }
    }
    loads
}

//! Causes of a group's problems that lie in the cluster. The rules of `kr group explain` see only the group.

use kr_client::admin::TopicPartition;
use kr_kafka::topic_name::CONSUMER_OFFSETS;

use crate::state::ClusterState;
use crate::state::health::Health;

/// Returns the reason why the coordinator of a group may be unable to store its commits.
pub fn failing_commits(cluster: &ClusterState, id: &str) -> Option<String> {
    let coordinator = cluster.listed_group(id)?.coordinator;
    let partitions = cluster.topic(CONSUMER_OFFSETS)?.columns.partitions();
    partitions.filter(|(_, partition)| partition.leader == Some(coordinator)).find_map(
        |(number, partition)| {
            let name = TopicPartition::new(CONSUMER_OFFSETS, number);
            match partition.isr.iter().find(|broker| cluster.is_silent(**broker)) {
                Some(broker) => Some(format!("broker {broker} is in the ISR of {name} but does not answer")),
                None => {
                    (cluster.health(&name)? == Health::UnderMin).then(|| format!("{name} is below min ISR"))
                }
            }
        },
    )
}

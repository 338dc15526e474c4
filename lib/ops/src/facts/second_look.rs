//! Reads lagging partitions again. The reassignments are listed after the topics, so a move that ends in between would
//! look like a replica that is out of sync.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_client::Client;
use kr_client::cluster_view::{Partition, Topic};
use kr_health::Facts;
use kr_health::partition::BrokerState;

/// Time that brokers get to learn of the end of a move, if they cannot be asked whether they have.
const PROPAGATION: Duration = Duration::from_millis(300);

/// Replaces the suspect partitions by their state after the list of reassignments. Without suspects it sends nothing, and
/// without an answer the first reading stays.
pub(super) async fn confirm_lag(client: &Client, facts: &mut Facts) {
    let has_suspect =
        |topic: &&Topic| topic.partitions.iter().any(|partition| is_suspect(facts, topic, partition));
    let names = Vec::from_iter(facts.topics.iter().filter(has_suspect).map(|topic| topic.name.as_str()));
    if names.is_empty() || !facts.under_way.is_complete() {
        return;
    }

    if !client.catch_up(&[]).await {
        tokio::time::sleep(PROPAGATION).await;
    }
    let Ok((again, _)) = client.visible_topics_among(&names).await else { return };

    for later in again {
        let Some(index) =
            facts.topics.iter().position(|topic| topic.name == later.name && topic.id == later.id)
        else {
            continue;
        };
        let first = &facts.topics[index];
        let suspects = first.partitions.iter().filter(|partition| is_suspect(facts, first, partition));
        let suspects = BTreeSet::from_iter(suspects.map(|partition| partition.id));

        // Another partition may have begun to move after the list.
        for partition in facts.topics[index].partitions.iter_mut().filter(|own| suspects.contains(&own.id)) {
            if let Some(now) = later.partition(partition.id) {
                partition.clone_from(now);
            }
        }
    }
}

/// Returns true if a replica is out of sync although its broker is up, and no known reassignment adds it.
fn is_suspect(facts: &Facts, topic: &Topic, partition: &Partition) -> bool {
    partition.leader.is_some()
        && partition.isr.len() < partition.replicas.len()
        && facts.replication(topic, partition).missing().any(|id| facts.broker_state(id) == BrokerState::Up)
}

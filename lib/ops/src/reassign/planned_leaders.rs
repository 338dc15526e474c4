//! Finds the partitions that need an election after their reassignment.
//!
//! Kafka keeps a leader as long as it stays a replica, even if another one is now first. If a move removes the leader,
//! Kafka itself elects the first replica that is in sync.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::TopicPartition;
use kr_text::count::counted;
use kr_text::shell::option;
use kr_wire::ids::NodeId;

/// Maximum number of topics in an advised command. With more, it selects all partitions.
const TOPICS_NAMED: usize = 5;

/// Returns the partitions that would keep another leader than the first of their planned replicas. The client must have
/// described their topics.
pub fn needed_elections<'a>(
    client: &Client,
    planned: impl Iterator<Item = (&'a TopicPartition, &'a Vec<NodeId>)>,
) -> BTreeSet<TopicPartition> {
    let view = client.view();
    let needed = planned.filter(|(name, replicas)| {
        view.leader(&name.topic, name.partition)
            .is_some_and(|(leader, _)| is_planned_follower(leader, replicas))
    });
    needed.map(|(name, _)| name.clone()).collect()
}

fn is_planned_follower(broker: NodeId, replicas: &[NodeId]) -> bool {
    replicas.iter().skip(1).any(|id| *id == broker)
}

/// Returns the message for partitions that keep their leaders, with the command that elects the planned ones.
pub fn not_elected(partitions: &BTreeSet<TopicPartition>, reason: &str) -> String {
    let topics: BTreeSet<&str> = partitions.iter().map(|name| &*name.topic).collect();
    let selection = if topics.len() > TOPICS_NAMED {
        "--all".to_owned()
    } else {
        topics.iter().map(|topic| option("--topic", topic)).collect::<Vec<_>>().join(" ")
    };
    format!(
        "the planned leader is not elected for {}: {reason}; later, run `kr partition leaders elect --preferred {selection}`",
        counted(partitions.len(), "partition")
    )
}

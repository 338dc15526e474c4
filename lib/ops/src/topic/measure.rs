//! Measures topics: number of records, size, and required in-sync replicas.
//!
//! If a broker does not return a value, it is unknown, and the command does not fail.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;
use std::sync::Arc;

use kr_client::Client;
use kr_client::admin::{ConfigTarget, LogDirs, OffsetSpec, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
pub use kr_collect::min_isr_by_name;
use kr_health::MinIsr;
use kr_wire::ids::{NodeId, Offset};

use super::partition_set::PartitionSet;

/// Offsets of partitions, without unknown ones.
pub type Offsets = BTreeMap<TopicPartition, Offset>;

/// Returns all partitions of topics.
pub fn all_partitions<'a>(topics: impl IntoIterator<Item = &'a Topic>) -> Vec<TopicPartition> {
    let topic_partition = |topic: &Topic| {
        let name: Arc<str> = topic.name.as_str().into();
        let topic_partition = |partition: &Partition| TopicPartition::new(Arc::clone(&name), partition.id);
        topic.partitions.iter().map(topic_partition).collect::<Vec<_>>()
    };
    topics.into_iter().flat_map(topic_partition).collect()
}

/// Returns the partitions of topics with these numbers, or all without numbers.
pub fn selected_partitions<'a>(
    topics: impl IntoIterator<Item = &'a Topic>,
    numbers: Option<&PartitionSet>,
) -> Vec<TopicPartition> {
    let mut partitions = all_partitions(topics);
    partitions
        .retain(|topic_partition| numbers.is_none_or(|numbers| numbers.contains(topic_partition.partition)));
    partitions
}

/// Returns the offsets of a position in partitions. Those without a leader are skipped immediately.
pub async fn offsets(client: &Client, partitions: &[TopicPartition], at: OffsetSpec) -> Offsets {
    client.known_offsets(partitions, at).await
}

/// Start and end offsets of partitions.
#[derive(Clone, Debug, Default)]
pub struct Ends {
    /// Log start offsets.
    pub starts: Offsets,
    /// Log end offsets.
    pub ends: Offsets,
}

impl Ends {
    /// Requests both offsets.
    pub async fn of(client: &Client, partitions: &[TopicPartition]) -> Self {
        let (starts, ends) = tokio::join!(
            offsets(client, partitions, OffsetSpec::Earliest),
            offsets(client, partitions, OffsetSpec::Latest)
        );
        Self { starts, ends }
    }

    /// Returns the difference between end and start offsets. This is the maximum number of records, because compaction
    /// and transaction markers leave gaps. `None` if a partition is unknown.
    pub fn records(&self, topic: &Topic) -> Option<i64> {
        let records = |partition: TopicPartition| {
            Some((*self.ends.get(&partition)? - *self.starts.get(&partition)?).max(0))
        };
        all_partitions([topic]).into_iter().map(records).sum()
    }
}

/// Size of a topic in bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TopicBytes {
    /// Size of the leaders; absent if one is unknown.
    pub leaders: Option<u64>,
    /// Size of all replicas; absent if one is unknown.
    pub replicas: Option<u64>,
}

/// Size of each replica in bytes, by broker.
#[derive(Debug, Default)]
pub struct ReplicaBytes(BTreeMap<(NodeId, TopicPartition), u64>);

impl ReplicaBytes {
    /// Requests the sizes from every broker with a replica. Also returns the failed brokers.
    pub async fn of(client: &Client, topics: &[&Topic]) -> (Self, Vec<(NodeId, kr_client::Error)>) {
        let replicas = topics.iter().flat_map(|topic| &topic.partitions).flat_map(|p| &p.replicas);
        let holders: BTreeSet<NodeId> = replicas.copied().collect();
        let live: BTreeSet<NodeId> = client.view().brokers().map(|broker| broker.id).collect();
        let brokers: Vec<NodeId> = holders.intersection(&live).copied().collect();
        let names: Vec<String> = topics.iter().map(|topic| topic.name.clone()).collect();
        Self::from_dirs(client.describe_log_dirs(&brokers, Some(&names)).await)
    }

    fn from_dirs(dirs: LogDirs) -> (Self, Vec<(NodeId, kr_client::Error)>) {
        let mut bytes = BTreeMap::new();
        let mut failed = Vec::new();
        for (broker, dirs) in dirs {
            match dirs {
                Ok(dirs) => {
                    let replicas = dirs.into_iter().flat_map(|dir| dir.replicas);
                    for replica in replicas.filter(|replica| !replica.is_future) {
                        let size = u64::try_from(replica.bytes).unwrap_or(0);
                        bytes.insert((broker, replica.partition), size);
                    }
                }
                Err(error) => failed.push((broker, error)),
            }
        }
        (Self(bytes), failed)
    }

    /// Returns the size of a replica in bytes.
    pub fn get(&self, broker: NodeId, partition: &TopicPartition) -> Option<u64> {
        self.0.get(&(broker, partition.clone())).copied()
    }

    /// Returns the size of a topic.
    pub fn topic(&self, topic: &Topic) -> TopicBytes {
        let name: Arc<str> = topic.name.as_str().into();
        let topic_partition = |partition: &Partition| TopicPartition::new(Arc::clone(&name), partition.id);
        let leader = |p: &Partition| self.get(p.leader?, &topic_partition(p));
        let all = |p: &Partition| {
            p.replicas.iter().map(|node| self.get(*node, &topic_partition(p))).sum::<Option<u64>>()
        };
        TopicBytes {
            leaders: topic.partitions.iter().map(leader).sum(),
            replicas: topic.partitions.iter().map(all).sum(),
        }
    }
}

/// Returns the `min.insync.replicas` of topics by name, without unknown ones.
pub async fn min_isr(client: &Client, topics: &[&Topic]) -> BTreeMap<String, MinIsr> {
    min_isr_by_name(client, topics.iter().map(|topic| topic.name.as_str())).await
}

/// Returns the effective value of a numeric config on one of the brokers, if it can be read.
pub async fn broker_number<T: FromStr>(client: &Client, key: &str) -> Option<T> {
    let broker = client.nearest_broker()?;
    let configs = client.describe_configs(&ConfigTarget::Broker(broker)).await.ok()?;
    configs.into_iter().find(|config| config.name == key)?.value?.parse().ok()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    fn topic() -> Topic {
        let partition = |id, leader: Option<i32>| Partition {
            id: PartitionId(id),
            leader: leader.map(NodeId),
            leader_epoch: None,
            replicas: vec![NodeId(1), NodeId(2)],
            isr: vec![NodeId(1)],
            offline: Vec::new(),
        };
        Topic {
            name: "t".to_owned(),
            id: None,
            is_internal: false,
            partitions: vec![partition(0, Some(1)), partition(1, Some(2))],
        }
    }

    #[test]
    fn totals_are_unknown_if_a_part_is_unknown() {
        let partition = |id| TopicPartition::new("t", PartitionId(id));
        let mut bytes = ReplicaBytes::default();
        bytes.0.extend([
            ((NodeId(1), partition(0)), 10),
            ((NodeId(2), partition(1)), 20),
            ((NodeId(1), partition(1)), 5),
        ]);
        assert_eq!(bytes.topic(&topic()), TopicBytes { leaders: Some(30), replicas: None });
        bytes.0.insert((NodeId(2), partition(0)), 4);
        assert_eq!(bytes.topic(&topic()), TopicBytes { leaders: Some(30), replicas: Some(39) });

        let mut ends = Ends::default();
        ends.starts.extend([(partition(0), Offset(3)), (partition(1), Offset(0))]);
        ends.ends.insert(partition(0), Offset(10));
        assert_eq!(ends.records(&topic()), None);
        ends.ends.insert(partition(1), Offset(1));
        assert_eq!(ends.records(&topic()), Some(8));
    }
}

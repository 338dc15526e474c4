//! Reads the state of replicas from their brokers: log end offset, size and directory. For a partition without a leader, it
//! also reads the last leader epoch of each replica.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{LastEpochRequest, LogDirs, OffsetSpec, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::{Client, ErrorCode};
use kr_health::partition::ReplicaRow;
use kr_maps::CollectMap;
use kr_text::causes::with_causes;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use tokio::task::JoinSet;

/// Replicas of partitions, in the order of the replica list.
pub type Replicas = BTreeMap<TopicPartition, Vec<ReplicaRow>>;

/// Returns the state of each replica of the partitions, with its distance from the leader. Asks all their brokers at once,
/// except those in `silent`.
pub async fn replicas(
    client: &Client,
    topics: &[Topic],
    partitions: &[TopicPartition],
    silent: &BTreeSet<NodeId>,
) -> Replicas {
    let topics_by_name: BTreeMap<&str, &Topic> =
        topics.iter().map(|topic| (topic.name.as_str(), topic)).collect_map();
    let metadata_of = |topic_partition: &TopicPartition| {
        topics_by_name.get(&*topic_partition.topic)?.partition(topic_partition.partition)
    };

    let fenced: BTreeMap<NodeId, Option<bool>> = match client.describe_cluster().await {
        Ok(cluster) => cluster.brokers.into_iter().map(|broker| (broker.id, broker.is_fenced)).collect_map(),
        Err(_) => BTreeMap::new(),
    };
    let listed = client.view().brokers().map(|broker| broker.id).collect::<BTreeSet<NodeId>>();
    let live = &listed - silent;

    let mut by_broker: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
    for topic_partition in partitions {
        let Some(partition) = metadata_of(topic_partition) else { continue };
        for node in &partition.replicas {
            if live.contains(node) {
                by_broker.entry(*node).or_default().push(topic_partition.clone());
            }
        }
    }

    let brokers: Vec<NodeId> = by_broker.keys().copied().collect();
    let names: Vec<String> = topics.iter().map(|topic| topic.name.clone()).collect();
    let (ends, dirs) =
        tokio::join!(ends(client, by_broker), client.describe_log_dirs(&brokers, Some(&names)));
    let last_epochs = last_epochs(client, &ends, metadata_of).await;
    let answers = BrokerAnswers { ends, last_epochs, dirs: dirs_by_replica(dirs), fenced, live, silent };

    let mut replicas = Replicas::new();
    for topic_partition in partitions {
        if let Some(partition) = metadata_of(topic_partition) {
            replicas.insert(topic_partition.clone(), answers.rows(topic_partition, partition));
        }
    }
    replicas
}

type ReplicaEnds = BTreeMap<(NodeId, TopicPartition), Result<i64, kr_client::Error>>;
type ReplicaEpochs = BTreeMap<(NodeId, TopicPartition), LeaderEpoch>;
type ReplicaDirs = BTreeMap<(NodeId, TopicPartition), (String, u64)>;

/// Directories by replica, and errors by broker.
struct Dirs {
    replicas: ReplicaDirs,
    trouble: BTreeMap<NodeId, String>,
}

/// State of the brokers, and their answers about their replicas.
struct BrokerAnswers<'a> {
    ends: ReplicaEnds,
    last_epochs: ReplicaEpochs,
    dirs: Dirs,
    fenced: BTreeMap<NodeId, Option<bool>>,
    /// Brokers that the cluster lists, except the silent ones.
    live: BTreeSet<NodeId>,
    /// Brokers that were not asked, because they are known not to answer.
    silent: &'a BTreeSet<NodeId>,
}

impl BrokerAnswers<'_> {
    /// Returns the replicas of a partition, each with its distance from the leader.
    fn rows(&self, topic_partition: &TopicPartition, partition: &Partition) -> Vec<ReplicaRow> {
        let mut rows: Vec<ReplicaRow> =
            partition.replicas.iter().map(|node| self.row(topic_partition, partition, *node)).collect();

        let leader_end = rows.iter().find(|row| row.leader).and_then(|row| row.end_offset);
        for row in &mut rows {
            row.behind = leader_end.zip(row.end_offset).map(|(leader_end, end)| (leader_end - end).max(0));
        }
        rows
    }

    /// Combines the answers about the replica on one broker. The caller fills in `behind`.
    fn row(&self, topic_partition: &TopicPartition, partition: &Partition, node: NodeId) -> ReplicaRow {
        let key = (node, topic_partition.clone());
        let end = self.ends.get(&key);
        let dir = self.dirs.replicas.get(&key);
        let is_fenced = self.fenced.get(&node).copied().flatten();

        // A replica that no directory lists is assumed to be in the broker's failed one, if there is one.
        let dir_error = if dir.is_none() { self.dirs.trouble.get(&node).cloned() } else { None };
        let end_error = end.and_then(|end| end.as_ref().err());
        let has_failed = dir_error.is_some()
            || end_error.is_some_and(|error| error.code() == Some(ErrorCode::KAFKA_STORAGE_ERROR));
        let trouble = if self.silent.contains(&node) {
            Some("no answer".to_owned())
        } else {
            dir_error.or_else(|| end_error.map(|error| with_causes(error)))
        };

        ReplicaRow {
            broker: node.0,
            leader: partition.leader == Some(node),
            in_sync: partition.isr.contains(&node),
            alive: self.live.contains(&node) && is_fenced != Some(true),
            fenced: is_fenced,
            end_offset: end.and_then(|end| end.as_ref().ok()).copied(),
            behind: None,
            bytes: dir.map(|(_, bytes)| *bytes),
            directory: dir.map(|(path, _)| path.clone()),
            has_failed,
            is_offline: partition.offline.contains(&node),
            last_epoch: self.last_epochs.get(&key).copied(),
            trouble,
        }
    }
}

async fn ends(client: &Client, by_broker: BTreeMap<NodeId, Vec<TopicPartition>>) -> ReplicaEnds {
    let mut asked = JoinSet::new();
    for (broker, partitions) in by_broker {
        let client = client.clone();
        let partitions: Vec<_> =
            partitions.into_iter().map(|partition| (partition, OffsetSpec::Latest)).collect();
        asked.spawn(async move { (broker, client.offsets_of_replica(broker, &partitions).await) });
    }
    let mut seen = ReplicaEnds::new();
    while let Some(answered) = asked.join_next().await {
        let Ok((broker, found)) = answered else { continue };
        for (partition, found) in found {
            let missing = || kr_client::Error::Records {
                what: format!("look up the log end offset of {partition}"),
                reason: "the response does not contain it".to_owned(),
            };
            let end = found.and_then(|found| found.offset.map(|offset| offset.0).ok_or_else(missing));
            seen.insert((broker, partition), end);
        }
    }
    seen
}

/// Returns the last leader epoch of the replicas that have records but no leader, where it can be read.
async fn last_epochs<'a>(
    client: &Client,
    ends: &ReplicaEnds,
    metadata_of: impl Fn(&TopicPartition) -> Option<&'a Partition>,
) -> ReplicaEpochs {
    let mut by_broker: BTreeMap<NodeId, Vec<LastEpochRequest>> = BTreeMap::new();
    for ((broker, partition), end) in ends {
        if let Some(&Partition { leader: None, leader_epoch: Some(current_epoch), .. }) =
            metadata_of(partition)
            && let Ok(end @ 1..) = *end
        {
            let log = LastEpochRequest { partition: partition.clone(), end: Offset(end), current_epoch };
            by_broker.entry(*broker).or_default().push(log);
        }
    }

    let mut asked = JoinSet::new();
    for (broker, logs) in by_broker {
        let client = client.clone();
        asked.spawn(async move { (broker, client.last_epochs_of_replica(broker, &logs).await) });
    }
    let mut epochs = ReplicaEpochs::new();
    while let Some(answered) = asked.join_next().await {
        let Ok((broker, found)) = answered else { continue };
        epochs.extend(found.into_iter().map(|(partition, epoch)| ((broker, partition), epoch)));
    }
    epochs
}

fn dirs_by_replica(dirs: LogDirs) -> Dirs {
    let mut found = Dirs { replicas: ReplicaDirs::new(), trouble: BTreeMap::new() };
    for (broker, dirs) in dirs {
        for dir in dirs.into_iter().flatten() {
            if let Some(error) = &dir.failure {
                found.trouble.insert(broker, with_causes(error));
            }
            for replica in dir.replicas.into_iter().filter(|replica| !replica.is_future) {
                let bytes = u64::try_from(replica.bytes).unwrap_or(0);
                found.replicas.insert((broker, replica.partition), (dir.path.clone(), bytes));
            }
        }
    }
    found
}

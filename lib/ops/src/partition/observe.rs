//! Reads the state of replicas from their brokers: log end offset, size and directory.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{LogDirs, OffsetSpec, TopicPartition};
use kr_client::cluster_view::{Partition, Topic};
use kr_client::{Client, ErrorCode};
use kr_health::partition::ReplicaRow;
use kr_text::causes::with_causes;
use kr_wire::ids::NodeId;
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
    let known: BTreeMap<&str, &Topic> = topics.iter().map(|topic| (topic.name.as_str(), topic)).collect();
    let partition = |topic_partition: &TopicPartition| {
        known.get(&*topic_partition.topic).and_then(|topic| topic.partition(topic_partition.partition))
    };

    let fenced: BTreeMap<NodeId, Option<bool>> = match client.describe_cluster().await {
        Ok(cluster) => cluster.brokers.into_iter().map(|broker| (broker.id, broker.is_fenced)).collect(),
        Err(_) => BTreeMap::new(),
    };
    let listed = client.view().brokers().map(|broker| broker.id).collect::<BTreeSet<NodeId>>();
    let live = &listed - silent;

    let mut by_broker: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
    for topic_partition in partitions {
        for node in partition(topic_partition).into_iter().flat_map(|partition| &partition.replicas) {
            if live.contains(node) {
                by_broker.entry(*node).or_default().push(topic_partition.clone());
            }
        }
    }

    let brokers: Vec<NodeId> = by_broker.keys().copied().collect();
    let names: Vec<String> = topics.iter().map(|topic| topic.name.clone()).collect();
    let (ends, dirs) =
        tokio::join!(ends(client, by_broker), client.describe_log_dirs(&brokers, Some(&names)));
    let dirs = dirs_by_replica(dirs);

    let rows_of = |topic_partition: &TopicPartition| {
        let partition = partition(topic_partition)?;
        let observe = |node: &NodeId| {
            let row = replica_row(topic_partition, partition, *node, &ends, &dirs, &fenced, &live);
            let trouble = silent.contains(node).then(|| "no answer".to_owned());
            ReplicaRow { trouble: trouble.or(row.trouble), ..row }
        };
        let mut rows: Vec<ReplicaRow> = partition.replicas.iter().map(observe).collect();

        let leader_end = rows.iter().find(|row| row.leader).and_then(|row| row.end_offset);
        for row in &mut rows {
            row.behind = leader_end.zip(row.end_offset).map(|(leader, own)| (leader - own).max(0));
        }
        Some((topic_partition.clone(), rows))
    };
    partitions.iter().filter_map(rows_of).collect()
}

type ReplicaEnds = BTreeMap<(NodeId, TopicPartition), Result<i64, kr_client::Error>>;
type ReplicaDirs = BTreeMap<(NodeId, TopicPartition), (String, u64)>;

/// Directories by replica, and errors by broker.
struct Dirs {
    replicas: ReplicaDirs,
    trouble: BTreeMap<NodeId, String>,
}

/// Combines the answers about the replica on one broker. The caller fills in `behind`.
fn replica_row(
    topic_partition: &TopicPartition,
    partition: &Partition,
    node: NodeId,
    ends: &ReplicaEnds,
    dirs: &Dirs,
    fenced: &BTreeMap<NodeId, Option<bool>>,
    live: &BTreeSet<NodeId>,
) -> ReplicaRow {
    let key = (node, topic_partition.clone());
    let end = ends.get(&key);
    let dir = dirs.replicas.get(&key);
    let is_fenced = fenced.get(&node).copied().flatten();
    // A replica that no directory lists is assumed to be in the broker's failed one, if there is one.
    let failed_dir = if dir.is_none() { dirs.trouble.get(&node).cloned() } else { None };
    let error = end.and_then(|end| end.as_ref().err());

    ReplicaRow {
        broker: node.0,
        leader: partition.leader == Some(node),
        in_sync: partition.isr.contains(&node),
        alive: live.contains(&node) && is_fenced != Some(true),
        fenced: is_fenced,
        end_offset: end.and_then(|end| end.as_ref().ok()).copied(),
        behind: None,
        bytes: dir.map(|(_, bytes)| *bytes),
        directory: dir.map(|(path, _)| path.clone()),
        has_failed: failed_dir.is_some()
            || error.is_some_and(|error| error.code() == Some(ErrorCode::KAFKA_STORAGE_ERROR)),
        is_offline: partition.offline.contains(&node),
        trouble: failed_dir.or_else(|| error.map(|error| with_causes(error))),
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

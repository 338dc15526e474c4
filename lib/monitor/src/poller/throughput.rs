//! Requests of the poll for throughput: the offsets and sizes of topics at their leaders.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::Client;
use kr_client::admin::{OffsetSpec, TopicPartition};
use kr_wire::ids::NodeId;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::convert::{self, no_answer};
use super::throughput_scan::{LeaderLog, ThroughputRequest, TopicLogs};
use crate::snapshot::{Known, TopicColumns, UnknownReason};

/// Maximum time for a broker to answer, so that a frozen one does not delay the topics of the others.
const BROKER_WAIT: Duration = Duration::from_secs(2);

/// Returns the logs of the requested topics in their order. Leaders that are `silent` are not asked.
pub(super) async fn logs(
    client: &Client,
    request: &ThroughputRequest,
    silent: &BTreeSet<NodeId>,
) -> Vec<Known<TopicLogs>> {
    let topics = || request.topics.iter().map(|(topic, _)| &**topic);
    if request.sizes_denied.is_none() {
        learn_partitions(client, topics().collect()).await;
    }

    let mut by_leader: BTreeMap<NodeId, Vec<TopicPartition>> = BTreeMap::new();
    for topic in topics() {
        for (id, partition) in topic.partitions() {
            if let Some(leader) = partition.leader.filter(|leader| !silent.contains(leader)) {
                by_leader.entry(leader).or_default().push(TopicPartition::new(Arc::clone(&topic.name), id));
            }
        }
    }

    let mut asked = JoinSet::new();
    for (leader, partitions) in by_leader {
        let logs = logs_at(client.clone(), leader, partitions, request.sizes_denied.clone());
        asked.spawn(timeout(client.patience(BROKER_WAIT), logs));
    }
    let mut found = BTreeMap::new();
    while let Some(answer) = asked.join_next().await {
        if let Ok(Ok(logs)) = answer {
            found.extend(logs);
        }
    }

    topics().map(|topic| take_topic_logs(topic, &mut found)).collect()
}

/// Takes the logs of a topic out of the leaders' answers. A partition has no log if it has no leader, or if that has not
/// answered. Fails if no leader has answered.
fn take_topic_logs(
    topic: &TopicColumns,
    found: &mut BTreeMap<TopicPartition, Known<LeaderLog>>,
) -> Known<TopicLogs> {
    let mut logs = Vec::new();
    let mut failure = None;
    for (id, partition) in topic.partitions() {
        let answer = found.remove(&TopicPartition::new(Arc::clone(&topic.name), id));
        let log = partition.leader.map(|leader| answer.unwrap_or_else(|| Err(no_answer(leader))));
        logs.push(log.and_then(|log| log.map_err(|reason| failure = Some(reason)).ok()));
    }

    match failure {
        Some(reason) if logs.iter().all(Option::is_none) => Err(reason),
        _ => Ok(logs),
    }
}

/// Updates the client's metadata of topics that are new or have grown. It requests sizes only for the partitions that it
/// knows.
async fn learn_partitions(client: &Client, mut topics: Vec<&TopicColumns>) {
    topics.retain(|topic| {
        client.view().topic(&topic.name).is_none_or(|known| known.partitions.len() < topic.len())
    });
    if !topics.is_empty() {
        let names: Vec<&str> = topics.iter().map(|topic| &*topic.name).collect();
        // After a failure, the sizes are reported as unknown.
        let _ = timeout(client.patience(BROKER_WAIT), client.describe_topics(&names)).await;
    }
}

/// Returns the start offsets, end offsets and sizes of partitions at their leader. With `sizes_denied`, the sizes are not
/// requested, and are unknown for that reason.
async fn logs_at(
    client: Client,
    leader: NodeId,
    partitions: Vec<TopicPartition>,
    sizes_denied: Option<UnknownReason>,
) -> Vec<(TopicPartition, Known<LeaderLog>)> {
    let [earliest, latest] = [OffsetSpec::Earliest, OffsetSpec::Latest]
        .map(|at| partitions.iter().map(|partition| (partition.clone(), at)).collect::<Vec<_>>());
    let (starts, ends, sizes) = tokio::join!(
        client.offsets_at_leader(leader, &earliest),
        client.offsets_at_leader(leader, &latest),
        async {
            match sizes_denied {
                Some(reason) => Err(reason),
                None => sizes_at(&client, leader, &partitions).await,
            }
        },
    );
    let starts = convert::offsets(starts);
    let ends = convert::offsets(ends);

    let no_size = UnknownReason::Failed(format!("broker {leader} reports no size").into());
    let log = |partition: &TopicPartition| -> Known<LeaderLog> {
        let [start, end] = [&starts, &ends].map(|found| found.get(partition).cloned());
        let (start, end) = start.zip(end).ok_or_else(|| no_answer(leader))?;
        let bytes = match &sizes {
            Ok(sizes) => sizes.get(partition).copied().ok_or_else(|| no_size.clone()),
            Err(reason) => Err(reason.clone()),
        };
        Ok(LeaderLog { leader, start: start?.0, end: end?.0, bytes })
    };
    partitions.iter().map(|partition| (partition.clone(), log(partition))).collect()
}

async fn sizes_at(
    client: &Client,
    broker: NodeId,
    partitions: &[TopicPartition],
) -> Known<BTreeMap<TopicPartition, u64>> {
    let topics: BTreeSet<&str> = partitions.iter().map(|partition| &*partition.topic).collect();
    let topics: Vec<String> = topics.into_iter().map(str::to_owned).collect();
    let described = client.describe_log_dirs(&[broker], Some(&topics)).await.remove(&broker);
    let directories = described.ok_or_else(|| no_answer(broker))?.map_err(|error| convert::gap(&error))?;
    Ok(directories.into_iter().flat_map(|directory| convert::directory(directory).replicas).collect())
}

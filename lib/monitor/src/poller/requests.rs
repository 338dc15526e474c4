//! Requests of the polls. Each function runs one poll and returns its result. There are no long timeouts and no
//! retries, because polls are repeated anyway.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::{ConfigDetail, ConfigTarget, OffsetSpec, TopicPartition};
use kr_client::{Address, Client, Error, Route, Topics};
use kr_collect::{QuorumError, probe_broker};
use kr_health::nodes::Process;
use kr_kafka::profile::MetadataStore;
use kr_ops::cluster::unconfirmed::{no_answer_within, slow_controller};
use kr_wire::fetch::IsolationLevel;
use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::messages::MetadataResponse;
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio::time::timeout;

use super::convert;
use super::hedge::Hedge;
use crate::snapshot::{
    Broker, BrokerDisks, BrokerPulse, Cluster, EpochHistory, EpochStart, Known, Mode, OngoingReassignment,
    PartitionElr, PartitionEnds, Reachability, Source, Time, TopicList, UnknownReason,
};

/// Maximum time for single brokers to return the offsets of a screen.
const ENDS_WAIT: Duration = Duration::from_millis(1500);

/// Maximum number of earlier epochs that are requested for a partition.
const EPOCH_STEPS: usize = 64;

/// Brokers that responded recently, best first.
pub type HealthyBrokers = Arc<[NodeId]>;

/// Returns the state of the quorum, or the reason why there is none.
///
/// The reason is [`UnknownReason::Failed`] for a quorum that works but is slow, and [`UnknownReason::Unreachable`] for a silent one.
pub async fn quorum(
    client: &Client,
    healthy: &[NodeId],
    hedge: &Hedge,
) -> Result<Known<kr_client::admin::QuorumStatus>, Error> {
    // Up to two brokers are asked, one after the other.
    let wait = client.options().timeout * 2;
    let request = hedge.ask(healthy, |route| client.describe_quorum_now(route));
    match kr_collect::quorum(client, wait, request).await {
        Ok(status) => Ok(Ok(status)),
        Err(QuorumError::Slow) => {
            Ok(Err(UnknownReason::Failed(slow_controller(client.options().request_timeout).into())))
        }
        Err(QuorumError::Silent) => Ok(Err(UnknownReason::Unreachable(no_answer_within(wait).into()))),
        Err(QuorumError::Failed(error)) if error.is_unsupported() => Ok(Err(why_no_quorum(client).await)),
        Err(QuorumError::Failed(error)) if matches!(convert::gap(&error), UnknownReason::Denied(_)) => {
            Ok(Err(convert::gap(&error)))
        }
        Err(QuorumError::Failed(error)) => Err(error),
    }
}

/// Returns the reason why a cluster does not offer the state of a quorum.
pub(super) async fn why_no_quorum(client: &Client) -> UnknownReason {
    let is_migrating = client.is_migrating().await;
    let reason = match client.profile().await.store {
        _ if is_migrating => "brokers in migration mode do not report the quorum",
        MetadataStore::ZooKeeper => "the cluster stores its metadata in ZooKeeper: there is no quorum",
        MetadataStore::KRaft | MetadataStore::Undisclosed => "the cluster reports no KRaft quorum",
    };
    UnknownReason::Unsupported(reason.into())
}

/// Asks a broker about itself, and also returns its mode. A failure is a result as well.
pub async fn pulse(client: &Client, id: NodeId) -> (BrokerPulse, Option<Mode>) {
    match client.timed_versions(id).await {
        Ok((versions, took)) => {
            let missing = || {
                UnknownReason::Unsupported("the broker does not report which metadata it has applied".into())
            };
            let applied = versions.applied_offset().map(Offset).ok_or_else(missing);
            (BrokerPulse { id, applied, round_trip: Ok(took) }, convert::mode(&versions))
        }
        Err(error) => {
            let gap = convert::gap(&error);
            (BrokerPulse { id, applied: Err(gap.clone()), round_trip: Err(gap) }, None)
        }
    }
}

/// Returns the members of the cluster. `known` are brokers seen before: one that disappeared counts as fenced if the
/// cluster does not report fenced brokers.
pub async fn cluster(client: &Client, known: &[Broker]) -> Result<Cluster, Error> {
    let versions = client.node_versions(Route::Any).await?;
    let info = client.describe_cluster().await?;
    let mut cluster = convert::cluster(&versions, &info);

    if info.brokers.iter().all(|broker| broker.is_fenced.is_none()) {
        let is_missing = |known: &&Broker| !info.brokers.iter().any(|broker| broker.id == known.id);
        let fenced = known.iter().filter(is_missing).map(|known| Broker { is_fenced: true, ..known.clone() });
        cluster.brokers.extend(fenced);
        cluster.brokers.sort_by_key(|broker| broker.id);
    }
    Ok(cluster)
}

/// Returns all topics or the named ones, and the size of the response in bytes. Unchanged topics are shared with
/// `known`.
pub async fn topics(
    client: &Client,
    healthy: &[NodeId],
    hedge: &Hedge,
    names: Option<&[Arc<str>]>,
    known: TopicList,
) -> Result<(crate::snapshot::Topics, u64), Error> {
    let named: Option<Vec<&str>> = names.map(|names| names.iter().map(|name| &**name).collect());
    let wanted = named.as_ref().map_or(Topics::All, |names| Topics::Named(names));
    let bytes = hedge.ask(healthy, |route| client.metadata_bytes(route, wanted)).await?;
    let size = bytes.len() as u64;
    let version = bytes.version();

    let asked: Option<Vec<Arc<str>>> = names.map(<[_]>::to_vec);
    // Decoding 100,000 partitions takes as long as a frame, so it must not block other tasks of this thread.
    let decoded = tokio::task::spawn_blocking(move || {
        let mut response: MetadataResponse = bytes.decode()?;
        let topics = convert::topics(&response, version, asked.as_deref(), &known);
        // The client only needs the brokers of the response.
        response.topics = Vec::new();
        Ok::<_, Error>((topics, response))
    });
    let (topics, response) = match decoded.await {
        Ok(decoded) => decoded?,
        Err(error) => {
            let reason = error.to_string();
            return Err(Error::Records { what: "read the cluster's metadata".to_owned(), reason });
        }
    };

    client.learn_brokers(&response);
    Ok((topics, size))
}

/// Partition whose log end offsets are requested, with its last known leader and replicas.
#[derive(Clone, Debug)]
pub struct EndOffsetsRequest {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Leader.
    pub leader: Option<NodeId>,
    /// Replicas.
    pub replicas: Vec<NodeId>,
}

type FoundOffsets = BTreeMap<TopicPartition, Known<Offset>>;

/// Returns the log end offset of every replica, the high watermark of the leader and, if `with_start`, its log start
/// offset. Brokers that are `silent` are not asked.
pub async fn ends(
    client: &Client,
    wanted: &[EndOffsetsRequest],
    silent: &BTreeSet<NodeId>,
    with_start: bool,
) -> Vec<PartitionEnds> {
    let mut queries = offset_queries(wanted, with_start);
    queries.retain(|(_, broker), _| !silent.contains(broker));
    let answers = send_offset_queries(client, queries).await;

    let mut all_ends = Vec::with_capacity(wanted.len());
    for EndOffsetsRequest { topic_partition, leader, replicas } in wanted {
        let offset_at = |kind, broker: NodeId| {
            let offset = answers.get(&(kind, broker)).and_then(|offsets| offsets.get(topic_partition));
            offset.cloned().unwrap_or_else(|| Err(convert::no_answer(broker)))
        };
        let at_leader = |kind| match leader {
            Some(leader) => offset_at(kind, *leader),
            None => Err(UnknownReason::Unreachable("the partition has no leader".into())),
        };
        all_ends.push(PartitionEnds {
            topic_partition: topic_partition.clone(),
            high_watermark: at_leader(OffsetKind::HighWatermark),
            start: if with_start { at_leader(OffsetKind::Start) } else { Err(UnknownReason::NotAsked) },
            ends: replicas.iter().map(|id| (*id, offset_at(OffsetKind::End, *id))).collect(),
        });
    }
    all_ends
}

/// Partitions of one ListOffsets request for each kind of offset and broker.
type OffsetQueries = BTreeMap<(OffsetKind, NodeId), Vec<(TopicPartition, OffsetSpec)>>;

/// Returns the requests for the log end offsets of all replicas, and for the offsets that only the leader is asked for.
fn offset_queries(wanted: &[EndOffsetsRequest], with_start: bool) -> OffsetQueries {
    let mut queries = OffsetQueries::new();
    for EndOffsetsRequest { topic_partition, leader, replicas } in wanted {
        let mut add = |kind, broker: NodeId, spec| {
            queries.entry((kind, broker)).or_default().push((topic_partition.clone(), spec));
        };
        for id in replicas {
            add(OffsetKind::End, *id, OffsetSpec::Latest);
        }
        if let Some(leader) = leader {
            add(OffsetKind::HighWatermark, *leader, OffsetSpec::Latest);
            if with_start {
                add(OffsetKind::Start, *leader, OffsetSpec::Earliest);
            }
        }
    }
    queries
}

/// Sends all requests at once. One that times out yields no offsets.
async fn send_offset_queries(
    client: &Client,
    queries: OffsetQueries,
) -> BTreeMap<(OffsetKind, NodeId), FoundOffsets> {
    let mut requests: JoinSet<((OffsetKind, NodeId), FoundOffsets)> = JoinSet::new();
    for ((kind, id), partitions) in queries {
        let client = client.clone();
        requests.spawn(async move {
            let wait = client.patience(ENDS_WAIT);
            let found = match kind {
                OffsetKind::End => timeout(wait, client.offsets_of_replica(id, &partitions)).await,
                OffsetKind::HighWatermark | OffsetKind::Start => {
                    timeout(wait, client.offsets_at_leader(id, &partitions)).await
                }
            };
            ((kind, id), found.map(convert::offsets).unwrap_or_default())
        });
    }

    let mut answers = BTreeMap::new();
    while let Some(answer) = requests.join_next().await {
        answers.extend(answer.ok());
    }
    answers
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum OffsetKind {
    End,
    HighWatermark,
    Start,
}

/// Returns the eligible leader replicas (ELR) of partitions. The request is sent for whole topics.
pub async fn elr(client: &Client, partitions: &[TopicPartition]) -> Result<Vec<PartitionElr>, Error> {
    let topics: BTreeSet<&str> = partitions.iter().map(|partition| &*partition.topic).collect();
    let topics: Vec<&str> = topics.into_iter().collect();
    let found = client.eligible_replicas(&topics).await?;
    let unsupported = || {
        UnknownReason::Unsupported("the cluster has no eligible leader replicas (KIP-966, Kafka 4.0)".into())
    };
    let row = |partition: &TopicPartition| {
        let replicas = found.as_ref().and_then(|found| found.get(partition)).cloned().unwrap_or_default();
        PartitionElr {
            topic_partition: partition.clone(),
            eligible: replicas.eligible.ok_or_else(unsupported),
            last_known: replicas.last_known.ok_or_else(unsupported),
        }
    };
    Ok(partitions.iter().map(row).collect())
}

/// Returns the configs of topics: all of them, or only those with the given names.
pub async fn configs(
    client: &Client,
    topics: &[Arc<str>],
    keys: Option<&'static [&'static str]>,
) -> Result<Vec<crate::snapshot::TopicConfig>, Error> {
    let targets: Vec<ConfigTarget> =
        topics.iter().map(|topic| ConfigTarget::Topic(topic.to_string())).collect();
    let described =
        client.describe_all_configs(&targets, ConfigDetail { keys, ..ConfigDetail::default() }).await?;
    Ok(topics
        .iter()
        .zip(described)
        .map(|(topic, (_, entries))| convert::topic_config(topic, entries))
        .collect())
}

/// Returns the partitions that are being reassigned.
pub async fn moves(client: &Client) -> Result<Vec<OngoingReassignment>, Error> {
    Ok(convert::reassignments(client.list_reassignments_now().await?))
}

/// Returns the log directories of a broker.
pub async fn disks(client: &Client, id: NodeId) -> BrokerDisks {
    let described = client.describe_log_dirs(&[id], None).await.remove(&id);
    let directories = match described {
        Some(Ok(directories)) => Ok(directories.into_iter().map(convert::directory).collect()),
        Some(Err(error)) => Err(convert::gap(&error)),
        None => Err(UnknownReason::Failed(format!("broker {id} was not asked").into())),
    };
    BrokerDisks { broker: id, directories }
}

/// Returns all groups, and the reasons why some may be missing.
pub async fn groups(client: &Client) -> Result<(Vec<crate::snapshot::Group>, Vec<UnknownReason>), Error> {
    let (mut listed, mut failed) = client.list_groups().await?;
    // Other brokers take over the groups of one that has just left the cluster.
    if failed.iter().any(|(id, _)| client.view().broker(*id).is_none()) {
        (listed, failed) = client.list_groups().await?;
    }

    let gaps = failed.iter().map(|(_, error)| convert::gap(error)).collect();
    Ok((listed.iter().map(convert::group).collect(), gaps))
}

/// Returns the leader epochs of a partition, newest first, with the time of the first batch if it may be read.
pub async fn epochs(
    client: &Client,
    partition: &TopicPartition,
    latest: Option<LeaderEpoch>,
    led: &BTreeMap<LeaderEpoch, Option<NodeId>>,
) -> EpochHistory {
    let epochs = match latest {
        Some(latest) => {
            epoch_starts(client, partition, latest, led).await.map_err(|error| convert::gap(&error))
        }
        None => Err(UnknownReason::Unsupported("the cluster does not report leader epochs".into())),
    };
    EpochHistory { topic_partition: partition.clone(), epochs }
}

/// Returns the first offset and timestamp of each leader epoch of a partition, newest first. `epoch_leaders` are the epochs
/// that were observed, with their leaders.
async fn epoch_starts(
    client: &Client,
    partition: &TopicPartition,
    latest: LeaderEpoch,
    epoch_leaders: &BTreeMap<LeaderEpoch, Option<NodeId>>,
) -> Result<Vec<EpochStart>, Error> {
    let start = client
        .offsets_now(&[(partition.clone(), OffsetSpec::Earliest)], IsolationLevel::ReadUncommitted)
        .await;
    let log_start = match start.into_values().next() {
        Some(found) => found?.offset.unwrap_or_default(),
        None => Offset::ZERO,
    };
    let history = client.epoch_history(partition, latest, log_start, EPOCH_STEPS).await?;

    let mut epochs = Vec::new();
    for step in history.steps {
        let known = epoch_leaders.get(&step.epoch);
        let mut at = None;
        // The newest epoch may have no records yet.
        if let Some(start) = step.start.filter(|start| *start < step.end) {
            let wanted = [(partition.clone(), start)].into();
            let times = client.record_times(&wanted, IsolationLevel::ReadUncommitted).await;
            let found = times.into_values().next().and_then(Result::ok).flatten();
            at = found.and_then(|time| time.timestamp_ms).map(Time);
        }

        epochs.push(EpochStart {
            epoch: step.epoch,
            start: step.start.ok_or_else(|| UnknownReason::Failed("the search ended earlier".into())),
            leader: known.copied().flatten(),
            at,
            known_from: if known.is_some() { Source::MetadataLog } else { Source::EpochProbe },
        });
    }

    // Epochs without records are missing in the log, but may have been observed.
    for (epoch, leader) in epoch_leaders {
        if !epochs.iter().any(|known| known.epoch == *epoch) {
            epochs.push(EpochStart {
                epoch: *epoch,
                start: Err(UnknownReason::Failed("the epoch has no records".into())),
                leader: *leader,
                at: None,
                known_from: Source::MetadataLog,
            });
        }
    }

    epochs.sort_by_key(|known| std::cmp::Reverse(known.epoch));
    Ok(epochs)
}

/// Tests a connection from this machine.
pub async fn test_connection(client: &Client, address: &Address, wait: Duration) -> Reachability {
    let began = Instant::now();
    match probe_broker(client, address, wait).await {
        Process::Running => Reachability::Answers(began.elapsed()),
        Process::Down => Reachability::Refused,
        Process::NoRoute => Reachability::Silent(began.elapsed()),
        Process::Frozen => Reachability::Stuck(began.elapsed()),
        Process::Unreachable(why) => Reachability::Failed(why.into()),
    }
}

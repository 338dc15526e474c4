//! Log directories of brokers: their replicas, free space, and moves between them (KIP-113, KIP-827).

use std::collections::{BTreeMap, BTreeSet};

use kafka_protocol::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use kafka_protocol::messages::describe_log_dirs_request::DescribableLogDirTopic;
use kafka_protocol::messages::{AlterReplicaLogDirsRequest, DescribeLogDirsRequest, TopicName};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::NodeId;
use kr_wire::messages::alter_replica_log_dirs_response::AlterReplicaLogDirPartitionResult;
use kr_wire::messages::describe_log_dirs_response::DescribeLogDirsResult;

use super::{all_results, by_partition, check_code, wire_text};
use crate::Client;
use crate::cluster_view::ClusterView;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// Log directory of a broker.
#[derive(Debug)]
pub struct LogDir {
    /// Its path on the broker.
    pub path: String,
    /// Error if the directory is offline.
    pub failure: Option<Error>,
    /// Total size of the volume in bytes; absent before Kafka 3.3.
    pub total_bytes: Option<i64>,
    /// Free space on the volume in bytes; absent before Kafka 3.3.
    pub usable_bytes: Option<i64>,
    /// True if it takes no new replicas (KIP-1066).
    pub is_cordoned: bool,
    /// Replicas in the directory.
    pub replicas: Vec<LogDirReplica>,
}

/// Replica in a log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LogDirReplica {
    /// Partition that the replica belongs to.
    pub partition: TopicPartition,
    /// Size of its segments in bytes.
    pub bytes: i64,
    /// Number of records behind the high watermark. For a replica that is being moved here, behind the current replica.
    pub offset_lag: i64,
    /// True if the replica is being moved to this directory and will replace the current one.
    pub is_future: bool,
}

/// Log directories of each broker, or its error.
pub type LogDirs = BTreeMap<NodeId, Result<Vec<LogDir>, Error>>;

impl LogDir {
    /// Returns true if a broker with these directories takes no replicas.
    pub fn are_cordoned(dirs: &[Self]) -> bool {
        !dirs.is_empty() && dirs.iter().all(|dir| dir.is_cordoned)
    }
}

impl Client {
    /// Returns the log directories of these brokers, all requested concurrently. `topics` limits the replicas; if
    /// absent, all are returned.
    pub async fn describe_log_dirs(&self, brokers: &[NodeId], topics: Option<&[String]>) -> LogDirs {
        let asked = brokers.iter().map(|broker| {
            let client = self.clone();
            let broker = *broker;
            let topics = topics.map(<[String]>::to_vec);
            async move { (broker, client.log_dirs_of(broker, topics.as_deref()).await) }
        });
        let found: LogDirs = all_results(asked.collect()).await.into_iter().collect_map();
        self.note_denials("sizes and log directories", found.values());
        found
    }

    /// Returns those of the brokers that are known to have only cordoned log directories (KIP-1066).
    pub async fn cordoned_brokers(&self, brokers: BTreeSet<NodeId>) -> BTreeSet<NodeId> {
        /// First version of DescribeLogDirs that reports them.
        const SINCE: i16 = 5;
        if self.require::<DescribeLogDirsRequest>(SINCE).await.is_err() {
            return BTreeSet::new();
        }
        let described = self.describe_log_dirs(&Vec::from_iter(brokers), Some(&[])).await.into_iter();
        described
            .filter(|(_, dirs)| dirs.as_deref().is_ok_and(LogDir::are_cordoned))
            .map(|(id, _)| id)
            .collect()
    }

    /// Returns the local log directories of a broker, with the replicas of these topics or of all. Fails if another broker
    /// answers at its address.
    async fn log_dirs_of(&self, broker: NodeId, topics: Option<&[String]>) -> Result<Vec<LogDir>, Error> {
        let what = format!("describe the directories of broker {broker}");
        let topics: Option<Vec<_>> = topics.map(|names| {
            let view = self.view();
            names.iter().map(|name| all_partitions_of(name, &view)).collect()
        });
        let build = |_| DescribeLogDirsRequest::default().with_topics(topics.clone());
        let check = |response: &kr_wire::messages::DescribeLogDirsResponse| {
            check_code(ApiKey::DescribeLogDirs, what.clone(), response.error_code, None)
        };

        // The identity check is sent first, so that its timeout does not include the slower DescribeLogDirs. Its result is
        // wrapped in `Ok`, so that an error of DescribeLogDirs takes precedence.
        let identity = async { Ok(self.check_identity(broker).await) };
        let (identity, answer) =
            tokio::try_join!(biased; identity, self.request(Route::Broker(broker), &what, build, check))?;
        identity?;

        // Before version 3, a denied request gets no error code and no directories.
        if answer.version < 3 && answer.response.results.is_empty() {
            check_code(ApiKey::DescribeLogDirs, what, ErrorCode::CLUSTER_AUTHORIZATION_FAILED.0, None)?;
        }

        // Redpanda lists the replicas again in its bucket for tiered storage.
        let local = answer.response.results.into_iter().filter(|dir| !dir.log_dir.starts_with("remote://"));
        Ok(local.map(|dir| log_dir(broker, dir)).collect())
    }

    /// Starts to move replicas to other log directories of the same broker. The move continues after the response.
    pub async fn move_replicas(
        &self,
        broker: NodeId,
        moves: &BTreeMap<TopicPartition, String>,
    ) -> Result<BTreeMap<TopicPartition, Result<(), Error>>, Error> {
        let what = format!("move replicas of broker {broker}");
        let mut dirs: BTreeMap<&str, BTreeMap<&str, Vec<i32>>> = BTreeMap::new();
        for (name, path) in moves {
            dirs.entry(path).or_default().entry(&name.topic).or_default().push(name.partition.0);
        }
        let topic = |(name, partitions): (&&str, &Vec<i32>)| {
            AlterReplicaLogDirTopic::default()
                .with_name(TopicName(wire_text(name)))
                .with_partitions(partitions.clone())
        };
        let dir = |(path, topics): (&&str, &BTreeMap<&str, Vec<i32>>)| {
            AlterReplicaLogDir::default()
                .with_path(wire_text(path))
                .with_topics(topics.iter().map(topic).collect())
        };
        let build = |_| AlterReplicaLogDirsRequest::default().with_dirs(dirs.iter().map(dir).collect());
        let answer = self.ask(Route::Broker(broker), &what, build).await?;
        let results = answer.response.results;
        let results = by_partition(results, |t| (t.topic_name, t.partitions), |p| p.partition_index);
        let result = |(partition, result): (TopicPartition, AlterReplicaLogDirPartitionResult)| {
            let what = format!("move {partition} of broker {broker}");
            (partition, check_code(ApiKey::AlterReplicaLogDirs, what, result.error_code, None))
        };
        Ok(results.map(result).collect_map())
    }
}

/// Names all known partitions of a topic for a request.
fn all_partitions_of(name: &str, view: &ClusterView) -> DescribableLogDirTopic {
    let partitions = view.topic(name).into_iter().flat_map(|topic| &topic.partitions);
    DescribableLogDirTopic::default()
        .with_topic(TopicName(wire_text(name)))
        .with_partitions(partitions.map(|partition| partition.id.0).collect())
}

/// Converts a directory in the response of a broker.
fn log_dir(broker: NodeId, result: DescribeLogDirsResult) -> LogDir {
    let path = result.log_dir.as_str().to_owned();
    let failure = check_code(
        ApiKey::DescribeLogDirs,
        format!("use directory {path} of broker {broker}"),
        result.error_code,
        None,
    );
    let replicas = by_partition(result.topics, |t| (t.name, t.partitions), |p| p.partition_index);
    let replicas = replicas.map(|(partition, replica)| LogDirReplica {
        partition,
        bytes: replica.partition_size,
        offset_lag: replica.offset_lag,
        is_future: replica.is_future_key,
    });
    LogDir {
        failure: failure.err(),
        is_cordoned: result.is_cordoned,
        total_bytes: Some(result.total_bytes).filter(|bytes| *bytes >= 0),
        usable_bytes: Some(result.usable_bytes).filter(|bytes| *bytes >= 0),
        replicas: replicas.collect(),
        path,
    }
}

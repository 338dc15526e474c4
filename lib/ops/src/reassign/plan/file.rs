//! Reads and writes plan files: the JSON of Apache Kafka's `kafka-reassign-partitions`.
//!
//! ```json
//! {"version":1,"partitions":[{"topic":"orders","partition":0,"replicas":[1,2,3],"log_dirs":["any","any","any"]}]}
//! ```

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use kr_text::whole::Whole;
use kr_wire::ids::{NodeId, PartitionId};
use serde::{Deserialize, Serialize};

use super::moves::Move;
use crate::reassign::ids;
use crate::topic::partition_set::parse_partition;

/// Reason why a plan file cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// The file is not JSON or has a different structure.
    #[error("not the JSON of a reassignment: {0}")]
    Json(#[from] serde_json::Error),
    /// The version is not supported.
    #[error("unsupported version {0}; only 1 is supported")]
    Version(i32),
    /// An operand has the form of no assignment.
    #[error("`{0}` is neither a file nor an assignment")]
    Assignment(String),
    /// A partition is listed twice.
    #[error("duplicate entry for {0}")]
    Twice(TopicPartition),
    /// A partition has no replicas.
    #[error("{0} has no replicas")]
    Empty(TopicPartition),
    /// A broker is listed twice for one partition.
    #[error("{0} has broker {1} twice")]
    Broker(TopicPartition, NodeId),
    /// The number of directories differs from the number of replicas.
    #[error("{0} has {1} replicas and {2} log_dirs")]
    Directories(TopicPartition, usize, usize),
}

#[derive(Serialize, Deserialize)]
struct Document {
    /// Optional, as in Kafka's tool.
    version: Option<Whole<i32>>,
    partitions: Vec<PartitionInFile>,
}

#[derive(Serialize, Deserialize)]
struct PartitionInFile {
    topic: String,
    partition: Whole<i32>,
    replicas: Vec<Whole<i32>>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    log_dirs: Vec<String>,
    /// Replicas when the plan was written. Kafka's tool ignores this field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    planned_from: Option<Vec<i32>>,
}

/// Requested replicas of a partition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestedReplicas {
    /// Brokers of the replicas. The first one is the preferred leader.
    pub replicas: Vec<NodeId>,
    /// Log directories of the replicas that must be in a certain directory, by broker.
    pub directories: BTreeMap<NodeId, String>,
    /// Replicas when the plan was written, if it tells.
    pub planned_from: Option<Vec<NodeId>>,
}

impl From<Vec<NodeId>> for RequestedReplicas {
    fn from(replicas: Vec<NodeId>) -> Self {
        Self { replicas, ..Self::default() }
    }
}

/// Line that `kafka-reassign-partitions --generate` prints between the current and the proposed assignment.
const PROPOSED: &str = "Proposed partition reassignment configuration";

/// Parses a plan file or the complete output of `--generate`.
pub fn read_file(text: &str) -> Result<BTreeMap<TopicPartition, RequestedReplicas>, FileError> {
    let text = text.split_once(PROPOSED).map_or(text, |(_, proposed)| proposed);
    let document: Document = kr_text::document::json(text)?;
    if let Some(Whole(version)) = document.version
        && version != 1
    {
        return Err(FileError::Version(version));
    }
    checked(document.partitions)
}

/// Parses assignments such as `orders-0=2,3,1`.
pub fn read_assignments(texts: &[String]) -> Result<BTreeMap<TopicPartition, RequestedReplicas>, FileError> {
    let parse = |text: &str| {
        let (partition, brokers) = text.split_once('=')?;
        let brokers = brokers.split(',').map(|id| id.trim().parse().ok().filter(|id| *id >= 0).map(NodeId));
        let replicas: Vec<NodeId> = brokers.collect::<Option<_>>()?;
        Some(partition_in_file(&parse_partition(partition).ok()?, &replicas.into()))
    };
    let rows = texts.iter().map(|text| parse(text).ok_or_else(|| FileError::Assignment(text.clone())));
    checked(rows.collect::<Result<_, _>>()?)
}

/// Converts the entries of a plan. Fails if one is invalid, or if two have the same partition.
fn checked(rows: Vec<PartitionInFile>) -> Result<BTreeMap<TopicPartition, RequestedReplicas>, FileError> {
    let mut wanted = BTreeMap::new();
    for row in rows {
        let name = TopicPartition::new(row.topic.as_str(), PartitionId(row.partition.0));
        let replicas: Vec<NodeId> = row.replicas.iter().map(|id| NodeId(id.0)).collect();
        let mut seen = BTreeSet::new();
        if replicas.is_empty() {
            return Err(FileError::Empty(name));
        }
        if let Some(twice) = replicas.iter().find(|node| !seen.insert(**node)) {
            return Err(FileError::Broker(name, *twice));
        }
        if !row.log_dirs.is_empty() && row.log_dirs.len() != replicas.len() {
            return Err(FileError::Directories(name, replicas.len(), row.log_dirs.len()));
        }
        let directories = replicas
            .iter()
            .copied()
            .zip(row.log_dirs)
            .filter(|(_, directory)| directory != "any")
            .collect_map();
        let planned_from = row.planned_from.map(|ids| ids.into_iter().map(NodeId).collect());
        if wanted.insert(name.clone(), RequestedReplicas { replicas, directories, planned_from }).is_some() {
            return Err(FileError::Twice(name));
        }
    }
    Ok(wanted)
}

/// Returns the content of a file that Apache Kafka's tool accepts.
pub fn write_file(moves: &[Move]) -> String {
    let entry = |Move { partition, from, to, .. }: &Move| {
        partition_in_file(
            partition,
            &RequestedReplicas { planned_from: Some(from.clone()), ..to.clone().into() },
        )
    };
    write_document(moves.iter().map(entry).collect())
}

/// Like [`write_file`], for replicas that may name their log directories.
pub fn write_assignment(assignment: &BTreeMap<TopicPartition, RequestedReplicas>) -> String {
    write_document(assignment.iter().map(|(name, wanted)| partition_in_file(name, wanted)).collect())
}

fn partition_in_file(name: &TopicPartition, wanted: &RequestedReplicas) -> PartitionInFile {
    let directory = |node| wanted.directories.get(node).map_or("any", String::as_str).to_owned();
    PartitionInFile {
        topic: name.topic.to_string(),
        partition: Whole(name.partition.0),
        replicas: wanted.replicas.iter().map(|node| Whole(node.0)).collect(),
        log_dirs: wanted.replicas.iter().map(directory).collect(),
        planned_from: wanted.planned_from.as_deref().map(ids),
    }
}

fn write_document(partitions: Vec<PartitionInFile>) -> String {
    let document = Document { version: Some(Whole(1)), partitions };
    serde_json::to_string(&document).unwrap_or_default()
}

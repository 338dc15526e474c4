//! Administration of a cluster, with one file per kind of object. Each method sends one request or makes one change,
//! and has typed arguments and results. Errors of individual items are part of the result.

mod acls;
mod alter_configs;
mod authorized;
mod catch_up;
mod change_wait;
mod client_metrics;
mod cluster;
mod configs;
mod epoch_history;
mod features;
mod groups;
mod hanging;
mod identity;
mod last_epochs;
mod leaders;
mod log_dirs;
mod metadata;
mod metadata_copy;
mod metadata_follow;
mod metadata_log;
mod name_scope;
mod nodes;
mod offsets;
mod partitions;
mod probes;
mod producers;
mod propagation;
mod quorum;
mod quotas;
mod reassignments;
mod record_times;
mod registrations;
mod replace_configs;
mod replica_log;
mod replication_factor;
mod target_replicas;
mod tokens;
mod topic_creation;
mod topic_ids;
mod topic_partitions;
mod topics;
mod transactions;
mod trim;
mod users;
mod visibility;
mod voters;

pub use crate::topic_partition::TopicPartition;
pub use acls::{AclFilter, AclResults, PatternFilter};
pub use alter_configs::{AlteredConfigs, CONFIG_VALUE_BYTES_MAX, ConfigEdit, ConfigOp, list_items};
pub use authorized::AuthorizedOperations;
pub use catch_up::BrokerProgress;
pub use change_wait::ChangeWait;
pub use cluster::{ClusterInfo, ClusterNode};
pub use configs::{ConfigDetail, ConfigEntry, ConfigResult, ConfigSource, ConfigSynonym, ConfigTarget};
pub use epoch_history::{EpochEnd, EpochHistory, EpochStep, EpochWalk};
pub use features::UpgradeType;
pub use groups::{
    Bounds, CommittedOffset, ConsumedPartitions, GroupDescription, GroupListing, GroupMember, GroupType,
    LogRange, MemberName, NewOffset, Offsets, Position, Positions, RemovedMember, StreamsMemberTasks,
    Subscription, Subtopology, TaskId, Tasks, Topology, TotalLag,
};
pub use hanging::{HangReason, OpenTransaction, OpenTransactions, TransactionVerdict};
pub use kr_kafka::acl::{
    Acl, AclIndex, AclOperation, AclQuestion, AclVerdict, CLUSTER_NAME, LEARNING_AUTHORIZER, PatternType,
    Permission, ResourceType, address_in_acls, preceding_check,
};
pub use kr_kafka::quota::{
    CLIENT_KEYS, EffectiveQuota, IP_KEY, QuotaEntity, QuotaSubject, QuotaValues, effective,
};
pub use last_epochs::LastEpochRequest;
pub use log_dirs::{LogDir, LogDirReplica, LogDirs};
pub use metadata::MetadataBytes;
pub use metadata_copy::{MetadataCopy, MetadataLeader};
pub use metadata_follow::{FollowResult, LogBatch, MetadataFollower};
pub use metadata_log::{MetadataLogRequest, MetadataLogResponse, SnapshotPart};
pub use name_scope::NameScope;
pub use nodes::{Node, Nodes, QuorumRole};
pub(crate) use offsets::RetryLimit;
pub use offsets::{FoundOffset, OffsetSpec};
pub use partitions::{Election, PartitionResult};
pub use producers::ActiveProducer;
pub use propagation::{ExpectedMetadata, ExpectedTopic};
pub use quorum::{QuorumNode, QuorumReplica, QuorumStatus};
pub use quotas::QuotaEdits;
pub use reassignments::Reassignment;
pub use record_times::{RecordTime, RecordTimes};
pub use replica_log::{ReplicaLogPart, ReplicaLogRequest};
pub use replication_factor::ReplicationFactor;
pub use target_replicas::Reassignments;
pub use tokens::{DelegationToken, Principal};
pub use topic_partitions::EligibleReplicas;
pub use topics::{CreatedTopic, NewPartitions, NewTopic, TopicResult};
pub use transactions::{
    ListedTransactions, TransactionDescription, TransactionFilter, TransactionListing, is_open_transaction,
};
pub use trim::TrimTarget;
pub use users::{CredentialChange, ScramCredential, UserResults};
pub(crate) use visibility::Visibility;
pub use visibility::{Hidden, Listing};

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::PartitionId;
use kr_wire::message::StrBytes;
use kr_wire::messages::TopicName;

use crate::attempt::Attempt;
use crate::error::Error;
use crate::options::Address;
use crate::retry::{self, RetryDecision};
use crate::task_set::TaskSet;

/// Converts the error code of an item to a result.
fn check_code(
    api: ApiKey,
    what: impl Into<Attempt>,
    code: i16,
    message: Option<&StrBytes>,
) -> Result<(), Error> {
    ErrorCode(code)
        .ok()
        .map_err(|code| Error::from_response(api, what, code, message.map(|text| text.as_str())))
}

/// Converts a text for a request.
pub(crate) fn wire_text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

/// Creates the topics of a request from their partitions, in ascending order.
pub(crate) fn topics_of<'a, P, T>(
    partitions: impl IntoIterator<Item = (&'a TopicPartition, P)>,
    topic: impl Fn(TopicName, Vec<P>) -> T,
) -> Vec<T> {
    let mut topics: Vec<(&str, Vec<P>)> = Vec::new();
    for (topic_partition, partition) in partitions {
        let name = &*topic_partition.topic;
        if topics.last().is_none_or(|(last, _)| *last != name) {
            topics.push((name, Vec::new()));
        }
        topics.last_mut().expect("the topic was just added").1.push(partition);
    }

    // Most callers pass sorted partitions, which need no map.
    if !topics.is_sorted_by(|(a, _), (b, _)| a < b) {
        let mut by_name: BTreeMap<&str, Vec<P>> = BTreeMap::new();
        for (name, mut partitions) in topics {
            by_name.entry(name).or_default().append(&mut partitions);
        }
        topics = by_name.into_iter().collect();
    }
    topics.into_iter().map(|(name, partitions)| topic(TopicName(wire_text(name)), partitions)).collect()
}

/// Returns the partitions of a response that lists them by topic.
fn by_partition<T, P>(
    topics: Vec<T>,
    split: fn(T) -> (TopicName, Vec<P>),
    index: fn(&P) -> i32,
) -> impl Iterator<Item = (TopicPartition, P)> {
    topics.into_iter().flat_map(move |topic| {
        let (name, partitions) = split(topic);
        let name: Arc<str> = name.as_str().into();
        let partition = move |p: &P| TopicPartition::new(Arc::clone(&name), PartitionId(index(p)));
        partitions.into_iter().map(move |p| (partition(&p), p))
    })
}

/// Waits for concurrent requests. Returns their results in the order in which they arrive.
async fn all_results<T: Send + 'static>(mut requests: TaskSet<T>) -> Vec<T> {
    let mut results = Vec::new();
    while let Some(result) = requests.join_next().await {
        results.extend(result.ok());
    }
    results
}

/// Returns the error for an item that is missing in a response.
fn missing_in_response(what: String) -> Error {
    Error::Records { what, reason: "the response does not contain it".to_owned() }
}

/// Returns the error for a response without data.
fn empty(address: &Address, api: &'static str) -> Error {
    Error::InvalidResponse { address: address.to_string(), api, reason: "the response is empty".to_owned() }
}

/// Fails if one of these error codes is temporary, so that the whole call is retried.
fn fail_if_temporary(what: &str, codes: impl Iterator<Item = i16>) -> Result<(), Error> {
    let moment = |code: &ErrorCode| matches!(retry::after_code(*code, 0), RetryDecision::Again(_));
    match codes.map(ErrorCode).find(moment) {
        Some(code) => Err(Error::broker(what, code, None)),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unsorted_partitions_are_grouped_by_topic() {
        let partitions = [("b", 2), ("b", 0), ("a", 0), ("b", 1)]
            .map(|(topic, id)| TopicPartition::new(topic, PartitionId(id)));
        let entries = partitions.iter().map(|partition| (partition, partition.partition.0));
        let topics = topics_of(entries, |name, ids| format!("{} {ids:?}", name.as_str()));
        assert_eq!(topics, ["a [0]", "b [2, 0, 1]"]);
    }
}

//! Topics in requests for offsets, identified by name, or since version 10 by id (KIP-848).
//!
//! Group coordinators identify topics by name. Unknown topics and partitions are rejected here, and their results are
//! added to the responses of the coordinators.

use kr_coordinator::{GroupRequest, GroupResponse, join_offset_fetch};
use kr_maps::CollectMap;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use kr_wire::messages::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use kr_wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use kr_wire::messages::offset_fetch_response::{OffsetFetchResponsePartitions, OffsetFetchResponseTopics};
use kr_wire::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use kr_wire::messages::{
    OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest, OffsetFetchResponse, TopicName,
    TxnOffsetCommitRequest, TxnOffsetCommitResponse,
};

use crate::request::Answer;

/// First version of OffsetCommit and OffsetFetch that identifies topics by id.
pub(crate) const FIRST_BY_ID: i16 = 10;

/// Separates the offsets for existing partitions from the results for unknown ones. `by_id` is true if the request
/// identifies topics by id. The topics in the returned request have both their name and their id.
pub(crate) fn known_commits(
    image: &Image,
    mut request: OffsetCommitRequest,
    by_id: bool,
) -> (OffsetCommitRequest, Vec<OffsetCommitResponseTopic>) {
    let mut refused = Vec::new();
    for topic in &mut request.topics {
        let (known, error) = if by_id {
            let known = image.topic(TopicId(topic.topic_id));
            topic.name = known.map_or_else(TopicName::default, |t| name(&t.name));
            (known, known.map_or(ErrorCode::UNKNOWN_TOPIC_ID, |_| ErrorCode::UNKNOWN_TOPIC_OR_PARTITION))
        } else {
            let known = image.topic_by_name(topic.name.as_str());
            topic.topic_id = known.map_or_else(Default::default, |t| t.id.0);
            (known, ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
        };

        let is_unknown = |index| !known.is_some_and(|t| t.partitions.contains_key(&PartitionId(index)));
        let unknown = topic.partitions.extract_if(.., |p| is_unknown(p.partition_index)).map(|p| {
            OffsetCommitResponsePartition::default()
                .with_partition_index(p.partition_index)
                .with_error_code(error.0)
        });
        let unknown: Vec<_> = unknown.collect();
        if !unknown.is_empty() {
            let named = OffsetCommitResponseTopic::default()
                .with_name(topic.name.clone())
                .with_topic_id(topic.topic_id);
            refused.push(named.with_partitions(unknown));
        }
    }

    request.topics.retain(|topic| !topic.partitions.is_empty());
    (request, refused)
}

/// Like [`known_commits`], for deleted offsets.
pub(crate) fn known_deletes(
    image: &Image,
    mut request: OffsetDeleteRequest,
) -> (OffsetDeleteRequest, Vec<OffsetDeleteResponseTopic>) {
    let mut refused = Vec::new();
    for topic in &mut request.topics {
        let known = image.topic_by_name(topic.name.as_str());
        let is_unknown = |index| !known.is_some_and(|t| t.partitions.contains_key(&PartitionId(index)));
        let unknown = topic.partitions.extract_if(.., |p| is_unknown(p.partition_index)).map(|p| {
            OffsetDeleteResponsePartition::default()
                .with_partition_index(p.partition_index)
                .with_error_code(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0)
        });
        let unknown: Vec<_> = unknown.collect();
        if !unknown.is_empty() {
            let topic = OffsetDeleteResponseTopic::default().with_name(topic.name.clone());
            refused.push(topic.with_partitions(unknown));
        }
    }
    request.topics.retain(|topic| !topic.partitions.is_empty());
    (request, refused)
}

/// Sets the names of topics that an OffsetFetch request identifies by id. Removes unknown topics and returns their
/// results.
pub(crate) fn known_fetches(
    image: &Image,
    group: &mut OffsetFetchRequestGroup,
    version: i16,
) -> Vec<OffsetFetchResponseTopics> {
    if version < FIRST_BY_ID {
        return Vec::new();
    }
    let Some(topics) = &mut group.topics else { return Vec::new() };

    let mut refused = Vec::new();
    topics.retain_mut(|topic| {
        if let Some(known) = image.topic(TopicId(topic.topic_id)) {
            topic.name = name(&known.name);
            return true;
        }
        let partitions = topic.partition_indexes.iter().map(|index| {
            OffsetFetchResponsePartitions::default()
                .with_partition_index(*index)
                .with_committed_offset(-1)
                .with_error_code(ErrorCode::UNKNOWN_TOPIC_ID.0)
        });
        let unknown = OffsetFetchResponseTopics::default().with_topic_id(topic.topic_id);
        refused.push(unknown.with_partitions(partitions.collect()));
        false
    });
    refused
}

/// Adds the topic ids to a response that contains only names, as for a request of all topics. Deleted topics have
/// no id and are omitted.
fn add_topic_ids(image: &Image, response: &mut OffsetFetchResponse, version: i16) {
    if version < FIRST_BY_ID {
        return;
    }
    for group in &mut response.groups {
        group.topics.retain_mut(|topic| {
            if topic.topic_id.is_nil() {
                topic.topic_id = image.topic_by_name(&topic.name).map_or_else(Default::default, |t| t.id.0);
            }
            !topic.topic_id.is_nil()
        });
    }
}

fn name(text: &str) -> TopicName {
    TopicName(StrBytes::from_string(text.to_owned()))
}

/// Results for the topics of a request that the broker has rejected.
#[derive(Debug)]
pub(crate) enum RefusedOffsets {
    Commit {
        refused: Vec<OffsetCommitResponseTopic>,
        is_transactional: bool,
    },
    Delete(Vec<OffsetDeleteResponseTopic>),
    /// Results group by group.
    Fetch(Vec<Vec<OffsetFetchResponseTopics>>),
}

impl RefusedOffsets {
    /// Builds the response for the client from the responses of the coordinators (`parts`) and the results for the topics
    /// and partitions that were refused before. Returns `None` if a part is missing or has an unexpected type.
    pub(super) fn answer(
        self,
        image: &Image,
        mut parts: impl Iterator<Item = GroupResponse>,
        version: i16,
    ) -> Option<ResponseKind> {
        Some(match self {
            Self::Commit { refused, is_transactional } => {
                let GroupResponse::OffsetCommit(mut response) = parts.next()? else { return None };
                add_refused(&mut response.topics, refused);
                if is_transactional { txn_commit_response(response) } else { response.into() }
            }
            Self::Delete(refused) => {
                let GroupResponse::OffsetDelete(mut response) = parts.next()? else { return None };
                if response.error_code == 0 {
                    add_refused_deletions(&mut response.topics, refused);
                }
                response.into()
            }
            Self::Fetch(refused) => {
                let mut groups = Vec::new();
                for (part, refused) in parts.zip(refused) {
                    let GroupResponse::OffsetFetch(mut group) = part else { return None };
                    if group.error_code == 0 {
                        group.topics.extend(refused);
                    }
                    groups.push(group);
                }
                let mut response = join_offset_fetch(groups, version);
                add_topic_ids(image, &mut response, version);
                response.into()
            }
        })
    }
}

/// Adds the results for topics that the broker rejected to the response of the coordinator.
fn add_refused(topics: &mut Vec<OffsetCommitResponseTopic>, refused: Vec<OffsetCommitResponseTopic>) {
    merge_topics(
        topics,
        refused,
        |topic| (topic.name.clone(), topic.topic_id),
        |known, topic| known.partitions.extend(topic.partitions),
    );
}

/// Like [`add_refused`], for deleted offsets.
fn add_refused_deletions(
    topics: &mut Vec<OffsetDeleteResponseTopic>,
    refused: Vec<OffsetDeleteResponseTopic>,
) {
    merge_topics(
        topics,
        refused,
        |topic| topic.name.clone(),
        |known, topic| known.partitions.extend(topic.partitions),
    );
}

/// Joins each added topic to the first one with its key, or appends it.
fn merge_topics<T, K: Ord>(topics: &mut Vec<T>, added: Vec<T>, key: fn(&T) -> K, join: fn(&mut T, T)) {
    if added.is_empty() {
        return;
    }

    let mut positions =
        topics.iter().enumerate().rev().map(|(position, topic)| (key(topic), position)).collect_map();
    for topic in added {
        let position = *positions.entry(key(&topic)).or_insert(topics.len());
        match topics.get_mut(position) {
            Some(known) => join(known, topic),
            None => topics.push(topic),
        }
    }
}

/// Commit that contains only existing topics and partitions.
#[derive(Debug)]
pub(crate) struct KnownCommit {
    pub(crate) request: OffsetCommitRequest,
    /// Results for unknown topics and partitions.
    pub(crate) refused: Vec<OffsetCommitResponseTopic>,
}

impl KnownCommit {
    /// Rejects the commit for all existing partitions.
    pub(crate) fn refuse(self, code: ErrorCode) -> Answer {
        match GroupRequest::OffsetCommit(self.request).refuse(code, 0) {
            GroupResponse::OffsetCommit(mut answer) => {
                add_refused(&mut answer.topics, self.refused);
                Answer::now(txn_commit_response(answer))
            }
            _ => Answer::HangUp("a refusal of another request".to_owned()),
        }
    }
}

/// Converts the response of the group coordinator.
fn txn_commit_response(response: OffsetCommitResponse) -> ResponseKind {
    let topics = response.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.into_iter().map(|partition| {
            TxnOffsetCommitResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(partition.error_code)
        });
        TxnOffsetCommitResponseTopic::default()
            .with_name(topic.name)
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    ResponseKind::TxnOffsetCommit(TxnOffsetCommitResponse::default().with_topics(topics.collect()))
}

/// Converts the request to an OffsetCommit, without the producer.
pub(crate) fn without_producer(request: TxnOffsetCommitRequest) -> OffsetCommitRequest {
    let topics = request.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.into_iter().map(|partition| {
            OffsetCommitRequestPartition::default()
                .with_partition_index(partition.partition_index)
                .with_committed_offset(partition.committed_offset)
                .with_committed_leader_epoch(partition.committed_leader_epoch)
                .with_committed_metadata(partition.committed_metadata)
        });
        OffsetCommitRequestTopic::default()
            .with_name(topic.name)
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    OffsetCommitRequest::default()
        .with_group_id(request.group_id)
        .with_generation_id_or_member_epoch(request.generation_id_or_member_epoch)
        .with_member_id(request.member_id)
        .with_group_instance_id(request.group_instance_id)
        .with_topics(topics.collect())
}

//! Topics in requests for offsets, identified by name, or since version 10 by id (KIP-848).
//!
//! Group coordinators identify topics by name. Unknown topics and partitions are rejected here.

use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use kr_wire::messages::offset_delete_response::{OffsetDeleteResponsePartition, OffsetDeleteResponseTopic};
use kr_wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use kr_wire::messages::offset_fetch_response::{OffsetFetchResponsePartitions, OffsetFetchResponseTopics};
use kr_wire::messages::{OffsetCommitRequest, OffsetDeleteRequest, OffsetFetchResponse, TopicName};

/// First version of OffsetCommit and OffsetFetch that identifies topics by id.
pub(crate) const FIRST_BY_ID: i16 = 10;

/// Separates the offsets for existing partitions from the results for unknown ones. `by_id` is true if the request
/// identifies topics by id.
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
    let mut refused = Vec::new();
    let Some(topics) = group.topics.as_mut().filter(|_| version >= FIRST_BY_ID) else { return refused };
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
pub(crate) fn add_topic_ids(image: &Image, response: &mut OffsetFetchResponse, version: i16) {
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

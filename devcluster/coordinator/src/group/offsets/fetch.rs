//! Both formats of OffsetFetch requests and responses.

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::OffsetCommitValue;
use kr_wire::ids::{LeaderEpoch, PartitionId};
use kr_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use kr_wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartition, OffsetFetchResponsePartitions,
    OffsetFetchResponseTopic, OffsetFetchResponseTopics,
};
use kr_wire::messages::{OffsetFetchRequest, OffsetFetchResponse};

/// First version with several groups per request.
const BATCHED_FROM: i16 = 8;
/// First version with an error code for the whole group.
const GROUP_ERROR_FROM: i16 = 2;

/// Returns the groups in an OffsetFetch request. Before v8 there was a single one, in separate fields.
pub fn split_offset_fetch(request: OffsetFetchRequest, api_version: i16) -> Vec<OffsetFetchRequestGroup> {
    if api_version >= BATCHED_FROM {
        return request.groups;
    }
    let topics = request.topics.map(|topics| {
        let topic = |topic: kr_wire::messages::offset_fetch_request::OffsetFetchRequestTopic| {
            OffsetFetchRequestTopics::default()
                .with_name(topic.name)
                .with_partition_indexes(topic.partition_indexes)
        };
        topics.into_iter().map(topic).collect()
    });
    vec![OffsetFetchRequestGroup::default().with_group_id(request.group_id).with_topics(topics)]
}

/// Builds the response to an OffsetFetch request. Before v8 it contains only the first group.
pub fn join_offset_fetch(groups: Vec<OffsetFetchResponseGroup>, api_version: i16) -> OffsetFetchResponse {
    if api_version >= BATCHED_FROM {
        return OffsetFetchResponse::default().with_groups(groups);
    }
    let Some(group) = groups.into_iter().next() else { return OffsetFetchResponse::default() };
    let partition = |partition: OffsetFetchResponsePartitions| {
        OffsetFetchResponsePartition::default()
            .with_partition_index(partition.partition_index)
            .with_committed_offset(partition.committed_offset)
            .with_committed_leader_epoch(partition.committed_leader_epoch)
            .with_metadata(partition.metadata)
            .with_error_code(partition.error_code)
    };
    let topic = |topic: OffsetFetchResponseTopics| {
        OffsetFetchResponseTopic::default()
            .with_name(topic.name)
            .with_partitions(topic.partitions.into_iter().map(partition).collect())
    };
    OffsetFetchResponse::default()
        .with_error_code(group.error_code)
        .with_topics(group.topics.into_iter().map(topic).collect())
}

/// Builds the response with an error. Before v2, each requested partition contains the error.
pub(crate) fn offset_fetch_error(
    group: &OffsetFetchRequestGroup,
    error: ErrorCode,
    api_version: i16,
) -> OffsetFetchResponseGroup {
    let response = OffsetFetchResponseGroup::default().with_group_id(group.group_id.clone());
    if api_version >= GROUP_ERROR_FROM {
        return response.with_error_code(error.0);
    }
    let topic = |topic: &OffsetFetchRequestTopics| {
        let partition = |at: &i32| fetched(PartitionId(*at), None).with_error_code(error.0);
        OffsetFetchResponseTopics::default()
            .with_name(topic.name.clone())
            .with_partitions(topic.partition_indexes.iter().map(partition).collect())
    };
    response.with_topics(group.topics.iter().flatten().map(topic).collect())
}

pub(crate) fn fetched(
    at: PartitionId,
    committed: Option<&OffsetCommitValue>,
) -> OffsetFetchResponsePartitions {
    let metadata = committed.map(|c| c.metadata.clone()).unwrap_or_default();
    OffsetFetchResponsePartitions::default()
        .with_partition_index(at.0)
        .with_committed_offset(committed.map_or(-1, |c| c.offset.0))
        .with_committed_leader_epoch(LeaderEpoch::to_wire(committed.and_then(|c| c.leader_epoch)))
        .with_metadata(Some(metadata.into()))
}

//! Sets the offsets of a group from outside, without being a member. The coordinator accepts this only while the group
//! has no members. A group that does not exist is created.

use std::collections::BTreeMap;

use kafka_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_protocol::messages::{GroupId, OffsetCommitRequest};
use kr_maps::CollectMap;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, Offset, PartitionId};
use kr_wire::messages::OffsetCommitResponse;

use super::super::{by_partition, check_code, topics_of, wire_text};
use super::is_of_coordinator;
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// Maximum number of partitions per request, so that the record batches of the coordinator stay small.
const PARTITIONS_PER_REQUEST: usize = 1_000;

/// First version that contains the leader epoch (KIP-320).
const WITH_EPOCH: i16 = 6;

/// Last version in which a commit can replace the broker's `offsets.retention.minutes` (KIP-211).
const LAST_WITH_RETENTION: i16 = 4;

/// Retention of an offset that must not expire: a century, because the protocol has no value for that.
const CENTURY_MS: i64 = 100 * 365 * 24 * 3600 * 1000;

/// Time for which the coordinator keeps an offset.
#[derive(Clone, Copy, PartialEq, Eq)]
enum OffsetRetention {
    OfBroker,
    Unlimited,
}

/// An offset to commit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewOffset {
    /// Offset of the next record to read.
    pub offset: Offset,
    /// Leader epoch of the record before the offset, if known.
    pub leader_epoch: Option<LeaderEpoch>,
    /// Metadata to store with the offset.
    pub metadata: String,
}

impl NewOffset {
    /// Creates a commit without leader epoch and metadata.
    pub fn of(offset: Offset) -> Self {
        Self { offset, leader_epoch: None, metadata: String::new() }
    }
}

impl Client {
    /// Commits offsets for a group without members. The result contains every partition.
    ///
    /// The result of a partition may be an error. UNKNOWN_MEMBER_ID means that the group has members.
    pub async fn set_group_offsets(
        &self,
        id: &str,
        offsets: &BTreeMap<TopicPartition, NewOffset>,
    ) -> Result<Vec<(TopicPartition, Result<(), Error>)>, Error> {
        self.commit_all(id, offsets, OffsetRetention::OfBroker).await
    }

    /// Like [`Client::set_group_offsets`], for offsets that stay until their group or topic is deleted. They have no leader
    /// epoch.
    pub async fn set_lasting_group_offsets(
        &self,
        id: &str,
        offsets: &BTreeMap<TopicPartition, NewOffset>,
    ) -> Result<Vec<(TopicPartition, Result<(), Error>)>, Error> {
        self.commit_all(id, offsets, OffsetRetention::Unlimited).await
    }

    async fn commit_all(
        &self,
        id: &str,
        offsets: &BTreeMap<TopicPartition, NewOffset>,
        retention: OffsetRetention,
    ) -> Result<Vec<(TopicPartition, Result<(), Error>)>, Error> {
        let all: Vec<(&TopicPartition, &NewOffset)> = offsets.iter().collect();
        let mut results = Vec::new();
        for part in all.chunks(PARTITIONS_PER_REQUEST) {
            results.extend(self.commit_part(id, part, retention).await?);
        }
        Ok(results)
    }

    /// Commits some of the offsets with one request. Returns a result for each partition.
    async fn commit_part(
        &self,
        id: &str,
        part: &[(&TopicPartition, &NewOffset)],
        retention: OffsetRetention,
    ) -> Result<Vec<(TopicPartition, Result<(), Error>)>, Error> {
        let what = format!("set the offsets of group \"{id}\"");
        let preferred_version = (retention == OffsetRetention::Unlimited).then_some(LAST_WITH_RETENTION);
        let build = |version| {
            let partitions = part.iter().map(|(topic_partition, new)| {
                (*topic_partition, partition(version, topic_partition.partition, new))
            });
            let topics = topics_of(partitions, |name, partitions| {
                OffsetCommitRequestTopic::default().with_name(name).with_partitions(partitions)
            });
            OffsetCommitRequest::default()
                .with_group_id(GroupId(wire_text(id)))
                // With -1, the commit comes from outside the group.
                .with_generation_id_or_member_epoch(-1)
                .with_retention_time_ms(if Some(version) == preferred_version { CENTURY_MS } else { -1 })
                .with_topics(topics)
        };

        // An error about the coordinator repeats the whole request. All others are results of their partitions.
        let check = |response: &OffsetCommitResponse| {
            let mut codes = response.topics.iter().flat_map(|topic| &topic.partitions).map(|p| p.error_code);
            let coordinator_error = codes.find(|code| is_of_coordinator(ErrorCode(*code)));
            check_code(ApiKey::OffsetCommit, what.clone(), coordinator_error.unwrap_or(0), None)
        };
        let answer =
            self.request_in_version(Route::Coordinator(id), &what, preferred_version, build, check).await?;

        let results = by_partition(answer.response.topics, |t| (t.name, t.partitions), |p| p.partition_index);
        let codes = results.map(|(topic_partition, p)| (topic_partition, p.error_code)).collect_map();
        let result = |(topic_partition, _): &(&TopicPartition, &NewOffset)| {
            let what = format!("set the offset of group \"{id}\" in {topic_partition}");
            let code = codes.get(*topic_partition).copied().unwrap_or(ErrorCode::UNKNOWN_SERVER_ERROR.0);
            ((*topic_partition).clone(), check_code(ApiKey::OffsetCommit, what, code, None))
        };
        Ok(part.iter().map(result).collect())
    }
}

fn partition(version: i16, index: PartitionId, new: &NewOffset) -> OffsetCommitRequestPartition {
    let partition = OffsetCommitRequestPartition::default()
        .with_partition_index(index.0)
        .with_committed_offset(new.offset.0)
        .with_committed_metadata(Some(wire_text(&new.metadata)));
    if version < WITH_EPOCH {
        return partition;
    }
    partition.with_committed_leader_epoch(LeaderEpoch::to_wire(new.leader_epoch))
}

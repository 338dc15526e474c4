//! Requests to a shard and their responses, with one case per API.
//!
//! If an API request contains several groups, the broker splits it and combines the responses, because each group may
//! belong to another partition.

use std::collections::BTreeSet;
use std::fmt;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::messages::consumer_group_describe_response::DescribedGroup as DescribedConsumerGroup;
use kr_wire::messages::create_topics_request::CreatableTopic;
use kr_wire::messages::delete_groups_response::DeletableGroupResult;
use kr_wire::messages::describe_groups_response::DescribedGroup;
use kr_wire::messages::leave_group_response::MemberResponse;
use kr_wire::messages::list_groups_response::ListedGroup;
use kr_wire::messages::offset_commit_request::OffsetCommitRequestTopic;
use kr_wire::messages::offset_commit_response::{OffsetCommitResponsePartition, OffsetCommitResponseTopic};
use kr_wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use kr_wire::messages::offset_fetch_response::OffsetFetchResponseGroup;
use kr_wire::messages::share_group_describe_response::DescribedGroup as DescribedShareGroup;
use kr_wire::messages::streams_group_describe_response::DescribedGroup as DescribedStreamsGroup;
use kr_wire::messages::{
    AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse, ConsumerGroupHeartbeatRequest,
    ConsumerGroupHeartbeatResponse, DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse, GroupId,
    HeartbeatRequest, HeartbeatResponse, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest,
    LeaveGroupResponse, ListGroupsRequest, OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest,
    OffsetDeleteResponse, ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse,
    StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, SyncGroupRequest, SyncGroupResponse,
};

use crate::group::offsets::offset_fetch_error;
use crate::txn::Producer;

/// Protocol type of consumers. The coordinator can read their subscriptions.
pub(crate) const CONSUMER: &str = "consumer";

/// Sender of a request.
#[derive(Clone, Debug, Default)]
pub struct Caller {
    /// Client id from the request header. Empty if there was none.
    pub client_id: String,
    /// Client address in Kafka's format: `/127.0.0.1` (with a slash, without the port).
    pub client_host: String,
    /// Version of the request.
    pub api_version: i16,
    /// Topics that subscriptions by regular expression must not match. `None` if ACLs do not apply to the sender.
    pub hidden_topics: Option<HiddenTopics>,
}

impl Caller {
    /// Returns true if the sender may describe a topic.
    pub(crate) fn may_describe(&self, topic: &str) -> bool {
        self.hidden_topics.as_ref().is_none_or(|hidden| !(hidden.contains)(topic))
    }
}

/// Topics that a client may not describe.
#[derive(Clone)]
pub struct HiddenTopics {
    /// Version of the cluster metadata with the ACLs that hide the topics.
    pub version: i64,
    /// Returns true for the name of a hidden topic.
    pub contains: Arc<dyn Fn(&str) -> bool + Send + Sync>,
}

impl fmt::Debug for HiddenTopics {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("HiddenTopics").field("version", &self.version).finish_non_exhaustive()
    }
}

/// Request for one group, or for all groups of a partition (`List`).
#[derive(Clone, Debug, PartialEq)]
pub enum GroupRequest {
    /// JoinGroup v0-9.
    Join(JoinGroupRequest),
    /// SyncGroup v0-5.
    Sync(SyncGroupRequest),
    /// Heartbeat v0-4.
    Heartbeat(HeartbeatRequest),
    /// LeaveGroup v0-5. Before v3, the only member is in `member_id`.
    Leave(LeaveGroupRequest),
    /// ConsumerGroupHeartbeat v0-1.
    ConsumerHeartbeat(ConsumerGroupHeartbeatRequest),
    /// StreamsGroupHeartbeat v0-1. All topics of its topology have valid names.
    StreamsHeartbeat(Box<StreamsGroupHeartbeatRequest>),
    /// OffsetCommit v2-9. All topics must exist. Their `topic_id` is recorded if it is set.
    OffsetCommit(OffsetCommitRequest),
    /// TxnOffsetCommit v0-6, converted to an OffsetCommit, with its producer. The group's partition belongs to the
    /// transaction.
    TxnOffsetCommit(Producer, OffsetCommitRequest),
    /// One group of OffsetFetch v1-9.
    OffsetFetch {
        /// Group id and topics. `None` requests all topics.
        group: OffsetFetchRequestGroup,
        /// True to reject partitions with an offset in an open transaction (since v7).
        require_stable: bool,
    },
    /// ListGroups v0-5, for the groups of this partition.
    List(ListGroupsRequest),
    /// One group of DescribeGroups v0-6.
    Describe(GroupId),
    /// One group of ConsumerGroupDescribe v0-1.
    ConsumerDescribe(GroupId),
    /// One group of StreamsGroupDescribe v0-1.
    StreamsDescribe(GroupId),
    /// ShareGroupHeartbeat v1.
    ShareHeartbeat(ShareGroupHeartbeatRequest),
    /// One group of ShareGroupDescribe v1.
    ShareDescribe(GroupId),
    /// The partitions for which a share group has state.
    SharePartitions(GroupId),
    /// AlterShareGroupOffsets v0.
    AlterShareOffsets(AlterShareGroupOffsetsRequest),
    /// DeleteShareGroupOffsets v0.
    DeleteShareOffsets(DeleteShareGroupOffsetsRequest),
    /// One group of DeleteGroups v0-2.
    Delete(GroupId),
    /// OffsetDelete v0.
    OffsetDelete(OffsetDeleteRequest),
}

/// Partitions of a topic for which a share group has state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SharePartitionsOfTopic {
    /// Id of the topic.
    pub id: TopicId,
    /// Name of the topic.
    pub name: String,
    /// Partitions in ascending order.
    pub partitions: BTreeSet<PartitionId>,
}

/// Response to a [`GroupRequest`], in the format of the request's version.
#[derive(Clone, Debug, PartialEq)]
pub enum GroupResponse {
    /// Response to `Join`.
    Join(JoinGroupResponse),
    /// Response to `Sync`.
    Sync(SyncGroupResponse),
    /// Response to `Heartbeat`.
    Heartbeat(HeartbeatResponse),
    /// Response to `Leave`.
    Leave(LeaveGroupResponse),
    /// Response to `ConsumerHeartbeat`.
    ConsumerHeartbeat(ConsumerGroupHeartbeatResponse),
    /// Response to `StreamsHeartbeat`, and the internal topics that the broker must create.
    StreamsHeartbeat(Box<StreamsGroupHeartbeatResponse>, Vec<CreatableTopic>),
    /// Response to `OffsetCommit` and `TxnOffsetCommit`, with the topics of the request.
    OffsetCommit(OffsetCommitResponse),
    /// Response to `OffsetFetch`.
    OffsetFetch(OffsetFetchResponseGroup),
    /// Response to `List`: the groups of this partition that match the filters, or an error.
    List(Result<Vec<ListedGroup>, ErrorCode>),
    /// Response to `Describe`. The broker adds the authorized operations.
    Describe(DescribedGroup),
    /// Response to `ConsumerDescribe`. The broker adds the authorized operations.
    ConsumerDescribe(DescribedConsumerGroup),
    /// Response to `StreamsDescribe`. The broker adds the authorized operations.
    StreamsDescribe(Box<DescribedStreamsGroup>),
    /// Response to `ShareHeartbeat`.
    ShareHeartbeat(ShareGroupHeartbeatResponse),
    /// Response to `ShareDescribe`. The broker adds the authorized operations.
    ShareDescribe(DescribedShareGroup),
    /// Response to `SharePartitions`.
    SharePartitions(Result<Vec<SharePartitionsOfTopic>, ErrorCode>),
    /// Response to `AlterShareOffsets`.
    AlterShareOffsets(AlterShareGroupOffsetsResponse),
    /// Response to `DeleteShareOffsets`.
    DeleteShareOffsets(DeleteShareGroupOffsetsResponse),
    /// Response to `Delete`.
    Delete(DeletableGroupResult),
    /// Response to `OffsetDelete`.
    OffsetDelete(OffsetDeleteResponse),
}

/// Builds a response with an error code, and with the id of its group if one is given.
macro_rules! refused {
    ($error:ident, $response:ident $(, $id:ident)?) => {
        $response::default().with_error_code($error.0)$(.with_group_id($id.clone()))?
    };
}

impl GroupResponse {
    /// Replaces the response to a request that changes a consumer or share group by an error.
    pub(crate) fn refused(self, error: ErrorCode) -> Self {
        match self {
            Self::ConsumerHeartbeat(_) => {
                Self::ConsumerHeartbeat(refused!(error, ConsumerGroupHeartbeatResponse))
            }
            Self::StreamsHeartbeat(..) => {
                Self::StreamsHeartbeat(Box::new(refused!(error, StreamsGroupHeartbeatResponse)), Vec::new())
            }
            Self::Join(response) => Self::Join(
                refused!(error, JoinGroupResponse)
                    .with_member_id(response.member_id)
                    .with_protocol_name(response.protocol_name),
            ),
            Self::Leave(_) => Self::Leave(refused!(error, LeaveGroupResponse)),
            Self::ShareHeartbeat(_) => Self::ShareHeartbeat(refused!(error, ShareGroupHeartbeatResponse)),
            Self::AlterShareOffsets(_) => {
                Self::AlterShareOffsets(refused!(error, AlterShareGroupOffsetsResponse))
            }
            Self::DeleteShareOffsets(_) => {
                Self::DeleteShareOffsets(refused!(error, DeleteShareGroupOffsetsResponse))
            }
            other => other,
        }
    }
}

impl GroupRequest {
    /// Returns the group id, or `None` for `List`.
    pub fn group_id(&self) -> Option<&str> {
        let id = match self {
            Self::Join(request) => &request.group_id,
            Self::Sync(request) => &request.group_id,
            Self::Heartbeat(request) => &request.group_id,
            Self::Leave(request) => &request.group_id,
            Self::ConsumerHeartbeat(request) => &request.group_id,
            Self::StreamsHeartbeat(request) => &request.group_id,
            Self::OffsetCommit(request) | Self::TxnOffsetCommit(_, request) => &request.group_id,
            Self::OffsetFetch { group, .. } => &group.group_id,
            Self::ShareHeartbeat(request) => &request.group_id,
            Self::AlterShareOffsets(request) => &request.group_id,
            Self::DeleteShareOffsets(request) => &request.group_id,
            Self::Describe(id)
            | Self::ConsumerDescribe(id)
            | Self::StreamsDescribe(id)
            | Self::ShareDescribe(id)
            | Self::SharePartitions(id)
            | Self::Delete(id) => id,
            Self::OffsetDelete(request) => &request.group_id,
            Self::List(_) => return None,
        };
        Some(id.as_str())
    }

    /// Builds the response that rejects the whole request.
    pub fn refuse(&self, error: ErrorCode, api_version: i16) -> GroupResponse {
        match self {
            Self::Join(request) => {
                GroupResponse::Join(join_error(request.member_id.as_str(), error, api_version))
            }
            Self::Sync(_) => GroupResponse::Sync(refused!(error, SyncGroupResponse)),
            Self::Heartbeat(_) => GroupResponse::Heartbeat(refused!(error, HeartbeatResponse)),
            Self::Leave(_) => GroupResponse::Leave(refused!(error, LeaveGroupResponse)),
            Self::ConsumerHeartbeat(_) => {
                GroupResponse::ConsumerHeartbeat(refused!(error, ConsumerGroupHeartbeatResponse))
            }
            Self::StreamsHeartbeat(_) => GroupResponse::StreamsHeartbeat(
                Box::new(refused!(error, StreamsGroupHeartbeatResponse)),
                Vec::new(),
            ),
            Self::OffsetCommit(request) | Self::TxnOffsetCommit(_, request) => {
                GroupResponse::OffsetCommit(offset_commit_error(&request.topics, error))
            }
            Self::OffsetFetch { group, .. } => {
                GroupResponse::OffsetFetch(offset_fetch_error(group, error, api_version))
            }
            Self::List(_) => GroupResponse::List(Err(error)),
            Self::Describe(id) => GroupResponse::Describe(refused!(error, DescribedGroup, id)),
            Self::ConsumerDescribe(id) => {
                GroupResponse::ConsumerDescribe(refused!(error, DescribedConsumerGroup, id))
            }
            Self::StreamsDescribe(id) => {
                GroupResponse::StreamsDescribe(Box::new(refused!(error, DescribedStreamsGroup, id)))
            }
            Self::ShareHeartbeat(_) => {
                GroupResponse::ShareHeartbeat(refused!(error, ShareGroupHeartbeatResponse))
            }
            Self::ShareDescribe(id) => GroupResponse::ShareDescribe(refused!(error, DescribedShareGroup, id)),
            Self::SharePartitions(_) => GroupResponse::SharePartitions(Err(error)),
            Self::AlterShareOffsets(_) => {
                GroupResponse::AlterShareOffsets(refused!(error, AlterShareGroupOffsetsResponse))
            }
            Self::DeleteShareOffsets(_) => {
                GroupResponse::DeleteShareOffsets(refused!(error, DeleteShareGroupOffsetsResponse))
            }
            Self::Delete(id) => GroupResponse::Delete(refused!(error, DeletableGroupResult, id)),
            Self::OffsetDelete(_) => GroupResponse::OffsetDelete(refused!(error, OffsetDeleteResponse)),
        }
    }
}

/// Builds a JoinGroup response with an error. Before v7, the protocol name must not be null.
pub(crate) fn join_error(member_id: &str, error: ErrorCode, api_version: i16) -> JoinGroupResponse {
    JoinGroupResponse::default()
        .with_member_id(member_id.to_owned().into())
        .with_protocol_name((api_version < 7).then(Default::default))
        .with_error_code(error.0)
}

/// Builds a LeaveGroup response. Before v3, it contains only the error code of the single member.
pub(crate) fn leave_response(members: Vec<MemberResponse>, api_version: i16) -> LeaveGroupResponse {
    if api_version >= 3 {
        return LeaveGroupResponse::default().with_members(members);
    }
    let error = members.first().map_or(ErrorCode::NONE.0, |member| member.error_code);
    LeaveGroupResponse::default().with_error_code(error)
}

/// Builds an OffsetCommit response with the same error for every partition.
pub(crate) fn offset_commit_error(
    topics: &[OffsetCommitRequestTopic],
    error: ErrorCode,
) -> OffsetCommitResponse {
    let topics = topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            OffsetCommitResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(error.0)
        });
        OffsetCommitResponseTopic::default()
            .with_name(topic.name.clone())
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    OffsetCommitResponse::default().with_topics(topics.collect())
}

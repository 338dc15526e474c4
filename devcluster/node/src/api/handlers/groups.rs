//! Consumer groups of both protocols, and committed offsets: passes their requests to the group coordinator.
//!
//! versions: JoinGroup 0-9, SyncGroup 0-5, Heartbeat 0-4, LeaveGroup 0-5, OffsetCommit 2-10, OffsetFetch 1-10,
//! ListGroups 0-5, DescribeGroups 0-6, DeleteGroups 0-3, OffsetDelete 0, ConsumerGroupHeartbeat 0-1,
//! ConsumerGroupDescribe 0-1
//! behaviours: requests for several groups are split by coordinator, and the responses are merged; offsets of unknown
//! topics are rejected individually; the consumer protocol is rejected while `group.version` is 0
//! kips: 62, 98, 134, 345, 394, 447, 496, 518, 709, 800, 814, 848, 1082, 1099
//! left out: nothing

use kr_coordinator::{GroupRequest, GroupResponse, join_offset_fetch, split_offset_fetch};
use kr_kafka::acl::AclOperation::Describe;
use kr_kafka::acl::ResourceType;
use kr_kafka::features::GROUP_VERSION;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::ResponseKind;
use kr_wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, ConsumerGroupHeartbeatRequest,
    DeleteGroupsRequest, DescribeGroupsRequest, HeartbeatRequest, JoinGroupRequest, LeaveGroupRequest,
    ListGroupsRequest, ListGroupsResponse, OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest,
    OffsetFetchRequest, OffsetFetchResponse, SyncGroupRequest,
};

use crate::access::Access;
use crate::api::access::{Decision, Review, hide_group, require_subscription};
use crate::broker::group::GroupDriver;
use crate::broker::group::offsets::{
    FIRST_BY_ID, RefusedOffsets, known_commits, known_deletes, known_fetches,
};
use crate::broker::group::responses::GroupApi;
use crate::request::{Answer, Context, refusals};

/// Error message while the cluster has the consumer protocol disabled.
const DISABLED: &str = "the consumer rebalance protocol is disabled: run `kr feature upgrade group.version=1`, or set \
                        group.protocol=classic";

/// First version of SyncGroup that must name the protocol (KIP-559).
const FIRST_SYNC_WITH_PROTOCOL: i16 = 5;

/// Handles JoinGroup.
pub(crate) fn join(driver: &mut GroupDriver<'_>, ctx: &Context, request: JoinGroupRequest) -> Answer {
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::Join(request)])
}

/// Handles SyncGroup.
pub(crate) fn sync(driver: &mut GroupDriver<'_>, ctx: &Context, request: SyncGroupRequest) -> Answer {
    if ctx.version >= FIRST_SYNC_WITH_PROTOCOL
        && (request.protocol_type.is_none() || request.protocol_name.is_none())
    {
        return refusals::answer(
            &request.into(),
            ErrorCode::INCONSISTENT_GROUP_PROTOCOL,
            "the protocol is missing",
        );
    }
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::Sync(request)])
}

/// Handles Heartbeat.
pub(crate) fn heartbeat(driver: &mut GroupDriver<'_>, ctx: &Context, request: HeartbeatRequest) -> Answer {
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::Heartbeat(request)])
}

/// Handles LeaveGroup.
pub(crate) fn leave(driver: &mut GroupDriver<'_>, ctx: &Context, request: LeaveGroupRequest) -> Answer {
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::Leave(request)])
}

/// Handles ListGroups.
pub(crate) fn list(driver: &mut GroupDriver<'_>, ctx: &Context, request: ListGroupsRequest) -> Answer {
    driver.ask_all_group_coordinators(ctx, GroupApi::List, &|| GroupRequest::List(request.clone()))
}

/// Handles DescribeGroups.
pub(crate) fn describe(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: DescribeGroupsRequest,
) -> Answer {
    let requests = request.groups.into_iter().map(GroupRequest::Describe).collect();
    driver.ask_group_coordinators(ctx, GroupApi::Describe, requests)
}

/// Handles DeleteGroups.
pub(crate) fn delete(driver: &mut GroupDriver<'_>, ctx: &Context, request: DeleteGroupsRequest) -> Answer {
    let requests = request.groups_names.into_iter().map(GroupRequest::Delete).collect();
    driver.ask_group_coordinators(ctx, GroupApi::Delete, requests)
}

/// Handles ConsumerGroupHeartbeat.
pub(crate) fn consumer_heartbeat(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: ConsumerGroupHeartbeatRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::ConsumerHeartbeat(request)])
}

/// Handles ConsumerGroupDescribe.
pub(crate) fn consumer_describe(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: ConsumerGroupDescribeRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    let requests = request.group_ids.into_iter().map(GroupRequest::ConsumerDescribe).collect();
    driver.ask_group_coordinators(ctx, GroupApi::ConsumerDescribe, requests)
}

/// Handles OffsetCommit.
pub(crate) fn commit_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: OffsetCommitRequest,
) -> Answer {
    let (known, refused) = known_commits(driver.quorum.image(), request, ctx.version >= FIRST_BY_ID);
    if known.topics.is_empty() {
        // There is nothing to commit, so the group is neither created nor checked.
        let response = OffsetCommitResponse::default().with_topics(refused);
        return Answer::now(ResponseKind::OffsetCommit(response));
    }
    let api = GroupApi::Offsets(RefusedOffsets::Commit { refused, is_transactional: false });
    driver.ask_group_coordinators(ctx, api, vec![GroupRequest::OffsetCommit(known)])
}

/// Handles OffsetFetch.
pub(crate) fn fetch_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: OffsetFetchRequest,
) -> Answer {
    let image = driver.quorum.image();
    let require_stable = request.require_stable;
    let mut groups = split_offset_fetch(request, ctx.version);
    let refused = groups.iter_mut().map(|group| known_fetches(image, group, ctx.version)).collect();
    let requests = groups.into_iter().map(|group| GroupRequest::OffsetFetch { group, require_stable });
    driver.ask_group_coordinators(ctx, GroupApi::Offsets(RefusedOffsets::Fetch(refused)), requests.collect())
}

/// Handles OffsetDelete.
pub(crate) fn delete_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: OffsetDeleteRequest,
) -> Answer {
    let (known, refused) = known_deletes(driver.quorum.image(), request);
    let requests = vec![GroupRequest::OffsetDelete(known)];
    driver.ask_group_coordinators(ctx, GroupApi::Offsets(RefusedOffsets::Delete(refused)), requests)
}

/// Requires Describe on the topics that a member subscribes to by name.
pub(in crate::api) fn authorize_subscription(
    review: &Review<'_>,
    request: &ConsumerGroupHeartbeatRequest,
) -> Decision {
    require_subscription(
        review,
        &mut request.subscribed_topic_names.iter().flatten().map(|name| name.as_str()),
    )
}

/// Hides the consumer groups that use a topic that the sender may not describe.
pub(crate) fn hide_descriptions(access: &Access<'_>, response: &mut ConsumerGroupDescribeResponse) {
    for group in &mut response.groups {
        let assignments =
            group.members.iter().flat_map(|member| [&member.assignment, &member.target_assignment]);
        let topics = assignments.flat_map(|assignment| &assignment.topic_partitions);
        hide_group!(access, group, topics.map(|topic| &topic.topic_name));
    }
}

/// Removes the groups that are not listed for the sender.
pub(crate) fn hide_groups(access: &Access<'_>, response: &mut ListGroupsResponse) {
    if !access.has_wider_right(Describe) {
        response.groups.retain(|group| access.lists(ResourceType::Group, &group.group_id));
    }
}

/// Removes the offsets of topics that the sender may not describe.
pub(crate) fn hide_offsets(access: &Access<'_>, response: &mut OffsetFetchResponse) {
    let is_visible = |name: &str| access.allows(Describe, ResourceType::Topic, name);
    response.topics.retain(|topic| is_visible(&topic.name));
    response.groups.iter_mut().for_each(|group| group.topics.retain(|topic| is_visible(&topic.name)));
}

/// Rejects an OffsetFetch of a version with a single group.
pub(crate) fn deny_offsets(
    request: &OffsetFetchRequest,
    code: ErrorCode,
    version: i16,
) -> Option<ResponseKind> {
    let group = split_offset_fetch(request.clone(), version).pop()?;
    let request = GroupRequest::OffsetFetch { group, require_stable: false };
    let GroupResponse::OffsetFetch(group) = request.refuse(code, version) else { return None };
    Some(join_offset_fetch(vec![group], version).into())
}

fn is_disabled(driver: &GroupDriver<'_>) -> bool {
    driver.quorum.image().feature_level(GROUP_VERSION) == 0
}

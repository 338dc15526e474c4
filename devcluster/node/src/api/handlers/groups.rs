//! Consumer groups of both protocols and committed offsets: the broker's part, without the coordinator.
//!
//! versions: JoinGroup 0-9, SyncGroup 0-5, Heartbeat 0-4, LeaveGroup 0-5, OffsetCommit 2-10, OffsetFetch 1-10,
//! ListGroups 0-5, DescribeGroups 0-6, DeleteGroups 0-3, OffsetDelete 0, ConsumerGroupHeartbeat 0-1,
//! ConsumerGroupDescribe 0-1
//! behaviours: requests for several groups are split by coordinator, and the responses are merged; offsets of unknown
//! topics are rejected individually; the consumer protocol is rejected while `group.version` is 0
//! kips: 62, 98, 134, 345, 394, 447, 496, 518, 709, 800, 814, 848, 1082, 1099
//! left out: nothing

use kr_coordinator::{GroupRequest, split_offset_fetch};
use kr_kafka::features::GROUP_VERSION;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::ResponseKind;
use kr_wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupHeartbeatRequest, DeleteGroupsRequest, DescribeGroupsRequest,
    HeartbeatRequest, JoinGroupRequest, LeaveGroupRequest, ListGroupsRequest, OffsetCommitRequest,
    OffsetCommitResponse, OffsetDeleteRequest, OffsetFetchRequest, SyncGroupRequest,
};

use crate::broker::group::GroupDriver;
use crate::broker::group::offset_topics::{FIRST_BY_ID, known_commits, known_deletes, known_fetches};
use crate::broker::group::responses::GroupApi;
use crate::request::{Answer, Context, refusals};

/// Error message while the cluster has the consumer protocol disabled.
const DISABLED: &str = "the consumer rebalance protocol is disabled: run kr feature upgrade group.version=1, or set \
                        group.protocol=classic";

/// Handles JoinGroup.
pub(crate) fn join(driver: &mut GroupDriver<'_>, ctx: &Context, request: JoinGroupRequest) -> Answer {
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::Join(request)])
}

/// Handles SyncGroup.
pub(crate) fn sync(driver: &mut GroupDriver<'_>, ctx: &Context, request: SyncGroupRequest) -> Answer {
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
    driver.list_groups(ctx, &request)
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
    let api = GroupApi::Commit { refused, is_transactional: false };
    driver.ask_group_coordinators(ctx, api, vec![GroupRequest::OffsetCommit(known)])
}

/// Handles OffsetFetch.
pub(crate) fn fetch_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: OffsetFetchRequest,
) -> Answer {
    let (image, require_stable) = (driver.quorum.image(), request.require_stable);
    let mut groups = split_offset_fetch(request, ctx.version);
    let refused = groups.iter_mut().map(|group| known_fetches(image, group, ctx.version)).collect();
    let requests = groups.into_iter().map(|group| GroupRequest::OffsetFetch { group, require_stable });
    driver.ask_group_coordinators(ctx, GroupApi::OffsetFetch(refused), requests.collect())
}

/// Handles OffsetDelete.
pub(crate) fn delete_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: OffsetDeleteRequest,
) -> Answer {
    let (known, refused) = known_deletes(driver.quorum.image(), request);
    let requests = vec![GroupRequest::OffsetDelete(known)];
    driver.ask_group_coordinators(ctx, GroupApi::OffsetDelete(refused), requests)
}

fn is_disabled(driver: &GroupDriver<'_>) -> bool {
    driver.quorum.image().feature_level(GROUP_VERSION) == 0
}

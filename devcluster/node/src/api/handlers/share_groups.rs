//! Share groups: passes their requests to the coordinators.
//!
//! versions: ShareGroupHeartbeat 1, ShareGroupDescribe 1, DescribeShareGroupOffsets 0-1, AlterShareGroupOffsets 0,
//! DeleteShareGroupOffsets 0
//! behaviours: requests for several groups are split by coordinator, and the responses are merged; rejected while
//! `share.version` is 0
//! kips: 932, 1226
//! left out: nothing

use kr_coordinator::GroupRequest;
use kr_kafka::acl::AclOperation::Describe;
use kr_kafka::acl::ResourceType;
use kr_kafka::features::SHARE_VERSION;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::{
    AlterShareGroupOffsetsRequest, DeleteShareGroupOffsetsRequest, DescribeShareGroupOffsetsRequest,
    DescribeShareGroupOffsetsResponse, ShareGroupDescribeRequest, ShareGroupDescribeResponse,
    ShareGroupHeartbeatRequest,
};

use crate::access::Access;
use crate::api::access::{Decision, Review, hide_group, require_subscription};
use crate::broker::group::GroupDriver;
use crate::broker::group::responses::GroupApi;
use crate::broker::share::offsets::OffsetsQuery;
use crate::request::{Answer, Context, refusals};

/// Error message while the cluster has share groups disabled.
const DISABLED: &str =
    "share groups are disabled: run `kr feature upgrade share.version=1`, or use a consumer group";

/// Handles ShareGroupHeartbeat.
pub(crate) fn heartbeat(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: ShareGroupHeartbeatRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::ShareHeartbeat(request)])
}

/// Handles ShareGroupDescribe.
pub(crate) fn describe(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: ShareGroupDescribeRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    let requests = request.group_ids.into_iter().map(GroupRequest::ShareDescribe).collect();
    driver.ask_group_coordinators(ctx, GroupApi::ShareDescribe, requests)
}

/// Handles DescribeShareGroupOffsets.
pub(crate) fn describe_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: DescribeShareGroupOffsetsRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    let requests = request.groups.iter().map(|group| GroupRequest::SharePartitions(group.group_id.clone()));
    let requests = requests.collect();
    driver.ask_group_coordinators(ctx, GroupApi::ShareOffsets(OffsetsQuery(request.groups)), requests)
}

/// Handles AlterShareGroupOffsets.
pub(crate) fn alter_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: AlterShareGroupOffsetsRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::AlterShareOffsets(request)])
}

/// Handles DeleteShareGroupOffsets.
pub(crate) fn delete_offsets(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: DeleteShareGroupOffsetsRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    driver.ask_group_coordinators(ctx, GroupApi::Single, vec![GroupRequest::DeleteShareOffsets(request)])
}

/// Requires Describe on the topics that a member subscribes to by name.
pub(in crate::api) fn authorize_subscription(
    review: &Review<'_>,
    request: &ShareGroupHeartbeatRequest,
) -> Decision {
    require_subscription(
        review,
        &mut request.subscribed_topic_names.iter().flatten().map(|name| name.as_str()),
    )
}

/// Hides the share groups that use a topic that the sender may not describe.
pub(crate) fn hide_descriptions(access: &Access<'_>, response: &mut ShareGroupDescribeResponse) {
    for group in &mut response.groups {
        let topics = group.members.iter().flat_map(|member| &member.assignment.topic_partitions);
        hide_group!(access, group, topics.map(|topic| &topic.topic_name));
    }
}

/// Removes the offsets of topics that the sender may not describe.
pub(crate) fn hide_offsets(access: &Access<'_>, response: &mut DescribeShareGroupOffsetsResponse) {
    for group in &mut response.groups {
        group.topics.retain(|topic| access.allows(Describe, ResourceType::Topic, &topic.topic_name));
    }
}

fn is_disabled(driver: &GroupDriver<'_>) -> bool {
    driver.quorum.image().feature_level(SHARE_VERSION) == 0
}

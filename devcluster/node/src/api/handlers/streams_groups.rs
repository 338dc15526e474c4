//! Streams groups: passes their requests to the group coordinator.
//!
//! versions: StreamsGroupHeartbeat 0-1, StreamsGroupDescribe 0-1
//! behaviours: the broker creates missing repartition and changelog topics with the partitions and configs that the
//! topology needs, and reports a status until they exist; the streams protocol is rejected while `streams.version` is 0
//! kips: 1071
//! left out: descriptions of topologies, which need a plugin in Apache Kafka

use kr_coordinator::{GroupRequest, topics_of};
use kr_kafka::features::STREAMS_VERSION;
use kr_kafka::topic_name;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::streams_group_describe_response::DescribedGroup;
use kr_wire::messages::{
    StreamsGroupDescribeRequest, StreamsGroupDescribeResponse, StreamsGroupHeartbeatRequest, TopicName,
};

use crate::access::Access;
use crate::api::access::{Decision, Review, hide_group, require_subscription};
use crate::broker::group::GroupDriver;
use crate::broker::group::responses::GroupApi;
use crate::request::{Answer, Context, refusals};

/// Error message while the cluster has the streams protocol disabled.
const DISABLED: &str = "the streams rebalance protocol is disabled: run `kr feature upgrade streams.version=1`, or set \
    group.protocol=classic";

/// Handles StreamsGroupHeartbeat.
pub(crate) fn heartbeat(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: StreamsGroupHeartbeatRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    let checked = request.topology.iter().flat_map(topics_of).try_for_each(check_topic);
    if let Err(message) = checked {
        return refusals::answer(&request.into(), ErrorCode::STREAMS_INVALID_TOPOLOGY, &message);
    }
    let requests = vec![GroupRequest::StreamsHeartbeat(Box::new(request))];
    driver.ask_group_coordinators(ctx, GroupApi::StreamsHeartbeat(ctx.sender()), requests)
}

/// Handles StreamsGroupDescribe.
pub(crate) fn describe(
    driver: &mut GroupDriver<'_>,
    ctx: &Context,
    request: StreamsGroupDescribeRequest,
) -> Answer {
    if is_disabled(driver) {
        return refusals::answer(&request.into(), ErrorCode::UNSUPPORTED_VERSION, DISABLED);
    }
    let api = GroupApi::StreamsDescribe { wants_description: request.include_topology_description };
    let requests = request.group_ids.into_iter().map(GroupRequest::StreamsDescribe).collect();
    driver.ask_group_coordinators(ctx, api, requests)
}

/// Requires Describe on the topics of a topology.
pub(in crate::api) fn authorize_topology(
    review: &Review<'_>,
    request: &StreamsGroupHeartbeatRequest,
) -> Decision {
    require_subscription(review, &mut request.topology.iter().flat_map(topics_of))
}

/// Hides the streams groups that use a topic that the sender may not describe.
pub(crate) fn hide_descriptions(access: &Access<'_>, response: &mut StreamsGroupDescribeResponse) {
    for group in &mut response.groups {
        hide_group!(access, group, described_topics(group));
    }
}

fn described_topics(group: &DescribedGroup) -> impl Iterator<Item = &TopicName> {
    let subtopologies = group.topology.iter().flat_map(|topology| topology.subtopologies.iter().flatten());
    subtopologies.flat_map(|part| {
        let internal = part.repartition_source_topics.iter().chain(&part.state_changelog_topics);
        part.source_topics
            .iter()
            .chain(&part.repartition_sink_topics)
            .chain(internal.map(|topic| &topic.name))
    })
}

fn is_disabled(driver: &GroupDriver<'_>) -> bool {
    driver.quorum.image().feature_level(STREAMS_VERSION) == 0
}

/// Checks that a topology may use a topic.
fn check_topic(name: &str) -> Result<(), String> {
    if topic_name::is_internal(name) {
        return Err(format!("a topology cannot use topic {name}, which is internal to Kafka"));
    }
    topic_name::check(name).map_err(|error| error.to_string())
}

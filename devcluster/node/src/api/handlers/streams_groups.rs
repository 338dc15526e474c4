//! Streams groups: the broker's part, without the coordinator.
//!
//! versions: StreamsGroupHeartbeat 0-1, StreamsGroupDescribe 0-1
//! behaviours: the broker creates missing repartition and changelog topics with the partitions and configs that the
//! topology needs, and reports a status until they exist; the streams protocol is rejected while `streams.version` is 0
//! kips: 1071
//! left out: descriptions of topologies, which need a plugin in Apache Kafka; authorization

use kr_coordinator::{GroupRequest, GroupResponse, MISSING_INTERNAL_TOPICS, topics_of};
use kr_metadata::features::STREAMS_VERSION;
use kr_metadata::image::Image;
use kr_metadata::topic_name;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::time::Mono;

use crate::api::action::Action;
use crate::broker::auto_create::AutoCreate;
use crate::broker::group::responses::GroupApi;
use crate::network::refusals;
use crate::network::request::{Answer, Context};

/// Maximum number of failed topics in the status of a member.
const MAX_FAILURES: usize = 3;

/// Handles the requests about streams groups.
pub(crate) fn handle(image: &Image, ctx: &Context, request: RequestKind) -> Action {
    if image.feature_level(STREAMS_VERSION) == 0 {
        let message = "the streams rebalance protocol is disabled: run kr feature upgrade streams.version=1, or set \
                       group.protocol=classic";
        return refusals::answer(&request, ErrorCode::UNSUPPORTED_VERSION, message).into();
    }
    let (api, requests) = match request {
        RequestKind::StreamsGroupHeartbeat(r) => {
            let checked = r.topology.iter().flat_map(topics_of).try_for_each(check_topic);
            if let Err(message) = checked {
                let request = RequestKind::StreamsGroupHeartbeat(r);
                return refusals::answer(&request, ErrorCode::STREAMS_INVALID_TOPOLOGY, &message).into();
            }
            (GroupApi::Single, vec![GroupRequest::StreamsHeartbeat(Box::new(r))])
        }
        RequestKind::StreamsGroupDescribe(r) => {
            let api = GroupApi::StreamsDescribe { wants_description: r.include_topology_description };
            (api, r.group_ids.into_iter().map(GroupRequest::StreamsDescribe).collect())
        }
        _ => return Answer::HangUp(format!("API key {} is not about streams groups", ctx.api_key)).into(),
    };
    Action::AskGroups(api, requests)
}

/// Checks that a topology may use a topic.
fn check_topic(name: &str) -> Result<(), String> {
    if topic_name::is_internal(name) {
        return Err(format!("a topology cannot use topic {name}, which is internal to Kafka"));
    }
    topic_name::check(name).map_err(|error| error.to_string())
}

/// Schedules the creation of internal topics that do not exist yet. Adds the reason to the member's status if that
/// failed before.
pub(crate) fn create_internal_topics(
    auto_create: &mut AutoCreate,
    now: Mono,
    response: GroupResponse,
) -> GroupResponse {
    let GroupResponse::StreamsHeartbeat(mut heartbeat, topics) = response else { return response };
    let mut failures = Vec::new();
    for topic in topics {
        let name = topic.name.as_str().to_owned();
        failures.extend(auto_create.want_specified(topic, now).map(|reason| format!("{name} ({reason})")));
    }
    failures.truncate(MAX_FAILURES);
    let mut statuses = heartbeat.status.iter_mut().flatten();
    if let Some(status) = statuses.find(|status| status.status_code == MISSING_INTERNAL_TOPICS)
        && !failures.is_empty()
    {
        let detail = format!("{}; creation failed: {}", status.status_detail, failures.join(", "));
        status.status_detail = StrBytes::from_string(detail);
    }
    GroupResponse::StreamsHeartbeat(heartbeat, Vec::new())
}

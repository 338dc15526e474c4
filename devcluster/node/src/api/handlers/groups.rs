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
use kr_metadata::features::GROUP_VERSION;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::OffsetCommitResponse;

use crate::api::action::Action;
use crate::broker::group::offset_topics::{FIRST_BY_ID, known_commits, known_deletes, known_fetches};
use crate::broker::group::responses::GroupApi;
use crate::network::refusals;
use crate::network::request::{Answer, Context};

/// Error message while the cluster has the consumer protocol disabled.
const DISABLED: &str = "the consumer rebalance protocol is disabled: run kr feature upgrade group.version=1, or set \
                        group.protocol=classic";

/// Handles all requests for groups.
pub(crate) fn handle(image: &Image, ctx: &Context, request: RequestKind) -> Action {
    if image.feature_level(GROUP_VERSION) == 0
        && let RequestKind::ConsumerGroupHeartbeat(_) | RequestKind::ConsumerGroupDescribe(_) = request
    {
        return refusals::answer(&request, ErrorCode::UNSUPPORTED_VERSION, DISABLED).into();
    }
    let (api, requests) = match request {
        RequestKind::JoinGroup(r) => (GroupApi::Single, vec![GroupRequest::Join(r)]),
        RequestKind::SyncGroup(r) => (GroupApi::Single, vec![GroupRequest::Sync(r)]),
        RequestKind::Heartbeat(r) => (GroupApi::Single, vec![GroupRequest::Heartbeat(r)]),
        RequestKind::LeaveGroup(r) => (GroupApi::Single, vec![GroupRequest::Leave(r)]),
        RequestKind::OffsetCommit(r) => {
            let (known, refused) = known_commits(image, r, ctx.version >= FIRST_BY_ID);
            if known.topics.is_empty() {
                // There is nothing to commit, so the group is neither created nor checked.
                let response = OffsetCommitResponse::default().with_topics(refused);
                return Answer::now(ResponseKind::OffsetCommit(response)).into();
            }
            (GroupApi::Commit { refused, is_transactional: false }, vec![GroupRequest::OffsetCommit(known)])
        }
        RequestKind::OffsetDelete(r) => {
            let (known, refused) = known_deletes(image, r);
            (GroupApi::OffsetDelete(refused), vec![GroupRequest::OffsetDelete(known)])
        }
        RequestKind::OffsetFetch(r) => {
            let require_stable = r.require_stable;
            let mut groups = split_offset_fetch(r, ctx.version);
            let refused = groups.iter_mut().map(|group| known_fetches(image, group, ctx.version)).collect();
            let each = |group| GroupRequest::OffsetFetch { group, require_stable };
            (GroupApi::OffsetFetch(refused), groups.into_iter().map(each).collect())
        }
        RequestKind::DescribeGroups(r) => {
            (GroupApi::Describe, r.groups.into_iter().map(GroupRequest::Describe).collect())
        }
        RequestKind::ConsumerGroupHeartbeat(r) => {
            (GroupApi::Single, vec![GroupRequest::ConsumerHeartbeat(r)])
        }
        RequestKind::ConsumerGroupDescribe(r) => (
            GroupApi::ConsumerDescribe,
            r.group_ids.into_iter().map(GroupRequest::ConsumerDescribe).collect(),
        ),
        RequestKind::DeleteGroups(r) => {
            (GroupApi::Delete, r.groups_names.into_iter().map(GroupRequest::Delete).collect())
        }
        RequestKind::ListGroups(r) => return Action::ListGroups(Box::new(r)),
        _ => return Answer::HangUp(format!("API key {} is not about groups", ctx.api_key)).into(),
    };
    Action::AskGroups(api, requests)
}

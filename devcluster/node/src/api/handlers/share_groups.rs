//! Share groups: the broker's part, without the coordinators.
//!
//! versions: ShareGroupHeartbeat 1, ShareGroupDescribe 1, DescribeShareGroupOffsets 0-1, AlterShareGroupOffsets 0,
//! DeleteShareGroupOffsets 0
//! behaviours: requests for several groups are split by coordinator, and the responses are merged; rejected while
//! `share.version` is 0
//! kips: 932, 1226
//! left out: authorization

use kr_coordinator::GroupRequest;
use kr_metadata::features::SHARE_VERSION;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;

use crate::api::action::Action;
use crate::broker::group::responses::GroupApi;
use crate::network::refusals;
use crate::network::request::{Answer, Context};

/// Handles the requests about share groups.
pub(crate) fn handle(image: &Image, ctx: &Context, request: RequestKind) -> Action {
    if image.feature_level(SHARE_VERSION) == 0 {
        let message =
            "share groups are disabled: run kr feature upgrade share.version=1, or use a consumer group";
        return refusals::answer(&request, ErrorCode::UNSUPPORTED_VERSION, message).into();
    }
    let (api, requests) = match request {
        RequestKind::ShareGroupHeartbeat(r) => (GroupApi::Single, vec![GroupRequest::ShareHeartbeat(r)]),
        RequestKind::AlterShareGroupOffsets(r) => {
            (GroupApi::Single, vec![GroupRequest::AlterShareOffsets(r)])
        }
        RequestKind::DeleteShareGroupOffsets(r) => {
            (GroupApi::Single, vec![GroupRequest::DeleteShareOffsets(r)])
        }
        RequestKind::ShareGroupDescribe(r) => {
            (GroupApi::ShareDescribe, r.group_ids.into_iter().map(GroupRequest::ShareDescribe).collect())
        }
        RequestKind::DescribeShareGroupOffsets(r) => {
            let groups = r.groups.iter().map(|group| GroupRequest::SharePartitions(group.group_id.clone()));
            let groups = groups.collect();
            (GroupApi::ShareOffsets(r.groups), groups)
        }
        _ => return Answer::HangUp(format!("API key {} is not about share groups", ctx.api_key)).into(),
    };
    Action::AskGroups(api, requests)
}

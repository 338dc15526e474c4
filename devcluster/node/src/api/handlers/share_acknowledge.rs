//! ShareAcknowledge: acknowledgements of a member of a share group, without a fetch.
//!
//! versions: 1-2
//! behaviours: the response is sent when the share coordinator has saved the acknowledgements; renewal of locks (v2);
//! epoch -1 ends the share session and releases all records of the member
//! kips: 932, 1222
//! left out: authorization

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId, TopicId};
use kr_wire::message::ResponseKind;
use kr_wire::messages::share_acknowledge_response::{
    NodeEndpoint, PartitionData, ShareAcknowledgeTopicResponse,
};
use kr_wire::messages::{BrokerId, ShareAcknowledgeRequest, ShareAcknowledgeResponse};
use kr_wire::topic_ref::TopicRef;

use super::share_fetch::{acknowledgements, add_partition, is_elsewhere, member};
use crate::api::action::Action;
use crate::broker::replica::partition::PartitionKey;
use crate::broker::share::acknowledgements::{Outcomes, acknowledgement};
use crate::broker::share::requests::{NewShareRequest, ShareRequest, Stage};
use crate::broker::share::sessions::{ENDS, ShareSessions};
use crate::network::advertised::leader_hint;
use crate::network::request::{Answer, Context};
use crate::view::ClusterView;

/// Handles ShareAcknowledge.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    sessions: &mut ShareSessions,
    ctx: &Context,
    request: &ShareAcknowledgeRequest,
) -> Action {
    let refused = |code: ErrorCode| {
        let response = ShareAcknowledgeResponse::default().with_error_code(code.0);
        Answer::now(ResponseKind::ShareAcknowledge(response))
    };
    let member = match member(view, request.group_id.as_ref(), request.member_id.as_ref()) {
        Ok(member) => member,
        Err(code) => return refused(code).into(),
    };
    if let Err(code) = sessions.acknowledge(&member, request.share_session_epoch) {
        return refused(code).into();
    }
    let asked = acknowledgements!(request.topics).collect();
    let (outcomes, renews) = (Outcomes::default(), request.is_renew_ack);
    let ends_session = request.share_session_epoch == ENDS;
    let (local, stage) = (ctx.local.ip(), Stage::Acknowledge);
    let request = ShareRequest { member, local, outcomes, ends_session, stage };
    Action::Share(Box::new(NewShareRequest { request, acknowledgements: asked, renews, is_late: false }))
}

/// The response to a request whose acknowledgements are decided.
pub(crate) fn response(view: &ClusterView<'_>, request: &ShareRequest) -> ResponseKind {
    let lock_duration = view.share_config(&request.member.group).lock_duration;
    let mut response = ShareAcknowledgeResponse::default()
        .with_acquisition_lock_timeout_ms(i32::try_from(lock_duration.as_millis()).unwrap_or(i32::MAX));
    for (key, code) in &request.outcomes.codes {
        let mut data = PartitionData::default().with_partition_index(key.partition.0).with_error_code(code.0);
        let is_elsewhere = is_elsewhere(code.0);
        add_partition!(view, request.local, response, ShareAcknowledgeTopicResponse, key, data, is_elsewhere);
    }
    ResponseKind::ShareAcknowledge(response)
}

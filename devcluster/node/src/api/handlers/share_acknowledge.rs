//! ShareAcknowledge: acknowledgements of a member of a share group, without a fetch.
//!
//! versions: 1-2
//! behaviours: the response is sent when the share coordinator has saved the acknowledgements; renewal of locks (v2);
//! epoch -1 ends the share session and releases all records of the member
//! kips: 932, 1222
//! left out: nothing

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::ResponseKind;
use kr_wire::messages::{ShareAcknowledgeRequest, ShareAcknowledgeResponse};

use super::share_fetch::{acknowledgements, member};
use crate::broker::share::ShareDriver;
use crate::broker::share::acknowledgements::{Outcomes, acknowledgement};
use crate::broker::share::requests::{NewShareRequest, ShareRequest, Stage};
use crate::broker::share::sessions::ENDS;
use crate::partition_key::PartitionKey;
use crate::request::{Answer, Context};

/// Handles ShareAcknowledge.
pub(crate) fn handle(
    driver: &mut ShareDriver<'_>,
    ctx: &Context,
    mut request: ShareAcknowledgeRequest,
) -> Answer {
    let refused = |code: ErrorCode| {
        let response = ShareAcknowledgeResponse::default().with_error_code(code.0);
        Answer::now(ResponseKind::ShareAcknowledge(response))
    };
    let member = match member(
        &driver.quorum.view(driver.env),
        request.group_id.as_ref(),
        request.member_id.as_ref(),
    ) {
        Ok(member) => member,
        Err(code) => return refused(code),
    };
    if let Err(code) = driver.shares.sessions.acknowledge(&member, request.share_session_epoch) {
        return refused(code);
    }

    // As in Kafka, a partition without acknowledgements has no result.
    for topic in &mut request.topics {
        topic.partitions.retain(|p| !p.acknowledgement_batches.is_empty());
    }
    let acknowledgements = acknowledgements!(request.topics).collect();

    let renews = request.is_renew_ack;
    let ends_session = request.share_session_epoch == ENDS;
    let request = ShareRequest {
        member,
        local: ctx.local.clone(),
        outcomes: Outcomes::default(),
        ends_session,
        stage: Stage::Acknowledge,
    };
    driver
        .begin_share_request(ctx.token, NewShareRequest { request, acknowledgements, renews, is_late: false })
}

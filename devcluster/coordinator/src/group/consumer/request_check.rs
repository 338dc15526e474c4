//! Validation of ConsumerGroupHeartbeat requests, independent of the group. Kafka:
//! `GroupCoordinatorService.throwIfConsumerGroupHeartbeatRequestIsInvalid`.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::ConsumerGroupHeartbeatRequest;

use crate::group::config::Assignor;
use crate::group::modern::{JOIN, LEAVE, Refusal, STATIC_MEMBER_LEFT};

/// First version in which members generate their own ids (KIP-1082).
const MEMBER_CHOOSES_ID_FROM: i16 = 1;

/// Checks that the fields of a request are consistent and that its assignor is configured.
pub(crate) fn check(
    request: &ConsumerGroupHeartbeatRequest,
    api_version: i16,
    assignors: &[Assignor],
) -> Result<(), Refusal> {
    let invalid = |message: &str| Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
    let is_blank = |text: &str| text.trim().is_empty();
    let is_known_member = request.member_epoch > JOIN || request.member_epoch == LEAVE;
    if is_blank(&request.member_id) && (api_version >= MEMBER_CHOOSES_ID_FROM || is_known_member) {
        return invalid("member id is empty");
    }
    if is_blank(request.group_id.as_str()) {
        return invalid("group id is empty");
    }
    if request.instance_id.as_deref().is_some_and(is_blank) {
        return invalid("instance id is empty");
    }
    if request.rack_id.as_deref().is_some_and(is_blank) {
        return invalid("rack id is empty");
    }

    match request.member_epoch {
        JOIN if request.rebalance_timeout_ms == -1 => {
            return invalid("a member that joins needs a rebalance timeout");
        }
        JOIN if request.topic_partitions.as_ref().is_none_or(|owned| !owned.is_empty()) => {
            return invalid("a member that joins must own no partitions");
        }
        JOIN if request.subscribed_topic_names.is_none() && request.subscribed_topic_regex.is_none() => {
            return invalid("a member that joins needs a subscription");
        }
        STATIC_MEMBER_LEFT if request.instance_id.is_none() => {
            return invalid("only a member with an instance id can leave temporarily");
        }
        ..STATIC_MEMBER_LEFT => return invalid("member epoch is below -2"),
        _ => {}
    }

    let Some(name) = request.server_assignor.as_deref() else { return Ok(()) };
    if assignors.iter().any(|assignor| assignor.name() == name) {
        return Ok(());
    }
    let names: Vec<&str> = assignors.iter().map(|assignor| assignor.name()).collect();
    let message = format!("assignor {name:?} is not supported; use one of {}", names.join(", "));
    Err(Refusal::new(ErrorCode::UNSUPPORTED_ASSIGNOR, message))
}

//! Share group state: passes the requests of other brokers to the share coordinator.
//!
//! versions: InitializeShareGroupState 0, ReadShareGroupState 0, WriteShareGroupState 0-1, DeleteShareGroupState 0,
//! ReadShareGroupStateSummary 0-1
//! behaviours: requests for several share partitions are split by coordinator, and the responses are merged; a request
//! without a group, topics or partitions gets an empty response
//! kips: 932
//! left out: nothing

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};

use crate::broker::share::ShareDriver;
use crate::broker::share::state_parts::{join, split};
use crate::request::{Answer, Context};

/// Handles the requests to a share coordinator.
pub(crate) fn handle(driver: &mut ShareDriver<'_>, ctx: &Context, request: impl Into<RequestKind>) -> Answer {
    match split(request.into()) {
        Some((api, requests)) => driver.ask_share_states(ctx.token, api, requests),
        None => Answer::HangUp(format!("API key {} is not about share state", ctx.api_key)),
    }
}

/// Rejects each share partition of a request.
pub(crate) fn deny(
    request: &(impl Clone + Into<RequestKind>),
    code: ErrorCode,
    _version: i16,
) -> Option<ResponseKind> {
    reject_all(request.clone().into(), code)
}

fn reject_all(request: RequestKind, code: ErrorCode) -> Option<ResponseKind> {
    let (api, parts) = split(request)?;
    Some(join(api, parts.into_iter().map(|part| (part.key, Err(code))).collect()))
}

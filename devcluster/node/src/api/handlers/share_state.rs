//! Requests to the share coordinator, which only brokers send: the broker's part, without the coordinator.
//!
//! versions: InitializeShareGroupState 0, ReadShareGroupState 0, WriteShareGroupState 0-1, DeleteShareGroupState 0,
//! ReadShareGroupStateSummary 0-1
//! behaviours: requests for several share partitions are split by coordinator, and the responses are merged; a request
//! without a group, topics or partitions gets an empty response
//! kips: 932
//! left out: authorization

use kr_wire::message::RequestKind;

use crate::api::action::Action;
use crate::broker::share::state_parts::{ShareStateWait, ShareStateWaits, join, split};
use crate::network::request::{Answer, Context};

/// Handles the requests to a share coordinator.
pub(crate) fn handle(waits: &mut ShareStateWaits, ctx: &Context, request: RequestKind) -> Action {
    let Some((api, requests)) = split(request) else {
        return Answer::HangUp(format!("API key {} is not about share state", ctx.api_key)).into();
    };
    if requests.is_empty() {
        return Answer::now(join(api, Vec::new())).into();
    }
    let parts = requests.iter().map(|request| (request.key.clone(), None)).collect();
    waits.insert(ctx.token, ShareStateWait { api, parts, missing: requests.len() });
    Action::AskShareStates(requests)
}

//! Fetch of the metadata log on the controller listener: replication of the quorum (KIP-595).
//!
//! versions: 4-18
//! behaviours: processed by the raft state machine; only partition 0 of `__cluster_metadata` is accepted
//! kips: 595, 630, 1166
//! left out: nothing

use bytes::Bytes;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::FetchRequest;

use crate::api::action::Action;
use crate::network::request::{Answer, Context};
use crate::quorum::raft_fetch;

/// Handles Fetch on the controller listener.
pub(crate) fn handle(ctx: &Context, body: &Bytes) -> Action {
    let request = match FetchRequest::decode(ctx.version, body) {
        Ok(request) => request,
        Err(error) => return Answer::HangUp(format!("unreadable Fetch from {}: {error}", ctx.client)).into(),
    };
    match raft_fetch::read_request(&request, ctx.version) {
        Ok(request) => Action::AskRaft(Box::new(kr_raft::Request::Fetch(request))),
        Err(_) => {
            let response = raft_fetch::refused(ErrorCode::INVALID_REQUEST);
            Answer::encoded(response.encode(ctx.correlation_id, ctx.version)).into()
        }
    }
}

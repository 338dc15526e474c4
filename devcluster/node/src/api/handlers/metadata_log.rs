//! Fetch of the metadata log on the controller listener: replication of the quorum (KIP-595).
//!
//! versions: 4-18
//! behaviours: processed by the raft state machine; only partition 0 of `__cluster_metadata` is accepted
//! kips: 595, 630, 1166
//! left out: authorization

use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::FetchRequest;

use crate::network::request::{Answer, Context};
use crate::quorum::raft_fetch;

/// Converts a Fetch on the controller listener for the raft state machine, or rejects it.
pub(crate) fn handle(ctx: &Context, request: &FetchRequest) -> Result<kr_raft::Request, Answer> {
    raft_fetch::read_request(request, ctx.version).map(kr_raft::Request::Fetch).map_err(|_| {
        let response = raft_fetch::refused(ErrorCode::INVALID_REQUEST);
        Answer::encoded(response.encode(ctx.correlation_id, ctx.version))
    })
}

//! Fetch of the metadata log on the controller listener: replication of the quorum (KIP-595).
//!
//! versions: 4-18
//! behaviours: processed by the raft state machine; only partition 0 of `__cluster_metadata` is accepted
//! kips: 595, 630, 1166
//! left out: nothing

use kr_kafka::acl::AclOperation;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::FetchRequest;

use crate::quorum::raft_fetch;
use crate::request::{Answer, Context};
use crate::view::ClusterView;

/// Converts a Fetch on the controller listener for the raft state machine, or rejects it.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    ctx: &Context,
    request: &FetchRequest,
) -> Result<kr_raft::Request, Answer> {
    let refused = |code| Answer::encoded(raft_fetch::refused(code).encode(ctx.correlation_id, ctx.version));
    let access = view.access(ctx);
    // The fetch offset of a replica counts for the high watermark, so a client may only read without a replica id.
    let allowed = match request.replica {
        Some(replica) if replica.id.0 >= 0 => access.require_node(),
        _ => access.require_on_cluster(AclOperation::ClusterAction),
    };
    allowed.map_err(refused)?;
    let request = raft_fetch::read_request(request, ctx.version);
    request.map(kr_raft::Request::Fetch).map_err(|_| refused(ErrorCode::INVALID_REQUEST))
}

//! Vote, BeginQuorumEpoch, EndQuorumEpoch, FetchSnapshot and UpdateRaftVoter, which the raft state machine answers.

use kr_kafka::acl::AclOperation::ClusterAction;
use kr_wire::message::RequestKind;
use kr_wire::messages::FetchSnapshotRequest;

use crate::api::access::{Decision, Review, Rule};
use crate::quorum::raft_messages;
use crate::request::{Answer, Context, refusals};

/// Converts a request for the raft state machine, or rejects it.
pub(crate) fn handle(
    ctx: &Context,
    request: impl Clone + Into<RequestKind>,
) -> Result<kr_raft::Request, Answer> {
    convert(ctx, &request.clone().into(), request.into())
}

/// Requires ClusterAction for a snapshot. Only nodes may name a replica id.
pub(in crate::api) fn authorize_snapshot(_: &Review<'_>, request: &FetchSnapshotRequest) -> Decision {
    Ok(if request.replica_id.0 < 0 { &[Rule::OnCluster(ClusterAction)] } else { &[Rule::OnlyNodes] })
}

/// The conversion consumes `copy`, and a refusal needs `request`.
fn convert(ctx: &Context, request: &RequestKind, copy: RequestKind) -> Result<kr_raft::Request, Answer> {
    match raft_messages::read_request(copy) {
        Some(Ok(read)) => Ok(read),
        Some(Err(why)) => {
            Err(refusals::answer(request, raft_messages::code_of(request, why), "invalid raft request"))
        }
        None => Err(Answer::HangUp(format!("API key {} is not about the quorum", ctx.api_key))),
    }
}

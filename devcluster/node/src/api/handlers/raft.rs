//! Vote, BeginQuorumEpoch, EndQuorumEpoch, FetchSnapshot and UpdateRaftVoter, which the raft state machine answers.

use kr_wire::message::RequestKind;

use crate::quorum::raft_messages;
use crate::request::{Answer, Context, refusals};

/// Converts a request for the raft state machine, or rejects it.
pub(crate) fn handle(ctx: &Context, request: &RequestKind) -> Result<kr_raft::Request, Answer> {
    match raft_messages::read_request(request.clone()) {
        Some(Ok(read)) => Ok(read),
        Some(Err(why)) => {
            Err(refusals::answer(request, raft_messages::code_of(request, why), "invalid raft request"))
        }
        None => Err(Answer::HangUp(format!("API key {} is not about the quorum", ctx.api_key))),
    }
}

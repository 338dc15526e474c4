//! AddRaftVoter and RemoveRaftVoter: rejected, because the quorum is static.
//!
//! versions: 0-1 (AddRaftVoter), 0 (RemoveRaftVoter)
//! behaviours: UNSUPPORTED_VERSION, as from Apache Kafka at kraft.version 0
//! kips: 853
//! left out: changes of the quorum, which require kraft.version 1

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};

use crate::network::refusals::refuse;

/// Returns the response to a request that changes the voters, or `None` for other requests.
pub(crate) fn answer(request: &RequestKind) -> Option<ResponseKind> {
    let change = match request {
        RequestKind::AddRaftVoter(_) => "adding",
        RequestKind::RemoveRaftVoter(_) => "removing",
        _ => return None,
    };
    let message = format!("Cluster doesn't support {change} voter because the kraft.version feature is 0");
    refuse(request, ErrorCode::UNSUPPORTED_VERSION, &message)
}

//! AddRaftVoter and RemoveRaftVoter: rejected, because the quorum is static.
//!
//! versions: 0-1 (AddRaftVoter), 0 (RemoveRaftVoter)
//! behaviours: UNSUPPORTED_VERSION, as from Apache Kafka at kraft.version 0
//! kips: 853
//! left out: changes of the quorum, which require kraft.version 1

use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;

use crate::network::refusals;
use crate::network::request::Answer;

/// Rejects AddRaftVoter.
pub(crate) fn reject_add(request: &RequestKind) -> Answer {
    reject(request, "adding")
}

/// Rejects RemoveRaftVoter.
pub(crate) fn reject_remove(request: &RequestKind) -> Answer {
    reject(request, "removing")
}

fn reject(request: &RequestKind, change: &str) -> Answer {
    let message = format!("Cluster doesn't support {change} voter because the kraft.version feature is 0");
    refusals::answer(request, ErrorCode::UNSUPPORTED_VERSION, &message)
}

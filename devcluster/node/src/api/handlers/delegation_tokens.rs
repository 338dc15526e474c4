//! CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken: rejected.
//!
//! versions: 1-3 (CreateDelegationToken), 1-2 (RenewDelegationToken), 1-2 (ExpireDelegationToken), 1-3
//! (DescribeDelegationToken)
//! behaviours: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, as from Apache Kafka on a connection without authentication
//! kips: 48, 373
//! left out: delegation tokens, which require authentication

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};

use crate::network::refusals::refuse;

/// Returns the response to a request for delegation tokens, or `None` for other requests.
pub(crate) fn answer(request: &RequestKind) -> Option<ResponseKind> {
    match request {
        RequestKind::CreateDelegationToken(_)
        | RequestKind::RenewDelegationToken(_)
        | RequestKind::ExpireDelegationToken(_)
        | RequestKind::DescribeDelegationToken(_) => {
            refuse(request, ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, "")
        }
        _ => None,
    }
}

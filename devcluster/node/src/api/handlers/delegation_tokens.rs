//! CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken: rejected.
//!
//! versions: 1-3 (CreateDelegationToken), 1-2 (RenewDelegationToken), 1-2 (ExpireDelegationToken), 1-3
//! (DescribeDelegationToken)
//! behaviours: DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, as from Apache Kafka on a connection without authentication
//! kips: 48, 373
//! left out: delegation tokens, which require authentication

use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;

use crate::network::refusals;
use crate::network::request::Answer;

/// Rejects a request for delegation tokens.
pub(crate) fn reject(request: &RequestKind) -> Answer {
    refusals::answer(request, ErrorCode::DELEGATION_TOKEN_REQUEST_NOT_ALLOWED, "")
}

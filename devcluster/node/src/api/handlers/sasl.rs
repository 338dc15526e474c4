//! SaslHandshake and SaslAuthenticate: rejected, because the listeners have no authentication.
//!
//! versions: 0-1 (SaslHandshake), 0-2 (SaslAuthenticate)
//! behaviours: ILLEGAL_SASL_STATE, as from Apache Kafka on a PLAINTEXT listener
//! kips: 43, 152
//! left out: SASL

use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;

use crate::network::refusals;
use crate::network::request::Answer;

/// Rejects an authentication request.
pub(crate) fn reject(request: &RequestKind) -> Answer {
    refusals::answer(
        request,
        ErrorCode::ILLEGAL_SASL_STATE,
        "the listener is PLAINTEXT: connect without SASL",
    )
}

//! SaslHandshake and SaslAuthenticate: rejected, because the listeners have no authentication.
//!
//! versions: 0-1 (SaslHandshake), 0-2 (SaslAuthenticate)
//! behaviours: ILLEGAL_SASL_STATE, as from Apache Kafka on a PLAINTEXT listener
//! kips: 43, 152
//! left out: SASL

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind};

use crate::network::refusals::refuse;

/// Returns the response to an authentication request, or `None` for other requests.
pub(crate) fn answer(request: &RequestKind) -> Option<ResponseKind> {
    let message = "the listener is PLAINTEXT: connect without SASL";
    match request {
        RequestKind::SaslHandshake(_) | RequestKind::SaslAuthenticate(_) => {
            refuse(request, ErrorCode::ILLEGAL_SASL_STATE, message)
        }
        _ => None,
    }
}

//! SaslHandshake and SaslAuthenticate: authenticate a client.
//!
//! versions: 0-1 (SaslHandshake), 0-2 (SaslAuthenticate)
//! behaviours: PLAIN, SCRAM-SHA-256 and SCRAM-SHA-512 for users and delegation tokens, OAUTHBEARER; messages without
//! request headers after version 0 of the handshake; re-authentication; ILLEGAL_SASL_STATE after authentication and on
//! listeners without SASL
//! kips: 43, 48, 84, 152, 255, 368, 768
//! left out: GSSAPI, custom callback handlers, key sets from HTTP endpoints

// Until the client has authenticated, `api::gate` handles these requests.

use kr_wire::error_code::ErrorCode;
use kr_wire::message::RequestKind;

use crate::request::{Answer, refusals};

/// Rejects an authentication request on a connection that needs no login.
pub(crate) fn reject(request: &RequestKind) -> Answer {
    let message = "the listener does not use SASL, or the connection is already authenticated";
    refusals::answer(request, ErrorCode::ILLEGAL_SASL_STATE, message)
}

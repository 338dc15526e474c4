//! SASL OAUTHBEARER (RFC 7628, KIP-255). [`super::jwt`] validates the token.
//!
//! ```text
//! n,,^Aauth=Bearer TOKEN^A[NAME=VALUE^A]^A
//! ```
//! An invalid token is answered with an error in JSON. The login fails when the client has acknowledged it. Extensions
//! are ignored.

use super::jwt::{self, InvalidToken};
use super::sasl::{Exchange, LoginInputs, Rejection, Step, check_authorization_id, split_gs2_header};

/// Checks the first message of a client.
pub(super) fn check(message: &str, inputs: &LoginInputs<'_>) -> Result<Step, Rejection> {
    let parsed = parse(message);
    let (authorization_id, token) =
        parsed.ok_or_else(|| Rejection::because("the message is not valid for OAUTHBEARER"))?;
    let (cause, error) = match jwt::validate(token, inputs) {
        Ok(identity) => {
            check_authorization_id(&authorization_id, identity.principal.name())?;
            return Ok(Step::Done(Vec::new(), identity));
        }
        Err(InvalidToken::Because(cause)) => (cause, r#"{"status":"invalid_token"}"#.to_owned()),
        Err(InvalidToken::MissingScope(scope)) => {
            let required = inputs.settings.jwt.required_scopes.join(", ");
            let error = format!(r#"{{"status":"insufficient_scope", "scope":"[{required}]"}}"#);
            (format!("the token lacks the scope {scope:?}"), error)
        }
    };
    let rejection = Rejection::because(cause).with_message(error.clone());
    Ok(Step::Continue(error.into_bytes(), Exchange::Doomed(rejection)))
}

/// Returns the authorization id and the token.
fn parse(message: &str) -> Option<(String, &str)> {
    let (authorization_id, rest) = split_gs2_header(message)?;
    let mut pairs = rest.strip_prefix('\x01')?.strip_suffix("\x01\x01")?.split('\x01');
    if !pairs.clone().all(|pair| pair.contains('=')) {
        return None;
    }
    let (scheme, token) = pairs.find_map(|pair| pair.strip_prefix("auth="))?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| (authorization_id, token.trim_start_matches(' ')))
}

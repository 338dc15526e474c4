//! SASL PLAIN (RFC 4616), with the passwords from the JAAS entry of the listener.
//!
//! ```text
//! [AUTHORIZATION ID] NUL USER NUL PASSWORD
//! ```

use kr_kafka::scram::is_same_secret;

use super::failures::{UNKNOWN_USER, quoted};
use super::sasl::{Identity, LoginInputs, Rejection, Step, check_authorization_id};
use crate::access::principal::Principal;

/// Checks the only message of a client.
pub(super) fn check(message: &str, inputs: &LoginInputs<'_>) -> Result<Step, Rejection> {
    let parts: Vec<&str> = message.splitn(4, '\0').collect();
    let [authorization_id, user, password] = parts[..] else {
        let message = format!("Invalid SASL/PLAIN response: expected 3 tokens, got {}", parts.len());
        return Err(Rejection::because("the message is not valid for PLAIN").with_message(message));
    };
    for (value, name) in [(user, "username"), (password, "password")] {
        if value.is_empty() {
            let message = format!("Authentication failed: {name} not specified");
            return Err(Rejection::because(format!("the {name} is empty")).with_message(message));
        }
    }
    let invalid = |cause: String| {
        Rejection::because(cause).with_message("Authentication failed: Invalid username or password")
    };
    let expected = inputs.settings.passwords.get(user).ok_or_else(|| invalid(UNKNOWN_USER.to_owned()))?;
    if !is_same_secret(expected.as_bytes(), password.as_bytes()) {
        return Err(invalid(format!("wrong password for user {}", quoted(user))));
    }
    check_authorization_id(authorization_id, user)?;
    Ok(Step::Done(Vec::new(), Identity { principal: Principal::user(user), expires_ms: None }))
}

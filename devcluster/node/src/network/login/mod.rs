//! Login of inbound connections: everything between the socket and a known principal.
//!
//! ```text
//! Tls -> Handshake -> Exchange -> LoggedIn       a listener skips the stages that its protocol does not have
//!                        ^-----------'           re-authentication (KIP-368)
//! ```
//! `api::gate` moves a connection through these stages, and [`advance`] runs the exchange of a mechanism. The driver
//! terminates TLS and reports the result.

pub(crate) mod failures;
mod jwt;
mod oauth;
mod plain;
pub(crate) mod rules;
pub(crate) mod sasl;
mod scram;
pub(crate) mod stage;
#[cfg(test)]
mod tests;

use kr_kafka::sasl::Mechanism;

use self::sasl::{Exchange, LoginInputs, Rejection, Step};
pub(crate) use failures::LoginFailures;
pub use scram::scram_records;
pub(crate) use stage::Stage;

/// Runs the next step of an exchange.
pub(crate) fn advance(
    exchange: Exchange,
    message: &[u8],
    inputs: &LoginInputs<'_>,
) -> Result<Step, Rejection> {
    let text = || std::str::from_utf8(message).map_err(|_| Rejection::because("the message is not UTF-8"));
    match exchange {
        Exchange::First(Mechanism::Plain) => plain::check(text()?, inputs),
        Exchange::First(Mechanism::Scram(hash)) => scram::challenge(hash, text()?, inputs),
        Exchange::First(Mechanism::OauthBearer) => oauth::check(text()?, inputs),
        Exchange::ScramFinal(challenge) => scram::verify(challenge, text()?),
        Exchange::Doomed(rejection) => Err(rejection),
    }
}

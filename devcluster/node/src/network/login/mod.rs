//! Login of inbound connections: everything between the socket and a known principal.
//!
//! ```text
//! Tls -> Handshake -> Exchange -> LoggedIn       a listener skips the stages that its protocol does not have
//!                        ^-----------'           re-authentication (KIP-368)
//! ```
//! [`gate`] moves a connection through these stages. [`sasl`] runs the exchange of a mechanism, and [`node`] is the login
//! of other nodes. The driver terminates TLS and reports the result.

mod failures;
pub(crate) mod gate;
mod jwt;
pub(crate) mod node;
mod oauth;
mod plain;
pub(crate) mod rules;
mod sasl;
mod scram;
mod stage;
#[cfg(test)]
mod tests;

pub(crate) use failures::LoginFailures;
pub use scram::scram_records;
pub(crate) use stage::Stage;

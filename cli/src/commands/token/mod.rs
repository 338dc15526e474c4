//! `kr token`: manages delegation tokens (KIP-48). One file per subcommand.

mod create;
mod expiry;
mod list;

use std::time::Duration;

use kr_client::admin::{DelegationToken, Principal};

use crate::commands::prelude::*;

/// Verbs of `kr token`.
#[derive(Debug, Subcommand)]
pub enum TokenCommand {
    /// Create a token; requires a connection with SASL or a client certificate
    ///
    /// Prints the id and the secret (HMAC), which clients use as their SCRAM user name and password. Save
    /// the secret, because `kr token list` does not show it. Renew the token with `kr token renew` before
    /// it expires.
    #[command(after_help = "Examples:\n  kr token create --max-lifetime 1d")]
    Create(create::CreateArgs),
    /// List tokens
    ///
    /// Shows the tokens that you own, may renew or may describe, without their secrets. Pass an id to
    /// `kr token renew` or `kr token expire`.
    #[command(aliases = ["ls", "describe", "get"])]
    #[command(after_help = "Examples:\n  kr token list --owner User:alice")]
    List(list::ListArgs),
    /// Extend the lifetime of tokens
    ///
    /// The period counts from now, so a short one can make a token expire earlier. A token cannot be
    /// renewed after it has expired, or beyond its maximum lifetime. `kr token list` shows the expiry
    /// times.
    #[command(after_help = "Examples:\n  kr token renew TOKEN-ID --period 12h")]
    Renew(expiry::RenewArgs),
    /// Expire tokens now or later
    ///
    /// Tokens expire at once unless you use --after, and cannot be renewed afterwards. Select them by the
    /// ids from `kr token list`, or pass a secret with --hmac-stdin.
    #[command(after_help = "Examples:\n  kr token expire TOKEN-ID")]
    Expire(expiry::ExpireArgs),
}

/// Runs a subcommand of `kr token`.
pub async fn run(command: TokenCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        TokenCommand::Create(args) => create::run(&args, context).await,
        TokenCommand::List(args) => list::run(&args, context).await,
        TokenCommand::Renew(args) => expiry::renew(&args, context).await,
        TokenCommand::Expire(args) => expiry::expire(&args, context).await,
    }
}

/// A token without its secret.
#[derive(Clone, Debug, Serialize, JsonSchema)]
struct TokenRow {
    id: String,
    owner: String,
    /// Principal that requested the token; null on clusters older than 3.3.
    requester: Option<String>,
    renewers: Vec<String>,
    /// Milliseconds since 1970.
    issued_ms: i64,
    /// Expiry time unless the token is renewed, milliseconds since 1970.
    expires_ms: i64,
    /// End of the maximum lifetime, milliseconds since 1970.
    max_ms: i64,
}

impl TokenRow {
    fn of(token: &DelegationToken) -> Self {
        Self {
            id: token.id.clone(),
            owner: token.owner.to_string(),
            requester: token.requester.as_ref().map(ToString::to_string),
            renewers: token.renewers.iter().map(ToString::to_string).collect(),
            issued_ms: token.issued_ms,
            expires_ms: token.expires_ms,
            max_ms: token.max_ms,
        }
    }
}

fn principal(text: &str) -> Result<Principal, String> {
    text.parse().map_err(|_| format!("`{text}` is not a principal"))
}

/// Converts a lifetime to milliseconds. Zero is an error, because brokers would use their default instead.
fn lifetime_ms(lifetime: Option<Duration>) -> Result<Option<i64>, CliError> {
    match lifetime.map(milliseconds) {
        Some(0) => Err(CliError::usage("the lifetime of a token must be at least 1 ms")
            .hint("end a token with `kr token expire`")),
        ms => Ok(ms),
    }
}

fn milliseconds(span: Duration) -> i64 {
    i64::try_from(span.as_millis()).unwrap_or(i64::MAX)
}

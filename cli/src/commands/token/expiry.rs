//! `kr token renew` and `kr token expire`: a token is specified by its id, with which its secret is read from the
//! cluster, or by its secret on standard input. Secrets are not accepted as arguments.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;

use crate::commands::prelude::*;
use crate::spans::{parse_duration, parse_milliseconds, show_time};

/// Selection of tokens.
#[derive(Debug, Args)]
struct TokenArgs {
    /// Token ids
    #[arg(value_name = "ID", required_unless_present = "hmac_stdin")]
    ids: Vec<String>,
    /// Read the secret (HMAC) of one token from standard input, in base64
    #[arg(long, conflicts_with = "ids")]
    hmac_stdin: bool,
}

/// Arguments of `kr token renew`.
#[derive(Debug, Args)]
pub struct RenewArgs {
    #[command(flatten)]
    tokens: TokenArgs,
    /// New lifetime from now [default: delegation.token.expiry.time.ms of the brokers]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    period: Option<Duration>,
    /// Same as --period, in milliseconds, as in Kafka's own tool
    #[arg(long, value_name = "MS", value_parser = parse_milliseconds, hide = true, conflicts_with = "period")]
    renew_time_period: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr token expire`.
#[derive(Debug, Args)]
pub struct ExpireArgs {
    #[command(flatten)]
    tokens: TokenArgs,
    /// Time until the token expires [default: now]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    after: Option<Duration>,
    /// Same as --after, in milliseconds, as in Kafka's own tool
    #[arg(long, value_name = "MS", value_parser = parse_milliseconds, hide = true, conflicts_with = "after")]
    expiry_time_period: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TokenExpiryRow {
    /// The token's id; null when only its secret was given.
    id: Option<String>,
    /// New expiry time, milliseconds since 1970; null in a dry run.
    expires_ms: Option<i64>,
}

impl Item for TokenExpiryRow {
    const KIND: &'static str = "kr.token.expiry/v1";
    const COLUMNS: Columns<Self> = &[
        ("ID", |row| Cell::text(row.id.as_deref().unwrap_or("(by its secret)"))),
        ("EXPIRES", |row| Cell::text(row.expires_ms.map_or("would be changed".to_owned(), show_time))),
    ];

    fn name(&self) -> String {
        self.id.clone().unwrap_or_default()
    }
}

published!(TokenExpiryRow, "token renew", "token expire");

/// Runs `kr token renew`.
pub async fn renew(args: &RenewArgs, context: &mut Context) -> Result<Exit, CliError> {
    let period = args.period.or(args.renew_time_period);
    run(&args.tokens, period, true, args.change, context).await
}

/// Runs `kr token expire`.
pub async fn expire(args: &ExpireArgs, context: &mut Context) -> Result<Exit, CliError> {
    let after = args.after.or(args.expiry_time_period);
    run(&args.tokens, after, false, args.change, context).await
}

async fn run(
    tokens: &TokenArgs,
    period: Option<Duration>,
    is_renewal: bool,
    change: ChangeArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut report = Report { applied: Some(!change.dry_run), ..Report::default() };
    let found = find_tokens(tokens, context, &mut report).await?;
    if found.is_empty() {
        return context.show(&report);
    }
    let client = context.client().await?;
    let period = period.map(|span| i64::try_from(span.as_millis()).unwrap_or(i64::MAX));
    let plan = plan(&found, is_renewal);
    let is_made = change::carry_out(context, &plan, &change, &mut report, async |_, report| {
        for (id, hmac) in &found {
            let changed = match is_renewal {
                true => client.renew_token(hmac, period).await,
                false => client.expire_token(hmac, period).await,
            };
            match changed {
                Ok(expires_ms) => {
                    report.items.push(TokenExpiryRow { id: id.clone(), expires_ms: Some(expires_ms) })
                }
                Err(error) => report.failures.push(Failure::of(id.clone().unwrap_or_default(), &error)),
            }
        }
        Ok(None)
    })
    .await?;
    if !is_made {
        report.items.extend(found.into_iter().map(|(id, _)| TokenExpiryRow { id, expires_ms: None }));
    }
    context.show(&report)
}

/// Returns the secrets of the tokens, with the id if it was specified.
async fn find_tokens(
    tokens: &TokenArgs,
    context: &mut Context,
    report: &mut Report<TokenExpiryRow>,
) -> Result<Vec<(Option<String>, Bytes)>, CliError> {
    if tokens.hmac_stdin {
        let text = context.io.read_text()?;
        let hmac =
            STANDARD.decode(text.trim()).map_err(|_| CliError::usage("the secret is not valid base64"))?;
        return Ok(vec![(None, hmac.into())]);
    }
    let known = context.client().await?.list_tokens(None).await?;
    let mut found = Vec::new();
    for id in &tokens.ids {
        match known.iter().find(|token| token.id == *id) {
            Some(token) => found.push((Some(id.clone()), token.hmac.clone())),
            None => {
                let code = kr_client::ErrorCode::DELEGATION_TOKEN_NOT_FOUND;
                let error = kr_client::Error::broker(format!("find token \"{id}\""), code, None);
                report.failures.push(Failure::of(id.as_str(), &error));
            }
        }
    }
    Ok(found)
}

fn plan(found: &[(Option<String>, Bytes)], is_renewal: bool) -> Plan<'static> {
    let count = counted(found.len(), "token");
    let verb = if is_renewal { "renew" } else { "expire" };
    let effect = if is_renewal {
        "its lifetime is extended"
    } else {
        "open connections that use it stay open; new ones are rejected"
    };
    Plan {
        action: format!("{verb} {count}"),
        operations: &[Operation::TOKEN],
        risk: if is_renewal { Risk::Routine } else { Risk::Lossy },
        effects: vec![effect.to_owned()],
        targets: found.iter().filter_map(|(id, _)| id.clone()).collect(),
    }
}

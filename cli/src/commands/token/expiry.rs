//! `kr token renew` and `kr token expire`: a token is specified by its id, with which its secret is read from the
//! cluster, or by its secret on standard input. Secrets are not accepted as arguments.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use jiff::Timestamp;
use kr_client::admin::{DelegationToken, Listing};
use kr_client::{Error, ErrorCode};
use kr_maps::CollectMap;
use kr_ops::change::Token;
use kr_ops::finding::{Finding, Loss};
use kr_ops::topic::measure::broker_number;
use kr_text::duration::parse_duration;
use kr_text::local_time::show_time;

use super::{lifetime_ms, milliseconds};
use crate::commands::prelude::*;

declare!("token renew" | "token expire", selects: Cluster, needs: []);

/// Broker config with the longest period of a renewal.
const EXPIRY_TIME: &str = "delegation.token.expiry.time.ms";

/// Tolerated difference between the clocks of this machine and the controller, in milliseconds.
const CLOCK_SKEW_MS: i64 = 60_000;

/// Selection of tokens.
#[derive(Debug, Args)]
struct TokenArgs {
    /// Token ids
    #[arg(value_name = "ID", required_unless_present = "hmac_stdin")]
    #[arg(add = Names::TOKENS, add = Dash::PipedNames)]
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
    /// New lifetime from now [default and limit: delegation.token.expiry.time.ms of the brokers]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    period: Option<Duration>,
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
        ("EXPIRES", |row| row.expires_ms.map_or_else(|| Cell::text("would be changed"), Cell::time)),
    ];

    fn name(&self) -> String {
        self.id.clone().unwrap_or_default()
    }
}

published!(TokenExpiryRow, "token renew", "token expire");

/// Change of the expiry time, with the requested time from now in milliseconds.
#[derive(Clone, Copy, Debug)]
enum ExpiryChange {
    Renew(Option<i64>),
    Expire(Option<i64>),
}

/// Token to change.
struct SelectedToken {
    /// Id, if it was specified.
    id: Option<String>,
    hmac: Bytes,
    /// Expiry time and latest possible expiry time in milliseconds since 1970, if they were read.
    times_ms: Option<(i64, i64)>,
}

/// Runs `kr token renew`.
pub async fn renew(args: &RenewArgs, context: &mut Context) -> Result<Exit, CliError> {
    let period = lifetime_ms(args.period)?;
    run(&args.tokens, ExpiryChange::Renew(period), args.change, context).await
}

/// Runs `kr token expire`.
pub async fn expire(args: &ExpireArgs, context: &mut Context) -> Result<Exit, CliError> {
    let after = args.after.map(milliseconds);
    run(&args.tokens, ExpiryChange::Expire(after), args.change, context).await
}

/// Renews or expires the selected tokens, and prints their new expiry times. A dry run predicts these times.
async fn run(
    tokens: &TokenArgs,
    expiry: ExpiryChange,
    change: ChangeArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let mut report = change.empty_report();
    let found = find_tokens(tokens, change.dry_run, context, &mut report.failures).await?;
    if found.is_empty() {
        return context.show(&report);
    }

    let client = context.client().await?;
    let all = found.iter().map(|token| Token { id: token.id.clone(), hmac: token.hmac.to_vec() }).collect();
    let step = match expiry {
        ExpiryChange::Renew(period) => Change::RenewTokens(all, period),
        ExpiryChange::Expire(after) => Change::ExpireTokens(all, after),
    };
    let findings =
        found.iter().filter_map(|token| expiry.extension(token, Timestamp::now().as_millisecond())).collect();
    let reviewed = ChangeRun::review(context, Intent { findings, ..step.into() }, change).await?;

    let now_ms = Timestamp::now().as_millisecond();
    let mut notes = Vec::new();
    reviewed
        .send(context, &mut report, |report, sent| {
            for token in &found {
                let Some(&expires_ms) = sent.expiries_ms.get(&token.id) else { continue };
                notes.extend(expiry.early_expiry(token, now_ms, expires_ms).map(Finding::note));
                report.items.push(TokenExpiryRow { id: token.id.clone(), expires_ms: Some(expires_ms) });
            }
        })
        .await?;
    context.print_findings(&notes);

    if change.dry_run {
        predict(&client, &found, expiry, &mut report, context).await;
    }
    context.show(&report)
}

impl SelectedToken {
    fn name(&self) -> String {
        self.id.as_ref().map_or("the token".to_owned(), |id| format!("token \"{id}\""))
    }
}

impl ExpiryChange {
    /// Returns a consequence if `kr token expire` would make a token valid for longer.
    fn extension(self, token: &SelectedToken, now_ms: i64) -> Option<Finding> {
        let Self::Expire(Some(after)) = self else { return None };
        let (before_ms, max_ms) = token.times_ms?;
        let expires_ms = now_ms.saturating_add(after).min(max_ms);
        (expires_ms - CLOCK_SKEW_MS > before_ms).then(|| {
            let (before, after) = (show_time(before_ms), show_time(expires_ms));
            let text = format!("this extends the lifetime of {} from {before} to {after}", token.name());
            Finding::consequence(Loss::Protection, text)
        })
    }

    /// Returns a note if the new expiry time is earlier than requested, or if a renewal shortens the lifetime.
    fn early_expiry(self, token: &SelectedToken, now_ms: i64, expires_ms: i64) -> Option<String> {
        let (Self::Renew(period) | Self::Expire(period)) = self;
        let name = token.name();
        let at = show_time(expires_ms);
        if period.is_some_and(|period| expires_ms < now_ms.saturating_add(period) - CLOCK_SKEW_MS) {
            let limit = match (self, token.times_ms) {
                (Self::Renew(_), Some((_, max_ms))) if expires_ms < max_ms => {
                    format!("{EXPIRY_TIME} of the brokers")
                }
                (Self::Renew(_), None) => format!("its maximum lifetime or {EXPIRY_TIME} of the brokers"),
                _ => "its maximum lifetime".to_owned(),
            };
            return Some(format!(
                "{name} expires at {at}, earlier than requested: the period is limited by {limit}"
            ));
        }
        let is_shorter = matches!(self, Self::Renew(_)) && expires_ms < token.times_ms?.0 - CLOCK_SKEW_MS;
        is_shorter.then(|| format!("{name} expires at {at}, earlier than without this renewal"))
    }
}

/// Adds the expected results to the report of a dry run.
async fn predict(
    client: &Client,
    found: &[SelectedToken],
    expiry: ExpiryChange,
    report: &mut Report<TokenExpiryRow>,
    context: &mut Context,
) {
    let period = match expiry {
        ExpiryChange::Renew(Some(period)) => {
            Some(period.min(broker_number(client, EXPIRY_TIME).await.unwrap_or(i64::MAX)))
        }
        ExpiryChange::Renew(None) => broker_number(client, EXPIRY_TIME).await,
        ExpiryChange::Expire(period) => period,
    };
    let now_ms = Timestamp::now().as_millisecond();
    for token in found {
        let (expires_ms, max_ms) = token.times_ms.unwrap_or((i64::MAX, i64::MAX));
        // An expired token can only be removed.
        if expires_ms < now_ms - CLOCK_SKEW_MS && !matches!(expiry, ExpiryChange::Expire(None)) {
            let error =
                Error::broker("change the expiry of the token", ErrorCode::DELEGATION_TOKEN_EXPIRED, None);
            report.failures.push(Failure::of(token.id.clone().unwrap_or_default(), &error));
            continue;
        }
        let expected_ms = period.map(|period| now_ms.saturating_add(period).min(max_ms));
        if let Some(note) = expected_ms.and_then(|ms| expiry.early_expiry(token, now_ms, ms)) {
            context.note(note);
        }
        report.items.push(TokenExpiryRow { id: token.id.clone(), expires_ms: None });
    }
}

/// Returns the selected tokens, and adds unknown ids to `failures`.
async fn find_tokens(
    tokens: &TokenArgs,
    is_dry_run: bool,
    context: &mut Context,
    failures: &mut Vec<Failure>,
) -> Result<Vec<SelectedToken>, CliError> {
    if tokens.hmac_stdin {
        return Ok(vec![token_of_stdin(is_dry_run, context).await?]);
    }

    let known = context.client().await?.list_tokens(None).await?;
    let known: BTreeMap<&String, &DelegationToken> =
        known.iter().map(|token| (&token.id, token)).collect_map();
    let mut found = Vec::new();
    for id in &tokens.ids {
        match known.get(id) {
            Some(token) => found.push(SelectedToken {
                id: Some(id.clone()),
                hmac: token.hmac.clone(),
                times_ms: Some((token.expires_ms, token.max_ms)),
            }),
            None => failures.push(Failure::of(id.as_str(), &not_found(format!("find token \"{id}\"")))),
        }
    }

    if found.len() < tokens.ids.len() {
        check_for_hidden_tokens(context).await?;
    }
    Ok(found)
}

/// Returns the token whose secret is on standard input.
///
/// It is looked up only in a dry run, because a real run sends the secret unchecked.
async fn token_of_stdin(is_dry_run: bool, context: &mut Context) -> Result<SelectedToken, CliError> {
    let text = context.io.read_text()?;
    let hmac: Bytes =
        STANDARD.decode(text.trim()).map_err(|_| CliError::usage("the secret is not valid base64"))?.into();
    if !is_dry_run {
        return Ok(SelectedToken { id: None, hmac, times_ms: None });
    }

    let known = context.client().await?.list_tokens(None).await?;
    let Some(token) = known.iter().find(|token| token.hmac == hmac) else {
        check_for_hidden_tokens(context).await?;
        return Err(not_found("find the token with this secret".to_owned()).into());
    };
    Ok(SelectedToken { id: None, hmac, times_ms: Some((token.expires_ms, token.max_ms)) })
}

/// Lets the client record whether tokens may be hidden from this user, for a warning.
async fn check_for_hidden_tokens(context: &mut Context) -> Result<(), CliError> {
    context.client().await?.hidden(Listing::Tokens).await;
    Ok(())
}

fn not_found(action: String) -> Error {
    Error::broker(action, ErrorCode::DELEGATION_TOKEN_NOT_FOUND, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: i64 = 86_400_000;

    /// Returns the note for a token that expires in one day and in seven at the latest.
    fn note(expiry: ExpiryChange, expires_ms: i64) -> String {
        let token = SelectedToken {
            id: Some("t".to_owned()),
            hmac: Bytes::new(),
            times_ms: Some((DAY_MS, 7 * DAY_MS)),
        };
        expiry.early_expiry(&token, 0, expires_ms).unwrap_or_default()
    }

    #[test]
    fn capped_period_is_reported_with_its_limit() {
        let renew = |days: i64| ExpiryChange::Renew(Some(days * DAY_MS));
        assert!(
            note(renew(3), DAY_MS).ends_with("limited by delegation.token.expiry.time.ms of the brokers")
        );
        assert!(note(renew(9), 7 * DAY_MS).ends_with("limited by its maximum lifetime"));
        assert_eq!(note(renew(3), 3 * DAY_MS - 5), "");
        assert_eq!(note(ExpiryChange::Renew(None), DAY_MS), "");
    }

    #[test]
    fn renewal_that_shortens_the_lifetime_is_reported() {
        assert!(note(ExpiryChange::Renew(Some(1000)), 1000).ends_with("earlier than without this renewal"));
        assert!(note(ExpiryChange::Renew(None), 1000).ends_with("earlier than without this renewal"));
        assert_eq!(note(ExpiryChange::Expire(Some(1000)), 1000), "");
    }

    #[test]
    fn expiry_that_extends_the_lifetime_is_reported() {
        let extends = |after, max_ms| {
            let token = SelectedToken { id: None, hmac: Bytes::new(), times_ms: Some((DAY_MS, max_ms)) };
            ExpiryChange::Expire(Some(after)).extension(&token, 0).is_some()
        };
        assert!(extends(5 * DAY_MS, 7 * DAY_MS));
        assert!(!extends(5 * DAY_MS, DAY_MS));
        assert!(!extends(1000, 7 * DAY_MS));
    }
}

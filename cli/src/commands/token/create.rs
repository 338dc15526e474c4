//! `kr token create`: prints id and secret once. Brokers return the secret only to users who may access the token.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use kr_client::admin::Principal;
use kr_ops::topic::measure::broker_number;
use kr_text::duration::parse_duration;
use kr_text::local_time::show_time;

use super::{TokenRow, lifetime_ms, principal};
use crate::commands::prelude::*;

declare!("token create", selects: Cluster, needs: []);

/// Broker config with the longest lifetime of a token.
const MAX_LIFETIME: &str = "delegation.token.max.lifetime.ms";

/// Arguments of `kr token create`.
#[derive(Debug, Args)]
pub struct CreateArgs {
    /// Create the token for this principal instead of yourself (Kafka 3.3 and newer)
    #[arg(long, alias = "owner-principal", value_name = "PRINCIPAL", value_parser = principal)]
    #[arg(add = Names::PRINCIPALS)]
    owner: Option<Principal>,
    /// Principal that may renew the token; may be repeated
    #[arg(long = "renewer", alias = "renewer-principal", value_name = "PRINCIPAL", value_parser = principal)]
    #[arg(add = Names::PRINCIPALS)]
    renewers: Vec<Principal>,
    /// Maximum lifetime, including renewals [default and limit: delegation.token.max.lifetime.ms of the brokers]
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    max_lifetime: Option<Duration>,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TokenCreateRow {
    /// The token; null in a dry run.
    #[serde(flatten)]
    token: Option<TokenRow>,
    /// The secret, in base64 as Kafka's tools take it.
    hmac: Option<String>,
}

impl Item for TokenCreateRow {
    const KIND: &'static str = "kr.token.create/v1";

    fn write(items: &[Self], page: &mut Page) {
        for row in items {
            let Some(token) = &row.token else {
                page.line("a token would be created");
                continue;
            };
            page.fields([
                ("Token id", token.id.clone()),
                ("HMAC", row.hmac.clone().unwrap_or_default()),
                ("Owner", token.owner.clone()),
                ("Expires", show_time(token.expires_ms)),
                ("At the latest", show_time(token.max_ms)),
            ]);
        }
    }

    fn name(&self) -> String {
        self.token.as_ref().map(|token| token.id.clone()).unwrap_or_default()
    }
}

published!(TokenCreateRow, "token create");

/// Runs `kr token create`.
pub async fn run(args: &CreateArgs, context: &mut Context) -> Result<Exit, CliError> {
    let lifetime = lifetime_ms(args.max_lifetime)?;
    let client = context.client().await?;
    let step = Change::CreateToken {
        owner: args.owner.clone(),
        renewers: args.renewers.clone(),
        lifetime_ms: lifetime,
    };
    let reviewed = ChangeRun::review(context, step.into(), args.change).await?;
    let mut report = Report::default();
    let token = reviewed.send(context, &mut report, |_, _| ()).await?.token;

    let allowed = match &token {
        Some(token) => Some(token.max_ms.saturating_sub(token.issued_ms)),
        None => broker_number(&client, MAX_LIFETIME).await,
    };
    note_if_capped(lifetime, allowed, context);

    report.items.push(TokenCreateRow {
        token: token.as_ref().map(TokenRow::of),
        hmac: token.map(|token| STANDARD.encode(&token.hmac)),
    });
    context.show(&report)
}

/// Notes if the brokers allow less than the requested lifetime. Both are in milliseconds.
fn note_if_capped(requested: Option<i64>, allowed: Option<i64>, context: &mut Context) {
    if let Some((requested, allowed)) = requested.zip(allowed)
        && allowed < requested
    {
        context.note(format!("the lifetime is shorter than requested: {MAX_LIFETIME} is {allowed}"));
    }
}

//! `kr token list`: lists the tokens that the user owns, may renew or may describe. Secrets are never shown.

use kr_client::admin::{Listing, Principal};

use super::{TokenRow, principal};
use crate::commands::prelude::*;

declare!("token list", selects: Cluster, needs: []);

/// Arguments of `kr token list`.
#[derive(Debug, Args)]
pub struct ListArgs {
    /// Only show tokens of this owner; may be repeated
    #[arg(long = "owner", alias = "owner-principal", value_name = "PRINCIPAL", value_parser = principal)]
    #[arg(add = Names::PRINCIPALS)]
    owners: Vec<Principal>,
}

impl Item for TokenRow {
    const KIND: &'static str = "kr.token.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("ID", |token| Cell::text(&token.id)),
        ("OWNER", |token| Cell::text(&token.owner)),
        ("REQUESTER", |token| Cell::text_or_dash(token.requester.as_deref())),
        ("RENEWERS", |token| Cell::list(&token.renewers)),
        ("AT THE LATEST", |token| Cell::time(token.max_ms)),
        // A narrow terminal has room for one time, and always shows the last column.
        ("EXPIRES", |token| Cell::time(token.expires_ms)),
    ];
    const IF_EMPTY: &str = "no tokens";
}

published!(TokenRow, "token list");

/// Runs `kr token list`.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let owners = (!args.owners.is_empty()).then_some(args.owners.as_slice());
    let client = context.client().await?;
    let tokens = client.list_tokens(owners).await?;
    client.hidden(Listing::Tokens).await;
    let rows = tokens.iter().map(TokenRow::of).collect();
    context.show_list(Report::of(rows))
}

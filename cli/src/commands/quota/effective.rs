//! `kr quota effective`: shows the quotas that apply to a client, and which clients share them.

use kr_client::admin::{EffectiveQuota, QuotaSubject, effective};

use super::entity::{self, EntityPart, column, value_cell};
use crate::commands::prelude::*;

declare!("quota effective", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr quota effective --user audit --client-id app
  kr quota effective --user audit --client-id app --ip 10.0.0.7 -o json";

/// Arguments of `kr quota effective`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct EffectiveArgs {
    /// User of the client, without `User:`
    #[arg(long, value_name = "NAME", add = Names::USERS)]
    user: Option<String>,
    /// Client id
    #[arg(long = "client-id", alias = "client", value_name = "NAME", add = Names::CLIENT_IDS)]
    client_id: Option<String>,
    /// Client address
    #[arg(long, value_name = "ADDRESS")]
    ip: Option<String>,
}

#[derive(Debug, Serialize, JsonSchema)]
struct EffectiveQuotaRow {
    key: String,
    /// Limit per broker; null if the client has none.
    value: Option<f64>,
    /// Entity on which the effective quota is set; null if no quota applies.
    entity: Option<Vec<EntityPart>>,
    /// Clients that share the limit.
    shared_by: Option<&'static str>,
}

impl EffectiveQuotaRow {
    fn of(quota: &EffectiveQuota<'_>) -> Self {
        Self {
            key: quota.key.to_owned(),
            value: quota.found.map(|(_, value)| value),
            entity: quota.found.map(|(entity, _)| entity::parts(entity)),
            shared_by: quota.found.map(|_| quota.shared_by),
        }
    }
}

/// Formats an entity: `user alice, client-id app`.
fn describe(entity: &[EntityPart]) -> String {
    let part = |part: &EntityPart| format!("{} {}", part.r#type, column(entity, &part.r#type));
    entity.iter().map(part).collect::<Vec<_>>().join(", ")
}

impl Item for EffectiveQuotaRow {
    const KIND: &'static str = "kr.quota.effective/v1";
    const COLUMNS: Columns<Self> = &[
        ("QUOTA|KEY", |row| Cell::text(&row.key)),
        ("VALUE", |row| match row.value {
            Some(_) => value_cell(&row.key, row.value),
            None => Cell::text("no limit"),
        }),
        ("SET FOR", |row| Cell::text_or_dash(row.entity.as_deref().map(describe))),
        ("SHARED BY", |row| Cell::text_or_dash(row.shared_by)),
    ];
}

published!(EffectiveQuotaRow, "quota effective");

/// Runs `kr quota effective`.
pub async fn run(args: &EffectiveArgs, context: &mut Context) -> Result<Exit, CliError> {
    let subject = QuotaSubject {
        user: args.user.as_deref(),
        client_id: args.client_id.as_deref(),
        ip: args.ip.as_deref(),
    };
    if subject.user.is_none() && subject.client_id.is_none() && subject.ip.is_none() {
        return Err(CliError::usage("specify the client")
            .hint("use --user, --client-id or --ip; without SASL or TLS, the user is ANONYMOUS"));
    }
    let quotas = context.client().await?.list_quotas().await?;
    let has_default_user = quotas.keys().any(|entity| entity.0.get("user") == Some(&None));
    if subject.user.is_none() && subject.client_id.is_some() && has_default_user {
        context.warning("the default quotas for users take precedence, but are left out; add --user NAME");
    }
    let rows = effective(&quotas, subject).iter().map(EffectiveQuotaRow::of).collect();
    context.show(&Report::of(rows))
}

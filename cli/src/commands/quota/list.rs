//! `kr quota list`: shows the quotas, one per row.

use kr_client::admin::QuotaEntity;

use super::entity::{self, EntityArgs, EntityPart, column, value_cell};
use crate::commands::prelude::*;

declare!("quota list", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr quota list
  kr quota list --user audit
  kr quota list --client-default -o json";

/// Arguments of `kr quota list`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct ListArgs {
    #[command(flatten)]
    entity: EntityArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct Quota {
    /// User, client id or IP address that the quota applies to.
    entity: Vec<EntityPart>,
    /// `producer_byte_rate` and `consumer_byte_rate` (bytes per second per broker), `request_percentage`,
    /// `controller_mutation_rate`, `connection_creation_rate`.
    key: String,
    value: f64,
}

impl Item for Quota {
    const KIND: &'static str = "kr.quota.list/v1";
    const COLUMNS: Columns<Self> = &[
        ("USER", |row| Cell::text(column(&row.entity, "user"))),
        ("CLIENT ID", |row| Cell::text(column(&row.entity, "client-id"))),
        ("ADDRESS", |row| Cell::text(column(&row.entity, "ip"))),
        ("QUOTA|KEY", |row| Cell::text(&row.key)),
        ("VALUE", |row| value_cell(&row.key, Some(row.value))),
    ];
    const IF_EMPTY: &str = "no quotas";

    fn name(&self) -> String {
        let part =
            |part: &EntityPart| format!("{}={}", part.r#type, part.name.as_deref().unwrap_or("(default)"));
        let entity: Vec<String> = self.entity.iter().map(part).collect();
        format!("{}/{}", entity.join(","), self.key)
    }
}

published!(Quota, "quota list");

/// Runs `kr quota list`, which shows the quotas of all entities with the given parts.
pub async fn run(args: &ListArgs, context: &mut Context) -> Result<Exit, CliError> {
    let wanted = args.entity.parts();
    let finds = |entity: &QuotaEntity| wanted.iter().all(|(kind, name)| entity.0.get(kind) == Some(name));
    let quotas = context.client().await?.list_quotas().await?;
    let mut rows = Vec::new();
    for (entity, values) in quotas.iter().filter(|(entity, _)| finds(entity)) {
        let row = |(key, value): (&String, &f64)| Quota {
            entity: entity::parts(entity),
            key: key.clone(),
            value: *value,
        };
        rows.extend(values.iter().map(row));
    }
    context.show_list(Report::of(rows))
}

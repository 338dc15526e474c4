//! `kr quota set` and `kr quota unset`: change quotas, and show the old and new values.

use kr_client::admin::{CLIENT_KEYS, IP_KEY, QuotaEdits, QuotaEntity, QuotaValues};
use kr_maps::CollectMap;
use kr_ops::cluster::quotas::dev_cluster_enforces;
use kr_ops::edit::{self, QuotaEdit};
use kr_ops::finding::{Correction, Finding, Mistake};
use kr_ops::resource::quota;
use kr_ops::review::mistaken_entity;
use kr_ops::send::Target;
use kr_text::size::parse_bytes;
use kr_text::spelling::nearest;

use super::entity::{self, EntityArgs, EntityPart, column, value_cell};
use crate::change::resource_configs::pairs::refuse_conflicts;
use crate::commands::prelude::*;

declare!("quota set" | "quota unset", selects: Cluster, needs: []);

const EXAMPLES: &str = "\
Examples:
  kr quota set --user audit producer_byte_rate=10MiB/s consumer_byte_rate=20MiB/s
  kr quota set --user audit --client-default request_percentage=200
  kr quota set --ip 10.0.0.7 connection_creation_rate=5 --dry-run";

/// Arguments of `kr quota set`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct SetArgs {
    /// Quotas: producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate,
    /// connection_creation_rate. Byte rates accept units such as 10MiB
    #[arg(value_name = "KEY=VALUE", required = true, value_parser = key_value)]
    #[arg(add = Names::Pairs(&Names::Quotas), add = Dash::AsTyped)]
    values: Vec<(String, f64)>,
    #[command(flatten)]
    entity: EntityArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr quota unset`.
#[derive(Debug, Args)]
pub struct UnsetArgs {
    /// Quotas to remove
    #[arg(value_name = "KEY", required_unless_present = "all", add = Names::Quotas, add = Dash::AsTyped)]
    keys: Vec<String>,
    /// Remove all quotas
    #[arg(long, conflicts_with = "keys")]
    all: bool,
    #[command(flatten)]
    entity: EntityArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Parses `KEY=VALUE`. Unknown keys are validated by the cluster, because newer versions may support them.
fn key_value(text: &str) -> Result<(String, f64), String> {
    let (key, value) = text.split_once('=').ok_or_else(|| format!("`{text}` is not KEY=VALUE"))?;
    let is_bytes = key.ends_with("_byte_rate");
    let number = match value.trim().parse::<f64>() {
        Ok(number) => Some(number),
        #[expect(clippy::cast_precision_loss, reason = "a rate above 2^53 bytes a second limits nothing")]
        Err(_) if is_bytes => Some(parse_bytes(value)? as f64),
        Err(_) => None,
    };
    let number = number.filter(|number| number.is_finite() && *number > 0.0);
    let number = number.ok_or_else(|| format!("`{value}` is not a positive number"))?;
    Ok((key.trim().to_owned(), number))
}

#[derive(Debug, Serialize, JsonSchema)]
struct QuotaChangeRow {
    /// User, client id or IP address that the quota applies to.
    entity: Vec<EntityPart>,
    key: String,
    /// The value before; null when it was not set.
    before: Option<f64>,
    /// The value after; null when it is not set.
    after: Option<f64>,
}

impl Item for QuotaChangeRow {
    const KIND: &'static str = "kr.quota.set/v1";
    const IS_IN_REVIEW: bool = true;
    const COLUMNS: Columns<Self> = &[
        ("USER", |row| Cell::text(column(&row.entity, "user"))),
        ("CLIENT ID", |row| Cell::text(column(&row.entity, "client-id"))),
        ("ADDRESS", |row| Cell::text(column(&row.entity, "ip"))),
        ("QUOTA|KEY", |row| Cell::text(&row.key)),
        ("BEFORE", |row| value_cell(&row.key, row.before)),
        ("AFTER", |row| value_cell(&row.key, row.after)),
    ];
    const OPTIONAL_COLUMNS: &[&str] = &["USER", "CLIENT ID", "ADDRESS"];
    const IF_EMPTY: &str = "nothing to change";

    fn name(&self) -> String {
        self.key.clone()
    }
}

published!(QuotaChangeRow, "quota set", "quota unset");

/// Runs `kr quota set`.
pub async fn set(args: &SetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let entity = args.entity.entity()?;
    refuse_conflicts(&args.values)?;
    let edits: QuotaEdits = args.values.iter().map(|(key, value)| (key.clone(), Some(*value))).collect_map();
    let misplaced = edits.keys().find(|key| {
        let is_ip = entity.0.contains_key("ip");
        if is_ip { CLIENT_KEYS.contains(&key.as_str()) } else { *key == IP_KEY }
    });
    if let Some(key) = misplaced {
        let known = if entity.0.contains_key("ip") { IP_KEY.to_owned() } else { CLIENT_KEYS.join(", ") };
        return Err(
            CliError::usage(format!("{key} is not a quota for {entity}")).hint(format!("use {known}"))
        );
    }
    let client = context.client_to_change().await?;
    let known = client.list_quotas().await?.remove(&entity).unwrap_or_default();
    match dev_cluster_enforces(&client).await {
        Some(_) if edits.contains_key(IP_KEY) => {
            context.note(format!("`kr dev` stores {IP_KEY} but does not enforce it"));
        }
        Some(false) => context.note(
            "this cluster stores quotas but does not enforce them: start it with `kr dev up --enforce-quotas`",
        ),
        Some(true) | None => {}
    }
    apply(context, (entity, known), edits, Vec::new(), args.change).await
}

/// Runs `kr quota unset`.
pub async fn unset(args: &UnsetArgs, context: &mut Context) -> Result<Exit, CliError> {
    let entity = args.entity.entity()?;
    let known = context.client_to_change().await?.list_quotas().await?.remove(&entity).unwrap_or_default();
    let keys: Vec<String> = if args.all { known.keys().cloned().collect() } else { args.keys.clone() };
    let mut findings: Vec<Finding> = keys.iter().filter_map(|key| unknown_quota(key, &known)).collect();
    if known.is_empty() {
        findings.extend(mistaken_entity(&entity));
    }

    // Quotas that are not set need no removal.
    let edits = keys.into_iter().filter(|key| known.contains_key(key)).map(|key| (key, None)).collect_map();
    apply(context, (entity, known), edits, findings, args.change).await
}

/// Returns a finding if a key is no quota. It is a mistake if it resembles one.
fn unknown_quota(key: &str, known: &QuotaValues) -> Option<Finding> {
    let quotas: Vec<&str> = known.keys().map(String::as_str).chain(CLIENT_KEYS).chain([IP_KEY]).collect();
    if quotas.contains(&key) {
        return None;
    }

    let text = format!("{key} is not a known quota");
    Some(match nearest(key, quotas.into_iter()) {
        Some(near) => Finding::mistake(Mistake::UnknownQuota, text).corrected(Correction::new(key, near)),
        None => Finding::note(text).hint("see `kr quota list`"),
    })
}

/// Gives the wanted quotas to an entity that has the `known` ones.
async fn apply(
    context: &mut Context,
    (entity, known): (QuotaEntity, QuotaValues),
    wanted: QuotaEdits,
    findings: Vec<Finding>,
    change: ChangeArgs,
) -> Result<Exit, CliError> {
    let now = quota::from_entities(&[(entity.clone(), known)].into());
    let edits = edit::edits(&now, wanted.into_iter().map(|(name, value)| ((entity.clone(), name), value)));
    let row = |edit: &QuotaEdit| QuotaChangeRow {
        entity: entity::parts(&entity),
        key: edit.key().1.clone(),
        before: edit.before(),
        after: edit.after(),
    };

    let report = Report::of(edits.iter().map(row).collect());
    let reviewed =
        ChangeRun::review(context, Intent { findings, ..Change::SetQuotas(edits).into() }, change).await?;
    reviewed.send_rows(context, report, |_| Target::Quota(entity.clone())).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_byte_rates_accept_units() {
        assert_eq!(
            key_value("producer_byte_rate=1MiB/s"),
            Ok(("producer_byte_rate".to_owned(), 1_048_576.0))
        );
        assert_eq!(key_value("request_percentage=12.5"), Ok(("request_percentage".to_owned(), 12.5)));
        for text in ["request_percentage=1MiB", "producer_byte_rate=0", "producer_byte_rate=NaN", "x"] {
            assert!(key_value(text).is_err(), "{text}");
        }
    }
}

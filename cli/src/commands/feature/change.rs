//! `kr feature upgrade` and `downgrade`: change feature levels. With `--dry-run`, the cluster only validates the
//! change.

use std::collections::BTreeMap;

use kr_client::Route;
use kr_client::admin::UpgradeType;
use kr_kafka::features::{KRAFT_VERSION, default_levels, dependencies};
use kr_maps::CollectMap;
use kr_ops::change::FeatureLevel;
use kr_ops::review::features::keep_min_isr;

use super::{feature_level, format_level, release};
use crate::change::resource_configs::pairs::refuse_conflicts;
use crate::commands::prelude::*;
use kr_ops::finding::Overrides;

declare!("feature upgrade" | "feature downgrade", selects: Cluster, needs: []);

/// Which levels.
#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct LevelArgs {
    /// Use the levels of this release, such as 4.1
    #[arg(long, alias = "release-version", value_name = "RELEASE", value_parser = release, add = Names::Releases)]
    release: Option<i16>,
    /// Features with their new level; 0 disables a feature
    #[arg(value_name = "NAME=LEVEL", value_parser = feature_level)]
    #[arg(add = Names::Pairs(&Names::Features), add = Dash::AsTyped)]
    features: Vec<(String, i16)>,
}

/// Arguments of `kr feature upgrade`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kr feature upgrade --release 4.1 --dry-run
  kr feature upgrade metadata.version=4.1 group.version=1")]
pub struct UpgradeArgs {
    #[command(flatten)]
    levels: LevelArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

/// Arguments of `kr feature downgrade`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  kr feature downgrade transaction.version=1 --dry-run
  kr feature downgrade eligible.leader.replicas.version=0 --yes")]
pub struct DowngradeArgs {
    #[command(flatten)]
    levels: LevelArgs,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, PartialEq, Eq, Serialize, JsonSchema)]
struct FeatureChangeRow {
    name: String,
    /// Previous level; 0 means disabled.
    before: i16,
    /// The level after.
    after: i16,
}

impl Item for FeatureChangeRow {
    const KIND: &'static str = "kr.feature.change/v1";
    const COLUMNS: Columns<Self> = &[
        ("FEATURE|NAME", |row| Cell::text(&row.name)),
        ("BEFORE", |row| Cell::text(format_level(&row.name, row.before))),
        ("AFTER", |row| Cell::text(format_level(&row.name, row.after))),
        ("OUTCOME", |_| Cell::done("changed")),
    ];
    const IF_EMPTY: &str = "nothing to change";
}

published!(FeatureChangeRow, "feature upgrade", "feature downgrade");

/// Runs `kr feature upgrade`.
pub async fn upgrade(args: &UpgradeArgs, context: &mut Context) -> Result<Exit, CliError> {
    run(&args.levels, UpgradeType::Upgrade, args.change, context).await
}

/// Runs `kr feature downgrade`.
pub async fn downgrade(args: &DowngradeArgs, context: &mut Context) -> Result<Exit, CliError> {
    // Only the controller knows if a downgrade loses metadata, so that refusal has no id.
    let kind = if context.change.overrides == Overrides::All {
        UpgradeType::UnsafeDowngrade
    } else {
        UpgradeType::SafeDowngrade
    };
    run(&args.levels, kind, args.change, context).await
}

/// Upgrades or downgrades features to the given levels, or to those of a release. If the upgrade would lose the brokers'
/// `min.insync.replicas`, first sets it for the whole cluster.
async fn run(
    wanted: &LevelArgs,
    kind: UpgradeType,
    change: ChangeArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let client = context.client().await?;
    let current_levels = levels(&client).await?;
    let wanted = match wanted.release {
        Some(release) => of_release(release, &current_levels, kind),
        None => wanted.features.clone(),
    };
    refuse_conflicts(&wanted)?;
    let rows = rows(&wanted, &current_levels, kind)?;

    let level = |row: &FeatureChangeRow| FeatureLevel {
        name: row.name.clone(),
        before: row.before,
        after: row.after,
    };
    let level_changes: Vec<FeatureLevel> = rows.iter().map(level).collect();
    let min_isr_change = client.without_gaps(keep_min_isr(&client, &level_changes)).await;
    let feature_change = Change::SetFeatures(kind, level_changes);

    let mut changes = Vec::new();
    if let Some(min_isr_change) = min_isr_change {
        // An upgrade that the cluster rejects should leave no config behind.
        kr_ops::send::validate(&client, &feature_change.clone().into()).await?;
        context.status("min.insync.replicas is also set cluster-wide, because eligible leader replicas (ELR) ignore per-broker values");
        changes.push(min_isr_change);
    }
    changes.push(feature_change);

    let reviewed = ChangeRun::review(context, Intent { changes, ..Intent::default() }, change).await?;
    let mut report = Report::of(rows);
    reviewed
        .send(context, &mut report, |report, sent| report.items.retain(|_| sent.failures.is_empty()))
        .await?;
    context.show(&report)
}

/// Returns the current level of each feature.
async fn levels(client: &Client) -> Result<BTreeMap<String, i16>, CliError> {
    let versions = client.node_versions(Route::Any).await?;
    let level = |feature: kr_client::versions::Feature| (feature.name, feature.finalized.unwrap_or(0));
    Ok(versions.features.into_iter().map(level).collect_map())
}

/// Returns the levels of a release for the features of the cluster that must be raised or lowered.
fn of_release(release: i16, levels: &BTreeMap<String, i16>, kind: UpgradeType) -> Vec<(String, i16)> {
    let goes_right = |(name, level): &(&str, i16)| {
        let now = levels.get(*name);
        *name != KRAFT_VERSION
            && now.is_some_and(|now| if kind == UpgradeType::Upgrade { level > now } else { level < now })
    };
    default_levels(release)
        .into_iter()
        .filter(goes_right)
        .map(|(name, level)| (name.to_owned(), level))
        .collect()
}

/// Returns a row for each feature whose level changes. Fails for an unknown feature, a change in the wrong direction, or
/// an unmet dependency.
fn rows(
    wanted: &[(String, i16)],
    levels: &BTreeMap<String, i16>,
    kind: UpgradeType,
) -> Result<Vec<FeatureChangeRow>, CliError> {
    let mut rows = Vec::new();
    for (name, after) in wanted {
        let Some(before) = levels.get(name).copied() else {
            return Err(CliError::failed(format!("the cluster has no feature \"{name}\""))
                .hint("list the features with `kr feature list`"));
        };
        let is_wrong_way = if kind == UpgradeType::Upgrade { *after < before } else { *after > before };
        if is_wrong_way {
            let (comparison, other) =
                if kind == UpgradeType::Upgrade { ("lower", "downgrade") } else { ("higher", "upgrade") };
            return Err(CliError::usage(format!(
                "{name}={after} is {comparison} than the current level, {before}"
            ))
            .hint(format!("use `kr feature {other}`")));
        }

        let level_afterwards = |feature: &str| {
            let requested = wanted.iter().find(|(name, _)| name == feature);
            requested.map(|(_, level)| *level).or(levels.get(feature).copied())
        };
        for (dependency, min_level) in dependencies(name, *after) {
            if level_afterwards(dependency).is_some_and(|level| level < min_level) {
                return Err(CliError::failed(format!(
                    "{name}={after} requires {dependency}={}",
                    format_level(dependency, min_level)
                ))
                .hint(format!("also set {dependency}={min_level}")));
            }
        }

        if *after != before {
            rows.push(FeatureChangeRow { name: name.clone(), before, after: *after });
        }
    }
    Ok(rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn levels(levels: &[(&str, i16)]) -> BTreeMap<String, i16> {
        levels.iter().map(|(name, level)| ((*name).to_owned(), *level)).collect()
    }

    #[test]
    fn release_raises_only_lower_levels_and_never_kraft_version() {
        let known = levels(&[
            ("metadata.version", 21),
            ("group.version", 1),
            ("transaction.version", 0),
            ("kraft.version", 0),
        ]);
        let wanted = of_release(27, &known, UpgradeType::Upgrade);
        assert_eq!(wanted, [("metadata.version".to_owned(), 27), ("transaction.version".to_owned(), 2)]);
    }

    #[test]
    fn wrong_direction_and_missing_dependencies_are_reported() {
        let known = levels(&[("metadata.version", 22), ("eligible.leader.replicas.version", 0)]);
        let ask = |name: &str, level, kind| rows(&[(name.to_owned(), level)], &known, kind);
        let error = ask("metadata.version", 21, UpgradeType::Upgrade).unwrap_err();
        assert_eq!(error.message, "metadata.version=21 is lower than the current level, 22");
        let error = ask("eligible.leader.replicas.version", 1, UpgradeType::Upgrade).unwrap_err();
        assert!(error.message.ends_with("requires metadata.version=23 (4.0-IV1)"), "{}", error.message);
        assert_eq!(ask("metadata.version", 22, UpgradeType::Upgrade).unwrap(), []);
        assert!(ask("nothing.version", 1, UpgradeType::Upgrade).is_err());
    }
}

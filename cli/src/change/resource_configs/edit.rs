//! Changes configs: shows the old and new value of each, asks for confirmation, and prints the result.

use kr_client::admin::ConfigTarget;
use kr_ops::change::{Change, Intent};
use kr_ops::config::edit::{self, Edits};
use kr_ops::config::entity::name_of;
use kr_ops::config::key_change::{KeyChange, TargetName};
use kr_ops::report::{Failure, Report};
use kr_ops::send::Target;

use super::pairs::{advise_separate_pairs, has_further_pair};
use crate::args::ChangeArgs;
use crate::change::ChangeRun;
use crate::context::Context;
use crate::error::{CliError, Exit};
use crate::output::Item;

/// Output row of a command that changes configs.
pub trait ConfigChangeRow: Item {
    /// Creates the row of a changed config.
    fn of(change: &KeyChange) -> Self;

    /// Returns the name of a resource for messages and failures.
    fn name_of(target: &ConfigTarget) -> String {
        name_of(target)
    }
}

/// Changes configs and prints the result, including earlier failures.
pub async fn run<R: ConfigChangeRow>(
    edits: Edits,
    failures: Vec<Failure>,
    change: &ChangeArgs,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let Report { items, failures, applied } =
        change_configs(edits, failures, R::name_of, Intent::default(), change, context).await?;
    let items = items.iter().map(R::of).collect();
    context.show(&Report { items, failures, applied })
}

/// Changes configs as the only step of `intent`, and returns them with the earlier and the new failures.
pub(in crate::change) async fn change_configs(
    edits: Edits,
    failures: Vec<Failure>,
    name: TargetName,
    intent: Intent,
    change: &ChangeArgs,
    context: &mut Context,
) -> Result<Report<KeyChange>, CliError> {
    let client = context.client().await?;
    edit::require_support(&client).await?;
    let mut report = Report { failures, ..change.empty_report() };
    let findings = edit::add_expected_effects(&client, edits, name, &mut report).await?;
    // The value of `match` in client metrics is itself a list of pairs.
    let rows = report.items.iter().filter(|row| row.key != "match");
    let has_joined_pairs = rows.filter_map(|row| row.own_after.as_deref()).any(has_further_pair);

    let changing = report.items.iter().filter(|change| !change.is_idle()).cloned().collect();
    let reviewed = ChangeRun::review(
        context,
        Intent { changes: vec![Change::SetConfigs(changing, name)], findings, ..intent },
        *change,
    )
    .await?;
    let sent = reviewed
        .send(context, &mut report, |report, sent| {
            report.items.retain(|row| sent.is_made(&Target::Configs(row.target.clone())))
        })
        .await?;
    if !change.dry_run && sent.steps > 0 {
        edit::read_back(&client, &mut report, context).await;
    }

    if has_joined_pairs {
        advise_separate_pairs(&mut report.failures);
    }
    Ok(report)
}

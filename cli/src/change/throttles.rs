//! Ends the throttles that no move needs, as a change with a review, a confirmation and a journal entry.

use std::collections::BTreeSet;
use std::path::PathBuf;

use kr_client::Client;
use kr_client::admin::ConfigTarget;
use kr_client::safety::Operation;
use kr_ops::change::{Change, Intent};
use kr_ops::cluster::quotas::dev_cluster_enforces;
use kr_ops::config::edit::add_expected_effects;
use kr_ops::config::key_change::KeyChange;
use kr_ops::reassign::throttle::{Leftovers, Restoration, ThrottleStore};
use kr_ops::report::{Failure, Report};
use kr_ops::send::Target;
use kr_text::count::counted;

use crate::args::ChangeArgs;
use crate::context::Context;
use crate::context::cluster_identity::cluster_identity;
use crate::error::CliError;

/// Returns the file for the earlier throttles of a cluster, or `None` without a home directory.
pub(super) fn store_file(context: &Context, client: &Client) -> Option<PathBuf> {
    let cluster = cluster_identity(client, &context.environment)?;
    let is_plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let name: String = cluster.chars().filter(|c| is_plain(*c)).collect();
    Some(context.environment.state_dir()?.join("throttles").join(format!("{name}.json")))
}

/// Returns true if the context lets a command restore the throttles of earlier runs in passing.
pub(super) fn may_restore(context: &Context) -> bool {
    let safety = &context.config.safety;
    !safety.read_only && !safety.protects(&[Operation::BROKER_CONFIG, Operation::TOPIC_CONFIG])
}

/// Warns if a dev cluster will ignore the throttle of a move.
pub(super) async fn warn_if_ignored(context: &mut Context, intent: &Intent) -> Result<(), CliError> {
    let is_throttled = |change: &Change| matches!(change, Change::MoveReplicas(step) if step.how.throttle.is_some() && !step.moves.is_empty());
    if intent.changes.iter().any(is_throttled)
        && dev_cluster_enforces(&context.client().await?).await == Some(false)
    {
        context.warn("warning: this cluster stores throttles but does not enforce them: start it with `kr dev up --enforce-quotas`");
    }
    Ok(())
}

/// Restores the earlier values of the unneeded throttles, and removes these `leftovers`. Returns the changed configs.
pub async fn clear_stale(
    context: &mut Context,
    leftovers: Leftovers,
    change: &ChangeArgs,
) -> Result<Report<KeyChange>, CliError> {
    let client = context.client().await?;
    let store = ThrottleStore::open(store_file(context, &client).as_deref())?;
    let restoration = Box::pin(Restoration::read(&client, &store, &leftovers)).await?;
    restoration.explain(context);

    let edits = restoration.edits();
    let mut report = Report { failures: restoration.failures, ..Report::default() };
    add_expected_effects(&client, edits, ConfigTarget::to_string, &mut report, context).await?;
    let step = Change::SetConfigs(report.items.clone(), ConfigTarget::to_string);
    let reviewed = super::review(context, Intent { clears_stale_throttles: true, ..step.into() }).await?;
    super::send(context, &reviewed, change, &mut report, |report, sent| {
        report.items.retain(|item| sent.is_made(&Target::Configs(item.target.clone())))
    })
    .await?;
    Ok(report)
}

/// Restores the throttles of earlier runs, for a command that has found no move of these topics to start or cancel.
pub async fn restore_earlier(
    context: &mut Context,
    topics: &BTreeSet<&str>,
    change: &ChangeArgs,
) -> Result<Vec<Failure>, CliError> {
    let client = context.client().await?;
    if !ThrottleStore::open(store_file(context, &client).as_deref())?.has_changes_to_restore(topics) {
        return Ok(Vec::new());
    }
    if !may_restore(context) {
        context.warn("warning: an earlier run has left throttles; end them with `kr throttle clear --stale`");
        return Ok(Vec::new());
    }

    let report = clear_stale(context, Leftovers::None, change).await?;
    if !report.items.is_empty() && !change.dry_run {
        context.note(&format!(
            "restored {} that an earlier run had set",
            counted(report.items.len(), "throttle config")
        ));
    }
    Ok(report.failures)
}

/// Returns true if `kr throttle clear --stale` is known to have something to do. This only decides about a hint.
pub async fn has_leftovers(context: &Context, client: &Client) -> bool {
    let Ok(store) = ThrottleStore::open(store_file(context, client).as_deref()) else { return false };
    let restoration = client.without_gaps(Box::pin(Restoration::read(client, &store, &Leftovers::All))).await;
    restoration.is_ok_and(|restoration| !restoration.edits().is_empty())
}

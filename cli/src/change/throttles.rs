//! Ends the throttles that no move needs, as a change with a review, a confirmation and a journal entry.

use std::collections::BTreeSet;
use std::path::PathBuf;

use kr_client::Client;
use kr_client::admin::ConfigTarget;
use kr_client::safety::Operation;
use kr_health::StandingThrottles;
use kr_ops::change::{Change, Intent};
use kr_ops::cluster::quotas::dev_cluster_enforces;
use kr_ops::config::key_change::KeyChange;
use kr_ops::reassign::throttle::{Restoration, ThrottleStore, find_throttles};
use kr_ops::report::Report;
use kr_text::causes::with_causes;

use super::resource_configs::edit::change_configs;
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

/// Returns the throttles that this machine has saved as standing.
pub fn standing(context: &mut Context, client: &Client) -> StandingThrottles {
    open_or_warn(context, client).standing()
}

/// Returns the standing throttles, and those of a plan that is running on this machine.
pub fn intended(context: &mut Context, client: &Client) -> StandingThrottles {
    open_or_warn(context, client).intended()
}

/// Reads the saved throttles. A damaged file only causes a warning.
fn open_or_warn(context: &mut Context, client: &Client) -> ThrottleStore {
    let store = ThrottleStore::open(store_file(context, client).as_deref());
    store.inspect_err(|error| context.note(with_causes(error))).unwrap_or_default()
}

/// Returns true if the context lets a command restore the throttles of earlier runs in passing.
pub(super) fn may_restore(context: &Context, client: &Client) -> bool {
    let safety = &context.config.safety;
    let is_expected = safety.unexpected_cluster(client.view().cluster_id.as_deref()).is_none();
    is_expected && !safety.read_only && !safety.protects(&[Operation::BROKER_CONFIG, Operation::TOPIC_CONFIG])
}

/// Warns if a dev cluster will ignore the throttle of a move.
pub(super) async fn note_if_ignored(context: &mut Context, intent: &Intent) -> Result<(), CliError> {
    let is_throttled = |change: &Change| matches!(change, Change::MoveReplicas(step) if step.how.throttle.is_some() && !step.moves.is_empty());
    if intent.changes.iter().any(is_throttled)
        && dev_cluster_enforces(&context.client().await?).await == Some(false)
    {
        context.note("this cluster stores throttles but does not enforce them: start it with `kr dev up --enforce-quotas`");
    }
    Ok(())
}

/// Ends all stale throttles, or those of the resources `among` and those that `kr` has set. Returns the changed configs.
pub async fn clear_stale(
    context: &mut Context,
    among: Option<&BTreeSet<ConfigTarget>>,
    change: &ChangeArgs,
) -> Result<Report<KeyChange>, CliError> {
    let client = context.client().await?;
    let store = ThrottleStore::open(store_file(context, &client).as_deref())?;
    let restoration = Box::pin(Restoration::of_stale(&client, &store, among)).await?;
    restoration.explain(context);

    let intent = Intent { clears_stale_throttles: true, ..Intent::default() };
    change_configs(
        restoration.edits(),
        restoration.failures,
        ConfigTarget::to_string,
        intent,
        change,
        context,
    )
    .await
}

/// Returns true if a throttle is known to be stale. This only decides about a hint.
pub async fn has_stale(context: &mut Context, client: &Client) -> bool {
    let standing = standing(context, client);
    let found = client.without_gaps(Box::pin(find_throttles(client, None, &standing))).await;
    found.is_ok_and(|(found, _)| found.iter().any(|throttle| throttle.is_stale))
}

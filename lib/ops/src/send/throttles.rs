//! Keeps the throttles and their saved values in step with the changes that are sent.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::safety::Operation;
use kr_kafka::throttle_keys::KEYS;
use kr_text::causes::with_causes;

use super::moves::PlanExecution;
use super::{SendOptions, Sent, Target, requests};
use crate::change::{Change, ReplicaMoves};
use crate::error::OpsError;
use crate::observer::Observer;
use crate::reassign::execution::ExecutionEnvironment;
use crate::reassign::throttle::{self, ThrottleStore, Throttler};
use crate::review::Reviewed;

/// Sends one step. After moves and cancellations, also failed ones, it restores the throttles that are no longer needed.
pub(super) async fn send_step(
    client: &Client,
    change: &Change,
    reviewed: &Reviewed,
    options: &SendOptions,
    sent: &mut Sent,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    let environment = &options.moves;
    let restores = !reviewed.intent().keeps_throttles;
    if let Change::MoveReplicas(step) = change {
        let is_throttled = step.how.is_throttled() && !step.moves.is_empty();
        let mut store = match open_for_plan(client, step, environment).await {
            Ok(store) => store,
            Err(error) if is_throttled => return Err(error),
            Err(error) => {
                observer.note(with_causes(&error));
                ThrottleStore::default()
            }
        };
        let _run = if is_throttled { store.announce_run() } else { None };
        let execution = PlanExecution { client, step, identities: reviewed.identities() };
        let result =
            requests::move_replicas(execution, Throttler::new(client, step, &mut store), sent, observer)
                .await;

        if restores {
            // The user has agreed to the end of a throttle together with its start.
            let is_allowed = is_throttled || environment.may_restore_throttles;
            restore(client, &mut store, &change.topics(), is_allowed, observer).await;
        }
        result
    } else if let Change::CancelMoves(..) = change
        && restores
    {
        requests::send(client, change, options, sent, observer).await?;
        finish_earlier_runs(client, &ReplicaMoves::default(), &change.topics(), environment, observer).await;
        Ok(())
    } else if let Change::SetConfigs(changes, _) = change
        && changes.iter().any(|change| KEYS.contains(&change.key.as_str()))
    {
        // A damaged file must not keep the user from setting a throttle by hand.
        let mut store = ThrottleStore::open(environment.throttle_file.as_deref()).unwrap_or_default();
        let _lock = store.lock().await?;
        if reviewed.intent().clears_stale_throttles {
            throttle::check_still_unneeded(client, changes).await?;
        }

        requests::send(client, change, options, sent, observer).await?;
        let made = changes.iter().filter(|change| sent.is_made(&Target::Configs(change.target.clone())));
        let is_undo = reviewed.intent().undoes.is_some();
        if let Err(error) = throttle::forget_restored(&mut store, made, is_undo) {
            observer.note(with_causes(&error));
        }
        Ok(())
    } else {
        requests::send(client, change, options, sent, observer).await
    }
}

/// Ends the throttles that earlier runs have left, for a command that moves nothing. `plan` has no remaining move.
pub async fn finish_earlier_runs(
    client: &Client,
    plan: &ReplicaMoves,
    topics: &BTreeSet<&str>,
    environment: &ExecutionEnvironment,
    observer: &mut dyn Observer,
) {
    match open_for_plan(client, plan, environment).await {
        Ok(mut store) => {
            restore(client, &mut store, topics, environment.may_restore_throttles, observer).await
        }
        Err(error) => observer.note(with_causes(&error)),
    }
}

/// Reads the saved throttles, and adds those that a run of this plan has set elsewhere.
async fn open_for_plan(
    client: &Client,
    plan: &ReplicaMoves,
    environment: &ExecutionEnvironment,
) -> Result<ThrottleStore, OpsError> {
    let mut store = ThrottleStore::open(environment.throttle_file.as_deref())?;
    Box::pin(throttle::adopt(client, plan, &mut store)).await?;
    Ok(store)
}

/// Restores the throttles that no move needs, or only names them unless that `is_allowed`.
async fn restore(
    client: &Client,
    store: &mut ThrottleStore,
    topics: &BTreeSet<&str>,
    is_allowed: bool,
    observer: &mut dyn Observer,
) {
    match store.reload() {
        Err(error) => observer.note(with_causes(&error)),
        Ok(()) if !store.has_changes_to_restore(topics) => {}
        Ok(()) if is_allowed => {
            for operation in [Operation::BROKER_CONFIG, Operation::TOPIC_CONFIG] {
                client.options().guard.consent(operation);
            }
            Box::pin(throttle::restore(client, store, observer)).await;
        }
        Ok(()) => observer.note(
            "an earlier reassignment left throttles in place; remove them with `kr throttle clear --stale`"
                .to_owned(),
        ),
    }
}

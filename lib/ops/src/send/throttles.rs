//! Keeps the throttles and their saved values in step with the changes that are sent.

use kr_client::Client;
use kr_client::safety::Operation;
use kr_kafka::throttle_keys::KEYS;
use kr_text::causes::with_causes;

use super::moves::PlanExecution;
use super::{SendOptions, Sent, Target, requests};
use crate::change::Change;
use crate::error::{Kind, OpsError};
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
    match change {
        Change::MoveReplicas(step) => {
            let is_throttled = step.how.is_throttled() && !step.moves.is_empty();
            let mut store =
                ThrottleStore::open(environment.throttle_file.as_deref().filter(|_| is_throttled))?;
            let execution = PlanExecution { client, step, identities: reviewed.identities(), environment };
            let result =
                requests::move_replicas(execution, Throttler::new(client, step, &mut store), sent, observer)
                    .await;

            let is_interrupted = result.as_ref().is_err_and(|error| error.kind == Kind::Interrupted);
            if !restores || is_interrupted {
                return result;
            }
            if is_throttled {
                restore(client, &mut store, observer).await;
            } else {
                restore_for_earlier_runs(client, change, environment, observer).await;
            }
            result
        }
        Change::CancelMoves(_) if restores => {
            requests::send(client, change, options, sent, observer).await?;
            restore_for_earlier_runs(client, change, environment, observer).await;
            Ok(())
        }
        Change::SetConfigs(changes, _)
            if changes.iter().any(|change| KEYS.contains(&change.key.as_str())) =>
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
                observer.warn(with_causes(&error));
            }
            Ok(())
        }
        _ => requests::send(client, change, options, sent, observer).await,
    }
}

/// Restores the throttles that other runs have left, after a step that has set none itself.
async fn restore_for_earlier_runs(
    client: &Client,
    change: &Change,
    environment: &ExecutionEnvironment,
    observer: &mut dyn Observer,
) {
    match ThrottleStore::open(environment.throttle_file.as_deref()) {
        Ok(store) if !store.has_changes_to_restore(&change.topics()) => {}
        Ok(mut store) if environment.may_restore_throttles => restore(client, &mut store, observer).await,
        Ok(_) => observer
            .warn("an earlier run has left throttles; end them with `kr throttle clear --stale`".to_owned()),
        Err(error) => observer.warn(with_causes(&error)),
    }
}

async fn restore(client: &Client, store: &mut ThrottleStore, observer: &mut dyn Observer) {
    // The user has agreed to the end of these throttles together with their start.
    for operation in [Operation::BROKER_CONFIG, Operation::TOPIC_CONFIG] {
        client.options().guard.consent(operation);
    }
    Box::pin(throttle::restore(client, store, observer)).await;
}

//! Sends reviewed changes, and reports their undo. Single commands, `kr apply`, `kr undo`, `kr dev up --file` and the TUI all
//! end here, so what was reviewed is what is sent. Only commands that write records have their own senders.
//!
//! The journal gets the undo of each step before its first request. After a step with a failure, the later ones are not sent:
//! an ACL is never removed unless the one that replaces it was added.
//!
//! After a wait or an earlier step, it stops at a target that is no longer the reviewed one ([`crate::identity`]).
//!
//! A lost response and a conflict with another run are settled by reading again, and the sender returns when the brokers show the changes.

mod checks;
mod conflicts;
mod connectors;
mod dry_run;
mod effect;
mod lost_responses;
mod moves;
mod offline;
mod offsets;
mod planned_leaders;
mod requests;
mod rows;
mod schemas;
mod sent;
mod throttles;
pub(crate) mod undo;

use kr_client::{Client, Route};

use self::checks::BeforeWait;
pub use self::dry_run::validate;
use self::effect::PendingChanges;
use self::lost_responses::BeforeStep;
pub(crate) use self::offline::check_offline;
use self::schemas::RegistrySender;
pub use self::sent::Sent;
pub use self::throttles::finish_earlier_runs;
use crate::change::Change;
use crate::error::OpsError;
use crate::identity::Servers;
use crate::observer::{Observer, UndoEvent};
use crate::passwords::Passwords;
use crate::reassign::execution::ExecutionEnvironment;
use crate::review::Reviewed;
use crate::review::state::OldTopics;
pub use crate::target::Target;

/// Everything that steps need from the process that sends them.
#[derive(Default)]
pub struct SendOptions {
    /// Files and safety rules for reassignments.
    pub moves: ExecutionEnvironment,
    /// Passwords that were resolved after the confirmation.
    pub passwords: Passwords,
}

/// Makes changes that the user has confirmed, up to the first step with a failure, and returns the results. Fails if the review
/// refuses them, or if a request gets no answer.
pub async fn send(
    servers: &Servers,
    reviewed: &Reviewed,
    options: &SendOptions,
    observer: &mut dyn Observer,
) -> Result<Sent, OpsError> {
    reviewed.check()?;
    servers.consent(&reviewed.review().operations);

    let mut sent = Sent::default();
    let changes = &reviewed.intent().changes;
    if changes.is_empty() || !changes.iter().all(Change::is_of_service) {
        Box::pin(send_to_cluster(servers, reviewed, options, &mut sent, observer)).await?;
        return Ok(sent);
    }

    for change in changes {
        Box::pin(send_to_service(servers, change, &mut sent, observer)).await?;
        if !sent.failures.is_empty() {
            break;
        }
    }
    Ok(sent)
}

fn required<T>(server: &Option<T>) -> Result<&T, OpsError> {
    server.as_ref().ok_or_else(|| OpsError::internal("a step of the change has no server"))
}

async fn send_to_service(
    servers: &Servers,
    change: &Change,
    sent: &mut Sent,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    sent.has_effect = true;
    sent.steps += 1;
    if let Change::Connectors(steps) = change {
        return connectors::send(required(&servers.connect)?, steps, sent, observer).await;
    }

    let mut sender = RegistrySender { registry: required(&servers.registry)?, sent, observer };
    if let Change::RegisterSchemas(registration) = change {
        sender.register(registration.clone()).await
    } else if let Change::AddVersions(versions) = change {
        sender.add_versions(versions.iter().map(|(new, _)| new)).await
    } else if let Change::RestoreSchemas(versions) = change {
        sender.restore(versions).await
    } else if let Change::DeleteSchemas(deletions) = change {
        sender.delete(deletions).await
    } else if let Change::SetCompatibility(levels) = change {
        sender.set_levels(levels).await
    } else {
        Err(OpsError::internal("the step has a sender of its own"))
    }
}

/// Sends steps for the brokers, and those for their registry among them.
async fn send_to_cluster(
    servers: &Servers,
    reviewed: &Reviewed,
    options: &SendOptions,
    sent: &mut Sent,
    observer: &mut dyn Observer,
) -> Result<(), OpsError> {
    let client = required(&servers.client)?;
    let intent = reviewed.intent();
    let mut pending = PendingChanges::default();
    let mut has_moved = false;
    effect::connect_before(client, &intent.changes).await;
    let mut before_wait = None;
    for (index, change) in intent.changes.iter().enumerate() {
        if change.is_of_service() {
            Box::pin(send_to_service(servers, change, sent, observer)).await?;
            if sent.failures.is_empty() {
                continue;
            }
            break;
        }

        has_moved |= matches!(change, Change::MoveReplicas(_));
        if has_moved && intent.is_from_files() {
            wait_for_current_metadata(client).await;
        }
        Box::pin(checks::before_step(client, reviewed, index, before_wait.take(), observer)).await?;
        let change = &*requests::with_new_partitions(client, change, observer).await?;

        let remaining = &intent.changes[index + 1..];
        if !remaining.is_empty() && matches!(change, Change::MoveReplicas(step) if !step.how.only_starts) {
            before_wait = Some(BeforeWait::read(client, reviewed, remaining).await);
        }
        let requests = async |sent: &mut Sent, observer: &mut dyn Observer| {
            Box::pin(throttles::send_step(client, change, reviewed, options, sent, observer)).await
        };
        with_undo(client, change, reviewed.old_topics(), sent, observer, requests).await?;
        if !sent.failures.is_empty() {
            Box::pin(conflicts::settle(client, change, intent.wants_state, sent)).await;
        }

        sent.has_effect |= effect::has_effect(change, sent);
        pending.add(change, sent);
        sent.steps += 1;
        if !sent.failures.is_empty() {
            break;
        }
    }

    if !pending.is_empty() {
        Box::pin(pending.wait(client, observer)).await;
    }
    Ok(())
}

/// Sends the requests of a step. It reports the undo before them, and again without the objects that were rejected.
async fn with_undo(
    client: &Client,
    change: &Change,
    old_topics: &OldTopics,
    sent: &mut Sent,
    observer: &mut dyn Observer,
    requests: impl AsyncFnOnce(&mut Sent, &mut dyn Observer) -> Result<(), OpsError>,
) -> Result<(), OpsError> {
    // A reassignment mostly polls, and keeps track of its own requests and waves.
    if matches!(change, Change::MoveReplicas(_)) {
        return requests(sent, observer).await;
    }

    observer.record(UndoEvent::Planned(undo::of(change, old_topics, &Sent::default())));
    let before = BeforeStep::new(client);
    let mut result = requests(sent, observer).await;
    if before.has_lost_response(client) {
        result = Box::pin(lost_responses::settle(client, change, result, sent)).await;
    }
    result?;
    observer.record(UndoEvent::Completed(undo::of(change, old_topics, sent)));
    Ok(())
}

/// Sends a step of a reviewed copy of records: new topics, partitions, configs or committed offsets. The copy has found the
/// names of its new topics free.
pub async fn send_for_copy(
    client: &Client,
    change: &Change,
    observer: &mut dyn Observer,
) -> Result<Sent, OpsError> {
    let mut old_topics = OldTopics::default();
    if let Change::CreateTopics(topics) = change {
        old_topics.free_names.extend(topics.iter().map(|topic| topic.name.clone()));
    }

    let mut sent = Sent::default();
    let requests = async |sent: &mut Sent, observer: &mut dyn Observer| {
        Box::pin(requests::send(client, change, &SendOptions::default(), sent, observer)).await
    };
    with_undo(client, change, &old_topics, &mut sent, observer, requests).await?;
    if matches!(change, Change::AddPartitions(_) | Change::SetConfigs(..)) {
        wait_for_current_metadata(client).await;
    }
    Ok(sent)
}

async fn wait_for_current_metadata(client: &Client) {
    let brokers: Vec<Route<'_>> = client.view().brokers().map(|broker| Route::Broker(broker.id)).collect();
    client.catch_up(&brokers).await;
}

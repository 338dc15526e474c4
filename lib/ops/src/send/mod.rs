//! Sends reviewed changes, and derives their undo. Single commands, `kr apply`, `kr undo`, `kr dev up --file` and the screen
//! all end here, so what was reviewed is what is sent.
//!
//! After a step with a failure, the later ones are not sent: an ACL is never removed unless the one that replaces it was
//! added. Copies of records and changes of a schema registry have their own senders.
//!
//! After a wait or an earlier step, it stops at a target that is no longer the reviewed one ([`crate::identity`]).
//!
//! A lost response and a conflict with another run are settled by reading again, and the sender returns when the brokers show the changes.

mod checks;
mod conflicts;
mod dry_run;
mod effect;
mod lost_responses;
mod moves;
pub(crate) mod offsets;
mod planned_leaders;
mod requests;
mod sent;
mod throttles;
pub(crate) mod undo;

use kr_client::undo::{TopicBefore, UndoData};
use kr_client::{Client, Route};

use self::checks::BeforeWait;
pub use self::dry_run::validate;
use self::effect::PendingChanges;
use self::lost_responses::BeforeStep;
pub use self::sent::Sent;
pub use self::throttles::finish_earlier_runs;
use crate::change::{Change, Source};
use crate::error::OpsError;
use crate::observer::{Event, Observer};
use crate::passwords::Passwords;
use crate::reassign::execution::ExecutionEnvironment;
use crate::review::Reviewed;
pub use crate::target::Target;

/// Everything that steps need from the process that sends them.
pub struct SendOptions {
    /// Files and safety rules for reassignments.
    pub moves: ExecutionEnvironment,
    /// Passwords that were resolved after the confirmation.
    pub passwords: Passwords,
}

/// Makes changes that the user has confirmed, up to the first step with a failure, and returns the results with their undo
/// data. Fails if the review refuses them, or if a request gets no answer.
pub async fn send(
    client: &Client,
    reviewed: &Reviewed,
    options: &SendOptions,
    observer: &mut dyn Observer,
) -> Result<Sent, OpsError> {
    reviewed.check()?;
    reviewed.review().operations.iter().for_each(|operation| client.options().guard.consent(*operation));

    let intent = reviewed.intent();
    let is_plan = intent.source == Source::Computed && intent.undoes.is_none();
    let observer = &mut Journaled { observer, is_plan };

    let mut sent = Sent::default();
    let mut undo = UndoOfSteps { parts: Some(Vec::new()), is_plan };
    let mut pending = PendingChanges::default();
    let mut has_moved = false;
    effect::connect_before(client, &intent.changes).await;
    let mut before_wait = None;
    for (index, change) in intent.changes.iter().enumerate() {
        has_moved |= matches!(change, Change::MoveReplicas(_));
        if is_plan && has_moved {
            wait_for_current_metadata(client).await;
        }
        if let Err(error) =
            Box::pin(checks::before_step(client, reviewed, index, before_wait.take(), observer)).await
        {
            if sent.has_effect {
                undo.record(observer);
            }
            return Err(error);
        }
        let change = &*requests::with_new_partitions(client, change, observer).await?;

        // The definitions of topics must be read before their deletion.
        let deleted = undo::deleted_topics(client, change).await;
        // The journal gets each step of a computed plan before its requests, so that even a killed process can be undone.
        if is_plan && let Some(parts) = undo.with_step(change, &sent, &deleted) {
            observer.notify(Event::Intent(UndoData::Parts { parts }));
        }

        let remaining = &intent.changes[index + 1..];
        if !remaining.is_empty() && matches!(change, Change::MoveReplicas(step) if !step.how.only_starts) {
            before_wait = Some(BeforeWait::read(client, reviewed, remaining).await);
        }
        let before = BeforeStep::new(client);
        let mut result =
            Box::pin(throttles::send_step(client, change, reviewed, options, &mut sent, observer)).await;
        // A reassignment mostly polls, and keeps track of its own requests.
        if before.has_lost_response(client) && !matches!(change, Change::MoveReplicas(_)) {
            result = Box::pin(lost_responses::settle(client, change, result, &mut sent)).await;
        }
        result?;
        // The undo is derived again, now without the objects that have failed.
        undo.parts = undo.with_step(change, &sent, &deleted);
        if !sent.failures.is_empty() {
            if is_plan {
                undo.record(observer);
            }
            Box::pin(conflicts::settle(client, change, intent.wants_state, &mut sent)).await;
        }

        sent.has_effect |= effect::has_effect(change, &sent);
        pending.add(change, &sent);
        sent.steps += 1;
        if !sent.failures.is_empty() {
            break;
        }
    }

    if !pending.is_empty() {
        undo.record(observer);
        Box::pin(pending.wait(client, observer)).await;
    }
    if sent.has_effect {
        sent.undo = undo.to_data();
    }
    Ok(sent)
}

/// Undo of the steps that were sent so far.
struct UndoOfSteps {
    /// `None` after a step for which the journal has no undo.
    parts: Option<Vec<UndoData>>,
    is_plan: bool,
}

impl UndoOfSteps {
    /// Returns the parts so far, followed by those of one more step. A plan also restores the objects whose outcome is
    /// unknown.
    fn with_step(&self, change: &Change, sent: &Sent, deleted: &[TopicBefore]) -> Option<Vec<UndoData>> {
        let is_changed =
            |target: &Target| if self.is_plan { sent.may_be_made(target) } else { sent.is_made(target) };
        let mut parts = self.parts.clone()?;
        parts.extend(undo::of(change, sent, deleted, &is_changed)?);
        Some(parts)
    }

    /// Gives the journal the undo before a wait, which may be interrupted.
    fn record(&self, observer: &mut dyn Observer) {
        if let Some(data) = self.to_data() {
            observer.notify(Event::Intent(data));
        }
    }

    /// Returns the form for the journal. A single part stands alone, unless it belongs to a plan.
    fn to_data(&self) -> Option<UndoData> {
        let mut parts = self.parts.clone()?;
        if self.is_plan || parts.len() > 1 { Some(UndoData::Parts { parts }) } else { parts.pop() }
    }
}

/// Adds partitions or sets configs for a sender of its own, which has had the step reviewed. Returns the answers and the
/// parts of the undo, once all brokers know the change.
pub async fn alter_topics(client: &Client, change: &Change) -> Result<(Sent, Vec<UndoData>), OpsError> {
    let mut sent = Sent::default();
    let before = BeforeStep::new(client);
    let mut result =
        requests::send_or_validate(client, change, false, &mut sent).await.map_err(OpsError::from);
    if before.has_lost_response(client) {
        result = Box::pin(lost_responses::settle(client, change, result, &mut sent)).await;
    }
    result?;
    wait_for_current_metadata(client).await;

    let undo = undo::of(change, &sent, &[], &|target| sent.may_be_made(target));
    Ok((sent, undo.unwrap_or_default()))
}

/// Passes on all events but the undo data of a wave of moves, if the journal has it already as a part of a plan.
struct Journaled<'a> {
    observer: &'a mut dyn Observer,
    is_plan: bool,
}

impl Observer for Journaled<'_> {
    fn notify(&mut self, event: Event) {
        if !self.is_plan
            || !matches!(event, Event::Planned(_) | Event::PartStarted(_) | Event::PartCompleted(_))
        {
            self.observer.notify(event);
        }
    }
}

async fn wait_for_current_metadata(client: &Client) {
    let brokers: Vec<Route<'_>> = client.view().brokers().map(|broker| Route::Broker(broker.id)).collect();
    client.catch_up(&brokers).await;
}

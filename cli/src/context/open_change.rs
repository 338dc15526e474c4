//! Journal entry of the change in progress.
//!
//! The context holds the entry, so that an interrupted command still records how to undo the completed parts.

use jiff::Timestamp;
use kr_client::journal::{ChangeEnd, ChangeStart, Journal, Outcome, RunningChange};
use kr_client::undo::UndoData;
use kr_ops::change::Change;
use kr_ops::review::{Reviewed, Risk};
use kr_text::causes::with_causes;

use super::Context;
use crate::error::CliError;
use crate::process::signals;

/// Open entry in the journal.
pub struct JournalEntry {
    journal: Journal,
    id: String,
    risk: Risk,
    /// Undo data of the completed parts.
    pub so_far: Option<UndoData>,
    /// Undo data of the part whose request has no answer yet.
    pub(super) in_flight: Option<UndoData>,
    /// Tells `kr undo` and `kr reassign cancel` of moves that Kafka does not know yet.
    _running: Option<RunningChange>,
}

impl JournalEntry {
    /// Takes the undo data of all parts that may have been made.
    pub fn take_possible_undo(&mut self) -> Option<UndoData> {
        self.so_far.take().into_iter().chain(self.in_flight.take()).reduce(UndoData::and)
    }

    /// Writes the end of a change. If it was risky or did not finish, a hint after the result says how to undo it.
    pub fn close(self, context: &mut Context, mut ended: ChangeEnd, undone: Option<&str>) {
        let Self { journal, id, risk, .. } = self;
        ended.undo = ended.undo.filter(|undo| !undo.is_empty() && ended.outcome != Outcome::Failed);
        let restores = ended.undo.as_ref().map(UndoData::restores);
        let is_finished = matches!(ended.outcome, Outcome::Done | Outcome::Unchanged);
        let needs_hint = risk.deserves_undo_hint() || !is_finished;

        let noted = journal.end(&id, ended).and_then(|()| match undone {
            Some(undone) => journal.undone(undone, &id),
            None => Ok(()),
        });
        match (noted, restores) {
            (Err(error), _) => cannot_write(context, &journal, &error),
            (Ok(()), Some(restores)) if needs_hint && context.io.can_ask() => {
                context.undo_hints.push(format!("{restores} with `kr undo {id}`"));
            }
            (Ok(()), _) => {}
        }
    }
}

/// Writes the start of a change to the journal. If that fails, there is only a warning, because in an emergency the
/// change is more important than the journal.
pub fn open_journal_entry(
    context: &mut Context,
    reviewed: &Reviewed,
    cluster_id: Option<String>,
) -> Option<JournalEntry> {
    signals::expect_cleanup();
    let journal = context.journal()?;
    let review = reviewed.review();
    let place = context.config.place(&review.operations);
    let begun = ChangeStart {
        at: Timestamp::now().to_string(),
        user: context.environment.var("USER").or(context.environment.var("USERNAME")).map(str::to_owned),
        context: place.context,
        bootstrap: context.config.addresses().to_vec(),
        servers: place.servers.iter().map(ToString::to_string).collect(),
        cluster_id,
        action: review.action.clone(),
        operations: review.operations.iter().map(|operation| operation.name().to_owned()).collect(),
        targets: review.targets.clone(),
        topic_ids: reviewed.identities().journaled_topic_ids(),
    };
    match journal.begin(begun) {
        Ok(id) => {
            let is_delayed =
                |change: &Change| matches!(change, Change::MoveReplicas(step) if step.starts_later());
            let running = reviewed.intent().changes.iter().any(is_delayed).then(|| journal.announce(&id));
            let risk = review.risk;
            Some(JournalEntry {
                journal,
                id,
                risk,
                so_far: None,
                in_flight: None,
                _running: running.flatten(),
            })
        }
        Err(error) => {
            cannot_write(context, &journal, &error);
            None
        }
    }
}

/// Records the undo data of a completed part. It is kept if a later part fails or is interrupted.
pub fn record_completed_part(context: &mut Context, undo: UndoData) {
    let Some(entry) = &mut context.open_change else { return };
    entry.in_flight = Some(undo).filter(|undo| !undo.is_empty());
    entry.so_far = entry.take_possible_undo();
}

/// Writes to the journal how to undo everything that is about to be sent. This remains if the process is killed, so the
/// undo must accept parts that were never made.
pub fn record_plan(context: &mut Context, undo: UndoData) {
    let Some(entry) = context.open_change.take() else { return };
    let at = Timestamp::now().to_string();
    let provisional = ChangeEnd { at, outcome: Outcome::Unknown, failures: Vec::new(), undo: Some(undo) };
    if let Err(error) = entry.journal.end(&entry.id, provisional) {
        cannot_write(context, &entry.journal, &error);
    }
    context.open_change = Some(entry);
}

/// Like [`record_plan`], and also keeps the data for an interruption or a failure.
pub fn record_intent(context: &mut Context, undo: UndoData) {
    record_plan(context, undo.clone());
    if let Some(entry) = &mut context.open_change {
        entry.so_far = Some(undo);
    }
}

/// Records in the journal that a change was interrupted, with the undo data of its completed parts.
pub fn record_interruption(context: &mut Context, why: &CliError) {
    let Some(mut entry) = context.open_change.take() else { return };
    let at = Timestamp::now().to_string();
    let failures = vec![with_causes(why)];
    let ended = ChangeEnd { at, outcome: Outcome::Unknown, failures, undo: entry.take_possible_undo() };
    entry.close(context, ended, None);
}

fn cannot_write(context: &mut Context, journal: &Journal, error: &std::io::Error) {
    let file = journal.file().display();
    context.warning(format!("cannot write the journal {file}: {error}"));
    context.tip("this change will be missing from `kr journal` and cannot be undone with `kr undo`; set XDG_STATE_HOME to a writable directory");
}

//! Journal entry of the change in progress.
//!
//! The context holds the entry, so that an interrupted command still records how to undo the completed parts.

use jiff::Timestamp;
use kr_client::journal::{ChangeEnd, ChangeStart, Journal, Outcome};
use kr_client::undo::UndoData;
use kr_ops::review::{Review, Risk};
use kr_text::causes::with_causes;

use super::Context;
use crate::error::CliError;

/// Open entry in the journal.
pub struct JournalEntry {
    journal: Journal,
    id: String,
    risk: Risk,
    /// Undo data of the completed parts.
    pub so_far: Option<UndoData>,
}

impl JournalEntry {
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
            (Ok(()), Some(restores)) if needs_hint && context.io.is_interactive() => {
                context.undo_hints.push(format!("hint: {restores} with `kr undo {id}`"));
            }
            (Ok(()), _) => {}
        }
    }
}

/// Writes the start of a change to the journal. If that fails, there is only a warning, because in an emergency the
/// change is more important than the journal.
pub fn open_journal_entry(
    context: &mut Context,
    review: &Review,
    cluster_id: Option<String>,
) -> Option<JournalEntry> {
    let journal = context.journal()?;
    let begun = ChangeStart {
        at: Timestamp::now().to_string(),
        user: context.environment.var("USER").or(context.environment.var("USERNAME")).map(str::to_owned),
        context: context.config.context_name().map(str::to_owned),
        bootstrap: context.config.bootstrap.value.clone(),
        cluster_id,
        action: review.action.clone(),
        operations: review.operations.iter().map(|operation| operation.name().to_owned()).collect(),
        targets: review.targets.clone(),
    };
    match journal.begin(begun) {
        Ok(id) => Some(JournalEntry { journal, id, risk: review.risk, so_far: None }),
        Err(error) => {
            cannot_write(context, &journal, &error);
            None
        }
    }
}

/// Records the undo data of a completed part. It is kept if a later part fails or is interrupted.
pub fn record_completed_part(context: &mut Context, undo: UndoData) {
    if !undo.is_empty()
        && let Some(entry) = &mut context.open_change
    {
        entry.so_far = Some(match entry.so_far.take() {
            Some(before) => before.and(undo),
            None => undo,
        });
    }
}

/// Writes to the journal how to undo everything that was sent or is about to be sent. This remains if the process is
/// killed, so the undo must accept parts that were never made.
pub fn record_intent(context: &mut Context, undo: UndoData) {
    let Some(mut entry) = context.open_change.take() else { return };
    let at = Timestamp::now().to_string();
    let provisional =
        ChangeEnd { at, outcome: Outcome::Unknown, failures: Vec::new(), undo: Some(undo.clone()) };
    if let Err(error) = entry.journal.end(&entry.id, provisional) {
        cannot_write(context, &entry.journal, &error);
    }
    entry.so_far = Some(undo);
    context.open_change = Some(entry);
}

/// Records in the journal that a change was interrupted, with the undo data of its completed parts.
pub fn record_interruption(context: &mut Context, why: &CliError) {
    let Some(mut entry) = context.open_change.take() else { return };
    let at = Timestamp::now().to_string();
    let failures = vec![with_causes(why)];
    let ended = ChangeEnd { at, outcome: Outcome::Unknown, failures, undo: entry.so_far.take() };
    entry.close(context, ended, None);
}

fn cannot_write(context: &mut Context, journal: &Journal, error: &std::io::Error) {
    let file = journal.file().display();
    context.warn(&format!("warning: cannot write the journal {file}: {error}"));
    context.note("hint: the history and undo will lack this change; set XDG_STATE_HOME to a directory that can be written");
}

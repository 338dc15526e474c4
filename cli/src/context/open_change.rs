//! State of the change in progress, with its entry in the journal.
//!
//! The context holds it, so that it outlives a command that is interrupted.

use std::sync::Arc;

use jiff::Timestamp;
use kr_client::journal::{ChangeEnd, ChangeStart, Journal, Outcome, RunningChange};
use kr_client::undo::UndoData;
use kr_ops::change::Change;
use kr_ops::finding::Overrides;
use kr_ops::observer::UndoEvent;
use kr_ops::review::{Reviewed, Risk};
use kr_ops::schema_deletion::BY_HAND;
use kr_ops::undo::log::UndoLog;
use kr_text::causes::with_causes;
use kr_text::message::Level;

use super::Context;
use super::change_output::PendingOutput;
use super::review_dialog::{Preview, ReviewDialog};
use crate::error::CliError;
use crate::process::signals;

/// State of the changes of a command.
#[derive(Default)]
pub(crate) struct ChangeState {
    /// Mistakes that `--unsafe` overrides.
    pub overrides: Overrides,
    /// True if the command emulates one of Kafka's scripts.
    pub is_script: bool,
    /// Receiver of the report, while a script runs a command.
    pub taken_report: Option<super::taken_report::TakenReport>,
    /// Change that the dry run of a dialog has shown, if the TUI runs the command.
    pub preview: Option<Arc<Preview>>,
    /// Dialog of the TUI that shows the review of this dry run.
    pub dialog: Option<Arc<ReviewDialog>>,
    /// Verdict of a dry run or a refusal, for the JSON document.
    pub review: Option<serde_json::Value>,
    /// True if the user has seen the review in a question.
    pub was_asked: bool,
    /// Findings and summaries that have not been printed yet.
    pub output: PendingOutput,
    /// Id of the latest entry in the journal, for the JSON document.
    pub journal_id: Option<String>,
    /// Hints about what goes on if the command is interrupted now.
    pub interruption_hints: Vec<String>,
    /// Hints for undoing the changes whose result has not been shown yet.
    pub undo_hints: Vec<String>,
    entry: Option<OpenEntry>,
}

/// Open entry in the journal.
struct OpenEntry {
    journal: Journal,
    id: String,
    risk: Risk,
    undo: UndoLog,
    /// Id of the entry that this change undoes.
    undoes: Option<String>,
    /// Tells `kr undo` and `kr reassign cancel` of moves that Kafka does not know yet.
    _running: Option<RunningChange>,
}

impl OpenEntry {
    /// Says how to go on after a change that has not finished, or how to undo a risky one at a terminal.
    fn hint(&self, outcome: Outcome, undo: &UndoData, is_at_terminal: bool) -> Option<String> {
        let advice = format!("{} with `kr undo {}`", undo.restores(), self.id);
        match (outcome, &self.undoes) {
            (Outcome::Done, _) => (self.risk.deserves_undo_hint() && is_at_terminal).then_some(advice),
            // A registration replaces the soft-deleted version, so the undo cannot be repeated.
            (Outcome::Unknown, Some(_)) if matches!(undo, UndoData::Registry { .. }) => Some(format!(
                "the undo may have stopped halfway, with an outdated schema as the latest; {BY_HAND}"
            )),
            (Outcome::Unknown, Some(undone)) => {
                Some(format!("to finish the undo, run `kr undo {undone}` again"))
            }
            (_, Some(_)) => None,
            (Outcome::Unknown, None) => Some(format!("if the change was made, {advice}")),
            (_, None) => Some(advice),
        }
    }

    /// Writes an end, which replaces an earlier one.
    fn write_end(
        &self,
        outcome: Outcome,
        failures: Vec<String>,
        undo: Option<UndoData>,
    ) -> Result<(), String> {
        let ended = ChangeEnd { at: Timestamp::now().to_string(), outcome, failures, undo };
        let mut written = self.journal.end(&self.id, ended);
        if let (Some(undone), Outcome::Done | Outcome::Unchanged) = (&self.undoes, outcome) {
            written = written.and_then(|()| self.journal.undone(undone, &self.id));
        }
        written.map_err(|error| cannot_write(&self.journal, &error))
    }
}

impl Context {
    /// Returns the journal, or `None` without a home directory.
    pub fn journal(&self) -> Option<Journal> {
        self.environment.journal_file().map(Journal::at)
    }

    /// Returns the reason why the journal cannot be written.
    pub(crate) fn journal_failure(&self) -> Option<String> {
        let journal = self.journal()?;
        journal.prepare().err().map(|error| cannot_write(&journal, &error))
    }

    /// Writes the start of a change to the journal. In an emergency the change is more important, so a failure does not stop it.
    pub(crate) fn open_journal_entry(&mut self, reviewed: &Reviewed, cluster_id: Option<String>) {
        signals::expect_cleanup();
        let intent = reviewed.intent();
        // The review has reported a journal that cannot be written.
        let Some(journal) = self.journal().filter(|_| intent.journal_failure.is_none()) else { return };

        let review = reviewed.review();
        let place = self.config.place(&review.operations);
        let begun = ChangeStart {
            at: Timestamp::now().to_string(),
            user: self.environment.var("USER").or(self.environment.var("USERNAME")).map(str::to_owned),
            context: place.context,
            bootstrap: self.config.addresses().to_vec(),
            servers: place.servers.iter().map(ToString::to_string).collect(),
            cluster_id,
            action: review.action.clone(),
            operations: review.operations.iter().map(|operation| operation.name().to_owned()).collect(),
            targets: review.targets.clone(),
            topic_ids: reviewed.identities().journaled_topic_ids(),
        };
        let id = match journal.begin(begun) {
            Ok(id) => id,
            Err(error) => return self.warn_of_journal(&cannot_write(&journal, &error)),
        };

        let is_delayed =
            |change: &Change| matches!(change, Change::MoveReplicas(step) if step.starts_later());
        let running = intent.changes.iter().any(is_delayed).then(|| journal.announce(&id)).flatten();
        self.change.journal_id = Some(id.clone());
        self.change.entry = Some(OpenEntry {
            journal,
            id,
            risk: review.risk,
            undo: UndoLog::new(intent),
            undoes: intent.undoes.clone(),
            _running: running,
        });
    }

    /// Notes the progress of the change. The journal gets a provisional end, which remains if the process is killed.
    pub(super) fn record_undo(&mut self, event: UndoEvent) {
        let Some(entry) = &mut self.change.entry else { return };
        let Some(undo) = entry.undo.apply(event) else { return };
        if let Err(reason) = entry.write_end(Outcome::Unknown, Vec::new(), Some(undo)) {
            self.warn_of_journal(&reason);
        }
    }

    /// Writes the end of the change. If it was risky or did not finish, a hint after the result says how to undo it.
    pub(crate) fn close_journal_entry(&mut self, outcome: Outcome, failures: Vec<String>) {
        let Some(entry) = self.change.entry.take() else { return };
        // A copy that writes no record may still have created its topics.
        let outcome = if outcome == Outcome::Failed && entry.undo.certain().is_some() {
            Outcome::Partly
        } else {
            outcome
        };
        let undo = match outcome {
            Outcome::Done | Outcome::Partly => entry.undo.certain(),
            Outcome::Unknown => entry.undo.possible(),
            Outcome::Unchanged | Outcome::Failed => None,
        };

        let hint = undo.as_ref().and_then(|undo| entry.hint(outcome, undo, self.io.can_ask()));
        match entry.write_end(outcome, failures, undo) {
            Ok(()) => self.change.undo_hints.extend(hint),
            Err(reason) => self.warn_of_journal(&reason),
        }
    }

    /// Writes that the change has ended with an error. `is_unknown` is true if its last request may have had an effect.
    pub(crate) fn break_off_journal_entry(&mut self, error: &CliError, is_unknown: bool) {
        let outcome = if is_unknown { Outcome::Unknown } else { Outcome::Failed };
        self.close_journal_entry(outcome, vec![with_causes(error)]);
    }

    fn warn_of_journal(&mut self, reason: &str) {
        self.print_once(&Level::Warning.message(format!("`kr undo` may not revert this change: {reason}")));
    }
}

fn cannot_write(journal: &Journal, error: &std::io::Error) -> String {
    format!("cannot write the journal {}: {error}", journal.file().display())
}

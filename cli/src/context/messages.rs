//! Messages on standard error, with one method for each level. `--quiet` hides only status lines, notes and tips.
//!
//! Suggested commands get their target before they are shown.

use std::collections::BTreeSet;
use std::fmt::Display;
use std::path::PathBuf;
use std::sync::OnceLock;

use kr_ops::error::{Kind, UNKNOWN_OUTCOME};
use kr_ops::finding::{self, Finding, FindingType};
use kr_ops::report::Failure;
use kr_text::causes::with_causes;
use kr_text::escape::escape;
use kr_text::message::{Level, Message};

use super::Context;
use super::warnings::Notice;
use crate::declaration::Coverage;
use crate::error::{self, CliError, Exit};
use crate::output::Incomplete;
use crate::output::hint::Target;
use crate::output::progress::Progress;

/// State of the messages of a command.
#[derive(Default)]
pub(crate) struct Ui {
    /// Words that the user has typed after `kr`; empty if another command has built the line.
    pub typed_words: Vec<String>,
    /// Cluster that a verb of `kr dev` acts on, for the commands in hints.
    pub dev_cluster: OnceLock<String>,
    /// Folder that a verb of `kr migrate` acts on, for the commands in hints.
    pub migration_folder: Option<PathBuf>,
    /// Part of the cluster that the command is about.
    pub coverage: Coverage,
    /// Names that do not exist in the cluster.
    pub unknown: Vec<kr_client::ResourceName>,
    /// True if a report was shown.
    pub has_shown: bool,
    /// Gaps in the data of the command that has ended, for the document of its failure.
    pub last_incomplete: Vec<Incomplete>,
    /// Messages for the TUI, which are not printed; `None` for a command of the user.
    pub collected: Option<Vec<Message>>,
    /// Gaps in the data of the command, each with the message that is still due.
    pub(super) incomplete: Vec<(Incomplete, Notice)>,
    /// Progress of the running step of an operation.
    pub(super) step_progress: Option<Progress>,
    /// True if a part of the result is known to be missing, so that the exit code must not be 0.
    pub(super) is_result_incomplete: bool,
    /// Messages of the previous poll, which are not printed again.
    previous_messages: BTreeSet<String>,
    /// Messages of the current poll; `None` if the command does not poll.
    current_messages: Option<BTreeSet<String>>,
}

impl Context {
    /// Prints progress or a summary, without a prefix.
    pub fn status(&mut self, text: impl Display) {
        self.print(&Level::Status.message(text));
    }

    /// Prints a fact that is true and harmless.
    pub fn note(&mut self, text: impl Display) {
        self.print(&Level::Note.message(text));
    }

    /// Prints a suggestion that the user can do without.
    pub fn tip(&mut self, text: impl Display) {
        self.print(&Level::Tip.message(text));
    }

    /// Prints a line that the user must see, without a prefix.
    pub fn statement(&mut self, text: impl Display) {
        self.print(&Level::Statement.message(text));
    }

    /// Prints a problem of the cluster, the configuration or a read. A problem of a change is a [`Finding`] instead.
    pub fn warning(&mut self, text: impl Display) {
        self.print(&Level::Warning.message(text));
    }

    /// Prints a failure. The caller sets the exit code.
    pub fn error(&mut self, text: impl Display) {
        self.print(&Level::Error.message(text));
    }

    /// Prints advice about the preceding warning or error.
    pub fn hint(&mut self, text: impl Display) {
        self.print(&Level::Hint.message(text));
    }

    /// Prints a missing part of the result, so that the exit code is not 0.
    pub fn incomplete(&mut self, text: impl Display) {
        self.print_findings(&[Finding::incomplete(text.to_string())]);
    }

    /// Prints findings of one kind. Only the review can ask for a confirmation or refuse a change.
    pub(crate) fn print_findings(&mut self, findings: &[Finding]) {
        finding::messages(findings).iter().for_each(|message| self.print(message));

        for missing in findings.iter().filter(|finding| finding.kind == FindingType::Incomplete) {
            self.ui.is_result_incomplete = true;
            let gap = Incomplete { subject: "result".to_owned(), needs: None, message: missing.text.clone() };
            self.ui.incomplete.push((gap, Notice::Silent));
        }
    }

    /// Returns the exit code of a command that has ended with `exit`.
    pub(crate) fn final_exit(&self, exit: Exit) -> Exit {
        if exit == Exit::DONE && self.ui.is_result_incomplete { Exit::FAILED } else { exit }
    }

    /// Prints a message, unless `--quiet` hides it or the previous poll has printed it.
    pub fn print(&mut self, message: &Message) {
        if self.global.quiet && message.level.is_optional() {
            return;
        }

        let line = message.to_string();
        if !self.ui.previous_messages.contains(&line) {
            self.emit(message.level.message(self.shown_message(&message.text)));
        }
        if let Some(messages) = &mut self.ui.current_messages {
            messages.insert(line);
        }
    }

    fn emit(&mut self, message: Message) {
        let message = message.level.message(escape(&message.text));
        match &mut self.ui.collected {
            Some(collected) => collected.push(message),
            None => self.io.print_stderr(&message.to_string()),
        }
    }

    /// Like [`Context::print`], for code that a command runs several times.
    pub fn print_once(&mut self, message: &Message) {
        self.print(message);
        self.ui.previous_messages.insert(message.to_string());
    }

    /// Returns true if standard output should be coloured: it is a terminal, and neither `--no-color` nor `NO_COLOR` is
    /// set.
    pub fn is_coloured(&self) -> bool {
        self.io.stdout_is_terminal && !self.global.no_color && self.environment.var("NO_COLOR").is_none()
    }

    /// Starts to show the progress of an operation on `total` bytes. The label is short, such as `moving replicas`.
    pub fn start_progress(&self, total: u64, label: &str) -> Progress {
        Progress::bytes(&self.io, self.global.quiet, total, label)
    }

    pub(super) fn end_step_progress(&mut self) {
        if let Some(progress) = self.ui.step_progress.take() {
            progress.finish();
        }
    }

    /// Starts the next poll of a command that waits. Warnings and notes of the previous poll are not printed again.
    pub fn start_poll(&mut self) {
        self.ui.previous_messages = self.ui.current_messages.replace(BTreeSet::new()).unwrap_or_default();
    }

    /// Returns the cluster that suggested commands must act on.
    pub(crate) fn hint_target(&self) -> Target {
        match self.ui.dev_cluster.get() {
            Some(name) => Target::of_dev_cluster(name, &self.global, &self.config, &self.environment),
            None => Target::of(&self.global, &self.config, &self.environment)
                .with_migration(self.ui.migration_folder.as_deref()),
        }
    }

    /// Returns a message as it is shown.
    pub(crate) fn shown_message(&self, message: &str) -> String {
        // Finding the target reads files, and most messages have no command.
        if message.contains('`') { self.hint_target().in_text(message) } else { message.to_owned() }
    }

    /// Returns a failure as a document shows it.
    pub(crate) fn shown_failure(&self, failure: &Failure) -> Failure {
        Failure { message: self.shown_reason(failure.kind, &failure.message), ..failure.clone() }
    }

    /// Prints failures to standard error. A hint that several failures share is printed only once.
    pub fn print_failures(&mut self, failures: &[Failure]) {
        let mut hints = Vec::new();
        for failure in failures {
            self.error(&failure.message);
            self.ui.unknown.extend(failure.unknown.as_deref().cloned());
            for hint in self.hints_of(failure) {
                if !hints.contains(&hint) {
                    hints.push(hint);
                }
            }
        }

        for hint in hints {
            self.hint(hint);
        }
    }

    /// Returns the hints of a failure. The diagnosis of a lost quorum replaces a guess, such as a forwarded port.
    fn hints_of(&self, failure: &Failure) -> Vec<String> {
        let Some(mut hints) = self.lost_quorum_hints(failure) else {
            return Vec::from_iter(failure.hint.clone());
        };
        hints.extend(failure.hint.clone().filter(|hint| hint == UNKNOWN_OUTCOME));
        hints
    }

    /// Prints the error of the command and returns the exit code.
    pub(crate) fn report_error(&mut self, error: &CliError) -> Exit {
        // The failure has only the first hint of the error.
        let mut hints = self.hints_of(&Failure::of_command(error));
        hints.extend(error.hints.iter().skip(1).cloned());

        let shown = CliError::new(error.kind, self.shown_reason(error.kind, &with_causes(error)));
        let shown = hints.iter().map(|hint| self.shown_message(hint)).fold(shown, CliError::hint);
        // Output from before the failure must appear before the message.
        let _ = self.io.flush();
        error::messages(&shown).into_iter().for_each(|message| self.emit(message));
        Exit::from(error.kind)
    }

    /// A usage error names a command to describe it, not to suggest it.
    fn shown_reason(&self, kind: Kind, message: &str) -> String {
        if kind == Kind::Usage { message.to_owned() } else { self.shown_message(message) }
    }
}

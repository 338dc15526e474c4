//! Last step before a message is shown: suggested commands get their target.

use kr_ops::error::{Kind, UNKNOWN_OUTCOME};
use kr_ops::report::Failure;
use kr_text::causes::with_causes;

use super::Context;
use crate::error::{self, CliError, Exit};
use crate::output::hint::Target;

impl Context {
    /// Returns the cluster that suggested commands must act on.
    pub(crate) fn hint_target(&self) -> Target {
        match self.dev_cluster.get() {
            Some(name) => Target::of_dev_cluster(name, &self.global, &self.config, &self.environment),
            None => Target::of(&self.global, &self.config, &self.environment)
                .with_migration(self.migration_folder.as_deref()),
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
            self.warn(&format!("error: {}", failure.message));
            self.unknown.extend(failure.unknown.as_deref().cloned());
            for hint in self.hints_of(failure) {
                if !hints.contains(&hint) {
                    hints.push(hint);
                }
            }
        }

        for hint in hints {
            self.warn(&format!("hint: {hint}"));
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
        error::report(shown, &mut self.io)
    }

    /// A usage error names a command to describe it, not to suggest it.
    fn shown_reason(&self, kind: Kind, message: &str) -> String {
        if kind == Kind::Usage { message.to_owned() } else { self.shown_message(message) }
    }
}

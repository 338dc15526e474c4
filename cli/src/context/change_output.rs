//! Output of the change in progress: its findings and its [`ChangeSummary`] wait here for the place where they stand once.
//!
//! | run | the findings are printed |
//! |---|---|
//! | dry run | on standard error, after the summary that replaces the report |
//! | question | with the question |
//! | any other | on standard error, before the first request or the error |

use kr_ops::finding::{Finding, FindingType};
use kr_text::message::Level;

use super::Context;
use crate::output::Format;
use crate::output::change_summary::ChangeSummary;
use crate::output::items::AnyReport;

/// Parts of the output that are still due.
#[derive(Default)]
pub(crate) struct PendingOutput {
    /// Findings of the review, with one list for each kind.
    findings: Vec<Vec<Finding>>,
    /// Review of a dry run.
    pub dry_run: Option<ChangeSummary>,
    /// Changes that were made.
    pub result: Option<ChangeSummary>,
}

impl Context {
    /// Keeps the findings of a review for its question or its dry run. A missing part of the result is reported at once.
    pub(crate) fn hold_findings(&mut self, findings: &[Vec<Finding>]) {
        self.print_pending_output();
        // Neither a script nor the TUI shows a summary.
        let has_summary = !self.change.is_script && self.change.preview.is_none();
        for of_kind in findings {
            if has_summary && of_kind.iter().all(|finding| finding.kind != FindingType::Incomplete) {
                self.change.output.findings.push(of_kind.clone());
            } else {
                self.print_findings(of_kind);
            }
        }
    }

    /// Returns a summary with this first line, which follows `-v`.
    pub(crate) fn new_summary(&self, headline: String) -> ChangeSummary {
        ChangeSummary { headline, lists_all: self.wants_details(), ..ChangeSummary::default() }
    }

    /// Takes the findings that are still due, without those that `--quiet` hides.
    pub(crate) fn take_findings(&mut self) -> Vec<Vec<Finding>> {
        let mut findings = std::mem::take(&mut self.change.output.findings);
        if self.global.quiet {
            findings.iter_mut().for_each(|of_kind| of_kind.retain(|finding| !finding.level().is_optional()));
        }
        findings
    }

    /// Prints on standard error what no report will show.
    pub(crate) fn print_pending_output(&mut self) {
        if let Some(summary) = self.change.output.dry_run.take() {
            self.status(&summary.headline);
            summary.body().iter().for_each(|(line, _)| self.status(line));
            summary.findings.iter().for_each(|of_kind| self.print_findings(of_kind));
        }
        self.take_findings().iter().for_each(|of_kind| self.print_findings(of_kind));
    }

    /// Prints the lines of a summary after the first on standard error, for a question.
    pub(crate) fn print_question(&mut self, summary: &ChangeSummary) {
        let body = Vec::from_iter(summary.body().into_iter().map(|(line, _)| Level::Statement.message(line)));
        for paragraph in [body, summary.messages()].iter().filter(|paragraph| !paragraph.is_empty()) {
            self.statement("");
            paragraph.iter().for_each(|message| self.print(message));
        }
        self.statement("");
    }

    /// Returns true if the format shows a [`ChangeSummary`] in place of the items.
    pub(crate) fn wants_summary(&self) -> bool {
        !self.change.is_script && (self.wants_answer() || self.view.format == Format::Markdown)
    }

    /// Returns the summary that replaces a report. All else that is due goes to standard error.
    pub(super) fn take_summary(&mut self, report: &AnyReport<'_>) -> Option<ChangeSummary> {
        let result = self.change.output.result.take().filter(|_| report.is_in_review);
        let dry_run = if self.wants_summary() { self.change.output.dry_run.take() } else { None };
        self.print_pending_output();

        // Without rows, the result is that nothing has changed. A failure or the text of an empty report says more.
        let is_idle = report.items.count() > 0 && report.failures.is_empty();
        let result = result.filter(|result| self.wants_summary() && (is_idle || !result.rows.is_empty()));
        let mut summary = dry_run.or(result)?;
        if !report.is_in_review && !report.exceeds_review && report.items.count() > 0 {
            // The table has the same changes.
            summary.rows.clear();
        }
        summary.rows.extend(report.items.kept_rows());
        Some(summary)
    }
}

//! Prints the report of a command in the selected format, followed by the gaps in its data, its failures and its undo.

use kr_client::Client;
use kr_ops::error::Kind;
use kr_ops::report::{Failure, Report};
use kr_text::list::first_few;

use super::Context;
use super::warnings::Notice;
use crate::declaration::Coverage;
use crate::error::{CliError, Exit};
use crate::output::answer::Answer;
use crate::output::change_summary::ChangeSummary;
use crate::output::items::{AnyItems, AnyReport, TargetedItems};
use crate::output::metrics::Metrics;
use crate::output::render::{self, Destination};
use crate::output::{Format, Incomplete, Item};

/// Maximum number of items that a warning names.
const ITEMS_NAMED: usize = 5;

impl Context {
    /// Prints a report in the format that the user selected. Failures are also printed to standard error and determine the exit code.
    pub fn show<T: Item>(&mut self, report: &Report<T>) -> Result<Exit, CliError> {
        self.show_contents(AnyReport::of(report), None)?;
        Ok(Exit::of(report))
    }

    /// Like [`Context::show`], for a list: prints the items that meet `--where`.
    pub fn show_list<T: Item>(&mut self, mut report: Report<T>) -> Result<Exit, CliError> {
        let exit = Exit::of(&report);
        self.keep_matching(&mut report.items)?;
        self.show(&report)?;
        Ok(exit)
    }

    /// Removes the items that do not meet `--where`, and those for which an unknown value leaves that open.
    pub(crate) fn keep_matching<T: Item>(&mut self, items: &mut Vec<T>) -> Result<(), CliError> {
        if self.view.condition.is_some() {
            let mut verdicts = self.match_items(items)?.into_iter();
            items.retain(|_| verdicts.next() == Some(true));
        }
        Ok(())
    }

    /// Returns for each item whether it is known to meet `--where`. The undecided ones make the result incomplete.
    fn match_items(&mut self, items: &dyn AnyItems) -> Result<Vec<bool>, CliError> {
        let Some(condition) = &self.view.condition else { return Ok(vec![true; items.count()]) };
        let mut verdicts = Vec::new();
        let mut undecided = Vec::new();
        for index in 0..items.count() {
            let verdict = condition.filter.holds(&items.value(index).map_err(CliError::json)?);
            undecided.extend(verdict.is_none().then(|| items.name(index)));
            verdicts.push(verdict == Some(true));
        }

        if !undecided.is_empty() {
            let names = first_few(undecided, ITEMS_NAMED);
            let message = format!(
                "left out {names}: --where needs a value that is null or unknown; decide these with FIELD == null or FIELD != null"
            );
            self.note_incomplete(Incomplete { subject: "--where".to_owned(), needs: None, message });
            self.ui.is_result_incomplete = true;
        }
        Ok(verdicts)
    }

    /// Returns the error that the output options would cause for this report, and prints nothing.
    pub(crate) fn check_view<T: Item>(&self, report: &Report<T>) -> Result<(), CliError> {
        render::render(AnyReport::of(report), &self.view, Destination::default()).map(drop)
    }

    /// Returns true for the usual view, in which an [`Answer`] replaces the items.
    pub(crate) fn wants_answer(&self) -> bool {
        let view = &self.view;
        view.format == Format::Table && view.columns.is_empty() && view.sort.is_none() && !view.no_headers
    }

    /// Returns true if an [`Answer`] is to leave nothing out.
    pub(crate) fn wants_details(&self) -> bool {
        self.global.verbose > 0
    }

    /// Like [`Context::show`], but prints an answer in the usual view.
    pub(crate) fn show_answer<T: Item>(
        &mut self,
        report: &Report<T>,
        answer: &Answer,
    ) -> Result<Exit, CliError> {
        let answer = self.wants_answer().then_some(answer);
        self.show_contents(AnyReport { answer, ..AnyReport::of(report) }, None)?;
        Ok(Exit::of(report))
    }

    /// Like [`Context::show`], but prints the summary of a change in the usual view and as Markdown.
    pub(crate) fn show_change<T: Item>(
        &mut self,
        report: &Report<T>,
        summary: &ChangeSummary,
    ) -> Result<Exit, CliError> {
        let change = self.wants_summary().then_some(summary);
        if change.is_none() {
            summary.messages().iter().for_each(|message| self.print(message));
        }
        self.show_contents(AnyReport { change, ..AnyReport::of(report) }, None)?;
        Ok(Exit::of(report))
    }

    /// Like [`Context::show_answer`], but adds the field `summary` to the document.
    pub(crate) fn show_answer_with_summary<T: Item>(
        &mut self,
        report: &Report<T>,
        answer: &Answer,
        summary: &impl serde::Serialize,
    ) -> Result<Exit, CliError> {
        let answer = self.wants_answer().then_some(answer);
        let mut summary = serde_json::to_value(summary).map_err(CliError::json)?;
        self.hint_target().in_value(&mut summary, false);
        self.show_contents(AnyReport { answer, summary: Some(&summary), ..AnyReport::of(report) }, None)?;
        Ok(Exit::of(report))
    }

    /// Like [`Context::show`], but adds the field `summary` to the document.
    pub(crate) fn show_with_summary<T: Item>(
        &mut self,
        report: &Report<T>,
        summary: &serde_json::Value,
    ) -> Result<(), CliError> {
        self.show_contents(AnyReport { summary: Some(summary), ..AnyReport::of(report) }, None)
    }

    /// Like [`Context::show`], but prints the metrics instead of the items for `-o prometheus`.
    pub fn show_with_metrics<T: Item>(
        &mut self,
        report: &Report<T>,
        metrics: impl FnOnce() -> Metrics,
    ) -> Result<Exit, CliError> {
        let wants_metrics = self.view.format == Format::Prometheus;
        self.show_contents(AnyReport::of(report), wants_metrics.then(metrics))?;
        Ok(Exit::of(report))
    }

    /// Prints a report, or `metrics` in its place, and then the warnings, gaps in the data, failures and undo hints.
    ///
    /// With `--watch -o jsonl`, the items are collected instead of printed.
    fn show_contents(&mut self, report: AnyReport<'_>, metrics: Option<Metrics>) -> Result<(), CliError> {
        self.ui.has_shown = true;
        self.collect_incomplete();
        // A gap that a failure already explains is not reported a second time.
        let is_explained = |gap: &Incomplete| report.failures.iter().any(|f| gap.is_explained_by(&f.message));
        self.ui.incomplete.retain(|(gap, _)| !is_explained(gap));
        let incomplete: Vec<Incomplete> = self.ui.incomplete.iter().map(|(gap, _)| gap.clone()).collect();
        let failures: Vec<Failure> =
            report.failures.iter().map(|failure| self.shown_failure(failure)).collect();

        let mut summary = self.take_summary(&report);
        // Only a comment has its warnings in the text.
        let warned = summary.as_mut().filter(|_| self.view.format != Format::Markdown);
        let warnings = warned.map(ChangeSummary::take_messages).unwrap_or_default();
        let report = AnyReport { change: report.change.or(summary.as_ref()), ..report };
        let target = self.hint_target();
        let items = TargetedItems { report, target: &target };
        let review = self.change.review.take();
        let journal_id = self.change.journal_id.take();
        let report = AnyReport {
            review: review.as_ref(),
            journal_id: journal_id.as_deref(),
            items: &items,
            failures: &failures,
            incomplete: &incomplete,
            ..report
        };

        let destination = Destination {
            context: self.config.context_name(),
            coloured: self.is_coloured(),
            width: self.io.screen().map(|screen| screen.columns),
        };
        match (&mut self.change.taken_report, &mut self.watch.items, metrics) {
            (Some(taken), _, _) => taken.receive(report.items.as_any(), report.failures),
            (_, _, Some(mut metrics)) => {
                metrics.require(report.failures.is_empty() && incomplete.is_empty());
                self.io.print_result(metrics.into_text())?;
            }
            (_, Some(watched), None) if self.view.format == Format::Jsonl => {
                watched.extend(render::named_items(report.items, &self.view)?)
            }
            _ => {
                let is_made = report.applied == Some(true) && report.failures.is_empty();
                let text = render::render(report, &self.view, destination).map_err(|error| {
                    if is_made {
                        error.hint("the change was made; only its result cannot be shown")
                    } else {
                        error
                    }
                })?;
                self.io.print_result(text)?;
            }
        }

        warnings.iter().for_each(|message| self.print(message));
        if let Some(warning) = crate::output::sort::warning(report.items, &self.view) {
            self.warning(warning);
        }
        self.print_incomplete();
        self.print_failures(report.failures);
        self.print_undo_hints();
        Ok(())
    }

    fn print_undo_hints(&mut self) {
        for hint in std::mem::take(&mut self.change.undo_hints) {
            self.tip(hint);
        }
    }

    /// Prints the gaps in the data that the command has read, unless they were printed before.
    pub fn print_incomplete(&mut self) {
        self.collect_incomplete();
        let mut incomplete = std::mem::take(&mut self.ui.incomplete);
        let mut subjects = Vec::new();
        for (gap, notice) in &mut incomplete {
            match std::mem::replace(notice, Notice::Silent) {
                Notice::Warning => self.warning(&gap.message),
                Notice::Note if !subjects.contains(&gap.subject) => subjects.push(gap.subject.clone()),
                Notice::Note | Notice::Silent => {}
            }
        }
        if !subjects.is_empty() {
            self.note(format!("limited to what this user can see: {}", subjects.join(", ")));
        }
        self.ui.incomplete = incomplete;
    }

    /// Prints the gaps that neither a report nor the error of the command has named, and starts a new list.
    pub(crate) fn end_command(&mut self, error: Option<&CliError>) {
        self.end_step_progress();
        self.print_pending_output();
        self.change.output.result = None;
        self.collect_incomplete();
        let is_silent = |error: &CliError| matches!(error.kind, Kind::ClosedPipe | Kind::Interrupted);
        self.ui
            .incomplete
            .retain(|(gap, _)| error.is_none_or(|e| !is_silent(e) && !gap.is_explained_by(&e.message)));
        self.print_incomplete();
        // Many commands go on without a broker that they cannot reach, and do not give the reason.
        if error.is_none_or(|error| !is_silent(error) && error.kind != Kind::Unreachable)
            && let Some(Err(other_cluster)) =
                self.connections.selected.client.as_ref().map(Client::check_broker_addresses)
        {
            self.warning(other_cluster);
        }
        self.print_undo_hints();
        self.ui.last_incomplete = self.ui.incomplete.drain(..).map(|(gap, _)| gap).collect();
        self.connections.other_clients.clear();
    }

    /// Notes a gap in the result, to print it later.
    pub fn note_incomplete(&mut self, gap: Incomplete) {
        self.ui.incomplete.push((gap, Notice::Warning));
    }

    /// Takes the gaps that the clients have noted, to print them later.
    pub(crate) fn collect_incomplete(&mut self) {
        let coverage = if self.wants_details() { Coverage::Cluster } else { self.ui.coverage };
        let own = self.connections.selected.client.iter().map(|client| (String::new(), client));
        let others =
            self.connections.other_clients.iter().map(|(name, client)| (format!("{name}: "), client));
        for (label, client) in own.chain(others) {
            for hidden in client.take_hidden() {
                let notice = Notice::new(&hidden, coverage);
                let gap = Incomplete { message: format!("{label}{hidden}"), ..hidden.into() };
                if self.ui.incomplete.iter().all(|(known, _)| *known != gap) {
                    self.ui.incomplete.push((gap, notice));
                }
            }
        }
    }

    /// Prints the gaps and failures of a command that shows no report. A gap that a failure explains is left out.
    pub fn print_gaps_and_failures(&mut self, failures: &[Failure]) {
        self.collect_incomplete();
        self.ui
            .incomplete
            .retain(|(gap, _)| !failures.iter().any(|failure| gap.is_explained_by(&failure.message)));
        self.print_incomplete();
        self.print_failures(failures);
    }
}

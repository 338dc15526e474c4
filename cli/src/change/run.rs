//! A change in progress. Commands, Kafka's scripts and the TUI differ only in how they arrive at its intent.
//!
//! | step | code |
//! |---|---|
//! | read the old state, and review | [`ChangeRun::review`] |
//! | check the safety rules, ask, and compare the targets again | [`super::permission`] |
//! | write the undo to the journal | [`crate::context::open_change`] |
//! | send | [`kr_ops::send`] |
//! | close the journal entry, and report | [`ChangeRun::send`] |
//!
//! A dry run shows the review in place of the question, and fails where the real run is known to fail. [`super::summary`]
//! words both, and the result.

use std::pin::Pin;

use kr_client::Client;
use kr_client::journal::Outcome;
use kr_ops::change::{Change, Intent, Source};
use kr_ops::cluster::unconfirmed;
use kr_ops::error::{Kind, UNKNOWN_OUTCOME};
use kr_ops::identity::Servers;
use kr_ops::report::{Failure, Report};
use kr_ops::review::{Review, Reviewed, read};
use kr_ops::send::{SendOptions, Sent, Target};

use super::permission::{Permission, check_and_confirm};
use super::verdict::{document, print_harm, read_and_review, with_corrected_line};
use super::{confirm, reassignment, summary, throttles};
use crate::args::ChangeArgs;
use crate::context::Context;
use crate::context::cluster_identity::cluster_identity;
use crate::error::{CliError, Exit};
use crate::inputs::cluster_files::passwords;
use crate::output::Item;
use crate::output::change_summary::ChangeSummary;

/// Change that has passed its review.
pub struct ChangeRun {
    reviewed: Reviewed,
    args: ChangeArgs,
}

impl ChangeRun {
    /// Reviews a change. Fails with exit code 6 if it is refused.
    pub async fn review(
        context: &mut Context,
        mut intent: Intent,
        args: ChangeArgs,
    ) -> Result<Self, CliError> {
        if context.change.is_script {
            intent.source = Source::Script;
        }
        intent.overrides = context.change.overrides.clone();
        if !args.dry_run && !intent.changes.is_empty() {
            intent.journal_failure = context.journal_failure();
        }

        let reviewed = read_and_review(context, intent).await?;
        let review = reviewed.review();
        context.config.check_target(&review.operations)?;
        if let Err(refusal) = reviewed.check() {
            context.change.review = Some(document(review));
            let refusal = with_corrected_line(refusal, review, context);
            return Err(confirm::with_place(refusal, context, &review.operations));
        }

        // A dialog gets the findings with the review.
        if context.change.dialog.is_none() {
            context.hold_findings(&review.findings);
        }
        throttles::note_if_ignored(context, reviewed.intent()).await?;
        Ok(Self { reviewed, args })
    }

    /// Returns the changes.
    pub fn intent(&self) -> &Intent {
        self.reviewed.intent()
    }

    /// Returns the result of the review.
    pub fn verdict(&self) -> &Review {
        self.reviewed.review()
    }

    /// Makes the change, or validates it in a dry run. `fill` derives the items of the report from the answers. The failures
    /// that it leaves are added to the report.
    ///
    /// Fails with exit code 6 if a rule of the context forbids the change, if the user declines, or if a confirmation is
    /// required without a terminal.
    pub async fn send<T>(
        &self,
        context: &mut Context,
        report: &mut Report<T>,
        mut fill: impl FnMut(&mut Report<T>, &mut Sent),
    ) -> Result<Sent, CliError> {
        report.applied = Some(!self.args.dry_run);
        if let Some(name) = self.reviewed.missing_topic(&report.failures) {
            context.statement(format!(
                "nothing is changed, because the command deletes records and \"{name}\" may be a stray word"
            ));
            report.items.clear();
            return Ok(Sent::default());
        }

        let mut sent = self.confirm_and_send(context, &report.failures).await?;
        if self.args.dry_run {
            summary::keep_dry_run(context, &self.reviewed, &sent);
        } else {
            summary::keep_result(context, &self.reviewed, &sent);
        }
        fill(report, &mut sent);
        report.failures.extend(sent.failures.drain(..).map(|(_, failure)| failure));
        if self.changes_nothing() && report.failures.is_empty() {
            report.failures.extend(self.confirm_idleness(context));
        }
        self.finish(context, outcome(report, sent.has_effect), &mut report.failures);
        Ok(sent)
    }

    /// Like [`ChangeRun::send`], for a report with the planned changes. Prints those whose `target` has not failed.
    pub async fn send_rows<T: Item>(
        &self,
        context: &mut Context,
        mut report: Report<T>,
        target: impl Fn(&T) -> Target,
    ) -> Result<Exit, CliError> {
        self.send(context, &mut report, |report, sent| report.items.retain(|row| sent.is_made(&target(row))))
            .await?;
        context.show(&report)
    }

    /// Like [`ChangeRun::send`], for records. `write` sends them and updates the report. It is not called in a dry run.
    pub async fn write_records<T>(
        &self,
        context: &mut Context,
        report: &mut Report<T>,
        write: impl AsyncFnOnce(&mut Context, &mut Report<T>) -> Result<(), CliError>,
    ) -> Result<(), CliError> {
        report.applied = Some(!self.args.dry_run);
        if let Permission::DryRun(_) = self.begin(context, &report.failures).await? {
            summary::keep_dry_run(context, &self.reviewed, &Sent::default());
            return Ok(());
        }

        write(context, report).await.map_err(|error| fail(context, error))?;
        let has_effect = true;
        self.finish(context, outcome(report, has_effect), &mut report.failures);
        Ok(())
    }

    /// Reviews the changes of `kr dev up --file`. Fails for a mistake.
    pub async fn review_for_dev_cluster(client: &Client, intent: Intent) -> Result<Reviewed, CliError> {
        let state = Box::pin(read::state(client, &intent.changes)).await?;
        let reviewed = Reviewed::of(&state, intent);
        reviewed.check().map_err(|mut refusal| {
            // `kr dev` has no `--unsafe`.
            refusal
                .hints
                .last_mut()
                .into_iter()
                .for_each(|hint| *hint += " to kr apply, with the same files");
            refusal
        })?;
        Ok(reviewed)
    }

    /// Makes such changes without a question. A cluster that was just created has nothing to lose, so only the others get
    /// their review printed, and a journal entry.
    pub async fn send_to_dev_cluster(
        context: &mut Context,
        servers: &Servers,
        reviewed: Reviewed,
        is_new: bool,
    ) -> Result<Sent, CliError> {
        let run = Self { reviewed, args: ChangeArgs::default() };
        if !is_new && !run.changes_nothing() {
            let summary = ChangeSummary { rows: run.verdict().rows.clone(), ..ChangeSummary::default() };
            summary.body().iter().for_each(|(line, _)| context.status(line));
            print_harm(context, run.verdict());
            let identity =
                servers.client.as_ref().and_then(|client| cluster_identity(client, &context.environment));
            context.open_journal_entry(&run.reviewed, identity);
        }

        let sent = run.send_permitted(context, servers).await.map_err(|error| fail(context, error))?;
        let failures = sent.failures.iter().map(|(_, failure)| failure.clone()).collect();
        let mut report = Report { failures, ..Report::of(vec![()]) };
        run.finish(context, outcome(&report, sent.has_effect), &mut report.failures);
        Ok(sent)
    }

    fn changes_nothing(&self) -> bool {
        self.verdict().changes_nothing()
    }

    /// Says that there is nothing to change, or returns a failure if the metadata is too old to prove that.
    fn confirm_idleness(&self, context: &mut Context) -> Option<Failure> {
        if let Some(outdated) = context.connected_client().and_then(unconfirmed::outdated) {
            return Some(outdated);
        }
        if let Some(place) = confirm::place(context, &self.verdict().operations) {
            context.status(format!("{place}: nothing to change"));
        }
        None
    }

    /// Gets the permission for the change, and opens its journal entry. `left_out` are the targets that have already failed.
    async fn begin(&self, context: &mut Context, left_out: &[Failure]) -> Result<Permission, CliError> {
        let permission = check_and_confirm(context, &self.reviewed, &self.args, left_out).await?;
        if let Permission::Granted { cluster_id, .. } = &permission {
            context.open_journal_entry(&self.reviewed, cluster_id.clone());
        }
        Ok(permission)
    }

    /// Leaves the journal entry open unless the change fails. The future is boxed, so that it is compiled once.
    fn confirm_and_send<'a>(
        &'a self,
        context: &'a mut Context,
        left_out: &'a [Failure],
    ) -> Pin<Box<dyn Future<Output = Result<Sent, CliError>> + 'a>> {
        Box::pin(async move {
            if self.changes_nothing() {
                return Ok(Sent::default());
            }
            match self.begin(context, left_out).await? {
                Permission::DryRun(Servers { client: Some(client), .. }) => {
                    kr_ops::send::validate(&client, self.intent()).await
                }
                // The planners of services have made their checks.
                Permission::DryRun(_) => {
                    let mut checked = Sent::default();
                    checked.steps = self.intent().changes.len();
                    Ok(checked)
                }
                Permission::Granted { servers, .. } => {
                    self.send_permitted(context, &servers).await.map_err(|error| fail(context, error))
                }
            }
        })
    }

    async fn send_permitted(&self, context: &mut Context, servers: &Servers) -> Result<Sent, CliError> {
        let mut options = SendOptions::default();
        if let Some(client) = &servers.client {
            options.passwords = passwords::resolve_deferred(self.intent(), &read::caller(client), context)?;
            options.moves = reassignment::environment(client, context);
        }

        let has_moves = self.intent().changes.iter().any(|change| matches!(change, Change::MoveReplicas(_)));
        if has_moves && context.change.interruption_hints.is_empty() {
            context.change.interruption_hints =
                reassignment::interruption_hints("run the same command again to finish");
        }
        kr_ops::send::send(servers, &self.reviewed, &options, context).await
    }

    /// Closes the journal entry, if there is one, and marks the failures whose outcome is unknown.
    fn finish(&self, context: &mut Context, outcome: Outcome, failures: &mut [Failure]) {
        if self.args.dry_run {
            return;
        }

        context
            .close_journal_entry(outcome, failures.iter().map(|failure| failure.message.clone()).collect());
        for failure in failures.iter_mut().filter(|failure| failure.is_unknown_outcome()) {
            failure.hint = Some(UNKNOWN_OUTCOME.to_owned());
        }
    }
}

/// Closes the journal entry of a change that has ended with an error, and returns that error.
fn fail(context: &mut Context, error: CliError) -> CliError {
    // An interrupted change may have been made partly.
    let is_unknown = error.is_unknown_outcome() || error.kind == Kind::Interrupted;
    context.break_off_journal_entry(&error, is_unknown);
    if error.is_unknown_outcome() { error.hint(UNKNOWN_OUTCOME) } else { error }
}

/// Derives the outcome for the journal from a report.
fn outcome<T>(report: &Report<T>, has_effect: bool) -> Outcome {
    if report.failures.is_empty() {
        if has_effect { Outcome::Done } else { Outcome::Unchanged }
    } else if report.failures.iter().any(Failure::is_unknown_outcome) {
        Outcome::Unknown
    } else if has_effect && !report.items.is_empty() {
        Outcome::Partly
    } else {
        Outcome::Failed
    }
}

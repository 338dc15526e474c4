//! Changes to a cluster. A command describes its change as data, and [`review`] gives the verdict of [`kr_ops::review`].
//! [`send`] then asks for confirmation, writes to the journal, and lets [`kr_ops::send`] make exactly that change.
//!
//! ```text
//! let reviewed = change::review(context, Change::DeleteGroups(groups).into()).await?;
//! change::send_rows(context, &reviewed, &args.change, report, |row| Target::Group(row.group.clone())).await
//! ```
//! Copies of records and changes of a schema registry or of connectors bring their own sender to [`make`] or [`carry_out`].
//!
//! A dry run prints the verdict, and fails where the real run is known to fail.

pub mod command_runner;
pub mod confirm;
pub(crate) mod connectors;
pub mod journal;
mod permission;
pub mod reassignment;
pub mod resource_configs;
pub mod throttles;
pub mod topic_deletion;
mod written_record;

use std::pin::Pin;

use jiff::Timestamp;
use kr_client::Client;
use kr_client::journal::{ChangeEnd, Outcome};
use kr_client::undo::UndoData;
use kr_ops::change::{Change, Intent, Source};
use kr_ops::cluster::unconfirmed;
use kr_ops::error::{Kind, UNKNOWN_OUTCOME};
use kr_ops::finding::{Finding, FindingType, Overrides};
use kr_ops::report::{Failure, Report};
pub use kr_ops::review::Reviewed;
use kr_ops::review::state::State;
use kr_ops::review::{Review, Risk, read};
use kr_ops::send::{SendOptions, Sent, Target};
use kr_text::causes::with_causes;

use crate::args::ChangeArgs;
use crate::change::permission::{PermittedChange, check_and_confirm};
use crate::context::Context;
use crate::context::cluster_identity::cluster_identity;
use crate::context::open_change::open_journal_entry;
use crate::error::{CliError, Exit};
use crate::inputs::cluster_files::passwords;
use crate::output::Item;

/// Reviews a change and prints its findings. Fails with exit code 6 if it is refused.
pub async fn review(context: &mut Context, intent: Intent) -> Result<Reviewed, CliError> {
    let source = if context.is_script { Source::Script } else { intent.source };
    let reviewed =
        verdict(context, Intent { source, overrides: context.overrides.clone(), ..intent }).await?;
    if let Err(refusal) = reviewed.check() {
        context.review = Some(document(reviewed.review()));
        let refusal = with_corrected_line(refusal, reviewed.review(), context);
        return Err(confirm::with_place(refusal, context, &reviewed.review().operations));
    }

    // A dialog gets the findings with the review.
    if context.dialog.is_none() {
        reviewed.review().findings.iter().for_each(|of_kind| context.print_findings(of_kind));
    }
    throttles::note_if_ignored(context, reviewed.intent()).await?;
    Ok(reviewed)
}

/// Replaces the advice for mistyped words by the corrected line, if the user has typed all of them.
fn with_corrected_line(mut refusal: CliError, review: &Review, context: &Context) -> CliError {
    let corrections: Vec<_> = review.refusals.iter().flat_map(|mistake| &mistake.corrections).collect();
    let mut words = context.typed_words.clone();
    if corrections.is_empty() || !corrections.iter().all(|correction| correction.apply(&mut words)) {
        return refusal;
    }

    // The correction is a guess, so the line must still ask.
    words.retain(|word| word != "--yes" && word != "-y");
    let Some(line) = (context.program.runnable_line)(&words) else { return refusal };

    refusal.hints.retain(|hint| corrections.iter().all(|correction| correction.advice() != *hint));
    refusal.hints.insert(0, format!("did you mean `{line}`?"));
    refusal
}

/// Prints the harmful consequences of a change that this command only plans.
pub async fn preview(context: &mut Context, change: Change) -> Result<(), CliError> {
    if context.dialog.is_some() {
        // The dialog shows the review of the command that runs the plan.
        return Ok(());
    }
    let reviewed = verdict(context, Intent { overrides: Overrides::All, ..change.into() }).await?;
    print_harm(context, reviewed.review());
    Ok(())
}

async fn verdict(context: &mut Context, intent: Intent) -> Result<Reviewed, CliError> {
    let mut state = State::default();
    if !intent.changes.iter().all(Change::is_of_service) {
        let client = context.client().await?;
        // The review discards the gaps in what it reads about access, so the earlier ones must be taken first.
        context.collect_incomplete();
        state = Box::pin(read::state(&client, &intent.changes)).await?;
    }
    Ok(Reviewed::of(&state, intent))
}

fn print_harm(context: &mut Context, review: &Review) {
    for mut of_kind in review.findings.iter().cloned() {
        of_kind.retain(|finding| finding.kind != FindingType::Note);
        context.print_findings(&of_kind);
    }
}

/// Returns the field `review` of a JSON document.
fn document(review: &Review) -> serde_json::Value {
    let finding = |finding: &Finding| serde_json::json!({ "type": finding.kind.name(), "id": finding.kind.id(), "message": finding.text });
    let warnings = review.all_findings().filter(|finding| finding.kind != FindingType::Note);
    serde_json::json!({
        "action": review.action,
        "risk": review.risk,
        "needs_yes": review.risk == Risk::Lossy,
        "effects": review.effects,
        "warnings": warnings.map(|warning| &warning.text).collect::<Vec<_>>(),
        "refusals": review.refusals.iter().map(|refusal| &refusal.text).collect::<Vec<_>>(),
        "findings": review.refusals.iter().chain(review.all_findings()).map(finding).collect::<Vec<_>>(),
        "partitions": review.predicted,
    })
}

/// Prints in a dry run everything that the question at a terminal would print.
fn print_verdict(context: &mut Context, review: &Review) {
    let needs = if review.risk == Risk::Lossy { ", after a confirmation or with --yes" } else { "" };
    let place =
        confirm::place(context, &review.operations).map(|place| format!(" {place}")).unwrap_or_default();
    context.status(format!("would {}{place}{needs}:", review.action));
    for effect in &review.effects {
        context.status(format!("  {effect}"));
    }

    context.review = Some(document(review));
}

/// Makes a change, or validates it in a dry run. `fill` derives the items of the report from the answers. The failures
/// that it leaves are added to the report.
///
/// Fails with exit code 6 in the cases that [`carry_out`] names.
pub async fn send<T>(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    report: &mut Report<T>,
    mut fill: impl FnMut(&mut Report<T>, &mut Sent),
) -> Result<Sent, CliError> {
    report.applied = Some(!change.dry_run);
    if let Some(name) = reviewed.missing_topic(&report.failures) {
        context.statement(format!(
            "nothing is changed, because the command deletes records and \"{name}\" may be a stray word"
        ));
        report.items.clear();
        return Ok(Sent::default());
    }

    let unmatched = std::mem::take(&mut context.unmatched_patterns);
    if reviewed.review().risk == Risk::Lossy {
        unmatched.iter().for_each(|pattern| context.note(format!("no topic matches \"{pattern}\"")));
    }

    let mut sent = start(context, reviewed, change, &report.failures).await?;
    fill(report, &mut sent);
    report.failures.extend(sent.failures.drain(..).map(|(_, failure)| failure));
    if sent.steps == 0 && report.failures.is_empty() {
        // Outdated metadata does not prove that there is nothing to change.
        report.failures.extend(unconfirmed::outdated(&context.client().await?));
    }
    // A target that could not be read may need the change.
    if changes_nothing(reviewed.review())
        && report.failures.is_empty()
        && let Some(place) = confirm::place(context, &reviewed.review().operations)
    {
        context.status(format!("{place}: nothing to change"));
    }

    if !change.dry_run && sent.steps > 0 {
        // The data of single waves must not stand in for a change that cannot be undone as a whole.
        context.open_change.iter_mut().for_each(|entry| entry.so_far = None);
        record_result(
            context,
            reviewed.intent().undoes.as_deref(),
            Ok(sent.undo.take()),
            with_effect(outcome_of(report), &sent),
            &mut report.failures,
        )?;
    }
    Ok(sent)
}

/// Like [`send`], for a report with the planned changes. Prints those whose `target` has not failed.
pub async fn send_rows<T: Item>(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    mut report: Report<T>,
    target: impl Fn(&T) -> Target,
) -> Result<Exit, CliError> {
    send(context, reviewed, change, &mut report, |report, sent| {
        report.items.retain(|row| sent.is_made(&target(row)))
    })
    .await?;
    context.show(&report)
}

/// Confirms and sends a change, and leaves its journal entry open unless it fails. It is boxed, so that it is compiled once.
fn start<'a>(
    context: &'a mut Context,
    reviewed: &'a Reviewed,
    change: &'a ChangeArgs,
    left_out: &'a [Failure],
) -> Pin<Box<dyn Future<Output = Result<Sent, CliError>> + 'a>> {
    Box::pin(async move {
        let review = reviewed.review();
        let client = context.client().await?;
        if changes_nothing(review) {
            return Ok(Sent::default());
        }

        let permitted = check_and_confirm(context, reviewed, change, left_out).await?;
        let Some(PermittedChange { cluster_id }) = permitted else {
            return kr_ops::send::validate(&client, reviewed.intent()).await;
        };
        context.open_change = open_journal_entry(context, reviewed, cluster_id);
        send_confirmed(context, &client, reviewed).await
    })
}

fn changes_nothing(review: &Review) -> bool {
    review.targets.is_empty() && review.effects.is_empty()
}

async fn send_confirmed(
    context: &mut Context,
    client: &Client,
    reviewed: &Reviewed,
) -> Result<Sent, CliError> {
    let sent = async {
        let passwords = passwords::resolve_deferred(reviewed.intent(), &read::caller(client), context)?;
        let has_moves =
            reviewed.intent().changes.iter().any(|change| matches!(change, Change::MoveReplicas(_)));
        if has_moves && context.interruption_hints.is_empty() {
            context.interruption_hints =
                reassignment::interruption_hints("run the same command again to finish");
        }
        let options = SendOptions { moves: reassignment::environment(client, context), passwords };
        kr_ops::send::send(client, reviewed, &options, context).await
    };
    let sent = sent.await;
    sent.or_else(|error| {
        record_result(context, None, Err(error), Outcome::Failed, &mut []).map(|()| Sent::default())
    })
}

/// Makes the changes of `kr dev up --file` without a question. A cluster that was just created has nothing to lose, so only
/// the others get findings and a journal entry.
pub async fn send_to_dev_cluster(
    context: &mut Context,
    client: &Client,
    intent: Intent,
    is_new: bool,
) -> Result<Sent, CliError> {
    let state = Box::pin(read::state(client, &intent.changes)).await?;
    let reviewed = Reviewed::of(&state, Intent { overrides: Overrides::All, ..intent });
    if !is_new && !reviewed.review().targets.is_empty() {
        print_harm(context, reviewed.review());
        context.open_change =
            open_journal_entry(context, &reviewed, cluster_identity(client, &context.environment));
    }
    let mut sent = send_confirmed(context, client, &reviewed).await?;
    let outcome = if sent.failures.is_empty() { Outcome::Done } else { Outcome::Partly };
    let mut failures: Vec<_> = sent.failures.iter().map(|(_, failure)| failure.clone()).collect();
    record_result(context, None, Ok(sent.undo.take()), with_effect(outcome, &sent), &mut failures)
        .map(|()| sent)
}

/// Makes a change with its own sender, and prints the report.
/// If there is nothing to change, because it has no targets or the report
/// no items, it only prints the report.
///
/// The arguments and errors are those of [`carry_out`].
pub async fn make<T: Item>(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    mut report: Report<T>,
    send: impl AsyncFnOnce(&mut Context, &mut Report<T>) -> Result<Option<UndoData>, CliError>,
) -> Result<Exit, CliError> {
    report.applied = Some(!change.dry_run);
    if !reviewed.review().targets.is_empty() && !report.items.is_empty() {
        carry_out(context, reviewed, change, &mut report, send).await?;
    }
    context.show(&report)
}

/// Makes a change and returns true if it was made. In a dry run it returns false without calling `send`, and the client
/// rejects all requests that change something.
///
/// `report` initially contains the planned changes. `send` moves those that failed to the failures, and returns the
/// data for an undo. If `send` returns an error, the change is recorded as failed.
///
/// Returns the errors of `send`. It also fails with exit code 6 if the context is read-only, the cluster is not the
/// expected one, the change exceeds `max_blast`, the user declines, or a confirmation is required without a terminal.
pub async fn carry_out<T>(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    report: &mut Report<T>,
    send: impl AsyncFnOnce(&mut Context, &mut Report<T>) -> Result<Option<UndoData>, CliError>,
) -> Result<bool, CliError> {
    let permitted = check_and_confirm(context, reviewed, change, &report.failures).await?;
    let Some(PermittedChange { cluster_id }) = permitted else { return Ok(false) };
    context.open_change = open_journal_entry(context, reviewed, cluster_id);
    let sent = send(context, report).await;
    record_result(
        context,
        reviewed.intent().undoes.as_deref(),
        sent,
        outcome_of(report),
        &mut report.failures,
    )
    .map(|()| true)
}

/// Closes the journal entry of a change, and marks failures with an unknown outcome. Returns the error in `sent`, if any.
///
/// `undone` is the id of the journal entry that the change undoes. It is not generic, so that it is compiled once.
fn record_result(
    context: &mut Context,
    undone: Option<&str>,
    sent: Result<Option<UndoData>, CliError>,
    reported: Outcome,
    failed: &mut [Failure],
) -> Result<(), CliError> {
    if let Some(mut entry) = context.open_change.take() {
        let undo = if sent.as_ref().is_err_and(CliError::is_unknown_outcome) {
            entry.take_possible_undo()
        } else {
            entry.so_far.take()
        };
        let end = change_end(&sent, reported, failed, undo);
        let is_complete = matches!(end.outcome, Outcome::Done | Outcome::Unchanged);
        let undone = if is_complete { undone } else { None };
        entry.close(context, end, undone);
    }

    for failure in failed.iter_mut().filter(|failure| failure.is_unknown_outcome()) {
        failure.hint = Some(UNKNOWN_OUTCOME.to_owned());
    }
    match sent {
        Ok(_) => Ok(()),
        Err(error) if error.is_unknown_outcome() => Err(error.hint(UNKNOWN_OUTCOME)),
        Err(error) => Err(error),
    }
}

/// Describes the end of a change for the journal. `partial_undo` is the undo data of the parts that were completed.
fn change_end(
    sent: &Result<Option<UndoData>, CliError>,
    reported: Outcome,
    failed: &[Failure],
    partial_undo: Option<UndoData>,
) -> ChangeEnd {
    let at = Timestamp::now().to_string();
    match sent {
        Ok(undo) => {
            let outcome = match reported {
                Outcome::Done if undo.as_ref().is_some_and(UndoData::shows_no_effect) => Outcome::Unchanged,
                outcome => outcome,
            };
            let failures = failed.iter().map(|failure| failure.message.clone()).collect();
            ChangeEnd { at, outcome, failures, undo: undo.clone().or(partial_undo) }
        }
        Err(error) => {
            // An interrupted change may have been made partly.
            let outcome = if error.is_unknown_outcome() || error.kind == Kind::Interrupted {
                Outcome::Unknown
            } else if partial_undo.is_some() {
                Outcome::Partly
            } else {
                Outcome::Failed
            };
            ChangeEnd { at, outcome, failures: vec![with_causes(error)], undo: partial_undo }
        }
    }
}

/// Derives the journal outcome from a report.
fn outcome_of<T>(report: &Report<T>) -> Outcome {
    match (report.failures.is_empty(), report.items.is_empty()) {
        (true, _) => Outcome::Done,
        _ if report.failures.iter().any(Failure::is_unknown_outcome) => Outcome::Unknown,
        (false, true) => Outcome::Failed,
        (false, false) => Outcome::Partly,
    }
}

/// Corrects the outcome of steps that have changed nothing, so that `kr undo last` skips them.
fn with_effect(outcome: Outcome, sent: &Sent) -> Outcome {
    match outcome {
        Outcome::Done if !sent.has_effect => Outcome::Unchanged,
        Outcome::Partly if !sent.has_effect => Outcome::Failed,
        outcome => outcome,
    }
}

//! Changes to a cluster. A command describes its change as data, and [`review`] gives the verdict of [`kr_ops::review`].
//! [`make`] then asks for confirmation, permits the operations in the client, writes to the journal, lets the command send
//! its requests, records the result, and prints the report. [`carry_out`] does the same without printing.
//!
//! ```text
//! let reviewed = change::review(context, Change::DeleteGroups(groups).into()).await?;
//! let report = Report::of(rows);             // the planned changes
//! change::make(context, &reviewed, &args.change, report, async |_, report| {
//!     report.record(client.delete_groups(&ids).await, |row| row.group.clone());      // the failed ones
//!     Ok(undo)
//! })
//! .await
//! ```
//! A command cannot bypass the review: only [`review`] creates a [`Reviewed`], and the client rejects the operations that
//! no such change has ([`kr_client::safety`]).
//!
//! A dry run fails where the real run is known to fail. This module checks the limits of the context, the support of
//! the requests and the rights on the cluster. Commands check the rights on topics and groups with [`kr_ops::denied`].

use std::collections::BTreeSet;

use jiff::Timestamp;
use kr_client::journal::{ChangeEnd, Outcome};
use kr_client::safety::Guard;
use kr_client::undo::UndoData;
use kr_ops::change::{Change, Intent, Source};
use kr_ops::error::Kind;
use kr_ops::observer::warn_each;
use kr_ops::report::{Failure, Report};
use kr_ops::review::state::State;
use kr_ops::review::verdict::Warning;
use kr_ops::review::{Review, Risk, read, wait};
use kr_registry::Registry;
use kr_text::causes::with_causes;

use crate::args::ChangeArgs;
use crate::cluster_identity::cluster_identity;
use crate::confirm::{Question, confirm_for};
use crate::context::Context;
use crate::context::open_change::open_journal_entry;
use crate::error::{CliError, Exit};
use crate::output::Item;

/// Added to errors that leave open whether the cluster made the change.
const UNKNOWN_OUTCOME: &str = "the cluster may have made the change anyway: check before you repeat it";

/// Change that the review has not refused.
pub struct Reviewed {
    intent: Intent,
    review: Review,
}

impl Reviewed {
    /// Returns the identities of its harmful consequences, for a saved plan.
    pub fn consequences(&self) -> BTreeSet<String> {
        self.review.consequences()
    }
}

/// Reviews a change and prints its warnings. Fails with exit code 6 if it is refused.
pub async fn review(context: &mut Context, intent: Intent) -> Result<Reviewed, CliError> {
    let review = verdict(context, &intent).await?;
    review.warnings.iter().for_each(|warnings| print_warnings(context, warnings));
    review.check()?;
    intent.accepted.iter().try_for_each(|accepted| review.check_accepted(accepted))?;
    Ok(Reviewed { intent, review })
}

/// Prints the harmful consequences of a change that this command only plans.
pub async fn preview(context: &mut Context, change: Change) -> Result<(), CliError> {
    for mut warnings in verdict(context, &change.into()).await?.warnings {
        warnings.retain(|warning| warning.key.is_some());
        print_warnings(context, &warnings);
    }
    Ok(())
}

async fn verdict(context: &mut Context, intent: &Intent) -> Result<Review, CliError> {
    let mut state = State::default();
    if !intent.changes.iter().all(Change::is_of_registry) {
        let client = context.client().await?;
        // The review discards the gaps in what it reads about access, so the earlier ones must be taken first.
        context.collect_incomplete();
        state = read::state(&client, &intent.changes).await?;
    }
    Ok(kr_ops::review::review(&state, intent))
}

fn print_warnings(context: &mut Context, warnings: &[Warning]) {
    warn_each(context, warnings.iter().map(|warning| warning.text.clone()));
}

/// Makes a change and prints the report. If there is nothing to change, because it has no targets or the report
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
    if !reviewed.review.targets.is_empty() && !report.items.is_empty() {
        carry_out(context, reviewed, change, &mut report, send).await?;
    }
    context.show(&report)
}

/// Like [`make`], for requests that the cluster can validate without a change. In a dry run, it calls `send` with true
/// to do only that.
pub async fn make_or_validate<T: Item>(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    mut report: Report<T>,
    send: impl AsyncFn(&mut Report<T>, bool) -> Result<Option<UndoData>, CliError>,
) -> Result<Exit, CliError> {
    report.applied = Some(!change.dry_run);
    if !carry_out(context, reviewed, change, &mut report, async |_, report| send(report, false).await).await?
    {
        send(&mut report, true).await?;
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
    undo_change(context, reviewed, change, None, report, send).await
}

/// Like [`carry_out`], for a change that undoes another one. The journal records this.
pub async fn undo_change<T>(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    undone: Option<&str>,
    report: &mut Report<T>,
    send: impl AsyncFnOnce(&mut Context, &mut Report<T>) -> Result<Option<UndoData>, CliError>,
) -> Result<bool, CliError> {
    let Some(PermittedChange { cluster_id }) = check_and_confirm(context, &reviewed.review, change).await?
    else {
        return Ok(false);
    };
    // `kr apply` and `kr undo` wait between their steps themselves.
    if let (Source::Command, [step]) = (reviewed.intent.source, reviewed.intent.changes.as_slice())
        && !step.is_of_registry()
    {
        wait::until_ready(&context.client().await?, step, context).await?;
    }
    context.open_change = open_journal_entry(context, &reviewed.review, cluster_id);
    let sent = send(context, report).await;
    record_result(context, undone, sent, outcome_of(report), &mut report.failures).map(|()| true)
}

/// Closes the journal entry of a change, and marks failures with an unknown outcome. It is not generic, so that it is
/// compiled once.
fn record_result(
    context: &mut Context,
    undone: Option<&str>,
    sent: Result<Option<UndoData>, CliError>,
    reported: Outcome,
    failed: &mut [Failure],
) -> Result<(), CliError> {
    let mut entry = context.open_change.take();
    let so_far = entry.as_mut().and_then(|entry| entry.so_far.take());
    let (outcome, failures, undo) = match &sent {
        Ok(undo) => {
            let failures = failed.iter().map(|failure| failure.message.clone()).collect();
            let outcome = match reported {
                Outcome::Done if undo.as_ref().is_some_and(UndoData::shows_no_effect) => Outcome::Unchanged,
                outcome => outcome,
            };
            (outcome, failures, undo.clone().or(so_far))
        }
        // An interrupted change may have been made partly.
        Err(error) if is_unknown(error) || error.kind == Kind::Interrupted => {
            (Outcome::Unknown, vec![with_causes(error)], so_far)
        }
        Err(error) => {
            let outcome = if so_far.is_some() { Outcome::Partly } else { Outcome::Failed };
            (outcome, vec![with_causes(error)], so_far)
        }
    };
    if let Some(entry) = entry {
        let undone = undone.filter(|_| matches!(outcome, Outcome::Done | Outcome::Unchanged));
        entry.close(context, ChangeEnd { at: Timestamp::now().to_string(), outcome, failures, undo }, undone);
    }
    for failure in failed.iter_mut().filter(|failure| failure.is_unknown_outcome()) {
        failure.hint = Some(UNKNOWN_OUTCOME.to_owned());
    }
    sent.map(drop).map_err(|error| if is_unknown(&error) { error.hint(UNKNOWN_OUTCOME) } else { error })
}

/// Makes a change that consists of one request for one target, which `row` describes.
///
/// Returns the same errors as [`make`].
pub async fn make_one<T: Item>(
    context: &mut Context,
    reviewed: &Reviewed,
    change: &ChangeArgs,
    row: T,
    target: impl Into<String>,
    send: impl Future<Output = Result<(), kr_client::Error>>,
) -> Result<Exit, CliError> {
    make(context, reviewed, change, Report::of(vec![row]), async |_, report| {
        if let Err(error) = send.await {
            report.fail(target, &error, |_| true);
        }
        Ok(None)
    })
    .await
}

/// Change that was permitted.
struct PermittedChange {
    cluster_id: Option<String>,
}

/// Checks a change against the options, the context and the user's answer. Returns `None` for a dry run.
async fn check_and_confirm(
    context: &mut Context,
    review: &Review,
    change: &ChangeArgs,
) -> Result<Option<PermittedChange>, CliError> {
    let is_of_registry = review.operations.iter().any(|operation| operation.is_of_registry());
    let registry = is_of_registry.then(|| context.required_registry()).transpose()?;
    // A registry is changed without its brokers, unless the context wants to know the cluster.
    let is_only_of_registry =
        is_of_registry && review.operations.iter().all(|operation| operation.is_of_registry());
    let client = match is_only_of_registry && context.config.safety.expect_cluster_id.is_none() {
        true => None,
        false => Some(context.client().await?),
    };
    let guards =
        || registry.iter().map(Registry::guard).chain(client.iter().map(|client| &*client.options().guard));
    if context.config.safety.read_only && !change.dry_run {
        let name = context.config.context_name().unwrap_or_default();
        let message = format!("did not {}: context \"{name}\" is read-only", review.action);
        return Err(CliError::new(Kind::Refused, message)
            .hint("use --dry-run to see what it would do, or select another context"));
    }
    let cluster_id = client.as_ref().and_then(|client| client.view().cluster_id.clone());
    check_limits(context, review, cluster_id.as_deref())?;
    if change.dry_run {
        guards().for_each(Guard::begin_dry_run);
        if let Some(client) = &client {
            client.check_operations(&review.operations).await?;
        }
        return Ok(None);
    }
    // The user should know what the preview could not see before answering.
    context.print_incomplete();
    let urls = registry.as_ref().map(|registry| registry.urls().join(","));
    ask_if_required(context, review, change, cluster_id.as_deref(), urls.as_deref())?;
    for operation in &review.operations {
        guards().for_each(|guard| guard.consent(*operation));
    }
    Ok(Some(PermittedChange {
        cluster_id: client.and_then(|client| cluster_identity(&client, &context.environment)),
    }))
}

/// Returns an error if the context expects another cluster, or allows only smaller changes.
fn check_limits(context: &Context, review: &Review, cluster_id: Option<&str>) -> Result<(), CliError> {
    let safety = &context.config.safety;
    let refused = |why: String| CliError::new(Kind::Refused, format!("did not {}: {why}", review.action));
    if let Some(expected) = &safety.expect_cluster_id
        && cluster_id != Some(expected.as_str())
    {
        let found = cluster_id.unwrap_or("unknown");
        return Err(refused(format!("connected to cluster {found}, but the context expects {expected}"))
            .hint("the configured addresses now belong to another cluster; check bootstrap_servers"));
    }
    let Some(most) = safety.max_blast else { return Ok(()) };
    let size = if review.partitions > most {
        format!("changes {} partitions", review.partitions)
    } else if review.targets.len() > most {
        format!("has {} targets", review.targets.len())
    } else {
        return Ok(());
    };
    Err(refused(format!("it {size}, but the context allows only {most} per command (max_blast)"))
        .hint("run it in smaller steps, or select a context with a higher limit"))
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

/// Returns true if the cluster may have made the change although the request failed.
fn is_unknown(error: &CliError) -> bool {
    error.source.as_ref().is_some_and(|cause| {
        cause.downcast_ref().is_some_and(kr_client::Error::may_have_been_done)
            || cause.downcast_ref().is_some_and(kr_registry::Error::may_have_been_done)
    })
}

/// Asks for confirmation if the risk or the context requires it.
fn ask_if_required(
    context: &mut Context,
    review: &Review,
    change: &ChangeArgs,
    cluster_id: Option<&str>,
    registry: Option<&str>,
) -> Result<(), CliError> {
    let is_protected = context.config.safety.protects(&review.operations);
    let is_typed = is_protected || context.config.safety.type_name;
    let typed = is_typed.then(|| match review.targets.as_slice() {
        [one] => one.clone(),
        _ => context.config.context_name().unwrap_or("yes").to_owned(),
    });
    let risk = if is_protected { Risk::Lossy } else { review.risk };
    let question = Question {
        action: &review.action,
        effects: &review.effects,
        cluster_id,
        type_to_agree: typed.as_deref(),
        without_person: "check it with --dry-run, then repeat with --yes",
    };
    match risk {
        Risk::Routine => Ok(()),
        Risk::Careful if !context.io.is_interactive() => Ok(()),
        // The name of a protected target must be typed, and `--yes` in a script does not replace that.
        _ if is_protected && !context.io.is_interactive() => {
            let message = format!(
                "did not {}: the context protects this operation, and --yes does not override that",
                review.action
            );
            Err(CliError::new(Kind::Refused, message)
                .hint("run it at a terminal, or select a context that does not protect it"))
        }
        _ => confirm_for(registry, context, &question, change.confirm.yes && !is_protected),
    }
}

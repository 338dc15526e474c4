//! Gets the review of a change from [`kr_ops::review`], and shows it as text or JSON.

use kr_ops::change::{Change, Intent};
use kr_ops::finding::{Finding, FindingType, Overrides};
use kr_ops::review::state::State;
use kr_ops::review::{Review, Reviewed, Risk, read};

use crate::context::Context;
use crate::error::CliError;

/// Replaces the advice for mistyped words by the corrected line, if the user has typed all of them.
pub(super) fn with_corrected_line(mut refusal: CliError, review: &Review, context: &Context) -> CliError {
    let corrections: Vec<_> = review.refusals.iter().flat_map(|mistake| &mistake.corrections).collect();
    let mut words = context.ui.typed_words.clone();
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

/// Fails with exit code 6 if the review of a stream has refusals, and otherwise prints its findings.
pub fn enforce(context: &mut Context, review: &Review) -> Result<(), CliError> {
    review.check().inspect_err(|_| context.change.review = Some(document(review)))?;
    review.findings.iter().for_each(|of_kind| context.print_findings(of_kind));
    Ok(())
}

/// Prints the harmful consequences of a change that this command only plans.
pub async fn preview(context: &mut Context, change: Change) -> Result<(), CliError> {
    if context.change.dialog.is_some() {
        // The dialog shows the review of the command that runs the plan.
        return Ok(());
    }
    let reviewed = read_and_review(context, Intent { overrides: Overrides::All, ..change.into() }).await?;
    print_harm(context, reviewed.review());
    Ok(())
}

/// Reviews changes that this command only compares. The JSON document gets the review, also with its refusals.
pub async fn review_only(context: &mut Context, intent: Intent) -> Result<Reviewed, CliError> {
    let reviewed = read_and_review(context, intent).await?;
    context.change.review = Some(document(reviewed.review()));
    Ok(reviewed)
}

/// Reads the state that the changes touch, and reviews them.
pub(super) async fn read_and_review(context: &mut Context, intent: Intent) -> Result<Reviewed, CliError> {
    let mut state = State::default();
    if !intent.changes.iter().all(Change::is_of_service) {
        let client = context.client().await?;
        // The review discards the gaps in what it reads about access, so the earlier ones must be taken first.
        context.collect_incomplete();
        state = Box::pin(read::state(&client, &intent.changes)).await?;
    }
    Ok(Reviewed::of(&state, intent))
}

pub(super) fn print_harm(context: &mut Context, review: &Review) {
    for mut of_kind in review.findings.iter().cloned() {
        of_kind.retain(|finding| finding.kind != FindingType::Note);
        context.print_findings(&of_kind);
    }
}

/// Returns the field `review` of a JSON document.
pub(super) fn document(review: &Review) -> serde_json::Value {
    let finding = |finding: &Finding| serde_json::json!({ "type": finding.kind.name(), "id": finding.kind.id(), "message": finding.text });
    let warnings = review.all_findings().filter(|finding| finding.kind != FindingType::Note);
    serde_json::json!({
        "action": review.action,
        "risk": review.risk,
        "needs_yes": review.risk == Risk::Lossy,
        "effects": review.rows.iter().map(ToString::to_string).chain(review.effects.clone()).collect::<Vec<_>>(),
        "warnings": warnings.map(|warning| &warning.text).collect::<Vec<_>>(),
        "refusals": review.refusals.iter().map(|refusal| &refusal.text).collect::<Vec<_>>(),
        "findings": review.refusals.iter().chain(review.all_findings()).chain(&review.requested).map(finding).collect::<Vec<_>>(),
        "partitions": review.predicted,
    })
}

/// Describes what a real run needs.
pub(super) fn needed_consent(context: &Context, review: &Review) -> &'static str {
    let safety = &context.config.safety;
    if safety.read_only {
        ", if the context were not read-only"
    } else if safety.protects(&review.operations) {
        ", after a typed confirmation"
    } else if review.risk == Risk::Lossy {
        ", after a confirmation or with --yes"
    } else {
        ""
    }
}

//! Words the review of a change as a [`ChangeSummary`]: for a dry run, for the question, and for the result.

use kr_ops::report::Failure;
use kr_ops::review::row::{self, ReviewRow, Sign};
use kr_ops::review::{Review, Reviewed};
use kr_ops::send::Sent;
use kr_text::list::first_lines;
use kr_text::message::Level;
use kr_text::sentence::capitalized;

use super::confirm;
use super::verdict::needed_consent;
use crate::context::Context;
use crate::output::change_summary::ChangeSummary;

/// Maximum number of lines with objects in a question, so that its first line stays in reach.
const QUESTION_LINES_MAX: usize = 40;

/// Maximum number of failed targets that the question lists.
const FAILURES_MAX: usize = 15;

const NOTHING_TO_CHANGE: &str = "Nothing to change";

/// Keeps all that the question would show, without the changes that the cluster has rejected.
pub(super) fn keep_dry_run(context: &mut Context, reviewed: &Reviewed, validated: &Sent) {
    let review = reviewed.review();
    let rows = reviewed.valid_rows(validated);
    if review.changes_nothing() || rows.is_empty() && !review.rows.is_empty() {
        context.change.output.result = Some(context.new_summary(NOTHING_TO_CHANGE.to_owned()));
        return;
    }
    // The dialog of the TUI has the other parts of the review.
    if context.change.dialog.is_some() {
        context.change.output.result =
            (!rows.is_empty()).then(|| ChangeSummary { rows, ..Default::default() });
        return;
    }

    let action = if rows.len() == review.rows.len() { review.action.clone() } else { row::action(&rows) };
    let place =
        confirm::place(context, &review.operations).map(|place| format!(" {place}")).unwrap_or_default();
    let headline = format!("Would {action}{place}{}", needed_consent(context, review));
    context.change.output.dry_run = Some(ChangeSummary {
        rows,
        effects: review.effects.clone(),
        findings: context.take_findings(),
        ..context.new_summary(headline)
    });
}

/// Returns the lines of the question after the first. `left_out` are the targets that have already failed.
pub(super) fn question(context: &mut Context, review: &Review, left_out: &[Failure]) -> ChangeSummary {
    let (failures, more) = first_lines(left_out, FAILURES_MAX);
    let errors = failures.iter().map(|failure| Level::Error.message(&failure.message));
    ChangeSummary {
        rows: review.rows.clone(),
        effects: review.effects.clone(),
        findings: context.take_findings(),
        remarks: errors.chain(more.map(|more| Level::Error.message(more))).collect(),
        lines_max: (context.io.can_ask() && !context.wants_details()).then_some(QUESTION_LINES_MAX),
        ..context.new_summary(String::new())
    }
}

/// Keeps the changes that were made. Those that the user has just confirmed are only counted.
pub(super) fn keep_result(context: &mut Context, reviewed: &Reviewed, sent: &Sent) {
    let review = reviewed.review();
    if review.rows.is_empty() && !review.changes_nothing() {
        return;
    }

    let mut rows = reviewed.made_rows(sent);
    let headline = result_headline(&rows);
    let is_as_confirmed = context.change.was_asked && rows.len() == review.rows.len();
    if is_as_confirmed && context.io.stdout_is_terminal && context.change.preview.is_none() {
        rows.clear();
    }
    context.change.output.result = Some(ChangeSummary { rows, ..context.new_summary(headline) });
}

fn result_headline(rows: &[ReviewRow]) -> String {
    if rows.iter().all(|row| row.sign == Sign::Keep) {
        return NOTHING_TO_CHANGE.to_owned();
    }
    capitalized(&row::tally(rows, |sign, objects| format!("{} {objects}", sign.past_verb())))
}

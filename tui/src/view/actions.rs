//! Menu of actions, and the dialog of a change.

use kr_ops::review::Risk;
use kr_text::message::{Level, Message};
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout};
use ratatui::text::Line;

use super::record_editor;
use super::text::wrap;
use super::widgets::{self, input_line, paragraph, window};
use crate::change::dialog::{ActionEntry, ChangeProgress, Dialog};
use crate::change::record_editor::RecordEditor;
use crate::change::{ChangeRequest, ChangeReview, RiskLevel};
use crate::model::{Model, is_menu_word};
use crate::theme::{Theme, Tone};

/// Columns of the top border that a title cannot use.
const TITLE_MARGIN: usize = 6;

/// Returns the title of a menu with the text that was typed in it.
pub fn menu_title(model: &Model, title: &str) -> String {
    if is_menu_word(&model.menu_text) { format!("{title}: {}", model.menu_text) } else { title.to_owned() }
}

/// Draws the actions for the selected row.
pub fn menu(frame: &mut Frame<'_>, model: &Model, offers: &[ActionEntry], cursor: Option<usize>) {
    let theme = model.theme;
    let width = frame.area().width.saturating_sub(4).min(96);
    let hint =
        if cursor.is_some() { "enter continues, esc closes" } else { "type or select an action, esc closes" };
    let area = window(frame, theme, (width, offers.len() as u16 + 2), &menu_title(model, "Actions"), hint);
    let line = |offer: &ActionEntry| {
        let sign = format!("{:<10}", offer.level.sign());
        let tone = if offer.level == RiskLevel::Deletion { Tone::Bad } else { Tone::Note };
        match &offer.obstacle {
            Some(obstacle) => {
                theme.dim(format!("{sign}{}  ", offer.title)) + theme.span(obstacle, Tone::Warn)
            }
            None => theme.span(sign, tone) + theme.plain(&offer.title),
        }
    };
    let lines = offers.iter().map(line).collect();
    match cursor {
        Some(cursor) => widgets::menu(frame, theme, area, lines, cursor),
        None => paragraph(frame, theme, area, lines, 0),
    }
}

/// Draws the dialog of a change.
pub fn dialog(frame: &mut Frame<'_>, model: &Model, dialog: &Dialog) {
    let theme = model.theme;
    let screen = frame.area();
    let width = screen.width.saturating_sub(4).min(120);
    let inner = width.saturating_sub(4);

    let title = title(dialog);
    let mut lines = Vec::new();
    // The frame cuts a long title off, and its end names the cluster.
    if theme.plain(&title).width() + TITLE_MARGIN > usize::from(width) {
        lines.extend(wrap(theme.plain(&title), inner, 0));
    }
    lines.extend(body(model, dialog, inner));

    let footer = foot(theme, dialog, inner);
    let height = (lines.len() + footer.len() + 2).min(usize::from(screen.height.saturating_sub(2))) as u16;
    let area = window(frame, theme, (width, height), &title, keys_hint(dialog));
    // The input remains visible even if the review is long.
    let [upper, lower] =
        Layout::vertical([Constraint::Fill(1), Constraint::Length(footer.len() as u16)]).areas(area);
    paragraph(frame, theme, upper, lines, dialog.top);
    paragraph(frame, theme, lower, footer, 0);
}

fn title(dialog: &Dialog) -> String {
    let title = match (&dialog.progress, &dialog.review) {
        (ChangeProgress::Done(ran), None) if ran.code == 0 => "Nothing to change",
        (ChangeProgress::Done(_), None) => "Cannot make this change",
        (ChangeProgress::Done(ran), Some(_)) if ran.code == 0 => "Done",
        (ChangeProgress::Done(_), Some(_)) => "Failed, or done in part",
        (_, None) => "Reviewing the change",
        (_, Some(review)) => return question(&dialog.change, review),
    };
    title.to_owned()
}

fn question(change: &ChangeRequest, ChangeReview { action, place, .. }: &ChangeReview) -> String {
    if let ChangeRequest::WriteRecord(write) = change {
        return format!("Send this record to {} {place}?", write.record.topic);
    }
    let mut letters = action.chars();
    let first: String = letters.next().into_iter().flat_map(char::to_uppercase).collect();
    format!("{first}{} {place}?", letters.as_str())
}

/// Returns the review or the result, and then the equivalent command or the preview of an edited record.
fn body(model: &Model, dialog: &Dialog, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let mut lines = match &dialog.progress {
        ChangeProgress::Trying => vec![theme.line("reading the cluster; nothing is changed yet", Tone::Dim)],
        ChangeProgress::Asking => {
            dialog.review.iter().flat_map(|review| review_lines(theme, review, width)).collect()
        }
        ChangeProgress::Doing => vec![theme.line("running", Tone::Dim)],
        ChangeProgress::Done(ran) => {
            [table(theme, &ran.output), messages(theme, &ran.messages, width)].concat()
        }
    };

    match dialog.editor() {
        Some(editor) if dialog.progress == ChangeProgress::Asking => {
            lines.extend(record_editor::preview(theme, editor, width));
        }
        Some(_) => {}
        None => {
            let command = dialog.change.command(false, &model.settings.dev_name);
            lines.push(Line::default());
            lines.extend(wrap(
                theme.dim(format!("$ {}", command.line(&model.settings.cli_options))),
                width,
                2,
            ));
        }
    }
    lines
}

/// Returns the warnings of a review, and then its effects.
fn review_lines(theme: Theme, review: &ChangeReview, width: u16) -> Vec<Line<'static>> {
    let warnings = review.warnings.iter().map(|text| theme.span(format!("warning: {text}"), Tone::Warn));
    let mut lines: Vec<_> = warnings.flat_map(|warning| wrap(warning, width, 2)).collect();
    lines.extend(messages(theme, &review.messages, width));

    lines.extend(review.effects.iter().flat_map(|effect| wrap(theme.plain(effect), width, 2)));
    if !lines.is_empty() && !review.table.is_empty() {
        lines.push(Line::default());
    }
    lines.extend(table(theme, &review.table));
    lines
}

fn keys_hint(dialog: &Dialog) -> &'static str {
    let is_edited = dialog.editor().is_some();
    let can_rebase = dialog.editor().is_some_and(RecordEditor::can_rebase);
    let has_form = dialog.form.is_some();
    match (&dialog.progress, &dialog.word) {
        (ChangeProgress::Trying, _) => "esc closes",
        (ChangeProgress::Asking, None) if can_rebase => {
            "y sends it, n applies your change to the newest, esc edits"
        }
        (ChangeProgress::Asking, Some(_)) if can_rebase => {
            "enter sends it, ctrl-n applies your change to the newest, esc edits"
        }
        (ChangeProgress::Asking, None) if is_edited => "y sends it, esc returns to the editor",
        (ChangeProgress::Asking, Some(_)) if is_edited => "enter sends it, esc returns to the editor",
        (ChangeProgress::Asking, None) if has_form => "y sends it, tab edits, esc cancels",
        (ChangeProgress::Asking, Some(_)) if has_form => {
            "enter sends it, tab edits, up down scroll, esc cancels"
        }
        (ChangeProgress::Asking, None) => "y sends it, esc cancels",
        (ChangeProgress::Asking, Some(_)) => "enter sends it, up down scroll, esc cancels",
        (ChangeProgress::Doing, _) if is_edited => "waiting for the broker",
        (ChangeProgress::Doing, _) => "esc closes, the change continues",
        (ChangeProgress::Done(_), _) => "up down scroll, esc closes",
    }
}

fn foot(theme: Theme, dialog: &Dialog, width: u16) -> Vec<Line<'static>> {
    let is_lossy = dialog.review.as_ref().is_some_and(|review| review.risk == Risk::Lossy);
    let tone = if is_lossy { Tone::Bad } else { Tone::Warn };
    match (&dialog.progress, &dialog.word) {
        // The input has its own line. If it is too long, its end is shown.
        (ChangeProgress::Asking, Some(word)) => vec![
            Line::default(),
            theme.plain("type ") + theme.span(word, tone) + theme.plain(" to confirm"),
            input_line(theme, "> ", &dialog.typed, width),
        ],
        // Text other than `y` confirms nothing, but remains visible.
        (ChangeProgress::Asking, None) if !dialog.typed.is_empty() => vec![
            Line::default(),
            input_line(theme, "> ", &dialog.typed, 28) + theme.plain("  is not y: nothing was sent"),
        ],
        _ => Vec::new(),
    }
}

/// Returns the standard output of a command, which was laid out for the width of the dialog.
fn table(theme: Theme, output: &str) -> Vec<Line<'static>> {
    output.lines().map(|line| theme.line(line, Tone::Plain)).collect()
}

/// Returns the lines for the messages of a command.
fn messages(theme: Theme, messages: &[Message], width: u16) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for message in messages {
        let tone =
            if matches!(message.level, Level::Error | Level::Warning) { Tone::Warn } else { Tone::Plain };
        lines.extend(wrap(theme.span(message.to_string(), tone), width, 2));
    }
    lines
}

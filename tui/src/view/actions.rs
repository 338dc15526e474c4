//! Menu of actions, inputs for changes, and the dialog of a change.

use ratatui::layout::Rect;

use crate::act::dialog::{ActionEntry, ChangeProgress, Dialog, IncompleteChange};
use crate::act::{CommandResult, RiskLevel};
use crate::model::Model;
use crate::theme::{Part, Tone};

use super::overlays::window;
use super::painter::{Line, Painter};

/// Draws the actions for the selected row.
pub fn menu(painter: &mut Painter<'_>, screen: Rect, offers: &[ActionEntry], cursor: usize) {
    let width = screen.width.saturating_sub(4).min(96);
    let height = (offers.len() as u16 + 2).min(screen.height.saturating_sub(2));
    let area = window(painter, screen, width, height, "Actions", "enter continues, esc closes");
    let room = usize::from(area.height);
    let top = (cursor + 1).saturating_sub(room);
    for (row, offer) in offers.iter().enumerate().skip(top).take(room) {
        let y = (row - top) as u16;
        let sign = format!("{:<12}", offer.level.sign());
        let tone = if offer.level == RiskLevel::Destroys { Tone::Bad } else { Tone::Note };
        let line = match &offer.obstacle {
            Some(obstacle) => {
                Line::dim(sign).and(format!("{}  ", offer.title), Tone::Dim).and(obstacle, Tone::Warn)
            }
            None => Line::default().and(sign, tone).and(&offer.title, Tone::Plain),
        };
        painter.line(area, y, &line);
        if row == cursor {
            painter.shade(area, y, Part::Cursor);
        }
    }
}

/// Draws the input for a change.
pub fn draft(
    painter: &mut Painter<'_>,
    screen: Rect,
    draft: &IncompleteChange,
    input: &str,
    error: Option<&str>,
) {
    let width = screen.width.saturating_sub(4).min(96);
    let mut lines = Line::plain(draft.prompt()).wrapped(width.saturating_sub(4), 0);
    lines.push(Line::default().part("> ", Part::Key).and(format!("{input}_"), Tone::Plain));
    lines.extend(error.map(|error| Line::default().and(error, Tone::Warn)));
    let close = "enter starts a dry run, esc cancels";
    let area = window(painter, screen, width, lines.len() as u16 + 2, "Input needed", close);
    painter.lines(area, &lines, 0);
}

/// Draws the dialog of a change.
pub fn dialog(painter: &mut Painter<'_>, model: &Model, screen: Rect, dialog: &Dialog) {
    let width = screen.width.saturating_sub(4).min(120);
    let inner = width.saturating_sub(4);
    let mut lines: Vec<Line> = Vec::new();
    let mut add = |head: &str, text: String, tone: Tone| {
        lines.extend(Line::plain(format!("{head:<9}")).and(text, tone).wrapped(inner, 9));
    };
    add("request", dialog.change.request(), Tone::Leader);
    for warning in dialog.change.warnings(model.cluster_state()) {
        add("WARNING", warning, Tone::Bad);
    }
    for (index, effect) in dialog.change.effects(model.cluster_state()).into_iter().enumerate() {
        add(if index == 0 { "effect" } else { "" }, effect, Tone::Plain);
    }
    let command = dialog.change.command(false, &model.settings.dev_name);
    add("command", command.line(&model.settings.cli_options), Tone::Dim);
    match &dialog.progress {
        ChangeProgress::Trying => lines.push(Line::dim("dry run in progress: nothing is changed")),
        ChangeProgress::Doing => lines.push(Line::dim("running")),
        ChangeProgress::Done(ran) => lines.extend(of_run(ran, "")),
        ChangeProgress::Asking => {
            lines.extend(dialog.tried.iter().flat_map(|ran| of_run(ran, "dry run: nothing was changed")));
        }
    }
    let (title, close) = confirmation_hint(dialog);
    let last = foot(dialog, width);
    let height = (lines.len() + last.len() + 2).min(usize::from(screen.height.saturating_sub(2))) as u16;
    let area = window(painter, screen, width, height, &title, close);
    // The input remains visible even if the dry run is long.
    let foot = last.len() as u16;
    let upper = Rect { height: area.height.saturating_sub(foot), ..area };
    painter.lines(upper, &lines, dialog.top);
    let lower = Rect { y: upper.bottom(), height: foot.min(area.height), ..area };
    painter.lines(lower, &last, 0);
}

fn confirmation_hint(dialog: &Dialog) -> (String, &'static str) {
    let question = dialog.change.question();
    match (&dialog.progress, &dialog.word) {
        (ChangeProgress::Trying, _) => (question, "esc closes"),
        (ChangeProgress::Asking, None) => (question, "y sends it, esc cancels"),
        (ChangeProgress::Asking, Some(_)) => (question, "enter sends it, up down scroll, esc cancels"),
        (ChangeProgress::Doing, _) => (question, "esc closes, the change continues"),
        (ChangeProgress::Done(ran), _) if ran.code == 0 => ("Done".to_owned(), "up down scroll, esc closes"),
        (ChangeProgress::Done(_), _) => ("Failed, or done in part".to_owned(), "up down scroll, esc closes"),
    }
}

/// Returns the end of a text, with at most this many characters.
fn tail(text: &str, most: u16) -> String {
    let skipped = text.chars().count().saturating_sub(usize::from(most));
    text.chars().skip(skipped).collect()
}

fn foot(dialog: &Dialog, width: u16) -> Vec<Line> {
    match (&dialog.progress, &dialog.word) {
        // The input has its own line. If it is too long, its end is shown.
        (ChangeProgress::Asking, Some(word)) => vec![
            Line::default(),
            Line::plain("type ").and(word, Tone::Bad).and(" to confirm", Tone::Plain),
            Line::plain(format!("> {}_", tail(&dialog.typed, width.saturating_sub(4)))),
        ],
        // Text other than `y` confirms nothing, but remains visible.
        (ChangeProgress::Asking, None) if !dialog.typed.is_empty() => vec![
            Line::default(),
            Line::plain(format!("> {}_  is not y: nothing was sent", tail(&dialog.typed, 30))),
        ],
        _ => Vec::new(),
    }
}

/// Output of a command, followed by its messages.
fn of_run(ran: &CommandResult, head: &str) -> Vec<Line> {
    let mut lines = vec![Line::default()];
    lines.extend((!head.is_empty()).then(|| Line::default().part(head, Part::Title)));
    lines.extend(ran.output.lines().map(Line::plain));
    for line in ran.said.lines() {
        let tone = if line.starts_with("error") { Tone::Warn } else { Tone::Plain };
        lines.push(Line::default().and(line, tone));
    }
    lines
}

//! Form for the values of a change, with the reason if it was refused, and with suggestions for the name of a config.

use kr_monitor::format;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use super::text::{tail, wrap};
use super::topic::{config_table, config_value};
use super::widgets::{input_line, paragraph, window};
use crate::change::form::{Form, FormKind};
use crate::model::Model;
use crate::theme::{Part, Tone};

/// Width of the labels.
const LABEL: usize = 12;
/// Height of the suggestions with their headings. It is fixed, so that the form does not move while the user types.
const SUGGESTION_ROWS: u16 = 9;

/// Draws a form.
pub fn draw(frame: &mut Frame<'_>, model: &Model, form: &Form) {
    let theme = model.theme;
    let width = frame.area().width.saturating_sub(4).min(96);
    let inner = width.saturating_sub(4);

    let mut lines = Vec::new();
    for (index, ((label, _), value)) in form.kind.fields().iter().zip(&form.values).enumerate() {
        let label = format!("{label:<LABEL$}");
        lines.push(if index == form.focus {
            input_line(theme, &label, value, inner)
        } else {
            theme.dim(label) + theme.plain(tail(value, inner.saturating_sub(LABEL as u16)))
        });
    }
    lines.push(Line::default());

    lines.extend(present(model, form).into_iter().flat_map(|line| wrap(line, inner, LABEL)));
    let (label, about) = form.kind.fields()[form.focus];
    lines.extend(wrap(theme.dim(format!("{label}: {about}")), inner, 2));

    let mut error_lines: Vec<&str> = form.error.iter().flat_map(|error| error.lines()).collect();
    // Warnings go last: the reason must be visible even if the window is too low for them.
    error_lines.sort_by_key(|line| line.starts_with("warning"));
    for line in error_lines {
        lines.extend(wrap(theme.span(line, Tone::Warn), inner, 2));
    }

    let (suggestion_rows, hint) = match (form.is_choosing(), form.values.len()) {
        (true, _) => (SUGGESTION_ROWS, "up and down select, enter accepts, esc cancels"),
        (false, 1) => (0, "enter shows a preview, esc cancels"),
        (false, _) => (0, "tab moves on, enter shows a preview, esc cancels"),
    };
    let height = lines.len() as u16;
    let area =
        window(frame, theme, (width, height.saturating_add(suggestion_rows + 2)), &form.kind.title(), hint);
    let [upper, lower] = Layout::vertical([Constraint::Length(height), Constraint::Fill(1)]).areas(area);
    paragraph(frame, theme, upper, lines, 0);
    if form.is_choosing() {
        suggestions(frame, model, form, lower);
    }
}

/// Returns the value that the change replaces.
fn present(model: &Model, form: &Form) -> Option<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let value = match &form.kind {
        FormKind::AddPartitions(topic) => {
            format::counted(cluster.topic(topic)?.columns.len() as i64, "partition")
        }
        FormKind::EditConfig(_) if !form.is_choosing() => {
            let config =
                *form.suggestions(cluster).first().filter(|config| *config.name == *form.values[0].trim())?;
            format!("{}, source: {}", config_value(config), config.source.name())
        }
        _ => return None,
    };
    Some(theme.span(format!("{:<LABEL$}", "now"), Part::Head) + theme.plain(value))
}

fn suggestions(frame: &mut Frame<'_>, model: &Model, form: &Form, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let FormKind::EditConfig(topic) = &form.kind else { return };

    let found = form.suggestions(cluster);
    let why = match cluster.unrecorded.configs_of(topic) {
        None => "loading the configs".to_owned(),
        Some((_, Err(reason))) => reason.to_string(),
        Some(_) if found.is_empty() => "no config has such a name".to_owned(),
        Some(_) => {
            let height = usize::from(area.height.saturating_sub(1));
            let top = (form.choice + 1).saturating_sub(height);
            let table = config_table(theme, found.iter().copied().skip(top).take(height));
            return table.scrolled(top, found.len()).selected(Some(form.choice)).draw(frame, area);
        }
    };
    paragraph(frame, theme, area, wrap(theme.span(why, Tone::Note), area.width, 0), 0);
}

//! Causes of problems with their evidence and next steps: the list of alarms, and the top of each explanation.

use kr_health::{Cause, Subject};
use kr_text::list::remainder;
use ratatui::Frame;
use ratatui::text::Line;

use super::text::{TIE, wrap};
use super::widgets::{paragraph, window};
use crate::cli_equivalent::in_advice;
use crate::model::{Model, overview};
use crate::theme::{Part, Theme, Tone};

/// Maximum number of causes in the list.
const LISTED_MAX: usize = 200;

/// Returns the title of a cause in the colour of its severity. An alarm has a mark, and a note says that it is one.
pub fn title(theme: Theme, cause: &Cause) -> Line<'static> {
    let text = match cause.is_alarm() {
        true => format!("{}{TIE}!", cause.title),
        false => format!("note: {}", cause.title),
    };
    theme.line(text, Tone::from(cause.severity))
}

/// Returns the line for a cluster without alarms.
fn verdict(model: &Model) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let ignored = cluster.ignored().map(|ignored| format!("; {ignored}")).unwrap_or_default();
    let is_all_checked = overview::are_states_certain(cluster) && cluster.gaps().is_empty();
    if is_all_checked {
        theme.line(format!("{} no alarms{ignored}", theme.symbols().bullet), Tone::Good)
    } else {
        theme.line(format!("no alarms in what could be checked{ignored}"), Tone::Plain)
    }
}

/// Returns a cause with its effects, its evidence and the next steps.
pub fn lines(model: &Model, cause: &Cause, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let mut lines = wrap(title(theme, cause), width, 2);
    for text in cause.effects.describe().iter().chain(&cause.evidence) {
        lines.extend(wrap(theme.plain(format!("  {text}")), width, 4));
    }
    for step in &cause.next {
        let arrow = theme.span(format!("  {} ", theme.symbols().arrow), Part::Key);
        lines.extend(wrap(arrow + theme.plain(in_advice(model, step)), width, 4));
    }
    lines
}

/// Returns the titles of the causes in the cluster that concern an object.
pub fn titles(model: &Model, subject: &Subject, width: u16) -> Vec<Line<'static>> {
    let causes = model
        .cluster_state()
        .causes()
        .iter()
        .filter(|cause| !cause.kind.is_of_group() && cause.concerns(subject));
    causes.flat_map(|cause| wrap(title(model.theme, cause), width, 2)).collect()
}

/// Draws the list of all causes, and what could not be checked.
pub fn draw(frame: &mut Frame<'_>, model: &Model, top: usize) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let screen = frame.area();
    let size = (screen.width.min(120), screen.height - 2);
    let area = window(frame, theme, size, "Alarms", "up and down scroll, esc closes");

    let causes = model.causes();
    let mut all = Vec::new();
    let has_alarms = causes.first().is_some_and(Cause::is_alarm);
    if !has_alarms {
        all.push(verdict(model));
    }
    for cause in causes.iter().take(LISTED_MAX) {
        all.extend(lines(model, cause, area.width));
        all.push(Line::default());
    }
    if let Some(more) = remainder(causes.len().saturating_sub(LISTED_MAX)) {
        all.push(theme.line(more, Tone::Dim));
    }

    for gap in cluster.gaps().iter() {
        all.extend(wrap(theme.dim(format!("not checked: {gap}")), area.width, 2));
    }
    for sentence in cluster.excused().describe() {
        all.extend(wrap(theme.dim(sentence), area.width, 2));
    }
    if has_alarms {
        all.extend(cluster.ignored().map(|ignored| theme.line(ignored, Tone::Dim)));
    }

    paragraph(frame, theme, area, all, top);
}

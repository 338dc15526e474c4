//! Pane with the cause of a failed connection or login, and the hints that a command would print.
//!
//! It covers the bottom of the page. It is left out if a known cluster stops answering, because its last state matters then.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::widgets::Clear;

use super::text::wrap;
use super::widgets::{Pane, paragraph};
use crate::layout::{Areas, PANE_MARGIN, below};
use crate::model::{Model, Screen};
use crate::theme::Tone;

/// Draws the pane if there is a failure to explain.
pub fn draw(frame: &mut Frame<'_>, model: &Model, layout: &Areas) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let advice = &cluster.external.advice;
    // The Lab works without a connection.
    let is_wanted = (advice.is_login || cluster.cluster.is_none()) && model.screen() != Screen::Lab;
    if !is_wanted {
        return;
    }
    let total_failures = cluster.failures.values().filter(|failure| failure.is_total);
    let Some(failure) = total_failures.max_by_key(|failure| failure.at) else { return };

    let page = below(Rect { height: layout.cli_equivalent.y, ..frame.area() }, layout.main.y);
    let width = page.inner(PANE_MARGIN).width;
    let mut lines = wrap(theme.span(failure.error.to_string(), Tone::Bad), width, 0);
    lines.extend(advice.hints.iter().flat_map(|hint| wrap(theme.plain(format!("hint: {hint}")), width, 2)));

    let height = u16::try_from(lines.len()).unwrap_or(u16::MAX).saturating_add(2 * PANE_MARGIN.vertical);
    let area = below(page, page.height.saturating_sub(height));
    frame.render_widget(Clear, area);
    let pane = Pane::new(theme, if advice.is_login { "Cannot authenticate" } else { "Cannot connect" });
    let inner =
        pane.hint(if model.frozen.is_none() { "press ctrl-r to try again" } else { "" }).draw(frame, area);
    paragraph(frame, theme, inner, lines, 0);
}

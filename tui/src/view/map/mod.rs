//! Map of leaders and ISRs, with a column for each broker and a row for each partition or topic.
//!
//! ```text
//!               broker 1   broker 2   broker 3   epoch     records/s
//!               down 42s
//!  orders-0        ✕ ───────▶ ●          ○         0→1   ▂▃▅▁▂▃  4.0
//!  orders-1        ✕          ●          ○           0   ▃▂▃▅▃▂  5.0
//!  leaders         0          2          0
//! ```
//!
//! A large cluster has its totals first.

mod headings;
mod painter;
mod rows;
mod totals;
mod traffic;

use std::collections::BTreeSet;

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::widgets::{Pane, paragraph, scrollbar};
use super::{list, text};
use crate::layout::map::HeadLine;
use crate::layout::{self, below};
use crate::model::Model;
use crate::model::page_age::page_age;
use crate::model::placement::ReplicaRole;
use crate::tables::map::MAP;
use crate::theme::{Theme, Tone};
use painter::MapPainter;
pub use painter::symbol;

const TITLE: &str = "Leaders and ISR";
/// Width of the corners, rules and blanks around the title and the legend.
const BORDER_WIDTH: usize = 10;

/// Draws the pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let list = model.list();
    let body = layout::map::rows(model, area);

    let mut painter = MapPainter::new(frame.buffer_mut(), model, area);
    painter.chart_scale = traffic::ChartScale::new(&painter, body.height);
    draw_head(&mut painter);
    for ((position, row), line) in list.rows.iter().enumerate().skip(list.top).zip(body.rows()) {
        painter.start_line(line.y, model.picked.is_none() && position == list.position);
        rows::draw(&mut painter, *row);
    }
    if !list.rows.is_empty() && !layout::map::has_totals_first(model) {
        painter.start_line(body.bottom(), false);
        totals::draw_leaders(&mut painter);
    }

    let room = usize::from(area.width).saturating_sub(TITLE.len() + BORDER_WIDTH);
    let legend = legend(theme, &painter.roles_in_use, room);
    let mut pane = Pane::new(theme, TITLE).note(legend).remark(remark(model));
    if model.cluster_state().are_isrs_current() {
        pane = pane.subtitle(text::outdated(theme, page_age(model)));
    }
    pane.hint(list.out_of_sight(usize::from(body.height))).draw(frame, area);
    scrollbar(frame, theme, body, list.top, list.rows.len());

    if list.rows.is_empty() {
        let line = theme.line(why_empty(model), Tone::Dim).centered();
        paragraph(frame, theme, below(body, body.height / 2), vec![line], 0);
    }
}

/// Draws the lines above the rows.
fn draw_head(painter: &mut MapPainter<'_>) {
    headings::draw(painter);
    for (y, line) in (painter.columns.name.y + 1..).zip(layout::map::head_lines(painter.model)) {
        painter.start_line(y, false);
        match line {
            HeadLine::States => headings::draw_states(painter),
            _ if painter.model.list().rows.is_empty() => {}
            HeadLine::Leaders => totals::draw_leaders(painter),
            HeadLine::OutOfSync => totals::draw_out_of_sync(painter),
            HeadLine::Rule => painter.rule(),
        }
    }
}

/// Returns the meanings of the symbols, closer together if the room demands it.
fn legend(theme: Theme, roles: &BTreeSet<ReplicaRole>, room: usize) -> Line<'static> {
    let entries: Vec<String> =
        roles.iter().map(|role| format!("{} {}", symbol(theme, *role), role.label())).collect();
    let spaced = entries.join("  ");
    theme.line(if text::columns_of(&spaced) <= room { spaced } else { entries.join(" ") }, Tone::Dim)
}

/// Returns the user's filter, order and marks, and the topics that the map leaves out.
fn remark(model: &Model) -> Line<'static> {
    let theme = model.theme;
    let list = model.list();

    let mut parts = Vec::new();
    if !list.filter.is_empty() {
        parts.push(theme.line(format!("filter: {}", list.filter.text()), Tone::Note));
    }
    if let Some((column, is_descending)) = list.sort
        && list.sort != MAP.sort
    {
        let arrow = if is_descending { theme.symbols().down } else { theme.symbols().up };
        parts.push(theme.line(format!("sorted by {column} {arrow}"), Tone::Note));
    }
    if !list.marks.is_empty() {
        parts.push(theme.line(format!("{} marked", list.marks.len()), Tone::Note));
    }
    if let Some(hidden) = &model.cluster_state().diagnosis.hidden.topics {
        parts.push(theme.line(hidden.to_string(), Tone::Warn));
    }
    if list.has_folded() {
        parts.push(list::internal_topics(model));
    }

    let parts: Vec<_> = parts.into_iter().map(|part| part.spans).collect();
    parts.join(&theme.plain("  ")).into()
}

fn why_empty(model: &Model) -> &'static str {
    let cluster = model.cluster_state();
    let is_disconnected = cluster.failures.values().any(|failure| failure.is_total);
    match cluster.topics_as_of {
        None if is_disconnected => "unknown without a connection",
        None if model.frozen.is_some() => "not recorded for this moment",
        None => "loading topics",
        _ if !model.list().filter.is_empty() => "no match (esc clears the filter)",
        _ if cluster.diagnosis.hidden.topics.is_some() => "no visible topics",
        _ if model.list().has_folded() => "only internal topics",
        _ if model.settings.is_read_only || model.frozen.is_some() => "no topics",
        _ => "No topics yet. Press n to create one.",
    }
}

//! Topics on the overview, with the partitions of the open ones.
//!
//! ```text
//! ╭─ Topics ──── leaders on  1   2   3      ISR, ✕ out        records/s ─╮
//! │ ▾ clicks                 1   -   1      2 of 3      ▃▅▅▅▁▅     4,700 │
//! │     clicks-1   leader 2→3, epoch 3→4    3,1 ✕2      ▂▃▃▃▁▃     2,300 │
//! │ ▸ 36 idle topics                        in sync                      │
//! ```

mod painter;
mod rows;
mod traffic;

use kr_monitor::format;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::widgets::{Pane, paragraph, scrollbar};
use super::{list, text};
use crate::layout::below;
use crate::model::Model;
use crate::model::page_age::page_age;
use crate::tables::map::MAP;
use crate::theme::{Part, Tone};
use painter::MapPainter;

/// Draws the pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let list = model.list();
    let title = if model.map.has_topic_rows { "Topics" } else { "Partitions" };
    let hint = list.out_of_sight(usize::from(area.height.saturating_sub(2)));
    let body = Pane::new(theme, title).remark(remark(model)).hint(hint).draw(frame, area);
    if list.rows.is_empty() {
        let line = theme.line(why_empty(model), Tone::Dim).centered();
        return paragraph(frame, theme, below(body, body.height / 2), vec![line], 0);
    }

    let mut painter = MapPainter::new(frame.buffer_mut(), model, area);
    painter.chart_scale = traffic::ChartScale::new(&painter, body.height);
    draw_headings(&mut painter);
    for ((position, row), line) in list.rows.iter().enumerate().skip(list.top).zip(body.rows()) {
        painter.start_line(line.y, model.picked.is_none() && position == list.position);
        rows::draw(&mut painter, *row);
    }
    scrollbar(frame, theme, body, list.top, list.rows.len());
}

/// Draws the headings into the top border.
fn draw_headings(painter: &mut MapPainter<'_>) {
    const LEADERS: &str = " leaders on";
    let model = painter.model;
    let theme = model.theme;
    let columns = painter.columns.clone();

    if model.map.has_topic_rows && columns.brokers.is_empty() {
        painter.put(columns.leader.x - 1, &theme.dim(" partitions "));
    } else if model.map.has_topic_rows {
        let label =
            if usize::from(columns.name.width) > " Topics ".len() + LEADERS.len() { LEADERS } else { " on" };
        painter.right(columns.name, &theme.dim(label));
        for (id, cell) in &columns.brokers {
            let width = usize::from(cell.width);
            painter.put(cell.x, &theme.span(format!("{:>width$} ", id.0), Part::Head));
        }
    }

    let has_missing = model.cluster_state().counts.under_replicated > 0;
    let legend = if has_missing { format!(", {} out", theme.symbols().out_of_sync) } else { String::new() };
    painter.put(columns.isr.x - 1, &theme.dim(format!(" ISR{legend} ")));
    traffic::draw_heading(painter);
}

/// Returns the age of the leaders and ISRs if they may be outdated.
fn age(model: &Model) -> Span<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    if cluster.are_isrs_current() || cluster.topics_as_of.is_none() {
        return text::outdated(theme, page_age(model));
    }
    match cluster.lost_since().or_else(|| cluster.quorum_lost_since()) {
        Some(since) => {
            theme.span(format!("last known, {} old", format::seconds(cluster.now.since(since))), Tone::Warn)
        }
        None => theme.span("last known", Tone::Warn),
    }
}

/// Returns the age of outdated rows, the user's filter, order and marks, and the topics that are left out.
fn remark(model: &Model) -> Line<'static> {
    let theme = model.theme;
    let list = model.list();

    let mut parts = Vec::from_iter(Some(Line::from(age(model))).filter(|age| age.width() > 0));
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

//! Timeline with a lane per kind of event and a column per period, newest on the right. It always ends at the present.
//! A bar marks the displayed moment, and a `b` in the border each bookmark.

use kr_monitor::event::EventKind;
use kr_monitor::format;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::widgets::Sparkline;

use super::widgets::Pane;
use crate::layout::{self, LANE_NAME_WIDTH};
use crate::model::Model;
use crate::model::playback::Scale;
use crate::tables::events;
use crate::theme::{Part, Tone};

/// Lanes, most important first. Without enough room, the last ones are omitted.
const LANES: [(&str, &[EventKind]); 5] = [
    ("elections", &[EventKind::Leader]),
    ("ISR shrinks", &[EventKind::IsrShrink]),
    ("ISR expands", &[EventKind::IsrExpand]),
    ("brokers fenced", &[EventKind::Fence]),
    ("quorum changes", &[EventKind::Controller, EventKind::Voters]),
];
/// Height of a full bar.
const FULL: u64 = 8;

/// Draws the timeline: a lane of bars and a total for each kind of event, the displayed moment, and the bookmarks.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let symbols = theme.symbols();
    let scale = Scale::of(model, layout::lane_columns(area));
    let step = format::span(scale.span / scale.columns as u32);
    let span = format::span(scale.span);
    // The scale covers whole minutes, hours or days, so only the first unit is shown.
    let span = span.split(' ').next().unwrap_or_default();
    let inner = Pane::new(theme, "Timeline")
        .subtitle(theme.dim(format!("  last {span}, {step} per column")))
        .draw(frame, area);

    let column = |at: usize| Rect { x: inner.x + LANE_NAME_WIDTH + at as u16, width: 1, ..inner };
    let cursor = model.playback.moment.and_then(|moment| scale.column(moment.at));
    for (((name, kinds), counts), row) in LANES.iter().zip(count(model, &scale)).zip(inner.rows()) {
        let total: u32 = counts.iter().sum();
        let tone = if total == 0 { Tone::Dim } else { events::tone(kinds[0]) };
        frame.render_widget(theme.dim(*name), row);
        frame.render_widget(theme.span(format::count(total.into()), tone).into_right_aligned_line(), row);

        let bars = Sparkline::default()
            .data(counts.iter().map(|count| bar_height(*count)))
            .max(FULL)
            .bar_set(symbols.bars.clone())
            .absent_value_symbol(symbols.baseline)
            .absent_value_style(theme.part(Part::Rule).not_bold())
            .style(theme.tone(tone));
        let lane = Rect { x: column(0).x, width: scale.columns as u16, ..row };
        frame.render_widget(bars, lane.intersection(row));

        if let Some(at) = cursor {
            let mark = if counts[at] == 0 { symbols.moment } else { symbols.bullet };
            frame.render_widget(theme.span(mark, Part::Past), column(at).intersection(row));
        }
    }

    for at in model.playback.bookmarks.iter().filter_map(|at| scale.column(*at)) {
        frame.render_widget(theme.span("b", Part::Key), Rect { y: inner.bottom(), height: 1, ..column(at) });
    }
}

/// Returns the number of events per lane and column.
fn count(model: &Model, scale: &Scale) -> [Vec<u32>; LANES.len()] {
    let mut counts = LANES.map(|_| vec![0; scale.columns]);
    for event_group in model.live.event_groups.iter().rev() {
        let Some(column) = scale.column(event_group.at) else { break };
        if let Some(lane) = LANES.iter().position(|(_, kinds)| kinds.contains(&event_group.kind)) {
            counts[lane][column] += event_group.count;
        }
    }
    counts
}

/// Returns the height of a bar on a logarithmic scale, so that a single event is visible beside a thousand.
fn bar_height(count: u32) -> Option<u64> {
    match count {
        0 => None,
        1 => Some(4),
        2..10 => Some(5),
        10..100 => Some(7),
        _ => Some(FULL),
    }
}

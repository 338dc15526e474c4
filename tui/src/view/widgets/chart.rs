//! Sparklines, line charts and progress bars.

use std::time::Duration;

use kr_monitor::format;
use ratatui::Frame;
use ratatui::layout::{Alignment, Rect};
use ratatui::symbols::Marker;
use ratatui::widgets::{Axis, Chart, Dataset, GraphType, LineGauge, Sparkline};

use crate::theme::{Glyphs, Part, Theme, Tone};

/// Shortest period of a chart, so that the first few points do not look like a trend.
const PERIOD_MIN_S: f64 = 60.0;

/// Draws the last values that fit as bars, with the newest at the right edge.
pub fn sparkline(frame: &mut Frame<'_>, theme: Theme, area: Rect, values: &[u64], tone: Tone) {
    let values = &values[values.len().saturating_sub(usize::from(area.width))..];
    let width = values.len() as u16;
    let sparkline =
        Sparkline::default().data(values).bar_set(theme.symbols().bars.clone()).style(theme.tone(tone));
    frame.render_widget(sparkline, Rect { x: area.right() - width, width, ..area });
}

/// Draws a value over time, from zero to its maximum. Each point has its time in seconds relative to now, and its value.
pub fn trend_chart(
    frame: &mut Frame<'_>,
    theme: Theme,
    area: Rect,
    points: &[(f64, f64)],
    label: impl Fn(f64) -> String,
) {
    if points.len() < 2 {
        return frame.render_widget(theme.dim("collecting data"), area);
    }

    let start = points.iter().map(|(seconds, _)| *seconds).fold(-PERIOD_MIN_S, f64::min);
    let highest = points.iter().map(|(_, value)| *value).fold(1.0, f64::max);
    let ago = format::span(Duration::from_secs(-start as u64));
    let axis = Axis::default().style(theme.part(Part::Rule));
    let time = axis.clone().bounds([start, 0.0]).labels([theme.dim(format!("{ago} ago")), theme.dim("now")]);
    let values = axis.bounds([0.0, highest]).labels([0.0, highest].map(|value| theme.dim(label(value))));

    let is_ascii = theme.glyphs == Glyphs::Ascii;
    let line = Dataset::default()
        .data(points)
        .graph_type(GraphType::Line)
        .marker(if is_ascii { Marker::Dot } else { Marker::Braille })
        .style(theme.tone(Tone::Note));
    let chart = Chart::new(vec![line])
        .x_axis(time.labels_alignment(Alignment::Right))
        .y_axis(values.labels_alignment(Alignment::Right));
    frame.render_widget(chart, area);

    if is_ascii {
        // The characters of the axes cannot be configured.
        for position in area.intersection(frame.area()).positions() {
            let cell = &mut frame.buffer_mut()[position];
            match cell.symbol() {
                "│" => cell.set_char('|'),
                "─" => cell.set_char('-'),
                "└" => cell.set_char('+'),
                "•" => cell.set_char('*'),
                _ => cell,
            };
        }
    }
}

/// Draws a label and a progress bar in one row. The ratio is between 0 and 1.
pub fn progress(frame: &mut Frame<'_>, theme: Theme, area: Rect, ratio: f64, label: &str) {
    let gauge = LineGauge::default()
        .ratio(if ratio.is_nan() { 0.0 } else { ratio.clamp(0.0, 1.0) })
        .label(theme.plain(label))
        .filled_symbol(theme.symbols().filled)
        .filled_style(theme.part(Part::Focus))
        .unfilled_symbol(theme.symbols().border.horizontal_top)
        .unfilled_style(theme.part(Part::Rule));
    frame.render_widget(gauge, area);
}

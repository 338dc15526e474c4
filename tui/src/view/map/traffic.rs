//! Last column of the map: the traffic of a row, or its state if it may reject writes.

use std::time::Duration;

use kr_monitor::format;
use kr_monitor::snapshot::UnknownReason;
use kr_monitor::snapshot::throughput::{Throughput, WriteUnit};
use kr_monitor::state::health::Health;
use kr_wire::ids::PartitionId;
use ratatui::layout::Rect;
use ratatui::text::Span;

use super::painter::{MapPainter, number_within};
use crate::layout::map::TRAFFIC_WIDTH;
use crate::model::overview;
use crate::tables::map::topic_index;
use crate::theme::{Theme, Tone};

/// Width of `99,999` with a blank.
const NUMBER_WIDTH: u16 = 7;
/// Blanks between the ISR and the sparkline.
const GAP: u16 = 2;

/// Time axis that the sparklines share. The longest history among the visible rows fills their width.
#[derive(Clone, Copy, Debug, Default)]
pub struct ChartScale {
    period: Duration,
}

impl ChartScale {
    /// Finds the scale for this many visible rows.
    pub fn new(painter: &MapPainter<'_>, height: u16) -> Self {
        let cluster = painter.model.cluster_state();
        let list = painter.model.list();
        let Some(chart) = chart_area(painter) else { return Self::default() };

        let rows = list.rows.iter().skip(list.top).take(usize::from(height));
        let longest = rows
            .filter_map(|row| cluster.topics.get(topic_index(*row)))
            .filter_map(|topic| cluster.unrecorded.throughput(&topic.columns.name, cluster.now))
            .map(|throughput| throughput.last_periods(usize::from(chart.width)).sum::<Duration>())
            .max();
        Self { period: longest.unwrap_or_default() }
    }

    /// Returns the rate at the time of each column, oldest first. A shorter history gets fewer columns.
    fn rates(self, throughput: &Throughput, partition: Option<PartitionId>, width: u16) -> Vec<f64> {
        let measured = throughput.last_record_rates(partition, usize::MAX);
        let width = usize::from(width);

        let mut rates = Vec::with_capacity(width);
        let mut age = Duration::ZERO;
        for (rate, period) in measured.iter().rev().zip(throughput.last_periods(measured.len())) {
            age += period;
            let columns = (age.div_duration_f64(self.period) * width as f64) as usize;
            rates.resize(columns.clamp(1, width), *rate);
        }
        rates.reverse();
        rates
    }
}

/// Returns the area of the sparklines, if there is room for them.
fn chart_area(painter: &MapPainter<'_>) -> Option<Rect> {
    let area = painter.columns.traffic;
    (area.width >= TRAFFIC_WIDTH).then(|| Rect {
        x: area.x + GAP,
        width: area.width - GAP - NUMBER_WIDTH,
        ..area
    })
}

/// Draws the heading, unless no traffic is measured. Recordings contain none.
pub fn draw_heading(painter: &mut MapPainter<'_>) {
    let model = painter.model;
    let area = painter.columns.traffic;
    if overview::measures_rows(model.cluster_state()) && model.playback.replay.is_none() {
        let title = if area.width >= TRAFFIC_WIDTH { " records/s " } else { " rec/s " };
        painter.right(area, &model.theme.dim(title));

        let period = format!(" last {} ", format::seconds(painter.chart_scale.period));
        let fits = usize::from(GAP) + period.len() + title.len() < usize::from(area.width);
        if fits && !painter.chart_scale.period.is_zero() {
            painter.put(area.x + GAP - 1, &model.theme.dim(period));
        }
    }
}

/// Draws the cell of a topic or of one of its partitions.
pub fn draw(painter: &mut MapPainter<'_>, topic: &str, partition: Option<PartitionId>, health: Health) {
    let theme = painter.model.theme;
    let cluster = painter.model.cluster_state();
    let area = painter.columns.traffic;

    if matches!(health, Health::Offline | Health::UnderMin) {
        let short = if health == Health::Offline { "offline" } else { "low ISR" };
        match [health.label(), short].into_iter().find(|label| label.len() < usize::from(area.width)) {
            Some(label) => painter.right(area, &theme.span(label, Tone::Bad)),
            None => _ = painter.put(area.x, &theme.span("!", Tone::Bad)),
        }
        return;
    }

    let Some(throughput) = cluster.unrecorded.throughput(topic, cluster.now) else { return };
    let rate = match partition {
        Some(partition) => throughput.partition_rate(partition),
        None => throughput.rate(WriteUnit::Records),
    };
    let bound = if partition.is_none() && throughput.is_lower_bound() { ">" } else { "" };
    let text = match rate {
        Ok(rate) => theme.span(rate_text(bound, rate), if rate > 0.0 { Tone::Plain } else { Tone::Dim }),
        Err(UnknownReason::NotAsked) => return,
        Err(_) => theme.dim("?"),
    };
    painter.right(area, &text);

    if let Some(chart) = chart_area(painter) {
        let rates = painter.chart_scale.rates(throughput, partition, chart.width);
        let style = if partition.is_none() { theme.bar() } else { theme.tone(Tone::Dim) };
        painter.right(chart, &Span::styled(bars(theme, &rates), style));
    }
}

fn rate_text(bound: &str, rate: f64) -> String {
    let text = format::per_second(rate);
    let room = usize::from(NUMBER_WIDTH) - 1 - bound.len();
    format!("{bound}{}", if text.len() <= room { text } else { number_within(rate as usize, room) })
}

/// Returns a bar for each rate, and none without any traffic. The bars stay low, so that rows do not touch.
fn bars(theme: Theme, rates: &[f64]) -> String {
    let set = &theme.symbols().bars;
    let levels = [set.one_eighth, set.one_quarter, set.three_eighths, set.half, set.five_eighths];
    let highest = rates.iter().copied().fold(0.0, f64::max);
    if highest <= 0.0 {
        return String::new();
    }
    rates.iter().map(|rate| levels[(rate / highest * (levels.len() - 1) as f64).round() as usize]).collect()
}

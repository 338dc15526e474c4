//! Brokers on the overview, each with a bar of its replicas. All bars have one scale.
//!
//! ```text
//!  1  up        ▇▇▇▇▇▇▇▇▇▇▇▇▃▃▃▃▃▃▃▃▃▃▃  96 leaders    182 replicas      4ms
//!  2  down 8s   ░░░░░░░░░░░░░░░░░░░░░░░   0 leaders    182 out of sync
//! ```
//! A narrow cell leaves out the replicas and the response time, and the narrowest has a bar only of the leaders.

use kr_monitor::format;
use kr_monitor::state::outage::Outage;
use kr_monitor::state::tally::Tally;
use kr_text::list::remainder;
use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use ratatui::style::{Style, Stylize};
use ratatui::text::{Line, Span};

use super::text::{fit, shorten};
use super::widgets::Pane;
use crate::layout::brokers::{BrokerCells, id_width};
use crate::model::Model;
use crate::model::broker_loads::{Balance, BrokerLoad};
use crate::tables::{Entity, brokers};
use crate::theme::{Part, Tone};

/// Width of a cell from which its numbers have their nouns.
const FULL_WIDTH: u16 = 70;
/// Width of a cell from which it has the state and the response time.
const MEDIUM_WIDTH: u16 = 32;
/// Width of `down 1m05s`.
const STATE_WIDTH: usize = 10;
/// Width of `120ms` with a blank.
const TIME_WIDTH: usize = 6;
/// Maximum width of a rack.
const RACK_WIDTH_MAX: usize = 12;

/// Content of a cell.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Full,
    Medium,
    Small,
}

/// Widths and scale that all cells share.
struct CellFormat<'a> {
    model: &'a Model,
    detail: Detail,
    id_width: usize,
    rack_width: usize,
    state_width: usize,
    leaders_width: usize,
    replicas_width: usize,
    /// Number that fills a bar.
    largest: i64,
}

/// Draws the pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cells = BrokerCells::new(model, area);
    let format = CellFormat::new(model, &cells);

    let hint = if cells.hidden.is_empty() { advice(model, &cells) } else { describe_hidden(&cells.hidden) };
    let pane = Pane::new(theme, "Brokers").note(format.legend(&cells)).hint(hint);
    let inner = pane.focused(matches!(model.picked, Some(Entity::Broker(_)))).draw(frame, area);
    if cells.shown.is_empty() {
        frame.render_widget(theme.dim("unknown"), inner);
    }

    for (load, cell) in &cells.shown {
        let mut line = fit(format.line(load, cell.width), cell.width, theme.symbols().cut);
        if model.picked == Some(Entity::Broker(load.id)) {
            let row = cell.outer(Margin::new(1, 0));
            frame.render_widget(Span::raw(theme.symbols().cursor), row);
            frame.buffer_mut().set_style(row, theme.part(Part::Cursor));
            line.spans.iter_mut().for_each(|span| span.style = theme.in_selected_row(span.style));
        }
        frame.render_widget(line, *cell);
    }
}

/// Returns the remedy for uneven leaders, if the preferred ones are not leading.
fn advice(model: &Model, cells: &BrokerCells) -> String {
    let is_uneven = cells.shown.iter().any(|(load, _)| load.balance != Balance::Even);
    match model.cluster_state().counts.not_preferred {
        count @ 1.. if is_uneven => {
            format!("{} not preferred; on page 5, p elects", format::counted(count as i64, "leader"))
        }
        _ => String::new(),
    }
}

/// Describes the brokers without a cell, as in `and 70 more on page 3, with 45 to 52 leaders`.
fn describe_hidden(hidden: &[BrokerLoad]) -> String {
    let failed = hidden.iter().filter(|load| load.is_out_of_service).count();
    let leaders: Option<Vec<i64>> = hidden.iter().map(|load| load.tallies.leads.at_least()).collect();
    let range = leaders.and_then(|counts| Some((*counts.iter().min()?, *counts.iter().max()?)));
    let remark = match range {
        _ if failed > 0 => format!(", {failed} of them out of service"),
        Some((least, most)) if least == most => format!(", with {} each", format::counted(most, "leader")),
        Some((least, most)) => {
            format!(", with {} to {}", format::count(least), format::counted(most, "leader"))
        }
        None => String::new(),
    };
    remainder(hidden.len()).map(|more| format!("{more} on page 3{remark}")).unwrap_or_default()
}

fn number(tally: Tally) -> String {
    match tally {
        Tally::AtLeast(count) => format!(">{}", format::count(count)),
        tally => tally.to_string(),
    }
}

impl<'a> CellFormat<'a> {
    fn new(model: &'a Model, cells: &BrokerCells) -> Self {
        let width = cells.shown.first().map_or(0, |(_, cell)| cell.width);
        let detail = match width {
            FULL_WIDTH.. => Detail::Full,
            MEDIUM_WIDTH.. => Detail::Medium,
            _ => Detail::Small,
        };
        let loads = || cells.shown.iter().map(|(load, _)| load);
        let widest = |width: &dyn Fn(&BrokerLoad) -> usize| loads().map(width).max().unwrap_or(0);

        let size = |load: &BrokerLoad| match detail {
            Detail::Small => load.tallies.leads.at_least(),
            Detail::Full | Detail::Medium => {
                load.tallies.replicas.at_least().max(load.tallies.leads.at_least())
            }
        };
        let rack_width = widest(&|load| rack(model, load).len()).min(RACK_WIDTH_MAX);
        let state_width = widest(&|load| state(model, load, detail).width());
        Self {
            model,
            detail,
            id_width: usize::from(id_width(model)),
            rack_width: if width >= FULL_WIDTH + 20 { rack_width } else { 0 },
            state_width: if detail == Detail::Full { state_width.max(STATE_WIDTH) } else { state_width },
            leaders_width: widest(&|load| number(load.tallies.leads).len()),
            replicas_width: widest(&|load| number(load.tallies.replicas).len()),
            largest: loads().filter_map(size).max().unwrap_or(0),
        }
    }

    /// Returns the meanings of the symbols in use.
    fn legend(&self, cells: &BrokerCells) -> Line<'static> {
        let theme = self.model.theme;
        let symbols = theme.symbols();
        let [leads, follows, lags] = symbols.load;
        let any = |is_so: fn(&BrokerLoad) -> bool| cells.shown.iter().any(|(load, _)| is_so(load));
        if self.largest == 0 {
            return Line::default();
        }

        let mut line = Span::styled(leads, theme.bar()) + theme.dim(" leaders");
        if self.detail != Detail::Small {
            line += theme.dim(format!("  {follows} followers in sync"));
        }
        // A small cell has only the state of a broker that is out of service.
        let has_lagging = match self.detail {
            Detail::Small => any(|load| load.tallies.lagging.is_positive() && !load.is_out_of_service),
            Detail::Full | Detail::Medium => any(|load| load.tallies.lagging.is_positive()),
        };
        if has_lagging {
            let symbol = if self.detail == Detail::Small { symbols.out_of_sync } else { lags };
            line = line
                + theme.plain("  ")
                + theme.span(symbol, Tone::Bad).not_reversed()
                + theme.dim(" out of sync");
        }
        if any(|load| load.balance != Balance::Even) {
            let marks = theme.span(format!("  {}{}", symbols.up, symbols.down), Tone::Warn);
            line = line + marks + theme.dim(" uneven");
        }
        line
    }

    fn line(&self, load: &BrokerLoad, width: u16) -> Line<'static> {
        let theme = self.model.theme;
        let Self { id_width, rack_width, state_width, .. } = *self;
        let gap = if self.detail == Detail::Full { "  " } else { " " };

        let mut line = theme.span(format!("{:>id_width$}", load.id.0), Part::Head) + theme.plain(gap);
        if rack_width > 0 {
            let rack = shorten(rack(self.model, load), rack_width as u16, theme.symbols().cut);
            line += theme.dim(format!("{rack:rack_width$}{gap}"));
        }
        if self.detail != Detail::Small {
            let state = state(self.model, load, self.detail);
            let padding = " ".repeat(state_width - state.width() + 1);
            line = line + state + theme.plain(padding);
        }

        let numbers = self.numbers(load);
        let room = usize::from(width).saturating_sub(line.width() + numbers.width());
        let bar = self.bar(load, room);
        let padding = " ".repeat(room.saturating_sub(bar.width()));
        line.extend(bar.spans.into_iter().chain([theme.plain(padding)]).chain(numbers.spans));
        line
    }

    /// Returns the text after the bar.
    fn numbers(&self, load: &BrokerLoad) -> Line<'static> {
        let theme = self.model.theme;
        let Self { leaders_width, replicas_width, .. } = *self;
        let tallies = load.tallies;
        let (mark, tone) = match load.balance {
            Balance::Even => (" ", Tone::Plain),
            Balance::Above => (theme.symbols().up, Tone::Warn),
            Balance::Below => (theme.symbols().down, Tone::Warn),
        };
        let noun = |tally: Tally, one, many| if tally == Tally::Exact(1) { one } else { many };

        let mut line = theme.line(format!(" {:>leaders_width$}", number(tallies.leads)), tone);
        if self.detail == Detail::Full {
            line += theme.dim(noun(tallies.leads, " leader  ", " leaders "));
        }
        line += theme.span(mark, tone);
        if self.detail == Detail::Full && tallies.lagging.is_positive() {
            let text = format!("{:>replicas_width$} out of sync", number(tallies.lagging));
            line = line + theme.plain(" ") + theme.span(text, Tone::Bad);
        } else if self.detail == Detail::Full {
            line += theme.plain(format!(" {:>replicas_width$}", number(tallies.replicas)));
            line += theme.dim(noun(tallies.replicas, " replica    ", " replicas   "));
        }
        if self.detail != Detail::Small {
            line += response_time(self.model, load);
        }
        line
    }

    /// Returns the bar. In a small cell, a problem takes its place.
    fn bar(&self, load: &BrokerLoad, width: usize) -> Line<'static> {
        let theme = self.model.theme;
        let cluster = self.model.cluster_state();
        let count = |tally: Tally| tally.at_least().unwrap_or(0);
        let leads = count(load.tallies.leads);
        let lagging = count(load.tallies.lagging);
        if self.detail == Detail::Small && (load.is_out_of_service || cluster.is_slow(load.id)) {
            return fit(state(self.model, load, self.detail).into(), width as u16, theme.symbols().cut);
        }
        if self.detail == Detail::Small && lagging > 0 {
            return theme.line(format!("{}{lagging}", theme.symbols().out_of_sync), Tone::Bad);
        }

        let [leader, follower, out_of_sync] = theme.symbols().load;
        let leader_style = if load.balance == Balance::Even { theme.bar() } else { theme.tone(Tone::Warn) };
        let mut parts = vec![(leads, leader, leader_style)];
        if self.detail != Detail::Small {
            let symbol =
                if cluster.are_roles_known(load.id) && !load.is_out_of_service { follower } else { "?" };
            parts.push((count(load.tallies.replicas) - leads - lagging, symbol, theme.part(Part::Rule)));
            parts.push((lagging, out_of_sync, theme.tone(Tone::Bad).not_reversed()));
        }
        stacked(&parts, self.largest, width)
    }
}

/// Returns a bar whose whole width stands for `largest`. No part is so small that it disappears, unless room is lacking.
fn stacked(parts: &[(i64, &'static str, Style)], largest: i64, width: usize) -> Line<'static> {
    let parts: Vec<_> = parts.iter().filter(|(count, ..)| *count > 0).collect();
    let mut line = Line::default();
    let mut sum = 0;
    for (index, (count, symbol, style)) in parts.iter().enumerate() {
        sum += count;
        let end = (sum as f64 / largest as f64 * width as f64).round() as usize;
        let last_end = width.saturating_sub(parts.len() - index - 1);
        let columns = end.max(line.width() + 1).min(last_end).saturating_sub(line.width());
        line.push_span(Span::styled(symbol.repeat(columns), *style));
    }
    line
}

fn rack<'a>(model: &'a Model, load: &BrokerLoad) -> &'a str {
    model.cluster_state().broker(load.id).and_then(|broker| broker.rack.as_deref()).unwrap_or_default()
}

/// Returns the state of a broker. A full cell also has the duration of an outage.
fn state(model: &Model, load: &BrokerLoad, detail: Detail) -> Span<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(broker) = cluster.broker(load.id) else {
        return if load.is_out_of_service { theme.span("absent", Tone::Bad) } else { theme.dim("?") };
    };

    let word = brokers::label(cluster, broker).trim_end_matches(" !");
    if !load.is_out_of_service {
        let is_slow = cluster.is_slow(load.id);
        return if is_slow {
            theme.span("slow !", Tone::Warn)
        } else {
            theme.span(word, brokers::state(cluster, broker).1)
        };
    }
    let text = match cluster.outage(load.id).filter(|_| detail == Detail::Full) {
        Some(Outage::For(time)) => format!("{word} {}", format::seconds(time)),
        Some(Outage::AtLeast(time)) => format!("{word} >{}", format::seconds(time)),
        None => word.to_owned(),
    };
    theme.span(text, Tone::Bad)
}

fn response_time(model: &Model, load: &BrokerLoad) -> Span<'static> {
    let cluster = model.cluster_state();
    let is_current = !load.is_out_of_service && cluster.pulse_age(load.id).is_none();
    let last = || cluster.pulses.get(&load.id)?.value.round_trip.clone().ok();
    let took = if is_current { cluster.response_time(load.id).or_else(last) } else { None };

    let text = format!("{:>TIME_WIDTH$}", took.map(format::span).unwrap_or_default());
    model.theme.span(text, if cluster.is_slow(load.id) { Tone::Warn } else { Tone::Dim })
}

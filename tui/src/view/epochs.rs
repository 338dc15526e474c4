//! Controller epochs: a line of time on the overview, and a table on the page of the quorum.
//!
//! ```text
//! node 1, epoch 1 ━━━━━━━━━━━━┫ no controller ┣ node 2, epoch 2 ━━━ 42s
//! ```
//! Each section has its label. The remaining width is shared by duration, and the oldest sections are left out first.

use kr_monitor::format::words::text_or;
use kr_monitor::snapshot::Mode;
use kr_monitor::{explain, format};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::text;
use super::widgets::{DataTable, Heading, Pane, paragraph};
use crate::model::Model;
use crate::model::epochs::{Controller, Period, periods};
use crate::tables::recent;
use crate::theme::{Theme, Tone};

/// Seconds that a period of unknown duration counts when the width is shared.
const UNKNOWN_DURATION_S: u64 = 60;
/// Width of the mark for sections that are left out.
const CUT_WIDTH: usize = 2;

/// Part of the line for one period.
struct Section {
    label: Span<'static>,
    /// One column of the bar, which is blank without a known controller.
    bar: Span<'static>,
    /// Boundary to the next section, or the duration of the current one.
    end: Span<'static>,
    /// Share of the remaining width.
    weight: u64,
    is_gap: bool,
}

impl Section {
    fn min_width(&self) -> usize {
        self.label.width() + self.end.width()
    }
}

/// Draws the pane with the line of time.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let inner = Pane::new(theme, "Active controller").note(note(model)).draw(frame, area);

    let periods = periods(model.cluster_state());
    let mut sections = Vec::from_iter(periods.last().map(|period| current_section(model, period)));
    let mut used: usize = sections.iter().map(Section::min_width).sum();
    let mut line = Line::default();
    for pair in periods.windows(2).rev() {
        let section = past_section(theme, &pair[0], &pair[1].controller);
        if used + section.min_width() + CUT_WIDTH > usize::from(inner.width) {
            line.push_span(theme.dim(format!("{} ", theme.symbols().cut)));
            used += CUT_WIDTH;
            break;
        }
        used += section.min_width();
        sections.push(section);
    }

    // A line that begins with a gap would read as if there were no controller now.
    if sections.len() > 1
        && let Some(gap) = sections.pop_if(|oldest| oldest.is_gap)
    {
        used -= gap.min_width();
    }

    let mut spare = usize::from(inner.width).saturating_sub(used) as u64;
    let mut weights: u64 = sections.iter().map(|section| section.weight).sum();
    for Section { label, bar, end, weight, .. } in sections.into_iter().rev() {
        let length = spare * weight / weights;
        spare -= length;
        weights -= weight;
        line.extend([label, Span::styled(bar.content.repeat(length as usize), bar.style), end]);
    }
    paragraph(frame, theme, inner, vec![line], 0);
}

fn current_section(model: &Model, period: &Period) -> Section {
    let theme = model.theme;
    let (mark, tone) = match period.controller {
        Controller::Absent => (" !", Tone::Bad),
        Controller::Node(..) | Controller::Broker(..) if recent::term(model.cluster_state()).is_some() => {
            ("", Tone::Leader)
        }
        _ => ("", Tone::Plain),
    };
    let bar = bar(theme, &period.controller);
    let duration = period.duration.map(|duration| format!(" {}", format::seconds(duration)));
    Section {
        label: theme.span(format!("{}{mark} ", label(&period.controller)), tone),
        bar: bar.map_or(Span::raw(" "), |bar| theme.span(bar, tone)),
        end: theme.span(bar.unwrap_or_default().repeat(2) + &duration.unwrap_or_default(), tone),
        weight: weight(period),
        is_gap: bar.is_none(),
    }
}

fn past_section(theme: Theme, period: &Period, next: &Controller) -> Section {
    let [start, _, end] = theme.symbols().period;
    let is_handover = matches!(
        (&period.controller, next),
        (Controller::Broker(..), Controller::Node(..)) | (Controller::Node(..), Controller::Broker(..))
    );
    let bar = bar(theme, &period.controller);
    let (boundary, tone) = match bar {
        None => (format!("{start} "), Tone::Warn),
        Some(bar) if is_handover => (format!("{bar}{end} handover {start} "), Tone::Dim),
        Some(bar) => (format!("{bar}{end} "), Tone::Dim),
    };
    Section {
        label: theme.span(format!("{} ", label(&period.controller)), tone),
        bar: theme.dim(bar.unwrap_or(" ")),
        end: theme.dim(boundary),
        weight: weight(period),
        is_gap: bar.is_none(),
    }
}

fn bar(theme: Theme, controller: &Controller) -> Option<&'static str> {
    let [_, bar, _] = theme.symbols().period;
    matches!(controller, Controller::Node(..) | Controller::Broker(..)).then_some(bar)
}

fn weight(period: &Period) -> u64 {
    period.duration.map_or(UNKNOWN_DURATION_S, |duration| duration.as_secs().max(1))
}

fn label(controller: &Controller) -> String {
    match controller {
        Controller::Node(id, epoch) => format!("node {id}, epoch {}", text_or(*epoch, "unknown")),
        Controller::Broker(id, epoch) => format!("broker {id}, epoch {}", text_or(*epoch, "unknown")),
        Controller::Absent => "no controller".to_owned(),
        Controller::Unknown(reason) => format!("unknown: {reason}"),
    }
}

/// Returns the text beside the title: the failures that the quorum tolerates, or the role of ZooKeeper.
fn note(model: &Model) -> Span<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    if cluster.lost_since().is_some() {
        return Span::default();
    }
    if cluster.is_quorum_lost() {
        return theme.span("the quorum does not answer !", Tone::Bad);
    }
    let Some(seen) = cluster.quorum.as_ref().filter(|seen| seen.value.is_ok()) else {
        return zookeeper_note(model);
    };
    let age = text::age(theme, cluster.now, seen.as_of);
    if age.width() > 0 && !cluster.is_before_start() {
        return age;
    }

    let Some(margin) = explain::margin(cluster) else {
        return theme.dim("the state of the voters is unknown");
    };
    match margin.can_fail() {
        None if cluster.has_lost_majority() => theme.span("the quorum has no majority !", Tone::Bad),
        None => theme
            .span(format!("only {} of {} voters are in sync !", margin.current(), margin.voters), Tone::Warn),
        // One or two voters never tolerate a failure, so that is not an alarm.
        Some(0) if margin.lost.is_empty() => theme.dim(margin.describe()),
        Some(0) => theme.span("one more failure stops the quorum !", Tone::Warn),
        Some(1) => theme.dim("the quorum tolerates one failure"),
        Some(count) => theme.dim(format!("the quorum tolerates {count} failures")),
    }
}

fn zookeeper_note(model: &Model) -> Span<'static> {
    let cluster = model.cluster_state();
    if let Some(Ok(status)) = cluster.migration_status()
        && status.registered_controller().is_some()
        && !status.is_taken_over()
        && let Ok(Some((leader, _))) = status.quorum_leader
    {
        return model.theme.dim(format!("KRaft controller {leader} waits"));
    }
    let uses_zookeeper =
        cluster.cluster.as_ref().is_some_and(|seen| seen.value.mode == Some(Mode::ZooKeeper));
    model.theme.dim(if uses_zookeeper { "elected through ZooKeeper, which has the epoch" } else { "" })
}

/// Draws the recent controller epochs with their leaders and durations, newest first.
pub fn draw_table(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let inner = Pane::new(theme, "Controller epochs").draw(frame, area);

    let mut rows = Vec::new();
    for period in periods(cluster).iter().rev().take(usize::from(inner.height)) {
        let is_current = rows.is_empty();
        let (epoch, active) = match period.controller {
            Controller::Node(id, epoch) => (text_or(epoch, "?"), theme.plain(id.to_string())),
            Controller::Broker(id, epoch) => (text_or(epoch, "?"), theme.plain(format!("broker {id}"))),
            Controller::Absent if is_current => ("-".to_owned(), theme.span("no controller !", Tone::Bad)),
            Controller::Absent => ("-".to_owned(), theme.span("no controller", Tone::Warn)),
            Controller::Unknown(_) => ("?".to_owned(), theme.plain("unknown")),
        };
        let is_running = is_current && bar(theme, &period.controller).is_some();
        let remark = if is_running { " so far" } else { "" };
        rows.push(vec![
            theme.plain(epoch),
            active,
            theme
                .plain(text_or(period.start.map(|start| cluster.zone.moment(start, cluster.now)), "unknown")),
            theme.plain(text_or(period.duration.map(|duration| format::span(duration) + remark), "unknown")),
        ]);
    }

    let headings = vec![
        Heading::right("EPOCH"),
        Heading::left("ACTIVE"),
        Heading::left("SINCE"),
        Heading::left("DURATION"),
    ];
    DataTable::new(theme, headings, rows).draw(frame, inner);
}

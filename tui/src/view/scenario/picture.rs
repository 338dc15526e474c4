//! Picture of a step: timers and votes, panes with logs and tables, and a line for each probe.

use kr_monitor::format;
use kr_monitor::lab::scenario::{Cue, Emphasis, FactTable, Gauge, Picture, PicturePane, ProbeView};
use kr_monitor::probe::acks_setting;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::layout::picture::PictureRows;
use crate::layout::{PANE_MARGIN, below};
use crate::theme::{Part, Theme, Tone};
use crate::view::widgets::{LogPane, Pane, paragraph};

/// Height of the smallest pane of three replicas. A lower picture has no border.
pub const BORDERED_ROWS_MIN: u16 = 5;
/// Width of the bar of a timer.
const TIMER_WIDTH: usize = 10;
/// Maximum number of blanks between the columns of a table.
const GAP_MAX: usize = 4;

/// Draws as much of a picture as fits.
pub fn draw(frame: &mut Frame<'_>, theme: Theme, picture: &Picture, area: Rect) {
    // The first pane keeps its room.
    let cue_rows = (picture.cues.len() as u16).min(area.height.saturating_sub(BORDERED_ROWS_MIN));
    paragraph(
        frame,
        theme,
        Rect { height: cue_rows, ..area },
        cue_lines(theme, &picture.cues[..cue_rows.into()]),
        0,
    );

    let area = below(area, cue_rows);
    let rows = PictureRows::new(picture, area.height);
    let has_borders = area.height >= BORDERED_ROWS_MIN;

    let mut rest = area;
    for (pane, height) in picture.panes.iter().zip(rows.panes) {
        let area = Rect { height, ..rest };
        match pane {
            PicturePane::Log(log) => LogPane::new(theme, log).bordered(has_borders).draw(frame, area),
            PicturePane::Table(table) => draw_table(frame, theme, table, area),
        }
        rest = below(rest, height);
    }

    let probes = picture.probes.iter().take(rows.probes.into()).map(|probe| probe_line(theme, probe));
    paragraph(frame, theme, rest, probes.collect(), 0);
}

/// Returns lines such as `controller 101  active in epoch 1; resigns in ▓▓▓░░░░░░░ 0.8s`, with their gauges in one column.
fn cue_lines(theme: Theme, cues: &[Cue]) -> Vec<Line<'static>> {
    let subject_width = cues.iter().map(|cue| cue.subject.len()).max().unwrap_or(0);
    let text_width =
        cues.iter().filter(|cue| cue.gauge.is_some()).map(|cue| cue.text.len()).max().unwrap_or(0);
    let line = |cue: &Cue| {
        let mut line = theme.span(format!("  {:subject_width$}  ", cue.subject), Part::Head)
            + theme.plain(format!("{:text_width$} ", cue.text));
        line.extend(cue.gauge.iter().flat_map(|gauge| gauge_spans(theme, gauge)));
        line
    };
    cues.iter().map(line).collect()
}

fn gauge_spans(theme: Theme, gauge: &Gauge) -> Vec<Span<'static>> {
    match gauge {
        Gauge::Timer { left, length } => {
            let [remaining, elapsed] = theme.symbols().timer;
            let columns = (left.div_duration_f64(*length).min(1.0) * TIMER_WIDTH as f64).ceil() as usize;
            vec![
                theme.span(remaining.repeat(columns), Tone::Warn),
                theme.dim(elapsed.repeat(TIMER_WIDTH - columns)),
                theme.plain(format!(" {:.1}s", left.as_secs_f64())),
            ]
        }
        Gauge::Votes(votes) => {
            let [granted, missing] = theme.symbols().votes;
            let vote = |(id, is_granted): &(_, bool)| match is_granted {
                true => theme.span(format!("{granted} {id}  "), Tone::Good),
                false => theme.dim(format!("{missing} {id}  ")),
            };
            votes.iter().map(vote).collect()
        }
    }
}

/// Draws the last rows of a table. The widths of the columns do not depend on which rows are visible.
fn draw_table(frame: &mut Frame<'_>, theme: Theme, table: &FactTable, area: Rect) {
    let inner = area.inner(PANE_MARGIN);
    let has_headings = !table.headings.is_empty() && inner.height > 1;
    let hidden = table.rows.len().saturating_sub(usize::from(inner.height - u16::from(has_headings)));
    let note = if hidden > 0 { format!("{hidden} more above") } else { String::new() };
    Pane::new(theme, &table.title).note(theme.dim(note)).draw(frame, area);

    let mut widths: Vec<usize> = table.headings.iter().map(|heading| heading.len()).collect();
    for row in &table.rows {
        widths.resize(widths.len().max(row.len()), 0);
        widths.iter_mut().zip(row).for_each(|(width, (text, _))| *width = text.len().max(*width));
    }
    let spare = usize::from(inner.width).saturating_sub(widths.iter().sum());
    let gap = (spare / widths.len().saturating_sub(1).max(1)).clamp(1, GAP_MAX);
    let padded = |text: &str, width: &usize| format!("{text:0$}", width + gap);

    let mut lines: Vec<Line<'static>> = Vec::new();
    if has_headings {
        let headings = table.headings.iter().zip(&widths);
        lines.push(headings.map(|(text, width)| theme.span(padded(text, width), Part::Head)).collect());
    }
    for row in &table.rows[hidden..] {
        let cells = row.iter().zip(&widths);
        lines.push(
            cells.map(|((text, emphasis), width)| theme.span(padded(text, width), tone(*emphasis))).collect(),
        );
    }
    if table.rows.is_empty() {
        lines.push(theme.line("none yet", Tone::Dim));
    }
    paragraph(frame, theme, inner, lines, 0);
}

fn tone(emphasis: Emphasis) -> Tone {
    match emphasis {
        Emphasis::Plain => Tone::Plain,
        Emphasis::Good => Tone::Good,
        Emphasis::Pending => Tone::Warn,
        Emphasis::Bad => Tone::Bad,
        Emphasis::Faded => Tone::Dim,
    }
}

/// Returns a line such as `acks=all  412 acknowledged  0 lost  longest pause 0.9s`.
fn probe_line(theme: Theme, probe: &ProbeView) -> Line<'static> {
    let report = &probe.report;
    let counts = report.counts;
    let line = theme.dim(format!(" probe with {:<8}  ", acks_setting(probe.acks)))
        + theme.plain(format!("{} acknowledged  ", format::count(counts.acknowledged as i64)));

    let line = match counts.lost {
        0 if counts.read == 0 => line,
        0 => line + theme.span("0 lost", Tone::Good),
        lost => line + theme.span(format!("{} lost !", format::count(lost as i64)), Tone::Bad),
    };
    let line = line + theme.plain("  ");

    match report.longest_write.zip(report.write_pauses.last()) {
        _ if probe.is_stopped => line + theme.dim("stopped"),
        Some((_, last)) if last.is_open => {
            line + theme.span(format!("no writes for {} !", format::span(last.span)), Tone::Warn)
        }
        Some((longest, _)) => line + theme.dim(format!("longest pause {}", format::span(longest.span))),
        None => line,
    }
}

//! Page of the Lab: nodes on the left, effects of the last fault on the right, and the probe below.
//!
//! ```text
//!  nodes with the cursor   | +0.0s  LAB    kill node 2
//!  (keys: the last line)   | +0.1s  FENCE  broker 2 fenced: leads nothing, is in no ISR
//!  ------------------------+-------------------------------------------------
//!  lost 0  duplicated 0  out of order 0   and the pauses
//! ```

use ratatui::layout::Rect;

use crate::layout;
use crate::model::lab_table::{FaultEffect, consequences};
use crate::model::{Model, Screen, clock};
use crate::probe::report::Report;
use crate::theme::{Glyphs, Part, Tone};

use super::list;
use super::painter::{Line, Painter};

/// Draws the page.
pub fn draw(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let panes = layout::lab(area);
    nodes(painter, model, panes.nodes);
    draw_effects(painter, model, panes.consequences);
    painter.wall(panes.consequences);
    probe(painter, model, panes.probe);
}

fn nodes(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    painter.title(area, "Nodes");
    let body = layout::below(area, 1);
    let lab = &model.cluster_state().lab;
    match (&lab.gap, lab.as_of) {
        (Some(gap), _) => {
            let lines = Line::default().and(format!(" {gap}"), Tone::Warn).wrapped(body.width, 1);
            painter.lines(body, &lines, 0);
        }
        (None, None) => {
            let text = if model.frozen.is_some() { " not recorded for this moment" } else { " loading" };
            painter.text(body, 0, text, painter.theme.tone(Tone::Dim));
        }
        (None, Some(_)) => list::draw(painter, model, model.list(), Screen::Lab.table(), body),
    }
}

/// Draws the effects of the last fault. If there are too many, draws the first one and the newest.
fn draw_effects(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let cluster = model.cluster_state();
    let Some(fault) = cluster.lab.last_fault() else {
        painter.title(area, "Effects");
        let lines: &[&str] = match model.frozen {
            Some(_) => &[" no faults up to this moment"],
            None => &[
                " No faults yet. Select a node and press",
                " a key from the bottom line to inject one.",
                " Its effects are listed here.",
            ],
        };
        for (row, line) in lines.iter().enumerate() {
            painter.text(area, row as u16 + 1, line, painter.theme.tone(Tone::Dim));
        }
        return;
    };
    painter.title(area, &format!("After: {} at {}", fault.words(), cluster.zone.clock(fault.at)));
    let body = layout::below(area, 1);
    let all = consequences(cluster);
    let lines: Vec<Line> = all.iter().flat_map(|found| line(found).wrapped(body.width, 17)).collect();
    let room = usize::from(body.height);
    if lines.len() <= room {
        painter.lines(body, &lines, 0);
        return;
    }
    let Some(newest) = room.checked_sub(2) else { return };
    painter.line(body, 0, &lines[0]);
    let hidden = lines.len() - 1 - newest;
    painter.text(body, 1, &format!(" {hidden} more lines (7 has all events)"), painter.theme.tone(Tone::Dim));
    let rest = Rect { y: body.y + 2, height: newest as u16, ..body };
    painter.lines(rest, &lines[lines.len() - newest..], 0);
}

fn line(found: &FaultEffect) -> Line {
    let after = format!(" +{:<6} ", clock::span(found.after));
    Line::default()
        .and(after, Tone::Dim)
        .and(format!("{:<8}", found.kind), found.tone)
        .and(found.text.clone(), Tone::Plain)
}

fn probe(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let is_past = model.frozen.is_some();
    let title = match (model.has_probe && !is_past, &model.cluster_state().lab.probe) {
        (_, Some(_)) if is_past => "Probe: 100 records a second, acks=all, read back",
        (true, _) => "Probe: 100 records a second, acks=all, read back",
        (false, Some(_)) => "Probe: stopped (L starts another)",
        (false, None) => "Probe",
    };
    painter.title(area, title);
    let body = layout::below(area, 1);
    let lines = match &model.cluster_state().lab.probe {
        Some(report) => probe_report(model, report, body.width),
        None if is_past => vec![Line::dim(" there was none at this moment")],
        None if model.has_probe => vec![Line::dim(" connecting")],
        None => Line::dim(
            " L writes records and reads them back; lost, duplicated and reordered ones are counted here",
        )
        .wrapped(body.width, 1),
    };
    painter.lines(body, &lines[..lines.len().min(usize::from(body.height))], 0);
}

fn probe_report(model: &Model, report: &Report, width: u16) -> Vec<Line> {
    let counts = report.counts;
    let bad = |count: u64, name: &str| {
        let marks = if count > 0 { "!! " } else { "" };
        let tone = if count > 0 { Tone::Bad } else { Tone::Good };
        (format!("{marks}{} {name}", clock::count(count as i64)), tone)
    };
    let mut first = Line::plain(" ");
    for (text, tone) in [
        bad(counts.lost, "lost"),
        bad(counts.duplicated, "duplicated"),
        bad(counts.reordered, "out of order"),
    ] {
        first = first.and(text, tone).and("  ", Tone::Plain);
    }
    let first =
        first.and(format!("of {} acknowledged", clock::count(counts.acknowledged as i64)), Tone::Plain);
    let pause = |pause: Option<crate::probe::pulse::Pause>| {
        pause.map_or("-".to_owned(), |pause| clock::span(pause.span))
    };
    let second = format!(
        " longest pause  {} writing  {} reading",
        pause(report.longest_write),
        pause(report.longest_read)
    );
    let span = |span: Option<std::time::Duration>| span.map_or("-".to_owned(), clock::span);
    let third = format!(
        " write latency  {} median  {} p99    {} sent  {} read  {} failed",
        span(report.median),
        span(report.p99),
        clock::count(counts.sent as i64),
        clock::count(counts.read as i64),
        clock::count(counts.failed as i64)
    );
    let mut lines = vec![first, Line::plain(second), Line::plain(third), rates(model, report, width)];
    lines.extend(
        report.error.as_ref().map(|error| Line::default().and(format!(" last error: {error}"), Tone::Warn)),
    );
    lines
}

/// Draws the rate of each second as a character, newest on the right.
fn rates(model: &Model, report: &Report, width: u16) -> Line {
    let signs = match model.theme.glyphs {
        Glyphs::Ascii => ["_", ".", ":", "|"],
        Glyphs::Unicode => ["_", "▂", "▅", "█"],
    };
    let room = usize::from(width.saturating_sub(24));
    let skipped = report.per_second.len().saturating_sub(room);
    let sign = |count: &u32| match count {
        0 => signs[0],
        1..50 => signs[1],
        50..90 => signs[2],
        _ => signs[3],
    };
    let poll_task: String = report.per_second.iter().skip(skipped).map(sign).collect();
    Line::plain(" writes each second  ").part(poll_task, Part::Title)
}

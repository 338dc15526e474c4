//! Page of the Lab: the list of scenarios, then the nodes beside the effects of the last fault, and the probe.

use kr_monitor::format;
use kr_monitor::lab::report::Report;
use kr_monitor::lab::scenario::ScenarioId;
use kr_monitor::state::tally::Tally;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Margin, Rect};
use ratatui::text::Line;

use super::list;
use super::text::{TIE, wrap};
use super::widgets::{Pane, paragraph, sparkline};
use crate::commands::{COMMANDS, Command, CommandAction};
use crate::layout;
use crate::model::Model;
use crate::tables::lab::{FaultEffect, consequences};
use crate::theme::{Part, Theme, Tone};

/// Draws the page.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    if !model.settings.has_lab {
        return without_dev_cluster(frame, model.theme, area);
    }

    let panes = layout::lab(model, area);
    scenarios(frame, model.theme, panes.scenarios);
    nodes(frame, model, panes.nodes);
    draw_effects(frame, model, panes.consequences);
    probe(frame, model, panes.probe);
}

/// Draws the scenarios alone. Single faults need a dev cluster.
fn without_dev_cluster(frame: &mut Frame<'_>, theme: Theme, area: Rect) {
    let height = (ScenarioId::ALL.len() as u16 + 2).min(area.height);
    scenarios(frame, theme, Rect { height, ..area });

    let text = "Each scenario plays on a temporary cluster on this machine, and does not touch yours. To inject single \
                faults, start a cluster with `kr dev up -d`, and open that.";
    let rest = layout::below(area, height + 1).inner(Margin::new(2, 0));
    paragraph(frame, theme, rest, wrap(theme.dim(text), rest.width, 0), 0);
}

/// Draws the scenarios with their keys: in a pane, or by their short names in one or two lines.
fn scenarios(frame: &mut Frame<'_>, theme: Theme, area: Rect) {
    let listed = COMMANDS.iter().filter_map(|command| match command.what {
        CommandAction::PlayScenario(id) => Some((id, command)),
        _ => None,
    });

    if area.height <= 2 {
        let mut line = theme.line(" Scenarios:", Part::Title);
        for (_, command) in listed {
            line.push_span(theme.span(format!("  {}", command.keys[0]), Part::Key));
            line.push_span(theme.plain(format!("{TIE}{}", command.name.trim_start_matches("play-"))));
        }
        // A single line is cut off instead.
        let lines = wrap(line, if area.height == 1 { u16::MAX } else { area.width }, 1);
        return paragraph(frame, theme, area, lines, 0);
    }

    let inner = Pane::new(theme, "Scenarios").tip("press a letter to play one").draw(frame, area);
    let title_width = ScenarioId::ALL.iter().map(|id| id.title().len()).max().unwrap_or(0);
    let line = |(id, command): (ScenarioId, &Command)| {
        theme.span(command.keys[0], Part::Key)
            + theme.plain(format!("  {:title_width$}  ", id.title()))
            + theme.dim(id.question())
    };
    paragraph(frame, theme, inner, listed.map(line).collect(), 0);
}

fn nodes(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let lab = &model.cluster_state().lab;
    let pane = Pane::new(theme, "Nodes");
    let text = match (&lab.gap, lab.as_of) {
        (None, Some(_)) => return list::draw(frame, model, pane, area),
        (Some(gap), _) => theme.span(gap.to_string(), Tone::Warn),
        (None, None) if model.frozen.is_some() => theme.dim("not recorded for this moment"),
        (None, None) => theme.dim("loading"),
    };
    let inner = pane.draw(frame, area);
    paragraph(frame, theme, inner, wrap(text, inner.width, 0), 0);
}

/// Draws the effects of the last fault. If there are too many, draws the first one and the newest.
fn draw_effects(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(fault) = cluster.lab.last_fault() else {
        let inner = Pane::new(theme, "Effects").draw(frame, area);
        let text = match model.frozen {
            Some(_) => "no faults up to this moment",
            None if cluster.lab.nodes.iter().any(|node| &*node.state != "running") => {
                "A node was stopped or paused from outside this page. Page 7 has the events, and H undoes all faults."
            }
            None => {
                "To inject a single fault, select a node and press a key from the bottom line. \
                 Its effects are listed here."
            }
        };
        return paragraph(frame, theme, inner, wrap(theme.dim(text), inner.width, 0), 0);
    };

    let title = format!("After: {} at {}", fault.words(), cluster.zone.clock(fault.at));
    let inner = Pane::new(theme, title).draw(frame, area);
    let line = |effect: &FaultEffect| {
        let line = theme.dim(format!("+{:<6} ", format::span(effect.after)))
            + theme.span(format!("{:<8}", effect.kind), effect.tone)
            + theme.plain(&effect.text);
        wrap(line, inner.width, if inner.width < 50 { 2 } else { 16 })
    };
    let mut lines: Vec<Line<'static>> = consequences(cluster).iter().flat_map(line).collect();

    let room = usize::from(inner.height).max(2);
    if lines.len() > room {
        let hidden = lines.len() - room + 1;
        lines.drain(1..=hidden);
        lines.insert(1, theme.line(format!("{hidden} more lines; page 7 has all events"), Tone::Dim));
    }
    paragraph(frame, theme, inner, lines, 0);
}

/// Draws the pane of the probe: its report and its writes per second, or the reason why there is no report.
fn probe(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let report = &model.cluster_state().lab.probe;
    let is_past = model.frozen.is_some();
    let is_or_was_running = if is_past { report.is_some() } else { model.has_probe };
    let title = if is_or_was_running {
        "Probe: 100 records a second, acks=all, read back"
    } else if report.is_some() {
        "Probe: stopped (L starts another)"
    } else {
        "Probe"
    };
    let inner = Pane::new(theme, title).draw(frame, area);

    let Some(report) = report else {
        let text = match (is_past, model.has_probe) {
            (true, _) => "there was none at this moment",
            (false, true) => "connecting",
            (false, false) => "L writes records, reads them back, and counts losses",
        };
        return paragraph(frame, theme, inner, wrap(theme.dim(text), inner.width, 0), 0);
    };

    let mut lines = probe_report(theme, report);
    let rest = layout::below(inner, lines.len() as u16);
    lines.truncate(usize::from(inner.height));
    paragraph(frame, theme, inner, lines, 0);

    let [label, bars] = Layout::horizontal([Constraint::Length(18), Constraint::Fill(1)]).areas(rest);
    let rates: Vec<u64> = report.per_second.iter().map(|count| u64::from(*count)).collect();
    frame.render_widget(theme.dim("writes per second"), label);
    let width = rates.len().min(usize::from(bars.width)) as u16;
    sparkline(frame, theme, Rect { width, ..bars }, &rates, Tone::Note);
}

/// Returns the lines of a probe's report: anomalies, longest pauses, latency and the last error.
fn probe_report(theme: Theme, report: &Report) -> Vec<Line<'static>> {
    let counts = report.counts;
    let anomaly = |count: u64, name: &str| match Tally::new(count as i64, counts.read > 0) {
        tally if tally.is_positive() => (format!("{tally} {name} !"), Tone::Bad),
        tally => (format!("{tally} {name}"), if tally.is_zero() { Tone::Good } else { Tone::Dim }),
    };
    let mut anomalies = Line::default();
    for (text, tone) in [
        anomaly(counts.lost, "lost"),
        anomaly(counts.duplicated, "duplicated"),
        anomaly(counts.reordered, "out of order"),
    ] {
        anomalies.push_span(theme.span(text + "  ", tone));
    }
    let anomalies =
        anomalies + theme.plain(format!("of {} acknowledged", format::count(counts.acknowledged as i64)));

    let pause = |pause: Option<kr_monitor::lab::report::Pause>| {
        pause.map_or("-".to_owned(), |pause| format::span(pause.span))
    };
    let pauses = format!(
        "longest pause  {} writing  {} reading",
        pause(report.longest_write),
        pause(report.longest_read)
    );

    let span = |span: Option<std::time::Duration>| span.map_or("-".to_owned(), format::span);
    let latency = format!(
        "write latency  {} median  {} p99    {} sent  {} read  {} failed",
        span(report.median),
        span(report.p99),
        format::count(counts.sent as i64),
        format::count(counts.read as i64),
        format::count(counts.failed as i64)
    );

    let mut lines = vec![anomalies, theme.line(pauses, Tone::Plain), theme.line(latency, Tone::Plain)];
    lines.extend(report.error.as_ref().map(|error| theme.line(format!("last error: {error}"), Tone::Warn)));
    lines
}

//! State of the quorum in a few lines: leader, epoch and its start, high watermark, and number of tolerated failures.

use kr_monitor::event::EventTime;
use kr_monitor::format::words::{ids, text_or};
use kr_monitor::snapshot::{Mode, Quorum};
use kr_monitor::{explain, format};
use kr_wire::ids::NodeId;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::text::wrap;
use super::widgets::paragraph;
use crate::model::Model;
use crate::theme::{Theme, Tone};

/// Draws the lines above the table of replicas.
pub fn draw_head(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let (theme, cluster) = (model.theme, model.cluster_state());
    let mut lines = summary(model, area.width);
    if let Some(quorum) = cluster.known_quorum() {
        let mark = quorum.high_watermark.map_or("?".to_owned(), |mark| format::count(mark.0));
        let rate =
            cluster.quorum_marks.rate().map_or(String::new(), |rate| format!(" ({}/s)", format::rate(rate)));
        let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader);
        let open = match (leader.and_then(|voter| voter.end), quorum.high_watermark) {
            (Some(end), Some(mark)) => format::count((end - mark).max(0)),
            _ => "?".to_owned(),
        };
        let mark = theme.dim("high watermark ") + theme.plain(mark + &rate);
        lines.push(mark + theme.dim("  uncommitted ") + theme.plain(open));
    }
    lines.truncate(usize::from(area.height));
    paragraph(frame, theme, area, lines, 0);
}

/// Returns the active controller and the number of tolerated failures, wrapped to the width.
pub fn summary(model: &Model, width: u16) -> Vec<Line<'static>> {
    let (theme, cluster) = (model.theme, model.cluster_state());
    let Some(quorum) = cluster.known_quorum() else {
        return without_quorum_data(model).into_iter().flat_map(|line| wrap(line, width, 0)).collect();
    };
    let since = cluster.terms.front().and_then(|term| match term.since {
        EventTime::Between(from, _) if from.0 <= 0 => None,
        when => Some(format!("  since {}", cluster.zone.moment(when.latest(), cluster.now))),
    });
    let before = cluster.terms.get(1).map(|before| {
        format!("  (before: {}, epoch {})", text_or(before.leader, "none"), text_or(before.epoch, "?"))
    });
    let mut first = leader(model, quorum, width);
    for text in since.into_iter().chain(before) {
        if first.width() + text.len() <= usize::from(width) {
            first.push_span(theme.dim(text));
        }
    }
    std::iter::once(first).chain(wrap(margin(model), width, 0)).collect()
}

/// Returns the voters and the number of observers in one line.
pub fn members(model: &Model) -> Option<Line<'static>> {
    let quorum = model.cluster_state().known_quorum()?;
    let voters: Vec<NodeId> = quorum.voters.iter().map(|voter| voter.id).collect();
    let observers = format::counted(quorum.observers.len() as i64, "observer");
    Some(model.theme.line(format!("voters {}, {observers}", ids(&voters)), Tone::Dim))
}

/// Returns the active controller and its epoch. If the quorum does not respond, returns the last known one.
fn leader(model: &Model, quorum: &Quorum, width: u16) -> Line<'static> {
    let theme = model.theme;
    let leader = text_or(quorum.leader, "none !!!");
    let needed = if model.cluster_state().is_quorum_lost() { 46 } else { 34 };
    let label = theme.plain(if width < needed { "Controller " } else { "Active controller " });
    let line = match model.cluster_state().is_quorum_lost() {
        false => label + theme.span(leader, Tone::Leader),
        true => label + theme.span("? !!!", Tone::Bad) + theme.plain(format!("  last {leader}")),
    };
    line + theme.plain(format!(", epoch {}", text_or(quorum.epoch, "?")))
}

/// Returns the number of controller failures that the quorum tolerates.
pub fn margin(model: &Model) -> Line<'static> {
    let (theme, cluster) = (model.theme, model.cluster_state());
    let Some(margin) = explain::margin(cluster) else {
        return theme.line("unknown whether other controllers can take over", Tone::Dim);
    };
    // Controllers that are not brokers cannot be polled individually.
    if cluster.is_quorum_lost() && margin.can_fail().is_some() {
        return no_answer(theme);
    }
    let verdict = match margin.can_fail() {
        None => theme.span("NO MAJORITY !!!", Tone::Bad),
        // One or two voters never tolerate a failure, so that is not an alarm.
        Some(0) if margin.lost.is_empty() => theme.span(margin.describe(), Tone::Note),
        Some(0) => theme.span(format!("{} !!", margin.describe()), Tone::Bad),
        Some(_) => theme.span(margin.describe(), Tone::Good),
    };
    let mut line = theme.plain(format!("{} of {} in sync: ", margin.current(), margin.voters)) + verdict;
    if !margin.lost.is_empty() {
        line.push_span(theme.span(format!("  lost: {}", ids(&margin.lost)), Tone::Warn));
    }
    line
}

fn no_answer(theme: Theme) -> Line<'static> {
    theme.line("THE QUORUM DOES NOT ANSWER !!!", Tone::Bad)
}

/// Describes a cluster without quorum data.
fn without_quorum_data(model: &Model) -> Vec<Line<'static>> {
    let (theme, state) = (model.theme, model.cluster_state());
    let cluster = state.cluster.as_ref().map(|seen| &seen.value);
    match (state.quorum.as_ref().map(|seen| &seen.value), cluster) {
        (_, Some(cluster)) if cluster.mode == Some(Mode::ZooKeeper) => {
            let controller =
                cluster.zookeeper_controller.map_or("unknown".to_owned(), |id| format!("broker {id}"));
            vec![
                theme.plain("ZooKeeper mode; active controller ") + theme.span(controller, Tone::Leader),
                theme.line("its epoch is not available", Tone::Dim),
            ]
        }
        _ if state.is_quorum_lost() => vec![no_answer(theme)],
        (Some(Err(gap)), _) => vec![theme.line(format!("unknown: {gap}"), Tone::Plain)],
        _ => vec![theme.line("loading", Tone::Dim)],
    }
}

//! State of the quorum in a few lines: leader, epoch and its start, high watermark, and number of tolerated failures.

use ratatui::layout::Rect;

use crate::event::EventTime;
use crate::model::cluster_state::ClusterState;
use crate::model::{Model, clock};
use crate::snapshot::{Mode, Quorum};
use crate::theme::Tone;
use crate::why;

use super::painter::{Line, Painter};

/// Draws the lines above the table of replicas.
pub fn head(painter: &mut Painter<'_>, model: &Model, area: Rect) {
    let lines = lines(model.cluster_state());
    for (row, line) in lines.iter().take(usize::from(area.height)).enumerate() {
        painter.line(area, row as u16, line);
    }
}

/// Returns the state of the quorum in three lines.
pub fn lines(cluster: &ClusterState) -> Vec<Line> {
    let Some(quorum) = cluster.known_quorum() else {
        return without_quorum_data(cluster);
    };
    let mut first = leader(cluster, quorum);
    if let Some(term) = cluster.terms.front() {
        first = first.and(format!("  since {}", cluster.zone.when(term.since)), Tone::Dim);
    }
    if let Some(before) = cluster.terms.get(1) {
        let epoch = before.epoch.map_or("?".to_owned(), |epoch| epoch.to_string());
        let node = before.leader.map_or("none".to_owned(), |id| id.to_string());
        first = first.and(format!("  (before: {node}, epoch {epoch})"), Tone::Dim);
    }
    let mark = quorum.high_watermark.map_or("?".to_owned(), |mark| clock::count(mark.0));
    let rate = cluster.quorum_marks.rate().map_or("?".to_owned(), |rate| format!("{}/s", clock::rate(rate)));
    let leader_end =
        quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader).and_then(|voter| voter.end);
    let open = match (leader_end, quorum.high_watermark) {
        (Some(end), Some(mark)) => clock::count((end - mark).max(0)),
        _ => "?".to_owned(),
    };
    let second = Line::plain(format!(" high watermark {mark}  {rate}  uncommitted {open}"));
    vec![first, second, margin(cluster)]
}

/// Returns shorter lines for a narrow pane.
pub fn short(cluster: &ClusterState) -> Vec<Line> {
    let Some(quorum) = cluster.known_quorum() else { return without_quorum_data(cluster) };
    let since = cluster.terms.front().map_or(String::new(), |term| match term.since {
        EventTime::Between(from, _) if from.0 <= 0 => String::new(),
        when => format!("  since {}", cluster.zone.moment(when.latest(), cluster.now)),
    });
    vec![leader(cluster, quorum).and(since, Tone::Plain), margin(cluster)]
}

/// Returns the high watermark of the metadata log and its growth rate.
pub fn high_watermark(cluster: &ClusterState) -> Option<Line> {
    let mark = cluster.known_quorum()?.high_watermark?;
    let rate = cluster.quorum_marks.rate().map_or("?".to_owned(), clock::rate);
    Some(Line::plain(format!(" high watermark {}  {rate}/s", clock::count(mark.0))))
}

/// Returns the active controller and its epoch. If the quorum does not respond, returns the last known one.
fn leader(cluster: &ClusterState, quorum: &Quorum) -> Line {
    let leader = quorum.leader.map_or("none !!!".to_owned(), |id| id.to_string());
    let epoch = quorum.epoch.map_or("?".to_owned(), |epoch| epoch.to_string());
    let line = Line::plain(" Active controller ");
    let line = match cluster.is_quorum_lost() {
        false => line.and(leader, Tone::Leader),
        true => line.and("? !!!", Tone::Bad).and(format!("  last {leader}"), Tone::Plain),
    };
    line.and(format!(", epoch {epoch}"), Tone::Plain)
}

/// Returns the number of controller failures that the quorum tolerates.
pub fn margin(cluster: &ClusterState) -> Line {
    let Some(margin) = why::margin(cluster) else {
        return Line::dim(" unknown whether other controllers can take over");
    };
    // Controllers that are not brokers cannot be polled individually.
    if cluster.is_quorum_lost() && margin.can_fail().is_some() {
        return no_answer();
    }
    let line = Line::plain(format!(" {} of {} in sync: ", margin.current(), margin.voters));
    let line = match margin.can_fail() {
        None => line.and("NO MAJORITY !!!", Tone::Bad),
        // One or two voters never tolerate a failure, so that is not an alarm.
        Some(0) if margin.lost.is_empty() => line.and(margin.describe(), Tone::Note),
        Some(0) => line.and(format!("{} !!", margin.describe()), Tone::Bad),
        Some(_) => line.and(margin.describe(), Tone::Good),
    };
    if margin.lost.is_empty() {
        line
    } else {
        line.and(format!("  lost: {}", crate::model::words::ids(&margin.lost)), Tone::Warn)
    }
}

fn no_answer() -> Line {
    Line::default().and(" THE QUORUM DOES NOT ANSWER !!!", Tone::Bad)
}

/// Describes a cluster without quorum data.
fn without_quorum_data(state: &ClusterState) -> Vec<Line> {
    let cluster = state.cluster.as_ref().map(|seen| &seen.value);
    match (state.quorum.as_ref().map(|seen| &seen.value), cluster) {
        (_, Some(cluster)) if cluster.mode == Some(Mode::ZooKeeper) => {
            let controller =
                cluster.zookeeper_controller.map_or("unknown".to_owned(), |id| format!("broker {id}"));
            vec![
                Line::plain(" ZooKeeper mode; active controller ").and(controller, Tone::Leader),
                Line::dim(" its epoch is not available"),
            ]
        }
        _ if state.is_quorum_lost() => vec![no_answer()],
        (Some(Err(gap)), _) => vec![Line::plain(format!(" unknown: {gap}"))],
        _ => vec![Line::dim(" loading")],
    }
}

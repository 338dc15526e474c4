//! State of the quorum in a few lines: leader, epoch and its start, high watermark, and number of tolerated failures.
//! Also the pane of the metadata log, as far as the active controller reports it.

use std::collections::BTreeSet;

use kr_monitor::format::words::{ids, text_or};
use kr_monitor::replicated_log::{ReplicaLog, ReplicatedLog};
use kr_monitor::snapshot::unrecorded::EpochStart;
use kr_monitor::snapshot::{Mode, Quorum};
use kr_monitor::state::ClusterState;
use kr_monitor::{explain, format};
use kr_wire::ids::{LeaderEpoch, Offset};
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::migration;
use super::text::{changed, wrap};
use super::widgets::{LogPane, paragraph};
use crate::model::Model;
use crate::model::page_age::page_age;
use crate::tables::RowId;
use crate::tables::quorum::fault;
use crate::tables::recent::{self, known_time};
use crate::theme::{Theme, Tone};

/// Number of epochs that the pane of the metadata log tells apart.
const EPOCHS_MAX: usize = 3;

/// Draws the pane of the metadata log. The active controller knows neither the start of a replica's log, nor whether it
/// has diverged.
pub fn draw_log(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let cluster = model.cluster_state();
    let Some(quorum) = cluster.known_quorum() else { return };
    let is_current = cluster.working_quorum().is_some() && page_age(model).is_none();
    let epochs = epoch_starts(cluster, quorum);

    let mut replicas = Vec::new();
    for (index, replica) in quorum.voters.iter().chain(&quorum.observers).enumerate() {
        let is_leader = is_current && quorum.leader == Some(replica.id);
        let role = if index < quorum.voters.len() { "voter" } else { "observer" };
        replicas.push(ReplicaLog {
            node: format!("node {}", replica.id),
            role: if is_leader { "active" } else { role },
            is_leader,
            fault: fault(cluster, RowId(index as u64)),
            offsets: replica.end.map(|end| Offset::ZERO..end),
            epochs: epochs.iter().copied().filter(|(_, start)| Some(*start) < replica.end).collect(),
            truncated: None,
        });
    }

    let name = "Metadata log".to_owned();
    let log =
        ReplicatedLog { name, high_watermark: quorum.high_watermark, replicas, ..ReplicatedLog::default() };
    LogPane::new(model.theme, &log).without_start().current(is_current).draw(frame, area);
}

/// Returns the first offsets of the newest epochs, ascending. They come from the elections that were read in the
/// metadata log, and count only if they lead to the current epoch without a gap.
fn epoch_starts(cluster: &ClusterState, quorum: &Quorum) -> Vec<(LeaderEpoch, Offset)> {
    let logged = cluster.events.iter().filter_map(|event| event.epoch_start());
    let elections = BTreeSet::from_iter(logged.chain(cluster.unrecorded.late_epochs.iter().copied()));

    let mut starts = Vec::new();
    let mut expected = quorum.epoch;
    for EpochStart { offset, epoch, previous } in elections.into_iter().rev().take(EPOCHS_MAX) {
        if expected != Some(epoch) {
            break;
        }
        starts.insert(0, (epoch, offset));
        expected = previous;
    }

    // The end offsets may have been read before the last election.
    let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader);
    starts.retain(|(_, start)| Some(*start) < leader.and_then(|leader| leader.end));
    starts
}

/// Draws the lines above the table of replicas.
pub fn draw_head(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();

    let mut lines = summary(model, area.width);
    lines.extend(cluster.known_quorum().map(|quorum| high_watermark(model, quorum)));

    lines.truncate(usize::from(area.height));
    paragraph(frame, theme, area, lines, 0);
}

/// Returns the high watermark. Only a working quorum has a rate and a number of uncommitted records.
fn high_watermark(model: &Model, last_known: &Quorum) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let mark = text_or(last_known.high_watermark.map(|mark| format::count(mark.0)), "?");
    let Some(quorum) = cluster.working_quorum() else {
        return theme.dim("last known high watermark ") + theme.plain(mark);
    };

    let rate =
        cluster.quorum_marks.rate().map_or(String::new(), |rate| format!(" ({}/s)", format::rate(rate)));
    let leader = quorum.voters.iter().find(|voter| Some(voter.id) == quorum.leader);
    let uncommitted = match (leader.and_then(|voter| voter.end), quorum.high_watermark) {
        // Moments before the start come from the committed records alone.
        (Some(end), Some(mark)) if !cluster.is_before_start() => format::count((end - mark).max(0)),
        _ => "?".to_owned(),
    };
    theme.dim("high watermark ")
        + theme.plain(mark + &rate)
        + theme.dim("  uncommitted ")
        + theme.plain(uncommitted)
}

/// Returns the active controller and the number of tolerated failures, wrapped to the width.
fn summary(model: &Model, width: u16) -> Vec<Line<'static>> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(quorum) = cluster.known_quorum() else {
        return without_quorum_data(model).into_iter().flat_map(|line| wrap(line, width, 0)).collect();
    };

    let start = cluster.terms.front().and_then(|term| known_time(term.since));
    let since = start.map(|start| format!("  since {}", cluster.zone.moment(start, cluster.now)));
    let mut first = leader(model, quorum, width);
    if let Some(since) = since.filter(|since| first.width() + since.len() <= usize::from(width)) {
        first.push_span(theme.dim(since));
    }
    std::iter::once(first).chain(wrap(margin(model), width, 0)).collect()
}

/// Returns the active controller and its epoch. If the quorum does not respond, returns the last known one.
fn leader(model: &Model, quorum: &Quorum, width: u16) -> Line<'static> {
    let theme = model.theme;
    let (leader, epoch) = leader_and_epoch(model, quorum);
    let rest = match model.cluster_state().is_quorum_lost() {
        true => {
            let last = model.cluster_state().terms.iter().find_map(|term| term.leader.zip(term.epoch));
            let last = last.map(|(leader, epoch)| format!(" (was {leader}, epoch {epoch})"));
            theme.span("none !", Tone::Bad) + theme.plain(last.unwrap_or_default())
        }
        false if quorum.leader.is_none() => {
            theme.span(format!("{leader} !"), Tone::Bad) + theme.plain(format!(", epoch {epoch}"))
        }
        false => theme.span(leader, Tone::Leader) + theme.plain(format!(", epoch {epoch}")),
    };
    let fits = |label: &&str| label.len() + rest.width() <= usize::from(width);
    let label = ["Active controller ", "Controller "].into_iter().find(fits).unwrap_or("Active ");
    std::iter::once(theme.plain(label)).chain(rest.spans).collect()
}

/// Formats the active controller and its epoch, with their earlier values while an election is marked.
fn leader_and_epoch(model: &Model, quorum: &Quorum) -> (String, String) {
    let before = recent::term(model.cluster_state());
    let leader = before.filter(|term| term.leader != quorum.leader).map(|term| text_or(term.leader, "none"));
    let epoch = before.filter(|term| term.epoch != quorum.epoch).map(|term| text_or(term.epoch, "?"));
    (
        changed(model.theme, leader, text_or(quorum.leader, "none")),
        changed(model.theme, epoch, text_or(quorum.epoch, "?")),
    )
}

/// Returns the number of controller failures that the quorum tolerates.
pub fn margin(model: &Model) -> Line<'static> {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let margin = if cluster.lost_since().is_none() { explain::margin(cluster) } else { None };
    let Some(margin) = margin else {
        return theme.line("unknown whether other controllers can take over", Tone::Dim);
    };
    // Controllers that are not brokers cannot be polled individually.
    if cluster.is_quorum_lost() && margin.can_fail().is_some() {
        return no_answer(theme);
    }

    let verdict = match margin.can_fail() {
        None if cluster.has_lost_majority() => theme.span("no majority !", Tone::Bad),
        None => theme.span("commits wait for the others !", Tone::Warn),
        // One or two voters never tolerate a failure, so that is not an alarm.
        Some(0) if margin.lost.is_empty() => theme.span(margin.describe(), Tone::Note),
        Some(0) => theme.span("one more failure stops the quorum !", Tone::Bad),
        Some(_) => theme.span(margin.describe(), Tone::Good),
    };
    let absent = match margin.lost.len() {
        0 => String::new(),
        1 => format!(", without node {}", ids(&margin.lost)),
        _ => format!(", without nodes {}", ids(&margin.lost)),
    };
    theme.plain(format!("{} of {} in sync{absent}: ", margin.current(), margin.voters)) + verdict
}

fn no_answer(theme: Theme) -> Line<'static> {
    theme.line("the quorum does not answer !", Tone::Bad)
}

/// Describes a cluster without quorum data.
fn without_quorum_data(model: &Model) -> Vec<Line<'static>> {
    if let Some(lines) = migration::active_controller(model) {
        return lines;
    }

    let theme = model.theme;
    let state = model.cluster_state();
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
        (_, Some(cluster)) if cluster.mode == Some(Mode::Migration) => vec![
            theme.line("Active controller unknown", Tone::Plain),
            theme.line("brokers in migration mode do not report it", Tone::Dim),
        ],
        (Some(Err(gap)), _) => vec![theme.line(format!("unknown: {gap}"), Tone::Plain)],
        _ => vec![theme.line("loading", Tone::Dim)],
    }
}

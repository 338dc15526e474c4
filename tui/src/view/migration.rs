//! Pane of a migration from ZooKeeper to KRaft: the phase, the modes of the brokers, ZooKeeper's controller and the handover.

use kr_monitor::format::words::{ids, text_or};
use kr_monitor::snapshot::migration::MigrationStatus;
use kr_monitor::snapshot::{Mode, UnknownReason};
use kr_wire::ids::NodeId;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::text;
use super::widgets::{Pane, paragraph};
use crate::model::Model;
use crate::theme::{Theme, Tone};

/// Modes in the order in which a broker passes through them.
const MODES: [(Option<Mode>, &str); 4] = [
    (Some(Mode::ZooKeeper), "ZooKeeper mode"),
    (Some(Mode::Migration), "migration mode"),
    (Some(Mode::KRaft), "KRaft mode"),
    (None, "unknown mode"),
];

/// Draws the pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let (state, detail) = match cluster.migration_status() {
        None => (
            "under way".to_owned(),
            theme.line("for the phase and ZooKeeper's controller, add --migration DIR", Tone::Dim),
        ),
        Some(Err(UnknownReason::NotAsked)) => ("loading".to_owned(), Line::default()),
        Some(Err(reason)) => ("phase unknown".to_owned(), theme.line(reason.to_string(), Tone::Warn)),
        Some(Ok(status)) => {
            (format!("phase {}", status.phase.as_deref().unwrap_or("unknown")), zookeeper(theme, status))
        }
    };

    let mut pane = Pane::new(theme, format!("Migration to KRaft: {state}"));
    if let Some(seen) = &cluster.migration.status {
        pane = pane.note(text::age(theme, cluster.now, seen.as_of));
    }
    if let Some((time, handover)) = &cluster.migration.handover {
        pane = pane.remark(
            theme.line(format!("{} {handover}", cluster.zone.moment(*time, cluster.now)), Tone::Note),
        );
    }

    let inner = pane.draw(frame, area);
    paragraph(frame, theme, inner, vec![broker_modes(model, inner.width), detail], 0);
}

/// Lists the brokers in each mode, or counts them if their ids do not fit.
fn broker_modes(model: &Model, width: u16) -> Line<'static> {
    let cluster = model.cluster_state();
    let mut listed = Vec::new();
    let mut counted = Vec::new();
    for (mode, name) in MODES {
        let in_mode = cluster.brokers().iter().filter(|broker| cluster.broker_mode(broker) == mode);
        let brokers: Vec<NodeId> = in_mode.map(|broker| broker.id).collect();
        if !brokers.is_empty() {
            let noun = if brokers.len() == 1 { "broker" } else { "brokers" };
            listed.push(format!("{noun} {} in {name}", ids(&brokers)));
            counted.push(format!("{} {noun} in {name}", brokers.len()));
        }
    }

    let listed = listed.join("; ");
    let text = if listed.len() <= usize::from(width) { listed } else { counted.join("; ") };
    model.theme.line(text, Tone::Plain)
}

/// Describes the controller that is registered in ZooKeeper.
fn zookeeper(theme: Theme, status: &MigrationStatus) -> Line<'static> {
    let label = theme.plain("ZooKeeper's controller: ");
    match &status.registered {
        _ if status.is_final => theme.line("ZooKeeper is no longer used", Tone::Plain),
        Err(reason) => label + theme.span(format!("unknown: {reason}"), Tone::Warn),
        Ok(None) => label + theme.span("none", Tone::Warn),
        Ok(Some(controller)) => {
            let epoch = format!(", ZooKeeper epoch {}", text_or(controller.epoch, "?"));
            label + theme.span(controller.name(), Tone::Leader) + theme.plain(epoch)
        }
    }
}

/// Describes the active controller while no broker reports the quorum. Returns `None` if the status does not show it.
pub fn active_controller(model: &Model) -> Option<Vec<Line<'static>>> {
    let theme = model.theme;
    let status = model.cluster_state().migration_status()?.ok()?;
    let label = theme.plain("Active controller ");
    if !status.is_taken_over() {
        let mut lines = vec![label + theme.span(status.registered_controller()?.name(), Tone::Leader)];
        if let Ok(Some((leader, _))) = status.quorum_leader {
            lines.push(theme.line(format!("KRaft controller {leader} waits"), Tone::Dim));
        }
        return Some(lines);
    }

    Some(vec![match &status.quorum_leader {
        Ok(Some((leader, epoch))) => {
            label + theme.span(leader.to_string(), Tone::Leader) + theme.plain(format!(", epoch {epoch}"))
        }
        Ok(None) => theme.line("no active controller answers !", Tone::Bad),
        Err(reason) => label + theme.plain(format!("unknown: {reason}")),
    }])
}

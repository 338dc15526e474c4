//! Live state of a scenario's cluster: the voters, the replicas of its partition, and the probes.

use kr_client::produce::Acks;
use kr_monitor::format;
use kr_monitor::format::words::text_or;
use kr_monitor::lab::report::Report;
use kr_monitor::lab::scenario::{
    ControllerState, ControllerView, PartitionView, ReplicaView, ScenarioProgress, StepSubject,
};
use kr_monitor::probe::acks_setting;
use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::text::Line;

use crate::layout::PANE_MARGIN;
use crate::model::placement::ReplicaRole;
use crate::theme::{Theme, Tone};
use crate::view::map::symbol;
use crate::view::text::changed;
use crate::view::widgets::{Pane, paragraph};

/// Width from which both panes fit side by side.
const TWO_PANES: u16 = 78;
/// Number of states that the line of a voter has room for.
const STATES_MAX: usize = 3;

/// Returns the number of rows that the panes and the probes need.
pub fn height(progress: &ScenarioProgress) -> u16 {
    // There are at least as many voters as replicas.
    (progress.controllers.len() + progress.probes.len()) as u16 + 2 * PANE_MARGIN.vertical
}

/// Draws the panes, and a line for each probe. The pane of the step's subject is highlighted.
pub fn draw(frame: &mut Frame<'_>, theme: Theme, progress: &ScenarioProgress, area: Rect) {
    let probe_rows = Constraint::Length(progress.probes.len() as u16);
    let [panes, probes] = Layout::vertical([Constraint::Fill(1), probe_rows]).areas(area);
    let lines = progress.probes.iter().map(|(acks, report)| probe_line(theme, *acks, report));
    paragraph(frame, theme, probes, lines.collect(), 0);

    let subject = progress.current_step().subject;
    let shares = match subject {
        _ if area.width >= TWO_PANES => [1, 1],
        StepSubject::Controllers => [1, 0],
        StepSubject::Partition => [0, 1],
    };
    let [left, right] = Layout::horizontal(shares.map(Constraint::Fill)).areas(panes);

    if !left.is_empty() {
        let inner =
            Pane::new(theme, "Controllers").focused(subject == StepSubject::Controllers).draw(frame, left);
        let lines = progress.controllers.iter().map(|controller| controller_line(theme, controller));
        paragraph(frame, theme, inner, lines.collect(), 0);
    }
    if let Some(partition) = progress.partition.as_ref().filter(|_| !right.is_empty()) {
        let title = format!("{}, leader epoch {}", partition.name, partition.epoch);
        let inner = Pane::new(theme, title).focused(subject == StepSubject::Partition).draw(frame, right);
        let lines = partition.replicas.iter().map(|replica| replica_line(theme, partition, replica));
        paragraph(frame, theme, inner, lines.collect(), 0);
    }
}

/// Returns a line such as `1  epoch 2  active→frozen→standby`.
fn controller_line(theme: Theme, controller: &ControllerView) -> Line<'static> {
    let mut line =
        theme.line(format!("{}  epoch {}  ", controller.id, text_or(controller.epoch, "?")), Tone::Plain);
    let Some((current, earlier)) = controller.states.split_last() else { return line };

    for state in &earlier[earlier.len().saturating_sub(STATES_MAX - 1)..] {
        line.push_span(theme.dim(format!("{}{}", state.word(), theme.symbols().arrow)));
    }
    let tone = match current {
        ControllerState::Active => Tone::Leader,
        ControllerState::Standby => Tone::Plain,
        ControllerState::Electing => Tone::Warn,
        ControllerState::Frozen | ControllerState::Down => Tone::Bad,
    };
    line + theme.span(current.word(), tone)
}

/// Returns a line such as `broker 2  ✕ out of sync  down`.
fn replica_line(theme: Theme, partition: &PartitionView, replica: &ReplicaView) -> Line<'static> {
    let (role, tone) = if partition.leader == Some(replica.broker) {
        (ReplicaRole::Leader, Tone::Leader)
    } else if replica.is_in_sync {
        (ReplicaRole::InSync, Tone::Plain)
    } else {
        (ReplicaRole::OutOfSync, Tone::Warn)
    };
    let line = theme.plain(format!("broker {}  ", replica.broker))
        + theme.span(format!("{} {}", symbol(theme, role), role.label()), tone)
        + theme.plain("  ");

    match (replica.fault, replica.broker_epochs) {
        (Some(fault), _) => line + theme.span(fault, Tone::Bad),
        (None, Some((first, current))) => {
            line + theme
                .dim(format!("epoch {}", changed(theme, Some(first.to_string()), current.to_string())))
        }
        (None, None) => line,
    }
}

/// Returns a line such as `acks=all  412 acknowledged  0 lost  longest pause 0.9s`.
fn probe_line(theme: Theme, acks: Acks, report: &Report) -> Line<'static> {
    let counts = report.counts;
    let line = theme.dim(format!(" probe with {:<8}  ", acks_setting(acks)))
        + theme.plain(format!("{} acknowledged  ", format::count(counts.acknowledged as i64)));

    let line = match counts.lost {
        0 if counts.read == 0 => line,
        0 => line + theme.span("0 lost", Tone::Good),
        lost => line + theme.span(format!("{} lost !", format::count(lost as i64)), Tone::Bad),
    };
    let line = line + theme.plain("  ");

    match report.longest_write.zip(report.write_pauses.last()) {
        Some((_, last)) if last.is_open => {
            line + theme.span(format!("no writes for {} !", format::span(last.span)), Tone::Warn)
        }
        Some((longest, _)) => line + theme.dim(format!("longest pause {}", format::span(longest.span))),
        None => line,
    }
}

//! Rows of the overview's topics: a topic with its leaders on each broker, a partition, or the idle topics.

use kr_client::admin::TopicPartition;
use kr_monitor::format;
use kr_monitor::format::words::text_or;
use kr_monitor::snapshot::Partition;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::painter::{MapPainter, number_within};
use super::traffic;
use crate::layout::map::INDENT;
use crate::model::overview;
use crate::model::placement::{IsrSize, Placement, ReplicaRole};
use crate::tables::map::{IDLE_ROW, MAP, topic_index};
use crate::tables::{Entity, RowId, partitions, recent};
use crate::theme::{Part, Tone};
use crate::view::text::{changed, fit, shorten_middle};

/// Draws a row into the current line.
pub fn draw(painter: &mut MapPainter<'_>, row: RowId) {
    let model = painter.model;
    if row == IDLE_ROW {
        return draw_idle(painter);
    }
    let Some(entity) = (MAP.entity)(model.cluster_state(), row) else { return };

    let mut x = painter.columns.name.x;
    let marks = &model.list().marks;
    if marks.contains(&entity) {
        painter.put(x, &model.theme.span("*", Part::Key));
    }
    if !marks.is_empty() {
        x += INDENT;
    }

    match entity {
        Entity::Partition(partition) => {
            let indent = if model.map.has_topic_rows { 2 * INDENT } else { 0 };
            draw_name(painter, x + indent, &partition.to_string());
            draw_partition(painter, &partition);
            let health = partitions::health(model.cluster_state(), row);
            traffic::draw(painter, &partition.topic, Some(partition.partition), health);
        }
        _ => draw_topic(painter, x, topic_index(row)),
    }
}

fn draw_name(painter: &mut MapPainter<'_>, x: u16, name: &str) {
    let room = painter.columns.name.right().saturating_sub(x + 1);
    let mark = painter.model.theme.symbols().cut;
    let name = match name.strip_prefix(&painter.model.map.shared_prefix) {
        Some(rest) if rest != name && name.len() > usize::from(room) => format!("{mark}{rest}"),
        _ => name.to_owned(),
    };
    painter.put(x, &Span::raw(shorten_middle(&name, room, mark)));
}

fn draw_line(painter: &mut MapPainter<'_>, column: Rect, line: Line<'static>) {
    let line = fit(line, column.width.saturating_sub(1), painter.model.theme.symbols().cut);
    line.spans.iter().fold(column.x, |x, span| painter.put(x, span));
}

fn draw_fold_mark(painter: &mut MapPainter<'_>, x: u16, is_open: bool) {
    let theme = painter.model.theme;
    painter.put(x, &theme.dim(if is_open { theme.symbols().unfolded } else { theme.symbols().folded }));
}

fn draw_idle(painter: &mut MapPainter<'_>) {
    let model = painter.model;
    let columns = painter.columns.clone();
    let x = columns.name.x + if model.list().marks.is_empty() { 0 } else { INDENT };

    draw_fold_mark(painter, x, model.map.shows_idle);
    painter.put(
        x + INDENT,
        &model.theme.dim(format::counted(model.map.idle_topics().len() as i64, "idle topic")),
    );

    let cluster = model.cluster_state();
    let states = model.map.idle_topics().iter().filter_map(|index| Some(cluster.summary(*index)?.worst()));
    let state = match states.max().filter(|worst| worst.is_problem()) {
        Some(worst) => model.theme.span(worst.label(), partitions::tone(worst)),
        None if overview::are_states_certain(cluster) => model.theme.dim("in sync"),
        None => model.theme.dim("?"),
    };
    painter.put(columns.isr.x, &state);
}

fn draw_partition(painter: &mut MapPainter<'_>, name: &TopicPartition) {
    let theme = painter.model.theme;
    let cluster = painter.model.cluster_state();
    let columns = painter.columns.clone();
    let Some(partition) = cluster.partition(name) else { return };

    let value = |before: Option<String>, now: String| {
        let tone = if before.is_some() { Tone::Leader } else { Tone::Plain };
        theme.span(changed(theme, before, now), tone)
    };
    let text = |former_leader: Option<String>, former_epoch: Option<String>| {
        let leader = match (partition.leader, partitions::doubtful_leader(cluster, &partition)) {
            (None, _) => theme.span("none", Tone::Bad),
            (_, Some(doubtful)) => theme.span(doubtful, Tone::Warn),
            (Some(id), None) => value(former_leader, id.to_string()),
        };
        theme.dim("leader ")
            + leader
            + theme.dim(", epoch ")
            + value(former_epoch, text_or(partition.epoch, "?"))
    };

    let former_leader = recent::leader(cluster, name);
    let wordings = [text(former_leader.clone(), recent::epoch(cluster, name)), text(former_leader, None)];
    let fitting = wordings.into_iter().find(|line| line.width() < usize::from(columns.leader.width));
    draw_line(painter, columns.leader, fitting.unwrap_or_else(|| text(None, None)));
    let isr = isr_line(painter, name, &partition);
    draw_line(painter, columns.isr, isr);
}

/// Returns the ISR, followed by the replicas that are out of sync, added or removed: `3,1 ✕2 +4`.
fn isr_line(painter: &MapPainter<'_>, name: &TopicPartition, partition: &Partition<'_>) -> Line<'static> {
    let theme = painter.model.theme;
    let cluster = painter.model.cluster_state();
    let roles = |id| {
        ReplicaRole::reported(partition, cluster.reassignment(name), id)
            .map(move |role| role.verified(cluster, id))
    };

    let doubt = |id| if roles(id).any(|role| role == ReplicaRole::Unknown) { "?" } else { "" };
    let isr: Vec<String> = partition.isr.iter().map(|id| format!("{id}{}", doubt(*id))).collect();
    let mut line = theme.line(if isr.is_empty() { "none".to_owned() } else { isr.join(",") }, Tone::Plain);

    let marks = [
        (ReplicaRole::OutOfSync, theme.symbols().out_of_sync, Tone::Bad),
        (ReplicaRole::Adding, "+", Tone::Note),
        (ReplicaRole::Removing, "-", Tone::Note),
    ];
    for (wanted, mark, tone) in marks {
        let ids = partition.replicas.iter().filter(|id| roles(**id).any(|role| role == wanted));
        let ids: Vec<String> = ids.map(ToString::to_string).collect();
        if !ids.is_empty() {
            line = line + theme.plain(" ") + theme.span(format!("{mark}{}", ids.join(",")), tone);
        }
    }
    line
}

fn draw_topic(painter: &mut MapPainter<'_>, x: u16, index: usize) {
    let model = painter.model;
    let theme = model.theme;
    let cluster = model.cluster_state();
    let columns = painter.columns.clone();
    let Some((summary, placement)) = cluster.summary(index).zip(model.map.placement(cluster, index)) else {
        return;
    };

    draw_fold_mark(painter, x, model.map.is_open(cluster, index));
    draw_name(painter, x + INDENT, summary.name());
    if columns.brokers.is_empty() {
        painter.left(columns.leader, &theme.plain(format::count(summary.topic().len() as i64)));
    }
    for (id, cell) in &columns.brokers {
        let count = match placement.leaders.get(id).copied().unwrap_or(0) {
            0 => theme.dim("-"),
            _ if !cluster.are_roles_known(*id) => theme.span("?", Tone::Warn),
            count => theme.plain(number_within(count, usize::from(cell.width) - 1)),
        };
        painter.right(*cell, &count);
    }

    let isr = isr_size(painter, &placement);
    painter.left(columns.isr, &isr);
    traffic::draw(painter, summary.name(), None, placement.worst);
}

/// Returns the ISR of a topic's weakest partition, as in `2 of 3`.
fn isr_size(painter: &MapPainter<'_>, placement: &Placement) -> Span<'static> {
    let theme = painter.model.theme;
    let cluster = painter.model.cluster_state();
    let IsrSize { missing, replicas } = placement.weakest;
    let text = format!("{} of {replicas}", replicas - missing);

    let is_doubtful = |id: &_| !cluster.are_roles_known(*id) || cluster.is_silent(*id);
    match missing {
        _ if replicas == 0 => theme.dim("?"),
        0 if placement.leaders.keys().any(is_doubtful) => theme.span(format!("{text}?"), Tone::Warn),
        0 => theme.dim(text),
        _ => theme.span(text, Tone::Warn),
    }
}

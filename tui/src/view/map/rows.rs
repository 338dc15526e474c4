//! Rows of the map: a partition with a symbol for each replica, or a topic with one for each broker. Only the
//! selected topic shows numbers.

use kr_client::admin::TopicPartition;
use kr_monitor::format::words::text_or;
use kr_monitor::snapshot::Partition;
use kr_wire::ids::NodeId;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::Span;

use super::painter::{MapPainter, centered, number_within, symbol};
use super::traffic;
use crate::layout::map::INDENT;
use crate::model::placement::ReplicaRole::{self, Adding, InSync, Leader, OutOfSync, Removing, Unknown};
use crate::tables::map::{MAP, topic_index};
use crate::tables::{Entity, RowId, partitions, recent};
use crate::theme::{Part, Theme, Tone};
use crate::view::text::{changed, columns_of, shorten_middle};

/// Roles in the order in which they get the room of a narrow cell.
const BY_IMPORTANCE: [ReplicaRole; 6] = [OutOfSync, Unknown, Adding, Removing, Leader, InSync];

/// Number of replicas in each role.
type RoleCounts = [usize; ReplicaRole::ALL.len()];

/// Draws a row into the current line.
pub fn draw(painter: &mut MapPainter<'_>, row: RowId) {
    let model = painter.model;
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
            let indent = if model.map.has_topic_rows { INDENT } else { 0 };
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

fn style(theme: Theme, role: ReplicaRole) -> Style {
    theme.tone(match role {
        Leader => Tone::Plain,
        InSync => Tone::Dim,
        OutOfSync => Tone::Bad,
        Unknown => Tone::Warn,
        Adding | Removing => Tone::Note,
    })
}

fn draw_partition(painter: &mut MapPainter<'_>, name: &TopicPartition) {
    let theme = painter.model.theme;
    let cluster = painter.model.cluster_state();
    let columns = painter.columns.clone();
    let Some(partition) = cluster.partition(name) else { return };
    let leader = partition.leader.filter(|_| cluster.is_leader_known(&partition));
    let former = recent::leader(cluster, name);

    let mut symbols = Vec::new();
    for id in partition.replicas {
        let Some(column) = painter.column_of.get(id) else { continue };
        let roles = ReplicaRole::reported(&partition, cluster.reassignment(name), *id);
        symbols.extend(roles.map(|role| (*column, role.verified(cluster, *id))));
    }
    symbols.sort_by_key(|(column, _)| *column);
    for cell in symbols.chunk_by(|one, next| one.0 == next.0) {
        let area = columns.brokers[cell[0].0].area;
        let cell = &cell[..cell.len().min(usize::from(area.width))];
        // The sign of a reassignment follows the symbol, which stays in the middle.
        let mut x = centered(area, cell.len().saturating_sub(1));
        for (_, role) in cell {
            let is_new = *role == Leader && former.is_some();
            let style = if is_new { theme.tone(Tone::Leader) } else { style(theme, *role) };
            x = painter.put(x, &Span::styled(symbol(theme, *role), style));
            painter.roles_in_use.insert(*role);
        }
    }

    if !columns.leader.is_empty() {
        draw_ids(painter, &partition, former);
    } else if let Some((from, to)) = recent::former_leader(cluster, name).zip(leader) {
        draw_arrow(painter, from, to);
    }
    draw_change(painter, columns.epoch, recent::epoch(cluster, name), text_or(partition.epoch, "?"));
}

/// Draws a value, after its earlier one if there is room for both.
fn draw_change(painter: &mut MapPainter<'_>, column: Rect, before: Option<String>, now: String) {
    let theme = painter.model.theme;
    let tone = if before.is_some() { Tone::Leader } else { Tone::Plain };
    let mut text = changed(theme, before, now.clone());
    if columns_of(&text) > usize::from(column.width) {
        text = now;
    }
    painter.right(column, &theme.span(text, tone));
}

/// Draws the ids of the leader and the ISR, which shared columns do not show.
fn draw_ids(painter: &mut MapPainter<'_>, partition: &Partition<'_>, former: Option<String>) {
    let theme = painter.model.theme;
    let cluster = painter.model.cluster_state();
    let columns = painter.columns.clone();

    match partition.leader {
        None => painter.right(columns.leader, &theme.span("none", Tone::Bad)),
        Some(id) if cluster.is_leader_known(partition) => {
            draw_change(painter, columns.leader, former, id.to_string())
        }
        Some(_) => painter.right(columns.leader, &theme.span("?", Tone::Warn)),
    }

    let doubt = |id: NodeId| if InSync.verified(cluster, id) == Unknown { "?" } else { "" };
    let isr: Vec<String> = partition.isr.iter().map(|id| format!("{id}{}", doubt(*id))).collect();
    painter.left(columns.isr, &theme.plain(format!("  {}", isr.join(","))));
}

/// Draws an arrow from the former leader to the new one. It passes behind the replicas between them.
fn draw_arrow(painter: &mut MapPainter<'_>, from: NodeId, to: NodeId) {
    let theme = painter.model.theme;
    let symbols = theme.symbols();
    let middle = |id| Some(centered(painter.columns.brokers[*painter.column_of.get(&id)?].area, 1));
    let Some((start, end)) = middle(from).zip(middle(to)).filter(|(start, end)| start != end) else { return };

    let gap = if start.abs_diff(end) > 3 && painter.columns.brokers[0].area.width > 3 { 2 } else { 1 };
    let (tip, head) =
        if start < end { (end - gap, symbols.head_right) } else { (end + gap, symbols.head_left) };
    let shaft: Vec<u16> = (start.min(tip)..=start.max(tip)).filter(|x| painter.is_clear(*x)).collect();

    let style = theme.tone(Tone::Leader);
    for x in shaft {
        painter.put(x, &Span::styled(symbols.border.horizontal_top, style));
    }
    painter.put(tip, &Span::styled(head, style));
}

fn draw_topic(painter: &mut MapPainter<'_>, x: u16, index: usize) {
    let model = painter.model;
    let theme = model.theme;
    let cluster = model.cluster_state();
    let columns = painter.columns.clone();
    let Some((summary, placement)) = cluster.summary(index).zip(model.map.placement(cluster, index)) else {
        return;
    };

    let is_unfolded = model.map.is_unfolded(summary.name());
    painter.put(x, &theme.dim(if is_unfolded { theme.symbols().unfolded } else { theme.symbols().folded }));
    draw_name(painter, x + INDENT, summary.name());

    let mut cells = vec![RoleCounts::default(); columns.brokers.len()];
    for ((id, role), count) in &placement.counts {
        if let Some(column) = painter.column_of.get(id) {
            cells[*column][role.verified(cluster, *id) as usize] += count;
        }
    }
    for (column, counts) in columns.brokers.iter().zip(cells) {
        if painter.is_selected() {
            draw_counts(painter, column.area, counts);
        } else if let Some(role) = BY_IMPORTANCE.into_iter().find(|role| counts[*role as usize] > 0) {
            painter.center(column.area, &Span::styled(symbol(theme, role), style(theme, role)));
            painter.roles_in_use.insert(role);
        }
    }
    traffic::draw(painter, summary.name(), None, placement.worst);
}

/// Draws a cell such as `●4 ○8`. A narrow one has only the most important roles.
fn draw_counts(painter: &mut MapPainter<'_>, area: Rect, counts: RoleCounts) {
    let theme = painter.model.theme;
    let room = usize::from(area.width);

    // Each part consists of a symbol, a number and a blank.
    let mut shown = [const { None }; ReplicaRole::ALL.len()];
    let mut width = 0;
    for role in BY_IMPORTANCE.into_iter().filter(|role| counts[*role as usize] > 0) {
        let number = number_within(counts[role as usize], room.saturating_sub(1));
        if width > 0 && width + number.len() + 2 > room {
            break;
        }
        width += number.len() + 2;
        shown[role as usize] = Some((role, number));
    }

    let last_start = area.right().saturating_sub(width.saturating_sub(1) as u16);
    let mut x = centered(area, width.saturating_sub(2)).min(last_start);
    for (role, number) in shown.into_iter().flatten() {
        let style = style(theme, role);
        x = painter.put(x, &Span::styled(symbol(theme, role), style));
        x = painter.put(x, &Span::styled(number, style)) + 1;
        painter.roles_in_use.insert(role);
    }
}

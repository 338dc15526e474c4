//! Lines around the rows of the map: the headings, the states of brokers, and the totals of leaders.

use std::time::Duration;

use kr_monitor::event::Change;
use kr_monitor::format;
use kr_monitor::state::ClusterState;
use kr_wire::ids::NodeId;
use ratatui::layout::Rect;

use super::painter::MapPainter;
use super::traffic;
use crate::layout::map::{BrokerColumn, ColumnKind, is_out_of_service};
use crate::model::Model;
use crate::model::placement::ReplicaRole;
use crate::tables::{Entity, brokers, recent};
use crate::theme::{Part, Tone};
use crate::view::text::shorten_middle;

/// Draws the lines above `first_row`.
pub fn draw(painter: &mut MapPainter<'_>, first_row: u16) {
    let model = painter.model;
    let theme = model.theme;
    let columns = painter.columns.clone();

    let has_long_titles = columns.brokers.iter().all(|column| match column.kind {
        ColumnKind::Broker(id) => format!("broker {id}").len() < usize::from(column.area.width),
        _ => true,
    });
    for column in &columns.brokers {
        let room = column.area.width.saturating_sub(1);
        let title = match &column.kind {
            ColumnKind::Broker(id) if has_long_titles => format!("broker {id}"),
            ColumnKind::Broker(id) => id.to_string(),
            ColumnKind::Rack(rack) if "rack ".len() + rack.len() <= usize::from(room) => {
                format!("rack {rack}")
            }
            ColumnKind::Rack(rack) => shorten_middle(rack, room, theme.symbols().cut).into_owned(),
            ColumnKind::Rest if columns.brokers.len() == 1 => {
                first_within([format!("{} brokers", column.ids.len())], room, "all")
            }
            ColumnKind::Rest => first_within([format!("{} others", column.ids.len())], room, "rest"),
        };
        let is_picked =
            matches!(column.kind, ColumnKind::Broker(id) if model.picked == Some(Entity::Broker(id)));
        painter.center(column.area, &theme.span(title, if is_picked { Part::Cursor } else { Part::Head }));
    }

    let mut corner = columns.name;
    if !has_long_titles {
        let word = " broker ";
        painter.right(corner, &theme.span(word, Part::Head));
        corner.width = corner.width.saturating_sub(word.len() as u16);
    }
    if !model.list().rows.is_empty() {
        painter.left(corner, &theme.dim(first_within([extent(model)], corner.width, "")));
        painter.right(columns.leader, &theme.span("leader", Part::Head));
        painter.left(columns.isr, &theme.span("  ISR", Part::Head));
        painter.right(columns.epoch, &theme.span("epoch", Part::Head));
        traffic::draw_heading(painter);
    }

    let second_line = columns.name.y + 1;
    if second_line < first_row {
        painter.start_line(second_line, false);
        draw_states(painter);
    }
}

fn first_within(texts: impl IntoIterator<Item = String>, room: u16, fallback: &str) -> String {
    texts.into_iter().find(|text| text.len() <= usize::from(room)).unwrap_or_else(|| fallback.to_owned())
}

/// Describes the listed rows, as in `200 topics`.
fn extent(model: &Model) -> String {
    let list = model.list();
    if model.map.has_topic_rows {
        let topics = model.cluster_state().topics.len().saturating_sub(list.folded_topics.len());
        return format::counted(topics as i64, "topic");
    }
    format::counted(list.rows.len() as i64, "partition")
}

/// Draws the states of the brokers that are out of service. A state may reach into the columns of healthy neighbours.
fn draw_states(painter: &mut MapPainter<'_>) {
    let theme = painter.model.theme;
    let cluster = painter.model.cluster_state();
    let columns = painter.columns.clone();

    if !cluster.are_isrs_current() && cluster.topics_as_of.is_some() {
        let text = match cluster.lost_since().or_else(|| cluster.quorum_lost_since()) {
            Some(since) => format!("{} old", format::span(cluster.now.since(since))),
            None => "last known".to_owned(),
        };
        painter.left(columns.name, &theme.span(text, Tone::Warn));
    }

    let states = columns.brokers.iter().map(|column| (column.area, states(cluster, column)));
    let states: Vec<(Rect, Vec<String>)> = states.filter(|(_, texts)| !texts.is_empty()).collect();
    for (area, texts) in &states {
        let distances = states.iter().filter_map(|(other, _)| other.x.abs_diff(area.x).checked_sub(1));
        let text = first_within(texts.iter().cloned(), distances.min().unwrap_or(u16::MAX), "!");
        painter.center(*area, &theme.span(text, Tone::Bad));
    }
}

/// Returns the texts for the state of a column, longest first. There are none if all its brokers are up.
fn states(cluster: &ClusterState, column: &BrokerColumn) -> Vec<String> {
    let failed = column.ids.iter().filter(|id| is_out_of_service(cluster, **id)).count();
    if failed == 0 {
        return Vec::new();
    }
    let ColumnKind::Broker(id) = column.kind else {
        return vec![format!("{failed} failed"), format!("{failed} !")];
    };

    let label = cluster.broker(id).map_or("absent", |broker| brokers::label(cluster, broker));
    let word = label.trim_end_matches(" !");
    let with_time = fenced_for(cluster, id).map(|time| format!("{word} {}", format::seconds(time)));
    with_time.into_iter().chain([label.to_owned(), word.to_owned()]).collect()
}

fn fenced_for(cluster: &ClusterState, id: NodeId) -> Option<Duration> {
    let last =
        cluster.registration_events(id).next().filter(|event| matches!(event.change, Change::Fence(_)))?;
    Some(cluster.now.since(recent::known_time(last.when)?))
}

/// Draws the number of leaders in each column. Folded internal topics do not count, and a filter has no effect.
pub fn draw_totals(painter: &mut MapPainter<'_>) {
    let model = painter.model;
    let theme = model.theme;
    let cluster = model.cluster_state();
    let list = model.list();
    let columns = painter.columns.clone();

    let folded: &[usize] = if list.has_folded() { &list.folded_topics } else { &[] };
    let folded: Vec<_> = folded.iter().filter_map(|index| model.map.placement(cluster, *index)).collect();
    let mut totals = Vec::new();
    let mut sum = 0;
    for column in &columns.brokers {
        let mut total = 0;
        let mut is_known = true;
        for id in &column.ids {
            let internal =
                folded.iter().filter_map(|topic| topic.counts.get(&(*id, ReplicaRole::Leader))).sum();
            total += cluster.loads.get(id).map_or(0, |load| load.leads as usize).saturating_sub(internal);
            is_known &= ReplicaRole::Leader.verified(cluster, *id) == ReplicaRole::Leader;
        }
        totals.push((is_known || total == 0).then_some(total));
        sum += total;
    }

    // Narrow columns have room only for their shares.
    let room = columns.brokers.first().map_or(0, |column| usize::from(column.area.width.saturating_sub(1)));
    let all_fit = totals.iter().flatten().all(|total| total.to_string().len() <= room);
    let unit = if all_fit { "" } else { "% of " };
    let extent = if list.filter.is_empty() { "" } else { "all " };
    painter.left(columns.name, &theme.dim(format!("{unit}{extent}leaders")));

    for (column, total) in columns.brokers.iter().zip(totals) {
        let text = match total {
            None => "?".to_owned(),
            Some(total) if all_fit || total == 0 => total.to_string(),
            Some(total) if total * 100 < sum => "<1".to_owned(),
            Some(total) => ((total * 100 + sum / 2) / sum).to_string(),
        };
        painter.center(column.area, &theme.dim(text));
    }
}

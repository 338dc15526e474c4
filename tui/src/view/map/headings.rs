//! Headings of the map, and the states of brokers below them.

use kr_monitor::format;
use kr_monitor::state::ClusterState;
use kr_monitor::state::outage::Outage;
use ratatui::layout::Rect;

use super::painter::MapPainter;
use super::traffic;
use crate::layout::map::{BrokerColumn, ColumnKind, is_out_of_service};
use crate::model::Model;
use crate::tables::{Entity, brokers};
use crate::theme::{Part, Tone};
use crate::view::text::shorten_middle;

/// Draws the headings.
pub fn draw(painter: &mut MapPainter<'_>) {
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
pub fn draw_states(painter: &mut MapPainter<'_>) {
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
    let with_time = cluster.outage(id).map(|outage| match outage {
        Outage::For(time) => format!("{word} {}", format::seconds(time)),
        Outage::AtLeast(time) => format!("{word} >{}", format::seconds(time)),
    });
    with_time.into_iter().chain([label.to_owned(), word.to_owned()]).collect()
}

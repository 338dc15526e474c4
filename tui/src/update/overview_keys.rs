//! Selection of a broker or a group on the overview.

use ratatui::layout::Position;

use crate::layout::Areas;
use crate::layout::brokers::BrokerCells;
use crate::model::Model;
use crate::tables::Entity;
use crate::tables::groups::{self, GROUPS};

/// Moves the selection from the rows of the map to its brokers, from there to the groups, and back. The layout makes room
/// for a selected group.
pub fn next_pane(model: &mut Model) {
    let group = worst_groups(model, 1).pop();
    model.picked = match model.picked {
        None => brokers(model).into_iter().next().or(group),
        Some(Entity::Broker(_)) => group,
        Some(_) => None,
    };
}

/// Moves the selection within its pane. Returns false if the cursor of the map is meant instead.
pub fn step(model: &mut Model, by: isize) -> bool {
    let Some(picked) = &model.picked else {
        let has_no_rows = model.list().rows.is_empty();
        if has_no_rows {
            next_pane(model);
        }
        return has_no_rows;
    };

    let entities = siblings(model, picked);
    if let Some(index) = entities.iter().position(|entity| entity == picked) {
        model.picked = entities.get(index.saturating_add_signed(by)).or(entities.last()).cloned();
    }
    true
}

/// Returns the group, or the broker, at a position of the screen.
pub fn entity_at(model: &Model, layout: &Areas, position: Position) -> Option<Entity> {
    let panes = &layout.overview;
    let groups = panes.group_rows();
    if groups.contains(position) {
        return worst_groups(model, groups.height).into_iter().nth(usize::from(position.y - groups.y));
    }

    let cells = BrokerCells::new(model, panes.brokers).shown;
    cells.iter().find(|(_, cell)| cell.contains(position)).map(|(load, _)| Entity::Broker(load.id))
}

/// Ends the selection of an object that is no longer shown, so that no key acts on it.
pub fn forget_hidden(model: &mut Model) {
    if let Some(picked) = &model.picked
        && model.shows_overview()
        && !siblings(model, picked).contains(picked)
    {
        model.picked = None;
    }
}

/// Returns the objects that can be selected in the pane of a broker or group.
fn siblings(model: &Model, picked: &Entity) -> Vec<Entity> {
    match picked {
        Entity::Broker(_) => brokers(model),
        _ => worst_groups(model, Areas::of(model).map_or(0, |layout| layout.overview.group_rows().height)),
    }
}

fn brokers(model: &Model) -> Vec<Entity> {
    model.cluster_state().brokers().iter().map(|broker| Entity::Broker(broker.id)).collect()
}

/// Returns the groups that a pane with this many rows shows.
pub fn worst_groups(model: &Model, room: u16) -> Vec<Entity> {
    let cluster = model.cluster_state();
    let rows = groups::worst_first(cluster, usize::from(room));
    rows.into_iter().filter_map(|row| (GROUPS.entity)(cluster, row)).collect()
}

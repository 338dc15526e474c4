//! Selection of a broker or a group on the overview.

use ratatui::layout::{Position, Rect};

use crate::layout::{self, Areas, PANE_MARGIN, below};
use crate::model::{Model, Screen, overview};
use crate::tables::Entity;

/// Moves the selection from the partitions to the brokers, from there to the groups, and back.
pub fn next_pane(model: &mut Model) {
    let [brokers, groups] = panes(model).map(|(_, entities)| entities.into_iter().next());
    model.picked = match model.picked {
        None => brokers.or(groups),
        Some(Entity::Broker(_)) => groups,
        Some(_) => None,
    };
}

/// Moves the selection within its pane. Returns false if the cursor of the partitions is meant instead.
pub fn step(model: &mut Model, by: isize) -> bool {
    let Some(picked) = model.picked.clone() else {
        let has_no_partitions = model.list().rows.is_empty();
        if has_no_partitions {
            next_pane(model);
        }
        return has_no_partitions;
    };

    for (_, entities) in panes(model) {
        if let Some(at) = entities.iter().position(|entity| *entity == picked) {
            model.picked = entities.get(at.saturating_add_signed(by)).or(entities.last()).cloned();
        }
    }
    true
}

/// Returns the broker or group at a position of the screen.
pub fn entity_at(model: &Model, position: Position) -> Option<Entity> {
    let (area, entities) = panes(model).into_iter().find(|(area, _)| area.contains(position))?;
    entities.into_iter().nth(usize::from(position.y - area.y))
}

/// Ends the selection of an object that is no longer shown, so that no key acts on it.
pub fn forget_hidden(model: &mut Model) {
    if let Some(picked) = &model.picked
        && model.shows_overview()
        && !panes(model).iter().any(|(_, entities)| entities.contains(picked))
    {
        model.picked = None;
    }
}

/// Returns the rows of the brokers and of the groups, each with their objects.
fn panes(model: &Model) -> [(Rect, Vec<Entity>); 2] {
    let Some(areas) = Areas::of(model) else { return Default::default() };
    let cluster = model.cluster_state();
    let pulse = layout::pulse(model, areas.main);
    [(Screen::Brokers, pulse.brokers), (Screen::Groups, pulse.groups)].map(|(screen, pane)| {
        let area = below(pane.inner(PANE_MARGIN), 1);
        let rows = overview::excerpt(cluster, screen, usize::from(area.height));
        (area, rows.into_iter().filter_map(|row| (screen.table().entity)(cluster, row)).collect())
    })
}

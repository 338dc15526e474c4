//! Cells of the brokers on the overview. A few brokers get a line each; many share the lines.

use std::cmp::Reverse;

use ratatui::layout::Rect;

use super::PANE_MARGIN;
use crate::model::Model;
use crate::model::broker_loads::{self, BrokerLoad};
use crate::tables::Entity;

/// Width of a cell besides the id: a blank, a bar of five, a blank, three digits and a mark.
const CELL_WIDTH_MIN: u16 = 11;
/// Blanks between two cells.
const GAP: u16 = 2;
/// Maximum number of lines.
const LINES_MAX: u16 = 12;
/// Lines of the page that the other panes need.
const OTHER_LINES: u16 = 8;

/// Returns the number of lines for the brokers on a page of this size.
pub(super) fn lines(model: &Model, page: Rect) -> u16 {
    let count = broker_loads::ids(model.cluster_state()).len().max(1);
    let room = usize::from((page.height.saturating_sub(OTHER_LINES) / 2).clamp(1, LINES_MAX));
    let columns = count.div_ceil(room).min(columns_max(model, page.inner(PANE_MARGIN).width));
    count.div_ceil(columns).min(room) as u16
}

fn columns_max(model: &Model, width: u16) -> usize {
    usize::from((width + GAP) / (id_width(model) + CELL_WIDTH_MIN + GAP)).max(1)
}

/// Returns the number of digits of the highest id.
pub fn id_width(model: &Model) -> u16 {
    broker_loads::ids(model.cluster_state()).last().map_or(1, |id| id.to_string().len() as u16)
}

/// Brokers in their pane.
#[derive(Clone, Debug)]
pub struct BrokerCells {
    /// Brokers with their areas, down each column.
    pub shown: Vec<(BrokerLoad, Rect)>,
    /// Brokers for which there is no room. They need the least attention.
    pub hidden: Vec<BrokerLoad>,
}

impl BrokerCells {
    /// Divides the pane.
    pub fn new(model: &Model, pane: Rect) -> Self {
        let cluster = model.cluster_state();
        let inner = pane.inner(PANE_MARGIN);
        let mut loads = broker_loads::all(cluster);
        let lines = usize::from(inner.height).max(1);
        let columns = loads.len().div_ceil(lines).clamp(1, columns_max(model, inner.width));

        let room = if inner.is_empty() { 0 } else { lines * columns };
        let mut hidden = Vec::new();
        if loads.len() > room {
            let is_picked = |load: &BrokerLoad| model.picked == Some(Entity::Broker(load.id));
            loads.sort_by_cached_key(|load| Reverse((is_picked(load), load.urgency(cluster))));
            hidden = loads.split_off(room);
            loads.sort_by_key(|load| load.id);
        }

        let step = (inner.width + GAP) / columns as u16;
        let cell = |index: usize| Rect {
            x: inner.x + (index / lines) as u16 * step,
            y: inner.y + (index % lines) as u16,
            width: step - GAP,
            height: 1,
        };
        Self {
            shown: loads.into_iter().enumerate().map(|(index, load)| (load, cell(index))).collect(),
            hidden,
        }
    }
}

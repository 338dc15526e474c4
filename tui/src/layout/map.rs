//! Columns of the topics on the overview. The headings stand in the top border.
//!
//! ```text
//!  name          leaders on each broker,      ISR     traffic or state
//!                or leader and epoch
//! ```

use kr_wire::ids::NodeId;
use ratatui::layout::Rect;

use super::{PANE_MARGIN, brokers};
use crate::model::{Model, broker_loads};

/// Height of the message in a pane without rows.
pub const EMPTY_ROWS: u16 = 3;
/// Height of the pane without its rows.
pub(super) const FRAME_ROWS: u16 = 2 * PANE_MARGIN.vertical;
/// Width of the mark before the name of a topic, and of the indent of its partitions.
pub const INDENT: u16 = 2;
/// Width of the last column from which it has room for a sparkline or any state.
pub const TRAFFIC_WIDTH: u16 = 17;
/// Width of the last column with only a rate or a short state.
const RATE_WIDTH: u16 = 8;
/// Widths of `leader 2→3, epoch 10→11` and of `leader 3, epoch 11`, each with its gap.
const LEADER_WIDTHS: (u16, u16) = (25, 19);
/// Width of the pane from which the columns have their full width.
const WIDE: u16 = 70;
/// Width of `2,3,4 +1 -4` with a blank.
const ISR_WIDTH_MIN: u16 = 12;
/// Width of three digits with a blank.
const COUNT_WIDTH: u16 = 4;

/// Columns of the topics.
#[derive(Clone, Debug)]
pub struct MapColumns {
    /// Names of topics and partitions.
    pub name: Rect,
    /// Leader and epoch of a partition, or the leaders of a topic.
    pub leader: Rect,
    /// Parts of that column for each broker. Empty if they do not fit.
    pub brokers: Vec<(NodeId, Rect)>,
    /// ISR.
    pub isr: Rect,
    /// Traffic, or the state of a row that needs attention.
    pub traffic: Rect,
}

impl MapColumns {
    /// Divides the width of the pane. Names get the first of the spare width, then the brokers, and then the sparklines.
    pub fn new(model: &Model, pane: Rect) -> Self {
        let mut rest = pane.inner(PANE_MARGIN);
        let id_width = brokers::id_width(model);
        let is_wide = rest.width >= WIDE;
        // Very long ids must leave room for the names.
        let isr = ISR_WIDTH_MIN.max((3 * id_width + 5).min(rest.width / 4));
        let mut leader = if is_wide { LEADER_WIDTHS.0 } else { LEADER_WIDTHS.1 };
        let traffic = if is_wide { TRAFFIC_WIDTH } else { RATE_WIDTH };
        let mut free = rest.width.saturating_sub(isr + leader + traffic);

        let indents = 2 * u16::from(model.map.has_topic_rows) + u16::from(!model.list().marks.is_empty());
        let name_wanted = model.map.name_width.min(usize::from(rest.width / 2)) as u16 + indents * INDENT + 2;
        let name = take(&mut free, name_wanted.max(rest.width / 4 + 4));

        let ids = broker_loads::ids(model.cluster_state());
        let cell = COUNT_WIDTH.max(id_width + 1);
        let cells = usize::from(cell) * ids.len() + 2;
        let has_cells = cells <= usize::from(leader + free);
        let wanted = if has_cells { cells as u16 } else { 0 };
        leader += take(&mut free, wanted.max(LEADER_WIDTHS.0 + 2 * id_width).saturating_sub(leader));

        let [name, leader, isr] = [name, leader, isr].map(|width| split_off(&mut rest, width));
        let mut counts = leader;
        let brokers = ids.into_iter().filter(|_| has_cells).map(|id| (id, split_off(&mut counts, cell)));
        Self { name, leader, brokers: brokers.collect(), isr, traffic: rest }
    }
}

/// Takes as much of a width as is free.
fn take(free: &mut u16, wanted: u16) -> u16 {
    let taken = wanted.min(*free);
    *free -= taken;
    taken
}

fn split_off(rest: &mut Rect, width: u16) -> Rect {
    let width = take(&mut rest.width, width);
    let column = Rect { width, ..*rest };
    rest.x += width;
    column
}

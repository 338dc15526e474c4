//! Rows and columns of the map of leaders and ISRs. Brokers share columns if there is no room for one each.
//!
//! ```text
//!  name       brokers ...........   leader and ISR    epoch   traffic or state
//!                                   (shared columns)
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_monitor::state::ClusterState;
use kr_wire::ids::NodeId;
use ratatui::layout::Rect;

use super::{PANE_MARGIN, below};
use crate::model::{Model, overview};
use crate::tables::{Entity, brokers};
use crate::theme::Tone;

/// Height of the message in a map without rows.
pub const EMPTY_ROWS: u16 = 3;
/// Width of the mark before the name of a topic, and of the indent of its partitions.
pub const INDENT: u16 = 2;
/// Width of the last column from which it has room for a sparkline or any state.
pub const TRAFFIC_WIDTH: u16 = 17;
/// Width of the last column with only a rate or a short state.
const RATE_WIDTH: u16 = 8;
/// Width of the last column with five minutes of traffic.
const TRAFFIC_WIDTH_MAX: u16 = 70;
/// Width to which names are shortened before brokers share columns.
const NAME_WIDTH_MIN: u16 = 20;
/// Width of `10->11` with a blank.
const EPOCH_WIDTH: u16 = 7;
/// Width of `●4 ○8` with a blank.
const SHARED_WIDTH_MIN: u16 = 6;
/// Width of `broker 1` with two blanks.
const BROKER_WIDTH: u16 = 10;
/// Maximum width of a column of brokers.
const BROKER_WIDTH_MAX: u16 = 24;

/// Brokers that a column stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ColumnKind {
    /// One broker.
    Broker(NodeId),
    /// Brokers of a rack that have no column of their own.
    Rack(Arc<str>),
    /// All brokers that have no column of their own.
    Rest,
}

/// Column of one or more brokers.
#[derive(Clone, Debug)]
pub struct BrokerColumn {
    /// Meaning of the column.
    pub kind: ColumnKind,
    /// Brokers in the order of their ids.
    pub ids: Vec<NodeId>,
    /// Area, including the heading and the total.
    pub area: Rect,
}

impl BrokerColumn {
    fn new(kind: ColumnKind, ids: Vec<NodeId>) -> Self {
        Self { kind, ids, area: Rect::default() }
    }

    fn single(id: NodeId) -> Self {
        Self::new(ColumnKind::Broker(id), vec![id])
    }
}

/// Columns of the map. Those without a width are left out.
#[derive(Clone, Debug)]
pub struct MapColumns {
    /// Names of topics and partitions.
    pub name: Rect,
    /// Brokers.
    pub brokers: Vec<BrokerColumn>,
    /// Id of the leader, if brokers share columns.
    pub leader: Rect,
    /// Ids of the ISR, if brokers share columns.
    pub isr: Rect,
    /// Leader epoch.
    pub epoch: Rect,
    /// Traffic, or the state of a row that needs attention.
    pub traffic: Rect,
}

impl MapColumns {
    /// Divides the width of the pane. Every column gets its minimum, and names get the first of the rest.
    pub fn new(model: &Model, pane: Rect) -> Self {
        let cluster = model.cluster_state();
        let inner = pane.inner(PANE_MARGIN);
        let ids = broker_ids(cluster);
        let id_width = ids.last().map_or(1, |id| id.to_string().len() as u16) + 1;
        let mut free = inner.width.saturating_sub(NAME_WIDTH_MIN + EPOCH_WIDTH);

        let indents = u16::from(model.map.has_topic_rows) + u16::from(!model.list().marks.is_empty());
        let name_wanted =
            model.map.name_width.min(usize::from(inner.width * 3 / 5)) as u16 + indents * INDENT + 1;
        let mut cell = id_width.max(3);
        let mut leader = 0;
        let mut isr = 0;
        let mut brokers = if ids.len() <= usize::from(free / cell) {
            ids.into_iter().map(BrokerColumn::single).collect()
        } else {
            cell = SHARED_WIDTH_MIN.max(id_width);
            leader = take(&mut free, id_width.max(7));
            isr = take(&mut free, (3 * id_width).max(inner.width / 8) + 1);
            shared_columns(model, ids, usize::from(free / cell).max(1))
        };
        let count = brokers.len().max(1) as u16;
        take(&mut free, cell * count);

        let has_failures = cluster.counts.offline + cluster.counts.under_min > 0;
        let mut traffic = 0;
        if has_failures {
            widen(&mut traffic, RATE_WIDTH, &mut free);
        }
        let name = NAME_WIDTH_MIN + take(&mut free, name_wanted.saturating_sub(NAME_WIDTH_MIN));
        let has_traffic = has_failures || overview::measures_rows(cluster);
        if has_traffic {
            widen(&mut traffic, RATE_WIDTH, &mut free);
        }

        let more = BROKER_WIDTH.saturating_sub(cell).min(free / count);
        cell += take(&mut free, more * count) / count;
        if has_traffic {
            widen(&mut traffic, TRAFFIC_WIDTH, &mut free);
        }
        let more = BROKER_WIDTH_MAX.saturating_sub(cell).min(free / (count + 1));
        cell += take(&mut free, more * count) / count;
        let epoch = EPOCH_WIDTH + take(&mut free, 2);
        if traffic > 0 {
            traffic = (traffic + free).min(TRAFFIC_WIDTH_MAX);
        }

        let mut rest = inner;
        let name = split_off(&mut rest, name);
        for column in &mut brokers {
            column.area = split_off(&mut rest, cell);
        }
        let [leader, isr, epoch, traffic] =
            [leader, isr, epoch, traffic].map(|width| split_off(&mut rest, width));
        Self { name, brokers, leader, isr, epoch, traffic }
    }
}

/// Takes as much of a width as is free.
fn take(free: &mut u16, wanted: u16) -> u16 {
    let taken = wanted.min(*free);
    *free -= taken;
    taken
}

/// Widens a column if the whole difference is free.
fn widen(width: &mut u16, wanted: u16, free: &mut u16) {
    if wanted <= *width + *free {
        *width += take(free, wanted.saturating_sub(*width));
    }
}

fn split_off(rest: &mut Rect, width: u16) -> Rect {
    let width = take(&mut rest.width, width);
    let column = Rect { width, ..*rest };
    rest.x += width;
    column
}

/// Returns the registered brokers and those that only an assignment names.
fn broker_ids(cluster: &ClusterState) -> BTreeSet<NodeId> {
    cluster.brokers().iter().map(|broker| broker.id).chain(cluster.loads.keys().copied()).collect()
}

/// Returns true if a broker is not up, or is not registered.
pub fn is_out_of_service(cluster: &ClusterState, id: NodeId) -> bool {
    match cluster.broker(id) {
        Some(broker) => brokers::state(cluster, broker).1 == Tone::Bad,
        None => cluster.cluster.is_some(),
    }
}

/// Returns at most `room` columns: the selected broker and those in trouble, and then the racks or one for the rest.
fn shared_columns(model: &Model, mut ids: BTreeSet<NodeId>, room: usize) -> Vec<BrokerColumn> {
    let cluster = model.cluster_state();
    let rack_of = |id: NodeId| cluster.broker(id).and_then(|broker| broker.rack.clone());
    let is_picked = |id: NodeId| model.picked == Some(Entity::Broker(id));
    let is_lagging = |id: NodeId| cluster.loads.get(&id).is_some_and(|load| load.lagging > 0);

    let mut singles: Vec<NodeId> = ids.iter().copied().collect();
    singles.retain(|id| is_picked(*id) || is_out_of_service(cluster, *id) || is_lagging(*id));
    singles.sort_by_key(|id| (!is_picked(*id), !is_out_of_service(cluster, *id)));

    let racks: BTreeSet<_> = ids.iter().map(|id| rack_of(*id)).collect();
    let has_racks = racks.len() > 1 && racks.len() + singles.len().min(1) <= room;
    singles.truncate(room - if has_racks { racks.len() } else { 1 });
    singles.sort();
    ids.retain(|id| !singles.contains(id));

    let mut shared: BTreeMap<Option<Arc<str>>, Vec<NodeId>> = BTreeMap::new();
    for id in ids {
        shared.entry(if has_racks { rack_of(id) } else { None }).or_default().push(id);
    }
    let shared = shared
        .into_iter()
        .map(|(rack, ids)| BrokerColumn::new(rack.map_or(ColumnKind::Rest, ColumnKind::Rack), ids));
    singles.into_iter().map(BrokerColumn::single).chain(shared).collect()
}

/// Returns the number of lines above the rows: the headings, and the states of brokers unless all is well.
fn head_rows(model: &Model) -> u16 {
    let cluster = model.cluster_state();
    let mut ids = cluster.brokers().iter().map(|broker| broker.id).chain(cluster.loads.keys().copied());
    1 + u16::from(!cluster.are_isrs_current() || ids.any(|id| is_out_of_service(cluster, id)))
}

/// Returns the height of the pane without its rows: the borders, the headings and the totals.
pub(super) fn frame_rows(model: &Model) -> u16 {
    2 * PANE_MARGIN.vertical + head_rows(model) + 1
}

/// Returns the area of the rows in the pane.
pub fn rows(model: &Model, pane: Rect) -> Rect {
    let area = below(pane.inner(PANE_MARGIN), head_rows(model));
    Rect { height: area.height.saturating_sub(1), ..area }
}

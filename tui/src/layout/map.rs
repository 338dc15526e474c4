//! Rows and columns of the map of leaders and ISRs. Brokers share columns if there is no room for one each.
//!
//! ```text
//!  name       brokers ...........   leader and ISR    epoch   traffic or state
//!                                   (shared columns)
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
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
/// Height of the screen from which it has room for all lines of totals.
const ALL_TOTALS_HEIGHT: u16 = 20;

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
    /// Leader epoch, if partitions are listed.
    pub epoch: Rect,
    /// Traffic, or the state of a row that needs attention.
    pub traffic: Rect,
}

impl MapColumns {
    /// Divides the width of the pane. Every column gets its minimum, and totals and names get the first of the rest.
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

        let mut epoch = EPOCH_WIDTH;
        if !model.map.has_partition_rows() {
            free += mem::take(&mut leader) + mem::take(&mut isr) + mem::take(&mut epoch);
        }

        let has_failures = cluster.counts.offline + cluster.counts.under_min > 0;
        let mut traffic = 0;
        if has_failures {
            widen(&mut traffic, RATE_WIDTH, &mut free);
        }
        widen_cells(&mut cell, count, total_width(cluster), &mut free);
        let name = NAME_WIDTH_MIN + take(&mut free, name_wanted.saturating_sub(NAME_WIDTH_MIN));
        let has_traffic = has_failures || overview::measures_rows(cluster);
        if has_traffic {
            widen(&mut traffic, RATE_WIDTH, &mut free);
        }

        // Many wide columns would leave no room for the sparklines.
        let is_compact = has_traffic && overview::has_many_brokers(cluster);
        widen_cells(&mut cell, count, if is_compact { SHARED_WIDTH_MIN } else { BROKER_WIDTH }, &mut free);
        if has_traffic {
            widen(&mut traffic, TRAFFIC_WIDTH, &mut free);
        }
        let shares = if is_compact { 2 * count } else { count + 1 };
        let roomy = BROKER_WIDTH_MAX.min(cell + free / shares);
        widen_cells(&mut cell, count, roomy, &mut free);
        if epoch > 0 {
            epoch += take(&mut free, 2);
        }
        if traffic > 0 {
            traffic += free;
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

/// Widens `count` columns equally, as far as the free width allows.
fn widen_cells(width: &mut u16, count: u16, wanted: u16, free: &mut u16) {
    let more = wanted.saturating_sub(*width).min(*free / count);
    *width += more;
    *free -= more * count;
}

/// Returns the width of the largest number of leaders, with a blank.
fn total_width(cluster: &ClusterState) -> u16 {
    let largest =
        cluster.loads.keys().filter_map(|id| cluster.broker_tallies(*id).leads.at_least()).max().unwrap_or(0);
    let digits = largest.max(1).ilog10() as u16 + 1;
    digits + 1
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
    let is_lagging = |id: NodeId| cluster.broker_tallies(id).lagging.is_positive();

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

/// Line between the headings and the rows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HeadLine {
    /// States of the brokers, unless all is well.
    States,
    /// Numbers of leaders.
    Leaders,
    /// Numbers of replicas that are out of sync, if there are any.
    OutOfSync,
    /// Rule below the totals.
    Rule,
}

/// Returns true if the totals precede the rows. They follow the partitions of a small cluster.
pub fn has_totals_first(model: &Model) -> bool {
    model.map.has_topic_rows || overview::has_many_brokers(model.cluster_state())
}

/// Returns the lines between the headings and the rows.
pub fn head_lines(model: &Model) -> impl Iterator<Item = HeadLine> + use<> {
    let cluster = model.cluster_state();
    let mut ids = cluster.brokers().iter().map(|broker| broker.id).chain(cluster.loads.keys().copied());
    let has_states = !cluster.are_isrs_current() || ids.any(|id| is_out_of_service(cluster, id));

    let has_all_totals = has_totals_first(model) && model.size.1 >= ALL_TOTALS_HEIGHT;
    let mut lagging = cluster.loads.keys().filter(|id| cluster.broker_tallies(**id).lagging.is_positive());
    let has_out_of_sync =
        has_all_totals && lagging.any(|id| model.map.totals(cluster, model.list(), *id).out_of_sync > 0);

    let lines = [
        (HeadLine::States, has_states),
        (HeadLine::Leaders, has_totals_first(model)),
        (HeadLine::OutOfSync, has_out_of_sync),
        (HeadLine::Rule, has_all_totals),
    ];
    lines.into_iter().filter_map(|(line, is_shown)| is_shown.then_some(line))
}

fn head_rows(model: &Model) -> u16 {
    1 + head_lines(model).count() as u16
}

fn foot_rows(model: &Model) -> u16 {
    u16::from(!has_totals_first(model))
}

/// Returns the height of the pane without its rows: the borders, the headings and the totals.
pub(super) fn frame_rows(model: &Model) -> u16 {
    2 * PANE_MARGIN.vertical + head_rows(model) + foot_rows(model)
}

/// Returns the area of the rows in the pane.
pub fn rows(model: &Model, pane: Rect) -> Rect {
    let area = below(pane.inner(PANE_MARGIN), head_rows(model));
    Rect { height: area.height.saturating_sub(foot_rows(model)), ..area }
}

//! Panes of the overview: the verdict, the brokers, the controller and the topics, and then groups and events in the space that is left.

use ratatui::layout::Constraint::{Fill, Length};
use ratatui::layout::Rect;

use super::{TIMELINE_ROWS, TWO_PANES, brokers, columns, map, rows, table_rows};
use crate::model::map::left_to_lower_panes;
use crate::model::{Model, verdict};
use crate::tables::Entity;

/// Height of the controller's pane: one line and the borders.
const CONTROLLER_ROWS: u16 = 3;
/// Height of a pane with one line.
const PANE_ROWS_MIN: u16 = 3;

/// Panes of the overview. Empty ones are left out.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct OverviewPanes {
    /// Verdict, counts and further alarms.
    pub verdict: Rect,
    /// Progress of a running reassignment.
    pub reassignment: Rect,
    /// Brokers.
    pub brokers: Rect,
    /// Topics.
    pub map: Rect,
    /// Controller epochs.
    pub controller: Rect,
    /// Worst groups.
    pub groups: Rect,
    /// Newest events.
    pub events: Option<Rect>,
    /// Timeline.
    pub timeline: Option<Rect>,
}

impl OverviewPanes {
    /// Divides the body of the page. `migration_rows` stay free below the verdict.
    pub(super) fn new(model: &Model, body: Rect, migration_rows: u16) -> Self {
        let map_min = map::FRAME_ROWS + 1;
        let mut spare = body.height.saturating_sub(migration_rows + map_min + 1);
        let mut take = |wanted: u16| {
            let taken = if wanted <= spare { wanted } else { 0 };
            spare -= taken;
            taken
        };
        let brokers = take(map::FRAME_ROWS + brokers::lines(model, super::below(body, migration_rows)));
        let reassignment = take(u16::from(!model.cluster_state().reassignments().is_empty()));
        let controller = take(CONTROLLER_ROWS);
        let verdict = verdict::height(model).min(1 + spare);
        let free = body.height.saturating_sub(verdict + migration_rows + reassignment + brokers + controller);
        let lower = lower_height(model, free, map_min);

        let heights = [verdict, migration_rows, reassignment, brokers, controller, free - lower, lower];
        let [verdict, _, reassignment, brokers, controller, map, lower] = rows(body, heights.map(Length));
        let mut panes = Self { verdict, reassignment, brokers, map, controller, ..Self::default() };
        if !lower.is_empty() {
            panes.split_lower(model, lower);
        }
        panes
    }

    /// Places groups, events and the timeline. The timeline has priority while the past is shown.
    fn split_lower(&mut self, model: &Model, mut area: Rect) {
        let wants_timeline = model.frozen.is_some() && !is_group_picked(model);
        let others_min = if wants_timeline { table_rows(1) } else { table_rows(4) };
        if area.height >= TIMELINE_ROWS + others_min {
            let [rest, timeline] = rows(area, [Fill(1), Length(TIMELINE_ROWS)]);
            self.timeline = Some(timeline);
            area = rest;
        } else if wants_timeline {
            self.timeline = Some(area);
            return;
        }

        let group_count = group_count(model);
        let half = area.height / 2;
        let is_wide = area.width >= TWO_PANES;
        let can_stack = half >= table_rows(if is_wide { group_count } else { 1 });
        let [groups, events] = match group_count {
            0 => [Rect::default(), area],
            _ if can_stack => rows(area, [Length(table_rows(group_count).min(half)), Fill(1)]),
            _ if is_wide => columns(area, [Fill(2), Fill(3)]),
            _ => [area, Rect::default()],
        };
        self.groups = groups;
        self.events = (!events.is_empty()).then_some(events);
    }

    /// Returns the rows of the groups. A pane with only one line has no headings.
    pub fn group_rows(&self) -> Rect {
        let inner = self.groups.inner(super::PANE_MARGIN);
        super::below(inner, u16::from(inner.height > 1))
    }
}

fn group_count(model: &Model) -> usize {
    model.cluster_state().groups.as_ref().map_or(0, |seen| seen.value.0.len())
}

fn is_group_picked(model: &Model) -> bool {
    matches!(model.picked, Some(Entity::Group(_)))
}

/// Returns the part of the free height that the panes below the topics get.
fn lower_height(model: &Model, free: u16, map_min: u16) -> u16 {
    // The height does not follow the filter, so that the panes stay in place while it is typed.
    let list = model.list();
    let map_rows =
        if list.filter.is_empty() { list.rows.len() } else { list.total_without_folded.max(list.rows.len()) };
    let map_rows = if map_rows == 0 { map::EMPTY_ROWS } else { map_rows.min(usize::from(free)) as u16 };
    let unneeded = free.saturating_sub(map_min - 1 + map_rows);

    let reserved = left_to_lower_panes(free.saturating_sub(map::FRAME_ROWS));
    let requested = match group_count(model) {
        _ if is_group_picked(model) || model.frozen.is_some() => table_rows(2),
        0 => 0,
        // The worst group has a row, unless that leaves too little to the topics.
        _ if free > 2 * PANE_ROWS_MIN => PANE_ROWS_MIN,
        _ => 0,
    };
    let height = unneeded.max(reserved).max(requested).min(free.saturating_sub(map_min));
    if height >= PANE_ROWS_MIN { height } else { 0 }
}

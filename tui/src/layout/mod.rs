//! Areas of the panes, calculated from the size of the screen and the page. Drawing, scrolling and mouse handling use
//! the same rectangles.
//!
//! ```text
//!  header
//!  tabs, or the path to the page
//!  +- main -----------++- detail ----+     from 100 columns
//!  +------------------++-------------+
//!  +- events ---------++- timeline --+     from 140 columns and 40 rows
//!  +------------------++-------------+
//!  $ the equivalent command
//!  key hints
//! ```

pub mod brokers;
mod frame;
pub mod map;
pub mod overview;
pub mod picture;
pub mod records;
mod tabs;

pub use tabs::{Tab, tab_at, tabs};

use kr_monitor::lab::scenario::ScenarioId;
use ratatui::layout::Constraint::{self, Fill, Length};
use ratatui::layout::{Layout, Margin, Rect};

use crate::model::{Model, Page, Screen};
use crate::tables::Entity;
pub use frame::PANE_MARGIN;
use frame::TABLE_FRAME_ROWS;
use frame::table_rows;
use overview::OverviewPanes;
use picture::Density;

/// Minimum width. Smaller screens show a few lines of text.
pub const MIN_COLUMNS: u16 = 60;
/// Minimum height. Smaller screens show a few lines of text.
pub const MIN_ROWS: u16 = 15;
/// Width of the names of the timeline's lanes.
pub const LANE_NAME_WIDTH: u16 = 15;
/// Width of the totals of the timeline's lanes.
const LANE_TOTAL_WIDTH: u16 = 7;
/// Minimum width to show the detail beside the list.
pub const TWO_PANES: u16 = 100;
/// Minimum width of the detail beside a list.
const DETAIL_WIDTH: u16 = 44;
/// Minimum height of the detail below a list.
const DETAIL_ROWS: u16 = 22;
/// Width of a list of partitions that shows a change of the leader, the epoch and the ISR.
const PARTITIONS_WIDTH: u16 = 82;
/// Minimum size to show events and timeline below the list.
const THREE_PANES: (u16, u16) = (140, 40);
/// Height of the timeline with all its lanes, and of the events beside it.
const TIMELINE_ROWS: u16 = 7;
/// Number of replicas that the list of the quorum shows before the metadata log gets room, and that the log shows.
const QUORUM_REPLICAS: usize = 8;
/// Height of the pane of a migration: two lines and the borders.
const MIGRATION_ROWS: u16 = 4;

/// The rectangles of a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Areas {
    /// Line at the top.
    pub header: Rect,
    /// Screens, or the path to the page.
    pub tabs: Rect,
    /// State of a migration, on the overview and above the quorum.
    pub migration: Option<Rect>,
    /// List, or the detail if that is the page.
    pub main: Rect,
    /// Panes of the overview; empty on other pages.
    pub overview: OverviewPanes,
    /// Detail beside or below the list.
    pub detail: Option<Rect>,
    /// Replicas of the metadata log, below the list of the quorum.
    pub metadata_log: Option<Rect>,
    /// Controller epochs, below the list of the quorum.
    pub terms: Option<Rect>,
    /// Newest events.
    pub events: Option<Rect>,
    /// Timeline.
    pub timeline: Option<Rect>,
    /// Equivalent command.
    pub cli_equivalent: Rect,
    /// Key hints.
    pub footer: Rect,
}

impl Areas {
    /// Returns the rectangles, or `None` if the screen is too small for panes.
    pub fn of(model: &Model) -> Option<Self> {
        let (width, height) = model.size;
        if width < MIN_COLUMNS || height < MIN_ROWS {
            return None;
        }
        let [header, tabs, main, cli_equivalent, footer] =
            rows(Rect::new(0, 0, width, height), [Length(1), Length(1), Fill(1), Length(1), Length(1)]);
        let mut areas = Self { header, tabs, main, cli_equivalent, footer, ..Self::default() };
        if model.shows_overview() {
            areas.split_overview(model);
            return Some(areas);
        }
        if shows_migration(model) {
            let [migration, rest] = rows(main, [Length(MIGRATION_ROWS), Fill(1)]);
            areas.migration = Some(migration);
            areas.main = rest;
        }

        match model.page() {
            Page::List { screen: Screen::Lab, .. } => {}
            Page::Detail(Entity::Records(_) | Entity::Record(..)) => {}
            _ => areas.split_main(model),
        }
        Some(areas)
    }

    fn split_overview(&mut self, model: &Model) {
        let height = if shows_migration(model) { MIGRATION_ROWS } else { 0 };
        self.overview = OverviewPanes::new(model, self.main, height);
        self.migration =
            (height > 0).then_some(Rect { y: self.overview.verdict.bottom(), height, ..self.main });
        self.events = self.overview.events;
        self.timeline = self.overview.timeline;
    }

    fn split_main(&mut self, model: &Model) {
        let (width, height) = model.size;
        if width >= THREE_PANES.0 && height >= THREE_PANES.1 && !model.is_zoomed {
            let [main, strip] = rows(self.main, [Fill(1), Length(TIMELINE_ROWS)]);
            let [events, timeline] = columns(strip, [Fill(3), Fill(2)]);
            self.main = main;
            (self.events, self.timeline) = match model.screen() {
                Screen::Events => (None, Some(strip)),
                _ => (Some(events), Some(timeline)),
            };
        }
        (self.main, self.detail) = match (list_and_detail(model, self.main), model.is_zoomed, model.in_detail)
        {
            (Some([list, detail]), false, _) => (list, Some(detail)),
            (Some(_), true, true) => (Rect { width: 0, ..self.main }, Some(self.main)),
            _ => (self.main, None),
        };
        if *model.page() == Page::whole(Screen::Quorum) && !self.main.is_empty() {
            self.split_quorum(model);
        }
    }

    /// Gives the metadata log and the controller epochs the rows that the replicas leave free. The epochs get at least
    /// three if there is room, or two beside the log.
    fn split_quorum(&mut self, model: &Model) {
        let cluster = model.cluster_state();
        let terms = cluster.terms.len();
        let list_for = |replicas: usize| list_head_rows(model) + table_rows(replicas);

        let replicas =
            cluster.known_quorum().map_or(0, |quorum| quorum.voters.len() + quorum.observers.len());
        let bars = replicas.min(QUORUM_REPLICAS);
        let log_height = |density: Density, listed: usize, terms: usize| {
            let height = density.height(bars as u16, 0);
            (bars > 0 && list_for(listed) + height + table_rows(terms) <= self.main.height).then_some(height)
        };
        let log_rows = log_height(Density::Spaced, replicas, terms.min(3))
            .or_else(|| log_height(Density::Regular, replicas, terms.min(3)))
            .or_else(|| log_height(Density::Compact, bars, terms.min(2)))
            .unwrap_or(0);

        let room = self.main.height - log_rows;
        let list_min = list_for(if log_rows > 0 { bars } else { 3 });
        let spare = room.saturating_sub(list_for(model.list().rows.len()));
        let term_rows = spare.max(table_rows(terms.min(3))).min(room.saturating_sub(list_min));
        let term_rows = if terms > 0 && term_rows > TABLE_FRAME_ROWS { term_rows } else { 0 };

        let [list, log, terms] = rows(self.main, [Fill(1), Length(log_rows), Length(term_rows)]);
        self.main = list;
        self.metadata_log = (log_rows > 0).then_some(log);
        self.terms = (term_rows > 0).then_some(terms);
    }

    /// Returns the rows of the list, without the border of its pane and its column headings.
    pub fn list(&self, model: &Model) -> Rect {
        let pane = match model.page() {
            Page::List { screen: Screen::Pulse, .. } => return self.overview.map.inner(PANE_MARGIN),
            Page::List { screen: Screen::Lab, .. } => lab(model, self.main).nodes,
            _ => self.main,
        };
        // A pane is left out or hidden by the zoom if it has no width.
        let inner = Rect { width: pane.width.max(2), ..pane }.inner(Margin::new(1, 1));
        below(inner, 1 + list_head_rows(model))
    }
}

/// Returns the areas of a list and its detail, if there is room for both. A short list lies above the detail, where it
/// has room for all its columns.
fn list_and_detail(model: &Model, area: Rect) -> Option<[Rect; 2]> {
    if area.width < TWO_PANES || matches!(model.page(), Page::Detail(_)) {
        return None;
    }

    // The height does not follow the filter, so that the panes stay in place while it is typed.
    let height = table_rows(model.list().total_without_folded.max(1));
    let can_grow = matches!(model.screen(), Screen::Events | Screen::Quorum);
    if !can_grow && height + DETAIL_ROWS <= area.height {
        return Some(rows(area, [Length(height), Fill(1)]));
    }

    let list_width = if model.screen() == Screen::Partitions { PARTITIONS_WIDTH } else { 0 };
    let detail_width = (area.width / 5 * 2).clamp(DETAIL_WIDTH, 90).min(area.width - list_width);
    (detail_width >= DETAIL_WIDTH).then(|| columns(area, [Fill(1), Length(detail_width)]))
}

fn rows<const N: usize>(area: Rect, heights: [Constraint; N]) -> [Rect; N] {
    Layout::vertical(heights).areas(area)
}

fn columns<const N: usize>(area: Rect, widths: [Constraint; N]) -> [Rect; N] {
    Layout::horizontal(widths).areas(area)
}

/// Returns an area without its first rows.
pub fn below(area: Rect, rows: u16) -> Rect {
    let rows = rows.min(area.height);
    Rect { y: area.y + rows, height: area.height - rows, ..area }
}

/// Returns the width of the lanes of a timeline in this pane. Names are on the left and totals on the right.
pub fn lane_columns(pane: Rect) -> usize {
    usize::from(pane.width.saturating_sub(2 * PANE_MARGIN.horizontal + LANE_NAME_WIDTH + LANE_TOTAL_WIDTH))
}

/// Returns the width of the page's timeline, or of one as wide as the screen if the page has none.
pub fn timeline_columns(model: &Model) -> usize {
    let area = Areas::of(model).and_then(|layout| layout.timeline);
    lane_columns(area.unwrap_or(Rect::new(0, 0, model.size.0, 1)))
}

fn shows_migration(model: &Model) -> bool {
    let cluster = model.cluster_state();
    matches!(model.page(), Page::List { screen: Screen::Pulse | Screen::Quorum, .. })
        && (cluster.migration.status.is_some() || cluster.is_migrating())
}

/// Returns the number of lines above the list of a screen.
pub fn list_head_rows(model: &Model) -> u16 {
    match model.screen() {
        Screen::Quorum => 4,
        _ => 0,
    }
}

/// Panes of the Lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lab {
    /// List of scenarios, or one or two lines with their keys.
    pub scenarios: Rect,
    /// Nodes and their actions.
    pub nodes: Rect,
    /// Effects of the last fault.
    pub consequences: Rect,
    /// Probe.
    pub probe: Rect,
}

/// Returns the panes of the Lab. On a small screen, the list of scenarios gives way to single faults and to the probe.
pub fn lab(model: &Model, body: Rect) -> Lab {
    const LIST_ROWS: u16 = ScenarioId::ALL.len() as u16 + 2 * PANE_MARGIN.vertical;
    /// Heights of the other panes together, before and after the user has begun to use them.
    const UNUSED_ROWS: u16 = 9;
    const USED_ROWS: u16 = 20;
    /// Width from which the keys of all scenarios fit into one line.
    const ONE_LINE: u16 = 120;

    let lab = &model.cluster_state().lab;
    let has_probe = model.has_probe || lab.probe.is_some();
    let other_rows = if has_probe || lab.last_fault().is_some() { USED_ROWS } else { UNUSED_ROWS };
    let probe_rows = match (has_probe, body.height) {
        (true, 14..) => 7,
        (true, _) => 4,
        (false, _) => 3,
    };
    let is_crowded = has_probe && body.height < 16;
    let key_rows = if body.width >= ONE_LINE || is_crowded { 1 } else { 2 };
    let list_rows = if body.height >= LIST_ROWS + other_rows { LIST_ROWS } else { key_rows };

    let [scenarios, upper, probe] = rows(body, [Length(list_rows), Fill(1), Length(probe_rows)]);
    let [nodes, consequences] = columns(upper, [Length((body.width / 5 * 2).clamp(30, 64)), Fill(1)]);
    Lab { scenarios, nodes, consequences, probe }
}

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

pub mod records;

use ratatui::layout::Constraint::{self, Fill, Length};
use ratatui::layout::{Layout, Margin, Rect};

use crate::model::{Model, Page, Screen, overview};
use crate::tables::Entity;

/// Minimum width. Smaller screens show a few lines of text.
pub const MIN_COLUMNS: u16 = 60;
/// Minimum height. Smaller screens show a few lines of text.
pub const MIN_ROWS: u16 = 15;
/// Space that the border and the padding of a pane take on each side.
pub const PANE_MARGIN: Margin = Margin::new(2, 1);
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
/// Width of the brokers on a narrow overview: enough for state, leaders and replicas that are out of sync.
const BROKERS_WIDTH: u16 = 35;
/// Rows that a table in a pane needs besides its data: two borders and the headings.
const TABLE_FRAME_ROWS: u16 = 3;
/// Height of the pane of a migration: two lines and the borders.
const MIGRATION_ROWS: u16 = 4;

/// The rectangles of a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Areas {
    /// Line at the top.
    pub header: Rect,
    /// Screens, or the path to the page.
    pub tabs: Rect,
    /// State of a migration, above the overview and the quorum.
    pub migration: Option<Rect>,
    /// List, or the detail if that is the page.
    pub main: Rect,
    /// Detail beside or below the list.
    pub detail: Option<Rect>,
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
        if shows_migration(model) {
            let [migration, rest] = rows(main, [Length(MIGRATION_ROWS), Fill(1)]);
            areas.migration = Some(migration);
            areas.main = rest;
        }

        match model.page() {
            Page::List { screen: Screen::Pulse, .. } => {
                let panes = pulse(model, areas.main);
                (areas.events, areas.timeline) = (panes.events, panes.timeline);
            }
            Page::List { screen: Screen::Lab, .. } => {}
            Page::Detail(Entity::Records(_) | Entity::Record(..)) => {}
            _ => areas.split_main(model),
        }
        Some(areas)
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

    /// Gives the controller epochs the rows that the replicas leave free, and at least three if there is room.
    fn split_quorum(&mut self, model: &Model) {
        let terms = model.cluster_state().terms.len();
        let list_for = |replicas: usize| list_head_rows(model) + table_rows(replicas);
        let spare = self.main.height.saturating_sub(list_for(model.list().rows.len()));
        let height = spare.max(table_rows(terms.min(3))).min(self.main.height.saturating_sub(list_for(3)));
        if terms > 0 && height > TABLE_FRAME_ROWS {
            let [list, terms] = rows(self.main, [Fill(1), Length(height)]);
            (self.main, self.terms) = (list, Some(terms));
        }
    }

    /// Returns the rows of the list, without the border of its pane and its column headings.
    pub fn list(&self, model: &Model) -> Rect {
        let pane = match model.page() {
            Page::List { screen: Screen::Pulse, .. } => pulse(model, self.main).worst,
            Page::List { screen: Screen::Lab, .. } => lab(self.main).nodes,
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

/// Returns the height of a pane with a table of this many rows.
fn table_rows(rows: usize) -> u16 {
    TABLE_FRAME_ROWS + rows.min(200) as u16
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

/// Panes of the Pulse page. Those without a height are left out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pulse {
    /// Numbers of unhealthy partitions, and alarms.
    pub health: Rect,
    /// Controller quorum.
    pub quorum: Rect,
    /// Brokers.
    pub brokers: Rect,
    /// Groups.
    pub groups: Rect,
    /// Partitions with the worst health.
    pub worst: Rect,
    /// Newest events.
    pub events: Option<Rect>,
    /// Timeline.
    pub timeline: Option<Rect>,
}

/// Returns the panes of the Pulse page.
pub fn pulse(model: &Model, body: Rect) -> Pulse {
    let [top, middle, worst, history] = rows(body, pulse_heights(model, body.height).map(Length));

    let is_narrow = body.width < TWO_PANES;
    let [health, quorum] = columns(top, if is_narrow { [Fill(1); 2] } else { [Fill(2), Fill(3)] });
    let brokers = if is_narrow { Length(BROKERS_WIDTH.min(body.width / 2)) } else { Fill(2) };
    let [brokers, groups] = columns(middle, [brokers, Fill(3)]);
    let (events, timeline) = history_panes(model, history);
    Pulse { health, quorum, brokers, groups, worst, events, timeline }
}

/// Divides the height of the Pulse page among its four bands: health and quorum, brokers and groups, the worst
/// partitions, and the history. Unhealthy partitions get their first rows before brokers and groups, and the history
/// gets what remains.
fn pulse_heights(model: &Model, height: u16) -> [u16; 4] {
    let health = health_height(model, height);
    let mut free = height.saturating_sub(health);

    let partitions_wanted = worst_partitions_height(model);
    let partitions_reserved = partitions_wanted.min(table_rows(3));
    let shows_partitions = partitions_wanted > 0;

    // Brokers and groups may take an equal share with the bands below them, or six rows if that is more.
    let share = if shows_partitions { free / 3 } else { free / 2 };
    let brokers_max = share.max(table_rows(6)).min(free.saturating_sub(partitions_reserved));
    let brokers = brokers_and_groups_height(model, brokers_max);
    free -= brokers;

    // The history gets the height of the timeline if possible, and all rows that the partitions do not need.
    let available = free.saturating_sub(partitions_reserved);
    let unneeded = free.saturating_sub(partitions_wanted);
    let history = if available < table_rows(2) { 0 } else { available.min(TIMELINE_ROWS).max(unneeded) };
    free -= history;

    if shows_partitions { [health, brokers, free, history] } else { [health, brokers + free, 0, history] }
}

/// Returns the height of the band with health and quorum on a Pulse page of this height.
fn health_height(model: &Model, page_height: u16) -> u16 {
    const SHORT_BAND: u16 = 5;
    const TALL_BAND: u16 = 9;
    const TALL_PAGE: u16 = 26;
    if page_height >= TALL_PAGE {
        return TALL_BAND;
    }

    // Each further alarm gets a row, as long as brokers and partitions keep three.
    let further_alarms = model.causes().len().saturating_sub(1) as u16;
    let spare = page_height.saturating_sub(SHORT_BAND + 2 * table_rows(3));
    SHORT_BAND + further_alarms.min(spare)
}

/// Returns the height that the worst partitions need, or the reasons why none are listed. It is 0 if all partitions
/// are certainly healthy.
fn worst_partitions_height(model: &Model) -> u16 {
    let cluster = model.cluster_state();
    let list = model.list();
    if !list.rows.is_empty() {
        return table_rows(list.rows.len());
    }

    let gaps = cluster.gaps().len();
    let are_all_healthy = gaps == 0 && overview::doubt(cluster).is_none() && !list.has_folded();
    // A gap is a sentence that may take two rows.
    if are_all_healthy { 0 } else { table_rows(2 * gaps) }
}

/// Returns the height of the band with brokers and groups, up to `max`. It is 0 if there is no room for a row.
fn brokers_and_groups_height(model: &Model, max: u16) -> u16 {
    let cluster = model.cluster_state();
    let group_count = cluster.groups.as_ref().map_or(0, |seen| seen.value.0.len());
    let height = table_rows(cluster.brokers().len().max(group_count).max(2)).min(max);
    if height > TABLE_FRAME_ROWS { height } else { 0 }
}

/// Returns the areas of events and timeline. If only one of them fits, it is the timeline while the past is shown.
fn history_panes(model: &Model, area: Rect) -> (Option<Rect>, Option<Rect>) {
    let [events, timeline] = match area {
        Rect { height: 0, .. } => return (None, None),
        _ if area.height >= TIMELINE_ROWS + TABLE_FRAME_ROWS + 2 => {
            rows(area, [Fill(1), Length(TIMELINE_ROWS)])
        }
        _ if area.width >= THREE_PANES.0 => columns(area, [Fill(3), Fill(2)]),
        _ if model.frozen.is_some() => return (None, Some(area)),
        _ => return (Some(area), None),
    };
    (Some(events), Some(timeline))
}

/// Panes of the Lab.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lab {
    /// Nodes and their actions.
    pub nodes: Rect,
    /// Effects of the last fault.
    pub consequences: Rect,
    /// Probe.
    pub probe: Rect,
}

/// Returns the panes of the Lab.
pub fn lab(body: Rect) -> Lab {
    let [upper, probe] = rows(body, [Fill(1), Length(if body.height < 14 { 4 } else { 7 })]);
    let [nodes, consequences] = columns(upper, [Length((body.width / 5 * 2).clamp(30, 64)), Fill(1)]);
    Lab { nodes, consequences, probe }
}

/// Tab of a screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tab {
    /// Screen that the tab opens.
    pub screen: Screen,
    /// Key, with the blanks before it.
    pub key: String,
    /// Name, with the blanks around it; may be empty.
    pub name: String,
}

impl Tab {
    /// Returns the width in columns.
    pub fn width(&self) -> usize {
        self.key.len() + self.name.len()
    }
}

/// Form of the tabs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum TabForm {
    /// Full names, with a blank after each.
    Spaced,
    /// Full names.
    Compact,
    /// Short names.
    Abbreviated,
    /// Only the current screen is named.
    KeysOnly,
}

impl TabForm {
    fn name_of(self, screen: Screen, is_current: bool) -> &'static str {
        match (self, screen) {
            (Self::Abbreviated, Screen::Partitions) => "Parts",
            (Self::Abbreviated, Screen::Transactions) => "Txn",
            (Self::Abbreviated, Screen::Acls) => "ACL",
            (Self::KeysOnly, _) if !is_current => "",
            _ => screen.name(),
        }
    }
}

/// Returns the tabs in the most readable form that fits the screen. The last form names only the current screen.
pub fn tabs(model: &Model) -> Vec<Tab> {
    for form in [TabForm::Spaced, TabForm::Compact, TabForm::Abbreviated] {
        let tabs = tabs_in_form(model, form);
        let width: usize = tabs.iter().map(Tab::width).sum();
        // The last tab does not need the blank after it.
        let ends_with_blank = tabs.last().is_some_and(|tab| tab.name.ends_with(' '));
        if width - usize::from(ends_with_blank) <= usize::from(model.size.0) {
            return tabs;
        }
    }
    tabs_in_form(model, TabForm::KeysOnly)
}

fn tabs_in_form(model: &Model, form: TabForm) -> Vec<Tab> {
    let is_spaced = form == TabForm::Spaced;
    let mut tabs: Vec<Tab> = Vec::new();
    for (number, screen) in (1..).zip(Screen::ALL) {
        if screen == Screen::Lab && !model.settings.has_lab {
            continue;
        }

        // The current tab always ends with a blank. Without spacing, that blank also starts the next tab.
        let is_current = screen == model.screen();
        let follows_current = tabs.last().is_some_and(|tab| tab.screen == model.screen());
        let before = if follows_current && !is_spaced { "" } else { " " };
        let after = if is_current || is_spaced { " " } else { "" };

        // The tenth screen has the key 0.
        let key = format!("{before}{}", number % 10);
        let name = format!(" {}{after}", form.name_of(screen, is_current));
        tabs.push(Tab { screen, key, name });
    }
    tabs
}

/// Returns the screen whose tab is at a column.
pub fn tab_at(model: &Model, column: u16) -> Option<Screen> {
    if model.path.len() != 1 {
        return None;
    }

    let mut end = 0;
    let found = tabs(model).into_iter().find(|tab| {
        end += tab.width();
        usize::from(column) < end
    });
    found.map(|tab| tab.screen)
}

//! Positions of the panes, calculated from the size of the screen and the page. Drawing and mouse handling use the same
//! rectangles.
//!
//! ```text
//!  header
//!  screens, or the path to the page
//!  +- main ------------+- detail ----+     from 100 columns; one pane below
//!  |                   |             |
//!  +- events ----------+- timeline --+     from 140 columns and 40 rows
//!  $ the equivalent command
//!  key hints
//! ```

use ratatui::layout::Rect;
use unicode_width::UnicodeWidthStr;

use crate::model::{Model, Page, Screen};

/// Minimum width. Smaller screens show a single line.
pub const MIN_COLUMNS: u16 = 60;
/// Minimum height. Smaller screens show a single line.
pub const MIN_ROWS: u16 = 15;
/// Minimum width to show the detail beside the list.
const TWO_PANES: u16 = 100;
/// Minimum size to show events and timeline below the list.
const THREE_PANES: (u16, u16) = (140, 40);
/// Height of the events below the list.
const STRIP_ROWS: u16 = 11;

/// The rectangles of a frame.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Layout {
    /// Line at the top.
    pub header: Rect,
    /// Screens, or the path to the page.
    pub tabs: Rect,
    /// List, or the detail if that is the page.
    pub main: Rect,
    /// Detail beside the list.
    pub detail: Option<Rect>,
    /// Events below the list.
    pub events: Option<Rect>,
    /// Timeline below the list.
    pub timeline: Option<Rect>,
    /// Equivalent command.
    pub cli_equivalent: Rect,
    /// Key hints.
    pub footer: Rect,
}

impl Layout {
    /// Returns the rectangles, or `None` if there is only room for a single line.
    pub fn of(model: &Model) -> Option<Self> {
        let (columns, rows) = model.size;
        if columns < MIN_COLUMNS || rows < MIN_ROWS {
            return None;
        }
        let line = |row| Rect::new(0, row, columns, 1);
        let mut layout = Self {
            header: line(0),
            tabs: line(1),
            cli_equivalent: line(rows - 2),
            footer: line(rows - 1),
            ..Self::default()
        };
        let mut body = Rect::new(0, 2, columns, rows - 4);
        let is_whole = matches!(model.page(), Page::List { screen: Screen::Pulse | Screen::Lab, .. });
        if is_whole {
            layout.main = body;
            return Some(layout);
        }
        if columns >= THREE_PANES.0 && rows >= THREE_PANES.1 && !model.is_zoomed {
            let strip = Rect { y: body.bottom() - STRIP_ROWS, height: STRIP_ROWS, ..body };
            body.height -= STRIP_ROWS;
            let (left, right) = split(strip, strip.width / 2);
            layout.timeline = Some(right);
            layout.events = (model.screen() != Screen::Events).then_some(left);
            if layout.events.is_none() {
                layout.timeline = Some(strip);
            }
        }
        let has_detail = matches!(model.page(), Page::List { .. }) && columns >= TWO_PANES;
        (layout.main, layout.detail) = match (has_detail, model.is_zoomed, model.in_detail) {
            (true, false, _) => {
                let (left, right) = split(body, columns - detail_width(columns));
                (left, Some(right))
            }
            (true, true, true) => (Rect { width: 0, ..body }, Some(body)),
            _ => (body, None),
        };
        Some(layout)
    }

    /// Returns the rows of the list, without its title and column headings.
    pub fn list(&self, model: &Model) -> Rect {
        if matches!(model.page(), Page::List { screen: Screen::Pulse, .. }) {
            return below(pulse(self.main).worst, 2);
        }
        if matches!(model.page(), Page::List { screen: Screen::Lab, .. }) {
            return below(lab(self.main).nodes, 2);
        }
        below(self.main, 2 + list_head_rows(model))
    }
}

/// Returns an area without its first rows.
pub fn below(area: Rect, rows: u16) -> Rect {
    let rows = rows.min(area.height);
    Rect { y: area.y + rows, height: area.height - rows, ..area }
}

/// Returns the width of a timeline's lanes in an area. Names are on the left and totals on the right.
pub fn lane_columns(area: Rect) -> usize {
    usize::from(area.width.saturating_sub(16))
}

/// Returns the width of the page's timeline, or of one as wide as the screen if the page has none.
pub fn timeline_columns(model: &Model) -> usize {
    let layout = Layout::of(model);
    let area = layout.and_then(|layout| layout.timeline);
    lane_columns(area.unwrap_or(Rect::new(0, 0, model.size.0, 1)))
}

/// Returns the number of lines above the list of a screen.
pub fn list_head_rows(model: &Model) -> u16 {
    match model.screen() {
        Screen::Quorum => 3,
        _ => 0,
    }
}

/// Returns the width of the detail beside the list.
fn detail_width(columns: u16) -> u16 {
    (columns * 2 / 5).clamp(44, 90)
}

/// Splits a rectangle into left and right parts, with a column for the border in between.
fn split(area: Rect, left: u16) -> (Rect, Rect) {
    let left = left.min(area.width);
    let right = (left + 1).min(area.width);
    (Rect { width: left, ..area }, Rect { x: area.x + right, width: area.width - right, ..area })
}

/// Panes of the Pulse page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Pulse {
    /// Numbers of unhealthy partitions.
    pub health: Rect,
    /// Controller quorum.
    pub quorum: Rect,
    /// Brokers.
    pub brokers: Rect,
    /// Groups, if there is room.
    pub groups: Option<Rect>,
    /// Partitions with the worst health.
    pub worst: Rect,
    /// Events.
    pub events: Rect,
    /// Area of the timeline.
    pub timeline: Rect,
}

/// Returns the panes of the Pulse page.
pub fn pulse(body: Rect) -> Pulse {
    // On the left, health is above the brokers. On the right, the quorum is as high as both.
    let is_low = body.height < 17;
    let top = if is_low { 5 } else { (body.height * 2 / 5).clamp(9, 14) };
    let timeline = if is_low {
        0
    } else if body.height < 26 {
        3
    } else {
        6
    };
    let rest = body.height.saturating_sub(top + timeline);
    let events = if is_low { 0 } else { (rest * 2 / 5).max(3) };
    let at = |y: u16, height: u16| Rect { y: body.y + y, height, ..body };
    let upper = at(0, top.min(body.height));
    let columns = if body.width >= 140 { 3 } else { 2 };
    let (left, right) = split(upper, upper.width / columns);
    let (middle, right) =
        if columns == 3 { split(right, right.width / 2) } else { (right, Rect { width: 0, ..right }) };
    // There is no room for brokers on a low screen.
    let health = Rect { height: if is_low { 5 } else { 4 }.min(left.height), ..left };
    Pulse {
        health,
        brokers: Rect { y: left.y + health.height, height: left.height - health.height, ..left },
        quorum: middle,
        groups: (columns == 3).then_some(right),
        worst: at(top, rest - events),
        events: at(top + rest - events, events),
        timeline: at(top + rest, timeline),
    }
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
    let probe = if body.height < 14 { 4 } else { 6 }.min(body.height);
    let upper = Rect { height: body.height - probe, ..body };
    let (nodes, consequences) = split(upper, (body.width * 2 / 5).clamp(30, 64));
    Lab { nodes, consequences, probe: Rect { y: upper.bottom(), height: probe, ..body } }
}

/// Returns the names of the screens, shortened if necessary.
pub fn tab_texts(model: &Model, width: u16) -> impl Iterator<Item = (String, Screen)> + use<> {
    let room = if width < 70 { 5 } else { usize::MAX };
    let count = if model.settings.has_lab { Screen::ALL.len() } else { Screen::ALL.len() - 1 };
    Screen::ALL.into_iter().take(count).enumerate().map(move |(index, screen)| {
        let name: String = screen.name().chars().take(room).collect();
        (format!("{}{name}", index + 1), screen)
    })
}

/// Returns the screen whose name is at a column.
pub fn tab_at(model: &Model, column: u16) -> Option<Screen> {
    if model.path.len() > 1 {
        return None;
    }
    let mut at = 0;
    for (text, screen) in tab_texts(model, model.size.0) {
        let end = at + 1 + text.width();
        if (at..end).contains(&usize::from(column)) {
            return Some(screen);
        }
        at = end;
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panes_of_pulse_cover_the_body_and_do_not_overlap() {
        for (width, height) in [(60, 11), (80, 20), (120, 36), (160, 44), (250, 76)] {
            let body = Rect::new(0, 2, width, height);
            let panes = pulse(body);
            let stacked = panes.health.height
                + panes.brokers.height
                + panes.worst.height
                + panes.events.height
                + panes.timeline.height;
            assert_eq!(stacked, height, "{width}x{height}");
            assert!(panes.worst.height >= 3, "{width}x{height}: {panes:?}");
            for pane in [panes.health, panes.quorum, panes.brokers, panes.worst, panes.events, panes.timeline]
            {
                assert_eq!(body.union(pane), body, "{width}x{height}: {pane:?}");
            }
        }
    }
}

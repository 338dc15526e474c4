//! Panes of the records page. Drawing, scrolling and the mouse use the same rectangles.

use ratatui::layout::{Constraint, Layout, Rect};

use crate::layout::{Areas, PANE_MARGIN};
use crate::model::{Model, Page};
use crate::tables::Entity;

/// Minimum width to show the selected record beside the list.
const TWO_PANES: u16 = 120;

/// Width of the marks before the lines of a record that can be folded.
pub const FOLD_MARK_WIDTH: usize = 2;

/// Maximum number of problems above the list, each with two lines.
pub const PROBLEMS_MAX: usize = 2;

/// Rectangles of the records page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RecordPanes {
    /// Pane of the list; absent while a record is open.
    pub list: Option<Rect>,
    /// Line with the progress.
    pub status: Rect,
    /// Lines with the problems.
    pub problems: Rect,
    /// Headings and rows.
    pub table: Rect,
    /// Pane of the selected or opened record.
    pub record: Option<Rect>,
}

impl RecordPanes {
    /// Returns the rectangles. They are empty on other pages and on a screen that is too small.
    pub fn of(model: &Model) -> Self {
        let Some(Areas { main, .. }) = Areas::of(model) else { return Self::default() };
        match model.page() {
            Page::Detail(Entity::Records(_)) => {}
            Page::Detail(Entity::Record(..)) => return Self { record: Some(main), ..Self::default() },
            _ => return Self::default(),
        }
        let shares = [Constraint::Fill(3), Constraint::Fill(2)];
        let (list, record) = match (main.width >= TWO_PANES, model.is_zoomed) {
            (true, false) => split(Layout::horizontal(shares).areas(main)),
            (false, true) => split(Layout::vertical([Constraint::Fill(1); 2]).areas(main)),
            _ => (main, None),
        };
        let found = model.records.as_ref().and_then(|browser| browser.found());
        let problems = found.map_or(0, |found| found.problems.len());
        let lines = (2 * problems).min(2 * PROBLEMS_MAX + 1) as u16;
        let heights = [Constraint::Length(1), Constraint::Length(lines), Constraint::Fill(1)];
        let [status, problems, table] = Layout::vertical(heights).areas(list.inner(PANE_MARGIN));
        Self { list: Some(list), status, problems, table, record }
    }

    /// Returns the number of visible rows.
    pub fn rows(&self) -> usize {
        usize::from(self.table.height.saturating_sub(1))
    }
}

fn split([list, record]: [Rect; 2]) -> (Rect, Option<Rect>) {
    (list, Some(record))
}

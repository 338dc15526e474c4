//! Pane with the newest events, below a list or on the overview.

use ratatui::Frame;
use ratatui::layout::Rect;

use super::list::{cell, heading};
use super::widgets::{DataTable, Pane};
use crate::layout::below;
use crate::model::Model;
use crate::tables::RowId;
use crate::tables::events::{self, EVENTS, EXPANDS};

/// Draws the pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let inner = Pane::new(theme, "Events").hint("all on page 7").draw(frame, area);
    let room = usize::from(inner.height.saturating_sub(1));
    let newest = events::newest(&model.cluster_state().event_groups, room);
    let columns = ["time", "subject", "what"].map(|id| EVENTS.column(id).expect("it is a column"));
    let cells = |row: &RowId| {
        let mut cells = columns.map(|column| cell(model, column, *row));
        cells[0] = theme.dim(cells[0].content.clone());
        // These rows cannot be selected.
        cells[2] = theme.plain(cells[2].content.trim_end_matches(EXPANDS));
        cells.to_vec()
    };
    let headings = columns.map(|column| heading(column, None)).to_vec();
    DataTable::new(theme, headings, newest.iter().map(cells).collect()).draw(frame, inner);
    if newest.is_empty() {
        frame.render_widget(theme.dim("no events since kr started"), below(inner, 1));
    }
}

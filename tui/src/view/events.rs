//! Pane with the newest events, below a list or on the overview.

use ratatui::Frame;
use ratatui::layout::Rect;

use super::list::{cell, heading};
use super::widgets::{DataTable, Pane};
use crate::model::Model;
use crate::model::incident::Incident;
use crate::tables::events::{self, EVENTS, EXPANDS};
use crate::tables::{RowId, notable_events};

/// Draws the pane.
pub fn draw(frame: &mut Frame<'_>, model: &Model, area: Rect) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let incident = if model.shows_overview() { Incident::latest(cluster) } else { Incident::default() };
    let title = if incident.steps.is_empty() { "Events" } else { "Events besides the incident" };
    let inner = Pane::new(theme, title).hint("press 7 for all events").draw(frame, area);

    let room = usize::from(inner.height.saturating_sub(1).max(1));
    let (newest, if_empty) = if model.shows_overview() {
        let others = notable_events::groups(cluster).filter(|group| !incident.tells(group));
        (events::newest(others, room), "no notable events")
    } else {
        (events::newest(cluster.event_groups.iter().rev(), room), "no events since kr started")
    };

    let columns = ["time", "subject", "what"].map(|id| EVENTS.column(id).expect("it is a column"));
    let cells = |row: &RowId| {
        let mut cells = columns.map(|column| cell(model, column, *row));
        cells[0] = theme.dim(cells[0].content.clone());
        // These rows cannot be selected.
        cells[2] = theme.plain(cells[2].content.trim_end_matches(EXPANDS));
        cells.to_vec()
    };
    let headings = columns.map(|column| heading(column, None)).to_vec();
    let table = DataTable::new(theme, headings, newest.iter().map(cells).collect());
    if newest.is_empty() {
        frame.render_widget(theme.dim(if_empty), inner);
    } else if inner.height == 1 {
        // There is no room for the headings.
        frame.render_widget(table.into_lines(inner.width).pop(), inner);
    } else {
        table.draw(frame, inner);
    }
}

//! Overview page with the verdict, the brokers, the controller, the topics and the worst groups.

use kr_monitor::format;
use kr_monitor::snapshot::HiddenLists;
use kr_text::list::remainder;
use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::widgets::{DataTable, Pane, paragraph};
use super::{brokers, epochs, list, map, reassignment, text, verdict};
use crate::layout::overview::OverviewPanes;
use crate::model::Model;
use crate::tables::groups::{self, GROUPS};
use crate::tables::{Entity, Field, RowId};

/// Columns of the groups, each with the order in which it is dropped.
const GROUP_COLUMNS: [(&str, u8); 8] = [
    ("group", 0),
    ("type", 5),
    ("state", 1),
    ("status", 0),
    ("members", 4),
    ("lag", 0),
    ("behind", 2),
    ("trend", 3),
];
/// Width from which the columns of the groups keep their place when values change.
const STEADY_WIDTH: u16 = 70;

/// Draws the page.
pub fn draw(frame: &mut Frame<'_>, model: &Model, panes: &OverviewPanes) {
    verdict::draw(frame, model, panes.verdict);
    if !panes.reassignment.is_empty() {
        reassignment::draw(frame, model, panes.reassignment);
    }
    if !panes.brokers.is_empty() {
        brokers::draw(frame, model, panes.brokers);
    }
    map::draw(frame, model, panes.map);
    if !panes.controller.is_empty() {
        epochs::draw(frame, model, panes.controller);
    }
    if !panes.groups.is_empty() {
        draw_groups(frame, model, panes);
    }
}

fn draw_groups(frame: &mut Frame<'_>, model: &Model, panes: &OverviewPanes) {
    let theme = model.theme;
    let cluster = model.cluster_state();
    let Some(seen) = &cluster.groups else { return };
    let (all, silent) = &seen.value;
    let rows = groups::worst_first(cluster, usize::from(panes.group_rows().height));

    let is_complete = cluster.diagnosis.hidden == HiddenLists::default() && silent.is_empty();
    let extent = if is_complete { "" } else { " (incomplete)" };
    let omitted = remainder(all.len().saturating_sub(rows.len()));
    let hint = omitted.map(|omitted| format!("{omitted} on page 6")).unwrap_or_default();
    let inner = Pane::new(theme, format!("Groups: {}{extent}", format::count(all.len() as i64)))
        .note(text::outdated(theme, cluster.group_list_age()))
        .hint(hint)
        .focused(matches!(model.picked, Some(Entity::Group(_))))
        .draw(frame, panes.groups);

    if inner == panes.group_rows() {
        paragraph(frame, theme, inner, rows.iter().map(|row| group_line(model, *row)).collect(), 0);
    } else {
        group_table(model, &rows, inner).draw(frame, inner);
    }
}

/// Describes a group in a line that needs no headings.
fn group_line(model: &Model, row: RowId) -> Line<'static> {
    let mut line = Line::default();
    for (id, label) in [("group", ""), ("state", "   "), ("status", "   "), ("lag", "   lag ")] {
        let column = GROUPS.column(id).expect("it is a column");
        if (column.value)(model.cluster_state(), row) != Field::Missing("-") {
            line.extend([model.theme.dim(label), list::cell(model, column, row)]);
        }
    }
    line
}

fn group_table(model: &Model, rows: &[RowId], area: Rect) -> DataTable {
    let columns = GROUP_COLUMNS.map(|(id, rank)| (GROUPS.column(id).expect("it is a column"), rank));
    let headings = columns.map(|(column, rank)| {
        let heading = list::heading(column, None).rank(rank);
        if area.width >= STEADY_WIDTH && !column.grows { heading.min_width(column.width) } else { heading }
    });

    let cells = |row: &RowId| columns.iter().map(|(column, _)| list::cell(model, column, *row)).collect();
    let selected = rows.iter().position(|row| (GROUPS.entity)(model.cluster_state(), *row) == model.picked);
    DataTable::new(model.theme, headings.to_vec(), rows.iter().map(cells).collect()).selected(selected)
}

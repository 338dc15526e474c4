//! Table on the screen. Values are computed only for visible rows.

use ratatui::layout::Rect;

use crate::model::list::List;
use crate::model::table::{Column, Field, RowId, Table};
use crate::model::{Model, clock};
use crate::theme::Part;

use super::painter::{Painter, columns_of, escaped, shortened};

/// Number of blanks between columns.
const GAP: u16 = 2;
/// Maximum width of columns that do not grow.
const WIDEST: u16 = 26;

/// Formats a value.
pub fn format_value(field: &Field<'_>) -> String {
    match field {
        Field::Text(text) => escaped(text).into_owned(),
        Field::Ranked(_, word) => (*word).to_owned(),
        Field::Number(number) => clock::count(*number),
        Field::Bytes(bytes) => clock::bytes(*bytes),
        Field::Span(span) => clock::span(*span),
        Field::Nodes(nodes) => crate::model::words::ids(nodes),
        Field::Missing(word) => (*word).to_owned(),
    }
}

/// Draws the headings and rows of a list.
pub fn draw(painter: &mut Painter<'_>, model: &Model, list: &List, table: &Table, area: Rect) {
    if area.height == 0 {
        return;
    }
    let cluster = model.cluster_state();
    let height = usize::from(area.height - 1);
    let top = list.top.min(list.rows.len().saturating_sub(1));
    let rows: Vec<RowId> = list.rows.iter().skip(top).take(height).copied().collect();
    let room = area.width.saturating_sub(3);
    let chosen = chosen(list, table, room);
    let layouts = column_layouts(list, chosen, room, |column| {
        rows.iter().map(|row| format_value(&(column.value)(cluster, *row))).collect()
    });
    let wanted = table.columns.iter().filter(|column| !list.hidden.contains(column.id)).count();
    let left_out = wanted - layouts.len();
    heads(painter, list, &layouts, area, left_out);
    for (row_index, row) in rows.iter().enumerate() {
        let y = row_index as u16 + 1;
        let is_cursor = top + row_index == list.position;
        let is_marked = !list.marks.is_empty()
            && (table.entity)(cluster, *row).is_some_and(|entity| list.marks.contains(&entity));
        let sign = match (is_cursor, is_marked) {
            (true, true) => ">*",
            (true, false) => "> ",
            (false, true) => " *",
            (false, false) => "  ",
        };
        painter.text(area, y, sign, painter.theme.part(Part::Key));
        for layout in &layouts {
            let cell = Rect { x: area.x + 3 + layout.x, width: layout.width, ..area };
            let style = painter.theme.tone((layout.column.tone)(cluster, *row));
            let text = &layout.cells[row_index];
            if layout.column.is_right {
                painter.right(cell, y, text, style);
            } else if layout.column.has_names && columns_of(text) > usize::from(layout.width) {
                painter.text(cell, y, &shortened(text, layout.width, painter.theme.cut()), style);
            } else {
                painter.text(cell, y, text, style);
            }
        }
        if is_cursor {
            let is_here = !model.in_detail && model.overlay.is_none();
            painter.shade(area, y, if is_here { Part::Cursor } else { Part::CursorAway });
        }
    }
}

fn heads(painter: &mut Painter<'_>, list: &List, layouts: &[ColumnLayout], area: Rect, left_out: usize) {
    for layout in layouts {
        let column = layout.column;
        let cell = Rect { x: area.x + 3 + layout.x, width: layout.width, ..area };
        let style = painter.theme.part(Part::Head);
        let sign = match list.sort {
            Some((id, largest_first)) if id == column.id => {
                if largest_first {
                    "v"
                } else {
                    "^"
                }
            }
            _ => "",
        };
        let title = format!("{}{sign}", column.title);
        if column.is_right {
            painter.right(cell, 0, &title, style)
        } else {
            _ = painter.text(cell, 0, &title, style)
        }
    }
    if left_out > 0 {
        let end = layouts.last().map_or(0, |layout| 3 + layout.x + layout.width);
        let text = format!("+{left_out}");
        // If there is no room beside the headings, it is drawn in the title above.
        let has_room = end + 1 + text.len() as u16 <= area.width;
        let row = Rect { y: if has_room { area.y } else { area.y.saturating_sub(1) }, ..area };
        painter.right(row, 0, &text, painter.theme.part(Part::Key));
    }
}

/// Position and content of a column.
struct ColumnLayout {
    column: &'static Column,
    x: u16,
    width: u16,
    cells: Vec<String>,
}

/// Returns the minimum width of a column.
fn minimum_width(list: &List, column: &Column) -> u16 {
    // The sort mark needs one column.
    let sign = u16::from(list.sort.is_some_and(|(id, _)| id == column.id));
    column.width.max(columns_of(column.title) as u16 + sign)
}

/// Total minimum width of the columns.
fn total_minimum_width(list: &List, columns: &[&'static Column]) -> u16 {
    columns.iter().map(|column| minimum_width(list, column) + GAP).sum::<u16>().saturating_sub(GAP)
}

/// Selects the columns that fit, so that only their cells are formatted.
fn chosen(list: &List, table: &Table, room: u16) -> Vec<&'static Column> {
    let mut chosen: Vec<&'static Column> =
        table.columns.iter().filter(|column| !list.hidden.contains(column.id)).collect();
    while total_minimum_width(list, &chosen) > room && chosen.len() > 1 {
        // Columns of rank 0 are dropped last, from the right.
        let worst = (0..chosen.len()).max_by_key(|layout| chosen[*layout].rank);
        chosen.remove(worst.filter(|layout| chosen[*layout].rank > 0).unwrap_or(chosen.len() - 1));
    }
    chosen
}

/// Sets the widths of the columns according to their content. The growing column gets the remaining width.
fn column_layouts(
    list: &List,
    chosen: Vec<&'static Column>,
    room: u16,
    cells: impl Fn(&Column) -> Vec<String>,
) -> Vec<ColumnLayout> {
    let mut spare = room.saturating_sub(total_minimum_width(list, &chosen));
    let layout = |column: &'static Column| ColumnLayout {
        column,
        x: 0,
        width: minimum_width(list, column),
        cells: cells(column),
    };
    let mut layouts: Vec<ColumnLayout> = chosen.into_iter().map(layout).collect();
    // Distribute the width to normal columns first, then to the growing one.
    for is_growing in [false, true] {
        for layout in layouts.iter_mut().filter(|layout| layout.column.grows == is_growing) {
            let content = layout.cells.iter().map(|cell| columns_of(cell)).max().unwrap_or(0).min(400) as u16;
            let most = if is_growing { u16::MAX } else { WIDEST };
            let more = content.min(most).saturating_sub(layout.width).min(spare);
            layout.width += more;
            spare -= more;
        }
    }
    let mut x = 0;
    layouts.retain_mut(|layout| {
        layout.x = x;
        layout.width = layout.width.min(room.saturating_sub(x));
        x += layout.width + GAP;
        layout.width > 0
    });
    layouts
}

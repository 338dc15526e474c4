//! Room that borders and column headings take in a pane.

use ratatui::layout::Margin;

/// Space that the border and the padding of a pane take on each side.
pub const PANE_MARGIN: Margin = Margin::new(2, 1);
/// Rows that a table in a pane needs besides its data: two borders and the headings.
pub(super) const TABLE_FRAME_ROWS: u16 = 3;

/// Returns the height of a pane with a table of this many rows.
pub(super) fn table_rows(rows: usize) -> u16 {
    TABLE_FRAME_ROWS + rows.min(200) as u16
}

//! Columns of a table as data: the heading of each column next to the function that fills its cells.
//!
//! ```text
//! const COLUMNS: Columns<Self> = &[
//!     ("TOPIC|NAME", |row| Cell::text(&row.name)),
//!     ("PARTITIONS", |row| Cell::number(row.partitions)),
//! ];
//! ```
//! One thing has the same heading in all tables. The name after `|` is that of the field
//! that the column shows. `--columns` and `--sort-by` accept it, and `-o wide` does not add such a field again.

use super::{Cell, Table};

/// A column: its heading, and the function that returns the cell in the row of an item.
pub type Column<'a, T> = (&'a str, fn(&T) -> Cell);

/// Columns from left to right.
pub type Columns<T> = &'static [Column<'static, T>];

impl Table {
    /// Creates a table with one row for each item.
    pub fn of_items<'a, T: 'a>(items: impl IntoIterator<Item = &'a T>, columns: &[Column<'_, T>]) -> Self {
        let mut table = Self::with_fields(columns.iter().map(|(heading, _)| *heading));
        for item in items {
            table.push(columns.iter().map(|(_, cell)| cell(item)).collect());
        }
        table
    }
}

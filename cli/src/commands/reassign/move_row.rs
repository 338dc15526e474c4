//! Output of replica moves and their cost.

use kr_ops::reassign::ids;
use kr_ops::reassign::plan::Move;
use kr_text::list::comma_separated;
use kr_text::size::human_bytes;

use crate::commands::prelude::*;

/// Partition whose replicas change.
#[derive(Debug, Serialize, JsonSchema)]
pub struct MoveRow {
    topic: String,
    partition: i32,
    /// Replicas now, the preferred leader first.
    from: Vec<i32>,
    /// Replicas afterwards, the preferred leader first.
    to: Vec<i32>,
    /// Brokers that get a replica.
    adding: Vec<i32>,
    /// Brokers that lose theirs.
    removing: Vec<i32>,
    /// Bytes that each new replica copies.
    bytes: Option<u64>,
}

impl From<&Move> for MoveRow {
    fn from(change: &Move) -> Self {
        Self {
            topic: change.partition.topic.to_string(),
            partition: change.partition.partition.0,
            from: ids(&change.from),
            to: ids(&change.to),
            adding: change.adding().map(|node| node.0).collect(),
            removing: change.removing().map(|node| node.0).collect(),
            bytes: change.bytes,
        }
    }
}

/// Prints a table of moves.
pub fn write_moves(rows: &[MoveRow], page: &mut Page) {
    let table = Table::of_items(
        rows,
        &[
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("PARTITION", |row| Cell::number(row.partition)),
            ("FROM", |row| Cell::text(comma_separated(&row.from))),
            ("TO", |row| Cell::text(comma_separated(&row.to))),
            ("COPIES TO", |row| Cell::list(&row.adding)),
            ("SIZE", |row| Cell::maybe(row.bytes.map(human_bytes))),
        ],
    );
    page.table_or(&table, "nothing to move");
}

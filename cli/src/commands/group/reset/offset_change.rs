//! Output of the change of one partition.

use kr_ops::group::reset::offset_change::OffsetChange;

use crate::commands::prelude::*;

/// Returns the table of changed offsets.
pub fn table<'a>(changes: impl Iterator<Item = &'a OffsetChange>) -> Table {
    Table::of_items(
        changes,
        &[
            ("GROUP", |row| Cell::text(&row.group)),
            ("TOPIC", |row| Cell::text(&row.topic)),
            ("PARTITION", |row| Cell::number(row.partition)),
            ("BEFORE|CURRENT", |row| Cell::maybe(row.current)),
            ("AFTER|NEW", |row| Cell::number(row.new)),
            ("READ AGAIN", |row| Cell::maybe(row.read_again)),
            ("SKIPPED", |row| Cell::maybe(row.skipped)),
            ("TIME BEFORE", |row| Cell::time(row.current_record_ms)),
            ("TIME AFTER", |row| Cell::time(row.new_record_ms)),
            ("OUTCOME|NOTE", note),
        ],
    )
    .wide_only(&["TIME BEFORE"])
    .wide_if_empty(&["BEFORE", "READ AGAIN", "SKIPPED", "TIME AFTER"])
}

fn note(row: &OffsetChange) -> Cell {
    let is_unchanged = row.current == Some(row.new) && !row.redelivers;
    let done = match row.verified {
        Some(false) => "not verified",
        Some(true) if is_unchanged => "unchanged",
        Some(true) => "set",
        None if is_unchanged => "unchanged",
        None => "would be set",
    };
    match row.out_of_range {
        Some(asked) => Cell::text(format!("{done}, {asked} is out of range")).styled(TextStyle::Warning),
        None if row.verified == Some(false) => Cell::text(done).styled(TextStyle::Warning),
        None => Cell::text(done),
    }
}

published_as! { OffsetChange, table, is_in_review = true:
    /// A row of `kr group reset`.
    ResetRow = "kr.group.reset/v1", "group reset" | "offset reset" | "offset import", "nothing to set";
    /// A row of `kr group clone`.
    CloneRow = "kr.group.clone/v1", "group clone", "nothing to set";
}

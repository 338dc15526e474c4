//! Output of the change of one partition.

use kr_client::admin::TopicPartition;
use kr_text::local_time::show_time;
use kr_wire::ids::PartitionId;

use crate::commands::prelude::*;

/// Change in one partition of one group. Record counts are upper bounds, because offsets may have gaps.
#[derive(Clone, Debug, Serialize, JsonSchema)]
pub struct OffsetChange {
    pub group: String,
    pub topic: String,
    pub partition: i32,
    /// Committed offset before; null if there was none.
    pub current: Option<i64>,
    /// New committed offset.
    pub new: i64,
    /// Requested offset, if it was outside the log and `new` is the nearest valid one.
    pub out_of_range: Option<i64>,
    /// The first offset of the log.
    pub start: i64,
    /// The high watermark.
    pub end: i64,
    /// Records that are read again; null when nothing was committed.
    pub read_again: Option<i64>,
    /// Records that are skipped; null when nothing was committed.
    pub skipped: Option<i64>,
    /// Timestamp of the record the group was about to read, milliseconds since 1970; null without one.
    pub current_record_ms: Option<i64>,
    /// Timestamp of the record that the group reads next, milliseconds since 1970; null at the end of the log.
    pub new_record_ms: Option<i64>,
    /// True if it was read back after the change; null when nothing was changed.
    pub verified: Option<bool>,
}

impl OffsetChange {
    fn table<'a>(changes: impl Iterator<Item = &'a Self>) -> Table {
        Table::of_items(
            changes,
            &[
                ("GROUP", |row| Cell::text(&row.group)),
                ("TOPIC", |row| Cell::text(&row.topic)),
                ("PARTITION", |row| Cell::number(row.partition)),
                ("CURRENT", |row| Cell::maybe(row.current)),
                ("NEW", |row| Cell::number(row.new)),
                ("READ AGAIN", |row| Cell::maybe(row.read_again)),
                ("SKIPPED", |row| Cell::maybe(row.skipped)),
                ("TIME BEFORE", |row| Cell::text_or_dash(row.current_record_ms.map(show_time))),
                ("TIME AFTER", |row| Cell::text_or_dash(row.new_record_ms.map(show_time))),
                ("NOTE", Self::note),
            ],
        )
    }

    /// Returns the name of the partition.
    pub fn name(&self) -> String {
        format!("{}-{}", self.topic, self.partition)
    }

    /// Returns the partition.
    pub fn topic_partition(&self) -> TopicPartition {
        TopicPartition::new(self.topic.as_str(), PartitionId(self.partition))
    }

    /// Describes the change in one line for the confirmation.
    pub fn effect(&self) -> String {
        let current = self.current.map_or_else(|| "nothing".to_owned(), |offset| offset.to_string());
        let mut parts = vec![format!("{} {}: {current} -> {}", self.group, self.name(), self.new)];
        parts.extend(
            self.read_again.filter(|n| *n > 0).map(|n| format!("reads {} again", counted(n, "record"))),
        );
        parts.extend(self.skipped.filter(|n| *n > 0).map(|n| format!("skips {}", counted(n, "record"))));
        parts.extend(self.new_record_ms.map(|ms| format!("continues at {}", show_time(ms))));
        parts.extend(self.out_of_range.map(|asked| format!("{asked} is out of range")));
        parts.join(", ")
    }

    fn note(&self) -> Cell {
        let done = match self.verified {
            Some(false) => "not verified",
            Some(true) if self.current == Some(self.new) => "unchanged",
            Some(true) => "set",
            None => "would be set",
        };
        match self.out_of_range {
            Some(asked) => Cell::text(format!("{done}, {asked} is out of range")).styled(TextStyle::Warning),
            None if self.verified == Some(false) => Cell::text(done).styled(TextStyle::Warning),
            None => Cell::text(done),
        }
    }
}

published_as! { OffsetChange:
    /// A row of `kr group reset`.
    ResetRow = "kr.group.reset/v1", "group reset", "nothing to set";
    /// A row of `kr group create`.
    CreateRow = "kr.group.create/v1", "group create", "nothing to set";
    /// A row of `kr group clone`.
    CloneRow = "kr.group.clone/v1", "group clone", "nothing to set";
}

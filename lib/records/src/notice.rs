//! Describes why a reader skips, repeats or cannot see records, for `kr consume` and `kr tui`.

use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_client::consume::ReadNotice;
use kr_wire::ids::Offset;

/// Returns the message for a notice about a partition.
pub fn describe(partition: &TopicPartition, notice: &ReadNotice) -> String {
    match notice {
        ReadNotice::BehindTransaction(hidden) => {
            format!("an open transaction hides {} of {partition}", show_offsets(hidden))
        }
        ReadNotice::Deleted(deleted) => {
            format!("skipped {} of {partition}: the records have been deleted", show_offsets(deleted))
        }
        ReadNotice::Truncated(lost) => format!(
            "{partition} was truncated and has lost the records at {}; reading continues at offset {}",
            show_offsets(lost),
            lost.start
        ),
        ReadNotice::StartPastEnd { start, end } => {
            format!("cannot start {partition} at offset {start}: it ends at offset {end}")
        }
        ReadNotice::CommitPastEnd { committed, end, from } => format!(
            "the committed offset {committed} of {partition} is after its end at {end}; reading starts at offset {from}"
        ),
    }
}

fn show_offsets(offsets: &Range<Offset>) -> String {
    match (offsets.start.0, offsets.end.0 - 1) {
        (first, last) if first == last => format!("offset {first}"),
        (first, last) => format!("offsets {first} to {last}"),
    }
}

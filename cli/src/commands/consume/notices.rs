//! Warnings of `kr consume` about records that it skips, repeats or cannot see.

use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_client::consume::ReadNotice;
use kr_wire::ids::Offset;

use crate::commands::prelude::*;

/// Maximum number of open transactions that are listed.
const LISTED_MAX: usize = 5;

/// Prints the warning for a notice.
pub fn warn(partition: &TopicPartition, notice: &ReadNotice, context: &mut Context) {
    let text = match notice {
        ReadNotice::BehindTransaction(hidden) => {
            return warn_of_transactions(&[(partition.clone(), hidden.clone())], context);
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
    };
    context.warn(&format!("warning: {text}"));
}

/// Prints the offsets that open transactions hide, if there are any.
pub fn warn_of_transactions(hidden: &[(TopicPartition, Range<Offset>)], context: &mut Context) {
    for (partition, offsets) in hidden.iter().take(LISTED_MAX) {
        context.warn(&format!("warning: an open transaction hides {} of {partition}", show_offsets(offsets)));
    }
    if hidden.len() > LISTED_MAX {
        let others = counted(hidden.len() - LISTED_MAX, "more partition");
        context.warn(&format!("warning: open transactions hide records of {others}"));
    }
    if !hidden.is_empty() {
        context.warn(
            "hint: --uncommitted prints these records; `kr txn hung` finds transactions that do not end",
        );
    }
}

fn show_offsets(offsets: &Range<Offset>) -> String {
    match (offsets.start.0, offsets.end.0 - 1) {
        (first, last) if first == last => format!("offset {first}"),
        (first, last) => format!("offsets {first} to {last}"),
    }
}

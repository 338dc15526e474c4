//! Warnings of `kr consume` about records that it skips, repeats or cannot see.

use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_client::consume::ReadNotice;
use kr_records::notice::describe;
use kr_wire::ids::Offset;

use crate::commands::prelude::*;

/// Maximum number of open transactions that are listed.
const LISTED_MAX: usize = 5;

/// Prints the warning for a notice.
pub fn warn(partition: &TopicPartition, notice: &ReadNotice, context: &mut Context) {
    match notice {
        ReadNotice::BehindTransaction(hidden) => {
            warn_of_transactions(&[(partition.clone(), hidden.clone())], context);
        }
        _ => context.warning(describe(partition, notice)),
    }
}

/// Prints the offsets that open transactions hide, if there are any.
pub fn warn_of_transactions(hidden: &[(TopicPartition, Range<Offset>)], context: &mut Context) {
    for (partition, offsets) in hidden.iter().take(LISTED_MAX) {
        let notice = ReadNotice::BehindTransaction(offsets.clone());
        context.warning(describe(partition, &notice));
    }
    if hidden.len() > LISTED_MAX {
        let others = counted(hidden.len() - LISTED_MAX, "more partition");
        context.warning(format!("open transactions hide records of {others}"));
    }
    if !hidden.is_empty() {
        context.hint("--uncommitted prints these records; `kr txn hung` finds transactions that do not end");
    }
}

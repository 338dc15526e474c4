//! Descriptions of the ways in which a target falls short of its source, for clusters and archives alike.

use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_ops::error::Kind;
use kr_ops::report::Failure;
use kr_text::count::counted;

use crate::contents::partition_of;

const GAP_END: &str = " were deleted before they were copied";

/// Difference between a source and its target.
#[derive(Debug)]
pub(crate) enum Difference {
    /// The target lacks something, or an application would get wrong records from it. `--verify` fails.
    Loss(Failure),
    /// Nothing is lost, or that is only a guess. It is a warning, unless the user wants equal sides with `--strict`.
    Harmless(Failure),
}

/// Failures that `--verify` counts as losses.
pub(crate) const LOSSES: [&str; 6] = [
    "ARCHIVE_INCOMPLETE",
    "OLDER_RECORDS",
    "RECORDS_DELETED",
    "SOURCE_TRUNCATED",
    "TARGET_TRUNCATED",
    "TOO_FEW_PARTITIONS",
];

/// Returns a difference that `--verify` has found.
pub(crate) fn difference(target: impl Into<String>, message: impl Into<String>) -> Failure {
    Failure { kind: Kind::Condition, ..Failure::new("NOT_VERIFIED", target, message) }
}

/// Returns the failure for offsets that the source no longer has.
pub(crate) fn gap(partition: &TopicPartition, offsets: &Range<i64>) -> Failure {
    let message =
        format!("offsets {} to {} of {partition}{GAP_END}", offsets.start, offsets.end.saturating_sub(1));
    Failure::new("RECORDS_DELETED", partition.to_string(), message)
        .hint("the later records are copied; raise the retention of the source, or copy more often")
}

/// Parses the message of [`gap`]. Archives of release 0.4 have their gaps only in this form.
pub(crate) fn parse_gap(message: &str) -> Option<(TopicPartition, Range<i64>)> {
    let words: Vec<&str> = message.strip_suffix(GAP_END)?.split(' ').collect();
    let ["offsets", first, "to", last, "of", partition] = words[..] else { return None };
    let (topic, index) = partition.rsplit_once('-')?;
    Some((
        partition_of(topic, index.parse().ok()?),
        first.parse().ok()?..last.parse::<i64>().ok()?.checked_add(1)?,
    ))
}

/// Returns true for a topic from which Kafka Streams deletes the records that it has processed. They are no loss.
pub(crate) fn is_purged(partition: &TopicPartition) -> bool {
    partition.topic.ends_with("-repartition")
}

/// Returns the failure for a source that has lost records that were copied from it.
pub(crate) fn truncated(partition: &TopicPartition, end: i64) -> Failure {
    let message = format!(
        "the source has lost records of {partition} after they were copied, starting at offset {end}"
    );
    Failure::new("SOURCE_TRUNCATED", partition.to_string(), message).hint("copy the topic to a new target")
}

/// Returns the warning for copied offsets whose leader epochs the source no longer has.
pub(crate) fn unchecked_truncation(partition: &TopicPartition, end: i64) -> String {
    format!(
        "cannot rule out a truncation of {partition} before offset {end}: it has a new leader epoch, and the broker no longer \
         has the earlier one; after an unclean election, the copy may lack records that reused these offsets"
    )
}

/// Returns the failure for offsets that an open transaction hides.
pub(crate) fn open_transaction(partition: &TopicPartition, offsets: u64) -> Failure {
    let message = format!(
        "{partition} is copied only up to its open transaction, which hides up to {}",
        counted(offsets, "record")
    );
    Failure::new("OPEN_TRANSACTION", partition.to_string(), message)
        .hint("copy from the cluster again after the transaction ends, or wait longer with --timeout")
}

/// Returns the difference for an open transaction that hides no records but its own.
pub(crate) fn uncommitted_records(partition: &TopicPartition) -> Difference {
    let message = format!("{partition} ends with an open transaction, whose records are not copied yet");
    Difference::Harmless(Failure::new("OPEN_TRANSACTION", partition.to_string(), message))
}

//! Kinds of differences between the records of two partitions, and their messages. All of them are losses.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_ops::report::Failure;
use kr_text::count::counted;

use super::pairing::Records;
use crate::losses::difference;

const COPY_ANEW: &str = "copy the topic to a new target";

/// Kind of a difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum DifferenceKind {
    /// The target lacks the last records of the source.
    NotCopied,
    /// The target lacks records that precede others that it has.
    Missing,
    /// The target has records that the source never had.
    Extra,
    /// The target has a value for a key that the source has deleted.
    DeletedKey,
    /// A key ends with different values.
    OtherValue,
}

/// Affected records by the kind of difference.
#[derive(Debug, Default)]
pub(super) struct Differences(pub BTreeMap<DifferenceKind, Records>);

impl Differences {
    pub fn add(&mut self, kind: DifferenceKind, records: Records) {
        if records.count > 0 {
            *self.0.entry(kind).or_default() += records;
        }
    }

    pub fn has(&self, kind: DifferenceKind) -> bool {
        self.0.contains_key(&kind)
    }

    /// Returns one failure for each kind.
    pub fn failures(&self, partition: &TopicPartition) -> Vec<Failure> {
        self.0.iter().map(|(kind, records)| describe(partition, *kind, *records)).collect()
    }
}

fn describe(partition: &TopicPartition, kind: DifferenceKind, records: Records) -> Failure {
    let (noun, state, hint) = match kind {
        DifferenceKind::NotCopied => {
            ("record", "not copied", "copy again; if that adds nothing, copy to a new target")
        }
        DifferenceKind::Missing => ("record", "missing in the target", COPY_ANEW),
        DifferenceKind::Extra => ("record", "only in the target", COPY_ANEW),
        DifferenceKind::OtherValue => ("key", "with another last value in the target", COPY_ANEW),
        DifferenceKind::DeletedKey => (
            "deleted key",
            "with a value in the target",
            "copy again; if that adds no tombstone, and the source has really deleted the key, delete it there once more; \
             the source may also have lost the key, or never had it",
        ),
    };

    let count = counted(records.count, noun);
    let first = records.first_offset.unwrap_or(0);
    let message = format!("{partition}: {count} {state}, first at offset {first}");
    difference(partition.to_string(), message).hint(hint)
}

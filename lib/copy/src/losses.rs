//! Ways in which a target falls short of its source, for clusters and archives alike.
//!
//! A run that finds a [`Loss`] exits with 3, with or without `--verify`.

use std::ops::Range;

use kr_client::admin::TopicPartition;
use kr_ops::error::Kind;
use kr_ops::report::Failure;
use kr_text::count::counted;

use crate::contents::TOMBSTONE_RETENTION;

/// Offsets that the source has deleted before they were copied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Gap {
    pub partition: TopicPartition,
    pub offsets: Range<i64>,
}

/// Loss that a run finds without `--verify`. A `partition` is one of the source, and a `target` one of the target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Loss {
    Gap(Gap),
    /// The source has deleted the originals of all copies, so nothing shows where the previous run has ended.
    UnknownGap {
        partition: TopicPartition,
        start: i64,
    },
    /// A relative `--offset` has moved since a run that has left neither a record nor a progress file.
    MovedStart {
        partition: TopicPartition,
        start: i64,
    },
    /// The source has lost copied records from an offset on.
    SourceTruncated {
        partition: TopicPartition,
        offset: i64,
    },
    /// The target lacks records that it has acknowledged.
    TargetTruncated {
        target: TopicPartition,
    },
    /// The records belong before those that the target has.
    OlderRecords {
        target: TopicPartition,
    },
    /// An open transaction hides this number of offsets, which include records of other producers.
    OpenTransaction {
        partition: TopicPartition,
        offsets: u64,
    },
    /// The source has records in partitions that the target topic lacks.
    TooFewPartitions {
        topic: String,
        has: i32,
        needs: i32,
    },
    /// The target has values for keys that the source lacks, but is not known to have deleted.
    UnexplainedKeys {
        target: TopicPartition,
        count: usize,
    },
    /// The target has values for deleted keys, and the source has no offset left for their tombstones.
    UndeletedKeys {
        target: TopicPartition,
        count: usize,
    },
    /// Compaction may have removed tombstones from a source topic, and its target cannot be read.
    UncheckedTombstones {
        topic: String,
    },
}

impl Loss {
    /// Returns the entry of the report. A caller that knows the target may have better advice.
    pub fn describe(&self) -> Failure {
        let (name, target) = self.name_and_target();
        let hint = self.hint().map(str::to_owned);
        Failure { kind: Kind::Condition, hint, ..Failure::new(name, target, self.message()) }
    }

    fn name_and_target(&self) -> (&'static str, String) {
        match self {
            Self::Gap(Gap { partition, .. })
            | Self::UnknownGap { partition, .. }
            | Self::MovedStart { partition, .. } => ("RECORDS_DELETED", partition.to_string()),
            Self::SourceTruncated { partition, .. } => ("SOURCE_TRUNCATED", partition.to_string()),
            Self::TargetTruncated { target } => ("TARGET_TRUNCATED", target.to_string()),
            Self::OlderRecords { target } => ("OLDER_RECORDS", target.to_string()),
            Self::OpenTransaction { partition, .. } => ("OPEN_TRANSACTION", partition.to_string()),
            Self::TooFewPartitions { topic, .. } => ("TOO_FEW_PARTITIONS", topic.clone()),
            Self::UnexplainedKeys { target, .. } | Self::UndeletedKeys { target, .. } => {
                ("TOMBSTONES_MISSED", target.to_string())
            }
            Self::UncheckedTombstones { topic } => ("TOMBSTONES_MISSED", topic.clone()),
        }
    }

    fn message(&self) -> String {
        match self {
            Self::Gap(Gap { partition, offsets }) => format!(
                "offsets {} to {} of {partition} were deleted before they were copied",
                offsets.start,
                offsets.end.saturating_sub(1)
            ),
            Self::UnknownGap { partition, start } => format!(
                "records before offset {start} of {partition} may have been deleted before they were copied: the source and \
                 the target have no record in common"
            ),
            Self::MovedStart { partition, start } => format!(
                "{partition} starts at offset {start}, and may have a gap: --offset has moved since an earlier run, whose \
                 progress file is missing"
            ),
            Self::SourceTruncated { partition, offset } => format!(
                "the source has lost records of {partition} after they were copied, starting at offset {offset}"
            ),
            Self::TargetTruncated { target } => format!("{target} has lost records that were copied to it"),
            Self::OlderRecords { target } => format!(
                "did not copy to {target}: it already has later records of the same source, and lacks earlier ones"
            ),
            Self::OpenTransaction { partition, offsets } => format!(
                "{partition} is copied only up to its open transaction, which hides up to {}",
                counted(*offsets, "record")
            ),
            Self::TooFewPartitions { topic, has, needs } => {
                format!("topic \"{topic}\" has {}, and its source {needs}", counted(*has, "partition"))
            }
            Self::UnexplainedKeys { target, count } => format!(
                "{target} keeps {} that the source lacks: the source may have deleted, lost or never had such a key",
                counted(*count, "key")
            ),
            Self::UndeletedKeys { target, count } => format!(
                "{target} keeps {} that the source has deleted: an earlier run has passed the offsets of the tombstones",
                counted(*count, "key")
            ),
            Self::UncheckedTombstones { topic } => format!(
                "the copy of {topic} may keep deleted keys: the last complete run is older than its {TOMBSTONE_RETENTION}"
            ),
        }
    }

    fn hint(&self) -> Option<&'static str> {
        Some(match self {
            Self::Gap(_) => {
                "the later records are copied; raise the retention of the source, or copy more often"
            }
            Self::UnknownGap { .. } => "keep the files of --progress-dir, or copy more often",
            Self::MovedStart { .. } => "keep the files of --progress-dir, or use a fixed --offset",
            Self::SourceTruncated { .. } => "copy the topic to a new target",
            Self::OlderRecords { .. } => "restore the archives into a new topic, the oldest first",
            Self::OpenTransaction { .. } => {
                "copy from the cluster again after the transaction ends, or wait longer with --timeout"
            }
            Self::UnexplainedKeys { .. } | Self::UndeletedKeys { .. } => {
                "to remove such a key from the target, delete it in the source once more, and copy again"
            }
            Self::UncheckedTombstones { .. } => {
                "grant Read on the target, so that kr can add missed tombstones"
            }
            Self::TargetTruncated { .. } | Self::TooFewPartitions { .. } => return None,
        })
    }
}

/// Difference between a source and its target.
#[derive(Debug)]
pub(crate) enum Difference {
    /// The target lacks something, or an application would get wrong records from it. The run fails.
    Loss(Failure),
    /// The loss is only a guess, or the run that has written the archive has reported it. It is a warning without `--verify`.
    LossIfVerifying(Failure),
    /// Nothing is lost. It is a warning, unless the user wants equal sides with `--strict`.
    Harmless(Failure),
}

impl Difference {
    pub fn into_failure(self) -> Failure {
        match self {
            Self::Loss(failure) | Self::LossIfVerifying(failure) | Self::Harmless(failure) => failure,
        }
    }
}

/// Returns a difference that a comparison has found.
pub(crate) fn difference(target: impl Into<String>, message: impl Into<String>) -> Failure {
    Failure { kind: Kind::Condition, ..Failure::new("NOT_VERIFIED", target, message) }
}

/// Returns true for a topic from which Kafka Streams deletes the records that it has processed. They are no loss.
pub(crate) fn is_purged(partition: &TopicPartition) -> bool {
    partition.topic.ends_with("-repartition")
}

/// Returns the warning for copied offsets whose leader epochs the source no longer has.
pub(crate) fn unchecked_truncation(partition: &TopicPartition, end: i64) -> String {
    format!(
        "cannot rule out a truncation of {partition} before offset {end}: it has a new leader epoch, and the broker no longer \
         has the earlier one; after an unclean election, the copy may lack records that reused these offsets"
    )
}

/// Returns the difference for an open transaction that hides no records but its own.
pub(crate) fn uncommitted_records(partition: &TopicPartition) -> Difference {
    let message = format!("{partition} ends with an open transaction, whose records are not copied yet");
    Difference::Harmless(Failure::new("OPEN_TRANSACTION", partition.to_string(), message))
}

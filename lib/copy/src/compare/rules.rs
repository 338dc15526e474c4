//! Facts about a partition that explain why one side lacks records. The topics' configs and the user's options supply them.

use kr_ops::topic::retention::Retention;

use super::digests::{Digest, DigestList};

/// Facts that a comparison cannot learn from the records.
#[derive(Clone, Debug, Default)]
pub(crate) struct Rules {
    /// Source offset at which the copy ends. Later records only show that their keys have changed since.
    pub end: i64,
    /// Source offset at which the compared records would start if none were deleted.
    pub source_origin: i64,
    /// Target offset that corresponds to `source_origin`.
    pub target_origin: i64,
    /// Target offset that corresponds to the current start of the source, if that is known.
    pub source_start_in_target: Option<i64>,
    pub is_source_compacted: bool,
    pub is_target_compacted: bool,
    /// True if keys also leave the selected part of the source without a tombstone, as by retention.
    pub keys_expire: bool,
    /// Retention of the target, and the time of the comparison in milliseconds since 1970.
    pub target_retention: Option<(Retention, i64)>,
    /// True if the user has left records out between those that are copied.
    pub is_filtered: bool,
    /// True if records are selected by position or time, so that later runs may not see the keys of earlier ones.
    pub skips_records_of_keys: bool,
    /// True if the user has chosen the end.
    pub has_stop: bool,
    /// True if the user has allowed records from elsewhere.
    pub appends: bool,
}

impl Rules {
    /// Returns true if compaction may have removed records from either side.
    pub fn is_compacted(&self) -> bool {
        self.is_source_compacted || self.is_target_compacted
    }

    /// Returns true if retention explains why the target lacks one of the first records of the source. Kafka deletes whole
    /// segments, and those of the two sides end at different records, so either side may be first.
    pub(super) fn has_expired_in(&self, target: &DigestList, record: Digest) -> bool {
        let Some((retention, now_ms)) = self.target_retention else { return false };
        let has_deleted_records = target.start > 0;
        let has_timestamp = record.timestamp >= 0;
        if !has_deleted_records || !has_timestamp {
            return false;
        }

        let is_target_full = retention.is_filled_by(target.bytes);
        let was_copied = Some(record.timestamp) <= target.newest_own;
        retention.is_overdue(record.timestamp, now_ms) || (is_target_full && was_copied)
    }
}

//! Facts that the caller of a reader should tell its user, because records are skipped, repeated or not visible.

use std::ops::Range;

use kr_wire::ids::Offset;

/// Reason why the records of a partition are not the ones that were requested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadNotice {
    /// These offsets were deleted before they were read. Reading continues after them.
    Deleted(Range<Offset>),
    /// These offsets are hidden from `read_committed`, because the transaction at the first one is open.
    BehindTransaction(Range<Offset>),
    /// The log has lost these offsets after they were read. Reading continues at the first one.
    Truncated(Range<Offset>),
    /// The requested start is after the end of the partition, so nothing is read.
    StartPastEnd {
        /// Requested offset.
        start: Offset,
        /// High watermark.
        end: Offset,
    },
    /// The committed offset is after the end of the partition, so it is ignored.
    CommitPastEnd {
        /// Committed offset.
        committed: Offset,
        /// High watermark.
        end: Offset,
        /// Offset at which reading starts instead.
        from: Offset,
    },
}

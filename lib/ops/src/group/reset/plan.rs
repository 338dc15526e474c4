//! Calculates the new offset of a partition from the requested position, like Apache's tool. Pure.
//!
//! An offset outside the log is replaced by the nearest valid one (`checkOffsetRange` in `ConsumerGroupCommand`), which
//! is reported. Only `current` is used unchanged. A time after the last record selects the end of the log.

/// Requested position of one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestedPosition {
    /// First record.
    Earliest,
    /// End of the log.
    Latest,
    /// Committed offset, or the end of the log if there is none.
    Current,
    /// Committed offset plus this number, which may be negative.
    Shift(i64),
    /// Offset of the next record plus this positive number. Unlike a shift, it always passes a record.
    Skip(i64),
    /// This offset.
    Exactly(i64),
    /// Result of a lookup by time; `None` means the end of the log.
    ByTime(Option<i64>),
}

/// Committed offset and log bounds of a partition.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PartitionOffsets {
    /// Committed offset.
    pub committed: Option<i64>,
    /// Offset of the first record from the committed offset on, or the log end. It is only known if it was looked up.
    pub next_record: Option<i64>,
    /// Log start offset.
    pub start: i64,
    /// High watermark.
    pub end: i64,
}

/// Change of one partition.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PlannedCommit {
    /// Offset to commit.
    pub to: i64,
    /// Requested offset, if it was outside the log.
    pub wanted: Option<i64>,
    /// Maximum number of records that are read again; unknown without a committed offset.
    pub read_again: Option<i64>,
    /// Maximum number of skipped records; unknown without a committed offset.
    pub skipped: Option<i64>,
}

/// Reason why no offset can be calculated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ShiftError {
    /// There is no committed offset to shift.
    #[error("there is no committed offset to shift")]
    NothingCommitted,
}

/// Calculates the new offset of a partition.
pub fn new_offset(
    position: RequestedPosition,
    standing: PartitionOffsets,
) -> Result<PlannedCommit, ShiftError> {
    let PartitionOffsets { committed, next_record, start, end } = standing;
    let wanted = match position {
        RequestedPosition::Earliest => start,
        RequestedPosition::Latest | RequestedPosition::ByTime(None) => end,
        RequestedPosition::Current => committed.unwrap_or(end),
        RequestedPosition::Shift(by) => committed.ok_or(ShiftError::NothingCommitted)?.saturating_add(by),
        RequestedPosition::Skip(count) => {
            next_record.or(committed).ok_or(ShiftError::NothingCommitted)?.saturating_add(count)
        }
        RequestedPosition::Exactly(offset) | RequestedPosition::ByTime(Some(offset)) => offset,
    };
    let to = match position {
        RequestedPosition::Current => wanted,
        _ => nearest_valid(wanted, start, end),
    };
    // Offsets outside the log contain no records to read again or skip.
    let inside = |offset: i64| nearest_valid(offset, start, end);
    let distance = committed.map(|committed| inside(to).saturating_sub(inside(committed)));
    Ok(PlannedCommit {
        to,
        wanted: (to != wanted).then_some(wanted),
        read_again: distance.map(|distance| distance.saturating_neg().max(0)),
        skipped: distance.map(|distance| distance.max(0)),
    })
}

/// Returns the offset in a log that is nearest to this one.
pub fn nearest_valid(offset: i64, start: i64, end: i64) -> i64 {
    // The log bounds come from two requests, so the start may exceed the end.
    offset.max(start).min(end)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Log with the offsets 10 to 99 and committed offset 50.
    const OFFSETS: PartitionOffsets =
        PartitionOffsets { committed: Some(50), next_record: None, start: 10, end: 100 };

    fn to(position: RequestedPosition) -> (i64, Option<i64>, Option<i64>, Option<i64>) {
        let PlannedCommit { to, wanted, read_again, skipped } = new_offset(position, OFFSETS).unwrap();
        (to, wanted, read_again, skipped)
    }

    #[test]
    fn earliest_and_latest_become_offsets() {
        assert_eq!(to(RequestedPosition::Earliest), (10, None, Some(40), Some(0)));
        assert_eq!(to(RequestedPosition::Latest), (100, None, Some(0), Some(50)));
    }

    #[test]
    fn offset_outside_the_log_is_replaced_by_the_nearest() {
        assert_eq!(to(RequestedPosition::Exactly(5)), (10, Some(5), Some(40), Some(0)));
        assert_eq!(to(RequestedPosition::Exactly(101)), (100, Some(101), Some(0), Some(50)));
        assert_eq!(to(RequestedPosition::Shift(-1000)), (10, Some(-950), Some(40), Some(0)));
        assert_eq!(to(RequestedPosition::Shift(i64::MAX)), (100, Some(i64::MAX), Some(0), Some(50)));
        assert_eq!(to(RequestedPosition::Exactly(100)), (100, None, Some(0), Some(50)));
    }

    #[test]
    fn shift_starts_at_the_committed_offset() {
        assert_eq!(to(RequestedPosition::Shift(-5)), (45, None, Some(5), Some(0)));
        assert_eq!(to(RequestedPosition::Shift(5)), (55, None, Some(0), Some(5)));
        let nothing = PartitionOffsets { committed: None, ..OFFSETS };
        assert_eq!(new_offset(RequestedPosition::Shift(5), nothing), Err(ShiftError::NothingCommitted));
    }

    #[test]
    fn skip_starts_at_the_next_record() {
        let after_gap = PartitionOffsets { next_record: Some(53), ..OFFSETS };
        assert_eq!(new_offset(RequestedPosition::Skip(1), after_gap).unwrap().to, 54);
        assert_eq!(new_offset(RequestedPosition::Shift(1), after_gap).unwrap().to, 51);
        assert_eq!(new_offset(RequestedPosition::Skip(1), OFFSETS).unwrap().to, 51);
    }

    #[test]
    fn time_after_the_last_record_is_the_end_of_the_log() {
        assert_eq!(to(RequestedPosition::ByTime(None)), (100, None, Some(0), Some(50)));
        assert_eq!(to(RequestedPosition::ByTime(Some(20))), (20, None, Some(30), Some(0)));
    }

    #[test]
    fn current_offset_is_used_unchanged() {
        assert_eq!(to(RequestedPosition::Current), (50, None, Some(0), Some(0)));
        let expired = PartitionOffsets { committed: Some(3), ..OFFSETS };
        assert_eq!(new_offset(RequestedPosition::Current, expired).unwrap().to, 3);
        let nothing = PartitionOffsets { committed: None, ..OFFSETS };
        let step = new_offset(RequestedPosition::Current, nothing).unwrap();
        assert_eq!((step.to, step.read_again, step.skipped), (100, None, None));
    }

    #[test]
    fn deleted_records_are_neither_read_again_nor_skipped() {
        let expired = PartitionOffsets { committed: Some(3), ..OFFSETS };
        let step = new_offset(RequestedPosition::Earliest, expired).unwrap();
        assert_eq!((step.to, step.read_again, step.skipped), (10, Some(0), Some(0)));
    }

    #[test]
    fn inverted_log_bounds_cause_no_panic() {
        let odd = PartitionOffsets { committed: Some(1), next_record: None, start: 10, end: 5 };
        assert_eq!(new_offset(RequestedPosition::Exactly(7), odd).unwrap().to, 5);
    }
}

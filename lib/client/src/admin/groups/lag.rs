//! Lag of consumer groups: how many records a group has not read. Every command and the screen use this definition.
//!
//! | partition | unread records |
//! |---|---|
//! | committed offset inside the log | from the committed offset to the high watermark |
//! | committed offset before the log start | from the log start: deleted records cannot be read any more |
//! | committed offset after the high watermark | unknown: the log was truncated, and `auto.offset.reset` decides |
//! | no committed offset | unknown, because `auto.offset.reset` decides; none if the log is empty |
//! | no leader | unknown |
//! | share group on Kafka 4.2 or newer | as counted by the broker |
//!
//! The end is the high watermark, as in `kafka-consumer-groups`. Records after the last stable offset, which belong to
//! open transactions, therefore count as unread. Offsets have gaps, so a lag is an upper bound.

use std::collections::BTreeMap;
use std::fmt;

use kr_wire::ids::Offset;
use serde::{Deserialize, Serialize};

use super::CommittedOffset;
use crate::topic_partition::TopicPartition;

/// Bounds of a partition's log; `None` where unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LogRange {
    /// Log start offset.
    pub start: Option<Offset>,
    /// High watermark.
    pub end: Option<Offset>,
    /// Last stable offset. Consumers with `read_committed` cannot read past it.
    pub stable_end: Option<Offset>,
}

impl LogRange {
    /// Returns the number of records that a group with this committed offset has not read, or `None` if it is unknown.
    pub fn unread(&self, committed: Option<Offset>) -> Option<i64> {
        let end = self.end?;
        if end == Offset(0) || self.start == Some(end) {
            return Some(0);
        }
        let committed = committed.filter(|committed| *committed <= end)?;
        Some(end - self.start.map_or(committed, |start| committed.max(start)))
    }

    /// Returns true if [`Self::unread`] depends on the log start offset.
    pub(super) fn needs_start(&self, committed: Option<Offset>) -> bool {
        self.end.is_some_and(|end| end > Offset(0) && committed != Some(end))
    }
}

/// Position of a group in a partition that it consumes.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Position {
    /// Committed offset; `None` if there is none.
    pub committed: Option<CommittedOffset>,
    /// Bounds of the partition's log.
    pub log: LogRange,
}

/// Positions of a group in all partitions that it consumes.
pub type Positions = BTreeMap<TopicPartition, Position>;

impl Position {
    /// Returns the committed offset without its metadata.
    pub fn offset(&self) -> Option<Offset> {
        self.committed.as_ref().map(|committed| committed.offset)
    }

    /// Returns the offset of the next record to read: the committed one, or the log start if records were deleted.
    pub fn next_offset(&self) -> Option<Offset> {
        let committed = self.offset()?;
        Some(self.log.start.map_or(committed, |start| committed.max(start)))
    }

    /// Returns the number of records after the committed offset. Like `kafka-consumer-groups`, returns `None` without a
    /// committed offset.
    pub fn lag(&self) -> Option<i64> {
        self.committed.as_ref().and_then(|_| self.unread())
    }

    /// Returns the number of unread records, or `None` if it is unknown.
    pub fn unread(&self) -> Option<i64> {
        let counted = self.committed.as_ref().and_then(|committed| committed.lag);
        counted.or_else(|| self.log.unread(self.offset()))
    }
}

/// Sum of the lag of several partitions.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TotalLag {
    known: i64,
    partitions: usize,
    unknown: usize,
}

impl TotalLag {
    /// Returns the number of partitions whose lag is unknown.
    pub fn unknown(self) -> usize {
        self.unknown
    }

    /// Returns the number of unread records, or `None` if there are no partitions or the lag of one is unknown.
    pub fn exact(self) -> Option<i64> {
        if self.unknown == 0 { self.at_least() } else { None }
    }

    /// Returns the number of partitions.
    pub fn partitions(self) -> usize {
        self.partitions
    }

    /// Returns the number of unread records in the partitions with known lag, or `None` if there are no partitions.
    pub fn at_least(self) -> Option<i64> {
        (self.partitions > 0).then_some(self.known)
    }
}

impl FromIterator<Option<i64>> for TotalLag {
    fn from_iter<I: IntoIterator<Item = Option<i64>>>(lags: I) -> Self {
        lags.into_iter().fold(Self::default(), |total, lag| Self {
            known: total.known.saturating_add(lag.unwrap_or(0)),
            partitions: total.partitions + 1,
            unknown: total.unknown + usize::from(lag.is_none()),
        })
    }
}

impl FromIterator<Self> for TotalLag {
    fn from_iter<I: IntoIterator<Item = Self>>(parts: I) -> Self {
        parts.into_iter().fold(Self::default(), |total, part| Self {
            known: total.known.saturating_add(part.known),
            partitions: total.partitions + part.partitions,
            unknown: total.unknown + part.unknown,
        })
    }
}

impl<'a> FromIterator<&'a Position> for TotalLag {
    fn from_iter<I: IntoIterator<Item = &'a Position>>(positions: I) -> Self {
        positions.into_iter().map(Position::unread).collect()
    }
}

/// Formats the lag as `12`, `at least 12` or `unknown`, or as `-` without partitions.
impl fmt::Display for TotalLag {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.exact(), self.at_least()) {
            (Some(lag), _) => write!(f, "{lag}"),
            (None, Some(0)) => f.write_str("unknown"),
            (None, Some(lag)) => write!(f, "at least {lag}"),
            (None, None) => f.write_str("-"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn unread(committed: Option<i64>, start: i64, end: i64) -> Option<i64> {
        let log = LogRange { start: Some(Offset(start)), end: Some(Offset(end)), stable_end: None };
        log.unread(committed.map(Offset))
    }

    #[test]
    fn lag_counts_from_the_committed_offset_to_the_high_watermark() {
        assert_eq!(unread(Some(3), 0, 10), Some(7));
        assert_eq!(unread(Some(10), 0, 10), Some(0));
    }

    #[test]
    fn records_deleted_by_retention_are_not_lag() {
        assert_eq!(unread(Some(3), 8, 10), Some(2));
        assert_eq!(unread(Some(3), 10, 10), Some(0));
    }

    #[test]
    fn lag_without_a_committed_offset_is_unknown_unless_the_log_is_empty() {
        assert_eq!(unread(None, 0, 1000), None);
        assert_eq!(unread(None, 1000, 1000), Some(0));
        assert_eq!(unread(None, 0, 0), Some(0));
    }

    #[test]
    fn lag_is_unknown_after_truncation_and_without_a_leader() {
        assert_eq!(unread(Some(30), 5, 10), None);
        assert_eq!(LogRange::default().unread(Some(Offset(3))), None);
    }

    #[test]
    fn total_with_unknown_lag_is_a_lower_bound() {
        let total = |lags: &[Option<i64>]| lags.iter().copied().collect::<TotalLag>();
        assert_eq!(total(&[Some(1), Some(2)]).exact(), Some(3));
        let partial = total(&[Some(1), None, Some(2)]);
        assert_eq!((partial.exact(), partial.at_least()), (None, Some(3)));
        assert_eq!(total(&[]).exact(), None);
        assert_eq!(total(&[Some(i64::MAX), Some(1)]).exact(), Some(i64::MAX));
        let shown = [total(&[Some(3)]), partial, total(&[None, Some(0)]), total(&[])].map(|t| t.to_string());
        assert_eq!(shown, ["3", "at least 3", "unknown", "-"]);
    }

    #[test]
    fn lag_of_a_share_group_is_that_of_the_broker() {
        let log = LogRange { start: Some(Offset(0)), end: Some(Offset(7)), stable_end: None };
        let position = |lag| {
            let committed =
                CommittedOffset { offset: Offset(0), leader_epoch: None, metadata: String::new(), lag };
            Position { committed: Some(committed), log }
        };
        assert_eq!([position(Some(2)).unread(), position(None).unread()], [Some(2), Some(7)]);
    }
}

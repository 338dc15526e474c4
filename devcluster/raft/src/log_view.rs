//! Metadata of the log that the state machine needs: offsets, epochs and snapshots. The driver has the records.
//!
//! It changes when the state machine emits the output that changes the log. Both are therefore in sync whenever the
//! driver has performed all outputs.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;

use kr_maps::CollectMap;
use kr_wire::ids::{LeaderEpoch, Offset};

use crate::config::Stored;
use crate::epochs::Epochs;

/// Id of a snapshot (KIP-630). The snapshot contains the effect of all records below `end`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SnapshotId {
    /// First offset that the snapshot does not contain.
    pub end: Offset,
    /// Epoch of the last record in the snapshot.
    pub epoch: LeaderEpoch,
}

impl fmt::Display for SnapshotId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.end, self.epoch)
    }
}

/// A snapshot on disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Snapshot {
    /// Id of the snapshot.
    pub id: SnapshotId,
    /// Size in bytes.
    pub size: i64,
}

/// End of an epoch: the first offset after its last record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EpochEnd {
    /// Leader epoch.
    pub epoch: LeaderEpoch,
    /// First offset after the last record of the epoch.
    pub end: Offset,
}

/// Position of a fetching replica relative to this log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FetchPosition {
    /// The fetcher's log is a prefix of this log. It can continue with records.
    Prefix,
    /// The fetcher's log differs from this log, at the latest after this point.
    Diverged(EpochEnd),
    /// This log no longer has the records that the fetcher needs. It must first load this snapshot.
    NeedsSnapshot(SnapshotId),
}

/// Offsets, epochs and snapshots of the log.
#[derive(Clone, Debug)]
pub(crate) struct LogView {
    /// Log start offset.
    pub(crate) start: Offset,
    /// Log end offset.
    pub(crate) end: Offset,
    /// All records below this offset are on disk.
    pub(crate) flushed: Offset,
    epochs: Epochs,
    snapshots: BTreeMap<SnapshotId, i64>,
}

impl LogView {
    /// Creates the view from the state on disk.
    pub(crate) fn new(stored: &Stored) -> Self {
        Self {
            start: stored.log_start,
            end: stored.log_end.max(stored.log_start),
            flushed: stored.flushed.clamp(stored.log_start, stored.log_end.max(stored.log_start)),
            epochs: Epochs::new(&stored.epochs),
            snapshots: stored
                .snapshots
                .iter()
                .filter(|snapshot| snapshot.id.end >= stored.log_start && snapshot.id.end > Offset::ZERO)
                .map(|snapshot| (snapshot.id, snapshot.size))
                .collect_map(),
        }
    }

    /// Returns the epoch of the last record. For an empty log, this is the epoch of the snapshot before it, or 0.
    pub(crate) fn last_epoch(&self) -> LeaderEpoch {
        self.epochs.latest().or_else(|| self.snapshot_at_start().map(|id| id.epoch)).unwrap_or_default()
    }

    /// Returns true if a log with this last epoch and log end offset is at least as up to date as this one.
    pub(crate) fn is_covered_by(&self, last_epoch: LeaderEpoch, end: Offset) -> bool {
        (last_epoch, end) >= (self.last_epoch(), self.end)
    }

    /// Returns the end of an epoch in this log (Kafka: `KafkaMetadataLog.endOffsetForEpoch`).
    pub(crate) fn end_of_epoch(&self, epoch: LeaderEpoch) -> EpochEnd {
        match self.epochs.end_of(epoch, self.end) {
            None => EpochEnd { epoch: self.last_epoch(), end: self.end },
            Some(found) => match self.snapshot_at_start() {
                Some(id) if found.end == self.start => EpochEnd { epoch: id.epoch, end: found.end },
                _ => found,
            },
        }
    }

    /// Compares the position of a fetcher with this log (KIP-595: log reconciliation; KIP-630: when to load a
    /// snapshot).
    pub(crate) fn fetch_position(&self, offset: Offset, last_epoch: LeaderEpoch) -> FetchPosition {
        let latest = self.latest_snapshot();
        if let Some(latest) = latest
            && offset == Offset::ZERO
        {
            return FetchPosition::NeedsSnapshot(latest);
        }
        if self.start == Offset::ZERO && offset == Offset::ZERO {
            return FetchPosition::Prefix;
        }

        if let Some(earliest) = self.snapshots.keys().next()
            && let Some(latest) = latest
            && (offset < self.start
                || (offset == self.start && last_epoch != earliest.epoch)
                || last_epoch < earliest.epoch)
        {
            return FetchPosition::NeedsSnapshot(latest);
        }

        let ours = self.end_of_epoch(last_epoch);
        if ours.epoch != last_epoch || ours.end < offset {
            FetchPosition::Diverged(ours)
        } else {
            FetchPosition::Prefix
        }
    }

    /// Returns the offset to truncate this log to, given the point after which the leader's log differs (Kafka:
    /// `ReplicatedLog.truncateToEndOffset`).
    pub(crate) fn truncation_point(&self, leader: EpochEnd) -> Offset {
        if leader.epoch == LeaderEpoch(0) {
            return leader.end.min(self.end);
        }
        let ours = self.end_of_epoch(leader.epoch);
        if ours.epoch == leader.epoch { ours.end.min(leader.end) } else { ours.end }
    }

    /// Records that batches of one epoch were appended up to `end`.
    pub(crate) fn append(&mut self, epoch: LeaderEpoch, end: Offset) {
        self.epochs.assign(epoch, self.end);
        self.end = end;
    }

    /// Records that the log was truncated to `to`.
    pub(crate) fn truncate(&mut self, to: Offset) {
        self.end = to;
        self.flushed = self.flushed.min(to);
        self.epochs.truncate_end(to);
    }

    /// Returns true if the last record covered by the snapshot has the snapshot's epoch. All records before it are then
    /// the same as in the snapshot.
    pub(crate) fn agrees_with(&self, snapshot: SnapshotId) -> bool {
        match snapshot.end.cmp(&self.start) {
            Ordering::Less => true,
            Ordering::Equal => self.end == self.start || self.epochs.latest() >= Some(snapshot.epoch),
            Ordering::Greater => {
                snapshot.end <= self.end && self.epochs.at(snapshot.end - 1) == Some(snapshot.epoch)
            }
        }
    }

    /// Records that the log was replaced by a snapshot that is already in the list.
    pub(crate) fn restart(&mut self, snapshot: SnapshotId) {
        self.start = snapshot.end;
        self.end = snapshot.end;
        self.flushed = snapshot.end;
        self.epochs.clear();
        self.snapshots.retain(|id, _| id.end >= snapshot.end);
    }

    /// Records that the log was replaced by a new snapshot.
    pub(crate) fn install(&mut self, snapshot: Snapshot) {
        self.restart(snapshot.id);
        self.snapshots.retain(|id, _| *id > snapshot.id);
        self.snapshots.insert(snapshot.id, snapshot.size);
    }

    /// Adds a snapshot that this node created.
    pub(crate) fn add_snapshot(&mut self, snapshot: Snapshot) {
        self.snapshots.insert(snapshot.id, snapshot.size);
    }

    /// Records that log segments and snapshots below `start` were deleted.
    pub(crate) fn move_start(&mut self, start: Offset) {
        self.start = start.max(self.start).min(self.end);
        self.epochs.truncate_start(self.start);
        let start = self.start;
        self.snapshots.retain(|id, _| id.end >= start);
    }

    /// Returns the newest snapshot.
    pub(crate) fn latest_snapshot(&self) -> Option<SnapshotId> {
        self.snapshots.keys().next_back().copied()
    }

    /// Returns a snapshot's size in bytes.
    pub(crate) fn snapshot_size(&self, id: SnapshotId) -> Option<i64> {
        self.snapshots.get(&id).copied()
    }

    fn snapshot_at_start(&self) -> Option<SnapshotId> {
        self.snapshots.keys().find(|id| id.end == self.start).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(end: i64, epoch: i32) -> SnapshotId {
        SnapshotId { end: Offset(end), epoch: LeaderEpoch(epoch) }
    }

    fn log(start: i64, end: i64, epochs: &[(i32, i64)], snapshots: &[SnapshotId]) -> LogView {
        LogView::new(&Stored {
            log_start: Offset(start),
            log_end: Offset(end),
            flushed: Offset(end),
            epochs: epochs.iter().map(|(e, o)| (LeaderEpoch(*e), Offset(*o))).collect(),
            snapshots: snapshots.iter().map(|id| Snapshot { id: *id, size: 10 }).collect(),
            ..Stored::default()
        })
    }

    fn fetch_position(log: &LogView, offset: i64, epoch: i32) -> FetchPosition {
        log.fetch_position(Offset(offset), LeaderEpoch(epoch))
    }

    fn diverged(epoch: i32, end: i64) -> FetchPosition {
        FetchPosition::Diverged(EpochEnd { epoch: LeaderEpoch(epoch), end: Offset(end) })
    }

    #[test]
    fn position_in_the_same_epoch_is_a_prefix() {
        let log = log(0, 20, &[(1, 0), (3, 10)], &[]);
        assert_eq!(fetch_position(&log, 0, 0), FetchPosition::Prefix);
        assert_eq!(fetch_position(&log, 10, 1), FetchPosition::Prefix);
        assert_eq!(fetch_position(&log, 20, 3), FetchPosition::Prefix);
    }

    #[test]
    fn position_beyond_its_epoch_diverges_at_the_epochs_end() {
        let log = log(0, 20, &[(1, 0), (3, 10)], &[]);
        assert_eq!(fetch_position(&log, 12, 1), diverged(1, 10));
        assert_eq!(fetch_position(&log, 21, 3), diverged(3, 20));
    }

    #[test]
    fn position_in_an_unknown_epoch_diverges_at_the_epoch_below() {
        assert_eq!(fetch_position(&log(0, 20, &[(1, 0), (3, 10)], &[]), 12, 2), diverged(1, 10));
    }

    #[test]
    fn position_before_the_log_start_needs_the_latest_snapshot() {
        let log = log(10, 20, &[(1, 10), (3, 15)], &[id(10, 1), id(16, 3)]);
        assert_eq!(fetch_position(&log, 9, 1), FetchPosition::NeedsSnapshot(id(16, 3)));
        assert_eq!(fetch_position(&log, 10, 0), FetchPosition::NeedsSnapshot(id(16, 3)));
        assert_eq!(fetch_position(&log, 0, 0), FetchPosition::NeedsSnapshot(id(16, 3)));
        assert_eq!(fetch_position(&log, 10, 1), FetchPosition::Prefix);
        assert_eq!(fetch_position(&log, 12, 1), FetchPosition::Prefix);
    }

    #[test]
    fn epoch_older_than_all_snapshots_needs_a_snapshot() {
        let log = log(10, 20, &[(3, 10)], &[id(10, 2)]);
        assert_eq!(fetch_position(&log, 14, 1), FetchPosition::NeedsSnapshot(id(10, 2)));
    }

    #[test]
    fn empty_log_after_a_snapshot_ends_with_the_snapshots_epoch() {
        let mut log = log(0, 20, &[(1, 0)], &[]);
        log.install(Snapshot { id: id(50, 4), size: 10 });
        assert_eq!((log.last_epoch(), log.end), (LeaderEpoch(4), Offset(50)));
        assert_eq!(fetch_position(&log, 50, 4), FetchPosition::Prefix);
    }

    #[test]
    fn log_disagrees_with_a_snapshot_beyond_its_end_or_of_another_epoch() {
        let log = log(0, 20, &[(1, 0), (3, 10)], &[]);
        assert!(log.agrees_with(id(20, 3)) && log.agrees_with(id(10, 1)));
        assert!(!log.agrees_with(id(21, 3)));
        assert!(!log.agrees_with(id(15, 4)) && !log.agrees_with(id(10, 3)));
    }

    #[test]
    fn truncation_point_is_the_earlier_end_of_a_shared_epoch() {
        let log = log(0, 20, &[(1, 0), (2, 10)], &[]);
        let point =
            |epoch, end| log.truncation_point(EpochEnd { epoch: LeaderEpoch(epoch), end: Offset(end) });
        assert_eq!(point(2, 15), Offset(15));
        assert_eq!(point(2, 25), Offset(20));
        assert_eq!(point(1, 7), Offset(7));
        assert_eq!(point(0, 5), Offset(5));
    }

    #[test]
    fn truncation_point_without_the_leaders_epoch_is_the_end_of_the_epoch_below() {
        let log = log(0, 20, &[(1, 0), (4, 10)], &[]);
        assert_eq!(log.truncation_point(EpochEnd { epoch: LeaderEpoch(3), end: Offset(18) }), Offset(10));
    }
}

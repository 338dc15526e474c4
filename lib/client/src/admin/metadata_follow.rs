//! Follows the metadata log: selects the next range to fetch, and returns only committed batches. Does no I/O.
//!
//! The controller also returns uncommitted records. Batches above the high watermark are kept until it has passed them,
//! and dropped if the log of a new leader differs, as a follower does.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;
use kr_wire::batch::{BatchHeader, Batches};
use kr_wire::fetch::{EpochEndOffset, SnapshotId};
use kr_wire::ids::{LeaderEpoch, Offset};

use super::metadata_log::{MetadataLogRequest, MetadataLogResponse};

/// Maximum time that a controller may wait for new records. It writes a NoOp record every 500 ms.
const WAIT: Duration = Duration::from_secs(2);

/// Shorter time while some batches are not committed, for controllers that do not report a new high watermark at once.
const SHORT_WAIT: Duration = Duration::from_millis(50);

/// Maximum number of bytes per fetch.
const FETCH_BYTES: i32 = 1024 * 1024;

/// Maximum size of the batches that wait for the high watermark. A healthy quorum has very few.
const PENDING_BYTES: usize = 16 * 1024 * 1024;

/// Batch of the metadata log.
#[derive(Clone, Debug)]
pub struct LogBatch {
    /// Encoded batch.
    pub bytes: Bytes,
    /// Offset after the last record.
    pub end: Offset,
    /// Epoch of the leader that wrote the batch.
    pub epoch: LeaderEpoch,
}

/// Result of a fetch.
#[derive(Clone, Debug)]
pub enum FollowResult {
    /// These batches are committed, in order. Often empty.
    Committed(Vec<LogBatch>),
    /// The log starts later. Continue with a snapshot.
    Snapshot {
        /// Id of the latest snapshot.
        id: SnapshotId,
        /// Log start offset.
        log_start: Offset,
    },
    /// Another controller is the leader. The response may contain its address.
    Moved(MetadataLogResponse),
    /// The log does not contain records that were committed before: it belongs to another cluster, or lost data. Start
    /// again.
    Contradiction(EpochEndOffset),
}

/// Position in the metadata log.
#[derive(Clone, Debug)]
pub struct MetadataFollower {
    epoch: LeaderEpoch,
    /// End of the returned batches, and the epoch of the record before it.
    given: Offset,
    given_epoch: LeaderEpoch,
    pending: VecDeque<LogBatch>,
    high_watermark: Option<Offset>,
    tells_high_watermark: bool,
}

impl MetadataFollower {
    /// Starts at offset `from`. `last_epoch` is the epoch of the record before it, and `leader_epoch` that of the
    /// current leader.
    pub fn new(leader_epoch: LeaderEpoch, from: Offset, last_epoch: LeaderEpoch) -> Self {
        Self {
            epoch: leader_epoch,
            given: from,
            given_epoch: last_epoch,
            pending: VecDeque::new(),
            high_watermark: None,
            tells_high_watermark: true,
        }
    }

    /// Returns the epoch of the current leader.
    pub fn epoch(&self) -> LeaderEpoch {
        self.epoch
    }

    /// Handles a new leader, or a new epoch of the same one. The position stays unchanged.
    pub fn led_in(&mut self, epoch: LeaderEpoch) {
        self.epoch = self.epoch.max(epoch);
    }

    /// Returns the end of the returned batches.
    pub fn position(&self) -> Offset {
        self.given
    }

    /// Returns the latest known high watermark.
    pub fn high_watermark(&self) -> Option<Offset> {
        self.high_watermark
    }

    /// Returns true if all committed batches have been returned.
    pub fn is_at_head(&self) -> bool {
        self.high_watermark.is_some_and(|end| self.given >= end)
    }

    /// Returns the next range to fetch.
    pub fn wanted(&self) -> MetadataLogRequest {
        let (from, last_epoch) = match self.pending.back() {
            Some(batch) => (batch.end, batch.epoch),
            None => (self.given, self.given_epoch),
        };
        let is_short = !self.pending.is_empty() && !self.tells_high_watermark;
        MetadataLogRequest {
            epoch: self.epoch,
            from,
            last_epoch,
            high_watermark: self.high_watermark,
            max_wait: if is_short { SHORT_WAIT } else { WAIT },
            max_bytes: FETCH_BYTES,
        }
    }

    /// Processes a response.
    pub fn take(&mut self, answer: MetadataLogResponse) -> FollowResult {
        match answer {
            MetadataLogResponse::Part { batches, high_watermark, tells_high_watermark, .. } => {
                self.tells_high_watermark = tells_high_watermark;
                self.high_watermark = self.high_watermark.max(high_watermark);
                self.keep(&batches);
                FollowResult::Committed(self.committed())
            }
            MetadataLogResponse::Snapshot { id, log_start } => FollowResult::Snapshot { id, log_start },
            MetadataLogResponse::Diverged(end) => self.diverged(end),
            moved @ MetadataLogResponse::Moved { .. } => {
                // Batches that the previous leader had not committed may never be committed.
                self.pending.clear();
                FollowResult::Moved(moved)
            }
        }
    }

    fn diverged(&mut self, end: EpochEndOffset) -> FollowResult {
        if self.pending.is_empty() {
            return FollowResult::Contradiction(end);
        }
        // In the log of the new leader, this epoch ends earlier or does not exist.
        self.pending.retain(|batch| batch.end <= end.end_offset && batch.epoch <= end.epoch);
        FollowResult::Committed(Vec::new())
    }

    fn keep(&mut self, bytes: &Bytes) {
        let mut next = self.wanted().from;
        let held: usize = self.pending.iter().map(|batch| batch.bytes.len()).sum();
        for batch in Batches::new(bytes) {
            // An incomplete or invalid batch is fetched again.
            let Ok(batch) = batch else { break };
            let header: &BatchHeader = &batch.header;
            let end = header.next_offset();
            if end <= next {
                continue;
            }
            if batch.verify_crc().is_err() || held > PENDING_BYTES {
                break;
            }
            let epoch = header.partition_leader_epoch.unwrap_or(self.epoch);
            self.pending.push_back(LogBatch { bytes: bytes.slice(batch.range()), end, epoch });
            next = end;
        }
    }

    fn committed(&mut self) -> Vec<LogBatch> {
        let Some(high_watermark) = self.high_watermark else { return Vec::new() };
        let mut given: Vec<LogBatch> = Vec::new();
        while self.pending.front().is_some_and(|batch| batch.end <= high_watermark) {
            given.extend(self.pending.pop_front());
        }
        if let Some(last) = given.last() {
            (self.given, self.given_epoch) = (last.end, last.epoch);
        }
        given
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::batch::BatchBuilder;

    use super::*;

    fn batch(base: i64, count: i64, epoch: i32) -> Bytes {
        let mut builder = BatchBuilder::new(Offset(base)).leader_epoch(LeaderEpoch(epoch));
        for _ in 0..count {
            builder.push(1, None, Some(b"x"), &[]);
        }
        builder.build()
    }

    fn part(batches: &[Bytes], high_watermark: Option<i64>) -> MetadataLogResponse {
        MetadataLogResponse::Part {
            batches: batches.concat().into(),
            high_watermark: high_watermark.map(Offset),
            log_start: Offset(0),
            tells_high_watermark: false,
        }
    }

    fn ends(followed: FollowResult) -> Vec<i64> {
        let FollowResult::Committed(batches) = followed else { panic!("{followed:?}") };
        batches.iter().map(|batch| batch.end.0).collect()
    }

    #[test]
    fn batches_above_the_high_watermark_are_not_returned() {
        let mut follow = MetadataFollower::new(LeaderEpoch(4), Offset(0), LeaderEpoch(0));
        assert_eq!(ends(follow.take(part(&[batch(0, 2, 4), batch(2, 3, 4)], Some(2)))), [2]);
        let wanted = follow.wanted();
        assert_eq!(
            (wanted.from, wanted.last_epoch, wanted.max_wait),
            (Offset(5), LeaderEpoch(4), SHORT_WAIT)
        );
        assert!(ends(follow.take(part(&[], Some(4)))).is_empty());
        assert_eq!(ends(follow.take(part(&[], Some(5)))), [5]);
        assert!(follow.is_at_head());
    }

    #[test]
    fn nothing_is_committed_without_a_high_watermark() {
        let mut follow = MetadataFollower::new(LeaderEpoch(4), Offset(0), LeaderEpoch(0));
        assert!(ends(follow.take(part(&[batch(0, 1, 4)], None))).is_empty());
        assert!(!follow.is_at_head());
        assert_eq!(ends(follow.take(part(&[], Some(1)))), [1]);
    }

    #[test]
    fn batches_missing_on_a_new_leader_are_dropped() {
        let mut follow = MetadataFollower::new(LeaderEpoch(4), Offset(0), LeaderEpoch(0));
        follow.take(part(&[batch(0, 1, 4), batch(1, 1, 4), batch(2, 1, 4)], Some(1)));
        follow.led_in(LeaderEpoch(5));
        let end = EpochEndOffset { epoch: LeaderEpoch(4), end_offset: Offset(2) };
        assert!(ends(follow.take(MetadataLogResponse::Diverged(end))).is_empty());
        assert_eq!(follow.wanted().from, Offset(2));
        assert_eq!(ends(follow.take(part(&[batch(2, 1, 5)], Some(3)))), [2, 3]);
    }

    #[test]
    fn a_log_without_committed_records_is_a_contradiction() {
        let mut follow = MetadataFollower::new(LeaderEpoch(4), Offset(0), LeaderEpoch(0));
        follow.take(part(&[batch(0, 5, 4)], Some(5)));
        let end = EpochEndOffset { epoch: LeaderEpoch(3), end_offset: Offset(2) };
        assert!(matches!(follow.take(MetadataLogResponse::Diverged(end)), FollowResult::Contradiction(_)));
    }

    #[test]
    fn repeated_and_incomplete_batches_are_skipped() {
        let mut follow = MetadataFollower::new(LeaderEpoch(4), Offset(2), LeaderEpoch(4));
        let mut torn = batch(4, 1, 4).to_vec();
        torn.truncate(torn.len() - 1);
        let answer = part(&[batch(0, 2, 4), batch(2, 2, 4), torn.into()], Some(100));
        assert_eq!(ends(follow.take(answer)), [4]);
        assert_eq!(follow.wanted().from, Offset(4));
    }

    #[test]
    fn leader_change_drops_uncommitted_batches_and_keeps_the_position() {
        let mut follow = MetadataFollower::new(LeaderEpoch(4), Offset(0), LeaderEpoch(0));
        follow.take(part(&[batch(0, 1, 4), batch(1, 1, 4)], Some(1)));
        let moved = MetadataLogResponse::Moved {
            code: crate::ErrorCode::NOT_LEADER_OR_FOLLOWER,
            leader: None,
            epoch: None,
            address: None,
        };
        assert!(matches!(follow.take(moved), FollowResult::Moved(_)));
        assert_eq!((follow.position(), follow.wanted().from), (Offset(1), Offset(1)));
    }
}

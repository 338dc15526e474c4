//! Sizes of the replicas that a reassignment copies, over time. The sums and the estimate are those of `kr reassign run`.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use kr_client::admin::TopicPartition;
pub use kr_ops::reassign::progress::{CopyEstimate, MoveProgress};
use kr_ops::reassign::progress::{MoveTally, slowest};

use super::{Known, Time, UnknownReason};

/// Period over which the rate is averaged. Throttled replicas grow in bursts that can be many seconds apart.
const RATE_PERIOD: Duration = Duration::from_secs(60);

/// Measured progress of a reassignment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReassignmentProgress {
    /// Bytes that have been copied.
    pub done: u64,
    /// Expected size of all new replicas in bytes.
    pub total: u64,
    /// Rate and remaining time; absent unless the replicas were seen to grow.
    pub estimate: Option<CopyEstimate>,
    /// Description of the slowest partition.
    pub slowest: String,
}

/// Measurements of the running reassignment.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MoveSizes {
    /// Latest result with its time.
    pub(crate) latest: Option<(Time, Known<ReassignmentProgress>)>,
    /// New replicas of the partitions that are counted.
    pub(crate) added: BTreeMap<TopicPartition, Vec<i32>>,
    tally: MoveTally,
    /// Copied bytes within [`RATE_PERIOD`], oldest first.
    samples: VecDeque<(Time, u64)>,
}

impl MoveSizes {
    /// Adds the result of a poll.
    pub(super) fn observe(&mut self, time: Time, rows: Known<Vec<MoveProgress>>) {
        // The moves have ended since the poll was scheduled, perhaps by a cancellation.
        if rows.as_ref().is_ok_and(Vec::is_empty) {
            return;
        }
        self.latest = Some((time, rows.and_then(|rows| self.measure(time, &rows))));
    }

    fn measure(&mut self, time: Time, rows: &[MoveProgress]) -> Known<ReassignmentProgress> {
        let slowest = slowest(rows).unwrap_or_default();
        if rows.iter().any(|row| !row.unreachable.is_empty()) {
            return Err(UnknownReason::Unreachable(slowest.into()));
        }
        if let Some(row) = rows.iter().find(|row| !row.is_measured) {
            let reason = format!("cannot read the sizes of {}", row.topic_partition());
            return Err(UnknownReason::Failed(reason.into()));
        }

        self.added.extend(rows.iter().map(|row| (row.topic_partition(), row.adding.clone())));
        self.tally.update(rows);
        let MoveTally { done, total, .. } = self.tally;

        self.samples.retain(|(earlier, _)| time.since(*earlier) <= RATE_PERIOD);
        self.samples.push_back((time, done));
        let (start, done_before) = self.samples[0];
        let estimate = CopyEstimate::new(done.saturating_sub(done_before), time.since(start), total - done);
        Ok(ReassignmentProgress { done, total, estimate, slowest })
    }
}

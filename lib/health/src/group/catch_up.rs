//! Recognizes a partition in which a group catches up: its backlog, or the total backlog of its owner, keeps falling to new
//! lows. A consumer may work through one partition after another. Pure.
//!
//! The lag of a slow group falls as well, with each commit and between bursts of writes, but it reaches no new low.

/// Time within which a backlog must reach its next low.
pub(crate) const NEW_LOW_WITHIN_MS: i64 = 120_000;

/// Time for which a backlog without commits is watched before it is judged. Consumers commit every five seconds by default.
const WATCHED_MIN_MS: i64 = 6_000;
/// The same for a backlog with commits that neither clearly grows nor clearly falls.
const WATCHED_MAX_MS: i64 = 30_000;

/// Writes by which a backlog must fall to end an established alarm. A constant backlog varies by less.
const RECOVERY_MS: i64 = 75_000;

/// Shortest time from which a rate of writes is derived, so that one batch does not count as a high rate.
const RATE_SPAN_MIN_MS: i64 = 30_000;

/// Change of a backlog between two observations.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BacklogChange {
    pub elapsed_ms: i64,
    pub written: i64,
    pub read: i64,
    /// Time between two commits. The lag of every group varies by the records written in it.
    pub commit_interval_ms: i64,
    pub is_late: bool,
}

/// Courses of the backlog in a partition, and of the total backlog of its owner.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CatchUp {
    own: Course,
    total: Course,
}

impl CatchUp {
    pub(crate) fn add(&mut self, own: BacklogChange, total: BacklogChange) {
        self.own.add(own);
        self.total.add(total);
    }

    /// Notes that no observation follows, so that the backlog is judged by those so far.
    pub(crate) fn conclude(&mut self) {
        self.own.is_unclear = false;
        self.total.is_unclear = false;
    }

    pub(crate) fn is_catching_up(self) -> bool {
        self.own.is_falling() || self.total.is_falling()
    }

    /// Returns true if the backlog has not been watched for long enough.
    pub(crate) fn is_unclear(self) -> bool {
        !self.is_catching_up() && (self.own.is_unclear || self.total.is_unclear)
    }
}

/// Course of a backlog since it was first observed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Course {
    watched_ms: i64,
    written: i64,
    /// Number of records by which the backlog exceeds its last low.
    above_low: i64,
    /// Value of `watched_ms` at that low; `None` if the backlog has not fallen yet.
    low_ms: Option<i64>,
    has_read: bool,
    is_unclear: bool,
}

impl Course {
    fn add(&mut self, change: BacklogChange) {
        self.watched_ms += change.elapsed_ms;
        self.written = self.written.saturating_add(change.written);
        self.above_low = self.above_low.saturating_add(change.written.saturating_sub(change.read));
        self.has_read |= change.read > 0;

        let is_established = change.is_late && self.watched_ms > NEW_LOW_WITHIN_MS;
        let margin_ms = if is_established { RECOVERY_MS } else { change.commit_interval_ms };
        let mut margin = self.written.saturating_mul(margin_ms) / self.watched_ms.max(1);
        if is_established {
            // The average rate is too low if the partition has just become busy.
            margin = margin
                .max(change.written.saturating_mul(margin_ms) / change.elapsed_ms.max(RATE_SPAN_MIN_MS));
        }
        if change.read > change.written && self.above_low < -margin {
            self.above_low = 0;
            self.low_ms = Some(self.watched_ms);
        }

        let may_be_falling = self.has_read && self.above_low <= margin;
        let needed_ms = if may_be_falling { WATCHED_MAX_MS } else { WATCHED_MIN_MS };
        self.is_unclear = self.low_ms.is_none() && self.watched_ms < needed_ms;
    }

    fn is_falling(self) -> bool {
        self.low_ms.is_some_and(|low_ms| self.watched_ms - low_ms < NEW_LOW_WITHIN_MS)
    }
}

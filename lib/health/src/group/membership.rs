//! Times at which a group was seen with members. They decide which limit it has by default. Pure.

/// Time for which a group must have had members, so that losing them is an alarm.
const LONG_RUN_MS: i64 = 720_000;

/// Time without members that counts as a restart, and does not end a run.
const RESTART_MS: i64 = 60_000;

/// Time for which members count after they were seen. A command watches a group for at most as long.
const RECENT_MS: i64 = 30_000;

/// Time that new members need for their first rebalance and their first commit.
const STARTUP_MS: i64 = 15_000;

/// Members of a group over time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// Newest observation with members.
    last_ms: Option<i64>,
    /// Start of the newest run.
    run_ms: i64,
    /// First observation with members after a long time without. Consumers that keep crashing do not change it.
    first_ms: i64,
    has_seen_start: bool,
    has_run_long: bool,
}

impl Membership {
    /// Notes an observation with members. `previous_ms` is the time of the observation before it.
    pub(super) fn observe(&mut self, now_ms: i64, previous_ms: Option<i64>) {
        let absent_ms = match (self.last_ms, previous_ms) {
            (Some(last_ms), Some(previous_ms)) => previous_ms - last_ms,
            _ => i64::MAX,
        };
        if absent_ms >= RESTART_MS {
            self.run_ms = now_ms;
        }
        if absent_ms >= LONG_RUN_MS {
            self.first_ms = now_ms;
            self.has_seen_start = previous_ms.is_some();
        }

        self.last_ms = Some(now_ms);
        self.has_run_long |= now_ms - self.run_ms >= LONG_RUN_MS;
    }

    /// Keeps the memory of a long run from before a gap in the observations.
    pub(super) fn resume(&mut self, before_gap: Self) {
        self.has_run_long |= before_gap.has_run_long;
    }

    pub(crate) fn has_run_long(self) -> bool {
        self.has_run_long
    }

    /// Returns true if a long run has ended, and not only for a restart.
    pub(crate) fn has_stopped(self, now_ms: i64) -> bool {
        self.has_run_long && self.last_ms.is_none_or(|last_ms| now_ms - last_ms >= RESTART_MS)
    }

    pub(crate) fn is_recent(self, now_ms: i64) -> bool {
        self.last_ms.is_some_and(|last_ms| now_ms - last_ms <= RECENT_MS)
    }

    /// Returns true if the members were seen to start, and have had no time to commit.
    pub(crate) fn is_starting(self) -> bool {
        self.has_seen_start && self.last_ms < Some(self.first_ms + STARTUP_MS)
    }

    /// Returns the time since which members have kept appearing.
    pub(crate) fn first_ms(self) -> Option<i64> {
        self.last_ms.and(Some(self.first_ms))
    }
}

//! What is normal for a group, as far as watching it has shown. A single command knows nothing of it. Pure.

/// Time for which the records of every group may wait.
pub(super) const ALLOWED_WAIT_MS: i64 = 120_000;

/// Behaviour of a group in the past.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Habits {
    /// Time for which records waited before the group last committed or started by itself; 0 if unknown.
    pub usual_wait_ms: i64,
    /// Number of observations that followed a commit.
    pub commits_seen: u32,
    /// True if the group has had members for a while.
    pub is_service: bool,
}

impl Habits {
    /// Longest time between two commits that is assumed of an unknown group. Sinks that write files often take ten minutes.
    pub(crate) const RAREST_COMMITS_MS: i64 = 720_000;

    /// Returns true if the time between two commits was measured.
    pub(crate) fn knows_commit_interval(&self) -> bool {
        self.commits_seen >= 2
    }

    /// Returns the age of unread records from which they are overdue.
    pub(crate) fn tolerated_wait_ms(&self) -> i64 {
        ALLOWED_WAIT_MS.max(self.usual_wait_ms * 3 / 2)
    }
}

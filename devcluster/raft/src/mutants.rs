//! Planted bugs. They prove that the simulators detect violations of the protocol.
//!
//! They exist only with the feature `mutants` and in the tests of this crate. Otherwise, `mutant!` is always false.

/// Planted bugs to enable; none by default.
#[cfg(any(test, feature = "mutants"))]
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mutants {
    /// The high watermark advances before a record of the leader's own epoch is committed (KIP-595).
    pub hw_ignores_own_epoch: bool,
    /// A vote is sent before it is durable.
    pub vote_not_persisted: bool,
    /// A replica votes for two candidates in the same epoch.
    pub votes_twice: bool,
    /// A replica votes for candidates whose log is behind its own.
    pub votes_ignore_log: bool,
    /// The leader counts records that it has not flushed for the high watermark.
    pub leader_counts_unflushed: bool,
    /// A voter sends its next fetch before its flush is complete.
    pub fetches_before_flush: bool,
    /// A leader does not resign when it no longer hears from a majority.
    pub keeps_leading_alone: bool,
    /// The leader changes the voters while the previous change is not committed.
    pub voter_changes_overlap: bool,
    /// A new leader changes the voters before it has committed a record of its epoch.
    pub changes_voters_before_commit: bool,
    /// A replica keeps the voters of records that it has truncated.
    pub truncation_keeps_voters: bool,
    /// A replica keeps its voters when it loads a snapshot from the leader.
    pub snapshot_keeps_voters: bool,
    /// A controller with a new disk votes in place of the voter that had its id.
    pub votes_ignore_directory: bool,
    /// The leader counts the fetches of a controller with a new disk for the voter that had its id.
    pub fetches_ignore_directory: bool,
    /// A leader that has removed itself counts its own log for the high watermark.
    pub removed_leader_counts_itself: bool,
    /// A leader does not resign after its removal is committed.
    pub removed_leader_stays: bool,
}

/// Returns true if a planted bug is enabled: `mutant!(config, votes_twice)`.
macro_rules! mutant {
    ($config:expr, $name:ident) => {{
        #[cfg(any(test, feature = "mutants"))]
        let planted = $config.mutants.$name;
        #[cfg(not(any(test, feature = "mutants")))]
        let planted = false;
        planted
    }};
}
pub(crate) use mutant;

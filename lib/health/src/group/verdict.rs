//! State of a group in one word.

use serde::{Deserialize, Serialize};

kr_text::named_enum! {
    /// State of a group according to its most important problem. Recordings of the screen store the position of the
    /// value, so new ones belong at the end.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
    pub enum GroupVerdict {
        /// It has unread records, but no members and no commits.
        Dead = "dead",
        /// It is rebalancing, or has just rebalanced.
        Rebalancing = "rebalancing",
        /// It waits for an open transaction.
        Blocked = "blocked",
        /// It makes no progress in a partition.
        Stuck = "stuck",
        /// It reads more slowly than producers write.
        Slow = "slow",
        /// No problem was found, but partitions may be hidden or could not be read.
        Unknown = "unknown",
        /// It has no members, and no known unread records.
        Empty = "empty",
        /// It has no lag.
        CaughtUp = "caught up",
        /// It has lag, and no problem was found.
        Working = "working",
        /// It has not been observed long enough.
        Measuring = "measuring",
    }

    /// Returns the name in output for programs.
    pub fn name;
}

impl GroupVerdict {
    /// Returns the word for people. `Dead` is also a state in Kafka, where it means that the group was deleted.
    pub fn label(self) -> &'static str {
        if self == Self::Dead { "stopped" } else { self.name() }
    }
}

//! Worst state of a partition, for all commands and the TUI. A topic has the state of its worst partition.

use super::{MinIsr, Replication};

/// State of a partition, from best to worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Health {
    /// All replicas are in sync, and the preferred replica is the leader.
    Well,
    /// All replicas are in sync, but the preferred replica is not the leader.
    NotPreferred,
    /// A reassignment is in progress, and no replica is missing apart from those being added.
    Reassigned,
    /// Under-replicated: replicas are missing from the ISR.
    UnderReplicated,
    /// The ISR is smaller than `min.insync.replicas`: writes with acks=all are rejected.
    UnderMin,
    /// There is no leader, or it has failed and no controller can replace it.
    Offline,
}

impl Health {
    /// Words of all states.
    pub const WORDS: [&'static str; 6] =
        ["ok", "not preferred", "reassigning", "under-replicated", "below min ISR", "offline"];

    /// Other words that filters accept, each with one of [`Self::WORDS`] in lower case. Recordings contain typed filters.
    pub const SYNONYMS: [(&'static str, &'static str); 4] = [
        ("moved", "not preferred"),
        ("urp !", "under-replicated"),
        ("<min !!", "below min isr"),
        ("offline !!!", "offline"),
    ];

    /// Returns the state of a partition. If the minimum is unknown, it is never [`Health::UnderMin`].
    pub fn new(replication: Replication<'_>, min_isr: Option<MinIsr>, is_reassigning: bool) -> Self {
        if replication.leader.is_none() {
            Self::Offline
        } else if replication.is_under_min(min_isr) == Some(true) {
            Self::UnderMin
        } else if replication.is_under_replicated() {
            Self::UnderReplicated
        } else if is_reassigning {
            Self::Reassigned
        } else if replication.is_not_preferred() {
            Self::NotPreferred
        } else {
            Self::Well
        }
    }

    /// Returns the word in exports and filters.
    pub fn word(self) -> &'static str {
        Self::WORDS[self as usize]
    }

    /// Returns the label on the screen.
    pub fn label(self) -> &'static str {
        match self {
            Self::Well | Self::NotPreferred | Self::Reassigned => self.word(),
            Self::UnderReplicated => "under-replicated !",
            Self::UnderMin => "below min ISR !",
            Self::Offline => "offline !",
        }
    }

    /// Returns true if the state is a problem.
    pub fn is_problem(self) -> bool {
        self >= Self::UnderReplicated
    }
}

//! Timers of the group coordinator.

use std::sync::Arc;

use crate::shard::{AppendId, Token};

/// Timer of a group shard.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Timeout of a request that waits for its records to be replicated.
    Append(AppendId),
    /// Session timeout of a member, or of a member id that has not joined yet.
    Session {
        /// Group id.
        group: Arc<str>,
        /// Member id.
        member: Arc<str>,
    },
    /// End of a group's join phase.
    Join(Arc<str>),
    /// Sync timeout of a generation. Members that have not synced are removed.
    Sync(Arc<str>),
    /// Timeout of a member that must revoke partitions or tasks.
    Revocation {
        /// Group id.
        group: Arc<str>,
        /// Member id.
        member: Arc<str>,
    },
    /// Timeout of a classic member of a consumer group that must rejoin.
    Rejoin {
        /// Group id.
        group: Arc<str>,
        /// Member id.
        member: Arc<str>,
    },
    /// Timeout of a classic member of a consumer group that must fetch its assignment.
    MemberSync {
        /// Group id.
        group: Arc<str>,
        /// Member id.
        member: Arc<str>,
    },
    /// End of the initial rebalance delay of a streams group.
    FirstAssignment(Arc<str>),
    /// Start of a rebalance that a test has forced.
    ForcedRebalance(Arc<str>),
    /// Next check of an eviction that a test has forced.
    Eviction(Arc<str>),
    /// Timeout of a request that waits for its locked group.
    Deferred {
        /// Group id.
        group: Arc<str>,
        /// Id of the request.
        token: Token,
    },
    /// Next check for expired offsets.
    Expiry,
}

impl Timer {
    /// Returns the group whose state the timer can change.
    pub(crate) fn group(&self) -> Option<&str> {
        match self {
            Self::Session { group, .. }
            | Self::Join(group)
            | Self::Sync(group)
            | Self::FirstAssignment(group)
            | Self::ForcedRebalance(group)
            | Self::Eviction(group)
            | Self::Revocation { group, .. }
            | Self::Rejoin { group, .. }
            | Self::MemberSync { group, .. } => Some(group),
            Self::Append(_) | Self::Deferred { .. } | Self::Expiry => None,
        }
    }

    /// Returns all timers that a member of a consumer or streams group may have, except its session timeout.
    pub(crate) fn of_consumer_member(group: &Arc<str>, member: &Arc<str>) -> [Self; 3] {
        [
            Self::Revocation { group: group.clone(), member: member.clone() },
            Self::Rejoin { group: group.clone(), member: member.clone() },
            Self::MemberSync { group: group.clone(), member: member.clone() },
        ]
    }
}

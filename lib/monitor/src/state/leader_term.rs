//! One entry in the sequence of active controllers. Recordings store it.

use kr_wire::ids::{LeaderEpoch, NodeId};
use serde::{Deserialize, Serialize};

use crate::event::EventTime;
use crate::snapshot::Time;

/// Term of an active controller, or a time without one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaderTerm {
    /// Active controller; absent if there was none.
    pub leader: Option<NodeId>,
    /// Leader epoch of the quorum; absent without a controller, and with ZooKeeper, whose epochs are not comparable.
    pub epoch: Option<LeaderEpoch>,
    /// Start of the term; an interval if it was found by polling.
    pub since: EventTime,
}

impl LeaderTerm {
    pub(super) fn gap(since: EventTime) -> Self {
        Self { leader: None, epoch: None, since }
    }

    pub(super) fn is_of_zookeeper(&self) -> bool {
        self.leader.is_some() && self.epoch.is_none()
    }

    /// Returns true if the term began at an unknown time before the first poll.
    pub(super) fn has_unknown_start(&self) -> bool {
        matches!(self.since, EventTime::Between(Time(0), _))
    }
}

/// Returns the interval since the previous poll, if there was one.
pub(super) fn between(previous: Option<Time>, now: Time) -> EventTime {
    EventTime::Between(previous.unwrap_or(Time(0)), now)
}

//! Follower: fetches from the leader of its epoch.

use std::time::Duration;

use kr_wire::ids::{LeaderEpoch, NodeId};
use kr_wire::time::Mono;

use crate::rpc::{Endpoint, ReplicaKey};
use crate::snapshot::Download;

/// State of a follower. Epoch, leader and vote are persisted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Follower {
    pub(crate) epoch: LeaderEpoch,
    pub(crate) leader: NodeId,
    /// Addresses of the leader; never empty.
    pub(crate) endpoints: Vec<Endpoint>,
    pub(crate) voted: Option<ReplicaKey>,
    /// Time at which a voter starts an election. Each successful fetch postpones it.
    pub(crate) fetch_deadline: Mono,
    /// Time at which a voter starts an election because its connection to the leader was lost.
    pub(crate) suspected_until: Option<Mono>,
    /// True if a fetch succeeded since this state was entered.
    pub(crate) has_fetched: bool,
    /// Earliest time of the next UpdateRaftVoter request.
    pub(crate) next_update: Mono,
    /// Snapshot that is being loaded, if any. No records are fetched in the meantime.
    pub(crate) download: Option<Download>,
}

impl Follower {
    /// Returns true if the leader seems to be alive.
    ///
    /// An observer stays a follower after the fetch deadline, but may be a voter that has not fetched its addition yet.
    pub(crate) fn is_leader_alive(&self, now: Mono, patience: Duration) -> bool {
        self.has_fetched && self.suspected_until.is_none() && now <= self.fetch_deadline + patience
    }

    /// Returns the time at which a voter starts an election.
    pub(crate) fn election_deadline(&self) -> Mono {
        self.suspected_until.map_or(self.fetch_deadline, |until| until.min(self.fetch_deadline))
    }
}

//! Progress of the followers of a partition, as known to its leader.
//!
//! The rules that use it are in [`super::partition`].

use std::time::Duration;

use kr_wire::ids::{BrokerEpoch, NodeId, Offset};
use kr_wire::time::{Mono, Now};

/// State of a follower, as known to the leader.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// Log end offset of the follower, which is the offset of its latest fetch.
    pub(crate) log_end: Option<Offset>,
    /// Log start offset of the follower in its latest fetch.
    pub(crate) log_start: Option<Offset>,
    /// Time at which the follower last had all records of the leader.
    pub(crate) caught_up_at: Option<Mono>,
    /// Time of the latest fetch, and the leader's log end offset at that time.
    pub(super) last_fetch: Option<(Mono, Offset)>,
    /// Broker epoch in the follower's fetch, if it contained one (KIP-903).
    pub(crate) broker_epoch: Option<BrokerEpoch>,
}

impl Progress {
    /// Returns true if the follower had all records at most `replica.lag.time.max.ms` ago.
    pub(super) fn keeps_up(&self, lag_max: Duration, now: Now) -> bool {
        self.caught_up_at.is_some_and(|at| now.mono - at <= lag_max)
    }
}

/// Followers, ordered by id. A `BTreeMap` would allocate room for eleven of them in each partition.
#[derive(Debug, Default)]
pub(crate) struct Followers(Box<[(NodeId, Progress)]>);

impl Followers {
    /// Makes all replicas except the leader followers. Existing followers keep their progress.
    pub(super) fn set_replicas(&mut self, replicas: &[NodeId], leader: NodeId) {
        let mut ids: Vec<NodeId> = replicas.iter().copied().filter(|id| *id != leader).collect();
        ids.sort_unstable();
        self.0 = ids.iter().map(|id| (*id, self.get(*id).copied().unwrap_or_default())).collect();
    }

    pub(crate) fn get(&self, id: NodeId) -> Option<&Progress> {
        self.iter().find(|(follower, _)| **follower == id).map(|(_, progress)| progress)
    }

    pub(super) fn get_mut(&mut self, id: NodeId) -> Option<&mut Progress> {
        self.iter_mut().find(|(follower, _)| **follower == id).map(|(_, progress)| progress)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&NodeId, &Progress)> {
        self.0.iter().map(|(id, progress)| (id, progress))
    }

    pub(super) fn iter_mut(&mut self) -> impl Iterator<Item = (&NodeId, &mut Progress)> {
        self.0.iter_mut().map(|(id, progress)| (&*id, progress))
    }
}

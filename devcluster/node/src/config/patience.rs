//! Patience of a node with the nodes that its cluster knows to work.
//!
//! The short timeouts of the profile `fast` are meant for injected faults. Without one, silence means a slow machine.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::{NodeConfig, Profile};

/// Time that is added to a timeout. It is finite, so that a node that hangs because of a bug is replaced in the end.
const EXTRA_TIME: Duration = Duration::from_secs(300);

const ELECTION_TIMEOUT: &str = "controller.quorum.election.timeout.ms";
const FETCH_TIMEOUT: &str = "controller.quorum.fetch.timeout.ms";
const REQUEST_TIMEOUT: &str = "controller.quorum.request.timeout.ms";
const SESSION_TIMEOUT: &str = "broker.session.timeout.ms";
const REPLICA_LAG_TIME: &str = "replica.lag.time.max.ms";

/// Properties of the timeouts that detect a failed node. One that the user has set is never extended.
pub const FAILURE_TIMEOUTS: [&str; 5] =
    [ELECTION_TIMEOUT, FETCH_TIMEOUT, REQUEST_TIMEOUT, SESSION_TIMEOUT, REPLICA_LAG_TIME];

/// Extra time by node. Nodes without an entry get none.
pub(crate) type ExtraTime = BTreeMap<NodeId, Duration>;

impl NodeConfig {
    /// Returns the extra time for the timeouts of the quorum.
    pub(crate) fn quorum_patience(&self) -> kr_raft::Patience {
        kr_raft::Patience {
            peers: self.working_nodes.clone(),
            election: self.extra_time(Some(ELECTION_TIMEOUT)),
            fetch: self.extra_time(Some(FETCH_TIMEOUT)),
            request: self.extra_time(Some(REQUEST_TIMEOUT)),
        }
    }

    /// Returns the extra time for the sessions of brokers.
    pub(crate) fn session_patience(&self) -> ExtraTime {
        for_each(&self.working_nodes, self.extra_time(Some(SESSION_TIMEOUT)))
    }

    /// Returns the extra time before a follower leaves the ISR.
    pub(crate) fn replica_patience(&self) -> ExtraTime {
        for_each(&self.working_nodes, self.extra_time(Some(REPLICA_LAG_TIME)))
    }

    /// Returns the extra time before a connection is closed because a request has no response.
    pub(crate) fn link_patience(&self) -> ExtraTime {
        for_each(&self.working_nodes, self.extra_time(None))
    }

    fn extra_time(&self, property: Option<&str>) -> Duration {
        let is_set = property.is_some_and(|name| self.properties.contains_key(name));
        if self.profile == Profile::Fast && !is_set { EXTRA_TIME } else { Duration::ZERO }
    }
}

fn for_each(nodes: &BTreeSet<NodeId>, extra: Duration) -> ExtraTime {
    if extra.is_zero() {
        return ExtraTime::default();
    }
    nodes.iter().map(|id| (*id, extra)).collect_map()
}

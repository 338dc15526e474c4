//! Settings of a raft replica, and the state that it reads from disk when it starts.

use std::collections::BTreeSet;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::ids::{DirectoryId, LeaderEpoch, NodeId, Offset};

use crate::election::Election;
use crate::log_view::Snapshot;
use crate::voters::VoterSet;

/// Identity, voters and timeouts of this replica.
#[derive(Clone, Debug)]
pub struct Config {
    /// `node.id`.
    pub node_id: NodeId,
    /// Directory id of the metadata directory (meta.properties).
    pub directory_id: DirectoryId,
    /// Id of the cluster. Sent with every request; received requests with another id are rejected.
    pub cluster_id: Arc<str>,
    /// Static voters (`controller.quorum.voters`), which apply until the log names voters. Empty for a dynamic quorum.
    pub voters: VoterSet,
    /// Current addresses of controllers, including this node if it is one. They serve as bootstrap servers, and replace
    /// the addresses in [`Stored::voters`].
    pub controllers: VoterSet,
    /// True if this node must flush records before its next fetch even while it is not a voter: true for controllers,
    /// false for brokers.
    pub can_become_voter: bool,
    /// Timeouts and intervals.
    pub timers: Timers,
    /// Extra time for peers that are known to work.
    pub patience: Patience,
    /// Planted bugs for tests of the simulator.
    #[cfg(any(test, feature = "mutants"))]
    pub mutants: crate::mutants::Mutants,
}

impl Config {
    /// Creates the configuration of a controller of a static quorum. The other fields can be changed afterwards.
    pub fn new(
        node_id: NodeId,
        directory_id: DirectoryId,
        cluster_id: impl Into<Arc<str>>,
        voters: VoterSet,
        timers: Timers,
    ) -> Self {
        Self {
            node_id,
            directory_id,
            cluster_id: cluster_id.into(),
            controllers: voters.clone(),
            voters,
            can_become_voter: true,
            timers,
            patience: Patience::default(),
            #[cfg(any(test, feature = "mutants"))]
            mutants: crate::mutants::Mutants::default(),
        }
    }
}

/// Timeouts and intervals. The names follow the configs `controller.quorum.*`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timers {
    /// `election.timeout.ms`. The timeout is a random time between one and two times this value.
    pub election_timeout: Duration,
    /// `fetch.timeout.ms`. A follower starts an election after this time without a successful fetch. A leader resigns
    /// after 1.5 times this value without a majority, and sends BeginQuorumEpoch every 0.5 times this value.
    pub fetch_timeout: Duration,
    /// `election.backoff.max.ms`: maximum time that a successor waits for the voters listed before it.
    pub election_backoff_max: Duration,
    /// `request.timeout.ms`: time until a request without a response counts as failed. Longer than `fetch_max_wait`.
    pub request_timeout: Duration,
    /// `retry.backoff.ms`: first backoff after a failed request.
    pub retry_backoff: Duration,
    /// Maximum wait time of fetches (Kafka: 500 ms, a constant).
    pub fetch_max_wait: Duration,
    /// Time after which a leader removes an observer that no longer fetches (Kafka: 300 s, a constant).
    pub observer_session: Duration,
    /// Maximum time that a leader waits for a successor during shutdown (Kafka: 5 s).
    pub shutdown_timeout: Duration,
    /// If set, a lost connection to the leader counts as an expired fetch timer after a random delay from this range,
    /// and elections start after similarly short delays. If absent, [`crate::Event::PeerLost`] is ignored, as in Kafka.
    pub hint_stagger: Option<Range<Duration>>,
}

impl Timers {
    /// Kafka's defaults.
    pub fn real() -> Self {
        Self {
            election_timeout: Duration::from_millis(1000),
            fetch_timeout: Duration::from_millis(2000),
            election_backoff_max: Duration::from_millis(1000),
            request_timeout: Duration::from_millis(2000),
            retry_backoff: Duration::from_millis(20),
            fetch_max_wait: Duration::from_millis(500),
            observer_session: Duration::from_secs(300),
            shutdown_timeout: Duration::from_secs(5),
            hint_stagger: None,
        }
    }

    /// Short timeouts for nodes on one machine: a killed leader is replaced within tens of milliseconds, a frozen one
    /// in less than a second.
    pub fn fast() -> Self {
        Self {
            election_timeout: Duration::from_millis(100),
            fetch_timeout: Duration::from_millis(600),
            election_backoff_max: Duration::from_millis(50),
            request_timeout: Duration::from_millis(600),
            retry_backoff: Duration::from_millis(10),
            fetch_max_wait: Duration::from_millis(250),
            observer_session: Duration::from_secs(300),
            shutdown_timeout: Duration::from_secs(1),
            hint_stagger: Some(Duration::from_millis(5)..Duration::from_millis(25)),
        }
    }
}

/// Peers that get extra time, and the extra time for each timeout. The default is Kafka's behaviour.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Patience {
    /// Nodes that run and can be reached.
    pub peers: BTreeSet<NodeId>,
    /// Added to [`Timers::election_timeout`].
    pub election: Duration,
    /// Added to the timeouts that follow from [`Timers::fetch_timeout`].
    pub fetch: Duration,
    /// Added to [`Timers::request_timeout`].
    pub request: Duration,
}

impl Patience {
    /// Returns the extra time for a request to a peer.
    pub(crate) fn with_request(&self, peer: NodeId) -> Duration {
        if self.peers.contains(&peer) { self.request } else { Duration::ZERO }
    }
}

/// State read from disk at startup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Stored {
    /// Content of the quorum-state file; absent on a new disk.
    pub election: Option<Election>,
    /// Log start offset. If it is above 0, there is a snapshot that ends at this offset or later.
    pub log_start: Offset,
    /// Log end offset after recovery.
    pub log_end: Offset,
    /// All records below this offset are known to be on disk. Equals the log start offset if nothing is known. The
    /// replica requests a flush of the rest before it votes or fetches as a voter.
    pub flushed: Offset,
    /// Leader epochs and their first offsets, both increasing (leader-epoch-checkpoint).
    pub epochs: Vec<(LeaderEpoch, Offset)>,
    /// Snapshots on disk, except the bootstrap snapshot, in any order.
    pub snapshots: Vec<Snapshot>,
    /// Voters of the latest snapshot and of the batches after it, each with the end offset of its snapshot or batch.
    /// Those of the bootstrap snapshot have the offset 0.
    pub voters: Vec<(Offset, VoterSet)>,
}

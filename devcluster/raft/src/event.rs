//! Inputs of the raft state machine, and the ids that connect them with its outputs.
//!
//! Events carry no record data. The driver keeps the data, and outputs tell it how to use it.

use kr_wire::ids::{LeaderEpoch, NodeId, Offset};

use crate::config::Patience;
use crate::log_view::Snapshot;
use crate::rpc::{Request, Response};
use crate::voters::VoterSet;

/// Id of a request from a peer, chosen by the driver. The output that answers the request contains it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct RequestId(pub u64);

/// Id of a request to a peer, chosen by the state machine and never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CallId(pub u64);

/// Id of a flush, chosen by the state machine and never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FlushId(pub u64);

/// Input of the state machine. Every event also tells it the time; [`Event::Tick`] does nothing else.
#[derive(Clone, Debug, PartialEq)]
pub enum Event {
    /// A peer sent a request. The driver has checked topic, partition and version.
    Request {
        /// Id that the one answering `Reply*` output contains.
        id: RequestId,
        /// Decoded body of the request.
        request: Request,
    },
    /// The connection of a request was closed. A waiting fetch is forgotten and gets no reply.
    RequestGone {
        /// Id of the request.
        id: RequestId,
    },
    /// A request to a peer was answered or failed. Ignored if the state machine has already given up the request.
    Response {
        /// Id from [`crate::Output::Call`].
        call: CallId,
        /// Response, or the reason why there is none.
        result: Result<Response, CallError>,
    },
    /// The driver appended record batches to the log of this leader. They are not flushed yet.
    ///
    /// They must start at [`crate::Raft::leader_position`] and contain its epoch.
    Appended {
        /// Epoch in the batches.
        epoch: LeaderEpoch,
        /// Log end offset after the append.
        end: Offset,
    },
    /// The flush requested by [`crate::Output::Flush`] is complete.
    Flushed {
        /// Id from the output.
        id: FlushId,
    },
    /// This node finished a snapshot of committed records (KIP-630).
    SnapshotCreated {
        /// The snapshot, already complete and under its final name.
        snapshot: Snapshot,
    },
    /// The driver has performed [`crate::Output::InstallSnapshot`].
    SnapshotLoaded {
        /// Voters in the snapshot; absent with `kraft.version` 0.
        voters: Option<VoterSet>,
    },
    /// Make a static quorum dynamic (`kraft.version` 1). Ignored unless [`crate::Raft::check_upgrade`] succeeds.
    Upgrade,
    /// The node deleted the log segments and snapshots below `start` (KIP-630).
    LogStartMoved {
        /// New log start offset. It is the end of a snapshot and not above the high watermark.
        start: Offset,
    },
    /// The connection to a node was closed or refused. This is only a hint, and ignored unless
    /// [`crate::Timers::hint_stagger`] is set.
    PeerLost {
        /// Node at the other end of the connection.
        node: NodeId,
    },
    /// Replace [`crate::Config::patience`]. This also applies to the timeouts that are running.
    Patience(Patience),
    /// Resign as leader of this epoch (Kafka: `RaftClient.resign`).
    Resign {
        /// Epoch to resign from. Ignored if this node is not the leader of exactly this epoch.
        epoch: LeaderEpoch,
    },
    /// Shut down. A leader first waits for a successor. [`crate::Output::Stopped`] ends the shutdown.
    Shutdown,
    /// The time returned by [`crate::Raft::next_deadline`] has come.
    Tick,
}

/// Reason why a request got no response.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The connection was refused or closed, or authentication failed. Retried after a backoff.
    #[error("connection to the peer was closed or refused")]
    Disconnected,
    /// No response within the driver's timeout. The state machine also has its own timeout.
    #[error("peer did not answer in time")]
    TimedOut,
    /// The peer supports no version that can express the request, for example a pre-vote.
    #[error("peer does not support the request's version")]
    UnsupportedVersion,
    /// The response could not be decoded.
    #[error("peer's answer was malformed")]
    Malformed,
}

//! State of the quorum for DescribeQuorum, and the status of a single replica.

use kr_wire::ids::{LeaderEpoch, NodeId, Offset};
use kr_wire::time::Now;

use crate::rpc::ReplicaKey;

/// State of the quorum as its leader knows it (DescribeQuorum, KIP-595, KIP-836).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct QuorumView {
    /// Id of the leader, which is this node.
    pub leader: NodeId,
    /// Epoch of the leader.
    pub epoch: LeaderEpoch,
    /// High watermark; absent until a record of the current epoch is committed.
    pub high_watermark: Option<Offset>,
    /// All voters by id.
    pub voters: Vec<ReplicaView>,
    /// Observers that fetched within the observer session, by id, and a leader that has removed itself.
    pub observers: Vec<ReplicaView>,
}

/// State of a replica as the leader knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReplicaView {
    /// Id and directory of the replica.
    pub replica: ReplicaKey,
    /// Offset of the replica's last fetch. For the leader, its log end offset.
    pub log_end: Option<Offset>,
    /// Time of the last fetch in milliseconds since 1970. For the leader, the current time.
    pub last_fetch_ms: Option<i64>,
    /// Last time when the replica had all records, in milliseconds since 1970. For the leader, the current time.
    pub last_caught_up_ms: Option<i64>,
}

impl ReplicaView {
    /// Creates the view of the leader itself, which is always caught up.
    pub(crate) fn of_leader(replica: ReplicaKey, log_end: Offset, now: Now) -> Self {
        let now = Some(now.wall_ms);
        Self { replica, log_end: Some(log_end), last_fetch_ms: now, last_caught_up_ms: now }
    }
}

/// Name of a replica's state, without its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    /// Knows no leader that it can reach.
    Unattached,
    /// Requests pre-votes to learn if it could win an election (KIP-996).
    Prospective,
    /// Requests votes.
    Candidate,
    /// Leads the quorum.
    Leader,
    /// Fetches from the leader.
    Follower,
    /// Has resigned as leader; its epoch has not ended yet.
    Resigned,
}

/// Status of this replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// Current state.
    pub role: Role,
    /// True if the replica is in the voter set.
    pub is_voter: bool,
    /// Current epoch.
    pub epoch: LeaderEpoch,
    /// Leader of the epoch, if known.
    pub leader: Option<NodeId>,
    /// High watermark: all records below this offset are committed.
    pub high_watermark: Offset,
    /// Log end offset.
    pub log_end: Offset,
}

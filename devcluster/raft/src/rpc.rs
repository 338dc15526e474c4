//! Requests and responses between replicas of the metadata log. Special values such as -1 are replaced by `Option`.
//!
//! Offsets and epochs are passed on as received, so they may be negative; the state machine checks them. The driver
//! handles the names of topic, partition and listener.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::ids::{DirectoryId, LeaderEpoch, NodeId, Offset};

use crate::log_view::{EpochEnd, SnapshotId};
use crate::voters::{Voter, VoterSet};

/// Id of a replica, and the directory of its metadata log if known (KIP-853).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ReplicaKey {
    /// `node.id`.
    pub id: NodeId,
    /// Id of the metadata directory. Absent (all zeros in the protocol) from older peers and with kraft.version 0.
    pub directory: Option<DirectoryId>,
}

impl ReplicaKey {
    /// Creates a key for a replica whose directory is unknown.
    pub fn of(id: NodeId) -> Self {
        Self { id, directory: None }
    }

    /// Returns true if both can be the same replica: the ids are equal, and so are the directories unless one is
    /// unknown.
    pub fn matches(self, other: Self) -> bool {
        self.id == other.id
            && (self.directory.is_none() || other.directory.is_none() || self.directory == other.directory)
    }
}

impl fmt::Display for ReplicaKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.id)
    }
}

/// Listener address for controllers and brokers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Endpoint {
    /// Listener name, from `controller.listener.names`.
    pub listener: String,
    /// Host name or address.
    pub host: String,
    /// TCP port.
    pub port: u16,
}

/// Request of another replica or an administrator.
#[derive(Clone, Debug, PartialEq)]
pub enum Request {
    /// Vote and pre-vote (KIP-595, KIP-996).
    Vote(VoteRequest),
    /// Announces the leader of an epoch (KIP-595).
    BeginQuorumEpoch(BeginQuorumEpochRequest),
    /// Announces that the leader resigns (KIP-595).
    EndQuorumEpoch(EndQuorumEpochRequest),
    /// Replicates records and finds the leader (KIP-595).
    Fetch(FetchRequest),
    /// Reads a part of a snapshot (KIP-630).
    FetchSnapshot(FetchSnapshotRequest),
    /// Makes an observer a voter (KIP-853). Replicas never send it.
    AddVoter(AddVoterRequest),
    /// Makes a voter an observer (KIP-853). Replicas never send it.
    RemoveVoter(RemoveVoterRequest),
    /// Reports the addresses of a voter (KIP-853).
    UpdateVoter(UpdateVoterRequest),
}

/// Response between replicas, with one kind per [`Request`].
#[derive(Clone, Debug, PartialEq)]
pub enum Response {
    /// Response to a vote or pre-vote.
    Vote(VoteResponse),
    /// Response to [`Request::BeginQuorumEpoch`].
    BeginQuorumEpoch(Head),
    /// Response to [`Request::EndQuorumEpoch`].
    EndQuorumEpoch(Head),
    /// Response to [`Request::Fetch`].
    Fetch(FetchResponse),
    /// Response to [`Request::FetchSnapshot`].
    FetchSnapshot(FetchSnapshotResponse),
    /// Response to [`Request::AddVoter`], with the description of its error.
    AddVoter(Head, Option<String>),
    /// Response to [`Request::RemoveVoter`], with the description of its error.
    RemoveVoter(Head, Option<String>),
    /// Response to [`Request::UpdateVoter`].
    UpdateVoter(Head),
}

impl Response {
    /// Returns the part that all responses have in common.
    pub fn head(&self) -> &Head {
        match self {
            Self::Vote(response) => &response.head,
            Self::BeginQuorumEpoch(head)
            | Self::EndQuorumEpoch(head)
            | Self::AddVoter(head, _)
            | Self::RemoveVoter(head, _)
            | Self::UpdateVoter(head) => head,
            Self::Fetch(response) => &response.head,
            Self::FetchSnapshot(response) => &response.head,
        }
    }
}

/// Common part of every response: error code, and the leader known to the sender.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Head {
    /// Error; absent for NONE.
    pub error: Option<Refusal>,
    /// Leader of `epoch`, if known.
    pub leader: Option<NodeId>,
    /// Epoch of the responding replica.
    pub epoch: LeaderEpoch,
    /// Addresses of the leader. Empty if unknown, or if the version of the response has no field for them. The driver
    /// sends the address that belongs to the listener of the request (NodeEndpoints).
    pub endpoints: Vec<Endpoint>,
}

/// Request for a vote, or for a pre-vote that changes nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoteRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Replica that the candidate wants to reach (VoterId, VoterDirectoryId; v1).
    pub voter: Option<ReplicaKey>,
    /// Candidate (ReplicaId, ReplicaDirectoryId).
    pub candidate: ReplicaKey,
    /// Epoch. For a vote, the candidate has already incremented and stored it. For a pre-vote, it is the sender's
    /// current epoch.
    pub epoch: LeaderEpoch,
    /// Epoch of the candidate's last record.
    pub last_epoch: LeaderEpoch,
    /// Log end offset of the candidate.
    pub last_offset: Offset,
    /// True for a pre-vote (KIP-996; v2).
    pub pre_vote: bool,
}

/// Response to a vote or pre-vote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoteResponse {
    /// Error, leader and epoch.
    pub head: Head,
    /// True if the vote was granted. Never true together with an error.
    pub granted: bool,
}

/// Announcement of the leader of an epoch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BeginQuorumEpochRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Replica that the leader wants to reach (v1).
    pub voter: Option<ReplicaKey>,
    /// Id of the leader, which is the sender.
    pub leader: NodeId,
    /// The leader's epoch.
    pub epoch: LeaderEpoch,
    /// Addresses of the leader (v1). If empty, the addresses in the voter set are used.
    pub endpoints: Vec<Endpoint>,
}

/// Announcement that the leader resigns, with its preferred successors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndQuorumEpochRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Id of the leader that resigns, which is the sender.
    pub leader: NodeId,
    /// Epoch of the leader.
    pub epoch: LeaderEpoch,
    /// Voters by their last fetch offset, highest first (PreferredCandidates).
    pub successors: Vec<ReplicaKey>,
}

/// High watermark known to a fetching replica (Fetch v18, KIP-1166).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeenHighWatermark {
    /// The peer does not send its high watermark (older versions; Long.MAX in the protocol). Its waiting fetches are
    /// answered only when there are new records.
    Unsupported,
    /// The replica knows no high watermark yet (-1 in the protocol).
    Unknown,
    /// High watermark of the replica.
    At(Offset),
}

impl SeenHighWatermark {
    /// Returns true if the replica does not know the high watermark `current` yet.
    pub fn is_behind(self, current: Option<Offset>) -> bool {
        match (self, current) {
            (Self::Unsupported, _) | (_, None) => false,
            (Self::Unknown, Some(_)) => true,
            (Self::At(seen), Some(current)) => seen < current,
        }
    }
}

/// Request for records after the end of the sender's log. A voter thereby confirms that all records below `offset` are
/// flushed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Id of the sender; absent (-1) for a reader that is not a replica.
    pub replica: Option<ReplicaKey>,
    /// Maximum time in milliseconds to wait for new data.
    pub max_wait_ms: i32,
    /// Maximum number of bytes to return. The driver returns at least one batch.
    pub max_bytes: i32,
    /// Current epoch of the sender (CurrentLeaderEpoch).
    pub epoch: LeaderEpoch,
    /// The sender's log end offset.
    pub offset: Offset,
    /// Epoch of the sender's last record.
    pub last_epoch: LeaderEpoch,
    /// High watermark known to the sender.
    pub high_watermark: SeenHighWatermark,
}

/// Offsets and epoch of a record batch in a fetch response. The driver has checked the CRC of the batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BatchSpan {
    /// First offset.
    pub base: Offset,
    /// Last offset plus one.
    pub end: Offset,
    /// Leader epoch of the batch (`partitionLeaderEpoch`).
    pub epoch: LeaderEpoch,
    /// Voters, if the batch has a KRAFT_VOTERS record.
    pub voters: Option<VoterSet>,
}

/// Response to a fetch: records, a diverging epoch, the id of a snapshot to load, or nothing new.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchResponse {
    /// Error, leader and epoch.
    pub head: Head,
    /// High watermark; absent (-1) until the leader has committed a record of its epoch.
    pub high_watermark: Option<Offset>,
    /// The leader's log start offset.
    pub log_start: Offset,
    /// Point after which the fetcher's log differs from the leader's.
    pub diverging: Option<EpochEnd>,
    /// Snapshot that the fetcher must load first.
    pub snapshot: Option<SnapshotId>,
    /// Whole batches in log order. The driver of the receiver fills them in and stops before the first corrupt batch.
    pub batches: Vec<BatchSpan>,
}

/// Request for bytes of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchSnapshotRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Id of the sender; absent (-1) for a reader that is not a replica.
    pub replica: Option<ReplicaKey>,
    /// Current epoch of the sender (CurrentLeaderEpoch).
    pub epoch: LeaderEpoch,
    /// Id of the snapshot.
    pub snapshot: SnapshotId,
    /// Byte position to read from.
    pub position: i64,
    /// Maximum number of bytes to return.
    pub max_bytes: i32,
}

/// Response with bytes of a snapshot. The driver keeps the bytes themselves.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FetchSnapshotResponse {
    /// Error, leader and epoch.
    pub head: Head,
    /// Id of the snapshot.
    pub snapshot: SnapshotId,
    /// Size of the whole snapshot in bytes.
    pub size: i64,
    /// Position of the returned bytes in the snapshot.
    pub position: i64,
    /// Number of returned bytes, set by the driver of the receiver.
    pub bytes: i64,
}

/// Request to make an observer a voter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddVoterRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Id and directory of the observer.
    pub replica: ReplicaKey,
    /// Entry for the voter set. The driver passes an error if the node is no controller with the requested addresses.
    /// It is returned unless the request fails for another reason.
    pub voter: Result<Voter, VoterChangeError>,
    /// Maximum time until the response, if the sender has set one.
    pub timeout: Option<Duration>,
    /// False if the response is sent as soon as the change is appended (v1).
    pub ack_when_committed: bool,
}

/// Request to make a voter an observer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RemoveVoterRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Id and directory of the voter.
    pub replica: ReplicaKey,
}

/// Request of a voter to replace its entry in the voter set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdateVoterRequest {
    /// Id of the sender's cluster, checked if present.
    pub cluster_id: Option<Arc<str>>,
    /// Current epoch of the sender.
    pub epoch: LeaderEpoch,
    /// Id of the sender.
    pub id: NodeId,
    /// New entry. Its directory must be that of the current one.
    pub voter: Voter,
}

/// Reason why the voters were not changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VoterChangeError {
    /// Error code.
    pub refusal: Refusal,
    /// Description for the administrator.
    pub message: String,
}

impl VoterChangeError {
    /// Creates an error.
    pub fn new(refusal: Refusal, message: impl Into<String>) -> Self {
        Self { refusal, message: message.into() }
    }
}

impl From<Refusal> for VoterChangeError {
    fn from(refusal: Refusal) -> Self {
        Self::new(refusal, refusal.to_string())
    }
}

/// Errors in the responses between replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// INCONSISTENT_CLUSTER_ID 104. Sent at the top level of the response.
    #[error("cluster id differs")]
    InconsistentClusterId,
    /// INVALID_REQUEST 42.
    #[error("request is invalid")]
    InvalidRequest,
    /// FENCED_LEADER_EPOCH 74: the sender's epoch is older than the receiver's.
    #[error("leader epoch is older than the receiver's")]
    FencedLeaderEpoch,
    /// UNKNOWN_LEADER_EPOCH 75: the sender's epoch is newer than the receiver's.
    #[error("leader epoch is newer than the receiver's")]
    UnknownLeaderEpoch,
    /// NOT_LEADER_OR_FOLLOWER 6.
    #[error("receiver is not the leader")]
    NotLeaderOrFollower,
    /// BROKER_NOT_AVAILABLE 8: the receiver is shutting down.
    #[error("receiver is shutting down")]
    BrokerNotAvailable,
    /// INVALID_VOTER_KEY 125: the request was meant for another replica.
    #[error("request was meant for another voter")]
    InvalidVoterKey,
    /// SNAPSHOT_NOT_FOUND 98.
    #[error("snapshot does not exist")]
    SnapshotNotFound,
    /// POSITION_OUT_OF_RANGE 99.
    #[error("position is outside the snapshot")]
    PositionOutOfRange,
    /// UNSUPPORTED_VERSION 35.
    #[error("version is not supported")]
    UnsupportedVersion,
    /// REQUEST_TIMED_OUT 7: a change of the voters is not possible yet, or its result is unknown.
    #[error("request timed out")]
    RequestTimedOut,
    /// DUPLICATE_VOTER 126.
    #[error("a voter has this id")]
    DuplicateVoter,
    /// VOTER_NOT_FOUND 127.
    #[error("no such voter")]
    VoterNotFound,
    /// Any other error code.
    #[error("error {0}")]
    Other(i16),
}

impl Refusal {
    /// Returns the error code of the Kafka protocol.
    pub fn code(self) -> i16 {
        match self {
            Self::InconsistentClusterId => 104,
            Self::InvalidRequest => 42,
            Self::FencedLeaderEpoch => 74,
            Self::UnknownLeaderEpoch => 75,
            Self::NotLeaderOrFollower => 6,
            Self::BrokerNotAvailable => 8,
            Self::InvalidVoterKey => 125,
            Self::SnapshotNotFound => 98,
            Self::PositionOutOfRange => 99,
            Self::UnsupportedVersion => 35,
            Self::RequestTimedOut => 7,
            Self::DuplicateVoter => 126,
            Self::VoterNotFound => 127,
            Self::Other(code) => code,
        }
    }

    /// Converts an error code of the Kafka protocol; `None` for 0.
    pub fn from_code(code: i16) -> Option<Self> {
        Some(match code {
            0 => return None,
            104 => Self::InconsistentClusterId,
            42 => Self::InvalidRequest,
            74 => Self::FencedLeaderEpoch,
            75 => Self::UnknownLeaderEpoch,
            6 => Self::NotLeaderOrFollower,
            8 => Self::BrokerNotAvailable,
            125 => Self::InvalidVoterKey,
            98 => Self::SnapshotNotFound,
            99 => Self::PositionOutOfRange,
            35 => Self::UnsupportedVersion,
            7 => Self::RequestTimedOut,
            126 => Self::DuplicateVoter,
            127 => Self::VoterNotFound,
            other => Self::Other(other),
        })
    }

    /// Returns true if the error belongs at the top level of the response, not to its partition.
    pub fn is_top_level(self) -> bool {
        self == Self::InconsistentClusterId
    }
}

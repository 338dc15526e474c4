//! Effects that the driver performs for the state machine, in order.
//!
//! Each output documents what must be durable before it. The driver completes an output before it performs the next
//! one, except [`Output::Flush`] and [`Output::Call`], which run in the background.

use kr_wire::ids::{LeaderEpoch, NodeId, Offset};

use crate::election::Election;
use crate::event::{CallId, FlushId, RequestId};
use crate::log_view::SnapshotId;
use crate::rpc::{FetchResponse, FetchSnapshotResponse, Request, Response};
use crate::voters::VoterSet;

/// Effect that the driver performs.
#[derive(Clone, Debug, PartialEq)]
pub enum Output {
    /// Write the quorum-state file. It must be durable (fsync) before any later output is performed: votes and epochs
    /// must survive a crash once another node has seen them.
    Persist(Election),
    /// Send a request. At most one [`crate::Event::Response`] may follow. The state machine has its own timeout, after
    /// which it ignores the response.
    Call {
        /// Receiver. [`crate::Raft::endpoints`] returns its addresses.
        to: NodeId,
        /// Id that [`crate::Event::Response`] must contain.
        id: CallId,
        /// Request to send.
        request: Request,
    },
    /// Send the response to a request.
    Reply {
        /// Id from [`crate::Event::Request`].
        id: RequestId,
        /// Complete response.
        response: Response,
    },
    /// Answer a fetch with whole record batches from the log. They may be unflushed and uncommitted.
    ReplyFetch {
        /// Id from [`crate::Event::Request`].
        id: RequestId,
        /// Response without the records.
        response: FetchResponse,
        /// First offset to read.
        from: Offset,
        /// Maximum number of bytes. The first batch is sent even if it is larger.
        max_bytes: i32,
    },
    /// Answer a FetchSnapshot request with bytes from the snapshot.
    ReplyFetchSnapshot {
        /// Id from [`crate::Event::Request`].
        id: RequestId,
        /// Response without the bytes.
        response: FetchSnapshotResponse,
        /// Maximum number of bytes to read. There may be fewer up to the end of the snapshot.
        max_bytes: i32,
    },
    /// Append a control batch with a LEADER_CHANGE record at `offset`, as the new leader.
    AppendLeaderChange {
        /// Epoch for the batch.
        epoch: LeaderEpoch,
        /// Current log end offset.
        offset: Offset,
        /// Id of the leader, which is this node.
        leader: NodeId,
        /// All voters.
        voters: Vec<NodeId>,
        /// Voters that granted their vote, including the leader.
        granting: Vec<NodeId>,
        /// If present, KRAFT_VERSION and KRAFT_VOTERS follow in the same batch, which then takes three offsets.
        voter_set: Option<VoterSet>,
    },
    /// Append a control batch with a KRAFT_VOTERS record at `offset`, as the leader (KIP-853).
    AppendVoters {
        /// Epoch for the batch.
        epoch: LeaderEpoch,
        /// Current log end offset.
        offset: Offset,
        /// New voters.
        voters: VoterSet,
        /// If true, KRAFT_VERSION comes first in the batch, which then takes two offsets.
        is_upgrade: bool,
    },
    /// Append the record batches of the current fetch response unchanged, up to `end`.
    ///
    /// The driver keeps the data of the response until it has performed all outputs of its event.
    AppendFetched {
        /// Id of the fetch.
        call: CallId,
        /// Log end offset after the append. Batches at or after this offset are dropped.
        end: Offset,
    },
    /// Remove all records at and after `to`, which is never below the high watermark.
    Truncate {
        /// New log end offset.
        to: Offset,
    },
    /// Flush the log to disk in the background, then send [`crate::Event::Flushed`]. Only one flush runs at a time.
    Flush {
        /// Id that [`crate::Event::Flushed`] must contain.
        id: FlushId,
        /// Current log end offset. All records below it will be durable.
        up_to: Offset,
    },
    /// Append the bytes of the current FetchSnapshot response to the partial snapshot file.
    ///
    /// If `position` is 0, start with an empty file.
    AppendSnapshot {
        /// Id of the request.
        call: CallId,
        /// Id of the snapshot.
        snapshot: SnapshotId,
        /// Current length of the file in bytes.
        position: i64,
    },
    /// Delete the partial snapshot file, if it exists.
    DropSnapshot {
        /// Id of the snapshot.
        snapshot: SnapshotId,
    },
    /// The partial snapshot file is complete: fsync and rename it, delete the whole log, start a new log at the end of
    /// the snapshot, and load the state from the snapshot. All this must be durable before the next output is
    /// performed. The next event must be [`crate::Event::SnapshotLoaded`].
    InstallSnapshot {
        /// Id of the snapshot.
        snapshot: SnapshotId,
    },
    /// Only at startup: delete the whole log and start a new one at the end of the latest snapshot, because the log
    /// does not contain all records that the snapshot covers. Older snapshots may be deleted. Must be durable before
    /// the next output is performed.
    RestartLog {
        /// Id of the latest snapshot.
        snapshot: SnapshotId,
    },
    /// High watermark: all records below this offset are committed. It never decreases.
    HighWatermark(Offset),
    /// The leader or the epoch has changed.
    LeaderChanged {
        /// Id of the leader, which may be this node, or `None` if there is none.
        leader: Option<NodeId>,
        /// Current epoch.
        epoch: LeaderEpoch,
    },
    /// This node is the leader and all records of earlier epochs are committed, so it may append records. Follows the
    /// [`Output::HighWatermark`] that passes `epoch_start`.
    BecameLeader {
        /// Epoch of the leader.
        epoch: LeaderEpoch,
        /// Offset of the epoch's LEADER_CHANGE record.
        epoch_start: Offset,
    },
    /// This node is no longer the leader. Follows each [`Output::BecameLeader`] exactly once. Appended records that are
    /// not committed yet may still be committed, or lost.
    LostLeadership {
        /// Epoch that the node led.
        epoch: LeaderEpoch,
    },
    /// The shutdown is complete. This is the last output.
    Stopped,
    /// An unrecoverable error occurred. This is the last output.
    Fatal {
        /// Description of the problem.
        reason: String,
    },
}

//! KRaft consensus as a state machine: it takes events and returns outputs, and uses no I/O and no clock.
//!
//! It elects the leader of `__cluster_metadata`, replicates the log and determines which records are committed
//! (KIP-595, 630, 853, 996, 1166). Of the records, it sees only the voter sets: the driver appends, reads and truncates
//! them.
//!
//! # Contract
//!
//! The driver creates a [`Raft`] from the state on disk. For each event, it calls [`Raft::handle`] and then performs
//! all outputs of [`Raft::poll_output`] in order, before it handles the next event or calls any other method.
//!
//! - [`Output::Persist`] and [`Output::InstallSnapshot`] must be on disk (fsync) before the next output is performed.
//! - Appends and truncations are synchronous but need not be durable. [`Output::Flush`] makes them durable in the
//!   background, and [`Event::Flushed`] reports the end of the flush.
//! - The fetch offset of a voter confirms that all records below it are flushed, so a voter sends its next fetch only
//!   after its flush. The leader counts only its own flushed records for the high watermark. Kafka counts the leader's
//!   log end offset, but flushes before it processes the next fetch, which has the same effect.
//! - A leader appends records at [`Raft::leader_position`] and reports them with [`Event::Appended`], between
//!   [`Output::BecameLeader`] and [`Output::LostLeadership`]. No other event may come between an append and its report.
//!   Several appends may be made and reported before the outputs are performed.
//! - Records may be applied only after [`Output::HighWatermark`] has passed them.
//! - [`Event::PeerLost`] is optional. It speeds up elections where a closed connection means that the node is dead.
//!
//! # Modules
//!
//! - `state`: the states and their transitions
//! - `vote`, `high_watermark`, `epochs`, `log_view`, `progress`, `snapshot`: rules
//! - `request`: handling of requests from other nodes
//! - `response`: handling of their responses
//! - `calling`: choice of the requests to send
//! - `voters`, `membership`: the voter sets in the log, and their meaning for this replica
//! - `request::voter_change`: changes of the voters, one at a time

mod calling;
mod calls;
mod config;
mod describe;
mod election;
mod epochs;
mod event;
mod flush;
mod high_watermark;
mod leading;
mod lifecycle;
mod log_view;
mod membership;
mod mutants;
mod output;
mod patience;
mod progress;
mod raft;
mod request;
mod response;
mod rpc;
mod snapshot;
mod state;
#[cfg(test)]
mod tests;
mod timers;
mod vote;
mod voters;

pub use config::{Config, Patience, Stored, Timers};
pub use describe::{QuorumView, ReplicaView, Role, Status};
pub use election::Election;
pub use event::{CallError, CallId, Event, FlushId, RequestId};
pub use log_view::{EpochEnd, Snapshot, SnapshotId};
#[cfg(any(test, feature = "mutants"))]
pub use mutants::Mutants;
pub use output::Output;
pub use raft::{LeaderPosition, Raft};
pub use rpc::{
    AddVoterRequest, BatchSpan, BeginQuorumEpochRequest, EndQuorumEpochRequest, Endpoint, FetchRequest,
    FetchResponse, FetchSnapshotRequest, FetchSnapshotResponse, Head, Refusal, RemoveVoterRequest,
    ReplicaKey, Request, Response, SeenHighWatermark, UpdateVoterRequest, VoteRequest, VoteResponse,
    VoterChangeError,
};
pub use voters::{KRAFT_VERSIONS, Voter, VoterSet};

//! Requests to a share coordinator and their responses, each for one share partition.
//!
//! The broker splits API requests and combines the responses.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::Offset;
use kr_wire::share_records::{SharePartitionKey, StateBatch};

/// Request about the state of one share partition.
#[derive(Clone, Debug, PartialEq)]
pub struct ShareStateRequest {
    /// The share partition.
    pub key: SharePartitionKey,
    /// Operation on its state.
    pub action: ShareStateAction,
}

/// Operation on the state of a share partition, with one case per API.
///
/// Epochs are as in the protocol: the coordinator rejects negative ones.
#[derive(Clone, Debug, PartialEq)]
pub enum ShareStateAction {
    /// Creates the state, or replaces it.
    Initialize {
        /// Epoch of the new state, which fences writers of older ones.
        state_epoch: i32,
        /// First offset to deliver; `None` leaves it to the leader of the share partition.
        start_offset: Option<Offset>,
    },
    /// Returns the state, and fences older leaders.
    Read {
        /// Epoch of the leader that reads.
        leader_epoch: i32,
    },
    /// Merges changes into the state.
    Write {
        /// Epoch of the state that the leader has read.
        state_epoch: i32,
        /// Epoch of the leader that writes.
        leader_epoch: i32,
        /// New start offset; `None` for no change.
        start_offset: Option<Offset>,
        /// Number of offsets from the start offset on whose delivery is complete; -1 if unknown.
        delivery_complete_count: i32,
        /// New delivery state of ranges of offsets.
        batches: Vec<StateBatch>,
    },
    /// Deletes the state, if there is any.
    Delete,
    /// Returns the state without its batches. Does not fence older leaders.
    ReadSummary,
}

/// Response of a share coordinator.
#[derive(Clone, Debug, PartialEq)]
pub enum ShareStateResponse {
    /// Response to `Initialize`, `Write` and `Delete`: the change is replicated.
    Done,
    /// Response to `Read`.
    State(ShareState),
    /// Response to `ReadSummary`.
    Summary(ShareStateSummary),
}

/// Response, or the error code of a rejected request.
pub type ShareStateResult = Result<ShareStateResponse, ErrorCode>;

/// State of a share partition, as its leader reads it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ShareState {
    /// Epoch of the state, to be sent with each write.
    pub state_epoch: i32,
    /// First offset that is not completely delivered; `None` if nothing was delivered yet.
    pub start_offset: Option<Offset>,
    /// Delivery state of ranges of offsets, ascending. Offsets in no range are available.
    pub batches: Vec<StateBatch>,
}

/// State of a share partition without the delivery state of its offsets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareStateSummary {
    /// Epoch of the state; 0 if there is no state.
    pub state_epoch: i32,
    /// Epoch of the last leader that read the state.
    pub leader_epoch: i32,
    /// First offset that is not completely delivered; `None` if there is no state, or nothing was delivered yet.
    pub start_offset: Option<Offset>,
    /// Number of offsets from the start offset on whose delivery is complete; -1 if unknown.
    pub delivery_complete_count: i32,
}

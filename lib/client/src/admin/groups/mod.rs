//! Groups of all types: classic groups, consumer groups (KIP-848), share groups (KIP-932) and Kafka Streams groups
//! (KIP-1071).
//!
//! There is one file per request or change. Values that exist only for some types are optional. Requests about many
//! groups are sent once to each coordinator, with all of its groups ([`coordinators`]).

mod commit;
mod committed;
mod coordinators;
mod delete;
mod describe;
mod lag;
mod list;
mod members;
mod positions;
mod share;

use kr_wire::error_code::ErrorCode;

use crate::attempt::Attempt;
use crate::error::Error;

pub use commit::NewOffset;
pub use committed::{CommittedOffset, Offsets};
pub(super) use coordinators::repeat;
pub use describe::{
    GroupDescription, GroupMember, GroupType, StreamsMemberTasks, Subtopology, TaskId, Tasks, Topology,
};
pub use lag::{LogRange, Position, Positions, TotalLag};
pub use list::GroupListing;
pub use members::{MemberName, RemovedMember};
pub use positions::{Bounds, ConsumedPartitions, Subscription};

/// Returns the error for a group that does not exist.
fn missing(what: Attempt) -> Error {
    Error::broker(what, ErrorCode::GROUP_ID_NOT_FOUND, None)
}

/// Returns true if the error of an item means that the whole request must be repeated, possibly on another coordinator.
fn is_of_coordinator(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::NOT_COORDINATOR
            | ErrorCode::COORDINATOR_NOT_AVAILABLE
            | ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
    )
}

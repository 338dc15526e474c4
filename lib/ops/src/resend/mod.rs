//! Sends dead letters back to the topics that their headers name, for `kr resend`.
//!
//! ```text
//! plan: reads the topic and selects records ─► review and confirmation ─► send: reads exactly these records again
//! ```
//! `headers` finds the origin of a dead letter, and `route` turns it into a record for a permitted target.
//! [`current`] leaves out the letters that would undo a later write.
//! `progress` is the state that a group keeps, so that no record is sent twice. [`write`](mod@write) sends one record that
//! the user has written or corrected. Both first look at the [keys](crate::keys) that the target already has.

pub mod cause;
pub mod current;
pub mod headers;
mod originals;
pub mod plan;
mod progress;
mod route;
pub mod send;
mod source;
pub mod tally;
pub mod write;

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_client::{StartAt, StopBefore};
use kr_wire::ids::{Offset, PartitionId};

use crate::topic::partition_set::PartitionSet;

pub use progress::translate_metadata;

/// Group that stores the progress, unless the user names another.
pub const DEFAULT_GROUP: &str = "kr-resend";

/// Records to send, and their destination.
#[derive(Clone, Debug)]
pub struct ResendRequest {
    /// Topic with the records.
    pub topic: Arc<str>,
    /// Part of the topic.
    pub scope: Scope,
    /// Selection by the result of earlier runs.
    pub history: History,
    /// Destination of the records.
    pub destination: Destination,
    /// Group that stores the progress.
    pub group: String,
    /// Positions of records that are left out.
    pub excluded: BTreeSet<(PartitionId, Offset)>,
}

/// Part of a topic.
#[derive(Clone, Debug)]
pub enum Scope {
    /// One record. If it is no dead letter, its destination is its own topic.
    Record(PartitionId, Offset),
    /// Records up to the current end of the partitions.
    Range {
        /// Partitions; all if empty.
        partitions: Vec<PartitionSet>,
        /// First position; by default, the first record.
        start: Option<StartAt>,
        /// Earlier end.
        stop: Option<StopBefore>,
        /// Maximum number of records to send.
        limit: Option<u64>,
    },
}

/// Selection of records by the result of earlier runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum History {
    /// Records that were not sent.
    Unsent,
    /// Records that may have been sent.
    Unconfirmed,
    /// All records.
    Any,
}

/// Destination of the selected records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Destination {
    /// Topic that the headers of each record name.
    Origin,
    /// This topic.
    Topic(Arc<str>),
    /// None. The records are only marked as done.
    Skip,
}

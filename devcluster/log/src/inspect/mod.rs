//! Reads single files of a log from start to end, for `kr decode`. Nothing is repaired, and a damaged file yields its intact parts.
//!
//! Memory is bounded, whatever the size of a file and the lengths in it.

mod batches;
mod entries;
mod lookahead;

use std::io;

pub use batches::{BatchReader, FileBatch};
pub use entries::{Entries, offset_index, producer_snapshot, time_index, transaction_index};

/// Reason why a part of a file cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum InspectError {
    /// The content is invalid or beyond a limit.
    #[error("damaged at position {position}: {reason}")]
    Damaged {
        /// Start of the batch or entry.
        position: u64,
        /// Description of the damage.
        reason: String,
    },
    /// The operating system has failed.
    #[error(transparent)]
    Io(#[from] io::Error),
}

fn damaged(position: u64, reason: impl ToString) -> InspectError {
    InspectError::Damaged { position, reason: reason.to_string() }
}

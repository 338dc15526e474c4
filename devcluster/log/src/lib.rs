//! Kafka's log on disk: segments, indexes, leader epochs, producer state and checkpoints.
//!
//! All operations are synchronous and access the disk through [`Disk`]. A [`Log`] writes only to the page cache. To
//! make data durable, a driver requests the files with [`Log::unflushed`], syncs them, and calls [`Log::flushed`].
//! Indexes, checkpoints and deletions are [`Chore`]s, which [`Housekeeping`] leaves to another thread.
//!
//! Apache Kafka can load directories written by this crate, and vice versa.

pub mod checkpoint;
pub mod clean_shutdown;
pub mod inspect;
pub mod layout;
pub mod meta_properties;
pub mod metadata_dir;
pub mod mutants;
pub mod partition_metadata;
pub mod testing;

mod cleaner;
mod config;
mod dir;
mod disk;
mod epoch_cache;
mod error;
mod housekeeping;
mod index;
mod lazy;
mod log;
mod piece;
mod producer_state;
mod scan;
mod segment;
mod tail_cache;
mod validate;

pub use cleaner::{CleanedSegment, CleanerLimits, Cleaning, CleaningId, CleaningStep, pause_after};
pub use config::{CleanupPolicy, Compression, LogConfig, TimestampType};
pub use disk::{
    BorrowedSocket, Chore, DirEntry, DirLock, Disk, DiskFile, FreeSpace, RealDisk, borrow_socket,
};
pub use epoch_cache::{EpochCache, EpochEnd, EpochStart};
pub use error::{AppendError, LogError, ReadError, RecordError};
pub use housekeeping::{ChoreMark, Housekeeping};
pub use index::AbortedTransaction;
pub use log::{
    Appended, Closing, DeletedSegment, DeletionReason, Dirt, FlushMark, FlushRequest, FoundTimestamp, Log,
    LogShape, OpenLog, Recovered,
};
pub use piece::{FileRange, Piece};
pub use producer_state::ProducerView;
pub use tail_cache::{Span, TailCache};
pub use validate::Origin;

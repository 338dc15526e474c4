//! Copies topics with their schemas and the committed offsets of their groups, for `kr copy`.
//!
//! ```text
//! cluster ─┐                                     ┌─► target::ClusterCopy, with a progress file per topic
//!          ├─► Source ─► reader ─► convert ─► Piece
//! archive ─┘                                     └─► backup::ArchiveCopy
//! ```
//! A [`Source`] fixes the [`Contents`] of a copy at its start. Its records travel as batches that can be produced as they
//! are, each with the offsets that its records have in the source. These offsets let a copy continue and translate committed
//! offsets. `compare` finds them again from the records of both sides, for `--verify` and for a copy without its file.

pub mod archive;
pub mod backup;
mod batch;
mod compare;
mod contents;
mod convert;
mod copied_keys;
mod known_ends;
mod losses;
mod mapping;
mod problems;
mod read_progress;
mod reader;
mod schemas;
mod selection;
mod source;
mod tally;
pub mod target;
mod tombstones;

pub use contents::{Contents, MatchedTopics, TopicState};
pub use selection::{GroupChoice, Selection};
pub use source::Source;
pub use tally::{TopicCopy, TranslatedOffset};

/// Topic in which a schema registry keeps its state.
pub const SCHEMAS_TOPIC: &str = "_schemas";

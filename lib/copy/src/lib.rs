//! Copies topics with their schemas and the committed offsets of their groups, for `kr copy`.
//!
//! ```text
//! cluster ─┐                                     ┌─► target::ClusterCopy, with a progress file per topic
//!          ├─► Source ─► reader ─► convert ─► Piece
//! archive ─┘                                     └─► archive::ArchiveCopy
//! ```
//! A [`Source`] fixes the [`Contents`] of a copy at its start. Its records travel as batches that can be produced as they
//! are, each with the offsets that its records have in the source. These offsets let a copy continue, translate committed
//! offsets, and compare both sides.

pub mod archive;
mod batch;
mod contents;
mod convert;
mod reader;
mod schemas;
mod source;
mod tally;
pub mod target;
mod verify;

pub use contents::Contents;
pub use source::{GroupChoice, Selection, Source};
pub use tally::{TopicCopy, TranslatedOffset};

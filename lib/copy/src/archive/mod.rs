//! Archives: files with the topics, schemas and committed offsets of a copy. `docs/reference/format.md` has their format.
//!
//! Each run of a copy appends to the file: contents, then schemas and records, then an end mark. An archive is read to
//! its end and checked before anything in it is used.

mod frame;
mod read;
mod replaced;
mod runs;
mod shortfalls;
mod stored;
#[cfg(test)]
mod tests;

pub use frame::starts_like_archive;
pub(crate) use frame::{EndMark, Frame, FrameWriter, RunFailure};
pub use read::{Archive, is_archive};
pub(crate) use read::{RecordFrames, first_run};
pub(crate) use replaced::{RenamedPart, Renaming};
pub(crate) use shortfalls::describe_stored_gap;

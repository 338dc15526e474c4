//! Compares the records of two partitions by their content, without the notes of a copy.
//!
//! ```text
//! read: both sides ─► digests: in a temporary file ─► align: pairs equal records ─► verdict: explains the others
//! ```

mod align;
mod digests;
mod read;
#[cfg(test)]
mod tests;
mod verdict;

pub(crate) use digests::{DigestList, DigestStore};
pub(crate) use read::{Sides, read_source, read_target};
pub(crate) use verdict::{Comparison, Rules};

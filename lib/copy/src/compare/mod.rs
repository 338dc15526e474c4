//! Compares the records of two partitions by their content, without the progress file of a copy.
//!
//! 1. [`read`] turns the records of both sides into [`digests`].
//! 2. [`align`] pairs the equal records in their order, like a diff of two files.
//! 3. [`pairing`] counts the pairs, and the records that only one side has.
//! 4. [`comparison`] decides with the [`rules`] of the partition which of those are [`differences`]. For a compacted
//!    partition, it asks [`keys`].

mod align;
mod comparison;
mod differences;
mod digests;
mod keys;
mod pairing;
mod read;
mod rules;
#[cfg(test)]
mod tests;

pub(crate) use comparison::Comparison;
pub(crate) use digests::{DigestList, DigestStore, PartitionDigests};
pub(crate) use pairing::Pairing;
pub(crate) use read::{DigestLists, read_source, read_target};
pub(crate) use rules::Rules;

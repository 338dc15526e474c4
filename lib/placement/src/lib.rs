//! Searches for an even assignment of partitions to brokers. It knows no names, strategies or requests: the planner in
//! `kr-ops` describes its choices as a [`layout::Layout`], and has the tests against an exhaustive search.
//!
//! This is a crate of its own so that it can be optimised for speed, while its caller is optimised for size.

pub mod chains;
pub mod disks;
mod greedy;
pub mod layout;

//! Undo of a change in the journal.
//!
//! [`entry`] finds the change, [`parts`] compares the cluster with it and sends the requests, and [`review`] determines the
//! risk. The other files handle one kind of change each.

mod acls;
mod credentials;
pub mod entry;
mod offsets;
pub mod parts;
mod quotas;
pub mod registry;
pub mod review;
pub mod undo_plan;
pub mod value;

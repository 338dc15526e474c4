//! Warnings, risk and effects of changes, with one file for each kind of change.
//!
//! Single commands, [`crate::apply`] and [`crate::undo`] call the same functions, so that a change gets the same review by
//! every route. A review may read the cluster, but changes nothing.

pub mod acls;
pub mod cancellation;
pub mod configs;
pub mod min_isr;
pub mod moves;
pub mod topics;

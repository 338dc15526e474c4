//! Random faults that a correct application survives, for `kr dev run --chaos`.
//!
//! [`schedule`] derives the faults from a seed, and [`run`] injects them. [`setup`] decides when they must wait.

pub(crate) mod run;
pub(crate) mod schedule;
mod setup;

//! Random faults that a correct application survives, for `kr dev run --chaos`.
//!
//! [`schedule`] derives the faults from a seed, and [`run`] injects them.

pub(crate) mod run;
pub(crate) mod schedule;

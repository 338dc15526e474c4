//! Runs a copy of a cluster on this machine: [`migration`] rehearses every phase with Apache Kafka, and [`embedded`]
//! prepares the result for `kr dev`.
//!
//! A copy never contacts the original. `stand_ins` replaces all addresses, Java gets no name server, and `isolation`
//! adds a network namespace where that is possible. The files and scripts come from `kr_migrate`, which also judges the
//! cluster. This crate prints nothing.

mod causes;
pub mod embedded;
mod error;
mod isolation;
mod layout;
mod log_errors;
pub mod migration;
mod processes;
mod stand_ins;

pub use error::Error;
pub use isolation::Isolation;
pub use log_errors::LogError;
pub use processes::{Distribution, FIRST_PORT};
pub use stand_ins::{Original, Replacement};

//! Runs Apache Kafka on this machine: [`migration`] rehearses every phase on a copy of ZooKeeper, and [`recovery`]
//! measures outages after a node is killed.
//!
//! The files and scripts come from `kr_migrate`, which also judges the cluster. This crate prints nothing.

mod error;
mod layout;
mod log_errors;
pub mod migration;
mod processes;
pub mod recovery;

pub use error::Error;
pub use processes::{Distribution, FIRST_PORT};

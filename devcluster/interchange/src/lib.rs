//! Moves a cluster between `kr dev` and Apache Kafka, which have the same files on disk.
//!
//! [`export`] writes a local cluster for Apache Kafka. [`Import`] creates a local cluster from Apache Kafka's log
//! directories. Both only read their source. Neither starts a node nor opens a connection.

mod copy;
mod detach;
mod error;
mod export;
mod import;
mod metadata_log;
#[cfg(test)]
mod tests;

pub use crate::copy::Transfer;
pub use crate::error::InterchangeError;
pub use crate::export::{ExportFormat, Exported, export};
pub use crate::import::Import;

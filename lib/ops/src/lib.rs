//! Operations on a Kafka cluster, without arguments or tables.
//!
//! Functions return plans, findings and results as values. The commands parse arguments, call this crate and print.

pub mod change;
pub mod denied;
pub mod error;
pub mod manifest;
pub mod observer;
pub mod report;

//! Moves a cluster between `kr dev` and Apache Kafka, which have the same files on disk.
//!
//! [`export`] writes a local cluster for Apache Kafka. [`Import`] creates a local cluster from Apache Kafka's log
//! directories. [`Snapshots`] keeps named copies of local clusters, and [`ForeignSettings`] reads the properties of
//! a broker. [`Container`] makes a cluster take the place of a broker in a container. All only read their source, and
//! none opens a connection.

mod container;
mod copy;
mod detach;
mod error;
mod export;
mod import;
mod metadata_log;
mod recovery;
mod settings;
mod snapshots;
#[cfg(test)]
mod tests;
mod voters;

pub use crate::container::{
    Container, ContainerCluster, StorageFormat, jaas_file, ready_lines, system_property,
};
pub use crate::copy::Transfer;
pub use crate::error::InterchangeError;
pub use crate::export::{ExportFormat, Exported, export};
pub use crate::import::{Import, Imported};
pub use crate::settings::ForeignSettings;
pub use crate::snapshots::{NamedSnapshot, Snapshot, SnapshotDraft, SnapshotInfo, Snapshots};

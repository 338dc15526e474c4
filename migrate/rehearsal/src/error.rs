//! Errors of rehearsals and of recovery measurements.

use std::path::PathBuf;

/// Reason why a rehearsal or a measurement cannot go on.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A directory does not contain the programs of Kafka and ZooKeeper.
    #[error("there is no Kafka with ZooKeeper in {}", .0.display())]
    NoDistribution(PathBuf),
    /// The directory for the files contains others.
    #[error("{} is not empty", .0.display())]
    NotEmpty(PathBuf),
    /// No broker is registered, has replicas or has a file.
    #[error("the cluster has no brokers")]
    NoBroker,
    /// The files of the nodes do not allow a migration, for this reason.
    #[error("cannot create the files for the migration: {0}")]
    Files(String),
    /// A port of a node is in use.
    #[error("cannot use port {port}")]
    Port {
        /// The port.
        port: u16,
        /// Error of the attempt to listen on it.
        source: std::io::Error,
    },
    /// The nodes did not start. Contains the last output of their script.
    #[error("cannot start the nodes of Kafka")]
    NotStarted(String),
    /// Another operation failed.
    #[error("{message}")]
    Failed {
        /// Description of the operation.
        message: String,
        /// Cause of the failure.
        source: Box<dyn std::error::Error + Send + Sync>,
    },
}

impl Error {
    /// Returns a function for `map_err` that describes the failed operation.
    pub(crate) fn failed<E: Into<Box<dyn std::error::Error + Send + Sync>>>(
        message: impl Into<String>,
    ) -> impl FnOnce(E) -> Self {
        move |source| Self::Failed { message: message.into(), source: source.into() }
    }
}

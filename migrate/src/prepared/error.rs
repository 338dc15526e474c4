//! Reasons why a folder cannot be used.

use std::io;
use std::path::PathBuf;

use kr_text::file::ReadError;

/// Failure of an operation on a folder.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// The file with the inputs is unreadable, damaged, or from a newer release.
    #[error("cannot use {}: {why}", file.display())]
    Invalid {
        /// Path of the file.
        file: PathBuf,
        /// Details.
        why: String,
        /// Advice, if there is any.
        hint: Option<&'static str>,
    },
    /// ZooKeeper belongs to another cluster than the folder.
    #[error("the folder {} belongs to cluster {own}, but ZooKeeper to {found}", folder.display())]
    OtherCluster {
        /// Path of the folder.
        folder: PathBuf,
        /// Cluster id of the folder.
        own: String,
        /// Cluster id in ZooKeeper.
        found: String,
    },
    /// The file of a node is missing or unreadable.
    #[error("cannot read the files of the migration")]
    NodeFile(#[source] ReadError),
    /// Another file cannot be read, written or removed.
    #[error("cannot {action} {}", path.display())]
    File {
        /// Verb for the operation.
        action: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// Error of the system.
        source: io::Error,
    },
}

impl FolderError {
    /// Returns advice for the operator.
    pub fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Invalid { hint, .. } => *hint,
            Self::OtherCluster { .. } => {
                Some("check the address and the chroot; use a new folder for another cluster")
            }
            Self::NodeFile(_) => {
                Some("restore the file; before the migration, `kr migrate prepare` writes it again")
            }
            Self::File { .. } => None,
        }
    }
}

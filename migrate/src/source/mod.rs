//! Sources of cluster metadata. ZooKeeper sources all return a [`Tree`](crate::tree::Tree) and KRaft sources the same
//! records, so that the rest of the code works with every source.

use std::io;
use std::path::{Path, PathBuf};

pub mod certificates;
pub mod disks;
pub mod dump;
mod jute;
pub mod kafka;
pub mod logs;
pub mod metadata_log;
pub mod names;
pub mod properties;
pub mod texts;
pub mod zk_files;
pub mod zk_servers;
pub mod zookeeper;

/// File or directory that cannot be read.
#[derive(Debug, thiserror::Error)]
#[error("cannot read {}", path.display())]
pub struct ReadError {
    /// Path of the file or directory.
    pub path: PathBuf,
    /// Cause of the error.
    pub source: io::Error,
}

impl ReadError {
    /// Returns a function that adds a path to the cause.
    fn at(path: &Path) -> impl Fn(io::Error) -> Self {
        move |source| Self { path: path.to_owned(), source }
    }
}

//! Reads the data directory of a ZooKeeper server: the newest valid snapshot, and the logs that are replayed over it.
//!
//! The files are never changed. The result is the tree as of the last transaction on disk, or as of an earlier one.
//! Damage that does not affect the result (an unfinished snapshot, an incomplete last entry) is reported as a note.
//! Damage that would make the result wrong (a gap in the log, no valid snapshot) is an error.

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use kr_text::causes::with_causes;

use crate::tree::Tree;

mod compressed;
mod follow;
mod members;
mod snapshot;
mod txn;
mod txn_log;
pub mod write;

pub use crate::source::jute::JuteError;
pub use follow::Followed;
pub use members::Members;
use snapshot::Snapshot;
pub use snapshot::SnapshotError;
use txn::Replay;
pub use txn::{Change, Transaction};
pub use txn_log::LogDamage;
use txn_log::LogReader;

/// Reason why no tree can be read from the files of a server.
#[derive(Debug, thiserror::Error)]
pub enum ZkFilesError {
    /// The directory cannot be listed.
    #[error("cannot list {}", path.display())]
    Directory {
        /// Path of the directory.
        path: PathBuf,
        /// Cause of the error.
        source: io::Error,
    },
    /// The directory contains neither a snapshot nor a log.
    #[error("{} contains neither a ZooKeeper snapshot nor a transaction log", path.display())]
    Nothing {
        /// Path of the directory.
        path: PathBuf,
    },
    /// No snapshot is valid. The error of the newest one is included.
    #[error("no snapshot is readable; the newest is {}", path.display())]
    NoSnapshot {
        /// Path of the newest snapshot.
        path: PathBuf,
        /// Error of the newest snapshot.
        source: SnapshotError,
    },
    /// Transactions are missing between two others.
    #[error(
        "transactions between 0x{last:x} and 0x{next:x} are missing before {}{}",
        path.display(),
        damage.as_ref().map(|damage| format!(": {damage}")).unwrap_or_default()
    )]
    Gap {
        /// Last transaction before the gap.
        last: i64,
        /// First transaction after the gap.
        next: i64,
        /// File that starts after the gap.
        path: PathBuf,
        /// Damage at the end of the previous file, if any.
        damage: Option<String>,
    },
}

/// Tree that was read from files, with information about its state.
#[derive(Debug)]
pub struct Loaded {
    /// Whole tree, including nodes outside the chroot of Kafka.
    pub tree: Tree,
    /// Last transaction that the tree contains.
    pub zxid: i64,
    /// Open sessions with their timeouts in milliseconds.
    pub sessions: BTreeMap<i64, i32>,
    /// Damage that does not affect the result.
    pub notes: Vec<String>,
}

/// Snapshots and logs of one server.
#[derive(Clone, Debug)]
pub struct ZkFiles {
    /// Snapshots by the zxid in their names, in ascending order.
    snapshots: Vec<(i64, PathBuf)>,
    logs: Vec<(i64, PathBuf)>,
}

impl ZkFiles {
    /// Finds the files in a `dataDir`, in its `version-2`, or in both a `dataDir` and a `dataLogDir`.
    ///
    /// # Errors
    /// Returns an error if a directory cannot be listed, or if there are neither snapshots nor logs.
    pub fn open(directories: &[&Path]) -> Result<Self, ZkFilesError> {
        let mut files = Self { snapshots: Vec::new(), logs: Vec::new() };
        for directory in directories {
            files.list(directory)?;
            let inner = directory.join("version-2");
            if inner.is_dir() {
                files.list(&inner)?;
            }
        }
        if files.snapshots.is_empty() && files.logs.is_empty() {
            let path = directories.first().copied().unwrap_or(Path::new("")).to_owned();
            return Err(ZkFilesError::Nothing { path });
        }
        files.snapshots.sort();
        files.logs.sort();
        Ok(files)
    }

    fn list(&mut self, directory: &Path) -> Result<(), ZkFilesError> {
        let failed = |source| ZkFilesError::Directory { path: directory.to_owned(), source };
        for entry in fs::read_dir(directory).map_err(failed)? {
            let path = entry.map_err(failed)?.path();
            let Some(name) = path.file_name().and_then(|name| name.to_str()) else { continue };
            if let Some(zxid) = name.strip_prefix("snapshot.").and_then(zxid_of) {
                self.snapshots.push((zxid, path));
            } else if let Some(zxid) = name.strip_prefix("log.").and_then(zxid_of) {
                self.logs.push((zxid, path));
            }
        }
        Ok(())
    }

    /// Returns the tree as of the last transaction on disk.
    ///
    /// # Errors
    /// Returns an error if no snapshot is valid or the log has a gap.
    pub fn load(&self) -> Result<Loaded, ZkFilesError> {
        self.load_until(i64::MAX)
    }

    /// Returns the tree as of the transaction `last`.
    ///
    /// Snapshots are taken while the server is running. Therefore a snapshot whose name is just below `last` may
    /// contain effects of later transactions.
    ///
    /// # Errors
    /// Returns an error if there is no valid snapshot up to `last` or the log has a gap.
    pub fn load_until(&self, last: i64) -> Result<Loaded, ZkFilesError> {
        let mut notes = Vec::new();
        let (mut replay, mut zxid) = self.newest_snapshot(last, &mut notes)?;
        let first = self.logs.iter().rposition(|(start, _)| *start <= zxid.saturating_add(1)).unwrap_or(0);
        let logs = self.logs.get(first..).unwrap_or_default();
        let mut damage: Option<String> = None;
        for (_, path) in logs.iter().take_while(|(start, _)| *start <= last) {
            let mut gap = None;
            let ended = each(path, |transaction| {
                if transaction.zxid > last {
                    return false;
                }
                if transaction.zxid > zxid {
                    if !follows(zxid, transaction.zxid) {
                        gap = Some(transaction.zxid);
                        return false;
                    }
                    replay.apply(&transaction);
                    zxid = transaction.zxid;
                }
                true
            });
            if let Some(next) = gap {
                return Err(ZkFilesError::Gap { last: zxid, next, path: path.clone(), damage });
            }
            damage = ended.err().map(|error| format!("{} {}", path.display(), with_causes(&error)));
            notes.extend(damage.clone());
        }
        Ok(Loaded { tree: replay.tree, zxid, sessions: replay.sessions, notes })
    }

    /// Returns the tree of the newest valid snapshot up to `last`, and its zxid.
    fn newest_snapshot(&self, last: i64, notes: &mut Vec<String>) -> Result<(Replay, i64), ZkFilesError> {
        let mut newest_error = None;
        for (zxid, path) in self.snapshots.iter().rev().filter(|(zxid, _)| *zxid <= last) {
            let read = compressed::open(path).map_err(|error| JuteError::Io(error).into());
            match read.and_then(Snapshot::read) {
                Ok(snapshot) => return Ok((snapshot.into(), *zxid)),
                Err(error) => {
                    notes.push(format!("ignoring snapshot {}: {}", path.display(), with_causes(&error)));
                    newest_error.get_or_insert((path.clone(), error));
                }
            }
        }
        // Without a snapshot, the logs must start with the first transaction.
        match newest_error {
            Some((path, source)) if self.logs.first().is_none_or(|(start, _)| *start > 1) => {
                Err(ZkFilesError::NoSnapshot { path, source })
            }
            _ => Ok((Replay::default(), 0)),
        }
    }

    /// Calls a function for every transaction in the logs, in order, until it returns false.
    ///
    /// # Errors
    /// Returns the damage of a log if it is not the last one.
    pub fn transactions(&self, mut visit: impl FnMut(Transaction) -> bool) -> Result<(), LogDamage> {
        for (index, (_, path)) in self.logs.iter().enumerate() {
            let mut stopped = false;
            let ended = each(path, |transaction| {
                stopped = !visit(transaction);
                !stopped
            });
            if stopped {
                return Ok(());
            }
            if index + 1 < self.logs.len() {
                ended?;
            }
        }
        Ok(())
    }
}

/// Calls a function for every transaction in one log until the log ends or the function returns false.
fn each(path: &Path, mut visit: impl FnMut(Transaction) -> bool) -> Result<(), LogDamage> {
    let mut reader = LogReader::new(compressed::open(path)?)?;
    while let Some(transaction) = reader.next()? {
        if !visit(transaction) {
            break;
        }
    }
    Ok(())
}

/// Returns true if no transaction can be missing between the two. The upper half of a zxid is the leader's epoch, the
/// lower half counts the transactions of that leader.
fn follows(last: i64, next: i64) -> bool {
    let epoch = last >> 32;
    let next_epoch = next >> 32;
    next_epoch > epoch || (next_epoch == epoch && next == last + 1)
}

fn zxid_of(suffix: &str) -> Option<i64> {
    let hex = suffix.strip_suffix(".gz").or_else(|| suffix.strip_suffix(".snappy")).unwrap_or(suffix);
    i64::from_str_radix(hex, 16).ok().filter(|zxid| *zxid >= 0)
}

#[cfg(test)]
mod tests;

//! Time at which the data that a node flushes really reaches the drive.
//!
//! After heavy writes of any program, a sync can wait for seconds behind other files. A start or a failover must not
//! wait for that. [`crate::FaultyDisk`] tracks what a node has flushed in any case, so an injected power loss has the same
//! result with every [`Syncs`].

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use kr_log::{Disk as _, RealDisk, layout};

/// Time for which deferred syncs are collected.
const DELAY: Duration = Duration::from_secs(1);

/// Small files of a log directory that an election or a start waits for, or that are written often.
const BOOKKEEPING: [&str; 7] = [
    layout::QUORUM_STATE,
    layout::META_PROPERTIES,
    layout::BOOTSTRAP_CHECKPOINT,
    layout::RECOVERY_POINT_CHECKPOINT,
    layout::LOG_START_CHECKPOINT,
    layout::HIGH_WATERMARK_CHECKPOINT,
    layout::CLEANER_CHECKPOINT,
];

/// Policy for syncs. Clones share their state.
#[derive(Clone, Debug, Default)]
pub enum Syncs {
    /// Every sync waits for the drive.
    #[default]
    Immediate,
    /// The metadata log, the quorum state, checkpoints and directories are synced in the background, a second later.
    /// Partitions and snapshots wait for the drive.
    Deferred(DeferredSyncs),
    /// Nothing is synced, because the data ends with the process.
    Skipped,
}

/// Syncs that are still to be done.
#[derive(Clone, Debug, Default)]
pub struct DeferredSyncs(Arc<Mutex<Pending>>);

#[derive(Debug, Default)]
struct Pending {
    files: BTreeSet<PathBuf>,
    dirs: BTreeSet<PathBuf>,
    has_thread: bool,
    /// Paths whose sync has failed. The next sync in their directory returns the error.
    failures: Vec<(PathBuf, io::Error)>,
}

impl Syncs {
    /// Returns true if the sync of a file must wait for the drive. Otherwise, call [`Syncs::defer_file`].
    pub(crate) fn waits_for(&self, file: &Path) -> bool {
        match self {
            Self::Immediate => true,
            Self::Deferred(_) => !is_deferred(file),
            Self::Skipped => false,
        }
    }

    /// Arranges for the sync of a file, if it needs one.
    pub(crate) fn defer_file(&self, file: &Path) -> io::Result<()> {
        let Self::Deferred(deferred) = self else { return Ok(()) };
        deferred.add(file.parent().unwrap_or(file), |pending| pending.files.insert(file.to_owned()))
    }

    /// Syncs the names in a directory.
    pub(crate) fn sync_dir(&self, disk: &RealDisk, dir: &Path) -> io::Result<()> {
        match self {
            Self::Immediate => disk.sync_dir(dir),
            Self::Deferred(deferred) => deferred.add(dir, |pending| pending.dirs.insert(dir.to_owned())),
            Self::Skipped => Ok(()),
        }
    }

    /// Does the deferred syncs now.
    pub fn finish(&self) {
        if let Self::Deferred(deferred) = self {
            deferred.sync();
        }
    }
}

fn is_deferred(file: &Path) -> bool {
    let is_in_metadata_dir = file.parent().is_some_and(|dir| dir.ends_with(layout::METADATA_DIR));
    // Snapshots are named `OFFSET-EPOCH.checkpoint`, and replace the log that they cover.
    let is_snapshot = file.file_name().is_some_and(|name| name.to_string_lossy().contains(".checkpoint"));
    BOOKKEEPING.iter().any(|name| file.ends_with(name)) || is_in_metadata_dir && !is_snapshot
}

impl DeferredSyncs {
    fn add(&self, dir: &Path, insert: impl FnOnce(&mut Pending) -> bool) -> io::Result<()> {
        let mut pending = self.lock();
        let is_own = |(path, _): &(PathBuf, io::Error)| path == dir || path.parent() == Some(dir);
        if let Some(index) = pending.failures.iter().position(is_own) {
            return Err(pending.failures.swap_remove(index).1);
        }
        if insert(&mut pending) && !pending.has_thread {
            let this = self.clone();
            thread::Builder::new().name("kr-sync".to_owned()).spawn(move || this.run())?;
            pending.has_thread = true;
        }
        Ok(())
    }

    /// Syncs until nothing is left.
    fn run(&self) {
        loop {
            thread::sleep(DELAY);
            self.sync();
            let mut pending = self.lock();
            if pending.files.is_empty() && pending.dirs.is_empty() {
                pending.has_thread = false;
                return;
            }
        }
    }

    fn sync(&self) {
        let mut pending = self.lock();
        let files = std::mem::take(&mut pending.files);
        let dirs = std::mem::take(&mut pending.dirs);
        drop(pending);

        let disk = RealDisk::new(1);
        let files =
            files.into_iter().map(|path| (disk.open(&path, false).and_then(|file| file.sync()), path));
        for (result, path) in files.chain(dirs.into_iter().map(|path| (disk.sync_dir(&path), path))) {
            // A file may have been renamed or deleted in the meantime.
            if let Some(error) = result.err().filter(|error| error.kind() != io::ErrorKind::NotFound) {
                self.lock().failures.push((path, error));
            }
        }
    }

    fn lock(&self) -> MutexGuard<'_, Pending> {
        // The values are valid even after another thread has panicked.
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_records_and_snapshots_wait_for_the_drive() {
        let syncs = Syncs::Deferred(DeferredSyncs::default());
        for (file, waits) in [
            ("/n/replication-offset-checkpoint", false),
            ("/n/__cluster_metadata-0/quorum-state", false),
            ("/n/__cluster_metadata-0/00000000000000000000.log", false),
            ("/n/__cluster_metadata-0/00000000000000000009-0000000001.checkpoint.part", true),
            ("/n/orders-0/00000000000000000000.log", true),
        ] {
            assert_eq!(syncs.waits_for(Path::new(file)), waits, "{file}");
            assert!(
                Syncs::Immediate.waits_for(Path::new(file)) && !Syncs::Skipped.waits_for(Path::new(file))
            );
        }
    }

    #[test]
    fn failed_sync_is_reported_by_the_next_one_in_its_directory() -> io::Result<()> {
        let (root, deferred) = (tempfile::tempdir()?, DeferredSyncs::default());
        deferred.lock().has_thread = true;
        let syncs = Syncs::Deferred(deferred);
        let path = |name: &str| root.path().join(name);
        // A directory cannot be opened for writing.
        std::fs::create_dir_all(path("a/quorum-state"))?;
        syncs.defer_file(&path("a/quorum-state"))?;
        syncs.defer_file(&path("b/deleted"))?;
        syncs.finish();
        syncs.defer_file(&path("b/deleted"))?;
        assert!(syncs.defer_file(&path("a/other")).is_err());
        Ok(())
    }
}

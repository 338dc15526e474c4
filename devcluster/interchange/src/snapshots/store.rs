//! Directory of all snapshots: finds, adds, replaces and deletes them, also while other processes do the same.
//!
//! Readers hold a shared lock on the directory, and a process that changes names holds an exclusive one. Entries that
//! begin with a dot are not snapshots: `.NAME.old` is one that is being replaced, and `.ID.tmp` is unfinished work.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use kr_devcluster::{ClusterDir, SNAPSHOT_INFO, State, foreign_files_in_snapshot, is_valid_name};
use kr_log::{Disk, RealDisk};
use kr_os::lock::{DirLock, is_locked};
use kr_os::refusals;

use super::content::{self, CopiedCluster, Snapshot};
use crate::copy::{Transfer, create_dir};
use crate::error::InterchangeError;

/// Snapshots of a user.
#[derive(Clone, Debug)]
pub struct Snapshots {
    dir: PathBuf,
}

/// Proof that the user has named a snapshot, which may thus be deleted or replaced. It is not valid for a later snapshot
/// with the same name.
#[derive(Debug, PartialEq, Eq)]
pub struct NamedSnapshot {
    name: String,
    dir: PathBuf,
    /// Content of the file with the time and the origin. A damaged snapshot may have none.
    description: Option<Vec<u8>>,
}

impl NamedSnapshot {
    /// Returns its directory.
    pub fn dir(&self) -> &Path {
        &self.dir
    }

    /// Returns the name of the cluster that it was saved from, if that can be read.
    pub fn cluster(&self) -> Option<String> {
        State::read(&self.dir).ok().flatten().map(|state| state.name)
    }
}

/// Snapshot that has no name yet. Dropping it deletes its files.
#[derive(Debug)]
pub struct SnapshotDraft {
    snapshots: Snapshots,
    dir: PathBuf,
    copied: Option<CopiedCluster>,
    /// Shows other processes that the directory is not left over.
    _lock: DirLock,
}

impl Snapshots {
    /// Returns the snapshots below the user's data directory.
    pub fn of(root: &Path) -> Self {
        Self { dir: root.join("snapshots") }
    }

    /// Returns the names of all snapshots, in order.
    ///
    /// # Errors
    /// Fails if the directory cannot be read.
    pub fn names(&self) -> Result<Vec<String>, InterchangeError> {
        let name = |entry: String| {
            entry
                .strip_prefix('.')
                .and_then(|rest| rest.strip_suffix(".old"))
                .map_or(entry.clone(), str::to_owned)
        };
        let mut names: Vec<String> = self.entries()?.into_iter().map(name).collect();
        names.retain(|name| self.path(name).is_some());
        names.sort();
        names.dedup();
        Ok(names)
    }

    /// Returns the directory of a snapshot, if it exists. A replacement that was interrupted leaves the old content.
    pub fn path(&self, name: &str) -> Option<PathBuf> {
        [self.dir.join(name), self.old(name)]
            .into_iter()
            .find(|dir| is_valid_name(name) && content::is_snapshot(dir))
    }

    /// Opens a snapshot.
    ///
    /// # Errors
    /// Fails if it does not exist, or cannot be read.
    pub fn open(&self, name: &str) -> Result<Snapshot, InterchangeError> {
        self.existing(name)?;
        let lock = self.lock(DirLock::shared)?;
        Snapshot::read(name, self.existing(name)?, lock)
    }

    /// Like [`Snapshots::path`].
    ///
    /// # Errors
    /// Fails if the snapshot does not exist.
    pub fn existing(&self, name: &str) -> Result<PathBuf, InterchangeError> {
        self.path(name).ok_or_else(|| {
            let hint =
                "list the snapshots with `kr dev snapshot list`, or create one with `kr dev snapshot save NAME`";
            InterchangeError::refused(format!("there is no snapshot \"{name}\""), hint)
        })
    }

    /// Returns the proof for a snapshot that the user has named.
    ///
    /// # Errors
    /// Fails if the snapshot does not exist.
    pub fn named(&self, name: &str) -> Result<NamedSnapshot, InterchangeError> {
        let dir = self.existing(name)?;
        let description = fs::read(dir.join(SNAPSHOT_INFO)).ok();
        Ok(NamedSnapshot { name: name.to_owned(), dir, description })
    }

    /// Takes the exclusive lock to change what has this name. Fails if that is a snapshot, and `proof` is not for it.
    /// Also fails if it has files that `kr` did not write.
    fn lock_name(&self, name: &str, proof: Option<&NamedSnapshot>) -> Result<DirLock, InterchangeError> {
        let lock = self.lock(DirLock::exclusive)?;
        if self.named(name).is_ok_and(|present| Some(&present) != proof) {
            let reason = format!("another process has just saved a snapshot \"{name}\"");
            return Err(InterchangeError::refused(reason, "check it with `kr dev snapshot list`"));
        }
        [self.dir.join(name), self.old(name)].iter().try_for_each(|dir| refuse_foreign_files(dir))?;
        Ok(lock)
    }

    /// Begins a snapshot, and deletes what killed processes have left.
    ///
    /// # Errors
    /// Fails if the directory cannot be written.
    pub fn draft(&self) -> Result<SnapshotDraft, InterchangeError> {
        create_dir(&self.dir)?;
        let _names = self.lock(DirLock::exclusive)?;
        for entry in self.entries()?.iter().filter(|entry| is_temporary(entry)) {
            let path = self.dir.join(entry);
            if matches!(is_locked(&path), Ok(false)) {
                // The next snapshot tries again.
                let _ = fs::remove_dir_all(path);
            }
        }
        let dir = self.temporary();
        create_dir(&dir)?;
        let lock = DirLock::exclusive(&dir).map_err(InterchangeError::at("lock", &dir))?;
        Ok(SnapshotDraft { snapshots: self.clone(), dir, copied: None, _lock: lock })
    }

    /// Deletes a snapshot, after the restores that are reading snapshots. Clusters that began with it keep their data.
    ///
    /// # Errors
    /// Fails if it was saved again in the meantime, or cannot be deleted.
    pub fn delete(&self, snapshot: NamedSnapshot) -> Result<(), InterchangeError> {
        let name = &snapshot.name;
        let _names = self.lock_name(name, Some(&snapshot))?;
        self.discard(&self.old(name))?;
        self.discard(&self.dir.join(name))
    }

    /// Deletes a directory if it exists. It loses its name first, so no part of it remains as a snapshot.
    fn discard(&self, dir: &Path) -> Result<(), InterchangeError> {
        let trash = self.temporary();
        match refusals::rename(dir, &trash) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            renamed => renamed
                .and_then(|()| refusals::remove_dir_all(trash))
                .map_err(InterchangeError::at("delete", dir)),
        }
    }

    fn entries(&self) -> Result<Vec<String>, InterchangeError> {
        match fs::read_dir(&self.dir) {
            Ok(entries) => {
                Ok(entries.flatten().filter_map(|entry| entry.file_name().into_string().ok()).collect())
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Vec::new()),
            Err(error) => Err(InterchangeError::at("read", &self.dir)(error)),
        }
    }

    fn lock(&self, take: fn(&Path) -> io::Result<DirLock>) -> Result<DirLock, InterchangeError> {
        take(&self.dir).map_err(InterchangeError::at("lock", &self.dir))
    }

    fn old(&self, name: &str) -> PathBuf {
        self.dir.join(format!(".{name}.old"))
    }

    fn temporary(&self) -> PathBuf {
        self.dir.join(format!(".{:016x}.tmp", rand::random::<u64>()))
    }
}

/// Returns true for a name from [`Snapshots::temporary`].
fn is_temporary(name: &str) -> bool {
    let id = name.strip_prefix('.').and_then(|name| name.strip_suffix(".tmp"));
    id.is_some_and(|id| id.len() == 16 && u64::from_str_radix(id, 16).is_ok())
}

/// Fails if a path exists, and is anything but a snapshot with only its own files.
fn refuse_foreign_files(dir: &Path) -> Result<(), InterchangeError> {
    if !dir.exists() {
        return Ok(());
    }
    if !content::is_snapshot(dir) {
        let reason = format!("{} exists, but is not a snapshot", dir.display());
        return Err(InterchangeError::refused(reason, "choose another name, or move it elsewhere"));
    }

    let foreign = foreign_files_in_snapshot(dir).map_err(InterchangeError::at("read", dir))?;
    match foreign.iter().min() {
        Some(path) => {
            let reason = format!("the snapshot contains {}, which kr did not write", path.display());
            Err(InterchangeError::refused(reason, "move or delete that file first"))
        }
        None => Ok(()),
    }
}

impl SnapshotDraft {
    /// Copies a cluster. The caller holds its lock, or has frozen it.
    ///
    /// # Errors
    /// Fails if a file cannot be copied.
    pub fn copy(mut self, cluster_dir: &ClusterDir, transfer: &Transfer) -> Result<Self, InterchangeError> {
        self.copied = Some(content::copy_cluster(cluster_dir, &self.dir, transfer)?);
        Ok(self)
    }

    /// Makes the copy durable and gives it a valid name. It takes the place of `earlier`, which has this name.
    ///
    /// # Errors
    /// Fails if the name is taken, or the directory cannot be written.
    pub fn commit(mut self, name: &str, earlier: Option<NamedSnapshot>) -> Result<(), InterchangeError> {
        content::describe(self.copied.take().expect("the cluster is copied first"), &self.dir)?;
        let snapshots = &self.snapshots;
        let disk = RealDisk::default();
        disk.sync_all(&self.dir).map_err(InterchangeError::at("write", &self.dir))?;

        let _names = snapshots.lock_name(name, earlier.as_ref())?;
        let target = snapshots.dir.join(name);
        let old = snapshots.old(name);
        let failed = InterchangeError::at("write", &target);
        if target.exists() {
            snapshots.discard(&old)?;
            refusals::rename(&target, &old).map_err(&failed)?;
        }
        refusals::rename(&self.dir, &target).and_then(|()| disk.sync_dir(&snapshots.dir)).map_err(failed)?;
        snapshots.discard(&old)
    }
}

impl Drop for SnapshotDraft {
    fn drop(&mut self) {
        // After a commit, there is nothing to delete.
        let _ = fs::remove_dir_all(&self.dir);
    }
}

//! Disk of one node that can be full, fail, or lose power.
//!
//! For each file it remembers where the data begins that was written since the last sync, which costs one atomic
//! operation per write. Nodes only append to files, so a power loss is a truncation at that position. Changes of names
//! and truncations always survive, as on a journaling file system. The simulator's disk also loses those.

use std::collections::BTreeMap;
use std::io;
use std::ops::Bound;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use kr_log::{BorrowedSocket, DirEntry, Disk, DiskFile, FreeSpace, RealDisk, layout};
use kr_os::errors::{disk_failed, disk_full};

use crate::syncs::Syncs;

/// Start of the unsynced data in a file that has none.
const SYNCED: u64 = u64::MAX;

/// Variable with which a disk reports its free space as its size. Tests set it, so that a full machine raises no alarm.
const EMPTY_DISK_VARIABLE: &str = "KR_TEST_EMPTY_DISK";

/// Defect of a directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum DiskDefect {
    /// Writes fail with `ENOSPC`. Files can still be read, synced and deleted.
    Full,
    /// All operations fail with `EIO`.
    Failed,
}

/// Disk of a node. It outlives the node's process, as the page cache does. Clones share their state.
#[derive(Clone, Debug)]
pub struct FaultyDisk {
    real: RealDisk,
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    syncs: Syncs,
    /// True if `defects` is not empty. It spares a healthy disk the lock.
    has_defects: AtomicBool,
    defects: Mutex<Vec<(PathBuf, DiskDefect)>>,
    has_failed: AtomicBool,
    /// Start of the unsynced data by file. All handles of a file share the value.
    unsynced_from: Mutex<BTreeMap<PathBuf, Arc<AtomicU64>>>,
}

/// Kind of an operation.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Operation {
    NeedsSpace,
    Other,
}

impl FaultyDisk {
    /// Creates a disk without defects. The files that exist count as synced.
    pub fn new(real: RealDisk, syncs: Syncs) -> Self {
        Self { real, shared: Arc::new(Shared { syncs, ..Shared::default() }) }
    }

    /// Gives exactly these directories a defect.
    pub fn set_defects(&self, defects: Vec<(PathBuf, DiskDefect)>) {
        let mut current = locked(&self.shared.defects);
        self.shared.has_defects.store(!defects.is_empty(), Ordering::Relaxed);
        *current = defects;
    }

    /// Returns true if a defect has made an operation fail since the last call.
    pub fn take_failure(&self) -> bool {
        self.shared.has_failed.swap(false, Ordering::Relaxed)
    }

    /// Removes the data that was never synced from all files, and returns its size in bytes. The node must have ended.
    ///
    /// # Errors
    /// Fails if a file cannot be truncated.
    pub fn lose_power(&self) -> io::Result<u64> {
        let files = std::mem::take(&mut *locked(&self.shared.unsynced_from));
        let mut lost = 0;
        for (path, from) in files {
            let from = from.load(Ordering::SeqCst);
            if from == SYNCED {
                continue;
            }
            let file = match self.real.open(&path, false) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                opened => opened?,
            };
            let len = file.len()?;
            if len > from {
                file.set_len(from)?;
                lost += len - from;
            }
        }
        Ok(lost)
    }

    /// Stops tracking a file, or the files below a directory, and returns them.
    fn forget(&self, path: &Path) -> Vec<(PathBuf, Arc<AtomicU64>)> {
        let mut files = locked(&self.shared.unsynced_from);
        let paths: Vec<PathBuf> = below(&files, path).map(|(path, _)| path.clone()).collect();
        paths.iter().filter_map(|path| files.remove_entry(path)).collect()
    }
}

/// Returns the entry of a file, or the entries below a directory.
fn below<'a, T>(
    files: &'a BTreeMap<PathBuf, T>,
    path: &'a Path,
) -> impl Iterator<Item = (&'a PathBuf, &'a T)> {
    let from_path = files.range::<Path, _>((Bound::Included(path), Bound::Unbounded));
    from_path.take_while(move |(other, _)| other.starts_with(path))
}

impl Shared {
    fn defect_of(&self, path: &Path) -> Option<DiskDefect> {
        if !self.has_defects.load(Ordering::Relaxed) {
            return None;
        }
        locked(&self.defects).iter().filter(|(dir, _)| path.starts_with(dir)).map(|(_, defect)| *defect).max()
    }

    fn check(&self, path: &Path, operation: Operation) -> io::Result<()> {
        let error = match self.defect_of(path) {
            Some(DiskDefect::Failed) => disk_failed(),
            Some(DiskDefect::Full) if operation == Operation::NeedsSpace => disk_full(),
            Some(DiskDefect::Full) | None => return Ok(()),
        };
        self.has_failed.store(true, Ordering::Relaxed);
        Err(error)
    }

    /// Checks an operation that needs space only if the path does not exist.
    fn check_creation(&self, path: &Path) -> io::Result<()> {
        let is_new = self.defect_of(path).is_some() && !path.exists();
        self.check(path, if is_new { Operation::NeedsSpace } else { Operation::Other })
    }
}

impl Disk for FaultyDisk {
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        match create {
            true => self.shared.check_creation(path)?,
            false => self.shared.check(path, Operation::Other)?,
        }
        let real = self.real.open(path, create)?;
        let mut files = locked(&self.shared.unsynced_from);
        let unsynced_from = files.entry(path.to_owned()).or_insert_with(|| Arc::new(SYNCED.into())).clone();
        Ok(Arc::new(FaultyFile { real, path: path.to_owned(), unsynced_from, shared: self.shared.clone() }))
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        self.shared.check(dir, Operation::Other)?;
        self.real.list(dir)
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        self.shared.check_creation(path)?;
        self.real.create_dir(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.shared.check(from, Operation::Other)?;
        self.real.rename(from, to)?;
        self.forget(to);
        let moved = self.forget(from).into_iter().map(|(path, unsynced_from)| {
            let rest = path.strip_prefix(from).into_iter().flat_map(Path::components);
            (to.components().chain(rest).collect::<PathBuf>(), unsynced_from)
        });
        locked(&self.shared.unsynced_from).extend(moved);
        Ok(())
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.shared.check(path, Operation::Other)?;
        self.real.remove_file(path).inspect(|()| drop(self.forget(path)))
    }

    fn remove_dir_all(&self, path: &Path) -> io::Result<()> {
        self.shared.check(path, Operation::Other)?;
        self.real.remove_dir_all(path).inspect(|()| drop(self.forget(path)))
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.shared.check(path, Operation::Other)?;
        self.shared.syncs.sync_dir(&self.real, path)
    }

    fn sync_all(&self, path: &Path) -> io::Result<()> {
        self.shared.check(path, Operation::Other)?;
        for (_, unsynced_from) in below(&locked(&self.shared.unsynced_from), path) {
            unsynced_from.store(SYNCED, Ordering::SeqCst);
        }
        if matches!(self.shared.syncs, Syncs::Skipped) { Ok(()) } else { self.real.sync_all(path) }
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.shared.check(path, Operation::Other)?;
        self.real.read(path)
    }

    fn exists(&self, path: &Path) -> bool {
        self.real.exists(path)
    }

    fn free_space(&self, path: &Path) -> io::Result<FreeSpace> {
        self.shared.check(path, Operation::Other)?;
        let mut space = self.real.free_space(path)?;
        if std::env::var_os(EMPTY_DISK_VARIABLE).is_some() {
            space.total = space.usable;
        }
        Ok(if self.shared.defect_of(path).is_some() { FreeSpace { usable: 0, ..space } } else { space })
    }

    fn put(&self, path: &Path, content: &[u8], sync: bool) -> io::Result<()> {
        self.shared.check(path, Operation::NeedsSpace)?;
        let waits = sync && self.shared.syncs.waits_for(path);
        if !waits && path.ends_with(layout::QUORUM_STATE) && self.real.exists(path) {
            overwrite(&*self.real.open(path, false)?, content)?;
        } else {
            self.real.put(path, content, waits)?;
        }
        if sync && !waits {
            self.shared.syncs.defer_file(path)?;
        }
        let unsynced_from = if sync { SYNCED } else { 0 };
        locked(&self.shared.unsynced_from).insert(path.to_owned(), Arc::new(unsynced_from.into()));
        Ok(())
    }
}

/// Replaces a line of JSON with one write, which a killed process cannot tear. Blanks cover the rest of a longer line.
///
/// An election waits for this. Before ext4 renames a file over another, it starts to write it to the drive, which takes seconds
/// if that is busy.
fn overwrite(file: &dyn DiskFile, line: &[u8]) -> io::Result<()> {
    let old_len = usize::try_from(file.len()?).unwrap_or_default();
    let mut padded = line.to_vec();
    padded.resize(old_len.max(line.len()), b' ');
    file.write_at(&padded, 0)
}

#[derive(Debug)]
struct FaultyFile {
    real: Arc<dyn DiskFile>,
    path: PathBuf,
    unsynced_from: Arc<AtomicU64>,
    shared: Arc<Shared>,
}

impl DiskFile for FaultyFile {
    fn read_at(&self, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        self.shared.check(&self.path, Operation::Other)?;
        self.real.read_at(buffer, at)
    }

    fn send_to(&self, socket: BorrowedSocket<'_>, at: u64, len: usize) -> io::Result<usize> {
        self.shared.check(&self.path, Operation::Other)?;
        self.real.send_to(socket, at, len)
    }

    fn write_at(&self, bytes: &[u8], at: u64) -> io::Result<()> {
        self.shared.check(&self.path, Operation::NeedsSpace)?;
        let written = self.real.write_at(bytes, at);
        // Marked after the write, so that a sync that began earlier does not count for it.
        self.unsynced_from.fetch_min(at, Ordering::SeqCst);
        written
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.shared.check(&self.path, Operation::Other)?;
        self.real.set_len(len)
    }

    fn reserve(&self, bytes: u64) -> io::Result<()> {
        self.shared.check(&self.path, Operation::NeedsSpace)?;
        self.real.reserve(bytes)
    }

    fn release(&self, from: u64, to: u64) -> io::Result<()> {
        self.shared.check(&self.path, Operation::Other)?;
        self.real.release(from, to)
    }

    fn len(&self) -> io::Result<u64> {
        self.shared.check(&self.path, Operation::Other)?;
        self.real.len()
    }

    fn sync(&self) -> io::Result<()> {
        self.shared.check(&self.path, Operation::Other)?;
        self.unsynced_from.store(SYNCED, Ordering::SeqCst);
        let syncs = &self.shared.syncs;
        if syncs.waits_for(&self.path) { self.real.sync() } else { syncs.defer_file(&self.path) }
    }
}

/// Locks a mutex, even if another thread panicked while it held the lock. The values are valid at any time.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn disk() -> (FaultyDisk, tempfile::TempDir) {
        (FaultyDisk::new(RealDisk::default(), Syncs::Skipped), tempfile::tempdir().expect("a directory"))
    }

    #[test]
    fn power_loss_keeps_exactly_the_synced_data() -> io::Result<()> {
        let (disk, root) = disk();
        let path = |name: &str| root.path().join(name);
        std::fs::write(path("old"), "before")?;
        disk.open(&path("old"), false)?.write_at(b"+after", 6)?;
        let log = disk.open(&path("log"), true)?;
        log.write_at(b"synced", 0)?;
        disk.open(&path("log"), false)?.sync()?;
        log.write_at(b"+lost", 6)?;
        disk.put(&path("index"), b"lost", false)?;
        disk.replace(&path("checkpoint"), b"kept")?;

        assert_eq!(disk.lose_power()?, 15);
        for (name, content) in [("old", "before"), ("log", "synced"), ("index", ""), ("checkpoint", "kept")] {
            assert_eq!(disk.read(&path(name))?, content.as_bytes(), "{name}");
        }
        assert_eq!(disk.lose_power()?, 0);
        Ok(())
    }

    #[test]
    fn unsynced_data_follows_renames_and_ends_with_a_sync_of_its_directory() -> io::Result<()> {
        let (disk, root) = disk();
        let path = |name: &str| root.path().join(name);
        for dir in ["t-1", "t-10", "u-0"] {
            disk.create_dir(&path(dir))?;
            disk.put(&path(dir).join("log"), b"data", false)?;
        }
        disk.rename(&path("t-1"), &path("moved"))?;
        disk.sync_all(&path("t-10"))?;
        disk.put(&path("u-0/cleaned"), b"compacted", true)?;
        disk.rename(&path("u-0/cleaned"), &path("u-0/log"))?;

        assert_eq!(disk.lose_power()?, 4);
        for (name, content) in [("moved/log", ""), ("t-10/log", "data"), ("u-0/log", "compacted")] {
            assert_eq!(disk.read(&path(name))?, content.as_bytes(), "{name}");
        }
        Ok(())
    }

    #[test]
    fn full_directory_refuses_writes_and_a_failed_one_also_reads() -> io::Result<()> {
        let (disk, root) = disk();
        let (dir, other) = (root.path().join("node-1"), root.path().join("node-1-dir-2"));
        disk.create_dir(&dir)?;
        let file = disk.open(&dir.join("log"), true)?;

        disk.set_defects(vec![(dir.clone(), DiskDefect::Full)]);
        disk.create_dir(&other)?;
        disk.open(&dir.join("log"), true)?.read_at(&mut [0], 0)?;
        assert_eq!(disk.free_space(&dir)?.usable, 0);
        assert!(!disk.take_failure());
        assert_eq!(file.write_at(b"x", 0).map_err(|error| error.kind()), Err(io::ErrorKind::StorageFull));
        assert!(disk.open(&dir.join("new"), true).is_err());
        assert!(disk.take_failure());

        disk.set_defects(vec![(dir, DiskDefect::Failed)]);
        assert!(file.read_at(&mut [0], 0).is_err() && file.sync().is_err());
        disk.set_defects(Vec::new());
        file.write_at(b"x", 0)
    }
}

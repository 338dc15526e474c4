//! In-memory disk for tests and the simulator, with a model of fsync and injected faults.
//!
//! The model implements the worst behaviour that POSIX allows. Content is durable only after [`DiskFile::sync`], and a
//! file name only after [`Disk::sync_dir`] of its directory. Neither implies the other. The handle of a renamed or
//! deleted file fails, as it may on a real disk. The behaviour is deterministic for a given seed.

mod chance;
mod content;
mod names;
mod windows_rules;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use crate::disk::refusals::Refusing;
use crate::disk::{DirEntry, Disk, DiskFile, FreeSpace};
pub(crate) use chance::Chance;
use content::Content;
use names::{Names, Node};
use windows_rules::WindowsRules;

/// Message of the errors that a [`MemDisk`] was told to return.
pub const INJECTED_FAULT: &str = "injected fault";

/// In-memory disk. Clones share the same data. [`MemDisk::fork`] creates an independent copy.
#[derive(Clone, Debug)]
pub struct MemDisk {
    state: Arc<Mutex<State>>,
}

/// Effect of a crash on data that was not synced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Crash {
    /// All data survives, because only the process was killed.
    Process,
    /// All data is lost, because of a power failure.
    Power,
    /// A random part survives. Each file keeps its first changes, and the last of these may be incomplete (too short,
    /// or with zeros instead of data). The first name changes also survive.
    Torn,
}

#[derive(Clone, Debug)]
struct State {
    names: Names,
    /// Contents by file number. Those of deleted files stay in the list, but are empty.
    files: Vec<Content>,
    chance: Chance,
    /// Number of operations that changed data or synced it.
    operations: u64,
    /// Number of directories that were listed and files that were read completely, whether they exist or not.
    lookups: u64,
    /// Number of the operation during which the process dies. This operation is only partly performed, and all later
    /// ones fail.
    dies_at: Option<u64>,
    /// Number of the operation that fails once, with its error.
    fails_at: Option<(u64, io::ErrorKind)>,
    /// Error with which all writes fail.
    failing: Option<io::ErrorKind>,
    capacity: u64,
    /// Incremented by each crash. Handles with an older number fail.
    incarnation: u64,
    windows: Option<WindowsRules>,
}

impl MemDisk {
    /// Creates an empty disk with a root directory.
    pub fn new(seed: u64) -> Self {
        let state = State {
            names: Names::default(),
            files: Vec::new(),
            chance: Chance(seed),
            operations: 0,
            lookups: 0,
            dies_at: None,
            fails_at: None,
            failing: None,
            capacity: u64::MAX,
            incarnation: 0,
            windows: None,
        };
        Self { state: Arc::new(Mutex::new(state)) }
    }

    /// Creates an empty disk that refuses renames and deletions as Windows does, and copes with that as the real disk does.
    pub fn with_windows_rules(seed: u64) -> Self {
        let disk = Self::new(seed);
        disk.state().windows = Some(WindowsRules::new(seed));
        disk
    }

    /// Creates an independent copy with the same content, faults and random numbers.
    pub fn fork(&self) -> Self {
        Self { state: Arc::new(Mutex::new(self.state().clone())) }
    }

    /// Simulates a crash: loses data that is not durable, removes all injected faults, and invalidates all open
    /// handles.
    pub fn crash(&self, how: Crash) {
        let state = &mut *self.state();
        state.incarnation += 1;
        (state.dies_at, state.fails_at, state.failing) = (None, None, None);
        let State { names, files, chance, .. } = state;
        match how {
            Crash::Process => {}
            Crash::Power => {
                names.crash(0);
                files.iter_mut().for_each(|file| file.crash(0, None));
            }
            Crash::Torn => {
                let kept = chance.below(names.pending() + 1);
                names.crash(kept);
                for file in files.iter_mut() {
                    let kept = chance.below(file.pending() + 1);
                    file.crash(kept, Some(chance));
                }
            }
        }
    }

    /// Returns the number of operations that changed data or synced it.
    pub fn operations(&self) -> u64 {
        self.state().operations
    }

    /// Returns the number of directories that were listed and files that were read completely, whether they exist or
    /// not.
    pub fn lookups(&self) -> u64 {
        self.state().lookups
    }

    /// Kills the process during the `n`-th operation from now on (0 is the next one). This operation is only partly
    /// performed. It and all later ones fail until [`MemDisk::crash`] is called.
    pub fn die_after(&self, n: u64) {
        let state = &mut *self.state();
        state.dies_at = Some(state.operations + n);
    }

    /// Makes the `n`-th operation from now on fail once, without any effect. `kind` is `StorageFull`, or `Other` for an
    /// I/O error.
    pub fn fail_after(&self, n: u64, kind: io::ErrorKind) {
        let state = &mut *self.state();
        state.fails_at = Some((state.operations + n, kind));
    }

    /// Makes all operations fail with this error, or none.
    pub fn set_failing(&self, kind: Option<io::ErrorKind>) {
        self.state().failing = kind;
    }

    /// Returns true if an injected fault is still pending.
    pub fn will_fail(&self) -> bool {
        let state = self.state();
        state.fails_at.is_some() || state.failing.is_some()
    }

    /// Removes the faults of [`MemDisk::fail_after`] and [`MemDisk::set_failing`].
    pub fn clear_failures(&self) {
        let state = &mut *self.state();
        (state.fails_at, state.failing) = (None, None);
    }

    /// Returns the total size of all files in bytes.
    pub fn used(&self) -> u64 {
        self.state().used()
    }

    /// Limits the total size of all files in bytes. Writes beyond it fail with `StorageFull`.
    pub fn set_capacity(&self, bytes: u64) {
        self.state().capacity = bytes;
    }

    /// Corrupts one byte of a file.
    pub fn flip(&self, path: &Path, at: u64) -> io::Result<()> {
        let state = &mut *self.state();
        let file = state.file_at(path)?;
        state.files[file].flip(at)
    }

    /// Waits until the rules of Windows, if they apply, allow a path to be deleted or to replace another one.
    fn wait_for_windows(&self, moved: &Path, replaced: Option<&Path>) -> io::Result<()> {
        let check = || self.state().windows.as_mut().map_or(Ok(()), |rules| rules.check(moved, replaced));
        self.insist(moved, &[moved, replaced.unwrap_or(moved)], check)
    }

    fn state(&self) -> MutexGuard<'_, State> {
        // The state is valid between calls, even after a panic in another test thread.
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Outcome of an operation that did not fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Completes,
    Crashes,
}

impl State {
    /// Counts an operation and applies the injected faults.
    fn operation(&mut self) -> io::Result<Outcome> {
        let number = self.operations;
        self.operations += 1;
        if let Some(dies_at) = self.dies_at {
            if number > dies_at {
                return Err(dead());
            }
            if number == dies_at {
                return Ok(Outcome::Crashes);
            }
        }
        if let Some((fails_at, kind)) = self.fails_at
            && number == fails_at
        {
            self.fails_at = None;
            return Err(injected(kind));
        }
        match self.failing {
            Some(kind) => Err(injected(kind)),
            None => Ok(Outcome::Completes),
        }
    }

    /// Performs an operation that is atomic. If the process dies during it, a random number decides if it takes effect.
    fn atomic_operation(&mut self, change: impl FnOnce(&mut Self) -> io::Result<()>) -> io::Result<()> {
        match self.operation()? {
            Outcome::Completes => change(self),
            Outcome::Crashes => {
                if self.chance.below(2) == 0 {
                    change(self)?;
                }
                Err(dead())
            }
        }
    }

    fn is_dead(&self) -> bool {
        self.dies_at.is_some_and(|dies_at| self.operations > dies_at)
    }

    fn file_at(&self, path: &Path) -> io::Result<usize> {
        if self.is_dead() {
            return Err(dead());
        }
        match self.names.find(path) {
            Some(Node::File(file)) => Ok(file),
            Some(Node::Dir) => Err(io::Error::new(io::ErrorKind::IsADirectory, path.display().to_string())),
            None => Err(not_found(path)),
        }
    }

    fn used(&self) -> u64 {
        self.files.iter().map(Content::len).sum()
    }

    /// Invalidates the handles of files that were renamed or deleted.
    fn invalidate_handles(&mut self, files: &[usize], emptied: bool) {
        for file in files {
            self.files[*file].invalidate_handles(emptied);
        }
    }
}

impl Refusing for MemDisk {
    fn may_pass(&self, error: &io::Error, _path: &Path) -> bool {
        error.kind() == io::ErrorKind::ResourceBusy
    }

    fn close_below(&self, path: &Path) {
        self.state().windows.iter_mut().for_each(|rules| rules.close_below(path));
    }

    fn pause(&self, _duration: Duration) {}
}

impl Disk for MemDisk {
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        let state = &mut *self.state();
        let file = match state.file_at(path) {
            Err(error) if create && error.kind() == io::ErrorKind::NotFound => {
                let file = state.files.len();
                state.atomic_operation(|state| {
                    state.names.create(path, Node::File(file))?;
                    state.files.push(Content::default());
                    Ok(())
                })?;
                file
            }
            found => found?,
        };

        let path = Arc::new(path.to_owned());
        state.windows.iter_mut().for_each(|rules| rules.add_handle(&path));
        Ok(Arc::new(MemFile {
            disk: self.clone(),
            path,
            file,
            incarnation: state.incarnation,
            name: state.files[file].name(),
        }))
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        let state = &mut *self.state();
        state.lookups += 1;
        if state.is_dead() {
            return Err(dead());
        }
        let children = state.names.children(dir).ok_or_else(|| not_found(dir))?;
        Ok(children
            .map(|(name, node)| match node {
                Node::Dir => DirEntry { name, is_dir: true, len: 0 },
                Node::File(file) => DirEntry { name, is_dir: false, len: state.files[file].len() },
            })
            .collect())
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        let state = &mut *self.state();
        let missing: Vec<PathBuf> =
            path.ancestors().take_while(|dir| state.names.find(dir).is_none()).map(Path::to_owned).collect();
        for dir in missing.iter().rev() {
            state.atomic_operation(|state| state.names.create(dir, Node::Dir))?;
        }
        Ok(())
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.wait_for_windows(from, Some(to))?;
        self.state().atomic_operation(|state| {
            let renamed = state.names.rename(from, to)?;
            state.invalidate_handles(&renamed.moved, false);
            state.invalidate_handles(&renamed.replaced, false);
            Ok(())
        })
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.wait_for_windows(path, None)?;
        let state = &mut *self.state();
        let file = state.file_at(path)?;
        state.atomic_operation(|state| {
            state.names.remove(path);
            state.invalidate_handles(&[file], false);
            Ok(())
        })
    }

    fn remove_dir_all(&self, path: &Path) -> io::Result<()> {
        self.wait_for_windows(path, None)?;
        self.state().atomic_operation(|state| match state.names.find(path) {
            Some(_) => {
                let removed = state.names.remove(path);
                state.invalidate_handles(&removed, false);
                Ok(())
            }
            None => Err(not_found(path)),
        })
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        let state = &mut *self.state();
        if state.names.find(path) != Some(Node::Dir) {
            return Err(not_found(path));
        }
        state.atomic_operation(|state| {
            let gone = state.names.sync(path);
            // These files can no longer reappear after a crash, so their memory is released.
            state.invalidate_handles(&gone, true);
            Ok(())
        })
    }

    fn sync_all(&self, path: &Path) -> io::Result<()> {
        let state = &mut *self.state();
        if state.names.find(path).is_none() {
            return Err(not_found(path));
        }
        state.atomic_operation(|state| {
            state.names.sync_all();
            state.files.iter_mut().for_each(Content::sync);
            Ok(())
        })
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        let state = &mut *self.state();
        state.lookups += 1;
        Ok(state.files[state.file_at(path)?].bytes().to_vec())
    }

    fn exists(&self, path: &Path) -> bool {
        self.state().names.find(path).is_some()
    }

    fn free_space(&self, _path: &Path) -> io::Result<FreeSpace> {
        let state = &*self.state();
        Ok(FreeSpace { usable: state.capacity.saturating_sub(state.used()), total: state.capacity })
    }
}

/// Handle of a file. It is valid until the file is renamed or deleted, or the disk crashes.
#[derive(Debug)]
struct MemFile {
    disk: MemDisk,
    path: Arc<PathBuf>,
    file: usize,
    incarnation: u64,
    name: u32,
}

impl MemFile {
    fn state(&self) -> io::Result<MutexGuard<'_, State>> {
        let state = self.disk.state();
        if state.incarnation != self.incarnation || state.is_dead() {
            return Err(dead());
        }
        if state.files[self.file].name() != self.name {
            return Err(not_found(&self.path));
        }
        Ok(state)
    }
}

impl DiskFile for MemFile {
    fn read_at(&self, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        let state = self.state()?;
        let bytes = state.files[self.file].bytes();
        let from = usize::try_from(at).unwrap_or(usize::MAX).min(bytes.len());
        let read = buffer.len().min(bytes.len() - from);
        buffer[..read].copy_from_slice(&bytes[from..from + read]);
        Ok(read)
    }

    fn write_at(&self, bytes: &[u8], at: u64) -> io::Result<()> {
        let mut guard = self.state()?;
        let state = &mut *guard;
        let outcome = state.operation()?;
        // The total size is only calculated if the capacity is limited, because that takes time proportional to the
        // number of files.
        if state.capacity < u64::MAX {
            let grows = (at + bytes.len() as u64).saturating_sub(state.files[self.file].len());
            if state.used() + grows > state.capacity {
                return Err(injected(io::ErrorKind::StorageFull));
            }
        }
        match outcome {
            Outcome::Completes => {
                state.files[self.file].write(bytes, at);
                Ok(())
            }
            Outcome::Crashes => {
                let done = state.chance.below(bytes.len() + 1);
                state.files[self.file].write(&bytes[..done], at);
                Err(dead())
            }
        }
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.state()?.atomic_operation(|state| {
            state.files[self.file].set_len(len);
            Ok(())
        })
    }

    fn len(&self) -> io::Result<u64> {
        Ok(self.state()?.files[self.file].len())
    }

    fn sync(&self) -> io::Result<()> {
        match self.state() {
            Ok(mut state) => state.atomic_operation(|state| {
                state.files[self.file].sync();
                Ok(())
            }),
            // The file was renamed or deleted, so there is nothing to sync.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        }
    }
}

fn dead() -> io::Error {
    io::Error::other("the process is dead")
}

fn injected(kind: io::ErrorKind) -> io::Error {
    io::Error::new(kind, INJECTED_FAULT)
}

fn not_found(path: &Path) -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, path.display().to_string())
}

#[cfg(test)]
mod tests;

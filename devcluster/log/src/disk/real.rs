//! [`Disk`] with `std::fs` and a limited number of open files.
//!
//! A handle stores its path and opens the file when it is used. If too many files are open, the one that was not used
//! for the longest time is closed (second-chance algorithm). Its handle reopens it when needed. This file also contains
//! Kafka's lock of a log directory.

use std::collections::VecDeque;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use kr_os::errors::too_many_open_files;
use kr_os::path::literal;
use kr_os::private_file::create_private_dir;
use system::Identity;

use super::refusals::Refusing;
#[cfg(unix)]
use super::unix as system;
#[cfg(windows)]
use super::windows as system;
use super::{BorrowedSocket, DirEntry, Disk, DiskFile, FreeSpace};

/// Disk of the operating system. Clones share the limit for open files.
#[derive(Clone, Debug)]
pub struct RealDisk {
    open: Arc<OpenFiles>,
}

impl RealDisk {
    /// Default limit for open files. With it, three nodes and their sockets fit into `ulimit -n 1024`.
    pub const DEFAULT_MAX_OPEN: usize = 192;

    /// Creates a disk that keeps at most `max_open` files open, but at least one.
    pub fn new(max_open: usize) -> Self {
        let files = OpenFiles { max: max_open.max(1), ring: Mutex::default() };
        Self { open: Arc::new(files) }
    }

    /// Locks a log directory as Kafka does: with a lock on its `.lock` file, until the value is dropped.
    ///
    /// The lock excludes other processes, including Apache Kafka.
    pub fn lock_dir(&self, dir: &Path) -> io::Result<DirLock> {
        let file = OpenOptions::new().create(true).truncate(false).write(true).open(dir.join(".lock"))?;
        system::lock(&file)?;
        Ok(DirLock { _file: file })
    }
}

impl Default for RealDisk {
    fn default() -> Self {
        Self::new(Self::DEFAULT_MAX_OPEN)
    }
}

/// Kafka's lock of a log directory. Dropping the value releases it.
#[derive(Debug)]
pub struct DirLock {
    _file: File,
}

impl Disk for RealDisk {
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        let handle = self.open.open(path, create)?;
        let file = Arc::new(Reopened {
            path: path.to_owned(),
            identity: Identity::of(&handle)?,
            handle: Mutex::new(Some(Arc::new(handle))),
            used: AtomicBool::new(true),
        });
        self.open.add(&file);
        Ok(Arc::new(RealFile { file, open: Arc::clone(&self.open) }))
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        let mut entries = Vec::new();
        for entry in fs::read_dir(literal(dir))? {
            let entry = entry?;
            let metadata = match system::metadata(&entry) {
                Ok(metadata) => metadata,
                // The file was deleted after the directory was listed.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                Err(error) => return Err(error),
            };
            let is_dir = metadata.is_dir();
            let len = if is_dir { 0 } else { metadata.len() };
            // Kafka's file names are always valid UTF-8, so other files are ignored.
            if let Ok(name) = entry.file_name().into_string() {
                entries.push(DirEntry { name, is_dir, len });
            }
        }
        entries.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(entries)
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        self.open.insist(path, &[], || create_private_dir(&literal(path)))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.open.insist(to, &[from, to], || fs::rename(literal(from), literal(to)))
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.open.insist(path, &[path], || fs::remove_file(literal(path)))
    }

    fn remove_dir_all(&self, path: &Path) -> io::Result<()> {
        self.open.insist(path, &[path], || fs::remove_dir_all(literal(path)))
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        system::sync_dir(&literal(path))
    }

    fn sync_all(&self, path: &Path) -> io::Result<()> {
        self.open.insist(path, &[], || system::sync_all(path))
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.open.insist(path, &[], || fs::read(literal(path)))
    }

    fn exists(&self, path: &Path) -> bool {
        literal(path).exists()
    }

    fn put(&self, path: &Path, content: &[u8], sync: bool) -> io::Result<()> {
        let mut temporary = path.as_os_str().to_owned();
        temporary.push(".tmp");
        let temporary = Path::new(&temporary);
        // This file is closed immediately, so it does not count towards the limit.
        let mut file = self.open.insist(path, &[], || File::create(literal(temporary)))?;
        file.write_all(content)?;
        if sync {
            system::sync(&file)?;
        }
        drop(file);
        self.rename(temporary, path)
    }

    fn free_space(&self, path: &Path) -> io::Result<FreeSpace> {
        system::free_space(path)
    }
}

/// Handle of a file, with the limit that it counts towards.
#[derive(Debug)]
struct RealFile {
    file: Arc<Reopened>,
    open: Arc<OpenFiles>,
}

/// File that is open or can be reopened.
#[derive(Debug)]
struct Reopened {
    path: PathBuf,
    identity: Identity,
    handle: Mutex<Option<Arc<File>>>,
    /// Set by each use, and cleared when the file is considered for closing (second chance).
    used: AtomicBool,
}

impl RealFile {
    fn handle(&self) -> io::Result<Arc<File>> {
        self.file.used.store(true, Ordering::Relaxed);
        let mut handle = locked(&self.file.handle);
        if let Some(open) = &*handle {
            return Ok(Arc::clone(open));
        }
        let opened = Arc::new(self.open.open(&self.file.path, false)?);
        if Identity::of(&opened)? != self.file.identity {
            // Compaction has replaced the file by a new one with the same name.
            return Err(io::ErrorKind::NotFound.into());
        }
        *handle = Some(Arc::clone(&opened));
        // `add` locks the handles of other files, so this lock must be released first to avoid a deadlock.
        drop(handle);
        self.open.add(&self.file);
        Ok(opened)
    }
}

impl DiskFile for RealFile {
    fn read_at(&self, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        let file = self.handle()?;
        let mut read = 0;
        while read < buffer.len() {
            match system::read_at(&file, &mut buffer[read..], at + read as u64) {
                Ok(0) => break,
                Ok(n) => read += n,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        Ok(read)
    }

    fn send_to(&self, socket: BorrowedSocket<'_>, at: u64, len: usize) -> io::Result<usize> {
        system::send(&*self.handle()?, socket, at, len)
    }

    fn write_at(&self, bytes: &[u8], at: u64) -> io::Result<()> {
        system::write_all_at(&*self.handle()?, bytes, at)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        let file = self.handle()?;
        self.open.insist(&self.file.path, &[], || file.set_len(len))
    }

    fn reserve(&self, bytes: u64) -> io::Result<()> {
        system::allocate(&*self.handle()?, 0..bytes, true)
    }

    fn release(&self, from: u64, to: u64) -> io::Result<()> {
        system::allocate(&*self.handle()?, from..to, false)
    }

    fn len(&self) -> io::Result<u64> {
        Ok(self.handle()?.metadata()?.len())
    }

    fn sync(&self) -> io::Result<()> {
        match self.handle() {
            Ok(file) => system::sync(&file),
            // The file was renamed or deleted after it had been closed, so there is nothing to sync.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            Err(error) => Err(error),
        }
    }
}

/// Open files, in the order in which they are considered for closing.
#[derive(Debug)]
struct OpenFiles {
    max: usize,
    ring: Mutex<VecDeque<Weak<Reopened>>>,
}

impl OpenFiles {
    /// Opens a file. If the process has no file descriptors left, closes all other files and tries again.
    fn open(&self, path: &Path, create: bool) -> io::Result<File> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(create).truncate(false);
        let open = || self.insist(path, &[], || options.open(literal(path)));
        match open() {
            Err(error) if error.raw_os_error() == too_many_open_files().raw_os_error() => {
                for file in locked(&self.ring).drain(..) {
                    if let Some(file) = file.upgrade() {
                        *locked(&file.handle) = None;
                    }
                }
                open()
            }
            opened => opened,
        }
    }

    /// Adds an opened file, and closes others above the limit.
    fn add(&self, file: &Arc<Reopened>) {
        let mut ring = locked(&self.ring);
        // Each iteration clears a flag or removes a file, so the loop ends after two rounds at the latest.
        while ring.len() >= self.max {
            let Some(oldest) = ring.pop_front() else { break };
            let Some(oldest) = oldest.upgrade() else { continue };
            if oldest.used.swap(false, Ordering::Relaxed) {
                ring.push_back(Arc::downgrade(&oldest));
            } else {
                *locked(&oldest.handle) = None;
            }
        }
        ring.push_back(Arc::downgrade(file));
    }
}

impl Refusing for OpenFiles {
    fn may_pass(&self, error: &io::Error, path: &Path) -> bool {
        kr_os::refusals::may_pass(error, &literal(path))
    }

    fn close_below(&self, path: &Path) {
        locked(&self.ring).retain(|file| match file.upgrade() {
            Some(file) if file.path.starts_with(path) => {
                *locked(&file.handle) = None;
                false
            }
            other => other.is_some(),
        });
    }

    fn pauses(&self) -> impl Iterator<Item = Duration> {
        kr_os::refusals::pauses()
    }

    fn note_failure(&self) {
        kr_os::refusals::note_failure();
    }

    #[expect(clippy::disallowed_methods, reason = "the real disk waits for other programs")]
    fn pause(&self, duration: Duration) {
        std::thread::sleep(duration);
    }
}

/// Locks a mutex, even if another thread panicked while it held the lock. The values are valid at any time.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests;

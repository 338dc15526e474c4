//! Disk access for logs: a trait with a few operations, and its implementation with `std::fs`.
//!
//! Paths are absolute. Only one owner may write to a file at a time, which is not checked. Content is durable only
//! after [`DiskFile::sync`], and file names only after [`Disk::sync_dir`]. The exception is [`Disk::replace`].

mod chore;
#[cfg(target_os = "linux")]
#[expect(clippy::disallowed_types, reason = "part of the real disk")]
mod linux;
#[cfg(all(unix, any(test, not(target_os = "linux"))))]
#[expect(clippy::disallowed_types, reason = "part of the real disk")]
mod portable;
#[expect(clippy::disallowed_types, reason = "this is the one place at which files are opened")]
mod real;
pub(crate) mod refusals;
#[cfg(unix)]
#[expect(clippy::disallowed_types, reason = "part of the real disk")]
mod unix;
#[cfg(windows)]
#[expect(clippy::disallowed_types, reason = "part of the real disk")]
mod windows;

use std::fmt::Debug;
use std::io;
use std::path::Path;
use std::sync::Arc;

pub use chore::Chore;
pub use real::{DirLock, RealDisk};
use rustix::fd::{AsFd, BorrowedFd};

/// Socket to which a file can be sent.
pub type BorrowedSocket<'a> = BorrowedFd<'a>;

/// Borrows a socket for [`DiskFile::send_to`].
pub fn borrow_socket(socket: &impl AsFd) -> BorrowedSocket<'_> {
    socket.as_fd()
}

/// File system. The simulator and the tests have their own implementation.
pub trait Disk: Send + Sync + Debug {
    /// Opens a file for reading and writing. With `create`, creates it if it does not exist.
    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>>;
    /// Lists a directory without its subdirectories, sorted by name.
    fn list(&self, dir: &Path) -> io::Result<Vec<DirEntry>>;
    /// Creates a directory and its missing parents. An existing directory is not an error.
    fn create_dir(&self, path: &Path) -> io::Result<()>;
    /// Renames a file or directory, and replaces an existing file. Open handles of a renamed file, or of files in a
    /// renamed directory, must not be used any more.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Deletes a file.
    fn remove_file(&self, path: &Path) -> io::Result<()>;
    /// Deletes a directory with its content.
    fn remove_dir_all(&self, path: &Path) -> io::Result<()>;
    /// Makes the file names in a directory durable.
    fn sync_dir(&self, path: &Path) -> io::Result<()>;
    /// Makes all files below a directory durable, with their names. It may sync more than that.
    fn sync_all(&self, path: &Path) -> io::Result<()>;
    /// Reads a whole file.
    fn read(&self, path: &Path) -> io::Result<Vec<u8>>;
    /// Returns true if a file or directory exists.
    fn exists(&self, path: &Path) -> bool;
    /// Returns the free space of the file system that contains a path.
    fn free_space(&self, path: &Path) -> io::Result<FreeSpace>;

    /// Performs a chore, now or later. All later operations see its effect.
    ///
    /// **Durability:** even a killed process loses the chores that are pending, until [`Disk::sync_dir`] is called.
    fn defer(&self, chore: Chore) -> io::Result<()> {
        chore.perform(self)
    }

    /// Replaces a file atomically: writes `<name>.tmp`, syncs it, renames it, and syncs the directory.
    ///
    /// **Durability:** the new content is durable when the function returns. Until then, the old content is.
    fn replace(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        self.put(path, content, true)?;
        match path.parent() {
            Some(dir) => self.sync_dir(dir),
            None => Ok(()),
        }
    }

    /// Writes `<name>.tmp` and renames it to `name`, so that a killed process leaves either the old or the new content.
    /// With `sync`, the content is durable before the rename, but the name is not.
    fn put(&self, path: &Path, content: &[u8], sync: bool) -> io::Result<()> {
        let mut temporary = path.as_os_str().to_owned();
        temporary.push(".tmp");
        let temporary = Path::new(&temporary);
        let file = self.open(temporary, true)?;
        file.set_len(0)?;
        file.write_at(content, 0)?;
        if sync {
            file.sync()?;
        }
        drop(file);
        self.rename(temporary, path)
    }
}

/// Open file. The real disk closes and reopens files as needed, so handles can be kept.
pub trait DiskFile: Send + Sync + Debug {
    /// Reads bytes at a position. Returns fewer than `buffer.len()` only at the end of the file.
    fn read_at(&self, buffer: &mut [u8], at: u64) -> io::Result<usize>;
    /// Sends as many bytes of the file to a socket as it accepts at once. Returns their number, or 0 at the end of the
    /// file. Disks in tests do not support this.
    fn send_to(&self, _socket: BorrowedSocket<'_>, _at: u64, _len: usize) -> io::Result<usize> {
        Err(io::ErrorKind::Unsupported.into())
    }
    /// Writes all bytes at a position. Extends the file if necessary.
    fn write_at(&self, bytes: &[u8], at: u64) -> io::Result<()>;
    /// Truncates the file, or extends it with zeros.
    fn set_len(&self, len: u64) -> io::Result<()>;
    /// Allocates disk space from the start of the file without changing its size. Does nothing if that is not
    /// supported.
    fn reserve(&self, _bytes: u64) -> io::Result<()> {
        Ok(())
    }
    /// Releases allocated space between two positions after the end of the file.
    fn release(&self, _from: u64, _to: u64) -> io::Result<()> {
        Ok(())
    }
    /// Returns the size in bytes.
    fn len(&self) -> io::Result<u64>;
    /// Returns true if the file is empty.
    fn is_empty(&self) -> io::Result<bool> {
        self.len().map(|len| len == 0)
    }
    /// Makes the content durable. Does nothing if the file was renamed or deleted in the meantime.
    fn sync(&self) -> io::Result<()>;
}

/// Entry of a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirEntry {
    /// File name without its path.
    pub name: String,
    /// True for directories.
    pub is_dir: bool,
    /// Size in bytes; 0 for directories.
    pub len: u64,
}

/// Size and free space of a file system, in bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FreeSpace {
    /// Free space for unprivileged processes.
    pub usable: u64,
    /// Total size.
    pub total: u64,
}

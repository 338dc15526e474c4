//! Locks with `flock`, which works for files and directories alike.
#![expect(clippy::disallowed_methods, reason = "this is the one place at which files are locked")]

use std::fs::{File, TryLockError};
use std::io;
use std::path::Path;

use rustix::fs::{OFlags, fcntl_getfl};

/// File or directory that can be locked.
#[derive(Debug)]
pub(crate) struct Lockable {
    pub(crate) file: File,
}

impl Lockable {
    #[expect(clippy::disallowed_macros, reason = "this crate is tested with debug assertions")]
    pub(crate) fn from_file(file: File) -> Self {
        debug_assert!(
            !fcntl_getfl(&file).is_ok_and(|flags| flags.contains(OFlags::APPEND)),
            "Windows can neither lock nor truncate a file that is only open for appending"
        );
        #[cfg(target_os = "linux")]
        debug_assert!(
            !fcntl_getfl(&file).is_ok_and(|flags| flags & (OFlags::ACCMODE | OFlags::PATH) == OFlags::RDONLY),
            "NFS gives no exclusive lock for a file that is only open for reading"
        );
        Self { file }
    }

    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        File::open(path).map(|file| Self { file })
    }

    pub(crate) fn try_lock(&self) -> Result<(), TryLockError> {
        self.file.try_lock()
    }

    pub(crate) fn try_lock_shared(&self) -> Result<(), TryLockError> {
        self.file.try_lock_shared()
    }

    pub(crate) fn lock(&self) -> io::Result<()> {
        self.file.lock()
    }

    pub(crate) fn lock_shared(&self) -> io::Result<()> {
        self.file.lock_shared()
    }

    pub(crate) fn unlock(&self) -> io::Result<()> {
        self.file.unlock()
    }
}

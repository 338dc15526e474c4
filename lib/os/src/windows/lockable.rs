//! Advisory locks, built from the mandatory ones of Windows.
//!
//! Nobody else can read locked bytes, so a file is locked at one byte far beyond its end. A directory has no bytes, and
//! could not be renamed with a lock file in it. So each has a byte in one file of the user, which does not exclude other users.

use std::fs::{self, File, TryLockError};
use std::os::windows::io::AsRawHandle;
use std::path::Path;
use std::{env, io};

use windows_sys::Win32::Foundation::ERROR_LOCK_VIOLATION;
use windows_sys::Win32::Storage::FileSystem::{
    LOCKFILE_EXCLUSIVE_LOCK, LOCKFILE_FAIL_IMMEDIATELY, LockFileEx, UnlockFileEx,
};
use windows_sys::Win32::System::IO::{OVERLAPPED, OVERLAPPED_0_0};

use super::calls::{check, has_code};
use super::file::FileId;

/// Position that no file reaches. All versions must agree on it, and on the positions of directories.
const BEYOND_CONTENT: u64 = 1 << 62;

/// File or directory that can be locked.
#[derive(Debug)]
pub(crate) struct Lockable {
    pub(crate) file: File,
    position: u64,
}

impl Lockable {
    pub(crate) fn from_file(file: File) -> Self {
        Self { file, position: BEYOND_CONTENT }
    }

    pub(crate) fn open(path: &Path) -> io::Result<Self> {
        if !path.is_dir() {
            return File::open(path).map(Self::from_file);
        }
        let FileId { volume, index } = FileId::from_path(path)?;
        Ok(Self { file: open_directory_locks()?, position: (index ^ (volume << 30)) % BEYOND_CONTENT })
    }

    pub(crate) fn try_lock(&self) -> Result<(), TryLockError> {
        self.try_lock_with(LOCKFILE_EXCLUSIVE_LOCK)
    }

    pub(crate) fn try_lock_shared(&self) -> Result<(), TryLockError> {
        self.try_lock_with(0)
    }

    pub(crate) fn lock(&self) -> io::Result<()> {
        self.lock_with(LOCKFILE_EXCLUSIVE_LOCK)
    }

    pub(crate) fn lock_shared(&self) -> io::Result<()> {
        self.lock_with(0)
    }

    pub(crate) fn unlock(&self) -> io::Result<()> {
        // SAFETY: as in `lock_with`.
        check(unsafe { UnlockFileEx(self.file.as_raw_handle(), 0, 1, 0, &mut self.range_start()) })
    }

    fn try_lock_with(&self, flags: u32) -> Result<(), TryLockError> {
        self.lock_with(flags | LOCKFILE_FAIL_IMMEDIATELY).map_err(|error| {
            if has_code(&error, ERROR_LOCK_VIOLATION) {
                TryLockError::WouldBlock
            } else {
                TryLockError::Error(error)
            }
        })
    }

    fn lock_with(&self, flags: u32) -> io::Result<()> {
        // SAFETY: the file is open and synchronous, so the call does not keep the pointer.
        check(unsafe { LockFileEx(self.file.as_raw_handle(), flags, 0, 1, 0, &mut self.range_start()) })
    }

    fn range_start(&self) -> OVERLAPPED {
        let mut start = OVERLAPPED::default();
        start.Anonymous.Anonymous =
            OVERLAPPED_0_0 { Offset: self.position as u32, OffsetHigh: (self.position >> 32) as u32 };
        start
    }
}

/// Opens the empty file whose bytes stand for directories. The account of a service may have no usable profile.
fn open_directory_locks() -> io::Result<File> {
    let dir = env::home_dir()
        .map(|home| home.join(r"AppData\Local\kr"))
        .filter(|dir| fs::create_dir_all(dir).is_ok());
    let path = dir.unwrap_or_else(env::temp_dir).join("kr-directories.lock");
    File::options().create(true).truncate(false).write(true).open(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Wine lets everybody read locked bytes, so this checks the range instead.
    #[test]
    fn lock_covers_no_byte_of_the_content() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let owner = Lockable::open(file.path()).unwrap();
        owner.try_lock().unwrap();

        let at = |position| Lockable { file: file.reopen().unwrap(), position }.try_lock().is_ok();
        assert_eq!([0, 1 << 32, BEYOND_CONTENT - 1, BEYOND_CONTENT].map(at), [true, true, true, false]);
    }
}

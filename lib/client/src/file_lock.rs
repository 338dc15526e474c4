//! Advisory file locks that end with their owner.
//!
//! Closing a file releases its lock only if no copy of the descriptor is left. A child process that another thread is
//! just starting has such a copy until it executes its program. So the lock is released explicitly.

use std::fs::{self, File, TryLockError};
use std::io;
use std::ops::{Deref, DerefMut};
use std::path::Path;
use std::time::Duration;

/// Pause between two attempts to take an [`UpdateLock`].
const RETRY_PAUSE: Duration = Duration::from_millis(10);
/// Number of attempts, which together take a minute.
const ATTEMPTS: u32 = 6_000;

/// File whose lock, if it has one, is released when it is dropped.
#[derive(Debug)]
pub struct LockableFile(pub File);

impl Deref for LockableFile {
    type Target = File;

    fn deref(&self) -> &File {
        &self.0
    }
}

impl DerefMut for LockableFile {
    fn deref_mut(&mut self) -> &mut File {
        &mut self.0
    }
}

impl Drop for LockableFile {
    fn drop(&mut self) {
        // If this fails, the lock ends when the last descriptor is closed.
        let _ = self.0.unlock();
    }
}

/// Lock that a command holds from reading a file until it has replaced it, so that no concurrent change is lost. It must
/// not be held while the user is asked. Readers need no lock, because [`crate::private_file`] replaces files atomically.
///
/// It locks the directory, which outlives the replaced file. If that is missing or supports no locks, nothing is locked.
/// So the only error is that another process has held the lock for a minute.
#[derive(Debug)]
#[must_use]
pub struct UpdateLock {
    _dir: Option<LockableFile>,
}

impl UpdateLock {
    /// Waits for the lock of a file, which need not exist. Follows symbolic links, and creates the directory.
    pub fn for_file(file: &Path) -> io::Result<Self> {
        let file = file.canonicalize().or_else(|_| std::path::absolute(file))?;
        let dir = file.parent().unwrap_or(&file);
        // The caller gets the error when it writes the file.
        let _ = fs::create_dir_all(dir);
        Self::for_dir_blocking(dir)
    }

    /// Waits for the lock of the files in a directory.
    pub async fn for_dir(dir: &Path) -> io::Result<Self> {
        for _ in 0..ATTEMPTS {
            match Self::try_lock(dir) {
                Some(lock) => return Ok(lock),
                None => tokio::time::sleep(RETRY_PAUSE).await,
            }
        }
        Err(still_locked(dir))
    }

    /// Like [`UpdateLock::for_dir`], but blocks the thread.
    pub fn for_dir_blocking(dir: &Path) -> io::Result<Self> {
        for _ in 0..ATTEMPTS {
            match Self::try_lock(dir) {
                Some(lock) => return Ok(lock),
                None => std::thread::sleep(RETRY_PAUSE),
            }
        }
        Err(still_locked(dir))
    }

    fn try_lock(dir: &Path) -> Option<Self> {
        let Ok(dir) = File::open(dir) else { return Some(Self { _dir: None }) };
        match dir.try_lock() {
            Ok(()) => Some(Self { _dir: Some(LockableFile(dir)) }),
            Err(TryLockError::WouldBlock) => None,
            Err(TryLockError::Error(_)) => Some(Self { _dir: None }),
        }
    }
}

fn still_locked(dir: &Path) -> io::Error {
    let message = format!("another process has locked {}; try again when it has ended", dir.display());
    io::Error::new(io::ErrorKind::TimedOut, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lock_ends_with_its_owner_although_a_child_has_the_descriptor() {
        let other = tempfile::NamedTempFile::new().unwrap();
        let owner = LockableFile(other.reopen().unwrap());
        owner.try_lock().unwrap();
        let _of_child = owner.try_clone().unwrap();
        assert!(other.as_file().try_lock().is_err());
        drop(owner);
        other.as_file().try_lock().unwrap();
    }

    #[tokio::test(start_paused = true)]
    async fn update_through_a_link_excludes_others_until_it_ends() {
        let home = tempfile::tempdir().unwrap();
        let dotfiles = tempfile::tempdir().unwrap();
        fs::write(dotfiles.path().join("config"), "").unwrap();
        std::os::unix::fs::symlink(dotfiles.path().join("config"), home.path().join("link")).unwrap();

        let lock = UpdateLock::for_file(&home.path().join("link")).unwrap();
        assert_eq!(UpdateLock::for_dir(dotfiles.path()).await.unwrap_err().kind(), io::ErrorKind::TimedOut);

        drop(lock);
        assert!(UpdateLock::for_dir(dotfiles.path()).await.is_ok());
    }
}

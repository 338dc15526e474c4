//! Advisory locks of files and directories, which end with their owner.
//!
//! Some file systems have no locks. A lock that decides who owns data then fails. One that only guards against a second
//! command is skipped, and [`skipped`] returns it for a warning.

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{self, Seek, SeekFrom};
use std::ops::{Deref, DerefMut};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use crate::system::lockable::Lockable;

/// Pause between two attempts to take an [`UpdateLock`].
const RETRY_PAUSE: Duration = Duration::from_millis(10);
/// Number of attempts, which together take a minute.
const ATTEMPTS: u32 = 6_000;

/// Paths that this process has used without a lock, with the error of the system.
static SKIPPED: Mutex<BTreeMap<PathBuf, String>> = Mutex::new(BTreeMap::new());

/// Returns the paths that this process has used without a lock, each with the error of the system.
pub fn skipped() -> BTreeMap<PathBuf, String> {
    SKIPPED.lock().unwrap_or_else(PoisonError::into_inner).clone()
}

/// File whose lock is released when it is dropped. Others can still read it. It must not be open for appending.
///
/// Closing a file releases its lock only if no copy of the descriptor is left. A child process that another thread is
/// just starting has such a copy until it executes its program. So the lock is released explicitly.
#[derive(Debug)]
pub struct LockedFile(Lockable);

impl LockedFile {
    /// Takes the exclusive lock of a file. Returns `None` if another process holds it.
    ///
    /// # Errors
    /// Fails if the file system has no locks.
    pub fn try_lock(file: File) -> io::Result<Option<Self>> {
        let file = Lockable::from_file(file);
        Ok(was_taken(file.try_lock())?.then(|| Self(file)))
    }

    /// Like [`LockedFile::try_lock`], but adds the path to [`skipped`] if the file system has no locks.
    pub fn try_lock_or_warn(file: File, path: &Path) -> Option<Self> {
        Self::take_or_warn(Lockable::from_file(file), path)
    }

    fn take_or_warn(file: Lockable, path: &Path) -> Option<Self> {
        let is_usable = was_taken(file.try_lock()).unwrap_or_else(|error| {
            SKIPPED.lock().unwrap_or_else(PoisonError::into_inner).insert(path.to_owned(), error.to_string());
            true
        });
        is_usable.then(|| Self(file))
    }
}

impl Deref for LockedFile {
    type Target = File;

    fn deref(&self) -> &File {
        &self.0.file
    }
}

impl DerefMut for LockedFile {
    fn deref_mut(&mut self) -> &mut File {
        &mut self.0.file
    }
}

impl Drop for LockedFile {
    fn drop(&mut self) {
        // If this fails, the lock ends when the last descriptor is closed.
        let _ = self.0.unlock();
    }
}

/// Cuts a file, and continues to write at its new end. A locked file has one writer, so this replaces appending.
pub fn truncate(mut file: &File, length: u64) -> io::Result<()> {
    file.set_len(length)?;
    file.seek(SeekFrom::Start(length)).map(drop)
}

fn was_taken(attempt: Result<(), TryLockError>) -> io::Result<bool> {
    match attempt {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Returns true if somebody holds the exclusive lock of a file or directory. Creates no file.
pub fn is_locked(path: &Path) -> io::Result<bool> {
    let probe = LockedFile(Lockable::open(path)?);
    Ok(!was_taken(probe.0.try_lock_shared())?)
}

/// Returns true if somebody holds a shared lock of a file or directory. Creates no file.
pub fn is_shared(path: &Path) -> io::Result<bool> {
    let probe = LockedFile(Lockable::open(path)?);
    // Another caller of this function may hold the exclusive lock.
    Ok(!was_taken(probe.0.try_lock())? && was_taken(probe.0.try_lock_shared())?)
}

/// Lock of a directory, for which the caller waits without a time limit. It fails if the file system has no locks.
#[derive(Debug)]
#[must_use]
pub struct DirLock {
    _dir: LockedFile,
}

impl DirLock {
    /// Waits until nobody else holds a lock.
    pub fn exclusive(dir: &Path) -> io::Result<Self> {
        let dir = Lockable::open(dir)?;
        dir.lock().map(|()| Self { _dir: LockedFile(dir) })
    }

    /// Waits until nobody holds the exclusive lock.
    pub fn shared(dir: &Path) -> io::Result<Self> {
        let dir = Lockable::open(dir)?;
        dir.lock_shared().map(|()| Self { _dir: LockedFile(dir) })
    }
}

/// Lock that a command holds from reading a file until it has replaced it, so that no concurrent change is lost. It must
/// not be held while the user is asked. Readers need no lock, because [`crate::private_file`] replaces files atomically.
///
/// It locks the directory, which outlives the replaced file. It fails if that cannot be opened, or if another process
/// has held the lock for a minute. Without locks in the file system, the directory is added to [`skipped`].
#[derive(Debug)]
#[must_use]
pub struct UpdateLock {
    /// `None` if there is no such directory. Then no file can be changed, and the caller's write reports why.
    _dir: Option<LockedFile>,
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
            match Self::try_lock(dir)? {
                Some(lock) => return Ok(lock),
                None => tokio::time::sleep(RETRY_PAUSE).await,
            }
        }
        Err(still_locked(dir))
    }

    /// Like [`UpdateLock::for_dir`], but blocks the thread.
    pub fn for_dir_blocking(dir: &Path) -> io::Result<Self> {
        for _ in 0..ATTEMPTS {
            match Self::try_lock(dir)? {
                Some(lock) => return Ok(lock),
                None => std::thread::sleep(RETRY_PAUSE),
            }
        }
        Err(still_locked(dir))
    }

    fn try_lock(dir: &Path) -> io::Result<Option<Self>> {
        if !dir.is_dir() {
            return Ok(Some(Self { _dir: None }));
        }
        let locked = LockedFile::take_or_warn(Lockable::open(dir)?, dir);
        Ok(locked.map(|dir| Self { _dir: Some(dir) }))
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
        let file = tempfile::NamedTempFile::new().unwrap();
        let owner = LockedFile::try_lock(file.reopen().unwrap()).unwrap().unwrap();
        let _of_child = owner.try_clone().unwrap();
        assert!(is_locked(file.path()).unwrap());
        assert!(LockedFile::try_lock(file.reopen().unwrap()).unwrap().is_none());
        drop(owner);
        assert!(!is_locked(file.path()).unwrap());
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn lock_that_the_system_refuses_fails_or_is_reported() {
        use rustix::fs::{Mode, OFlags};

        let file = tempfile::NamedTempFile::new().unwrap();
        let path = file.path();
        // Linux cannot lock a descriptor of this kind.
        let without_locks = || File::from(rustix::fs::open(path, OFlags::PATH, Mode::empty()).unwrap());

        let _owner = LockedFile::try_lock_or_warn(file.reopen().unwrap(), path).unwrap();
        assert!(LockedFile::try_lock_or_warn(file.reopen().unwrap(), path).is_none());
        assert!(LockedFile::try_lock(without_locks()).is_err());
        assert!(!skipped().contains_key(path));

        assert!(LockedFile::try_lock_or_warn(without_locks(), path).is_some());
        assert!(skipped().contains_key(path));
    }

    #[test]
    fn locked_file_can_be_read_and_truncated() {
        use std::io::Write;

        let file = tempfile::NamedTempFile::new().unwrap();
        let mut owner = LockedFile::try_lock(file.reopen().unwrap()).unwrap().unwrap();
        owner.write_all(b"whole, ha").unwrap();
        truncate(&owner, 5).unwrap();
        owner.write_all(b"!").unwrap();
        assert_eq!(fs::read(file.path()).unwrap(), b"whole!");
    }

    #[test]
    fn locked_directory_stays_empty_and_can_be_renamed() {
        let root = tempfile::tempdir().unwrap();
        let [draft, named] = ["draft", "named"].map(|name| root.path().join(name));
        fs::create_dir(&draft).unwrap();

        let lock = DirLock::exclusive(&draft).unwrap();
        assert!(UpdateLock::try_lock(&draft).unwrap().is_none());
        assert!(!is_locked(root.path()).unwrap());
        assert_eq!(fs::read_dir(&draft).unwrap().count(), 0);
        fs::rename(&draft, &named).unwrap();
        drop(lock);

        let _readers = [DirLock::shared(&named).unwrap(), DirLock::shared(&named).unwrap()];
        assert!(UpdateLock::try_lock(&named).unwrap().is_none());
    }

    #[tokio::test(start_paused = true)]
    #[cfg(unix)]
    async fn update_through_a_link_excludes_others_until_it_ends() {
        let home = tempfile::tempdir().unwrap();
        let dotfiles = tempfile::tempdir().unwrap();
        fs::write(dotfiles.path().join("config"), "").unwrap();
        crate::file::symlink(dotfiles.path().join("config"), home.path().join("link")).unwrap();

        let lock = UpdateLock::for_file(&home.path().join("link")).unwrap();
        assert_eq!(UpdateLock::for_dir(dotfiles.path()).await.unwrap_err().kind(), io::ErrorKind::TimedOut);

        drop(lock);
        assert!(UpdateLock::for_dir(dotfiles.path()).await.is_ok());
    }
}

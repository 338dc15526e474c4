//! Advisory file locks that end with their owner.
//!
//! Closing a file releases its lock only if no copy of the descriptor is left. A child process that another thread is
//! just starting has such a copy until it executes its program. So the lock is released explicitly.

use std::fs::File;
use std::ops::{Deref, DerefMut};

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
}

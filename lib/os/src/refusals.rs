//! Repeats file operations that Windows refuses for a moment, also in folders that it shares with a container.
//!
//! A virus scanner or an indexer opens each new file, and meanwhile neither the file nor its directories can be renamed.

use std::path::Path;
use std::time::Duration;
use std::{fs, io, iter, thread};

use crate::errors::may_be_in_use;
use crate::file::is_writable;

/// Returns the pauses between the attempts, which together take five seconds.
pub fn pauses() -> impl Iterator<Item = Duration> {
    [0, 1, 2, 4, 8, 16, 32].into_iter().chain(iter::repeat_n(50, 100)).map(Duration::from_millis)
}

/// Returns true if an operation on a path may succeed later. It cannot in a directory that this user must not change.
pub fn may_pass(error: &io::Error, path: &Path) -> bool {
    may_be_in_use(error) && path.parent().is_some_and(|dir| is_writable(&dir.join(".")))
}

/// Like [`fs::rename`], but waits while the file is in use.
pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    repeat(to.as_ref(), || fs::rename(&from, &to))
}

/// Like [`fs::remove_file`], but waits while the file is in use.
pub fn remove_file(path: impl AsRef<Path>) -> io::Result<()> {
    repeat(path.as_ref(), || fs::remove_file(&path))
}

/// Like [`fs::remove_dir_all`], but waits while a file is in use.
pub fn remove_dir_all(dir: impl AsRef<Path>) -> io::Result<()> {
    repeat(dir.as_ref(), || fs::remove_dir_all(&dir))
}

fn repeat(path: &Path, mut operation: impl FnMut() -> io::Result<()>) -> io::Result<()> {
    for pause in pauses() {
        match operation() {
            Err(error) if may_pass(&error, path) => thread::sleep(pause),
            result => return result,
        }
    }
    operation()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_refusals_in_a_writable_directory_are_repeated() {
        let dir = tempfile::tempdir().unwrap();
        let succeeds_after = |kind: io::ErrorKind, file| {
            let mut results = [Err(kind.into()), Err(kind.into()), Ok(())].into_iter();
            repeat(&dir.path().join(file), || results.next().unwrap()).is_ok()
        };
        assert!(succeeds_after(io::ErrorKind::PermissionDenied, "file"));
        assert!(!succeeds_after(io::ErrorKind::PermissionDenied, "missing/file"));
        assert!(!succeeds_after(io::ErrorKind::StorageFull, "file"));
    }
}

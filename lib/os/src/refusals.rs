//! Repeats file operations that Windows refuses for a moment, also in folders that it shares with a container.
//!
//! A virus scanner or an indexer opens each new file, and meanwhile neither the file nor its directories can be renamed.
//!
//! A lack of permission looks the same, but does not pass. All operations of a process therefore share their patience.

use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};
use std::{fs, io, iter, thread};

use crate::errors::may_be_in_use;
use crate::file::is_writable;

/// After a wait in vain, the next one may take the time since then divided by this number.
const RECOVERY_DIVISOR: u32 = 10;

/// Time at which an operation of this process last waited in vain.
static LAST_FAILURE: Mutex<Option<Instant>> = Mutex::new(None);

/// Returns the pauses between the attempts, which together take five seconds.
pub fn all_pauses() -> impl Iterator<Item = Duration> {
    [0, 1, 2, 4, 8, 16, 32].into_iter().chain(iter::repeat_n(50, 100)).map(Duration::from_millis)
}

/// Like [`all_pauses`], but fewer soon after [`note_failure`], so that many denied files take no longer than one.
pub fn pauses() -> impl Iterator<Item = Duration> {
    let last_failure = *LAST_FAILURE.lock().unwrap_or_else(PoisonError::into_inner);
    pauses_after(last_failure.map(|time| time.elapsed()))
}

fn pauses_after(since_failure: Option<Duration>) -> impl Iterator<Item = Duration> {
    let budget = since_failure.map_or(Duration::MAX, |since| since / RECOVERY_DIVISOR);
    all_pauses().scan(budget, |left, pause| {
        *left = left.checked_sub(pause)?;
        Some(pause)
    })
}

/// Records that an operation was still refused after all its pauses.
pub fn note_failure() {
    *LAST_FAILURE.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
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
    let mut pauses = None;
    loop {
        match operation() {
            Err(error) if may_pass(&error, path) => match pauses.get_or_insert_with(self::pauses).next() {
                Some(pause) => thread::sleep(pause),
                None => {
                    note_failure();
                    return Err(error);
                }
            },
            result => return result,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patience_returns_gradually_after_a_wait_in_vain() {
        let total_ms = |since_ms: Option<u64>| {
            pauses_after(since_ms.map(Duration::from_millis)).sum::<Duration>().as_millis()
        };
        assert_eq!([None, Some(5), Some(10_000), Some(60_000)].map(total_ms), [5063, 0, 963, 5063]);
    }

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

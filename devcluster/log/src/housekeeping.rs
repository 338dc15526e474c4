//! Disk that does housekeeping beside the thread of its node.
//!
//! On a busy drive, one rename or deletion can take seconds. A node therefore passes the changes that no answer depends on to
//! [`Disk::defer`], and its driver performs them with [`Housekeeping::next_round`]. This module has no thread of its own.
//!
//! All other operations see the disk as if every chore were done. New files are read from memory, and renamed ones under their old
//! name. Anything else that meets a pending chore first performs the chores of that directory. A crash loses the chores that
//! are pending, so the chores of a directory run in order.

mod pending_file;
mod queue;
#[cfg(test)]
mod tests;

use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use self::pending_file::{PendingFile, Round};
use self::queue::{Entry, Queue};
use crate::disk::{Chore, DirEntry, Disk, DiskFile, FreeSpace};
use crate::error::LogError;

/// Disk with a queue of chores. Clones share the queue.
#[derive(Clone, Debug)]
pub struct Housekeeping {
    disk: Arc<dyn Disk>,
    queue: Arc<Mutex<Queue>>,
}

/// Position in the queue of chores, see [`Housekeeping::mark`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChoreMark(u64);

/// State of a path after the pending chores, as far as it is known without them.
enum Outlook {
    /// The disk shows the state, after the chores that concern the path.
    OnDisk,
    /// The file will have this content.
    Written(Arc<[u8]>),
    /// Another file will get this name.
    Renamed,
    Missing,
}

impl Housekeeping {
    /// Creates an empty queue in front of a disk.
    pub fn new(disk: Arc<dyn Disk>) -> Self {
        Self { disk, queue: Arc::default() }
    }

    /// Returns an object that performs the older half of the pending chores when it is synced, or `None` if there are none.
    /// The rounds thus grow with the backlog. Errors are reported by [`Housekeeping::take_failures`].
    pub fn next_round(&self) -> Option<Arc<dyn DiskFile>> {
        let queue = self.queue();
        let entries = queue.oldest(queue.len().div_ceil(2));
        if entries.is_empty() {
            return None;
        }
        Some(Arc::new(Round { housekeeping: self.clone(), entries }))
    }

    /// Performs all pending chores, and waits for those that are running.
    pub fn finish(&self) {
        let entries = self.queue().oldest(usize::MAX);
        self.perform(&entries);
    }

    /// Returns a mark behind the pending chores, for an answer that must wait for them.
    pub fn mark(&self) -> ChoreMark {
        ChoreMark(self.queue().pin())
    }

    /// Returns true if all chores before a mark are done, and their errors were taken.
    pub fn has_reached(&self, mark: ChoreMark) -> bool {
        self.queue().is_done_below(mark.0)
    }

    /// Drops the chores that have not begun, as a crash does.
    pub fn discard(&self) {
        self.queue().discard();
    }

    /// Returns the errors of chores since the last call. After an error, all access to that directory fails.
    pub fn take_failures(&self) -> Vec<LogError> {
        self.queue().take_failures()
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        // The queue is valid after each of its operations, even if another thread has panicked.
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn perform(&self, entries: &[Arc<Entry>]) {
        for entry in entries {
            // This waits while another thread performs the chore, so that the next one does not overtake it.
            let mut is_done = entry.is_done.lock().unwrap_or_else(PoisonError::into_inner);
            if std::mem::replace(&mut *is_done, true) {
                continue;
            }

            let has_failed = self.queue().check(entry.chore.path()).is_err();
            let result = if has_failed { Ok(()) } else { entry.chore.perform(&*self.disk) };
            self.queue().complete(entry, result);
        }
    }

    /// Returns the disk after the chores that concern a path are done.
    fn settled(&self, path: &Path) -> io::Result<&dyn Disk> {
        let entries = self.queue().needed_for(path);
        self.perform(&entries);
        self.queue().check(path)?;
        Ok(&*self.disk)
    }

    /// Reads a file that waits for its name under the one that it has now. Returns `None` if that is not possible.
    fn read_before_rename<T>(
        &self,
        path: &Path,
        read: impl FnOnce(&dyn DiskFile) -> io::Result<T>,
    ) -> Option<T> {
        let rename = self.queue().first_rename_to(path)?;
        let file = self.disk.open(rename.chore.path(), false).ok()?;
        // Afterwards, the old name may belong to another file.
        if !self.queue().contains(&rename) {
            return None;
        }
        read(&*file).ok()
    }

    fn outlook(&self, path: &Path) -> Outlook {
        let Some(entry) = self.queue().last_for(path) else { return Outlook::OnDisk };
        match &entry.chore {
            Chore::Write { path: file, content, .. } if file == path => Outlook::Written(Arc::clone(content)),
            Chore::Rename { to, .. } if to == path => Outlook::Renamed,
            Chore::Rename { from: file, .. } | Chore::Remove(file) if file == path => Outlook::Missing,
            _ => Outlook::OnDisk,
        }
    }
}

impl Disk for Housekeeping {
    fn defer(&self, chore: Chore) -> io::Result<()> {
        let mut queue = self.queue();
        queue.check(chore.path())?;
        queue.push(chore);

        // A node that outruns its disk does the oldest chores itself.
        while queue.is_overfull() {
            let oldest = queue.oldest(1);
            drop(queue);
            self.perform(&oldest);
            queue = self.queue();
        }
        Ok(())
    }

    fn open(&self, path: &Path, create: bool) -> io::Result<Arc<dyn DiskFile>> {
        match self.outlook(path) {
            Outlook::Written(content) => Ok(Arc::new(PendingFile::new(self, path, Some(&content)))),
            Outlook::Renamed => Ok(Arc::new(PendingFile::new(self, path, None))),
            Outlook::Missing if !create => Err(io::ErrorKind::NotFound.into()),
            Outlook::Missing | Outlook::OnDisk => self.settled(path)?.open(path, create),
        }
    }

    fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        match self.outlook(path) {
            Outlook::Written(content) => Ok(content.to_vec()),
            Outlook::Missing => Err(io::ErrorKind::NotFound.into()),
            Outlook::Renamed => {
                let file = PendingFile::new(self, path, None);
                let mut content = vec![0; usize::try_from(file.len()?).map_err(io::Error::other)?];
                file.read_at(&mut content, 0)?;
                Ok(content)
            }
            Outlook::OnDisk => self.settled(path)?.read(path),
        }
    }

    fn exists(&self, path: &Path) -> bool {
        match self.outlook(path) {
            Outlook::Written(_) | Outlook::Renamed => true,
            Outlook::Missing => false,
            Outlook::OnDisk => self.settled(path).unwrap_or(&*self.disk).exists(path),
        }
    }

    fn list(&self, dir: &Path) -> io::Result<Vec<DirEntry>> {
        self.settled(dir)?.list(dir)
    }

    fn create_dir(&self, path: &Path) -> io::Result<()> {
        self.settled(path)?.create_dir(path)
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        self.settled(from)?;
        self.settled(to)?.rename(from, to)
    }

    fn remove_file(&self, path: &Path) -> io::Result<()> {
        self.settled(path)?.remove_file(path)
    }

    fn remove_dir_all(&self, path: &Path) -> io::Result<()> {
        self.settled(path)?.remove_dir_all(path)
    }

    fn sync_dir(&self, path: &Path) -> io::Result<()> {
        self.settled(path)?.sync_dir(path)
    }

    fn sync_all(&self, path: &Path) -> io::Result<()> {
        self.settled(path)?.sync_all(path)
    }

    fn free_space(&self, path: &Path) -> io::Result<FreeSpace> {
        self.disk.free_space(path)
    }

    fn replace(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        self.settled(path)?.replace(path, content)
    }

    fn put(&self, path: &Path, content: &[u8], sync: bool) -> io::Result<()> {
        self.settled(path)?.put(path, content, sync)
    }
}

//! Handles whose operations perform chores: a file that is still to be written or renamed, and a round of chores.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock, Weak};

use super::Housekeeping;
use super::queue::Entry;
use crate::disk::{BorrowedSocket, DiskFile};

/// File that a pending chore creates. Reading it does not wait for that chore, but everything else does.
#[derive(Debug)]
pub(super) struct PendingFile {
    housekeeping: Housekeeping,
    path: PathBuf,
    content: Option<Weak<[u8]>>,
    file: OnceLock<Arc<dyn DiskFile>>,
}

impl PendingFile {
    pub(super) fn new(housekeeping: &Housekeeping, path: &Path, content: Option<&Arc<[u8]>>) -> Self {
        Self {
            housekeeping: housekeeping.clone(),
            path: path.to_owned(),
            content: content.map(Arc::downgrade),
            file: OnceLock::new(),
        }
    }

    fn in_memory(&self) -> Option<Arc<[u8]>> {
        if self.file.get().is_some() {
            return None;
        }
        self.content.as_ref()?.upgrade()
    }

    fn read_with<T>(&self, mut read: impl FnMut(&dyn DiskFile) -> io::Result<T>) -> io::Result<T> {
        if self.file.get().is_none()
            && let Some(value) = self.housekeeping.read_before_rename(&self.path, &mut read)
        {
            return Ok(value);
        }
        read(self.on_disk()?)
    }

    fn on_disk(&self) -> io::Result<&dyn DiskFile> {
        if let Some(file) = self.file.get() {
            return Ok(&**file);
        }
        let file = self.housekeeping.settled(&self.path)?.open(&self.path, false)?;
        Ok(&**self.file.get_or_init(|| file))
    }
}

impl DiskFile for PendingFile {
    fn read_at(&self, buffer: &mut [u8], at: u64) -> io::Result<usize> {
        let Some(content) = self.in_memory() else { return self.read_with(|file| file.read_at(buffer, at)) };
        let mut rest = usize::try_from(at).ok().and_then(|at| content.get(at..)).unwrap_or_default();
        io::Read::read(&mut rest, buffer)
    }

    fn len(&self) -> io::Result<u64> {
        match self.in_memory() {
            Some(content) => Ok(content.len() as u64),
            None => self.read_with(|file| file.len()),
        }
    }

    fn sync(&self) -> io::Result<()> {
        match self.on_disk() {
            // The file was renamed or deleted in the meantime.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            opened => opened?.sync(),
        }
    }

    fn send_to(&self, socket: BorrowedSocket<'_>, at: u64, len: usize) -> io::Result<usize> {
        self.read_with(|file| file.send_to(socket, at, len))
    }

    fn write_at(&self, bytes: &[u8], at: u64) -> io::Result<()> {
        self.on_disk()?.write_at(bytes, at)
    }

    fn set_len(&self, len: u64) -> io::Result<()> {
        self.on_disk()?.set_len(len)
    }

    fn reserve(&self, bytes: u64) -> io::Result<()> {
        self.on_disk()?.reserve(bytes)
    }

    fn release(&self, from: u64, to: u64) -> io::Result<()> {
        self.on_disk()?.release(from, to)
    }
}

/// Entry for chores in a list of files to sync. Syncing it performs them.
#[derive(Debug)]
pub(super) struct Round {
    pub housekeeping: Housekeeping,
    pub entries: Vec<Arc<Entry>>,
}

impl DiskFile for Round {
    fn sync(&self) -> io::Result<()> {
        self.housekeeping.perform(&self.entries);
        Ok(())
    }

    fn read_at(&self, _buffer: &mut [u8], _at: u64) -> io::Result<usize> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn write_at(&self, _bytes: &[u8], _at: u64) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn set_len(&self, _len: u64) -> io::Result<()> {
        Err(io::ErrorKind::Unsupported.into())
    }

    fn len(&self) -> io::Result<u64> {
        Ok(0)
    }
}

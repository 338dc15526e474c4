//! Directory of a partition, with the paths of its files.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use kr_wire::ids::Offset;

use crate::disk::{Chore, Disk, DiskFile};
use crate::error::{IoContext, LogError};
use crate::layout::{FileKind, Leftover, offset_file};

#[derive(Clone, Debug)]
pub(crate) struct Dir {
    pub disk: Arc<dyn Disk>,
    pub path: PathBuf,
}

impl Dir {
    /// Returns the path of a file that is named after an offset.
    pub(crate) fn file(&self, offset: Offset, kind: FileKind) -> PathBuf {
        self.path.join(offset_file(offset, kind))
    }

    /// Returns the path of such a file with a suffix for files that are not in use.
    pub(crate) fn leftover(&self, offset: Offset, kind: FileKind, leftover: Leftover) -> PathBuf {
        self.path.join(offset_file(offset, kind) + leftover.suffix())
    }

    /// Opens a file that is named after an offset.
    pub(crate) fn open(
        &self,
        offset: Offset,
        kind: FileKind,
        create: bool,
    ) -> Result<Arc<dyn DiskFile>, LogError> {
        let path = self.file(offset, kind);
        self.disk.open(&path, create).at("open", &path)
    }

    /// Atomically replaces a file that is named after an offset. This is a [`Chore`], and not durable yet.
    pub(crate) fn put(&self, offset: Offset, kind: FileKind, content: &[u8]) -> Result<(), LogError> {
        let path = self.file(offset, kind);
        let chore = Chore::Write { path: path.clone(), content: content.into(), is_durable: false };
        self.disk.defer(chore).at("write", &path)
    }

    /// Reads a file that is named after an offset. Returns `None` if it does not exist.
    pub(crate) fn read(&self, offset: Offset, kind: FileKind) -> Result<Option<Vec<u8>>, LogError> {
        let path = self.file(offset, kind);
        match self.disk.read(&path) {
            Ok(content) => Ok(Some(content)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error).at("read", &path),
        }
    }

    /// Renames a file. A missing file is not an error.
    pub(crate) fn rename(&self, from: &Path, to: &Path) -> Result<(), LogError> {
        match self.disk.rename(from, to) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error).at("rename", from),
            _ => Ok(()),
        }
    }

    /// Renames a file as a [`Chore`]. Returns false if it does not exist.
    pub(crate) fn rename_later(&self, from: &Path, to: &Path) -> Result<bool, LogError> {
        if !self.disk.exists(from) {
            return Ok(false);
        }
        self.disk.defer(Chore::Rename { from: from.to_owned(), to: to.to_owned() }).at("rename", from)?;
        Ok(true)
    }

    /// Deletes a file as a [`Chore`]. A missing file is not an error.
    pub(crate) fn remove_later(&self, path: &Path) -> Result<(), LogError> {
        self.disk.defer(Chore::Remove(path.to_owned())).at("remove", path)
    }

    /// Makes changes of file names in the directory durable.
    pub(crate) fn sync(&self) -> Result<(), LogError> {
        self.disk.sync_dir(&self.path).at("sync", &self.path)
    }

    /// Deletes a file. A missing file is not an error.
    pub(crate) fn remove(&self, path: &Path) -> Result<(), LogError> {
        match self.disk.remove_file(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => Err(error).at("remove", path),
            _ => Ok(()),
        }
    }
}

/// Directory in a list of files to sync.
#[derive(Debug)]
pub(crate) struct DirSync {
    pub disk: Arc<dyn Disk>,
    pub path: PathBuf,
}

impl DiskFile for DirSync {
    fn read_at(&self, _buffer: &mut [u8], _at: u64) -> io::Result<usize> {
        Err(io::ErrorKind::IsADirectory.into())
    }

    fn write_at(&self, _bytes: &[u8], _at: u64) -> io::Result<()> {
        Err(io::ErrorKind::IsADirectory.into())
    }

    fn set_len(&self, _len: u64) -> io::Result<()> {
        Err(io::ErrorKind::IsADirectory.into())
    }

    fn len(&self) -> io::Result<u64> {
        Ok(0)
    }

    fn sync(&self) -> io::Result<()> {
        match self.disk.sync_dir(&self.path) {
            // The directory was renamed because its partition was deleted, so it does not have to be durable.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            synced => synced,
        }
    }
}

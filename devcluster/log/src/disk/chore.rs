//! Changes of the disk that can be done later.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::Disk;

/// Change that no answer depends on, and whose loss in a crash does no harm.
#[derive(Clone, Debug)]
pub enum Chore {
    /// Replaces a file atomically.
    Write {
        /// Path of the file.
        path: PathBuf,
        /// New content.
        content: Arc<[u8]>,
        /// True if the file must be durable before the next chore begins.
        is_durable: bool,
    },
    /// Renames a file that exists, within its directory.
    Rename {
        /// Old path.
        from: PathBuf,
        /// New path.
        to: PathBuf,
    },
    /// Deletes a file if it exists.
    Remove(PathBuf),
    /// Renames a directory durably, within its parent. All earlier chores in the parent are done first, so a
    /// checkpoint that was written before is on disk when the name becomes free.
    RenameDir {
        /// Old path.
        from: PathBuf,
        /// New path.
        to: PathBuf,
    },
    /// Deletes a directory. Errors are ignored, because leftovers only use space and are deleted at the next start.
    RemoveDir(PathBuf),
}

impl Chore {
    /// Returns the chore that does the same as [`Disk::replace`].
    pub fn replace(path: PathBuf, content: &[u8]) -> Self {
        Self::Write { path, content: content.into(), is_durable: true }
    }

    pub(crate) fn perform(&self, disk: &(impl Disk + ?Sized)) -> io::Result<()> {
        match self {
            Self::Write { path, content, is_durable: true } => disk.replace(path, content),
            Self::Write { path, content, is_durable: false } => disk.put(path, content, false),
            Self::Rename { from, to } => disk.rename(from, to),
            Self::Remove(path) => match disk.remove_file(path) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
                removed => removed,
            },
            Self::RenameDir { from, to } => {
                disk.rename(from, to)?;
                disk.sync_dir(to.parent().unwrap_or(to))
            }
            Self::RemoveDir(path) => disk.remove_dir_all(path).or(Ok(())),
        }
    }

    /// Returns the verb for an error message.
    pub(crate) fn action(&self) -> &'static str {
        match self {
            Self::Write { .. } => "write",
            Self::Rename { .. } | Self::RenameDir { .. } => "rename",
            Self::Remove(_) | Self::RemoveDir(_) => "remove",
        }
    }

    /// Returns the file or directory that the chore begins with.
    pub(crate) fn path(&self) -> &Path {
        match self {
            Self::Write { path, .. } | Self::Remove(path) | Self::RemoveDir(path) => path,
            Self::Rename { from, .. } | Self::RenameDir { from, .. } => from,
        }
    }

    /// Returns all paths that the chore changes.
    pub(crate) fn paths(&self) -> impl Iterator<Item = &Path> {
        let target = match self {
            Self::Rename { to, .. } | Self::RenameDir { to, .. } => Some(to.as_path()),
            Self::Write { .. } | Self::Remove(_) | Self::RemoveDir(_) => None,
        };
        std::iter::once(self.path()).chain(target)
    }

    /// Returns the directory whose earlier chores, also those in its subdirectories, must be done first.
    pub(crate) fn directory(&self) -> &Path {
        let path = self.path();
        match self {
            Self::RemoveDir(_) => path,
            Self::Write { .. } | Self::Rename { .. } | Self::Remove(_) | Self::RenameDir { .. } => {
                path.parent().unwrap_or(path)
            }
        }
    }

    /// Returns the size of the content that the chore holds in memory.
    pub(crate) fn bytes(&self) -> usize {
        if let Self::Write { content, .. } = self { content.len() } else { 0 }
    }

    /// Returns true if this chore writes a newer version of the file of an earlier one.
    pub(crate) fn supersedes(&self, earlier: &Self) -> bool {
        matches!((self, earlier), (Self::Write { .. }, Self::Write { .. })) && self.path() == earlier.path()
    }
}

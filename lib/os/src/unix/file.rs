//! Properties of files that differ between systems: identity, permissions, links, holes and Java's locks.

use std::fs::{self, DirBuilder, File, Metadata, OpenOptions};
use std::io;
use std::ops::Range;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rustix::fs::{Access, SeekFrom, access, seek};
use rustix::io::Errno;
use rustix::process::{Flock, FlockType, fcntl_getlk, geteuid};

use crate::existing_file::ExistingFile;

/// Identity of a file, which all its names and links share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileId {
    device: u64,
    inode: u64,
}

impl FileId {
    /// Returns the identity of the file that a path leads to.
    pub fn from_path(path: &Path) -> io::Result<Self> {
        path.metadata().map(Self::from_metadata)
    }

    /// Returns the identity of an open file.
    pub fn from_file(file: &File) -> io::Result<Self> {
        file.metadata().map(Self::from_metadata)
    }

    fn from_metadata(metadata: Metadata) -> Self {
        Self { device: metadata.dev(), inode: metadata.ino() }
    }
}

/// Opens a file for writing. A new file can be read only by its owner.
pub(crate) fn open_for_owner(path: &Path, existing: ExistingFile) -> io::Result<File> {
    let mut options = OpenOptions::new();
    match existing {
        ExistingFile::Overwrite => options.create(true).truncate(true),
        ExistingFile::Append => options.create(true).append(true),
        ExistingFile::Keep => options.create(true).truncate(false),
        ExistingFile::Refuse => options.create_new(true),
    };
    options.write(true).mode(0o600).open(path)
}

/// Returns false for a pipe or a device.
pub fn is_regular(file: &File) -> bool {
    file.metadata().map_or(true, |metadata| metadata.is_file())
}

/// Creates a directory and its missing parents. Only their owner can enter them.
pub(crate) fn create_dirs_for_owner(dir: &Path) -> io::Result<()> {
    DirBuilder::new().mode(0o700).recursive(true).create(dir)
}

/// Prepares an open file for the deletion of its directory. Only Windows needs this.
pub fn release_name(_path: &Path, _spare_dir: &Path) {}

/// Keeps other users out of an existing directory.
pub fn make_dir_private(dir: &Path) -> io::Result<()> {
    fs::set_permissions(dir, PermissionsExt::from_mode(0o700))
}

/// Lets all users read a file.
pub fn make_public(path: &Path) -> io::Result<()> {
    fs::set_permissions(path, PermissionsExt::from_mode(0o644))
}

/// Returns true if this user may create files in a directory.
pub fn is_writable(dir: &Path) -> bool {
    access(dir, Access::WRITE_OK).is_ok()
}

/// Returns the path of this user's directory in a temporary directory that all users share.
pub fn user_dir_in(shared: &Path) -> PathBuf {
    shared.join(format!("kr-{}", geteuid().as_raw()))
}

/// Returns true for a directory that belongs to this user and that no other user can change. A link does not count.
pub fn is_own_dir(dir: &Path) -> bool {
    const WRITABLE_BY_OTHERS: u32 = 0o022;
    dir.symlink_metadata().is_ok_and(|found| {
        found.is_dir() && found.uid() == geteuid().as_raw() && found.mode() & WRITABLE_BY_OTHERS == 0
    })
}

/// Creates a symbolic link that leads to `target`.
pub fn symlink(target: impl AsRef<Path>, link: impl AsRef<Path>) -> io::Result<()> {
    std::os::unix::fs::symlink(target, link)
}

/// Returns the size of a file without its holes.
pub fn stored_size(metadata: &Metadata) -> u64 {
    const BLOCK_BYTES: u64 = 512;
    metadata.len().min(metadata.blocks().saturating_mul(BLOCK_BYTES))
}

/// Returns the first part of a range that is not a hole. Moves the position of the file.
pub fn next_data(file: &File, within: Range<u64>) -> io::Result<Option<Range<u64>>> {
    if within.is_empty() {
        return Ok(None);
    }

    let data = match seek(file, SeekFrom::Data(within.start)) {
        Ok(start) => start..seek(file, SeekFrom::Hole(start))?.min(within.end),
        Err(Errno::NXIO) => return Ok(None),
        // The file system does not report holes.
        Err(_) => within,
    };
    Ok((!data.is_empty()).then_some(data))
}

/// Returns true if another process holds the kind of lock that Java takes on a file. Takes no lock itself.
pub fn has_java_lock(path: &Path) -> bool {
    let Ok(file) = File::open(path) else { return false };
    matches!(fcntl_getlk(&file, &Flock::from(FlockType::WriteLock)), Ok(Some(_)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn links_share_the_identity_of_a_file_and_a_copy_does_not() {
        let dir = tempfile::tempdir().unwrap();
        let path = |name| dir.path().join(name);
        let file = File::create(path("file")).unwrap();
        symlink("file", path("soft")).unwrap();
        fs::hard_link(path("file"), path("hard")).unwrap();
        fs::copy(path("file"), path("copy")).unwrap();

        let is_same = |name| FileId::from_path(&path(name)).unwrap() == FileId::from_file(&file).unwrap();
        assert_eq!(["soft", "hard", "copy"].map(is_same), [true, true, false]);
    }

    #[test]
    fn directory_that_others_can_change_is_not_own() {
        let shared = tempfile::tempdir().unwrap();
        let dir = user_dir_in(shared.path());
        assert!(!is_own_dir(&dir));
        create_dirs_for_owner(&dir).unwrap();
        assert!(is_own_dir(&dir));

        symlink(&dir, shared.path().join("link")).unwrap();
        assert!(!is_own_dir(&shared.path().join("link")));
        fs::set_permissions(&dir, PermissionsExt::from_mode(0o770)).unwrap();
        assert!(!is_own_dir(&dir));
    }
}

//! Files that only their owner can read: secrets, the journal, recordings, and reports about a cluster.
//!
//! The permissions are set when a file is created, so there is no moment in which others can open it.

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::Path;

pub use crate::existing_file::ExistingFile;
use crate::file::{FileId, create_dirs_for_owner, open_for_owner};
use crate::path::canonical;
use crate::refusals::rename;
use crate::terminal::unbuffered_stdout;

/// Opens a file for writing. A new file can be read only by its owner.
pub fn open_private(file: &Path, existing: ExistingFile) -> io::Result<File> {
    open_for_owner(file, existing)
}

/// Creates a directory and its missing parents, for their owner only. Existing directories keep their permissions.
pub fn create_private_dir(dir: &Path) -> io::Result<()> {
    create_dirs_for_owner(dir)
}

/// Atomically replaces a file by one that only its owner can read. For a path that may be a pipe or `/dev/stdout`, use
/// [`open_private`].
pub fn write_private(file: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    replace_private(file, |new| new.write_all(content.as_ref()).and_then(|()| new.sync_all()))
}

/// Like [`write_private`], but does not wait for the disk. A power failure can damage the file.
pub fn write_private_unsynced(file: &Path, content: impl AsRef<[u8]>) -> io::Result<()> {
    replace_private(file, |new| new.write_all(content.as_ref()))
}

/// Like [`write_private`], with a function that writes the content and syncs it if necessary.
pub fn replace_private(file: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    let mut beside = file.as_os_str().to_owned();
    // A process id would not be unique among threads, or among containers that share a folder.
    beside.push(format!(".{:08x}.tmp", rand::random::<u32>()));
    let mut new = open_private(beside.as_ref(), ExistingFile::Refuse)?;
    fill(&mut new).and_then(|()| rename(&beside, file)).inspect_err(|_| drop(fs::remove_file(&beside)))
}

/// Like [`replace_private`], for a path that a user names. A link stays, and its file is replaced. A pipe or a device
/// gets the content.
pub fn write_named(file: &Path, fill: impl FnOnce(&mut File) -> io::Result<()>) -> io::Result<()> {
    // A new file would lose what the shell has written to the redirected output, or still writes.
    if let (Ok(id), Ok(mut stdout)) = (FileId::from_path(file), unbuffered_stdout())
        && file.is_symlink()
        && FileId::from_file(&stdout).is_ok_and(|own| own == id)
    {
        return fill(&mut stdout);
    }
    let target = canonical(file).unwrap_or_else(|_| file.to_owned());
    if target.symlink_metadata().is_ok_and(|metadata| !metadata.is_file()) {
        return fill(&mut open_private(file, ExistingFile::Overwrite)?);
    }
    replace_private(&target, |new| fill(new).and_then(|()| new.sync_all()))
}

#[cfg(unix)]
#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    fn mode(file: &Path) -> u32 {
        file.metadata().unwrap().permissions().mode() & 0o777
    }

    #[test]
    fn new_file_is_private_and_existing_one_is_treated_as_requested() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("report.md");
        open_private(&file, ExistingFile::Refuse).unwrap().write_all(b"first, longer").unwrap();
        assert_eq!(mode(&file), 0o600);
        let refused = open_private(&file, ExistingFile::Refuse).unwrap_err();
        assert_eq!(refused.kind(), io::ErrorKind::AlreadyExists);
        // A link stays, unlike with `write_private`: it can lead to a pipe or a device.
        let link = dir.path().join("link.md");
        symlink(&file, &link).unwrap();
        open_private(&link, ExistingFile::Overwrite).unwrap().write_all(b"second").unwrap();
        open_private(&file, ExistingFile::Append).unwrap().write_all(b", third").unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), "second, third");
    }

    #[test]
    fn replaced_file_becomes_private_and_a_failure_leaves_no_copy() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("password");
        fs::write(&file, "old").unwrap();
        fs::set_permissions(&file, PermissionsExt::from_mode(0o644)).unwrap();
        write_private(&file, "new").unwrap();
        assert!(replace_private(&file, |_| Err(io::ErrorKind::StorageFull.into())).is_err());
        assert_eq!((fs::read_to_string(&file).unwrap().as_str(), mode(&file)), ("new", 0o600));
        assert_eq!(fs::read_dir(dir.path()).unwrap().count(), 1);
    }

    #[test]
    fn named_link_stays_and_its_file_is_replaced_at_once() {
        let dir = tempfile::tempdir().unwrap();
        let (file, link) = (dir.path().join("export"), dir.path().join("latest"));
        write_named(&file, |new| new.write_all(b"first")).unwrap();
        symlink(&file, &link).unwrap();
        fs::set_permissions(&file, PermissionsExt::from_mode(0o644)).unwrap();
        write_named(&link, |new| new.write_all(b"last")).unwrap();
        assert!(write_named(&link, |_| Err(io::ErrorKind::StorageFull.into())).is_err());
        assert!(link.is_symlink());
        assert_eq!((fs::read_to_string(&file).unwrap().as_str(), mode(&file)), ("last", 0o600));
    }

    #[test]
    fn new_directories_are_private() {
        let dir = tempfile::tempdir().unwrap();
        create_private_dir(&dir.path().join("a/b")).unwrap();
        assert_eq!(["a", "a/b"].map(|name| mode(&dir.path().join(name))), [0o700; 2]);
    }

    #[test]
    fn overlapping_replacements_both_succeed() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("export.json");
        replace_private(&file, |new| write_private(&file, "first").and_then(|()| new.write_all(b"last")))
            .unwrap();
        assert_eq!(fs::read_to_string(&file).unwrap(), "last");
    }
}

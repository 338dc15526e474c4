//! Properties of files that differ between systems: identity, permissions, links, holes and Java's locks.

use std::fs::{self, File, Metadata};
use std::io::{self, Read};
use std::ops::Range;
use std::os::windows::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::ptr::null_mut;

use windows_sys::Win32::Foundation::ERROR_LOCK_VIOLATION;
use windows_sys::Win32::Storage::FileSystem::{
    CREATE_NEW, CreateDirectoryW, CreateFileW, FILE_ADD_FILE, FILE_FLAG_BACKUP_SEMANTICS, FILE_GENERIC_WRITE,
    FILE_READ_ATTRIBUTES, FILE_SHARE_DELETE, FILE_SHARE_READ, FILE_SHARE_WRITE, FILE_WRITE_DATA, OPEN_ALWAYS,
    READ_CONTROL,
};

use super::calls::{check, has_code, owned, wide};
use super::owner::{belongs_to_user, current_user, with_private_attributes};
use super::path::verbatim;
use crate::existing_file::ExistingFile;

/// Identity of a file, which all its names and links share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileId {
    pub(super) volume: u64,
    pub(super) index: u64,
}

impl FileId {
    /// Returns the identity of the file that a path leads to.
    pub fn from_path(path: &Path) -> io::Result<Self> {
        Self::from_file(&open_with_access(path, FILE_READ_ATTRIBUTES)?)
    }

    /// Returns the identity of an open file.
    pub fn from_file(file: &File) -> io::Result<Self> {
        let information = winapi_util::file::information(file)?;
        Ok(Self { volume: information.volume_serial_number(), index: information.file_index() })
    }
}

/// Opens a file or a directory with only these rights.
fn open_with_access(path: &Path, access: u32) -> io::Result<File> {
    File::options().access_mode(access).custom_flags(FILE_FLAG_BACKUP_SEMANTICS).open(path)
}

/// Opens a file for writing. A new file can be read only by its owner.
pub(crate) fn open_for_owner(path: &Path, existing: ExistingFile) -> io::Result<File> {
    let (access, disposition) = match existing {
        ExistingFile::Overwrite | ExistingFile::Keep => (FILE_GENERIC_WRITE, OPEN_ALWAYS),
        ExistingFile::Append => (FILE_GENERIC_WRITE & !FILE_WRITE_DATA, OPEN_ALWAYS),
        ExistingFile::Refuse => (FILE_GENERIC_WRITE, CREATE_NEW),
    };
    let sharing = FILE_SHARE_READ | FILE_SHARE_WRITE | FILE_SHARE_DELETE;
    let path = wide(verbatim(path)?);
    // SAFETY: the path ends with a zero, and the handle is new.
    let file = File::from(with_private_attributes(|attributes| unsafe {
        owned(CreateFileW(path.as_ptr(), access, sharing, attributes, disposition, 0, null_mut()))
    })?);

    if existing == ExistingFile::Overwrite && is_regular(&file) {
        file.set_len(0)?;
    }
    Ok(file)
}

/// Returns false for a pipe or a device. The standard library takes those for files, or fails.
pub fn is_regular(file: &File) -> bool {
    winapi_util::file::typ(file).is_ok_and(|kind| kind.is_disk())
}

/// Creates a directory and its missing parents. Only their owner can read what they contain.
pub(crate) fn create_dirs_for_owner(dir: &Path) -> io::Result<()> {
    if dir.as_os_str().is_empty() || dir.is_dir() {
        return Ok(());
    }
    dir.parent().map_or(Ok(()), create_dirs_for_owner)?;

    let path = wide(verbatim(dir)?);
    // SAFETY: the path ends with a zero.
    let created =
        with_private_attributes(|attributes| check(unsafe { CreateDirectoryW(path.as_ptr(), attributes) }));
    // Another process may have been faster.
    created.or_else(|error| if dir.is_dir() { Ok(()) } else { Err(error) })
}

/// Prepares an open file for the deletion of its directory. Except on NTFS, a deleted file keeps its name until it is
/// closed, so it is deleted in `spare_dir`. If that fails, the deletion of the directory reports why.
pub fn release_name(path: &Path, spare_dir: &Path) {
    let aside = spare_dir.join(format!(".{:016x}.tmp", rand::random::<u64>()));
    let _ = fs::rename(path, &aside).and_then(|()| fs::remove_file(aside));
}

/// Leaves the file private. Docker Desktop reads it as its owner, and shows it to all users of a container.
pub fn make_public(_path: &Path) -> io::Result<()> {
    Ok(())
}

/// Does nothing, because a directory keeps the access rules that it has inherited.
pub fn make_dir_private(_dir: &Path) -> io::Result<()> {
    Ok(())
}

/// Returns true if this user may create files in a directory.
pub fn is_writable(dir: &Path) -> bool {
    !open_with_access(dir, FILE_ADD_FILE).is_err_and(|error| {
        matches!(
            error.kind(),
            io::ErrorKind::PermissionDenied | io::ErrorKind::NotFound | io::ErrorKind::ReadOnlyFilesystem
        )
    })
}

/// Returns the path of this user's directory in a temporary directory that all users share.
pub fn user_dir_in(shared: &Path) -> PathBuf {
    shared.join(format!("kr-{}", current_user().unwrap_or_default()))
}

/// Returns true for a directory that belongs to this user. A link does not count.
pub fn is_own_dir(dir: &Path) -> bool {
    dir.symlink_metadata().is_ok_and(|found| found.is_dir())
        && open_with_access(dir, READ_CONTROL).and_then(|dir| belongs_to_user(&dir)).unwrap_or(false)
}

/// Fails with `Unsupported`, because ordinary users may not create links.
pub fn symlink(_target: impl AsRef<Path>, _link: impl AsRef<Path>) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

/// Returns the size of a file. It has holes only on request, which neither `kr` nor Kafka makes.
pub fn stored_size(metadata: &Metadata) -> u64 {
    metadata.len()
}

/// Returns the whole range, unless it is empty.
pub fn next_data(_file: &File, within: Range<u64>) -> io::Result<Option<Range<u64>>> {
    Ok((!within.is_empty()).then_some(within))
}

/// Returns true if another process holds the kind of lock that Java takes on a file. Takes no lock itself.
pub fn has_java_lock(path: &Path) -> bool {
    File::open(path)
        .and_then(|mut file| file.read(&mut [0]))
        .is_err_and(|error| has_code(&error, ERROR_LOCK_VIOLATION))
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use super::*;

    #[test]
    fn private_files_work_beyond_260_characters() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("d".repeat(200)).join("e".repeat(200));
        create_dirs_for_owner(&dir).unwrap();
        assert!(is_own_dir(&dir) && is_writable(&dir));

        let path = dir.join("report.md");
        let write = |existing, text: &str| open_for_owner(&path, existing)?.write_all(text.as_bytes());
        write(ExistingFile::Refuse, "first, and longer").unwrap();
        assert_eq!(write(ExistingFile::Refuse, "").unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        write(ExistingFile::Overwrite, "second").unwrap();
        write(ExistingFile::Append, ", third").unwrap();
        write(ExistingFile::Keep, "S").unwrap();
        assert_eq!(fs::read_to_string(&path).unwrap(), "Second, third");
    }

    #[test]
    fn directory_of_a_removed_file_can_be_deleted_while_the_file_is_open() {
        let root = tempfile::tempdir().unwrap();
        let dir = root.path().join("cluster");
        fs::create_dir(&dir).unwrap();
        let file = File::create(dir.join("lock")).unwrap();

        release_name(&dir.join("lock"), root.path());
        fs::remove_dir(&dir).unwrap();
        drop(file);
        assert_eq!(fs::read_dir(root.path()).unwrap().count(), 0);
    }
}

//! File operations of Windows. `unix.rs` has the same functions.

use std::fs::{self, DirEntry, File, Metadata};
use std::io;
use std::ops::Range;
use std::os::windows::fs::FileExt;
use std::path::Path;

use kr_os::file::FileId;
use kr_os::path::literal;
use rustix::net::SendFlags;

use super::{BorrowedSocket, FreeSpace};

/// Maximum number of bytes that [`send`] copies in one call.
const SEND_BYTES: usize = 256 * 1024;

/// Identity of a file, which distinguishes it from a later one with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Identity(FileId);

impl Identity {
    pub(super) fn of(file: &File) -> io::Result<Self> {
        FileId::from_file(file).map(Self)
    }
}

/// Takes the kind of lock that Java takes, on all bytes.
pub(super) fn lock(file: &File) -> io::Result<()> {
    Ok(file.try_lock()?)
}

/// Reads at a position. This also moves the position of the handle, which nothing uses.
pub(super) fn read_at(file: &File, buffer: &mut [u8], at: u64) -> io::Result<usize> {
    file.seek_read(buffer, at)
}

pub(super) fn write_all_at(file: &File, bytes: &[u8], at: u64) -> io::Result<()> {
    let mut written = 0;
    while written < bytes.len() {
        match file.seek_write(&bytes[written..], at + written as u64)? {
            0 => return Err(io::ErrorKind::WriteZero.into()),
            count => written += count,
        }
    }
    Ok(())
}

/// Asks the file itself, because NTFS updates the size in the directory only when a file is closed.
pub(super) fn metadata(entry: &DirEntry) -> io::Result<Metadata> {
    match fs::symlink_metadata(literal(&entry.path())) {
        // The file is being deleted.
        Err(error) if error.kind() != io::ErrorKind::NotFound => entry.metadata(),
        found => found,
    }
}

pub(super) fn free_space(path: &Path) -> io::Result<FreeSpace> {
    let space = fs4::statvfs(path)?;
    Ok(FreeSpace { usable: space.available_space(), total: space.total_space() })
}

/// Makes the content of a file durable. The file must be open for writing.
pub(super) fn sync(file: &File) -> io::Result<()> {
    file.sync_data()
}

/// Only checks that the directory exists. Windows has no such call; NTFS writes its journal of names with the next sync.
pub(super) fn sync_dir(path: &Path) -> io::Result<()> {
    fs::metadata(path).map(drop)
}

/// Syncs all files below a directory, one by one.
pub(super) fn sync_all(path: &Path) -> io::Result<()> {
    for entry in fs::read_dir(literal(path))? {
        let entry = entry?;
        let synced = match entry.file_type()?.is_dir() {
            true => sync_all(&entry.path()),
            false => File::options().write(true).open(entry.path()).and_then(|file| sync(&file)),
        };
        // The file may have been deleted after the directory was listed.
        synced.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })?;
    }
    Ok(())
}

/// Does nothing. Windows would release the space whenever the file is closed.
pub(super) fn allocate(_file: &File, _range: Range<u64>, _take: bool) -> io::Result<()> {
    Ok(())
}

/// Sends data to a socket. Bytes that the socket does not accept are read again in the next call.
pub(super) fn send(file: &File, socket: BorrowedSocket<'_>, at: u64, len: usize) -> io::Result<usize> {
    let mut buffer = vec![0; len.min(SEND_BYTES)];
    let read = read_at(file, &mut buffer, at)?;
    Ok(rustix::net::send(socket, &buffer[..read], SendFlags::empty())?)
}

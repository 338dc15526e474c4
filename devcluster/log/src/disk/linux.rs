//! File operations with the system calls of Linux. `portable.rs` has the same functions for other systems.

use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::fd::BorrowedFd;
use std::path::Path;

use rustix::fs::{FallocateFlags, fallocate, sendfile, syncfs};
use rustix::io::Errno;

/// Makes the content of a file durable.
pub(super) fn sync(file: &File) -> io::Result<()> {
    file.sync_data()
}

/// Makes the file names in a directory durable.
pub(super) fn sync_dir(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Makes all files below a directory durable.
pub(super) fn sync_all(path: &Path) -> io::Result<()> {
    // One call for the whole file system is faster than thousands of calls for single files.
    Ok(syncfs(File::open(path)?)?)
}

/// Allocates or releases the disk space of a range.
pub(super) fn allocate(file: &File, range: Range<u64>, take: bool) -> io::Result<()> {
    let release = if take { FallocateFlags::empty() } else { FallocateFlags::PUNCH_HOLE };
    let bytes = range.end.saturating_sub(range.start);
    if bytes == 0 {
        return Ok(());
    }
    match fallocate(file, FallocateFlags::KEEP_SIZE | release, range.start, bytes) {
        // Some file systems do not support this.
        Err(Errno::OPNOTSUPP | Errno::NOSYS) => Ok(()),
        done => Ok(done?),
    }
}

/// Sends data from the page cache to a socket without copying it.
pub(super) fn send(file: &File, socket: BorrowedFd<'_>, mut at: u64, len: usize) -> io::Result<usize> {
    Ok(sendfile(socket, file, Some(&mut at), len)?)
}

//! File operations with POSIX calls only, for systems other than Linux. The tests run on Linux too.

use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::fd::BorrowedFd;
use std::os::unix::fs::FileExt;
use std::path::Path;

/// Maximum number of bytes that [`send`] copies in one call.
const SEND_BYTES: usize = 64 * 1024;

/// Hands the content of a file to the drive.
///
/// On macOS, `File::sync_data` also flushes the cache of the drive. That can take tens of milliseconds, which is too
/// close to the election timeout of a dev cluster.
pub(super) fn sync(file: &File) -> io::Result<()> {
    Ok(rustix::fs::fsync(file)?)
}

/// Hands the file names in a directory to the drive.
pub(super) fn sync_dir(path: &Path) -> io::Result<()> {
    sync(&File::open(path)?)
}

/// Syncs all files and directories below a directory, one by one.
pub(super) fn sync_all(path: &Path) -> io::Result<()> {
    for entry in fs::read_dir(path)? {
        let entry = entry?;
        let synced = entry.file_type().and_then(|kind| match kind {
            kind if kind.is_dir() => sync_all(&entry.path()),
            // Closing any handle of the lock file would release the lock of the log directory.
            kind if kind.is_file() && entry.file_name() != ".lock" => sync(&File::open(entry.path())?),
            _ => Ok(()),
        });
        match synced {
            // The file was deleted after the directory was listed.
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            synced => synced?,
        }
    }
    sync_dir(path)
}

/// Does nothing. The POSIX call would also change the size of the file.
pub(super) fn allocate(_file: &File, _range: Range<u64>, _take: bool) -> io::Result<()> {
    Ok(())
}

/// Sends data to a socket. Bytes that the socket does not accept are read again in the next call.
pub(super) fn send(file: &File, socket: BorrowedFd<'_>, at: u64, len: usize) -> io::Result<usize> {
    let mut buffer = vec![0; len.min(SEND_BYTES)];
    let read = file.read_at(&mut buffer, at)?;
    Ok(rustix::io::write(socket, &buffer[..read])?)
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::os::fd::AsFd;
    use std::os::unix::net::{UnixListener, UnixStream};

    use super::*;

    fn file_with(content: &[u8]) -> File {
        let mut file = tempfile::tempfile().expect("a file");
        file.write_all(content).expect("written");
        file
    }

    #[test]
    fn send_writes_the_range_and_stops_at_the_end_of_the_file() {
        let file = file_with(b"0123456789");
        let (socket, mut peer) = UnixStream::pair().expect("sockets");
        assert_eq!(send(&file, socket.as_fd(), 2, 3).expect("sent"), 3);
        assert_eq!(send(&file, socket.as_fd(), 8, 100).expect("sent"), 2);
        drop(socket);
        let mut received = Vec::new();
        peer.read_to_end(&mut received).expect("received");
        assert_eq!(received, b"23489");
    }

    #[test]
    fn allocate_keeps_the_size_of_the_file() {
        let file = file_with(b"abc");
        allocate(&file, 0..4096, true).expect("allocated");
        assert_eq!(file.metadata().expect("metadata").len(), 3);
    }

    #[test]
    fn sync_all_skips_special_files_and_fails_for_a_missing_directory() {
        let root = tempfile::tempdir().expect("a directory");
        fs::create_dir(root.path().join("t-0")).expect("created");
        fs::write(root.path().join("t-0/0.log"), "records").expect("written");
        let _socket = UnixListener::bind(root.path().join("control.sock")).expect("bound");
        sync_all(root.path()).expect("synced");
        let error = sync_all(&root.path().join("missing")).expect_err("nothing to sync");
        assert_eq!(error.kind(), io::ErrorKind::NotFound);
    }
}

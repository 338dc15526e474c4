//! File operations that Linux and macOS share. `windows.rs` has the same functions.

use std::fs::{DirEntry, File, Metadata};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::Path;
use std::time::SystemTime;

use rustix::fs::{FlockOperation, fcntl_lock, statvfs};

use super::FreeSpace;
#[cfg(target_os = "linux")]
pub(super) use super::linux::{allocate, send, sync, sync_all, sync_dir};
#[cfg(not(target_os = "linux"))]
pub(super) use super::portable::{allocate, send, sync, sync_all, sync_dir};

/// Identity of a file, which distinguishes it from a later one with the same name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Identity {
    device: u64,
    inode: u64,
    created: Option<SystemTime>,
}

impl Identity {
    pub(super) fn of(file: &File) -> io::Result<Self> {
        let metadata = file.metadata()?;
        Ok(Self { device: metadata.dev(), inode: metadata.ino(), created: metadata.created().ok() })
    }
}

/// Takes the kind of lock that Java takes. It does not exclude other nodes in this process.
pub(super) fn lock(file: &File) -> io::Result<()> {
    Ok(fcntl_lock(file, FlockOperation::NonBlockingLockExclusive)?)
}

pub(super) fn read_at(file: &File, buffer: &mut [u8], at: u64) -> io::Result<usize> {
    file.read_at(buffer, at)
}

pub(super) fn write_all_at(file: &File, bytes: &[u8], at: u64) -> io::Result<()> {
    file.write_all_at(bytes, at)
}

pub(super) fn metadata(entry: &DirEntry) -> io::Result<Metadata> {
    entry.metadata()
}

pub(super) fn free_space(path: &Path) -> io::Result<FreeSpace> {
    let stat = statvfs(path)?;
    let block = if stat.f_frsize == 0 { stat.f_bsize } else { stat.f_frsize };
    Ok(FreeSpace { usable: stat.f_bavail.saturating_mul(block), total: stat.f_blocks.saturating_mul(block) })
}

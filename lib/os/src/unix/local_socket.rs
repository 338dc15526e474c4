//! Sockets between processes of one machine, which only their owner can use.
//!
//! Some folders cannot hold a socket, such as those that macOS or Windows shares with a container. The socket is then in
//! `/tmp`, under a name that both sides derive from the path that they asked for.

use std::ffi::OsStr;
use std::fs::{self, Permissions};
use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use rustix::process::{Signal, getuid};
use socket2::{Domain, SockAddr, Socket, Type};
use tokio::io::AsyncWriteExt;
use tokio::net::{UnixListener, UnixStream};

use super::process::send;

/// Maximum length of a socket's path. The system allows 108 bytes on Linux and 104 on macOS.
const PATH_MAX_BYTES: usize = 100;
/// Number of connections that the kernel completes before they are accepted. It may lower this to its own limit.
const BACKLOG: i32 = 1024;

/// Connection between two processes.
pub type LocalStream = UnixStream;

/// Socket that accepts connections.
#[derive(Debug)]
pub struct LocalListener(UnixListener);

impl LocalListener {
    /// Waits for the next connection.
    pub async fn accept(&mut self) -> io::Result<LocalStream> {
        Ok(self.0.accept().await?.0)
    }
}

/// Returns this path if it is short enough for a socket, and otherwise a path in `/tmp` that stands for it. All
/// spellings of a path lead to the same socket.
pub fn usable_path(path: PathBuf) -> PathBuf {
    let path = resolved(&path).unwrap_or(path);
    if path.as_os_str().len() <= PATH_MAX_BYTES { path } else { short_path(&path) }
}

/// Listens on a path, or on its fallback. The caller holds a lock, so an existing file is from a process that died.
pub fn bind(path: &Path) -> io::Result<LocalListener> {
    remove(path);
    bind_private(path).or_else(|error| {
        // The file exists if only its permissions could not be set.
        let _ = fs::remove_file(path);
        let Some(fallback) = fallback_path(path) else { return Err(error) };
        bind_private(&fallback).map_err(|_| error)
    })
}

/// Connects to the socket that [`bind`] has created for a path.
pub async fn connect(path: &Path) -> io::Result<LocalStream> {
    let error = match UnixStream::connect(path).await {
        Ok(stream) => return Ok(stream),
        Err(error) => error,
    };
    match fallback_path(path) {
        // Anybody can create files in `/tmp`.
        Some(fallback) if belongs_to_user(&fallback) => UnixStream::connect(fallback).await,
        _ => Err(error),
    }
}

/// Ends a read of the other process, which can still write.
pub async fn wake_reader(stream: &mut LocalStream) -> io::Result<()> {
    stream.shutdown().await
}

/// Resumes the process that listens on a path if it is suspended, as after Ctrl-Z. The kernel names the process, so this
/// also works if it has another id in a container.
pub async fn resume_listener(path: &Path) -> io::Result<()> {
    match connect(path).await?.peer_cred()?.pid() {
        Some(pid) => send(pid.cast_unsigned(), Signal::CONT),
        None => Ok(()),
    }
}

/// Deletes the socket that [`bind`] has created for a path. Errors are ignored, because a leftover does no harm.
pub fn remove(path: &Path) {
    let _ = fs::remove_file(path);
    if let Some(fallback) = fallback_path(path) {
        let _ = fs::remove_file(fallback);
    }
}

/// Returns a short path in `/tmp` that stands for a path. It is the same in all versions.
fn short_path(path: &Path) -> PathBuf {
    PathBuf::from(format!("/tmp/kr-{}-{:016x}.sock", getuid().as_raw(), fingerprint(path.as_os_str())))
}

/// Returns the same short path for all spellings of a path, or `None` if its directory does not exist.
fn fallback_path(path: &Path) -> Option<PathBuf> {
    Some(short_path(&resolved(path)?))
}

fn resolved(path: &Path) -> Option<PathBuf> {
    Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?))
}

fn belongs_to_user(path: &Path) -> bool {
    path.symlink_metadata().is_ok_and(|file| file.uid() == getuid().as_raw())
}

/// Binds a socket. It asks for no login, so it is closed to other users before it listens.
fn bind_private(path: &Path) -> io::Result<LocalListener> {
    let socket = Socket::new(Domain::UNIX, Type::STREAM, None)?;
    socket.bind(&SockAddr::unix(path)?)?;
    fs::set_permissions(path, Permissions::from_mode(0o600))?;
    socket.listen(BACKLOG)?;
    socket.set_nonblocking(true)?;
    UnixListener::from_std(OwnedFd::from(socket).into()).map(LocalListener)
}

/// Returns the FNV-1a hash of a text. It is short and the same in all versions, but not suitable for secrets.
fn fingerprint(text: &OsStr) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    text.as_bytes().iter().fold(0xcbf2_9ce4_8422_2325, step)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_path_and_a_link_to_it_name_one_socket() {
        let root = tempfile::tempdir().unwrap();
        let (long, link) = (root.path().join("a".repeat(PATH_MAX_BYTES)), root.path().join("link"));
        fs::create_dir(&long).unwrap();
        std::os::unix::fs::symlink(&long, &link).unwrap();
        assert_eq!(usable_path(link.join("s")), usable_path(long.join("s")));
    }

    #[tokio::test]
    async fn socket_is_closed_to_other_users() {
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join("control.sock");
        let _socket = bind(&path).expect("bound");
        assert_eq!(fs::metadata(&path).expect("it exists").permissions().mode() & 0o777, 0o600);
        UnixStream::connect(&path).await.expect("its owner can connect");
    }

    #[tokio::test]
    async fn socket_is_found_by_any_spelling_if_its_folder_rejects_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("shared/control.sock");
        // A directory in its place makes the first attempt fail.
        fs::create_dir_all(&path).unwrap();
        std::os::unix::fs::symlink("shared", dir.path().join("link")).unwrap();

        drop(bind(&path).expect("the fallback is free"));
        let _socket = bind(&path).expect("the leftover is replaced");
        connect(&dir.path().join("link/control.sock")).await.unwrap();

        remove(&path);
        assert!(connect(&path).await.is_err());
    }
}

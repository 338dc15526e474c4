//! Named pipes between processes of one machine, which only their owner can use.
//!
//! A pipe has a random name, which is in a file at the path of the socket. A fixed name could still be taken by a process
//! that is just ending, or by another user.

use std::fmt::Debug;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fs, io, mem, ptr};

use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::windows::named_pipe::{ClientOptions, NamedPipeServer, ServerOptions};
use windows_sys::Win32::Foundation::ERROR_PIPE_BUSY;

use super::calls::has_code;
use super::file::open_for_owner;
use super::owner::{belongs_to_user, with_private_attributes};
use crate::existing_file::ExistingFile;

/// A pipe has no backlog, so a client waits like this for the listener's next instance: a minute in all.
const BUSY_PAUSE: Duration = Duration::from_millis(10);
const BUSY_ATTEMPTS: u32 = 6_000;

/// Either end of a pipe.
pub trait PipeEnd: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Debug + Send + Sync + Unpin> PipeEnd for T {}

/// Connection between two processes.
pub type LocalStream = Box<dyn PipeEnd>;

/// Pipe that accepts connections.
#[derive(Debug)]
pub struct LocalListener {
    id: u128,
    /// Instance for the next client. Without one, clients would be told that the pipe does not exist.
    waiting: NamedPipeServer,
}

impl LocalListener {
    /// Waits for the next connection.
    pub async fn accept(&mut self) -> io::Result<LocalStream> {
        // An error concerns only this client, and shows again when its connection is read.
        let _ = self.waiting.connect().await;
        let next = create_instance(self.id, &ServerOptions::new())?;
        Ok(Box::new(mem::replace(&mut self.waiting, next)))
    }
}

/// Returns this path, whose length has no limit.
pub fn usable_path(path: PathBuf) -> PathBuf {
    path
}

/// Listens on a path. The caller holds a lock, so an existing file is from a process that died.
pub fn bind(path: &Path) -> io::Result<LocalListener> {
    let id: u128 = rand::random();
    let waiting = create_instance(id, ServerOptions::new().first_pipe_instance(true))?;
    open_for_owner(path, ExistingFile::Overwrite)?.write_all(id.to_string().as_bytes())?;
    Ok(LocalListener { id, waiting })
}

/// Connects to the pipe that [`bind`] has created for a path.
pub async fn connect(path: &Path) -> io::Result<LocalStream> {
    let id = fs::read_to_string(path)?.parse().map_err(|_| io::ErrorKind::ConnectionRefused)?;
    for _ in 0..BUSY_ATTEMPTS {
        match ClientOptions::new().open(pipe_name(id)) {
            Ok(pipe) if belongs_to_user(&pipe)? => return Ok(Box::new(pipe)),
            // Anybody can take the name of a pipe whose process has died.
            Ok(_) => return Err(io::ErrorKind::PermissionDenied.into()),
            Err(error) if has_code(&error, ERROR_PIPE_BUSY) => tokio::time::sleep(BUSY_PAUSE).await,
            Err(error) => return Err(error),
        }
    }
    Err(io::ErrorKind::TimedOut.into())
}

/// Ends a read of the other process, which can still write. A pipe cannot be half closed, so this sends a byte.
pub async fn wake_reader(stream: &mut LocalStream) -> io::Result<()> {
    match stream.write_u8(0).await {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        written => written,
    }
}

/// Does nothing, because no key suspends a process.
pub async fn resume_listener(_path: &Path) -> io::Result<()> {
    Ok(())
}

/// Deletes the file that [`bind`] has created. Errors are ignored, because a leftover does no harm.
pub fn remove(path: &Path) {
    let _ = fs::remove_file(path);
}

fn pipe_name(id: u128) -> String {
    format!(r"\\.\pipe\kr-{id}")
}

/// Creates one instance of a pipe. By default, it rejects clients on other machines.
fn create_instance(id: u128, options: &ServerOptions) -> io::Result<NamedPipeServer> {
    // SAFETY: the attributes are valid during the call.
    with_private_attributes(|attributes| unsafe {
        options.create_with_security_attributes_raw(pipe_name(id), ptr::from_mut(attributes).cast())
    })
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;

    use super::*;

    #[tokio::test]
    async fn clients_wait_for_their_turn_and_read_all_that_a_closed_connection_was_sent() {
        const BYTES: usize = 300_000;
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("control.sock");
        let _ending = bind(&path).unwrap();
        let mut listener = bind(&path).unwrap();
        tokio::spawn(async move {
            while let Ok(mut stream) = listener.accept().await {
                stream.read_u8().await.unwrap();
                stream.write_all(&vec![1; BYTES]).await.unwrap();
            }
        });

        let ask = async || {
            let mut stream = connect(&path).await.unwrap();
            wake_reader(&mut stream).await.unwrap();
            stream.read_to_end(&mut Vec::new()).await.unwrap()
        };
        assert_eq!(tokio::join!(ask(), ask(), ask()), (BYTES, BYTES, BYTES));
    }
}

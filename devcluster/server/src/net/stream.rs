//! Stream below a channel: a socket, or a pipe to another node of this process.

use std::collections::VecDeque;
use std::io::{self, IoSlice};

use bytes::Bytes;
use kr_log::Piece;
use tokio::io::Interest;
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::mpsc;

use crate::net::memory::{Pipe, PipeWriter};

/// Maximum number of buffers per vectored write. The responses of one turn rarely need more.
const WRITE_PIECES: usize = 64;

/// Both halves of a connection.
pub(crate) struct Stream {
    pub(crate) read: ReadHalf,
    pub(crate) write: WriteHalf,
}

/// Half that the task of a channel owns.
pub(crate) enum ReadHalf {
    Socket(OwnedReadHalf),
    Pipe(mpsc::Receiver<Vec<Bytes>>),
}

/// Half that the task shares with the loop of the node.
pub(crate) enum WriteHalf {
    Socket(OwnedWriteHalf),
    Pipe(PipeWriter),
}

impl Stream {
    pub(crate) fn from_socket(socket: TcpStream) -> io::Result<Self> {
        socket.set_nodelay(true)?;
        let (read, write) = socket.into_split();
        Ok(Self { read: ReadHalf::Socket(read), write: WriteHalf::Socket(write) })
    }

    pub(crate) fn from_pipe(pipe: Pipe) -> Self {
        Self { read: ReadHalf::Pipe(pipe.read), write: WriteHalf::Pipe(pipe.write) }
    }
}

impl WriteHalf {
    /// Returns the socket, which TLS needs. Nodes do not use TLS among themselves.
    pub(crate) fn socket(&self) -> Option<&OwnedWriteHalf> {
        match self {
            Self::Socket(socket) => Some(socket),
            Self::Pipe(_) => None,
        }
    }

    /// Waits until a write may succeed.
    pub(crate) async fn writable(&self) -> io::Result<()> {
        match self {
            Self::Socket(socket) => socket.writable().await,
            Self::Pipe(pipe) => pipe.writable().await,
        }
    }

    /// Writes the start of a queue without waiting, and returns the number of bytes.
    pub(crate) fn try_write(&self, unsent: &VecDeque<Piece>) -> io::Result<usize> {
        match self {
            Self::Socket(socket) => write_front(socket.as_ref(), unsent),
            Self::Pipe(pipe) => pipe.try_write(unsent),
        }
    }
}

/// Writes the first pieces of the queue: either several buffers, or one range of a file.
fn write_front(socket: &TcpStream, unsent: &VecDeque<Piece>) -> io::Result<usize> {
    if let Some(Piece::File(range)) = unsent.front() {
        return socket.try_io(Interest::WRITABLE, || range.send(kr_log::borrow_socket(socket)));
    }

    let mut slices = [IoSlice::new(&[]); WRITE_PIECES];
    let mut count = 0;
    for (slice, piece) in slices.iter_mut().zip(unsent) {
        let Piece::Memory(bytes) = piece else { break };
        *slice = IoSlice::new(bytes);
        count += 1;
    }
    socket.try_write_vectored(&slices[..count])
}

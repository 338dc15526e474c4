//! Links between the nodes of one process, which pass their frames in memory and share the bytes of record batches.
//!
//! A [`Pipe`] replaces only the socket. Logins, limits and faults work as they do with TCP.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::{Buf as _, Bytes};
use kr_log::Piece;
use tokio::sync::mpsc::{self, error::TrySendError};

/// Maximum number of writes that the other node has not read. Further frames wait in the channel, as for a full socket.
const UNREAD_WRITES: usize = 4;
/// Maximum number of links that a node has not accepted yet, for example because it is paused.
const BACKLOG: usize = 128;

/// Listeners of the nodes in this process, by address. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct MemoryNetwork {
    listeners: Arc<Mutex<BTreeMap<SocketAddr, mpsc::Sender<Pipe>>>>,
    avoided_ports: Arc<BTreeSet<u16>>,
}

/// Counterpart of a listening socket. Dropping it ends the links that were not accepted.
pub(crate) struct PipeListener {
    pub(crate) address: SocketAddr,
    pub(crate) backlog: mpsc::Receiver<Pipe>,
}

/// End of a link. Each write consists of the pieces of whole frames.
pub(crate) struct Pipe {
    pub(crate) read: mpsc::Receiver<Vec<Bytes>>,
    pub(crate) write: PipeWriter,
}

/// Writing half of a [`Pipe`].
pub(crate) struct PipeWriter(mpsc::Sender<Vec<Bytes>>);

impl MemoryNetwork {
    /// Creates a network whose nodes open no socket to these ports of this machine.
    pub fn avoiding(ports: BTreeSet<u16>) -> Self {
        Self { avoided_ports: Arc::new(ports), ..Self::default() }
    }

    /// Returns true if no socket may be opened to an address.
    pub(crate) fn avoids(&self, address: SocketAddr) -> bool {
        address.ip().is_loopback() && self.avoided_ports.contains(&address.port())
    }

    /// Starts to take the links to the address of a socket.
    pub(crate) fn listen(&self, mut address: SocketAddr) -> PipeListener {
        // Nodes reach a socket for all interfaces through loopback.
        if address.ip() == Ipv4Addr::UNSPECIFIED {
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        let (sender, backlog) = mpsc::channel(BACKLOG);
        self.listeners().insert(address, sender);
        PipeListener { address, backlog }
    }

    /// Stops taking links to a port, even if its node has not ended yet.
    pub fn refuse(&self, port: u16) {
        self.listeners().retain(|address, _| address.port() != port);
    }

    /// Opens a link. Returns `None` if no node of this process takes it, so that a socket must be used.
    pub(crate) fn connect(&self, address: SocketAddr) -> Option<Pipe> {
        let listener = self.listeners().get(&address)?.clone();
        let (request_sender, requests) = mpsc::channel(UNREAD_WRITES);
        let (response_sender, responses) = mpsc::channel(UNREAD_WRITES);
        listener.try_send(Pipe { read: requests, write: PipeWriter(response_sender) }).ok()?;
        Some(Pipe { read: responses, write: PipeWriter(request_sender) })
    }

    fn listeners(&self) -> MutexGuard<'_, BTreeMap<SocketAddr, mpsc::Sender<Pipe>>> {
        // The map is valid even after another thread has panicked.
        self.listeners.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl PipeWriter {
    /// Writes all frames or none. Returns the number of bytes, or the errors of a socket that is full or closed.
    pub(crate) fn try_write(&self, frames: &VecDeque<Piece>) -> io::Result<usize> {
        let room = self.0.try_reserve().map_err(|error| match error {
            TrySendError::Full(()) => io::ErrorKind::WouldBlock,
            TrySendError::Closed(()) => io::ErrorKind::BrokenPipe,
        })?;
        room.send(frames.iter().cloned().map(Piece::into_bytes).collect::<io::Result<_>>()?);
        Ok(frames.iter().map(Piece::len).sum())
    }

    /// Waits until there is room for a write.
    pub(crate) async fn writable(&self) -> io::Result<()> {
        self.0.reserve().await.map(drop).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }
}

/// Splits a write into frames, and calls `whole` with the pieces of each, without its length prefix.
///
/// # Errors
/// A frame is larger than `max_bytes`, or its pieces do not have the announced length.
pub(crate) fn split_frames(
    write: Vec<Bytes>,
    max_bytes: usize,
    mut whole: impl FnMut(Vec<Bytes>),
) -> io::Result<()> {
    let mut pieces = write.into_iter();
    while let Some(mut first) = pieces.next() {
        let announced = first.try_get_u32()? as usize;
        let mut length = first.len();
        let mut frame = vec![first];
        while length < announced
            && let Some(piece) = pieces.next()
        {
            length += piece.len();
            frame.push(piece);
        }

        if length != announced || length > max_bytes {
            return Err(io::ErrorKind::InvalidData.into());
        }
        whole(frame);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> SocketAddr {
        text.parse().unwrap()
    }

    #[test]
    fn only_a_listener_of_this_process_takes_a_link() {
        let network = MemoryNetwork::default();
        let listener = network.listen(address("0.0.0.0:9092"));
        let _other = network.listen(address("127.0.0.1:9093"));
        assert!(network.connect(address("127.0.0.1:9092")).is_some());
        assert!(network.connect(address("192.0.2.1:9092")).is_none());

        drop(listener);
        assert!(network.connect(address("127.0.0.1:9092")).is_none());
        assert!(network.connect(address("127.0.0.1:9093")).is_some());
        network.refuse(9093);
        assert!(network.connect(address("127.0.0.1:9093")).is_none());
    }

    #[test]
    fn writer_waits_for_a_slow_reader_and_fails_without_one() {
        let network = MemoryNetwork::default();
        let mut listener = network.listen(address("127.0.0.1:9092"));
        let near = network.connect(listener.address).unwrap();
        let mut far = listener.backlog.try_recv().unwrap();
        let bytes = Bytes::from_static(b"frame");
        let write = || near.write.try_write(&[bytes.clone().into()].into()).map_err(|error| error.kind());

        (0..UNREAD_WRITES).for_each(|_| assert_eq!(write(), Ok(5)));
        assert_eq!(write(), Err(io::ErrorKind::WouldBlock));
        assert_eq!(far.read.try_recv().unwrap()[0].as_ptr(), bytes.as_ptr());
        assert_eq!(write(), Ok(5));
        drop(far);
        assert_eq!(write(), Err(io::ErrorKind::BrokenPipe));
    }

    #[test]
    fn write_is_split_into_frames_within_the_limit() {
        let write = ["\0\0\0\x03a", "bc", "\0\0\0\x01d"].map(Bytes::from).to_vec();
        let mut frames = Vec::new();
        split_frames(write.clone(), 3, |frame| frames.push(frame)).unwrap();
        assert_eq!(frames, [vec!["a", "bc"], vec!["d"]]);

        assert!(split_frames(write[..1].to_vec(), 3, drop).is_err());
        assert!(split_frames(write, 2, drop).is_err());
    }
}

//! Opens the byte stream to an address: directly, to a mapped address, or through a proxy. Every connection of this
//! client starts here, whatever its protocol. Callers set the time limit.

mod command;
mod socks;

use std::io;
use std::net::SocketAddr;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::options::Address;
use crate::options::tunnel::{Proxy, Tunnel};
use crate::task_set::TaskSet;

/// Time after which the next address of a host is tried, while earlier attempts continue (RFC 8305).
const HEAD_START: Duration = Duration::from_millis(250);

/// Byte stream in both directions.
pub trait Duplex: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Duplex for T {}

/// Open stream with its route.
pub struct Dialled {
    /// Unencrypted stream.
    pub stream: Box<dyn Duplex>,
    /// Description of the route, such as `connected to 10.0.0.1:9092`.
    pub route: String,
}

/// Failure of a proxy command before it passed on any data. It is the cause of an error of the first read, because a
/// command does not report that it has connected.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct NotConnected(pub(super) String);

impl NotConnected {
    /// Returns the reason if this error of a stream means that there never was a connection.
    pub(super) fn reason_in(error: &io::Error) -> Option<String> {
        Some(error.get_ref()?.downcast_ref::<Self>()?.0.clone())
    }
}

/// Opens a stream to an address.
///
/// # Errors
/// The kind is [`io::ErrorKind::ConnectionRefused`] only if the target refused, not if the proxy did.
pub async fn dial(address: &Address, tunnel: &Tunnel) -> io::Result<Dialled> {
    let target = tunnel.target(address);
    let dialled = match tunnel.proxy_for(&target) {
        None => tcp(&target).await.map(|stream| {
            let peer = stream.peer_addr().map_or_else(|_| target.to_string(), |peer| peer.to_string());
            Dialled { stream: Box::new(stream), route: format!("connected to {peer}") }
        }),
        Some(proxy @ Proxy::Socks(server)) => socks::connect(server, &target, tunnel).await.map(|stream| {
            Dialled { stream: Box::new(stream), route: format!("connected to {target} through {proxy}") }
        }),
        Some(proxy @ Proxy::Command(template)) => command::start(template, &target).map(|stream| Dialled {
            stream: Box::new(stream),
            route: format!("started {proxy} for {target}"),
        }),
    };
    dialled.map_err(|error| match target == *address {
        true => error,
        false => io::Error::new(error.kind(), format!("mapped to {target}: {error}")),
    })
}

/// Opens a TCP connection to the first address of the host that accepts it.
async fn tcp(address: &Address) -> io::Result<TcpStream> {
    let found: Vec<SocketAddr> =
        tokio::net::lookup_host((address.host.as_str(), address.port)).await?.collect();
    let stream = match found[..] {
        [only] => kr_os::tcp::connect(only).await?,
        _ => first_to_accept(found).await?,
    };
    stream.set_nodelay(true)?;
    Ok(stream)
}

/// Tries the next address as soon as one has failed or used up its head start. The error is that of the last failure.
async fn first_to_accept(addresses: Vec<SocketAddr>) -> io::Result<TcpStream> {
    let mut untried = addresses.into_iter();
    let mut attempts = TaskSet::new();
    let mut last = io::Error::new(io::ErrorKind::NotFound, "the host has no address");
    loop {
        if let Some(address) = untried.next() {
            attempts.spawn(kr_os::tcp::connect(address));
        }
        let attempt = tokio::select! {
            attempt = attempts.join_next() => attempt,
            () = tokio::time::sleep(HEAD_START), if !untried.as_slice().is_empty() => continue,
        };

        match attempt {
            Some(Ok(Ok(stream))) => return Ok(stream),
            Some(Ok(Err(error))) => last = error,
            Some(Err(error)) => last = io::Error::other(error),
            None => return Err(last),
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::net::{TcpListener, TcpSocket};

    use super::*;

    #[tokio::test]
    async fn silent_and_refusing_addresses_are_passed_over() {
        let bound = || {
            let socket = TcpSocket::new_v4().unwrap();
            socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
            socket
        };
        let (refusing, silent) = (bound(), bound().listen(1).unwrap());
        // A listener with a full backlog drops further attempts.
        let (address, mut waiting) = (silent.local_addr().unwrap(), Vec::new());
        while let Ok(Ok(stream)) = tokio::time::timeout(HEAD_START, TcpStream::connect(address)).await {
            waiting.push(stream);
        }
        let open = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addresses = vec![address, refusing.local_addr().unwrap(), open.local_addr().unwrap()];
        let connected = tokio::time::timeout(Duration::from_secs(60), first_to_accept(addresses)).await;
        assert_eq!(connected.unwrap().unwrap().peer_addr().unwrap(), open.local_addr().unwrap());
    }
}

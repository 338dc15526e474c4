//! Opens the byte stream to an address: directly, to a mapped address, or through a proxy. Every connection of this
//! client starts here, whatever its protocol. Callers set the time limit.

mod command;
mod socks;

use std::io;

use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;

use crate::options::Address;
use crate::options::tunnel::{Proxy, Tunnel};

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
    let stream = TcpStream::connect((address.host.as_str(), address.port)).await?;
    stream.set_nodelay(true)?;
    Ok(stream)
}

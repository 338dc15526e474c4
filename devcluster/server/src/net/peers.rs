//! Outbound connections, opened when the node requests them.
//!
//! The links to a port can be cut ([`Hub::cut_off`]). Connections are then neither refused nor closed, but no data
//! arrives, so that both ends run into their timeouts, as with a broken network.

use std::io;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;

use kr_node::{Event, LinkDownReason, LinkId};
use tokio::net::TcpStream;
use tokio::task::spawn_local;

use crate::net::channel::{self, Channel, End, Owner};
use crate::net::hub::{Hub, Link};
use crate::net::stream::Stream;

/// Starts to connect. An event reports the result.
pub(crate) fn dial(hub: &Rc<Hub>, link: LinkId, host: String, port: u16) {
    let task = spawn_local(run(hub.clone(), link, host, port)).abort_handle();
    hub.links.borrow_mut().insert(link, Link { task, channel: None, port });
}

/// Closes a link immediately, or stops connecting.
pub(crate) fn close(hub: &Hub, link: LinkId) {
    if let Some(link) = hub.links.borrow_mut().remove(&link) {
        link.task.abort();
    }
}

async fn run(hub: Rc<Hub>, link: LinkId, host: String, port: u16) {
    let dialled = tokio::time::timeout(hub.limits.dial, async {
        hub.reachable(port).await;
        connect(&hub, &host, port).await
    });
    let dialled = dialled.await;
    let reason = match dialled {
        Ok(Ok((stream, remote))) => {
            serve(&hub, link, remote, stream).await;
            LinkDownReason::Closed
        }
        Ok(Err(error)) if error.kind() == io::ErrorKind::ConnectionRefused => LinkDownReason::Refused,
        Ok(Err(_)) | Err(_) => LinkDownReason::Unreachable,
    };
    if hub.links.borrow_mut().remove(&link).is_some() {
        hub.push(Event::LinkDown { link, reason });
    }
}

async fn serve(hub: &Rc<Hub>, link: LinkId, remote: SocketAddr, stream: Stream) {
    let Stream { read, write } = stream;
    let channel = Rc::new(Channel::new(Owner::Outbound(link), remote.ip(), true, write, hub));
    channel.set_cut(hub.is_cut_off(remote.port()));
    if let Some(known) = hub.links.borrow_mut().get_mut(&link) {
        known.channel = Some(channel.clone());
    }
    hub.push(Event::LinkUp { link });
    let _end: End = channel::serve(&channel, read, hub).await;
}

/// Opens a pipe to a node of this process, or else a socket. Also returns the remote address.
async fn connect(hub: &Hub, host: &str, port: u16) -> io::Result<(Stream, SocketAddr)> {
    let address = host.parse::<IpAddr>().map(|ip| SocketAddr::new(ip, port));
    if let Ok(address) = address
        && let Some(pipe) = hub.network.connect(address)
    {
        return Ok((Stream::from_pipe(pipe), address));
    }

    // An IP address needs no resolver, which would start a thread and take longer than the connection itself.
    let socket = match address {
        Ok(address) if hub.network.avoids(address) => return Err(io::ErrorKind::ConnectionRefused.into()),
        Ok(address) => kr_os::tcp::connect(address).await?,
        Err(_) => TcpStream::connect((host, port)).await?,
    };
    let remote = socket.peer_addr()?;
    Ok((Stream::from_socket(socket)?, remote))
}

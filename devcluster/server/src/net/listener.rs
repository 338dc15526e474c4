//! Accepts inbound connections within the limits.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use kr_node::{Event, Listener};
use tokio::net::TcpListener;
use tokio::task::spawn_local;

use crate::net::channel::{self, Channel, End, Owner};
use crate::net::hub::Hub;
use crate::net::memory::PipeListener;
use crate::net::stream::Stream;

/// Pause after an error of `accept`, usually because there are no file descriptors left. They become available when
/// connections are closed; retrying without a pause would only use CPU time.
const ACCEPT_RETRY: Duration = Duration::from_millis(50);

const LIMIT_HINT: &str = "close unused clients, or raise a low `ulimit -n` and start the cluster again";

/// Addresses of both ends of a connection.
struct Addresses {
    local: SocketAddr,
    remote: SocketAddr,
}

/// Accepts connections until the node ends.
pub(crate) async fn accept(hub: Rc<Hub>, socket: TcpListener, listener: Listener) {
    loop {
        match socket.accept().await {
            Ok((socket, remote)) => {
                // If the peer has already closed the connection, the socket has no address.
                if let Ok(local) = socket.local_addr()
                    && let Ok(stream) = Stream::from_socket(socket)
                {
                    admit(&hub, stream, Addresses { local, remote }, listener);
                }
            }
            Err(error) => {
                if let Some(warning) = accept_warning(&error) {
                    hub.warn(warning);
                }
                tokio::time::sleep(ACCEPT_RETRY).await;
            }
        }
    }
}

/// Returns the warning for an error of `accept`, unless the error is no problem of the node.
fn accept_warning(error: &io::Error) -> Option<String> {
    match error.kind() {
        // The client gave up early.
        ErrorKind::ConnectionAborted | ErrorKind::ConnectionReset => None,
        // The socket no longer listens, because the node is being killed.
        ErrorKind::InvalidInput => None,
        _ => Some(format!("cannot accept connections: {error}; {LIMIT_HINT}")),
    }
}

/// Accepts the links of other nodes of this process until the node ends.
pub(crate) async fn accept_pipes(hub: Rc<Hub>, mut pipes: PipeListener, listener: Listener) {
    let local = pipes.address;
    // The other end of a pipe has no port.
    let remote = SocketAddr::new(local.ip(), 0);
    while let Some(pipe) = pipes.backlog.recv().await {
        admit(&hub, Stream::from_pipe(pipe), Addresses { local, remote }, listener);
    }
}

fn admit(hub: &Rc<Hub>, stream: Stream, Addresses { local, remote }: Addresses, listener: Listener) {
    if !has_room(hub, remote) {
        return;
    }
    let conn = hub.next_conn();
    let Stream { read, write } = stream;
    // Controllers keep connections open that they need only for an election, and treat a closed connection as a sign
    // that the node has failed.
    let may_idle = listener == Listener::Controller;
    let channel = Rc::new(Channel::new(Owner::Inbound(conn), remote.ip(), may_idle, write, hub));
    if let Some(rules) = hub.rules.borrow().get(&local.port()) {
        channel.require_login(rules, hub);
    }
    hub.conns.borrow_mut().insert(conn, channel.clone());
    hub.push(Event::Accepted { conn, listener, local, remote });
    let hub = hub.clone();
    spawn_local(async move {
        let end = channel::serve(&channel, read, &hub).await;
        let known = hub.conns.borrow_mut().remove(&conn).is_some();
        if known && end == End::Lost {
            hub.push(Event::Closed { conn });
        }
    });
}

/// Returns true if the limits allow one more connection. If the node has reached its total limit, closes the oldest
/// connection that has not logged in or never sent a request. Loopback has no limit per address, because on a development
/// machine all clients use it.
fn has_room(hub: &Hub, remote: SocketAddr) -> bool {
    if !remote.ip().is_loopback() && hub.conns_from(remote.ip()) >= hub.limits.connections_per_ip {
        let limit = hub.limits.connections_per_ip;
        hub.warn(format!(
            "{} has reached its limit of {limit} connections; close unused clients",
            remote.ip()
        ));
        return false;
    }
    if hub.conns.borrow().len() < hub.limits.connections {
        return true;
    }

    let limit = hub.limits.connections;
    hub.warn(format!("the node has reached its limit of {limit} connections; {LIMIT_HINT}"));
    let Some((conn, channel)) = hub.oldest_silent() else { return false };
    hub.conns.borrow_mut().remove(&conn);
    channel.give_up();
    hub.push(Event::Closed { conn });
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn socket_that_no_longer_listens_causes_no_advice_about_limits() {
        let socket = socket2::Socket::new(socket2::Domain::IPV4, socket2::Type::STREAM, None).unwrap();
        let not_listening = socket.accept().unwrap_err();

        assert_eq!(accept_warning(&not_listening), None);
        assert!(accept_warning(&kr_os::errors::too_many_open_files()).unwrap().contains("ulimit -n"));
    }
}

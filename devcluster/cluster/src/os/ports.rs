//! Ports that stay reserved for a node, even while it is down.
//!
//! The sockets of a port are bound once and kept open. A running node gets duplicates that listen. When it ends, the
//! sockets stop listening but stay bound: new connections are refused immediately, and no other process gets the port.

use std::io;
use std::net::{IpAddr, Shutdown, SocketAddr, TcpListener};

use socket2::{Domain, Protocol, Socket, Type};

use crate::os::holder;
use crate::plan::PortRule;

/// Number of connections that the kernel completes before the node accepts them.
const BACKLOG: i32 = 1024;
/// Maximum number of ports to try.
const TRIES: u16 = 1000;

/// Reason why a port could not be reserved.
#[derive(Debug, thiserror::Error)]
pub enum PortError {
    /// Another process uses the port.
    #[error("port {port} is in use{}", .by.as_deref().map(|by| format!(" by {by}")).unwrap_or_default())]
    Taken {
        /// Number of the port.
        port: u16,
        /// Process that uses the port, if it can be determined.
        by: Option<String>,
    },
    /// No interface of this machine has the address.
    #[error("cannot listen on {0}: this machine does not have that address")]
    NoSuchAddress(IpAddr),
    /// The operating system refused for another reason.
    #[error("cannot listen on port {port}: {source}")]
    Refused {
        /// Number of the port, or 0 for any.
        port: u16,
        /// Error of the operating system.
        source: io::Error,
    },
}

/// Port reserved on some addresses of this machine.
#[derive(Debug)]
pub struct Port {
    number: u16,
    addresses: Vec<IpAddr>,
    sockets: Vec<Socket>,
    listens: bool,
}

impl Port {
    /// Reserves a port on these addresses, without listening yet. No other process gets it while the value lives. The
    /// first address must exist; of the others, IPv6 addresses are left out if the machine has no IPv6.
    pub fn reserve(rule: PortRule, addresses: &[IpAddr]) -> Result<Self, PortError> {
        let refused = |port: u16, source: io::Error| match addresses.first() {
            Some(first) if source.kind() == io::ErrorKind::AddrNotAvailable => {
                PortError::NoSuchAddress(*first)
            }
            _ => PortError::Refused { port, source },
        };
        match rule {
            PortRule::Exactly(number) => match bind(number, addresses) {
                Ok(port) => Ok(port),
                Err(error) if is_taken(&error) => {
                    Err(PortError::Taken { port: number, by: holder::of_port(number) })
                }
                Err(source) => Err(refused(number, source)),
            },
            PortRule::From(first) => {
                for number in first..first.saturating_add(TRIES) {
                    match bind(number, addresses) {
                        Ok(port) => return Ok(port),
                        Err(error) if is_taken(&error) => {}
                        Err(source) => return Err(refused(number, source)),
                    }
                }
                Self::reserve(PortRule::Any, addresses)
            }
            PortRule::Any => {
                let mut last = None;
                // A port that is free on one address may be in use on another.
                for _ in 0..TRIES {
                    match bind(0, addresses) {
                        Ok(port) => return Ok(port),
                        Err(error) if is_taken(&error) => last = Some(error),
                        Err(source) => return Err(refused(0, source)),
                    }
                }
                let source = last.unwrap_or_else(|| io::ErrorKind::AddrInUse.into());
                Err(PortError::Refused { port: 0, source })
            }
        }
    }

    /// Returns the number of the port.
    pub fn number(&self) -> u16 {
        self.number
    }

    /// Starts to listen. The returned sockets are for one run of the node.
    pub fn listen(&mut self) -> io::Result<Vec<TcpListener>> {
        if self.sockets.is_empty() {
            *self = bind(self.number, &self.addresses)?;
        }
        self.listens = true;
        let mut listeners = Vec::new();
        for socket in &self.sockets {
            // Connections of an earlier run may still occupy the port.
            socket.set_reuse_address(true)?;
            socket.listen(BACKLOG)?;
            listeners.push(socket.try_clone()?.into());
        }
        Ok(listeners)
    }

    /// Refuses new connections. Accepted connections continue.
    pub fn refuse(&mut self) {
        // After a shutdown of a socket that does not listen, all connections that it accepts later would be shut down
        // as well.
        if !std::mem::take(&mut self.listens) {
            return;
        }
        if !cfg!(target_os = "linux") {
            return self.close_and_bind_again();
        }
        for socket in &self.sockets {
            // On Linux, this stops listening but keeps the address bound.
            let _ = socket.shutdown(Shutdown::Read);
            let _ = socket.set_reuse_address(false);
        }
    }

    /// Stops listening on systems where only closing the socket does that. If the node still has its duplicates, the
    /// address cannot be bound yet, and [`Port::listen`] binds it.
    fn close_and_bind_again(&mut self) {
        self.sockets.clear();
        if let Ok(again) = bind(self.number, &self.addresses) {
            *self = again;
        }
    }
}

fn is_taken(error: &io::Error) -> bool {
    error.kind() == io::ErrorKind::AddrInUse
}

/// Binds a port on each of these addresses; 0 means any port.
fn bind(number: u16, addresses: &[IpAddr]) -> io::Result<Port> {
    let Some((first, others)) = addresses.split_first() else {
        return Err(io::ErrorKind::InvalidInput.into());
    };
    if number == 0 {
        // Binding port 0 only selects the number. Such a socket would lose its port when it stops listening, so the
        // selected number is bound explicitly.
        let chosen = TcpListener::bind((*first, 0))?.local_addr()?;
        return bind(chosen.port(), addresses);
    }
    let mut sockets = vec![bind_one(SocketAddr::from((*first, number)))?];
    for address in others {
        match bind_one(SocketAddr::from((*address, number))) {
            Ok(socket) => sockets.push(socket),
            // The machine has no IPv6.
            Err(error) if address.is_ipv6() && !is_taken(&error) => {}
            Err(error) => return Err(error),
        }
    }
    Ok(Port { number, addresses: addresses.to_owned(), sockets, listens: false })
}

fn bind_one(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    // Connections of an earlier process may still occupy the port.
    socket.set_reuse_address(true)?;
    if address.is_ipv6() {
        socket.set_only_v6(true)?;
    }
    socket.bind(&address.into())?;
    // While the socket does not listen, this setting prevents other processes from binding the address.
    socket.set_reuse_address(false)?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::{Ipv4Addr, TcpStream};

    use super::*;
    use crate::spec::listen::addresses;

    fn reserve(rule: PortRule) -> Result<Port, PortError> {
        Port::reserve(rule, &addresses(None))
    }

    fn dial(port: u16) -> io::Result<TcpStream> {
        TcpStream::connect((Ipv4Addr::LOCALHOST, port))
    }

    fn refusal(port: u16) -> io::ErrorKind {
        dial(port).expect_err("nobody listens").kind()
    }

    #[test]
    fn port_stays_reserved_without_a_listener() {
        let mut port = reserve(PortRule::Any).expect("a port");
        for _ in 0..3 {
            assert_eq!(refusal(port.number()), io::ErrorKind::ConnectionRefused);
            assert!(TcpListener::bind((Ipv4Addr::LOCALHOST, port.number())).is_err(), "the port is reserved");

            let listeners = port.listen().expect("listening");
            let mut client = dial(port.number()).expect("connected");
            let (mut server, _) = listeners[0].accept().expect("accepted");
            let waiting = dial(port.number()).expect("in the backlog");

            port.refuse();
            drop(listeners);
            assert_eq!(refusal(port.number()), io::ErrorKind::ConnectionRefused);
            port.refuse();
            server.write_all(b"x").expect("accepted connections continue");
            client.read_exact(&mut [0]).expect("accepted connections continue");
            client.write_all(b"x").expect("accepted connections continue");
            server.read_exact(&mut [0]).expect("accepted connections continue");
            server.set_nonblocking(true).expect("a setting");
            let error = server.read(&mut [0]).expect_err("the connection is still open");
            assert_eq!(error.kind(), io::ErrorKind::WouldBlock);
            drop(waiting);
        }
    }

    #[test]
    fn port_listens_again_after_its_sockets_were_closed() {
        for node_has_ended in [true, false] {
            let mut port = reserve(PortRule::Any).expect("a port");
            let mut listeners = port.listen().expect("listening");
            if node_has_ended {
                listeners.clear();
            }
            port.close_and_bind_again();
            drop(listeners);
            // A process that another test is starting can hold copies of the sockets for a moment.
            let deadline = std::time::Instant::now() + std::time::Duration::from_secs(30);
            let listeners = loop {
                match port.listen() {
                    Err(error) if is_taken(&error) && std::time::Instant::now() < deadline => {}
                    listening => break listening.expect("listening again"),
                }
            };
            let _client = dial(port.number()).expect("connected");
            listeners[0].accept().expect("accepted");
        }
    }

    #[test]
    fn error_for_a_used_port_names_the_process() {
        let holder = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).expect("a port");
        let number = holder.local_addr().expect("address").port();
        match reserve(PortRule::Exactly(number)) {
            Err(PortError::Taken { port, by }) => {
                assert_eq!(port, number);
                if cfg!(target_os = "linux") {
                    let by = by.expect("it is this process");
                    assert!(by.contains(&format!("pid {}", std::process::id())), "{by}");
                }
            }
            other => panic!("unexpected {other:?}"),
        }
        let next = reserve(PortRule::From(number)).expect("a later port");
        assert_ne!(next.number(), number);
    }

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "only Linux configures 127.0.0.2")]
    fn port_is_reserved_on_each_address() {
        let mut port = Port::reserve(PortRule::Any, &addresses(Some([127, 0, 0, 2].into()))).expect("a port");
        let listeners = port.listen().expect("listening");
        for host in ["127.0.0.1", "127.0.0.2"] {
            TcpStream::connect((host, port.number())).expect("the port listens on this address");
        }
        drop(listeners);
        // This address is reserved for documentation, so no machine has it.
        let error =
            Port::reserve(PortRule::Any, &addresses(Some([203, 0, 113, 77].into()))).expect_err("refused");
        assert_eq!(
            error.to_string(),
            "cannot listen on 203.0.113.77: this machine does not have that address"
        );
    }
}

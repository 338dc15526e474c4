//! Ports that stay reserved for a node, even while it is down.
//!
//! The sockets of a port are bound once and kept open. A running node gets duplicates that listen. When it ends, the
//! sockets stop listening but stay bound: new connections are refused immediately, and no other process gets the port.
//! That works only on Linux; see [`Kernel`].

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr, TcpListener};

use kr_os::habits::{LIST_ADDRESSES, used_port_hint};
use kr_os::tcp::{BACKLOG, port_holder, without_inheritance};
use socket2::{Domain, Protocol, Socket, Type};

use crate::plan::PortRule;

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

impl PortError {
    /// Returns advice. `other_port` tells how to select another port.
    pub(crate) fn hint(&self, other_port: &str) -> String {
        match self {
            // Only Linux names the process, and only one of this user.
            Self::Taken { port, by: None } => format!("{other_port}; {}", used_port_hint(*port)),
            Self::Taken { .. } | Self::Refused { .. } => other_port.to_owned(),
            Self::NoSuchAddress(_) => {
                format!("use an address that `{LIST_ADDRESSES}` lists, or 0.0.0.0 for all of them")
            }
        }
    }
}

/// Treatment of bound sockets by an operating system.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kernel {
    Linux,
    /// macOS. A bound socket that does not listen drops connections without an answer, so a port either listens or is
    /// released. A single address and the wildcard address can both be bound, so overlaps need a check of their own.
    Bsd,
    /// A socket cannot stop listening, so a new one keeps the port of a node that has ended. Overlaps need the same check
    /// as on macOS. Sockets have no option: `SO_REUSEADDR` would share a port with another cluster, and after
    /// `SO_EXCLUSIVEADDRUSE`, a node could not start again while a client keeps its old connection.
    Windows,
}

const KERNEL: Kernel = if cfg!(target_os = "linux") {
    Kernel::Linux
} else if cfg!(windows) {
    Kernel::Windows
} else {
    Kernel::Bsd
};

impl Kernel {
    /// Lets a socket use a port that connections of an earlier run still occupy. Windows always allows that.
    fn ignore_old_connections(self, socket: &Socket) -> io::Result<()> {
        if self == Self::Windows { Ok(()) } else { socket.set_reuse_address(true) }
    }

    /// Returns true if a port is not free. Windows denies access to the ports that a program or Hyper-V has claimed.
    fn is_taken(self, error: &io::Error) -> bool {
        error.kind() == io::ErrorKind::AddrInUse
            || (self == Self::Windows && error.kind() == io::ErrorKind::PermissionDenied)
    }
}

/// Port reserved on some addresses of this machine.
#[derive(Debug)]
pub struct Port {
    number: u16,
    addresses: Vec<IpAddr>,
    sockets: Vec<Socket>,
    listens: bool,
    kernel: Kernel,
}

impl Port {
    /// Reserves a port on these addresses, without listening yet. No other process gets it while the value lives. The
    /// first address must exist; of the others, IPv6 addresses are left out if the machine has no IPv6.
    pub fn reserve(rule: PortRule, addresses: &[IpAddr]) -> Result<Self, PortError> {
        Self::reserve_on(KERNEL, rule, addresses)
    }

    /// Implements [`Self::reserve`] for one kind of kernel. If a search from a port finds no free one, any port is used.
    fn reserve_on(kernel: Kernel, rule: PortRule, addresses: &[IpAddr]) -> Result<Self, PortError> {
        let bind = |number| bind(kernel, number, addresses);
        let refused = |port: u16, source: io::Error| match addresses.first() {
            Some(first) if source.kind() == io::ErrorKind::AddrNotAvailable => {
                PortError::NoSuchAddress(*first)
            }
            _ => PortError::Refused { port, source },
        };

        match rule {
            PortRule::Exactly(number) => match bind(number) {
                Ok(port) => Ok(port),
                Err(error) if kernel.is_taken(&error) => {
                    Err(PortError::Taken { port: number, by: port_holder(number) })
                }
                Err(source) => Err(refused(number, source)),
            },
            PortRule::From(first) => {
                for number in first..first.saturating_add(TRIES) {
                    match bind(number) {
                        Ok(port) => return Ok(port),
                        Err(error) if kernel.is_taken(&error) => {}
                        Err(source) => return Err(refused(number, source)),
                    }
                }
                Self::reserve_on(kernel, PortRule::Any, addresses)
            }
            PortRule::Any => {
                let mut last_error = None;
                // A port that is free on one address may be in use on another.
                for _ in 0..TRIES {
                    match bind(0) {
                        Ok(port) => return Ok(port),
                        Err(error) if kernel.is_taken(&error) => last_error = Some(error),
                        Err(source) => return Err(refused(0, source)),
                    }
                }
                let source = last_error.unwrap_or_else(|| io::ErrorKind::AddrInUse.into());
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
            *self = bind(self.kernel, self.number, &self.addresses)?;
        }
        self.listens = true;
        let mut listeners = Vec::new();
        for socket in &self.sockets {
            self.kernel.ignore_old_connections(socket)?;
            socket.listen(BACKLOG)?;
            listeners.push(without_inheritance(socket.try_clone()?.into()));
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
        if self.kernel != Kernel::Linux {
            // The port is free as soon as the node has closed its duplicates. `listen` binds it again.
            return self.sockets.clear();
        }
        for socket in &self.sockets {
            // On Linux, this stops listening but keeps the address bound.
            let _ = socket.shutdown(Shutdown::Read);
            let _ = socket.set_reuse_address(false);
        }
    }

    /// Keeps the port from other processes after [`Port::refuse`], as soon as the node has closed its sockets.
    pub fn keep_reserved(&mut self) {
        // If this fails, `listen` tries again and reports the error.
        if self.kernel == Kernel::Windows
            && self.sockets.is_empty()
            && let Ok(port) = bind(self.kernel, self.number, &self.addresses)
        {
            *self = port;
        }
    }
}

/// Binds a port on each of these addresses; 0 means any port.
fn bind(kernel: Kernel, number: u16, addresses: &[IpAddr]) -> io::Result<Port> {
    let Some((first, others)) = addresses.split_first() else {
        return Err(io::ErrorKind::InvalidInput.into());
    };
    if number == 0 {
        // Binding port 0 only selects the number. Such a socket would lose its port when it stops listening, so the
        // selected number is bound explicitly.
        let chosen = TcpListener::bind((*first, 0))?.local_addr()?;
        return bind(kernel, chosen.port(), addresses);
    }
    if kernel != Kernel::Linux {
        check_overlaps(kernel, number, addresses, &|address| bind_reusable(kernel, address).map(drop))?;
    }
    let mut sockets = vec![bind_one(kernel, SocketAddr::from((*first, number)))?];
    for address in others {
        match bind_one(kernel, SocketAddr::from((*address, number))) {
            Ok(socket) => sockets.push(socket),
            // The machine has no IPv6.
            Err(error) if address.is_ipv6() && !kernel.is_taken(&error) => {}
            Err(error) => return Err(error),
        }
    }
    let listens = kernel == Kernel::Bsd;
    if listens {
        // Connections wait until the node has started.
        sockets.iter().try_for_each(|socket| socket.listen(BACKLOG))?;
    }
    Ok(Port { number, addresses: addresses.to_owned(), sockets, listens, kernel })
}

/// Fails if another socket has the port on an address that overlaps with one of these. `probe` binds an address and
/// releases it.
fn check_overlaps(
    kernel: Kernel,
    number: u16,
    addresses: &[IpAddr],
    probe: &dyn Fn(SocketAddr) -> io::Result<()>,
) -> io::Result<()> {
    let overlapping = addresses.iter().map(|address| match address {
        IpAddr::V4(Ipv4Addr::UNSPECIFIED) => IpAddr::from(Ipv4Addr::LOCALHOST),
        IpAddr::V4(_) => Ipv4Addr::UNSPECIFIED.into(),
        IpAddr::V6(Ipv6Addr::UNSPECIFIED) => Ipv6Addr::LOCALHOST.into(),
        IpAddr::V6(_) => Ipv6Addr::UNSPECIFIED.into(),
    });
    overlapping
        .filter_map(|address| probe((address, number).into()).err())
        .find(|error| kernel.is_taken(error))
        .map_or(Ok(()), Err)
}

fn bind_one(kernel: Kernel, address: SocketAddr) -> io::Result<Socket> {
    let socket = bind_reusable(kernel, address)?;
    if kernel != Kernel::Windows {
        // While the socket does not listen, this setting prevents other processes from binding the address.
        socket.set_reuse_address(false)?;
    }
    Ok(socket)
}

fn bind_reusable(kernel: Kernel, address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, Some(Protocol::TCP))?;
    kernel.ignore_old_connections(&socket)?;
    if address.is_ipv6() {
        socket.set_only_v6(true)?;
    }
    socket.bind(&address.into())?;
    Ok(socket)
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::TcpStream;
    use std::time::{Duration, Instant};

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
    #[cfg_attr(not(target_os = "linux"), ignore = "only Linux keeps the port")]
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

    /// Repeats an action while the port is in use. A process that another test is starting can hold copies of the
    /// sockets for a moment.
    fn once_released<T>(mut action: impl FnMut() -> io::Result<T>) -> T {
        let deadline = Instant::now() + Duration::from_secs(30);
        loop {
            match action() {
                Err(error) if KERNEL.is_taken(&error) && Instant::now() < deadline => {}
                result => return result.expect("the port is free"),
            }
        }
    }

    #[test]
    fn on_macos_a_port_listens_or_is_released() {
        let mut port = Port::reserve_on(Kernel::Bsd, PortRule::Any, &addresses(None)).expect("a port");
        let mut _client = dial(port.number()).expect("in the backlog before the node starts");
        for _ in 0..2 {
            let listeners = once_released(|| port.listen());
            _client = dial(port.number()).expect("connected");
            listeners[0].accept().expect("accepted");
            port.refuse();
            drop(listeners);
            once_released(|| bind_reusable(KERNEL, (Ipv4Addr::LOCALHOST, port.number()).into()));
        }
    }

    /// No other system shares ports as Windows does, so this checks the option itself.
    #[test]
    fn on_windows_a_port_is_never_shared_and_is_kept_for_a_killed_node() {
        let address = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        assert!(!bind_reusable(Kernel::Windows, address(0)).unwrap().reuse_address().unwrap());

        let mut port = Port::reserve_on(Kernel::Windows, PortRule::Any, &addresses(None)).unwrap();
        let listeners = port.listen().unwrap();
        assert!(port.sockets.iter().all(|socket| !socket.reuse_address().unwrap()));
        port.refuse();
        drop(listeners);
        once_released(|| {
            port.keep_reserved();
            port.sockets.first().map(drop).ok_or(io::ErrorKind::AddrInUse.into())
        });
        assert!(bind_reusable(Kernel::Windows, address(port.number())).is_err());
    }

    #[test]
    fn only_on_windows_a_denied_port_is_skipped() {
        let denied = io::ErrorKind::PermissionDenied.into();
        assert_eq!([Kernel::Windows, Kernel::Linux].map(|kernel| kernel.is_taken(&denied)), [true, false]);
    }

    #[test]
    fn on_macos_a_port_is_taken_if_an_overlapping_address_is() {
        let is_free = |listen: Option<&str>, other: &str| {
            let other: SocketAddr = other.parse().expect("an address");
            let only_the_same_address_fails =
                |address| if address == other { Err(io::ErrorKind::AddrInUse.into()) } else { Ok(()) };
            let own = addresses(listen.map(|listen| listen.parse().expect("an address")));
            check_overlaps(Kernel::Bsd, 9092, &own, &only_the_same_address_fails).is_ok()
        };
        assert!(!is_free(None, "0.0.0.0:9092") && !is_free(None, "[::]:9092"));
        assert!(!is_free(Some("0.0.0.0"), "127.0.0.1:9092") && !is_free(Some("::"), "[::1]:9092"));
        assert!(is_free(None, "0.0.0.0:9093") && is_free(None, "10.0.0.1:9092"));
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

//! Ports and open files for tests that share a machine with each other and with its user.

use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4, TcpListener};

use kr_os::open_files;

/// Address that refuses connections. The system never assigns this port, unlike one that a test has released.
pub const CLOSED_ADDRESS: SocketAddr = SocketAddr::V4(SocketAddrV4::new(Ipv4Addr::LOCALHOST, 1));

/// Returns the text of this system for a refused connection.
pub fn connection_refused() -> String {
    std::io::Error::from(rustix::io::Errno::CONNREFUSED).to_string()
}

/// Returns the first of 19 ports for a cluster that stops and starts again. They belong to the caller until its process
/// ends. The system assigns neither these ports nor those of the controllers, which are 10,000 higher.
pub fn reserve_ports() -> u16 {
    const BLOCK: u16 = 20;
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).ok();
    let claim = |start: u16| {
        // A listener on the first port shows other tests that the block is taken.
        let marker = bind(start)?;
        let is_unused = |port| std::net::TcpStream::connect((Ipv4Addr::LOCALHOST, port)).is_err();
        (start + 1..start + BLOCK).all(is_unused).then(|| std::mem::forget(marker)).map(|()| start + 1)
    };
    (14_000..19_000).step_by(BLOCK.into()).find_map(claim).expect("a block of ports is free")
}

/// Raises the soft limit of open files, as the program does when it starts. All tests of a process share the limit.
pub fn raise_file_limit() {
    open_files::raise_limit(open_files::FOR_CLIENTS);
}

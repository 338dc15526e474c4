//! Opens TCP connections.

use std::io;
use std::net::{SocketAddr, TcpListener};
use std::os::windows::io::AsRawSocket;
use std::ptr::null_mut;

use tokio::net::{TcpSocket, TcpStream};
use windows_sys::Win32::Networking::WinSock::{IOC_IN, IOC_VENDOR, SOCKET, WSAIoctl};

use super::calls::keep_handle;

/// Number of connections that are completed before they are accepted. Windows lowers a positive number to 200.
pub const BACKLOG: i32 = -1024;

/// Values of `mstcpip.h`.
const SIO_TCP_INITIAL_RTO: u32 = IOC_IN | IOC_VENDOR | 17;
const UNSPECIFIED_RTT: u16 = u16::MAX;
const NO_SYN_RETRANSMISSIONS: u8 = u8::MAX - 1;

#[repr(C)]
struct InitialRtoParameters {
    rtt: u16,
    max_syn_retransmissions: u8,
}

/// Returns a duplicated socket in a state in which child processes do not inherit it. Windows ignores that request
/// for a duplicate, and a child would keep the port of a killed node listening.
pub fn without_inheritance(listener: TcpListener) -> TcpListener {
    keep_handle(listener.as_raw_socket() as _);
    listener
}

/// Opens a connection. A closed port of this machine fails at once; Windows would try it for two seconds.
pub async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    if address.ip().is_loopback() {
        let once =
            InitialRtoParameters { rtt: UNSPECIFIED_RTT, max_syn_retransmissions: NO_SYN_RETRANSMISSIONS };
        // SAFETY: the socket is open, and the input has the given size. A failure only costs time.
        unsafe {
            WSAIoctl(
                socket.as_raw_socket() as SOCKET,
                SIO_TCP_INITIAL_RTO,
                (&raw const once).cast(),
                size_of_val(&once) as u32,
                null_mut(),
                0,
                &mut 0,
                null_mut(),
                None,
            )
        };
    }
    socket.connect(address).await
}

/// Returns `None`. [`crate::habits::used_port_hint`] tells the user how to find the process.
pub fn port_holder(_port: u16) -> Option<String> {
    None
}

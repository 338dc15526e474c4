//! Opens TCP connections, and finds the process that uses a port.

use std::net::{SocketAddr, TcpListener};
use std::{fs, io};

use tokio::net::TcpStream;

/// Number of connections that the kernel completes before they are accepted. The kernel silently lowers it to its own
/// limit, which is 128 by default on macOS.
pub const BACKLOG: i32 = 1024;

/// Returns a duplicated socket in a state in which child processes do not inherit it. On Unix, it already is.
pub fn without_inheritance(listener: TcpListener) -> TcpListener {
    listener
}

/// Opens a connection.
pub async fn connect(address: SocketAddr) -> io::Result<TcpStream> {
    TcpStream::connect(address).await
}

/// Returns name and pid of the process that listens on a local port, for example `java (pid 4711)`. Works only on Linux,
/// and only for processes that `/proc` shows to this user.
pub fn port_holder(port: u16) -> Option<String> {
    let inodes: Vec<String> =
        ["/proc/net/tcp", "/proc/net/tcp6"].into_iter().flat_map(|table| inodes(table, port)).collect();
    if inodes.is_empty() {
        return None;
    }
    let wanted: Vec<String> = inodes.iter().map(|inode| format!("socket:[{inode}]")).collect();
    fs::read_dir("/proc").ok()?.flatten().find_map(|process| {
        let pid: u32 = process.file_name().to_str()?.parse().ok()?;
        let files = fs::read_dir(process.path().join("fd")).ok()?;
        let has_it = files.flatten().any(|file| {
            let target = fs::read_link(file.path()).ok();
            target.is_some_and(|target| wanted.iter().any(|wanted| target.as_os_str() == wanted.as_str()))
        });
        has_it.then(|| {
            let name = fs::read_to_string(process.path().join("comm")).unwrap_or_default();
            let name = name.trim();
            let name = if name.is_empty() { "a process" } else { name };
            format!("{name} (pid {pid})")
        })
    })
}

/// Returns the inodes of the sockets bound to a port, from one of the kernel's tables.
///
/// Format of a line: `sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode ...`. The address is
/// `HEX:PORT`, with the port as four hexadecimal digits.
fn inodes(table: &str, port: u16) -> Vec<String> {
    let suffix = format!(":{port:04X}");
    let text = fs::read_to_string(table).unwrap_or_default();
    text.lines()
        .skip(1)
        .filter_map(|line| {
            let mut fields = line.split_whitespace();
            let local = fields.nth(1)?;
            let inode = fields.nth(7)?;
            (local.ends_with(&suffix) && inode != "0").then(|| inode.to_owned())
        })
        .collect()
}

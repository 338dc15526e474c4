//! Client of SOCKS5 (RFC 1928), with an optional user and password (RFC 1929). Host names are sent to the proxy and
//! never resolved on this machine.
//!
//! The crate `tokio-socks` does not fit: it refuses a user without a password, which `proxy.username` alone means.

use std::io::{self, ErrorKind};
use std::net::IpAddr;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::Duplex;
use crate::options::{Address, Secret, Tunnel};

const VERSION: u8 = 5;
const NO_LOGIN: u8 = 0;
const PASSWORD_LOGIN: u8 = 2;
const LOGIN_VERSION: u8 = 1;
const CONNECT: u8 = 1;
const IPV4: u8 = 1;
const NAME: u8 = 3;
const IPV6: u8 = 4;
const NOT_SOCKS: &str = "it does not respond like a SOCKS5 proxy";

/// Opens a connection to `target` through the proxy `server`.
pub(super) async fn connect(server: &Address, target: &Address, tunnel: &Tunnel) -> io::Result<TcpStream> {
    let unreachable = |error| io::Error::other(format!("cannot reach the SOCKS5 proxy {server}: {error}"));
    let mut stream = super::tcp(server).await.map_err(unreachable)?;
    let Err(error) = negotiate(&mut stream, target, tunnel).await else { return Ok(stream) };
    let reason = match error.kind() {
        // This is how `ssh -D` reports every failure.
        ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::ConnectionAborted => {
            "it closed the connection, probably because it cannot reach this address".to_owned()
        }
        _ => error.to_string(),
    };
    Err(io::Error::new(error.kind(), format!("SOCKS5 proxy {server}: {reason}")))
}

/// Logs in to the proxy if it requires that, and asks it to connect to `target`.
async fn negotiate(stream: &mut impl Duplex, target: &Address, tunnel: &Tunnel) -> io::Result<()> {
    // The second byte is the number of offered login methods.
    let greeting: &[u8] = match tunnel.username {
        Some(_) => &[VERSION, 2, NO_LOGIN, PASSWORD_LOGIN],
        None => &[VERSION, 1, NO_LOGIN],
    };
    stream.write_all(greeting).await?;
    match (read(stream).await?, &tunnel.username) {
        ([VERSION, NO_LOGIN], _) => {}
        ([VERSION, PASSWORD_LOGIN], Some(user)) => {
            log_in(stream, user, tunnel.password.as_ref().map_or("", Secret::expose)).await?;
        }
        ([VERSION, _], None) => {
            return Err(io::Error::other(
                "it requires authentication: set proxy.username and proxy.password",
            ));
        }
        ([VERSION, _], Some(_)) => {
            return Err(io::Error::other("it does not accept password authentication"));
        }
        _ => return Err(io::Error::other(NOT_SOCKS)),
    }

    let host = match target.host.parse() {
        Ok(IpAddr::V4(ip)) => [&[IPV4][..], &ip.octets()].concat(),
        Ok(IpAddr::V6(ip)) => [&[IPV6][..], &ip.octets()].concat(),
        Err(_) => [vec![NAME], with_length(&target.host, "the host name")?].concat(),
    };
    stream.write_all(&[&[VERSION, CONNECT, 0][..], &host, &target.port.to_be_bytes()].concat()).await?;

    // The reply has a version, a status (0 for success), a reserved byte and the type of the bound address.
    let bound_host_bytes = match read(stream).await? {
        [VERSION, 0, _, IPV4] => 4,
        [VERSION, 0, _, IPV6] => 16,
        [VERSION, 0, _, NAME] => usize::from(stream.read_u8().await?),
        [VERSION, code @ 1..=255, _, _] => return Err(refusal(code)),
        _ => return Err(io::Error::other(NOT_SOCKS)),
    };
    // The bound host and port are not needed, but they precede the data of the target.
    stream.read_exact(&mut vec![0; bound_host_bytes + size_of::<u16>()]).await?;
    Ok(())
}

async fn log_in(stream: &mut impl Duplex, user: &str, password: &str) -> io::Result<()> {
    let user = with_length(user, "proxy.username")?;
    let password = with_length(password, "proxy.password")?;
    stream.write_all(&[vec![LOGIN_VERSION], user, password].concat()).await?;
    match read(stream).await? {
        [_, 0] => Ok(()),
        _ => Err(io::Error::other("it rejected proxy.username and proxy.password")),
    }
}

async fn read<const N: usize>(stream: &mut impl Duplex) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    stream.read_exact(&mut bytes).await?;
    Ok(bytes)
}

fn with_length(text: &str, what: &str) -> io::Result<Vec<u8>> {
    let too_long = |_| io::Error::other(format!("{what} is longer than 255 bytes"));
    Ok([&[u8::try_from(text.len()).map_err(too_long)?][..], text.as_bytes()].concat())
}

fn refusal(code: u8) -> io::Error {
    let (kind, reason) = match code {
        2 => (ErrorKind::PermissionDenied, "its rules do not allow this connection"),
        3 => (ErrorKind::NetworkUnreachable, "it cannot reach the network"),
        4 => (ErrorKind::HostUnreachable, "it cannot resolve or reach the host"),
        5 => (ErrorKind::ConnectionRefused, "the host refused the connection"),
        6 => (ErrorKind::TimedOut, "the host did not answer"),
        7 | 8 => (ErrorKind::Unsupported, "it does not support this kind of request or address"),
        _ => (ErrorKind::Other, "it cannot connect to the host"),
    };
    io::Error::new(kind, reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Negotiates with a proxy that sends these bytes. Returns the sent bytes and those that were not read.
    async fn exchange(target: &str, user: Option<&str>, replies: &[u8]) -> io::Result<(Vec<u8>, Vec<u8>)> {
        let mut tunnel = Tunnel::default();
        (tunnel.username, tunnel.password) = (user.map(str::to_owned), Some(Secret::new("pw")));
        let mut stream = tokio::io::join(replies, Vec::<u8>::new());
        negotiate(&mut stream, &target.parse().unwrap(), &tunnel).await?;
        let (unread, sent) = stream.into_inner();
        Ok((sent, unread.to_vec()))
    }

    #[tokio::test]
    async fn host_name_is_sent_to_the_proxy_after_the_login() {
        let replies = b"\x05\x02\x01\x00\x05\x00\x00\x03\x01p\x00\x01data";
        let (sent, unread) = exchange("b.invalid:258", Some("me"), replies).await.unwrap();
        assert_eq!(sent, b"\x05\x02\x00\x02\x01\x02me\x02pw\x05\x01\x00\x03\x09b.invalid\x01\x02");
        assert_eq!(unread, b"data");
    }

    #[tokio::test]
    async fn ip_address_is_sent_as_bytes() {
        let (sent, unread) =
            exchange("10.0.0.1:1", None, &[5, 0, 5, 0, 0, 1, 0, 0, 0, 0, 0, 0]).await.unwrap();
        assert_eq!((sent, unread), (vec![5, 1, 0, 5, 1, 0, 1, 10, 0, 0, 1, 0, 1], vec![]));
    }

    #[tokio::test]
    async fn failures_of_the_proxy_are_explained() {
        for (user, replies, reason) in [
            (None, &[5, 255][..], "it requires authentication"),
            (Some("me"), &[5, 2, 1, 1][..], "it rejected proxy.username"),
            (None, &b"HTTP/1.1 400"[..], NOT_SOCKS),
            (None, &[5, 0, 5, 4, 0, 1][..], "it cannot resolve or reach the host"),
        ] {
            let error = exchange("b:1", user, replies).await.unwrap_err().to_string();
            assert!(error.starts_with(reason), "{error}");
        }
        let error = exchange(&"b".repeat(256), None, &[5, 0]).await.unwrap_err();
        assert_eq!(error.to_string(), "the host name is longer than 255 bytes");
    }

    #[tokio::test]
    async fn user_needs_no_password() {
        let mut stream = tokio::io::join(&[1, 0][..], Vec::<u8>::new());
        log_in(&mut stream, "me", "").await.unwrap();
        assert_eq!(stream.into_inner().1, b"\x01\x02me\x00");
    }
}

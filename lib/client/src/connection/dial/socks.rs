//! Connects through a SOCKS5 proxy, which also resolves the host name, and explains its refusals.

use std::io::{self, ErrorKind};

use tokio::net::TcpStream;
use tokio_socks::Error;
use tokio_socks::tcp::Socks5Stream;

use super::Duplex;
use crate::options::{Address, Secret, Tunnel};

/// Opens a connection to `target` through the proxy `server`.
pub(super) async fn connect(server: &Address, target: &Address, tunnel: &Tunnel) -> io::Result<TcpStream> {
    let unreachable = |error| io::Error::other(format!("cannot reach the SOCKS5 proxy {server}: {error}"));
    let mut stream = super::tcp(server).await.map_err(unreachable)?;
    match negotiate(&mut stream, target, tunnel).await {
        Ok(()) => Ok(stream),
        Err(error) => Err(io::Error::new(error.kind(), format!("SOCKS5 proxy {server}: {error}"))),
    }
}

async fn negotiate(stream: &mut impl Duplex, target: &Address, tunnel: &Tunnel) -> io::Result<()> {
    let target = (target.host.as_str(), target.port);
    let password = tunnel.password.as_ref().map_or("", Secret::expose);
    let connected = match &tunnel.username {
        Some(user) => Socks5Stream::connect_with_password_and_socket(stream, target, user, password).await,
        None => Socks5Stream::connect_with_socket(stream, target).await,
    };
    connected.map(drop).map_err(|error| explain(error, tunnel.username.is_some()))
}

fn explain(error: Error, has_login: bool) -> io::Error {
    use ErrorKind::{ConnectionAborted, ConnectionReset, Other, UnexpectedEof};
    let (kind, reason) = match error {
        // This is how `ssh -D` reports every failure.
        Error::Io(error) if matches!(error.kind(), UnexpectedEof | ConnectionReset | ConnectionAborted) => {
            (error.kind(), "it closed the connection, probably because it cannot reach this address")
        }
        Error::Io(error) => return error,
        Error::InvalidResponseVersion => (Other, "it does not respond like a SOCKS5 proxy"),
        Error::NoAcceptableAuthMethods | Error::AuthorizationRequired if has_login => {
            (Other, "it does not accept password authentication")
        }
        Error::NoAcceptableAuthMethods | Error::AuthorizationRequired => {
            (Other, "it requires authentication: set proxy.username and proxy.password")
        }
        Error::InvalidAuthValues(_) => (Other, "proxy.username and proxy.password each need 1 to 255 bytes"),
        Error::PasswordAuthFailure(_) => (Other, "it rejected proxy.username and proxy.password"),
        Error::ConnectionNotAllowedByRuleset => {
            (ErrorKind::PermissionDenied, "its rules do not allow this connection")
        }
        Error::NetworkUnreachable => (ErrorKind::NetworkUnreachable, "it cannot reach the network"),
        Error::HostUnreachable => (ErrorKind::HostUnreachable, "it cannot resolve or reach the host"),
        Error::ConnectionRefused => (ErrorKind::ConnectionRefused, "the host refused the connection"),
        Error::TtlExpired => (ErrorKind::TimedOut, "the host did not answer"),
        other => return io::Error::other(other),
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
            (Some("me"), &[5, 255][..], "it does not accept password"),
            (Some("me"), &[5, 2, 1, 1][..], "it rejected proxy.username"),
            (None, &b"HTTP/1.1 400"[..], "it does not respond like"),
            (None, &[5, 0, 5, 4, 0, 1][..], "it cannot resolve or reach the host"),
        ] {
            let error = exchange("b:1", user, replies).await.unwrap_err().to_string();
            assert!(error.starts_with(reason), "{error}");
        }
    }
}

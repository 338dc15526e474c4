//! HTTP/1.1 requests through the tunnel of the client, with optional TLS and an optional HTTP proxy. Token endpoints and
//! schema registries use it. Callers set the time limit and decide about retries. Redirects are not followed.

use std::error::Error as _;
use std::io;

use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::header::{HOST, HeaderValue};
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::dial::{Duplex, NotConnected, dial};
use super::tls::Tls;
use crate::BoxFuture;
use crate::options::secret::redact;
use crate::options::{Address, Tunnel};
use crate::security_error::SecurityError;

/// Maximum size of the response of a proxy to `CONNECT`.
const PROXY_RESPONSE_MAX_BYTES: usize = 16 << 10;

/// Reason why a request has no response.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// There never was a connection.
    #[error("cannot connect: {reason}")]
    Connect {
        /// Description of the failure.
        reason: String,
        /// Advice if the system may have blocked the connection.
        hint: Option<&'static str>,
    },
    /// TLS failed.
    #[error(transparent)]
    Tls(SecurityError),
    /// The server answered in another protocol.
    #[error("the response is not HTTP")]
    NotHttp,
    /// The connection ended before the end of the response.
    #[error("{0}")]
    Interrupted(String),
    /// The body of the response exceeds the limit of the caller.
    #[error("the response is larger than {}", kr_text::size::human_bytes(*.0 as u64))]
    TooLarge(usize),
}

/// Returns the host and port of an `http:` or `https:` URL.
pub fn address_of(url: &Uri) -> Address {
    let host = url.host().unwrap_or_default().trim_start_matches('[').trim_end_matches(']');
    let default_port = if url.scheme_str() == Some("https") { 443 } else { 80 };
    Address { host: host.to_owned(), port: url.port_u16().unwrap_or(default_port) }
}

/// Returns true if a later request may not get this status.
pub fn is_temporary(status: StatusCode) -> bool {
    matches!(status.as_u16(), 408 | 429 | 500 | 502..=504 | 506..)
}

/// Sends a request to the server of its absolute URL on a connection of its own, and reads the whole response. `tls` is
/// required for `https:`.
pub fn send<'a>(
    request: Request<Bytes>,
    tls: Option<&'a Tls>,
    tunnel: &'a Tunnel,
    body_max_bytes: usize,
) -> BoxFuture<'a, Result<Response<Bytes>, HttpError>> {
    Box::pin(async move {
        let connection = HttpConnection::open(&address_of(request.uri()), tls, tunnel, None).await?;
        Ok(connection.send(request, tls, body_max_bytes).await?.0)
    })
}

/// Connection to one server. It has no task, so it closes when it is dropped, or when the caller gives up on a request.
pub struct HttpConnection {
    sender: http1::SendRequest<Full<Bytes>>,
    driver: http1::Connection<TokioIo<Box<dyn Duplex>>, Full<Bytes>>,
    /// True if a proxy reads the requests, which needs their whole URL.
    is_forwarded: bool,
}

impl std::fmt::Debug for HttpConnection {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("HttpConnection")
    }
}

/// Response, with its connection if that is still open.
pub type HttpExchange = (Response<Bytes>, Option<HttpConnection>);

impl HttpConnection {
    /// Connects to a server, or to an HTTP proxy for it. The tunnel applies to the first of these hops.
    pub fn open<'a>(
        address: &'a Address,
        tls: Option<&'a Tls>,
        tunnel: &'a Tunnel,
        proxy: Option<&'a Address>,
    ) -> BoxFuture<'a, Result<Self, HttpError>> {
        Box::pin(async move {
            let failed = |error: io::Error| HttpError::Connect {
                reason: match proxy {
                    Some(proxy) => format!("HTTP proxy {proxy}: {error}"),
                    None => error.to_string(),
                },
                hint: kr_os::errors::blocked_connection_hint(&error),
            };
            let mut stream = dial(proxy.unwrap_or(address), tunnel).await.map_err(failed)?.stream;
            if let Some(tls) = tls {
                if proxy.is_some() {
                    connect_through_proxy(&mut stream, address).await.map_err(failed)?;
                }
                let handshake = tls.connect(stream, &address.host).map_err(HttpError::Tls)?;
                stream =
                    Box::new(handshake.await.map_err(|error| match NotConnected::reason_in(&error) {
                        Some(reason) => HttpError::Connect { reason, hint: None },
                        None => HttpError::Tls(tls.explain(&error, true)),
                    })?);
            }
            let (sender, driver) =
                http1::handshake(TokioIo::new(stream)).await.map_err(|error| explain(&error, tls))?;
            Ok(Self { sender, driver, is_forwarded: proxy.is_some() && tls.is_none() })
        })
    }

    /// Sends a request with an absolute URL, and reads the whole response. Also returns the connection if it is still open.
    /// `tls` is that of [`HttpConnection::open`].
    pub fn send(
        self,
        mut request: Request<Bytes>,
        tls: Option<&Tls>,
        body_max_bytes: usize,
    ) -> BoxFuture<'_, Result<HttpExchange, HttpError>> {
        let Self { mut sender, mut driver, is_forwarded } = self;
        let url = request.uri().clone();
        tracing::debug!(method = %request.method(), url = %redact(&url.to_string()), "send");

        // Only a proxy that forwards the request needs the absolute URL.
        if !is_forwarded {
            *request.uri_mut() = url.path_and_query().cloned().map(Uri::from).unwrap_or_default();
        }
        let host = url.authority().and_then(|authority| HeaderValue::from_str(authority.as_str()).ok());
        request.headers_mut().extend(host.map(|host| (HOST, host)));

        Box::pin(async move {
            let mut exchange = Box::pin(exchange(&mut sender, request, tls, body_max_bytes));
            // The driver does the I/O of the connection, so the exchange advances only while both are polled.
            let ended = tokio::select! {
                biased;
                response = &mut exchange => {
                    drop(exchange);
                    return Ok((response?, Some(Self { sender, driver, is_forwarded })));
                }
                ended = &mut driver => ended,
            };
            // The connection has ended. Dropping its driver fails an exchange that still waits for it.
            drop(driver);

            // A server may close abruptly after a complete response.
            match (exchange.await, ended) {
                (Err(_), Err(cause)) => Err(explain(&cause, tls)),
                (response, _) => Ok((response?, None)),
            }
        })
    }
}

async fn exchange(
    sender: &mut http1::SendRequest<Full<Bytes>>,
    request: Request<Bytes>,
    tls: Option<&Tls>,
    body_max_bytes: usize,
) -> Result<Response<Bytes>, HttpError> {
    let explain = |error: hyper::Error| explain(&error, tls);
    sender.ready().await.map_err(explain)?;
    let (head, body) = sender.send_request(request.map(Full::new)).await.map_err(explain)?.into_parts();
    tracing::debug!(status = head.status.as_u16(), "answer");
    match Limited::new(body, body_max_bytes).collect().await {
        Ok(body) => Ok(Response::from_parts(head, body.to_bytes())),
        Err(error) if error.is::<LengthLimitError>() => Err(HttpError::TooLarge(body_max_bytes)),
        Err(error) => Err(HttpError::Interrupted(error.to_string())),
    }
}

/// Asks a proxy to pass the stream on to an address (RFC 9110, section 9.3.6).
async fn connect_through_proxy(stream: &mut Box<dyn Duplex>, address: &Address) -> io::Result<()> {
    stream.write_all(format!("CONNECT {address} HTTP/1.1\r\nHost: {address}\r\n\r\n").as_bytes()).await?;
    stream.flush().await?;
    // Bytes after the head belong to the server, so none may be read ahead.
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") && head.len() < PROXY_RESPONSE_MAX_BYTES {
        head.push(stream.read_u8().await?);
    }
    let head = String::from_utf8_lossy(&head);
    match head.strip_prefix("HTTP/").and_then(|rest| rest.lines().next()?.split_once(' ')) {
        Some((_, status)) if status.starts_with('2') => Ok(()),
        Some((_, status)) => Err(io::Error::other(format!("it answered {status}"))),
        None => Err(io::Error::other("its response is not HTTP")),
    }
}

fn explain(error: &hyper::Error, tls: Option<&Tls>) -> HttpError {
    let Some(cause) = error.source().and_then(|cause| cause.downcast_ref::<io::Error>()) else {
        return if error.is_parse() { HttpError::NotHttp } else { HttpError::Interrupted(error.to_string()) };
    };
    match (NotConnected::reason_in(cause), tls) {
        (Some(reason), _) => HttpError::Connect { reason, hint: None },
        // With TLS 1.3, the server rejects a client certificate only after the handshake.
        (None, Some(tls)) => HttpError::Tls(tls.explain(cause, false)),
        (None, None) => HttpError::Interrupted(cause.to_string()),
    }
}

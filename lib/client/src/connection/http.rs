//! One HTTP/1.1 request on a connection of its own, through the tunnel of the client and with optional TLS. Token
//! endpoints and schema registries use it. Callers set the time limit and decide about retries. Redirects are not
//! followed.

use std::error::Error as _;
use std::io;

use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::Bytes;
use hyper::header::{HOST, HeaderValue};
use hyper::{Request, Response, StatusCode, Uri};
use hyper_util::rt::TokioIo;

use super::dial::{Duplex, NotConnected, dial};
use super::tls::Tls;
use crate::BoxFuture;
use crate::options::secret::redact;
use crate::options::{Address, Tunnel};
use crate::security_error::SecurityError;

/// Reason why a request has no response.
#[derive(Debug, thiserror::Error)]
pub enum HttpError {
    /// There never was a connection.
    #[error("cannot connect: {0}")]
    Connect(String),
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

/// Sends a request to the server of its absolute URL, and reads the whole response. `tls` is required for `https:`.
pub fn send<'a>(
    mut request: Request<Bytes>,
    tls: Option<&'a Tls>,
    tunnel: &'a Tunnel,
    body_max_bytes: usize,
) -> BoxFuture<'a, Result<Response<Bytes>, HttpError>> {
    Box::pin(async move {
        let url = std::mem::take(request.uri_mut());
        tracing::debug!(method = %request.method(), url = %redact(&url.to_string()), "send");
        *request.uri_mut() = url.path_and_query().cloned().map(Uri::from).unwrap_or_default();
        let host = url.authority().and_then(|authority| HeaderValue::from_str(authority.as_str()).ok());
        request.headers_mut().extend(host.map(|host| (HOST, host)));
        let address = address_of(&url);
        let dialled = dial(&address, tunnel).await.map_err(|error| HttpError::Connect(error.to_string()))?;
        let Some(tls) = tls else { return exchange(request, dialled.stream, None, body_max_bytes).await };
        let handshake = tls.connect(dialled.stream, &address.host).map_err(HttpError::Tls)?;
        let stream = handshake.await.map_err(|error| match NotConnected::reason_in(&error) {
            Some(reason) => HttpError::Connect(reason),
            None => HttpError::Tls(tls.explain(&error, true)),
        })?;
        exchange(request, Box::new(stream), Some(tls), body_max_bytes).await
    })
}

async fn exchange(
    request: Request<Bytes>,
    stream: Box<dyn Duplex>,
    tls: Option<&Tls>,
    body_max_bytes: usize,
) -> Result<Response<Bytes>, HttpError> {
    let explain = |error: hyper::Error| explain(&error, tls);
    let (mut sender, connection) =
        hyper::client::conn::http1::handshake(TokioIo::new(stream)).await.map_err(explain)?;
    let response = async {
        let (head, body) = sender.send_request(request.map(Full::new)).await.map_err(explain)?.into_parts();
        tracing::debug!(status = head.status.as_u16(), "answer");
        match Limited::new(body, body_max_bytes).collect().await {
            Ok(body) => Ok(Response::from_parts(head, body.to_bytes())),
            Err(error) if error.is::<LengthLimitError>() => Err(HttpError::TooLarge(body_max_bytes)),
            Err(error) => Err(HttpError::Interrupted(error.to_string())),
        }
    };
    // No task is spawned, so that the connection closes when the caller gives up.
    tokio::pin!(response);
    tokio::select! {
        biased;
        response = &mut response => response,
        // A server may close abruptly after a complete response.
        Err(error) = connection => response.await.map_err(|_| explain(error)),
    }
}

fn explain(error: &hyper::Error, tls: Option<&Tls>) -> HttpError {
    let Some(cause) = error.source().and_then(|cause| cause.downcast_ref::<io::Error>()) else {
        return if error.is_parse() { HttpError::NotHttp } else { HttpError::Interrupted(error.to_string()) };
    };
    match (NotConnected::reason_in(cause), tls) {
        (Some(reason), _) => HttpError::Connect(reason),
        // With TLS 1.3, the server rejects a client certificate only after the handshake.
        (None, Some(tls)) => HttpError::Tls(tls.explain(cause, false)),
        (None, None) => HttpError::Interrupted(cause.to_string()),
    }
}

//! HTTP/1.1 server with limits for time, connections and bodies. It serves the registry and the token endpoint.

use std::convert::Infallible;
use std::future::Future;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http_body_util::{BodyExt, LengthLimitError, Limited};
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use hyper::server::conn::http1;
use hyper::service::service_fn;
pub use hyper::{HeaderMap, StatusCode, header};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
pub use tokio_rustls::rustls::ServerConfig;

/// Maximum size of the request line and the headers.
const HEAD_MAX_BYTES: usize = 64 << 10;
/// Pause after a failed `accept`, for example without free file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// First byte of a TLS connection.
const TLS_HANDSHAKE: u8 = 0x16;

/// Request with its whole body. Its extensions have the [`SocketAddr`] of the client.
pub type Request = hyper::Request<Bytes>;
/// Response with its whole body.
pub type Response = hyper::Response<String>;

/// Extension of a response that makes the server close the connection instead of sending it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CloseConnection;

/// Limits of a server.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// Maximum size of a body.
    pub body_bytes: usize,
    /// Maximum number of open connections per socket. More wait in the backlog.
    pub connections: usize,
    /// Maximum time for the TLS handshake, for the head of the next request, and for a body.
    pub wait: Duration,
}

impl Limits {
    /// Returns the usual limits. The time is twice the idle timeout of Confluent's registry, and a server accepts as many
    /// connections as a broker.
    pub const fn with_body_bytes(body_bytes: usize) -> Self {
        Self { body_bytes, connections: 1024, wait: Duration::from_secs(60) }
    }
}

/// Application behind a server.
pub trait Service: Send + Sync + 'static {
    /// Limits for its clients.
    const LIMITS: Limits;

    /// State of one connection.
    type Session: Default + Send + Sync;

    /// Returns the TLS configuration for a new connection, or `None` for plain HTTP. An error closes the connection.
    fn tls(&self) -> io::Result<Option<ServerConfig>> {
        Ok(None)
    }

    /// Answers a request. The future is dropped if the client leaves.
    fn answer(&self, session: &Self::Session, request: Request) -> impl Future<Output = Response> + Send;

    /// Returns the response to a request that the server does not pass on.
    fn refusal(&self, status: StatusCode, reason: &str) -> Response;
}

/// Serves a socket. Dropping the future closes it with all its connections.
///
/// # Errors
/// Fails only at the start, if the socket cannot be used.
pub async fn serve<S: Service>(service: Arc<S>, socket: std::net::TcpListener) -> io::Result<Infallible> {
    socket.set_nonblocking(true)?;
    let socket = TcpListener::from_std(socket)?;
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            Some(_) = connections.join_next() => {}
            accepted = socket.accept(), if connections.len() < S::LIMITS.connections => match accepted {
                Ok((stream, _)) => drop(connections.spawn(connection(service.clone(), stream))),
                Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
            },
        }
    }
}

/// Serves one connection. Nobody reads the error: a client that is too slow or has left needs no answer.
async fn connection<S: Service>(service: Arc<S>, stream: TcpStream) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let client = stream.peer_addr()?;
    let Some(config) = service.tls()? else { return exchange(&*service, stream, client, None).await };
    let mut first = [0];
    timeout(S::LIMITS.wait, stream.peek(&mut first)).await??;
    if first != [TLS_HANDSHAKE] {
        return exchange(&*service, stream, client, Some("this port uses TLS; change the URL to https"))
            .await;
    }
    let stream = timeout(S::LIMITS.wait, TlsAcceptor::from(Arc::new(config)).accept(stream)).await??;
    exchange(&*service, stream, client, None).await
}

/// Answers the requests of a connection, or refuses them all for the given reason.
async fn exchange<S: Service>(
    service: &S,
    stream: impl AsyncRead + AsyncWrite + Unpin,
    client: SocketAddr,
    refusal: Option<&str>,
) -> io::Result<()> {
    let session = &S::Session::default();
    let answer = service_fn(|mut request: hyper::Request<Incoming>| async move {
        request.extensions_mut().insert(client);
        let response = match (read_body(request, S::LIMITS).await, refusal) {
            (_, Some(reason)) => service.refusal(StatusCode::BAD_REQUEST, reason),
            (Ok(request), None) => service.answer(session, request).await,
            (Err((status, reason)), None) => service.refusal(status, &reason),
        };
        match response.extensions().get() {
            Some(CloseConnection) => Err(io::Error::from(io::ErrorKind::ConnectionAborted)),
            None => Ok(response),
        }
    });
    let mut server = http1::Builder::new();
    server.timer(TokioTimer::new()).header_read_timeout(S::LIMITS.wait).max_buf_size(HEAD_MAX_BYTES);
    server.serve_connection(TokioIo::new(stream), answer).await.map_err(io::Error::other)
}

async fn read_body(
    request: hyper::Request<Incoming>,
    limits: Limits,
) -> Result<Request, (StatusCode, String)> {
    let (head, body) = request.into_parts();
    match timeout(limits.wait, Limited::new(body, limits.body_bytes).collect()).await {
        Ok(Ok(body)) => Ok(Request::from_parts(head, body.to_bytes())),
        Ok(Err(error)) if error.is::<LengthLimitError>() => Err((
            StatusCode::PAYLOAD_TOO_LARGE,
            format!("the body has more than {} bytes", limits.body_bytes),
        )),
        Ok(Err(error)) => Err((StatusCode::BAD_REQUEST, format!("cannot read the body: {error}"))),
        Err(_) => Err((StatusCode::REQUEST_TIMEOUT, "the body did not arrive in time".to_owned())),
    }
}

/// Creates a response.
pub fn response(status: StatusCode, media_type: &'static str, body: String) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = status;
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(media_type));
    response
}

/// Returns the credentials in the header `Authorization`, if it has this scheme.
pub fn authorization<'a>(headers: &'a HeaderMap, scheme: &str) -> Option<&'a str> {
    let (named, credentials) = headers.get(AUTHORIZATION)?.to_str().ok()?.split_once(' ')?;
    named.eq_ignore_ascii_case(scheme).then(|| credentials.trim())
}

/// Returns user and password of HTTP basic authentication (RFC 7617).
pub fn basic_credentials(headers: &HeaderMap) -> Option<(String, String)> {
    let decoded = String::from_utf8(STANDARD.decode(authorization(headers, "basic")?).ok()?).ok()?;
    decoded.split_once(':').map(|(user, password)| (user.to_owned(), password.to_owned()))
}

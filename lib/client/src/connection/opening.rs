//! Opens a connection in several steps, each with a timeout: TCP, TLS, SASL.
//!
//! ```text
//! TCP  TLS  ApiVersions  SaslHandshake  SaslAuthenticate...   then requests of the caller
//! ```
//! Without SASL, nothing is sent here, so that the caller can send ApiVersions together with its first request.

use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use kafka_protocol::messages::{ApiVersionsRequest, SaslAuthenticateRequest, SaslHandshakeRequest};
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::FrameReader;
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::message::{self, StrBytes};
use kr_wire::messages::{ApiVersionsResponse, SaslAuthenticateResponse};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::{Instant, timeout};
use tokio_rustls::client::TlsStream;

use super::dial::{Dialled, Duplex, NotConnected, dial};
use super::fallback;
use super::prepared::{PreparedSecurity, prepared};
use super::sasl::{Authentication, ClientMessage, Mechanism, plain, scram::Scram};
use super::tls::{Tls, is_unexplained_refusal, probe};
use crate::calls::{Call, decode, our_versions};
use crate::error::Error;
use crate::login_history::SecretHistory;
use crate::options::{Address, NodeLogin, Options};
use crate::security_error::SecurityError;
use crate::versions::NodeVersions;

/// Version 1 of SaslHandshake announces that SaslAuthenticate follows (KIP-152).
const SASL_HANDSHAKE: i16 = 1;

/// Maximum number of messages of a SASL exchange. More are treated as an endless loop.
const MAX_STEPS: usize = 8;

/// Maximum size in bytes of a response before the authentication is complete.
const FRAME_MAX_BYTES: usize = 1024 * 1024;

/// Byte stream of a connection.
pub enum Stream {
    /// Without encryption.
    Plain(Box<dyn Duplex>),
    /// With TLS.
    Tls(Box<TlsStream<Box<dyn Duplex>>>, Tls),
}

/// Result of the SASL authentication.
#[derive(Debug)]
pub struct AuthenticationResult {
    /// API versions of the node.
    pub versions: NodeVersions,
    /// Time at which the broker requires a new authentication (KIP-368).
    pub expires: Option<Instant>,
    /// Received data after the last response.
    pub frames: FrameReader,
}

/// Opens the byte stream, through the tunnel if there is one.
pub async fn connect(address: &Address, options: &Options) -> Result<Dialled, Error> {
    let dialled =
        timeout(options.deadline.limit(options.connect_timeout), dial(address, &options.tunnel)).await;
    let dialled = dialled.unwrap_or_else(|_| Err(io::ErrorKind::TimedOut.into()));
    dialled.map_err(|source| Error::Connect { address: address.clone(), source })
}

/// Performs the TLS handshake if the options require TLS. The certificate must be valid for `address`, wherever the
/// stream leads.
pub async fn secure(stream: Box<dyn Duplex>, address: &Address, options: &Options) -> Result<Stream, Error> {
    let prepared = prepared(&options.security).map_err(crate::options::OptionsError::from)?;
    let Some(tls) = &prepared.tls else { return Ok(Stream::Plain(stream)) };
    let failed = |source| Error::Security { address: address.clone(), source };
    let wait = options.deadline.limit(options.request_timeout);
    let handshake = tls.connect(stream, &address.host).map_err(failed)?;
    match timeout(wait, handshake).await {
        Ok(Ok(stream)) => Ok(Stream::Tls(Box::new(stream), tls.clone())),
        Ok(Err(source)) if NotConnected::reason_in(&source).is_some() => {
            Err(Error::Connect { address: address.clone(), source })
        }
        Ok(Err(error)) if is_unexplained_refusal(&error) => {
            let cause = Box::pin(unsupported_key(address, options)).await;
            Err(failed(cause.unwrap_or_else(|| tls.explain(&error, true))))
        }
        Ok(Err(error)) => Err(failed(tls.explain(&error, true))),
        Err(_) => Err(failed(SecurityError::TooSlow { step: "the TLS handshake", after: wait })),
    }
}

/// Returns an error if a second connection shows that the broker's key is not supported. If that connection fails, the
/// caller reports the error of the first.
async fn unsupported_key(address: &Address, options: &Options) -> Option<SecurityError> {
    let stream = connect(address, options).await.ok()?.stream;
    let wait = options.deadline.limit(options.connect_timeout);
    timeout(wait, probe::unsupported_key(stream, &address.host)).await.ok()?
}

/// Authenticates if the options require SASL or the login of a node. A password that this broker has rejected is sent
/// only if another broker still accepts it.
pub async fn authenticate(
    stream: &mut Stream,
    address: &Address,
    options: &Options,
) -> Result<Option<AuthenticationResult>, Error> {
    let verifier = password_history(options).and_then(|history| history.next_verifier(&address.to_string()));
    if let Some(other) = verifier.and_then(|other| other.parse::<Address>().ok()) {
        let verify = async {
            let mut stream = secure(connect(&other, options).await?.stream, &other, options).await?;
            log_in(&mut stream, &other, options).await
        };
        // The login records its outcome in the history.
        _ = Box::pin(verify).await;
    }
    log_in(stream, address, options).await
}

/// Returns the history of the password in this cluster, if the mechanism has a password.
fn password_history(options: &Options) -> Option<Arc<SecretHistory>> {
    let mechanism = prepared(&options.security).ok()?.mechanism.as_ref()?;
    let (Mechanism::Plain(login) | Mechanism::Scram(_, login)) = mechanism else { return None };
    Some(options.logins.of((&options.bootstrap, mechanism.name(), &login.username, login.password.expose())))
}

async fn log_in(
    stream: &mut Stream,
    address: &Address,
    options: &Options,
) -> Result<Option<AuthenticationResult>, Error> {
    let prepared = prepared(&options.security).map_err(crate::options::OptionsError::from)?;
    let failed = |source| Error::Security { address: address.clone(), source };
    let talk = Handshake {
        stream,
        frames: FrameReader::new(FRAME_MAX_BYTES.min(options.frame_max_bytes)),
        address,
        client_id: &options.client_id,
        protocol: options.security.protocol().name(),
        correlation_id: 0,
        first_api_versions: &options.first_api_versions,
    };
    let wait = || options.deadline.limit(options.request_timeout);
    let (wait, outcome) = match (&options.node_login, &prepared.mechanism) {
        (Some(login), _) => (wait(), timeout(wait(), talk.log_in_as_node(login)).await),
        (None, Some(mechanism)) => {
            let exchange = begin(mechanism, prepared, address, options).await.map_err(failed)?;
            (wait(), timeout(wait(), talk.authenticate(mechanism, exchange, options)).await)
        }
        (None, None) => return Ok(None),
    };
    match outcome {
        Ok(outcome) => outcome.map(Some),
        Err(_) => Err(failed(SecurityError::TooSlow { step: "SASL", after: wait })),
    }
}

async fn begin(
    mechanism: &Mechanism,
    prepared: &PreparedSecurity,
    address: &Address,
    options: &Options,
) -> Result<Authentication, SecurityError> {
    Ok(match mechanism {
        Mechanism::Plain(credentials) => Authentication::Single(Some(plain(credentials))),
        Mechanism::Scram(hash, credentials) => {
            Authentication::Scram(Box::new(Scram::new(*hash, credentials.clone(), Scram::fresh_nonce())))
        }
        Mechanism::Gssapi(kerberos) => {
            let wait = options.deadline.limit(options.request_timeout);
            let kerberos = kerberos.with_history(&options.logins);
            Authentication::Gssapi(Box::new(kerberos.begin(&address.host, wait).await?))
        }
        Mechanism::MskIam(iam) => iam.begin(&address.host).await?,
        Mechanism::OauthBearer(source) => {
            // All connections share one token. If it is being requested, the others wait for it.
            let mut known = prepared.token.lock().await;
            let token = match known.take().filter(super::Token::is_fresh) {
                Some(token) => token,
                None => source.token(options).await?,
            };
            Authentication::OauthBearer(source.begin(known.insert(token)))
        }
    })
}

/// Sequential requests before the connection is passed to its tasks.
struct Handshake<'a> {
    stream: &'a mut Stream,
    frames: FrameReader,
    address: &'a Address,
    client_id: &'a str,
    protocol: &'static str,
    correlation_id: i32,
    first_api_versions: &'a OnceLock<i16>,
}

impl Handshake<'_> {
    async fn authenticate(
        mut self,
        mechanism: &Mechanism,
        exchange: Authentication,
        options: &Options,
    ) -> Result<AuthenticationResult, Error> {
        // A frozen broker does not answer this, so it delays no other login.
        let versions = self.versions().await?;
        let Some(history) = password_history(options) else {
            return self.run_exchange(mechanism, exchange, versions).await;
        };
        let _turn = history.take_turn(options.deadline.limit(options.request_timeout) / 2).await;
        let broker = self.address.to_string();
        let denied = |reason| self.failed(SecurityError::Denied { mechanism: mechanism.name(), reason });
        history.check(&broker).map_err(denied)?;
        let outcome = self.run_exchange(mechanism, exchange, versions).await;
        match &outcome {
            Ok(_) => history.record_success(&broker),
            Err(Error::Security { source: SecurityError::Denied { reason, .. }, .. }) => {
                history.record_rejection(&broker, reason);
            }
            Err(_) => {}
        }
        outcome
    }

    async fn run_exchange(
        mut self,
        mechanism: &Mechanism,
        mut exchange: Authentication,
        versions: NodeVersions,
    ) -> Result<AuthenticationResult, Error> {
        self.negotiate_mechanism(mechanism.name()).await?;
        let ours = our_versions(SaslAuthenticateRequest::KEY);
        let version = versions.choose(SaslAuthenticateRequest::KEY, ours).unwrap_or(0);
        let mut received = Bytes::new();
        let mut lifetime_ms = 0;
        for _ in 0..MAX_STEPS {
            let refused = exchange.detail();
            match exchange.next(&received).await.map_err(|source| self.failed(source))? {
                ClientMessage::Done => {
                    let expires = u64::try_from(lifetime_ms).ok().filter(|millis| *millis > 0);
                    let expires = expires.map(|millis| Instant::now() + renewal(millis));
                    return Ok(AuthenticationResult { versions, expires, frames: self.frames });
                }
                ClientMessage::Send(bytes) => {
                    let response = self.send_authenticate(version, bytes).await?;
                    self.check_authentication(mechanism.name(), &response, refused)?;
                    lifetime_ms = response.session_lifetime_ms;
                    received = response.auth_bytes;
                }
            }
        }
        let reason = "the broker does not complete the exchange".to_owned();
        Err(self.failed(SecurityError::Broken { mechanism: mechanism.name(), reason }))
    }

    /// Sends the login. The broker accepts only small frames until it has answered the next request.
    async fn log_in_as_node(mut self, login: &NodeLogin) -> Result<AuthenticationResult, Error> {
        self.stream.bytes().write_all(&login.0).await.map_err(|error| self.lost(&error))?;
        let versions = self.versions().await?;
        Ok(AuthenticationResult { versions, expires: None, frames: self.frames })
    }

    async fn versions(&mut self) -> Result<NodeVersions, Error> {
        for version in fallback::versions_to_try(self.first_api_versions) {
            let body = self.ask::<ApiVersionsRequest>(version, versions_request(version)).await?;
            let response: ApiVersionsResponse = decode_versions(self.address, version, body)?;
            let code = ErrorCode(response.error_code);
            if code.is_ok() {
                fallback::note_answered(self.first_api_versions);
                return Ok(NodeVersions::of(&response));
            }
            if code != ErrorCode::UNSUPPORTED_VERSION {
                return Err(Error::broker(format!("get the API versions of {}", self.address), code, None));
            }
        }
        let (low, high) = our_versions(ApiVersionsRequest::KEY);
        let ours = format!("{low}-{high}");
        Err(Error::Unsupported { address: self.address.clone(), api: ApiVersionsRequest::NAME, ours })
    }

    /// Negotiates the mechanism.
    async fn negotiate_mechanism(&mut self, mechanism: &'static str) -> Result<(), Error> {
        let request = SaslHandshakeRequest::default().with_mechanism(StrBytes::from_static_str(mechanism));
        let body = self.ask::<SaslHandshakeRequest>(SASL_HANDSHAKE, request).await?;
        let response = decode::<SaslHandshakeRequest>(self.address, SASL_HANDSHAKE, body)?;
        match ErrorCode(response.error_code) {
            code if code.is_ok() => Ok(()),
            ErrorCode::UNSUPPORTED_SASL_MECHANISM => {
                let offered = response.mechanisms.iter().map(|name| name.as_str().to_owned()).collect();
                Err(self.failed(SecurityError::Mechanism { wanted: mechanism, offered }))
            }
            ErrorCode::ILLEGAL_SASL_STATE => Err(self.failed(SecurityError::NoSasl)),
            code => Err(Error::broker(format!("authenticate with {}", self.address), code, None)),
        }
    }

    async fn send_authenticate(
        &mut self,
        version: i16,
        bytes: Vec<u8>,
    ) -> Result<SaslAuthenticateResponse, Error> {
        let request = SaslAuthenticateRequest::default().with_auth_bytes(bytes.into());
        let body = self.ask::<SaslAuthenticateRequest>(version, request).await?;
        decode::<SaslAuthenticateRequest>(self.address, version, body)
    }

    /// Converts a failed authentication to an error. `before` is the detail that the mechanism knows.
    fn check_authentication(
        &self,
        mechanism: &'static str,
        response: &SaslAuthenticateResponse,
        before: Option<String>,
    ) -> Result<(), Error> {
        let code = ErrorCode(response.error_code);
        if code.is_ok() {
            return Ok(());
        }
        let message =
            response.error_message.as_ref().map(|text| text.as_str()).filter(|text| !text.is_empty());
        let reason = match (message, before) {
            (Some(message), Some(before)) if !message.contains(&before) => format!("{message} ({before})"),
            (Some(message), _) => message.to_owned(),
            (None, Some(before)) => before,
            (None, None) => code.message().to_owned(),
        };
        Err(self.failed(SecurityError::Denied { mechanism, reason }))
    }

    /// Sends a request and waits for the body of its response.
    async fn ask<R: Call>(&mut self, version: i16, request: R) -> Result<Bytes, Error> {
        self.correlation_id += 1;
        let header = RequestHeader {
            api_key: R::KEY,
            api_version: version,
            correlation_id: self.correlation_id,
            client_id: Some(self.client_id.to_owned()),
        };
        let body =
            request.encode_body(version).map_err(|source| Error::Encode { api: R::NAME, version, source })?;

        tracing::debug!(broker = %self.address, api = R::NAME, version, "send");
        let frame = message::frame_request(&header, body).concat();
        self.stream.bytes().write_all(&frame).await.map_err(|error| self.lost(&error))?;
        self.stream.bytes().flush().await.map_err(|error| self.lost(&error))?;

        let answer = loop {
            match self.frames.next_frame() {
                Ok(Some(answer)) => break answer,
                Ok(None) => {}
                Err(_) => return Err(self.failed(self.no_answer())),
            }
            self.frames.buffer().reserve(4096);
            match self.stream.bytes().read_buf(self.frames.buffer()).await {
                Ok(0) => return Err(self.lost(&io::ErrorKind::UnexpectedEof.into())),
                Ok(_) => {}
                Err(error) => return Err(self.lost(&error)),
            }
        };

        let invalid = |reason: String| Error::InvalidResponse {
            address: self.address.to_string(),
            api: R::NAME,
            reason,
        };
        let (correlation_id, header_bytes) = decode_response_header(R::KEY, version, &answer)
            .map_err(|error| invalid(format!("the response has no header: {error}")))?;
        if correlation_id != self.correlation_id {
            return Err(invalid("it belongs to another request".to_owned()));
        }
        Ok(answer.slice(header_bytes..))
    }

    /// Error for received bytes that are not a frame.
    fn no_answer(&self) -> SecurityError {
        match self.stream {
            Stream::Plain(_) => SecurityError::WantsTls { protocol: self.protocol },
            Stream::Tls(..) => {
                SecurityError::Tls { reason: "the broker sent an invalid response".to_owned() }
            }
        }
    }

    fn failed(&self, source: SecurityError) -> Error {
        Error::Security { address: self.address.clone(), source }
    }

    fn lost(&self, error: &io::Error) -> Error {
        if let Some(reason) = NotConnected::reason_in(error) {
            return Error::Connect { address: self.address.clone(), source: io::Error::other(reason) };
        }
        if let Stream::Tls(_, tls) = &self.stream
            && error.get_ref().is_some()
            // The broker closed the connection without a TLS close_notify.
            && error.kind() != io::ErrorKind::UnexpectedEof
        {
            return self.failed(tls.explain(error, false));
        }
        let reason = match error.kind() {
            io::ErrorKind::UnexpectedEof => "the broker closed the connection during SASL".to_owned(),
            _ => format!("{error} during SASL"),
        };
        Error::Disconnected { address: self.address.clone(), reason }
    }
}

impl Stream {
    fn bytes(&mut self) -> &mut dyn Duplex {
        match self {
            Self::Plain(stream) => stream,
            Self::Tls(stream, _) => stream,
        }
    }
}

/// Returns the time until the next authentication: nine tenths of the session lifetime, so that no request arrives too
/// late.
fn renewal(lifetime_ms: u64) -> Duration {
    // A hundred years, so that adding it to a time does not overflow.
    const LONGEST_MS: u64 = 100 * 365 * 24 * 3600 * 1000;
    Duration::from_millis(lifetime_ms.min(LONGEST_MS) / 10 * 9)
}

/// Creates an ApiVersions request.
pub fn versions_request(version: i16) -> ApiVersionsRequest {
    let (name, software) = if version >= 3 { ("kr", env!("CARGO_PKG_VERSION")) } else { ("", "") };
    ApiVersionsRequest::default()
        .with_client_software_name(StrBytes::from_static_str(name))
        .with_client_software_version(StrBytes::from_static_str(software))
}

/// Decodes the ApiVersions response. If the broker does not support the version, it always responds in version 0.
pub fn decode_versions(address: &Address, version: i16, body: Bytes) -> Result<ApiVersionsResponse, Error> {
    let refused = body.get(..2) == Some(&ErrorCode::UNSUPPORTED_VERSION.0.to_be_bytes());
    decode::<ApiVersionsRequest>(address, if refused { 0 } else { version }, body)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn authentication_is_renewed_before_the_session_ends() {
        assert_eq!(renewal(3_600_000), Duration::from_secs(3240));
        assert!(renewal(u64::MAX) < Duration::from_secs(4_000_000_000));
    }
}

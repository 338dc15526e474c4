//! Sends a request to the servers of a registry: safety rules, login, retries, and the meaning of each HTTP status.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::Bytes;
use hyper::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue, LOCATION, USER_AGENT};
use hyper::{Method, Request, Response, StatusCode};
use kr_client::Options;
use kr_client::connection::http::{self, HttpError};
use kr_client::connection::{SecurityError, Tls, Token};
use kr_client::options::registry::RegistryUrl;
use kr_client::options::secret::redact;
use kr_client::safety::Operation;
use kr_text::duration::show_duration;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep, timeout};

use crate::api::{ErrorBody, MEDIA_TYPE, code};
use crate::error::{Error, ErrorKind};
use crate::login::{Credentials, Login, tls_options};

/// Maximum size of a response. A list of all schemas is the largest.
const MAX_RESPONSE_BYTES: usize = 64 << 20;

/// Number of characters that an error quotes of the registry's message.
const MAX_MESSAGE_CHARS: usize = 1000;

/// Pauses before further rounds over all servers, in milliseconds.
const PAUSES_MS: [u64; 3] = [100, 200, 400];

/// Longest time for a call, so that its end can be represented.
const MAX_TIMEOUT: Duration = Duration::from_secs(365 * 86_400);

const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');

/// Encodes a subject as a segment of a path, or as the value of a parameter.
pub(crate) fn segment(subject: &str) -> String {
    let is_dots = subject.bytes().all(|byte| byte == b'.');
    utf8_percent_encode(subject, if is_dots { NON_ALPHANUMERIC } else { ESCAPED }).to_string()
}

/// Request to any server of the registry.
pub(crate) struct Call {
    method: Method,
    /// Path below the URL of the registry, with parameters.
    path: String,
    body: Bytes,
}

impl Call {
    pub(crate) fn get(path: String) -> Self {
        Self { method: Method::GET, path, body: Bytes::new() }
    }

    pub(crate) fn delete(path: String) -> Self {
        Self { method: Method::DELETE, path, body: Bytes::new() }
    }

    pub(crate) fn with_body(method: Method, path: String, body: &impl Serialize) -> Self {
        Self { method, path, body: serde_json::to_vec(body).expect("bodies have only string keys").into() }
    }

    /// Returns the change that the request makes. It follows from the request itself, so that no caller can omit it.
    fn operation(&self) -> Option<Operation> {
        let segments: Vec<&str> =
            self.path.split('?').next().unwrap_or_default().split('/').skip(1).collect();
        match (self.method.as_str(), segments.as_slice()) {
            ("GET", _) | ("POST", ["subjects", _] | ["compatibility", ..]) => None,
            (_, ["config", ..]) => Some(Operation::SCHEMA_COMPATIBILITY),
            ("POST", _) => Some(Operation::SCHEMA_REGISTER),
            _ => Some(Operation::SCHEMA_DELETE),
        }
    }
}

/// Time limit of a call with all its requests.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TimeLimit {
    end: Instant,
    total: Duration,
}

impl TimeLimit {
    fn left(self) -> Duration {
        self.end.saturating_duration_since(Instant::now())
    }
}

#[derive(Debug)]
struct Server {
    url: RegistryUrl,
    login: Login,
    has_demanded_login: AtomicBool,
}

/// Servers of one registry with their settings.
#[derive(Debug)]
pub(crate) struct Transport {
    pub options: Options,
    servers: Vec<Server>,
    /// Index of the server that has answered last.
    preferred: AtomicUsize,
    tls: Option<Tls>,
    token: tokio::sync::Mutex<Option<Token>>,
}

impl Transport {
    pub(crate) fn new(options: &Options) -> Result<Self, Error> {
        let urls = &options.registry.urls;
        let server = |url: &RegistryUrl| {
            Ok(Server {
                url: url.clone(),
                login: Login::of(url, options)?,
                has_demanded_login: AtomicBool::new(false),
            })
        };
        let tls =
            urls.iter().any(RegistryUrl::is_tls).then(|| Tls::prepare(&tls_options(options))).transpose();
        Ok(Self {
            options: options.clone(),
            servers: urls.iter().map(server).collect::<Result<_, Error>>()?,
            preferred: AtomicUsize::new(0),
            tls: tls.map_err(|error| Error::new(ErrorKind::Config, error.to_string()))?,
            token: tokio::sync::Mutex::default(),
        })
    }

    /// Returns the time limit of a call that starts now.
    pub(crate) fn time_limit(&self) -> TimeLimit {
        let total = self.options.timeout.min(MAX_TIMEOUT);
        TimeLimit { end: Instant::now() + self.options.deadline.limit(total), total }
    }

    /// Sends a request and parses the response. `action` completes "cannot" in errors.
    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        call: Call,
        action: &str,
        limit: TimeLimit,
    ) -> Result<T, Error> {
        let (url, body) = Box::pin(self.send(&call, limit)).await.map_err(|error| error.during(action))?;
        serde_json::from_slice(&body).map_err(|error| {
            let why =
                if error.is_data() { shortened(&error.to_string()) } else { "it is not JSON".to_owned() };
            let message = format!("the response of {url} is not that of a schema registry: {why}");
            let error = Error::new(ErrorKind::InvalidResponse, message).with_hint(CHECK_URL);
            error.with_unknown_outcome().during(action)
        })
    }

    async fn send(&self, call: &Call, limit: TimeLimit) -> Result<(&RegistryUrl, Bytes), Error> {
        if let Some(operation) = call.operation() {
            let admitted = self.options.guard.check(operation);
            admitted.map_err(|refusal| Error::new(ErrorKind::Refused, refusal.to_string()))?;
        }
        let (count, first) = (self.servers.len(), self.preferred.load(Ordering::Relaxed));
        let (mut pauses, mut may_have_been_done) = (PAUSES_MS.into_iter().map(Duration::from_millis), false);
        let mut waited = vec![Duration::ZERO; count];
        loop {
            let mut failures = Vec::new();
            for turn in 0..count {
                let index = (first + turn) % count;
                // A server that hangs must leave time for the others. The last one may use all of it.
                let wait = match u32::try_from(count - turn).unwrap_or(u32::MAX) {
                    1 => limit.left(),
                    waiting => (limit.left() / waiting).min(self.options.request_timeout),
                };
                let server = &self.servers[index];
                let outcome = timeout(wait, self.attempt(server, call)).await.unwrap_or_else(|_| {
                    waited[index] += wait;
                    Err(timed_out(&server.url, if count == 1 { limit.total } else { waited[index] }))
                });
                match outcome {
                    // A second deletion would report that there is nothing to delete.
                    Err(error) if error.may_have_been_done && call.method == Method::DELETE => {
                        return Err(error);
                    }
                    Err(error) if error.is_temporary() || error.kind == ErrorKind::Tls => {
                        failures.push(error)
                    }
                    outcome => {
                        self.preferred.store(index, Ordering::Relaxed);
                        return outcome.map(|body| (&server.url, body));
                    }
                }
            }
            may_have_been_done |= failures.iter().any(|error| error.may_have_been_done);
            match pauses.next() {
                Some(pause) if limit.left() > 2 * pause && failures.iter().any(Error::is_temporary) => {
                    sleep(pause).await
                }
                _ => return Err(Error { may_have_been_done, ..combined(failures) }),
            }
        }
    }

    async fn attempt(&self, server: &Server, call: &Call) -> Result<Bytes, Error> {
        let credentials = match &server.login {
            Login::Own(credentials, _) => Some(credentials),
            Login::OfBrokers(credentials) if server.has_demanded_login.load(Ordering::Relaxed) => {
                Some(credentials)
            }
            _ => None,
        };
        let mut response = self.exchange(&server.url, call, credentials).await?;
        if let (StatusCode::UNAUTHORIZED, None, Login::OfBrokers(of_brokers)) =
            (response.status(), credentials, &server.login)
        {
            server.has_demanded_login.store(true, Ordering::Relaxed);
            response = self.exchange(&server.url, call, Some(of_brokers)).await?;
        }
        if response.status().is_success() {
            Ok(response.into_body())
        } else {
            Err(rejection(server, &response))
        }
    }

    async fn exchange(
        &self,
        url: &RegistryUrl,
        call: &Call,
        credentials: Option<&Credentials>,
    ) -> Result<Response<Bytes>, Error> {
        let mut request = Request::builder()
            .method(call.method.clone())
            .uri(format!("{url}{}", call.path))
            .header(ACCEPT, format!("{MEDIA_TYPE}, application/json"))
            .header(USER_AGENT, concat!("kr/", env!("CARGO_PKG_VERSION")));
        let registry = &self.options.registry;
        for (name, value) in [
            (CONTENT_TYPE.as_str(), (!call.body.is_empty()).then_some(MEDIA_TYPE)),
            ("target-sr-cluster", registry.logical_cluster.as_deref()),
            ("confluent-identity-pool-id", registry.identity_pool.as_deref()),
        ] {
            request = value.into_iter().fold(request, |request, value| request.header(name, value));
        }
        if let Some(credentials) = credentials {
            request = request.header(AUTHORIZATION, self.authorization(credentials).await?);
        }
        let request = request.body(call.body.clone());
        let request = request
            .map_err(|error| Error::new(ErrorKind::Config, format!("the request is invalid: {error}")))?;
        let tls = self.tls.as_ref().filter(|_| url.is_tls());
        http::send(request, tls, &self.options.tunnel, MAX_RESPONSE_BYTES)
            .await
            .map_err(|error| without_response(url, error))
    }

    async fn authorization(&self, credentials: &Credentials) -> Result<HeaderValue, Error> {
        let text = match credentials {
            Credentials::Basic(login) => format!("Basic {}", BASE64_STANDARD.encode(login.expose())),
            Credentials::Bearer(source) => {
                let mut known = self.token.lock().await;
                let token = match known.take().filter(Token::is_fresh) {
                    Some(token) => token,
                    None => source.token(&self.options.tunnel).await.map_err(|error| {
                        let kind = if error.is_temporary() {
                            ErrorKind::Unreachable
                        } else {
                            ErrorKind::NotAuthenticated
                        };
                        Error::new(kind, error.to_string())
                    })?,
                };
                format!("Bearer {}", known.insert(token).value.expose())
            }
        };
        let mut value = HeaderValue::try_from(text).expect("base64 and tokens are printable ASCII");
        value.set_sensitive(true);
        Ok(value)
    }
}

const CHECK_URL: &str = "check scheme, port and path of schema.registry.url";

fn shortened(message: &str) -> String {
    kr_text::shorten::shorten(message, MAX_MESSAGE_CHARS)
}

fn timed_out(url: &RegistryUrl, after: Duration) -> Error {
    let message = format!("the schema registry {url} did not respond within {}", show_duration(after));
    Error::new(ErrorKind::TimedOut, message)
        .with_hint("check the registry, or allow more time with --timeout")
        .with_unknown_outcome()
}

/// Joins the errors of all servers.
fn combined(failures: Vec<Error>) -> Error {
    let join = |first: Error, next: Error| Error {
        message: format!("{}; {}", first.message, next.message),
        ..first
    };
    failures
        .into_iter()
        .reduce(join)
        .unwrap_or_else(|| Error::new(ErrorKind::Config, "schema.registry.url is empty"))
}

fn without_response(url: &RegistryUrl, error: HttpError) -> Error {
    match error {
        HttpError::Connect(reason) => {
            let message = format!("the schema registry {url} is unreachable: {reason}");
            Error::new(ErrorKind::Unreachable, message)
                .with_hint("check schema.registry.url, and that the registry is running")
        }
        HttpError::Tls(error) => {
            let (kind, hint) = match &error {
                SecurityError::Interrupted { .. } => (ErrorKind::Unreachable, None),
                SecurityError::ClosedDuringTls => {
                    (ErrorKind::Unreachable, Some("if the registry has no TLS, use http://"))
                }
                SecurityError::NoTls { .. } => {
                    (ErrorKind::Tls, Some("if the registry has no TLS, use http://"))
                }
                SecurityError::CertificateRefused { .. } => (
                    ErrorKind::NotAuthenticated,
                    Some("set schema.registry.ssl.keystore.location to a client certificate that it trusts"),
                ),
                SecurityError::UnknownAuthority { .. } | SecurityError::OtherAuthority { .. } => (
                    ErrorKind::Tls,
                    Some("set schema.registry.ssl.truststore.location to a file with that authority"),
                ),
                SecurityError::WrongHost { .. } => {
                    (ErrorKind::Tls, Some("use a host name from the certificate in schema.registry.url"))
                }
                _ => (ErrorKind::Tls, None),
            };
            Error {
                kind,
                message: format!("the schema registry {url}: {}", error.describe_for("the registry")),
                hint: hint.map(str::to_owned),
                may_have_been_done: matches!(error, SecurityError::Interrupted { .. }),
            }
        }
        HttpError::Interrupted(reason) => {
            let message = format!("the schema registry {url} sent no complete response: {reason}");
            Error::new(ErrorKind::Unreachable, message).with_hint(CHECK_URL).with_unknown_outcome()
        }
        HttpError::NotHttp => {
            let hint = if url.is_tls() {
                CHECK_URL
            } else {
                "if the registry has TLS, use https://; also check the port"
            };
            Error::new(ErrorKind::InvalidResponse, format!("the response of {url} is not HTTP"))
                .with_hint(hint)
        }
        error @ HttpError::TooLarge(_) => {
            Error::new(ErrorKind::InvalidSchema, format!("the schema registry {url}: {error}"))
                .with_unknown_outcome()
        }
    }
}

fn rejection(server: &Server, response: &Response<Bytes>) -> Error {
    let (url, status) = (&server.url, response.status());
    let body: Option<ErrorBody> = serde_json::from_slice(response.body()).ok();
    let detail =
        body.as_ref().map(|body| format!(": {} (error {})", shortened(&body.message), body.error_code));
    let answered = |kind| {
        Error::new(
            kind,
            format!("the schema registry {url} answered {status}{}", detail.as_deref().unwrap_or_default()),
        )
    };
    match (status, &body) {
        (StatusCode::UNAUTHORIZED, _) => {
            answered(ErrorKind::NotAuthenticated).with_hint(server.login.advice())
        }
        (StatusCode::FORBIDDEN, _) => {
            answered(ErrorKind::Forbidden).with_hint("check the rights of this user in the registry")
        }
        (StatusCode::TOO_MANY_REQUESTS, _) => answered(ErrorKind::Failing),
        _ if http::is_temporary(status) => answered(ErrorKind::Failing).with_unknown_outcome(),
        _ if status.is_redirection() => {
            let location = response
                .headers()
                .get(LOCATION)
                .and_then(|value| value.to_str().ok())
                .unwrap_or("another URL");
            let hint = format!(
                "it redirects to {}; redirects are not followed, so correct schema.registry.url",
                redact(location)
            );
            answered(ErrorKind::InvalidResponse).with_hint(hint)
        }
        (_, Some(body)) if body.error_code != code::UNKNOWN_PATH => {
            let message = format!("{} (error {})", shortened(&body.message), body.error_code);
            Error::new(ErrorKind::Rejected(body.error_code), message)
        }
        (_, Some(_))
        | (StatusCode::NOT_FOUND | StatusCode::METHOD_NOT_ALLOWED | StatusCode::NOT_IMPLEMENTED, None) => {
            answered(ErrorKind::Rejected(code::UNKNOWN_PATH))
                .with_hint(format!("{CHECK_URL}; the registry may also lack this feature"))
        }
        (_, None) => answered(ErrorKind::InvalidResponse).with_hint(CHECK_URL),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_reads_lookups_and_checks_are_no_changes() {
        let subject = segment("a/versions");
        for (method, path, operation) in [
            (Method::GET, "/config".to_owned(), None),
            (Method::POST, format!("/subjects/{subject}?deleted=true"), None),
            (Method::POST, format!("/compatibility/subjects/{subject}/versions"), None),
            (Method::POST, format!("/subjects/{subject}/versions"), Some(Operation::SCHEMA_REGISTER)),
            (Method::DELETE, format!("/subjects/{subject}"), Some(Operation::SCHEMA_DELETE)),
            (Method::DELETE, format!("/config/{subject}"), Some(Operation::SCHEMA_COMPATIBILITY)),
            (Method::PUT, "/config".to_owned(), Some(Operation::SCHEMA_COMPATIBILITY)),
        ] {
            assert_eq!(Call::with_body(method, path.clone(), &()).operation(), operation, "{path}");
        }
    }

    #[test]
    fn subjects_stay_one_segment() {
        assert_eq!([":.c:a/b ?.proto", ".."].map(segment), ["%3A.c%3Aa%2Fb%20%3F.proto", "%2E%2E"]);
    }
}

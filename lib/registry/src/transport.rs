//! Sends a request to the servers of a registry: safety rules, login and retries.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use bytes::Bytes;
use hyper::header::{ACCEPT, AUTHORIZATION, CONTENT_TYPE, HeaderValue, USER_AGENT};
use hyper::{Method, Request, Response, StatusCode};
use kr_client::Options;
use kr_client::connection::http::{HttpConnection, address_of};
use kr_client::connection::{Tls, Token};
use kr_client::options::Address;
use kr_client::options::registry::RegistryUrl;
use kr_client::safety::Operation;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep, timeout};

use crate::api::MEDIA_TYPE;
use crate::apicurio;
use crate::connections::IdleConnections;
use crate::error::{Error, ErrorKind};
use crate::failure::{CHECK_URL, combined, rejection, shortened, timed_out, without_response};
use crate::login::{Credentials, Login, identity_pool, tls_options};

/// Maximum size of a response. A list of all schemas is the largest.
const MAX_RESPONSE_BYTES: usize = 64 << 20;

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
    /// True if the path belongs to another API of Apicurio.
    is_below_root: bool,
    /// False if each server gets only one attempt.
    is_retried: bool,
    /// Index of the only server to ask.
    server: Option<usize>,
}

impl Call {
    pub(crate) fn get(path: String) -> Self {
        Self {
            method: Method::GET,
            path,
            body: Bytes::new(),
            is_below_root: false,
            is_retried: true,
            server: None,
        }
    }

    pub(crate) fn delete(path: String) -> Self {
        Self { method: Method::DELETE, ..Self::get(path) }
    }

    pub(crate) fn with_body(method: Method, path: String, body: &impl Serialize) -> Self {
        Self {
            method,
            body: serde_json::to_vec(body).expect("bodies have only string keys").into(),
            ..Self::get(path)
        }
    }

    pub(crate) fn below_root(self) -> Self {
        Self { is_below_root: true, ..self }
    }

    pub(crate) fn once(self) -> Self {
        Self { is_retried: false, ..self }
    }

    pub(crate) fn once_at(self, server: usize) -> Self {
        Self { server: Some(server), ..self.once() }
    }

    /// Returns the change that the request makes. It follows from the request itself, so that no caller can omit it.
    fn operation(&self) -> Option<Operation> {
        let segments: Vec<&str> =
            self.path.split('?').next().unwrap_or_default().split('/').skip(1).collect();
        match (self.method.as_str(), segments.as_slice()) {
            ("GET", _) | ("POST", ["subjects", _] | ["compatibility", ..]) => None,
            (_, ["config", ..]) => Some(Operation::SCHEMA_COMPATIBILITY),
            ("POST", _) | (_, ["mode", ..]) => Some(Operation::SCHEMA_REGISTER),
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
    idle: IdleConnections,
}

/// Servers of one registry with their settings.
#[derive(Debug)]
pub(crate) struct Transport {
    pub options: Options,
    servers: Vec<Server>,
    /// Index of the server that has answered last.
    preferred: AtomicUsize,
    tls: Option<Tls>,
    proxy: Option<Address>,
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
                idle: IdleConnections::default(),
            })
        };
        let tls =
            urls.iter().any(RegistryUrl::is_tls).then(|| Tls::prepare(&tls_options(options))).transpose();
        let proxy = match (options.registry.proxy_host.clone(), options.registry.proxy_port) {
            (Some(host), Some(port)) => Some(Address { host, port }),
            (None, None) => None,
            _ => {
                let message =
                    "an HTTP proxy needs both schema.registry.proxy.host and schema.registry.proxy.port";
                return Err(Error::new(ErrorKind::Config, message));
            }
        };
        Ok(Self {
            proxy,
            options: options.clone(),
            servers: urls.iter().map(server).collect::<Result<_, Error>>()?,
            preferred: AtomicUsize::new(0),
            tls: tls.map_err(|error| Error::new(ErrorKind::Config, error.to_string()))?,
            token: tokio::sync::Mutex::default(),
        })
    }

    /// Returns the time limit of a call that starts now.
    pub(crate) fn time_limit(&self) -> TimeLimit {
        self.time_limit_within(MAX_TIMEOUT)
    }

    /// Returns the time limit of a call that starts now, and may take at most this long unless the user has set a long
    /// timeout.
    pub(crate) fn time_limit_within(&self, longest: Duration) -> TimeLimit {
        let total = self.options.timeout.min(self.options.lengthened(longest));
        TimeLimit { end: Instant::now() + self.options.deadline.limit(total), total }
    }

    /// Names the login that a server gets, such as `without a login`.
    pub(crate) fn describe_login(&self, index: usize) -> String {
        let server = &self.servers[index];
        match &server.login {
            Login::Own(_, property) => format!("with the login of {property}"),
            Login::OfBrokers(_) if server.has_demanded_login.load(Ordering::Relaxed) => {
                "with the login of the brokers".to_owned()
            }
            _ => "without a login".to_owned(),
        }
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
        let (count, first) = match call.server {
            Some(index) => (1, index),
            None => (self.servers.len(), self.preferred.load(Ordering::Relaxed)),
        };
        let (mut pauses, mut may_have_been_done) = (PAUSES_MS.into_iter().map(Duration::from_millis), false);
        let mut waited = vec![Duration::ZERO; self.servers.len()];
        loop {
            let mut failures = Vec::new();
            for turn in 0..count {
                let index = (first + turn) % self.servers.len();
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
            match pauses.next().filter(|_| call.is_retried) {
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
        let mut response = self.exchange_unless_rejected(server, call, credentials).await?;
        if let (StatusCode::UNAUTHORIZED, None, Login::OfBrokers(of_brokers)) =
            (response.status(), credentials, &server.login)
        {
            server.has_demanded_login.store(true, Ordering::Relaxed);
            response = self.exchange_unless_rejected(server, call, Some(of_brokers)).await?;
        }
        if response.status().is_success() {
            Ok(response.into_body())
        } else {
            Err(rejection(&server.url, &server.login, &response))
        }
    }

    /// Sends a request, unless the registry has rejected its password before.
    async fn exchange_unless_rejected(
        &self,
        server: &Server,
        call: &Call,
        credentials: Option<&Credentials>,
    ) -> Result<Response<Bytes>, Error> {
        let Some(Credentials::Basic(login)) = credentials else {
            return self.exchange(server, call, credentials).await;
        };
        let url = server.url.to_string();
        // The other APIs of Apicurio may have other users.
        let history = self.options.logins.of((&url, call.is_below_root, login.expose()));
        let rejected =
            |reason| Error::new(ErrorKind::NotAuthenticated, reason).with_hint(server.login.advice());
        history.check(&url).map_err(rejected)?;
        let response = self.exchange(server, call, credentials).await?;
        if response.status() == StatusCode::UNAUTHORIZED {
            history.record_rejection(&url, &rejection(&server.url, &server.login, &response));
        } else if response.status().is_success() {
            history.record_success(&url);
        }
        Ok(response)
    }

    async fn exchange(
        &self,
        Server { url, idle, .. }: &Server,
        call: &Call,
        credentials: Option<&Credentials>,
    ) -> Result<Response<Bytes>, Error> {
        let request = self.request(url, call, credentials).await?;
        let tls = self.tls.as_ref().filter(|_| url.is_tls());
        let keep = |(response, connection): (Response<Bytes>, Option<HttpConnection>)| {
            if let Some(connection) = connection {
                idle.keep(connection);
            }
            response
        };
        // The server may just have closed an idle connection. That would leave the outcome of a change unknown.
        if call.operation().is_none()
            && let Some(connection) = idle.take()
            && let Ok(sent) = connection.send(request.clone(), tls, MAX_RESPONSE_BYTES).await
        {
            return Ok(keep(sent));
        }
        let (address, failed) = (address_of(&url.uri), |error| without_response(url, error));
        let opened = HttpConnection::open(&address, tls, &self.options.tunnel, self.proxy.as_ref()).await;
        opened.map_err(failed)?.send(request, tls, MAX_RESPONSE_BYTES).await.map(keep).map_err(failed)
    }

    async fn request(
        &self,
        url: &RegistryUrl,
        call: &Call,
        credentials: Option<&Credentials>,
    ) -> Result<Request<Bytes>, Error> {
        let url = url.to_string();
        let url = apicurio::root_of(&url).filter(|_| call.is_below_root).unwrap_or(&url);
        let mut request = Request::builder()
            .method(call.method.clone())
            .uri(format!("{url}{}", call.path))
            .header(ACCEPT, format!("{MEDIA_TYPE}, application/json"))
            .header(USER_AGENT, user_agent(&self.options.client_id));
        let registry = &self.options.registry;
        for (name, value) in [
            (CONTENT_TYPE.as_str(), (!call.body.is_empty()).then_some(MEDIA_TYPE)),
            ("target-sr-cluster", registry.logical_cluster.as_deref()),
            ("confluent-identity-pool-id", identity_pool(&self.options, credentials)),
        ] {
            request = value.into_iter().fold(request, |request, value| request.header(name, value));
        }
        if let Some(credentials) = credentials {
            request = request.header(AUTHORIZATION, self.authorization(credentials).await?);
        }
        let request = request.body(call.body.clone());
        request.map_err(|error| Error::new(ErrorKind::Config, format!("the request is invalid: {error}")))
    }

    async fn authorization(&self, credentials: &Credentials) -> Result<HeaderValue, Error> {
        let text = match credentials {
            Credentials::Basic(login) => format!("Basic {}", BASE64_STANDARD.encode(login.expose())),
            Credentials::Bearer(source) => {
                let mut known = self.token.lock().await;
                let token = match known.take().filter(Token::is_fresh) {
                    Some(token) => token,
                    None => source.token(&self.options).await.map_err(|error| {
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

/// Returns the header `User-Agent`. It starts with the client id of the user, if that has only plain characters.
fn user_agent(client_id: &str) -> String {
    let own = concat!("kr/", env!("CARGO_PKG_VERSION"));
    let is_token = client_id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if is_token && !["", "kr"].contains(&client_id) { format!("{client_id} {own}") } else { own.to_owned() }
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

//! Sends a request to the servers of a service: safety rules, login and retries.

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
use kr_client::options::service::{Service, ServiceUrl};
use kr_client::safety::Guard;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep, timeout};

use crate::api::Api;
use crate::call::Call;
use crate::connections::IdleConnections;
use crate::error::{Error, ErrorKind};
use crate::failure::{check_url, combined, not_started, rejection, shortened, timed_out, without_response};
use crate::login::{Credentials, Login, identity_pool, tls_options};

/// Pauses before further rounds over all servers, in milliseconds.
const PAUSES_MS: [u64; 3] = [100, 200, 400];

/// Pause before each later round while a server is busy.
const BUSY_PAUSE: Duration = Duration::from_secs(1);

/// Longest time for a call, so that its end can be represented.
const MAX_TIMEOUT: Duration = Duration::from_secs(365 * 86_400);

/// Time limit of a call with all its requests.
#[derive(Clone, Copy, Debug)]
pub struct TimeLimit {
    end: Instant,
    total: Duration,
}

impl TimeLimit {
    /// Returns the time until the limit.
    pub fn left(self) -> Duration {
        self.end.saturating_duration_since(Instant::now())
    }
}

#[derive(Debug)]
struct Server {
    url: ServiceUrl,
    login: Login,
    has_demanded_login: AtomicBool,
    idle: IdleConnections,
}

/// Servers that one call asks in turn.
struct Rotation {
    /// Index of the server that each round starts with.
    first: usize,
    server_count: usize,
    /// Total time for which each server has not responded, by its index.
    waited: Vec<Duration>,
    /// True if an attempt has failed in a way that leaves open whether it was carried out.
    may_have_been_done: bool,
}

/// Result of asking each server once.
enum Round<'a> {
    /// Success with the URL of the server, or an error that ends the call.
    Final(Result<(&'a ServiceUrl, Bytes), Error>),
    /// Errors of all servers.
    AllFailed(Vec<Error>),
}

/// Servers of one service with their settings.
#[derive(Debug)]
pub struct Transport {
    api: &'static Api,
    options: Options,
    servers: Vec<Server>,
    /// Index of the server that has answered last.
    preferred: AtomicUsize,
    tls: Option<Tls>,
    proxy: Option<Address>,
    token: tokio::sync::Mutex<Option<Token>>,
}

/// Result of the test of one server.
#[derive(Clone, Debug)]
pub struct ServerProbe {
    /// URL without its login.
    pub url: String,
    /// Duration of the test.
    pub took: Duration,
    /// Description of the success, or the error.
    pub outcome: Result<String, Error>,
}

impl Transport {
    /// Prepares the logins and TLS for the servers that the options name. It does not connect.
    pub fn new(api: &'static Api, options: &Options) -> Result<Self, Error> {
        let service = api.service;
        let urls = &options.service(service).urls;
        let server = |url: &ServiceUrl| {
            Ok(Server {
                url: url.clone(),
                login: Login::of(service, url, options)?,
                has_demanded_login: AtomicBool::new(false),
                idle: IdleConnections::default(),
            })
        };
        let needs_tls = urls.iter().any(ServiceUrl::is_tls);
        let tls = needs_tls.then(|| Tls::prepare(&tls_options(service, options))).transpose();
        let proxy = proxy_address(service, options)?;

        Ok(Self {
            api,
            proxy,
            options: options.clone(),
            servers: urls.iter().map(server).collect::<Result<_, Error>>()?,
            preferred: AtomicUsize::new(0),
            tls: tls.map_err(|error| Error::new(ErrorKind::Config, error.to_string()))?,
            token: tokio::sync::Mutex::default(),
        })
    }

    /// Returns the URLs without their logins.
    pub fn urls(&self) -> Vec<String> {
        self.servers.iter().map(|server| server.url.to_string()).collect()
    }

    /// Returns the safety rules that all changes must pass.
    pub fn guard(&self) -> &Guard {
        &self.options.guard
    }

    /// Sends a request to each server, without retries. `describe` says what a response shows.
    pub async fn probe<T: DeserializeOwned>(
        &self,
        path: &str,
        action: &str,
        describe: impl Fn(T) -> String,
    ) -> Vec<ServerProbe> {
        let mut probes = Vec::new();
        for (index, url) in self.urls().into_iter().enumerate() {
            let began = Instant::now();
            let answer =
                self.call(Call::get(path.to_owned()).once_at(index), action, self.time_limit()).await;
            let outcome = answer.map(|answer| format!("{} {}", describe(answer), self.describe_login(index)));
            probes.push(ServerProbe { url, took: began.elapsed(), outcome });
        }
        probes
    }

    /// Returns the time limit of a call that starts now.
    pub fn time_limit(&self) -> TimeLimit {
        self.time_limit_within(MAX_TIMEOUT)
    }

    /// Returns the time limit of a call that starts now, and may take at most this long unless the user has set a long
    /// timeout.
    pub fn time_limit_within(&self, longest: Duration) -> TimeLimit {
        let total = self.options.timeout.min(self.options.lengthened(longest));
        TimeLimit { end: Instant::now() + self.options.deadline.limit(total), total }
    }

    /// Names the login that a server gets, such as `without a login`.
    fn describe_login(&self, index: usize) -> String {
        let server = &self.servers[index];
        match &server.login {
            Login::Own(_, property) => format!("with the credentials in {property}"),
            Login::OfBrokers(_) if server.has_demanded_login.load(Ordering::Relaxed) => {
                "with the credentials for Kafka".to_owned()
            }
            _ => "without credentials".to_owned(),
        }
    }

    /// Sends a request and parses the response, which is null without content. `action` completes "cannot" in errors.
    pub async fn call<T: DeserializeOwned>(
        &self,
        call: Call,
        action: &str,
        limit: TimeLimit,
    ) -> Result<T, Error> {
        let (url, body) = Box::pin(self.send(&call, limit)).await.map_err(|error| error.during(action))?;
        let is_void = body.is_empty() && call.method != Method::GET;
        serde_json::from_slice(if is_void { b"null" } else { &body }).map_err(|error| {
            let service = self.api.service;
            let why =
                if error.is_data() { shortened(&error.to_string()) } else { "it is not JSON".to_owned() };
            let message = format!("the response of {url} is not that of a {}: {why}", service.name());
            let error = Error::new(ErrorKind::InvalidResponse, message).with_hint(check_url(service));
            error.with_unknown_outcome().during(action)
        })
    }

    /// Sends a call that the guard admits to one server after another, and returns the first final answer with the URL of its
    /// server. That server is asked first the next time. After temporary failures, a call that may be retried gets further
    /// rounds within the time limit.
    async fn send(&self, call: &Call, limit: TimeLimit) -> Result<(&ServiceUrl, Bytes), Error> {
        let operation = (self.api.operation)(call);
        if let Some(operation) = operation {
            let admitted = self.options.guard.check(operation);
            admitted.map_err(|refusal| Error::new(ErrorKind::Refused, refusal.to_string()))?;
        }

        let (server_count, first) = match call.server {
            Some(index) => (1, index),
            None => (self.servers.len(), self.preferred.load(Ordering::Relaxed)),
        };
        let waited = vec![Duration::ZERO; self.servers.len()];
        let mut rotation = Rotation { first, server_count, waited, may_have_been_done: false };
        let mut pauses = PAUSES_MS.into_iter().map(Duration::from_millis);
        loop {
            let failures = match self.send_round(call, limit, &mut rotation).await {
                // The earlier attempt of a change can be the very reason why this one is rejected.
                Round::Final(Err(error)) if operation.is_some() && rotation.may_have_been_done => {
                    return Err(error.with_unknown_outcome());
                }
                Round::Final(outcome) => return outcome,
                Round::AllFailed(failures) => failures,
            };

            let may_have_been_done = rotation.may_have_been_done;
            let is_busy = failures.iter().any(|error| error.kind == ErrorKind::Busy);
            let may_retry = call.is_retried && failures.iter().any(Error::is_temporary);
            // A busy server gets further rounds after the usual pauses are used up.
            let pause = pauses.next().or(is_busy.then_some(BUSY_PAUSE));
            let leaves_time_for_round = |pause: Duration| limit.left() > 2 * pause;
            match pause {
                Some(pause) if may_retry && leaves_time_for_round(pause) => sleep(pause).await,
                _ => return Err(Error { may_have_been_done, ..combined(self.api.service, failures) }),
            }
        }
    }

    /// Sends a call to each server once, until one gives a final answer.
    async fn send_round(&self, call: &Call, limit: TimeLimit, rotation: &mut Rotation) -> Round<'_> {
        let mut failures = Vec::new();
        for turn in 0..rotation.server_count {
            let index = (rotation.first + turn) % self.servers.len();
            let server = &self.servers[index];
            // A server that hangs must leave time for the others. The last one may use all of it.
            let wait = match u32::try_from(rotation.server_count - turn).unwrap_or(u32::MAX) {
                1 => limit.left(),
                servers_left => (limit.left() / servers_left).min(self.options.request_timeout),
            };
            let outcome = timeout(wait, self.attempt(server, call)).await.unwrap_or_else(|_| {
                rotation.waited[index] += wait;
                let after = if rotation.server_count == 1 { limit.total } else { rotation.waited[index] };
                Err(timed_out(self.api.service, &server.url, after))
            });

            match outcome {
                // A second deletion would report that there is nothing to delete.
                Err(error) if error.may_have_been_done && call.method == Method::DELETE => {
                    return Round::Final(Err(error));
                }
                Err(error) if error.is_temporary() || error.kind == ErrorKind::Tls => {
                    rotation.may_have_been_done |= error.may_have_been_done;
                    failures.push(error);
                }
                outcome => {
                    self.preferred.store(index, Ordering::Relaxed);
                    return Round::Final(outcome.map(|body| (&server.url, body)));
                }
            }
        }
        Round::AllFailed(failures)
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

        if call.awaits_start
            && let Some(error) = not_started(self.api.service, &server.url, &response)
        {
            return Err(error);
        }
        if response.status().is_success() {
            Ok(response.into_body())
        } else {
            Err(rejection(self.api, &server.url, &server.login, &response))
        }
    }

    /// Sends a request, unless the server has rejected its password before.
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
        let rejected = |reason| {
            Error::new(ErrorKind::NotAuthenticated, reason).with_hint(server.login.advice(self.api.service))
        };
        history.check(&url).map_err(rejected)?;
        let response = self.exchange(server, call, credentials).await?;
        if response.status() == StatusCode::UNAUTHORIZED {
            history.record_rejection(&url, &rejection(self.api, &server.url, &server.login, &response));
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
        let tls = if url.is_tls() { self.tls.as_ref() } else { None };
        let keep = |(response, connection): (Response<Bytes>, Option<HttpConnection>)| {
            if let Some(connection) = connection {
                idle.keep(connection);
            }
            response
        };

        // The server may just have closed an idle connection. That would leave the outcome of a change unknown.
        if (self.api.operation)(call).is_none()
            && let Some(connection) = idle.take()
            && let Ok(sent) = connection.send(request.clone(), tls, self.api.response_max_bytes).await
        {
            return Ok(keep(sent));
        }

        let address = address_of(&url.uri);
        let failed = |error| without_response(self.api.service, url, error);
        let opened = HttpConnection::open(&address, tls, &self.options.tunnel, self.proxy.as_ref()).await;
        let connection = opened.map_err(failed)?;
        connection.send(request, tls, self.api.response_max_bytes).await.map(keep).map_err(failed)
    }

    /// Builds the HTTP request of a call to one server. With `credentials`, it gets an Authorization header.
    async fn request(
        &self,
        url: &ServiceUrl,
        call: &Call,
        credentials: Option<&Credentials>,
    ) -> Result<Request<Bytes>, Error> {
        let url = url.to_string();
        let root = if call.is_below_root { (self.api.root_of)(&url) } else { None };
        let url = root.unwrap_or(&url);
        let mut request = Request::builder()
            .method(call.method.clone())
            .uri(format!("{url}{}", call.path))
            .header(ACCEPT, format!("{}, application/json", self.api.media_type))
            .header(USER_AGENT, user_agent(&self.options.client_id));

        let service = self.api.service;
        for (name, value) in [
            (CONTENT_TYPE.as_str(), (!call.body.is_empty()).then_some(self.api.media_type)),
            ("target-sr-cluster", self.options.service(service).logical_cluster.as_deref()),
            ("confluent-identity-pool-id", identity_pool(service, &self.options, credentials)),
        ] {
            if let Some(value) = value {
                request = request.header(name, value);
            }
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

/// Returns the address of the HTTP proxy of a service. Fails if only its host or only its port is set.
fn proxy_address(service: Service, options: &Options) -> Result<Option<Address>, Error> {
    let settings = options.service(service);
    match (settings.proxy_host.clone(), settings.proxy_port) {
        (Some(host), Some(port)) => Ok(Some(Address { host, port })),
        (None, None) => Ok(None),
        _ => {
            let host = service.property("proxy.host");
            let port = service.property("proxy.port");
            Err(Error::new(ErrorKind::Config, format!("an HTTP proxy needs both {host} and {port}")))
        }
    }
}

/// Returns the header `User-Agent`. It starts with the client id of the user, if that has only plain characters.
fn user_agent(client_id: &str) -> String {
    let own = concat!("kr/", env!("CARGO_PKG_VERSION"));
    let is_token = client_id.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if is_token && !["", "kr"].contains(&client_id) { format!("{client_id} {own}") } else { own.to_owned() }
}

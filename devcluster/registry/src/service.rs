//! Runs the registry on a thread of its own: passes HTTP requests to the API, and their records to the topic.

use std::io;
use std::net::TcpListener;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use kr_client::Options;
use kr_registry::api::MEDIA_TYPE;
use kr_schema::limits::MAX_SCHEMA_BYTES;
use kr_text::duration::show_duration;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, timeout, timeout_at};

use crate::api::{self, Decision};
use crate::error::{ApiError, Code};
use crate::http::{self, CloseConnection, Limits, Request, Response, ServerConfig, StatusCode};
use crate::login::{Login, Session};
use crate::middleware::{Exchange, Middleware};
use crate::record::Record;
use crate::topic::{Position, Replayed, TOPIC, Topic};

/// Maximum time for which a request waits for the brokers.
const STORE_TIMEOUT: Duration = Duration::from_secs(10);
/// Number of requests that parse and compare schemas at the same time.
const WORKERS: usize = 4;
/// Stack of a worker. The parsers are recursive.
const WORKER_STACK_BYTES: usize = 16 << 20;

/// Function that reads the current certificate, for each new connection.
pub type TlsLoader = Box<dyn Fn() -> Result<ServerConfig, String> + Send + Sync>;

/// Everything that the registry needs from its cluster.
pub struct ClusterAccess {
    /// Returns the options for a client with all rights, with the current brokers.
    pub options: Box<dyn Fn() -> Options + Send + Sync>,
    /// TLS of the brokers, if they use it.
    pub tls: Option<TlsLoader>,
    /// Login of the brokers, if they use SASL.
    pub login: Option<Login>,
    /// Step around each request.
    pub middleware: Middleware,
    /// Writes a warning to the log of the cluster.
    pub log: Box<dyn Fn(&str) + Send + Sync>,
}

/// Running registry. Dropping it stops it.
pub struct Registry {
    pub(crate) service: Arc<RegistryService>,
    stop: watch::Sender<()>,
}

/// State that all connections share. By default, there is no cluster, and records are replayed directly.
#[derive(Default)]
pub(crate) struct RegistryService {
    topic: Option<Topic>,
    tls: Option<TlsLoader>,
    login: Option<Login>,
    middleware: Option<Middleware>,
    /// Signal that the brokers are ready for the topic.
    may_load: Notify,
    pub(crate) replayed: watch::Sender<Replayed>,
    /// Right to write. It is held from the decision until its records have been replayed.
    turn: Arc<tokio::sync::Mutex<()>>,
    /// Method and URL of all requests, if they are recorded.
    pub(crate) requests: Option<Mutex<Vec<String>>>,
}

impl Registry {
    /// Starts to serve these sockets. Requests wait until [`Registry::load`] has read the topic.
    ///
    /// # Errors
    /// Fails if the thread cannot be started.
    pub fn start(cluster: ClusterAccess, sockets: Vec<TcpListener>) -> io::Result<Self> {
        let ClusterAccess { options, tls, login, middleware, log } = cluster;
        let topic = Some(Topic { options, log, connected: OnceLock::new() });
        Self::spawn(
            RegistryService { topic, tls, login, middleware: Some(middleware), ..RegistryService::default() },
            sockets,
        )
    }

    /// Starts a registry without a cluster, which records its requests.
    pub(crate) fn start_in_memory(socket: TcpListener) -> io::Result<Self> {
        let service = RegistryService { requests: Some(Mutex::default()), ..RegistryService::default() };
        service.replay(Vec::new());
        Self::spawn(service, vec![socket])
    }

    fn spawn(service: RegistryService, sockets: Vec<TcpListener>) -> io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_all()
            .max_blocking_threads(WORKERS)
            .thread_stack_size(WORKER_STACK_BYTES)
            .thread_name("kr-registry-worker")
            .build()?;
        let service = Arc::new(service);
        let server = Arc::new(Server(service.clone()));
        for socket in sockets {
            runtime.spawn(http::serve(server.clone(), socket));
        }
        let (stop, mut stopped) = watch::channel(());
        std::thread::Builder::new().name("kr-registry".to_owned()).spawn(move || {
            runtime.block_on(async {
                tokio::select! {
                    () = server.0.follow_topic() => {}
                    // An error means that the handle was dropped.
                    _ = stopped.changed() => {}
                }
            });
            runtime.shutdown_background();
        })?;
        Ok(Self { service, stop })
    }

    /// Creates the topic if necessary, and waits until it has been read once. The brokers must be ready.
    ///
    /// # Errors
    /// Fails with the reason if the topic cannot be used, or after `wait`.
    pub async fn load(&self, wait: Duration) -> Result<(), String> {
        self.service.may_load.notify_one();
        let mut replayed = self.service.replayed.subscribe();
        let is_over =
            |now: &Replayed| now.state.is_some() || now.problem.as_ref().is_some_and(|it| it.is_permanent);
        let _ = timeout(wait, replayed.wait_for(is_over)).await;
        let is_loaded = replayed.borrow().state.is_some();
        if is_loaded { Ok(()) } else { Err(self.service.problem()) }
    }

    /// Stops the registry, and waits until its sockets are closed.
    pub async fn stop(&self) {
        self.stop.send_replace(());
        self.stop.closed().await;
    }
}

impl RegistryService {
    async fn follow_topic(&self) {
        self.may_load.notified().await;
        match &self.topic {
            Some(topic) => topic.follow(&self.replayed).await,
            None => std::future::pending().await,
        }
    }

    /// Replays records without a topic.
    pub(crate) fn replay(&self, records: Vec<Record>) {
        self.replayed.send_modify(|replayed| replayed.apply(records, replayed.position.next + 1));
    }

    /// Describes why the topic is not available.
    fn problem(&self) -> String {
        let known = self.replayed.borrow().problem.clone();
        known.map_or_else(|| format!("the topic {TOPIC} is not available"), |problem| problem.text)
    }

    /// Checks the credentials of a request. Returns the name of its user, if it has sent one with a password.
    async fn log_in(
        &self,
        session: &Session,
        request: &Request,
        deadline: Instant,
    ) -> Result<Option<String>, ApiError> {
        let Some(login) = &self.login else { return Ok(None) };
        let Some(topic) = &self.topic else { return Ok(None) };

        let checked =
            timeout_at(deadline, login.check(session, request.headers(), || topic.client_options()));
        checked
            .await
            .map_err(|_| Code::UNAVAILABLE.because("cannot check the credentials: no broker responds"))??;
        Ok(http::basic_credentials(request.headers()).map(|(user, _)| user))
    }

    /// Returns the answer to a request, after the schemas are loaded. A request that changes something waits for its turn
    /// to write, and is answered when its records have been replayed.
    async fn handle(self: &Arc<Self>, request: &Arc<Request>, deadline: Instant) -> Result<String, ApiError> {
        let late = |what: &str| {
            let message = format!("{what} within {}: {}", show_duration(STORE_TIMEOUT), self.problem());
            Code::STORE_TIMED_OUT.because(message)
        };

        let mut replayed = self.replayed.subscribe();
        if timeout_at(deadline, replayed.wait_for(|now| now.state.is_some())).await.is_err() {
            return Err(late("the schemas were not loaded"));
        }

        let (mut decision, position) = self.decide(request).await?;
        if decision.records.is_empty() {
            return Ok(decision.answer);
        }

        let turn = timeout_at(deadline, self.turn.clone().lock_owned()).await;
        let turn = turn.map_err(|_| late("an earlier change was not stored"))?;
        // Another change was replayed in the meantime, so the decision may be outdated.
        if position != replayed.borrow().position {
            (decision, _) = self.decide(request).await?;
        }

        let Decision { records, answer } = decision;
        let service = self.clone();
        // The write goes on if the client leaves or the time is over, so that its outcome becomes known.
        let write = tokio::spawn(async move {
            let _turn = turn;
            match &service.topic {
                Some(topic) if !records.is_empty() => topic.append(&records, &service.replayed).await?,
                Some(_) => {}
                // Without a topic, the state is kept only in memory.
                None => service.replay(records),
            }
            Ok(answer)
        });
        let written = timeout_at(deadline, write).await;
        written
            .map_err(|_| late("the change may take effect later, but was not confirmed"))?
            .map_err(internal)?
    }

    /// Runs the API on a worker. Returns the decision with the position of the state that it is based on.
    async fn decide(&self, request: &Arc<Request>) -> Result<(Decision, Position), ApiError> {
        let replayed = self.replayed.subscribe();
        let request = request.clone();
        let decided = tokio::task::spawn_blocking(move || {
            let Replayed { state, position, .. } = replayed.borrow().clone();
            Ok((api::decide(&state.unwrap_or_default(), &request)?, position))
        });
        decided.await.map_err(internal)?
    }
}

fn internal(error: tokio::task::JoinError) -> ApiError {
    Code::INTERNAL.because(format!("internal error: {error}"))
}

/// The registry as an HTTP service.
struct Server(Arc<RegistryService>);

impl http::Service for Server {
    const LIMITS: Limits = Limits::with_body_bytes(MAX_SCHEMA_BYTES);

    type Session = Session;

    fn tls(&self) -> io::Result<Option<ServerConfig>> {
        self.0.tls.as_ref().map(|load| load().map_err(io::Error::other)).transpose()
    }

    async fn answer(&self, session: &Session, request: Request) -> Response {
        if let Some(requests) = &self.0.requests {
            let line = format!("{} {}", request.method(), request.uri());
            requests.lock().unwrap_or_else(PoisonError::into_inner).push(line);
        }

        let request = &Arc::new(request);
        let deadline = Instant::now() + STORE_TIMEOUT;
        let login = self.0.log_in(session, request, deadline).await;
        let user = login.clone().ok().flatten();
        let is_refused = login.is_err();
        let answer = Box::pin(async move {
            let handled = match login {
                Ok(_) => self.0.handle(request, deadline).await,
                Err(error) => Err(error),
            };
            handled.map_or_else(
                |error| error.response(),
                |answer| http::response(StatusCode::OK, MEDIA_TYPE, answer),
            )
        });

        let Some(middleware) = &self.0.middleware else { return answer.await };
        middleware(Exchange { request, user, is_refused, answer }).await.unwrap_or_else(|| {
            let mut none = Response::default();
            none.extensions_mut().insert(CloseConnection);
            none
        })
    }

    fn refusal(&self, status: StatusCode, reason: &str) -> Response {
        Code(status.as_u16().into()).because(reason).response()
    }
}

//! Sends requests to the right node: any broker, the controller, a leader, a coordinator, or a given broker.
//!
//! Looks up unknown nodes, and retries according to [`crate::retry`] until the deadline of the call.
//!
//! The generic methods only encode the request and unwrap the response. The code between them has no type parameters
//! and returns a [`BoxFuture`], so that it is compiled once.

use std::fmt;
use std::future::Future;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use kafka_protocol::messages::FindCoordinatorRequest;
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, PartitionId};
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::FindCoordinatorResponse;
use tokio::time::Instant;

use crate::attempt::Attempt;
use crate::blocking::Dependency;
use crate::bootstrap::comma_separated;
use crate::calls::{Call, EncodedBody, decode_any, of_another_api};
use crate::cluster_view::{Broker, Partition, Topic};
use crate::connection::Connection;
use crate::error::Error;
use crate::metadata_request::{Topics, controllers_request, metadata_request, of_controllers};
use crate::options::Address;
use crate::pending_calls::PendingCall;
use crate::pool::ConnectionUse;
use crate::retry::{self, RetryDecision, StaleCache};
use crate::{BoxFuture, Client, silence};

/// Maximum age of metadata for producers and consumers, `metadata.max.age.ms`. Kafka's default of 5 minutes is too long
/// for a producer whose leader is disconnected and does not know that it was replaced.
pub(crate) const METADATA_MAX_AGE: Duration = Duration::from_secs(5);

/// Node that must answer a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route<'a> {
    /// Any broker.
    Any,
    /// The controller, or a broker that forwards requests to it.
    Controller,
    /// The leader of a partition.
    Leader(&'a str, PartitionId),
    /// The coordinator of a group.
    Coordinator(&'a str),
    /// The coordinator of a transactional id.
    Transaction(&'a str),
    /// One broker.
    Broker(NodeId),
    /// The node at this address, such as a controller, which is not part of the metadata.
    At(&'a Address),
}

/// Type of coordinator (`FindCoordinatorRequest.CoordinatorType`).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum CoordinatorKind {
    /// A group.
    Group = 0,
    /// A transactional id.
    Transaction = 1,
}

impl fmt::Display for CoordinatorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Group => "group",
            Self::Transaction => "transactional id",
        })
    }
}

/// Response with the facts about its request.
#[derive(Clone, Debug)]
pub struct ResponseWithOrigin<T> {
    /// Decoded body of the response.
    pub response: T,
    /// Version of the request.
    pub version: i16,
    /// Address of the node that answered.
    pub address: Address,
}

/// Response that is not decoded yet.
type RawResponse = ResponseWithOrigin<Bytes>;

/// Decoded response of any API.
type AnyResponse = ResponseWithOrigin<ResponseKind>;

/// Converts the error codes of the items in a response to an error.
type ResponseCheck<'a> = &'a (dyn Fn(&ResponseKind) -> Result<(), Error> + Sync);

/// Request of any API.
#[derive(Clone, Copy)]
struct AnyRequest<'a> {
    api: ApiKey,
    name: &'static str,
    /// Version to use in place of the newest one, if the node supports it.
    preferred_version: Option<i16>,
    /// Encodes the request for a version.
    build: &'a (dyn Fn(i16) -> EncodedBody + Sync),
    /// Returns the error of the whole request.
    error: fn(&ResponseKind) -> (ErrorCode, Option<&str>),
}

impl<'a> AnyRequest<'a> {
    fn of<R: Call>(build: &'a (dyn Fn(i16) -> EncodedBody + Sync)) -> Self {
        Self { api: R::API, name: R::NAME, preferred_version: None, build, error: R::error }
    }
}

/// Retries of a call, with their number, pauses and the deadline.
pub(crate) struct RetryLoop<'a> {
    client: &'a Client,
    what: &'a str,
    began: Instant,
    limit: Duration,
    attempt: u32,
    /// True while all attempts have failed to connect.
    is_unsent: bool,
    _pending: PendingCall,
}

impl<'a> RetryLoop<'a> {
    /// Starts a call with the timeout in the options. `what` is a verb with its object, for error messages.
    pub(crate) fn new(client: &'a Client, what: &'a str) -> Self {
        let options = client.options();
        let limit = options.deadline.limit(options.timeout);
        let pending = client.inner.pending_calls.begin();
        Self { client, what, began: Instant::now(), limit, attempt: 0, is_unsent: true, _pending: pending }
    }

    /// Returns the remaining time for a request.
    pub(crate) fn wait(&self) -> Duration {
        let left = self.limit.saturating_sub(self.began.elapsed());
        left.min(self.client.options().request_timeout).max(Duration::from_millis(1))
    }

    /// Waits for the pause before the next attempt. If a retry makes no sense, fails with the error of the call.
    pub(crate) fn again<'b>(
        &'b mut self,
        error: Error,
        route: Route<'b>,
    ) -> BoxFuture<'b, Result<(), Error>> {
        Box::pin(self.try_again(error, route))
    }

    /// Pauses before the next attempt, and updates or forgets the cached state that the error shows to be outdated. Fails
    /// if the error is permanent or the pause would pass the deadline.
    async fn try_again(&mut self, error: Error, route: Route<'_>) -> Result<(), Error> {
        // A controller that resigns rejects a request whose records its successor may still commit.
        if error.may_have_been_done() || error.code() == Some(ErrorCode::NOT_CONTROLLER) {
            self.client.inner.unconfirmed_attempts.fetch_add(1, Ordering::Relaxed);
        }

        let RetryDecision::Again(stale) = retry::after(&error, self.attempt) else { return Err(error) };
        if matches!(route, Route::Broker(_)) && error.code() == Some(ErrorCode::BROKER_NOT_AVAILABLE) {
            // No other node can replace a broker that was requested by its id.
            return Err(error);
        }

        self.is_unsent &= matches!(error, Error::Connect { .. } | Error::NoBroker { .. });
        let pause = retry::pause(self.client.options(), self.attempt, rand::random());
        if self.began.elapsed() + pause >= self.limit {
            return Err(self.timed_out(error));
        }

        tracing::debug!(attempt = self.attempt, %error, "again");
        self.attempt += 1;
        tokio::time::sleep(pause).await;

        let client = self.client;
        if route == Route::Controller {
            client.inner.pool.forget_preference();
        }
        match (stale, route) {
            (StaleCache::Nothing, _) => {}
            (StaleCache::Coordinator | StaleCache::Metadata, Route::Coordinator(group)) => {
                client.forget_coordinator(CoordinatorKind::Group, group)
            }
            (StaleCache::Coordinator | StaleCache::Metadata, Route::Transaction(id)) => {
                client.forget_coordinator(CoordinatorKind::Transaction, id)
            }
            (_, Route::Leader(topic, _)) => {
                ignore(client.refresh_elsewhere(Topics::Named(&[topic]), self.wait()).await)
            }
            _ => ignore(client.refresh_elsewhere(Topics::Named(&[]), self.wait()).await),
        }
        Ok(())
    }

    /// Returns the timeout error of the whole call. It contains the timeout in the options, not the time that other
    /// calls had left.
    fn timed_out(&self, error: Error) -> Error {
        let options = self.client.options();
        let source = match error {
            Error::NoAnswer { address, api, .. } => {
                Error::NoAnswer { address, api, after: options.request_timeout.min(options.timeout) }
            }
            other => other,
        };
        Error::TimedOut {
            what: self.what.to_owned(),
            after: options.timeout,
            source: Box::new(source),
            is_unsent: self.is_unsent,
        }
    }
}

/// Ignores the error of a metadata update. The old metadata stays, and the next attempt reports the problem.
fn ignore<T>(refreshed: Result<T, Error>) {
    if let Err(error) = refreshed {
        tracing::debug!(%error, "the metadata did not change");
    }
}

impl Client {
    /// Sends a request until there is a response that `check` accepts, a permanent error, or the deadline has passed.
    ///
    /// `what` is a verb with its object, for error messages. `build` creates the request for a version that both sides
    /// support. `check` converts other error codes than that of the whole request to an error.
    pub async fn request<R: Call>(
        &self,
        route: Route<'_>,
        what: &str,
        build: impl Fn(i16) -> R + Sync,
        check: impl Fn(&R::Response) -> Result<(), Error> + Sync,
    ) -> Result<ResponseWithOrigin<R::Response>, Error> {
        self.request_in_version(route, what, None, build, check).await
    }

    /// Like [`Client::request`], for a request with a field that later versions lack. A node that does not support the
    /// preferred version gets the usual one.
    pub(crate) async fn request_in_version<R: Call>(
        &self,
        route: Route<'_>,
        what: &str,
        preferred_version: Option<i16>,
        build: impl Fn(i16) -> R + Sync,
        check: impl Fn(&R::Response) -> Result<(), Error> + Sync,
    ) -> Result<ResponseWithOrigin<R::Response>, Error> {
        let build = |version| build(version).encode_body(version);
        let check = |response: &ResponseKind| R::as_response(response).map_or(Ok(()), &check);
        let request = AnyRequest { preferred_version, ..AnyRequest::of::<R>(&build) };
        typed::<R>(self.send_with_retries(route, ConnectionUse::Control, what, request, Some(&check)).await)
    }

    /// Like [`Client::request`], for a response that needs no further checks.
    pub(crate) async fn ask<R: Call>(
        &self,
        route: Route<'_>,
        what: &str,
        build: impl Fn(i16) -> R + Sync,
    ) -> Result<ResponseWithOrigin<R::Response>, Error> {
        let build = |version| build(version).encode_body(version);
        let request = AnyRequest::of::<R>(&build);
        typed::<R>(self.send_with_retries(route, ConnectionUse::Control, what, request, None).await)
    }

    /// Like [`Client::ask`], for a request that only the controller answers. It uses a separate connection, so that
    /// other requests do not wait behind it.
    pub(crate) async fn ask_forwarded<R: Call>(
        &self,
        what: &str,
        build: impl Fn(i16) -> R + Sync,
    ) -> Result<ResponseWithOrigin<R::Response>, Error> {
        let build = |version| build(version).encode_body(version);
        let request = AnyRequest::of::<R>(&build);
        typed::<R>(
            self.send_with_retries(Route::Controller, ConnectionUse::Forwarded, what, request, None).await,
        )
    }

    /// Sends a request without retries.
    pub(crate) async fn once<R: Call>(
        &self,
        route: Route<'_>,
        purpose: ConnectionUse,
        wait: Duration,
        build: impl Fn(i16) -> R + Sync,
    ) -> Result<ResponseWithOrigin<R::Response>, Error> {
        let build = |version| build(version).encode_body(version);
        typed::<R>(self.send_once(route, purpose, wait, AnyRequest::of::<R>(&build)).await)
    }

    /// Sends a request without retries on this connection.
    pub(crate) async fn once_on<R: Call>(
        &self,
        connection: &Connection,
        wait: Duration,
        build: impl Fn(i16) -> R + Sync,
    ) -> Result<ResponseWithOrigin<R::Response>, Error> {
        let build = |version| build(version).encode_body(version);
        typed::<R>(self.send_on(connection, wait, AnyRequest::of::<R>(&build)).await)
    }

    fn send_with_retries<'a>(
        &'a self,
        route: Route<'a>,
        purpose: ConnectionUse,
        what: &'a str,
        request: AnyRequest<'a>,
        check: Option<ResponseCheck<'a>>,
    ) -> BoxFuture<'a, Result<AnyResponse, Error>> {
        let accept = move |answer: AnyResponse| {
            let (code, message) = (request.error)(&answer.response);
            code.ok().map_err(|code| Error::from_response(request.api, what, code, message))?;
            check.map_or(Ok(()), |check| check(&answer.response)).map(|()| answer)
        };
        Box::pin(async move {
            let mut tries = RetryLoop::new(self, what);
            loop {
                match self.send_once(route, purpose, tries.wait(), request).await.and_then(accept) {
                    Ok(answer) => return Ok(answer),
                    Err(error) => tries.again(error, route).await?,
                }
            }
        })
    }

    fn send_once<'a>(
        &'a self,
        route: Route<'a>,
        purpose: ConnectionUse,
        wait: Duration,
        request: AnyRequest<'a>,
    ) -> BoxFuture<'a, Result<AnyResponse, Error>> {
        Box::pin(async move { self.send_on(&*self.reach(route, purpose).await?, wait, request).await })
    }

    async fn send_on(
        &self,
        connection: &Connection,
        wait: Duration,
        request: AnyRequest<'_>,
    ) -> Result<AnyResponse, Error> {
        let answer = self.ask_on(connection, wait, request);
        self.read(request, self.while_listed(connection.address(), answer).await?)
    }

    async fn ask_on(
        &self,
        connection: &Connection,
        wait: Duration,
        request: AnyRequest<'_>,
    ) -> Result<RawResponse, Error> {
        let key = request.api as i16;
        let preferred = request.preferred_version.filter(|version| connection.supports(key, *version));
        let version = preferred.map_or_else(|| connection.choose(key, request.name), Ok)?;
        let address = connection.address().clone();
        let body = (request.build)(version);
        let needs_zookeeper = body.as_ref().is_ok_and(|body| {
            Dependency::from_request(connection.versions(), key, version, body) == Some(Dependency::ZooKeeper)
        });

        let answered = if needs_zookeeper {
            // Other requests would wait behind this one, and the broker would seem frozen.
            let separate =
                self.inner.pool.connection(&address, ConnectionUse::ZooKeeper, self.options()).await?;
            separate.ask(key, version, body, wait).await
        } else {
            connection.ask(key, version, body, wait).await
        };
        match answered {
            Ok(response) => Ok(RawResponse { response, version, address }),
            Err(error) => {
                self.inner.pool.note_failure(&address);
                Err(error)
            }
        }
    }

    fn read(&self, request: AnyRequest<'_>, answer: RawResponse) -> Result<AnyResponse, Error> {
        let RawResponse { response, version, address } = answer;
        match decode_any(&address, request.api as i16, request.name, version, response) {
            Ok(response) => Ok(ResponseWithOrigin { response, version, address }),
            Err(error) => {
                self.inner.pool.note_failure(&address);
                Err(error)
            }
        }
    }

    /// Returns a connection to the node that must answer.
    pub(crate) fn reach<'a>(
        &'a self,
        route: Route<'a>,
        purpose: ConnectionUse,
    ) -> BoxFuture<'a, Result<Arc<Connection>, Error>> {
        Box::pin(async move {
            let id = match route {
                Route::Any => return self.reach_any(purpose).await,
                Route::At(address) => {
                    return self.inner.pool.connection(address, purpose, self.options()).await;
                }
                Route::Broker(id) => id,
                // With KRaft, the metadata names a random broker, which may be cut off from the controllers.
                Route::Controller if self.inner.pool.has_preference() => {
                    return self.reach_any(purpose).await;
                }
                Route::Controller => {
                    let controller = self.view().controller;
                    match controller {
                        Some(id) => id,
                        None => return self.reach_any(purpose).await,
                    }
                }
                Route::Leader(topic, partition) => self.leader_of(topic, partition).await?,
                Route::Coordinator(group) => self.coordinator_of(group).await?,
                Route::Transaction(id) => self.find_coordinator(CoordinatorKind::Transaction, id).await?,
            };

            let Some(broker) = self.view().broker(id).cloned() else {
                // A controller or leader has just stopped, and the metadata does not contain its address until another one
                // is elected.
                let what = format!("reach broker {id}");
                return Err(Error::broker(what, ErrorCode::BROKER_NOT_AVAILABLE, None));
            };
            let connection = self.inner.pool.connection(&broker.address, purpose, self.options());
            self.while_listed(&broker.address, connection).await
        })
    }

    fn reach_any(&self, purpose: ConnectionUse) -> BoxFuture<'_, Result<Arc<Connection>, Error>> {
        Box::pin(async move {
            let reach = |address: Address| async move {
                self.inner.pool.connection(&address, purpose, self.options()).await
            };
            self.any(purpose, None, reach).await
        })
    }

    /// Sends a request that any broker can answer. The broker at `last` is asked only after the other healthy ones.
    async fn ask_any<R: Call>(
        &self,
        last: Option<&Address>,
        wait: Duration,
        build: impl Fn(i16) -> R + Sync,
    ) -> Result<ResponseWithOrigin<R::Response>, Error> {
        let build = |version| build(version).encode_body(version);
        typed::<R>(self.ask_any_broker(last, wait, AnyRequest::of::<R>(&build)).await)
    }

    fn ask_any_broker<'a>(
        &'a self,
        last: Option<&'a Address>,
        wait: Duration,
        request: AnyRequest<'a>,
    ) -> BoxFuture<'a, Result<AnyResponse, Error>> {
        let ask = move |address: Address| async move {
            let connection =
                self.inner.pool.connection(&address, ConnectionUse::Control, self.options()).await?;
            Ok(self.ask_on(&connection, wait, request).await)
        };
        Box::pin(async move { self.read(request, self.any(ConnectionUse::Control, last, ask).await??) })
    }

    /// Returns the result for the first reachable broker. If a broker does not respond for a moment, the next one is
    /// tried as well.
    async fn any<T, F: Future<Output = Result<T, Error>>>(
        &self,
        purpose: ConnectionUse,
        last: Option<&Address>,
        ask: impl Fn(Address) -> F,
    ) -> Result<T, Error> {
        let addresses = self.addresses_to_ask(purpose, last);
        let mut asked: Option<&Address> = None;
        let asks = addresses.iter().map(|address| {
            // The next broker is asked only if this one has failed or does not respond.
            asked.replace(address).into_iter().for_each(|asked| self.note_failure(asked));
            ask(address.clone())
        });
        let answered = silence::first_success(asks, silence::response_wait(self.options())).await;
        answered.map_err(|source| Error::NoBroker {
            addresses: comma_separated(&addresses),
            source: source.map(Box::new),
        })
    }

    /// Returns the addresses of all brokers and bootstrap servers, in the order in which they are asked.
    pub(crate) fn addresses_to_ask(&self, purpose: ConnectionUse, last: Option<&Address>) -> Vec<Address> {
        let mut addresses: Vec<Address> =
            self.view().brokers().map(|broker| broker.address.clone()).collect();
        let others = self.options().bootstrap.iter().filter(|address| !addresses.contains(address));
        let others: Vec<Address> = others.cloned().collect();
        addresses.extend(others);
        self.inner.pool.by_likelihood(addresses, purpose, last)
    }

    /// Returns the leader of a partition. Requests metadata if it is unknown.
    async fn leader_of(&self, topic: &str, partition: PartitionId) -> Result<NodeId, Error> {
        if let Some((leader, _)) = self.view().leader(topic, partition) {
            return Ok(leader);
        }
        let known = self.refresh_topic(topic, self.options().request_timeout).await?;
        let code = match known.partition(partition) {
            Some(Partition { leader: Some(leader), .. }) => return Ok(*leader),
            Some(_) => ErrorCode::LEADER_NOT_AVAILABLE,
            None => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
        };
        Err(Error::from_response(
            ApiKey::Metadata,
            format!("reach the leader of {topic}-{partition}"),
            code,
            None,
        ))
    }

    /// Returns the coordinator of a group. Looks it up if it is unknown.
    pub(crate) async fn coordinator_of(&self, group: &str) -> Result<NodeId, Error> {
        self.find_coordinator(CoordinatorKind::Group, group).await
    }

    /// Returns the coordinator of a group or a transactional id. Looks it up if it is unknown.
    fn find_coordinator<'a>(
        &'a self,
        kind: CoordinatorKind,
        name: &'a str,
    ) -> BoxFuture<'a, Result<NodeId, Error>> {
        Box::pin(async move {
            let key = (kind, name.to_owned());
            if let Some(id) = self.inner.coordinators().get(&key) {
                return Ok(*id);
            }
            let what = format!("find the coordinator of {kind} \"{name}\"");
            let name = StrBytes::from_string(name.to_owned());
            let build = |version| {
                let request = FindCoordinatorRequest::default().with_key_type(kind as i8);
                match version {
                    0..4 => request.with_key(name.clone()),
                    _ => request.with_coordinator_keys(vec![name.clone()]),
                }
            };
            let answer = self.ask_any(None, self.options().request_timeout, build).await?;
            let broker = coordinator(&answer.response, answer.version, &what)?;
            let id = broker.id;
            self.view().learn_broker(broker);
            self.inner.coordinators().insert(key, id);
            Ok(id)
        })
    }

    /// Removes the coordinator of a group or a transactional id from the cache.
    pub(crate) fn forget_coordinator(&self, kind: CoordinatorKind, name: &str) {
        self.inner.coordinators().remove(&(kind, name.to_owned()));
    }

    /// Updates the cached metadata, without retries. Returns the topics with an error.
    pub(crate) async fn refresh(
        &self,
        topics: Topics<'_>,
        wait: Duration,
    ) -> Result<Vec<(String, ErrorCode)>, Error> {
        self.refresh_from(topics, wait, None).await
    }

    /// Like [`Client::refresh`], but asks another broker than last time, because that one may be disconnected from the
    /// controllers without knowing it.
    pub(crate) async fn refresh_elsewhere(
        &self,
        topics: Topics<'_>,
        wait: Duration,
    ) -> Result<Vec<(String, ErrorCode)>, Error> {
        let last = self.view().told_by.clone();
        self.refresh_from(topics, wait, last.as_ref()).await
    }

    fn refresh_from<'a>(
        &'a self,
        topics: Topics<'a>,
        wait: Duration,
        last: Option<&'a Address>,
    ) -> BoxFuture<'a, Result<Vec<(String, ErrorCode)>, Error>> {
        Box::pin(async move {
            if self.options().controllers {
                if !matches!(topics, Topics::Named([])) {
                    let reason = "controllers do not report them; connect to a broker, or check the quorum with `kr doctor`";
                    return Err(Error::Records {
                        what: "list the topics".to_owned(),
                        reason: reason.to_owned(),
                    });
                }
                let answer = self.ask_any(last, wait, |_| controllers_request()).await?;
                self.view().update(of_controllers(answer.response)?, false);
                return Ok(Vec::new());
            }
            let answer = self.ask_any(last, wait, |_| metadata_request(topics)).await?;
            ErrorCode(answer.response.error_code)
                .ok()
                .map_err(|code| Error::broker("read the cluster's metadata", code, None))?;

            // A broker in ZooKeeper mode answers before the controller has sent it anything, and calls every topic unknown.
            let has_no_metadata = answer.response.brokers.is_empty()
                && answer
                    .response
                    .topics
                    .iter()
                    .all(|topic| topic.error_code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.0);
            if has_no_metadata && !matches!(topics, Topics::Named([])) {
                let reason = format!("{} has received no metadata from the controller", answer.address);
                let code = ErrorCode::BROKER_NOT_AVAILABLE;
                return Err(Error::broker("read the cluster's metadata", code, Some(&reason)));
            }

            let mut view = self.view();
            view.told_by = Some(answer.address);
            Ok(view.update(answer.response, matches!(topics, Topics::All)))
        })
    }

    /// Requests the metadata of one topic, without retries.
    pub(crate) async fn refresh_topic(&self, name: &str, wait: Duration) -> Result<Topic, Error> {
        let failed = self.refresh(Topics::Named(&[name]), wait).await?;
        if let Some(topic) = self.view().topic(name) {
            return Ok(topic.clone());
        }
        let code = failed.first().map_or(ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, |(_, code)| *code);
        Err(Error::from_response(ApiKey::Metadata, Attempt::on_topic("find", name), code, None))
    }
}

/// Converts a response to the type that belongs to its request.
fn typed<R: Call>(answered: Result<AnyResponse, Error>) -> Result<ResponseWithOrigin<R::Response>, Error> {
    let AnyResponse { response, version, address } = answered?;
    match R::into_response(response) {
        Some(response) => Ok(ResponseWithOrigin { response, version, address }),
        None => Err(of_another_api(&address, R::NAME)),
    }
}

fn coordinator(response: &FindCoordinatorResponse, version: i16, what: &str) -> Result<Broker, Error> {
    let invalid = |reason: &str| Error::InvalidResponse {
        address: "the broker".to_owned(),
        api: FindCoordinatorRequest::NAME,
        reason: reason.to_owned(),
    };
    let (code, message, id, host, port) = if version < 4 {
        let message = response.error_message.as_ref();
        (response.error_code, message, response.node_id, &response.host, response.port)
    } else {
        let found =
            response.coordinators.first().ok_or_else(|| invalid("the response contains no coordinator"))?;
        (found.error_code, found.error_message.as_ref(), found.node_id, &found.host, found.port)
    };
    ErrorCode(code).ok().map_err(|code| {
        Error::from_response(ApiKey::FindCoordinator, what, code, message.map(|text| text.as_str()))
    })?;
    let port = u16::try_from(port).map_err(|_| invalid("the port of the coordinator is invalid"))?;
    let id = NodeId::from_wire(id.0).ok_or_else(|| invalid("the coordinator has no id"))?;
    Ok(Broker { id, address: Address { host: host.as_str().to_owned(), port }, rack: None })
}

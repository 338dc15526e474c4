//! Connection to a single broker, with pipelining of requests.
//!
//! Requests are sent and answered in the order of the calls. A response with another correlation id, a frame above the
//! size limit, or a response that does not arrive in time ends the connection, and with it all pending requests. Other
//! modules select the broker and decide about retries. If a response has a throttle time, requests wait for its end
//! ([`throttle`]). Requests that can block the broker need a permit ([`crate::unanswered`]).
//!
//! ```text
//! exchange ──Outgoing──> writer task ──bytes──> broker
//!     ^                       │ waiter
//!     └──body── reader task <─┘<──────bytes──── broker
//! ```

mod cluster_check;
mod dial;
pub(crate) mod fallback;
pub mod http;
mod opening;
mod prepared;
pub mod probe;
pub mod raw;

mod sasl;
mod throttle;
mod tls;
mod token_endpoint;

use std::collections::VecDeque;
use std::io::{self, IoSlice};
use std::sync::atomic::{AtomicI32, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use kafka_protocol::messages::ApiVersionsRequest;
use kr_text::duration::show_duration;
use kr_wire::api::{self, ApiKey};
use kr_wire::error_code::ErrorCode;
use kr_wire::frame::{Frame, FrameReader};
use kr_wire::header::{RequestHeader, decode_response_header};
use kr_wire::ids::NodeId;
use kr_wire::message::{self, EncodeError};
use kr_wire::messages::ApiVersionsResponse;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinHandle;
use tokio::time::{Instant, timeout};

use crate::BoxFuture;
use crate::blocking::Dependency;
use crate::calls::{Call, EncodedBody, decode, our_versions};
use crate::error::Error;
use crate::expected_cluster::OtherCluster;
use crate::options::{Address, Deadline, Options};
use crate::safety::{self, Guard, Operation};
use crate::tap::{Exchange, Tap};
use crate::unanswered::{BrokerLoad, Permit};
use crate::versions::NodeVersions;
use cluster_check::PendingCheck;
use dial::NotConnected;
use opening::{AuthenticationResult, Stream, decode_versions, versions_request};
use throttle::Throttle;

pub use crate::security_error::{KerberosFailure, PrepareError, SecurityError};
pub use sasl::ClientMessage;
pub use sasl::kerberos::{Kerberos, KerberosExchange};
pub use sasl::oauth::{Token, TokenSource};
pub use tls::certificate::{CertificateView, is_name_of};
pub use tls::server::{ClientAuth, distinguished_name, server_config};
pub use tls::{Tls, TlsView, algorithms, authorities, identity};

/// Maximum number of requests that wait to be sent on a connection.
const QUEUE: usize = 64;

/// Initial buffer size for a frame. The buffer grows only as data arrives, whatever the length field says.
const READ_BYTES: usize = 256 * 1024;

/// Time after which the rate of an incomplete response is checked.
const DRIP_AFTER: Duration = Duration::from_secs(1);

/// Minimum rate of an incomplete response in bytes per second. Normal responses are much faster. Without this limit, a
/// broker that sends single bytes would block every call until its deadline.
const DRIP_BYTES: u64 = 50;

/// Age up to which the handshake of a connection shows that it works. Most commands end within this time.
const JUST_OPENED: Duration = Duration::from_secs(3);

/// Creates the frame of a request with the given header.
pub type EncodeFrame<'a> = &'a (dyn Fn(&RequestHeader) -> Result<Frame, EncodeError> + Sync);

/// Connection to a broker. Dropping it closes it, once the requests that can block are answered.
#[derive(Debug)]
pub struct Connection {
    shared: Arc<SharedState>,
    queue: mpsc::Sender<Outgoing>,
    correlation: AtomicI32,
    client_id: String,
    guard: Arc<Guard>,
    load: BrokerLoad,
    tap: Option<Tap>,
    deadline: Deadline,
    versions: OnceLock<NodeVersions>,
    first_api_versions: Arc<OnceLock<i16>>,
    cluster_check: PendingCheck,
    /// Broker that has proved to be at the other end.
    pub(crate) peer: OnceLock<NodeId>,
    /// Time at which the connection must be replaced, because the broker requires a new authentication.
    expires: Option<Instant>,
    opened: Instant,
    reader: JoinHandle<()>,
}

/// State shared by the tasks of the connection and all callers.
#[derive(Debug)]
struct SharedState {
    address: Address,
    /// `security.protocol`, for messages.
    protocol: &'static str,
    throttle: Throttle,
    state: Mutex<ConnectionState>,
}

#[derive(Debug, Default)]
struct ConnectionState {
    waiting: VecDeque<PendingResponse>,
    /// Reason why the connection ended. No requests are added to `waiting` afterwards.
    failure: Option<Failure>,
}

impl ConnectionState {
    fn has_permits(&self) -> bool {
        self.waiting.iter().any(|pending| pending.permit.is_some())
    }

    /// Removes the oldest pending request if the frame answers it, and returns it with the size of the response header.
    ///
    /// Otherwise the request stays, so that its caller does not wake up before the failure is recorded.
    fn take_waiter(&mut self, frame: &Bytes) -> Result<(PendingResponse, usize), Failure> {
        let Some(oldest) = self.waiting.front() else {
            return Err(Failure::UnsolicitedResponse("received an unexpected response".to_owned()));
        };

        // The rest of the header depends on the API, so the correlation id is checked first.
        let expected = oldest.correlation_id;
        if let Some(received) = frame.first_chunk().copied().map(i32::from_be_bytes)
            && received != expected
        {
            let reason = format!("received a response with correlation id {received} instead of {expected}");
            let is_for_earlier_request = (0..expected).contains(&received);
            return Err(if is_for_earlier_request {
                Failure::UnsolicitedResponse(reason)
            } else {
                Failure::InvalidResponse(reason)
            });
        }

        let (_, length) = decode_response_header(oldest.key, oldest.version, frame).map_err(|error| {
            Failure::InvalidResponse(format!("received a response without header: {error}"))
        })?;
        Ok((self.waiting.pop_front().expect("a request is pending"), length))
    }
}

/// Reason why a connection ended.
#[derive(Clone, Debug)]
enum Failure {
    /// The connection was lost, with a description.
    Reason(String),
    /// The proxy command could not connect, with a description.
    NotConnected(String),
    /// The data is not a valid response, and a retry would not help.
    InvalidResponse(String),
    /// A response arrived that no request waited for, such as a duplicate.
    UnsolicitedResponse(String),
    /// The server belongs to another cluster.
    OtherCluster(Box<OtherCluster>),
    /// TLS or SASL failed.
    Security(SecurityError),
    /// The broker sends its response too slowly.
    TooSlow { bytes: usize, after: Duration },
}

impl From<String> for Failure {
    fn from(reason: String) -> Self {
        Self::Reason(reason)
    }
}

#[derive(Debug)]
struct PendingResponse {
    correlation_id: i32,
    key: i16,
    version: i16,
    /// Channel to the caller; `None` after the connection was abandoned.
    reply: Option<oneshot::Sender<Response>>,
    permit: Option<Permit>,
}

/// Response without its header.
#[derive(Debug)]
pub(crate) struct Response {
    pub body: Bytes,
    /// Time for which the broker reads no further request because of a quota.
    pub throttle: Option<Duration>,
}

#[derive(Debug)]
struct Outgoing {
    frame: Frame,
    waiter: Waiter,
}

/// Event that the sender of a request waits for.
#[derive(Debug)]
enum Waiter {
    /// The response arrives.
    Response(PendingResponse),
    /// The request has been written to the socket. It has no response (Produce with acks=0).
    Written(oneshot::Sender<()>),
}

impl Connection {
    /// Connects and, with SASL, authenticates. Without SASL, nothing is sent yet.
    pub fn open<'a>(address: &'a Address, options: &'a Options) -> BoxFuture<'a, Result<Self, Error>> {
        Box::pin(async move {
            let stream = opening::connect(address, options).await?.stream;
            let mut stream = opening::secure(stream, address, options).await?;
            let authenticated = opening::authenticate(&mut stream, address, options).await?;
            Ok(Self::start(stream, authenticated, address, options))
        })
    }

    /// Starts the two tasks that read from the connection and write to it.
    fn start(
        stream: Stream,
        authenticated: Option<AuthenticationResult>,
        address: &Address,
        options: &Options,
    ) -> Self {
        let protocol = options.security.protocol().name();
        let throttle = Throttle::new(options.timeout);
        let state = Mutex::default();
        let shared = Arc::new(SharedState { address: address.clone(), protocol, throttle, state });

        let mut frames = FrameReader::new(options.frame_max_bytes);
        let versions = OnceLock::new();
        let mut expires = None;
        if let Some(mut authenticated) = authenticated {
            // Bytes that were read during the login but not consumed belong to the next frame.
            frames.push(authenticated.frames.buffer());
            expires = authenticated.expires;
            // The cell was just created, so this cannot fail.
            let _ = versions.set(authenticated.versions);
        }

        let (queue, outgoing) = mpsc::channel(QUEUE);
        let for_writer = Arc::clone(&shared);
        let for_reader = Arc::clone(&shared);
        let reader = match stream {
            Stream::Plain(stream) => {
                let (read_half, write_half) = tokio::io::split(stream);
                tokio::spawn(write(write_half, outgoing, for_writer));
                tokio::spawn(read(read_half, frames, for_reader, None))
            }
            Stream::Tls(stream, tls) => {
                let (read_half, write_half) = tokio::io::split(stream);
                tokio::spawn(write(write_half, outgoing, for_writer));
                tokio::spawn(read(read_half, frames, for_reader, Some(tls)))
            }
        };

        Self {
            shared,
            queue,
            correlation: AtomicI32::new(0),
            client_id: options.client_id.clone(),
            guard: Arc::clone(&options.guard),
            load: options.unanswered.at(address, &options.tunnel),
            tap: options.tap.clone(),
            deadline: options.deadline.clone(),
            versions,
            first_api_versions: Arc::clone(&options.first_api_versions),
            cluster_check: PendingCheck::default(),
            peer: OnceLock::new(),
            expires,
            opened: Instant::now(),
            reader,
        }
    }

    /// Returns the address of the broker.
    pub fn address(&self) -> &Address {
        &self.shared.address
    }

    /// Returns true if the connection can be used: it has not failed, and no new authentication is due.
    pub fn is_open(&self) -> bool {
        self.expires.is_none_or(|expires| Instant::now() < expires) && self.shared.lock().failure.is_none()
    }

    /// Returns true if the connection ended because the broker responded too slowly. A retry would probably be just as
    /// slow, so this broker should be avoided.
    pub fn was_too_slow(&self) -> bool {
        matches!(self.shared.lock().failure, Some(Failure::TooSlow { .. }))
    }

    /// Returns the API versions of the node, or `None` before [`Connection::handshake`].
    pub fn versions(&self) -> Option<&NodeVersions> {
        self.versions.get()
    }

    /// Requests the supported API versions of the node. Falls back to older versions of the request.
    pub async fn handshake(&self, wait: Duration) -> Result<&NodeVersions, Error> {
        if let Some(versions) = self.versions.get() {
            return Ok(versions);
        }
        for version in fallback::versions_to_try(&self.first_api_versions) {
            let response = self.ask_versions(version, wait).await?;
            let code = ErrorCode(response.error_code);
            if code.is_ok() {
                let versions = NodeVersions::of(&response);
                if versions.profile().is_too_old() {
                    return Err(Error::TooOld { address: self.address().clone() });
                }
                fallback::note_answered(&self.first_api_versions);
                return Ok(self.versions.get_or_init(|| versions));
            }
            if code != ErrorCode::UNSUPPORTED_VERSION {
                return Err(Error::broker(format!("get the API versions of {}", self.address()), code, None));
            }
        }
        let ours = our_versions(ApiVersionsRequest::KEY);
        Err(self.unsupported(ApiVersionsRequest::NAME, ours))
    }

    async fn ask_versions(&self, version: i16, wait: Duration) -> Result<ApiVersionsResponse, Error> {
        let request = versions_request(version).encode_body(version);
        let body = self.ask(ApiVersionsRequest::KEY, version, request, wait).await?;
        decode_versions(self.address(), version, body)
    }

    /// Requests the versions again. The epoch of the finalized features changes with the metadata that the node has
    /// applied.
    pub(crate) async fn versions_now(&self, wait: Duration) -> Result<NodeVersions, Error> {
        let version = self.choose(ApiVersionsRequest::KEY, ApiVersionsRequest::NAME)?;
        let response = self.ask_versions(version, wait).await?;
        let what = format!("get the API versions of {}", self.address());
        ErrorCode(response.error_code).ok().map_err(|code| Error::broker(what, code, None))?;
        Ok(NodeVersions::of(&response))
    }

    /// Returns the version to use for an API.
    pub fn choose(&self, key: i16, name: &'static str) -> Result<i16, Error> {
        let ours = our_versions(key);
        let versions = self.versions.get();
        versions.and_then(|versions| versions.choose(key, ours)).ok_or_else(|| self.unsupported(name, ours))
    }

    /// Returns true if the node supports a version of an API.
    pub(crate) fn supports(&self, key: i16, version: i16) -> bool {
        self.versions.get().is_some_and(|versions| versions.choose(key, (version, version)).is_some())
    }

    fn unsupported(&self, api: &'static str, ours: (i16, i16)) -> Error {
        Error::Unsupported { address: self.address().clone(), api, ours: format!("{}-{}", ours.0, ours.1) }
    }

    /// Sends a request in the given version and waits for its response.
    pub async fn call<R: Call>(
        &self,
        version: i16,
        request: R,
        wait: Duration,
    ) -> Result<R::Response, Error> {
        let answer = self.ask(R::KEY, version, request.encode_body(version), wait).await?;
        decode::<R>(self.address(), version, answer)
    }

    /// Sends a request of any API and waits for the body of its response.
    pub(crate) fn ask(
        &self,
        key: i16,
        version: i16,
        request: EncodedBody,
        wait: Duration,
    ) -> BoxFuture<'_, Result<Bytes, Error>> {
        Box::pin(async move {
            let body = request.map_err(|source| Error::Encode { api: name_of(key), version, source })?;
            self.guard.admit(key, version, &body)?;

            let encode = |header: &RequestHeader| Ok(message::frame_request(header, body.clone()));
            let dependency = Dependency::from_request(self.versions(), key, version, &body);
            if dependency == Some(Dependency::ZooKeeper) {
                self.check_alive(wait).await?;
            }

            let answered = async {
                let permit = self.permit(key, dependency, wait).await?;
                self.exchange_with_permit(key, version, wait, &encode, permit).await
            };
            match answered.await {
                Err(Error::NoAnswer { address, api, .. }) if dependency == Some(Dependency::ZooKeeper) => {
                    Err(Error::WaitsForZooKeeper { address, api })
                }
                answered => Ok(answered?.body),
            }
        })
    }

    /// Fails if a firewall or a proxy has dropped the connection in silence, which would look like an outage of ZooKeeper.
    async fn check_alive(&self, wait: Duration) -> Result<(), Error> {
        // Behind a request that can block, the check would prove nothing.
        let may_be_blocked = self.shared.lock().has_permits();
        if self.opened.elapsed() > JUST_OPENED && !may_be_blocked {
            self.versions_now(wait).await?;
        }
        Ok(())
    }

    /// Waits for earlier requests with the same dependency that have timed out, instead of repeating them.
    async fn permit(
        &self,
        key: i16,
        dependency: Option<Dependency>,
        wait: Duration,
    ) -> Result<Option<Permit>, Error> {
        let Some(dependency) = dependency else { return Ok(None) };
        let wait = self.deadline.limit(wait);
        match timeout(wait, self.load.permit(dependency, self.reader.abort_handle())).await {
            Ok(permit) => Ok(Some(permit)),
            Err(_) => {
                Err(Error::NoAnswer { address: self.address().clone(), api: name_of(key), after: wait })
            }
        }
    }

    /// Sends the frame created by `encode` and waits for the body of the response, without its header.
    ///
    /// If the response does not arrive within `wait`, the connection ends, because later responses could not be
    /// assigned to their requests. Throttle times do not count.
    pub async fn exchange(
        &self,
        key: i16,
        version: i16,
        wait: Duration,
        encode: EncodeFrame<'_>,
    ) -> Result<Bytes, Error> {
        Ok(self.exchange_with_throttle(key, version, wait, encode).await?.body)
    }

    /// Sends a request to whichever cluster is at the other end. Only [`cluster_check`] calls this.
    fn exchange_unchecked<'a>(
        &'a self,
        key: i16,
        version: i16,
        wait: Duration,
        encode: EncodeFrame<'a>,
        permit: Option<Permit>,
    ) -> BoxFuture<'a, Result<Response, Error>> {
        Box::pin(async move {
            self.admit_produce(key)?;
            self.shared.throttle.pause(&self.deadline).await;
            let header = self.header(key, version);
            let frame = self.encoded(&header, encode)?;
            let Some(tap) = &self.tap else { return self.send_and_wait(&header, frame, wait, permit).await };
            let began = Instant::now();
            let sent_bytes = frame.iter().map(Bytes::len).sum();
            let answered = self.send_and_wait(&header, frame, wait, permit).await;
            tap.notify(Exchange {
                address: self.address().clone(),
                api: key,
                name: name_of(key),
                version,
                sent_bytes,
                received_bytes: answered.as_ref().map_or(0, |response| response.body.len()),
                took: began.elapsed(),
                throttle: answered.as_ref().ok().and_then(|response| response.throttle),
                failure: answered.as_ref().err().map(Error::to_string),
            });
            answered
        })
    }

    async fn send_and_wait(
        &self,
        header: &RequestHeader,
        frame: Frame,
        wait: Duration,
        permit: Option<Permit>,
    ) -> Result<Response, Error> {
        let wait = self.deadline.limit(wait);
        let key = header.api_key;
        let version = header.api_version;
        let (reply, answer) = oneshot::channel();
        let waiter = PendingResponse {
            correlation_id: header.correlation_id,
            key,
            version,
            reply: Some(reply),
            permit,
        };

        let api = name_of(key);
        tracing::debug!(broker = %self.address(), api, version, id = header.correlation_id, "send");
        let answered = self.shared.throttle.timeout(wait, &self.deadline, async {
            self.queue.send(Outgoing { frame, waiter: Waiter::Response(waiter) }).await.ok()?;
            answer.await.ok()
        });

        match answered.await {
            Some(Some(response)) => {
                tracing::debug!(broker = %self.address(), api, version, bytes = response.body.len(), "answer");
                Ok(response)
            }
            Some(None) => Err(self.lost(key)),
            None => Err(self.timed_out(api, wait)),
        }
    }

    /// Ends the connection after a timeout, and returns the error of the request.
    fn timed_out(&self, api: &'static str, after: Duration) -> Error {
        self.abandon(format!("{api} received no response within {}", show_duration(after)));
        Error::NoAnswer { address: self.address().clone(), api, after }
    }

    /// Ends the connection for all callers. The reader continues while a request with a permit is unanswered.
    fn abandon(&self, reason: String) {
        let mut state = self.shared.lock();
        state.failure.get_or_insert(reason.into());
        for pending in &mut state.waiting {
            pending.reply = None;
            pending.permit.iter().for_each(Permit::abandon);
        }
        drop(state);

        if self.shared.is_finished() {
            self.reader.abort();
        }
    }

    /// Sends a request that has no response. Waits until it has been written to the socket, at most for `wait`.
    pub async fn send_only(
        &self,
        key: i16,
        version: i16,
        wait: Duration,
        encode: EncodeFrame<'_>,
    ) -> Result<(), Error> {
        self.admit_produce(key)?;
        self.check_cluster(key, wait).await?;
        let header = self.header(key, version);
        let frame = self.encoded(&header, encode)?;
        let (done, written) = oneshot::channel();
        let sent = self.shared.throttle.timeout(wait, &self.deadline, async {
            self.queue.send(Outgoing { frame, waiter: Waiter::Written(done) }).await.ok()?;
            written.await.ok()
        });
        sent.await.ok_or_else(|| self.timed_out(name_of(key), wait))?.ok_or_else(|| self.lost(key))
    }

    /// Checks the safety rules for Produce. [`Connection::ask`] checks all other requests.
    fn admit_produce(&self, key: i16) -> Result<(), Error> {
        if key == ApiKey::Produce as i16 { Ok(self.guard.check(Operation::PRODUCE)?) } else { Ok(()) }
    }

    fn header(&self, key: i16, version: i16) -> RequestHeader {
        // The number wraps around after four billion requests. That is fine, because it is only compared for equality.
        let correlation_id = self.correlation.fetch_add(1, Ordering::Relaxed);
        let client_id = Some(self.client_id.clone());
        RequestHeader { api_key: key, api_version: version, correlation_id, client_id }
    }

    fn encoded(&self, header: &RequestHeader, encode: EncodeFrame<'_>) -> Result<Frame, Error> {
        let api = name_of(header.api_key);
        let version = header.api_version;
        encode(header).map_err(|source| Error::Encode { api, version, source })
    }

    /// Returns the error for a request of the API `key` that the end of the connection has left unanswered.
    fn lost(&self, key: i16) -> Error {
        let address = self.address().clone();
        match self.shared.lock().failure.clone() {
            Some(Failure::Security(source)) => Error::Security { address, source },
            Some(Failure::OtherCluster(other)) => other.into(),
            Some(Failure::Reason(reason)) => Error::Disconnected { address, reason },
            Some(Failure::NotConnected(reason)) => {
                Error::Connect { address, source: io::Error::other(reason) }
            }
            // A read is retried on a new connection. A change is not, because the broker may have made it.
            Some(Failure::UnsolicitedResponse(reason)) if safety::only_reads(key) => {
                Error::Disconnected { address, reason }
            }
            Some(Failure::InvalidResponse(reason) | Failure::UnsolicitedResponse(reason)) => {
                Error::NotABroker { address, reason }
            }
            Some(Failure::TooSlow { bytes, after }) => Error::TooSlow { address, bytes, after },
            None => Error::Disconnected { address, reason: "it was closed".to_owned() },
        }
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        // The writer ends by itself when the queue is dropped. The reader would keep waiting for the broker.
        if self.shared.lock().has_permits() {
            self.abandon("it was closed".to_owned());
        } else {
            self.reader.abort();
        }
    }
}

impl SharedState {
    fn lock(&self) -> std::sync::MutexGuard<'_, ConnectionState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends the connection for all pending requests. Only the first reason is kept.
    fn fail(&self, failure: impl Into<Failure>) {
        let mut state = self.lock();
        state.failure.get_or_insert_with(|| failure.into());
        state.waiting.clear();
    }

    /// Returns true if the connection has ended, and no response is of interest.
    fn is_finished(&self) -> bool {
        let state = self.lock();
        state.failure.is_some() && !state.has_permits()
    }

    /// Adds a pending request. Returns false if the connection has ended.
    fn await_answer(&self, waiter: PendingResponse) -> bool {
        let mut state = self.lock();
        let is_open = state.failure.is_none();
        if is_open {
            state.waiting.push_back(waiter);
        }
        is_open
    }

    /// Returns true if the next response contains records. Its start may arrive long before the rest has been read from
    /// a slow disk.
    fn awaits_records(&self) -> bool {
        self.lock().waiting.front().is_some_and(|waiter| waiter.key == ApiKey::Fetch as i16)
    }

    /// Passes a frame to the oldest pending request.
    fn answer(&self, frame: Bytes) -> Result<(), Failure> {
        let (waiter, length) = self.lock().take_waiter(&frame)?;
        let body = frame.slice(length..);
        let throttle = message::throttle_time(waiter.key, waiter.version, &body);
        let throttle = throttle.map(|time| self.throttle.start(waiter.key, time));

        if let Some(permit) = waiter.permit {
            permit.answered(waiter.key, waiter.version, &body);
        }
        // Sending fails if the caller has stopped waiting.
        let _ = waiter.reply.map(|reply| reply.send(Response { body, throttle }));
        Ok(())
    }
}

fn name_of(key: i16) -> &'static str {
    api::row(key).map_or("request", |row| row.name)
}

/// Sends requests until the connection is dropped or fails.
async fn write<S>(mut stream: S, mut queue: mpsc::Receiver<Outgoing>, shared: Arc<SharedState>)
where
    S: AsyncWrite + Send + Unpin + 'static,
{
    while let Some(outgoing) = queue.recv().await {
        let done = match outgoing.waiter {
            Waiter::Written(done) => Some(done),
            Waiter::Response(waiter) => {
                if !shared.await_answer(waiter) {
                    return;
                }
                None
            }
        };
        if let Err(error) = write_frame(&mut stream, &outgoing.frame).await {
            return shared.fail(format!("cannot write to it: {error}"));
        }
        // Sending fails if the caller has stopped waiting.
        let _ = done.map(|done| done.send(()));
    }
}

async fn write_frame<S: AsyncWrite + Unpin>(stream: &mut S, frame: &Frame) -> io::Result<()> {
    let mut pieces: Vec<IoSlice<'_>> = frame.iter().map(|piece| IoSlice::new(piece)).collect();
    let mut rest = pieces.as_mut_slice();
    IoSlice::advance_slices(&mut rest, 0);
    while !rest.is_empty() {
        let written = stream.write_vectored(rest).await?;
        if written == 0 {
            return Err(io::ErrorKind::WriteZero.into());
        }
        IoSlice::advance_slices(&mut rest, written);
    }
    // TLS may buffer data that did not fit into the socket. Without TLS, this does nothing.
    stream.flush().await
}

/// Passes responses to their callers until the broker closes the connection, sends invalid data or is too slow. Then
/// fails all pending requests with the cause.
async fn read<S>(mut stream: S, mut frames: FrameReader, shared: Arc<SharedState>, tls: Option<Tls>)
where
    S: AsyncRead + Send + Unpin + 'static,
{
    let mut frame_started: Option<Instant> = None;
    let failure = loop {
        match frames.next_frame() {
            Ok(Some(frame)) => {
                // The memory of large responses is kept only while they continue.
                if frame.len() < READ_BYTES {
                    release_large_buffer(&mut frames);
                }
                if let Err(failure) = shared.answer(frame) {
                    break failure;
                }
                if shared.is_finished() {
                    return;
                }
                frame_started = None;
                continue;
            }
            Ok(None) if frames.buffer().is_empty() => {}
            Ok(None) => {
                let after = frame_started.get_or_insert_with(Instant::now).elapsed();
                let bytes = frames.buffer().len();
                // Records may come from a slow disk.
                if is_too_slow(bytes, after) && !shared.awaits_records() {
                    break Failure::TooSlow { bytes, after };
                }
            }
            Err(_) if tls.is_none() && is_tls_record(frames.buffer()) => {
                break Failure::Security(SecurityError::WantsTls { protocol: shared.protocol });
            }
            Err(error) => {
                break Failure::InvalidResponse(format!("it does not respond like a Kafka broker: {error}"));
            }
        }

        let missing = frames.missing().unwrap_or(1);
        frames.buffer().reserve(missing.min(READ_BYTES));
        match stream.read_buf(frames.buffer()).await {
            Ok(0) if tls.is_none() && is_tls_record(frames.buffer()) => {
                break Failure::Security(SecurityError::WantsTls { protocol: shared.protocol });
            }
            Ok(0) => break CLOSED.to_owned().into(),
            Ok(_) => {}
            Err(error) => break read_failure(&error, tls.as_ref()),
        }
    };

    shared.fail(failure);
}

/// Frees a buffer that has grown for large responses, if it holds no data.
fn release_large_buffer(frames: &mut FrameReader) {
    let buffer = frames.buffer();
    if buffer.is_empty() && buffer.capacity() > READ_BYTES {
        drop(std::mem::take(buffer));
    }
}

/// Returns true if an incomplete response arrives at less than the minimum rate.
fn is_too_slow(received_bytes: usize, elapsed: Duration) -> bool {
    elapsed >= DRIP_AFTER && (received_bytes as u64) < DRIP_BYTES * elapsed.as_secs()
}

/// Returns the cause of a failed read.
fn read_failure(error: &io::Error, tls: Option<&Tls>) -> Failure {
    // The broker closed the connection without a TLS close_notify.
    if error.kind() == io::ErrorKind::UnexpectedEof {
        return CLOSED.to_owned().into();
    }
    if let Some(reason) = NotConnected::reason_in(error) {
        return Failure::NotConnected(reason);
    }
    match tls {
        // An error of TLS wraps another error, unlike one of the socket.
        Some(tls) if error.get_ref().is_some() => Failure::Security(tls.explain(error, false)),
        _ => error.to_string().into(),
    }
}

const CLOSED: &str = "the broker closed the connection";

/// Returns true if the data begins like a TLS record: an alert (21) or a handshake message (22) of SSL 3 or TLS.
fn is_tls_record(bytes: &[u8]) -> bool {
    matches!(bytes, [21 | 22, 3, 0..=4, ..])
}

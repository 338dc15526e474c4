//! Receiver of the requests of all nodes: it keeps the table of clients, and queues requests for the running traces.
//!
//! It belongs to the cluster, so both outlive a node that is killed. The nodes call it on their own threads and must
//! never wait for a reader. A request that does not fit into the queue of a trace is counted and dropped.

pub(crate) mod registry;
pub(crate) mod trace_stream;

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kr_node::{
    Api, Level, Observation, ObservedDetail, RequestInfo, Selector, ServedRequest, Source, Subject,
};
use kr_server::{Clock, LogSink, RequestSink};
use kr_traffic::{ClientList, ClientTable, RefusalTally, Refusals, TraceLine};
use kr_wire::ids::NodeId;
use kr_wire::time::{Mono, Now};
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc;

use crate::faults::fault::RebalancedGroup;

/// Maximum number of requests that wait for the reader of a trace.
const QUEUE_MAX_REQUESTS: usize = 16_384;
/// Maximum size of their messages. An empty queue accepts any request.
const QUEUE_MAX_BYTES: usize = 64 << 20;

/// Requests that a trace shows.
#[derive(Clone, Debug, Default, PartialEq, Eq, schemars::JsonSchema, Serialize, Deserialize)]
pub struct TraceOptions {
    /// Conditions for the requests.
    pub selector: Selector,
    /// APIs to leave out.
    pub excluded_apis: Vec<Api>,
    /// True to show only requests that have failed or that a fault rule has hit.
    pub only_errors: bool,
    /// True to include the fields of requests and responses.
    pub with_messages: bool,
}

impl TraceOptions {
    fn matches(&self, node: NodeId, served: &ServedRequest) -> bool {
        let request = RequestInfo {
            node: node.0,
            api_key: served.header.api_key,
            client_id: served.header.client_id.as_deref().unwrap_or_default(),
            user: served.user.as_deref().unwrap_or("ANONYMOUS"),
            source: served.source,
        };
        let has_subject = || match served.subjects.as_slice() {
            [] => self.selector.matches_subject(&Subject::default()),
            subjects => subjects.iter().any(|subject| self.selector.matches_subject(subject)),
        };
        (!self.only_errors || served.has_failed() || !served.faults.is_empty())
            && self.selector.matches_request(&request)
            && self.excluded_apis.iter().all(|api| api.key() != request.api_key)
            && has_subject()
    }

    /// Returns true if requests of the cluster itself can match. Its services can be selected by their client ids.
    fn may_match_nodes(&self) -> bool {
        self.selector.from.contains(&Source::Node)
            || self.selector.client_ids.iter().any(|id| id.starts_with("kr-"))
    }
}

/// Request in the queue of a trace.
pub(crate) enum QueuedRequest {
    /// Request to a node, which must not spend its time on the line.
    OfNode { node: NodeId, served: Arc<ServedRequest>, ended: Mono },
    /// Request to the schema registry.
    OfRegistry(Box<TraceLine>),
}

impl QueuedRequest {
    pub(crate) fn bytes(&self) -> usize {
        match self {
            Self::OfNode { served, .. } => served.request_bytes + served.response_bytes(),
            Self::OfRegistry(line) => line.request_bytes + line.response_bytes,
        }
    }
}

/// State of the queue of a trace.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    /// Size of the queued messages. The reader subtracts those that it has written.
    pub(crate) bytes: AtomicUsize,
    /// Number of dropped requests that the reader has not reported yet.
    pub(crate) dropped: AtomicU64,
}

#[derive(Debug)]
struct RunningTrace {
    options: TraceOptions,
    started: Mono,
    queue: mpsc::Sender<QueuedRequest>,
    backlog: Arc<Backlog>,
}

impl RunningTrace {
    fn offer(&self, request: QueuedRequest) {
        let size = request.bytes();
        let queued = self.backlog.bytes.fetch_add(size, Ordering::Relaxed);
        if (queued > 0 && queued + size > QUEUE_MAX_BYTES) || self.queue.try_send(request).is_err() {
            self.backlog.bytes.fetch_sub(size, Ordering::Relaxed);
            self.backlog.dropped.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// Reader's side of a trace. Dropping it ends the trace.
pub(crate) struct Subscription {
    pub(crate) queue: mpsc::Receiver<QueuedRequest>,
    pub(crate) backlog: Arc<Backlog>,
    traffic: Arc<Traffic>,
}

impl Subscription {
    /// Accepts no more requests. Those in the queue can still be read.
    pub(crate) fn stop(&mut self) {
        self.traffic
            .change_traces(|traces| traces.retain(|trace| !Arc::ptr_eq(&trace.backlog, &self.backlog)));
    }
}

impl Drop for Subscription {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Log of the refused requests of all nodes.
struct RefusalLog {
    recent: Refusals,
    sink: LogSink,
}

impl std::fmt::Debug for RefusalLog {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.recent.fmt(f)
    }
}

/// Clients and traces of a cluster.
#[derive(Debug, Default)]
pub(crate) struct Traffic {
    clients: Mutex<ClientTable>,
    traces: Mutex<Vec<RunningTrace>>,
    refusals: Option<Mutex<RefusalLog>>,
    /// Counts of the refused requests, once somebody has asked for them.
    tally: Mutex<Option<RefusalTally>>,
    is_tracing: AtomicBool,
    is_tracing_nodes: AtomicBool,
}

impl Traffic {
    /// Creates a receiver that writes refused requests to a log.
    pub(crate) fn with_log(sink: LogSink) -> Self {
        Self {
            refusals: Some(Mutex::new(RefusalLog { recent: Refusals::default(), sink })),
            ..Self::default()
        }
    }

    /// Returns the receiver for the requests of a node.
    pub(crate) fn sink(self: &Arc<Self>, node: NodeId) -> RequestSink {
        let for_detail = Arc::clone(self);
        let for_observe = Arc::clone(self);
        RequestSink {
            detail: Box::new(move || for_detail.detail()),
            observe: Box::new(move |observation, now| for_observe.observe(node, observation, now)),
        }
    }

    /// Starts a trace. It gets every request that a node receives after this call.
    pub(crate) fn subscribe(self: &Arc<Self>, options: TraceOptions) -> Subscription {
        let (sender, queue) = mpsc::channel(QUEUE_MAX_REQUESTS);
        let backlog = Arc::new(Backlog::default());
        let started = Clock::now().mono;
        let trace = RunningTrace { options, started, queue: sender, backlog: Arc::clone(&backlog) };
        self.change_traces(|traces| traces.push(trace));
        Subscription { queue, backlog, traffic: Arc::clone(self) }
    }

    /// Returns the clients that were connected within `since`. Starts all counts again if `reset` is true.
    pub(crate) fn clients(&self, since: Duration, reset: bool) -> ClientList {
        let mut table = locked(&self.clients);
        let now = Clock::now();
        let list = table.list(since, now);
        if reset {
            table.reset(now);
        }
        list
    }

    /// Records that these groups were made to rebalance, which is no mistake of their members.
    pub(crate) fn rebalances_forced(&self, groups: &[RebalancedGroup]) {
        let mut table = locked(&self.clients);
        let now = Clock::now();
        groups.iter().for_each(|forced| table.rebalance_forced(&forced.group, now));
    }

    /// Starts to count the refused requests anew, and returns the counts so far.
    pub(crate) fn restart_tally(&self) -> RefusalTally {
        locked(&self.tally).replace(RefusalTally::default()).unwrap_or_default()
    }

    fn with_tally(&self, change: impl FnOnce(&mut RefusalTally)) {
        if let Some(tally) = &mut *locked(&self.tally) {
            change(tally);
        }
    }

    fn detail(&self) -> ObservedDetail {
        match (self.is_tracing.load(Ordering::SeqCst), self.is_tracing_nodes.load(Ordering::SeqCst)) {
            (_, true) => ObservedDetail::TraceWithNodes,
            (true, false) => ObservedDetail::Trace,
            (false, false) => ObservedDetail::Clients,
        }
    }

    fn change_traces(&self, change: impl FnOnce(&mut Vec<RunningTrace>)) {
        let mut traces = locked(&self.traces);
        change(&mut traces);
        self.is_tracing.store(!traces.is_empty(), Ordering::SeqCst);
        self.is_tracing_nodes
            .store(traces.iter().any(|trace| trace.options.may_match_nodes()), Ordering::SeqCst);
    }

    /// Passes a request of the schema registry to the traces for which `line` returns a line.
    fn offer_line(&self, received: Mono, line: impl Fn(&TraceOptions) -> Option<TraceLine>) {
        for trace in locked(&self.traces).iter().filter(|trace| received >= trace.started) {
            if let Some(line) = line(&trace.options) {
                trace.offer(QueuedRequest::OfRegistry(Box::new(line)));
            }
        }
    }

    fn observe(&self, node: NodeId, observation: Observation, now: Now) {
        let served = match observation {
            Observation::Served(served) => served,
            Observation::Refused(mut refused) => {
                self.with_tally(|tally| tally.add(node, &mut refused));
                if let Some(mut log) = self.refusals.as_ref().map(locked)
                    && let Some(line) = log.recent.line(node, *refused)
                {
                    (log.sink)(Level::Info, &line);
                }
                return;
            }
            Observation::Counted { conn, counts } => {
                return locked(&self.clients).add_counts(node, conn, &counts, now);
            }
            Observation::Disconnected { conn, is_by_client } => {
                return locked(&self.clients).disconnected(node, conn, is_by_client, now);
            }
        };
        if served.source == Source::Client {
            locked(&self.clients).add(node, &served, now);
        }
        if self.is_tracing.load(Ordering::SeqCst) {
            let served: Arc<ServedRequest> = served.into();
            for trace in locked(&self.traces).iter() {
                if served.received.mono >= trace.started && trace.options.matches(node, &served) {
                    trace.offer(QueuedRequest::OfNode { node, served: Arc::clone(&served), ended: now.mono });
                }
            }
        }
    }
}

/// Locks a table. If a node has panicked while it held the lock, the other nodes continue.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

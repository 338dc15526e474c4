//! Control interface of a running cluster for other processes: a local socket with one JSON document per line.
//!
//! ```text
//! → "heal"
//! ← {"reports":[{"node":2,"state":"running","changed":true,"error":null}]}
//! ```

use std::io;
use std::path::PathBuf;
use std::sync::Weak;
use std::time::Duration;

use kr_node::{FaultRule, GroupAction, RuleError, RuleStatus};
use kr_os::local_socket::{self, LocalListener, LocalStream};
use kr_text::duration::show_duration;
use kr_traffic::ClientList;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader};

use crate::cluster::{Cluster, Inner};
use crate::faults::fault::{Fault, FaultError, RebalancedGroup};
use crate::faults::targets::Target;
use crate::nodes::membership::{ChangedNode, NodeChange, NodeChangeError};
use crate::plan::declared::Reconfiguration;
use crate::spec::TopicSpec;
use crate::status::{ClusterStatus, NodeReport};
use crate::traffic::TraceOptions;
use crate::traffic::trace_stream;

/// Maximum length of a request.
const LINE_MAX_BYTES: u64 = 1 << 20;
/// Maximum length of a reply. The longest one is a full table of clients with findings.
const REPLY_MAX_BYTES: u64 = 64 << 20;

/// Default time limits of a request for the status, and of one that changes the cluster.
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);
pub(crate) const ACTION_TIMEOUT: Duration = Duration::from_secs(60);

/// Request to a running cluster.
#[derive(Clone, Debug, PartialEq, Eq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Request {
    /// Return the state of the cluster.
    Status,
    /// Inject a fault.
    Inject {
        /// Fault with its targets.
        fault: Fault,
        /// Time after which the cluster ends it.
        duration_ms: Option<u64>,
    },
    /// Evict a member.
    Evict {
        /// Id of the group; null for all groups.
        group: Option<String>,
    },
    /// Force a rebalance.
    Rebalance {
        /// Id of the group; null for all groups.
        group: Option<String>,
    },
    /// End all faults.
    Heal,
    /// End the newer faults of nodes, links and disks.
    HealNodes {
        /// Time in milliseconds since 1970 before which faults stay.
        since_ms: i64,
    },
    /// Return the ids of the nodes that these targets select now.
    Resolve {
        /// Targets to look up.
        targets: Vec<Target>,
    },
    /// Add a fault rule.
    AddRule(Box<FaultRule>),
    /// Return all fault rules.
    Rules,
    /// Return the fault rules without a hit, including removed ones.
    UnusedRules,
    /// Remove these fault rules.
    RemoveRules(Vec<u64>),
    /// Remove all fault rules.
    RemoveAllRules,
    /// Return the clients.
    Clients {
        /// Time within which a client must have been connected.
        since_ms: u64,
        /// True to start all counts again afterwards.
        reset: bool,
    },
    /// Start a trace. After the reply, the connection carries its events.
    Trace(Box<TraceOptions>),
    /// Reply when the cluster is ready.
    Ready {
        /// Maximum time to wait.
        timeout_ms: u64,
    },
    /// Create the topics that do not exist. The reply comes when every broker knows them.
    Topics {
        /// Topics as the user wrote them.
        topics: Vec<String>,
        /// Maximum time to wait.
        timeout_ms: u64,
    },
    /// Add or remove a node, or replace its disk.
    Node {
        /// Change to make.
        change: NodeChange,
        /// True if the change is only checked.
        is_dry_run: bool,
        /// Maximum time for each wait until the cluster is ready.
        timeout_ms: u64,
    },
    /// Add brokers and replace the properties, as a cluster file asks.
    Reconfigure {
        /// Changes to make.
        change: Box<Reconfiguration>,
        /// Maximum time for each wait until the cluster is ready.
        timeout_ms: u64,
    },
    /// Stop all nodes until this connection ends. It has no reply in JSON.
    Freeze,
    /// Shut the cluster down. The reply comes when this is complete.
    Down,
}

/// Reply to a [`Request`].
#[derive(Clone, Debug, PartialEq, JsonSchema, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Reply {
    /// Reply to `Status`.
    Status(Box<ClusterStatus>),
    /// Reply to `Inject`, `Heal` and `HealNodes`.
    Reports(Vec<NodeReport>),
    /// Reply to `Rebalance` and `Evict`.
    Rebalanced(Vec<RebalancedGroup>),
    /// Reply to `Resolve`.
    Resolved(Vec<i32>),
    /// Reply to the requests about fault rules: those that were added, listed or removed.
    Rules(Vec<RuleStatus>),
    /// Reply to `Clients`.
    Clients(ClientList),
    /// Reply to `Trace`.
    Trace,
    /// Reply to `Ready` and `Reconfigure`.
    Ready,
    /// Reply to `Topics`.
    Topics,
    /// Reply to `Node`.
    Node(Box<Result<ChangedNode, NodeChangeError>>),
    /// Reply to `Down`.
    Down,
    /// The request failed.
    Error {
        /// Description of the failure.
        message: String,
        /// Advice for the user.
        hint: Option<String>,
    },
}

/// Error of a request to a cluster in another process.
#[derive(Debug, thiserror::Error)]
pub enum RemoteError {
    /// No process answers on the socket.
    #[error("cannot reach the cluster's process: {0}")]
    Unreachable(#[from] io::Error),
    /// The process did not answer in time.
    #[error("the cluster's process did not answer within {}", show_duration(*.0))]
    TimedOut(Duration),
    /// The reply does not match the request.
    #[error("the cluster's process sent an invalid response: {0}")]
    InvalidResponse(String),
    /// The cluster could not fulfil the request.
    #[error("{message}")]
    Refused {
        /// Description of the failure.
        message: String,
        /// Advice for the user.
        hint: Option<String>,
    },
}

/// Cluster that runs in another process.
#[derive(Clone, Debug)]
pub struct Remote {
    socket: PathBuf,
    pub(crate) timeout: Option<Duration>,
}

impl Remote {
    /// Returns the cluster that listens on this socket.
    pub fn new(socket: PathBuf) -> Self {
        Self { socket, timeout: None }
    }

    /// Replaces the default time limits of the requests that have no limit as an argument.
    #[must_use]
    pub fn with_timeout(self, timeout: Option<Duration>) -> Self {
        Self { timeout, ..self }
    }

    /// Returns the status of the cluster.
    pub async fn status(&self) -> Result<ClusterStatus, RemoteError> {
        match self.call(&Request::Status, self.timeout.unwrap_or(STATUS_TIMEOUT)).await? {
            Reply::Status(status) => Ok(*status),
            other => Err(invalid_response(&other)),
        }
    }

    /// Ends all faults.
    pub async fn heal(&self) -> Result<Vec<NodeReport>, RemoteError> {
        self.reports_for(&Request::Heal).await
    }

    /// Ends the faults of nodes, links and disks that have begun since a time in milliseconds since 1970.
    pub async fn heal_nodes(&self, since_ms: i64) -> Result<Vec<NodeReport>, RemoteError> {
        self.reports_for(&Request::HealNodes { since_ms }).await
    }

    async fn reports_for(&self, request: &Request) -> Result<Vec<NodeReport>, RemoteError> {
        match self.call(request, self.action_timeout()).await? {
            Reply::Reports(reports) => Ok(reports),
            other => Err(invalid_response(&other)),
        }
    }

    /// Returns the ids of the nodes that the targets select now.
    pub async fn resolve(&self, targets: Vec<Target>) -> Result<Vec<i32>, RemoteError> {
        match self.call(&Request::Resolve { targets }, self.action_timeout()).await? {
            Reply::Resolved(nodes) => Ok(nodes),
            other => Err(invalid_response(&other)),
        }
    }

    /// Waits until the cluster is ready.
    pub async fn ready(&self, timeout: Duration) -> Result<(), RemoteError> {
        let request = Request::Ready { timeout_ms: timeout.as_millis() as u64 };
        match self.call(&request, timeout + Duration::from_secs(5)).await? {
            Reply::Ready => Ok(()),
            other => Err(invalid_response(&other)),
        }
    }

    /// Creates the topics that do not exist, given as the user wrote them.
    pub async fn create_topics(&self, topics: Vec<String>, timeout: Duration) -> Result<(), RemoteError> {
        let request = Request::Topics { topics, timeout_ms: timeout.as_millis() as u64 };
        match self.call(&request, timeout + Duration::from_secs(5)).await? {
            Reply::Topics => Ok(()),
            other => Err(invalid_response(&other)),
        }
    }

    /// Shuts the cluster down, also if its process is suspended.
    pub async fn down(&self) -> Result<(), RemoteError> {
        // The request reports a process that does not answer.
        let _ = local_socket::resume_listener(&self.socket).await;
        match self.call(&Request::Down, self.timeout.unwrap_or(ACTION_TIMEOUT)).await? {
            Reply::Down => Ok(()),
            other => Err(invalid_response(&other)),
        }
    }

    /// Returns the time limit of a request that changes the cluster.
    pub(crate) fn action_timeout(&self) -> Duration {
        self.timeout.unwrap_or(ACTION_TIMEOUT)
    }

    pub(crate) async fn call(&self, request: &Request, timeout: Duration) -> Result<Reply, RemoteError> {
        Ok(self.open(request, timeout).await?.0)
    }

    /// Sends a request, and returns its reply with the connection.
    pub(crate) async fn open(
        &self,
        request: &Request,
        timeout: Duration,
    ) -> Result<(Reply, BufReader<LocalStream>), RemoteError> {
        let asked = tokio::time::timeout(timeout, self.exchange(request)).await;
        match asked.map_err(|_| RemoteError::TimedOut(timeout))?? {
            (Reply::Error { message, hint }, _) => Err(RemoteError::Refused { message, hint }),
            reply => Ok(reply),
        }
    }

    /// Sends a request on a new connection.
    pub(crate) async fn send(&self, request: &Request) -> io::Result<LocalStream> {
        let mut stream = local_socket::connect(&self.socket).await?;
        stream.write_all(&line(request)).await?;
        Ok(stream)
    }

    async fn exchange(&self, request: &Request) -> Result<(Reply, BufReader<LocalStream>), RemoteError> {
        let mut stream = BufReader::new(self.send(request).await?);
        let mut text = String::new();
        (&mut stream).take(REPLY_MAX_BYTES).read_line(&mut text).await?;
        if text.is_empty() {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }

        let reply =
            serde_json::from_str(&text).map_err(|error| RemoteError::InvalidResponse(error.to_string()))?;
        Ok((reply, stream))
    }
}

pub(crate) fn invalid_response(reply: &Reply) -> RemoteError {
    RemoteError::InvalidResponse(String::from_utf8_lossy(&line(reply)).trim_end().to_owned())
}

fn line(document: &impl Serialize) -> Vec<u8> {
    let mut line = serde_json::to_vec(document).expect("this data can always be written as JSON");
    line.push(b'\n');
    line
}

/// Answers requests until the cluster ends.
pub(crate) async fn serve(mut socket: LocalListener, cluster: Weak<Inner>) {
    while let Ok(stream) = socket.accept().await {
        if cluster.strong_count() == 0 {
            return;
        }
        tokio::spawn(serve_connection(stream, cluster.clone()));
    }
}

async fn serve_connection(stream: LocalStream, cluster: Weak<Inner>) {
    let (read, mut write) = tokio::io::split(stream);
    let mut read = BufReader::new(read.take(LINE_MAX_BYTES));
    let mut text = String::new();
    while matches!(read.read_line(&mut text).await, Ok(count) if count > 0) {
        let Some(cluster) = Cluster::upgrade(&cluster) else { return };
        let reply = match serde_json::from_str(&text) {
            // An error means that the other process has gone.
            Ok(Request::Freeze) => return drop(cluster.serve_freeze(read, write).await),
            Ok(Request::Trace(options)) => return serve_trace(cluster, *options, read, write).await,
            Ok(request) => answer(&cluster, request).await,
            Err(error) => failure(format!("cannot read the request: {error}"), None),
        };
        drop(cluster);
        if write.write_all(&line(&reply)).await.is_err() {
            return;
        }
        text.clear();
        read.get_mut().set_limit(LINE_MAX_BYTES);
    }
}

async fn serve_trace(
    cluster: Cluster,
    options: TraceOptions,
    read: impl AsyncRead + Unpin,
    mut write: impl AsyncWrite + Unpin,
) {
    let with_messages = options.with_messages;
    let mut ended = cluster.inner.ended.subscribe();
    let subscription = cluster.inner.traffic.subscribe(options);
    drop(cluster);

    if write.write_all(&line(&Reply::Trace)).await.is_ok() {
        let ended = async move { drop(ended.wait_for(Option::is_some).await) };
        // An error means that the reader has gone.
        let _ = trace_stream::send(subscription, with_messages, (read, write), ended).await;
    }
}

/// Carries out a request that has a single reply. The caller handles `Trace` and `Freeze`.
async fn answer(cluster: &Cluster, request: Request) -> Reply {
    match request {
        Request::Status => Reply::Status(Box::new(cluster.status().await)),
        Request::Inject { fault, duration_ms } => {
            let reports = cluster.inject(&fault, duration_ms.map(Duration::from_millis)).await;
            reports.map_or_else(|error| fault_failure(&error), Reply::Reports)
        }
        Request::Rebalance { group } => rebalance(cluster, group, GroupAction::Rebalance).await,
        Request::Evict { group } => rebalance(cluster, group, GroupAction::Evict).await,
        Request::Heal => Reply::Reports(cluster.heal().await),
        Request::HealNodes { since_ms } => Reply::Reports(cluster.heal_nodes(since_ms).await),
        Request::Resolve { targets } => match cluster.resolve(&targets).await {
            Ok(nodes) => Reply::Resolved(nodes.into_iter().collect()),
            Err(error) => fault_failure(&error.into()),
        },
        Request::AddRule(rule) => rules_reply(cluster.add_rule(*rule).await.map(|added| vec![added])),
        Request::Rules => Reply::Rules(cluster.rules().await),
        Request::UnusedRules => Reply::Rules(cluster.unused_rules().await),
        Request::RemoveRules(ids) => rules_reply(cluster.remove_rules(&ids).await),
        Request::RemoveAllRules => Reply::Rules(cluster.remove_all_rules().await),
        Request::Clients { since_ms, reset } => {
            Reply::Clients(cluster.inner.traffic.clients(Duration::from_millis(since_ms), reset))
        }
        Request::Trace(_) => unreachable!("a trace takes over its connection"),
        Request::Ready { timeout_ms } => match cluster.ready(Duration::from_millis(timeout_ms)).await {
            Ok(()) => Reply::Ready,
            Err(error) => failure(error.to_string(), error.hint()),
        },
        Request::Topics { topics, timeout_ms } => {
            create_topics(cluster, &topics, Duration::from_millis(timeout_ms)).await
        }
        Request::Node { change, is_dry_run, timeout_ms } => Reply::Node(Box::new(
            cluster.change_node(&change, is_dry_run, Duration::from_millis(timeout_ms)).await,
        )),
        Request::Reconfigure { change, timeout_ms } => {
            match Box::pin(cluster.reconfigure(*change, Duration::from_millis(timeout_ms))).await {
                Ok(()) => Reply::Ready,
                Err(error) => failure(error.message, error.hints.into_iter().next()),
            }
        }
        Request::Freeze => unreachable!("it takes over its connection"),
        Request::Down => {
            cluster.down().await;
            Reply::Down
        }
    }
}

async fn create_topics(cluster: &Cluster, topics: &[String], timeout: Duration) -> Reply {
    let topics: Result<Vec<TopicSpec>, _> = topics.iter().map(|text| text.parse()).collect();
    match topics {
        Ok(topics) => match cluster.create_topics(&topics, timeout).await {
            Ok(()) => Reply::Topics,
            Err(error) => failure(error.to_string(), error.hint()),
        },
        Err(error) => failure(error.to_string(), None),
    }
}

async fn rebalance(cluster: &Cluster, group: Option<String>, action: GroupAction) -> Reply {
    let forced = match group {
        Some(group) => cluster.force_on_group(&group, action).await,
        None => Ok(cluster.force_on_groups(action).await),
    };
    forced.map_or_else(|error| fault_failure(&error), Reply::Rebalanced)
}

fn fault_failure(error: &FaultError) -> Reply {
    failure(error.to_string(), error.hint())
}

fn rules_reply(rules: Result<Vec<RuleStatus>, RuleError>) -> Reply {
    rules.map_or_else(|error| failure(error.to_string(), error.hint()), Reply::Rules)
}

pub(crate) fn failure(message: String, hint: Option<String>) -> Reply {
    Reply::Error { message, hint }
}

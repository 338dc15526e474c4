//! Handle of a running cluster: its status and its end.
//!
//! The other files add one operation each, for this process and for others, which connect through [`control`].

pub(crate) mod control;
mod failures;
pub(crate) mod fault_rules;
pub(crate) mod freeze;
mod inject;
pub(crate) mod leaders;
mod rebalance;
mod reconfigure;
mod reshape;
mod resolve;
pub(crate) mod stalls;
mod traffic_requests;
mod twin;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use kr_node::{Event, FaultRules, Level, NodeSecret, RuleStatus};
use tokio::sync::{broadcast, mpsc, oneshot, watch};

use crate::cluster_dir::{ClusterDir, ClusterLock};
use crate::deletion::{Deletion, DeletionProof, delete};
use crate::error::UpError;
use crate::logs;
use crate::names::SUPERVISOR;
use crate::nodes::dispatcher::{Command, FaultCommand, NodeSnapshot, Notice};
use crate::nodes::host::Handle;
use crate::nodes::lookup::Brokers;
use crate::readiness::{self, Seen};
use crate::spec::{TopicSpec, profile_name};
use crate::state_file::State;
use crate::status::{Action, ClusterStatus, NodeReport, NodeView};
use crate::traffic::Traffic;

/// Maximum time for all nodes to return their status, even on a slow machine. A slower node counts as not responding.
const STATUS_TIMEOUT: Duration = Duration::from_secs(4);
/// Minimum time that a cluster must be not ready before its status says so.
const STATUS_SETTLE: Duration = Duration::from_millis(100);
/// Minimum interval between two checks while waiting for readiness. Much shorter than a start takes.
const READY_POLL: Duration = Duration::from_millis(1);
/// Maximum interval between two such checks.
const READY_POLL_MAX: Duration = Duration::from_millis(100);
/// The pause between readiness checks is the elapsed time divided by this. Each check keeps every node busy, which
/// slows the start of a cluster with many partitions.
const READY_POLL_DIVISOR: u32 = 50;
/// Maximum time for a controlled shutdown of all nodes. The remaining nodes are then killed and recover at the next
/// start.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(10);

/// Interval between two checks that the cluster's directory still exists.
const DIRECTORY_POLL: Duration = Duration::from_millis(100);

/// Reason why a cluster ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum End {
    /// It was shut down.
    Down,
    /// Its directory was deleted, so it shut itself down.
    DirectoryDeleted,
}

/// Cluster that runs in this process. Clones refer to the same cluster. When the last one is dropped, the nodes are
/// killed.
#[derive(Clone)]
pub struct Cluster {
    pub(crate) inner: Arc<Inner>,
}

pub(crate) struct Inner {
    pub(crate) cluster_dir: ClusterDir,
    /// Replaced when a node is added or removed.
    pub(crate) state: watch::Sender<Arc<State>>,
    pub(crate) commands: mpsc::Sender<Command>,
    pub(crate) notices: broadcast::Sender<Notice>,
    pub(crate) started: Instant,
    /// Secret with which nodes log in.
    pub(crate) node_secret: NodeSecret,
    /// True if clients must log in too.
    pub(crate) is_secured: bool,
    pub(crate) registry: Option<kr_registry_server::Registry>,
    pub(crate) fault_rules: FaultRules,
    /// The latest rules that were removed without a hit.
    pub(crate) unused_rules: Mutex<VecDeque<RuleStatus>>,
    pub(crate) traffic: Arc<Traffic>,
    pub(crate) lock: Mutex<Option<ClusterLock>>,
    /// Defaults for replication in this run.
    pub(crate) replication: Mutex<BTreeMap<String, String>>,
    /// Held during a change of the nodes, so that changes happen one after the other.
    pub(crate) reshaping: tokio::sync::Mutex<()>,
    /// Time of the last start after all brokers were down, until the leaders are balanced.
    pub(crate) unbalanced_restart: watch::Sender<Option<Instant>>,
    pub(crate) ended: watch::Sender<Option<End>>,
}

impl Cluster {
    pub(crate) fn new(inner: Arc<Inner>) -> Self {
        Self { inner }
    }

    pub(crate) fn upgrade(inner: &Weak<Inner>) -> Option<Self> {
        inner.upgrade().map(Self::new)
    }

    /// Returns the identity, nodes and ports of the cluster.
    pub fn state(&self) -> Arc<State> {
        Arc::clone(&self.inner.state.borrow())
    }

    /// Returns the directory of the cluster.
    pub fn cluster_dir(&self) -> &ClusterDir {
        &self.inner.cluster_dir
    }

    /// Returns the addresses for clients, as in `bootstrap.servers`.
    pub fn bootstrap(&self) -> String {
        self.state().bootstrap()
    }

    /// Returns a receiver of all nodes that end unexpectedly from now on.
    pub fn notices(&self) -> broadcast::Receiver<Notice> {
        self.inner.notices.subscribe()
    }

    /// Waits until every running broker is unfenced and up to date, and every partition that can get a leader has one.
    /// Nodes that are cut off from the active controller are not waited for. After a restart of all brokers, also waits for
    /// the preferred leaders, for at most half of the timeout.
    ///
    /// # Errors
    /// Fails if a node failed without an injected cause, the faults leave the quorum without a majority, or the timeout has passed.
    pub async fn ready(&self, timeout: Duration) -> Result<(), UpError> {
        self.ready_without(None, timeout).await
    }

    /// Like [`Cluster::ready`], but this node may have failed.
    pub(crate) async fn ready_without(&self, node: Option<i32>, timeout: Duration) -> Result<(), UpError> {
        let began = Instant::now();
        let name = &self.state().name.clone();
        loop {
            // Read first, so that the status of the nodes includes an election that has ended.
            let restart = *self.inner.unbalanced_restart.borrow();
            let snapshots = self.snapshots().await;
            let has_failed =
                |snapshot: &&NodeSnapshot| snapshot.has_failed_by_itself() && Some(snapshot.node.id) != node;
            if let Some(failed) = snapshots.iter().find(has_failed) {
                let reason = failed.reason.clone().unwrap_or_else(|| "failed".to_owned());
                return Err(UpError::NodeEnded { node: failed.node.id, reason });
            }
            let seen = running(&snapshots, ask_all(&snapshots).await);
            let own: Vec<i32> = snapshots.iter().map(|snapshot| snapshot.node.id).collect();
            let controllers: Vec<i32> = self.state().controllers().map(|node| node.id).collect();
            let seen = readiness::with_quorum(seen, &controllers)
                .map_err(|reason| UpError::NoQuorum { name: name.clone(), reason })?;
            let missing = readiness::missing(&seen).or_else(|| readiness::pending_elections(&seen, &own));
            if let Some(reason) = missing {
                if began.elapsed() >= timeout {
                    return Err(UpError::NotReady { name: name.clone(), waited: timeout, reason });
                }
            } else {
                let is_balancing =
                    restart.is_some_and(|restart| self.awaits_preferred_leaders(restart, &seen));
                if !is_balancing || began.elapsed() >= timeout / 2 {
                    return self.load_registry(timeout.saturating_sub(began.elapsed())).await;
                }
            }

            pause_between_checks(began).await;
        }
    }

    /// Waits until the schema registry has read its topic. Returns immediately after the first success.
    async fn load_registry(&self, timeout: Duration) -> Result<(), UpError> {
        let Some(registry) = &self.inner.registry else { return Ok(()) };
        registry.load(timeout).await.map_err(|reason| UpError::Registry { reason })
    }

    /// Creates the topics that do not exist yet and waits until every broker knows them.
    ///
    /// # Errors
    /// Fails with the first topic that cannot be created, or like [`Cluster::ready`].
    pub async fn create_topics(&self, topics: &[TopicSpec], timeout: Duration) -> Result<(), UpError> {
        if topics.is_empty() {
            return Ok(());
        }
        self.brokers(&self.snapshots().await).await.create_topics(topics, timeout).await?;
        self.ready(timeout).await
    }

    /// Returns the status of the cluster and its nodes. If it seems not ready, asks again for up to `STATUS_SETTLE`.
    ///
    /// Followers always apply a record after the controller, which is no fault. They have as long to apply the records that
    /// were committed at the start of this call as they have to respond.
    pub async fn status(&self) -> ClusterStatus {
        let began = Instant::now();
        let mut snapshots = self.snapshots().await;
        let mut seen = ask_all(&snapshots).await;
        let committed = readiness::committed(&seen);

        let reason = loop {
            let running = running(&snapshots, seen.clone());
            let reason = readiness::missing_up_to(&running, committed);
            let limit = if readiness::is_only_replicating(&running) { STATUS_TIMEOUT } else { STATUS_SETTLE };
            if reason.is_none() || began.elapsed() >= limit {
                break reason;
            }

            pause_between_checks(began).await;
            snapshots = self.snapshots().await;
            seen = ask_all(&snapshots).await;
        };

        let state = &self.state();
        let mut status = ClusterStatus {
            nodes: views(&snapshots, &seen),
            pid: Some(std::process::id()),
            uptime_ms: Some(self.inner.started.elapsed().as_millis() as u64),
            controller: readiness::controller(&seen),
            faults: self.active_faults().await,
            ..ClusterStatus::down(state, self.inner.cluster_dir.dir().display().to_string())
        };

        if let Some(cluster) = readiness::controller_status(&seen) {
            status.offline_partitions = Some(cluster.offline);
            status.offline_examples.clone_from(&cluster.offline_examples);
        }
        status.reason = reason;
        status.state = if status.reason.is_none() { "ready" } else { "not ready" }.to_owned();
        status.profile = profile_name(state.profile).to_owned();
        status
    }

    /// Returns the status of the nodes at once, whether or not the cluster is ready.
    pub async fn nodes(&self) -> Vec<NodeView> {
        let snapshots = self.snapshots().await;
        views(&snapshots, &ask_all(&snapshots).await)
    }

    pub(crate) async fn brokers(&self, snapshots: &[NodeSnapshot]) -> Brokers<'_> {
        let controller = readiness::controller(&ask_all(snapshots).await);
        Brokers::new(snapshots, controller, self.inner.is_secured.then_some(&self.inner.node_secret))
    }

    /// Shuts all nodes down and ends the cluster. Nodes that do not stop in time are killed. The data of an ephemeral
    /// cluster is deleted. Clones of this value can no longer be used.
    pub async fn down(&self) {
        // A node that is frozen or behind a cut link could not transfer its leaderships.
        let _ = self.ask(|reply| Command::Fault(FaultCommand::Clear(reply))).await;
        self.remove_all_rules().await;
        let stopped = tokio::time::timeout(SHUTDOWN_TIMEOUT, self.stop_all()).await;
        if stopped.is_err() {
            self.log(Level::Warn, "some nodes did not stop in time and are killed");
        }
        self.kill_and_clean_up(End::Down).await;
    }

    /// Kills all nodes immediately, as if the process had died, and ends the cluster.
    pub async fn crash(&self) {
        self.kill_and_clean_up(End::Down).await;
    }

    /// Waits until the cluster has ended.
    pub async fn ended(&self) -> End {
        let mut ended = self.inner.ended.subscribe();
        // The sender lives in `inner`, so this cannot fail.
        ended.wait_for(Option::is_some).await.ok().and_then(|end| *end).unwrap_or(End::Down)
    }

    /// Stops the observers while the voters can still handle their shutdown, then the voters.
    async fn stop_all(&self) {
        let snapshots = self.snapshots().await;
        let seen = ask_all(&snapshots).await;
        let is_observer = |(snapshot, seen): &(&NodeSnapshot, &Seen)| {
            !snapshot.node.roles.is_controller() || seen.is_observer()
        };
        let observers = snapshots.iter().zip(&seen).filter(is_observer);
        self.act_on(Action::Stop, observers.map(|(_, seen)| seen.id).collect()).await;
        self.act_on_all(Action::Stop).await;
    }

    async fn kill_and_clean_up(&self, end: End) {
        if let Some(registry) = &self.inner.registry {
            registry.stop().await;
        }
        self.act_on_all(Action::Kill).await;
        let _ = self.ask(Command::End).await;
        let lock = self.inner.lock.lock().unwrap_or_else(PoisonError::into_inner).take();
        // If the directory was deleted and created again, its content belongs to another process.
        if let Some(lock) = lock.as_ref().filter(|lock| lock.is_in_place()) {
            let cluster_dir = &self.inner.cluster_dir;
            cluster_dir.remove_control_socket();
            if let Some(proof) = DeletionProof::from_ephemeral(cluster_dir, &self.state()) {
                // The next start of a cluster removes what is left.
                let _ = delete(&proof, lock, Deletion::Directory);
            } else {
                // The pid is only for information. An error, such as a full disk, must not prevent the shutdown.
                let mut state = State::clone(&self.state());
                state.pid = None;
                let _ = state.write(cluster_dir.dir());
            }
        }
        drop(lock);
        // The cluster can be ended several times concurrently. The first reason counts.
        self.inner.ended.send_if_modified(|ended| {
            let is_first = ended.is_none();
            ended.get_or_insert(end);
            is_first
        });
    }

    pub(crate) fn log(&self, level: Level, message: &str) {
        logs::sink(&self.inner.cluster_dir, SUPERVISOR)(level, message);
    }

    async fn act_on_all(&self, action: Action) -> Vec<NodeReport> {
        self.act_on(action, self.state().nodes.iter().map(|node| node.id).collect()).await
    }

    pub(crate) async fn act_on(&self, action: Action, nodes: BTreeSet<i32>) -> Vec<NodeReport> {
        self.ask(|reply| Command::Act { action, nodes, duration: None, reply }).await.unwrap_or_default()
    }

    /// Passes an event to every node that runs or is paused.
    pub(crate) async fn send_to_nodes(&self, event: impl Fn() -> Event) {
        for handle in self.snapshots().await.into_iter().filter_map(|snapshot| snapshot.handle) {
            handle.send(event());
        }
    }

    pub(crate) async fn snapshots(&self) -> Vec<NodeSnapshot> {
        self.ask(Command::Snapshots).await.unwrap_or_default()
    }

    /// Sends a command to the dispatcher. Returns `None` if it has ended, which happens only while the runtime shuts
    /// down.
    pub(crate) async fn ask<T>(&self, command: impl FnOnce(oneshot::Sender<T>) -> Command) -> Option<T> {
        let (reply, answer) = oneshot::channel();
        self.inner.commands.send(command(reply)).await.ok()?;
        answer.await.ok()
    }
}

/// Ends the cluster when its directory is deleted. It could no longer store data, and would keep its ports although no
/// command can find it.
pub(crate) async fn watch_directory(inner: Weak<Inner>) {
    loop {
        tokio::time::sleep(DIRECTORY_POLL).await;
        let Some(cluster) = Cluster::upgrade(&inner) else { return };
        let is_lost = match &*cluster.inner.lock.lock().unwrap_or_else(PoisonError::into_inner) {
            Some(lock) => !lock.is_in_place(),
            None => return,
        };
        if is_lost {
            cluster.kill_and_clean_up(End::DirectoryDeleted).await;
            return;
        }
    }
}

impl fmt::Debug for Cluster {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cluster({}, {})", self.state().name, self.inner.cluster_dir.dir().display())
    }
}

impl Drop for Inner {
    fn drop(&mut self) {
        let lock = self.lock.get_mut().unwrap_or_else(PoisonError::into_inner);
        if lock.as_ref().is_some_and(ClusterLock::is_in_place) {
            self.cluster_dir.remove_control_socket();
        }
    }
}

/// Requests the status of every node. A node that is down, frozen or blocked has none.
pub(crate) async fn ask_all(snapshots: &[NodeSnapshot]) -> Vec<Seen> {
    let ask = |handle: Handle| tokio::spawn(async move { handle.status(STATUS_TIMEOUT).await });
    let answers: Vec<_> = snapshots.iter().map(|snapshot| snapshot.handle.clone().map(ask)).collect();
    let mut seen = Vec::new();
    for (snapshot, answer) in snapshots.iter().zip(answers) {
        let status = match answer {
            Some(answer) => answer.await.ok().flatten(),
            None => None,
        };
        seen.push(Seen { id: snapshot.node.id, status, cut_off: snapshot.cut_off.clone() });
    }
    seen
}

fn views(snapshots: &[NodeSnapshot], seen: &[Seen]) -> Vec<NodeView> {
    let view = |(snapshot, seen): (&NodeSnapshot, &Seen)| {
        let view = NodeView {
            cut_off: snapshot.cut_off.clone(),
            ..NodeView::of(&snapshot.node, snapshot.state, snapshot.reason.clone())
        };
        seen.status.as_ref().map_or(view.clone(), |status| view.with(status))
    };
    snapshots.iter().zip(seen).map(view).collect()
}

/// Pauses before the next readiness check of a wait that began at this time.
async fn pause_between_checks(began: Instant) {
    let pause = began.elapsed() / READY_POLL_DIVISOR;
    tokio::time::sleep(pause.clamp(READY_POLL, READY_POLL_MAX)).await;
}

/// Returns the responses of the nodes that are running.
fn running(snapshots: &[NodeSnapshot], seen: Vec<Seen>) -> Vec<Seen> {
    let pairs = snapshots.iter().zip(seen);
    pairs.filter(|(snapshot, _)| snapshot.state == "running").map(|(_, seen)| seen).collect()
}

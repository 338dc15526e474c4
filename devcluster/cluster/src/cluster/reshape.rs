//! Adds and removes the nodes of a running cluster, and replaces their disks. The rules are in `membership`.
//!
//! The state file is written before a node starts and before its directories are deleted, so a killed process leaves a
//! cluster that can start again.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_node::Level;

use crate::cluster::control::{Remote, RemoteError, Reply, Request, invalid_response};
use crate::cluster::{Cluster, ask_all};
use crate::deletion::{DeletionProof, delete_node};
use crate::error::UpError;
use crate::nodes::dispatcher::{Command, NewShape};
use crate::nodes::host::Host;
use crate::nodes::membership::{self, Assignment, ChangedNode, NewNode, NodeChange, NodeChangeError, Voters};
use crate::nodes::reservation::{ports_of_other_clusters, reserve_ports_with_retry};
use crate::os::open_files;
use crate::plan::properties::too_few_brokers;
use crate::readiness::{self, Seen};
use crate::secure;
use crate::state_file::{NodeState, State};
use crate::status::{Action, NodeView};

/// Maximum time for the controlled shutdown of a node, which is then killed.
const STOP_TIMEOUT: Duration = Duration::from_secs(10);
/// Number of times that a change may wait for its timeout.
const WAITS_PER_CHANGE: u32 = 4;

impl Remote {
    /// Like [`Cluster::change_node`], for a new node.
    pub async fn add_node(
        &self,
        node: NewNode,
        timeout: Duration,
    ) -> Result<Result<ChangedNode, NodeChangeError>, RemoteError> {
        let is_dry_run = false;
        self.request_change(NodeChange::Add(node), is_dry_run, timeout).await
    }

    /// Like [`Cluster::change_node`], for a change that deletes the directories of a node.
    pub async fn change_node(
        &self,
        proof: &DeletionProof,
        change: NodeChange,
        is_dry_run: bool,
        timeout: Duration,
    ) -> Result<Result<ChangedNode, NodeChangeError>, RemoteError> {
        if let Err(error) = proof.verify() {
            return Ok(Err(error.into()));
        }
        self.request_change(change, is_dry_run, timeout).await
    }

    async fn request_change(
        &self,
        change: NodeChange,
        is_dry_run: bool,
        timeout: Duration,
    ) -> Result<Result<ChangedNode, NodeChangeError>, RemoteError> {
        let request = Request::Node { change, is_dry_run, timeout_ms: timeout.as_millis() as u64 };
        let limit = timeout.saturating_mul(WAITS_PER_CHANGE).saturating_add(STOP_TIMEOUT * 2);
        match self.call(&request, limit).await? {
            Reply::Node(outcome) => Ok(*outcome),
            other => Err(invalid_response(&other)),
        }
    }
}

impl Cluster {
    /// Adds or removes a node or replaces its disk, and waits until the cluster is ready again. A dry run only checks
    /// the change.
    ///
    /// # Errors
    /// Fails if the cluster is not ready in time, or the change is invalid or could lose records or the quorum.
    pub async fn change_node(
        &self,
        change: &NodeChange,
        is_dry_run: bool,
        timeout: Duration,
    ) -> Result<ChangedNode, NodeChangeError> {
        let _only_change = self.inner.reshaping.lock().await;
        let unchanged = |node: &NodeState| ChangedNode {
            node: NodeView::of(node, "unchanged", None),
            notes: Vec::new(),
            warnings: Vec::new(),
        };

        match change {
            NodeChange::Add(new) => {
                self.ready(timeout).await?;
                let plan = membership::plan_addition(new, &self.state(), &self.voters().await)?;
                self.cluster_dir().check_names(&self.state().with_node(plan.nodes[0].node.clone()))?;
                if is_dry_run {
                    return Ok(unchanged(&plan.nodes[0].node));
                }

                // The new node must avoid the ports of the other clusters and of its own.
                let mut taken_ports = ports_of_other_clusters(self.cluster_dir().root(), &plan.state.name);
                taken_ports.extend(plan.state.ports().map(|port| (port, plan.state.name.clone())));
                let host = reserve_ports_with_retry(&plan, &taken_ports).await?.remove(0);
                self.add(host, new, timeout).await
            }
            NodeChange::Remove { node } => {
                let node = membership::existing(&self.state(), *node)?;
                self.check_removal(&node, timeout).await?;
                if is_dry_run { Ok(unchanged(&node)) } else { self.remove(&node, timeout).await }
            }
            NodeChange::ReplaceDisk { node, force } => {
                let node = membership::existing(&self.state(), *node)?;
                if !force {
                    let partitions = self.partitions_of(&node, timeout).await?;
                    membership::check_disk_replacement(node.id, &self.voters().await, &partitions)?;
                }
                if is_dry_run {
                    Ok(unchanged(&node))
                } else {
                    self.replace_disk(&node, *force, timeout).await
                }
            }
        }
    }

    async fn add(
        &self,
        host: Host,
        new: &NewNode,
        timeout: Duration,
    ) -> Result<ChangedNode, NodeChangeError> {
        let node = host.node.clone();
        let mut state = self.state().with_node(node.clone());
        state.node_properties.extend((!new.properties.is_empty()).then(|| (node.id, new.properties.clone())));
        self.cluster_dir().claim(&node.log_dir_names(state.log_dirs))?;
        // A removal that was interrupted may have left them.
        delete_node(self.cluster_dir(), &node, state.log_dirs)?;
        self.reshape(state, vec![host]).await?;
        self.log(Level::Info, &format!("added node {}", node.id));
        self.act_on(Action::Start, [node.id].into()).await;
        match self.ready(timeout).await {
            Err(error @ UpError::NodeEnded { node: ended, .. }) if ended == node.id => {
                self.forget(&node).await?;
                return Err(error.into());
            }
            Err(error) => return Err(not_ready_after(&format!("node {} was added", node.id), &error)),
            Ok(()) => {}
        }
        if node.roles.is_broker() {
            secure::update_plain_users(self.cluster_dir(), &self.state(), node.id).await?;
        }
        let promotion = format!("node {0} is an observer; make it a voter with `kr quorum add {0}`", node.id);
        Ok(self.changed(&node, node.roles.is_controller().then_some(promotion)).await)
    }

    async fn remove(&self, node: &NodeState, timeout: Duration) -> Result<ChangedNode, NodeChangeError> {
        let was_up =
            self.snapshots().await.iter().any(|found| found.node.id == node.id && found.handle.is_some());
        self.stop_node(node.id).await;
        if let Err(error) = self.unregister(node, timeout).await {
            if was_up {
                self.act_on(Action::Start, [node.id].into()).await;
            }
            return Err(error);
        }
        self.forget(node).await?;
        self.log(Level::Info, &format!("removed node {}", node.id));
        let state = self.state();
        let mut factors = self.replication_defaults().clone();
        factors.extend(state.properties.clone());
        let shortage = too_few_brokers(&factors, state.brokers().count())
            .map(|warning| format!("{warning}; the defaults adapt when the cluster is restarted"));
        Ok(ChangedNode {
            node: NodeView::of(node, "removed", None),
            notes: Vec::new(),
            warnings: shortage.into_iter().collect(),
        })
    }

    /// Removes the registrations of a stopped node. Fails if it has got replicas or a vote in the meantime.
    async fn unregister(&self, node: &NodeState, timeout: Duration) -> Result<(), NodeChangeError> {
        self.ready_without(Some(node.id), timeout).await?;
        let unregistered = self.brokers(&self.snapshots().await).await.unregister(node, timeout).await;
        unregistered.map_err(|reason| unknown(&format!("unregister node {}", node.id), &reason))?;
        self.check_removal(node, timeout).await
    }

    async fn check_removal(&self, node: &NodeState, timeout: Duration) -> Result<(), NodeChangeError> {
        let partitions = self.partitions_of(node, timeout).await?;
        membership::check_removal(node, &self.state(), &self.voters().await, &partitions)
    }

    /// Takes a node that is down out of the cluster, and deletes its directories.
    async fn forget(&self, node: &NodeState) -> Result<(), UpError> {
        self.reshape(self.state().without_node(node.id), Vec::new()).await?;
        let log_dirs = self.state().log_dirs;
        delete_node(self.cluster_dir(), node, log_dirs)?;
        self.cluster_dir().with_manifest(|manifest| manifest.release(&node.log_dir_names(log_dirs)))
    }

    /// Stops a node, replaces its disk with an empty one, starts it, and waits until the cluster is ready.
    ///
    /// `force` skips the check for lost data, and makes a cluster that does not get ready a warning instead of an error.
    async fn replace_disk(
        &self,
        node: &NodeState,
        force: bool,
        timeout: Duration,
    ) -> Result<ChangedNode, NodeChangeError> {
        let id = node.id;
        let voters = self.voters().await;
        // The nodes stay the same. This makes an empty disk take its metadata from the quorum, not from the initial seed.
        self.reshape(State::clone(&self.state()), Vec::new()).await?;
        self.stop_node(id).await;

        // The ISRs may have shrunk since the first check.
        if !force {
            let check =
                |partitions: Vec<Assignment>| membership::check_disk_replacement(id, &voters, &partitions);
            if let Err(error) = self.partitions_of(node, timeout).await.and_then(check) {
                self.act_on(Action::Start, [id].into()).await;
                return Err(error);
            }
        }

        self.ask(|reply| Command::ReplaceDisk(id, reply)).await.transpose()?;
        self.act_on(Action::Start, [id].into()).await;
        let note = match self.ready(timeout).await {
            Err(error) if force => {
                return Ok(ChangedNode { warnings: vec![error.to_string()], ..self.changed(node, None).await });
            }
            Err(error) => return Err(not_ready_after(&format!("the disk of node {id} was replaced"), &error)),
            Ok(()) => (voters.is_dynamic && voters.all.contains(&id)).then(|| {
                format!("the quorum still has the old disk as voter {id}; replace it with `kr quorum remove {id}` and `kr quorum add {id}`")
            }),
        };
        Ok(self.changed(node, note).await)
    }

    /// Stores the state, updates the client files of a secured cluster, and gives both to the nodes that start later.
    pub(super) async fn reshape(&self, mut state: State, added: Vec<Host>) -> Result<(), UpError> {
        let cluster_dir = self.cluster_dir();
        state.has_dynamic_quorum |= self.voters().await.is_dynamic;

        let lock = secure::SecurityDir::of(cluster_dir).lock().await?;
        // `kr dev renew` changes this in the file.
        if let Ok(Some(stored)) = cluster_dir.state() {
            state.wrong_certificate = stored.wrong_certificate;
        }
        let shares = open_files::raise(state.nodes.len())?;
        let settings = secure::prepare(cluster_dir, &state)?;
        state.write(cluster_dir.dir()).map_err(|source| UpError::disk("write", cluster_dir.dir(), source))?;
        drop(lock);

        let replication = self.replication_defaults().clone();
        let shape = Box::new(NewShape { state: state.clone(), settings, shares, replication, added });
        self.ask(|reply| Command::Reshape(shape, reply)).await;
        self.inner.state.send_replace(state.into());
        Ok(())
    }

    async fn stop_node(&self, id: i32) {
        let node = || BTreeSet::from([id]);
        self.act_on(Action::Resume, node()).await;
        let _ = tokio::time::timeout(STOP_TIMEOUT, self.act_on(Action::Stop, node())).await;
        self.act_on(Action::Kill, node()).await;
    }

    /// Waits until the running nodes agree on the metadata. Returns all partitions if the node is a broker.
    async fn partitions_of(
        &self,
        node: &NodeState,
        timeout: Duration,
    ) -> Result<Vec<Assignment>, NodeChangeError> {
        self.ready_without(Some(node.id), timeout).await?;
        if !node.roles.is_broker() {
            return Ok(Vec::new());
        }
        let partitions = self.brokers(&self.snapshots().await).await.assignments(timeout).await;
        partitions.map_err(|reason| unknown(&format!("list the replicas of broker {}", node.id), &reason))
    }

    async fn voters(&self) -> Voters {
        let state = self.state();
        let seen = ask_all(&self.snapshots().await).await;
        let Some(quorum) = readiness::newest_quorum(&seen) else {
            let all = state.controllers().map(|node| node.id).collect();
            return Voters { is_dynamic: state.has_dynamic_quorum, all, following: BTreeSet::new() };
        };

        let active = readiness::controller(&seen);
        let follows = |seen: &&Seen| {
            seen.status.is_some()
                && seen.votes_in(quorum)
                && active.is_some_and(|id| !seen.cut_off.contains(&id))
        };
        Voters {
            is_dynamic: state.has_dynamic_quorum || quorum.kraft_version > 0,
            all: quorum.voters.keys().map(|id| id.0).collect(),
            following: seen.iter().filter(follows).map(|seen| seen.id).collect(),
        }
    }

    async fn changed(&self, node: &NodeState, note: Option<String>) -> ChangedNode {
        let view = self.status().await.nodes.into_iter().find(|view| view.id == node.id);
        ChangedNode {
            node: view.unwrap_or_else(|| NodeView::of(node, "stopped", None)),
            notes: note.into_iter().collect(),
            warnings: Vec::new(),
        }
    }
}

/// Returns the error for a request that no broker has answered.
fn unknown(action: &str, reason: &str) -> NodeChangeError {
    NodeChangeError::failed(format!("cannot {action}: {reason}"), "start the other nodes with `kr dev heal`")
}

fn not_ready_after(change: &str, error: &UpError) -> NodeChangeError {
    NodeChangeError::failed(format!("{change}, but {error}"), "see `kr dev status` and `kr dev logs`")
}

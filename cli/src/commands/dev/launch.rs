//! Runs a cluster in this process: starts it, waits until it is ready, and serves it until it is stopped.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use kr_devcluster::{
    Cluster, ClusterDir, DeletedCluster, NAME_SUFFIX, RegistryChoice, Remote, SecurityDir, Spec, TopicSpec,
    Up, UpError, temporary_name, up_and_report,
};
use kr_interchange::{InterchangeError, Snapshot};
use serde::Deserialize;

use super::clusters::remote_error;
use super::foreground::{StatusLine, wait_until_stopped};
use super::ready::ReadyCluster;
use super::shape_args::ShapeArgs;
use super::transfer::{interchange_error, with_progress};
use crate::commands::prelude::*;
use crate::config::forget_dev_context;
use crate::context::dev_clusters::{
    cluster_directory, ensure_writable_root, remove_leftovers, root, snapshots, start_temporary, up_error,
};
use kr_os::signal::Signals;

/// Request to run a cluster. The supervisor of a detached cluster receives it as JSON.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Launch {
    pub(super) spec: Spec,
    /// Name of the snapshot that the cluster starts from.
    pub(super) snapshot: Option<String>,
    /// Data directory with that snapshot, if it is not that of the cluster.
    pub(super) snapshot_root: Option<PathBuf>,
    /// Maximum time to wait until the cluster is ready.
    pub(super) ready_timeout: Duration,
    /// True if the process ends when the nodes have failed, so that the restart policy of a container applies.
    #[serde(default)]
    pub(super) exits_on_failure: bool,
}

/// Starts the cluster and waits until it is ready. Returns no cluster if another process runs it. Sets `deleted` if
/// it deletes an earlier cluster, even if it fails afterwards.
pub(super) async fn start(
    launch: &Launch,
    signals: &mut Signals,
    deleted: &mut Option<DeletedCluster>,
    context: &mut Context,
    began: Instant,
) -> Result<(ReadyCluster, Option<Cluster>), CliError> {
    let started = match &launch.snapshot {
        Some(name) => Up::Started(
            start_from_snapshot(name, open_snapshot(name, context)?, &launch.spec, deleted, context).await?,
        ),
        None => up_and_report(&root(context)?, &launch.spec, deleted).await.map_err(up_error)?,
    };
    match started {
        Up::Running(remote) => Ok((describe_running_cluster(&remote, launch, context, began).await?, None)),
        Up::Started(cluster) => {
            Ok((wait_for_new_cluster(&cluster, launch, signals, began).await?, Some(cluster)))
        }
    }
}

/// Tells the user of the cluster that a start has replaced.
pub(super) fn note_deletion(deleted: Option<DeletedCluster>, context: &mut Context) {
    if let Some(cluster) = deleted {
        context.status(cluster.to_string());
    }
}

/// Starts a cluster under an unused name, which is deleted when it ends. It is new or a copy of a snapshot. Without
/// `ports`, its brokers get free ones.
pub(super) async fn start_for_tests(
    shape: &ShapeArgs,
    ports: &[u16],
    context: &mut Context,
) -> Result<Cluster, CliError> {
    let snapshot = shape
        .snapshot
        .as_deref()
        .map(|name| open_snapshot(name, context).map(|opened| (name, opened)))
        .transpose()?;
    ensure_writable_root(context)?;
    let (port, further) = ports.split_first().unwrap_or((&0, &[]));
    let of_line = Spec {
        port: Some(*port),
        further_ports: further.to_vec(),
        ephemeral: true,
        ..shape.spec(&temporary_name())
    };
    let has_own_registry = of_line.registry.is_some();
    let mut spec = shape.with_files(of_line);
    // The port in a file belongs to the project's own cluster, which may be running.
    if !has_own_registry && matches!(spec.registry, Some(RegistryChoice::OnPort(_))) {
        spec.registry = Some(RegistryChoice::On);
    }

    let Some((name, snapshot)) = snapshot else { return start_temporary(spec, context).await };
    remove_leftovers(context).await?;
    let root = root(context)?;
    while ClusterDir::of(&root, &spec.name).dir().exists() {
        spec.name.push_str(NAME_SUFFIX);
    }
    start_from_snapshot(name, snapshot, &spec, &mut None, context).await
}

fn open_snapshot(name: &str, context: &Context) -> Result<Snapshot, CliError> {
    snapshots(context)?.open(name).map_err(interchange_error)
}

/// Starts a cluster on a copy of a snapshot.
async fn start_from_snapshot(
    name: &str,
    snapshot: Snapshot,
    spec: &Spec,
    deleted: &mut Option<DeletedCluster>,
    context: &mut Context,
) -> Result<Cluster, CliError> {
    let root = root(context)?;
    let adoption = snapshot.begin_restore(&root, spec).await.map_err(|error| match error {
        InterchangeError::Cluster(UpError::Exists { name: cluster }) => CliError::failed(format!(
            "cluster \"{cluster}\" exists; only a new cluster can start from a snapshot"
        ))
        .hint(format!("choose another --name, or replace its data with `kr dev snapshot restore {name}`")),
        InterchangeError::Cluster(UpError::Plan(error)) if error.is_about_existing_cluster() => {
            CliError::usage(format!("an option conflicts with snapshot \"{name}\": {error}"))
                .hint("leave out the option")
        }
        other => interchange_error(other),
    })?;
    let filled =
        with_progress(context, move |transfer| snapshot.restore(&adoption, transfer).map(|()| adoption));
    filled.await?.start(deleted).await.map_err(up_error)
}

/// Waits until the cluster is stopped. Removes the context of a cluster that is deleted then.
pub(super) async fn serve(
    cluster: &Cluster,
    launch: &Launch,
    signals: &mut Signals,
    line: StatusLine,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let exit = wait_until_stopped(cluster, launch.exits_on_failure, signals, line, context).await;
    forget_if_ephemeral(launch, context)?;
    if launch.spec.ephemeral && !cluster.cluster_dir().holds_state() {
        context.status(format!("deleted the ephemeral cluster \"{}\"", launch.spec.name));
    }
    exit
}

/// Stops a cluster that could not be announced, for example because the reader of the output has ended.
pub(super) async fn abandon(cluster: &Cluster, launch: &Launch, context: &Context) -> Result<(), CliError> {
    cluster.down().await;
    forget_if_ephemeral(launch, context)
}

fn forget_if_ephemeral(launch: &Launch, context: &Context) -> Result<(), CliError> {
    if launch.spec.ephemeral {
        forget_dev_context(&context.environment, context.global.config.as_deref(), &launch.spec.name)?;
    }
    Ok(())
}

/// Waits until a new cluster and its topics are ready, or until the interruption.
pub(super) async fn wait_until_ready(
    cluster: &Cluster,
    topics: &[TopicSpec],
    ready_timeout: Duration,
    interruption: impl Future,
) -> Result<(), CliError> {
    let ready = async {
        cluster.ready(ready_timeout).await?;
        cluster.create_topics(topics, ready_timeout).await
    };
    tokio::select! {
        outcome = ready => outcome.map_err(up_error),
        _ = interruption => Err(CliError::new(Kind::Interrupted, "interrupted before the cluster was ready")),
    }
}

/// Waits until a new cluster and its topics are ready, and describes it. If the wait fails, stops the cluster.
async fn wait_for_new_cluster(
    cluster: &Cluster,
    launch: &Launch,
    signals: &mut Signals,
    began: Instant,
) -> Result<ReadyCluster, CliError> {
    let outcome = wait_until_ready(cluster, &launch.spec.topics, launch.ready_timeout, signals.next()).await;
    if let Err(error) = outcome {
        cluster.crash().await;
        return Err(error);
    }

    let state = cluster.state();
    Ok(ReadyCluster {
        name: state.name.clone(),
        cluster_id: state.cluster_id.clone(),
        bootstrap_servers: cluster.bootstrap(),
        advertised_servers: state.advertised_servers(),
        schema_registry_url: state.registry_url(),
        nodes: state.nodes.iter().map(|node| node.id).collect(),
        pid: Some(std::process::id()),
        ready_ms: began.elapsed().as_millis() as u64,
        already_running: false,
        data_dir: cluster.cluster_dir().dir().to_owned(),
        kr_context: None,
        secure: state.secure.map(|mode| mode.name().to_owned()),
        users: SecurityDir::of(cluster.cluster_dir()).users().map_err(up_error)?,
        ports: state.ports().collect(),
    })
}

/// Starts the failed nodes of a cluster of another process, waits until it is ready, creates the requested topics, and
/// describes the cluster.
async fn describe_running_cluster(
    remote: &Remote,
    launch: &Launch,
    context: &Context,
    began: Instant,
) -> Result<ReadyCluster, CliError> {
    remote.start_failed_nodes().await.map_err(remote_error)?;
    remote.ready(launch.ready_timeout).await.map_err(remote_error)?;
    let topics: Vec<String> = launch.spec.topics.iter().map(ToString::to_string).collect();
    if !topics.is_empty() {
        remote.create_topics(topics, launch.ready_timeout).await.map_err(remote_error)?;
    }
    let status = remote.status().await.map_err(remote_error)?;
    let cluster_dir = cluster_directory(context, &status.name)?;
    let users = SecurityDir::of(&cluster_dir).users().map_err(up_error)?;
    let state = cluster_dir.state().ok().flatten();

    Ok(ReadyCluster {
        secure: status.secure,
        users,
        ports: state.iter().flat_map(|state| state.ports()).collect(),
        name: status.name,
        cluster_id: status.cluster_id,
        bootstrap_servers: status.bootstrap,
        advertised_servers: status.advertised_servers,
        schema_registry_url: status.schema_registry_url,
        nodes: status.nodes.iter().map(|node| node.id).collect(),
        pid: status.pid,
        ready_ms: began.elapsed().as_millis() as u64,
        already_running: true,
        data_dir: PathBuf::from(status.data_dir),
        kr_context: None,
    })
}

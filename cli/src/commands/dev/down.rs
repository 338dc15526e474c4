//! `kr dev down`: stops a cluster, and deletes its data with `--delete`.

use std::time::{Duration, Instant};

use kr_devcluster::{ClusterDir, DeletionProof, Naming, StateError};

use super::clusters::{WhichArgs, existing, remote, remote_error};
use crate::args::ConfirmArgs;
use crate::change::confirm::{Question, confirm};
use crate::commands::prelude::*;
use crate::config::forget_dev_context;
use crate::context::dev_clusters::{cluster_directory, root, up_error};

declare!("dev down", selects: DevCluster, needs: []);

/// Maximum time for the cluster process to exit after its final message.
const EXIT_TIMEOUT: Duration = Duration::from_secs(10);

/// Arguments of `kr dev down`.
#[derive(Debug, Args)]
pub struct DownArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Stop all clusters of this user
    #[arg(long, conflicts_with = "name")]
    pub(super) all: bool,

    /// Delete the data as well
    #[arg(long)]
    delete: bool,

    #[command(flatten)]
    confirm: ConfirmArgs,
}

/// A cluster that is down.
#[derive(Debug, Serialize, JsonSchema)]
struct StoppedCluster {
    name: String,
    was_running: bool,
    deleted: bool,
}

impl Item for StoppedCluster {
    const KIND: &'static str = "kr.dev.down/v1";

    fn write(items: &[Self], page: &mut Page) {
        for item in items {
            let what = match (item.was_running, item.deleted) {
                (true, true) => "was stopped and deleted",
                (true, false) => "was stopped",
                (false, true) => "was deleted",
                (false, false) => "was not running",
            };
            page.line(&format!("cluster \"{}\" {what}", item.name));
        }
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

published!(StoppedCluster, "dev down");

/// Runs `kr dev down`.
pub async fn run(args: DownArgs, context: &mut Context) -> Result<Exit, CliError> {
    let cluster_dirs = if args.all {
        ClusterDir::all(&root(context)?)
    } else {
        let name = args.name.name(context)?;
        let cluster_dir = cluster_directory(context, &name)?;
        // Stopping and deleting need no readable state.
        let is_damaged = matches!(cluster_dir.state(), Err(StateError::Damaged(_)));
        vec![if is_damaged { cluster_dir } else { existing(context, &name)?.0 }]
    };
    let naming = if args.all { Naming::Explicit } else { args.name.naming(context)? };
    let proofs = cluster_dirs.iter().map(|cluster_dir| proof_if_deleted(cluster_dir, args.delete, &naming));
    let proofs = proofs.collect::<Result<Vec<_>, _>>()?;

    if args.delete {
        let losses: Vec<_> = cluster_dirs
            .iter()
            .map(|cluster_dir| format!("all data in {}", cluster_dir.dir().display()))
            .collect();
        let action = format!("delete {}", counted(cluster_dirs.len(), "dev cluster"));
        let question = Question {
            action: &action,
            effects: &losses,
            type_to_agree: None,
            without_person: "repeat with --yes",
        };
        confirm(context, &question, args.confirm.yes)?;
    }

    let mut downed = Vec::new();
    for (cluster_dir, proof) in cluster_dirs.iter().zip(proofs) {
        match down(cluster_dir, proof, context).await {
            Ok(cluster) => downed.push(cluster),
            Err(error) => {
                for cluster in downed.iter().filter(|cluster| cluster.deleted) {
                    context.status(format!("cluster \"{}\" was deleted", cluster.name));
                }
                return Err(error);
            }
        }
    }
    // In Docker Compose, `down -v` deletes the data.
    if context.global.verbose > 0 && downed.iter().any(|cluster| !cluster.deleted) {
        context.status("the data was not deleted: -v means --verbose here; to delete the data, add --delete");
    }
    context.show(&Report::of(downed))
}

/// Returns the proof for a cluster that loses its data: with `--delete`, or because it is ephemeral.
fn proof_if_deleted(
    cluster_dir: &ClusterDir,
    delete: bool,
    naming: &Naming,
) -> Result<Option<DeletionProof>, CliError> {
    let is_ephemeral = matches!(cluster_dir.state(), Ok(Some(state)) if state.ephemeral);
    let proof = match (delete, is_ephemeral) {
        (true, _) => DeletionProof::from_naming(cluster_dir, naming),
        (false, true) => DeletionProof::from_naming_of_running(cluster_dir, naming),
        (false, false) => return Ok(None),
    };
    proof.map(Some).map_err(up_error)
}

/// Stops a cluster, and deletes it if there is a proof.
async fn down(
    cluster_dir: &ClusterDir,
    mut proof: Option<DeletionProof>,
    context: &mut Context,
) -> Result<StoppedCluster, CliError> {
    if let Some(proof) = &proof {
        proof.verify().map_err(up_error)?;
    }

    let name = cluster_dir.name();
    let links = cluster_dir.symlinks();
    let was_running = cluster_dir.is_running();
    if was_running {
        remote(cluster_dir, context)
            .down()
            .await
            .map_err(|error| with_kill_hint(remote_error(error), cluster_dir))?;
        wait_until_gone(cluster_dir, &name).await?;
        proof = proof.map(DeletionProof::after_stop);
    }

    // An ephemeral cluster has deleted itself, unless its process was killed.
    let is_gone = !cluster_dir.dir().exists();
    let deleted = is_gone || proof.is_some();
    if !is_gone && let Some(proof) = proof {
        proof.delete_cluster().await.map_err(up_error)?;
    }
    for note in links.removal_note().into_iter().chain(cluster_dir.remains_note()) {
        context.status(&note);
    }
    if deleted {
        forget_dev_context(&context.environment, context.global.config.as_deref(), &name)?;
    }
    Ok(StoppedCluster { name, was_running, deleted })
}

/// Names the process of a cluster that does not stop.
fn with_kill_hint(error: CliError, cluster_dir: &ClusterDir) -> CliError {
    match cluster_dir.state().ok().flatten().and_then(|state| state.pid) {
        Some(pid) if cluster_dir.is_running() => {
            error.hint(format!("if the process hangs, end it with `{}`", kr_os::habits::kill_command(pid)))
        }
        _ => error,
    }
}

pub(super) async fn wait_until_gone(cluster_dir: &ClusterDir, name: &str) -> Result<(), CliError> {
    let began = Instant::now();
    while cluster_dir.is_running() {
        if began.elapsed() > EXIT_TIMEOUT {
            let message = format!("the process of cluster \"{name}\" does not exit");
            return Err(with_kill_hint(CliError::new(Kind::Unreachable, message), cluster_dir));
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    Ok(())
}

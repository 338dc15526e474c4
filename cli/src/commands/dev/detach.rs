//! `kr dev up -d`: runs the cluster in its own process, which continues after this one ends.
//!
//! The process runs the same program in a new session. It reads the options from its standard input, because other
//! users can see its command line. Through a pipe on its standard output, it reports that the cluster is ready or why it
//! failed. Then both processes close the pipe.

use std::fs::File;
use std::io;
use std::process::Stdio;
use std::time::Instant;

use kr_devcluster::{ClusterDir, DeletedCluster, PROCESS_LOG, RUN_VARIABLE, check};
use kr_ops::error::Kind;
use kr_os::process::{leave_session, release_stdout, spawn_detached};
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};

use super::clusters::take_signals;
use super::foreground::StatusLine;
use super::launch::{Launch, abandon, note_deletion, serve, start};
use super::ready::ReadyCluster;
use super::transfer::interchange_error;
use crate::context::Context;
use crate::context::dev_clusters::{cluster_directory, remove_leftovers, snapshots, up_error};
use crate::error::{CliError, Exit};
use crate::output::json;

/// Maximum size of the supervisor's message.
const MESSAGE_MAX_BYTES: u64 = 1 << 20;

/// Message from the supervisor to the process that started it.
#[derive(Debug, Serialize, Deserialize)]
struct SupervisorMessage {
    /// Earlier cluster that the start has replaced.
    deleted: Option<DeletedCluster>,
    outcome: StartOutcome,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum StartOutcome {
    Ready(Box<ReadyCluster>),
    Failed { exit: u8, message: String, hints: Vec<String> },
}

/// Starts the supervisor process, and waits until it reports that the cluster is ready or has failed. A signal kills it.
pub(super) async fn start_supervisor(
    launch: &Launch,
    context: &mut Context,
    began: Instant,
) -> Result<ReadyCluster, CliError> {
    // Report an invalid spec or a missing snapshot before anything is created.
    check(&launch.spec).map_err(|error| up_error(error.into()))?;
    if let Some(snapshot) = &launch.snapshot {
        snapshots(context)?.existing(snapshot).map_err(interchange_error)?;
    }

    remove_leftovers(context).await?;
    let cluster_dir = cluster_directory(context, &launch.spec.name)?;
    cluster_dir.create().map_err(up_error)?;
    let log = cluster_dir.process_log().map_err(up_error)?;
    let mut child = spawn(&cluster_dir, log, context).map_err(|error| {
        CliError::internal("cannot start the process that runs the cluster").caused_by(error)
    })?;

    let mut signals = take_signals()?;
    let first_message = tokio::select! {
        message = talk_to(&mut child, launch) => message,
        () = signals.next() => {
            let _ = child.kill().await;
            return Err(CliError::new(Kind::Interrupted, "interrupted before the cluster was ready"));
        }
    };

    let outcome = first_message.map(|SupervisorMessage { deleted, outcome }| {
        note_deletion(deleted, context);
        outcome
    });
    match outcome {
        Ok(StartOutcome::Ready(mut ready)) => {
            ready.ready_ms = began.elapsed().as_millis() as u64;
            Ok(*ready)
        }
        Ok(StartOutcome::Failed { exit, message, hints }) => {
            let error = CliError::new(kind_of(exit), message);
            Err(hints.into_iter().fold(error, CliError::hint))
        }
        Err(error) => {
            let log = cluster_dir.logs().join(PROCESS_LOG);
            let error =
                CliError::failed("the cluster process ended before the cluster was ready").caused_by(error);
            Err(error.hint(format!("see {}", log.display())))
        }
    }
}

fn spawn(cluster_dir: &ClusterDir, log: File, context: &Context) -> io::Result<Child> {
    let config = context.global.config.as_ref().map(std::path::absolute).transpose()?;
    let mut command = Command::new(std::env::current_exe()?);
    command
        .args(["dev", "supervise"])
        // The name only identifies the process in a process list.
        .arg(format!("--name={}", cluster_dir.name()))
        // The supervisor removes the context of an ephemeral cluster from this file.
        .args(config.iter().flat_map(|file| ["--config".as_ref(), file.as_os_str()]))
        .env_clear()
        .envs(context.environment.variables())
        // The cluster continues after the `kr dev run` in which it may have been started.
        .env_remove(RUN_VARIABLE)
        .current_dir(cluster_dir.root())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(log);
    spawn_detached(&mut command)
}

/// Sends the options, and returns the answer.
async fn talk_to(child: &mut Child, launch: &Launch) -> io::Result<SupervisorMessage> {
    let mut stdin = child.stdin.take().ok_or(io::ErrorKind::BrokenPipe)?;
    // If the process has ended, its exit status says more than this error.
    let _ = stdin.write_all(&serde_json::to_vec(launch)?).await;
    drop(stdin);
    let stdout = child.stdout.take().ok_or(io::ErrorKind::BrokenPipe)?;
    let mut line = String::new();
    BufReader::new(stdout.take(MESSAGE_MAX_BYTES)).read_line(&mut line).await?;
    if line.is_empty() {
        return Err(io::Error::other(match child.wait().await {
            Ok(status) => status.to_string(),
            Err(error) => error.to_string(),
        }));
    }
    Ok(serde_json::from_str(&line)?)
}

/// Runs in the new process: starts the cluster and continues until it is stopped.
pub(super) async fn supervise(context: &mut Context) -> Result<Exit, CliError> {
    // This fails if the process already leads a session, which is harmless.
    let _ = leave_session();
    let began = Instant::now();
    let launch: Launch = serde_json::from_str(&context.io.read_text()?).map_err(CliError::json)?;
    context.snapshot_root.clone_from(&launch.snapshot_root);
    let mut signals = take_signals()?;
    let mut deleted = None;
    let (outcome, cluster) = match start(&launch, &mut signals, &mut deleted, context, began).await {
        Ok((ready, cluster)) => (StartOutcome::Ready(Box::new(ready)), cluster),
        Err(error) => (failed(&error), None),
    };
    let line = json::line(&SupervisorMessage { deleted, outcome }).map_err(CliError::json)?;
    let sent = context.io.print(line).and_then(|()| context.io.flush()).map(|()| Exit::DONE);
    let Some(cluster) = cluster else { return sent };
    if sent.is_err() {
        abandon(&cluster, &launch, context).await?;
        return sent;
    }
    release_stdout()
        .map_err(|error| CliError::internal("cannot detach from the terminal").caused_by(error))?;
    serve(&cluster, &launch, &mut signals, StatusLine::Hidden, context).await
}

fn failed(error: &CliError) -> StartOutcome {
    let mut message = error.message.clone();
    if let Some(source) = &error.source {
        message = format!("{message}: {source}");
    }
    StartOutcome::Failed { exit: Exit::from(error.kind).0, message, hints: error.hints.clone() }
}

/// Returns the error kind with this exit code.
fn kind_of(exit: u8) -> Kind {
    let kinds =
        [Kind::Usage, Kind::Condition, Kind::Unreachable, Kind::Denied, Kind::Refused, Kind::Interrupted];
    kinds.into_iter().find(|kind| Exit::from(*kind).0 == exit).unwrap_or(Kind::Failed)
}

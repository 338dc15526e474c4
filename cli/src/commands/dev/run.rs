//! `kr dev run -- COMMAND`: runs a command with its own cluster, which is removed afterwards.
//!
//! The command shares the terminal, the standard streams and the process group with this process. Ctrl-C therefore
//! reaches both, and signals to this process alone are forwarded.

use std::ffi::{OsStr, OsString};
use std::io;
use std::ops::RangeInclusive;
use std::process::ExitStatus;

use clap::Args;
use kr_devcluster::{ChaosEvent, Cluster, End, processes_of_run};
use kr_os::process::{exit_code, user_command};
use kr_os::process_tree::ProcessTree;
use kr_os::signal::CommandSignals;
use tokio::process::{Child, Command};

use super::chaos::{self, ChaosArgs, ChaosRun};
use super::cluster_file::{ClusterFiles, FileArgs};
use super::clusters::ready_timeout;
use super::env::{variables, variables_of_earlier_cluster};
use super::foreground::DIRECTORY_DELETED;
use super::launch::{start_for_tests, wait_until_ready};
use super::shape_args::ShapeArgs;
use super::{declared_topics, refusals, restart};
use crate::config::forget_dev_context;
use crate::context::Context;
use crate::declaration::{Names, declare};
use crate::error::{CliError, Exit, report};
use crate::inputs::dev_options::security_args::{warn_of_access, warn_of_wrong_certificate};
use crate::inputs::dev_options::set_option::warn_of_visible_secrets;

declare!("dev run", selects: ConfigFile, needs: []);

/// Exit code if the command exists but cannot be executed, as in a shell.
const NOT_EXECUTABLE: Exit = Exit(126);
/// Exit code if the command does not exist, as in a shell.
const NOT_FOUND: Exit = Exit(127);
/// Exit codes of a command that a signal has ended. Shells and other wrappers pass them on.
const BY_SIGNAL: RangeInclusive<u8> = 129..=159;

/// Arguments of `kr dev run`.
#[derive(Debug, Args)]
#[command(group = clap::ArgGroup::new("users").args(["secure", "snapshot", "files"]).multiple(true))]
pub struct RunArgs {
    #[command(flatten)]
    shape: ShapeArgs,
    #[command(flatten)]
    files: FileArgs,

    /// Give the command the credentials of this user [default: admin]
    #[arg(long, value_name = "NAME", requires = "users", add = Names::DevUsers)]
    user: Option<String>,

    #[command(flatten)]
    chaos: ChaosArgs,

    /// Command with its arguments
    #[arg(required = true, trailing_var_arg = true, value_name = "COMMAND")]
    #[arg(add = Names::FreeText)]
    command: Vec<OsString>,
}

/// Runs `kr dev run`. Returns the exit code of the command, or 128 plus the number of the signal that killed it.
pub async fn run(mut args: RunArgs, context: &mut Context) -> Result<Exit, CliError> {
    warn_of_visible_secrets(&args.shape.declarable.set, context);
    args.shape.resolve(context)?;
    let files = args.files.read(args.shape.snapshot.is_none(), context).await?;
    args.shape.add_files(files.as_ref())?;
    let mut signals = CommandSignals::take()
        .map_err(|error| CliError::internal("cannot handle signals").caused_by(error))?;
    let cluster = start_for_tests(&args.shape, &[], context).await?;
    args.shape.note_settings(&cluster.state(), context);
    warn_of_access(&cluster.state(), context);
    warn_of_wrong_certificate(cluster.state().wrong_certificate, context);
    let exit = with_cluster(&cluster, &args, files, &mut signals, context).await;
    // The data is deleted, so no clean shutdown is needed.
    cluster.crash().await;
    // The command may have created a context with `kr dev up`. This fails only if the configuration is invalid, and
    // then there is none.
    let _ = forget_dev_context(&context.environment, context.global.config.as_deref(), &cluster.state().name);
    exit
}

/// Waits until the cluster is ready, applies the files, and runs the command, again after each restart by the chaos
/// schedule. Returns the exit code of the command.
async fn with_cluster(
    cluster: &Cluster,
    args: &RunArgs,
    files: Option<ClusterFiles>,
    signals: &mut CommandSignals,
    context: &mut Context,
) -> Result<Exit, CliError> {
    let topics = args.shape.spec(&cluster.state().name).topics;
    wait_until_ready(cluster, &topics, ready_timeout(None, context), signals.next()).await?;
    declared_topics::remember(cluster.cluster_dir(), &topics, files.as_ref())?;
    if let Some(files) = files {
        files.apply_until(signals.next(), cluster.cluster_dir(), context).await?;
    }

    let (program, arguments) =
        args.command.split_first().ok_or_else(|| CliError::usage("specify a command"))?;
    let variables = variables(cluster.cluster_dir(), &cluster.state(), args.user.as_deref(), context)?;
    let mut leftovers = variables_of_earlier_cluster(context);
    leftovers.retain(|name| variables[*name].is_empty());

    cluster.take_refusals().await;
    let mut chaos = args.chaos.start(cluster, context).await;
    let mut command = Command::from(user_command(program));
    command
        .args(arguments)
        .env_clear()
        .envs(context.environment.variables())
        .envs(variables)
        .kill_on_drop(true);
    // Clients such as kcat fail if their variable is empty.
    for name in leftovers {
        command.env_remove(name);
    }

    let mut tree = processes_of_run(&cluster.state());
    let exit = loop {
        let exit = match tree.spawn(&mut command) {
            Ok(child) => wait_for_command(child, &tree, cluster, chaos.as_mut(), signals, context).await?,
            Err(error) => return Ok(report_spawn_failure(program, error, context)),
        };
        match exit {
            Some(exit) => break exit,
            // The chaos schedule has killed the command, so it is started again.
            None => chaos.iter_mut().for_each(|chaos| chaos.note_restart(context)),
        }
    };

    // A killed test runner could not end its workers. Otherwise, processes that remain are wanted, such as build daemons.
    if BY_SIGNAL.contains(&exit.0) {
        tree.end().await;
    }
    if let Some(chaos) = chaos {
        chaos.finish(exit, context).await;
    }
    if exit != Exit::DONE {
        Box::pin(refusals::print(cluster, context)).await;
    }
    for unused in cluster.rules().await.iter().filter(|status| status.hits == 0) {
        context.warning(format!("fault rule {} never fired: {}", unused.id, unused.rule));
    }
    Ok(exit)
}

/// Waits for the command and forwards signals to it. A command that ignores them is still waited for. Returns `None`
/// if the schedule has killed it for a restart.
async fn wait_for_command(
    mut child: Child,
    tree: &ProcessTree,
    cluster: &Cluster,
    mut chaos: Option<&mut ChaosRun>,
    signals: &mut CommandSignals,
    context: &mut Context,
) -> Result<Option<Exit>, CliError> {
    let failed = |error| CliError::internal("cannot wait for the command").caused_by(error);
    let mut is_cluster_running = true;
    let mut is_interrupted = false;
    loop {
        tokio::select! {
            status = child.wait() => return Ok(Some(exit_of(status.map_err(failed)?))),
            received = signals.next() => {
                is_interrupted = true;
                // This fails if the command has just ended.
                let _ = child.id().map(|id| received.forward_to(id));
            }
            event = ChaosRun::next_event(chaos.as_deref_mut()) => {
                if event == ChaosEvent::Restart && is_cluster_running && !is_interrupted {
                    return Ok(restart::kill(&mut child, tree, cluster).await.map_err(failed)?.map(exit_of));
                }
                chaos::print_event(&event, context);
            }
            end = cluster.ended(), if is_cluster_running => {
                is_cluster_running = false;
                if end == End::DirectoryDeleted {
                    context.error(DIRECTORY_DELETED);
                }
            }
        }
    }
}

fn report_spawn_failure(program: &OsStr, error: io::Error, context: &mut Context) -> Exit {
    let exit = if error.kind() == io::ErrorKind::NotFound { NOT_FOUND } else { NOT_EXECUTABLE };
    let error = CliError::failed(format!("cannot run {}", program.to_string_lossy())).caused_by(error);
    report(error, &mut context.io);
    exit
}

fn exit_of(status: ExitStatus) -> Exit {
    Exit(exit_code(status).and_then(|code| u8::try_from(code).ok()).unwrap_or(Exit::FAILED.0))
}

//! `kr migrate`: assists the migration from ZooKeeper to KRaft. One file per subcommand. Only reads, and never changes
//! a cluster.

mod access;
mod brief;
mod broker_data;
mod check;
mod config;
mod dry_run;
mod evidence;
mod export;
mod files;
mod finding;
mod folder;
mod gate;
mod inputs;
mod metadata;
mod nightly;
mod nodes;
mod plan;
mod post;
mod prepare;
mod properties;
mod recovery;
mod rehearsal_error;
mod rehearse;
mod report;
mod rollback;
mod runbook;
mod sample;
mod source;
mod state;
mod status;
mod verify;
mod waivers;
mod watch;
mod zookeeper;

use self::folder::Reach;
use self::runbook::RunbookArgs;
use crate::commands::prelude::*;
use crate::dev_clusters::ClusterFromMetadata;

/// Verbs of `kr migrate`: the main steps in the order of use, then the others.
#[derive(Debug, Subcommand)]
pub enum MigrateCommand {
    /// Convert the metadata as Kafka would, without writing to the cluster
    #[command(alias = "dryrun")]
    DryRun(dry_run::DryRunArgs),
    /// Store the inputs in a folder, and write the files, the scripts and the brief
    Prepare(prepare::PrepareArgs),
    /// Find problems that would make the migration fail
    Check(check::CheckArgs),
    /// Try the migration on this machine, without data
    Rehearse(rehearse::RehearseArgs),
    /// Check whether it is safe to start the next phase of the migration
    #[command(subcommand)]
    Gate(gate::GateCommand),
    /// Show the current phase, the next step and any problems
    Status(status::StatusArgs),
    /// Compare ZooKeeper with the metadata log of the controllers
    Verify(verify::VerifyArgs),
    /// List the cleanup after the migration
    Post(post::PostArgs),
    /// Write the server.properties of every node for every phase, and explain each change
    Config(config::ConfigArgs),
    /// Print the steps of the migration for this cluster, in order
    Plan(plan::PlanArgs),
    /// Print the steps back to ZooKeeper
    #[command(subcommand)]
    Rollback(rollback::RollbackCommand),
    /// Print a one-page summary for decision makers: verdict, duration, risks and rollback
    Brief(brief::BriefArgs),
    /// Export ZooKeeper, run the checks and show what changed since the last run
    Nightly(nightly::NightlyArgs),
    /// Print every change of the migration as it happens
    Watch(watch::WatchArgs),
    /// Export the content of ZooKeeper to one document
    Export(export::ExportArgs),
    /// Measure how long a cluster has no controller or leader after a failure, with ZooKeeper and with KRaft
    Recovery(recovery::RecoveryArgs),
}

impl MigrateCommand {
    /// Replaces the folder or the `--sample` of a command by the inputs that it stands for.
    fn resolve_inputs(&mut self, context: &mut Context) -> Result<(), CliError> {
        let (inputs, runbook, reach) = match self {
            Self::Check(args) if args.sample => return args.inputs.use_sample(context),
            Self::Rehearse(args) if args.sample => return args.inputs.use_sample(context),
            Self::DryRun(args) if args.sample => return args.inputs.use_sample(context),
            Self::Check(args) => (&mut args.inputs, None, Reach::AsPrepared),
            Self::Rehearse(args) => (&mut args.inputs, None, Reach::AsPrepared),
            Self::DryRun(args) => (&mut args.inputs, None, Reach::AsPrepared),
            Self::Nightly(args) => (&mut args.inputs, None, Reach::AsPrepared),
            Self::Plan(args) => (&mut args.inputs, Some(&mut args.runbook), Reach::AsPrepared),
            Self::Brief(args) => (&mut args.inputs, Some(&mut args.runbook), Reach::AsPrepared),
            Self::Gate(command) => (command.inputs(), None, Reach::Cluster),
            Self::Status(args) => (&mut args.inputs, None, Reach::Cluster),
            Self::Verify(args) => return args.resolve_folder(context),
            Self::Post(args) => return args.resolve_folder(context),
            _ => return Ok(()),
        };
        let layout = inputs.resolve_folder(reach, context)?;
        if let (Some(runbook), Some(layout), Some(open)) = (runbook, layout, &inputs.open_folder) {
            *runbook = RunbookArgs { layout, files: open.folder.absolute(context).display().to_string() };
        }
        Ok(())
    }
}

/// Runs a subcommand of `kr migrate`. `start_copy` starts the local cluster of a rehearsal.
pub async fn run(
    mut command: MigrateCommand,
    start_copy: impl AsyncFnOnce(ClusterFromMetadata, &mut Context) -> Result<Exit, CliError>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    command.resolve_inputs(context)?;
    match command {
        MigrateCommand::Prepare(args) => prepare::run(&args, context).await,
        MigrateCommand::Check(args) => check::run(&args, context).await,
        MigrateCommand::Nightly(args) => nightly::run(&args, context).await,
        MigrateCommand::Config(args) => config::run(&args, context).await,
        MigrateCommand::DryRun(args) => dry_run::run(&args, context).await,
        MigrateCommand::Rehearse(args) => rehearse::run(args, start_copy, context).await,
        MigrateCommand::Recovery(args) => recovery::run(&args, context).await,
        MigrateCommand::Export(args) => export::run(&args, context).await,
        MigrateCommand::Verify(args) => verify::run(&args, context).await,
        MigrateCommand::Status(args) => status::run(&args, context).await,
        MigrateCommand::Watch(args) => watch::run(&args, context).await,
        MigrateCommand::Gate(command) => gate::run(&command, context).await,
        MigrateCommand::Plan(args) => plan::run(&args, context).await,
        MigrateCommand::Brief(args) => brief::run(&args, context).await,
        MigrateCommand::Rollback(command) => rollback::run(&command, context).await,
        MigrateCommand::Post(args) => post::run(&args, context).await,
    }
}

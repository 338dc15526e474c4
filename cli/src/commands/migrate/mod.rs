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
mod gate;
mod inputs;
mod metadata;
mod nightly;
mod nodes;
mod plan;
mod post;
mod properties;
mod recovery;
mod rehearsal_error;
mod rehearse;
mod report;
mod rollback;
mod runbook;
mod source;
mod state;
mod status;
mod verify;
mod waivers;
mod watch;
mod zookeeper;

use crate::commands::prelude::*;
use crate::dev_clusters::ClusterFromMetadata;

/// Verbs of `kr migrate`.
#[derive(Debug, Subcommand)]
pub enum MigrateCommand {
    /// Find problems that would make the migration fail
    Check(check::CheckArgs),
    /// Export ZooKeeper, run the checks and show what changed since the last run
    Nightly(nightly::NightlyArgs),
    /// Write the server.properties of every node for every phase, and explain each change
    Config(config::ConfigArgs),
    /// Convert the metadata as Kafka would, without writing to the cluster
    #[command(alias = "dryrun")]
    DryRun(dry_run::DryRunArgs),
    /// Start the migrated cluster on this machine, without data
    Rehearse(rehearse::RehearseArgs),
    /// Measure how long a cluster has no controller or leader after a failure, with ZooKeeper and with KRaft
    Recovery(recovery::RecoveryArgs),
    /// Export the content of ZooKeeper to one document
    Export(export::ExportArgs),
    /// Compare ZooKeeper with the metadata log of the controllers
    Verify(verify::VerifyArgs),
    /// Show the current phase, the next step and any problems
    Status(status::StatusArgs),
    /// Print every change of the migration as it happens
    Watch(watch::WatchArgs),
    /// Check whether it is safe to start the next phase of the migration
    #[command(subcommand)]
    Gate(gate::GateCommand),
    /// Print the steps of the migration for this cluster, in order
    Plan(plan::PlanArgs),
    /// Print a one-page summary for decision makers: verdict, duration, risks and rollback
    Brief(brief::BriefArgs),
    /// Print the steps back to ZooKeeper
    #[command(subcommand)]
    Rollback(rollback::RollbackCommand),
    /// List the cleanup after the migration
    Post(post::PostArgs),
}

/// Runs a subcommand of `kr migrate`. `start_copy` starts the local cluster of a rehearsal.
pub async fn run(
    command: MigrateCommand,
    start_copy: impl AsyncFnOnce(ClusterFromMetadata, &mut Context) -> Result<Exit, CliError>,
    context: &mut Context,
) -> Result<Exit, CliError> {
    match command {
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

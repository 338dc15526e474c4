//! `kr migrate`: assists the migration from ZooKeeper to KRaft. One file per subcommand. Only reads, and never changes
//! a cluster.

mod access;
mod answer;
mod brief;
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
mod machines;
mod metadata;
mod nodes;
mod plan;
mod post;
mod prepare;
mod properties;
mod readiness;
mod rehearsal_error;
mod rehearse;
mod report;
mod rollback;
mod route;
mod runbook;
mod sample;
pub(super) mod screen;
mod source;
mod state;
mod status;
mod upgrade;
mod verify;
mod waivers;
mod zookeeper;

use kr_migrate::prepared::Reach;

use crate::commands::prelude::*;
use crate::context::dev_clusters::ClusterFromMetadata;

/// Verbs of `kr migrate`: those of an operator, then those that help only names.
#[derive(Debug, Subcommand)]
pub enum MigrateCommand {
    /// Check whether the cluster can migrate, and what to fix first
    ///
    /// Reads the files of the brokers or a Compose file, and the metadata in ZooKeeper if you specify it. Converts that
    /// metadata in memory as Kafka would, and lists the problems and upgrades that come before the migration. It changes
    /// nothing. Use --sample to try it without a cluster.
    DryRun(dry_run::DryRunArgs),
    /// Store the inputs in a folder, and write the files, the scripts and the brief
    ///
    /// Reads the files of the brokers and the metadata in ZooKeeper, and writes the configuration of each node for
    /// each phase. Then it runs the checks and prints a verdict, such as READY. Most other verbs take the folder in
    /// place of the inputs.
    Prepare(prepare::PrepareArgs),
    /// Print the steps of the migration for this cluster, in order
    ///
    /// Lists the commands of each step, the problems to solve before it, and its rollback. Runs none of them. Use
    /// --report to save the plan as Markdown, a shell script or an Ansible playbook.
    Plan(plan::PlanArgs),
    /// Show the current phase, the next step and any problems
    ///
    /// Detects the phase from ZooKeeper and from the brokers and controllers that you specify. Raises an alarm if
    /// metadata is about to be lost. Use --wait to wait for a phase in a script.
    Status(status::StatusArgs),
    /// List the cleanup after the migration
    ///
    /// Looks for leftovers, such as obsolete settings in the files of the nodes and Kafka's nodes in ZooKeeper.
    /// Prints a suggested action for each one, and removes nothing.
    Post(post::PostArgs),
    /// Try the migration on this machine, without data
    ///
    /// Starts a local cluster with the converted metadata, so that you can test your tools against it. This needs
    /// no Java. With --kafka, Apache Kafka runs the whole migration and the rollback on a copy instead.
    Rehearse(rehearse::RehearseArgs),
    /// Run the checks of the dry run, with a choice of checks and of the severity that fails
    ///
    /// Examines the metadata in ZooKeeper, the files of the nodes and any other inputs that you specify. Each
    /// finding has a check number, a severity and a suggested fix. Checks that lack their input are skipped.
    Check(check::CheckArgs),
    /// Check whether it is safe to start the next phase of the migration
    ///
    /// Each gate lists the conditions of one step and shows whether they hold. The generated scripts run a gate
    /// before every change. A gate changes nothing.
    Gate(gate::GateArgs),
    /// Compare ZooKeeper with the metadata log of the controllers
    ///
    /// During dual write, the controllers also write metadata changes to ZooKeeper, and a rollback depends on that
    /// copy. This command lists the differences between the two. Run it after the copy and before you finalize the
    /// migration.
    Verify(verify::VerifyArgs),
    /// Write the server.properties of every node for every phase, and explain each change
    ///
    /// Derives the files of the controllers and the brokers from the brokers' current settings. Writes them only
    /// with --out. `kr migrate prepare` includes this step.
    Config(config::ConfigArgs),
    /// Print the steps back to ZooKeeper
    ///
    /// A rollback is possible until the migration is finalized. Its steps depend on the phase that the cluster has
    /// reached. These commands change nothing in the cluster.
    #[command(subcommand)]
    Rollback(rollback::RollbackCommand),
    /// Export the content of ZooKeeper to one document
    ///
    /// Reads Kafka's nodes from a running ensemble or from the files of a server, and writes them as JSON. Other
    /// verbs read the document with --zk-dump, so they need no access to ZooKeeper.
    Export(export::ExportArgs),
}

impl MigrateCommand {
    /// Replaces the folder or the `--sample` of a command by the inputs that it stands for.
    fn resolve_inputs(&mut self, context: &mut Context) -> Result<(), CliError> {
        let (inputs, runbook, reach) = match self {
            Self::Check(args) if args.sample => return args.inputs.use_sample(context),
            Self::Rehearse(args) if args.sample => return args.inputs.use_sample(context),
            Self::DryRun(args) if args.sample => return args.inputs.use_sample(context),
            Self::Check(check::CheckArgs { inputs, more, .. })
            | Self::DryRun(dry_run::DryRunArgs { inputs, more, .. })
                if !inputs.folder.node_files(more).is_empty() =>
            {
                inputs.use_node_files(inputs.folder.node_files(more));
                return Ok(());
            }
            Self::Check(args) => (&mut args.inputs, None, Reach::AsPrepared),
            Self::Rehearse(args) => (&mut args.inputs, None, Reach::AsPrepared),
            Self::DryRun(args) => (&mut args.inputs, None, Reach::AsPrepared),
            Self::Plan(args) => (&mut args.inputs, Some(&mut args.runbook), Reach::AsPrepared),
            Self::Gate(args) => (&mut args.inputs, None, Reach::Cluster),
            Self::Status(args) => (&mut args.inputs, None, Reach::Cluster),
            Self::Verify(args) => return args.resolve_folder(context),
            Self::Post(args) => return args.resolve_folder(context),
            _ => return Ok(()),
        };
        let stored = inputs.resolve_folder(reach, context)?;
        if let (Some(runbook), Some(stored)) = (runbook, stored) {
            *runbook = stored;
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
        MigrateCommand::Config(args) => config::run(&args, context).await,
        MigrateCommand::DryRun(args) => dry_run::run(&args, context).await,
        MigrateCommand::Rehearse(args) => rehearse::run(args, start_copy, context).await,
        MigrateCommand::Export(args) => export::run(&args, context).await,
        MigrateCommand::Verify(args) => verify::run(&args, context).await,
        MigrateCommand::Status(args) => status::run(&args, context).await,
        MigrateCommand::Gate(args) => gate::run(&args, context).await,
        MigrateCommand::Plan(args) => plan::run(&args, context).await,
        MigrateCommand::Rollback(command) => rollback::run(&command, context).await,
        MigrateCommand::Post(args) => post::run(&args, context).await,
    }
}

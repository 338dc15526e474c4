//! `kr migrate rollback plan`: lists the steps back to ZooKeeper from the current phase.

use kr_migrate::config::Stage;
use kr_migrate::convert::Settings;
use kr_migrate::model::Model;
use kr_migrate::prepared::Reach;
use kr_migrate::runbook::{Cluster, Lost, Runbook, needed_epoch, only_in_kraft, reached, rollback};
use kr_migrate::secrets::Mask;
use kr_migrate::source::logs::Logs;
use kr_migrate::source::metadata_log::MetadataLog;

use super::access::AccessArgs;
use super::config::create_files;
use super::evidence::logs;
use super::folder::{FolderArg, FolderOptions, without_folder};
use super::metadata::MetadataArgs;
use super::plan::Planner;
use super::properties::PropertiesArgs;
use super::runbook::{Circumstances, RunbookArgs, ShowArgs, show, without_controllers};
use super::source::{SourceArgs, TargetArgs};
use crate::commands::prelude::*;

declare!("migrate rollback plan" | "migrate rollback epoch", selects: Cluster, needs: []);

const EXAMPLES: &str = "Examples:
  kr migrate rollback plan migration
  kr migrate rollback plan --properties 'before/*/server.properties' --zk-data /var/lib/zookeeper
  kr migrate rollback plan --properties 'before/*' --from dual-write -c prod --report rollback.sh

Use the folder, or the files from before the migration. With access to ZooKeeper, the command detects the phase that the
migration has reached.";

const EPOCH_HELP: &str = "Run this when all KRaft controllers are stopped, before you delete /controller. Partitions elect no leaders under a
controller with a lower epoch than theirs.

Examples:
  kr migrate rollback epoch --zookeeper zk1:2181/kafka
  kr migrate rollback epoch --zookeeper zk1:2181/kafka -o name

With -o name, the output is empty if nothing has to be changed.";

/// Verbs of `kr migrate rollback`.
#[derive(Debug, Subcommand)]
pub enum RollbackCommand {
    /// Print the steps back to ZooKeeper, and what would be lost
    ///
    /// Lists the commands that return the cluster to ZooKeeper mode from its current phase, or from the phase in
    /// --from. Runs none of them. Use --report to save them as Markdown, a shell script or an Ansible playbook.
    Plan(Box<RollbackArgs>),
    /// Show the value that /controller_epoch needs before a broker takes over
    ///
    /// Compares /controller_epoch with the controller epochs of the partitions in ZooKeeper. Prints a new value if
    /// the current one is too low, and does not write it.
    Epoch(Box<EpochArgs>),
}

/// Arguments of `kr migrate rollback epoch`.
#[derive(Debug, Args)]
#[command(after_help = EPOCH_HELP)]
#[command(group = super::zookeeper::connection_options().arg("zk_jaas"))]
pub struct EpochArgs {
    #[command(flatten)]
    source: SourceArgs,
}

/// A value that `/controller_epoch` needs.
#[derive(Debug, Serialize, JsonSchema)]
struct Epoch {
    /// Value to set.
    epoch: i32,
}

impl Item for Epoch {
    const KIND: &'static str = "kr.migrate.rollback-epoch/v1";

    fn write(items: &[Self], page: &mut Page) {
        match items {
            [] => page.line("/controller_epoch is high enough"),
            some => {
                some.iter().for_each(|item| page.line(&format!("set /controller_epoch to {}", item.epoch)))
            }
        }
    }

    fn name(&self) -> String {
        self.epoch.to_string()
    }
}

published!(Epoch, "migrate rollback epoch");

async fn epoch(args: &EpochArgs, context: &mut Context) -> Result<Exit, CliError> {
    let tree = args.source.tree(context).await?.tree;
    let needed = needed_epoch(&Model::read(&tree)).map(|epoch| Epoch { epoch });
    context.show(&Report::of(needed.into_iter().collect()))
}

/// Arguments of `kr migrate rollback plan`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES, mut_arg("controller_config", without_controllers))]
#[command(mut_arg("files", without_folder))]
pub struct RollbackArgs {
    #[command(flatten)]
    folder: FolderArg,
    /// Last phase that was started [default: detected from ZooKeeper]
    #[arg(long, value_enum, value_name = "PHASE")]
    from: Option<From>,
    #[command(flatten)]
    properties: PropertiesArgs,
    #[command(flatten)]
    source: SourceArgs,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    metadata: MetadataArgs,
    #[command(flatten)]
    runbook: RunbookArgs,
    /// Logs of the brokers: estimate times from the restarts in them
    #[arg(long, value_name = "FILES", num_args = 1.., add = Names::Paths)]
    logs: Vec<String>,
    #[command(flatten)]
    show: ShowArgs,
}

/// Phase that the migration has reached.
#[derive(Clone, Copy, Debug, ValueEnum)]
enum From {
    /// Controllers are set up
    Controllers,
    /// Brokers run in migration mode
    Brokers,
    /// Some brokers run in KRaft mode
    DualWrite,
    /// Controllers have left migration mode
    Final,
}

impl std::convert::From<From> for Stage {
    fn from(from: From) -> Self {
        match from {
            From::Controllers => Self::Controllers,
            From::Brokers => Self::Migrate,
            From::DualWrite => Self::Kraft,
            From::Final => Self::Finalize,
        }
    }
}

/// Runs a subcommand of `kr migrate rollback`.
pub async fn run(command: &RollbackCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        RollbackCommand::Plan(args) => plan(args, context).await,
        RollbackCommand::Epoch(args) => epoch(args, context).await,
    }
}

/// Prints the steps back to ZooKeeper, from the phase in `--from` or else the one that was reached. Notes the metadata
/// that would be lost, if both ZooKeeper and the metadata log are given.
async fn plan(args: &RollbackArgs, context: &mut Context) -> Result<Exit, CliError> {
    let reach = if args.from.is_some() { Reach::AsPrepared } else { Reach::Cluster };
    let runbook = match args.folder.resolve(reach, context)? {
        Some(options) => runbook_from_folder(args, options, context).await?,
        None => runbook_from_options(args, context).await?,
    };
    let folder = runbook.variables.access.folder.as_ref().and(args.folder.path.as_deref());
    show(runbook, Circumstances { folder, ..Circumstances::default() }, &args.show, context)
}

async fn runbook_from_folder(
    args: &RollbackArgs,
    options: FolderOptions,
    context: &mut Context,
) -> Result<Runbook, CliError> {
    let FolderOptions { inputs: input_args, layout, machines, .. } = options;
    let inputs = input_args.read(context).await?;
    let from = starting_stage(args, inputs.model(), inputs.log.as_ref())?;

    let files = input_args.open_folder.as_ref().map(|open| open.folder.absolute().display().to_string());
    let runbook_args = RunbookArgs { layout, machines, files: files.unwrap_or_default() };
    let planner = Planner::derive(&input_args, &runbook_args, &inputs, context).await?;
    let restart_seconds = inputs.facts().logs.and_then(Logs::restart_seconds);
    let cluster = Cluster { restart_seconds, ..planner.cluster(inputs.model()) };
    runbook_with_losses(&cluster, from, inputs.log.as_ref(), &inputs.settings)
}

async fn runbook_from_options(args: &RollbackArgs, context: &mut Context) -> Result<Runbook, CliError> {
    let source = if args.source.has_tree() { Some(args.source.tree(context).await?) } else { None };
    let model = source.as_ref().map(|source| Model::read(&source.tree));
    let log = args.metadata.read_if_given(context).await?;
    let from = starting_stage(args, model.as_ref(), log.as_ref())?;

    let voters = args.runbook.controllers(&args.metadata, context).await?;
    let settings = args.target.settings(&args.source, context)?;
    let jaas = args.properties.jaas_files(args.source.zookeeper.zk_jaas.as_deref())?;
    let config = args.runbook.layout.options(&args.target, &settings, voters, model.as_ref(), jaas);
    let mut files = create_files(&args.properties.read(context)?, &config, &Mask::default())?;
    // A finalized migration has no way back, which `rollback` reports below.
    if files.is_proposed && from != Stage::Finalize {
        return Err(CliError::usage("cannot determine the hosts of the controllers").hint(
            "specify them with --voters ID@HOST:PORT,..., the directory of their files with --files DIR, or running ones \
        with --controllers HOST:PORT",
        ));
    }
    args.runbook.adopt_written(&mut files)?;

    let access = AccessArgs { source: &args.source, target: &args.target, metadata: &args.metadata };
    let cluster = Cluster {
        files: &files,
        directory: &args.runbook.files,
        model: model.as_ref(),
        blockers: &[],
        has_old_names: args.runbook.has_old_names(),
        restart_seconds: logs(&args.logs)?.and_then(|logs| logs.restart_seconds()),
        access: &access.access(&files, context),
    };
    runbook_with_losses(&cluster, from, log.as_ref(), &settings)
}

/// Returns the steps of the rollback, with notes on the metadata that it would lose.
fn runbook_with_losses(
    cluster: &Cluster<'_>,
    from: Stage,
    log: Option<&MetadataLog>,
    settings: &Settings,
) -> Result<Runbook, CliError> {
    let mut runbook = rollback(cluster, from).map_err(|impossible| {
        CliError::new(Kind::Condition, impossible.to_string())
            .hint("restoring a ZooKeeper backup would lose all metadata changes made since the backup")
    })?;

    match log.zip(cluster.model) {
        Some((log, model)) => {
            let lost = only_in_kraft(log, model, settings);
            runbook.cautions = [notes_on(&lost), runbook.cautions].concat();
        }
        None => {
            let note = "not checked: metadata that exists only in KRaft and would be lost; specify ZooKeeper and --metadata-dir";
            runbook.notes.push(note.to_owned());
        }
    }
    Ok(runbook)
}

/// Returns the stage from which to roll back: that of `--from`, or else the one that the migration has reached.
fn starting_stage(
    args: &RollbackArgs,
    model: Option<&Model>,
    log: Option<&MetadataLog>,
) -> Result<Stage, CliError> {
    if let Some(from) = args.from {
        return Ok(Stage::from(from));
    }

    let Some(model) = model else {
        let error = CliError::usage("cannot determine the phase of the migration");
        return Err(error.hint("specify ZooKeeper with --zk-data DIR, or the last phase with --from PHASE"));
    };
    let error = CliError::new(Kind::Condition, "no migration is running: /migration does not exist");
    reached(model, log).ok_or(error.hint("to read the steps in advance, add --from dual-write"))
}

/// Returns a note for everything that a rollback would lose or might lose.
fn notes_on(lost: &Lost) -> Vec<String> {
    if *lost == Lost::default() {
        return vec!["ZooKeeper contains everything that the metadata log contains".to_owned()];
    }
    let things = lost.things.iter().map(|thing| format!("exists only in KRaft and would be lost: {thing}"));
    things.chain(lost.open.iter().map(|why| format!("not compared and possibly lost: {why}"))).collect()
}

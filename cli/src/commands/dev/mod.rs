//! `kr dev`: a local cluster on this machine.
//!
//! `up` runs the supervisor of `kr-devcluster` in this process, or in its own process with `-d`. The other subcommands
//! use its control socket, or read its files.

mod acls;
mod add_user;
mod chaos;
mod clients;
mod cluster_file;
mod clusters;
mod container;
mod degrade;
mod detach;
mod down;
mod env;
mod export;
mod fixture;
mod foreground;
mod foreign_settings;
mod global_options;
mod import;
mod launch;
mod list;
mod logs;
mod node;
mod other_target;
mod partition;
mod process;
mod ready;
mod rebalance;
mod registry_args;
mod renew;
mod restart;
mod rules;
mod run;
mod security_args;
mod selection;
mod selector_args;
mod set_option;
mod shape_args;
mod snapshot;
mod status;
mod test_data;
mod trace;
mod trace_text;
mod transfer;
mod up;

use kr_devcluster::{Action, DiskFault};

use self::shape_args::ShapeArgs;
use crate::commands::prelude::*;
use crate::dev_clusters::ClusterFromMetadata;
use clusters::NameArgs;
use process::{FaultArgs, NodesArgs};

pub use global_options::{unused_options, warn_of_unused_options};

/// Verbs of `kr dev`.
#[derive(Debug, Subcommand)]
pub enum DevCommand {
    /// Start a cluster, or restart a stopped one with its data
    #[command(after_help = "\
Examples:
  kr dev up -d
  kr dev up -d --nodes 1 --topic orders:3
  kr dev up -d --name secured --secure scram")]
    Up(up::UpArgs),
    /// Stop a cluster and keep its data
    #[command(after_help = "Examples:\n  kr dev down\n  kr dev down --all --delete")]
    Down(down::DownArgs),
    /// Run a command with a temporary cluster
    #[command(
        after_help = "Examples:\n  kr dev run -- pytest\n  kr dev run --chaos -- ./run-tests\n  kr dev run --chaos --restarts 3 -- ./process-orders"
    )]
    Run(run::RunArgs),
    /// Give a test fixture a cluster that ends with the process of the tests
    #[command(subcommand)]
    Fixture(fixture::FixtureCommand),
    /// Show the state of a cluster and its nodes
    #[command(after_help = "Examples:\n  kr dev status\n  kr dev status --watch")]
    Status(status::StatusArgs),
    /// Print environment variables for clients of a cluster
    #[command(after_help = "Examples:\n  kr dev env\n  kr dev env --user alice")]
    Env(env::EnvArgs),
    /// List local clusters
    #[command(after_help = "Examples:\n  kr dev list")]
    List,
    /// Add and remove nodes of a running cluster, or replace their disks
    #[command(subcommand)]
    Node(node::NodeCommand),
    /// Save the state of a cluster, and start clusters from it
    #[command(subcommand)]
    Snapshot(snapshot::SnapshotCommand),
    /// Show the logs of nodes
    #[command(after_help = "Examples:\n  kr dev logs --follow\n  kr dev logs 2 --tail 50")]
    Logs(logs::LogsArgs),
    /// Print the requests of clients as they happen
    Trace(trace::TraceArgs),
    /// List clients with their rates and their common mistakes
    Clients(clients::ClientsArgs),
    /// Inject errors, delays and lost responses into requests
    #[command(subcommand)]
    Fault(rules::RuleCommand),
    /// Kill nodes without a clean shutdown
    #[command(after_help = "Examples:\n  kr dev kill 2\n  kr dev kill @leader:orders-0 --for 10s")]
    Kill(FaultArgs),
    /// Shut nodes down cleanly
    #[command(after_help = "Examples:\n  kr dev stop 2\n  kr dev stop @controller --wait")]
    Stop(FaultArgs),
    /// Kill nodes and drop the data that they have not flushed to disk
    #[command(after_help = "Examples:\n  kr dev power-off @rack:a --for 10s")]
    PowerOff(FaultArgs),
    /// Start nodes that are down
    #[command(after_help = "Examples:\n  kr dev start 2 --wait")]
    Start(NodesArgs),
    /// Freeze nodes while their connections stay open
    #[command(after_help = "Examples:\n  kr dev pause @coordinator:billing --for 20s")]
    Pause(FaultArgs),
    /// Resume paused nodes
    #[command(after_help = "Examples:\n  kr dev resume 2")]
    Resume(NodesArgs),
    /// Cut the network between nodes; clients still reach all of them
    Partition(partition::PartitionArgs),
    /// Delay the network between nodes
    Slow(degrade::SlowArgs),
    /// Make writes to the disks of nodes fail for lack of space
    FillDisk(degrade::DiskArgs),
    /// Make reads and writes on the disks of nodes fail
    FailDisk(degrade::DiskArgs),
    /// Force groups to rebalance
    Rebalance(rebalance::RebalanceArgs),
    /// Undo all faults: restore links and disks, resume and start nodes, remove fault rules
    #[command(after_help = "Examples:\n  kr dev heal --wait")]
    Heal(partition::HealArgs),
    /// Show the ACLs that clients needed on a cluster with --learn-acls
    Acls(acls::AclsArgs),
    /// Add a user with its credentials and client files to a secured cluster
    AddUser(add_user::AddUserArgs),
    /// Replace the certificate of the brokers without a restart
    Renew(renew::RenewArgs),
    /// Write a cluster for Apache Kafka: as properties, a Compose file or Strimzi resources
    Export(export::ExportArgs),
    /// Start a cluster on copies of Apache Kafka's log directories
    Import(import::ImportArgs),
    /// Runs the cluster that `up -d` starts
    #[command(hide = true)]
    Supervise(NameArgs),
}

/// Starts a cluster from a metadata snapshot, as `kr dev up` does.
pub async fn up_seeded(seeded: ClusterFromMetadata, context: &mut Context) -> Result<Exit, CliError> {
    context.dev_cluster.get_or_init(|| seeded.name.clone());
    let args = up::UpArgs {
        name: NameArgs { name: Some(seeded.name) },
        shape: ShapeArgs::default(),
        files: cluster_file::FileArgs::default(),
        port: seeded.port,
        metadata: Some(seeded.metadata),
        copy_of: seeded.cluster_id,
        container: false,
        ephemeral: false,
        fresh: true,
        detach: seeded.detach,
        wait: None,
        ready_fd: None,
    };
    up::run(args, context).await
}

/// Runs a verb of `kr dev`.
pub async fn run(command: DevCommand, context: &mut Context) -> Result<Exit, CliError> {
    if matches!(&command, DevCommand::Down(args) if args.all) {
        global_options::warn_of_selection_with_all(context);
    }
    match command {
        DevCommand::Up(mut args) => {
            args.name.resolve(context)?;
            up::run(args, context).await
        }
        DevCommand::Down(args) => down::run(args, context).await,
        DevCommand::Status(args) => status::run(args, context).await,
        DevCommand::Env(args) => env::run(&args, context),
        DevCommand::Run(args) => run::run(args, context).await,
        DevCommand::Fixture(command) => Box::pin(fixture::run(command, context)).await,
        DevCommand::Logs(args) => logs::run(args, context).await,
        DevCommand::Trace(args) => trace::run(args, context).await,
        DevCommand::Clients(args) => clients::run(args, context).await,
        DevCommand::Acls(args) => acls::run(&args, context),
        DevCommand::AddUser(args) => add_user::run(args, context).await,
        DevCommand::Renew(args) => renew::run(args, context).await,
        DevCommand::Export(args) => export::run(args, context).await,
        DevCommand::Import(args) => import::run(args, context).await,
        DevCommand::Node(command) => node::run(command, context).await,
        DevCommand::Snapshot(command) => Box::pin(snapshot::run(command, context)).await,
        DevCommand::List => list::run(context),
        DevCommand::Kill(args) => process::inject(Action::Kill, args, context).await,
        DevCommand::Stop(args) => process::inject(Action::Stop, args, context).await,
        DevCommand::PowerOff(args) => process::inject(Action::PowerOff, args, context).await,
        DevCommand::Start(args) => process::undo(Action::Start, args, context).await,
        DevCommand::Pause(args) => process::inject(Action::Pause, args, context).await,
        DevCommand::Resume(args) => process::undo(Action::Resume, args, context).await,
        DevCommand::Partition(args) => partition::run(args, context).await,
        DevCommand::Slow(args) => degrade::slow(args, context).await,
        DevCommand::FillDisk(args) => degrade::disk(DiskFault::Full, args, context).await,
        DevCommand::FailDisk(args) => degrade::disk(DiskFault::Failed, args, context).await,
        DevCommand::Rebalance(args) => rebalance::run(args, context).await,
        DevCommand::Fault(command) => rules::run(command, context).await,
        DevCommand::Heal(args) => partition::heal(args, context).await,
        DevCommand::Supervise(_) => detach::supervise(context).await,
    }
}

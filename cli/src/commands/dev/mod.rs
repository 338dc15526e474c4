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
mod declared_topics;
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
mod record_files;
mod refusals;
mod renew;
mod restart;
mod rules;
mod run;
mod selection;
mod selector_args;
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
use crate::context::dev_clusters::ClusterFromMetadata;
use clusters::NameArgs;
use process::{FaultArgs, NodesArgs};

pub use global_options::{unused_options, warn_of_unused_options};

declare!("dev supervise", selects: DevCluster, needs: []);

/// Verbs of `kr dev`.
#[derive(Debug, Subcommand)]
pub enum DevCommand {
    /// Start a cluster, or restart a stopped one with its data
    ///
    /// A new cluster has three brokers on ports from 9092, and runs in the foreground until Ctrl-C. With
    /// -d, the command returns when the cluster is ready, and `kr dev down` stops it. The cluster gets a
    /// context, which becomes the current one only if there is none.
    #[command(after_help = "\
Examples:
  kr dev up -d
  kr dev up -d --nodes 1 --topic orders:3
  kr dev up -d --file kafka.yaml
  kr dev up -d --fresh --port 9192
  kr dev up -d --name secured --secure scram")]
    Up(up::UpArgs),
    /// Stop a cluster and keep its data
    ///
    /// `kr dev up` starts the cluster again with its topics and records. With --delete, or if the cluster
    /// is ephemeral, its data and context are removed. To stop single nodes, use `kr dev stop`.
    #[command(after_help = "Examples:\n  kr dev down\n  kr dev down --all --delete")]
    Down(down::DownArgs),
    /// Run a command with a temporary cluster
    ///
    /// Starts a cluster on free ports, runs the command, and then deletes the cluster. The command gets the
    /// variables of `kr dev env`, such as KAFKA_BOOTSTRAP_SERVERS. Its exit code becomes that of kr. If it
    /// fails, kr lists the requests that the cluster has refused.
    #[command(
        after_help = "Examples:\n  kr dev run -- pytest\n  kr dev run --file kafka.yaml -- pytest\n  kr dev run --chaos -- ./run-tests\n  kr dev run --chaos --restarts 3 -- ./process-orders"
    )]
    Run(run::RunArgs),
    /// Give a test fixture a cluster that ends with the process of the tests
    ///
    /// Fixtures of test frameworks call these commands to start a cluster and to clean up after each test.
    /// To run tests without such a fixture, use `kr dev run`.
    #[command(subcommand)]
    Fixture(fixture::FixtureCommand),
    /// Show the state of a cluster and its nodes
    ///
    /// Shows the roles, state and port of each node, and the active faults. It also succeeds for a stopped
    /// cluster. To see all local clusters, use `kr dev list`.
    #[command(after_help = "Examples:\n  kr dev status\n  kr dev status --watch")]
    Status(status::StatusArgs),
    /// Print environment variables for clients of a cluster
    ///
    /// Prints export statements for your shell to evaluate, with variables such as KAFKA_BOOTSTRAP_SERVERS.
    /// For a secured cluster, they include the credentials of admin, or of the user in --user. `kr dev run`
    /// sets the same variables for one command.
    #[command(after_help = "Examples:\n  kr dev env\n  kr dev env --user alice")]
    Env(env::EnvArgs),
    /// List local clusters
    ///
    /// Shows all your clusters, running or stopped, with their bootstrap servers. For the nodes of one
    /// cluster, use `kr dev status`.
    #[command(after_help = "Examples:\n  kr dev list")]
    List,
    /// Add and remove nodes of a running cluster, or replace their disks
    ///
    /// Use these commands to rehearse scaling and the loss of a disk. The changes are permanent. To take a
    /// node down for a while, use `kr dev stop` or `kr dev kill`.
    #[command(subcommand)]
    Node(node::NodeCommand),
    /// Save the state of a cluster, and start clusters from it
    ///
    /// A snapshot is a named copy of the nodes, settings and data of a cluster. Save test data once with
    /// `kr dev snapshot save`, and start each test run from it with `kr dev run --snapshot NAME`.
    #[command(subcommand)]
    Snapshot(snapshot::SnapshotCommand),
    /// Show the logs of nodes
    ///
    /// Merges the log messages of all nodes by time, unless you name some nodes. It also works for a
    /// stopped cluster. To see the requests of clients, use `kr dev trace`.
    #[command(after_help = "Examples:\n  kr dev logs --follow\n  kr dev logs 2 --tail 50")]
    Logs(logs::LogsArgs),
    /// Print the requests of clients as they happen
    ///
    /// Prints one line for each request when it ends. By default, requests of kr itself and between nodes
    /// are left out; see --from. With -n, exits with 3 if the trace ends before that many requests. For a
    /// summary per client, use `kr dev clients`.
    Trace(trace::TraceArgs),
    /// List clients with their rates and their common mistakes
    ///
    /// By default, includes clients that disconnected in the last 15 minutes. With --fail-on warning, exits
    /// with 3 if a client has a finding, such as producing without idempotence. To see single requests, use
    /// `kr dev trace`.
    Clients(clients::ClientsArgs),
    /// Inject errors, delays and lost responses into requests
    ///
    /// A rule selects requests, for example by API, topic or client, and says what happens to them. Add one
    /// with `kr dev fault add`, and check that it fired with `kr dev fault wait`. `kr dev heal` removes all
    /// rules.
    #[command(subcommand)]
    Fault(rules::RuleCommand),
    /// Kill nodes without a clean shutdown
    ///
    /// Simulates a crash: the nodes do not hand over their partitions, but keep all data that they wrote.
    /// They stay down until `kr dev start` or the end of --for. To lose unflushed data too, use
    /// `kr dev power-off`.
    #[command(after_help = "Examples:\n  kr dev kill 2\n  kr dev kill '@leader:orders-0' --for 10s")]
    Kill(FaultArgs),
    /// Shut nodes down cleanly
    ///
    /// Simulates planned maintenance with a controlled shutdown. The nodes stay down until `kr dev start`
    /// or the end of --for. To stop the whole cluster, use `kr dev down`.
    #[command(after_help = "Examples:\n  kr dev stop 2\n  kr dev stop '@controller' --wait")]
    Stop(FaultArgs),
    /// Kill nodes and drop the data that they have not flushed to disk
    ///
    /// Simulates a power failure. If it hits all replicas of a partition, even records acknowledged with
    /// acks=all can be lost. The nodes stay down until `kr dev start` or the end of --for.
    #[command(after_help = "Examples:\n  kr dev power-off '@rack:a' --for 10s")]
    PowerOff(FaultArgs),
    /// Start nodes that are down
    ///
    /// Brings nodes back with their data after `kr dev stop`, `kr dev kill` or `kr dev power-off`. To start
    /// a cluster that is stopped as a whole, use `kr dev up`.
    #[command(after_help = "Examples:\n  kr dev start 2 --wait")]
    Start(NodesArgs),
    /// Shut nodes down cleanly and start them again
    ///
    /// The nodes keep their data and ports, and restart at the same time. For a rolling restart, restart one
    /// node at a time with --wait. To change the options of a cluster, use `kr dev down` and `kr dev up`.
    #[command(
        after_help = "Examples:\n  kr dev restart 2 --wait\n  kr dev restart '@controller'\n  kr dev restart"
    )]
    #[command(mut_arg("targets", |targets| targets.required(false).default_value("all")))]
    Restart(NodesArgs),
    /// Freeze nodes while their connections stay open
    ///
    /// Simulates a long garbage collection pause: requests get no response, so clients and other nodes time
    /// out. The nodes stay frozen until `kr dev resume` or the end of --for.
    #[command(after_help = "Examples:\n  kr dev pause '@coordinator:billing' --for 20s")]
    Pause(FaultArgs),
    /// Resume paused nodes
    ///
    /// The nodes continue where `kr dev pause` froze them, without a restart. For nodes that are down, use
    /// `kr dev start`.
    #[command(after_help = "Examples:\n  kr dev resume 2")]
    Resume(NodesArgs),
    /// Cut the network between nodes; clients still reach all of them
    ///
    /// Each argument is a group of nodes that can still reach each other. A single group is cut off from
    /// all other nodes. The links stay cut until `kr dev heal` or the end of --for.
    Partition(partition::PartitionArgs),
    /// Delay the network between nodes
    ///
    /// By default, adds 50ms in each direction between these nodes and all others. The delay lasts until
    /// `kr dev heal` or the end of --for. To delay the requests of clients, use `kr dev fault add`.
    Slow(degrade::SlowArgs),
    /// Make writes to the disks of nodes fail for lack of space
    ///
    /// The errors are simulated, so your real disk is not filled. As in Apache Kafka, a log directory goes
    /// offline at its first error, and a node exits if that is its first directory. Such a node starts
    /// again after `kr dev heal` or the end of --for.
    FillDisk(degrade::DiskArgs),
    /// Make reads and writes on the disks of nodes fail
    ///
    /// Affects all log directories unless you use --log-dir. As in Apache Kafka, a log directory goes
    /// offline at its first error, and a node exits if that is its first directory. Such a node starts
    /// again after `kr dev heal` or the end of --for.
    FailDisk(degrade::DiskArgs),
    /// Force groups to rebalance
    ///
    /// At their next heartbeat, members of a classic group must rejoin, and those of other groups must give
    /// up their partitions or tasks. They usually get the same ones back; see `kr group describe`. With
    /// --evict, one member loses its partitions as after a session timeout, and rejoins when the others
    /// have had them for a second.
    Rebalance(rebalance::RebalanceArgs),
    /// Undo all faults: restore links and disks, resume and start nodes, remove fault rules
    ///
    /// Returns without waiting for the cluster to recover. With --wait, exits with 3 if the cluster is not
    /// ready in time or partitions stay offline. `kr dev status` lists the active faults.
    #[command(after_help = "Examples:\n  kr dev heal --wait")]
    Heal(partition::HealArgs),
    /// Show the ACLs that clients needed on a cluster with --learn-acls
    ///
    /// Start the cluster with `kr dev up --learn-acls`, and run your application first. Generated names
    /// become prefixes unless you use --exact. Save the output as JSON, and add the ACLs to a cluster with
    /// `kr acl add --file FILE`.
    Acls(acls::AclsArgs),
    /// Add a user with its credentials and client files to a secured cluster
    ///
    /// Generates a password or certificate; a user that exists keeps its credentials. A new user has no
    /// ACLs, so add them with `kr acl add`. To connect as the user, see `kr dev env`.
    AddUser(add_user::AddUserArgs),
    /// Replace the certificate of the brokers without a restart
    ///
    /// Use it to test certificate rotation on a cluster from `kr dev up --secure MODE`. Established
    /// connections stay open. The certificate authority and the certificates of clients do not change.
    Renew(renew::RenewArgs),
    /// Write a cluster for Apache Kafka: as properties, a Compose file or Strimzi resources
    ///
    /// Writes the files to a new or empty directory, and prints the commands that start Kafka with them.
    /// Records are included only with --data. The files can contain passwords and keys, so only you can
    /// read them. For the opposite direction, use `kr dev import`.
    Export(export::ExportArgs),
    /// Start a cluster on copies of Apache Kafka's log directories
    ///
    /// Copies the directories of stopped nodes, and starts the cluster as `kr dev up` does. The directories
    /// are only read, and the copy never connects to the original nodes. To copy topics from a running
    /// cluster, use `kr copy`.
    Import(import::ImportArgs),
    /// Runs the cluster that `up -d` starts
    ///
    /// This command is internal, and reads its options from standard input. Use `kr dev up` instead.
    #[command(hide = true)]
    Supervise(NameArgs),
}

impl DevCommand {
    /// Returns false for the verbs that ignore `-c`.
    fn selects_one_cluster(&self) -> bool {
        match self {
            Self::Down(args) => !args.all,
            Self::Run(_)
            | Self::List
            | Self::Fixture(fixture::FixtureCommand::Start(_))
            | Self::Snapshot(snapshot::SnapshotCommand::List | snapshot::SnapshotCommand::Delete(_)) => false,
            _ => true,
        }
    }
}

/// Starts a cluster from a metadata snapshot, as `kr dev up` does.
pub async fn up_seeded(seeded: ClusterFromMetadata, context: &mut Context) -> Result<Exit, CliError> {
    context.ui.dev_cluster.get_or_init(|| seeded.name.clone());
    let existing = crate::context::dev_clusters::cluster_directory(context, &seeded.name)?.state();
    if matches!(existing, Ok(Some(state)) if !state.is_copy || state.is_imported) {
        return Err(CliError::usage(format!("cluster \"{}\" exists, and is no rehearsal", seeded.name))
            .hint("choose another --name"));
    }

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
    if command.selects_one_cluster() {
        selection::enter_data_directory(context);
    }
    match command {
        DevCommand::Up(args) => up::run_with_files(args, context).await,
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
        DevCommand::List => list::run(context).await,
        DevCommand::Kill(args) => process::inject(Action::Kill, args, context).await,
        DevCommand::Stop(args) => process::inject(Action::Stop, args, context).await,
        DevCommand::PowerOff(args) => process::inject(Action::PowerOff, args, context).await,
        DevCommand::Start(args) => process::undo(Action::Start, args, context).await,
        DevCommand::Restart(args) => process::restart(args, context).await,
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

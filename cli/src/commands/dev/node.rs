//! `kr dev node add|remove|replace-disk`: changes the nodes of a running cluster.

use kr_devcluster::{
    ChangedNode, DeletionProof, NewNode, NodeChange, NodeChangeError, NodeView, RUN_PREFIX, RemoteError,
};

use super::clusters::{WhichArgs, existing, ready_timeout, remote_error, running};
use super::shape_args::note_unused_properties;
use super::up::register_context;
use crate::args::ConfirmArgs;
use crate::change::confirm::{Question, confirm};
use crate::commands::prelude::*;
use crate::inputs::dev_options::set_option::{self, Property};

declare!("dev node add" | "dev node remove" | "dev node replace-disk", selects: DevCluster, needs: []);

const ADD_EXAMPLES: &str = "\
Examples:
  kr dev node add
  kr dev node add --id 7 --rack c --set log.retention.ms=1h
  kr dev node add --roles controller";

const REMOVE_EXAMPLES: &str = "\
Examples:
  kr dev node remove 4";

const REPLACE_EXAMPLES: &str = "\
Examples:
  kr dev node replace-disk 2 --yes";

/// Verbs of `kr dev node`.
#[derive(Debug, Subcommand)]
pub enum NodeCommand {
    /// Add a broker or a controller
    ///
    /// Adds a broker unless you use --roles. A new broker has no replicas; move some to it with
    /// `kr reassign plan add`. A new controller is an observer until `kr quorum add` makes it a voter.
    #[command(after_help = ADD_EXAMPLES)]
    Add(AddNodeArgs),
    /// Stop and unregister a node, and delete its directories
    ///
    /// The node must have no replicas and must not be a voter. Otherwise, the error lists the commands to
    /// run first. See `kr reassign plan drain` and `kr quorum remove`.
    #[command(after_help = REMOVE_EXAMPLES)]
    Remove(RemoveNodeArgs),
    /// Restart a node with empty directories, as after the loss of its disks
    ///
    /// A broker copies its replicas from the others. A voter becomes an observer, because its new directory
    /// has another id; continue with `kr quorum remove` and `kr quorum add`. Requires --unsafe if records
    /// or the majority of the quorum would be lost.
    #[command(after_help = REPLACE_EXAMPLES)]
    ReplaceDisk(ReplaceDiskArgs),
}

/// Arguments of `kr dev node add`.
#[derive(Debug, Args)]
pub struct AddNodeArgs {
    #[command(flatten)]
    name: WhichArgs,

    /// Roles of the node, as in process.roles; a controller needs a dynamic quorum
    #[arg(long, value_enum, value_name = "ROLE,...", value_delimiter = ',', default_value = "broker")]
    roles: Vec<RoleArg>,

    /// Id of the node [default: the next one; from 101 for a controller]
    #[arg(long, value_name = "ID", value_parser = clap::value_parser!(i32).range(0..))]
    #[arg(add = Names::FreeText)]
    id: Option<i32>,

    /// Rack of a broker [default: the rack with the fewest brokers]
    #[arg(long, value_name = "RACK", add = Names::DevRacks)]
    rack: Option<String>,

    /// Port of the broker, or of a node that is only a controller; 0 selects any [default: the next free one]
    #[arg(long, value_name = "PORT")]
    port: Option<u16>,

    /// Set a Kafka property on this node; may be repeated
    #[arg(long = "set", value_name = "KEY=VALUE", add = Names::Pairs(&Names::BrokerConfigs))]
    set: Vec<Property>,
}

/// `--roles`
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum RoleArg {
    /// Hosts partitions
    Broker,
    /// Can become a voter of the metadata quorum
    Controller,
    /// Both
    Combined,
}

/// Arguments of `kr dev node remove`.
#[derive(Debug, Args)]
pub struct RemoveNodeArgs {
    /// Id of the node
    #[arg(value_name = "NODE", add = Names::DevNodes, add = Dash::PipedNames)]
    node: i32,

    #[command(flatten)]
    name: WhichArgs,
}

/// Arguments of `kr dev node replace-disk`.
#[derive(Debug, Args)]
pub struct ReplaceDiskArgs {
    /// Id of the node
    #[arg(value_name = "NODE", add = Names::DevNodes, add = Dash::PipedNames)]
    node: i32,

    #[command(flatten)]
    name: WhichArgs,

    /// Replace it even if records or the majority of the quorum are lost
    #[arg(long = "unsafe")]
    allow_data_loss: bool,

    #[command(flatten)]
    confirm: ConfirmArgs,
}

/// A node that was added, was removed, or got a new disk.
#[derive(Debug, Serialize, JsonSchema)]
struct ChangedNodeRow {
    #[serde(flatten)]
    node: NodeView,
    /// Addresses for clients after the change.
    bootstrap_servers: String,
}

impl Item for ChangedNodeRow {
    const KIND: &'static str = "kr.dev.node/v1";
    const COLUMNS: Columns<Self> = &[
        ("NODE", |row| Cell::number(row.node.id)),
        ("ROLES", |row| Cell::text(&row.node.roles)),
        ("RACK", |row| Cell::text_or_dash(row.node.rack.as_deref())),
        ("STATE", |row| Cell::text(&row.node.state)),
        ("PORT", |row| Cell::maybe(row.node.broker_port.or(row.node.controller_port))),
        ("QUORUM", |row| Cell::text_or_dash(row.node.quorum.as_deref())),
    ];
}

published!(ChangedNodeRow, "dev node add", "dev node remove", "dev node replace-disk");

/// Runs a verb of `kr dev node`.
pub async fn run(command: NodeCommand, context: &mut Context) -> Result<Exit, CliError> {
    let timeout = ready_timeout(None, context);
    let (name, outcome) = match command {
        NodeCommand::Add(args) => {
            let name = args.name.name(context)?;
            let remote = running(context, &name)?;
            let node = new_node(args, context)?;
            (name, changed_node(remote.add_node(node, timeout).await))
        }
        NodeCommand::Remove(args) => {
            let proof = args.name.deletion_proof(context)?;
            let change = NodeChange::Remove { node: args.node };
            (proof.cluster_dir().name(), delete_data(&proof, change, context).await?)
        }
        NodeCommand::ReplaceDisk(args) => {
            let proof = args.name.deletion_proof(context)?;
            let change = confirm_replacement(&args, &proof, context).await?;
            (proof.cluster_dir().name(), delete_data(&proof, change, context).await?)
        }
    };

    let (cluster_dir, state) = existing(context, &name)?;
    // A change can have happened although the cluster is not ready after it. `kr dev run` has no context.
    if !name.starts_with(RUN_PREFIX) || !state.ephemeral {
        register_context(&cluster_dir, &state, context)?;
    }
    let ChangedNode { node, notes, warnings } = outcome?;
    let exit =
        context.show(&Report::of(vec![ChangedNodeRow { node, bootstrap_servers: state.bootstrap() }]))?;
    warnings.iter().for_each(|warning| context.warning(warning));
    notes.iter().for_each(|note| context.status(note));
    Ok(exit)
}

fn new_node(mut args: AddNodeArgs, context: &mut Context) -> Result<NewNode, CliError> {
    let has = |role| args.roles.contains(&role) || args.roles.contains(&RoleArg::Combined);
    let is_broker = has(RoleArg::Broker);
    let is_controller = has(RoleArg::Controller);
    if args.rack.is_some() && !is_broker {
        return Err(CliError::usage("--rack has no effect here: only a broker has a rack"));
    }
    if args.set.iter().any(|set| set.node.is_some()) {
        return Err(CliError::usage(
            "--set applies only to the new node; leave out the node id before the key",
        ));
    }

    set_option::resolve(&mut args.set, context)?;
    note_unused_properties(&args.set, context);
    let properties = set_option::of_node(&args.set, None);
    Ok(NewNode { id: args.id, is_controller, is_broker, rack: args.rack, port: args.port, properties })
}

/// Checks the replacement of a disk, and asks the user.
async fn confirm_replacement(
    args: &ReplaceDiskArgs,
    proof: &DeletionProof,
    context: &mut Context,
) -> Result<NodeChange, CliError> {
    let change = NodeChange::ReplaceDisk { node: args.node, force: args.allow_data_loss };
    let name = proof.cluster_dir().name();
    let remote = running(context, &name)?;
    let is_dry_run = true;
    changed_node(remote.change_node(proof, change.clone(), is_dry_run, ready_timeout(None, context)).await)?;

    let (cluster_dir, state) = existing(context, &name)?;
    let names = state.node(args.node).map(|node| node.log_dir_names(state.log_dirs)).unwrap_or_default();
    let losses: Vec<_> =
        names.iter().map(|name| format!("all data in {}", cluster_dir.dir().join(name).display())).collect();
    let question = Question {
        action: &format!("replace the disk of node {}", args.node),
        effects: &losses,
        type_to_agree: None,
        without_person: "repeat with --yes",
    };
    confirm(context, &question, args.confirm.yes)?;
    Ok(change)
}

/// Sends a change that deletes the directories of a node. The outer error means that the cluster is not running.
async fn delete_data(
    proof: &DeletionProof,
    change: NodeChange,
    context: &mut Context,
) -> Result<Result<ChangedNode, CliError>, CliError> {
    let name = proof.cluster_dir().name();
    let remote = running(context, &name)?;
    let links = proof.cluster_dir().symlinks();
    let is_dry_run = false;
    let outcome =
        changed_node(remote.change_node(proof, change, is_dry_run, ready_timeout(None, context)).await);
    if let Ok(changed) = &outcome {
        context.status(format!("deleted the data of node {} of cluster \"{name}\"", changed.node.id));
    }
    if let Some(note) = links.removal_note() {
        context.status(&note);
    }
    Ok(outcome)
}

fn changed_node(
    outcome: Result<Result<ChangedNode, NodeChangeError>, RemoteError>,
) -> Result<ChangedNode, CliError> {
    outcome.map_err(remote_error)?.map_err(|error| {
        let kind = if error.is_unsafe { Kind::Refused } else { Kind::Failed };
        error.hints.into_iter().fold(CliError::new(kind, error.message), CliError::hint)
    })
}

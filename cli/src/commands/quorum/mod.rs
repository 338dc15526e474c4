//! `kr quorum`: manages the metadata quorum. One file per subcommand.

mod add;
mod remove;
mod status;

use kr_client::Route;
use kr_client::admin::QuorumStatus;
use kr_kafka::profile::MetadataStore;

use crate::commands::prelude::*;
use crate::output::hint::MIGRATION_HINT;

/// Verbs of `kr quorum`.
#[derive(Debug, Subcommand)]
pub enum QuorumCommand {
    /// Show the active controller, voters and observers with their lag
    ///
    /// Lag is the number of metadata records that a node is behind the active controller,
    /// and times are measured by its clock.
    /// `kr decode __cluster_metadata` prints the metadata log itself, with all elections.
    #[command(alias = "describe")]
    #[command(
        after_help = "Examples:\n  kr quorum status\n  kr quorum status --watch\n  kr quorum status -o csv --columns node,role,lag"
    )]
    Status,
    /// Promote an observer controller to voter
    ///
    /// The controller must be running and appear as an observer in `kr quorum status`. Its directory id and
    /// address are read from the cluster, so you do not need its configuration file. Requires kraft.version
    /// 1.
    #[command(alias = "add-controller")]
    Add(add::AddArgs),
    /// Remove a voter from the quorum
    ///
    /// Requires kraft.version 1, and --unsafe if the remaining voters would have no working majority. The
    /// last voter cannot be removed. The controller is not stopped, and stays registered unless you use
    /// --unregister or `kr controller unregister`.
    #[command(aliases = ["rm", "remove-controller"])]
    #[command(after_help = "Examples:\n  kr quorum remove 3 --dry-run")]
    Remove(remove::RemoveArgs),
}

/// Runs a subcommand of `kr quorum`.
pub async fn run(command: QuorumCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        QuorumCommand::Status => status::run(context).await,
        QuorumCommand::Add(args) => add::run(&args, context).await,
        QuorumCommand::Remove(args) => remove::run(&args, context).await,
    }
}

/// Returns the state of the quorum, or an error if there is none.
async fn describe_quorum(client: &Client) -> Result<QuorumStatus, CliError> {
    match client.describe_quorum().await {
        Err(kr_client::Error::Unsupported { .. }) => {}
        quorum => return Ok(quorum?),
    }

    Err(if client.is_migrating().await {
        CliError::failed("cannot describe the quorum during this phase of the migration").hint(MIGRATION_HINT)
    } else if client.profile().await.store == MetadataStore::ZooKeeper {
        CliError::failed("this cluster has no metadata quorum").hint("it stores its metadata in ZooKeeper")
    } else {
        CliError::failed("this cluster reports no metadata quorum")
            .hint("hosted services and other implementations of Kafka manage their metadata themselves")
    })
}

/// Advice for a static quorum.
const NEEDS_KRAFT_VERSION: &str = "changing voters requires kraft.version 1; on Kafka 4.1 and newer, run \
        `kr feature upgrade kraft.version=1`";

/// Returns an error if the voters cannot be changed, because `kraft.version` is 0. `action` is a verb with its object.
async fn require_dynamic(client: &Client, quorum: &QuorumStatus, action: &str) -> Result<(), CliError> {
    let features = client.node_versions(Route::Any).await?.features;
    let feature = features.iter().find(|feature| feature.name == "kraft.version");
    let level = feature.and_then(|feature| feature.finalized).unwrap_or(0);
    // Controllers of some releases always report level 0. Static voters have no directory ids.
    let has_directories = quorum.voters.iter().all(|voter| voter.directory.is_some());
    if level > 0 || client.options().controllers && has_directories {
        return Ok(());
    }
    Err(CliError::failed(format!("cannot {action}: the quorum is static")).hint(NEEDS_KRAFT_VERSION))
}

/// Adds a hint if the cluster does not support changes of voters.
fn explained(error: CliError) -> CliError {
    let is_static = Failure::of_command(&error).code == Some(kr_client::ErrorCode::UNSUPPORTED_VERSION.0);
    if is_static { error.hint(NEEDS_KRAFT_VERSION) } else { error }
}

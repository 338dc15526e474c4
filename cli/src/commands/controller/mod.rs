//! `kr controller`: manages the nodes of the metadata quorum. One file per subcommand.

mod list;
mod unregister;

use crate::commands::prelude::*;

/// Verbs of `kr controller`.
#[derive(Debug, Subcommand)]
pub enum ControllerCommand {
    /// List controllers, including registered ones that are gone
    ///
    /// Shows each controller with its address and its role in the quorum. A controller that is gone can
    /// block feature upgrades; remove it with `kr controller unregister`. For replication lag, use
    /// `kr quorum status`.
    #[command(aliases = ["ls", "get"])]
    #[command(after_help = "Examples:\n  kr controller list")]
    List,
    /// Remove the registration of a controller that will not return (Kafka 4.4)
    ///
    /// Such a registration can block feature upgrades. A controller that is still part of the quorum is
    /// refused. Remove it as a voter with `kr quorum remove`, and stop it first.
    Unregister(unregister::UnregisterArgs),
}

/// Runs a subcommand of `kr controller`.
pub async fn run(command: ControllerCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ControllerCommand::List => list::run(context).await,
        ControllerCommand::Unregister(args) => unregister::run(&args, context).await,
    }
}

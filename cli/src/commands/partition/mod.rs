//! `kr partition`: one file per subcommand.

mod describe;
mod elect;
pub(super) mod explain;
mod list;
mod selection;
mod verify;

use crate::commands::prelude::*;

/// Verbs of `kr partition`.
#[derive(Debug, Subcommand)]
pub enum PartitionCommand {
    /// List partitions with leaders, replicas and offsets
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show the state of each replica
    #[command(alias = "get")]
    Describe(describe::DescribeArgs),
    /// Elect leaders
    #[command(subcommand, alias = "leader")]
    Leaders(LeadersCommand),
    /// Same as `kr partition leaders elect`
    #[command(hide = true)]
    Elect(elect::ElectArgs),
    /// Explain why partitions are under-replicated or have no leader
    Explain(explain::ExplainArgs),
    /// Compare the data of replicas, batch by batch
    Verify(verify::VerifyArgs),
}

/// Verbs of `kr partition leaders`.
#[derive(Debug, Subcommand)]
pub enum LeadersCommand {
    /// Elect preferred leaders, or any live replica with --unclean
    Elect(elect::ElectArgs),
}

/// Runs a subcommand of `kr partition`.
pub async fn run(command: PartitionCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        PartitionCommand::List(args) => list::run(&args, context).await,
        PartitionCommand::Describe(args) => describe::run(&args, context).await,
        PartitionCommand::Leaders(LeadersCommand::Elect(args)) | PartitionCommand::Elect(args) => {
            elect::run(&args, context).await
        }
        PartitionCommand::Explain(args) => explain::run(&args, context).await,
        PartitionCommand::Verify(args) => verify::run(&args, context).await,
    }
}

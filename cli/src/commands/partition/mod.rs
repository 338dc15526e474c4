//! `kr partition`: one file per subcommand.

mod describe;
pub(crate) mod elect;
mod list;
mod selection;
mod verify;

use crate::commands::prelude::*;

/// Verbs of `kr partition`.
#[derive(Debug, Subcommand)]
pub enum PartitionCommand {
    /// List partitions with leaders, replicas and offsets
    ///
    /// By default, lists the partitions of all topics except Kafka's internal ones. Find unhealthy ones
    /// with --under-replicated or --offline, and the cause with `kr explain PARTITION`.
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show the state of each replica
    ///
    /// Shows the log end offset, size and directory of each replica, and whether it is in sync. To find out
    /// why a replica is behind, use `kr explain PARTITION`.
    #[command(alias = "get")]
    Describe(describe::DescribeArgs),
    /// Elect leaders
    ///
    /// An election makes another replica the leader, and moves no data. To change which replica is the
    /// preferred leader, use `kr reassign plan leaders`.
    #[command(subcommand)]
    Leaders(LeadersCommand),
    /// Compare the data of replicas, batch by batch
    ///
    /// Reads every replica up to the high watermark, so limit large partitions with --last. Exits with 3 if
    /// replicas differ, and with 1 if some could not be compared. Differences in compacted topics are shown
    /// but are not an error. To compare only the offsets, use `kr partition describe`.
    Verify(verify::VerifyArgs),
}

/// Verbs of `kr partition leaders`.
#[derive(Debug, Subcommand)]
pub enum LeadersCommand {
    /// Elect preferred leaders, or any live replica with --unclean
    ///
    /// Use --preferred to give a broker its leaders back after a restart. Partitions that need no election
    /// stay unchanged. An unclean election can lose acknowledged records, so run `kr explain PARTITION`
    /// first.
    Elect(elect::ElectArgs),
}

/// Runs a subcommand of `kr partition`.
pub async fn run(command: PartitionCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        PartitionCommand::List(args) => list::run(&args, context).await,
        PartitionCommand::Describe(args) => describe::run(&args, context).await,
        PartitionCommand::Leaders(LeadersCommand::Elect(args)) => elect::run(&args, context).await,
        PartitionCommand::Verify(args) => verify::run(&args, context).await,
    }
}

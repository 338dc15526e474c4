//! `kr topic`: one file per subcommand.

mod add_partitions;
pub mod config;
mod create;
pub mod delete;
pub mod describe;
mod groups;
pub mod list;
mod offsets;
pub mod producers;
mod set_rf;
mod trim;

use crate::commands::prelude::*;
use crate::selection::names::TopicNames;

/// Verbs of `kr topic`.
#[derive(Debug, Subcommand)]
pub enum TopicCommand {
    /// List topics
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Create topics
    Create(create::CreateArgs),
    /// Show partitions, offsets and configs of topics
    Describe(describe::DescribeArgs),
    /// Delete topics with all their records
    #[command(alias = "rm")]
    Delete(delete::DeleteArgs),
    /// Add partitions to a topic
    #[command(alias = "add-partition")]
    AddPartitions(add_partitions::AddPartitionsArgs),
    /// Change the replication factor of topics
    #[command(aliases = ["set-replication-factor", "alter-replicas"])]
    SetRf(set_rf::SetRfArgs),
    /// Get, set and compare topic configs
    #[command(subcommand, alias = "configs")]
    Config(config::ConfigCommand),
    /// Show the latest or earliest offsets, or those at a given time
    Offsets(offsets::OffsetsArgs),
    /// Delete the oldest records of partitions
    #[command(alias = "trim-prefix")]
    Trim(trim::TrimArgs),
    /// Show the groups that read topics, with their lag
    Groups(groups::GroupsArgs),
    /// Show the active idempotent and transactional producers of topics
    Producers(producers::ProducersArgs),
    /// List topics, or describe the named ones
    #[command(hide = true)]
    Get(GetArgs),
}

/// Arguments of `kr topic get`.
#[derive(Debug, Args)]
pub struct GetArgs {
    #[command(flatten)]
    names: TopicNames,
}

impl TopicCommand {
    /// Returns true if the command waits for the cluster without a time limit.
    pub fn waits(&self) -> bool {
        matches!(self, Self::SetRf(args) if args.is_throttled())
    }
}

/// Runs a subcommand of `kr topic`.
pub async fn run(command: TopicCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        TopicCommand::List(args) => list::run(&args, context).await,
        TopicCommand::Create(args) => create::run(&args, context).await,
        TopicCommand::Describe(args) => describe::run(&args, context).await,
        TopicCommand::Delete(args) => delete::run(args, context).await,
        TopicCommand::AddPartitions(args) => add_partitions::run(&args, context).await,
        TopicCommand::SetRf(args) => set_rf::run(&args, context).await,
        TopicCommand::Config(command) => config::run(command, context).await,
        TopicCommand::Offsets(args) => offsets::run(&args, context).await,
        TopicCommand::Trim(args) => trim::run(&args, context).await,
        TopicCommand::Groups(args) => groups::run(&args, context).await,
        TopicCommand::Producers(args) => producers::run(&args, context).await,
        TopicCommand::Get(GetArgs { names }) if names.is_empty() => {
            list::run(&list::ListArgs::default(), context).await
        }
        TopicCommand::Get(GetArgs { names }) => {
            describe::run(&describe::DescribeArgs::of(names), context).await
        }
    }
}

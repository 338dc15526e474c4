//! `kr group`: manages classic, consumer (KIP-848), share (KIP-932) and streams (KIP-1071) groups. One file per
//! subcommand.

mod config;
mod copy;
mod create;
mod delete;
mod describe;
mod explain;
mod export;
mod internal_topics;
mod lag;
mod list;
mod member;
mod offsets;
mod offsets_file;
mod peek;
mod regex;
mod reset;
mod select;
mod topology;

use crate::commands::prelude::*;
use crate::selection::names::GroupNames;

/// Verbs of `kr group`.
#[derive(Debug, Subcommand)]
pub enum GroupCommand {
    /// List groups
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show state, members, committed offsets and lag of groups
    Describe(describe::DescribeArgs),
    /// Show the lag of groups, in records and time
    Lag(lag::LagArgs),
    /// Diagnose groups that are stuck, rebalancing, slow or dead
    Explain(explain::ExplainArgs),
    /// Show the records around a group's committed offsets
    Peek(peek::PeekArgs),
    /// Reset the committed offsets of consumer groups
    #[command(alias = "reset-offsets")]
    Reset(Box<reset::ResetArgs>),
    /// Export committed offsets to a file
    Export(export::ExportArgs),
    /// Create a group with committed offsets
    Create(create::CreateArgs),
    /// Copy a group's offsets to another group
    Clone(copy::CloneArgs),
    /// Delete groups with their committed offsets
    #[command(alias = "rm")]
    Delete(delete::DeleteArgs),
    /// Delete committed offsets
    #[command(subcommand)]
    Offsets(offsets::OffsetsCommand),
    /// Remove members from a group
    #[command(subcommand, alias = "members")]
    Member(member::MemberCommand),
    /// Show the topology and tasks of Kafka Streams groups
    Topology(topology::TopologyArgs),
    /// Delete internal topics of Kafka Streams applications
    #[command(subcommand)]
    InternalTopics(internal_topics::InternalTopicsCommand),
    /// Check topic patterns that consumers subscribe with
    #[command(subcommand)]
    Regex(regex::RegexCommand),
    /// Get and set group configs
    #[command(subcommand, alias = "configs")]
    Config(config::ConfigCommand),
    /// List groups, or describe the named ones
    #[command(hide = true)]
    Get(GetArgs),
}

/// Arguments of `kr group get`.
#[derive(Debug, Args)]
pub struct GetArgs {
    #[command(flatten)]
    names: GroupNames,
}

/// Runs a subcommand of `kr group`.
pub async fn run(command: GroupCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        GroupCommand::List(args) => list::run(&args, context).await,
        GroupCommand::Describe(args) => describe::run(&args, context).await,
        GroupCommand::Lag(args) => lag::run(&args, context).await,
        GroupCommand::Explain(args) => explain::run(&args, context).await,
        GroupCommand::Peek(args) => peek::run(&args, context).await,
        GroupCommand::Reset(args) => reset::run(&args, context).await,
        GroupCommand::Export(args) => export::run(&args, context).await,
        GroupCommand::Create(args) => create::run(&args, context).await,
        GroupCommand::Clone(args) => copy::run(&args, context).await,
        GroupCommand::Delete(args) => delete::run(&args, context).await,
        GroupCommand::Offsets(command) => offsets::run(&command, context).await,
        GroupCommand::Member(command) => member::run(&command, context).await,
        GroupCommand::Topology(args) => topology::run(&args, context).await,
        GroupCommand::InternalTopics(command) => {
            // Boxed because it contains the large future of `kr topic delete`.
            Box::pin(internal_topics::run(command, context)).await
        }
        GroupCommand::Regex(command) => regex::run(&command, context),
        GroupCommand::Config(command) => config::run(&command, context).await,
        GroupCommand::Get(GetArgs { names }) if names.is_empty() => {
            list::run(&list::ListArgs::default(), context).await
        }
        GroupCommand::Get(GetArgs { names }) => {
            describe::run(&describe::DescribeArgs::of(names), context).await
        }
    }
}

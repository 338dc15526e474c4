//! `kr group`: manages classic, consumer (KIP-848), share (KIP-932) and streams (KIP-1071) groups. One file per
//! subcommand.

pub mod committed;
mod config;
mod copy;
mod create;
pub(crate) mod delete;
mod describe;
mod export;
mod internal_topics;
pub mod lag;
pub(crate) mod list;
mod member;
mod offsets;
pub(crate) mod offsets_file;
mod peek;
mod regex;
mod reset;
pub(crate) mod select;
mod topology;

use crate::commands::prelude::*;
use crate::inputs::selection::names::GroupNames;

declare!("group get", selects: Cluster, needs: [], covers: Visible);

/// Verbs of `kr group`.
#[derive(Debug, Subcommand)]
pub enum GroupCommand {
    /// List groups
    ///
    /// Lists groups of all types, including those without members. If a broker does not respond, the groups
    /// of the others are printed and the command fails. For details, use `kr group describe` or
    /// `kr group lag`.
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show state, members, committed offsets and lag of groups
    ///
    /// By default, shows a summary and the lag of each partition. Use --section for members and their
    /// assignments; JSON output always has all sections. If the group makes no progress, use
    /// `kr explain --group GROUP`.
    Describe(describe::DescribeArgs),
    /// Show the lag of groups, in records and time
    ///
    /// Lag is the distance from the committed offset to the end of a partition. By default, shows all
    /// groups with one row per topic. --time adds the age of the oldest unread record. To find out why a
    /// group is behind, use `kr explain --group GROUP`.
    Lag(lag::LagArgs),
    /// Show the records around a group's committed offsets
    ///
    /// Reads a few records of each partition without joining the group or committing offsets. Records of
    /// open and aborted transactions are included. To skip a record, use `kr group reset`.
    Peek(peek::PeekArgs),
    /// Reset the committed offsets of consumer groups
    ///
    /// Use it to read records again or to skip them. The group must have no members, so stop its consumers first.
    /// A new group is created, unless its name looks like a typo.
    /// Preview the new offsets with --dry-run, or save the old ones with `kr offset export`.
    /// `kr undo` reverts a reset, except for share groups. With --all-groups, --prefix or --regex, a group gets
    /// offsets only in topics that it reads. If one offset of a group cannot be set, none is. If a part of a
    /// reset to +N or -N is invalid, no group is changed.
    #[command(alias = "reset-offsets")]
    Reset(Box<reset::ResetArgs>),
    /// Create a group with committed offsets
    ///
    /// Consumers create their group when they join, so you need this only to choose where they start. It
    /// fails if the group exists; use `kr group reset` in that case.
    Create(create::CreateArgs),
    /// Copy a group's offsets to another group
    ///
    /// The target is created if needed and must have no members; the source may keep running. Existing
    /// offsets in the same partitions are overwritten, and configs are not copied. For a group in another
    /// cluster, use `kr copy`.
    Clone(copy::CloneArgs),
    /// Delete groups with their committed offsets
    ///
    /// A group must have no members, so stop its consumers first. `kr undo` restores the offsets,
    /// except those of share groups. To delete the offsets of only some topics, use
    /// `kr offset delete`.
    #[command(alias = "rm")]
    Delete(delete::DeleteArgs),
    /// Remove members from a group
    ///
    /// Removing a dead member frees its partitions before its session expires. List the members with
    /// `kr group describe GROUP --section members`.
    #[command(subcommand, alias = "members")]
    Member(member::MemberCommand),
    /// Show the topology and tasks of Kafka Streams groups
    ///
    /// Lists the source, repartition and changelog topics of each subtopology. Only applications with
    /// group.protocol=streams report a topology. For the tasks of each member, use
    /// `kr group describe GROUP --section assignment`.
    Topology(topology::TopologyArgs),
    /// Delete internal topics of Kafka Streams applications
    ///
    /// Kafka Streams creates changelog and repartition topics for an application. To process the input
    /// again from scratch, delete them and reset the offsets with `kr group reset`.
    #[command(subcommand)]
    InternalTopics(internal_topics::InternalTopicsCommand),
    /// Check topic patterns that consumers subscribe with
    ///
    /// With the consumer group protocol (KIP-848), brokers evaluate these patterns in RE2 syntax, which
    /// differs from Java's. Test a pattern with `kr group regex check`.
    #[command(subcommand)]
    Regex(regex::RegexCommand),
    /// Get and set group configs
    ///
    /// Group configs, such as consumer.session.timeout.ms, override those of `kr broker config` for one
    /// group. They require Kafka 4.0 or newer. Members of classic groups choose such settings themselves.
    #[command(subcommand, alias = "configs")]
    Config(config::ConfigCommand),
    /// List groups, or describe the named ones
    ///
    /// Runs `kr group list` without names, and `kr group describe` with names.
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
        GroupCommand::Peek(args) => peek::run(&args, context).await,
        GroupCommand::Reset(args) => reset::run(&args, context).await,
        GroupCommand::Create(args) => create::run(&args, context).await,
        GroupCommand::Clone(args) => copy::run(&args, context).await,
        GroupCommand::Delete(args) => delete::run(&args, context).await,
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

//! The command tree: names and help of all commands, and the function that runs each.

pub mod acl;
pub mod apply;
pub mod broker;
pub mod client_metrics;
pub mod cluster;
pub mod completion;
pub mod config;
pub mod consume;
pub mod context;
pub mod controller;
pub mod copy;
pub mod decode;
pub mod dev;
pub mod diff;
pub mod doctor;
pub mod export;
pub mod feature;
pub mod group;
pub mod journal;
pub mod key;
pub mod logdir;
pub mod man;
pub mod migrate;
pub mod partition;
mod prelude;
pub mod produce;
pub mod pulse;
pub mod quorum;
pub mod quota;
pub mod reassign;
pub mod resend;
pub mod schema;
pub mod throttle;
pub mod token;
pub mod topic;
pub mod tui;
pub mod txn;
pub mod undo;
pub mod user;
pub mod wait;
pub mod watch;

use std::time::Duration;

use clap::{Parser, Subcommand};
use kr_client::options::Deadline;
use kr_ops::error::Kind;

use crate::args::GlobalArgs;
use crate::context::Context;
use crate::context::open_change::record_interruption;
use crate::error::{CliError, Exit};

const EXAMPLES: &str = "\
Examples:
  kr dev up -d
  kr topic create orders --partitions 3
  kr -b broker-1:9092 topic list
  kr context add prod -b broker-1:9092";

/// Run a local Kafka cluster and administer any other
#[derive(Debug, Parser)]
#[command(name = "kr", version, about, max_term_width = 100, arg_required_else_help = true)]
#[command(disable_help_subcommand = true, propagate_version = false, after_help = EXAMPLES)]
pub struct Cli {
    #[command(flatten)]
    pub global: GlobalArgs,
    #[command(subcommand)]
    pub command: Command,
}

/// Commands of `kr`, in the order of the help, which `help.rs` divides under headings.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a local Kafka cluster and inject faults
    #[command(subcommand)]
    Dev(dev::DevCommand),
    /// Create, list, describe, configure and delete topics
    #[command(subcommand, aliases = ["topics", "t"])]
    Topic(TopicOrRecordsCommand),
    /// List and describe consumer groups, show their lag, reset their offsets
    #[command(subcommand, aliases = ["groups", "g"])]
    Group(group::GroupCommand),
    /// List and describe partitions, elect leaders, compare replicas
    #[command(subcommand, aliases = ["partitions", "p"])]
    Partition(partition::PartitionCommand),
    /// Write records to a topic from standard input or files
    Produce(produce::ProduceArgs),
    /// Read records from topics
    Consume(consume::ConsumeArgs),
    /// Print the last records of topics and keep following
    Tail(consume::ConsumeArgs),
    /// Send dead letters back to their topics, or one record again
    Resend(resend::ResendArgs),
    /// Copy topics with the offsets of their groups to a cluster or an archive, and back
    Copy(Box<copy::CopyArgs>),
    /// List, check, register and delete the schemas of a schema registry
    #[command(subcommand, alias = "schemas")]
    Schema(schema::SchemaCommand),
    /// Show the partition that a record key belongs to
    #[command(subcommand)]
    Key(key::KeyCommand),
    /// Open a live view of the cluster: leaders, ISRs, epochs, consumer lag
    Tui(tui::TuiArgs),
    /// Print a summary of the health of the cluster
    #[command(after_help = pulse::EXAMPLES)]
    Pulse,
    /// Find problems in the cluster and suggest fixes
    Doctor(doctor::DoctorArgs),
    /// Print cluster events as they happen
    Watch(watch::WatchArgs),
    /// Compare a cluster with a cluster file, or two clusters
    Diff(diff::DiffArgs),
    /// Print the records of Kafka's internal topics in readable form
    Decode(decode::DecodeArgs),
    /// Show the brokers, controllers and balance of the cluster
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    /// List, describe and configure brokers
    #[command(subcommand, aliases = ["brokers", "b"])]
    Broker(broker::BrokerCommand),
    /// List controllers and unregister lost ones
    #[command(subcommand, alias = "controllers")]
    Controller(controller::ControllerCommand),
    /// Show the metadata quorum, add and remove voters
    #[command(subcommand)]
    Quorum(quorum::QuorumCommand),
    /// Get and set configs of topics, brokers, groups and client metrics
    #[command(subcommand, alias = "configs")]
    #[command(hide = true)]
    Config(config::ConfigCommand),
    /// Move partitions between brokers
    #[command(subcommand)]
    Reassign(reassign::ReassignCommand),
    /// List and remove replication throttles
    #[command(subcommand)]
    Throttle(throttle::ThrottleCommand),
    /// List log directories and move replicas between them
    #[command(subcommand, alias = "logdirs")]
    Logdir(logdir::LogdirCommand),
    /// List transactions, find and abort hanging ones
    #[command(subcommand, aliases = ["tx", "transaction", "transactions"])]
    Txn(txn::TxnCommand),
    /// List, upgrade and downgrade features such as metadata.version
    #[command(subcommand, alias = "features")]
    Feature(feature::FeatureCommand),
    /// Manage subscriptions to client metrics
    #[command(subcommand, name = "client-metrics")]
    ClientMetrics(client_metrics::ClientMetricsCommand),
    /// Guide a migration from ZooKeeper to KRaft
    #[command(subcommand)]
    Migrate(Box<migrate::MigrateCommand>),
    /// List, add and remove ACLs, and test what they allow
    #[command(subcommand, aliases = ["acls", "a"])]
    Acl(acl::AclCommand),
    /// Manage users with SCRAM credentials
    #[command(subcommand, aliases = ["users", "u"])]
    User(user::UserCommand),
    /// Create, list, renew and expire delegation tokens
    #[command(subcommand, aliases = ["tokens", "delegation-token"])]
    Token(token::TokenCommand),
    /// List, set and remove quotas
    #[command(subcommand, aliases = ["quotas", "q"])]
    Quota(quota::QuotaCommand),
    /// Wait until a condition is true
    Wait(wait::WaitArgs),
    /// Print the topics, ACLs, quotas and users as a cluster file
    Export(export::ExportArgs),
    /// Make the cluster match a cluster file
    Apply(apply::ApplyArgs),
    /// List the changes made from this machine
    #[command(after_help = "Examples:\n  kr journal\n  kr journal --limit 100")]
    Journal(journal::JournalArgs),
    /// Undo a change from the journal
    #[command(subcommand)]
    Undo(undo::UndoCommand),
    /// Manage contexts: named clusters with their settings
    #[command(subcommand, alias = "contexts")]
    Context(self::context::ContextCommand),
    /// Print the completion script for a shell
    Completion(completion::CompletionArgs),
    /// Print or install manual pages
    Man(man::ManArgs),
}

/// Verbs of `kr topic`, with the other names of `kr produce` and `kr consume`.
#[derive(Debug, Subcommand)]
pub enum TopicOrRecordsCommand {
    #[command(flatten)]
    Topic(topic::TopicCommand),
    /// Same as `kr produce`
    #[command(hide = true)]
    Produce(produce::ProduceArgs),
    /// Same as `kr consume`
    #[command(hide = true)]
    Consume(consume::ConsumeArgs),
}

/// Runs a command.
pub async fn run(command: Command, context: &mut Context) -> Result<Exit, CliError> {
    let outcome = match command {
        // These commands handle interrupts themselves.
        Command::Dev(_)
        | Command::Consume(_)
        | Command::Tail(_)
        | Command::Decode(_)
        | Command::Produce(_)
        | Command::Resend(_)
        | Command::Tui(_) => run_to_the_end(command, context).await,
        command => {
            // These commands wait for an event until their timeout. All others only wait for responses.
            let waits = match &command {
                Command::Wait(_) | Command::Watch(_) | Command::Migrate(_) | Command::Reassign(_) => true,
                // The time of a copy depends on its size, so the timeout applies to each step.
                Command::Copy(_) => true,
                Command::Topic(TopicOrRecordsCommand::Topic(command)) => command.waits(),
                _ => false,
            };
            let is_watched = context.watched.is_some() || context.known_options.is_some();
            let time_limit = context.global.timeout.filter(|_| !waits && !is_watched);
            context.deadline = time_limit.map(Deadline::after).unwrap_or_default();
            run_until_interrupted(command, context).await
        }
    };
    context.end_command(outcome.as_ref().err());
    outcome
}

/// Runs a command until it ends or is interrupted.
async fn run_until_interrupted(command: Command, context: &mut Context) -> Result<Exit, CliError> {
    let (deadline, time_limit) = (context.deadline.clone(), context.global.timeout.unwrap_or_default());
    let broken_off = tokio::select! {
        outcome = run_to_the_end(command, context) => return outcome,
        () = crate::signals::interrupted() => CliError::new(Kind::Interrupted, "interrupted"),
        () = wait_past_deadline(&deadline) => {
            let message = format!("the command did not end within {time_limit:?}");
            CliError::new(Kind::Unreachable, message).hint("allow more time with --timeout")
        }
    };
    record_interruption(context, &broken_off);
    Err(broken_off)
}

/// Completes shortly after the deadline. By then every request has failed with its own error, unless the command is
/// busy with something else.
async fn wait_past_deadline(deadline: &Deadline) {
    const GRACE: Duration = Duration::from_secs(1);
    loop {
        match deadline.left() {
            None => std::future::pending().await,
            Some(Duration::ZERO) => {
                tokio::time::sleep(GRACE).await;
                if deadline.left() == Some(Duration::ZERO) {
                    return;
                }
            }
            Some(left) => tokio::time::sleep(left).await,
        }
    }
}

/// The future of each command is allocated on the heap, because together they would exceed the stack of a thread.
async fn run_to_the_end(command: Command, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        Command::Topic(TopicOrRecordsCommand::Topic(command)) => Box::pin(topic::run(command, context)).await,
        Command::Partition(command) => Box::pin(partition::run(command, context)).await,
        Command::Group(command) => Box::pin(group::run(command, context)).await,
        Command::Broker(command) => Box::pin(broker::run(command, context)).await,
        Command::Config(command) => Box::pin(config::run(command, context)).await,
        Command::ClientMetrics(command) => Box::pin(client_metrics::run(command, context)).await,
        Command::Controller(command) => Box::pin(controller::run(command, context)).await,
        Command::Feature(command) => Box::pin(feature::run(command, context)).await,
        Command::Txn(command) => Box::pin(txn::run(command, context)).await,
        Command::Token(command) => Box::pin(token::run(command, context)).await,
        Command::Acl(command) => Box::pin(acl::run(command, context)).await,
        Command::User(command) => Box::pin(user::run(command, context)).await,
        Command::Quota(command) => Box::pin(quota::run(command, context)).await,
        Command::Cluster(command) => Box::pin(cluster::run(command, context)).await,
        Command::Quorum(command) => Box::pin(quorum::run(command, context)).await,
        Command::Reassign(command) => Box::pin(reassign::run(command, context)).await,
        Command::Throttle(command) => Box::pin(throttle::run(command, context)).await,
        Command::Logdir(command) => Box::pin(logdir::run(command, context)).await,
        Command::Diff(args) => Box::pin(diff::run(&args, context)).await,
        Command::Copy(args) => Box::pin(copy::run(&args, context)).await,
        Command::Export(args) => Box::pin(export::run(&args, context)).await,
        Command::Apply(args) => Box::pin(apply::run(&args, context)).await,
        Command::Pulse => Box::pin(pulse::run(context)).await,
        Command::Doctor(args) => Box::pin(doctor::run(&args, context)).await,
        Command::Watch(args) => Box::pin(watch::run(&args, context)).await,
        Command::Migrate(command) => Box::pin(migrate::run(*command, dev::up_seeded, context)).await,
        Command::Wait(args) => Box::pin(wait::run(&args, context)).await,
        Command::Journal(args) => journal::run(&args, context),
        Command::Undo(command) => Box::pin(undo::run(command, context)).await,
        Command::Produce(args) | Command::Topic(TopicOrRecordsCommand::Produce(args)) => {
            Box::pin(produce::run(args, context)).await
        }
        Command::Consume(args) | Command::Topic(TopicOrRecordsCommand::Consume(args)) => {
            Box::pin(consume::run(args, context)).await
        }
        Command::Tail(args) => Box::pin(consume::tail(args, context)).await,
        Command::Resend(args) => Box::pin(resend::run(&args, context)).await,
        Command::Tui(args) => Box::pin(tui::run(&args, context)).await,
        Command::Decode(args) if args.is_metadata_log() => {
            Box::pin(decode::metadata::run(&args, context)).await
        }
        Command::Decode(args) => Box::pin(consume::run(consume_decoded(args)?, context)).await,
        Command::Schema(command) => Box::pin(schema::run(command, context)).await,
        Command::Key(command) => Box::pin(key::run(command, context)).await,
        Command::Context(command) => Box::pin(self::context::run(command, context)).await,
        Command::Dev(command) => Box::pin(dev::run(command, context)).await,
        Command::Completion(args) => completion::run(&args, context),
        Command::Man(args) => man::run(&args, context),
    }
}

/// Returns the `kr consume --decode` that `kr decode` stands for.
fn consume_decoded(args: decode::DecodeArgs) -> Result<consume::ConsumeArgs, CliError> {
    args.check_topic()?;
    let decode::DecodeArgs { topic, partitions, offset, until, tail, count, follow, json } = args;
    Ok(consume::ConsumeArgs {
        names: vec![topic],
        partitions,
        offset,
        until,
        tail,
        count,
        follow,
        json,
        decode: true,
        ..consume::ConsumeArgs::default()
    })
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    /// Options of a command must not have the names of global options, including hidden aliases.
    #[test]
    fn command_tree_is_consistent() {
        Cli::command().debug_assert();
    }
}

//! `kr connect`: shows and repairs the connectors of Kafka Connect.
//!
//! The commands need only the workers. Brokers are asked briefly, for the lag of a sink and for the id of their cluster.

mod apply;
mod control;
mod describe;
mod list;
mod offset;
mod outcome;
mod plugins;
mod row;

use kr_connect::TargetState;

use crate::commands::prelude::*;

/// Verbs of `kr connect`.
#[derive(Debug, Subcommand)]
pub enum ConnectCommand {
    /// List the connectors with their true state
    ///
    /// A worker calls a connector RUNNING even if its tasks have failed. This list shows it as failed, with
    /// the cause. For the trace, use `kr connect describe`.
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show the tasks, topics, config and traces of connectors
    ///
    /// For a sink, it also shows the lag. Secrets are masked. `kr connect apply` accepts the output of
    /// -o json, and keeps the values behind the masks.
    #[command(aliases = ["show", "get"])]
    Describe(describe::DescribeArgs),
    /// Restart the failed tasks of connectors
    ///
    /// Waits until the tasks have run for a few seconds, and exits with 3 if one fails again. Solve the
    /// cause first; `kr connect describe` shows it.
    Restart(control::RestartArgs),
    /// Create or update connectors from files
    ///
    /// Takes the JSON of Connect's API, with or without name and config around it, and properties files. The
    /// worker validates each config first. Keys that the file lacks are removed; --dry-run shows the
    /// difference. Exits with 3 if a connector then fails, even an unchanged one.
    #[command(alias = "create")]
    Apply(apply::ApplyArgs),
    /// Pause connectors
    ///
    /// Their tasks keep their connections, but copy nothing until `kr connect resume`. To reset offsets,
    /// use `kr connect stop` instead.
    #[command(after_help = "Examples:\n  kr connect pause orders-sink\n  kr connect pause --all")]
    Pause(control::StateArgs),
    /// Resume paused or stopped connectors
    ///
    /// They continue at their offsets. A task that has failed needs `kr connect restart` instead.
    #[command(after_help = "Examples:\n  kr connect resume orders-sink")]
    Resume(control::StateArgs),
    /// Stop connectors, and end their tasks
    ///
    /// The configs and offsets remain, and `kr connect resume` starts the tasks again. This needs workers of
    /// Kafka 3.5 or newer.
    #[command(after_help = "Examples:\n  kr connect stop orders-sink")]
    Stop(control::StateArgs),
    /// Delete connectors
    ///
    /// Their offsets remain, so a new connector with the same name continues at them. To avoid that, use
    /// `kr connect offset reset` first.
    #[command(alias = "rm")]
    Delete(control::DeleteArgs),
    /// List and reset the offsets of a connector
    ///
    /// A sink has the offsets of its consumer group, and a source has positions in the other system. To move
    /// a stopped sink to a time, use `kr group reset` with its group.
    #[command(subcommand, alias = "offsets")]
    Offset(offset::OffsetCommand),
    /// List the plugins that a worker has installed
    ///
    /// A connector names its plugin in connector.class, which `kr connect apply` checks. Other workers may
    /// have other plugins.
    Plugins(plugins::PluginsArgs),
}

/// Runs a subcommand of `kr connect`.
pub async fn run(command: ConnectCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ConnectCommand::List(args) => list::run(&args, context).await,
        ConnectCommand::Describe(args) => describe::run(&args, context).await,
        ConnectCommand::Restart(args) => control::restart(&args, context).await,
        ConnectCommand::Apply(args) => apply::run(&args, context).await,
        ConnectCommand::Pause(args) => control::set_state(&args, TargetState::Paused, context).await,
        ConnectCommand::Resume(args) => control::set_state(&args, TargetState::Running, context).await,
        ConnectCommand::Stop(args) => control::set_state(&args, TargetState::Stopped, context).await,
        ConnectCommand::Delete(args) => control::delete(&args, context).await,
        ConnectCommand::Offset(command) => offset::run(command, context).await,
        ConnectCommand::Plugins(args) => plugins::run(&args, context).await,
    }
}

//! `kr throttle`: lists replication throttles and removes those that are no longer needed.

mod clear;
mod list;

use crate::commands::prelude::*;

/// Verbs of `kr throttle`.
#[derive(Debug, Subcommand)]
pub enum ThrottleCommand {
    /// List replication throttles
    ///
    /// Shows the rate limits of brokers and the throttled replicas of topics. A throttle is stale if no
    /// running reassignment uses it. Remove those with `kr throttle clear --stale`.
    #[command(alias = "ls")]
    #[command(after_help = "Examples:\n  kr throttle list\n  kr throttle list --stale")]
    List(list::ListArgs),
    /// Remove replication throttles
    ///
    /// Use --stale to clean up after an interrupted reassignment; it keeps what was set before `kr reassign run`.
    /// With --all, running
    /// reassignments continue at full speed. `kr throttle list` shows what is set.
    #[command(alias = "rm")]
    #[command(after_help = "Examples:\n  kr throttle clear --stale")]
    Clear(clear::ClearArgs),
}

/// Runs a subcommand of `kr throttle`.
pub async fn run(command: ThrottleCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ThrottleCommand::List(args) => list::run(&args, context).await,
        ThrottleCommand::Clear(args) => clear::run(&args, context).await,
    }
}

//! `kr client-metrics`: metrics that brokers request from clients (KIP-714). One file per subcommand.

mod change;
mod list;

use crate::commands::prelude::*;

/// Verbs of `kr client-metrics`.
#[derive(Debug, Subcommand)]
pub enum ClientMetricsCommand {
    /// List subscriptions
    #[command(aliases = ["ls", "get"])]
    #[command(after_help = "Examples:\n  kr client-metrics list")]
    List,
    /// Show metrics, interval and client selection of subscriptions
    #[command(after_help = "Examples:\n  kr client-metrics describe slow")]
    Describe(list::DescribeArgs),
    /// Create or change a subscription
    #[command(aliases = ["create", "alter"])]
    Set(change::SetArgs),
    /// Delete subscriptions
    #[command(alias = "rm")]
    #[command(after_help = "Examples:\n  kr client-metrics delete slow")]
    Delete(change::DeleteArgs),
}

/// Runs a subcommand of `kr client-metrics`.
pub async fn run(command: ClientMetricsCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        ClientMetricsCommand::List => list::run(context).await,
        ClientMetricsCommand::Describe(args) => list::describe(&args, context).await,
        ClientMetricsCommand::Set(args) => change::set(&args, context).await,
        ClientMetricsCommand::Delete(args) => change::delete(&args, context).await,
    }
}

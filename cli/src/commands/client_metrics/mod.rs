//! `kr client-metrics`: metrics that brokers request from clients (KIP-714). One file per subcommand.

mod change;
mod list;

use crate::commands::prelude::*;

/// Verbs of `kr client-metrics`.
#[derive(Debug, Subcommand)]
pub enum ClientMetricsCommand {
    /// List subscriptions
    ///
    /// Prints only their names. For their settings, use `kr client-metrics describe`.
    #[command(aliases = ["ls", "get"])]
    #[command(after_help = "Examples:\n  kr client-metrics list")]
    List,
    /// Show metrics, interval and client selection of subscriptions
    ///
    /// Shows all subscriptions unless you name some, including settings that have their default value.
    /// Change them with `kr client-metrics set`.
    #[command(after_help = "Examples:\n  kr client-metrics describe slow")]
    Describe(list::DescribeArgs),
    /// Create or change a subscription
    ///
    /// Only the settings that you give are changed. A new subscription applies to all clients unless you
    /// use --match. Check the result with `kr client-metrics describe`.
    #[command(alias = "create")]
    Set(change::SetArgs),
    /// Delete subscriptions
    ///
    /// Removes all configs of each subscription, which deletes it. Find the names with
    /// `kr client-metrics list`.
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

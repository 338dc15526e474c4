//! `kr quota`: manages quotas of users, client ids and addresses. One file per subcommand.

mod change;
mod effective;
mod entity;
mod list;

use crate::commands::prelude::*;

/// Verbs of `kr quota`.
#[derive(Debug, Subcommand)]
pub enum QuotaCommand {
    /// List quotas
    #[command(aliases = ["ls", "get"])]
    List(list::ListArgs),
    /// Show the quotas set for one user, client id or address
    #[command(after_help = "Examples:\n  kr quota describe --user audit")]
    Describe(list::DescribeArgs),
    /// Set quotas
    Set(change::SetArgs),
    /// Remove quotas
    #[command(aliases = ["rm", "delete"])]
    #[command(after_help = "\
Examples:
  kr quota unset --user audit producer_byte_rate
  kr quota unset --user audit --all")]
    Unset(change::UnsetArgs),
    /// Show the quotas that apply to a client
    Effective(effective::EffectiveArgs),
}

/// Runs a subcommand of `kr quota`.
pub async fn run(command: QuotaCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        QuotaCommand::List(args) => list::run(&args, context).await,
        QuotaCommand::Describe(args) => list::describe(&args, context).await,
        QuotaCommand::Set(args) => change::set(&args, context).await,
        QuotaCommand::Unset(args) => change::unset(&args, context).await,
        QuotaCommand::Effective(args) => effective::run(&args, context).await,
    }
}

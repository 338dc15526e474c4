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
    ///
    /// Shows one row per quota. A filter also matches combinations, so --user includes that user's quotas
    /// for single client ids. To see which ones apply to a client, use `kr quota effective`.
    #[command(aliases = ["ls", "get"])]
    List(list::ListArgs),
    /// Set quotas
    ///
    /// Changes only the keys that you give. A limit applies per broker, not to the cluster as a whole. A
    /// local cluster enforces quotas if it is secured or was started with `kr dev up --enforce-quotas`.
    Set(change::SetArgs),
    /// Remove quotas
    ///
    /// Keys that are not set are ignored. A default or less specific quota may apply afterwards; check with
    /// `kr quota effective`.
    #[command(aliases = ["rm", "delete"])]
    #[command(after_help = "\
Examples:
  kr quota unset --user audit producer_byte_rate
  kr quota unset --user audit --all")]
    Unset(change::UnsetArgs),
    /// Show the quotas that apply to a client
    ///
    /// Follows Kafka's order of precedence among users, client ids and defaults. Shows where each limit is
    /// set, and which clients share it. Change a limit with `kr quota set`.
    Effective(effective::EffectiveArgs),
}

/// Runs a subcommand of `kr quota`.
pub async fn run(command: QuotaCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        QuotaCommand::List(args) => list::run(&args, context).await,
        QuotaCommand::Set(args) => change::set(&args, context).await,
        QuotaCommand::Unset(args) => change::unset(&args, context).await,
        QuotaCommand::Effective(args) => effective::run(&args, context).await,
    }
}

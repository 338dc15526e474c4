//! `kr txn`: manages transactions. One file per subcommand.

mod abort;
mod describe;
mod hung;
mod list;
mod producers;
mod terminate;

use crate::commands::prelude::*;

/// Verbs of `kr txn`.
#[derive(Debug, Subcommand)]
pub enum TxnCommand {
    /// List transactional ids with their states
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show the state of transactions
    #[command(alias = "get")]
    #[command(after_help = "Examples:\n  kr txn describe payments-1")]
    Describe(describe::DescribeArgs),
    /// List the active producers of a partition
    #[command(hide = true)]
    Producers(producers::ProducersArgs),
    /// Find hanging transactions, which no coordinator will end
    #[command(aliases = ["hanging", "find-hanging"])]
    Hung(hung::HungArgs),
    /// Abort a hanging transaction in one partition, without its coordinator
    Abort(abort::AbortArgs),
    /// Abort the open transaction of a transactional id and fence its producer
    Terminate(terminate::TerminateArgs),
}

/// Runs a subcommand of `kr txn`.
pub async fn run(command: TxnCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        TxnCommand::List(args) => list::run(&args, context).await,
        TxnCommand::Describe(args) => describe::run(&args, context).await,
        TxnCommand::Producers(args) => producers::run(&args, context).await,
        TxnCommand::Hung(args) => hung::run(&args, context).await,
        TxnCommand::Abort(args) => abort::run(&args, context).await,
        TxnCommand::Terminate(args) => terminate::run(&args, context).await,
    }
}

//! `kr txn`: manages transactions. One file per subcommand.

mod abort;
mod describe;
mod hung;
mod list;
mod terminate;

use crate::commands::prelude::*;

/// Verbs of `kr txn`.
#[derive(Debug, Subcommand)]
pub enum TxnCommand {
    /// List transactional ids with their states
    ///
    /// Includes ids whose last transaction has ended; use --state Ongoing for open ones. A hanging
    /// transaction may be unknown to the coordinators, so look for those with `kr txn hung`.
    #[command(alias = "ls")]
    List(list::ListArgs),
    /// Show the state of transactions
    ///
    /// Shows the producer, timeout, age and partitions, as the coordinator reports them. Find the ids with
    /// `kr txn list`, and abort an open transaction with `kr txn terminate`.
    #[command(alias = "get")]
    #[command(after_help = "Examples:\n  kr txn describe payments-1")]
    Describe(describe::DescribeArgs),
    /// Find hanging transactions, which no coordinator will end
    ///
    /// By default, searches all topics for transactions without a write in the last 15 minutes, and shows
    /// the groups that they block. Finding some does not change the exit code. Abort them all with --abort,
    /// or one with `kr txn abort`.
    #[command(alias = "find-hanging")]
    Hung(hung::HungArgs),
    /// Abort a hanging transaction in one partition, without its coordinator
    ///
    /// Writes an abort marker, so that consumers with read_committed can continue. Take the partition and
    /// start offset from `kr txn hung`. A transaction that is not known to hang requires --unsafe; prefer
    /// `kr txn terminate` for it.
    Abort(abort::AbortArgs),
    /// Abort the open transaction of a transactional id and fence its producer
    ///
    /// The coordinator aborts the transaction in all its partitions. The producer is fenced even if no
    /// transaction is open. For a transaction that the coordinator no longer knows, use `kr txn abort`.
    Terminate(terminate::TerminateArgs),
}

/// Runs a subcommand of `kr txn`.
pub async fn run(command: TxnCommand, context: &mut Context) -> Result<Exit, CliError> {
    match command {
        TxnCommand::List(args) => list::run(&args, context).await,
        TxnCommand::Describe(args) => describe::run(&args, context).await,
        TxnCommand::Hung(args) => hung::run(&args, context).await,
        TxnCommand::Abort(args) => abort::run(&args, context).await,
        TxnCommand::Terminate(args) => terminate::run(&args, context).await,
    }
}

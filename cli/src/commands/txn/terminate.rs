//! `kr txn terminate`: lets the coordinator abort the open transaction of a transactional id in all partitions. This
//! also fences the producer, even if its process cannot be stopped.

use kr_client::admin::{Listing, TransactionDescription};
use kr_ops::send::Target;

use crate::commands::prelude::*;

declare!("txn terminate", selects: Cluster, needs: [], covers: Named);

const EXAMPLES: &str = "\
Examples:
  kr txn terminate billing-7 --dry-run
  kr txn terminate billing-7 --yes";

/// Arguments of `kr txn terminate`.
#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub struct TerminateArgs {
    /// Transactional id, see `kr txn list`
    #[arg(value_name = "ID", add = Names::TRANSACTIONS, add = Dash::PipedNames)]
    id: String,
    #[command(flatten)]
    change: ChangeArgs,
}

#[derive(Debug, Serialize, JsonSchema)]
struct TerminateRow {
    id: String,
    /// Previous state, as Kafka names it.
    state: String,
    /// The producer that is fenced.
    producer_id: i64,
    producer_epoch: i16,
    /// Partitions in which its records are aborted, as `TOPIC-PARTITION`.
    partitions: Vec<String>,
    #[serde(skip)]
    outcome: &'static str,
}

impl TerminateRow {
    fn of(id: &str, transaction: &TransactionDescription, is_dry_run: bool) -> Self {
        let aborted = transaction.partitions.iter().filter(|_| transaction.can_be_aborted());
        Self {
            id: id.to_owned(),
            state: transaction.state.clone(),
            producer_id: transaction.producer_id,
            producer_epoch: transaction.producer_epoch,
            partitions: aborted.map(ToString::to_string).collect(),
            outcome: outcome(transaction, is_dry_run),
        }
    }
}

fn outcome(transaction: &TransactionDescription, is_dry_run: bool) -> &'static str {
    let (planned, done) = if transaction.can_be_aborted() {
        ("would be terminated", "terminated")
    } else if transaction.is_committing() {
        ("already committed, producer would be fenced", "already committed, producer fenced")
    } else {
        ("no open transaction, producer would be fenced", "no open transaction, producer fenced")
    };
    if is_dry_run { planned } else { done }
}

impl Item for TerminateRow {
    const KIND: &'static str = "kr.txn.terminate/v1";
    const COLUMNS: Columns<Self> = &[
        ("TRANSACTIONAL ID|ID", |row| Cell::text(&row.id)),
        ("STATE", |row| Cell::text(&row.state)),
        ("PRODUCER ID", |row| Cell::number(row.producer_id)),
        ("EPOCH|PRODUCER EPOCH", |row| Cell::number(row.producer_epoch)),
        ("PARTITIONS", |row| Cell::number(row.partitions.len())),
        ("OUTCOME", |row| Cell::text(row.outcome)),
    ];
}

published!(TerminateRow, "txn terminate");

/// Runs `kr txn terminate`.
pub async fn run(args: &TerminateArgs, context: &mut Context) -> Result<Exit, CliError> {
    let client = context.client().await?;
    // Terminating an unknown id would create it, so check first that it exists.
    let transaction = client.describe_transaction(&args.id).await?;
    let row = TerminateRow::of(&args.id, &transaction, args.change.dry_run);
    if transaction.can_be_aborted() {
        client.hidden(Listing::TransactionPartitions).await;
    }
    let fence = Change::FenceProducer { transactional_id: args.id.clone(), transaction };
    let reviewed = ChangeRun::review(context, fence.into(), args.change).await?;
    reviewed.send_rows(context, Report::of(vec![row]), |row| Target::TransactionalId(row.id.clone())).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_open_transaction_is_terminated() {
        let outcome = |state: &str| {
            let transaction = TransactionDescription {
                coordinator: None,
                state: state.to_owned(),
                producer_id: 7,
                producer_epoch: 1,
                timeout_ms: 60_000,
                started_ms: None,
                partitions: [].into(),
            };
            outcome(&transaction, false)
        };
        assert_eq!(outcome("Ongoing"), "terminated");
        assert_eq!(outcome("PrepareAbort"), "terminated");
        assert_eq!(outcome("PrepareCommit"), "already committed, producer fenced");
        assert_eq!(outcome("CompleteCommit"), "no open transaction, producer fenced");
        assert_eq!(outcome("Empty"), "no open transaction, producer fenced");
    }
}

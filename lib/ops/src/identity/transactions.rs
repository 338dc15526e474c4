//! Identities of transactions. A producer keeps its id when it starts the next transaction, and a transactional id also
//! when its producer restarts.

use std::collections::BTreeSet;

use kr_client::Client;
use kr_client::admin::{ActiveProducer, TransactionDescription};

use super::evidence::{Found, Identity};
use crate::change::Change;
use crate::target::Target;

/// Returns the transactions as the changes show them.
pub(super) fn planned(changes: &[Change]) -> Found {
    let mut found = Found::new();
    for change in changes {
        if let Change::FenceProducer { transactional_id, transaction } = change {
            found.insert(Target::TransactionalId(transactional_id.clone()), of_description(transaction));
        } else if let Change::AbortTransactions(all) = change {
            for open in all {
                let target = Target::Transaction(open.topic_partition.clone(), open.producer.id);
                found.insert(target, of_producer(&open.producer));
            }
        }
    }
    found
}

/// Reads the present transactions of these targets. Those that cannot be read are missing.
pub(super) async fn current(client: &Client, targets: &BTreeSet<Target>) -> Found {
    let mut found = Found::new();
    for target in targets {
        let identity = match target {
            Target::TransactionalId(id) => {
                client.describe_transaction(id).await.ok().as_ref().map(of_description)
            }
            Target::Transaction(partition, id) => {
                let mut described = client.describe_producers(&[partition.clone()].into(), None).await;
                let producers = described.remove(partition).and_then(Result::ok);
                producers
                    .map(|all| all.iter().find(|one| one.id == *id).map_or(Identity::Absent, of_producer))
            }
            _ => None,
        };
        found.extend(identity.map(|identity| (target.clone(), identity)));
    }
    found
}

fn of_description(transaction: &TransactionDescription) -> Identity {
    Identity::Transaction {
        producer_id: transaction.producer_id,
        epoch: transaction.producer_epoch.into(),
        start: transaction.started_ms.filter(|_| transaction.can_be_aborted()),
    }
}

fn of_producer(producer: &ActiveProducer) -> Identity {
    let start = producer.transaction_start.map(|offset| offset.0);
    Identity::Transaction { producer_id: producer.id, epoch: producer.epoch, start }
}

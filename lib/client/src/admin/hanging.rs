//! Finds hanging transactions (KIP-664): they are open in a partition, and no coordinator will end them.
//!
//! Aborting a transaction that is alive loses committed records. A producer that no coordinator lists therefore counts
//! as hanging only if every coordinator has answered and none can have omitted it.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::topic_name::TRANSACTION_STATE;
use kr_wire::error_code::ErrorCode;

use super::producers::ActiveProducer;
use super::transactions::{TransactionDescription, TransactionFilter, TransactionListing};
use super::visibility::Listing;
use crate::Client;
use crate::error::Error;
use crate::metadata_request::Topics;
use crate::topic_partition::TopicPartition;

/// Open transaction in a partition.
#[derive(Clone, Debug)]
pub struct OpenTransaction {
    /// Partition.
    pub topic_partition: TopicPartition,
    /// Producer of the transaction.
    pub producer: ActiveProducer,
    /// Transactional id of the producer, if a coordinator lists it.
    pub transactional_id: Option<String>,
    /// Result of the comparison with the coordinators.
    pub verdict: TransactionVerdict,
}

/// State of an open transaction according to the coordinators.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum TransactionVerdict {
    /// Its coordinator will end it.
    Alive,
    /// No coordinator will end it.
    Hanging(HangReason),
    /// It may be alive or hanging. The text gives the reason.
    Unknown(String),
}

/// Reason why no coordinator will end a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum HangReason {
    /// No coordinator knows the producer.
    NoCoordinator,
    /// The transactional id has a newer producer id or epoch.
    NewerProducer,
    /// The coordinator knows the producer, but this partition is not part of its transaction.
    NotInTransaction,
}

impl HangReason {
    /// Returns the name in the output.
    pub fn name(self) -> &'static str {
        match self {
            Self::NoCoordinator => "no-coordinator",
            Self::NewerProducer => "newer-producer",
            Self::NotInTransaction => "not-in-transaction",
        }
    }
}

impl OpenTransaction {
    /// Returns the reason why the transaction hangs, or `None` if it is alive or its state is unknown.
    pub fn hang_reason(&self) -> Option<HangReason> {
        match self.verdict {
            TransactionVerdict::Hanging(reason) => Some(reason),
            TransactionVerdict::Alive | TransactionVerdict::Unknown(_) => None,
        }
    }
}

/// Result of a search for open transactions.
#[derive(Debug, Default)]
pub struct OpenTransactions {
    /// Transactions, ascending by partition and producer id.
    pub transactions: Vec<OpenTransaction>,
    /// Partitions, brokers and transactional ids that could not be read.
    pub failures: Vec<(String, Error)>,
}

/// Transaction that a coordinator lists.
struct ListedTransaction {
    /// Transactional id.
    id: String,
    /// Description, or the reason why there is none.
    description: Result<TransactionDescription, String>,
}

impl Client {
    /// Returns the open transactions in these partitions whose producer last wrote before `before_ms`, in milliseconds
    /// since 1970. The metadata of the topics must be known.
    pub async fn open_transactions(
        &self,
        partitions: &BTreeSet<TopicPartition>,
        before_ms: i64,
    ) -> OpenTransactions {
        let mut found = OpenTransactions::default();
        let is_wanted = |producer: &ActiveProducer| {
            producer.transaction_start.is_some()
                && producer.last_timestamp_ms.is_none_or(|last| last < before_ms)
        };
        for (partition, producers) in self.describe_producers(partitions, None).await {
            let open = |producer| OpenTransaction {
                topic_partition: partition.clone(),
                producer,
                transactional_id: None,
                verdict: TransactionVerdict::Alive,
            };
            match producers {
                Ok(producers) => found.transactions.extend(producers.into_iter().filter(is_wanted).map(open)),
                Err(error) => found.failures.push((partition.to_string(), error)),
            }
        }
        if !found.transactions.is_empty() {
            self.ask_transaction_coordinators(&mut found).await;
            self.drop_ended(&mut found).await;
        }
        found
    }

    /// Asks the coordinators about the producers in `found`, and sets the transactional id and the verdict of each open
    /// transaction. Adds failed requests to `found.failures`.
    async fn ask_transaction_coordinators(&self, found: &mut OpenTransactions) {
        let ids: BTreeSet<i64> = found.transactions.iter().map(|open| open.producer.id).collect();
        let filter = TransactionFilter { producer_ids: ids.into_iter().collect(), ..Default::default() };
        let (listings, mut failures) = match self.list_transactions(&filter).await {
            Ok(listed) => {
                let failures = listed.failures.into_iter().map(|(broker, error)| (broker.to_string(), error));
                (listed.transactions, failures.collect())
            }
            Err(error) => (Vec::new(), vec![(String::new(), error)]),
        };

        // A coordinator that did not answer may know a producer that the others do not list. After any failure, the verdict
        // for such a producer is therefore unknown.
        let unlisted_verdict = match failures.first() {
            Some((_, error)) if error.is_unsupported() => TransactionVerdict::Unknown(
                "this cluster does not list the transactions of its coordinators".to_owned(),
            ),
            Some((_, error)) => TransactionVerdict::Unknown(error.to_string()),
            None => self.verdict_of_unlisted().await,
        };
        failures.retain(|(_, error)| !error.is_unsupported());
        found.failures.extend(failures);

        let by_producer_id = self.describe_by_producer_id(listings, &mut found.failures).await;
        for open in &mut found.transactions {
            let listed = by_producer_id.get(&open.producer.id);
            open.transactional_id = listed.map(|listed| listed.id.clone());
            open.verdict = match listed.map(|listed| &listed.description) {
                None => unlisted_verdict.clone(),
                Some(Ok(description)) => verdict(open, description),
                Some(Err(why)) => TransactionVerdict::Unknown(why.clone()),
            };
        }
    }

    /// Describes listed transactions, and returns them by producer id. Adds failed requests to `failures`.
    async fn describe_by_producer_id(
        &self,
        listings: Vec<TransactionListing>,
        failures: &mut Vec<(String, Error)>,
    ) -> BTreeMap<i64, ListedTransaction> {
        let mut by_producer_id = BTreeMap::new();
        for listing in listings {
            let description = match self.describe_transaction(&listing.id).await {
                Ok(description) => Ok(description),
                // The transactional id expired between the two requests.
                Err(error) if error.code() == Some(ErrorCode::TRANSACTIONAL_ID_NOT_FOUND) => continue,
                Err(error) => {
                    let why = error.to_string();
                    failures.push((listing.id.clone(), error));
                    Err(why)
                }
            };
            by_producer_id.insert(listing.producer_id, ListedTransaction { id: listing.id, description });
        }
        by_producer_id
    }

    /// Returns the verdict for a producer that no broker lists, although all of them have answered.
    async fn verdict_of_unlisted(&self) -> TransactionVerdict {
        if let Some(hidden) = self.hidden(Listing::TransactionalIds).await {
            return TransactionVerdict::Unknown(hidden.to_string());
        }
        let wait = self.options().request_timeout;
        let failed = match self.refresh(Topics::Named(&[TRANSACTION_STATE]), wait).await {
            Ok(failed) => failed,
            Err(error) => return TransactionVerdict::Unknown(error.to_string()),
        };
        if failed.iter().any(|(_, code)| *code == ErrorCode::TOPIC_AUTHORIZATION_FAILED) {
            return TransactionVerdict::Unknown(format!(
                "this user needs Describe on topic \"{TRANSACTION_STATE}\" to check that all coordinators are running"
            ));
        }
        let view = self.view();
        let mut partitions = view.topic(TRANSACTION_STATE).into_iter().flat_map(|topic| &topic.partitions);
        match partitions.find(|partition| partition.leader.is_none()) {
            Some(offline) => TransactionVerdict::Unknown(format!(
                "its coordinator may be offline: {TRANSACTION_STATE}-{} has no leader",
                offline.id
            )),
            None => TransactionVerdict::Hanging(HangReason::NoCoordinator),
        }
    }

    /// Removes transactions that only seem to hang because they ended while the coordinators were asked.
    async fn drop_ended(&self, found: &mut OpenTransactions) {
        let hanging = found.transactions.iter().filter(|open| open.hang_reason().is_some());
        let partitions: BTreeSet<TopicPartition> = hanging.map(|open| open.topic_partition.clone()).collect();
        let now = self.describe_producers(&partitions, None).await;
        found.transactions.retain_mut(|open| match now.get(&open.topic_partition) {
            Some(Ok(producers)) if open.hang_reason().is_some() => producers.iter().any(|producer| {
                (producer.id, producer.transaction_start)
                    == (open.producer.id, open.producer.transaction_start)
            }),
            Some(Err(error)) if open.hang_reason().is_some() => {
                open.verdict = TransactionVerdict::Unknown(error.to_string());
                true
            }
            _ => true,
        });
    }
}

/// Compares an open transaction with the entry of its coordinator.
fn verdict(open: &OpenTransaction, known: &TransactionDescription) -> TransactionVerdict {
    // The coordinator keeps the partition until it has written all markers.
    if known.partitions.contains(&open.topic_partition) && known.producer_id == open.producer.id {
        return TransactionVerdict::Alive;
    }
    let is_newer =
        known.producer_id != open.producer.id || i32::from(known.producer_epoch) > open.producer.epoch;
    TransactionVerdict::Hanging(if is_newer {
        HangReason::NewerProducer
    } else {
        HangReason::NotInTransaction
    })
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::{Offset, PartitionId};

    use super::*;

    fn open(producer_id: i64, epoch: i32) -> OpenTransaction {
        let producer = ActiveProducer {
            id: producer_id,
            epoch,
            last_sequence: None,
            last_timestamp_ms: None,
            coordinator_epoch: None,
            transaction_start: Some(Offset(5)),
        };
        let topic_partition = TopicPartition::new("t", PartitionId(0));
        OpenTransaction {
            topic_partition,
            producer,
            transactional_id: None,
            verdict: TransactionVerdict::Alive,
        }
    }

    fn known(producer_id: i64, producer_epoch: i16, partitions: &[i32]) -> TransactionDescription {
        let partition = |index: &i32| TopicPartition::new("t", PartitionId(*index));
        TransactionDescription {
            coordinator: None,
            state: "Ongoing".to_owned(),
            producer_id,
            producer_epoch,
            timeout_ms: 60_000,
            started_ms: None,
            partitions: partitions.iter().map(partition).collect(),
        }
    }

    #[test]
    fn transaction_known_to_its_coordinator_is_alive() {
        assert_eq!(verdict(&open(7, 1), &known(7, 1, &[0, 1])), TransactionVerdict::Alive);
    }

    #[test]
    fn transaction_without_an_active_coordinator_entry_is_hanging() {
        for (known, reason) in
            [(known(7, 2, &[]), HangReason::NewerProducer), (known(7, 1, &[1]), HangReason::NotInTransaction)]
        {
            assert_eq!(verdict(&open(7, 1), &known), TransactionVerdict::Hanging(reason));
        }
    }
}

//! Transactions: list, describe and abort (KIP-664; Kafka 3.0 and newer).

use std::collections::{BTreeMap, BTreeSet};

use kafka_protocol::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use kafka_protocol::messages::{
    DescribeTransactionsRequest, InitProducerIdRequest, ListTransactionsRequest, ProducerId, TopicName,
    TransactionalId, WriteTxnMarkersRequest,
};
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{NodeId, PartitionId};
use kr_wire::messages::describe_transactions_response::TransactionState;

use super::producers::ActiveProducer;
use super::{Listing, all_results, check_code, missing_in_response, wire_text};
use crate::Client;
use crate::error::Error;
use crate::routing::Route;
use crate::topic_partition::TopicPartition;

/// `transaction.timeout.ms` of a producer that is initialized only to fence another one. The coordinator also limits
/// its wait for its own replicas to this time, and rejects values above `transaction.max.timeout.ms`.
const FENCE_TIMEOUT_MS: i32 = 10_000;

/// Filter for transactions. Empty fields match all.
#[derive(Clone, Debug, Default)]
pub struct TransactionFilter {
    /// States such as `Ongoing`, `PrepareAbort` or `CompleteCommit`.
    pub states: Vec<String>,
    /// Ids of the producers.
    pub producer_ids: Vec<i64>,
    /// Minimum duration in milliseconds (Kafka 3.8 and newer).
    pub longer_than_ms: Option<i64>,
}

/// Transactional id as listed by its coordinator.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TransactionListing {
    /// The transactional id.
    pub id: String,
    /// Id of the producer that uses it.
    pub producer_id: i64,
    /// State of the transaction, as named by Kafka.
    pub state: String,
    /// Id of the coordinator.
    pub coordinator: NodeId,
}

/// Returns true if a transaction in this state has begun and not ended.
pub fn is_open_transaction(state: &str) -> bool {
    !matches!(state, "Empty" | "CompleteCommit" | "CompleteAbort" | "Dead")
}

/// Description of a transactional id and its current transaction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TransactionDescription {
    /// Id of the coordinator, if known.
    pub coordinator: Option<NodeId>,
    /// State of the transaction, as named by Kafka.
    pub state: String,
    /// Id of the producer that uses the transactional id.
    pub producer_id: i64,
    /// Epoch of the producer.
    pub producer_epoch: i16,
    /// Transaction timeout in milliseconds.
    pub timeout_ms: i32,
    /// Start of the transaction in milliseconds since 1970; `None` if there is none.
    pub started_ms: Option<i64>,
    /// Partitions in the transaction.
    pub partitions: BTreeSet<TopicPartition>,
}

impl TransactionDescription {
    /// Returns true if the coordinator has decided to commit, and is still writing the markers. Nothing can abort it then.
    pub fn is_committing(&self) -> bool {
        self.state == "PrepareCommit"
    }

    /// Returns true if a new producer with this transactional id would find a transaction that ends as aborted.
    pub fn can_be_aborted(&self) -> bool {
        is_open_transaction(&self.state) && !self.is_committing()
    }
}

/// Transactions of all brokers, and the brokers that did not answer.
#[derive(Debug, Default)]
pub struct ListedTransactions {
    /// Transactions, ascending by transactional id.
    pub transactions: Vec<TransactionListing>,
    /// Brokers that did not answer, with the errors.
    pub failures: Vec<(NodeId, Error)>,
}

impl Client {
    /// Lists transactional ids. Asks all brokers concurrently. Records whether some may be hidden.
    pub async fn list_transactions(&self, filter: &TransactionFilter) -> Result<ListedTransactions, Error> {
        if filter.longer_than_ms.is_some() {
            self.require::<ListTransactionsRequest>(1).await?;
        }

        let brokers: Vec<NodeId> = self.view().brokers().map(|broker| broker.id).collect();
        let asked = brokers.into_iter().map(|broker| {
            let client = self.clone();
            let filter = filter.clone();
            async move { (broker, client.transactions_on(broker, &filter).await) }
        });

        let mut listed = ListedTransactions::default();
        let (answers, _) = tokio::join!(all_results(asked.collect()), self.hidden(Listing::TransactionalIds));
        for (broker, found) in answers {
            match found {
                Ok(transactions) => listed.transactions.extend(transactions),
                Err(error) => listed.failures.push((broker, error)),
            }
        }
        listed.transactions.sort();
        listed.failures.sort_by_key(|(broker, _)| *broker);
        Ok(listed)
    }

    /// Lists the transactions that one broker coordinates. Brokers without version 1 ignore the filter by duration.
    async fn transactions_on(
        &self,
        broker: NodeId,
        filter: &TransactionFilter,
    ) -> Result<Vec<TransactionListing>, Error> {
        let what = format!("list the transactions of broker {broker}");
        let build = |version| {
            let longer_than_ms = if version >= 1 { filter.longer_than_ms } else { None };
            let request = ListTransactionsRequest::default()
                .with_state_filters(filter.states.iter().map(|state| wire_text(state)).collect())
                .with_producer_id_filters(filter.producer_ids.iter().map(|id| ProducerId(*id)).collect())
                .with_duration_filter(longer_than_ms.unwrap_or(-1));
            request.with_transactional_id_pattern(None)
        };

        let answer = self
            .request(Route::Broker(broker), &what, build, |response| {
                if let Some(state) = response.unknown_state_filters.first() {
                    let message = format!("brokers do not know the state \"{}\"", state.as_str());
                    return Err(Error::broker(what.clone(), ErrorCode::INVALID_REQUEST, Some(&message)));
                }
                check_code(ApiKey::ListTransactions, what.clone(), response.error_code, None)
            })
            .await?;
        // If brokers share an address, the listing may come from another one.
        self.check_shared_address(broker).await?;

        let listing =
            |state: kr_wire::messages::list_transactions_response::TransactionState| TransactionListing {
                id: state.transactional_id.0.as_str().to_owned(),
                producer_id: state.producer_id.0,
                state: state.transaction_state.as_str().to_owned(),
                coordinator: broker,
            };
        Ok(answer.response.transaction_states.into_iter().map(listing).collect())
    }

    /// Describes a transactional id. Asks its coordinator.
    pub async fn describe_transaction(&self, id: &str) -> Result<TransactionDescription, Error> {
        let what = format!("describe transaction \"{id}\"");
        let wanted = TransactionalId(wire_text(id));
        let build = |_| DescribeTransactionsRequest::default().with_transactional_ids(vec![wanted.clone()]);
        let answer = self
            .request(Route::Transaction(id), &what, build, |response| {
                response.transaction_states.iter().try_for_each(|state| {
                    check_code(ApiKey::DescribeTransactions, what.clone(), state.error_code, None)
                })
            })
            .await?;
        let address = answer.address;
        let state = answer.response.transaction_states.into_iter().next();
        let state = state.ok_or_else(|| missing_in_response(what))?;
        let coordinator =
            self.view().brokers().find(|broker| broker.address == address).map(|broker| broker.id);
        Ok(description(&state, coordinator))
    }

    /// Describes listed transactional ids with one request per coordinator. Omits the ids that have expired or moved to
    /// another coordinator since they were listed. Also returns the coordinators that did not answer.
    pub async fn describe_listed_transactions(
        &self,
        listed: &[&TransactionListing],
    ) -> (BTreeMap<String, TransactionDescription>, Vec<(NodeId, Error)>) {
        let mut ids: BTreeMap<NodeId, Vec<TransactionalId>> = BTreeMap::new();
        for listing in listed {
            ids.entry(listing.coordinator).or_default().push(TransactionalId(wire_text(&listing.id)));
        }

        let asked = ids.into_iter().map(|(broker, ids)| {
            let client = self.clone();
            async move {
                let what = format!("describe the transactions of broker {broker}");
                let build = |_| DescribeTransactionsRequest::default().with_transactional_ids(ids.clone());
                (broker, client.ask(Route::Broker(broker), &what, build).await)
            }
        });

        let mut described = BTreeMap::new();
        let mut failures = Vec::new();
        for (broker, answer) in all_results(asked.collect()).await {
            match answer {
                Ok(answer) => {
                    for state in
                        answer.response.transaction_states.iter().filter(|state| state.error_code == 0)
                    {
                        let id = state.transactional_id.0.as_str().to_owned();
                        described.insert(id, description(state, Some(broker)));
                    }
                }
                Err(error) => failures.push((broker, error)),
            }
        }
        (described, failures)
    }

    /// Aborts the open transaction of a transactional id and fences its producer, by initializing a new producer that
    /// then does nothing (like `Admin.forceTerminateTransaction` and `fenceProducers`).
    pub async fn terminate_transaction(&self, id: &str) -> Result<(), Error> {
        let what = format!("terminate transaction \"{id}\"");
        let request = InitProducerIdRequest::default()
            .with_transactional_id(Some(TransactionalId(wire_text(id))))
            .with_transaction_timeout_ms(FENCE_TIMEOUT_MS)
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1);
        self.ask(Route::Transaction(id), &what, |_| request.clone()).await.map(|_| ())
    }

    /// Aborts the open transaction of a producer in one partition without its coordinator: the leader writes the
    /// marker. Requires the permission CLUSTER_ACTION or, from Kafka 3.8 on, ALTER on the cluster.
    pub async fn abort_transaction(
        &self,
        topic_partition: &TopicPartition,
        producer: &ActiveProducer,
    ) -> Result<(), Error> {
        let what = format!("abort the transaction of producer {} in {topic_partition}", producer.id);
        let topic = WritableTxnMarkerTopic::default()
            .with_name(TopicName(wire_text(&topic_partition.topic)))
            .with_partition_indexes(vec![topic_partition.partition.0]);
        let epoch = i16::try_from(producer.epoch).map_err(|_| Error::Records {
            what: what.clone(),
            reason: format!("{} is not a valid producer epoch", producer.epoch),
        })?;
        let marker = WritableTxnMarker::default()
            .with_producer_id(ProducerId(producer.id))
            .with_producer_epoch(epoch)
            .with_transaction_result(false)
            .with_topics(vec![topic])
            // Without an earlier marker of this producer in the partition, no coordinator epoch is known.
            .with_coordinator_epoch(producer.coordinator_epoch.unwrap_or(0));

        let build = |_| WriteTxnMarkersRequest::default().with_markers(vec![marker.clone()]);
        self.request(
            Route::Leader(&topic_partition.topic, topic_partition.partition),
            &what,
            build,
            |response| {
                let topics = response.markers.iter().flat_map(|marker| &marker.topics);
                let mut partitions = topics.flat_map(|topic| &topic.partitions);
                partitions.try_for_each(|partition| {
                    check_code(ApiKey::WriteTxnMarkers, what.clone(), partition.error_code, None)
                })
            },
        )
        .await?;
        Ok(())
    }
}

fn description(state: &TransactionState, coordinator: Option<NodeId>) -> TransactionDescription {
    let partitions = state.topics.iter().flat_map(|topic| {
        topic.partitions.iter().map(|index| TopicPartition::new(topic.topic.as_str(), PartitionId(*index)))
    });
    TransactionDescription {
        coordinator,
        state: state.transaction_state.as_str().to_owned(),
        producer_id: state.producer_id.0,
        producer_epoch: state.producer_epoch,
        timeout_ms: state.transaction_timeout_ms,
        started_ms: Some(state.transaction_start_time_ms).filter(|ms| *ms >= 0),
        partitions: partitions.collect(),
    }
}

//! Transactions of a producer (KIP-98): consumers see either all of its records or none.
//!
//! ```text
//! begin_transaction ──> producer().send ... flush ──> commit | abort
//! ```
//! Uses the oldest version of the protocol, which brokers from 0.11 to 4.x support: the producer adds partitions before
//! it writes their first batch. Committing the offsets of groups is not supported.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use kafka_protocol::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use kafka_protocol::messages::{AddPartitionsToTxnRequest, EndTxnRequest, TransactionalId};
use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::ProducerId as WireProducerId;

use super::partition::Identity;
use super::request::identify;
use super::{Acks, Producer, ProducerOptions};
use crate::Client;
use crate::admin::{TopicPartition, topics_of, wire_text};
use crate::error::Error;
use crate::routing::Route;

/// Open transaction. If it is dropped, the broker aborts it after its timeout.
#[derive(Debug)]
pub struct Transaction {
    client: Client,
    scope: Arc<TransactionState>,
}

/// State of a transaction, shared with the sender.
#[derive(Debug)]
pub(super) struct TransactionState {
    pub id: String,
    pub identity: Identity,
    added: Mutex<BTreeSet<TopicPartition>>,
}

impl TransactionState {
    /// Returns the partitions that the coordinator knows.
    pub fn added(&self) -> MutexGuard<'_, BTreeSet<TopicPartition>> {
        self.added.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Client {
    /// Begins a transaction. Aborts an open transaction with the same id and fences its producer.
    ///
    /// `timeout` is `transaction.timeout.ms`, after which the broker aborts an open transaction.
    pub async fn begin_transaction(&self, id: &str, timeout: Duration) -> Result<Transaction, Error> {
        let what = format!("begin a transaction as \"{id}\"");
        let identity = identify(self, &what, Some((id, timeout))).await?;
        let scope = TransactionState { id: id.to_owned(), identity, added: Mutex::default() };
        Ok(Transaction { client: self.clone(), scope: Arc::new(scope) })
    }
}

impl Transaction {
    /// Creates a producer whose records are part of the transaction. It always uses acks=all, whatever the options say.
    pub fn producer(&self, options: ProducerOptions) -> Producer {
        let options = ProducerOptions { acks: Acks::All, idempotent: true, ..options };
        Producer::start(&self.client, options, Some(Arc::clone(&self.scope)))
    }

    /// Commits the transaction. All records must have been flushed.
    ///
    /// Fails with [`Error::Unconfirmed`] if the coordinator may have committed it.
    pub async fn commit(self) -> Result<(), Error> {
        self.end(true).await
    }

    /// Aborts the transaction.
    pub async fn abort(self) -> Result<(), Error> {
        self.end(false).await
    }

    async fn end(self, is_commit: bool) -> Result<(), Error> {
        let TransactionState { id, identity, .. } = &*self.scope;
        if self.scope.added().is_empty() {
            // The coordinator does not know of the transaction.
            return Ok(());
        }
        let what = format!("{} the transaction of \"{id}\"", if is_commit { "commit" } else { "abort" });
        let sent = AtomicU32::new(0);
        let build = |_| {
            sent.fetch_add(1, Ordering::Relaxed);
            EndTxnRequest::default()
                .with_transactional_id(transactional_id(id))
                .with_producer_id(WireProducerId(identity.id.0))
                .with_producer_epoch(identity.epoch)
                .with_committed(is_commit)
        };
        let Err(error) = self.client.ask(Route::Transaction(id), &what, build).await else { return Ok(()) };
        // A final error code describes only the last attempt.
        let is_rejected =
            error.code().is_some_and(|code| !code.is_retriable() && code != ErrorCode::UNKNOWN_SERVER_ERROR);
        let is_unknown = is_commit && sent.load(Ordering::Relaxed) > u32::from(is_rejected);
        Err(if is_unknown { Error::Unconfirmed(Arc::new(error)) } else { error })
    }
}

/// Adds partitions to the transaction on its coordinator, before records are written to them.
pub(super) async fn add_partitions(
    client: &Client,
    scope: &TransactionState,
    keys: &[TopicPartition],
) -> Result<(), Error> {
    let what = format!("add partitions to the transaction of \"{}\"", scope.id);
    let topics = topics_of(keys.iter().map(|key| (key, key.partition.0)), |name, partitions| {
        AddPartitionsToTxnTopic::default().with_name(name).with_partitions(partitions)
    });
    let build = |_| {
        AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(transactional_id(&scope.id))
            .with_v3_and_below_producer_id(WireProducerId(scope.identity.id.0))
            .with_v3_and_below_producer_epoch(scope.identity.epoch)
            .with_v3_and_below_topics(topics.clone())
    };
    let check = |response: &kr_wire::messages::AddPartitionsToTxnResponse| {
        let results = response.results_by_topic_v3_and_below.iter();
        let mut codes = results.flat_map(|topic| &topic.results_by_partition).map(|p| p.partition_error_code);
        // If one partition is rejected, the others get a less helpful error code.
        let other = ErrorCode::OPERATION_NOT_ATTEMPTED.0;
        let code = codes.clone().find(|code| *code != 0 && *code != other).or(codes.find(|code| *code != 0));
        code.map_or(Ok(()), |code| {
            Err(Error::from_response(ApiKey::AddPartitionsToTxn, &*what, ErrorCode(code), None))
        })
    };
    client.request(Route::Transaction(&scope.id), &what, build, check).await?;
    scope.added().extend(keys.iter().cloned());
    Ok(())
}

fn transactional_id(id: &str) -> TransactionalId {
    TransactionalId(wire_text(id))
}

//! DescribeTransactions and ListTransactions requests (KIP-664, KIP-994, KIP-1152).

use std::collections::BTreeSet;

use kr_kafka::re2;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::StrBytes;
use kr_wire::messages::describe_transactions_response::{TopicData, TransactionState};
use kr_wire::messages::list_transactions_response::TransactionState as ListedTransaction;
use kr_wire::messages::{ListTransactionsRequest, TopicName, TransactionalId};
use kr_wire::time::Now;

use super::shard::TxnShard;
use super::state::Transaction;

impl TxnShard {
    /// Describes one transactional id.
    pub(crate) fn describe(&self, id: &TransactionalId) -> TransactionState {
        let state = TransactionState::default().with_transactional_id(id.clone());
        let Some(current) = self.entries.get(id.as_str()).and_then(|entry| entry.current.as_ref()) else {
            return state.with_error_code(ErrorCode::TRANSACTIONAL_ID_NOT_FOUND.0);
        };
        let mut topics = Vec::<TopicData>::new();
        for at in &current.partitions {
            match topics.last_mut() {
                Some(last) if last.topic.as_str() == at.topic => last.partitions.push(at.partition.0),
                _ => topics.push(
                    TopicData::default()
                        .with_topic(TopicName(StrBytes::from_string(at.topic.clone())))
                        .with_partitions(vec![at.partition.0]),
                ),
            }
        }
        state
            .with_producer_id(current.producer.id.0.into())
            .with_producer_epoch(current.producer.epoch)
            .with_transaction_state(StrBytes::from_static_str(current.state.name()))
            .with_transaction_timeout_ms(current.timeout_ms)
            .with_transaction_start_time_ms(current.started_ms.unwrap_or(-1))
            .with_topics(topics)
    }

    /// Returns the transactional ids of this partition that match all filters.
    pub(crate) fn list(
        &self,
        request: &ListTransactionsRequest,
        now: Now,
    ) -> Result<Vec<ListedTransaction>, ErrorCode> {
        let pattern = match request.transactional_id_pattern.as_deref().filter(|text| !text.is_empty()) {
            Some(text) => Some(re2::compile(text).map_err(|_| ErrorCode::INVALID_REGULAR_EXPRESSION)?),
            None => None,
        };
        let states: BTreeSet<&str> = request.state_filters.iter().map(|state| state.as_str()).collect();
        let producers: BTreeSet<i64> = request.producer_id_filters.iter().map(|id| id.0).collect();
        let passes = |id: &str, current: &Transaction| {
            let age = now.wall_ms.saturating_sub(current.started_ms.unwrap_or(-1));
            (states.is_empty() || states.contains(current.state.name()))
                && (producers.is_empty() || producers.contains(&current.producer.id.0))
                && (request.duration_filter < 0 || age > request.duration_filter)
                && pattern.as_ref().is_none_or(|pattern| pattern.is_match(id))
        };
        let listed = self.entries.iter().filter_map(|(id, entry)| {
            let current = entry.current.as_ref().filter(|current| passes(id, current))?;
            Some(
                ListedTransaction::default()
                    .with_transactional_id(TransactionalId(StrBytes::from_string(id.to_string())))
                    .with_producer_id(current.producer.id.0.into())
                    .with_transaction_state(StrBytes::from_static_str(current.state.name())),
            )
        });
        Ok(listed.collect())
    }
}

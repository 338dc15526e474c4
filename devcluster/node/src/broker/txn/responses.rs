//! Combines the responses of several transaction coordinators to one response for the client.

use std::collections::{BTreeMap, BTreeSet};

use kr_coordinator::{Producer, TopicPartition, TxnResponse};
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{ResponseKind, StrBytes};
use kr_wire::messages::add_partitions_to_txn_response::{
    AddPartitionsToTxnPartitionResult, AddPartitionsToTxnResult, AddPartitionsToTxnTopicResult,
};
use kr_wire::messages::{
    AddOffsetsToTxnResponse, AddPartitionsToTxnResponse, DescribeTransactionsResponse, EndTxnResponse,
    InitProducerIdResponse, ListTransactionsResponse, TopicName, TransactionalId,
};

use crate::request::Token;

/// First version of AddPartitionsToTxn with several transactions per request. Brokers send it.
pub(crate) const FIRST_BATCHED: i16 = 4;
/// First version of AddPartitionsToTxn, AddOffsetsToTxn and EndTxn with the error PRODUCER_FENCED.
const FIRST_WITH_FENCED: i16 = 2;

/// First version of InitProducerId with the error PRODUCER_FENCED.
const FIRST_INIT_WITH_FENCED: i16 = 4;

/// Request that waits for responses of several coordinators.
#[derive(Debug)]
pub(crate) struct TxnWait {
    pub(crate) version: i16,
    pub(crate) api: TxnApi,
    pub(crate) parts: Vec<Option<TxnResponse>>,
    /// Number of parts without a response.
    pub(crate) missing: usize,
}

/// Requests that wait for responses of coordinators.
pub(crate) type TxnWaits = BTreeMap<Token, TxnWait>;

/// Method to combine the responses of the coordinators.
#[derive(Debug)]
pub(crate) enum TxnApi {
    Init,
    /// Transactions with their partitions.
    AddPartitions(Vec<(TransactionalId, BTreeSet<TopicPartition>)>),
    AddOffsets,
    End,
    Describe,
    /// Unknown states in the filter.
    List(Vec<StrBytes>),
}

impl TxnWait {
    /// Combines the responses. Returns `None` if one has an unexpected type.
    pub(crate) fn answer(self) -> Option<ResponseKind> {
        let version = self.version;
        let mut parts = self.parts.into_iter().flatten();
        Some(match self.api {
            TxnApi::Init => match parts.next()? {
                TxnResponse::Init(result) => init_response(result, version),
                _ => return None,
            },
            TxnApi::AddPartitions(named) => {
                let results = named.into_iter().zip(parts).map(|((id, partitions), part)| {
                    let codes = match part {
                        TxnResponse::Verify(codes) => codes,
                        TxnResponse::Add(result) => {
                            let code = code(result, version);
                            partitions.into_iter().map(|at| (at, code)).collect_map()
                        }
                        _ => return None,
                    };
                    let result = AddPartitionsToTxnResult::default().with_transactional_id(id);
                    Some(result.with_topic_results(topic_results(codes)))
                });
                add_partitions_response(results.collect::<Option<Vec<_>>>()?, version)
            }
            TxnApi::AddOffsets => match parts.next()? {
                TxnResponse::Add(result) => {
                    let code = code(result, version).0;
                    ResponseKind::AddOffsetsToTxn(AddOffsetsToTxnResponse::default().with_error_code(code))
                }
                _ => return None,
            },
            TxnApi::End => match parts.next()? {
                TxnResponse::End(result) => end_response(result, version),
                _ => return None,
            },
            TxnApi::Describe => {
                let states = parts.map(|part| match part {
                    TxnResponse::Describe(state) => Some(state),
                    _ => None,
                });
                let states = states.collect::<Option<Vec<_>>>()?;
                let response = DescribeTransactionsResponse::default().with_transaction_states(states);
                ResponseKind::DescribeTransactions(response)
            }
            TxnApi::List(unknown) => ResponseKind::ListTransactions(list(parts, unknown)?),
        })
    }
}

/// Builds the response from the result of the transaction coordinator.
fn init_response(result: Result<Producer, ErrorCode>, version: i16) -> ResponseKind {
    match result {
        Ok(producer) => init_granted(producer),
        Err(ErrorCode::PRODUCER_FENCED) if version < FIRST_INIT_WITH_FENCED => {
            init_refused(ErrorCode::INVALID_PRODUCER_EPOCH)
        }
        Err(code) => init_refused(code),
    }
}

/// Builds the response with a producer id and epoch.
pub(crate) fn init_granted(producer: Producer) -> ResponseKind {
    let response = InitProducerIdResponse::default().with_producer_id(producer.id.0.into());
    ResponseKind::InitProducerId(response.with_producer_epoch(producer.epoch))
}

/// Builds the response with an error.
pub(crate) fn init_refused(code: ErrorCode) -> ResponseKind {
    let response = InitProducerIdResponse::default().with_error_code(code.0).with_producer_epoch(-1);
    ResponseKind::InitProducerId(response)
}

/// Returns the error code for a client with this version.
fn code(result: Result<(), ErrorCode>, version: i16) -> ErrorCode {
    match result {
        Ok(()) => ErrorCode::NONE,
        Err(ErrorCode::PRODUCER_FENCED) if version < FIRST_WITH_FENCED => ErrorCode::INVALID_PRODUCER_EPOCH,
        Err(code) => code,
    }
}

fn topic_results(codes: BTreeMap<TopicPartition, ErrorCode>) -> Vec<AddPartitionsToTxnTopicResult> {
    let mut topics = Vec::<AddPartitionsToTxnTopicResult>::new();
    for (at, code) in codes {
        let result = AddPartitionsToTxnPartitionResult::default()
            .with_partition_index(at.partition.0)
            .with_partition_error_code(code.0);
        match topics.last_mut() {
            Some(last) if last.name.as_str() == at.topic => last.results_by_partition.push(result),
            _ => topics.push(
                AddPartitionsToTxnTopicResult::default()
                    .with_name(TopicName(StrBytes::from_string(at.topic)))
                    .with_results_by_partition(vec![result]),
            ),
        }
    }
    topics
}

fn add_partitions_response(results: Vec<AddPartitionsToTxnResult>, version: i16) -> ResponseKind {
    let response = AddPartitionsToTxnResponse::default();
    ResponseKind::AddPartitionsToTxn(match version >= FIRST_BATCHED {
        true => response.with_results_by_transaction(results),
        false => {
            let topics = results.into_iter().flat_map(|result| result.topic_results);
            response.with_results_by_topic_v3_and_below(topics.collect())
        }
    })
}

fn end_response(result: Result<Producer, ErrorCode>, version: i16) -> ResponseKind {
    let response = EndTxnResponse::default();
    ResponseKind::EndTxn(match result {
        Ok(producer) => response.with_producer_id(producer.id.0.into()).with_producer_epoch(producer.epoch),
        Err(error) => response.with_error_code(code(Err(error), version).0),
    })
}

/// Combines the lists of all coordinators. As in Kafka, returns an error if one of them is still loading.
fn list(
    parts: impl Iterator<Item = TxnResponse>,
    unknown: Vec<StrBytes>,
) -> Option<ListTransactionsResponse> {
    let mut states = Vec::new();
    for part in parts {
        match part {
            TxnResponse::List(Ok(listed)) => states.extend(listed),
            // The partition has moved to another broker, whose coordinator lists these transactions.
            TxnResponse::List(Err(ErrorCode::NOT_COORDINATOR)) => {}
            TxnResponse::List(Err(error)) => {
                return Some(ListTransactionsResponse::default().with_error_code(error.0));
            }
            _ => return None,
        }
    }
    states.sort_by(|a, b| a.transactional_id.cmp(&b.transactional_id));
    let response = ListTransactionsResponse::default().with_transaction_states(states);
    Some(response.with_unknown_state_filters(unknown))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_clients_get_invalid_producer_epoch() {
        let fenced = Err(ErrorCode::PRODUCER_FENCED);
        assert_eq!(init_response(fenced, 3), init_refused(ErrorCode::INVALID_PRODUCER_EPOCH));
        assert_eq!(init_response(fenced, 4), init_refused(ErrorCode::PRODUCER_FENCED));
    }
}

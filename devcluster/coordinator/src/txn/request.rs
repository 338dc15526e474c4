//! Requests to the transaction coordinator and their responses, with one case per operation.
//!
//! If an API request contains several transactional ids, the broker splits it and combines the responses, because each
//! id may belong to another partition.

use std::collections::{BTreeMap, BTreeSet};

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::messages::describe_transactions_response::TransactionState;
use kr_wire::messages::list_transactions_response::TransactionState as ListedTransaction;
use kr_wire::messages::{ListTransactionsRequest, TransactionalId};

use super::state::{Ending, Producer, TopicPartition};

/// InitProducerId request with a transactional id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InitProducer {
    /// Transactional id.
    pub transactional_id: String,
    /// `transaction.timeout.ms` of the producer.
    pub timeout_ms: i32,
    /// Current producer, if it recovers from an error (KIP-360). `None` for a new producer.
    pub expected: Option<Producer>,
}

/// AddPartitionsToTxn or AddOffsetsToTxn request for one transactional id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddPartitions {
    /// Transactional id.
    pub transactional_id: String,
    /// Producer of the transaction.
    pub producer: Producer,
    /// Partitions that the producer is going to write to.
    pub partitions: BTreeSet<TopicPartition>,
    /// Transaction protocol version (`transaction.version`) of the client.
    pub client_version: i16,
}

/// EndTxn request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EndTransaction {
    /// Transactional id.
    pub transactional_id: String,
    /// Producer of the transaction.
    pub producer: Producer,
    /// Requested outcome.
    pub ending: Ending,
    /// Transaction protocol version (`transaction.version`) of the client.
    pub client_version: i16,
}

/// Request for one transactional id, or for all ids of a partition (`List`).
#[derive(Clone, Debug, PartialEq)]
pub enum TxnRequest {
    /// Assigns a transactional id to a producer, and aborts an open transaction of the previous one.
    Init(InitProducer),
    /// Adds partitions to the transaction. Starts a transaction if none is open.
    Add(AddPartitions),
    /// Checks that partitions belong to the transaction.
    Verify(AddPartitions),
    /// Commits or aborts the transaction.
    End(EndTransaction),
    /// DescribeTransactions for one transactional id.
    Describe(TransactionalId),
    /// ListTransactions for the ids of this partition.
    List(ListTransactionsRequest),
}

/// Response to a [`TxnRequest`].
#[derive(Clone, Debug, PartialEq)]
pub enum TxnResponse {
    /// Response to `Init`: the producer id and epoch to use.
    Init(Result<Producer, ErrorCode>),
    /// Response to `Add`: one result for all partitions.
    Add(Result<(), ErrorCode>),
    /// Response to `Verify`: one error code per partition.
    Verify(BTreeMap<TopicPartition, ErrorCode>),
    /// Response to `End`: the producer id and epoch to use from now on.
    End(Result<Producer, ErrorCode>),
    /// Response to `Describe`.
    Describe(TransactionState),
    /// Response to `List`: the ids of this partition that match the filters.
    List(Result<Vec<ListedTransaction>, ErrorCode>),
}

impl TxnRequest {
    /// Returns the transactional id, or `None` for `List`.
    pub fn transactional_id(&self) -> Option<&str> {
        match self {
            Self::Init(request) => Some(&request.transactional_id),
            Self::Add(request) | Self::Verify(request) => Some(&request.transactional_id),
            Self::End(request) => Some(&request.transactional_id),
            Self::Describe(id) => Some(id.as_str()),
            Self::List(_) => None,
        }
    }

    /// Builds the response that rejects the whole request.
    pub fn refuse(&self, error: ErrorCode) -> TxnResponse {
        match self {
            Self::Init(_) => TxnResponse::Init(Err(error)),
            Self::Add(_) => TxnResponse::Add(Err(error)),
            Self::Verify(request) => {
                TxnResponse::Verify(request.partitions.iter().map(|at| (at.clone(), error)).collect_map())
            }
            Self::End(_) => TxnResponse::End(Err(error)),
            Self::Describe(id) => TxnResponse::Describe(
                TransactionState::default().with_transactional_id(id.clone()).with_error_code(error.0),
            ),
            Self::List(_) => TxnResponse::List(Err(error)),
        }
    }
}

impl TxnResponse {
    /// Replaces the response by an error, because its record could not be written.
    pub(crate) fn failed(self, error: ErrorCode) -> Self {
        match self {
            Self::Init(_) => Self::Init(Err(error)),
            Self::Add(_) => Self::Add(Err(error)),
            Self::End(_) => Self::End(Err(error)),
            // These requests change nothing, so they never wait for a record.
            Self::Verify(_) | Self::Describe(_) | Self::List(_) => self,
        }
    }
}

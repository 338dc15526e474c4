//! Result of a handler whose request needs other parts of the node. [`crate::api::dispatch`] performs it.

use std::path::PathBuf;

use kr_coordinator::{GroupRequest, InitProducer, ShareStateRequest, TxnRequest, TxnResponse};
use kr_wire::message::RequestKind;
use kr_wire::messages::{ListGroupsRequest, ListTransactionsRequest};

use crate::broker::group::responses::GroupApi;
use crate::broker::replica::partition::PartitionKey;
use crate::broker::share::requests::NewShareRequest;
use crate::broker::txn::responses::TxnApi;
use crate::broker::txn::writes::TxnWrite;
use crate::network::request::{Answer, Context};

/// Next step for a request that a handler has checked.
pub(crate) enum Action {
    /// Only answer the request.
    Answer(Answer),
    /// Pass each part to the coordinator of its group.
    AskGroups(GroupApi, Vec<GroupRequest>),
    /// Pass the request to all group coordinators of this broker.
    ListGroups(Box<ListGroupsRequest>),
    /// Pass each part to the coordinator of its transactional id. Invalid parts already have their response.
    AskTransactions(TxnApi, Vec<Result<TxnRequest, TxnResponse>>),
    /// Pass the request to all transaction coordinators of this broker.
    ListTransactions(TxnApi, Box<ListTransactionsRequest>),
    /// Pass each part to its share coordinator.
    AskShareStates(Vec<ShareStateRequest>),
    /// Pass the request to the raft state machine.
    AskRaft(Box<kr_raft::Request>),
    /// Assign a new producer id.
    InitIdempotentProducer,
    /// Assign a transactional id to a producer.
    InitTransactionalProducer(InitProducer),
    /// Write after the transaction coordinator has confirmed the partitions.
    WriteInTransaction(Box<TxnWrite>),
    /// Acknowledge or acquire records for a member of a share group.
    Share(Box<NewShareRequest>),
    /// Start to move logs to other directories, then answer.
    MoveLogs(Vec<(PartitionKey, PathBuf)>, Answer),
    /// Handle the request inside an envelope.
    Dispatch(Box<(Context, RequestKind)>),
}

impl From<Answer> for Action {
    fn from(answer: Answer) -> Self {
        Self::Answer(answer)
    }
}

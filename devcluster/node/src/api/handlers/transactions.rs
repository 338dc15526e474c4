//! Transactions: passes their requests to the transaction coordinator.
//!
//! versions: AddPartitionsToTxn 0-5, AddOffsetsToTxn 0-4, EndTxn 0-5, DescribeTransactions 0, ListTransactions 0-2
//! behaviours: requests for several transactional ids are split by coordinator, and the responses are merged; unknown
//! partitions are rejected, and the others of the same transaction are not attempted
//! kips: 98, 360, 447, 664, 890, 994, 1152
//! left out: two-phase commit (KIP-939)

use std::collections::{BTreeMap, BTreeSet};

use kr_coordinator::{
    AddPartitions, EndTransaction, Ending, Producer, TopicPartition, TxnRequest, TxnResponse,
};
use kr_kafka::acl::AclOperation::{Describe, Write};
use kr_kafka::acl::ResourceType;
use kr_kafka::topic_name::{self, CONSUMER_OFFSETS};
use kr_maps::CollectMap;
use kr_metadata::image::Image;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::items::{Resource, TopicKey};
use kr_wire::message::RequestKind;
use kr_wire::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use kr_wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, DescribeTransactionsRequest,
    DescribeTransactionsResponse, EndTxnRequest, ListTransactionsRequest, ListTransactionsResponse,
};

use crate::access::Access;
use crate::api::access::{Decision, Denial, Review, Rule};
use crate::broker::txn::TxnDriver;
use crate::broker::txn::responses::{FIRST_BATCHED, TxnApi};
use crate::request::{Answer, Context};

/// First version of EndTxn in which clients get a new epoch for each transaction (KIP-890).
const FIRST_WITH_EPOCH_BUMP: i16 = 5;
/// `transaction.version` of clients that get a new epoch for each transaction, and of older clients.
const IMPLICIT: i16 = 2;
const EXPLICIT: i16 = 0;

/// Kafka's names for the states of a transaction.
const STATES: [&str; 8] = [
    "Empty",
    "Ongoing",
    "PrepareCommit",
    "PrepareAbort",
    "CompleteCommit",
    "CompleteAbort",
    "Dead",
    "PrepareEpochFence",
];

/// Handles AddOffsetsToTxn.
pub(crate) fn add_offsets(
    driver: &mut TxnDriver<'_>,
    ctx: &Context,
    request: AddOffsetsToTxnRequest,
) -> Answer {
    let partition = driver.view().offsets_partition(request.group_id.as_str());
    let request = AddPartitions {
        transactional_id: request.transactional_id.to_string(),
        producer: Producer { id: ProducerId(request.producer_id.0), epoch: request.producer_epoch },
        partitions: BTreeSet::from([TopicPartition { topic: CONSUMER_OFFSETS.to_owned(), partition }]),
        client_version: EXPLICIT,
    };
    driver.ask_transaction_coordinators(ctx, TxnApi::AddOffsets, vec![Ok(TxnRequest::Add(request))])
}

/// Handles EndTxn.
pub(crate) fn end(driver: &mut TxnDriver<'_>, ctx: &Context, request: EndTxnRequest) -> Answer {
    let request = EndTransaction {
        transactional_id: request.transactional_id.to_string(),
        producer: Producer { id: ProducerId(request.producer_id.0), epoch: request.producer_epoch },
        ending: if request.committed { Ending::Commit } else { Ending::Abort },
        client_version: if ctx.version >= FIRST_WITH_EPOCH_BUMP { IMPLICIT } else { EXPLICIT },
    };
    driver.ask_transaction_coordinators(ctx, TxnApi::End, vec![Ok(TxnRequest::End(request))])
}

/// Handles DescribeTransactions.
pub(crate) fn describe(
    driver: &mut TxnDriver<'_>,
    ctx: &Context,
    request: DescribeTransactionsRequest,
) -> Answer {
    let parts = request.transactional_ids.into_iter().map(|id| Ok(TxnRequest::Describe(id))).collect();
    driver.ask_transaction_coordinators(ctx, TxnApi::Describe, parts)
}

/// Handles ListTransactions.
pub(crate) fn list(driver: &mut TxnDriver<'_>, ctx: &Context, request: ListTransactionsRequest) -> Answer {
    let unknown = request.state_filters.iter().filter(|state| !STATES.contains(&state.as_str()));
    let api = TxnApi::List(unknown.cloned().collect());
    driver.ask_all_transaction_coordinators(ctx, api, &|| TxnRequest::List(request.clone()))
}

/// Handles AddPartitionsToTxn.
pub(crate) fn add_partitions(
    driver: &mut TxnDriver<'_>,
    ctx: &Context,
    request: AddPartitionsToTxnRequest,
) -> Answer {
    let transactions = if ctx.version >= FIRST_BATCHED {
        request.transactions
    } else {
        vec![
            AddPartitionsToTxnTransaction::default()
                .with_transactional_id(request.v3_and_below_transactional_id)
                .with_producer_id(request.v3_and_below_producer_id)
                .with_producer_epoch(request.v3_and_below_producer_epoch)
                .with_topics(request.v3_and_below_topics),
        ]
    };

    // Both lists have one entry for each transaction. A part is a request to its coordinator, or as `Err` the response
    // that is already known.
    let mut named = Vec::new();
    let mut parts = Vec::new();
    for transaction in transactions {
        let partitions = partitions(&transaction.topics);
        named.push((transaction.transactional_id.clone(), partitions.clone()));
        if let Some(refused) = refuse_unknown(driver.quorum.image(), &partitions) {
            parts.push(Err(TxnResponse::Verify(refused)));
            continue;
        }

        let producer =
            Producer { id: ProducerId(transaction.producer_id.0), epoch: transaction.producer_epoch };
        let request = AddPartitions {
            transactional_id: transaction.transactional_id.to_string(),
            producer,
            partitions,
            client_version: if ctx.version >= FIRST_BATCHED { IMPLICIT } else { EXPLICIT },
        };
        let part =
            if transaction.verify_only { TxnRequest::Verify(request) } else { TxnRequest::Add(request) };
        parts.push(Ok(part));
    }

    driver.ask_transaction_coordinators(ctx, TxnApi::AddPartitions(named), parts)
}

/// Requires Write on the transactional id and on all topics. Only brokers send the batched versions.
pub(in crate::api) fn authorize_partitions(
    review: &Review<'_>,
    request: &AddPartitionsToTxnRequest,
) -> Decision {
    let Review { access, image, version, .. } = review;
    if *version >= FIRST_BATCHED {
        return Ok(&[Rule::OnlyBrokers]);
    }
    if !access.is_restricted() {
        return Ok(&[]);
    }

    access.require(Write, ResourceType::TransactionalId, &request.v3_and_below_transactional_id)?;
    let names = request.v3_and_below_topics.iter().map(|topic| topic.name.as_str());
    let mut denied: Vec<&str> = names
        .filter(|name| topic_name::is_internal(name) || !access.allows(Write, ResourceType::Topic, name))
        .collect();
    if denied.is_empty() {
        return Ok(&[]);
    }

    // No partition is added. Those that are neither denied nor unknown keep OPERATION_NOT_ATTEMPTED.
    denied.sort_unstable();
    let not_attempted = ErrorCode::OPERATION_NOT_ATTEMPTED.into();
    let mut response = RequestKind::from(request.clone()).refuse_with_items(&not_attempted, *version);
    response.replace_errors(&mut |path, _| {
        let [Resource::Topic(TopicKey { name: Some(name), .. }), Resource::Partition(index)] = path else {
            return None;
        };
        if denied.binary_search(&name.as_str()).is_ok() {
            return Some(ErrorCode::TOPIC_AUTHORIZATION_FAILED.into());
        }
        let is_unknown = image.partition_by_name(name, (*index).into()).is_none();
        is_unknown.then(|| ErrorCode::UNKNOWN_TOPIC_OR_PARTITION.into())
    });
    Err(Denial::Response(Box::new(response)))
}

/// Removes the transactional ids that are not listed for the sender.
pub(crate) fn hide_transactions(access: &Access<'_>, response: &mut ListTransactionsResponse) {
    response
        .transaction_states
        .retain(|state| access.lists(ResourceType::TransactionalId, &state.transactional_id));
}

/// Removes the topics of transactions that the sender may not describe.
pub(crate) fn hide_topics(access: &Access<'_>, response: &mut DescribeTransactionsResponse) {
    for state in &mut response.transaction_states {
        state.topics.retain(|topic| access.allows(Describe, ResourceType::Topic, &topic.topic));
    }
}

/// Returns error codes for all partitions if any of them does not exist. In this case, none is added.
fn refuse_unknown(
    image: &Image,
    partitions: &BTreeSet<TopicPartition>,
) -> Option<BTreeMap<TopicPartition, ErrorCode>> {
    let code = |at: &TopicPartition| match image.partition_by_name(&at.topic, at.partition) {
        Some(_) => ErrorCode::OPERATION_NOT_ATTEMPTED,
        None => ErrorCode::UNKNOWN_TOPIC_OR_PARTITION,
    };
    let codes = partitions.iter().map(|at| (at.clone(), code(at))).collect_map();
    let is_unknown = |code: &ErrorCode| *code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    codes.values().any(is_unknown).then_some(codes)
}

fn partitions(topics: &[AddPartitionsToTxnTopic]) -> BTreeSet<TopicPartition> {
    let of_topic = |topic: &AddPartitionsToTxnTopic| {
        let name = topic.name.to_string();
        let at = move |index: &i32| TopicPartition { topic: name.clone(), partition: (*index).into() };
        topic.partitions.iter().map(at).collect::<Vec<_>>()
    };
    topics.iter().flat_map(of_topic).collect()
}

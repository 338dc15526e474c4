//! TxnOffsetCommit: commits offsets as part of a transaction; the broker's part.
//!
//! versions: 0-6
//! behaviours: offsets of unknown topics are rejected individually; the partition of the group in `__consumer_offsets`
//! must belong to the transaction, and is added automatically for clients with transaction protocol version 2
//! kips: 98, 447, 890, 848 (topic ids)
//! left out: authorization

use std::collections::BTreeMap;

use kr_coordinator::{GroupRequest, Producer};
use kr_metadata::topic_name::CONSUMER_OFFSETS;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::messages::{OffsetCommitRequest, TxnOffsetCommitRequest};
use kr_wire::topic_ref::TopicRef;

use crate::api::action::Action;
use crate::broker::group::offset_topics::known_commits;
use crate::broker::group::responses::{GroupApi, KnownCommit};
use crate::broker::replica::Replicas;
use crate::broker::replica::partition::PartitionKey;
use crate::broker::replica::verified::FirstWrite;
use crate::broker::txn::writes::{Refused, TxnClient, TxnWrite, Work};
use crate::network::request::Context;
use crate::view::ClusterView;

/// First version with the error TRANSACTION_ABORTABLE.
const FIRST_WITH_ABORTABLE: i16 = 4;
/// First version in which the broker adds the partition to the transaction.
const FIRST_IMPLICIT: i16 = 5;
/// First version that identifies topics by id.
const FIRST_BY_ID: i16 = 6;

fn client(version: i16) -> TxnClient {
    match version {
        FIRST_IMPLICIT.. => TxnClient::Implicit,
        FIRST_WITH_ABORTABLE.. => TxnClient::Verified,
        _ => TxnClient::Old,
    }
}

/// Handles TxnOffsetCommit.
pub(crate) fn handle(
    view: &ClusterView<'_>,
    replicas: &Replicas,
    ctx: &Context,
    request: TxnOffsetCommitRequest,
) -> Action {
    let transactional_id = request.transactional_id.to_string();
    let producer = Producer { id: ProducerId(request.producer_id.0), epoch: request.producer_epoch };
    let (request, refused) = known_commits(view.image, commit(request), ctx.version >= FIRST_BY_ID);
    let known = KnownCommit { request, refused };
    if known.request.topics.is_empty() {
        return known.refuse(ErrorCode::NONE).into();
    }
    if known.request.group_id.is_empty() {
        return known.refuse(ErrorCode::INVALID_GROUP_ID).into();
    }
    let Some(key) = group_partition(view, replicas, known.request.group_id.as_str()) else {
        return known.refuse(ErrorCode::NOT_COORDINATOR).into();
    };
    let (ctx, client, work) = (ctx.clone(), client(ctx.version), Work::OffsetCommit(known));
    let partitions = BTreeMap::from([(key, 0)]);
    Action::WriteInTransaction(Box::new(TxnWrite {
        ctx,
        transactional_id,
        producer,
        client,
        partitions,
        work,
    }))
}

/// Passes the offsets to the group coordinator, unless the transaction coordinator rejected the partition of the group.
pub(crate) fn perform(
    view: &ClusterView<'_>,
    replicas: &Replicas,
    ctx: &Context,
    producer: Producer,
    commit: KnownCommit,
    refused: &Refused,
) -> Action {
    if let Some(code) = refused.values().next() {
        return commit.refuse(unconfirmed(*code, ctx.version)).into();
    }
    let Producer { id, epoch } = producer;
    let write = FirstWrite { producer: id, epoch, sequence: 0, begins_at_zero: false };
    let key = group_partition(view, replicas, commit.request.group_id.as_str());
    let partition = key.and_then(|key| replicas.get(key)).filter(|p| p.is_leader());
    match partition.map(|partition| partition.check_first_write(write)) {
        Some(Ok(())) => {
            let KnownCommit { request, refused } = commit;
            let api = GroupApi::Commit { refused, is_transactional: true };
            Action::AskGroups(api, vec![GroupRequest::TxnOffsetCommit(producer, request)])
        }
        Some(Err(code)) => commit.refuse(code).into(),
        None => commit.refuse(ErrorCode::NOT_COORDINATOR).into(),
    }
}

/// Converts the error, because older clients retry only errors that a group coordinator usually returns.
fn unconfirmed(code: ErrorCode, version: i16) -> ErrorCode {
    match code {
        ErrorCode::NETWORK_EXCEPTION => ErrorCode::COORDINATOR_LOAD_IN_PROGRESS,
        ErrorCode::CONCURRENT_TRANSACTIONS if version < FIRST_IMPLICIT => {
            ErrorCode::COORDINATOR_LOAD_IN_PROGRESS
        }
        code => code,
    }
}

/// Converts the request to an OffsetCommit, without the producer.
fn commit(request: TxnOffsetCommitRequest) -> OffsetCommitRequest {
    let topics = request.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.into_iter().map(|partition| {
            OffsetCommitRequestPartition::default()
                .with_partition_index(partition.partition_index)
                .with_committed_offset(partition.committed_offset)
                .with_committed_leader_epoch(partition.committed_leader_epoch)
                .with_committed_metadata(partition.committed_metadata)
        });
        OffsetCommitRequestTopic::default()
            .with_name(topic.name)
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    OffsetCommitRequest::default()
        .with_group_id(request.group_id)
        .with_generation_id_or_member_epoch(request.generation_id_or_member_epoch)
        .with_member_id(request.member_id)
        .with_group_instance_id(request.group_instance_id)
        .with_topics(topics.collect())
}

/// Returns the `__consumer_offsets` partition of a group, if this broker hosts it.
fn group_partition(view: &ClusterView<'_>, replicas: &Replicas, group: &str) -> Option<PartitionKey> {
    let partition = view.offsets_partition(group);
    replicas.find_partition(view.image, &TopicRef::Name(CONSUMER_OFFSETS.into()), partition).ok()
}

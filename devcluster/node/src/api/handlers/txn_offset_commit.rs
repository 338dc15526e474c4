//! TxnOffsetCommit: commits offsets as part of a transaction; the broker's part.
//!
//! versions: 0-6
//! behaviours: offsets of unknown topics are rejected individually; the partition of the group in `__consumer_offsets`
//! must belong to the transaction, and is added automatically for clients with transaction protocol version 2
//! kips: 98, 447, 890, 848 (topic ids)
//! left out: nothing

use std::collections::BTreeMap;

use kr_coordinator::Producer;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::messages::{OffsetCommitRequest, TxnOffsetCommitRequest};

use crate::broker::group::offset_topics::known_commits;
use crate::broker::group::responses::KnownCommit;
use crate::broker::txn::TxnDriver;
use crate::broker::txn::writes::{TxnClient, TxnWrite, Work};
use crate::request::{Answer, Context};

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
pub(crate) fn handle(driver: &mut TxnDriver<'_>, ctx: &Context, request: TxnOffsetCommitRequest) -> Answer {
    let transactional_id = request.transactional_id.to_string();
    let producer = Producer { id: ProducerId(request.producer_id.0), epoch: request.producer_epoch };
    let (request, refused) =
        known_commits(driver.quorum.image(), commit(request), ctx.version >= FIRST_BY_ID);
    let known = KnownCommit { request, refused };
    if known.request.topics.is_empty() {
        return known.refuse(ErrorCode::NONE);
    }
    if known.request.group_id.is_empty() {
        return known.refuse(ErrorCode::INVALID_GROUP_ID);
    }
    let Some(key) = driver.group_partition(known.request.group_id.as_str()) else {
        return known.refuse(ErrorCode::NOT_COORDINATOR);
    };
    let (ctx, client, work) = (ctx.clone(), client(ctx.version), Work::OffsetCommit(known));
    let partitions = BTreeMap::from([(key, 0)]);
    driver.write_in_transaction(TxnWrite { ctx, transactional_id, producer, client, partitions, work })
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

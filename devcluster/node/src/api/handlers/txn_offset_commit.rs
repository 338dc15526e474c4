//! TxnOffsetCommit: commits offsets as part of a transaction.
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
use kr_wire::messages::TxnOffsetCommitRequest;

use crate::broker::group::offsets::{KnownCommit, known_commits, without_producer};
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
        known_commits(driver.quorum.image(), without_producer(request), ctx.version >= FIRST_BY_ID);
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

    driver.write_in_transaction(TxnWrite {
        ctx: ctx.clone(),
        transactional_id,
        producer,
        client: client(ctx.version),
        partitions: BTreeMap::from([(key, 0)]),
        work: Work::OffsetCommit(known),
    })
}

//! AddPartitionsToTxn and AddOffsetsToTxn requests. Partitions are recorded before the producer writes to them, so that
//! each of them gets a transaction marker.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::time::Now;

use super::request::AddPartitions;
use super::state::{State, TopicPartition, Transaction};

/// Checks that a request comes from the current producer of the transactional id.
fn check_producer(current: &Transaction, request: &AddPartitions) -> Result<(), ErrorCode> {
    if current.producer.id != request.producer.id {
        return Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING);
    }
    if current.producer.epoch != request.producer.epoch {
        return Err(ErrorCode::PRODUCER_FENCED);
    }
    match current.state {
        State::Prepare(_) => Err(ErrorCode::CONCURRENT_TRANSACTIONS),
        _ => Ok(()),
    }
}

/// Adds partitions to a transaction. Returns `None` if it already contains all of them.
pub(crate) fn add(
    current: &Transaction,
    request: &AddPartitions,
    now: Now,
) -> Result<Option<Transaction>, ErrorCode> {
    check_producer(current, request)?;
    let is_open = current.state == State::Ongoing;
    if is_open && request.partitions.is_subset(&current.partitions) {
        return Ok(None);
    }
    Ok(Some(Transaction {
        partitions: current.partitions.union(&request.partitions).cloned().collect(),
        started_ms: if is_open { current.started_ms } else { Some(now.wall_ms) },
        client_version: request.client_version,
        ..current.enter(State::Ongoing, now)
    }))
}

/// Checks for each partition if it belongs to the producer's transaction.
pub(crate) fn verify(
    current: &Transaction,
    request: &AddPartitions,
) -> Result<BTreeMap<TopicPartition, ErrorCode>, ErrorCode> {
    check_producer(current, request)?;
    let code = |partition: &TopicPartition| match current.partitions.contains(partition) {
        true => ErrorCode::NONE,
        false => ErrorCode::TRANSACTION_ABORTABLE,
    };
    Ok(request.partitions.iter().map(|partition| (partition.clone(), code(partition))).collect_map())
}

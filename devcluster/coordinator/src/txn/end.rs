//! EndTxn requests. The outcome of a transaction is final after its record is replicated.
//!
//! Clients with transaction protocol version 2 get a new epoch for each transaction (KIP-890), so that a delayed write
//! of one transaction cannot become part of the next.

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::time::Now;

use super::request::EndTransaction;
use super::state::{Ending, Producer, State, Transaction};

/// First level of `transaction.version` with a new epoch for each transaction.
pub(crate) const EPOCH_BUMP_VERSION: i16 = 2;

/// Effect of EndTxn on a transactional id.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum End {
    /// Append the new state, which contains the outcome.
    Prepare(Transaction),
    /// The request is a retry and has already taken effect.
    Repeated,
}

/// Ends a transaction. `spare` is an unused producer id that the function may take.
pub(crate) fn end(
    current: &Transaction,
    request: &EndTransaction,
    spare: &mut Option<ProducerId>,
    now: Now,
) -> Result<End, ErrorCode> {
    match request.client_version >= EPOCH_BUMP_VERSION {
        true => end_with_bump(current, request, spare, now),
        false => end_in_same_epoch(current, request, now),
    }
}

fn end_in_same_epoch(current: &Transaction, request: &EndTransaction, now: Now) -> Result<End, ErrorCode> {
    if current.producer.id != request.producer.id {
        return Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING);
    }
    if current.producer.epoch != request.producer.epoch {
        return Err(ErrorCode::PRODUCER_FENCED);
    }
    match current.state {
        State::Ongoing => {
            let next = current.enter(State::Prepare(request.ending), now);
            Ok(End::Prepare(Transaction { client_version: 0, ..next }))
        }
        State::Prepare(_) => Err(ErrorCode::CONCURRENT_TRANSACTIONS),
        State::Complete(ending) if ending == request.ending => Ok(End::Repeated),
        State::Empty | State::Complete(_) => Err(ErrorCode::INVALID_TXN_STATE),
    }
}

/// Ends a transaction of a client that gets a new epoch for each transaction, or recognizes a retry. If the epochs of its
/// producer id are used up, the producer gets the id in `spare`.
fn end_with_bump(
    current: &Transaction,
    request: &EndTransaction,
    spare: &mut Option<ProducerId>,
    now: Now,
) -> Result<End, ErrorCode> {
    let is_retry = is_retry(current, request.producer);
    if request.producer.id != current.producer.id && !is_retry {
        return Err(ErrorCode::INVALID_PRODUCER_ID_MAPPING);
    }

    let has_current_epoch = request.producer == current.producer;
    let has_valid_epoch = match current.state {
        State::Empty | State::Ongoing => has_current_epoch,
        State::Prepare(_) | State::Complete(_) => is_retry || has_current_epoch,
    };
    if !has_valid_epoch {
        return Err(ErrorCode::PRODUCER_FENCED);
    }

    match current.state {
        State::Ongoing => prepare(current, request, spare, now),
        State::Prepare(_) => Err(ErrorCode::CONCURRENT_TRANSACTIONS),
        // A retry must ask for the outcome that was recorded.
        State::Complete(ending) if is_retry && ending == request.ending => Ok(End::Repeated),
        State::Complete(_) if is_retry => Err(ErrorCode::INVALID_TXN_STATE),
        // No transaction is open. There is nothing to abort either, but the client expects a new epoch.
        State::Empty | State::Complete(_) => match request.ending {
            Ending::Abort => prepare(current, request, spare, now),
            Ending::Commit => Err(ErrorCode::INVALID_TXN_STATE),
        },
    }
}

/// Returns true if `sender` is the producer as it was before the last EndTxn took effect. That request has incremented
/// the epoch, or has replaced a producer id whose epochs were used up.
fn is_retry(current: &Transaction, sender: Producer) -> bool {
    if sender.id == current.producer.id {
        sender.bumped().epoch == current.producer.epoch
    } else {
        Some(sender.id) == current.previous_id && sender.is_exhausted() && current.producer.epoch == 0
    }
}

fn prepare(
    current: &Transaction,
    request: &EndTransaction,
    spare: &mut Option<ProducerId>,
    now: Now,
) -> Result<End, ErrorCode> {
    let next_id = match current.producer.is_exhausted() {
        true => Some(spare.take().ok_or(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS)?),
        false => None,
    };
    let is_open = current.state == State::Ongoing;
    Ok(End::Prepare(Transaction {
        producer: current.producer.bumped(),
        last_epoch: Some(current.producer.epoch),
        next_id,
        started_ms: if is_open { current.started_ms } else { Some(now.wall_ms) },
        client_version: request.client_version,
        ..current.enter(State::Prepare(request.ending), now)
    }))
}

/// Returns the state after all markers were written.
pub(crate) fn complete(current: &Transaction, ending: Ending, now: Now) -> Transaction {
    let producer = current.next_id.map_or(current.producer, |id| Producer { id, epoch: 0 });
    Transaction {
        producer,
        next_id: None,
        partitions: Default::default(),
        ..current.enter(State::Complete(ending), now)
    }
}

//! InitProducerId: producer id and epoch of an idempotent or transactional producer.
//!
//! versions: 0-5
//! behaviours: without a transactional id, each request gets a new producer id with epoch 0; with one, the transaction
//! coordinator fences earlier producers and aborts their transaction; if the broker has no producer ids left, the
//! request waits for the controller, and fails with COORDINATOR_LOAD_IN_PROGRESS if it does not respond
//! kips: 98, 360, 730, 890
//! left out: two-phase commit (KIP-939)

use kr_coordinator::{InitProducer, Producer};
use kr_kafka::acl::AclOperation::{IdempotentWrite, Write};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::ProducerId;
use kr_wire::message::ResponseKind;
use kr_wire::messages::InitProducerIdRequest;

use crate::api::access::{Decision, Review, Rule};
use crate::broker::txn::TxnDriver;
use crate::broker::txn::responses::init_refused;
use crate::request::{Answer, Context};

/// Handles InitProducerId.
pub(crate) fn handle(driver: &mut TxnDriver<'_>, ctx: &Context, request: InitProducerIdRequest) -> Answer {
    let expected = match expected(&request) {
        Ok(expected) => expected,
        Err(code) => return Answer::now(init_refused(code)),
    };
    let Some(transactional_id) = &request.transactional_id else { return driver.producer_id(ctx.token) };
    let transactional_id = transactional_id.to_string();
    let request = InitProducer { transactional_id, timeout_ms: request.transaction_timeout_ms, expected };
    driver.transactional_producer_id(ctx, request)
}

/// Requires Write on the transactional id. Without one, requires Write on any topic or IdempotentWrite on the cluster.
pub(in crate::api) fn authorize(review: &Review<'_>, request: &InitProducerIdRequest) -> Decision {
    Ok(match request.transactional_id {
        Some(_) => &[Rule::OnTransaction(Write)],
        None if review.access.allows_on_some_topic(Write) => &[],
        None => &[Rule::OnCluster(IdempotentWrite)],
    })
}

/// Rejects a request.
pub(crate) fn deny(_: &InitProducerIdRequest, code: ErrorCode, _version: i16) -> Option<ResponseKind> {
    Some(init_refused(code))
}

/// Returns the current producer if the request recovers from an error. Id and epoch must be both set or both absent.
fn expected(request: &InitProducerIdRequest) -> Result<Option<Producer>, ErrorCode> {
    match (ProducerId::from_wire(request.producer_id.0), request.producer_epoch) {
        (None, -1) => Ok(None),
        (Some(id), epoch) if epoch != -1 => Ok(Some(Producer { id, epoch })),
        _ => Err(ErrorCode::INVALID_REQUEST),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn id_and_epoch_belong_together() {
        let request = InitProducerIdRequest::default;
        assert_eq!(expected(&request()), Ok(None));
        let both = request().with_producer_id(7.into()).with_producer_epoch(1);
        assert_eq!(expected(&both), Ok(Some(Producer { id: ProducerId(7), epoch: 1 })));
        assert_eq!(expected(&request().with_producer_id(7.into())), Err(ErrorCode::INVALID_REQUEST));
        assert_eq!(expected(&request().with_producer_epoch(1)), Err(ErrorCode::INVALID_REQUEST));
    }
}

//! Answers requests for producer ids, and requests new blocks from the controller.

use kr_coordinator::InitProducer;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, ProducerId};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::{AllocateProducerIdsRequest, BrokerId, InitProducerIdResponse};

use super::{MAX_WAIT, MAX_WAITING, Waiting};
use crate::conns::Token;
use crate::handlers::txn_responses::init_refused;
use crate::links::CallTag;
use crate::node::Node;
use crate::request::{Answer, Context};

impl Node {
    /// Answers a request for a producer id. The request waits if there is no id.
    pub(crate) fn producer_id(&mut self, token: Token) -> Answer {
        let now = self.now.mono;
        let unavailable = Answer::now(init_refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
        let Some(broker) = &mut self.broker else { return unavailable };
        let ids = &mut broker.producer_ids;
        if let Some(id) = ids.take() {
            return Answer::now(granted(id));
        }
        if ids.waiting.len() >= MAX_WAITING {
            return unavailable;
        }
        ids.waiting.push_back((now + MAX_WAIT, Waiting::Idempotent(token)));
        Answer::Later
    }

    /// Passes a request to the transaction coordinator. The request waits until there is an id that the coordinator can
    /// use.
    pub(crate) fn transactional_producer_id(&mut self, ctx: &Context, request: InitProducer) -> Answer {
        let now = self.now.mono;
        let unavailable = Answer::now(init_refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
        let Some(broker) = &mut self.broker else { return unavailable };
        let ids = &mut broker.producer_ids;
        if ids.peek().is_some() {
            self.init_transactional_producer(ctx, request);
        } else if ids.waiting.len() >= MAX_WAITING {
            return unavailable;
        } else {
            let waiting = Waiting::Transactional(Box::new((ctx.clone(), request)));
            ids.waiting.push_back((now + MAX_WAIT, waiting));
        }
        Answer::Later
    }

    /// Rejects requests that have timed out, and requests a new block if necessary.
    pub(crate) fn tick_producer_ids(&mut self) {
        let now = self.now.mono;
        while let Some(broker) = &mut self.broker
            && let Some((at, waiting)) = broker.producer_ids.waiting.front()
            && *at <= now
        {
            let token = waiting.token();
            broker.producer_ids.waiting.pop_front();
            self.respond(token, init_refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
        }
        let Some(broker) = &mut self.broker else { return };
        let ids = &mut broker.producer_ids;
        if !ids.wants_block() || ids.retry_at.is_some_and(|at| at > now) {
            return;
        }
        let Some(epoch) = broker.lifecycle.epoch() else { return ids.failed(now) };
        ids.asking = true;
        let request = AllocateProducerIdsRequest::default()
            .with_broker_id(BrokerId(self.config.node_id.0))
            .with_broker_epoch(BrokerEpoch::to_wire(Some(epoch)));
        if !self.call_controller(CallTag::ProducerIds, RequestKind::AllocateProducerIds(request)) {
            self.producer_ids_answered(None);
        }
    }

    /// Handles the response of the controller, or `None` if there is none.
    pub(crate) fn producer_ids_answered(&mut self, response: Option<ResponseKind>) {
        let now = self.now.mono;
        let Some(broker) = &mut self.broker else { return };
        let response = match &response {
            Some(ResponseKind::AllocateProducerIds(response)) => Some(response),
            _ => None,
        };
        let ids = &mut broker.producer_ids;
        ids.answered(response, now);
        while let Some(broker) = &mut self.broker
            && let Some(token) = broker.producer_ids.waiting.front().map(|(_, waiting)| waiting.token())
        {
            let ids = &mut broker.producer_ids;
            // A client that has disconnected would waste the id.
            if !self.conns.is_waiting(token) {
                ids.waiting.pop_front();
                continue;
            }
            if ids.peek().is_none() {
                break;
            }
            match ids.waiting.pop_front().map(|(_, waiting)| waiting) {
                Some(Waiting::Idempotent(token)) => {
                    if let Some(id) = ids.take() {
                        self.respond(token, granted(id));
                    }
                }
                Some(Waiting::Transactional(request)) => {
                    let (ctx, request) = *request;
                    self.init_transactional_producer(&ctx, request);
                }
                None => break,
            }
        }
    }
}

/// Builds the response with a new producer id.
fn granted(id: ProducerId) -> ResponseKind {
    let response = InitProducerIdResponse::default().with_producer_id(id.0.into()).with_producer_epoch(0);
    ResponseKind::InitProducerId(response)
}

//! Producer ids, which the controller allocates to brokers in blocks (Kafka: `RPCProducerIdManager`).
//!
//! The next block is requested before the current one is used up. If there is no id left, requests wait here for a
//! limited time.

use std::collections::VecDeque;
use std::ops::Range;
use std::time::Duration;

use kr_coordinator::{InitProducer, Producer};
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, ProducerId};
use kr_wire::message::{RequestKind, ResponseKind};
use kr_wire::messages::{AllocateProducerIdsRequest, AllocateProducerIdsResponse, BrokerId};
use kr_wire::time::Mono;

use super::TxnDriver;
use super::responses::{init_granted, init_refused};
use crate::network::links::CallTag;
use crate::request::{Answer, Context, Token};

/// Percentage of a block after which the next block is requested.
const PREFETCH_PERCENT: i64 = 90;
/// Maximum time for which a request waits for an id. The client must retry after that.
const MAX_WAIT: Duration = Duration::from_secs(5);
/// Delay before a failed request for a block is repeated.
const BACKOFF: Duration = Duration::from_millis(50);
/// Maximum number of requests that wait at the same time.
const MAX_WAITING: usize = 10_000;

/// Allocated ids and waiting requests.
#[derive(Debug, Default)]
pub(crate) struct ProducerIds {
    current: Block,
    next: Option<Block>,
    /// True if an id is needed although no request waits for one.
    wanted: bool,
    asking: bool,
    retry_at: Option<Mono>,
    /// Requests that wait for an id, oldest first.
    waiting: VecDeque<(Mono, Waiting)>,
}

/// Request that needs an id.
#[derive(Debug)]
enum Waiting {
    /// Request of an idempotent producer.
    Idempotent(Token),
    /// Request of a transactional producer. The transaction coordinator may use the id.
    Transactional(Box<(Context, InitProducer)>),
}

impl Waiting {
    fn token(&self) -> Token {
        match self {
            Self::Idempotent(token) => *token,
            Self::Transactional(request) => request.0.token,
        }
    }
}

/// Block of consecutive ids.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Block {
    left: Range<i64>,
    /// Number of remaining ids at which the next block is requested.
    low: i64,
}

impl Block {
    /// Reads a block from a response. Returns `None` if it has no ids.
    fn new(response: &AllocateProducerIdsResponse) -> Option<Self> {
        let start = response.producer_id_start.0;
        let len = i64::from(response.producer_id_len);
        if start < 0 || len <= 0 {
            return None;
        }

        let end = start.checked_add(len)?;
        Some(Self { left: start..end, low: len - len * PREFETCH_PERCENT / 100 })
    }

    fn len(&self) -> i64 {
        self.left.end - self.left.start
    }
}

impl ProducerIds {
    /// Returns the time at which a request times out or a block must be requested.
    pub(crate) fn next_deadline(&self) -> Option<Mono> {
        let ask = self.wants_block().then(|| self.retry_at.unwrap_or_default());
        let late = self.waiting.front().map(|(at, _)| *at);
        ask.into_iter().chain(late).min()
    }

    /// Returns the next id without taking it.
    pub(crate) fn peek(&self) -> Option<ProducerId> {
        let next = self.next.as_ref().map_or(0..0, |block| block.left.clone());
        self.current.left.clone().chain(next).next().map(ProducerId)
    }

    /// Requests a block although no request waits for an id.
    pub(crate) fn want(&mut self) {
        self.wanted = true;
    }

    /// Takes the next id.
    pub(crate) fn take(&mut self) -> Option<ProducerId> {
        if self.current.left.is_empty() {
            self.current = self.next.take()?;
        }
        self.current.left.next().map(ProducerId)
    }

    /// Returns true if a new block must be requested. A broker without producers requests none.
    fn wants_block(&self) -> bool {
        let short = self.current.len() <= self.current.low;
        let ever_used = self.wanted || self.current != Block::default() || !self.waiting.is_empty();
        !self.asking && self.next.is_none() && short && ever_used
    }

    fn failed(&mut self, now: Mono) {
        self.asking = false;
        self.retry_at = Some(now + BACKOFF);
    }

    /// Adds a received block. A missing or invalid response counts as a failure.
    fn answered(&mut self, response: Option<&AllocateProducerIdsResponse>, now: Mono) {
        match response.filter(|r| r.error_code == 0).and_then(Block::new) {
            Some(block) => {
                self.asking = false;
                self.retry_at = None;
                self.next = Some(block);
            }
            None => self.failed(now),
        }
    }
}

impl TxnDriver<'_> {
    /// Answers a request for a producer id. The request waits if there is no id.
    pub(crate) fn producer_id(&mut self, token: Token) -> Answer {
        let now = self.env.now.mono;
        let unavailable = Answer::now(init_refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
        let ids = &mut self.transactions.producer_ids;
        if let Some(id) = ids.take() {
            return Answer::now(init_granted(Producer { id, epoch: 0 }));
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
        let now = self.env.now.mono;
        let unavailable = Answer::now(init_refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
        let ids = &mut self.transactions.producer_ids;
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
    pub(crate) fn tick_producer_ids(&mut self, epoch: Option<BrokerEpoch>) {
        let now = self.env.now.mono;
        while let Some((at, waiting)) = self.transactions.producer_ids.waiting.front()
            && *at <= now
        {
            let token = waiting.token();
            self.transactions.producer_ids.waiting.pop_front();
            self.env.respond(token, init_refused(ErrorCode::COORDINATOR_LOAD_IN_PROGRESS));
        }
        let ids = &mut self.transactions.producer_ids;
        if !ids.wants_block() || ids.retry_at.is_some_and(|at| at > now) {
            return;
        }
        let Some(epoch) = epoch else { return ids.failed(now) };
        ids.asking = true;
        let request = AllocateProducerIdsRequest::default()
            .with_broker_id(BrokerId(self.env.config.node_id.0))
            .with_broker_epoch(BrokerEpoch::to_wire(Some(epoch)));
        if !self.env.call_controller(
            self.quorum,
            CallTag::ProducerIds,
            RequestKind::AllocateProducerIds(request),
        ) {
            self.producer_ids_answered(None);
        }
    }

    /// Handles the response of the controller, or `None` if there is none. Then serves the waiting requests.
    pub(crate) fn producer_ids_answered(&mut self, response: Option<ResponseKind>) {
        let now = self.env.now.mono;
        let response = match &response {
            Some(ResponseKind::AllocateProducerIds(response)) => Some(response),
            _ => None,
        };
        self.transactions.producer_ids.answered(response, now);

        while let Some(waiting) = self.next_request_to_serve() {
            match waiting {
                Waiting::Idempotent(token) => {
                    if let Some(id) = self.transactions.producer_ids.take() {
                        self.env.respond(token, init_granted(Producer { id, epoch: 0 }));
                    }
                }
                Waiting::Transactional(request) => {
                    let (ctx, request) = *request;
                    self.init_transactional_producer(&ctx, request);
                }
            }
        }
    }

    /// Takes the oldest waiting request if there is an id for it. Requests of clients that have disconnected are dropped,
    /// because they would waste the id.
    fn next_request_to_serve(&mut self) -> Option<Waiting> {
        let ids = &mut self.transactions.producer_ids;
        while ids.waiting.front().is_some_and(|(_, waiting)| !self.env.conns.is_waiting(waiting.token())) {
            ids.waiting.pop_front();
        }

        let has_id = ids.peek().is_some();
        if has_id { ids.waiting.pop_front().map(|(_, waiting)| waiting) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const NOW: Mono = Mono(1_000_000);

    fn response(start: i64, len: i32) -> AllocateProducerIdsResponse {
        AllocateProducerIdsResponse::default().with_producer_id_start(start.into()).with_producer_id_len(len)
    }

    #[test]
    fn a_broker_without_producers_asks_for_no_ids() {
        let mut ids = ProducerIds::default();
        assert!(!ids.wants_block());
        assert_eq!(ids.next_deadline(), None);
        ids.waiting.push_back((NOW + MAX_WAIT, Waiting::Idempotent(Token(1))));
        assert!(ids.wants_block());
    }

    #[test]
    fn the_next_block_is_wanted_when_a_tenth_is_left() {
        let mut ids = ProducerIds::default();
        ids.answered(Some(&response(2000, 1000)), NOW);
        for expected in 2000..2899 {
            assert_eq!(ids.take(), Some(ProducerId(expected)));
            assert!(!ids.wants_block(), "after {expected}");
        }
        assert_eq!(ids.take(), Some(ProducerId(2899)));
        assert!(ids.wants_block());
        ids.asking = true;
        assert!(!ids.wants_block());
        ids.answered(Some(&response(7000, 1000)), NOW);
        let rest: BTreeSet<i64> = std::iter::from_fn(|| ids.take()).map(|id| id.0).collect();
        assert_eq!(rest, (2900..3000).chain(7000..8000).collect());
    }

    #[test]
    fn a_refusal_or_an_empty_block_is_tried_again_later() {
        let mut ids = ProducerIds::default();
        ids.waiting.push_back((NOW + MAX_WAIT, Waiting::Idempotent(Token(1))));
        for answer in
            [None, Some(response(0, 0)), Some(response(-5, 10)), Some(response(0, 10).with_error_code(77))]
        {
            ids.asking = true;
            ids.answered(answer.as_ref(), NOW);
            assert_eq!(ids.take(), None);
            assert_eq!(ids.next_deadline(), Some(NOW + BACKOFF));
        }
    }
}

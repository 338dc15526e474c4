//! Idempotent producer with acks=all. It has several pending batches per partition and retries them in order until they
//! are acknowledged.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use kr_wire::batch::BatchBuilder;
use kr_wire::compression::Codec;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, ProducerId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::InitProducerIdRequest;
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply, any_broker};
use super::routes::Routes;
use crate::sim::agenda::MS;
use crate::sim::plan::Plan;
use crate::sim::truth::{split, value};

/// `max.in.flight.requests.per.connection`, here per partition.
const MAX_IN_FLIGHT: usize = 5;

/// Number of keys in a compacted topic.
const KEYS: u64 = 12;

/// `retry.backoff.ms`
const BACKOFF: u64 = 20 * MS;

/// First version that identifies topics by id.
const FIRST_BY_ID: i16 = 13;

struct Batch {
    values: Vec<u64>,
    bytes: Bytes,
    in_flight: Option<u64>,
}

/// Batches for one partition.
struct PartitionQueue {
    topic: &'static str,
    partition: i32,
    /// True if the records have keys, and some of them no value.
    is_compacted: bool,
    counter: u64,
    sequence: i32,
    /// Batches that are not acknowledged, in the order of their sequence numbers.
    batches: VecDeque<Batch>,
    /// True after a failure. Nothing is sent until all pending requests have ended, so that the batches stay in order.
    is_draining: bool,
    /// True if the partition has state for this producer. Until then, only one batch is sent at a time: Kafka accepts
    /// any sequence number from a new producer, so the second of several batches could become the first.
    is_known: bool,
    not_before: u64,
    next_batch_at: u64,
}

/// Idempotent producer.
pub struct Producer {
    pub(super) calls: Calls,
    routes: Routes,
    id: u16,
    version: i16,
    identity: Option<(ProducerId, i16)>,
    asked_identity: Option<u64>,
    queues: Vec<PartitionQueue>,
    in_flight: BTreeMap<u64, usize>,
}

impl Producer {
    /// Creates a producer without a producer id. `id` distinguishes its records from those of other producers.
    pub fn new(id: u16, version: i16, plan: &Plan) -> Self {
        let queues = plan.topics.iter().flat_map(|topic| {
            (0..topic.partitions).map(|partition| PartitionQueue {
                topic: topic.name,
                partition,
                is_compacted: topic.is_compacted,
                counter: 0,
                sequence: 0,
                batches: VecDeque::new(),
                is_draining: false,
                is_known: false,
                not_before: 0,
                next_batch_at: 0,
            })
        });
        Self {
            calls: Calls::default(),
            routes: Routes::new(),
            id,
            version,
            identity: None,
            asked_identity: None,
            queues: queues.collect(),
            in_flight: BTreeMap::new(),
        }
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        self.routes.run(&mut self.calls, ctx);
        let Some(identity) = self.identity else {
            if self.asked_identity.is_none() {
                let mut request = InitProducerIdRequest::default();
                request.transactional_id = None;
                let node = any_broker(ctx);
                let body = Body::Message(Box::new(RequestKind::InitProducerId(request)));
                self.asked_identity = Some(self.calls.call(node, 4, &body, ctx));
            }
            return;
        };
        for at in 0..self.queues.len() {
            if ctx.is_busy {
                self.queues[at].fill(self.id, identity, ctx);
            }
            self.send(at, ctx);
        }
    }

    fn send(&mut self, at: usize, ctx: &mut Context<'_>) {
        let queue = &mut self.queues[at];
        let in_flight = queue.batches.iter().filter(|batch| batch.in_flight.is_some()).count();
        if queue.is_draining && in_flight > 0 || queue.not_before > ctx.agenda.now() {
            return;
        }
        queue.is_draining = false;
        let unsent = queue.batches.iter_mut().filter(|batch| batch.in_flight.is_none());
        let most = if queue.is_known { MAX_IN_FLIGHT } else { 1 };
        for batch in unsent.take(most.saturating_sub(in_flight)) {
            let Some(leader) = self.routes.leader(queue.topic, queue.partition) else {
                return self.routes.mark_stale();
            };
            let topic = match self.routes.id(queue.topic) {
                Some(id) if self.version >= FIRST_BY_ID => TopicRef::Id(id),
                _ => TopicRef::Name(StrBytes::from_static_str(queue.topic)),
            };
            let partition =
                ProducePartition { index: queue.partition.into(), records: Some(batch.bytes.clone()) };
            let request = ProduceRequest {
                transactional_id: None,
                acks: -1,
                timeout_ms: 1000,
                topics: vec![ProduceTopic { topic, partitions: vec![partition] }],
            };
            let tag = self.calls.call(leader, self.version, &Body::Produce(request), ctx);
            let (sent_at, first) = (ctx.agenda.now(), batch.values[0]);
            let (topic, partition) = (queue.topic, queue.partition);
            ctx.trace
                .line(sent_at, || format!("{topic}-{partition}: batch of {first:x} sent to node {leader}"));
            batch.in_flight = Some(tag);
            self.in_flight.insert(tag, at);
        }
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        if self.routes.handle_outcome(tag, &outcome) {
            return Ok(());
        }
        if self.asked_identity == Some(tag) {
            self.asked_identity = None;
            if let Some(Reply::Message(reply)) = outcome
                && let ResponseKind::InitProducerId(response) = *reply
                && response.error_code == 0
            {
                self.identity = Some((ProducerId(response.producer_id.0), response.producer_epoch));
            }
            return Ok(());
        }
        let Some(at) = self.in_flight.remove(&tag) else { return Ok(()) };
        let (code, base) = match outcome {
            Some(Reply::Produce(response)) => {
                let answer = response.topics.first().and_then(|topic| topic.partitions.first());
                let answer = answer.ok_or("a Produce response without its partition")?;
                (answer.error, answer.base_offset)
            }
            _ => (ErrorCode::REQUEST_TIMED_OUT, None),
        };
        self.handle_batch_outcome(at, tag, code, base, ctx)
    }

    fn handle_batch_outcome(
        &mut self,
        at: usize,
        tag: u64,
        code: ErrorCode,
        base: Option<Offset>,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let queue = &mut self.queues[at];
        let Some(position) = queue.batches.iter().position(|batch| batch.in_flight == Some(tag)) else {
            return Ok(());
        };
        if code != ErrorCode::NONE {
            let at = ctx.agenda.now();
            let first = queue.batches[position].values[0];
            let (topic, partition) = (queue.topic, queue.partition);
            ctx.trace.line(at, || format!("{topic}-{partition} refuses the batch of {first:x}: {code}"));
        } else {
            let at = ctx.agenda.now();
            let first = queue.batches[position].values[0];
            let (topic, partition) = (queue.topic, queue.partition);
            ctx.trace.line(at, || format!("{topic}-{partition} accepts the batch of {first:x} at {base:?}"));
        }
        match code {
            // May arrive before the responses of earlier batches that were sent to a previous leader. Those batches are
            // in the log as well.
            ErrorCode::NONE => {
                let batch = queue.batches.remove(position).expect("its position was just found");
                queue.is_known = true;
                let base = base.ok_or("a batch was acknowledged without an offset")?;
                ctx.checks.acknowledged(queue.topic, queue.partition, base.0, &batch.values)?;
            }
            // The batch was acknowledged long ago, and the broker no longer knows its offset.
            ErrorCode::DUPLICATE_SEQUENCE_NUMBER => {
                queue.batches.remove(position);
            }
            // The batch is committed, but its response was lost so long ago that the log has deleted the batch since
            // and cannot recognise it.
            ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
                if (ctx.plan.retains || ctx.plan.trims || queue.is_compacted)
                    && queue.batches[position].values.last().is_some_and(|last| {
                        let (producer, counter) = split(*last);
                        ctx.checks.has(queue.topic, queue.partition, producer, counter)
                    }) =>
            {
                queue.batches.remove(position);
            }
            code if code.is_retriable() || code == ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER => {
                queue.batches[position].in_flight = None;
                queue.is_draining = true;
                queue.not_before = ctx.agenda.now() + BACKOFF;
                self.routes.mark_stale();
            }
            code => {
                return Err(format!(
                    "{}-{} refused a batch with a fatal error: {code}",
                    queue.topic, queue.partition
                ));
            }
        }
        Ok(())
    }

    pub(super) fn unfinished(&self) -> Option<String> {
        let queue = self.queues.iter().find(|queue| !queue.batches.is_empty())?;
        let (topic, partition, waiting) = (queue.topic, queue.partition, queue.batches.len());
        Some(format!("producer {} still has {waiting} batches for {topic}-{partition}", self.id))
    }
}

impl PartitionQueue {
    /// Creates the next batch if it is due.
    fn fill(&mut self, producer: u16, (id, epoch): (ProducerId, i16), ctx: &mut Context<'_>) {
        let now = ctx.agenda.now();
        if self.batches.len() >= 2 * MAX_IN_FLIGHT || self.next_batch_at > now {
            return;
        }
        let interval = ctx.plan.batch_interval;
        self.next_batch_at = now + interval / 2 + ctx.chance.below(interval);
        let codec = if ctx.chance.percent(10) { Codec::Lz4 } else { Codec::None };
        let mut builder =
            BatchBuilder::new(Offset::ZERO).codec(codec).producer(id, epoch, Some(self.sequence));
        let mut values = Vec::new();
        for _ in 0..ctx.chance.between(1, 4) {
            self.counter += 1;
            let value = value(producer, self.counter);
            let mut bytes = value.to_be_bytes().to_vec();
            bytes.resize(8 + ctx.chance.below(64) as usize, b'.');
            let timestamp = 1_700_000_000_000 + (now / 1000) as i64;
            if self.is_compacted {
                let key = format!("key-{}", ctx.chance.below(KEYS));
                let text = ctx.chance.percent(80).then_some(bytes.as_slice());
                builder.push(timestamp, Some(key.as_bytes()), text, &[("id", Some(&value.to_be_bytes()))]);
            } else {
                builder.push(timestamp, None, Some(&bytes), &[]);
            }
            values.push(value);
        }
        self.sequence += values.len() as i32;
        self.batches.push_back(Batch { values, bytes: builder.build(), in_flight: None });
    }
}

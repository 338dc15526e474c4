//! Transactional producer. Each transaction writes to every partition of the topic [`LEDGER`] and commits an offset,
//! atomically (I12).
//!
//! It uses version 2 of the transaction protocol. In version 1, a request that arrives after the end of its transaction
//! can end the next one (KIP-890), and requests are often late in the simulation.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::batch::BatchBuilder;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, ProducerId};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use kr_wire::messages::{
    EndTxnRequest, FindCoordinatorRequest, GroupId, InitProducerIdRequest, TopicName, TransactionalId,
    TxnOffsetCommitRequest,
};
use kr_wire::produce::{ProducePartition, ProduceRequest, ProduceTopic};
use kr_wire::topic_ref::TopicRef;

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply, any_broker};
use crate::sim::agenda::MS;
use crate::sim::checks::Checks;
use crate::sim::transactions::{LEDGER, LEDGER_PARTITIONS, group_of};
use crate::sim::truth::value;

/// Versions of Produce, EndTxn, TxnOffsetCommit and InitProducerId.
const PRODUCE: i16 = 12;
const END_TXN: i16 = 5;
const TXN_OFFSET_COMMIT: i16 = 5;
const INIT_PRODUCER_ID: i16 = 5;

/// `transaction.timeout.ms`
const TIMEOUT_MS: i32 = 1500;

/// `retry.backoff.ms`
const BACKOFF: u64 = 20 * MS;

/// Part of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Record(i32),
    Offset,
}

/// Pending request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Question {
    Coordinator,
    Init,
    Write(Part),
    End(bool),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// It has no producer id, or was fenced.
    Outside,
    Idle,
    Writing,
    Ending(bool),
}

/// Transactional producer.
pub struct Transactor {
    pub(super) calls: Calls,
    id: u16,
    producer: (ProducerId, i16),
    stage: Stage,
    counter: u64,
    /// Parts of the transaction that are not acknowledged yet.
    left: Vec<Part>,
    in_flight: BTreeMap<u64, Question>,
    not_before: u64,
    /// Outcomes that were acknowledged, but whose markers are still missing in some partitions.
    promised: BTreeMap<u64, bool>,
    /// Transactions that it has not asked to commit and whose outcome is unknown.
    uncommitted: BTreeSet<u64>,
}

impl Transactor {
    /// Creates a producer without a producer id. `id` distinguishes its records from those of other producers.
    pub fn new(id: u16) -> Self {
        Self {
            calls: Calls::default(),
            id,
            producer: (ProducerId(-1), -1),
            stage: Stage::Outside,
            counter: 0,
            left: Vec::new(),
            in_flight: BTreeMap::new(),
            not_before: 0,
            promised: BTreeMap::new(),
            uncommitted: BTreeSet::new(),
        }
    }

    fn value(&self) -> u64 {
        value(self.id, self.counter)
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) -> Result<(), String> {
        let transactions = &ctx.checks.transactions;
        let mut ended = Vec::new();
        for (value, commit) in &self.promised {
            if transactions.has_ended(*value, *commit)? {
                ended.push(*value);
            }
        }
        self.promised.retain(|value, _| !ended.contains(value));
        if let Some(value) = self.uncommitted.iter().find(|value| transactions.outcome(**value) == Some(true))
        {
            return Err(format!("I12: transaction {value:x} is committed, which its client never asked for"));
        }
        self.uncommitted.retain(|value| transactions.outcome(*value).is_none());
        if self.not_before > ctx.agenda.now() {
            return Ok(());
        }
        match self.stage {
            Stage::Outside if ctx.is_busy => self.ask(Question::Init, ctx),
            Stage::Idle if ctx.is_busy => self.begin(ctx),
            Stage::Outside | Stage::Idle => {}
            Stage::Writing if self.left.is_empty() => {
                self.stage = Stage::Ending(ctx.chance.percent(75));
            }
            Stage::Writing => {
                for part in self.left.clone() {
                    self.ask(Question::Write(part), ctx);
                }
                self.maybe_crash_or_pause(ctx);
            }
            Stage::Ending(commit) => self.ask(Question::End(commit), ctx),
        }
        Ok(())
    }

    fn begin(&mut self, ctx: &mut Context<'_>) {
        self.counter += 1;
        self.left = (0..LEDGER_PARTITIONS).map(Part::Record).chain([Part::Offset]).collect();
        self.stage = Stage::Writing;
        self.uncommitted.insert(self.value());
        self.not_before = ctx.agenda.now() + ctx.chance.below(60) * MS;
    }

    /// Sometimes ends and restarts the process during a transaction, or freezes it for longer than the transaction
    /// timeout.
    fn maybe_crash_or_pause(&mut self, ctx: &mut Context<'_>) {
        match ctx.chance.below(400) {
            0 => self.forget(ctx),
            1 => self.not_before = ctx.agenda.now() + 3 * TIMEOUT_MS as u64 * MS,
            _ => {}
        }
    }

    /// Abandons the transaction. The next one needs a new producer epoch.
    fn forget(&mut self, ctx: &Context<'_>) {
        self.stage = Stage::Outside;
        self.in_flight.clear();
        self.not_before = ctx.agenda.now() + BACKOFF;
    }

    /// Sends a request unless the same one is pending.
    fn ask(&mut self, question: Question, ctx: &mut Context<'_>) {
        if self.in_flight.values().any(|in_flight| *in_flight == question) {
            return;
        }
        let group = group_of(self.id);
        let (topic, key_type, key) = match question {
            Question::Write(Part::Offset) => ("__consumer_offsets", 0, group.clone()),
            _ => ("__transaction_state", 1, group.clone()),
        };
        let node = match question {
            Question::Write(Part::Record(partition)) => ctx.checks.leader(LEDGER, partition),
            _ if !ctx.checks.has_topic(topic) => return self.find_coordinator(key_type, key, ctx),
            _ => ctx.checks.coordinator(topic, &key),
        };
        let Some(node) = node else { return };
        let (id, epoch) = self.producer;
        let transactional_id = TransactionalId(StrBytes::from_string(group.clone()));
        let (version, body) = match question {
            Question::Coordinator => return,
            Question::Init => {
                let request = InitProducerIdRequest::default()
                    .with_transactional_id(Some(transactional_id))
                    .with_transaction_timeout_ms(TIMEOUT_MS);
                (INIT_PRODUCER_ID, message(RequestKind::InitProducerId(request)))
            }
            Question::Write(Part::Record(partition)) => (PRODUCE, Body::Produce(self.record(partition))),
            Question::Write(Part::Offset) => {
                let request = TxnOffsetCommitRequest::default()
                    .with_transactional_id(transactional_id)
                    .with_group_id(GroupId(StrBytes::from_string(group)))
                    .with_producer_id(id.0.into())
                    .with_producer_epoch(epoch)
                    .with_topics(vec![offset(self.counter as i64)]);
                (TXN_OFFSET_COMMIT, message(RequestKind::TxnOffsetCommit(request)))
            }
            Question::End(commit) => {
                let request = EndTxnRequest::default()
                    .with_transactional_id(transactional_id)
                    .with_producer_id(id.0.into())
                    .with_producer_epoch(epoch)
                    .with_committed(commit);
                (END_TXN, message(RequestKind::EndTxn(request)))
            }
        };
        if question == Question::End(true) {
            self.uncommitted.remove(&self.value());
        }
        let tag = self.calls.call(node, version, &body, ctx);
        self.in_flight.insert(tag, question);
    }

    fn find_coordinator(&mut self, key_type: i8, key: String, ctx: &mut Context<'_>) {
        if self.in_flight.values().any(|in_flight| *in_flight == Question::Coordinator) {
            return;
        }
        let request = FindCoordinatorRequest::default()
            .with_key_type(key_type)
            .with_coordinator_keys(vec![StrBytes::from_string(key)]);
        let node = any_broker(ctx);
        let tag = self.calls.call(node, 4, &message(RequestKind::FindCoordinator(request)), ctx);
        self.in_flight.insert(tag, Question::Coordinator);
        self.not_before = ctx.agenda.now() + BACKOFF;
    }

    fn record(&self, partition: i32) -> ProduceRequest {
        let (id, epoch) = self.producer;
        let mut batch = BatchBuilder::new(Offset::ZERO).producer(id, epoch, Some(0)).transactional();
        batch.push(1_700_000_000_000, None, Some(&self.value().to_be_bytes()), &[]);
        let partition = ProducePartition { index: partition.into(), records: Some(batch.build()) };
        ProduceRequest {
            transactional_id: Some(StrBytes::from_string(group_of(self.id))),
            acks: -1,
            timeout_ms: 1000,
            topics: vec![ProduceTopic {
                topic: TopicRef::Name(StrBytes::from_static_str(LEDGER)),
                partitions: vec![partition],
            }],
        }
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let Some(question) = self.in_flight.remove(&tag) else { return Ok(()) };
        let code = match &outcome {
            None => ErrorCode::REQUEST_TIMED_OUT,
            Some(reply) => code(reply).ok_or("a response without its parts")?,
        };
        let (at, value) = (ctx.agenda.now(), self.value());
        ctx.trace.line(at, || format!("transaction {value:x}: {question:?} is answered with {code}"));
        match (code, question) {
            (_, Question::Coordinator) => {}
            (ErrorCode::NONE, Question::Init | Question::End(_)) => {
                self.producer = producer(outcome).ok_or("a response without its producer")?;
                self.stage = Stage::Idle;
                self.not_before = ctx.agenda.now() + ctx.chance.below(40) * MS;
                if let Question::End(commit) = question {
                    self.promised.insert(value, commit);
                }
            }
            (ErrorCode::NONE, Question::Write(part)) => self.left.retain(|left| *left != part),
            (code, Question::Init) if !code.is_retriable() && code != ErrorCode::CONCURRENT_TRANSACTIONS => {
                return Err(format!("a transactional producer was refused with a fatal error: {code}"));
            }
            (code, _) if is_over(code) => self.forget(ctx),
            (code, _) if code.is_retriable() || code == ErrorCode::CONCURRENT_TRANSACTIONS => {
                self.not_before = ctx.agenda.now() + BACKOFF;
            }
            (code, question) => {
                return Err(format!(
                    "transaction {value:x}: {question:?} was refused with a fatal error: {code}"
                ));
            }
        }
        Ok(())
    }

    pub(super) fn unfinished(&self, checks: &Checks) -> Option<String> {
        if !matches!(self.stage, Stage::Idle | Stage::Outside) {
            return Some(format!("transaction {:x} is {:?}", self.value(), self.stage));
        }
        let is_missing =
            |(value, commit): &(&u64, &bool)| checks.transactions.has_ended(**value, **commit) != Ok(true);
        let (value, _) = self.promised.iter().find(is_missing)?;
        Some(format!("transaction {value:x} has not ended in all partitions"))
    }
}

/// Returns true for errors after which the producer must initialize again: another producer has its transactional id,
/// or its transaction timed out.
fn is_over(code: ErrorCode) -> bool {
    matches!(
        code,
        ErrorCode::INVALID_PRODUCER_EPOCH
            | ErrorCode::PRODUCER_FENCED
            | ErrorCode::INVALID_PRODUCER_ID_MAPPING
            | ErrorCode::INVALID_TXN_STATE
            | ErrorCode::TRANSACTION_ABORTABLE
            | ErrorCode::OUT_OF_ORDER_SEQUENCE_NUMBER
    )
}

fn message(request: RequestKind) -> Body {
    Body::Message(Box::new(request))
}

fn offset(offset: i64) -> TxnOffsetCommitRequestTopic {
    let partition = TxnOffsetCommitRequestPartition::default().with_committed_offset(offset);
    TxnOffsetCommitRequestTopic::default()
        .with_name(TopicName(StrBytes::from_static_str(LEDGER)))
        .with_partitions(vec![partition])
}

fn code(reply: &Reply) -> Option<ErrorCode> {
    match reply {
        Reply::Produce(response) => Some(response.topics.first()?.partitions.first()?.error),
        Reply::Message(reply) => Some(ErrorCode(match &**reply {
            ResponseKind::InitProducerId(response) => response.error_code,
            ResponseKind::EndTxn(response) => response.error_code,
            ResponseKind::TxnOffsetCommit(response) => {
                response.topics.first()?.partitions.first()?.error_code
            }
            ResponseKind::FindCoordinator(_) => 0,
            _ => return None,
        })),
        Reply::Fetch(_) => None,
    }
}

/// Returns producer id and epoch from a response.
fn producer(outcome: Outcome) -> Option<(ProducerId, i16)> {
    let Some(Reply::Message(reply)) = outcome else { return None };
    match *reply {
        ResponseKind::InitProducerId(response) => {
            Some((ProducerId(response.producer_id.0), response.producer_epoch))
        }
        ResponseKind::EndTxn(response) => Some((ProducerId(response.producer_id.0), response.producer_epoch)),
        _ => None,
    }
}

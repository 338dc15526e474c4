//! Developer who uses one name again and again: fills a topic, trims it, deletes it and creates it again, reuses a group
//! id and a transactional id, and restarts the whole cluster in between.
//!
//! The developer sends one request at a time, and gives up on most steps that keep failing. The checks of the replicas
//! judge the stored records, by topic id.

mod requests;
mod steps;

use std::collections::VecDeque;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, ProducerId, TopicId};
use kr_wire::message::ResponseKind;

use super::Context;
use super::calls::{Calls, Outcome, Reply, any_broker};
use crate::sim::agenda::{Item, MS};
use crate::sim::checks::{Checks, PartitionName};
use crate::sim::plan::SCRATCH;
use steps::{Step, draw_topic_life};

const TRANSACTIONS_TOPIC: &str = "__transaction_state";

/// Time after which the developer gives up on a step.
const STEP_TIMEOUT: u64 = 1500 * MS;

/// Step with the arguments that were drawn for one request.
#[derive(Clone, Copy, Debug)]
struct Attempt {
    step: Step,
    partition: PartitionName,
    /// Offset to trim to, or to commit.
    offset: Offset,
}

/// Client that acts as a developer.
#[derive(Default)]
pub struct Developer {
    pub(super) calls: Calls,
    /// Pending steps. The first one stays until it is done.
    steps: VecDeque<Step>,
    in_flight: Option<Attempt>,
    step_began: u64,
    not_before: u64,
    /// Latest producer id and epoch of the transactional id.
    producer: Option<(ProducerId, i16)>,
    /// True if the transactional id has written records since it was initialized.
    has_transaction: bool,
}

impl Developer {
    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if self.in_flight.is_some() || self.not_before > ctx.agenda.now() {
            return;
        }
        if !ctx.is_busy {
            // The transactional id must be usable in the end, even if its topic was deleted during a transaction.
            self.steps = self.has_transaction.then_some(Step::InitProducer).into_iter().collect();
            self.step_began = ctx.agenda.now();
        } else if self.steps.is_empty() {
            self.steps = draw_topic_life(ctx.chance);
        }

        let Some(&step) = self.steps.front() else { return };
        // The coordinator must remove such an offset by itself. These steps would hide that it has not.
        if matches!(step, Step::CommitOffset | Step::DeleteTopic) && has_offset_of_deleted_topic(ctx.checks) {
            return;
        }

        if let Step::Cause(outage) = step {
            ctx.agenda.after(0, Item::Outage(outage));
        }
        if self.needs_request(step, ctx) {
            self.send(step, ctx);
        } else {
            self.finish_step(ctx);
        }
    }

    fn needs_request(&self, step: Step, ctx: &Context<'_>) -> bool {
        match step {
            Step::Cause(_) => false,
            Step::CreateTopic => !ctx.checks.has_topic(SCRATCH),
            Step::DeleteTopic => ctx.checks.has_topic(SCRATCH),
            _ if ctx.agenda.now() > self.step_began + STEP_TIMEOUT => false,
            Step::InitProducer => ctx.checks.has_topic(TRANSACTIONS_TOPIC),
            Step::ProduceInTransaction | Step::EndTransaction => self.producer.is_some(),
            Step::MoveToLogDir => ctx.plan.has_two_log_dirs,
            _ => true,
        }
    }

    fn finish_step(&mut self, ctx: &Context<'_>) {
        self.steps.pop_front();
        self.step_began = ctx.agenda.now();
    }

    fn send(&mut self, step: Step, ctx: &mut Context<'_>) {
        let attempt = Attempt::draw(step, ctx);
        let producer = self.producer.unwrap_or((ProducerId(-1), -1));
        let Some(node) = attempt.receiver(ctx) else { return };
        let Some((version, body)) = requests::build(&attempt, producer, ctx) else { return };

        if step == Step::Trim {
            ctx.checks.trims.sent(attempt.partition, attempt.offset);
        }
        self.has_transaction |= step == Step::ProduceInTransaction;
        ctx.trace.line(ctx.agenda.now(), || format!("developer sends {attempt:?} to node {node}"));
        self.calls.call(node, version, &body, ctx);
        self.in_flight = Some(attempt);
    }

    pub(super) fn handle_outcome(&mut self, outcome: Outcome, ctx: &mut Context<'_>) -> Result<(), String> {
        self.not_before = ctx.agenda.now() + ctx.chance.between(5, 60) * MS;
        let Some(attempt) = self.in_flight.take() else { return Ok(()) };
        let Some(reply) = outcome else { return Ok(()) };
        let code = requests::error_code(&reply);
        ctx.trace.line(ctx.agenda.now(), || format!("developer receives {code:?}"));

        if attempt.step == Step::Trim && !self.calls.is_repeated {
            ctx.checks.trims.answered();
        }
        let must_retry =
            code.is_some_and(|code| code.is_retriable() || code == ErrorCode::CONCURRENT_TRANSACTIONS);
        let ends_by_metadata = matches!(attempt.step, Step::CreateTopic | Step::DeleteTopic);
        if !must_retry && !ends_by_metadata {
            self.finish_step(ctx);
        }

        if code == Some(ErrorCode::NONE) { self.acknowledged(&attempt, &reply, ctx.checks) } else { Ok(()) }
    }

    fn acknowledged(&mut self, attempt: &Attempt, reply: &Reply, checks: &mut Checks) -> Result<(), String> {
        let (_, index) = attempt.partition;
        match reply {
            Reply::Produce(response) => {
                let base = response.topics[0].partitions[0].base_offset;
                let end = checks.committed_end(SCRATCH, index);
                if base.is_none_or(|base| base >= end) {
                    return Err(format!("I10: {SCRATCH}-{index} acknowledged {base:?}, but ends at {end}"));
                }
            }
            Reply::Message(reply) => match &**reply {
                ResponseKind::DeleteRecords(_) => checks.trim_acknowledged(SCRATCH, index, attempt.offset),
                ResponseKind::InitProducerId(response) => {
                    self.producer = Some((ProducerId(response.producer_id.0), response.producer_epoch));
                    self.has_transaction = false;
                }
                _ => {}
            },
            Reply::Fetch(_) => {}
        }
        Ok(())
    }

    pub(super) fn unfinished(&self, checks: &Checks) -> Option<String> {
        if self.has_transaction {
            return Some(format!("I13: the transactional id {SCRATCH} cannot be initialized"));
        }

        has_offset_of_deleted_topic(checks)
            .then(|| format!("I14: group {SCRATCH} keeps the offset of a deleted topic"))
    }
}

fn has_offset_of_deleted_topic(checks: &Checks) -> bool {
    let topic = checks.groups.scratch_commit.as_ref().and_then(|commit| commit.topic_id);
    topic.is_some_and(|topic| checks.image().1.topic(topic).is_none())
}

impl Attempt {
    fn draw(step: Step, ctx: &mut Context<'_>) -> Self {
        let topic = ctx.checks.image().1.topic_by_name(SCRATCH);
        let id = topic.map_or(TopicId::ZERO, |topic| topic.id);
        let count = topic.map_or(0, |topic| topic.partitions.len() as u64);

        // Most steps use the first partition, so that they affect each other.
        let index = if ctx.chance.percent(70) { 0 } else { ctx.chance.below(count) as i32 };
        let end = ctx.checks.committed_end(SCRATCH, index);
        let offset = if ctx.chance.percent(30) { end } else { Offset(ctx.chance.below(end.0 as u64) as i64) };
        Self { step, partition: (id, index), offset }
    }

    /// Returns the broker for the request, or `None` if the partition in question has no leader.
    fn receiver(&self, ctx: &mut Context<'_>) -> Option<i32> {
        match self.step {
            Step::Produce | Step::ProduceInTransaction | Step::Trim => {
                ctx.checks.leader(SCRATCH, self.partition.1)
            }
            Step::CommitOffset | Step::DeleteOffset | Step::DeleteGroup => {
                ctx.checks.coordinator("__consumer_offsets", SCRATCH)
            }
            Step::InitProducer | Step::EndTransaction => ctx.checks.coordinator(TRANSACTIONS_TOPIC, SCRATCH),
            _ => Some(any_broker(ctx)),
        }
    }
}

//! Consumer that reads the topic of the transactional producers in order with `isolation.level=read_committed`. It must
//! see each record of committed transactions once and no others, and must reach the end, because no transaction may
//! stay open (I12, I13).

use std::collections::BTreeMap;

use kr_wire::batch::Batches;
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchPartitionResponse, FetchRequest, FetchTopic, IsolationLevel};
use kr_wire::ids::Offset;
use kr_wire::message::StrBytes;
use kr_wire::topic_ref::TopicRef;

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply};
use crate::sim::agenda::MS;
use crate::sim::checks::Checks;
use crate::sim::transactions::{LEDGER, LEDGER_PARTITIONS};
use crate::sim::truth::values_of;

/// Version of Fetch, the last one that identifies topics by name.
const VERSION: i16 = 12;

/// Consumer with `isolation.level=read_committed`.
#[derive(Default)]
pub struct CommittedReader {
    pub(super) calls: Calls,
    positions: BTreeMap<i32, i64>,
    /// Pending fetches: partition and requested offset.
    in_flight: BTreeMap<u64, (i32, i64)>,
    not_before: u64,
}

impl CommittedReader {
    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if self.not_before > ctx.agenda.now() {
            return;
        }
        for partition in 0..LEDGER_PARTITIONS {
            if self.in_flight.values().any(|(in_flight, _)| *in_flight == partition) {
                continue;
            }
            let Some(leader) = ctx.checks.leader(LEDGER, partition) else { continue };
            let position = *self.positions.entry(partition).or_insert(0);
            let asked = FetchPartition {
                index: partition.into(),
                current_leader_epoch: None,
                fetch_offset: Offset(position),
                last_fetched_epoch: None,
                log_start_offset: None,
                max_bytes: 4096,
                replica_directory: None,
                high_watermark: None,
            };
            let topic = TopicRef::Name(StrBytes::from_static_str(LEDGER));
            let request = FetchRequest {
                max_wait_ms: ctx.chance.below(300) as i32,
                min_bytes: 1,
                max_bytes: 1 << 20,
                isolation_level: IsolationLevel::ReadCommitted,
                topics: vec![FetchTopic { topic, partitions: vec![asked] }],
                ..FetchRequest::default()
            };
            let tag = self.calls.call(leader, VERSION, &Body::Fetch(request), ctx);
            self.in_flight.insert(tag, (partition, position));
        }
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let Some((partition, position)) = self.in_flight.remove(&tag) else { return Ok(()) };
        let answer = match &outcome {
            Some(Reply::Fetch(response)) => {
                response.topics.first().and_then(|topic| topic.partitions.first())
            }
            _ => None,
        };
        let Some(answer) = answer.filter(|answer| answer.error == ErrorCode::NONE) else {
            self.not_before = ctx.agenda.now() + 20 * MS;
            return match answer.map(|answer| answer.error) {
                Some(code) if !code.is_retriable() && code != ErrorCode::OFFSET_OUT_OF_RANGE => {
                    Err(format!("{LEDGER}-{partition} refused a fetch with a fatal error: {code}"))
                }
                _ => Ok(()),
            };
        };
        let (end, found) = committed(answer, position)?;
        ctx.checks.transactions.consumed(partition, (position, end), &found)?;
        self.positions.insert(partition, end);
        Ok(())
    }

    pub(super) fn unfinished(&self, checks: &Checks) -> Option<String> {
        (0..LEDGER_PARTITIONS).find_map(|partition| {
            let end = checks.committed_end(LEDGER, partition).0;
            let position = self.positions.get(&partition).copied().unwrap_or(0);
            (position != end)
                .then(|| format!("I13: committed records of {LEDGER}-{partition} end at {position} of {end}"))
        })
    }
}

/// Returns the offset after the batches of a response, and the records of committed transactions.
fn committed(answer: &FetchPartitionResponse, position: i64) -> Result<(i64, Vec<(i64, u64)>), String> {
    let mut aborted = answer.aborted_transactions.clone().unwrap_or_default();
    let (mut skipped, mut found, mut end) = (Vec::new(), Vec::new(), position);
    for batch in Batches::new(answer.records.as_deref().unwrap_or_default()) {
        let batch = batch.map_err(|e| format!("bad batch in a Fetch response: {e}"))?;
        let id = batch.header.producer_id.ok_or("a batch of the ledger without a producer")?;
        end = batch.header.next_offset().0;
        aborted.retain(|transaction| {
            let has_begun = transaction.first_offset < batch.header.next_offset();
            if has_begun {
                skipped.push(transaction.producer_id);
            }
            !has_begun
        });
        if batch.header.attributes.is_control() {
            skipped.retain(|producer| *producer != id);
        } else if !skipped.contains(&id) {
            found.extend(values_of(&batch)?.into_iter().filter(|(at, _)| *at >= position));
        }
    }
    Ok((end, found))
}

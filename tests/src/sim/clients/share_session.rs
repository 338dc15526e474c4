//! Share session of a simulated member with one broker: the records that it holds, and its requests.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_wire::batch::Batches;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{Offset, TopicId, Uuid};
use kr_wire::message::{RequestKind, StrBytes};
use kr_wire::messages::share_acknowledge_request as acknowledge;
use kr_wire::messages::share_fetch_request as fetch;
use kr_wire::messages::share_fetch_response::PartitionData;
use kr_wire::messages::{GroupId, ShareAcknowledgeRequest, ShareFetchRequest};

use super::Context;
use crate::sim::groups::PartitionKey;
use crate::sim::share_groups::Acquisition;
use crate::sim::truth::values_of;

/// Epoch of the request that ends a session.
const END: i32 = -1;

/// Types of acknowledgements.
const ACCEPT: i8 = 1;
const RELEASE: i8 = 2;
const REJECT: i8 = 3;

/// Types of acknowledgements by offset.
pub type Acknowledgements = BTreeMap<PartitionKey, BTreeMap<i64, i8>>;

/// Share session with one broker.
#[derive(Default)]
pub struct ShareSession {
    /// Epoch of the next request.
    pub epoch: i32,
    partitions: BTreeSet<PartitionKey>,
    /// Acquired records that the member has not acknowledged.
    held: BTreeMap<PartitionKey, BTreeSet<i64>>,
}

impl ShareSession {
    /// Returns true if the member has records to acknowledge.
    pub fn holds_records(&self) -> bool {
        self.held.values().any(|held| !held.is_empty())
    }

    /// Selects records to acknowledge, and how. Without faults, the member accepts all of them.
    pub fn finish_some(&mut self, ctx: &mut Context<'_>) -> Acknowledgements {
        let mut selected = Acknowledgements::new();
        for (partition, held) in &mut self.held {
            held.retain(|offset| {
                let what = match if ctx.is_busy { ctx.chance.below(100) } else { 0 } {
                    0..=74 => ACCEPT,
                    75..=84 => RELEASE,
                    85..=89 => REJECT,
                    _ => return true,
                };
                ctx.checks.shares.acknowledge(partition, Offset(*offset), what != RELEASE);
                selected.entry(partition.clone()).or_default().insert(*offset, what);
                false
            });
        }
        selected
    }

    /// Builds the next request for records, with acknowledgements. Adds and removes partitions of the session.
    pub fn fetch(
        &mut self,
        (group, member): (&'static str, &str),
        wanted: &BTreeSet<PartitionKey>,
        acknowledged: &Acknowledgements,
        ctx: &mut Context<'_>,
    ) -> RequestKind {
        let mut request = ShareFetchRequest::default()
            .with_group_id(Some(GroupId(StrBytes::from_static_str(group))))
            .with_member_id(Some(StrBytes::from_string(member.to_owned())))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(ctx.chance.below(300) as i32)
            .with_min_bytes(1)
            .with_max_records(ctx.chance.between(1, 60) as i32)
            .with_batch_size(ctx.chance.between(1, 60) as i32)
            .with_share_acquire_mode(ctx.chance.below(2) as i8);
        let added = wanted.iter().filter(|topic_partition| !self.partitions.contains(*topic_partition));
        for topic_partition in added.chain(acknowledged.keys()).collect::<BTreeSet<_>>() {
            let batches = acknowledged.get(topic_partition).map(runs).unwrap_or_default().into_iter();
            let batches = batches.map(|(first, last, types)| {
                fetch::AcknowledgementBatch::default()
                    .with_first_offset(first)
                    .with_last_offset(last)
                    .with_acknowledge_types(types)
            });
            let partition = fetch::FetchPartition::default()
                .with_partition_index(topic_partition.1)
                .with_acknowledgement_batches(batches.collect());
            let topic = fetch::FetchTopic::default().with_topic_id(id_of(topic_partition, ctx));
            request.topics.push(topic.with_partitions(vec![partition]));
        }
        for topic_partition in
            self.partitions.iter().filter(|topic_partition| !wanted.contains(*topic_partition))
        {
            let topic = fetch::ForgottenTopic::default().with_topic_id(id_of(topic_partition, ctx));
            request.forgotten_topics_data.push(topic.with_partitions(vec![topic_partition.1]));
        }
        self.partitions.clone_from(wanted);
        self.epoch += 1;
        RequestKind::ShareFetch(request)
    }

    /// Builds a request that only acknowledges records. With `ends`, it also ends the session.
    pub fn acknowledge(
        &mut self,
        (group, member): (&'static str, &str),
        acknowledged: &Acknowledgements,
        ends: bool,
        ctx: &Context<'_>,
    ) -> RequestKind {
        let topics = acknowledged.iter().map(|(topic_partition, types)| {
            let batches = runs(types).into_iter().map(|(first, last, types)| {
                acknowledge::AcknowledgementBatch::default()
                    .with_first_offset(first)
                    .with_last_offset(last)
                    .with_acknowledge_types(types)
            });
            let partition = acknowledge::AcknowledgePartition::default()
                .with_partition_index(topic_partition.1)
                .with_acknowledgement_batches(batches.collect());
            let topic = acknowledge::AcknowledgeTopic::default().with_topic_id(id_of(topic_partition, ctx));
            topic.with_partitions(vec![partition])
        });
        let request = ShareAcknowledgeRequest::default()
            .with_group_id(Some(GroupId(StrBytes::from_static_str(group))))
            .with_member_id(Some(StrBytes::from_string(member.to_owned())))
            .with_share_session_epoch(if ends { END } else { self.epoch })
            .with_topics(topics.collect());
        self.epoch += 1;
        RequestKind::ShareAcknowledge(request)
    }

    /// Takes over the records that the member has acquired in a partition.
    ///
    /// # Errors
    /// Fails if the response does not contain them, or if the member must not receive them.
    pub fn receive(
        &mut self,
        partition: &PartitionKey,
        found: &PartitionData,
        by: &Arc<Acquisition>,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let mut values = BTreeMap::new();
        for batch in Batches::new(found.records.as_deref().unwrap_or_default()) {
            let batch = batch.map_err(|e| format!("bad batch in a ShareFetch response: {e}"))?;
            values.extend(values_of(&batch)?);
        }
        for range in &found.acquired_records {
            for offset in range.first_offset..=range.last_offset {
                let value = values.get(&offset).ok_or_else(|| {
                    format!("I23: {partition:?}: record {offset} was acquired, but is not in the response")
                })?;
                ctx.checks.consumed(&partition.0, partition.1, offset, *value)?;
                let (shares, deliveries) = (&mut ctx.checks.shares, range.delivery_count);
                shares.delivered(partition, Offset(offset), deliveries, by, ctx.net)?;
                self.held.entry(partition.clone()).or_default().insert(offset);
            }
        }
        Ok(())
    }
}

/// Notes the outcome of the acknowledgements for a partition.
pub fn acknowledged(
    partition: &PartitionKey,
    types: &BTreeMap<i64, i8>,
    code: ErrorCode,
    ctx: &mut Context<'_>,
) {
    let now = ctx.agenda.now();
    // A repeated request may have been served before.
    let is_only_request = ctx.plan.net.repeats_per_mille == 0;
    for (offset, _) in types.iter().filter(|(_, what)| **what != RELEASE) {
        match code {
            ErrorCode::NONE => ctx.checks.shares.finished(partition, Offset(*offset), now),
            // The locks have expired. After other errors, the acknowledgement may have been saved.
            ErrorCode::INVALID_RECORD_STATE if is_only_request => {
                ctx.checks.shares.refused(partition, Offset(*offset));
            }
            _ => {}
        }
    }
}

/// Splits acknowledgements into ranges without gaps.
fn runs(types: &BTreeMap<i64, i8>) -> Vec<(i64, i64, Vec<i8>)> {
    let mut runs: Vec<(i64, i64, Vec<i8>)> = Vec::new();
    for (offset, what) in types {
        match runs.last_mut() {
            Some((_, last, types)) if *last + 1 == *offset => {
                *last = *offset;
                types.push(*what);
            }
            _ => runs.push((*offset, *offset, vec![*what])),
        }
    }
    runs
}

fn id_of(partition: &PartitionKey, ctx: &Context<'_>) -> Uuid {
    let topic = ctx.checks.image().1.topic_by_name(&partition.0);
    topic.map(|topic| topic.id).unwrap_or(TopicId::ZERO).0
}

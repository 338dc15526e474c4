//! Consumer without a group that reads every partition in order, from the start.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::batch::{Batch, Batches, Limit};
use kr_wire::error_code::ErrorCode;
use kr_wire::fetch::{FetchPartition, FetchRequest, FetchTopic};
use kr_wire::ids::Offset;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use kr_wire::messages::{ListOffsetsRequest, TopicName};
use kr_wire::topic_ref::TopicRef;

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply};
use super::routes::Routes;
use crate::sim::agenda::MS;
use crate::sim::checks::Checks;
use crate::sim::plan::{Mode, Plan, TopicPlan};
use crate::sim::truth::values_of;

/// Consumer without a group.
pub struct Consumer {
    pub(super) calls: Calls,
    routes: Routes,
    version: i16,
    positions: BTreeMap<(&'static str, i32), i64>,
    /// Offsets of the newest records that were read from compacted topics, by key.
    views: BTreeMap<(&'static str, i32), BTreeMap<Vec<u8>, i64>>,
    /// Pending fetches: the node of each, by tag.
    in_flight: BTreeMap<u64, i32>,
    not_before: BTreeMap<i32, u64>,
    /// Partitions whose position is out of range, each with the pending ListOffsets request for the log start, if any.
    lost: BTreeMap<(&'static str, i32), Option<u64>>,
}

/// First version that identifies topics by id.
const FIRST_BY_ID: i16 = 13;

impl Consumer {
    /// Creates a consumer at the start of all partitions.
    pub fn new(version: i16, plan: &Plan) -> Self {
        let all = plan.topics.iter().flat_map(|topic| (0..topic.partitions).map(|p| ((topic.name, p), 0)));
        Self {
            calls: Calls::default(),
            routes: Routes::new(),
            version,
            positions: all.collect(),
            views: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            not_before: BTreeMap::new(),
            lost: BTreeMap::new(),
        }
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        self.routes.run(&mut self.calls, ctx);
        self.request_log_starts(ctx);
        let mut wanted: BTreeMap<i32, BTreeMap<&'static str, Vec<FetchPartition>>> = BTreeMap::new();
        for ((topic, partition), position) in &self.positions {
            if self.lost.contains_key(&(*topic, *partition)) {
                continue;
            }
            let Some(leader) = self.routes.leader(topic, *partition) else {
                self.routes.mark_stale();
                continue;
            };
            let partition = FetchPartition {
                index: (*partition).into(),
                current_leader_epoch: None,
                fetch_offset: Offset(*position),
                last_fetched_epoch: None,
                log_start_offset: None,
                max_bytes: 64 * 1024,
                replica_directory: None,
                high_watermark: None,
            };
            wanted.entry(leader).or_default().entry(topic).or_default().push(partition);
        }
        for (node, topics) in wanted {
            let is_early = self.not_before.get(&node).is_some_and(|at| *at > ctx.agenda.now());
            if !is_early && !self.in_flight.values().any(|in_flight| *in_flight == node) {
                self.fetch(node, topics, ctx);
            }
        }
    }

    /// Requests the log start offsets of the partitions whose position is out of range.
    fn request_log_starts(&mut self, ctx: &mut Context<'_>) {
        for ((topic, partition), asked) in self.lost.iter_mut().filter(|(_, asked)| asked.is_none()) {
            let Some(leader) = self.routes.leader(topic, *partition) else {
                self.routes.mark_stale();
                continue;
            };
            let body = Body::Message(Box::new(RequestKind::ListOffsets(earliest(topic, *partition))));
            *asked = Some(self.calls.call(leader, LIST_OFFSETS, &body, ctx));
        }
    }

    /// Handles the log start offset of a partition. A position at or above it is valid, and was only rejected because
    /// the leader did not know the latest high watermark yet.
    fn found_start(
        &mut self,
        key: (&'static str, i32),
        outcome: Outcome,
        ctx: &Context<'_>,
    ) -> Result<(), String> {
        let start = match outcome {
            Some(Reply::Message(reply)) => match *reply {
                ResponseKind::ListOffsets(response) => {
                    let found = response.topics.first().and_then(|topic| topic.partitions.first());
                    let found = found.ok_or("a ListOffsets response without its partition")?;
                    (found.error_code == 0).then_some(found.offset)
                }
                _ => return Err("the response does not match the request".to_owned()),
            },
            _ => None,
        };
        let Some(start) = start else {
            self.lost.insert(key, None);
            self.routes.mark_stale();
            return Ok(());
        };
        self.lost.remove(&key);
        let position = self.positions.get_mut(&key).ok_or("a partition that was not asked for")?;
        if start > *position {
            ctx.checks.skipped(key.0, key.1, start)?;
            *position = start;
        }
        Ok(())
    }

    fn fetch(
        &mut self,
        node: i32,
        topics: BTreeMap<&'static str, Vec<FetchPartition>>,
        ctx: &mut Context<'_>,
    ) {
        let topics = topics.into_iter().map(|(name, partitions)| FetchTopic {
            topic: match self.routes.id(name) {
                Some(id) if self.version >= FIRST_BY_ID => TopicRef::Id(id),
                _ => TopicRef::Name(StrBytes::from_static_str(name)),
            },
            partitions,
        });
        let request = FetchRequest {
            max_wait_ms: ctx.chance.below(300) as i32,
            min_bytes: 1,
            max_bytes: 1 << 20,
            topics: topics.collect(),
            ..FetchRequest::default()
        };
        let tag = self.calls.call(node, self.version, &Body::Fetch(request), ctx);
        self.in_flight.insert(tag, node);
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
        if let Some(key) = self.lost.iter().find(|(_, asked)| **asked == Some(tag)).map(|(key, _)| *key) {
            return self.found_start(key, outcome, ctx);
        }
        let Some(node) = self.in_flight.remove(&tag) else { return Ok(()) };
        let Some(Reply::Fetch(response)) = outcome else {
            self.pause(node, ctx);
            return Ok(());
        };
        if response.error != ErrorCode::NONE {
            self.pause(node, ctx);
        }
        for topic in &response.topics {
            let name = ctx.plan.topics.iter().map(|t| t.name).find(|name| match &topic.topic {
                TopicRef::Name(found) => found.as_str() == *name,
                TopicRef::Id(id) => self.routes.id(name) == Some(*id),
            });
            let name = name
                .ok_or_else(|| format!("a Fetch response with {}, which was not asked for", topic.topic))?;
            for partition in &topic.partitions {
                if partition.error != ErrorCode::NONE {
                    self.refused((name, partition.index.0), partition.error)?;
                    self.pause(node, ctx);
                    continue;
                }
                self.take((name, partition.index.0), partition.records.as_deref().unwrap_or_default(), ctx)?;
            }
        }
        Ok(())
    }

    fn take(&mut self, key: (&'static str, i32), records: &[u8], ctx: &Context<'_>) -> Result<(), String> {
        let position = self.positions.get_mut(&key).ok_or("a partition that was not asked for")?;
        let is_compacted = ctx.plan.topics.iter().any(|topic| topic.name == key.0 && topic.is_compacted);
        let (from, mut found) = (*position, BTreeSet::new());
        for batch in Batches::new(records) {
            let batch = batch.map_err(|e| format!("bad batch in a Fetch response: {e}"))?;
            batch.verify_crc().map_err(|e| format!("bad batch in a Fetch response: {e}"))?;
            let (base, next) = (batch.header.base_offset.0, batch.header.next_offset().0);
            if base > *position && !is_compacted {
                return Err(format!("I9: {}-{}: {base} follows {position}", key.0, key.1));
            }
            for (offset, value) in values_of(&batch)? {
                if offset >= *position {
                    ctx.checks.consumed(key.0, key.1, offset, value)?;
                    found.insert(offset);
                }
            }
            if is_compacted {
                note_keys(self.views.entry(key).or_default(), &batch, *position)?;
            }
            *position = next.max(*position);
        }
        ctx.checks.check_received(key.0, key.1, (from, *position), &found)
    }

    fn refused(&mut self, key: (&'static str, i32), code: ErrorCode) -> Result<(), String> {
        self.routes.mark_stale();
        // Either the records were deleted, or a new leader does not know the latest high watermark yet.
        if code == ErrorCode::OFFSET_OUT_OF_RANGE {
            self.lost.entry(key).or_default();
            return Ok(());
        }
        if code.is_retriable() {
            return Ok(());
        }
        Err(format!("{}-{} refused a fetch with a fatal error: {code}", key.0, key.1))
    }

    fn pause(&mut self, node: i32, ctx: &Context<'_>) {
        self.routes.mark_stale();
        self.not_before.insert(node, ctx.agenda.now() + 20 * MS);
    }

    pub(super) fn unfinished(&self, checks: &Checks, plan: &Plan) -> Option<String> {
        for topic in &plan.topics {
            for partition in 0..topic.partitions {
                let end = checks.committed_end(topic.name, partition);
                let position = self.positions.get(&(topic.name, partition)).copied().unwrap_or(0);
                if position != end.0 {
                    let name = topic.name;
                    return Some(format!("a consumer is at {position} of {end} in {name}-{partition}"));
                }
                if let Some(what) = self.stale_view(topic, partition, checks, plan) {
                    return Some(what);
                }
            }
        }
        None
    }
}

impl Consumer {
    /// Describes an outdated record that the consumer considers the newest of its key in a compacted topic, if there is
    /// one. Slow consumers can miss tombstones, so this is checked only if tombstones are kept for long.
    fn stale_view(&self, topic: &TopicPlan, partition: i32, checks: &Checks, plan: &Plan) -> Option<String> {
        if !topic.is_compacted || plan.delete_retention_ms.is_some() || plan.mode == Mode::Beyond {
            return None;
        }
        let committed = checks.view(topic.name, partition)?;
        let view = self.views.get(&(topic.name, partition))?;
        let view: BTreeMap<&[u8], i64> = view.iter().map(|(key, offset)| (key.as_slice(), *offset)).collect();
        (view != committed).then(|| format!("a consumer has the keys {view:?}, committed are {committed:?}"))
    }
}

/// Adds the newest records of the keys in a batch. Records before `position` are already known: a late response of an
/// earlier leader can contain them again.
fn note_keys(view: &mut BTreeMap<Vec<u8>, i64>, batch: &Batch<'_>, position: i64) -> Result<(), String> {
    let payload = batch.payload(Limit::default()).map_err(|e| format!("bad batch: {e}"))?;
    for record in payload.records() {
        let record = record.map_err(|e| format!("bad record: {e}"))?;
        if record.offset.0 < position {
            continue;
        }
        let key = record.key.ok_or("a record without a key in a compacted topic")?.to_vec();
        match record.value {
            Some(_) => view.insert(key, record.offset.0),
            None => view.remove(&key),
        };
    }
    Ok(())
}

/// Version of ListOffsets.
const LIST_OFFSETS: i16 = 7;

/// Special timestamp for the log start offset.
const EARLIEST: i64 = -2;

fn earliest(topic: &'static str, index: i32) -> ListOffsetsRequest {
    let mut partition = ListOffsetsPartition::default();
    partition.partition_index = index;
    partition.timestamp = EARLIEST;
    let mut topics = ListOffsetsTopic::default();
    topics.name = TopicName(StrBytes::from_static_str(topic));
    topics.partitions = vec![partition];
    let mut request = ListOffsetsRequest::default();
    request.replica_id = (-1).into();
    request.topics = vec![topics];
    request
}

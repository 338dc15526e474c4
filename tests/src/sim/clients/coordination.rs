//! Common part of all clients of a group: finds the coordinator, sends one request at a time, commits offsets and reads
//! them back.

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use kr_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use kr_wire::messages::{
    FindCoordinatorRequest, GroupId, OffsetCommitRequest, OffsetCommitResponse, OffsetFetchRequest,
    OffsetFetchResponse, TopicName,
};

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply, any_broker, broker_at};
use crate::sim::agenda::MS;
use crate::sim::groups::{PartitionKey, Tag};

/// Version of OffsetFetch, which identifies several groups by name.
pub const OFFSET_FETCH: i16 = 8;

/// `retry.backoff.ms`
const BACKOFF: u64 = 30 * MS;

/// Connection to a group's coordinator, with at most one pending request.
pub struct Coordination<Q> {
    pub(super) calls: Calls,
    /// Id of the group.
    pub group: &'static str,
    coordinator: Option<i32>,
    in_flight: Option<(u64, Asked<Q>)>,
    not_before: u64,
}

enum Asked<Q> {
    Coordinator,
    Other(Q),
}

/// Requested partitions, each with the number of commits that the response must reflect.
pub type Floors = BTreeMap<PartitionKey, usize>;

impl<Q> Coordination<Q> {
    /// Creates a client that does not know the coordinator yet.
    pub fn new(group: &'static str) -> Self {
        Self { calls: Calls::default(), group, coordinator: None, in_flight: None, not_before: 0 }
    }

    /// Returns the coordinator if a request can be sent now. Looks for it if it is unknown.
    pub fn ready(&mut self, ctx: &mut Context<'_>) -> Option<i32> {
        if self.in_flight.is_some() || self.not_before > ctx.agenda.now() {
            return None;
        }
        if self.coordinator.is_none() {
            let mut request = FindCoordinatorRequest::default();
            request.coordinator_keys = vec![StrBytes::from_static_str(self.group)];
            let (node, body) =
                (any_broker(ctx), Body::Message(Box::new(RequestKind::FindCoordinator(request))));
            self.in_flight = Some((self.calls.call(node, 4, &body, ctx), Asked::Coordinator));
        }
        self.coordinator
    }

    /// Sends a request to the coordinator.
    pub fn ask(&mut self, question: Q, version: i16, request: RequestKind, ctx: &mut Context<'_>) {
        let Some(node) = self.coordinator else { return };
        let tag = self.calls.call(node, version, &Body::Message(Box::new(request)), ctx);
        self.in_flight = Some((tag, Asked::Other(question)));
    }

    /// Handles an outcome. Returns the request that it belongs to, with the response if there is one.
    pub fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &Context<'_>,
    ) -> Option<(Q, Option<ResponseKind>)> {
        let (_, asked) = self.in_flight.take_if(|(in_flight, _)| *in_flight == tag)?;
        let reply = match outcome {
            Some(Reply::Message(reply)) => Some(*reply),
            _ => None,
        };
        if reply.is_none() {
            self.rediscover(ctx);
        }
        match (asked, reply) {
            (Asked::Other(question), reply) => return Some((question, reply)),
            (Asked::Coordinator, Some(ResponseKind::FindCoordinator(response))) => {
                let found = response.coordinators.first().filter(|found| found.error_code == 0);
                self.coordinator = found.and_then(|found| broker_at(found.port));
                if self.coordinator.is_none() {
                    self.pause(BACKOFF, ctx);
                }
            }
            (Asked::Coordinator, _) => {}
        }
        None
    }

    /// Looks for the coordinator again after a backoff, because it may have moved.
    pub fn rediscover(&mut self, ctx: &Context<'_>) {
        self.coordinator = None;
        self.pause(BACKOFF, ctx);
    }

    /// Sends no request for `span` microseconds.
    pub fn pause(&mut self, span: u64, ctx: &Context<'_>) {
        self.not_before = self.not_before.max(ctx.agenda.now() + span);
    }

    /// Requests committed offsets. `question` receives the numbers that [`fetched`] needs later.
    pub fn fetch(
        &mut self,
        partitions: &[PartitionKey],
        question: impl FnOnce(Floors) -> Q,
        ctx: &mut Context<'_>,
    ) {
        let Some(node) = self.coordinator else { return };
        let floor = |partition: &PartitionKey| ctx.checks.commits_known_to(node, self.group, partition);
        let floors = partitions.iter().map(|partition| (partition.clone(), floor(partition))).collect();
        let request = RequestKind::OffsetFetch(fetch(self.group, partitions));
        self.ask(question(floors), OFFSET_FETCH, request, ctx);
    }
}

/// Builds a request that commits tags as offsets, from a member or from outside the group.
pub fn commit(
    group: &'static str,
    instance: Option<&'static str>,
    tags: &BTreeMap<PartitionKey, Tag>,
) -> OffsetCommitRequest {
    let mut request = OffsetCommitRequest::default();
    request.group_id = GroupId(StrBytes::from_static_str(group));
    request.group_instance_id = instance.map(StrBytes::from_static_str);
    for ((topic, index), tag) in tags {
        request.generation_id_or_member_epoch = tag.generation;
        request.member_id = StrBytes::from_string(tag.member.clone());
        let mut partition = OffsetCommitRequestPartition::default();
        partition.partition_index = *index;
        partition.committed_offset = tag.offset;
        partition.committed_metadata = Some(StrBytes::from_string(tag.to_string()));
        let mut topics = OffsetCommitRequestTopic::default();
        topics.name = TopicName(StrBytes::from_string(topic.clone()));
        topics.partitions = vec![partition];
        request.topics.push(topics);
    }
    request
}

/// Checks an OffsetCommit response and returns its first error.
///
/// # Errors
/// Fails if an acknowledged offset is not committed.
pub fn committed(
    group: &str,
    tags: &BTreeMap<PartitionKey, Tag>,
    response: &OffsetCommitResponse,
    ctx: &Context<'_>,
) -> Result<ErrorCode, String> {
    let mut first = ErrorCode::NONE;
    for (topic_partition, tag) in tags {
        let topics = response.topics.iter().filter(|topic| topic.name.as_str() == topic_partition.0);
        let mut partitions = topics.flat_map(|topic| &topic.partitions);
        let answer = partitions.find(|partition| partition.partition_index == topic_partition.1);
        match ErrorCode(answer.ok_or("an OffsetCommit response without its partition")?.error_code) {
            ErrorCode::NONE => ctx.checks.groups.acknowledged(group, topic_partition, tag)?,
            code if first == ErrorCode::NONE => first = code,
            _ => {}
        }
    }
    Ok(first)
}

/// Returns the offsets in an OffsetFetch response, or its error code.
///
/// # Errors
/// Fails if an offset is not the committed one.
pub fn fetched(
    group: &str,
    floors: &Floors,
    response: &OffsetFetchResponse,
    ctx: &Context<'_>,
) -> Result<Result<BTreeMap<PartitionKey, i64>, ErrorCode>, String> {
    let answer = response.groups.first().ok_or("an OffsetFetch response without its group")?;
    if answer.error_code != 0 {
        return Ok(Err(ErrorCode(answer.error_code)));
    }
    let mut found = BTreeMap::new();
    for (topic_partition, floor) in floors {
        let topics = answer.topics.iter().filter(|topic| topic.name.as_str() == topic_partition.0);
        let mut partitions = topics.flat_map(|topic| &topic.partitions);
        let partition = partitions.find(|partition| partition.partition_index == topic_partition.1);
        let partition = partition.ok_or("an OffsetFetch response without its partition")?;
        if partition.error_code != 0 {
            return Ok(Err(ErrorCode(partition.error_code)));
        }
        let tag = partition.metadata.as_deref().filter(|_| partition.committed_offset >= 0);
        ctx.checks.groups.fetched(group, topic_partition, *floor, tag)?;
        found.insert(topic_partition.clone(), partition.committed_offset);
    }
    Ok(Ok(found))
}

fn fetch(group: &'static str, partitions: &[PartitionKey]) -> OffsetFetchRequest {
    let topics = partitions.iter().map(|(topic, index)| {
        let mut topics = OffsetFetchRequestTopics::default();
        topics.name = TopicName(StrBytes::from_string(topic.clone()));
        topics.partition_indexes = vec![*index];
        topics
    });
    let mut wanted = OffsetFetchRequestGroup::default();
    wanted.group_id = GroupId(StrBytes::from_static_str(group));
    wanted.member_id = None;
    wanted.topics = Some(topics.collect());
    let mut request = OffsetFetchRequest::default();
    request.groups = vec![wanted];
    request
}

//! Member of a share group (KIP-932). It acquires records from the leaders of its partitions, accepts, releases or
//! rejects them, crashes, leaves and returns.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{TopicId, Uuid};
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::{
    GroupId, ShareAcknowledgeResponse, ShareFetchResponse, ShareGroupHeartbeatRequest,
    ShareGroupHeartbeatResponse, TopicName,
};

use super::Context;
use super::calls::{Body, Calls, Outcome, Reply};
use super::coordination::Coordination;
use super::routes::Routes;
use super::share_session::{Acknowledgements, ShareSession, acknowledged};
use crate::sim::agenda::MS;
use crate::sim::checks::{Checks, Leadership};
use crate::sim::groups::PartitionKey;
use crate::sim::net::ConnectionId;
use crate::sim::plan::Plan;
use crate::sim::share_groups::Acquisition;

/// Version of ShareGroupHeartbeat.
const HEARTBEAT: i16 = 1;

/// Special values of the member epoch.
const OUTSIDE: i32 = 0;
const LEAVE: i32 = -1;

enum Question {
    Heartbeat,
    Leave,
}

/// ShareFetch or ShareAcknowledge without a response.
struct Asked {
    node: i32,
    at: u64,
    connection: Option<ConnectionId>,
    /// Fetched partitions, each with its leadership if the request went to the current leader.
    fetched: BTreeMap<PartitionKey, Option<Leadership>>,
    acknowledged: Acknowledgements,
}

/// Member of a share group.
pub struct ShareMember {
    coordination: Coordination<Question>,
    routes: Routes,
    /// Version of ShareFetch and ShareAcknowledge.
    version: i16,
    id: String,
    epoch: i32,
    /// True if the member may have missed its latest assignment, which it then requests again.
    is_uncertain: bool,
    assigned: BTreeSet<PartitionKey>,
    sessions: BTreeMap<i32, ShareSession>,
    in_flight: BTreeMap<u64, Asked>,
    /// No request is sent to a broker before this time.
    not_before: BTreeMap<i32, u64>,
}

impl ShareMember {
    /// Creates a member that has not joined yet.
    pub fn new(group: &'static str, version: i16) -> Self {
        Self {
            coordination: Coordination::new(group),
            routes: Routes::new(),
            version,
            id: String::new(),
            epoch: OUTSIDE,
            is_uncertain: false,
            assigned: BTreeSet::new(),
            sessions: BTreeMap::new(),
            in_flight: BTreeMap::new(),
            not_before: BTreeMap::new(),
        }
    }

    pub(super) fn calls(&mut self) -> &mut Calls {
        &mut self.coordination.calls
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if self.id.is_empty() {
            self.id = format!("{:x}-{:x}", ctx.index, ctx.chance.below(1 << 40));
        }
        self.routes.run(&mut self.coordination.calls, ctx);
        if self.coordination.ready(ctx).is_some() {
            self.work(ctx);
        }
        let mut wanted: BTreeMap<i32, BTreeSet<PartitionKey>> = BTreeMap::new();
        for node in self.sessions.keys() {
            wanted.insert(*node, BTreeSet::new());
        }
        for topic_partition in &self.assigned {
            match self.routes.leader(&topic_partition.0, topic_partition.1) {
                Some(leader) => drop(wanted.entry(leader).or_default().insert(topic_partition.clone())),
                None => self.routes.mark_stale(),
            }
        }
        for (node, partitions) in wanted {
            let is_early = self.not_before.get(&node).is_some_and(|at| *at > ctx.agenda.now());
            if !is_early && !self.in_flight.values().any(|asked| asked.node == node) {
                self.ask_leader(node, &partitions, ctx);
            }
        }
    }

    /// Chooses the next action as a member of the group.
    fn work(&mut self, ctx: &mut Context<'_>) {
        let pause = ctx.chance.between(50, 250) * MS;
        self.coordination.pause(pause, ctx);
        let is_inside = ctx.is_busy && self.epoch != OUTSIDE;
        match if is_inside { ctx.chance.below(100) } else { 0 } {
            0..=89 => self.send_heartbeat(self.epoch, ctx),
            90..=93 => self.crash(ctx),
            // The process is frozen, possibly for longer than its locks last.
            94..=96 => {
                let span = ctx.chance.below(ctx.plan.record_lock * 3 / 2);
                self.coordination.pause(span, ctx);
                for node in self.sessions.keys() {
                    self.not_before.insert(*node, ctx.agenda.now() + span);
                }
            }
            _ => self.send_heartbeat(LEAVE, ctx),
        }
    }

    fn send_heartbeat(&mut self, epoch: i32, ctx: &mut Context<'_>) {
        let mut request = ShareGroupHeartbeatRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str(self.coordination.group)))
            .with_member_id(StrBytes::from_string(self.id.clone()))
            .with_member_epoch(epoch);
        // The coordinator repeats the assignment of a member that sends its subscription.
        if epoch == OUTSIDE || self.is_uncertain {
            let topics = ctx.plan.topics.iter().filter(|topic| !topic.is_compacted);
            let names = topics.map(|topic| TopicName(StrBytes::from_static_str(topic.name)));
            request.subscribed_topic_names = Some(names.collect());
        }
        let question = if epoch == LEAVE { Question::Leave } else { Question::Heartbeat };
        self.coordination.ask(question, HEARTBEAT, RequestKind::ShareGroupHeartbeat(request), ctx);
    }

    /// Ends the process, which closes its connections, and starts a new one.
    fn crash(&mut self, ctx: &mut Context<'_>) {
        for asked in std::mem::take(&mut self.in_flight).into_values() {
            lose(&asked, ctx);
        }
        self.coordination.calls.disconnect_all(ctx);
        *self = Self::new(self.coordination.group, self.version);
    }

    /// Fetches records from the leader of partitions, or acknowledges earlier ones.
    fn ask_leader(&mut self, node: i32, wanted: &BTreeSet<PartitionKey>, ctx: &mut Context<'_>) {
        let session = self.sessions.entry(node).or_default();
        let who = (self.coordination.group, self.id.as_str());
        let acknowledged = session.finish_some(ctx);
        if wanted.is_empty() && !session.holds_records() {
            let request = session.acknowledge(who, &acknowledged, true, ctx);
            self.sessions.remove(&node);
            return self.send(node, request, BTreeMap::new(), acknowledged, ctx);
        }
        if !acknowledged.is_empty() && ctx.chance.percent(40) {
            let request = session.acknowledge(who, &acknowledged, false, ctx);
            return self.send(node, request, BTreeMap::new(), acknowledged, ctx);
        }
        let request = session.fetch(who, wanted, &acknowledged, ctx);
        let leadership = |topic_partition: &PartitionKey| {
            ctx.checks.leadership(node, &topic_partition.0, topic_partition.1)
        };
        let fetched = wanted
            .iter()
            .map(|topic_partition| (topic_partition.clone(), leadership(topic_partition)))
            .collect();
        self.send(node, request, fetched, acknowledged, ctx);
    }

    fn send(
        &mut self,
        node: i32,
        request: RequestKind,
        fetched: BTreeMap<PartitionKey, Option<Leadership>>,
        acknowledged: Acknowledgements,
        ctx: &mut Context<'_>,
    ) {
        let calls = &mut self.coordination.calls;
        let tag = calls.call(node, self.version, &Body::Message(Box::new(request)), ctx);
        let (id, index) = (&self.id, ctx.index);
        ctx.trace.line(ctx.agenda.now(), || {
            format!("client {index}: {id} asks node {node} for {fetched:?} and acknowledges {acknowledged:?}")
        });
        let (at, connection) = (ctx.agenda.now(), calls.connection(node));
        let asked = Asked { node, at, connection, fetched, acknowledged };
        if calls.is_repeated {
            lose(&asked, ctx);
        }
        self.in_flight.insert(tag, asked);
        let pause = ctx.chance.between(5, 80) * MS;
        self.not_before.insert(node, at + pause);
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
        if let Some(asked) = self.in_flight.remove(&tag) {
            return self.leader_answered(asked, outcome, ctx);
        }
        let Some((question, reply)) = self.coordination.handle_outcome(tag, outcome, ctx) else {
            return Ok(());
        };
        let response = match reply {
            Some(ResponseKind::ShareGroupHeartbeat(response)) => response,
            Some(_) => return Err("the response does not match the request".to_owned()),
            None => {
                self.is_uncertain = true;
                return Ok(());
            }
        };
        match (question, ErrorCode(response.error_code)) {
            (Question::Heartbeat, ErrorCode::NONE) => self.handle_heartbeat(&response, ctx),
            (Question::Leave, ErrorCode::NONE) => {
                self.epoch = OUTSIDE;
                self.assigned.clear();
            }
            (_, ErrorCode::FENCED_MEMBER_EPOCH | ErrorCode::UNKNOWN_MEMBER_ID) => {
                self.epoch = OUTSIDE;
                self.assigned.clear();
            }
            (_, code) if code.is_retriable() => self.coordination.rediscover(ctx),
            (_, code) => {
                let group = self.coordination.group;
                return Err(format!("the coordinator of {group} refused with a fatal error: {code}"));
            }
        }
        Ok(())
    }

    fn handle_heartbeat(&mut self, response: &ShareGroupHeartbeatResponse, ctx: &Context<'_>) {
        self.epoch = response.member_epoch;
        self.is_uncertain = false;
        let Some(assignment) = &response.assignment else { return };
        let topics = assignment.topic_partitions.iter();
        let partitions = topics.flat_map(|topic| {
            topic.partitions.iter().filter_map(|index| topic_partition(topic.topic_id, *index, ctx.checks))
        });
        self.assigned = partitions.collect();
    }

    fn leader_answered(
        &mut self,
        asked: Asked,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let reply = match outcome {
            Some(Reply::Message(reply)) => *reply,
            _ => {
                self.end_session(&asked, ctx);
                return Ok(());
            }
        };
        let code = match &reply {
            ResponseKind::ShareFetch(response) => response.error_code,
            ResponseKind::ShareAcknowledge(response) => response.error_code,
            _ => return Err("the response does not match the request".to_owned()),
        };
        match (ErrorCode(code), reply) {
            (ErrorCode::NONE, ResponseKind::ShareFetch(response)) => self.fetched(asked, &response, ctx),
            (ErrorCode::NONE, ResponseKind::ShareAcknowledge(response)) => {
                self.acknowledged(&asked, &response, ctx)
            }
            // The session ended with its connection, or a repeated request has changed it.
            (ErrorCode::SHARE_SESSION_NOT_FOUND | ErrorCode::INVALID_SHARE_SESSION_EPOCH, _) => {
                self.end_session(&asked, ctx);
                Ok(())
            }
            (code, _) => {
                Err(format!("node {} refused a share session with a fatal error: {code}", asked.node))
            }
        }
    }

    /// Begins a new session with the next request. The records of the old one are released later.
    fn end_session(&mut self, asked: &Asked, ctx: &mut Context<'_>) {
        lose(asked, ctx);
        self.sessions.remove(&asked.node);
        self.routes.mark_stale();
        self.not_before.insert(asked.node, ctx.agenda.now() + 20 * MS);
    }

    fn fetched(
        &mut self,
        asked: Asked,
        response: &ShareFetchResponse,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        for topic in &response.responses {
            for partition in &topic.partitions {
                let topic_partition = topic_partition(topic.topic_id, partition.partition_index, ctx.checks)
                    .ok_or("a ShareFetch response with an unknown topic")?;
                if let Some(types) = asked.acknowledged.get(&topic_partition) {
                    self.refused(&topic_partition, partition.acknowledge_error_code)?;
                    acknowledged(&topic_partition, types, ErrorCode(partition.acknowledge_error_code), ctx);
                }
                self.refused(&topic_partition, partition.error_code)?;
                let (index, id) = (ctx.index, &self.id);
                ctx.trace.line(ctx.agenda.now(), || {
                    let codes = (partition.error_code, partition.acknowledge_error_code);
                    format!(
                        "client {index}: {id} got {topic_partition:?} {codes:?} {:?}",
                        partition.acquired_records
                    )
                });
                let leadership = asked.fetched.get(&topic_partition).copied().flatten();
                let by = Arc::new(Acquisition {
                    member: self.id.clone(),
                    asked_at: asked.at,
                    answered_at: ctx.agenda.now(),
                    // A repeated request can move the session to another connection.
                    connection: asked.connection.filter(|_| ctx.plan.net.repeats_per_mille == 0),
                    asked: leadership,
                    answered: ctx.checks.leadership(asked.node, &topic_partition.0, topic_partition.1),
                    lock_duration: ctx.plan.record_lock,
                });
                let session = self.sessions.entry(asked.node).or_default();
                session.receive(&topic_partition, partition, &by, ctx)?;
            }
        }
        Ok(())
    }

    fn acknowledged(
        &mut self,
        asked: &Asked,
        response: &ShareAcknowledgeResponse,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        for topic in &response.responses {
            for partition in &topic.partitions {
                let topic_partition = topic_partition(topic.topic_id, partition.partition_index, ctx.checks);
                let topic_partition =
                    topic_partition.ok_or("a ShareAcknowledge response with an unknown topic")?;
                self.refused(&topic_partition, partition.error_code)?;
                if let Some(types) = asked.acknowledged.get(&topic_partition) {
                    acknowledged(&topic_partition, types, ErrorCode(partition.error_code), ctx);
                }
            }
        }
        Ok(())
    }

    /// Reacts to the error code for a partition.
    fn refused(&mut self, topic_partition: &PartitionKey, code: i16) -> Result<(), String> {
        match ErrorCode(code) {
            // The locks have expired.
            ErrorCode::NONE | ErrorCode::INVALID_RECORD_STATE => Ok(()),
            // A new leader has not delivered these records yet.
            ErrorCode::INVALID_REQUEST => Ok(()),
            code if code.is_retriable() => {
                self.routes.mark_stale();
                Ok(())
            }
            code => Err(format!(
                "{}-{} refused a member of a share group with a fatal error: {code}",
                topic_partition.0, topic_partition.1
            )),
        }
    }

    pub(super) fn unfinished(&self, checks: &Checks, plan: &Plan) -> Option<String> {
        for topic in plan.topics.iter().filter(|topic| !topic.is_compacted) {
            for partition in 0..topic.partitions {
                let topic_partition = (topic.name.to_owned(), partition);
                let (from, to) = checks.remaining(topic.name, partition);
                let left = checks.shares.unfinished(&topic_partition, from, to, plan.delivery_limit);
                if let Some(left) = left {
                    let (group, name) = (self.coordination.group, topic.name);
                    return Some(format!(
                        "I23: share group {group} has not finished {name}-{partition}: {left}"
                    ));
                }
            }
        }
        None
    }
}

/// Notes that the outcome of a request will stay unknown.
fn lose(asked: &Asked, ctx: &mut Context<'_>) {
    for topic_partition in asked.fetched.keys() {
        ctx.checks.shares.fetch_lost(topic_partition);
    }
}

fn topic_partition(topic: Uuid, index: i32, checks: &Checks) -> Option<PartitionKey> {
    Some((checks.image().1.topic(TopicId(topic))?.name.to_string(), index))
}

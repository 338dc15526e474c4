//! Member of a classic group. It joins, receives partitions, commits offsets and reads them back, leaves and returns.
//! It also sends commits for generations that have ended, which must be rejected.

use std::collections::BTreeMap;

use bytes::Bytes;
use kr_client::admin::TopicPartition;
use kr_client::consumer_protocol::{RANGE, decode_assignment, encode_assignment, encode_subscription, range};
use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::join_group_request::JoinGroupRequestProtocol;
use kr_wire::messages::leave_group_request::MemberIdentity;
use kr_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use kr_wire::messages::{
    GroupId, HeartbeatRequest, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest, SyncGroupRequest,
};

use super::Context;
use super::calls::{Calls, Outcome};
use super::coordination::{Coordination, Floors, commit, committed, fetched};
use crate::sim::agenda::MS;
use crate::sim::checks::Checks;
use crate::sim::groups::{PartitionKey, Tag};
use crate::sim::plan::Plan;

const GROUP: &str = "workers";

/// `rebalance.timeout.ms`; shorter than the request timeout of the clients.
const REBALANCE_TIMEOUT_MS: i32 = 900;

/// API versions that a client of a certain age uses for groups.
#[derive(Debug)]
pub struct Versions {
    join: i16,
    sync: i16,
    heartbeat: i16,
    leave: i16,
    commit: i16,
}

/// First version of LeaveGroup that contains a list of members.
const LEAVE_LISTS_FROM: i16 = 3;

/// Versions from before KIP-345, of Kafka 2.4 and of Kafka 4.1. Static members need one of the last two.
pub const VERSIONS: [Versions; 3] = [
    Versions { join: 2, sync: 1, heartbeat: 1, leave: 1, commit: 3 },
    Versions { join: 5, sync: 3, heartbeat: 3, leave: 3, commit: 7 },
    Versions { join: 9, sync: 5, heartbeat: 4, leave: 5, commit: 9 },
];

enum Question {
    Join,
    Sync {
        generation: i32,
    },
    Heartbeat,
    Leave,
    Fetch(Floors),
    Commit(BTreeMap<PartitionKey, Tag>),
    /// Commit for a generation that has ended.
    LateCommit,
}

/// State of the member in its group.
enum Stage {
    Outside,
    /// Member of a generation, still without an assignment. The leader has the assignments for all members.
    Joined {
        generation: i32,
        assignments: Vec<SyncGroupRequestAssignment>,
    },
    Assigned {
        generation: i32,
        /// Assigned partitions with their latest known offsets, which are `None` until they have been read.
        positions: BTreeMap<PartitionKey, Option<i64>>,
    },
}

/// Member of a classic group.
pub struct Member {
    coordination: Coordination<Question>,
    versions: &'static Versions,
    instance: Option<&'static str>,
    id: String,
    stage: Stage,
    /// Member id, generation and partitions of the latest assignment.
    last: Option<(String, i32, Vec<PartitionKey>)>,
    /// The same for an earlier assignment that has certainly ended, because a later one is committed.
    former: Option<(String, i32, Vec<PartitionKey>)>,
}

impl Member {
    /// Creates a member that has not joined yet. A static member has an instance id.
    pub fn new(instance: Option<&'static str>, versions: &'static Versions) -> Self {
        Self {
            coordination: Coordination::new(GROUP),
            versions,
            instance,
            id: String::new(),
            stage: Stage::Outside,
            last: None,
            former: None,
        }
    }

    pub(super) fn calls(&mut self) -> &mut Calls {
        &mut self.coordination.calls
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if self.coordination.ready(ctx).is_none() {
            return;
        }
        match &self.stage {
            Stage::Outside => {
                let request = RequestKind::JoinGroup(self.join(ctx.plan));
                self.coordination.ask(Question::Join, self.versions.join, request, ctx);
            }
            Stage::Joined { generation, assignments } => {
                let (generation, assignments) = (*generation, assignments.clone());
                let request = RequestKind::SyncGroup(self.sync(generation, assignments));
                self.coordination.ask(Question::Sync { generation }, self.versions.sync, request, ctx);
            }
            Stage::Assigned { generation, positions } => {
                let unread = positions.iter().filter(|(_, position)| position.is_none());
                let unread: Vec<PartitionKey> = unread.map(|(partition, _)| partition.clone()).collect();
                let generation = *generation;
                if unread.is_empty() {
                    self.work(generation, ctx);
                } else {
                    self.coordination.fetch(&unread, Question::Fetch, ctx);
                }
            }
        }
    }

    /// Chooses the next action of a member with an assignment.
    fn work(&mut self, generation: i32, ctx: &mut Context<'_>) {
        let pause = ctx.chance.between(20, 150) * MS;
        self.coordination.pause(pause, ctx);
        let draw = if ctx.is_busy { ctx.chance.below(100) } else { 0 };
        match draw {
            0..=44 => {
                let mut request = HeartbeatRequest::default();
                request.group_id = GroupId(StrBytes::from_static_str(GROUP));
                request.generation_id = generation;
                request.member_id = StrBytes::from_string(self.id.clone());
                request.group_instance_id = self.instance.map(StrBytes::from_static_str);
                let request = RequestKind::Heartbeat(request);
                self.coordination.ask(Question::Heartbeat, self.versions.heartbeat, request, ctx);
            }
            45..=84 => self.commit(generation, ctx),
            85..=91 => self.commit_late(ctx),
            // The process ends without leaving the group, and a new one replaces it.
            92..=94 => {
                self.id.clear();
                self.stage = Stage::Outside;
            }
            // The process is frozen, possibly for longer than the session timeout.
            95..=97 => {
                let span = ctx.chance.below(ctx.plan.session_timeout * 3 / 2);
                self.coordination.pause(span, ctx);
            }
            _ if self.instance.is_none() => {
                let request = RequestKind::LeaveGroup(self.leave());
                self.coordination.ask(Question::Leave, self.versions.leave, request, ctx);
            }
            // A static member does not send LeaveGroup.
            _ => {}
        }
    }

    fn commit(&mut self, generation: i32, ctx: &mut Context<'_>) {
        let Stage::Assigned { positions, .. } = &self.stage else { return };
        let tags: BTreeMap<PartitionKey, Tag> = positions
            .iter()
            .map(|(partition, position)| {
                let offset = position.map_or(0, |position| position + 1);
                (partition.clone(), Tag { member: self.id.clone(), generation, offset })
            })
            .collect();
        if tags.is_empty() {
            return;
        }
        let request = RequestKind::OffsetCommit(commit(GROUP, self.instance, &tags));
        self.coordination.ask(Question::Commit(tags), self.versions.commit, request, ctx);
    }

    fn commit_late(&mut self, ctx: &mut Context<'_>) {
        let Some((member, generation, partitions)) = self.former.clone() else { return };
        let tag = Tag { member, generation, offset: 1_000_000 };
        let tags: BTreeMap<PartitionKey, Tag> =
            partitions.into_iter().map(|partition| (partition, tag.clone())).collect();
        if tags.is_empty() {
            return;
        }
        let request = RequestKind::OffsetCommit(commit(GROUP, self.instance, &tags));
        self.coordination.ask(Question::LateCommit, self.versions.commit, request, ctx);
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let Some((question, Some(reply))) = self.coordination.handle_outcome(tag, outcome, ctx) else {
            return Ok(());
        };
        let code = match (question, reply) {
            (Question::Join, ResponseKind::JoinGroup(response)) => self.joined(response, ctx.plan),
            (Question::Sync { generation }, ResponseKind::SyncGroup(response)) => {
                match ErrorCode(response.error_code) {
                    ErrorCode::NONE => {
                        self.assigned(generation, &response.assignment, ctx)?;
                        ErrorCode::NONE
                    }
                    code => code,
                }
            }
            (Question::Heartbeat, ResponseKind::Heartbeat(response)) => ErrorCode(response.error_code),
            (Question::Leave, ResponseKind::LeaveGroup(response)) => {
                let member = response.members.first().map(|member| member.error_code).unwrap_or_default();
                let code = if response.error_code == 0 { member } else { response.error_code };
                if code == 0 {
                    self.id.clear();
                    self.stage = Stage::Outside;
                }
                ErrorCode(code)
            }
            (Question::Fetch(floors), ResponseKind::OffsetFetch(response)) => {
                match fetched(GROUP, &floors, &response, ctx)? {
                    Ok(found) => {
                        self.read(found);
                        ErrorCode::NONE
                    }
                    Err(code) => code,
                }
            }
            (Question::Commit(tags), ResponseKind::OffsetCommit(response)) => {
                let code = committed(GROUP, &tags, &response, ctx)?;
                if code == ErrorCode::NONE {
                    self.read(
                        tags.into_iter()
                            .map(|(topic_partition, tag)| (topic_partition, tag.offset))
                            .collect(),
                    );
                }
                code
            }
            (Question::LateCommit, ResponseKind::OffsetCommit(response)) => {
                let partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
                if let Some(taken) = partitions.into_iter().find(|partition| partition.error_code == 0) {
                    let index = taken.partition_index;
                    return Err(format!(
                        "I14: {:?} committed for partition {index} although its generation is over",
                        self.former
                    ));
                }
                return Ok(());
            }
            _ => return Err("the response does not match the request".to_owned()),
        };
        self.refused(code, ctx)
    }

    fn joined(&mut self, response: JoinGroupResponse, plan: &Plan) -> ErrorCode {
        let code = ErrorCode(response.error_code);
        if code == ErrorCode::MEMBER_ID_REQUIRED {
            self.id = response.member_id.to_string();
            return ErrorCode::NONE;
        }
        if code != ErrorCode::NONE {
            return code;
        }
        self.id = response.member_id.to_string();
        let leads = response.leader == response.member_id && !response.skip_assignment;
        let members = response.members.iter().map(|member| member.member_id.to_string());
        let assignments = if leads { assign(members.collect(), plan) } else { Vec::new() };
        self.stage = Stage::Joined { generation: response.generation_id, assignments };
        ErrorCode::NONE
    }

    fn assigned(&mut self, generation: i32, bytes: &Bytes, ctx: &Context<'_>) -> Result<(), String> {
        ctx.checks.groups.assigned(GROUP, generation, &self.id, bytes)?;
        let partitions = decode_assignment(bytes).map_err(|e| format!("bad assignment: {e}"))?;
        let topic_partitions: Vec<PartitionKey> =
            partitions.into_iter().map(|p| (p.topic.to_string(), p.partition.0)).collect();
        let now = (self.id.clone(), generation, topic_partitions.clone());
        if let Some(last) = self.last.replace(now)
            && (last.1 < generation || self.instance.is_some() && last.0 != self.id)
        {
            self.former = Some(last);
        }
        let positions = topic_partitions.into_iter().map(|partition| (partition, None)).collect();
        self.stage = Stage::Assigned { generation, positions };
        Ok(())
    }

    fn read(&mut self, offsets: BTreeMap<PartitionKey, i64>) {
        if let Stage::Assigned { positions, .. } = &mut self.stage {
            positions.extend(offsets.into_iter().map(|(partition, offset)| (partition, Some(offset))));
        }
    }

    /// Handles an error code.
    fn refused(&mut self, code: ErrorCode, ctx: &Context<'_>) -> Result<(), String> {
        match code {
            ErrorCode::NONE => {}
            ErrorCode::REBALANCE_IN_PROGRESS | ErrorCode::ILLEGAL_GENERATION => self.stage = Stage::Outside,
            // A repeated JoinGroup of a static member fences the previous one.
            ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::FENCED_INSTANCE_ID | ErrorCode::GROUP_ID_NOT_FOUND => {
                self.id.clear();
                self.stage = Stage::Outside;
            }
            code if code.is_retriable() => self.coordination.rediscover(ctx),
            code => return Err(format!("the coordinator of {GROUP} refused with a fatal error: {code}")),
        }
        Ok(())
    }

    pub(super) fn unfinished(&self, checks: &Checks) -> Option<String> {
        let newest = checks.groups.generation(GROUP);
        match &self.stage {
            Stage::Assigned { generation, positions }
                if *generation == newest && positions.values().all(Option::is_some) =>
            {
                None
            }
            _ => Some(format!("member {:?} of {GROUP} is not in generation {newest}", self.id)),
        }
    }

    fn join(&self, plan: &Plan) -> JoinGroupRequest {
        let topics: Vec<_> = plan.topics.iter().map(|topic| topic.name.into()).collect();
        let mut protocol = JoinGroupRequestProtocol::default();
        protocol.name = StrBytes::from_static_str(RANGE);
        protocol.metadata = encode_subscription(&topics).into();
        let mut request = JoinGroupRequest::default();
        request.group_id = GroupId(StrBytes::from_static_str(GROUP));
        request.session_timeout_ms = (plan.session_timeout / MS) as i32;
        request.rebalance_timeout_ms = REBALANCE_TIMEOUT_MS;
        request.member_id = StrBytes::from_string(self.id.clone());
        request.group_instance_id = self.instance.map(StrBytes::from_static_str);
        request.protocol_type = StrBytes::from_static_str("consumer");
        request.protocols = vec![protocol];
        request.reason = None;
        request
    }

    fn sync(&self, generation: i32, assignments: Vec<SyncGroupRequestAssignment>) -> SyncGroupRequest {
        let mut request = SyncGroupRequest::default();
        request.group_id = GroupId(StrBytes::from_static_str(GROUP));
        request.generation_id = generation;
        request.member_id = StrBytes::from_string(self.id.clone());
        request.group_instance_id = self.instance.map(StrBytes::from_static_str);
        request.protocol_type = (self.versions.sync >= 5).then(|| StrBytes::from_static_str("consumer"));
        request.protocol_name = (self.versions.sync >= 5).then(|| StrBytes::from_static_str(RANGE));
        request.assignments = assignments;
        request
    }

    fn leave(&self) -> LeaveGroupRequest {
        let mut request = LeaveGroupRequest::default();
        request.group_id = GroupId(StrBytes::from_static_str(GROUP));
        let id = StrBytes::from_string(self.id.clone());
        if self.versions.leave < LEAVE_LISTS_FROM {
            request.member_id = id;
            return request;
        }
        let mut member = MemberIdentity::default();
        member.member_id = id;
        member.group_instance_id = None;
        member.reason = None;
        request.members = vec![member];
        request
    }
}

/// Distributes the partitions of all topics among the members.
fn assign(members: Vec<String>, plan: &Plan) -> Vec<SyncGroupRequestAssignment> {
    let topics: Vec<_> = plan.topics.iter().map(|topic| topic.name.into()).collect();
    let members = members.into_iter().map(|member| (member, topics.clone())).collect();
    let partitions = plan.topics.iter().map(|topic| (topic.name.into(), topic.partitions)).collect();
    let share = |(member, share): (String, Vec<TopicPartition>)| {
        let mut assignment = SyncGroupRequestAssignment::default();
        assignment.member_id = StrBytes::from_string(member);
        assignment.assignment = encode_assignment(&share).into();
        assignment
    };
    range(&members, &partitions).into_iter().map(share).collect()
}

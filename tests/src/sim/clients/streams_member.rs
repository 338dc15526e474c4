//! Member of a streams group (KIP-1071). It joins with a small topology, releases tasks before other members receive
//! them, crashes, leaves and returns.

use std::collections::{BTreeMap, BTreeSet};

use kr_wire::error_code::ErrorCode;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::streams_group_heartbeat_request::{Subtopology, TaskIds, TopicInfo, Topology};
use kr_wire::messages::streams_group_heartbeat_response::TaskIds as AssignedTaskIds;
use kr_wire::messages::{GroupId, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, TopicName};

use super::Context;
use super::calls::{Calls, Outcome};
use super::coordination::Coordination;
use crate::sim::agenda::MS;
use crate::sim::checks::Checks;
use crate::sim::plan::Plan;
use crate::sim::streams_groups::Task;

const GROUP: &str = "flow";

/// Internal topic, which the cluster creates for the first subtopology.
const CHANGELOG: &str = "flow-counts-changelog";

/// Version of StreamsGroupHeartbeat.
const HEARTBEAT: i16 = 1;

/// Maximum time in milliseconds to release tasks.
const REBALANCE_TIMEOUT_MS: i32 = 900;

/// Special values of the member epoch.
const OUTSIDE: i32 = 0;
const LEAVE: i32 = -1;
const LEAVE_TEMPORARILY: i32 = -2;

enum Question {
    Heartbeat,
    Leave,
}

/// Member of a streams group.
pub struct StreamsMember {
    coordination: Coordination<Question>,
    instance: Option<&'static str>,
    id: String,
    epoch: i32,
    active: BTreeSet<Task>,
    standby: BTreeSet<Task>,
    /// True if the coordinator does not know the member's tasks yet.
    must_report: bool,
    /// True if every heartbeat was answered. A heartbeat without a response can arrive late and report outdated tasks.
    is_certain: bool,
}

impl StreamsMember {
    /// Creates a member that has not joined yet. A static member has an instance id.
    pub fn new(instance: Option<&'static str>) -> Self {
        Self {
            coordination: Coordination::new(GROUP),
            instance,
            id: String::new(),
            epoch: OUTSIDE,
            active: BTreeSet::new(),
            standby: BTreeSet::new(),
            must_report: true,
            is_certain: true,
        }
    }

    pub(super) fn calls(&mut self) -> &mut Calls {
        &mut self.coordination.calls
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if self.coordination.ready(ctx).is_none() {
            return;
        }
        if self.id.is_empty() {
            self.id = format!("{:x}-{:x}", ctx.index, ctx.chance.below(1 << 40));
        }
        let pause = ctx.chance.between(20, 150) * MS;
        self.coordination.pause(pause, ctx);
        let is_inside = ctx.is_busy && self.epoch != OUTSIDE;
        match if is_inside { ctx.chance.below(100) } else { 0 } {
            0..=87 => self.send_heartbeat(self.epoch, ctx),
            // The process ends without leaving the group, and a new one replaces it.
            88..=91 => self.restart(),
            // The process is frozen, possibly for longer than the session timeout.
            92..=95 => {
                let span = ctx.chance.below(ctx.plan.session_timeout * 3 / 2);
                self.coordination.pause(span, ctx);
            }
            _ if self.instance.is_some() => self.send_heartbeat(LEAVE_TEMPORARILY, ctx),
            _ => self.send_heartbeat(LEAVE, ctx),
        }
    }

    fn send_heartbeat(&mut self, epoch: i32, ctx: &mut Context<'_>) {
        let mut request = StreamsGroupHeartbeatRequest::default()
            .with_group_id(GroupId(StrBytes::from_static_str(GROUP)))
            .with_member_id(StrBytes::from_string(self.id.clone()))
            .with_member_epoch(epoch)
            .with_instance_id(self.instance.map(StrBytes::from_static_str));
        if epoch == OUTSIDE {
            request.rebalance_timeout_ms = REBALANCE_TIMEOUT_MS;
            request.topology = Some(topology(ctx.plan));
            request.process_id = Some(StrBytes::from_string(self.id.clone()));
        }
        if self.must_report || epoch == OUTSIDE {
            request.active_tasks = Some(reported(&self.active));
            request.standby_tasks = Some(reported(&self.standby));
            request.warmup_tasks = Some(Vec::new());
        }
        let question = if epoch < OUTSIDE { Question::Leave } else { Question::Heartbeat };
        self.coordination.ask(question, HEARTBEAT, RequestKind::StreamsGroupHeartbeat(request), ctx);
    }

    /// Replaces the process by a new one.
    fn restart(&mut self) {
        self.id.clear();
        self.is_certain = true;
        self.abandon();
    }

    /// Gives up the membership and all tasks.
    fn abandon(&mut self) {
        self.epoch = OUTSIDE;
        self.active.clear();
        self.standby.clear();
        self.must_report = true;
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let Some((question, reply)) = self.coordination.handle_outcome(tag, outcome, ctx) else {
            return Ok(());
        };
        let response = match reply {
            Some(ResponseKind::StreamsGroupHeartbeat(response)) => response,
            Some(_) => return Err("the response does not match the request".to_owned()),
            None => {
                self.is_certain = false;
                self.must_report = true;
                return Ok(());
            }
        };
        match (question, ErrorCode(response.error_code)) {
            (Question::Heartbeat, ErrorCode::NONE) => self.handle_heartbeat(&response, ctx)?,
            (Question::Leave, ErrorCode::NONE) | (_, ErrorCode::FENCED_INSTANCE_ID) => self.restart(),
            (
                _,
                ErrorCode::FENCED_MEMBER_EPOCH | ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::GROUP_ID_NOT_FOUND,
            ) => self.abandon(),
            // The session of the previous process has not ended yet.
            (_, ErrorCode::UNRELEASED_INSTANCE_ID) => self.coordination.pause(50 * MS, ctx),
            (_, code) if code.is_retriable() => self.coordination.rediscover(ctx),
            (_, code) => {
                let detail = response.error_message.as_deref().unwrap_or_default();
                return Err(format!(
                    "the coordinator of {GROUP} refused with a fatal error: {code}: {detail}"
                ));
            }
        }
        Ok(())
    }

    /// Handles a heartbeat response. The member immediately releases the tasks that are not in its new assignment.
    fn handle_heartbeat(
        &mut self,
        response: &StreamsGroupHeartbeatResponse,
        ctx: &Context<'_>,
    ) -> Result<(), String> {
        self.must_report = false;
        self.epoch = response.member_epoch;
        let Some(active) = &response.active_tasks else { return Ok(()) };
        let active = assigned(active);
        ctx.checks.groups.assigned_tasks(GROUP, &self.id, self.epoch, &active)?;
        let standby = assigned(response.standby_tasks.as_deref().unwrap_or_default());
        self.must_report = (&active, &standby) != (&self.active, &self.standby);
        (self.active, self.standby) = (active, standby);
        Ok(())
    }

    /// Checks that the coordinator still assigns the member's active tasks to it. It must not take them away before the
    /// member has released them.
    pub(super) fn check(&self, ctx: &Context<'_>) -> Result<(), String> {
        // A repeated heartbeat can report outdated tasks as well.
        if !self.is_certain || ctx.plan.net.repeats_per_mille > 0 {
            return Ok(());
        }
        let Some(group) = ctx.checks.groups.streams(GROUP) else { return Ok(()) };
        match self.active.iter().find(|task| !group.may_run(&self.id, task)) {
            Some(task) => Err(format!("I24: task {task:?} was taken from {} before it released it", self.id)),
            None => Ok(()),
        }
    }

    pub(super) fn unfinished(&self, checks: &Checks, plan: &Plan) -> Option<String> {
        let group = checks.groups.streams(GROUP);
        let problem = match group {
            None => Some("does not exist".to_owned()),
            Some(group) => group.unfinished(plan.streams_members, &all_tasks(plan)),
        };
        if let Some(problem) = problem {
            return Some(format!("I24: streams group {GROUP} {problem}"));
        }
        let is_current = group.is_some_and(|group| group.had(&self.id, self.epoch, &self.active));
        (!is_current || self.epoch != checks.groups.generation(GROUP)).then(|| {
            format!("I24: member {:?} of {GROUP} runs {:?} in epoch {}", self.id, self.active, self.epoch)
        })
    }
}

/// Subtopologies: each reads a topic, and the first one has a state.
fn topology(plan: &Plan) -> Topology {
    let subtopologies = plan.topics.iter().enumerate().map(|(index, topic)| {
        let changelog = TopicInfo::default().with_name(TopicName(StrBytes::from_static_str(CHANGELOG)));
        Subtopology::default()
            .with_subtopology_id(StrBytes::from_string(index.to_string()))
            .with_source_topics(vec![TopicName(StrBytes::from_static_str(topic.name))])
            .with_state_changelog_topics(if index == 0 { vec![changelog] } else { Vec::new() })
    });
    Topology::default().with_subtopologies(subtopologies.collect())
}

/// One task per partition of each source topic.
fn all_tasks(plan: &Plan) -> BTreeSet<Task> {
    let topics = plan.topics.iter().enumerate();
    topics
        .flat_map(|(index, topic)| (0..topic.partitions).map(move |partition| (index.to_string(), partition)))
        .collect()
}

fn reported(tasks: &BTreeSet<Task>) -> Vec<TaskIds> {
    let mut listed = BTreeMap::<&str, Vec<i32>>::new();
    for (subtopology, partition) in tasks {
        listed.entry(subtopology).or_default().push(*partition);
    }
    let ids = |(subtopology, partitions): (&str, Vec<i32>)| {
        let id = StrBytes::from_string(subtopology.to_owned());
        TaskIds::default().with_subtopology_id(id).with_partitions(partitions)
    };
    listed.into_iter().map(ids).collect()
}

fn assigned(tasks: &[AssignedTaskIds]) -> BTreeSet<Task> {
    let ids = |ids: &AssignedTaskIds| -> Vec<Task> {
        ids.partitions.iter().map(|partition| (ids.subtopology_id.to_string(), *partition)).collect()
    };
    tasks.iter().flat_map(ids).collect()
}

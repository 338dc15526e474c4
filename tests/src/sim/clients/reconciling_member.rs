//! Member of a consumer group (KIP-848). It joins, releases partitions before other members receive them, commits
//! offsets, crashes, leaves and returns. It also commits partitions that it has lost, which must be rejected.

use std::collections::BTreeMap;

use kr_wire::error_code::ErrorCode;
use kr_wire::ids::TopicId;
use kr_wire::message::{RequestKind, ResponseKind, StrBytes};
use kr_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use kr_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, GroupId, TopicName};

use super::Context;
use super::calls::{Calls, Outcome};
use super::coordination::{Coordination, Floors, commit, committed, fetched};
use crate::sim::agenda::MS;
use crate::sim::checks::Checks;
use crate::sim::groups::{PartitionKey, Tag};

const GROUP: &str = "crew";

/// Version of ConsumerGroupHeartbeat.
const HEARTBEAT: i16 = 1;
/// Version of OffsetCommit, the first one that supports consumer groups.
const OFFSET_COMMIT: i16 = 9;

/// Maximum time in milliseconds to release partitions.
const REBALANCE_TIMEOUT_MS: i32 = 900;

/// Special values of the member epoch.
const OUTSIDE: i32 = 0;
const LEAVE: i32 = -1;
const LEAVE_TEMPORARILY: i32 = -2;

enum Question {
    Heartbeat,
    Leave,
    Fetch(Floors),
    Commit(BTreeMap<PartitionKey, Tag>),
    /// Commit for partitions that the member has lost.
    LateCommit,
}

/// Partitions that a member had in an epoch.
type Possession = (String, i32, Vec<PartitionKey>);

/// Member of a consumer group.
pub struct ReconcilingMember {
    coordination: Coordination<Question>,
    instance: Option<&'static str>,
    /// True if it subscribes with a regular expression.
    by_regex: bool,
    id: String,
    epoch: i32,
    /// Assigned partitions with their latest known offsets, which are `None` until they have been read.
    positions: BTreeMap<PartitionKey, Option<i64>>,
    /// True if the coordinator does not know the member's partitions yet.
    must_report: bool,
    /// True if every heartbeat was answered. A heartbeat without a response can arrive late and report outdated
    /// partitions.
    is_certain: bool,
    /// Partitions that the member has released, until the coordinator has confirmed this.
    given_up: Option<Possession>,
    /// Partitions that the member has certainly lost.
    lost: Option<Possession>,
}

impl ReconcilingMember {
    /// Creates a member that has not joined yet. A static member has an instance id.
    pub fn new(instance: Option<&'static str>, by_regex: bool) -> Self {
        Self {
            coordination: Coordination::new(GROUP),
            instance,
            by_regex,
            id: String::new(),
            epoch: OUTSIDE,
            positions: BTreeMap::new(),
            must_report: true,
            is_certain: true,
            given_up: None,
            lost: None,
        }
    }

    pub(super) fn calls(&mut self) -> &mut Calls {
        &mut self.coordination.calls
    }

    pub(super) fn run(&mut self, ctx: &mut Context<'_>) {
        if self.coordination.ready(ctx).is_none() {
            return;
        }
        let unread = self.positions.iter().filter(|(_, position)| position.is_none());
        let unread: Vec<PartitionKey> = unread.map(|(partition, _)| partition.clone()).collect();
        if self.epoch == OUTSIDE {
            if self.id.is_empty() {
                self.id = format!("{:x}-{:x}", ctx.index, ctx.chance.below(1 << 40));
            }
            self.send_heartbeat(self.epoch, ctx);
        } else if !unread.is_empty() {
            self.coordination.fetch(&unread, Question::Fetch, ctx);
        } else {
            self.work(ctx);
        }
    }

    /// Chooses the next action of a member.
    fn work(&mut self, ctx: &mut Context<'_>) {
        let pause = ctx.chance.between(20, 150) * MS;
        self.coordination.pause(pause, ctx);
        let draw = if ctx.is_busy { ctx.chance.below(100) } else { 0 };
        match draw {
            0..=49 => self.send_heartbeat(self.epoch, ctx),
            50..=79 => self.commit(ctx),
            80..=88 => self.commit_late(ctx),
            // The process ends without leaving the group, and a new one replaces it.
            89..=92 => self.restart(),
            // The process is frozen, possibly for longer than the session timeout.
            93..=95 => {
                let span = ctx.chance.below(ctx.plan.session_timeout * 3 / 2);
                self.coordination.pause(span, ctx);
            }
            _ if self.instance.is_some() => self.send_heartbeat(LEAVE_TEMPORARILY, ctx),
            _ => self.send_heartbeat(LEAVE, ctx),
        }
    }

    fn send_heartbeat(&mut self, epoch: i32, ctx: &mut Context<'_>) {
        let mut request = ConsumerGroupHeartbeatRequest::default();
        request.group_id = GroupId(StrBytes::from_static_str(GROUP));
        request.member_id = StrBytes::from_string(self.id.clone());
        request.member_epoch = epoch;
        request.instance_id = self.instance.map(StrBytes::from_static_str);
        if self.must_report || epoch == OUTSIDE {
            request.rebalance_timeout_ms = REBALANCE_TIMEOUT_MS;
            let names = ctx.plan.topics.iter().map(|topic| topic.name);
            if self.by_regex {
                let pattern = names.collect::<Vec<_>>().join("|");
                request.subscribed_topic_regex = Some(StrBytes::from_string(pattern));
            } else {
                let names = names.map(|name| TopicName(StrBytes::from_static_str(name)));
                request.subscribed_topic_names = Some(names.collect());
            }
            request.topic_partitions = Some(self.owned(ctx.checks));
        }
        let question = if epoch < OUTSIDE { Question::Leave } else { Question::Heartbeat };
        let request = RequestKind::ConsumerGroupHeartbeat(request);
        self.coordination.ask(question, HEARTBEAT, request, ctx);
    }

    fn owned(&self, checks: &Checks) -> Vec<TopicPartitions> {
        let mut topics = BTreeMap::<TopicId, Vec<i32>>::new();
        for (name, index) in self.positions.keys() {
            let topic = checks.image().1.topic_by_name(name);
            topics.entry(topic.map(|topic| topic.id).unwrap_or_default()).or_default().push(*index);
        }
        let topic = |(id, partitions): (TopicId, Vec<i32>)| {
            TopicPartitions::default().with_topic_id(id.0).with_partitions(partitions)
        };
        topics.into_iter().map(topic).collect()
    }

    fn commit(&mut self, ctx: &mut Context<'_>) {
        let tag = |(partition, position): (&PartitionKey, &Option<i64>)| {
            let offset = position.map_or(0, |position| position + 1);
            (partition.clone(), Tag { member: self.id.clone(), generation: self.epoch, offset })
        };
        let tags: BTreeMap<PartitionKey, Tag> = self.positions.iter().map(tag).collect();
        if tags.is_empty() {
            return;
        }
        let request = RequestKind::OffsetCommit(commit(GROUP, self.instance, &tags));
        self.coordination.ask(Question::Commit(tags), OFFSET_COMMIT, request, ctx);
    }

    fn commit_late(&mut self, ctx: &mut Context<'_>) {
        let Some((member, generation, partitions)) = self.lost.clone() else { return };
        let tag = Tag { member, generation, offset: 1_000_000 };
        let tags: BTreeMap<PartitionKey, Tag> =
            partitions.into_iter().map(|partition| (partition, tag.clone())).collect();
        let request = RequestKind::OffsetCommit(commit(GROUP, self.instance, &tags));
        self.coordination.ask(Question::LateCommit, OFFSET_COMMIT, request, ctx);
    }

    /// Replaces the process by a new one.
    fn restart(&mut self) {
        self.id.clear();
        self.is_certain = true;
        self.abandon();
    }

    /// Gives up the membership and all partitions.
    fn abandon(&mut self) {
        self.epoch = OUTSIDE;
        self.positions.clear();
        self.given_up = None;
        self.must_report = true;
    }

    pub(super) fn handle_outcome(
        &mut self,
        tag: u64,
        outcome: Outcome,
        ctx: &mut Context<'_>,
    ) -> Result<(), String> {
        let (question, reply) = match self.coordination.handle_outcome(tag, outcome, ctx) {
            Some((question, Some(reply))) => (question, reply),
            Some((Question::Heartbeat | Question::Leave, None)) => {
                self.is_certain = false;
                self.must_report = true;
                return Ok(());
            }
            _ => return Ok(()),
        };
        let code = match (question, reply) {
            (Question::Heartbeat, ResponseKind::ConsumerGroupHeartbeat(response)) => {
                match ErrorCode(response.error_code) {
                    ErrorCode::NONE => {
                        self.handle_heartbeat(&response, ctx)?;
                        ErrorCode::NONE
                    }
                    code => code,
                }
            }
            (Question::Leave, ResponseKind::ConsumerGroupHeartbeat(response)) => {
                let code = ErrorCode(response.error_code);
                if code == ErrorCode::NONE {
                    let topic_partitions: Vec<PartitionKey> = self.positions.keys().cloned().collect();
                    self.lost = Some((self.id.clone(), self.epoch, topic_partitions))
                        .filter(|lost| !lost.2.is_empty());
                    self.restart();
                }
                code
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
                let mut partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
                return match partitions.any(|partition| partition.error_code == 0) {
                    true => Err(format!("I14: {:?} was committed although it is lost", self.lost)),
                    false => Ok(()),
                };
            }
            _ => return Err("the response does not match the request".to_owned()),
        };
        self.refused(code, ctx)
    }

    /// Handles a heartbeat response. The member immediately releases the partitions that are not in its new assignment.
    fn handle_heartbeat(
        &mut self,
        response: &ConsumerGroupHeartbeatResponse,
        ctx: &Context<'_>,
    ) -> Result<(), String> {
        self.must_report = false;
        if let Some(given_up) = self.given_up.take_if(|(_, epoch, _)| response.member_epoch > *epoch) {
            self.lost = Some(given_up);
        }
        let epoch = std::mem::replace(&mut self.epoch, response.member_epoch);
        let Some(assignment) = &response.assignment else { return Ok(()) };
        let topics = assignment.topic_partitions.iter();
        let partitions: Vec<_> = topics
            .flat_map(|topic| topic.partitions.iter().map(|index| (TopicId(topic.topic_id), *index)))
            .collect();
        ctx.checks.groups.reconciled(GROUP, &self.id, self.epoch, &partitions)?;
        let mut before = std::mem::take(&mut self.positions);
        for (topic, index) in partitions {
            let Some(topic) = ctx.checks.image().1.topic(topic) else { continue };
            let partition = (topic.name.to_string(), index);
            let position = before.remove(&partition).flatten();
            self.positions.insert(partition, position);
        }
        if !before.is_empty() {
            self.given_up = Some((self.id.clone(), epoch, before.into_keys().collect()));
            self.must_report = true;
        }
        Ok(())
    }

    fn read(&mut self, offsets: BTreeMap<PartitionKey, i64>) {
        for (partition, offset) in offsets {
            if let Some(position) = self.positions.get_mut(&partition) {
                *position = Some(offset);
            }
        }
    }

    /// Reacts to an error code.
    fn refused(&mut self, code: ErrorCode, ctx: &Context<'_>) -> Result<(), String> {
        match code {
            ErrorCode::NONE => {}
            // The next heartbeat returns the current epoch.
            ErrorCode::STALE_MEMBER_EPOCH => {}
            ErrorCode::FENCED_MEMBER_EPOCH | ErrorCode::UNKNOWN_MEMBER_ID | ErrorCode::GROUP_ID_NOT_FOUND => {
                self.abandon();
            }
            ErrorCode::FENCED_INSTANCE_ID => self.restart(),
            // The session of the previous process has not ended yet.
            ErrorCode::UNRELEASED_INSTANCE_ID => self.coordination.pause(50 * MS, ctx),
            code if code.is_retriable() => self.coordination.rediscover(ctx),
            code => return Err(format!("the coordinator of {GROUP} refused with a fatal error: {code}")),
        }
        Ok(())
    }

    /// Checks that the coordinator still assigns the member's partitions to it. It must not take them away before the
    /// member has released them.
    pub(super) fn check(&self, ctx: &Context<'_>) -> Result<(), String> {
        // A repeated heartbeat can report outdated partitions as well.
        if !self.is_certain || ctx.plan.net.repeats_per_mille > 0 {
            return Ok(());
        }
        let image = ctx.checks.image().1;
        for (name, index) in self.positions.keys() {
            let Some(topic) = image.topic_by_name(name) else { continue };
            if !ctx.checks.groups.is_assigned_to(GROUP, &self.id, (topic.id, *index)) {
                return Err(format!("I15: {name}-{index} was taken from {} before it gave it up", self.id));
            }
        }
        Ok(())
    }

    pub(super) fn unfinished(&self, checks: &Checks) -> Option<String> {
        let newest = checks.groups.generation(GROUP);
        let is_done = self.epoch == newest && self.positions.values().all(Option::is_some);
        (!is_done)
            .then(|| format!("member {:?} of {GROUP} is in epoch {}, not {newest}", self.id, self.epoch))
    }
}

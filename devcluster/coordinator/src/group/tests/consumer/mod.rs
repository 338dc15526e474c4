//! Tests of consumer groups (KIP-848) through the interface of the shard.

mod committing;
mod joining;
mod leaving;
mod locking;
mod migrating;
mod reconciling;
mod simulation;
mod subscribing;

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::GroupRecord;
use kr_wire::ids::{TopicId, Uuid};
use kr_wire::messages::consumer_group_describe_response::DescribedGroup;
use kr_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use kr_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, TopicName};

use super::{Rig, group_id};
use crate::group::consumer::ConsumerGroup;
use crate::group::modern::Draft;
use crate::{GroupRequest, GroupResponse, Token};

/// Partitions by topic name.
pub(super) type Owned = BTreeMap<String, Vec<i32>>;

/// Derives a topic id from a topic name.
pub(super) fn topic_id(name: &str) -> Uuid {
    let bytes = name.bytes().fold(1u128, |id, byte| id << 8 | u128::from(byte));
    Uuid::from_u128(bytes)
}

/// Returns the records that create a group, without its regular expressions.
pub(super) fn records_of(id: &str, group: &ConsumerGroup) -> Vec<GroupRecord> {
    let mut draft = Draft::new(id.into(), Arc::default());
    draft.write_group(group);
    draft.records
}

/// Parses partitions of the form `topic-index`.
pub(super) fn owned(partitions: &[&str]) -> Owned {
    let mut owned = Owned::new();
    for partition in partitions {
        let (topic, index) = partition.rsplit_once('-').expect("topic-index");
        owned.entry(topic.to_owned()).or_default().push(index.parse().expect("an index"));
    }
    owned
}

/// ConsumerGroupHeartbeat request v1 for group `g`.
#[derive(Clone)]
pub(super) struct Heartbeat {
    pub(super) request: ConsumerGroupHeartbeatRequest,
    api_version: i16,
}

impl Heartbeat {
    /// Creates a heartbeat of a member that joins and subscribes to topic `t`.
    pub(super) fn join(member: &str) -> Self {
        let request = ConsumerGroupHeartbeatRequest::default()
            .with_rebalance_timeout_ms(60_000)
            .with_topic_partitions(Some(Vec::new()));
        Self { request, api_version: 1 }.by(member, 0).topics(&["t"])
    }

    /// Creates a heartbeat without changes.
    fn quiet(member: &str, epoch: i32) -> Self {
        Self { request: ConsumerGroupHeartbeatRequest::default(), api_version: 1 }.by(member, epoch)
    }

    fn by(mut self, member: &str, epoch: i32) -> Self {
        self.request.group_id = group_id("g");
        self.request.member_id = member.to_owned().into();
        self.request.member_epoch = epoch;
        self
    }

    fn topics(mut self, names: &[&str]) -> Self {
        let names = names.iter().map(|name| TopicName((*name).to_owned().into()));
        self.request.subscribed_topic_names = Some(names.collect());
        self
    }

    fn regex(mut self, pattern: &str) -> Self {
        self.request.subscribed_topic_names = None;
        self.request.subscribed_topic_regex = Some(pattern.to_owned().into());
        self
    }

    fn instance(mut self, id: &str) -> Self {
        self.request.instance_id = Some(id.to_owned().into());
        self
    }

    fn assignor(mut self, name: &str) -> Self {
        self.request.server_assignor = Some(name.to_owned().into());
        self
    }

    /// Adds the partitions that the member owns.
    fn owning(mut self, partitions: &[&str]) -> Self {
        let topics = owned(partitions).into_iter().map(|(name, partitions)| {
            TopicPartitions::default().with_topic_id(topic_id(&name)).with_partitions(partitions)
        });
        self.request.topic_partitions = Some(topics.collect());
        self
    }
}

impl Rig {
    /// Creates a shard that knows topic `t` with four partitions and topic `u` with two.
    pub(super) fn with_topics() -> Self {
        let mut rig = Self::new();
        rig.set_topics(1, &[("t", 4), ("u", 2)]);
        rig
    }

    pub(super) fn set_topics(&mut self, version: i64, topics: &[(&str, usize)]) {
        let topics = topics.iter().map(|(name, partitions)| (*name, TopicId(topic_id(name)), *partitions));
        let metadata = self.shard.cluster.with_topics(version, topics);
        self.shard.set_cluster_metadata(Arc::new(metadata));
    }

    fn send_heartbeat(&mut self, heartbeat: Heartbeat) -> Token {
        let api_version = heartbeat.api_version;
        self.send_as(GroupRequest::ConsumerHeartbeat(heartbeat.request), api_version)
    }

    fn heartbeat_response(&mut self, token: Token) -> ConsumerGroupHeartbeatResponse {
        match self.answers.remove(&token) {
            Some(GroupResponse::ConsumerHeartbeat(response)) => response,
            other => panic!("expected ConsumerGroupHeartbeat response, got {other:?}"),
        }
    }

    /// Sends a heartbeat, replicates the changes, and returns the response.
    pub(super) fn call_heartbeat(&mut self, heartbeat: Heartbeat) -> ConsumerGroupHeartbeatResponse {
        let token = self.send_heartbeat(heartbeat);
        self.replicate();
        self.heartbeat_response(token)
    }

    /// Sends a heartbeat and returns the member epoch and the assignment in the response.
    fn heartbeat_ok(&mut self, heartbeat: Heartbeat) -> (i32, Option<Owned>) {
        let response = self.call_heartbeat(heartbeat);
        assert_eq!(ErrorCode(response.error_code), ErrorCode::NONE, "{:?}", response.error_message);
        (response.member_epoch, assignment(&response))
    }

    /// Sends a heartbeat that must be rejected immediately, and returns the error.
    fn heartbeat_error(&mut self, heartbeat: Heartbeat) -> ErrorCode {
        let token = self.send_heartbeat(heartbeat);
        ErrorCode(self.heartbeat_response(token).error_code)
    }

    fn describe_consumers(&mut self) -> DescribedGroup {
        match self.ask(GroupRequest::ConsumerDescribe(group_id("g")), 1) {
            GroupResponse::ConsumerDescribe(group) => group,
            other => panic!("{other:?}"),
        }
    }

    /// Returns the group epoch and assignment epoch of a group.
    pub(super) fn epochs_of(&mut self, group: &str) -> (i32, i32) {
        match self.ask(GroupRequest::ConsumerDescribe(group_id(group)), 1) {
            GroupResponse::ConsumerDescribe(group) => (group.group_epoch, group.assignment_epoch),
            other => panic!("{other:?}"),
        }
    }

    /// Returns the group's state, group epoch and assignment epoch.
    fn consumer_state(&mut self) -> (String, i32, i32) {
        let group = self.describe_consumers();
        (group.group_state.to_string(), group.group_epoch, group.assignment_epoch)
    }
}

/// Returns the assignment in a response, if there is one.
fn assignment(response: &ConsumerGroupHeartbeatResponse) -> Option<Owned> {
    let name =
        |id: Uuid| ["t", "u", "v"].into_iter().find(|name| topic_id(name) == id).expect("a known topic");
    let assignment = response.assignment.as_ref()?;
    let topics = assignment.topic_partitions.iter();
    Some(topics.map(|topic| (name(topic.topic_id).to_owned(), topic.partitions.clone())).collect())
}

//! Tests of streams groups (KIP-1071) through the interface of the shard.

mod assigning;
mod joining;
mod leaving;
mod simulation;
mod topics;

use std::sync::Arc;

use kr_metadata::image::ResourceType;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{TopicId, Uuid};
use kr_wire::messages::create_topics_request::CreatableTopic;
use kr_wire::messages::streams_group_describe_response::DescribedGroup;
use kr_wire::messages::streams_group_heartbeat_request::{
    Endpoint, Subtopology, TaskIds, TopicInfo, Topology,
};
use kr_wire::messages::streams_group_heartbeat_response::TaskIds as SentTaskIds;
use kr_wire::messages::{StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse, TopicName};

use super::{Rig, group_id};
use crate::{GroupRequest, GroupResponse, Token};

/// Keys and values of group configs.
type GroupConfigs = Vec<(&'static str, &'static str)>;

/// Topics of the word count: its input, and the internal topics that the broker creates.
const TOPICS: [&str; 3] = ["lines", "wc-words-repartition", "wc-counts-changelog"];

fn name(name: &str) -> TopicName {
    TopicName(name.to_owned().into())
}

fn internal(topic: &str) -> TopicInfo {
    TopicInfo::default().with_name(name(topic))
}

/// Word count: subtopology 0 writes the words to a repartition topic, and subtopology 1 counts them in a store.
fn word_count() -> Topology {
    let [lines, words, counts] = TOPICS;
    let split = Subtopology::default()
        .with_subtopology_id("0".into())
        .with_source_topics(vec![name(lines)])
        .with_repartition_sink_topics(vec![name(words)]);
    let count = Subtopology::default()
        .with_subtopology_id("1".into())
        .with_repartition_source_topics(vec![internal(words)])
        .with_state_changelog_topics(vec![internal(counts)]);
    Topology::default().with_subtopologies(vec![split, count])
}

/// Tasks of the form `subtopology_partition`, as a member reports them.
fn task_ids(tasks: &[String]) -> Vec<TaskIds> {
    let mut listed: Vec<TaskIds> = Vec::new();
    for task in tasks {
        let (id, partition) = task.split_once('_').expect("subtopology_partition");
        let partition = partition.parse().expect("a partition");
        match listed.iter_mut().find(|ids| &*ids.subtopology_id == id) {
            Some(ids) => ids.partitions.push(partition),
            None => {
                let ids = TaskIds::default().with_subtopology_id(id.to_owned().into());
                listed.push(ids.with_partitions(vec![partition]));
            }
        }
    }
    listed
}

/// Tasks in a response, in the form `subtopology_partition`.
fn listed(tasks: &Option<Vec<SentTaskIds>>) -> Vec<String> {
    let ids = tasks.iter().flatten();
    ids.flat_map(|ids| ids.partitions.iter().map(|at| format!("{}_{at}", ids.subtopology_id))).collect()
}

/// StreamsGroupHeartbeat request v1 for group `wc`.
#[derive(Clone)]
struct Heartbeat(StreamsGroupHeartbeatRequest);

impl Heartbeat {
    /// Heartbeat of a member that joins, in a process of its own.
    fn join(member: &str) -> Self {
        Self::quiet(member, 0).process(member).owning(&[], &[]).topology(word_count())
    }

    /// Heartbeat without changes.
    fn quiet(member: &str, epoch: i32) -> Self {
        let mut request = StreamsGroupHeartbeatRequest::default()
            .with_group_id(group_id("wc"))
            .with_member_id(member.to_owned().into())
            .with_member_epoch(epoch);
        if epoch == 0 {
            request.rebalance_timeout_ms = 60_000;
        }
        Self(request)
    }

    fn topology(mut self, topology: Topology) -> Self {
        self.0.topology = Some(topology);
        self
    }

    fn process(mut self, process: &str) -> Self {
        self.0.process_id = Some(process.to_owned().into());
        self
    }

    fn instance(mut self, id: &str) -> Self {
        self.0.instance_id = Some(id.to_owned().into());
        self
    }

    fn endpoint(mut self, host: &str) -> Self {
        self.0.user_endpoint = Some(Endpoint::default().with_host(host.to_owned().into()).with_port(80));
        self
    }

    fn owning(mut self, active: &[String], standby: &[String]) -> Self {
        self.0.active_tasks = Some(task_ids(active));
        self.0.standby_tasks = Some(task_ids(standby));
        self.0.warmup_tasks = Some(Vec::new());
        self
    }
}

/// Heartbeat of a member that joins, for tests of other modules.
pub(super) fn joining(member: &str) -> Box<StreamsGroupHeartbeatRequest> {
    Box::new(Heartbeat::join(member).0)
}

/// Response to a heartbeat, reduced to what members act on.
#[derive(Debug, PartialEq)]
struct HeartbeatOutcome {
    epoch: i32,
    /// Active and standby tasks; `None` if they are unchanged.
    tasks: Option<(Vec<String>, Vec<String>)>,
    statuses: Vec<i8>,
}

impl Rig {
    /// Creates a shard whose cluster has the given topics and configs of group `wc`.
    fn for_streams(topics: &[(&str, usize)], configs: GroupConfigs) -> Self {
        let mut rig = Self::new();
        rig.set_streams_topics(1, topics, configs);
        rig
    }

    /// Creates a shard with all topics of the word count, four partitions each, that assigns tasks immediately.
    fn with_word_count() -> Self {
        Self::for_streams(&TOPICS.map(|topic| (topic, 4)), immediately())
    }

    fn set_streams_topics(&mut self, version: i64, topics: &[(&str, usize)], configs: GroupConfigs) {
        let id = |name: &str| {
            TopicId(Uuid::from_u128(name.bytes().fold(1, |id, byte| id << 8 | u128::from(byte))))
        };
        let topics = topics.iter().map(|(name, partitions)| (*name, id(name), *partitions));
        let cluster = self.shard.cluster.with_topics(version, topics);
        self.shard.set_cluster_metadata(Arc::new(cluster.with_configs(ResourceType::Group, "wc", &configs)));
    }

    fn send_streams_heartbeat(&mut self, heartbeat: Heartbeat) -> Token {
        self.send_as(GroupRequest::StreamsHeartbeat(Box::new(heartbeat.0)), 1)
    }

    fn streams_heartbeat_response(
        &mut self,
        token: Token,
    ) -> (StreamsGroupHeartbeatResponse, Vec<CreatableTopic>) {
        match self.answers.remove(&token) {
            Some(GroupResponse::StreamsHeartbeat(response, topics)) => (*response, topics),
            other => panic!("expected StreamsGroupHeartbeat response, got {other:?}"),
        }
    }

    /// Sends a heartbeat, replicates the changes, and returns the response.
    fn call_streams_heartbeat(
        &mut self,
        heartbeat: Heartbeat,
    ) -> (StreamsGroupHeartbeatResponse, Vec<CreatableTopic>) {
        let token = self.send_streams_heartbeat(heartbeat);
        self.replicate();
        self.streams_heartbeat_response(token)
    }

    fn streams_heartbeat_ok(&mut self, heartbeat: Heartbeat) -> HeartbeatOutcome {
        let (response, _) = self.call_streams_heartbeat(heartbeat);
        assert_eq!(ErrorCode(response.error_code), ErrorCode::NONE, "{:?}", response.error_message);
        outcome_of(&response)
    }

    /// Sends a heartbeat that must be rejected immediately, and returns the error.
    fn streams_heartbeat_error(&mut self, heartbeat: Heartbeat) -> ErrorCode {
        let token = self.send_streams_heartbeat(heartbeat);
        ErrorCode(self.streams_heartbeat_response(token).0.error_code)
    }

    fn describe_streams(&mut self) -> DescribedGroup {
        match self.ask(GroupRequest::StreamsDescribe(group_id("wc")), 1) {
            GroupResponse::StreamsDescribe(group) => *group,
            other => panic!("{other:?}"),
        }
    }
}

fn outcome_of(response: &StreamsGroupHeartbeatResponse) -> HeartbeatOutcome {
    let tasks = response.active_tasks.is_some();
    let tasks = tasks.then(|| (listed(&response.active_tasks), listed(&response.standby_tasks)));
    let statuses = response.status.iter().flatten().map(|status| status.status_code).collect();
    HeartbeatOutcome { epoch: response.member_epoch, tasks, statuses }
}

/// Configs of a group whose tasks are assigned without delay.
fn immediately() -> GroupConfigs {
    vec![("streams.initial.rebalance.delay.ms", "0"), ("streams.assignment.interval.ms", "0")]
}

/// Like [`immediately`], with a further or changed config.
fn immediately_with(key: &'static str, value: &'static str) -> GroupConfigs {
    [immediately(), vec![(key, value)]].concat()
}

fn tasks(tasks: &[&str]) -> Vec<String> {
    tasks.iter().map(|task| (*task).to_owned()).collect()
}

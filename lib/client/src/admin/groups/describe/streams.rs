//! Descriptions of Kafka Streams groups (KIP-1071). Their topology consists of subtopologies with one task per
//! partition.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use kr_wire::api::ApiKey;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::PartitionId;
use kr_wire::messages::{TopicName, streams_group_describe_response as answer};

use super::read::{DescribedGroup, by_id};
use super::{GroupDescription, GroupMember, GroupType, error_subject};
use crate::error::Error;
use crate::topic_partition::TopicPartition;

/// Number of partitions by topic.
pub(super) type PartitionCounts = BTreeMap<String, i32>;

/// Topology of a Kafka Streams group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topology {
    /// Topology epoch, incremented by each change.
    pub epoch: i32,
    /// Subtopologies, ascending by id.
    pub subtopologies: Vec<Subtopology>,
}

/// Part of a topology whose tasks are assigned together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Subtopology {
    /// Id within the topology.
    pub id: String,
    /// Source topics, which are written by other applications.
    pub source_topics: Vec<String>,
    /// Repartition topics that it reads.
    pub repartition_source_topics: Vec<String>,
    /// Repartition topics that it writes.
    pub repartition_sink_topics: Vec<String>,
    /// Changelog topics of its state stores.
    pub changelog_topics: Vec<String>,
}

/// Task: one partition of a subtopology.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TaskId {
    /// Id of the subtopology.
    pub subtopology: String,
    /// Number of the partition.
    pub partition: i32,
}

impl fmt::Display for TaskId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{}", self.subtopology, self.partition)
    }
}

/// Tasks by their kind, each in ascending order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tasks {
    /// Tasks that the member processes.
    pub active: Vec<TaskId>,
    /// Tasks whose state the member replicates.
    pub standby: Vec<TaskId>,
    /// Tasks whose state the member restores before it processes them.
    pub warmup: Vec<TaskId>,
}

/// Tasks of a Kafka Streams member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StreamsMemberTasks {
    /// Id of the process, which may have several members.
    pub process_id: String,
    /// Address for interactive queries, HOST:PORT.
    pub endpoint: Option<String>,
    /// Epoch of the topology that the member runs.
    pub topology_epoch: i32,
    /// Current tasks.
    pub current: Tasks,
    /// Tasks of the target assignment.
    pub target: Tasks,
}

/// Returns the topics that the groups read.
pub(super) fn topics_read(groups: &[answer::DescribedGroup]) -> Vec<&str> {
    let parts = groups.iter().filter_map(|group| group.topology.as_ref()).flat_map(parts);
    let mut topics: Vec<&str> = parts.flat_map(sources).collect();
    topics.sort_unstable();
    topics.dedup();
    topics
}

/// Converts a group. `sizes` contains the partition counts of the topics that it reads.
pub(super) fn group(group: answer::DescribedGroup, sizes: &PartitionCounts) -> DescribedGroup {
    let id = group.group_id.to_string();
    if let Err(code) = ErrorCode(group.error_code).ok() {
        let error = Error::from_response(
            ApiKey::StreamsGroupDescribe,
            error_subject(&id),
            code,
            group.error_message.as_deref(),
        );
        return (id, Err(error));
    }
    let read = group.topology.as_ref();
    let members = group.members.into_iter().map(|member| of_member(member, read, sizes));
    let description = GroupDescription {
        id: id.clone(),
        group_type: GroupType::Streams,
        state: group.group_state.to_string(),
        assignor: group.assignor_name.map(|name| name.to_string()),
        epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
        members: by_id(members),
        topology: group.topology.as_ref().map(of_topology),
        ..GroupDescription::default()
    };
    (id, Ok(description))
}

fn parts(topology: &answer::Topology) -> impl Iterator<Item = &answer::Subtopology> {
    topology.subtopologies.iter().flatten()
}

/// Returns every topic that a subtopology reads.
fn sources(part: &answer::Subtopology) -> impl Iterator<Item = &str> {
    let repartition = part.repartition_source_topics.iter().map(|topic| topic.name.as_str());
    part.source_topics.iter().map(|topic| topic.as_str()).chain(repartition)
}

fn texts(topics: &[TopicName]) -> Vec<String> {
    topics.iter().map(|topic| topic.to_string()).collect()
}

fn of_topology(topology: &answer::Topology) -> Topology {
    let names = |topics: &[answer::TopicInfo]| topics.iter().map(|topic| topic.name.to_string()).collect();
    let mut subtopologies: Vec<Subtopology> = parts(topology)
        .map(|part| Subtopology {
            id: part.subtopology_id.to_string(),
            source_topics: texts(&part.source_topics),
            repartition_source_topics: names(&part.repartition_source_topics),
            repartition_sink_topics: texts(&part.repartition_sink_topics),
            changelog_topics: names(&part.state_changelog_topics),
        })
        .collect();
    subtopologies.sort_by(|a, b| a.id.cmp(&b.id));
    Topology { epoch: topology.epoch, subtopologies }
}

/// Converts a member. Its topics and partitions are derived from the topology, and are unknown without one. `sizes`
/// contains the partition counts of the topics that the group reads.
fn of_member(
    member: answer::Member,
    topology: Option<&answer::Topology>,
    sizes: &PartitionCounts,
) -> GroupMember {
    let current = tasks(&member.assignment);
    let target = tasks(&member.target_assignment);
    let task_partitions =
        |tasks: &Tasks| topology.map(|topology| task_partitions(&tasks.active, topology, sizes));
    let topics = topology.map(|topology| {
        let mut topics: Vec<String> = parts(topology).flat_map(|part| texts(&part.source_topics)).collect();
        topics.sort();
        topics.dedup();
        topics
    });

    GroupMember {
        id: member.member_id.to_string(),
        instance_id: member.instance_id.map(|id| id.to_string()),
        client_id: member.client_id.to_string(),
        host: member.client_host.to_string(),
        rack: member.rack_id.map(|rack| rack.to_string()),
        epoch: Some(member.member_epoch),
        topics,
        topic_pattern: None,
        is_classic: Some(member.is_classic),
        assignment: task_partitions(&current),
        target: task_partitions(&target),
        tasks: Some(StreamsMemberTasks {
            process_id: member.process_id.to_string(),
            endpoint: member.user_endpoint.map(|endpoint| format!("{}:{}", endpoint.host, endpoint.port)),
            topology_epoch: member.topology_epoch,
            current,
            target,
        }),
    }
}

fn tasks(assignment: &answer::Assignment) -> Tasks {
    let ids = |tasks: &[answer::TaskIds]| {
        let id = |part: &answer::TaskIds, partition: i32| TaskId {
            subtopology: part.subtopology_id.to_string(),
            partition,
        };
        let mut ids: Vec<TaskId> = tasks
            .iter()
            .flat_map(|part| part.partitions.iter().map(move |partition| id(part, *partition)))
            .collect();
        ids.sort();
        ids
    };
    Tasks {
        active: ids(&assignment.active_tasks),
        standby: ids(&assignment.standby_tasks),
        warmup: ids(&assignment.warmup_tasks),
    }
}

/// Returns the partitions that the tasks read: the partition with the task's number in each topic of its subtopology,
/// if the topic has that many.
fn task_partitions(
    active: &[TaskId],
    topology: &answer::Topology,
    sizes: &PartitionCounts,
) -> Vec<TopicPartition> {
    let of_task = |task: &TaskId| {
        let part = parts(topology).find(|part| part.subtopology_id.as_str() == task.subtopology);
        let topics = part.into_iter().flat_map(sources);
        let has_it = topics.filter(|topic| sizes.get(*topic).is_some_and(|size| task.partition < *size));
        let partition = PartitionId(task.partition);
        has_it.map(|topic| TopicPartition::new(Arc::from(topic), partition)).collect::<Vec<_>>()
    };
    let mut task_partitions: Vec<TopicPartition> = active.iter().flat_map(of_task).collect();
    task_partitions.sort();
    task_partitions
}

#[cfg(test)]
mod tests {
    use kr_wire::message::StrBytes;

    use super::*;

    #[test]
    fn a_task_reads_its_partition_of_every_topic_that_has_it() {
        let topic = |name| TopicName(StrBytes::from_static_str(name));
        let part = answer::Subtopology {
            subtopology_id: "1".into(),
            source_topics: vec![topic("wide"), topic("narrow")],
            repartition_source_topics: vec![
                answer::TopicInfo::default().with_name(topic("app-x-repartition")),
            ],
            ..Default::default()
        };
        let topology = answer::Topology { epoch: 0, subtopologies: Some(vec![part]) };
        let sizes = PartitionCounts::from([
            ("wide".to_owned(), 4),
            ("narrow".to_owned(), 1),
            ("app-x-repartition".to_owned(), 4),
        ]);
        let tasks: Vec<TaskId> =
            [0, 3].map(|partition| TaskId { subtopology: "1".to_owned(), partition }).to_vec();
        let names: Vec<String> =
            task_partitions(&tasks, &topology, &sizes).iter().map(ToString::to_string).collect();
        assert_eq!(names, ["app-x-repartition-0", "app-x-repartition-3", "narrow-0", "wide-0", "wide-3"]);
        let other = [TaskId { subtopology: "2".to_owned(), partition: 0 }];
        assert_eq!(task_partitions(&other, &topology, &sizes), []);
    }
}

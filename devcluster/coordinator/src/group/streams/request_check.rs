//! Validation of a StreamsGroupHeartbeat before the group is looked up. Kafka: `KafkaApis.handleStreamsGroupHeartbeat`
//! and `GroupCoordinatorService.throwIfStreamsGroupHeartbeatRequestIsInvalid`.

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::StreamsGroupHeartbeatRequest;
use kr_wire::messages::streams_group_heartbeat_request::{Subtopology, TaskIds, Topology};

use super::configured_topology::ConfiguredTopology;
use crate::group::modern::{JOIN, Refusal, STATIC_MEMBER_LEFT};

fn invalid(message: impl Into<String>) -> Result<(), Refusal> {
    Err(Refusal::new(ErrorCode::INVALID_REQUEST, message))
}

/// Checks the fields of a request against each other.
pub(crate) fn check(request: &StreamsGroupHeartbeatRequest) -> Result<(), Refusal> {
    let has_regex = |subtopology: &Subtopology| !subtopology.source_topic_regex.is_empty();
    if request.topology.as_ref().is_some_and(|topology| topology.subtopologies.iter().any(has_regex)) {
        return invalid("regular expressions for source topics are not supported yet");
    }

    for (name, text) in [
        ("member id", Some(request.member_id.as_str())),
        ("group id", Some(request.group_id.as_str())),
        ("instance id", request.instance_id.as_deref()),
        ("rack id", request.rack_id.as_deref()),
    ] {
        if text.is_some_and(|text| text.trim().is_empty()) {
            return invalid(format!("{name} is empty"));
        }
    }

    match request.member_epoch {
        JOIN => check_joining(request)?,
        STATIC_MEMBER_LEFT if request.instance_id.is_none() => {
            return invalid("only a member with an instance id can leave temporarily");
        }
        ..STATIC_MEMBER_LEFT => return invalid("member epoch is below -2"),
        _ if request.topology.is_some() => return invalid("only a member that joins can send a topology"),
        _ => {}
    }

    let tasks = [&request.active_tasks, &request.standby_tasks, &request.warmup_tasks];
    if tasks.iter().any(|tasks| tasks.is_some()) && tasks.iter().any(|tasks| tasks.is_none()) {
        return invalid("a member must report all types of tasks or none");
    }
    Ok(())
}

fn check_joining(request: &StreamsGroupHeartbeatRequest) -> Result<(), Refusal> {
    if request.rebalance_timeout_ms == -1 {
        return invalid("a member that joins needs a rebalance timeout");
    }
    let is_empty = |tasks: &Option<Vec<TaskIds>>| tasks.as_ref().is_some_and(Vec::is_empty);
    if ![&request.active_tasks, &request.standby_tasks, &request.warmup_tasks].into_iter().all(is_empty) {
        return invalid("a member that joins must have no tasks");
    }
    let Some(topology) = &request.topology else { return invalid("a member that joins needs a topology") };
    let changelogs =
        topology.subtopologies.iter().flat_map(|subtopology| &subtopology.state_changelog_topics);
    match changelogs.into_iter().find(|topic| topic.partitions != 0) {
        Some(topic) => Err(Refusal::new(
            ErrorCode::STREAMS_INVALID_TOPOLOGY,
            format!("changelog topic {} must not set its number of partitions", topic.name.as_str()),
        )),
        None => Ok(()),
    }
}

/// Checks the tasks that a member reports against the topology.
pub(super) fn check_tasks(
    request: &StreamsGroupHeartbeatRequest,
    topology: &ConfiguredTopology,
) -> Result<(), Refusal> {
    let tasks = [&request.active_tasks, &request.standby_tasks, &request.warmup_tasks];
    for ids in tasks.into_iter().flatten().flatten() {
        let id = ids.subtopology_id.as_str();
        let Some(subtopology) = topology.subtopologies.get(id) else {
            return invalid(format!("the topology has no subtopology {id}"));
        };
        if let Some(partition) = ids.partitions.iter().find(|at| !(0..subtopology.tasks).contains(*at)) {
            return invalid(format!(
                "task {id}_{partition} does not exist: the subtopology has {} tasks",
                subtopology.tasks
            ));
        }
    }
    Ok(())
}

/// Names of all topics in the topology of a request.
pub fn topics_of(topology: &Topology) -> impl Iterator<Item = &str> {
    topology.subtopologies.iter().flat_map(|subtopology| {
        let named = subtopology.source_topics.iter().chain(&subtopology.repartition_sink_topics);
        let internal =
            subtopology.repartition_source_topics.iter().chain(&subtopology.state_changelog_topics);
        named.chain(internal.map(|topic| &topic.name)).map(|name| name.as_str())
    })
}

//! StreamsGroupHeartbeat of members that join or stay in the group. Kafka:
//! `GroupMetadataManager.streamsGroupHeartbeat`.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::{ClientTag, GroupRecord, StreamsEndpoint};
use kr_wire::message::StrBytes;
use kr_wire::messages::create_topics_request::CreatableTopic;
use kr_wire::messages::streams_group_heartbeat_response::Status;
use kr_wire::messages::{StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse};

use super::configured_topology::{ConfiguredTopology, Problem};
use super::draft::{GroupContext, recorded_configs};
use super::request_check::check_tasks;
use super::tasks::{AssignedTasks, Tasks, respond};
use super::{Draft, StreamsMember, status, topology};
use crate::group::consumer::metadata_hash;
use crate::group::modern::{JOIN, Refusal, group_key};
use crate::group::request::Caller;

/// First version whose members know the status for missing client tags.
const FIRST_WITH_CLIENT_TAG_STATUS: i16 = 1;

/// Time after which members report their changelog offsets again: `group.streams.task.offset.interval.ms`, which is an
/// internal config of Kafka.
const TASK_OFFSET_INTERVAL_MS: i32 = 60_000;
/// Lag up to which a member has caught up: `group.streams.acceptable.recovery.lag`, which is an internal config of
/// Kafka.
const ACCEPTABLE_RECOVERY_LAG: i64 = 10_000;

/// Response to a heartbeat, and the internal topics that the broker must create.
pub(crate) type Answer = (StreamsGroupHeartbeatResponse, Vec<CreatableTopic>);

/// Adds or updates a member, and returns its next assignment and the internal topics that are missing. `is_delayed` is
/// true during the initial rebalance delay, in which no target assignment is computed.
pub(crate) fn heartbeat(
    draft: &mut Draft,
    request: &StreamsGroupHeartbeatRequest,
    caller: &Caller,
    context: &GroupContext,
    is_delayed: bool,
) -> Result<Answer, Refusal> {
    let member_id: Arc<str> = request.member_id.as_str().into();
    let owned = Tasks::reported(request);
    let instance_id = request.instance_id.as_deref();
    let may_have_missed_response =
        |assigned: &AssignedTasks| owned.as_ref().is_some_and(|owned| assigned.contains_all(owned));
    let before = draft.sender(&member_id, instance_id, request.member_epoch, may_have_missed_response)?;

    let mut member = before.clone();
    update(&mut member, request, caller);
    let member_changed = member.metadata != before.metadata;
    if member_changed {
        draft.write_member(&member);
    }

    let stale_topology = update_topology(draft, request, &member)?;
    let (metadata_hash, configured) = configure_topology(draft, context)?;
    if configured.is_ready() {
        check_tasks(request, &configured)?;
    }
    store_task_offsets(draft, request, &member_id)?;

    let is_static = instance_id.is_some();
    let needs_new_epoch = member_changed && (!is_static || affects_assignment(&before, &member));
    update_epoch(draft, needs_new_epoch, metadata_hash, &configured, context);
    let is_target_current = !is_delayed && draft.update_target(context);
    let has_revoked_all = draft.revoke_if_forced(&member_id, request.member_epoch);
    if !has_revoked_all {
        draft.reconcile(&member_id, owned.as_ref(), is_delayed)?;
    }
    if request.shutdown_application {
        request_shutdown(draft, &member_id);
    }

    let mut statuses: Vec<Problem> = stale_topology.into_iter().collect();
    if !is_target_current {
        let detail = "The assignment is delayed until more members can join or the interval has passed.";
        statuses.push(Problem::new(status::ASSIGNMENT_DELAYED, detail.to_owned()));
    }
    statuses.extend(configured.problem.clone());
    statuses.extend(shutdown_status(draft));
    if caller.api_version >= FIRST_WITH_CLIENT_TAG_STATUS {
        statuses.extend(missing_tags(&member, context));
    }

    let response = respond_to(draft, request, owned.as_ref(), &before, context)?;
    let statuses = statuses.into_iter().map(response_status).collect();
    Ok((response.with_status(Some(statuses)), configured.missing.clone()))
}

/// Stores the changelog offsets that a member reports, if the request has any.
fn store_task_offsets(
    draft: &mut Draft,
    request: &StreamsGroupHeartbeatRequest,
    member_id: &Arc<str>,
) -> Result<(), Refusal> {
    if request.task_offsets.is_some() || request.task_end_offsets.is_some() {
        let group = Arc::make_mut(&mut draft.group);
        group.protocol_state.unrecorded.task_offsets.entry(member_id.clone()).or_default().update(request)?;
    }
    Ok(())
}

fn response_status(problem: Problem) -> Status {
    Status::default().with_status_code(problem.code).with_status_detail(StrBytes::from_string(problem.detail))
}

/// Updates the member from a request. Missing fields remain unchanged.
fn update(member: &mut StreamsMember, request: &StreamsGroupHeartbeatRequest, caller: &Caller) {
    let metadata = &mut member.metadata;
    let text = |field: &Option<StrBytes>| field.as_ref().map(ToString::to_string);
    metadata.instance_id = text(&request.instance_id).or(metadata.instance_id.take());
    metadata.rack_id = text(&request.rack_id).or(metadata.rack_id.take());
    if let Some(process_id) = &request.process_id {
        metadata.process_id = process_id.to_string();
    }
    if request.rebalance_timeout_ms != -1 {
        metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
    }
    if let Some(topology) = &request.topology {
        metadata.topology_epoch = topology.epoch;
    }
    if let Some(tags) = &request.client_tags {
        let tag = |tag: &kr_wire::messages::streams_group_heartbeat_request::KeyValue| ClientTag {
            key: tag.key.to_string(),
            value: tag.value.to_string(),
        };
        metadata.client_tags = tags.iter().map(tag).collect();
        metadata.client_tags.sort_by(|a, b| a.key.cmp(&b.key));
    }
    let endpoint = request.user_endpoint.as_ref();
    if endpoint.is_some() || request.member_epoch == JOIN {
        metadata.user_endpoint =
            endpoint.map(|endpoint| StreamsEndpoint { host: endpoint.host.to_string(), port: endpoint.port });
    }
    metadata.client_id = caller.client_id.clone();
    metadata.client_host = caller.client_host.clone();
}

/// Returns whether a change of a static member requires a new assignment.
fn affects_assignment(before: &StreamsMember, member: &StreamsMember) -> bool {
    let old = &before.metadata;
    let new = &member.metadata;
    (old.topology_epoch, &old.rack_id, &old.client_tags, &old.process_id)
        != (new.topology_epoch, &new.rack_id, &new.client_tags, &new.process_id)
}

/// Records the topology of the first member. Returns a status if the member runs an older one.
fn update_topology(
    draft: &mut Draft,
    request: &StreamsGroupHeartbeatRequest,
    member: &StreamsMember,
) -> Result<Option<Problem>, Refusal> {
    let sent = request.topology.as_ref().map(topology::record);
    let known = draft.group.protocol_state.topology.clone();
    match (known, sent) {
        (None, Some(sent)) => {
            let record = GroupRecord::StreamsGroupTopology(group_key(&draft.id), Some(sent));
            draft.write(record);
            Ok(None)
        }
        (Some(known), Some(sent)) if sent.epoch >= known.epoch && !topology::is_same(&sent, &known) => {
            Err(Refusal::new(
                ErrorCode::INVALID_REQUEST,
                "the group has another topology, and updates of the topology are not supported yet; use a new \
                 application.id",
            ))
        }
        (Some(known), _) if member.metadata.topology_epoch < known.epoch => {
            let detail = format!(
                "The member has topology epoch {}, but the group has {}.",
                member.metadata.topology_epoch, known.epoch
            );
            Ok(Some(Problem::new(status::STALE_TOPOLOGY, detail)))
        }
        _ => Ok(None),
    }
}

/// Compares the topology with the topics of the cluster if these changed. Returns the hash of the topics too.
fn configure_topology(
    draft: &mut Draft,
    context: &GroupContext,
) -> Result<(i64, Arc<ConfiguredTopology>), Refusal> {
    let version = context.cluster.version();
    let group = &draft.group;
    if let Some((compared, configured)) = &group.protocol_state.unrecorded.configured
        && *compared == version
    {
        return Ok((group.protocol_state.metadata.metadata_hash, Arc::clone(configured)));
    }
    let Some(topology) = &group.protocol_state.topology else {
        return Err(Refusal::new(ErrorCode::UNKNOWN_SERVER_ERROR, "the group has no topology"));
    };
    let hash = metadata_hash(&topology::required_topics(topology), &context.cluster);
    let configured = Arc::new(ConfiguredTopology::new(topology, &context.cluster)?);
    Arc::make_mut(&mut draft.group).protocol_state.unrecorded.configured =
        Some((version, Arc::clone(&configured)));
    Ok((hash, configured))
}

/// Increments the group epoch if the members, the topics or the configs changed.
fn update_epoch(
    draft: &mut Draft,
    must_bump: bool,
    hash: i64,
    configured: &ConfiguredTopology,
    context: &GroupContext,
) {
    let topology_epoch = draft.group.protocol_state.topology.as_ref().map_or(-1, |topology| topology.epoch);
    let validated = if configured.is_ready() { topology_epoch } else { -1 };
    let configs = recorded_configs(&context.settings);
    let known = &draft.group.protocol_state.metadata;
    if must_bump
        || hash != known.metadata_hash
        || validated != known.validated_topology_epoch
        || configs != known.last_assignment_configs
    {
        draft.bump_epoch(|value| {
            value.metadata_hash = hash;
            value.validated_topology_epoch = validated;
            value.last_assignment_configs = configs;
        });
    }
}

/// Remembers the first member that requested the shutdown of the application.
pub(crate) fn request_shutdown(draft: &mut Draft, member_id: &Arc<str>) {
    let unrecorded = &mut Arc::make_mut(&mut draft.group).protocol_state.unrecorded;
    unrecorded.shutdown_requested_by.get_or_insert_with(|| Arc::clone(member_id));
}

fn shutdown_status(draft: &Draft) -> Option<Problem> {
    let member = draft.group.protocol_state.unrecorded.shutdown_requested_by.as_ref()?;
    let detail = format!("Member {member} had a fatal error and requested the shutdown of the application.");
    Some(Problem::new(status::SHUTDOWN_APPLICATION, detail))
}

fn missing_tags(member: &StreamsMember, context: &GroupContext) -> Option<Problem> {
    let tags: BTreeSet<&str> = member.metadata.client_tags.iter().map(|tag| tag.key.as_str()).collect();
    let required = context.settings.rack_aware_tags.iter().map(String::as_str);
    let missing: Vec<&str> = required.filter(|tag| !tags.contains(tag)).collect();
    let detail =
        format!("Client tags are missing: {}. Set client.tag.NAME for each of them.", missing.join(", "));
    (!missing.is_empty()).then(|| Problem::new(status::MISSING_CLIENT_TAGS, detail))
}

/// Response with the epoch of the member, and with its tasks and the endpoints if they changed.
///
/// A member that reports other tasks than it has may have missed a response, so it gets its tasks again. Kafka 4.4 does
/// not repeat them, and such a member would stay idle.
fn respond_to(
    draft: &mut Draft,
    request: &StreamsGroupHeartbeatRequest,
    owned: Option<&Tasks>,
    before: &StreamsMember,
    context: &GroupContext,
) -> Result<StreamsGroupHeartbeatResponse, Refusal> {
    let member = Arc::clone(draft.group.member(&request.member_id)?);
    let millis = |span: std::time::Duration| i32::try_from(span.as_millis()).unwrap_or(i32::MAX);
    let mut response = StreamsGroupHeartbeatResponse::default()
        .with_member_id(request.member_id.clone())
        .with_member_epoch(member.epoch)
        .with_heartbeat_interval_ms(millis(context.settings.times.heartbeat_interval))
        .with_task_offset_interval_ms(TASK_OFFSET_INTERVAL_MS)
        .with_acceptable_recovery_lag(ACCEPTABLE_RECOVERY_LAG);

    let tasks_changed = member.assigned != before.assigned;
    let missed_tasks = owned.is_some_and(|owned| *owned != member.assigned.without_epochs());
    if request.member_epoch == JOIN || tasks_changed || missed_tasks {
        response.active_tasks = Some(respond(member.assigned.active.keys()));
        response.standby_tasks = Some(respond(&member.assigned.standby));
        response.warmup_tasks = Some(respond(&member.assigned.warmup));
    }

    // A new endpoint epoch makes every member receive the endpoints with its next heartbeat.
    let endpoint = &member.metadata.user_endpoint;
    if *endpoint != before.metadata.user_endpoint || (tasks_changed && endpoint.is_some()) {
        Arc::make_mut(&mut draft.group).protocol_state.unrecorded.endpoint_epoch += 1;
    }
    let endpoint_epoch = draft.group.protocol_state.unrecorded.endpoint_epoch;
    if endpoint_epoch != request.endpoint_information_epoch {
        response.partitions_by_user_endpoint = Some(draft.group.partitions_by_endpoint(&context.cluster));
    }
    Ok(response.with_endpoint_information_epoch(endpoint_epoch))
}

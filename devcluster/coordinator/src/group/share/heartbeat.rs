//! Rules of ShareGroupHeartbeat: a member joins, stays or leaves. Kafka: `GroupMetadataManager.shareGroupHeartbeat`.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::error_code::ErrorCode;
use kr_wire::messages::share_group_heartbeat_response::{Assignment, TopicPartitions};
use kr_wire::messages::{ShareGroupHeartbeatRequest, ShareGroupHeartbeatResponse};

use super::ShareMember;
use super::draft::{GroupContext, ShareDraft};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::consumer::Partitions;
use crate::group::modern::{JOIN, LEAVE, Refusal};
use crate::group::request::Caller;

/// Validates the fields of a request.
pub(crate) fn check(request: &ShareGroupHeartbeatRequest) -> Result<(), Refusal> {
    let invalid = |message: &str| Err(Refusal::new(ErrorCode::INVALID_REQUEST, message));
    let is_blank = |text: &str| text.trim().is_empty();
    if is_blank(&request.member_id) {
        return invalid("member id is empty");
    }
    if is_blank(&request.group_id) {
        return invalid("group id is empty");
    }
    if request.rack_id.as_deref().is_some_and(is_blank) {
        return invalid("rack id is empty");
    }
    match request.member_epoch {
        JOIN if request.subscribed_topic_names.as_ref().is_none_or(Vec::is_empty) => {
            invalid("a member that joins needs a subscription")
        }
        epoch if epoch < LEAVE => invalid("member epoch is below -1"),
        _ => Ok(()),
    }
}

/// Removes a member from the group.
pub(crate) fn leave(
    draft: &mut ShareDraft,
    request: &ShareGroupHeartbeatRequest,
    cluster: &ClusterMetadata,
) -> Result<ShareGroupHeartbeatResponse, Refusal> {
    draft.group.member(&request.member_id)?;
    draft.delete_member(&request.member_id, cluster);
    Ok(ShareGroupHeartbeatResponse::default()
        .with_member_id(Some(request.member_id.clone()))
        .with_member_epoch(request.member_epoch))
}

/// Adds or updates a member, and returns its assignment. Also marks the subscribed partitions that have no state yet.
pub(crate) fn heartbeat(
    draft: &mut ShareDraft,
    request: &ShareGroupHeartbeatRequest,
    caller: &Caller,
    max_size: usize,
    context: &GroupContext,
) -> Result<ShareGroupHeartbeatResponse, Refusal> {
    draft.group.check_room(&request.member_id, None, max_size)?;
    let member_id = request.member_id.as_str().into();
    // The request reports no partitions that could contradict a missed response.
    let before = draft.sender(&member_id, None, request.member_epoch, |_| true)?;
    let mut member = before.clone();
    update(&mut member, request, caller);
    if member.metadata != before.metadata {
        draft.write_member(&member);
    }

    draft.change_state(|state| state.forget_deleted_topics(&context.cluster));
    let subscription_changed =
        member.metadata.subscribed_topic_names != before.metadata.subscribed_topic_names;
    // Partitions whose state has changed since the last target assignment need a new one, unless that is due anyway.
    let is_target_current = !draft.group.is_assignment_outdated();
    let needs_new_epoch =
        subscription_changed || (is_target_current && draft.group.has_outdated_partitions());
    let has_new_epoch = draft.update_subscriptions(needs_new_epoch, &context.cluster);

    draft.update_target(context);
    let has_revoked_all = draft.revoke_if_forced(&member_id, request.member_epoch);
    if !has_revoked_all {
        draft.reconcile(&member, has_new_epoch, &context.cluster);
    }
    draft.request_state(context);

    let member = draft.group.member(&request.member_id)?;
    let sends_assignment = request.member_epoch == JOIN
        || request.subscribed_topic_names.is_some()
        || member.assigned != before.assigned;
    let interval = i32::try_from(context.settings.heartbeat_interval.as_millis()).unwrap_or(i32::MAX);
    Ok(ShareGroupHeartbeatResponse::default()
        .with_member_id(Some(request.member_id.clone()))
        .with_member_epoch(member.epoch)
        .with_heartbeat_interval_ms(interval)
        .with_assignment(sends_assignment.then(|| sent(&member.assigned))))
}

/// Updates the member from a request. Missing fields stay unchanged.
fn update(member: &mut ShareMember, request: &ShareGroupHeartbeatRequest, caller: &Caller) {
    let metadata = &mut member.metadata;
    metadata.rack_id = request.rack_id.as_ref().map(ToString::to_string).or(metadata.rack_id.take());
    if let Some(names) = &request.subscribed_topic_names {
        let names: BTreeSet<&str> = names.iter().map(|name| name.as_str()).collect();
        metadata.subscribed_topic_names = names.into_iter().map(str::to_owned).collect();
    }
    metadata.client_id = caller.client_id.clone();
    metadata.client_host = caller.client_host.clone();
}

fn sent(assigned: &Partitions) -> Assignment {
    let topics = assigned.iter().map(|(topic, partitions)| {
        TopicPartitions::default()
            .with_topic_id(topic.0)
            .with_partitions(partitions.iter().map(|partition| partition.0).collect())
    });
    Assignment::default().with_topic_partitions(topics.collect())
}

impl ShareDraft {
    /// Marks subscribed partitions without state, so that the share coordinators are asked to create it.
    fn request_state(&mut self, context: &GroupContext) {
        let group = Arc::clone(&self.group);
        let subscribed = group.subscribed_topics();
        let topics = subscribed.iter().filter_map(|name| context.cluster.topic(name));
        self.change_state(|state| {
            for topic in topics {
                state.initialize(topic.id, &topic.name, state.missing(topic));
            }
        });
    }
}

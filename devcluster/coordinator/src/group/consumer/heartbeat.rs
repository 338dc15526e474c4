//! ConsumerGroupHeartbeat requests of members that join or stay. Kafka: `GroupMetadataManager.consumerGroupHeartbeat`.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::ids::{PartitionId, TopicId};
use kr_wire::message::StrBytes;
use kr_wire::messages::consumer_group_heartbeat_response::{Assignment as SentAssignment, TopicPartitions};
use kr_wire::messages::{ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse};

use super::draft::{Draft, GroupContext};
use super::member::{Assignment, Partitions};
use super::{ConsumerMember, regex};
use crate::group::modern::{JOIN, Refusal};
use crate::group::request::Caller;

/// State before a request. For a new member, this is its initial state.
pub(crate) struct Before {
    pub(crate) member: ConsumerMember,
    /// Preferred assignor of the group.
    pub(crate) assignor: Option<String>,
}

/// Adds or updates a member and returns its next assignment.
pub(crate) fn heartbeat(
    draft: &mut Draft,
    request: &ConsumerGroupHeartbeatRequest,
    member_id: &Arc<str>,
    caller: &Caller,
    context: &GroupContext,
) -> Result<ConsumerGroupHeartbeatResponse, Refusal> {
    let owned = owned_partitions(request);
    let assignor = draft.group.preferred_assignor().map(str::to_owned);
    let instance_id = request.instance_id.as_deref();
    let may_have_missed_response =
        |assigned: &Assignment| owned.as_ref().is_some_and(|owned| has_all(assigned, owned));
    let member = draft.sender(member_id, instance_id, request.member_epoch, may_have_missed_response)?;

    let before = Before { member, assignor };
    let mut member = before.member.clone();
    update(&mut member, request, caller);

    let subscription_changed = draft.subscribe(&member, &before, caller, context)?;
    draft.update_target(context);
    let has_revoked_all = draft.revoke_if_forced(member_id, request.member_epoch);
    if !has_revoked_all {
        draft.reconcile(member_id, subscription_changed, owned.as_ref(), &context.cluster)?;
    }

    let member = draft.group.member(member_id)?;
    let sends_assignment =
        request.member_epoch == JOIN || is_full_request(request) || member.assigned != before.member.assigned;
    let interval = i32::try_from(context.settings.times.heartbeat_interval.as_millis()).unwrap_or(i32::MAX);
    Ok(ConsumerGroupHeartbeatResponse::default()
        .with_member_id(Some(StrBytes::from_string(member_id.to_string())))
        .with_member_epoch(member.epoch)
        .with_heartbeat_interval_ms(interval)
        .with_assignment(sends_assignment.then(|| sent(&member.assigned))))
}

/// Returns the partitions that the member reports to own, or `None` if the request leaves them out.
fn owned_partitions(request: &ConsumerGroupHeartbeatRequest) -> Option<Partitions> {
    let topics =
        request.topic_partitions.as_ref()?.iter().map(|topic| {
            (TopicId(topic.topic_id), topic.partitions.iter().copied().map(PartitionId).collect())
        });
    Some(topics.collect_map())
}

/// Returns true if a request has all fields. A client sends them again after an error, so it may have missed its
/// assignment.
fn is_full_request(request: &ConsumerGroupHeartbeatRequest) -> bool {
    request.rebalance_timeout_ms != -1
        && (request.subscribed_topic_names.is_some() || request.subscribed_topic_regex.is_some())
        && request.topic_partitions.is_some()
}

/// Returns true if all partitions that a member owns are assigned to it.
fn has_all(assigned: &Assignment, owned: &Partitions) -> bool {
    owned.iter().all(|(topic, partitions)| {
        let assigned = assigned.get(topic);
        partitions.iter().all(|at| assigned.is_some_and(|assigned| assigned.contains_key(at)))
    })
}

/// Updates the member from a request. Fields missing in the request stay unchanged.
fn update(member: &mut ConsumerMember, request: &ConsumerGroupHeartbeatRequest, caller: &Caller) {
    let metadata = &mut member.metadata;
    let text = |field: &Option<StrBytes>| field.as_ref().map(ToString::to_string);
    metadata.instance_id = text(&request.instance_id).or(metadata.instance_id.take());
    metadata.rack_id = text(&request.rack_id).or(metadata.rack_id.take());
    metadata.server_assignor = text(&request.server_assignor).or(metadata.server_assignor.take());
    // Kafka writes an empty expression if a member has none.
    let regex = text(&request.subscribed_topic_regex).or(metadata.subscribed_topic_regex.take());
    metadata.subscribed_topic_regex = Some(regex.unwrap_or_default());
    if request.rebalance_timeout_ms != -1 {
        metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
    }
    if let Some(names) = &request.subscribed_topic_names {
        metadata.subscribed_topic_names = sorted(names.iter().map(|name| name.as_str()));
    }
    metadata.client_id = caller.client_id.clone();
    metadata.client_host = caller.client_host.clone();
    metadata.classic_member_metadata = None;
}

/// Sorts topic names and removes duplicates, as records require it.
pub(crate) fn sorted<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
    names.collect::<BTreeSet<_>>().into_iter().map(str::to_owned).collect()
}

fn sent(assigned: &Assignment) -> SentAssignment {
    let topics = assigned.iter().map(|(topic, partitions)| {
        TopicPartitions::default()
            .with_topic_id(topic.0)
            .with_partitions(partitions.keys().map(|partition| partition.0).collect())
    });
    SentAssignment::default().with_topic_partitions(topics.collect())
}

impl Draft {
    /// Writes a member if it changed. Starts a new group epoch if its subscription, the preferred assignor or the
    /// topics changed. Returns true if the subscription changed.
    pub(crate) fn subscribe(
        &mut self,
        member: &ConsumerMember,
        before: &Before,
        caller: &Caller,
        context: &GroupContext,
    ) -> Result<bool, Refusal> {
        let subscription = |member: &ConsumerMember| {
            (member.metadata.subscribed_topic_names.clone(), member.regex().map(str::to_owned))
        };
        let subscription_changed = subscription(member) != subscription(&before.member);
        if let Some(pattern) = member.regex()
            && subscription_changed
        {
            regex::check(pattern)?;
        }
        if member.metadata != before.member.metadata {
            self.write_member(member);
        }
        let default = context.settings.default_assignor.name();
        let assignor = self.group.preferred_assignor().unwrap_or(default);
        let assignor_changed = assignor != before.assignor.as_deref().unwrap_or(default);
        let topics_may_differ =
            self.group.protocol_state.compared_metadata != Some(context.cluster.version());
        if subscription_changed || assignor_changed || topics_may_differ {
            self.update_subscriptions(subscription_changed || assignor_changed, caller, context);
        }
        Ok(subscription_changed)
    }
}

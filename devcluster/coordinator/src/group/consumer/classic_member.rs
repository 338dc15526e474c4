//! Rules for the members of a consumer group that use the classic protocol: their protocols, generations and
//! subscriptions.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use kr_maps::CollectMap;
use kr_wire::error_code::ErrorCode;
use kr_wire::group_records::{ClassicMemberMetadata, ClassicProtocol};
use kr_wire::messages::JoinGroupRequest;
use kr_wire::messages::leave_group_request::MemberIdentity;

use super::embedded_protocol::{Subscription, read_subscription};
use super::heartbeat::sorted;
use super::metadata_hash::metadata_hash;
use super::{ConsumerGroup, ConsumerMember};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::modern::Refusal;
use crate::group::protocols::common_protocols;
use crate::group::request::{CONSUMER, Caller};

impl ConsumerGroup {
    /// Returns true if the member has a protocol in common with all classic members.
    pub(crate) fn supports(&self, request: &JoinGroupRequest) -> bool {
        let offered = request.protocols.iter().map(|protocol| protocol.name.as_str());
        let classic = self.members().filter(|member| member.is_classic());
        let known = classic.map(|member| member.classic_protocols().iter().map(|known| known.name.as_str()));
        request.protocol_type.as_str() == CONSUMER && !common_protocols(offered, known).is_empty()
    }

    /// Returns true if a new target assignment is needed and only a JoinGroup can trigger it. Members of the consumer
    /// protocol trigger it with their heartbeats, but this group has none. Kafka does not update the assignment of such
    /// a group.
    pub(crate) fn needs_join(&self, cluster: &ClusterMetadata) -> bool {
        self.members().all(|member| member.is_classic())
            && (self.is_assignment_outdated()
                || self.protocol_state.metadata_hash != metadata_hash(&self.subscribed_topics(), cluster))
    }

    /// Returns the classic member that sent a request, and checks its generation.
    pub(crate) fn classic_member(
        &self,
        member_id: &str,
        instance_id: Option<&str>,
        generation: i32,
    ) -> Result<&Arc<ConsumerMember>, ErrorCode> {
        let member = match instance_id {
            Some(instance_id) => self.static_member(instance_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?,
            None => self.members.get(member_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?,
        };
        if &*member.id != member_id {
            return Err(ErrorCode::FENCED_INSTANCE_ID);
        }
        match (member.is_classic(), member.epoch == generation) {
            (false, _) => Err(ErrorCode::UNKNOWN_MEMBER_ID),
            (true, false) => Err(ErrorCode::ILLEGAL_GENERATION),
            (true, true) => Ok(member),
        }
    }

    /// Returns true if another member still has a partition of this member's target assignment.
    pub(crate) fn waits_for_others(&self, member: &ConsumerMember) -> bool {
        let is_taken = |topic, partition| self.protocol_state.index.is_taken(topic, partition, member);
        let target = self.target_of(&member.id);
        target.iter().any(|(topic, partitions)| partitions.iter().any(|at| is_taken(*topic, *at)))
    }

    /// Returns the members that a LeaveGroup request identifies, each by member id, instance id or both.
    pub(crate) fn named_members(
        &self,
        identities: &[MemberIdentity],
    ) -> Vec<Result<&Arc<ConsumerMember>, ErrorCode>> {
        let holders: BTreeMap<&str, &Arc<ConsumerMember>> =
            self.members.values().filter_map(|member| Some((member.instance_id()?, member))).collect_map();
        let find = |identity: &MemberIdentity| {
            let Some(instance_id) = identity.group_instance_id.as_deref() else {
                return self.members.get(identity.member_id.as_str()).ok_or(ErrorCode::UNKNOWN_MEMBER_ID);
            };
            let holder = *holders.get(instance_id).ok_or(ErrorCode::UNKNOWN_MEMBER_ID)?;
            match identity.member_id.is_empty() || *holder.id == *identity.member_id {
                true => Ok(holder),
                false => Err(ErrorCode::FENCED_INSTANCE_ID),
            }
        };
        identities.iter().map(find).collect()
    }
}

pub(crate) fn first_subscription(request: &JoinGroupRequest) -> Result<Subscription, Refusal> {
    let metadata = request.protocols.first().map(|protocol| &protocol.metadata);
    metadata.and_then(|metadata| read_subscription(metadata).ok()).ok_or_else(|| {
        Refusal::new(ErrorCode::INCONSISTENT_GROUP_PROTOCOL, "the subscription of the member cannot be read")
    })
}

pub(crate) fn update_member(
    member: &mut ConsumerMember,
    request: &JoinGroupRequest,
    subscription: Subscription,
    caller: &Caller,
) {
    let metadata = &mut member.metadata;
    let instance_id = request.group_instance_id.as_ref().map(ToString::to_string);
    metadata.instance_id = instance_id.or(metadata.instance_id.take());
    metadata.rack_id = subscription.rack.or(metadata.rack_id.take());
    if request.rebalance_timeout_ms != -1 {
        metadata.rebalance_timeout_ms = request.rebalance_timeout_ms;
    }
    metadata.subscribed_topic_names = sorted(subscription.topics.iter().map(String::as_str));
    // Classic members subscribe by name. Kafka writes an empty expression in this case.
    metadata.subscribed_topic_regex = Some(String::new());
    metadata.client_id = caller.client_id.clone();
    metadata.client_host = caller.client_host.clone();
    metadata.classic_member_metadata = Some(ClassicMemberMetadata {
        session_timeout_ms: request.session_timeout_ms,
        supported_protocols: request
            .protocols
            .iter()
            .map(|protocol| ClassicProtocol {
                name: protocol.name.to_string(),
                metadata: Bytes::copy_from_slice(&protocol.metadata),
            })
            .collect(),
    });
}

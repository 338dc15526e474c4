//! Conversion between classic groups and consumer groups while they have members (KIP-848).
//!
//! A classic group becomes a consumer group when the first member with the consumer protocol joins. The other members
//! stay as classic members. When the last member with the consumer protocol leaves, it becomes a classic group again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::group_records::{ClassicMemberMetadata, ClassicProtocol, ConsumerGroupMemberMetadataValue};
use kr_wire::primitives::DecodeError;

use crate::group::classic::{ClassicGroup, Member, Protocol, Waiting};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::consumer::draft::{Draft, GroupContext};
use crate::group::consumer::embedded_protocol::{
    by_id, read_assignment, read_subscription, write_assignment,
};
use crate::group::consumer::heartbeat::sorted;
use crate::group::consumer::member::{Partitions, with_epoch};
use crate::group::consumer::metadata_hash::metadata_hash;
use crate::group::consumer::{ConsumerGroup, ConsumerMember};
use crate::group::modern::MemberState;

impl Draft {
    /// Converts the group to a classic group without the removed members. The others keep their target assignment until
    /// the next rebalance.
    pub(crate) fn downgrade(
        &mut self,
        removed: &BTreeSet<Arc<str>>,
        rebalances: bool,
        context: &GroupContext,
    ) {
        let group = Arc::clone(&self.group);
        let rest = group.members().filter(|member| !removed.contains(&member.id));
        let mut classic = ClassicGroup::stable(
            self.id.clone(),
            group.epoch,
            rest.map(|member| classic_member(member)).collect(),
            context.now.wall_ms,
        );
        let protocol = classic.protocol().unwrap_or_default().to_owned();
        classic.assign(|member| {
            let version = read_subscription(&member.metadata(&protocol)).map_or(0, |read| read.version);
            write_assignment(&group.target_of(&member.id), version, &context.cluster)
        });
        self.records.extend(group.tombstones(&self.id));
        self.records.push(classic.group_record(classic.recorded()));
        self.rebalances = rebalances;
    }
}

/// Converts a classic group to a consumer group. Members keep their current assignment. Returns `None` if a custom
/// assignor stored its own data in the assignments, because it would be lost.
pub(crate) fn converted(
    group: &ClassicGroup,
    cluster: &ClusterMetadata,
) -> Result<Option<ConsumerGroup>, DecodeError> {
    let epoch = group.generation();
    let mut upgraded = ConsumerGroup { epoch, assignment_epoch: epoch, ..ConsumerGroup::default() };
    for member in group.members() {
        let assignment = read_assignment(&member.assignment)?;
        if assignment.has_user_data {
            return Ok(None);
        }
        let partitions = by_id(&assignment.partitions, cluster);
        let member = consumer_member(member, group.protocol(), epoch, &partitions)?;
        upgraded.target.insert(member.id.clone(), Arc::new(partitions));
        upgraded.set_member(&Arc::clone(&member.id), Some(member));
    }
    upgraded.protocol_state.metadata_hash = metadata_hash(&upgraded.subscribed_topics(), cluster);
    Ok(Some(upgraded))
}

/// Converts a member of a classic group to a stable member of a consumer group that owns `partitions` since `epoch`.
/// Its subscription is read from the metadata of `protocol`, which the group has chosen.
fn consumer_member(
    member: &Member,
    protocol: Option<&str>,
    epoch: i32,
    partitions: &Partitions,
) -> Result<ConsumerMember, DecodeError> {
    // No protocol is chosen before the first join phase ends.
    let chosen = member.protocols.iter().find(|known| protocol.is_none_or(|name| known.name == name));
    let subscription = match chosen {
        Some(protocol) => read_subscription(&protocol.metadata)?,
        None => Default::default(),
    };

    let protocols = member
        .protocols
        .iter()
        .map(|protocol| ClassicProtocol { name: protocol.name.clone(), metadata: protocol.metadata.clone() });
    let metadata = ConsumerGroupMemberMetadataValue {
        instance_id: member.instance_id.as_ref().map(ToString::to_string),
        rack_id: subscription.rack,
        client_id: member.client_id.clone(),
        client_host: member.client_host.clone(),
        subscribed_topic_names: sorted(subscription.topics.iter().map(String::as_str)),
        subscribed_topic_regex: Some(String::new()),
        rebalance_timeout_ms: millis(member.rebalance_timeout),
        server_assignor: None,
        classic_member_metadata: Some(ClassicMemberMetadata {
            session_timeout_ms: millis(member.session_timeout),
            supported_protocols: protocols.collect(),
        }),
    };

    Ok(ConsumerMember {
        metadata,
        epoch,
        previous_epoch: epoch,
        state: MemberState::Stable,
        assigned: with_epoch(partitions, epoch),
        ..ConsumerMember::new(member.id.clone())
    })
}

fn classic_member(member: &ConsumerMember) -> Member {
    let protocols = member
        .classic_protocols()
        .iter()
        .map(|protocol| Protocol { name: protocol.name.clone(), metadata: protocol.metadata.clone() });
    Member {
        id: member.id.clone(),
        instance_id: member.instance_id().map(Arc::from),
        client_id: member.metadata.client_id.clone(),
        client_host: member.metadata.client_host.clone(),
        session_timeout: member.classic_session_timeout().unwrap_or_default(),
        rebalance_timeout: member.rebalance_timeout(),
        protocols: protocols.collect(),
        assignment: Default::default(),
        is_new: false,
        waiting: Waiting::Nothing,
    }
}

fn millis(span: Duration) -> i32 {
    i32::try_from(span.as_millis()).unwrap_or(i32::MAX)
}

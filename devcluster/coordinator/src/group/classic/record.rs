//! Record of a classic group, which holds the state that survives a change of the coordinator. Kafka:
//! `GroupMetadataValue`.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use kr_maps::CollectMap;
use kr_wire::group_records::{ClassicMember, GroupKey, GroupMetadataValue, GroupRecord, KeyValue};

use super::{ClassicGroup, Member, Phase, Protocol, Unsynced, Waiting};
use crate::group::request::CONSUMER;

impl ClassicGroup {
    /// Restores a group from its record. It is stable if it has members, otherwise empty.
    pub(crate) fn restore(id: Arc<str>, recorded: GroupMetadataValue) -> Self {
        let protocol = recorded.protocol;
        let restored = |member| restored_member(member, protocol.as_deref().unwrap_or_default());
        let members: Vec<Member> = recorded.members.into_iter().map(restored).collect();
        let phase = match members.is_empty() {
            true => Phase::Empty,
            false => Phase::Stable { unsynced: Unsynced(BTreeSet::new()) },
        };
        let static_members = members
            .iter()
            .filter_map(|member| Some((member.instance_id.clone()?, member.id.clone())))
            .collect_map();
        let mut group = Self {
            id,
            generation: recorded.generation,
            protocol_type: Some(recorded.protocol_type).filter(|name| !name.is_empty()),
            protocol,
            leader: recorded.leader.map(Arc::from),
            members: members.into_iter().map(|member| (member.id.clone(), member)).collect_map(),
            static_members,
            pending: BTreeSet::new(),
            phase,
            phase_since_ms: recorded.current_state_timestamp,
            subscribed: None,
        };
        group.read_subscriptions();
        group
    }

    /// Creates a stable group with these members. Used when a consumer group becomes a classic group.
    pub(crate) fn stable(id: Arc<str>, generation: i32, members: Vec<Member>, wall_ms: i64) -> Self {
        let mut group = Self { generation, ..Self::new(id, wall_ms) };
        members.into_iter().for_each(|member| group.add(member, CONSUMER));
        group.protocol = group.select_protocol();
        group.phase = Phase::Stable { unsynced: Unsynced(BTreeSet::new()) };
        group
    }

    /// Sets the assignment of every member.
    pub(crate) fn assign(&mut self, assignment: impl Fn(&Member) -> Bytes) {
        self.members.values_mut().for_each(|member| member.assignment = assignment(member));
    }

    /// Returns the value of the group's record for the current state.
    pub(crate) fn recorded(&self) -> GroupMetadataValue {
        let protocol = self.protocol.as_deref().unwrap_or_default();
        GroupMetadataValue {
            protocol_type: self.protocol_type.clone().unwrap_or_default(),
            generation: self.generation,
            protocol: self.protocol.clone(),
            leader: self.leader.as_ref().map(ToString::to_string),
            current_state_timestamp: self.phase_since_ms,
            members: self.members.values().map(|member| recorded_member(member, protocol)).collect(),
        }
    }

    /// Builds the encoded record with this value.
    pub(crate) fn record(&self, recorded: GroupMetadataValue) -> KeyValue {
        self.group_record(recorded).encode()
    }

    /// Builds the record with this value.
    pub(crate) fn group_record(&self, recorded: GroupMetadataValue) -> GroupRecord {
        group_record(&self.id, Some(recorded))
    }

    /// Builds the record of a new group without members.
    pub(crate) fn record_of_new(&self) -> KeyValue {
        let current_state_timestamp = self.phase_since_ms;
        self.record(GroupMetadataValue { current_state_timestamp, ..Default::default() })
    }
}

/// Builds the encoded record that deletes a classic group.
pub(crate) fn tombstone(id: &str) -> KeyValue {
    deletion(id).encode()
}

/// Builds the record that deletes a classic group.
pub(crate) fn deletion(id: &str) -> GroupRecord {
    group_record(id, None)
}

fn group_record(id: &str, value: Option<GroupMetadataValue>) -> GroupRecord {
    GroupRecord::GroupMetadata(GroupKey { group_id: id.to_owned() }, value)
}

fn recorded_member(member: &Member, protocol: &str) -> ClassicMember {
    let millis = |span: Duration| i32::try_from(span.as_millis()).unwrap_or(i32::MAX);
    ClassicMember {
        member_id: member.id.to_string(),
        group_instance_id: member.instance_id.as_ref().map(ToString::to_string),
        client_id: member.client_id.clone(),
        client_host: member.client_host.clone(),
        rebalance_timeout: millis(member.rebalance_timeout),
        session_timeout: millis(member.session_timeout),
        subscription: member.metadata(protocol),
        assignment: member.assignment.clone(),
    }
}

/// The record contains only the chosen protocol. The member sends the others when it rejoins.
fn restored_member(recorded: ClassicMember, protocol: &str) -> Member {
    let millis = |ms: i32| u64::try_from(ms).ok().map(Duration::from_millis);
    let session_timeout = millis(recorded.session_timeout).unwrap_or_default();
    Member {
        id: recorded.member_id.into(),
        instance_id: recorded.group_instance_id.map(Arc::from),
        client_id: recorded.client_id,
        client_host: recorded.client_host,
        session_timeout,
        // Old records have only one timeout.
        rebalance_timeout: millis(recorded.rebalance_timeout).unwrap_or(session_timeout),
        protocols: vec![Protocol { name: protocol.to_owned(), metadata: recorded.subscription }],
        assignment: recorded.assignment,
        is_new: false,
        waiting: Waiting::Nothing,
    }
}

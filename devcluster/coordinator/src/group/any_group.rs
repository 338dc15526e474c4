//! Group of any protocol, with the questions that all protocols answer.

use std::sync::Arc;
use std::time::Duration;

use kr_wire::group_records::{GroupRecord, KeyValue};
use kr_wire::messages::list_groups_response::ListedGroup;

use crate::group::classic::{self, ClassicGroup};
use crate::group::consumer::embedded_protocol::read_assignment;
use crate::group::consumer::{Consumer, ConsumerGroup};
use crate::group::modern::{ModernGroup, ModernProtocol};
use crate::group::share::{Share, ShareGroup};
use crate::group::streams::{Streams, StreamsGroup};

/// Group of any protocol.
#[derive(Clone, Debug)]
pub(crate) enum Group {
    Classic(Box<ClassicGroup>),
    Consumer(Arc<ConsumerGroup>),
    Streams(Arc<StreamsGroup>),
    Share(Arc<ShareGroup>),
}

/// Protocol of one of the variants of [`Group`].
pub(crate) trait GroupProtocol: ModernProtocol {
    /// Converts a group of this protocol.
    const INTO_GROUP: fn(Arc<ModernGroup<Self>>) -> Group;

    /// Returns the group if it has this protocol.
    fn of(group: &mut Group) -> Option<&mut Arc<ModernGroup<Self>>>;
}

macro_rules! group_protocols {
    ($($protocol:ident)*) => {
        $(impl GroupProtocol for $protocol {
            const INTO_GROUP: fn(Arc<ModernGroup<Self>>) -> Group = Group::$protocol;

            fn of(group: &mut Group) -> Option<&mut Arc<ModernGroup<Self>>> {
                if let Group::$protocol(group) = group { Some(group) } else { None }
            }
        })*
    };
}
group_protocols!(Consumer Share Streams);

impl Group {
    pub(crate) fn is_empty(&self) -> bool {
        match self {
            Self::Classic(group) => group.is_empty(),
            Self::Consumer(group) => group.is_empty(),
            Self::Streams(group) => group.is_empty(),
            Self::Share(group) => group.is_empty(),
        }
    }

    /// Returns the ids of the members.
    pub(crate) fn member_ids(&self) -> Vec<Arc<str>> {
        match self {
            Self::Classic(group) => group.members().map(|member| member.id.clone()).collect(),
            Self::Consumer(group) => group.members.keys().cloned().collect(),
            Self::Streams(group) => group.members.keys().cloned().collect(),
            Self::Share(group) => group.members.keys().cloned().collect(),
        }
    }

    /// Returns the ids of the members that work on partitions or tasks. An assignment that cannot be read counts as some.
    pub(crate) fn owners(&self) -> Vec<Arc<str>> {
        match self {
            Self::Classic(group) => {
                let has_none = |member: &classic::Member| {
                    let assignment = read_assignment(&member.assignment);
                    assignment.is_ok_and(|read| read.partitions.iter().all(|(_, indexes)| indexes.is_empty()))
                };
                let owners = group.members().filter(|member| member.waiting == classic::Waiting::Nothing);
                let owners = owners.filter(|member| !group.members_are_consumers() || !has_none(member));
                owners.map(|member| member.id.clone()).collect()
            }
            Self::Consumer(group) => group.owners(),
            Self::Streams(group) => group.owners(),
            Self::Share(_) => Vec::new(),
        }
    }

    /// Returns true if the group has members, and no rebalance is in progress.
    pub(crate) fn is_stable(&self) -> bool {
        match self {
            Self::Classic(group) => group.is_stable(),
            Self::Consumer(group) => group.is_stable(),
            Self::Streams(group) => group.is_stable(),
            Self::Share(group) => group.is_stable(),
        }
    }

    /// Returns true if the group has no members or other state and may be replaced. It may still have offsets.
    pub(crate) fn is_disposable(&self) -> bool {
        // A share group has offsets at the share coordinators.
        self.is_empty() && !matches!(self, Self::Share(_))
    }

    /// Returns true if the members are consumers, whose subscriptions are known.
    pub(crate) fn members_are_consumers(&self) -> bool {
        match self {
            Self::Classic(group) => group.members_are_consumers(),
            Self::Consumer(_) | Self::Streams(_) => true,
            Self::Share(_) => false,
        }
    }

    pub(crate) fn is_subscribed_to(&self, topic: &str) -> bool {
        match self {
            Self::Classic(group) => group.is_subscribed_to(topic),
            Self::Consumer(group) => group.is_subscribed_to(topic),
            Self::Streams(group) => group.is_subscribed_to(topic),
            Self::Share(group) => group.is_subscribed_to(topic),
        }
    }

    /// Returns whether a consumer or streams group has a member.
    pub(crate) fn has_member(&self, member: &str) -> bool {
        match self {
            Self::Consumer(group) => group.members.contains_key(member),
            Self::Streams(group) => group.members.contains_key(member),
            Self::Classic(_) | Self::Share(_) => false,
        }
    }

    /// Returns the time that a member of a consumer or streams group has to revoke partitions or tasks. `None` if it
    /// need not revoke any.
    pub(crate) fn revocation_timeout(&self, member: &str) -> Option<Duration> {
        match self {
            Self::Consumer(group) => group.revocation_timeout(member),
            Self::Streams(group) => group.revocation_timeout(member),
            Self::Classic(_) | Self::Share(_) => None,
        }
    }

    /// Returns the records that delete the group, without those for its offsets.
    pub(crate) fn tombstones(&self, id: &str) -> Vec<KeyValue> {
        match self {
            Self::Classic(_) => vec![classic::tombstone(id)],
            Self::Consumer(group) => group.tombstones(id).iter().map(GroupRecord::encode).collect(),
            Self::Streams(group) => group.tombstones(id).iter().map(GroupRecord::encode).collect(),
            Self::Share(group) => group.tombstones(id).iter().map(GroupRecord::encode).collect(),
        }
    }

    pub(crate) fn list(&self, id: &str) -> ListedGroup {
        match self {
            Self::Classic(group) => group.list(),
            Self::Consumer(group) => group.list(id),
            Self::Streams(group) => group.list(id),
            Self::Share(group) => group.list(id),
        }
    }
}

//! Parts that consumer, share and streams groups have in common: members, target assignment and their records. Kafka:
//! `ModernGroup`.
//!
//! Such a group changes only when its records are replayed. Requests add records to a [`Draft`] of the group. A
//! [`ModernProtocol`] defines what differs between the protocols.

mod commit;
mod draft;
mod heartbeat;
mod member;
mod refusal;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use kr_wire::group_records::{GroupKey, GroupRecord, MemberKey, TargetAssignmentMetadataValue};
use kr_wire::message::StrBytes;
use kr_wire::messages::GroupId;
use kr_wire::messages::list_groups_response::ListedGroup;
use kr_wire::time::Now;

pub(crate) use commit::Committer;
pub(crate) use draft::{Draft, GroupContext};
pub(crate) use heartbeat::{JOIN, LEAVE};
pub(crate) use member::{MemberState, ModernMember, STATIC_MEMBER_LEFT};
pub(crate) use refusal::{Refusal, unknown_group};

/// Member epoch of a member whose assignment was deleted but whose metadata still exists.
const REMOVED: i32 = -1;

/// Protocol of groups that get their assignments from the coordinator. The type contains the state that only these
/// groups have.
pub(crate) trait ModernProtocol: Clone + Debug + Default + PartialEq {
    /// Name of the protocol, and of the type of its groups.
    const NAME: &'static str;
    /// Name for what is assigned to members: partitions or tasks.
    const ASSIGNED: &'static str;
    /// `true` if members can join with the id of an empty classic group, which is then deleted.
    const REPLACES_CLASSIC: bool;
    /// `true` if members confirm that they have given up partitions or tasks.
    const AWAITS_REVOCATION: bool = true;

    /// Client and subscription of a member, as recorded.
    type Metadata: Clone + Debug + Default + PartialEq;
    /// Target assignment of a member.
    type Target: Clone + Debug + Default + PartialEq;
    /// Current assignment of a member.
    type Assigned: Clone + Debug + Default + PartialEq;

    /// Builds the record with the metadata of a member, or its tombstone.
    const METADATA_RECORD: fn(MemberKey, Option<Self::Metadata>) -> GroupRecord;

    /// Builds the record with the epoch of the target assignment, or its tombstone.
    const TARGET_EPOCH_RECORD: fn(GroupKey, Option<TargetAssignmentMetadataValue>) -> GroupRecord;

    /// Builds the record with the target assignment of a member, or its tombstone.
    fn target_record(key: MemberKey, target: Option<&Self::Target>) -> GroupRecord;

    /// Builds the record with the current assignment of a member, or its tombstone.
    fn assignment_record(key: MemberKey, member: Option<&ModernMember<Self>>) -> GroupRecord;

    /// Reads a record. Returns `None` if it belongs to another protocol.
    fn read(record: &GroupRecord) -> Option<ModernRecord<'_, Self>>;

    /// Applies a record that only this protocol has.
    fn replay(group: &mut ModernGroup<Self>, record: &GroupRecord);

    /// Returns the tombstones of the records that only this protocol has.
    fn tombstones(group: &ModernGroup<Self>, id: &str) -> Vec<GroupRecord>;

    /// Updates state that follows from the members. `None` means that the member does not exist.
    fn member_changed(&mut self, _before: Option<&ModernMember<Self>>, _after: Option<&ModernMember<Self>>) {}

    /// Forgets state of a deleted member that is not recorded.
    fn member_deleted(_group: &mut ModernGroup<Self>, _member_id: &str) {}

    /// Returns Kafka's name for the state of a group.
    fn state(group: &ModernGroup<Self>) -> &'static str {
        group.assignment_state()
    }

    /// Returns the `group.instance.id` of a static member.
    fn instance_id(_: &Self::Metadata) -> Option<&str> {
        None
    }

    /// Returns the maximum time to give up partitions or tasks, in milliseconds.
    fn rebalance_timeout_ms(_: &Self::Metadata) -> i32 {
        0
    }

    /// Returns the session timeout if the member uses the classic protocol.
    fn classic_session_timeout(_: &Self::Metadata) -> Option<Duration> {
        None
    }
}

/// Record of a group. `None` is a tombstone.
pub(crate) enum ModernRecord<'a, P: ModernProtocol> {
    /// Metadata of a member.
    Metadata(&'a MemberKey, Option<&'a P::Metadata>),
    /// Target assignment of a member.
    Target(&'a MemberKey, Option<P::Target>),
    /// Current assignment of a member, which has no metadata here.
    Assignment(&'a MemberKey, Option<ModernMember<P>>),
    /// Epoch of the target assignment.
    TargetEpoch(&'a GroupKey, Option<&'a TargetAssignmentMetadataValue>),
    /// Deletion of the group.
    Deletion(&'a GroupKey),
    /// Record of the group with this id that only this protocol has.
    Own(&'a str, &'a GroupRecord),
}

impl<'a, P: ModernProtocol> ModernRecord<'a, P> {
    /// Returns the id of the group.
    pub(crate) fn group_id(&self) -> &'a str {
        match self {
            Self::Metadata(key, _) | Self::Target(key, _) | Self::Assignment(key, _) => &key.group_id,
            Self::TargetEpoch(key, _) | Self::Deletion(key) => &key.group_id,
            Self::Own(id, _) => id,
        }
    }
}

/// Consumer, share or streams group.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ModernGroup<P: ModernProtocol> {
    pub(crate) epoch: i32,
    /// Group epoch for which the target assignment was computed.
    pub(crate) assignment_epoch: i32,
    /// Wall-clock time in milliseconds when the target assignment was computed. 0 if unknown.
    pub(crate) assignment_timestamp: i64,
    pub(crate) members: BTreeMap<Arc<str>, Arc<ModernMember<P>>>,
    pub(crate) target: BTreeMap<Arc<str>, Arc<P::Target>>,
    /// Members that must give up their assignment with their next heartbeat, because a rebalance was forced. They are
    /// not recorded.
    pub(crate) forced_to_revoke: BTreeSet<Arc<str>>,
    /// State that only groups of this protocol have.
    pub(crate) protocol_state: P,
}

impl<P: ModernProtocol> Default for ModernGroup<P> {
    fn default() -> Self {
        Self {
            epoch: 1,
            assignment_epoch: 1,
            assignment_timestamp: 0,
            members: BTreeMap::new(),
            target: BTreeMap::new(),
            forced_to_revoke: BTreeSet::new(),
            protocol_state: P::default(),
        }
    }
}

impl<P: ModernProtocol> ModernGroup<P> {
    /// Returns true if the group has no members.
    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Returns the members.
    pub(crate) fn members(&self) -> impl Iterator<Item = &Arc<ModernMember<P>>> {
        self.members.values()
    }

    /// Returns the ids of the members that have an assignment.
    pub(crate) fn owners(&self) -> Vec<Arc<str>> {
        let owners = self.members().filter(|member| member.assigned != P::Assigned::default());
        owners.map(|member| member.id.clone()).collect()
    }

    pub(crate) fn member(&self, id: &str) -> Result<&Arc<ModernMember<P>>, Refusal> {
        self.members.get(id).ok_or_else(|| Refusal::unknown_member(id))
    }

    /// Returns the member with this `group.instance.id`.
    pub(crate) fn static_member(&self, instance_id: &str) -> Option<&Arc<ModernMember<P>>> {
        self.members.values().find(|member| member.instance_id() == Some(instance_id))
    }

    /// Returns the target assignment of a member.
    pub(crate) fn target_of(&self, member_id: &str) -> P::Target {
        self.target.get(member_id).map(|target| P::Target::clone(target)).unwrap_or_default()
    }

    /// Returns the time that a member has to give up partitions or tasks, or `None` if it need not give up any.
    pub(crate) fn revocation_timeout(&self, member_id: &str) -> Option<Duration> {
        let member = self.members.get(member_id).filter(|member| member.must_revoke())?;
        Some(member.rebalance_timeout())
    }

    /// Returns true if the group has changed since the target assignment was computed.
    pub(crate) fn is_assignment_outdated(&self) -> bool {
        self.assignment_epoch < self.epoch
    }

    /// Returns true if the next target assignment must wait, because less than `interval` has passed since the last
    /// one.
    pub(crate) fn must_delay_assignment(&self, interval: Duration, now: Now) -> bool {
        let last = self.assignment_timestamp;
        let interval = i64::try_from(interval.as_millis()).unwrap_or(i64::MAX);
        // A timestamp in the future comes from another coordinator's clock, or the clock was set back. It must not
        // delay the assignment.
        last != 0 && (last..last.saturating_add(interval)).contains(&now.wall_ms)
    }

    /// Returns true if the group has members, and each has its complete target assignment of the current group epoch.
    pub(crate) fn is_stable(&self) -> bool {
        !self.is_empty()
            && !self.is_assignment_outdated()
            && self.members.values().all(|member| member.is_reconciled_to(self.assignment_epoch))
    }

    /// Returns Kafka's name for the state that results from the epochs of the group and its members.
    pub(crate) fn assignment_state(&self) -> &'static str {
        if self.is_empty() {
            "Empty"
        } else if self.is_assignment_outdated() {
            "Assigning"
        } else if self.is_stable() {
            "Stable"
        } else {
            "Reconciling"
        }
    }

    /// Returns the entry for ListGroups.
    pub(crate) fn list(&self, id: &str) -> ListedGroup {
        ListedGroup::default()
            .with_group_id(GroupId(StrBytes::from_string(id.to_owned())))
            .with_protocol_type(P::NAME.into())
            .with_group_state(P::state(self).into())
            .with_group_type(P::NAME.into())
    }

    /// Applies a record of this group. A value of `None` is a tombstone.
    pub(crate) fn replay(&mut self, record: ModernRecord<'_, P>) {
        match record {
            ModernRecord::Metadata(key, Some(metadata)) => {
                self.change_member(&key.member_id, |member| member.metadata = metadata.clone());
            }
            ModernRecord::Metadata(key, None) => {
                self.set_member(&key.member_id, None);
                self.forced_to_revoke.remove(key.member_id.as_str());
                P::member_deleted(self, &key.member_id);
            }
            ModernRecord::TargetEpoch(_, value) => {
                self.assignment_epoch = value.map_or(-1, |value| value.assignment_epoch);
                self.assignment_timestamp = value.map_or(0, |value| value.assignment_timestamp);
            }
            ModernRecord::Target(key, Some(target)) => {
                self.target.insert(key.member_id.as_str().into(), Arc::new(target));
            }
            ModernRecord::Target(key, None) => {
                self.target.remove(key.member_id.as_str());
            }
            ModernRecord::Assignment(key, Some(assigned)) => {
                // A power failure of all nodes can lose the group's latest record. Its epoch must not be reused.
                self.epoch = self.epoch.max(assigned.epoch);
                self.change_member(&key.member_id, |member| {
                    let metadata = std::mem::take(&mut member.metadata);
                    *member = ModernMember { metadata, ..assigned };
                });
            }
            ModernRecord::Assignment(key, None) if self.members.contains_key(key.member_id.as_str()) => {
                self.change_member(&key.member_id, |member| {
                    member.epoch = REMOVED;
                    member.previous_epoch = REMOVED;
                    member.assigned = P::Assigned::default();
                    member.pending_revocation = P::Assigned::default();
                });
            }
            ModernRecord::Assignment(_, None) | ModernRecord::Deletion(_) => {}
            ModernRecord::Own(_, record) => P::replay(self, record),
        }
    }

    fn change_member(&mut self, id: &str, change: impl FnOnce(&mut ModernMember<P>)) {
        let known = self.members.get(id).map(|member| ModernMember::clone(member));
        let mut member = known.unwrap_or_else(|| ModernMember::new(id.into()));
        change(&mut member);
        self.set_member(id, Some(member));
    }

    /// Adds, replaces or removes a member. Nothing else may change `members`.
    pub(crate) fn set_member(&mut self, id: &str, member: Option<ModernMember<P>>) {
        self.protocol_state.member_changed(self.members.get(id).map(Arc::as_ref), member.as_ref());
        match member {
            Some(member) => self.members.insert(Arc::clone(&member.id), Arc::new(member)),
            None => self.members.remove(id),
        };
    }

    /// Returns the records that delete the group, in Kafka's order.
    pub(crate) fn tombstones(&self, group: &str) -> Vec<GroupRecord> {
        let ids = || self.members.keys().map(|id| member_key(group, id));
        let mut records: Vec<GroupRecord> = ids().map(|key| P::assignment_record(key, None)).collect();
        // Removed members may still have a target assignment.
        let targets = self.target.keys().map(|id| member_key(group, id));
        records.extend(targets.map(|key| P::target_record(key, None)));
        records.push(P::TARGET_EPOCH_RECORD(group_key(group), None));
        records.extend(ids().map(|key| P::METADATA_RECORD(key, None)));
        records.extend(P::tombstones(self, group));
        records
    }
}

/// Builds the key of a record for the whole group.
pub(crate) fn group_key(group: &str) -> GroupKey {
    GroupKey { group_id: group.to_owned() }
}

/// Builds the key of a record for a member.
pub(crate) fn member_key(group: &str, member: &str) -> MemberKey {
    MemberKey { group_id: group.to_owned(), member_id: member.to_owned() }
}

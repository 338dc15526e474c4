//! Future state of a group, which applies once the records of a request are replicated.
//!
//! Each rule adds records to the draft and reads the group that results from them. The records therefore contain the
//! whole change.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::group_records::{GroupRecord, TargetAssignmentMetadataValue};
use kr_wire::time::Now;

use super::{ModernGroup, ModernMember, ModernProtocol, group_key, member_key};
use crate::group::cluster_metadata::ClusterMetadata;

/// Time, configs and topics that the rules of a group depend on.
pub(crate) struct GroupContext<S> {
    pub(crate) cluster: Arc<ClusterMetadata>,
    /// Effective configs of the group.
    pub(crate) settings: S,
    pub(crate) now: Now,
}

/// Changed group with the records that change it.
#[derive(Clone, Debug)]
pub(crate) struct Draft<P: ModernProtocol> {
    pub(crate) id: Arc<str>,
    pub(crate) group: Arc<ModernGroup<P>>,
    pub(crate) records: Vec<GroupRecord>,
    /// Members that are removed because a timeout expired.
    pub(crate) expired: Vec<Arc<str>>,
    /// `true` if the members must rejoin. Only used for records that turn the group into a classic group.
    pub(crate) rebalances: bool,
}

impl<P: ModernProtocol> Draft<P> {
    /// Creates a draft without changes.
    pub(crate) fn new(id: Arc<str>, group: Arc<ModernGroup<P>>) -> Self {
        Self { id, group, records: Vec::new(), expired: Vec::new(), rebalances: false }
    }

    /// Adds a record and applies it to the draft.
    pub(crate) fn write(&mut self, record: GroupRecord) {
        if let Some(change) = P::read(&record) {
            Arc::make_mut(&mut self.group).replay(change);
        }
        self.records.push(record);
    }

    /// Writes the metadata of a member.
    pub(crate) fn write_member(&mut self, member: &ModernMember<P>) {
        self.write(P::METADATA_RECORD(member_key(&self.id, &member.id), Some(member.metadata.clone())));
    }

    /// Writes the current assignment of a member.
    pub(crate) fn write_assignment(&mut self, member: &ModernMember<P>) {
        self.write(P::assignment_record(member_key(&self.id, &member.id), Some(member)));
    }

    /// Writes the target assignment of a member.
    pub(crate) fn write_target(&mut self, member_id: &str, target: &P::Target) {
        self.write(P::target_record(member_key(&self.id, member_id), Some(target)));
    }

    /// Records that the target assignment belongs to the current group epoch.
    pub(crate) fn write_target_epoch(&mut self, assignment_timestamp: i64) {
        let assignment_epoch = self.group.epoch;
        let value = TargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp };
        self.write(P::TARGET_EPOCH_RECORD(group_key(&self.id), Some(value)));
    }

    /// Writes the changes of a new target assignment. Members that it does not contain get nothing.
    pub(crate) fn write_targets(&mut self, mut targets: BTreeMap<Arc<str>, P::Target>, now: Now) {
        let group = Arc::clone(&self.group);
        for member_id in group.members.keys() {
            let target = targets.remove(member_id).unwrap_or_default();
            if group.target.get(member_id).is_none_or(|before| **before != target) {
                self.write_target(member_id, &target);
            }
        }
        self.write_target_epoch(now.wall_ms);
    }

    /// Deletes a member.
    pub(crate) fn remove_member(&mut self, member_id: &str) {
        let key = || member_key(&self.id, member_id);
        let records = [
            P::assignment_record(key(), None),
            P::target_record(key(), None),
            P::METADATA_RECORD(key(), None),
        ];
        records.into_iter().for_each(|record| self.write(record));
    }

    /// Replaces a static member by its new instance, which gets the same metadata and assignment.
    pub(crate) fn replace_static_member(
        &mut self,
        former: &ModernMember<P>,
        id: &Arc<str>,
    ) -> ModernMember<P> {
        let target = self.group.target_of(&former.id);
        let member = ModernMember { id: Arc::clone(id), epoch: 0, previous_epoch: 0, ..former.clone() };
        self.remove_member(&former.id);
        self.write_member(&member);
        self.write_target(id, &target);
        self.write_assignment(&member);
        member
    }
}

//! Changes of a streams group, as records in a draft.

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_wire::group_records::{GroupRecord, StreamsGroupMetadataValue, TopicConfig};

use super::assignor::{Candidate, SubtopologyTasks, assign};
use super::reconcile::Reconciliation;
use super::tasks::Tasks;
use super::{Draft, StreamsGroup, StreamsMember};
use crate::group::config::StreamsSettings;
use crate::group::modern::{self, Refusal, STATIC_MEMBER_LEFT, group_key};

/// Time, configs and topics that the rules of a group depend on.
pub(crate) type GroupContext = modern::GroupContext<StreamsSettings>;

impl Draft {
    /// Marks a static member as temporarily absent. It keeps its tasks until its session expires.
    pub(crate) fn leave_temporarily(&mut self, member: &StreamsMember) {
        let mut left = member.clone();
        left.epoch = STATIC_MEMBER_LEFT;
        left.pending_revocation = Default::default();
        // The member that returns may commit offsets from its first epoch on.
        left.assigned.active.values_mut().for_each(|epoch| *epoch = 0);
        self.write_assignment(&left);
    }

    /// Deletes a member. The others get its tasks with the next assignment.
    pub(crate) fn delete_member(&mut self, member_id: &str) {
        self.remove_member(member_id);
        self.bump_epoch(|_| {});
        if self.group.is_empty() {
            self.write_target_epoch(0);
        }
    }

    /// Starts a new group epoch although nothing has changed.
    pub(crate) fn force_epoch(&mut self) {
        self.bump_epoch(|_| {});
    }

    /// Increments the group epoch and records what it is based on.
    pub(super) fn bump_epoch(&mut self, change: impl FnOnce(&mut StreamsGroupMetadataValue)) {
        let mut value = self.group.protocol_state.metadata.clone();
        value.epoch = self.group.epoch + 1;
        change(&mut value);
        self.write(GroupRecord::StreamsGroupMetadata(group_key(&self.id), Some(value)));
    }

    /// Computes a new target assignment if the group has changed since the last one. Returns `false` if that must wait.
    pub(crate) fn update_target(&mut self, context: &GroupContext) -> bool {
        if !self.group.is_assignment_outdated() {
            return true;
        }
        if self.group.must_delay_assignment(context.settings.times.assignment_interval, context.now) {
            return false;
        }
        self.write_targets(self.group.compute_targets(context.settings.standby_replicas), context.now);
        true
    }

    /// Moves a member as far as possible towards its target assignment.
    pub(super) fn reconcile(
        &mut self,
        member_id: &str,
        owned: Option<&Tasks>,
        is_delayed: bool,
    ) -> Result<(), Refusal> {
        let member = Arc::clone(self.group.member(member_id)?);
        let target = if is_delayed { Tasks::default() } else { self.group.target_of(member_id) };
        let reconciliation = Reconciliation {
            target: &target,
            target_epoch: self.group.assignment_epoch,
            owned,
            taken: self.group.taken_tasks(&member),
        };
        let next = reconciliation.next(&member)?;
        if next != *member {
            self.write_assignment(&next);
        }
        Ok(())
    }
}

impl StreamsGroup {
    /// Returns a new target assignment. Members have no tasks while topics are missing.
    fn compute_targets(&self, standby_replicas: usize) -> BTreeMap<Arc<str>, Tasks> {
        let Some(configured) = self.configured().filter(|configured| configured.is_ready()) else {
            return BTreeMap::new();
        };
        let candidate = |member: &Arc<StreamsMember>| Candidate {
            id: member.id.clone(),
            process: member.metadata.process_id.clone(),
            assigned: member.assigned.clone(),
            offsets: match self.protocol_state.unrecorded.task_offsets.get(&member.id) {
                Some(offsets) => offsets.restored.clone(),
                None => BTreeMap::new(),
            },
        };
        let members: Vec<Candidate> = self.members().map(candidate).collect();
        let subtopologies: Vec<SubtopologyTasks> = configured
            .subtopologies
            .iter()
            .map(|(id, subtopology)| SubtopologyTasks {
                id: id.as_str().into(),
                count: subtopology.tasks,
                is_stateful: subtopology.is_stateful,
            })
            .collect();
        assign(&members, &subtopologies, standby_replicas)
    }
}

/// Configs as the record of a group lists them.
pub(super) fn recorded_configs(settings: &StreamsSettings) -> Vec<TopicConfig> {
    let config = |(key, value): (&str, String)| TopicConfig { key: key.to_owned(), value };
    settings.assignment_configs().into_iter().map(config).collect()
}

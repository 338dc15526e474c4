//! Changes of a consumer group, as records in a draft.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_wire::group_records::{
    ConsumerGroupMetadataValue, ConsumerGroupRegularExpressionValue, GroupRecord,
    TargetAssignmentMetadataValue,
};

use super::assignor::assign;
use super::member::Partitions;
use super::metadata_hash::metadata_hash;
use super::reconcile::Reconciliation;
use super::replay::regex_key;
use super::{Consumer, ConsumerGroup, ConsumerMember};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::config::{Assignor, ConsumerSettings};
use crate::group::modern::{self, Refusal, STATIC_MEMBER_LEFT, group_key};
use crate::group::request::Caller;

/// Time, configs and topics that the rules of a group depend on.
pub(crate) type GroupContext = modern::GroupContext<ConsumerSettings>;

/// Changed consumer group with the records that change it.
pub(crate) type Draft = modern::Draft<Consumer>;

impl Draft {
    /// Writes the records that create a group, without its regular expressions.
    pub(crate) fn write_group(&mut self, group: &ConsumerGroup) {
        let ConsumerGroup { epoch, assignment_epoch, assignment_timestamp, .. } = *group;
        group.members().for_each(|member| self.write_member(member));
        let value = ConsumerGroupMetadataValue { epoch, metadata_hash: group.protocol_state.metadata_hash };
        self.write(GroupRecord::ConsumerGroupMetadata(group_key(&self.id), Some(value)));
        group.target.iter().for_each(|(member, target)| self.write_target(member, target));
        let value = TargetAssignmentMetadataValue { assignment_epoch, assignment_timestamp };
        self.write(GroupRecord::ConsumerGroupTargetAssignmentMetadata(group_key(&self.id), Some(value)));
        group.members().for_each(|member| self.write_assignment(member));
    }

    /// Marks a static member as temporarily gone. It keeps its partitions until its session expires.
    pub(crate) fn leave_temporarily(&mut self, member: &ConsumerMember) {
        let mut left = member.clone();
        left.epoch = STATIC_MEMBER_LEFT;
        left.pending_revocation.clear();
        // The returning member may commit offsets from its first epoch on.
        left.assigned
            .values_mut()
            .flat_map(|partitions| partitions.values_mut())
            .for_each(|epoch| *epoch = 0);
        self.write_assignment(&left);
    }

    /// Deletes members. A new group epoch distributes their partitions to the other members.
    pub(crate) fn delete_members(&mut self, members: &BTreeSet<Arc<str>>, context: &GroupContext) {
        members.iter().for_each(|member| self.remove_member(member));
        self.delete_unused_regexes();
        let hash = metadata_hash(&self.group.subscribed_topics(), &context.cluster);
        self.bump_epoch(hash);
        if self.group.is_empty() {
            self.write_target_epoch(0);
        }
    }

    /// Updates the group for changed subscriptions and topics. The group epoch increases if they changed or if
    /// `must_bump` is set.
    pub(super) fn update_subscriptions(&mut self, must_bump: bool, caller: &Caller, context: &GroupContext) {
        let regexes_changed = self.resolve_regexes(caller, context);
        let hash = metadata_hash(&self.group.subscribed_topics(), &context.cluster);
        if must_bump || regexes_changed || hash != self.group.protocol_state.metadata_hash {
            self.bump_epoch(hash);
        }
        if self.group.protocol_state.has_partition_metadata {
            self.write(GroupRecord::ConsumerGroupPartitionMetadata(group_key(&self.id), None));
        }

        // ACLs may have changed while the request was deferred. Then the next heartbeat must compare again.
        let compared =
            caller.hidden_topics.as_ref().map_or(context.cluster.version(), |hidden| hidden.version);
        Arc::make_mut(&mut self.group).protocol_state.compared_metadata = Some(compared);
    }

    /// Starts a new group epoch although nothing has changed.
    pub(crate) fn force_epoch(&mut self) {
        self.bump_epoch(self.group.protocol_state.metadata_hash);
    }

    /// Increments the group epoch.
    pub(super) fn bump_epoch(&mut self, metadata_hash: i64) {
        let value = ConsumerGroupMetadataValue { epoch: self.group.epoch + 1, metadata_hash };
        self.write(GroupRecord::ConsumerGroupMetadata(group_key(&self.id), Some(value)));
    }

    /// Deletes regular expressions that no member subscribes to.
    pub(super) fn delete_unused_regexes(&mut self) {
        let group = Arc::clone(&self.group);
        let subscribed = group.subscribed_regexes();
        for unused in group.protocol_state.regexes.keys().filter(|regex| !subscribed.contains(regex.as_str()))
        {
            self.write(GroupRecord::ConsumerGroupRegularExpression(regex_key(&self.id, unused), None));
        }
    }

    /// Resolves the regular expressions that members subscribe to, and deletes unused ones. Returns true if the topics
    /// of a member may have changed.
    ///
    /// Kafka does this in the background, at most once every ten seconds.
    fn resolve_regexes(&mut self, caller: &Caller, context: &GroupContext) -> bool {
        self.delete_unused_regexes();
        let group = Arc::clone(&self.group);
        let mut changed = false;
        for pattern in group.subscribed_regexes() {
            let state = &mut Arc::make_mut(&mut self.group).protocol_state;
            let matching = state.matching_topics.entry(pattern.to_owned()).or_default();
            matching.update(pattern, &context.cluster);

            let topics: Vec<&str> = matching.names().filter(|topic| caller.may_describe(topic)).collect();
            if state.regexes.get(pattern).is_some_and(|resolved| resolved.topics == topics) {
                continue;
            }
            changed = true;
            let value = ConsumerGroupRegularExpressionValue {
                topics: topics.into_iter().map(str::to_owned).collect(),
                version: context.cluster.version(),
                timestamp: context.now.wall_ms,
            };
            let key = regex_key(&self.id, pattern);
            self.write(GroupRecord::ConsumerGroupRegularExpression(key, Some(value)));
        }
        changed
    }

    /// Computes a new target assignment if the group has changed since the last one and `assignment_interval` has
    /// passed.
    pub(crate) fn update_target(&mut self, context: &GroupContext) {
        let group = Arc::clone(&self.group);
        let interval = context.settings.times.assignment_interval;
        if !group.is_assignment_outdated() || group.must_delay_assignment(interval, context.now) {
            return;
        }
        let subscribers = group.subscribers(&context.cluster);
        let preferred = group.preferred_assignor().and_then(Assignor::from_name);
        let assignor = preferred.unwrap_or(context.settings.default_assignor);
        self.write_targets(assign(assignor, &subscribers, &context.cluster), context.now);
    }

    /// Moves a member towards its target assignment as far as possible.
    pub(crate) fn reconcile(
        &mut self,
        member_id: &str,
        subscription_changed: bool,
        owned: Option<&Partitions>,
        cluster: &ClusterMetadata,
    ) -> Result<(), Refusal> {
        let member = Arc::clone(self.group.member(member_id)?);
        if !subscription_changed && member.is_reconciled_to(self.group.assignment_epoch) {
            return Ok(());
        }
        let reconciliation = Reconciliation {
            target: &self.group.target_of(member_id),
            target_epoch: self.group.assignment_epoch,
            subscribed: self.group.topic_ids(
                &member.metadata.subscribed_topic_names,
                member.regex(),
                cluster,
            ),
            subscription_changed,
            owned,
            index: &self.group.protocol_state.index,
        };
        let next = reconciliation.next(&member)?;
        if next != *member {
            self.write_assignment(&next);
        }
        Ok(())
    }
}

//! Changes of a share group, as records in a draft.

use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::group_records::{GroupRecord, ShareGroupMetadataValue};
use kr_wire::ids::TopicId;

use super::assignor::{Subscriber, assign};
use super::state_partitions::StatePartitions;
use super::{Share, ShareMember};
use crate::group::cluster_metadata::ClusterMetadata;
use crate::group::config::EffectiveTimes;
use crate::group::consumer::{Partitions, metadata_hash};
use crate::group::modern::{self, Draft, group_key};

/// Inputs of the rules: topics, settings and time.
pub(super) type GroupContext = modern::GroupContext<EffectiveTimes>;

/// Draft of a share group.
pub(crate) type ShareDraft = Draft<Share>;

impl ShareDraft {
    /// Deletes a member and starts a new group epoch.
    pub(crate) fn delete_member(&mut self, member_id: &str, cluster: &ClusterMetadata) {
        self.remove_member(member_id);
        self.bump_epoch(metadata_hash(&self.group.subscribed_topics(), cluster));
        if self.group.is_empty() {
            self.write_target_epoch(0);
        }
    }

    /// Starts a new group epoch if `must_bump` is set or the subscribed topics have changed. Returns true if it did.
    pub(super) fn update_subscriptions(&mut self, must_bump: bool, cluster: &ClusterMetadata) -> bool {
        if !must_bump && self.group.protocol_state.compared_metadata == Some(cluster.version()) {
            return false;
        }
        let hash = metadata_hash(&self.group.subscribed_topics(), cluster);
        let bumps = must_bump || hash != self.group.protocol_state.metadata_hash;
        if bumps {
            self.bump_epoch(hash);
        }
        Arc::make_mut(&mut self.group).protocol_state.compared_metadata = Some(cluster.version());
        bumps
    }

    /// Starts a new group epoch although nothing has changed.
    pub(crate) fn force_epoch(&mut self) {
        self.bump_epoch(self.group.protocol_state.metadata_hash);
    }

    fn bump_epoch(&mut self, metadata_hash: i64) {
        let value = ShareGroupMetadataValue { epoch: self.group.epoch + 1, metadata_hash };
        self.write(GroupRecord::ShareGroupMetadata(group_key(&self.id), Some(value)));
    }

    /// Computes a target assignment if the group has changed and the assignment interval has passed.
    pub(super) fn update_target(&mut self, context: &GroupContext) {
        let group = Arc::clone(&self.group);
        let interval = context.settings.assignment_interval;
        if !group.is_assignment_outdated() || group.must_delay_assignment(interval, context.now) {
            return;
        }
        let subscriber = |member: &Arc<ShareMember>| Subscriber {
            id: Arc::clone(&member.id),
            topics: member.subscribed_topic_ids(&context.cluster).collect(),
            previous: group.target_of(&member.id),
        };
        let subscribers: Vec<Subscriber> = group.members().map(subscriber).collect();
        let initialized = group.protocol_state.state.initialized.iter();
        let partitions = initialized.map(|(topic, known)| (*topic, known.partitions.clone())).collect_map();
        self.write_targets(assign(&subscribers, &partitions), context.now);
    }

    /// Gives a member the subscribed part of its target assignment.
    pub(super) fn reconcile(
        &mut self,
        member: &ShareMember,
        subscription_changed: bool,
        cluster: &ClusterMetadata,
    ) {
        let epoch = self.group.assignment_epoch;
        if member.epoch == epoch && !subscription_changed {
            return;
        }
        let mut next = member.clone();
        next.assigned = self.group.target_of(&member.id);
        let subscribed: Partitions =
            member.subscribed_topic_ids(cluster).map(|topic| (topic, Default::default())).collect_map();
        next.assigned.retain(|topic, _| subscribed.contains_key(topic));
        if member.epoch != epoch {
            next.previous_epoch = member.epoch;
            next.epoch = epoch;
        }
        if next != *member {
            self.write_assignment(&next);
        }
    }

    /// Changes the partitions with state, and writes them if they differ.
    pub(crate) fn change_state(&mut self, change: impl FnOnce(&mut StatePartitions)) {
        let mut state = self.group.protocol_state.state.clone();
        change(&mut state);
        if state != self.group.protocol_state.state {
            let value = Some(state.record());
            self.write(GroupRecord::ShareGroupStatePartitionMetadata(group_key(&self.id), value));
        }
    }
}

impl ShareMember {
    /// Returns the ids of the subscribed topics that exist.
    fn subscribed_topic_ids<'a>(
        &'a self,
        cluster: &'a ClusterMetadata,
    ) -> impl Iterator<Item = TopicId> + 'a {
        let names = self.metadata.subscribed_topic_names.iter();
        names.filter_map(|name| Some(cluster.topic(name)?.id))
    }
}

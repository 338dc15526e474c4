//! States of partitions and their totals: the criteria of each topic, and updates when they change.

use std::borrow::Cow;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_kafka::profile::ClusterProfile;
use kr_wire::ids::{NodeId, PartitionId};

use super::ClusterState;
use super::health::{Health, MinIsr};
use super::topic_summary::{self, TopicCriteria, TopicSummary};
use crate::snapshot::{Known, ObservedValue, OngoingReassignment, TopicColumns};

impl ClusterState {
    /// Updates the totals if topics, configs or reassignments changed.
    pub fn settle(&mut self) {
        self.recount_lost_leaders();
        if std::mem::replace(&mut self.is_counted, true) {
            return;
        }
        let mut loads = std::mem::take(&mut self.loads);
        let criteria = |topic: &TopicColumns| self.criteria_of(topic);
        let (summaries, partition_columns) = topic_summary::update_summaries(
            &self.summaries,
            &self.partition_columns,
            &self.topics,
            criteria,
            &mut loads,
        );
        self.counts = summaries.iter().map(|summary| summary.counts).sum();
        self.loads = loads;
        self.outdate_causes();
        self.summaries = summaries.into();
        self.partition_columns = partition_columns.into();
    }

    /// Returns the indexes of topics in the order of lists: internal topics come last.
    pub fn topics_in_order(&self) -> impl Iterator<Item = usize> {
        let is_internal = |index: &usize| self.topics[*index].columns.is_internal;
        let all = || 0..self.topics.len();
        all().filter(move |index| !is_internal(index)).chain(all().filter(is_internal))
    }

    /// Returns the summary of the topic at an index.
    pub fn summary(&self, index: usize) -> Option<Cow<'_, TopicSummary>> {
        let columns = &self.topics.get(index)?.columns;
        Some(match self.summaries.get(index) {
            Some(summary) if summary.is_of(columns) => Cow::Borrowed(summary),
            // The totals have not been updated yet.
            _ => Cow::Owned(TopicSummary::of(columns, self.criteria_of(columns))),
        })
    }

    /// Returns the summary of a topic by its name.
    pub fn topic_summary(&self, name: &str) -> Option<Cow<'_, TopicSummary>> {
        self.summary(self.topic_index(name)?)
    }

    /// Returns the state of a partition, or `None` if it does not exist.
    pub fn health(&self, topic_partition: &TopicPartition) -> Option<Health> {
        let topic = &self.topic(&topic_partition.topic)?.columns;
        let partition = topic.partition(topic_partition.partition)?;
        Some(self.criteria_of(topic).of(topic_partition.partition).health(&partition))
    }

    /// Returns the effective `min.insync.replicas` of a partition, if known.
    pub fn min_isr(&self, topic_partition: &TopicPartition) -> Option<i32> {
        let topic = &self.topic(&topic_partition.topic)?.columns;
        let partition = topic.partition(topic_partition.partition)?;
        Some(self.configured_min_isr(topic)?.of(partition.replicas.len()))
    }

    /// Returns the reassignment of a partition, if one is in progress.
    pub fn reassignment(&self, partition: &TopicPartition) -> Option<&OngoingReassignment> {
        let all = self.reassignments();
        all.binary_search_by(|moving| moving.topic_partition.cmp(partition)).ok().map(|index| &all[index])
    }

    /// Returns the replicas that a partition has after a reassignment in progress, or `None` if it does not exist.
    pub fn target_replicas(&self, topic_partition: &TopicPartition) -> Option<Vec<NodeId>> {
        let removing = self.reassignment(topic_partition).map_or(&[][..], |moving| &moving.removing);
        let replicas = self.partition(topic_partition)?.replicas.iter().copied();
        Some(replicas.filter(|node| !removing.contains(node)).collect())
    }

    /// Returns the number of replicas that a partition has after a reassignment in progress.
    pub fn replication_factor(&self, topic: &TopicColumns, number: PartitionId) -> Option<usize> {
        if self.reassignments().is_empty() {
            return Some(topic.partition(number)?.replicas.len());
        }
        Some(self.target_replicas(&TopicPartition::new(topic.name.clone(), number))?.len())
    }

    /// Returns the partitions that are being reassigned, in order; empty if the cluster does not report them.
    pub fn reassignments(&self) -> &[OngoingReassignment] {
        self.moving.as_ref().and_then(|seen| seen.value.as_deref().ok()).unwrap_or_default()
    }

    fn criteria_of(&self, topic: &TopicColumns) -> TopicCriteria {
        let all = self.reassignments();
        let first = all.partition_point(|moving| moving.topic_partition.topic < topic.name);
        let count =
            all[first..].iter().take_while(|moving| moving.topic_partition.topic == topic.name).count();
        let reassignments = (count > 0).then(|| Arc::from(&all[first..first + count]));
        TopicCriteria {
            min_isr: self.configured_min_isr(topic),
            reassignments,
            lost_leaders: self.lost_leaders(),
        }
    }

    fn lost_leaders(&self) -> Box<[NodeId]> {
        if !self.has_no_controller() {
            return Box::default();
        }

        let ids = self.brokers().iter().map(|broker| broker.id);
        let suspects = ids.filter(|id| self.is_silent(*id) || self.is_misrouted(*id));
        suspects.filter(|id| self.is_leader_lost(*id)).collect()
    }

    /// Counts all topics again if a leader was lost or has returned.
    pub(super) fn recount_lost_leaders(&mut self) {
        let lost_leaders = self.lost_leaders();
        if self.summaries.first().is_none_or(|summary| summary.criteria.lost_leaders == lost_leaders) {
            return;
        }

        for summary in self.summaries.iter_mut() {
            let criteria = TopicCriteria { lost_leaders: lost_leaders.clone(), ..summary.criteria.clone() };
            summary.recount_topic(criteria, &mut self.loads);
        }
        self.is_counted = false;
        self.derived.causes.take();
    }

    fn configured_min_isr(&self, topic: &TopicColumns) -> Option<MinIsr> {
        let configured = self.configs.get(&topic.name)?.value.min_isr.as_ref().ok().copied()?;
        Some(MinIsr::new(configured, self.profile()))
    }

    /// Returns the kind and the release of the cluster.
    pub fn profile(&self) -> ClusterProfile {
        self.cluster.as_ref().map(|seen| seen.value.profile()).unwrap_or_default()
    }

    /// Counts a topic again if its criteria changed.
    pub(super) fn recount_topic(&mut self, topic: &Arc<str>) {
        let Ok(index) = self.summaries.binary_search_by(|summary| summary.name().cmp(topic)) else { return };
        let criteria = self.criteria_of(self.summaries[index].topic());
        if self.summaries[index].criteria != criteria {
            self.is_counted = false;
            self.summaries[index].recount_topic(criteria, &mut self.loads);
        }
    }

    /// Updates reassignments. Topics whose reassignments started, changed or ended are counted again.
    pub(super) fn observe_moving(&mut self, mut seen: ObservedValue<Known<Vec<OngoingReassignment>>>) {
        if let Ok(moving) = &mut seen.value {
            moving.sort_by(|left, right| left.topic_partition.cmp(&right.topic_partition));
        }
        let before = self.moving.replace(seen);
        let before = before.and_then(|seen| seen.value.ok()).unwrap_or_default();
        if before.as_slice() == self.reassignments() {
            return;
        }
        let mut topics: Vec<Arc<str>> = before
            .iter()
            .chain(self.reassignments())
            .map(|moving| moving.topic_partition.topic.clone())
            .collect();
        topics.dedup();
        self.recount_lost_leaders();
        topics.iter().for_each(|topic| self.recount_topic(topic));
    }
}

//! Totals of a topic's partitions. They are kept until the topic changes. If three of 100,000 partitions changed, at
//! most three topics are counted again.
//!
//! ```text
//!  topics   a b c' d        c has changed
//!  summaries  a b c  d  ──►   a, b and d are kept, c' is counted, c is subtracted from its brokers
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

use kr_client::admin::ReplicationFactor;
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId};
use serde::{Deserialize, Serialize};

use super::health::{Counts, Criteria, Health, MinIsr};
use super::partition_columns::PartitionColumns;
use crate::snapshot::{OngoingReassignment, Partition, Source, Time, TopicColumns};

/// Criteria for the health of a topic's partitions besides their own state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicCriteria {
    /// `min.insync.replicas` of the topic, if known.
    pub min_isr: Option<MinIsr>,
    /// Partitions that are being reassigned, in order; `None` if there are none, as for most topics.
    pub reassignments: Option<Arc<[OngoingReassignment]>>,
    /// Brokers that have failed and cannot be replaced as leaders. They are the same for all topics.
    pub lost_leaders: Box<[NodeId]>,
}

impl TopicCriteria {
    /// Returns the criteria for one partition.
    pub fn of(&self, number: PartitionId) -> Criteria<'_> {
        let reassignments = self.reassignments.as_deref().unwrap_or_default();
        let found = reassignments.binary_search_by_key(&number, |moving| moving.topic_partition.partition);
        Criteria {
            min_isr: self.min_isr,
            reassignment: found.ok().map(|index| &reassignments[index]),
            lost_leaders: &self.lost_leaders,
        }
    }
}

/// Totals of the partitions of one topic.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicSummary {
    /// Topic from which the totals were computed.
    of: Arc<TopicColumns>,
    /// Criteria that the counts are based on.
    pub criteria: TopicCriteria,
    /// Number of partitions in each state.
    pub counts: Counts,
    /// Partitions that are not [`Health::Well`], in order.
    unwell: Option<Arc<[(PartitionId, Health)]>>,
    /// Partitions whose preferred leader has left the ISR, in order.
    failed_over: Option<Arc<[PartitionId]>>,
}

/// Returns true if the preferred leader has left the ISR. It was never in it if the partition has had no election, or if
/// a reassignment is adding it.
fn has_failed_over(partition: &Partition<'_>, criteria: &Criteria<'_>) -> bool {
    let Some(preferred) = partition.replicas.first() else { return false };
    let is_added = criteria.replication(partition).adding.contains(preferred);
    let has_new_leader = partition.leader.is_some() && partition.epoch != Some(LeaderEpoch(0));
    has_new_leader && !is_added && !partition.isr.contains(preferred)
}

impl TopicSummary {
    /// Computes the totals of a topic.
    pub fn of(topic: &Arc<TopicColumns>, criteria: TopicCriteria) -> Self {
        let mut counts = Counts::default();
        let mut unwell = Vec::new();
        let mut failed_over = Vec::new();
        for (number, partition) in topic.partitions() {
            let criteria = criteria.of(number);
            counts.add(&partition, &criteria);
            let health = criteria.health(&partition);
            if health != Health::Well {
                unwell.push((number, health));
            }
            if health.is_problem() && has_failed_over(&partition, &criteria) {
                failed_over.push(number);
            }
        }

        let failed_over = (!failed_over.is_empty()).then(|| failed_over.into());
        let unwell = (!unwell.is_empty()).then(|| unwell.into());
        Self { of: Arc::clone(topic), criteria, counts, unwell, failed_over }
    }

    /// Returns true if the totals were computed from this topic.
    pub fn is_of(&self, topic: &Arc<TopicColumns>) -> bool {
        Arc::ptr_eq(&self.of, topic)
    }

    /// Returns the topic from which the totals were computed.
    pub fn topic(&self) -> &Arc<TopicColumns> {
        &self.of
    }

    /// Returns the name of the topic.
    pub fn name(&self) -> &Arc<str> {
        &self.of.name
    }

    /// Returns the replication factor that the topic has after its reassignments.
    pub fn replication_factor(&self) -> ReplicationFactor {
        ReplicationFactor::from_counts(self.of.partitions().map(|(number, partition)| {
            let removing = self.criteria.of(number).reassignment.map_or(&[][..], |moving| &moving.removing);
            partition.replicas.iter().filter(|node| !removing.contains(node)).count()
        }))
    }

    /// Returns the highest effective `min.insync.replicas` among the partitions, if known.
    pub fn min_isr(&self) -> Option<i32> {
        let min_isr = self.criteria.min_isr?;
        let replicas = self.of.partitions().map(|(_, partition)| partition.replicas.len()).max();
        Some(min_isr.of(replicas.unwrap_or(usize::MAX)))
    }

    /// Computes the totals again with other criteria, and updates `loads`.
    pub fn recount_topic(&mut self, criteria: TopicCriteria, loads: &mut BTreeMap<NodeId, BrokerLoad>) {
        self.subtract_from(loads);
        *self = Self::of(&self.of, criteria);
        self.add_to(loads);
    }

    /// Returns the partitions that are not [`Health::Well`], in order.
    pub fn unhealthy(&self) -> &[(PartitionId, Health)] {
        self.unwell.as_deref().unwrap_or_default()
    }

    /// Returns the partitions that have another leader while the preferred one is out of sync, in order.
    pub fn failed_over(&self) -> &[PartitionId] {
        self.failed_over.as_deref().unwrap_or_default()
    }

    /// Returns the state of a partition.
    pub fn health(&self, number: PartitionId) -> Health {
        let unwell = self.unhealthy();
        unwell.binary_search_by_key(&number, |(number, _)| *number).map_or(Health::Well, |at| unwell[at].1)
    }

    /// Returns the state of the partition with the worst health.
    pub fn worst(&self) -> Health {
        self.unhealthy().iter().map(|(_, health)| *health).max().unwrap_or(Health::Well)
    }

    /// Adds the partitions to the loads of their brokers.
    fn add_to(&self, loads: &mut BTreeMap<NodeId, BrokerLoad>) {
        self.change_loads(loads, 1);
    }

    /// Subtracts the partitions from the loads of their brokers.
    fn subtract_from(&self, loads: &mut BTreeMap<NodeId, BrokerLoad>) {
        self.change_loads(loads, -1);
    }

    fn change_loads(&self, loads: &mut BTreeMap<NodeId, BrokerLoad>, by: i64) {
        for (number, partition) in self.of.partitions() {
            BrokerLoad::put(loads, &partition, &self.criteria.of(number), by);
        }
    }
}

/// Returns the summaries and columns of `topics`. Those of unchanged topics are copied from the previous ones; only
/// changed topics are counted. Updates `loads` as well. `known` and `topics` must be sorted by name.
pub fn update_summaries(
    known: &[TopicSummary],
    known_columns: &PartitionColumns,
    topics: &[TopicEntry],
    criteria: impl Fn(&TopicColumns) -> TopicCriteria,
    loads: &mut BTreeMap<NodeId, BrokerLoad>,
) -> (Vec<TopicSummary>, PartitionColumns) {
    let mut known = known.iter().enumerate().peekable();
    let mut summaries = Vec::with_capacity(topics.len());
    let mut partition_columns = PartitionColumns::default();
    for TopicEntry { columns, .. } in topics {
        // `is_of` compares pointers, which spares unchanged topics the comparison of names.
        let is_gone = |summary: &TopicSummary| !summary.is_of(columns) && summary.of.name < columns.name;
        while let Some((_, gone)) = known.next_if(|(_, summary)| is_gone(summary)) {
            gone.subtract_from(loads);
        }

        let before = known.next_if(|(_, summary)| summary.is_of(columns) || summary.of.name == columns.name);
        let summary = match before {
            Some((index, summary)) if summary.is_of(columns) => {
                partition_columns.add_known(known_columns, index);
                summary.clone()
            }
            before => {
                if let Some((_, before)) = before {
                    before.subtract_from(loads);
                }
                partition_columns.add(columns);
                let summary = TopicSummary::of(columns, criteria(columns));
                summary.add_to(loads);
                summary
            }
        };
        summaries.push(summary);
    }

    known.for_each(|(_, gone)| gone.subtract_from(loads));
    loads.retain(|_, load| *load != BrokerLoad::default());
    (summaries, partition_columns)
}

/// Number of leaders and replicas on a broker, among the topics that have been read. The screen gets them only through
/// [`super::ClusterState::broker_tallies`], which knows whether that is all of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BrokerLoad {
    /// Partitions that the broker leads.
    pub(crate) leads: i64,
    /// Replicas on the broker.
    pub(crate) replicas: i64,
    /// Replicas that are not in the ISR, except those that a reassignment adds.
    pub(crate) lagging: i64,
    /// Partitions whose preferred leader is the broker.
    pub(crate) preferred: i64,
    /// Partitions that it leads while another replica is in sync.
    pub(crate) replaceable: i64,
    /// Partitions whose only in-sync replica it has.
    pub(crate) alone: i64,
    /// Other partitions with the broker in an ISR of at most `min.insync.replicas`.
    pub(crate) without_spare: i64,
    /// Other partitions with the broker in the ISR whose minimum is unknown.
    pub(crate) unknown_min: i64,
}

impl BrokerLoad {
    /// Returns the leaders, the replicas and the replicas out of sync as the metadata lists them, for JSON and metrics.
    pub fn for_metrics(self) -> (i64, i64, i64) {
        (self.leads, self.replicas, self.lagging)
    }

    /// Adds a partition to the counts of its brokers, or removes it if `by` is -1.
    pub fn put(
        loads: &mut BTreeMap<NodeId, Self>,
        partition: &Partition<'_>,
        criteria: &Criteria<'_>,
        by: i64,
    ) {
        if let Some(leader) = partition.leader {
            loads.entry(leader).or_default().leads += by;
        }
        if let Some(first) = partition.replicas.first() {
            loads.entry(*first).or_default().preferred += by;
        }
        for replica in partition.replicas {
            loads.entry(*replica).or_default().replicas += by;
        }
        let replication = criteria.replication(partition);
        for replica in replication.missing() {
            loads.entry(replica).or_default().lagging += by;
        }

        // This is `StopEffect::on_partition` without its allocations, because it runs for every partition.
        let in_sync = partition.isr.len() as i64;
        let required = criteria.min_isr.map(|min| i64::from(min.of(partition.replicas.len())));
        for replica in partition.isr {
            let load = loads.entry(*replica).or_default();
            match required {
                _ if in_sync == 1 => load.alone += by,
                Some(required) if in_sync <= required => load.without_spare += by,
                Some(_) => {}
                None => load.unknown_min += by,
            }
            if in_sync > 1 && partition.leader == Some(*replica) {
                load.replaceable += by;
            }
        }
    }
}

/// Topic with the time at which it was observed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TopicEntry {
    /// Partitions.
    pub columns: Arc<TopicColumns>,
    /// Time of the observation.
    pub as_of: Time,
    /// Source of the observation.
    pub source: Source,
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::LeaderEpoch;
    use proptest::prelude::*;

    use super::*;
    use crate::snapshot::{Observation, ObservedValue, Partition, Source, Time, TopicConfig, Topics};
    use crate::state::ClusterState;

    fn topic(name: u8, parts: &[(i32, Vec<i32>)]) -> Arc<TopicColumns> {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let mut columns = TopicColumns::new(format!("t{name}"), None, false);
        for (leader, isr) in parts {
            columns.push(Partition {
                leader: Some(NodeId(*leader)),
                epoch: Some(LeaderEpoch(1)),
                replicas: &nodes(&[1, 2, 3]),
                isr: &nodes(isr),
                offline: &[],
            });
        }
        Arc::new(columns)
    }

    /// Observation of all topics, of one topic, or of the minimum of one.
    #[derive(Clone, Debug)]
    enum Step {
        All(BTreeMap<u8, Vec<(i32, Vec<i32>)>>),
        One(u8, Vec<(i32, Vec<i32>)>),
        Gone(u8),
        Minimum(u8, i32),
        /// Partitions of a topic to which broker 3 is being added.
        Reassigned(u8, Vec<i32>),
    }

    fn step() -> impl Strategy<Value = Step> {
        let part = || (0..4, proptest::sample::subsequence(vec![1, 2, 3], 0..=3));
        let parts = move || proptest::collection::vec(part(), 0..4);
        prop_oneof![
            proptest::collection::btree_map(0_u8..5, parts(), 0..5).prop_map(Step::All),
            (0_u8..5, parts()).prop_map(|(name, parts)| Step::One(name, parts)),
            (0_u8..5).prop_map(Step::Gone),
            (0_u8..5, 1..4).prop_map(|(name, min)| Step::Minimum(name, min)),
            (0_u8..5, proptest::sample::subsequence(vec![0, 1, 2], 0..=3))
                .prop_map(|(name, partitions)| Step::Reassigned(name, partitions)),
        ]
    }

    fn observation(step: &Step) -> Observation {
        let topics = |is_complete, topics, gone| {
            Observation::Topics(ObservedValue::new(
                Topics { is_complete, topics, gone },
                Time(1),
                Source::Metadata,
            ))
        };
        match step {
            Step::All(all) => {
                topics(true, all.iter().map(|(name, parts)| topic(*name, parts)).collect(), vec![])
            }
            Step::One(name, parts) => topics(false, vec![topic(*name, parts)], vec![]),
            Step::Gone(name) => topics(false, vec![], vec![format!("t{name}").into()]),
            Step::Minimum(name, min) => {
                let told =
                    TopicConfig { topic: format!("t{name}").into(), min_isr: Ok(*min), overrides: vec![] };
                Observation::Configs(ObservedValue::new(vec![told], Time(1), Source::Configs))
            }
            Step::Reassigned(name, partitions) => {
                let moving = |number: &i32| OngoingReassignment {
                    topic_partition: TopicPartition::new(format!("t{name}"), PartitionId(*number)),
                    adding: vec![NodeId(3)],
                    removing: Vec::new(),
                };
                let moving = Ok(partitions.iter().map(moving).collect());
                Observation::OngoingReassignment(ObservedValue::new(moving, Time(1), Source::Reassignments))
            }
        }
    }

    proptest! {
        /// Totals that are updated step by step equal those computed at the end.
        #[test]
        fn updated_totals_equal_recomputed_totals(steps in proptest::collection::vec(step(), 1..12)) {
            let mut cluster_state = ClusterState::default();
            for (index, step) in steps.iter().enumerate() {
                cluster_state.observe(observation(step));
                // Several responses may arrive between two frames.
                if index % 3 != 1 {
                    cluster_state.settle();
                }
            }
            cluster_state.settle();
            let mut anew = ClusterState {
                topics: cluster_state.topics.clone(),
                configs: cluster_state.configs.clone(),
                moving: cluster_state.moving.clone(),
                ..ClusterState::default()
            };
            anew.settle();
            prop_assert_eq!(&cluster_state.counts, &anew.counts);
            prop_assert_eq!(&cluster_state.loads, &anew.loads);
            prop_assert_eq!(&cluster_state.summaries, &anew.summaries);
            prop_assert_eq!(&cluster_state.partition_columns, &anew.partition_columns);
        }
    }
}

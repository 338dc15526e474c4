//! Criteria for the state of a partition, and the number of partitions in each state.
//!
//! The rules for under-replicated and below min ISR are in [`kr_health`], which all commands use.

use std::iter::Sum;

use kr_health::Replication;
pub use kr_health::{Health, MinIsr};
use kr_wire::ids::NodeId;

use crate::snapshot::{OngoingReassignment, Partition};

/// Criteria for the health of a partition besides its own state.
#[derive(Clone, Copy, Debug, Default)]
pub struct Criteria<'a> {
    /// `min.insync.replicas` of the topic, if known.
    pub min_isr: Option<MinIsr>,
    /// Reassignment in progress.
    pub reassignment: Option<&'a OngoingReassignment>,
    /// Brokers that have failed and cannot be replaced as leaders.
    pub lost_leaders: &'a [NodeId],
}

impl Criteria<'_> {
    /// Returns the replication state of a partition, including the replicas that are being added.
    pub fn replication<'a>(&'a self, partition: &Partition<'a>) -> Replication<'a> {
        let adding = self.reassignment.map_or(&[][..], |moving| &moving.adding[..]);
        let leader = partition.leader.filter(|id| !self.lost_leaders.contains(id));
        Replication { leader, replicas: partition.replicas, isr: partition.isr, adding }
    }

    /// Returns the state of a partition.
    pub fn health(&self, partition: &Partition<'_>) -> Health {
        Health::new(self.replication(partition), self.min_isr, self.reassignment.is_some())
    }
}

/// Number of partitions by state. A partition may count in several fields.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// All partitions.
    pub partitions: usize,
    /// Partitions with replicas missing from the ISR, except those that a reassignment adds.
    pub under_replicated: usize,
    /// Partitions without a leader, or with an ISR smaller than a known `min.insync.replicas`.
    pub under_min: usize,
    /// Partitions without a leader.
    pub offline: usize,
    /// Partitions whose leader is not the preferred replica.
    pub not_preferred: usize,
    /// Under-replicated partitions whose `min.insync.replicas` is unknown. They may be below it.
    pub unknown_min: usize,
}

impl Counts {
    /// Returns the number of partitions that have a leader and are below min ISR. The metric also counts the offline ones.
    pub fn online_below_min(self) -> usize {
        self.under_min.saturating_sub(self.offline)
    }

    /// Adds a partition to the counts.
    pub fn add(&mut self, partition: &Partition<'_>, criteria: &Criteria<'_>) {
        let replication = criteria.replication(partition);
        let is_under_replicated = replication.is_under_replicated();
        let is_under_min = replication.is_under_min(criteria.min_isr);
        self.partitions += 1;
        self.under_replicated += usize::from(is_under_replicated);
        self.under_min += usize::from(is_under_min == Some(true));
        self.offline += usize::from(replication.leader.is_none());
        self.not_preferred += usize::from(replication.is_not_preferred());
        self.unknown_min += usize::from(is_under_min.is_none() && is_under_replicated);
    }
}

impl Sum for Counts {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(Self::default(), |sum, counts| Self {
            partitions: sum.partitions + counts.partitions,
            under_replicated: sum.under_replicated + counts.under_replicated,
            under_min: sum.under_min + counts.under_min,
            offline: sum.offline + counts.offline,
            not_preferred: sum.not_preferred + counts.not_preferred,
            unknown_min: sum.unknown_min + counts.unknown_min,
        })
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::PartitionId;

    use super::*;

    fn nodes(ids: &[i32]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn min_isr(configured: i32) -> Option<MinIsr> {
        Some(MinIsr { configured, is_capped: true })
    }

    fn judged(leader: Option<i32>, isr: &[i32], min: Option<i32>) -> Health {
        let (replicas, isr) = (nodes(&[1, 2, 3]), nodes(isr));
        let leader = leader.map(NodeId);
        let partition = Partition { leader, epoch: None, replicas: &replicas, isr: &isr, offline: &[] };
        Criteria { min_isr: min.and_then(min_isr), ..Criteria::default() }.health(&partition)
    }

    #[test]
    fn worst_state_wins() {
        assert_eq!(judged(Some(1), &[1, 2, 3], Some(2)), Health::Well);
        assert_eq!(judged(Some(2), &[1, 2, 3], Some(2)), Health::NotPreferred);
        assert_eq!(judged(Some(2), &[2, 3], Some(2)), Health::UnderReplicated);
        assert_eq!(judged(Some(2), &[2], Some(2)), Health::UnderMin);
        assert_eq!(judged(None, &[2], Some(2)), Health::Offline);
    }

    #[test]
    fn unknown_min_isr_is_not_a_problem() {
        assert_eq!(judged(Some(2), &[2], None), Health::UnderReplicated);
    }

    /// Replicas, ISR, adding and removing replicas; expected state and number of under-replicated partitions.
    type Case<'a> = (&'a [i32], &'a [i32], &'a [i32], &'a [i32], Health, usize);

    #[test]
    fn replicas_that_are_being_added_are_not_missing() {
        let cases: [Case<'_>; 5] = [
            (&[4, 5, 1, 2], &[1, 2], &[4, 5], &[1, 2], Health::Reassigned, 0),
            (&[4, 5, 1, 2], &[1, 2, 4], &[4, 5], &[1, 2], Health::Reassigned, 0),
            // One of the old replicas is down.
            (&[4, 5, 1, 2], &[1], &[4, 5], &[1, 2], Health::UnderMin, 1),
            (&[1, 2, 3], &[1, 2], &[], &[3], Health::UnderReplicated, 1),
            (&[1, 2, 3], &[1, 2, 3], &[], &[3], Health::Reassigned, 0),
        ];
        for (replicas, isr, adding, removing, health, under_replicated) in cases {
            let (replicas, isr) = (nodes(replicas), nodes(isr));
            let leader = Some(NodeId(1));
            let partition = Partition { leader, epoch: None, replicas: &replicas, isr: &isr, offline: &[] };
            let topic_partition = TopicPartition::new("orders", PartitionId(0));
            let moving =
                OngoingReassignment { topic_partition, adding: nodes(adding), removing: nodes(removing) };
            let criteria = Criteria { min_isr: min_isr(2), reassignment: Some(&moving), lost_leaders: &[] };
            let mut counts = Counts::default();
            counts.add(&partition, &criteria);
            assert_eq!(criteria.health(&partition), health, "{isr:?} of {replicas:?}");
            assert_eq!(counts.under_replicated, under_replicated, "{isr:?} of {replicas:?}");
        }
    }

    #[test]
    fn partition_without_a_leader_is_below_min_isr() {
        let replicas = nodes(&[2]);
        let partition =
            Partition { leader: None, epoch: None, replicas: &replicas, isr: &replicas, offline: &[] };
        let mut counts = Counts::default();
        counts.add(&partition, &Criteria::default());
        assert_eq!(
            (counts.offline, counts.under_min, counts.under_replicated, counts.unknown_min),
            (1, 1, 0, 0)
        );
    }
}

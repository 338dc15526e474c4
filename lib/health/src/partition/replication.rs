//! Health of partitions as defined by Kafka. Does no I/O. All commands and the screen use these definitions.
//!
//! - Replicas that are being added by a reassignment do not count as missing (`Partition.isUnderReplicated`).
//! - A partition without a leader is below its minimum (`kafka-topics --under-min-isr-partitions`).
//! - Brokers of Kafka 3.7 and newer never require more replicas in sync than a partition has (KAFKA-15583).

use kr_kafka::profile::ClusterProfile;
use kr_kafka::rules::Rule;
use kr_wire::ids::NodeId;

use kr_client::cluster_view::Partition;

/// `min.insync.replicas` of a topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MinIsr {
    /// The configured value.
    pub configured: i32,
    /// True if brokers never require more replicas than a partition has.
    pub is_capped: bool,
}

impl MinIsr {
    /// Returns a configured value as a cluster applies it.
    pub fn new(configured: i32, profile: ClusterProfile) -> Self {
        Self { configured, is_capped: profile.follows(Rule::CapsMinIsr) }
    }

    /// Returns the minimum that brokers apply to a partition with this number of replicas.
    pub fn of(self, replicas: usize) -> i32 {
        let most = i32::try_from(replicas).unwrap_or(i32::MAX);
        if self.is_capped { self.configured.min(most) } else { self.configured }
    }
}

/// Leader and replicas of a partition.
#[derive(Clone, Copy, Debug)]
pub struct Replication<'a> {
    /// The leader, if it has one.
    pub leader: Option<NodeId>,
    /// All replicas, the preferred leader first.
    pub replicas: &'a [NodeId],
    /// In-sync replicas.
    pub isr: &'a [NodeId],
    /// Replicas that a reassignment is adding.
    pub adding: &'a [NodeId],
}

impl<'a> Replication<'a> {
    /// Creates the value from the metadata of a partition and the replicas that are being added.
    pub fn of(partition: &'a Partition, adding: &'a [NodeId]) -> Self {
        Self { leader: partition.leader, replicas: &partition.replicas, isr: &partition.isr, adding }
    }

    /// Returns true if another replica than the preferred one leads.
    pub fn is_not_preferred(self) -> bool {
        self.leader.zip(self.replicas.first()).is_some_and(|(leader, first)| leader != *first)
    }

    /// Returns the replicas that are not in sync, except those that are being added.
    pub fn missing(self) -> impl Iterator<Item = NodeId> + use<'a> {
        self.replicas.iter().copied().filter(move |id| !self.isr.contains(id) && !self.adding.contains(id))
    }

    /// Returns true if fewer replicas are in sync than the partition has, not counting those that are being added.
    pub fn is_under_replicated(self) -> bool {
        let wanted = self.replicas.iter().filter(|id| !self.adding.contains(id)).count();
        self.isr.len() < wanted
    }

    /// Returns true if writes with acks=all are rejected, or `None` if `min.insync.replicas` is unknown.
    pub fn is_under_min(self, min_isr: Option<MinIsr>) -> Option<bool> {
        if self.leader.is_none() {
            return Some(true);
        }
        self.spare(min_isr?).map(|spare| spare < 0)
    }

    /// Returns true if the number of in-sync replicas equals the minimum, so that one more failure stops writes with
    /// acks=all.
    pub fn is_at_min(self, min_isr: Option<MinIsr>) -> Option<bool> {
        self.spare(min_isr?).map(|spare| spare == 0)
    }

    /// Returns the number of in-sync replicas above the minimum; negative if there are fewer.
    fn spare(self, min_isr: MinIsr) -> Option<i64> {
        // Some hosted services list no replicas at all.
        if self.replicas.is_empty() {
            return None;
        }
        let in_sync = i64::try_from(self.isr.len()).ok()?;
        Some(in_sync - i64::from(min_isr.of(self.replicas.len())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[i32]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    #[test]
    fn replicas_that_are_being_added_are_not_missing() {
        for (replicas, isr, adding, missing, is_under_replicated) in [
            (&[1, 2, 3][..], &[1, 2, 3][..], &[][..], &[][..], false),
            (&[1, 2, 3], &[1, 2], &[], &[3], true),
            (&[4, 5, 1, 2], &[1, 2], &[4, 5], &[], false),
            (&[4, 5, 1, 2], &[1, 2, 4], &[4, 5], &[], false),
            (&[4, 5, 1, 2], &[1], &[4, 5], &[2], true),
        ] {
            let (replicas, isr, adding) = (nodes(replicas), nodes(isr), nodes(adding));
            let leader = Some(NodeId(1));
            let found = Replication { leader, replicas: &replicas, isr: &isr, adding: &adding };
            assert_eq!(found.missing().collect::<Vec<_>>(), nodes(missing), "{isr:?} of {replicas:?}");
            assert_eq!(found.is_under_replicated(), is_under_replicated, "{isr:?} of {replicas:?}");
        }
    }

    #[test]
    fn minimum_is_capped_by_the_replicas_of_each_partition() {
        let replicas = nodes(&[1, 2]);
        let below = |isr: &[i32], min_isr| {
            let isr = nodes(isr);
            let found = Replication { leader: Some(NodeId(1)), replicas: &replicas, isr: &isr, adding: &[] };
            (found.is_under_min(min_isr), found.is_at_min(min_isr))
        };
        let capped = MinIsr { configured: 3, is_capped: true };
        assert_eq!(below(&[1, 2], Some(capped)), (Some(false), Some(true)));
        assert_eq!(below(&[1], Some(capped)), (Some(true), Some(false)));
        assert_eq!(below(&[1, 2], Some(MinIsr { is_capped: false, ..capped })), (Some(true), Some(false)));
        assert_eq!(below(&[1], None), (None, None));
    }

    #[test]
    fn partition_without_a_leader_is_below_any_minimum() {
        let replicas = nodes(&[1]);
        let found = Replication { leader: None, replicas: &replicas, isr: &replicas, adding: &[] };
        assert_eq!(found.is_under_min(None), Some(true));
    }
}

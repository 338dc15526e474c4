//! The table of behaviours that differ between releases of Apache Kafka.

use crate::profile::{ClusterProfile, MetadataStore};
use crate::release::ReleaseLine;

/// Behaviour that only some clusters have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rule {
    /// A partition never needs more in-sync replicas than it has replicas.
    CapsMinIsr,
    /// Every reassignment waits until all its target replicas are in sync, and not only the new ones.
    MoveAwaitsAllReplicas,
    /// A reassignment to fewer replicas waits for all that remain.
    ShrinkAwaitsAllReplicas,
    /// The controller rejects a new replica on a broker that is down.
    RejectsMoveToDeadBroker,
    /// A reassignment that replaces another one starts from the original replicas.
    ReplacesMoveFromOrigin,
    /// The name of a deleted topic stays taken until all its brokers have deleted their replicas.
    DeletesInBackground,
    /// The server is known to check a request with `validate_only` without making the change. An unknown release is not.
    HonoursValidateOnly,
}

impl ClusterProfile {
    /// Returns true if the cluster has a behaviour. One of an unknown release is assumed to behave like the newest.
    pub fn follows(self, rule: Rule) -> bool {
        let since = |major, minor| self.release.is_none_or(|range| range.newest >= ReleaseLine(major, minor));
        let has_zookeeper = self.store == MetadataStore::ZooKeeper;

        match rule {
            // KAFKA-15583.
            Rule::CapsMinIsr => since(3, 7),
            // `KafkaController.isReassignmentComplete`. KRaft does so from KAFKA-15665 until KAFKA-19975.
            Rule::MoveAwaitsAllReplicas => has_zookeeper || since(3, 8) && !since(4, 3),
            // The same, but KAFKA-19975 keeps it.
            Rule::ShrinkAwaitsAllReplicas => has_zookeeper || since(3, 8),
            // `KafkaController.validateReplicas`.
            Rule::RejectsMoveToDeadBroker => has_zookeeper,
            // `ReplicaAssignment.reassignTo`.
            Rule::ReplacesMoveFromOrigin => has_zookeeper,
            // `TopicDeletionManager`.
            Rule::DeletesInBackground => has_zookeeper,
            // KAFKA-13324 and KAFKA-13861. Kafka 3.2.1 has both fixes, but cannot be told from 3.2.0.
            Rule::HonoursValidateOnly => {
                has_zookeeper || self.release.is_some_and(|range| range.oldest >= ReleaseLine(3, 3))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_zookeeper_and_recent_kraft_honour_validate_only() {
        let honours = |store, release| ClusterProfile::new(store, release).follows(Rule::HonoursValidateOnly);

        assert!(honours(MetadataStore::ZooKeeper, "2.8") && honours(MetadataStore::KRaft, "3.3"));
        assert!(!honours(MetadataStore::KRaft, "3.2") && !honours(MetadataStore::KRaft, ""));
        assert!(!honours(MetadataStore::Undisclosed, ""));
    }

    #[test]
    fn kraft_awaits_all_replicas_only_in_some_releases() {
        for (release, awaits_all) in
            [("3.7", false), ("3.8", true), ("4.2", true), ("4.3", false), ("4.4+", false)]
        {
            let profile = ClusterProfile::new(MetadataStore::KRaft, release);
            assert_eq!(profile.follows(Rule::MoveAwaitsAllReplicas), awaits_all, "{release}");
        }
    }
}

//! Replication between brokers that run, and the partitions that it affects.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::TopicPartition;
use kr_kafka::finding::Severity;
use kr_wire::ids::NodeId;

use crate::cause::Cause;
use crate::check_id::CheckId;
use crate::facts::Facts;
use crate::kind::CauseKind;
use crate::partition::{MinIsr, Replication};

/// Checks whose findings about a partition follow from the cause that affects it.
const PARTITION_CHECKS: [CheckId; 5] = [
    CheckId::Offline,
    CheckId::UnderMinIsr,
    CheckId::AtMinIsr,
    CheckId::UnderReplicated,
    CheckId::StalledReassignment,
];

/// Two brokers, one of which copies from the other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Link {
    pub follower: NodeId,
    pub leader: NodeId,
}

/// Links by their state. One can be in sync for some partitions, and lag for others.
#[derive(Default)]
pub(crate) struct Links<'a> {
    pub lagging: BTreeMap<Link, Vec<JudgedPartition<'a>>>,
    pub in_sync: BTreeSet<Link>,
}

/// Cause with the lagging links that it explains.
pub(crate) struct Explained {
    pub cause: Cause,
    pub links: Vec<Link>,
}

impl Links<'_> {
    pub fn explain(&self, cause: Cause, is_explained: impl Fn(&Link) -> bool) -> Explained {
        Explained { cause, links: self.lagging.keys().copied().filter(is_explained).collect() }
    }
}

/// Partition with everything that decides its health.
#[derive(Clone)]
pub(crate) struct JudgedPartition<'a> {
    pub name: TopicPartition,
    pub replication: Replication<'a>,
    pub min_isr: Option<MinIsr>,
}

impl JudgedPartition<'_> {
    /// Adds the partition to the effects of a cause, unless it is among them. The cause becomes an error if it stops writes.
    pub fn count_for(&self, cause: &mut Cause, facts: &Facts) {
        let is_new = cause.scope.add(&self.name);
        if !is_new {
            return;
        }
        let has_partition_checks = cause.scope.checks.contains(&CheckId::Offline);
        if !has_partition_checks {
            cause.scope.checks.extend(PARTITION_CHECKS);
        }

        let replication = self.replication;
        if let Some(leader) = replication.leader
            && !facts.is_offline(replication.leader)
        {
            let is_leader_silent =
                cause.scope.nodes.contains(&leader) && facts.unreachable.contains_key(&leader);
            cause.effects.silent_leader += usize::from(is_leader_silent);
            if self.may_lack_replicas_due_to(cause) {
                cause.effects.under_min_isr +=
                    usize::from(replication.is_under_min(self.min_isr) == Some(true));
                cause.effects.under_replicated += usize::from(replication.is_under_replicated());
            }
        } else {
            cause.effects.offline += 1;
            cause.effects.offline_under_replicated +=
                usize::from(replication.is_under_replicated() && self.may_lack_replicas_due_to(cause));
        }
        if self.reassignment_waits_for(&cause.scope.nodes, facts) {
            cause.effects.stalled_reassignments += 1;
        }

        if cause.effects.stops_writes() {
            cause.severity = Severity::Error;
        }
    }

    /// Returns false for the outage of a broker that is still in the ISR. It is not the reason why others are missing.
    fn may_lack_replicas_due_to(&self, cause: &Cause) -> bool {
        let is_node_outage = cause.kind.is_outage() && cause.kind != CauseKind::QuorumLost;
        !is_node_outage || cause.scope.nodes.iter().any(|id| !self.replication.isr.contains(id))
    }

    /// Returns true if a reassignment of the partition waits for one of these nodes to join the ISR.
    fn reassignment_waits_for(&self, nodes: &BTreeSet<NodeId>, facts: &Facts) -> bool {
        let Some(moving) = facts.under_way.get(&self.name) else { return false };
        moving
            .awaited(facts.profile)
            .iter()
            .any(|id| nodes.contains(id) && !self.replication.isr.contains(id))
    }
}

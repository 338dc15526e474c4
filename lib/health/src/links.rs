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
        if !cause.scope.add(&self.name) {
            return;
        }
        if !cause.scope.checks.contains(&CheckId::Offline) {
            cause.scope.checks.extend(PARTITION_CHECKS);
        }

        let replication = self.replication;
        let nodes = &cause.scope.nodes;
        // A silent broker that is still in the ISR is not the reason why others are missing.
        let is_still_in_sync = cause.kind.is_outage()
            && cause.kind != CauseKind::QuorumLost
            && nodes.iter().all(|id| replication.isr.contains(id));

        let effects = &mut cause.effects;
        match replication.leader {
            None => effects.offline += 1,
            Some(id) if nodes.contains(&id) && facts.unreachable.contains_key(&id) => {
                effects.silent_leader += 1
            }
            Some(_) => {}
        }
        if replication.leader.is_some() && !is_still_in_sync {
            effects.under_min_isr += usize::from(replication.is_under_min(self.min_isr) == Some(true));
            effects.under_replicated += usize::from(replication.is_under_replicated());
        }

        let moving = facts.under_way.as_ref().and_then(|all| all.get(&self.name));
        let awaited = moving.map(|moving| moving.awaited(facts.profile)).unwrap_or_default();
        let stalls_reassignment =
            awaited.iter().any(|id| nodes.contains(id) && !replication.isr.contains(id));
        effects.stalled_reassignments += usize::from(stalls_reassignment);

        if effects.stops_writes() {
            cause.severity = Severity::Error;
        }
    }
}

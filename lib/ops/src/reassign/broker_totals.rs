//! Replicas, preferred leaders and bytes of each broker, before and after a plan. All topics count, also those that the
//! plan leaves alone.

use std::collections::BTreeMap;

use kr_maps::CollectMap;
use kr_wire::ids::NodeId;
use schemars::JsonSchema;
use serde::Serialize;

use super::plan::{Move, PlanCluster};

/// Effect of a plan on one broker.
#[derive(Debug, Serialize, JsonSchema)]
pub struct BrokerEffect {
    /// Id of the broker.
    pub broker: i32,
    /// Rack of the broker, if configured.
    pub rack: Option<String>,
    /// Totals before the plan, once the reassignments in progress have ended.
    pub before: BrokerTotals,
    /// Totals after the plan.
    pub after: BrokerTotals,
}

/// Totals over the partitions of a broker.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BrokerTotals {
    /// Number of replicas.
    pub replicas: u64,
    /// Number of partitions whose preferred leader it is.
    pub leaders: u64,
    /// Size of the replicas in bytes; null if one of the sizes is unknown.
    pub bytes: Option<u64>,
}

impl Default for BrokerTotals {
    fn default() -> Self {
        Self { replicas: 0, leaders: 0, bytes: Some(0) }
    }
}

/// Returns the effect of the moves on each broker, in the order of their ids.
pub fn broker_effects(plan_cluster: &PlanCluster, moves: &[Move]) -> Vec<BrokerEffect> {
    let planned = moves.iter().map(|change| (&change.partition, &change.to)).collect_map();
    let mut before = BTreeMap::new();
    let mut after = BTreeMap::new();
    for (name, partition) in &plan_cluster.partitions {
        let target = planned.get(name).copied().unwrap_or(&partition.replicas);
        add_partition(&mut before, &partition.replicas, partition.bytes);
        add_partition(&mut after, target, partition.bytes);
    }

    let effects = plan_cluster.brokers.iter().map(|(id, broker)| BrokerEffect {
        broker: id.0,
        rack: broker.rack.clone(),
        before: before.remove(id).unwrap_or_default(),
        after: after.remove(id).unwrap_or_default(),
    });
    effects.collect()
}

fn add_partition(brokers: &mut BTreeMap<NodeId, BrokerTotals>, replicas: &[NodeId], bytes: Option<u64>) {
    for (position, id) in replicas.iter().enumerate() {
        let totals = brokers.entry(*id).or_default();
        totals.replicas += 1;
        totals.leaders += u64::from(position == 0);
        totals.bytes = totals.bytes.zip(bytes).map(|(sum, more)| sum.saturating_add(more));
    }
}

#[cfg(test)]
mod tests {
    use kr_client::admin::TopicPartition;
    use kr_wire::ids::PartitionId;

    use super::*;
    use crate::reassign::plan::{PlanBroker, PlanPartition};

    #[test]
    fn size_of_a_broker_is_unknown_only_while_it_has_a_replica_of_unknown_size() {
        let name = |index| TopicPartition::new("t", PartitionId(index));
        let on_first = |bytes| PlanPartition { replicas: vec![NodeId(1)], isr: Vec::new(), bytes };
        let plan_cluster = PlanCluster {
            brokers: [1, 2, 3].map(|id| (NodeId(id), PlanBroker::default())).into(),
            partitions: [(name(0), on_first(Some(10))), (name(1), on_first(None))].into(),
            ..PlanCluster::default()
        };
        let change = Move { partition: name(1), from: vec![NodeId(1)], to: vec![NodeId(2)], bytes: None };

        let effects = broker_effects(&plan_cluster, &[change]);

        let bytes: Vec<_> = effects.iter().map(|effect| (effect.before.bytes, effect.after.bytes)).collect();
        assert_eq!(bytes, [(None, Some(10)), (Some(0), None), (Some(0), Some(0))]);
    }
}

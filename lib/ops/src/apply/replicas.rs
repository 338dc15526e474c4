//! Plans the moves that give topics the replication factor or the assignment of a file, like `kr topic set-rf`.

use std::collections::BTreeMap;

use kr_client::admin::TopicPartition;
use kr_wire::ids::PartitionId;

use crate::error::OpsError;
use crate::manifest::plan::Change;
use crate::reassign::plan::{Move, PlanCluster};
use crate::reassign::requested::{self, remaining_moves, to_factors};
use crate::topic_creation::nodes;

/// Returns the moves for the partitions that exist now.
pub fn moves(changes: &[Change], plan_cluster: &PlanCluster) -> Result<Vec<Move>, OpsError> {
    let mut assigned = BTreeMap::new();
    for change in changes {
        let Change::SetReplicas { topic, after, .. } = change else { continue };
        for (index, replicas) in (0..).zip(nodes(&after.assignment)) {
            let partition = TopicPartition::new(topic.as_str(), PartitionId(index));
            if plan_cluster.partitions.contains_key(&partition) {
                assigned.insert(partition, replicas.into());
            }
        }
    }
    requested::check(&assigned, plan_cluster)?;
    Ok([
        remaining_moves(&assigned, plan_cluster, &BTreeMap::new()),
        to_factors(changes.iter().filter_map(factor), plan_cluster)?,
    ]
    .concat())
}

/// Returns the topic and its new replication factor, unless the change names the brokers.
pub(super) fn factor(change: &Change) -> Option<(String, usize)> {
    let Change::SetReplicas { topic, after, .. } = change else { return None };
    let factor = after.replication_factor?;
    after.assignment.is_empty().then(|| (topic.clone(), factor.unsigned_abs().into()))
}

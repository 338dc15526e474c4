//! Plans the moves that give topics the replication factor or the assignment of a file, like `kr topic set-rf`.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::{Reassignment, TopicPartition};
use kr_client::cluster_view::Partition;
use kr_maps::CollectMap;
use kr_wire::ids::PartitionId;

use crate::error::OpsError;
use crate::manifest::Topic;
use crate::manifest::plan::Change;
use crate::reassign::ids;
use crate::reassign::plan::{Move, PlanCluster};
use crate::reassign::requested::{self, remaining_moves, to_factors};
use crate::topic::lookup::existing_topics;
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

/// Returns a change for each wanted topic that is still on its way to its replicas. A comparison takes it for done.
pub async fn unfinished(client: &Client, wanted: &BTreeMap<String, Topic>) -> Result<Vec<Change>, OpsError> {
    // Without the right to list moves, this user cannot have started any.
    let under_way = client.without_gaps(client.list_reassignments(None)).await.unwrap_or_default();
    let own = under_way.iter().filter(|(name, moving)| leads_to(wanted, name, moving));
    let mut names: Vec<&str> = own.map(|(name, _)| &*name.topic).collect();
    names.dedup();
    if names.is_empty() {
        return Ok(Vec::new());
    }

    let mut changes = Vec::new();
    for (name, topic) in existing_topics(client, &names).await? {
        let origin = |partition: &Partition| {
            let moving = under_way.get(&TopicPartition::new(name.as_str(), partition.id));
            ids(&moving.map_or_else(|| partition.replicas.clone(), Reassignment::origin))
        };
        let before = Topic::assigned(topic.partitions.iter().map(origin).collect());
        changes.push(Change::SetReplicas { before, after: wanted[&name].clone(), topic: name });
    }
    Ok(changes)
}

/// Returns the topics whose replicas these changes set.
pub fn wanted_by(changes: &[Change]) -> BTreeMap<String, Topic> {
    let wanted = |change: &Change| match change {
        Change::SetReplicas { topic, after, .. } => Some((topic.clone(), after.clone())),
        _ => None,
    };
    changes.iter().filter_map(wanted).collect_map()
}

/// Returns true if a running move gives a partition the brokers of a file, or its number of replicas.
pub(super) fn leads_to(
    wanted: &BTreeMap<String, Topic>,
    name: &TopicPartition,
    moving: &Reassignment,
) -> bool {
    let Some(wanted) = wanted.get(&*name.topic) else { return false };
    let target = ids(&moving.target());
    if wanted.assignment.is_empty() {
        let factor = wanted.replication_factor.map(|factor| usize::from(factor.unsigned_abs()));
        return factor == Some(target.len()) && moving.adding.len() != moving.removing.len();
    }
    usize::try_from(name.partition.0).is_ok_and(|index| wanted.assignment.get(index) == Some(&target))
}

/// Returns the topic and its new replication factor, unless the change names the brokers.
pub(super) fn factor(change: &Change) -> Option<(String, usize)> {
    let Change::SetReplicas { topic, after, .. } = change else { return None };
    let factor = after.replication_factor?;
    after.assignment.is_empty().then(|| (topic.clone(), factor.unsigned_abs().into()))
}

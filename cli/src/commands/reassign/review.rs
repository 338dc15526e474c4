//! Checks, warnings and risk of a change of replicas. All commands that reassign partitions use this module, so that
//! the same moves get the same treatment: `kr reassign run`, `kr topic set-rf` and `kr undo apply`.

use std::collections::BTreeMap;

use kr_client::admin::{Reassignment, TopicPartition};
use kr_client::health::{AddedReplicas, Replication};
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use super::move_row::CostRow;
use super::throttle;
use crate::commands::prelude::*;
use crate::commands::topic::measure;
use crate::commands::topic::min_isr::{PlannedReplication, warn_of_too_few_replicas};
use crate::plan::{Move, PlanCluster, PlanPartition, RequestedReplicas, cost};

/// Moves with the state of the cluster before them.
pub struct PlannedMoves<'a> {
    /// Moves to execute.
    pub moves: &'a [Move],
    /// Brokers and partitions.
    pub plan_cluster: &'a PlanCluster,
    /// Reassignments in progress.
    pub under_way: &'a BTreeMap<TopicPartition, Reassignment>,
    /// Maximum rate per broker in bytes per second.
    pub throttle: Option<u64>,
}

impl PlannedMoves<'_> {
    /// Prints the warnings and returns the plan of the change. Fails if this user may not set the throttle.
    pub async fn review(&self, client: &Client, context: &mut Context) -> Result<Plan<'static>, CliError> {
        if let Some(rate) = self.throttle {
            throttle::check_rights(client, &throttle::limits(self.moves, rate)).await?;
        }
        warn_of_fewer_replicas(client, self.moves, context).await;
        Ok(Plan {
            action: format!("reassign {}", counted(self.moves.len(), "partition")),
            operations: match self.throttle {
                Some(_) => &[Operation::REASSIGN, Operation::BROKER_CONFIG, Operation::TOPIC_CONFIG],
                None => &[Operation::REASSIGN],
            },
            risk: if self.moves.iter().any(|change| self.loses_copies(change)) {
                Risk::Lossy
            } else {
                Risk::Careful
            },
            effects: self.effects(),
            targets: self.moves.iter().map(|change| change.partition.to_string()).collect(),
            partitions: self.moves.len(),
        })
    }

    /// Returns the number of reassignments in progress that the moves replace with another one.
    pub fn replaced(&self) -> usize {
        let replaces = |change: &&Move| {
            self.under_way.get(&change.partition).is_some_and(|moving| moving.target() != change.to)
        };
        self.moves.iter().filter(replaces).count()
    }

    fn is_dead(&self, node: NodeId) -> bool {
        !self.plan_cluster.brokers.get(&node).is_some_and(|broker| broker.is_usable)
    }

    /// Returns true if a move deletes a replica that is in use, or leaves a single one. Giving up a replica that is dead
    /// and out of sync loses nothing.
    fn loses_copies(&self, change: &Move) -> bool {
        let isr =
            self.plan_cluster.partitions.get(&change.partition).map_or(&[][..], |partition| &partition.isr);
        change.removing().any(|node| change.to.len() == 1 || !self.is_dead(node) || isr.contains(&node))
    }

    fn effects(&self) -> Vec<String> {
        let costs = CostRow::from(&cost(self.moves));
        let mut effects = vec![costs.line()];
        effects.extend(costs.lines());
        let removed: Vec<NodeId> = self.moves.iter().flat_map(Move::removing).collect();
        if !removed.is_empty() {
            let dead = removed.iter().filter(|node| self.is_dead(**node)).count();
            effects.push(format!(
                "{} deleted, {dead} of them on dead brokers",
                counted(removed.len(), "replica")
            ));
        }
        let count = |is: fn(&Move) -> bool| self.moves.iter().filter(|change| is(change)).count();
        for (what, partitions) in [
            ("different preferred leader for", count(|change| change.from.first() != change.to.first())),
            ("more replicas for", count(|change| change.to.len() > change.from.len())),
            ("fewer replicas for", count(|change| change.to.len() < change.from.len())),
            ("under-replicated now:", self.under_replicated()),
        ] {
            if partitions > 0 {
                effects.push(format!("{what} {}", counted(partitions, "partition")));
            }
        }
        match self.throttle {
            Some(rate) => {
                effects.push(format!("throttled to {}/s per broker", human_bytes(rate)));
                effects.extend(
                    costs.seconds_at(rate).map(|seconds| format!("takes at least {seconds} s at that rate")),
                );
            }
            None if costs.is_large() => effects.push("not throttled, which can slow down clients".to_owned()),
            None => {}
        }
        effects
    }

    /// Counts partitions with replicas that are missing from the ISR.
    fn under_replicated(&self) -> usize {
        let added = AddedReplicas::from(self.under_way);
        let is_sick = |(name, partition): &(&TopicPartition, &PlanPartition)| {
            let adding = added.of(&name.topic, name.partition);
            let (replicas, isr) = (&partition.replicas, &partition.isr);
            Replication { leader: None, replicas, isr, adding }.is_under_replicated()
        };
        self.plan_cluster.partitions.iter().filter(is_sick).count()
    }
}

/// Warns of partitions that lose redundancy: they keep a single replica, or fewer than `min.insync.replicas`.
pub async fn warn_of_fewer_replicas(client: &Client, moves: &[Move], context: &mut Context) {
    let shrinking = || moves.iter().filter(|change| change.to.len() < change.from.len());
    let mut fewest: BTreeMap<&str, usize> = BTreeMap::new();
    for change in shrinking() {
        let replicas = fewest.entry(&change.partition.topic).or_insert(usize::MAX);
        *replicas = change.to.len().min(*replicas);
    }
    let min_isr = measure::min_isr_by_name(client, fewest.keys().copied()).await;
    let planned = min_isr.into_iter().filter_map(|(topic, min_isr)| {
        Some(PlannedReplication {
            replicas: *fewest.get(topic.as_str())?,
            min_isr: min_isr.configured,
            topic,
        })
    });
    warn_of_too_few_replicas(context, planned);
    let single = shrinking().filter(|change| change.to.len() == 1).count();
    if single > 0 {
        let partitions = counted(single, "partition");
        context.warn(&format!(
            "warning: {partitions} would have a single replica: a failed disk loses the records"
        ));
    }
}

/// Warns that this number of partitions is being reassigned, so that both their old and their new replicas count.
pub fn warn_of_ongoing(partitions: usize, context: &mut Context) {
    if partitions > 0 {
        let partitions = counted(partitions, "partition");
        context.warn(&format!("warning: {partitions} already being reassigned: see `kr reassign status`"));
    }
}

/// Returns an error for missing partitions and brokers before anything is changed.
pub fn check(
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    plan_cluster: &PlanCluster,
) -> Result<(), CliError> {
    let refused = |message: String| CliError::new(Kind::Failed, message);
    for (name, wanted) in wanted {
        if !plan_cluster.partitions.contains_key(name) {
            return Err(refused(format!("the plan moves {name}, which does not exist"))
                .hint("create a new plan, or remove the topic from it"));
        }
        for node in &wanted.replicas {
            match plan_cluster.brokers.get(node) {
                None => {
                    return Err(refused(format!(
                        "the plan puts {name} on broker {node}, which does not exist"
                    ))
                    .hint("list the brokers with `kr cluster nodes`"));
                }
                Some(broker)
                    if !broker.is_usable && !plan_cluster.partitions[name].replicas.contains(node) =>
                {
                    return Err(refused(format!("the plan puts {name} on broker {node}, which is down"))
                        .hint("start it, or create a plan without it"));
                }
                Some(_) => {}
            }
        }
    }
    Ok(())
}

/// Returns the remaining moves. While a partition is being reassigned, it has the replicas of both assignments.
pub fn remaining_moves(
    wanted: &BTreeMap<TopicPartition, RequestedReplicas>,
    plan_cluster: &PlanCluster,
    under_way: &BTreeMap<TopicPartition, Reassignment>,
) -> Vec<Move> {
    let change = |(name, wanted): (&TopicPartition, &RequestedReplicas)| {
        let now = &plan_cluster.partitions[name];
        let started = under_way.get(name).filter(|moving| moving.target() == wanted.replicas);
        Move {
            partition: name.clone(),
            from: started.map_or_else(|| now.replicas.clone(), Reassignment::origin),
            to: wanted.replicas.clone(),
            bytes: now.bytes,
        }
    };
    let moves = wanted.iter().map(change);
    moves
        .filter(|change| change.from != change.to || !wanted[&change.partition].directories.is_empty())
        .collect()
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;

    use super::*;

    #[test]
    fn current_reassignment_keeps_its_original_replicas() {
        let nodes = |ids: &[i32]| ids.iter().copied().map(NodeId).collect::<Vec<_>>();
        let partition = TopicPartition::new("orders", PartitionId(0));
        let now = PlanPartition { replicas: nodes(&[3, 4, 1, 2]), isr: nodes(&[1, 2]), bytes: None };
        let plan_cluster =
            PlanCluster { partitions: [(partition.clone(), now)].into(), ..PlanCluster::default() };
        let moving =
            Reassignment { replicas: nodes(&[3, 4, 1, 2]), adding: nodes(&[3, 4]), removing: nodes(&[1, 2]) };
        let under_way = BTreeMap::from([(partition.clone(), moving)]);
        let from = |to: &[i32]| {
            let wanted = RequestedReplicas { replicas: nodes(to), directories: BTreeMap::new() };
            remaining_moves(&[(partition.clone(), wanted)].into(), &plan_cluster, &under_way).remove(0).from
        };
        assert_eq!(from(&[3, 4]), nodes(&[1, 2]));
        assert_eq!(from(&[3, 5]), nodes(&[3, 4, 1, 2]));
    }
}

//! Warnings and risk of a change of replicas. All commands that reassign partitions use this module, so that
//! the same moves get the same treatment: `kr reassign run`, `kr topic set-rf` and `kr undo apply`.

use std::collections::BTreeMap;

use kr_client::Client;
use kr_client::admin::{Reassignment, TopicPartition};
use kr_client::health::{AddedReplicas, Replication};
use kr_client::safety::Operation;
use kr_text::count::counted;
use kr_text::size::human_bytes;
use kr_wire::ids::NodeId;

use super::min_isr::{PlannedReplication, warn_of_too_few_replicas};
use crate::change::{Plan, Risk};
use crate::error::OpsError;
use crate::observer::Observer;
use crate::reassign::cost::CostSummary;
use crate::reassign::plan::{Move, PlanCluster, PlanPartition, cost};
use crate::reassign::throttle;
use crate::topic::measure;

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
    /// Reports the warnings and returns the plan of the change. Fails if this user may not set the throttle.
    pub async fn review(
        &self,
        client: &Client,
        observer: &mut dyn Observer,
    ) -> Result<Plan<'static>, OpsError> {
        if let Some(rate) = self.throttle {
            throttle::check_rights(client, &throttle::limits(self.moves, rate)).await?;
        }
        warn_of_fewer_replicas(client, self.moves, observer).await;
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
        let costs = CostSummary::from(&cost(self.moves));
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
pub async fn warn_of_fewer_replicas(client: &Client, moves: &[Move], observer: &mut dyn Observer) {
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
    warn_of_too_few_replicas(observer, planned);
    let single = shrinking().filter(|change| change.to.len() == 1).count();
    if single > 0 {
        let partitions = counted(single, "partition");
        observer.warn(format!("{partitions} would have a single replica: a failed disk loses the records"));
    }
}

/// Warns that this number of partitions is being reassigned, so that both their old and their new replicas count.
pub fn warn_of_ongoing(partitions: usize, observer: &mut dyn Observer) {
    if partitions > 0 {
        let partitions = counted(partitions, "partition");
        observer.warn(format!("{partitions} already being reassigned: see `kr reassign status`"));
    }
}

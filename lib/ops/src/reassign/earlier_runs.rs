//! The way back of moves: their original replicas, in their order.
//!
//! Kafka forgets that order as soon as a move starts, and with it the preferred leader. So a run writes it to the journal
//! before its first request. On another machine, only a plan file of `kr` has it.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::admin::{Reassignment, TopicPartition};
use kr_client::journal::{JournalEntry, Outcome};
use kr_client::undo::UndoData;
use kr_maps::CollectMap;
use kr_wire::ids::NodeId;

use super::plan::{Move, PlanCluster, RequestedReplicas};
use super::requested::remaining_moves;
use super::{nodes, partition_of};
use crate::change::ReplicaMoves;

/// Latest move of each partition in the journal of a cluster.
#[derive(Debug, Default)]
pub struct EarlierRuns(BTreeMap<TopicPartition, RecordedMove>);

#[derive(Debug)]
struct RecordedMove {
    entry_id: String,
    from: Vec<NodeId>,
    to: Vec<NodeId>,
    throttle: Option<u64>,
    /// True if the run has neither succeeded nor been undone.
    is_unfinished: bool,
}

/// Part of a plan that earlier runs have begun. The undo of the run that resumes the plan covers it too.
#[derive(Clone, Debug, Default)]
pub struct EarlierPart {
    /// Moves that are running or done.
    pub moves: BTreeMap<TopicPartition, Move>,
    /// Throttle with which they were started, if it is known.
    pub throttle: Option<u64>,
    /// True if one of them is running.
    pub is_running: bool,
    /// Number of running moves for which the original order of the replicas is unknown.
    pub unknown_orders: usize,
}

impl EarlierRuns {
    /// Finds the moves in the journal, whose entries are ordered from old to new.
    pub fn from_journal(entries: &[JournalEntry], cluster: Option<&str>) -> Self {
        let mut moves = BTreeMap::new();
        for entry in entries.iter().filter(|entry| entry.begun.cluster_id.as_deref() == cluster) {
            let Some(ended) = &entry.ended else { continue };
            let is_unfinished = entry.undone_by.is_none() && ended.outcome != Outcome::Done;
            for part in ended.undo.iter().flat_map(UndoData::parts) {
                let UndoData::Assignment { partitions, throttle } = part else { continue };
                for replicas in partitions {
                    let recorded = RecordedMove {
                        entry_id: entry.id.clone(),
                        from: nodes(&replicas.before),
                        to: nodes(&replicas.after),
                        throttle: *throttle,
                        is_unfinished,
                    };
                    moves.insert(partition_of(replicas), recorded);
                }
            }
        }
        Self(moves)
    }

    /// Gives the running moves of a plan their original replicas, and adds the part that earlier runs have begun.
    pub fn resume(&self, step: &mut ReplicaMoves, under_way: &BTreeMap<TopicPartition, Reassignment>) {
        let mut part = EarlierPart::default();
        for change in &mut step.moves {
            let name = &change.partition;
            if let Some(moving) = under_way.get(name).filter(|moving| moving.target() == change.to) {
                let origin = self.origin(name, moving, step.requested.get(name));
                part.unknown_orders += usize::from(origin.is_none() && change.from.len() > 1);
                change.from = origin.unwrap_or_else(|| moving.origin());
                part.moves.insert(name.clone(), change.clone());
                part.is_running = true;
            }
        }

        let remaining = step.moves.iter().filter(|change| change.from != change.to);
        let remaining: BTreeSet<_> = remaining.map(|change| &change.partition).collect();
        for (name, wanted) in &step.requested {
            let recorded = self.to(name, &wanted.replicas);
            let from = match recorded {
                Some(recorded) => recorded.is_unfinished.then(|| recorded.from.clone()),
                None => wanted.planned_from.clone().filter(|_| part.is_running),
            };
            if let Some(from) = from.filter(|_| !remaining.contains(name)) {
                let done = Move { partition: name.clone(), from, to: wanted.replicas.clone(), bytes: None };
                part.moves.insert(name.clone(), done);
            }
            if part.moves.contains_key(name) {
                part.throttle = part.throttle.or(recorded.and_then(|recorded| recorded.throttle));
            }
        }
        step.earlier = part;
    }

    /// Adds the running moves that a repeated command has no need to start again, so that they get its throttle, and it
    /// waits for them. `is_own` selects them.
    pub fn add_running(
        &self,
        step: &mut ReplicaMoves,
        cluster: &PlanCluster,
        is_own: impl Fn(&TopicPartition, &Reassignment) -> bool,
    ) {
        let under_way = &cluster.reassignments.under_way;
        let replaced = step.partitions();
        let running =
            under_way.iter().filter(|(name, moving)| is_own(name, moving) && !replaced.contains(name));
        step.requested = running.map(|(name, moving)| (name.clone(), moving.target().into())).collect_map();

        step.moves.extend(remaining_moves(&step.requested, cluster, under_way));
        self.resume(step, under_way);
    }

    /// Returns the original replicas of running moves in their order, as far as that is known.
    pub fn origins(
        &self,
        under_way: &BTreeMap<TopicPartition, Reassignment>,
        plan: &BTreeMap<TopicPartition, RequestedReplicas>,
    ) -> BTreeMap<TopicPartition, Vec<NodeId>> {
        let origins =
            under_way.iter().map(|(name, moving)| (name, self.origin(name, moving, plan.get(name))));
        origins.filter_map(|(name, origin)| Some((name.clone(), origin?))).collect_map()
    }

    /// Returns the id of the journal entry that has started one of these moves together with others.
    pub fn larger_run(&self, under_way: &BTreeMap<TopicPartition, Reassignment>) -> Option<&str> {
        let mut recorded = under_way.iter().filter_map(|(name, moving)| self.to(name, &moving.target()));
        let id = &recorded.next()?.entry_id;
        let has_others =
            self.0.iter().any(|(name, other)| other.entry_id == *id && !under_way.contains_key(name));
        has_others.then_some(id)
    }

    fn origin(
        &self,
        name: &TopicPartition,
        moving: &Reassignment,
        planned: Option<&RequestedReplicas>,
    ) -> Option<Vec<NodeId>> {
        let target = moving.target();
        let recorded = self.to(name, &target).map(|recorded| recorded.from.clone());
        let planned = planned.filter(|planned| planned.replicas == target);
        let mut known = recorded.into_iter().chain(planned.and_then(|planned| planned.planned_from.clone()));
        known.find(|replicas| has_same_brokers(replicas, &moving.origin()))
    }

    /// Returns the latest move of a partition if it has this target.
    fn to(&self, name: &TopicPartition, target: &[NodeId]) -> Option<&RecordedMove> {
        self.0.get(name).filter(|recorded| recorded.to == target)
    }
}

/// Returns the partitions that a change moves, also in waves that have not started.
pub fn planned_partitions(entry: &JournalEntry) -> BTreeSet<TopicPartition> {
    let parts = entry.ended.iter().flat_map(|ended| &ended.undo).flat_map(UndoData::parts);
    let moved = parts.flat_map(|part| match part {
        UndoData::Assignment { partitions, .. } => partitions.as_slice(),
        _ => &[],
    });
    moved.map(partition_of).collect()
}

/// Returns true if two lists of replicas differ at most in their order.
pub(crate) fn has_same_brokers(one: &[NodeId], other: &[NodeId]) -> bool {
    one.len() == other.len() && one.iter().all(|id| other.contains(id))
}

#[cfg(test)]
mod tests {
    use kr_client::journal::{ChangeEnd, ChangeStart};
    use kr_client::undo::ReplicasBefore;
    use kr_wire::ids::PartitionId;

    use super::*;

    fn partition(id: i32) -> TopicPartition {
        TopicPartition::new("orders", PartitionId(id))
    }

    /// Returns the entry of a run that moves the partitions 0 and 1 from `before` to the brokers 1 and 2.
    fn run(cluster: &str, before: &[i32], outcome: Outcome) -> JournalEntry {
        let moved = |partition| ReplicasBefore {
            topic: "orders".to_owned(),
            partition,
            before: before.to_vec(),
            after: vec![1, 2],
        };
        let undo = Some(UndoData::Assignment { partitions: vec![moved(0), moved(1)], throttle: Some(7) });
        let begun = ChangeStart {
            at: String::new(),
            user: None,
            context: None,
            bootstrap: Vec::new(),
            servers: Vec::new(),
            cluster_id: Some(cluster.to_owned()),
            action: String::new(),
            operations: Vec::new(),
            targets: Vec::new(),
            topic_ids: BTreeMap::new(),
        };
        let ended = Some(ChangeEnd { at: String::new(), outcome, failures: Vec::new(), undo });
        JournalEntry { id: "id".to_owned(), begun, ended, undone_by: None }
    }

    /// Resumes that plan on cluster "here", while partition 0 moves from the brokers 1 and 3, and partition 1 is done.
    /// Returns the original replicas of the partitions that its undo covers.
    fn origins(journal: &[JournalEntry], planned_from: Option<&[i32]>) -> Vec<Vec<NodeId>> {
        let moving = Reassignment { replicas: nodes(&[1, 2, 3]), adding: nodes(&[2]), removing: nodes(&[3]) };
        let wanted = RequestedReplicas { planned_from: planned_from.map(nodes), ..nodes(&[1, 2]).into() };
        let mut step = ReplicaMoves {
            moves: vec![Move {
                partition: partition(0),
                from: moving.origin(),
                to: moving.target(),
                bytes: None,
            }],
            requested: [(partition(0), wanted.clone()), (partition(1), wanted)].into(),
            ..ReplicaMoves::default()
        };
        EarlierRuns::from_journal(journal, Some("here")).resume(&mut step, &[(partition(0), moving)].into());

        assert_eq!(step.moves[0].from, step.earlier.moves[&partition(0)].from);
        step.earlier.moves.into_values().map(|change| change.from).collect()
    }

    #[test]
    fn original_order_comes_from_the_journal_and_then_from_the_plan() {
        let both = [nodes(&[3, 1]), nodes(&[3, 1])];

        assert_eq!(origins(&[run("here", &[3, 1], Outcome::Unknown)], Some(&[1, 3])), both);
        assert_eq!(origins(&[], Some(&[3, 1])), both);
        assert_eq!(origins(&[run("there", &[3, 1], Outcome::Unknown)], None), [nodes(&[1, 3])]);
    }

    #[test]
    fn record_of_other_brokers_is_not_taken_for_the_origin() {
        assert_eq!(origins(&[run("here", &[4, 1], Outcome::Done)], None), [nodes(&[1, 3])]);
    }
}

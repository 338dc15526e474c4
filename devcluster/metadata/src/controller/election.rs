//! Rules for changing the leader, ISR, ELR and replicas of a partition (Kafka: `PartitionChangeBuilder`).
//!
//! Callers describe the desired state as a [`Target`] and get the record for it. This code completes reassignments,
//! derives the ELR from the ISR (KIP-966), elects the leader, and increments the epochs.

use std::collections::{BTreeMap, BTreeSet};

use kr_kafka::features::gate;
use kr_wire::ids::{DirectoryId, NodeId, PartitionId, TopicId};
use kr_wire::metadata_records::{LeaderChange, LeaderRecoveryState, PartitionChangeRecord};

use crate::image::Partition;

/// Replicas that may become the leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Election {
    /// The current leader if possible, otherwise a replica with all committed records.
    Online,
    /// The first replica if it has all committed records, otherwise as for `Online`.
    Preferred,
    /// As for `Online`, but if there is no such replica, any live one.
    Unclean,
    /// This replica, which an unclean recovery has chosen.
    Recovered(NodeId),
}

/// Conditions for a change, in addition to the current state of the partition.
pub(super) struct Rules<'a> {
    /// Level of `metadata.version`.
    pub metadata_version: i16,
    /// True if eligible leader replicas are enabled (KIP-966).
    pub elr: bool,
    /// True if the logs are compared before the last known leader is elected.
    pub compares_logs: bool,
    /// Effective `min.insync.replicas`, at most the number of replicas.
    pub min_isr: usize,
    /// Returns true if the broker of a replica is active and its log directory is online.
    pub acceptable: &'a dyn Fn(NodeId) -> bool,
    /// Returns the log directory of a new replica.
    pub default_directory: &'a dyn Fn(NodeId) -> DirectoryId,
}

/// Desired state of a partition.
#[derive(Clone, Debug)]
pub(super) struct Target<'a> {
    before: &'a Partition,
    pub isr: Vec<NodeId>,
    pub replicas: Vec<NodeId>,
    pub removing: Vec<NodeId>,
    pub adding: Vec<NodeId>,
    pub recovering: bool,
    /// New log directories by replica.
    pub directories: BTreeMap<NodeId, DirectoryId>,
    pub election: Election,
    /// Broker that restarted after an unclean shutdown. Its log may lack acknowledged records.
    pub unclean_shutdown: Option<NodeId>,
    elr: Vec<NodeId>,
}

impl<'a> Target<'a> {
    /// Creates a target that is equal to the current state.
    pub fn of(before: &'a Partition) -> Self {
        Self {
            before,
            isr: before.isr.to_vec(),
            replicas: before.replicas.to_vec(),
            removing: before.removing.to_vec(),
            adding: before.adding.to_vec(),
            recovering: before.recovering,
            directories: BTreeMap::new(),
            election: Election::Online,
            unclean_shutdown: None,
            elr: before.elr.to_vec(),
        }
    }

    /// Returns the current state.
    pub fn before(&self) -> &'a Partition {
        self.before
    }

    /// Returns the record that changes the partition to this target, or `None` if nothing changes.
    pub fn change(
        mut self,
        topic_id: TopicId,
        partition_id: PartitionId,
        rules: &Rules<'_>,
    ) -> Option<PartitionChangeRecord> {
        let mut record = PartitionChangeRecord { topic_id, partition_id, ..PartitionChangeRecord::default() };
        let unchanged = record.clone();
        self.complete_reassignment();
        if rules.elr {
            self.derive_elr(rules.min_isr);
        }
        self.elect(rules, &mut record);
        let lost_replica = self.before.replicas.iter().any(|r| !self.replicas.contains(r));
        if record.leader == LeaderChange::Keep && lost_replica {
            record.leader = same_leader(self.before);
        }
        self.write_isr_and_elr(rules, &mut record);
        self.write_assignment(rules, &mut record);
        (record != unchanged).then_some(record)
    }

    /// Completes a reassignment and drops the removed replicas, if the new ones are in sync (KIP-455).
    fn complete_reassignment(&mut self) {
        if self.removing.is_empty() && self.adding.is_empty() {
            return;
        }
        let stays = |r: &NodeId| !self.removing.contains(r);
        let isr: Vec<NodeId> = self.isr.iter().copied().filter(stays).collect();
        let replicas: Vec<NodeId> = self.replicas.iter().copied().filter(stays).collect();
        // Only a reassignment that lowers the number of replicas waits for the old ones too.
        let awaited = if self.adding.len() < self.removing.len() { &replicas } else { &self.adding };
        if isr.is_empty() || !awaited.iter().all(|r| isr.contains(r)) {
            return;
        }
        self.isr = isr;
        self.replicas = replicas;
        self.removing.clear();
        self.adding.clear();
    }

    /// Derives the eligible leader replicas. While the ISR is below its minimum size, replicas that leave it stay
    /// eligible, unless a reassignment has removed them. Otherwise there are none.
    fn derive_elr(&mut self, min_isr: usize) {
        if self.isr.len() >= min_isr {
            self.elr.clear();
            return;
        }
        let candidates: BTreeSet<NodeId> = self.elr.iter().chain(self.before.isr.iter()).copied().collect();
        let eligible = |r: &NodeId| {
            self.replicas.contains(r) && !self.isr.contains(r) && self.unclean_shutdown != Some(*r)
        };
        self.elr = candidates.into_iter().filter(eligible).collect();
    }

    fn elect(&mut self, rules: &Rules<'_>, record: &mut PartitionChangeRecord) {
        let (leader, unclean) = self.choose_leader(rules);
        if leader == self.before.leader {
            return;
        }
        let Some(leader) = leader else {
            record.leader = LeaderChange::Clear;
            return;
        };
        record.leader = LeaderChange::Set(leader);
        if self.elr.contains(&leader) {
            self.isr = vec![leader];
            self.elr.retain(|r| *r != leader);
        }
        if unclean {
            // Records that only other replicas have are lost. These replicas must follow the log of the new leader.
            record.isr = Some(vec![leader]);
            if !self.before.recovering && rules.metadata_version >= gate::LEADER_RECOVERY {
                record.leader_recovery_state = Some(LeaderRecoveryState::Recovering);
                self.recovering = true;
            }
        }
    }

    /// Returns the new leader, and true if it may lack committed records.
    fn choose_leader(&self, rules: &Rules<'_>) -> (Option<NodeId>, bool) {
        let valid = |r: &NodeId| {
            let holds_all = self.isr.contains(r) || (self.isr.is_empty() && self.elr.contains(r));
            holds_all && (rules.acceptable)(*r)
        };
        let current = self.before.leader.filter(valid);
        let first = self.replicas.first().copied().filter(valid);
        let clean = match self.election {
            Election::Preferred => first.or(current),
            Election::Online | Election::Unclean => current,
            Election::Recovered(leader) => return (Some(leader), true),
        };
        if let Some(leader) = clean.or_else(|| self.replicas.iter().copied().find(valid)) {
            return (Some(leader), false);
        }
        if let Some(leader) = self.last_known_leader(rules) {
            return (Some(leader), true);
        }
        if self.election == Election::Unclean {
            let any = self.replicas.iter().copied().find(|r| (rules.acceptable)(*r));
            return (any, any.is_some());
        }
        (None, false)
    }

    /// Returns the last known leader of a partition without ISR and ELR, if its broker is active. If there are other
    /// replicas, [`recovery`](super::recovery) compares their logs first, unless the election may be unclean.
    fn last_known_leader(&self, rules: &Rules<'_>) -> Option<NodeId> {
        let is_immediate =
            !rules.compares_logs || self.replicas.len() == 1 || self.election == Election::Unclean;
        match *self.before.last_known_elr {
            [last] if is_immediate && rules.elr && self.isr.is_empty() && self.elr.is_empty() => {
                Some(last).filter(|r| self.replicas.contains(r) && (rules.acceptable)(*r))
            }
            _ => None,
        }
    }

    fn write_isr_and_elr(&mut self, rules: &Rules<'_>, record: &mut PartitionChangeRecord) {
        let before = self.before;
        if record.isr.is_some() || !rules.elr {
            self.elr.clear();
        }
        if *self.elr != *before.elr {
            record.eligible_leader_replicas = Some(self.elr.clone());
        }
        // Without ELR, the ISR never becomes empty. Its last member stays in it even if there is no leader.
        if record.isr.is_none() && (!self.isr.is_empty() || rules.elr) && *self.isr != *before.isr {
            record.isr = Some(self.isr.clone());
        }
        let shrinks = |isr: &Vec<NodeId>| before.isr.iter().any(|r| !isr.contains(r));
        if rules.metadata_version < gate::NO_EPOCH_BUMP_ON_SHRINK
            && record.leader == LeaderChange::Keep
            && record.isr.as_ref().is_some_and(shrinks)
        {
            record.leader = same_leader(before);
        }
        if rules.elr {
            write_last_known_leader(before, record);
        }
    }

    fn write_assignment(&mut self, rules: &Rules<'_>, record: &mut PartitionChangeRecord) {
        let before = self.before;
        if rules.metadata_version >= gate::DIRECTORIES {
            let directory = |r: &NodeId| {
                let said = self.directories.get(r).copied();
                said.or_else(|| before.directory(*r)).unwrap_or_else(|| (rules.default_directory)(*r))
            };
            let directories: Vec<DirectoryId> = self.replicas.iter().map(directory).collect();
            if *directories != *before.directories {
                record.directories = Some(directories);
            }
        }
        let changed = |new: &[NodeId], old: &[NodeId]| (new != old).then(|| new.to_vec());
        record.replicas = changed(&self.replicas, &before.replicas);
        record.removing_replicas = changed(&self.removing, &before.removing);
        record.adding_replicas = changed(&self.adding, &before.adding);
        if self.recovering != before.recovering {
            record.leader_recovery_state = Some(if self.recovering {
                LeaderRecoveryState::Recovering
            } else {
                LeaderRecoveryState::Recovered
            });
        }
    }
}

/// Stores the last leader when the ISR becomes empty, and clears it when there is a leader again.
fn write_last_known_leader(before: &Partition, record: &mut PartitionChangeRecord) {
    let empties_isr = record.isr.as_ref().is_some_and(Vec::is_empty);
    let stays_led = before.leader.is_some() && record.leader != LeaderChange::Clear;
    if empties_isr && let Some(leader) = before.leader {
        if *before.last_known_elr != [leader] {
            record.last_known_elr = Some(vec![leader]);
        }
    } else if (matches!(record.leader, LeaderChange::Set(_)) || stays_led)
        && !before.last_known_elr.is_empty()
    {
        record.last_known_elr = Some(Vec::new());
    }
}

/// Increments the leader epoch without changing the leader.
fn same_leader(partition: &Partition) -> LeaderChange {
    partition.leader.map_or(LeaderChange::Clear, LeaderChange::Set)
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::LeaderEpoch;

    use super::*;
    use crate::image::merge;

    fn nodes(ids: &[i32]) -> Box<[NodeId]> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn partition(replicas: &[i32], isr: &[i32], leader: Option<i32>) -> Partition {
        Partition {
            replicas: nodes(replicas),
            directories: vec![DirectoryId::UNASSIGNED; replicas.len()].into(),
            isr: nodes(isr),
            leader: leader.map(NodeId),
            ..Partition::default()
        }
    }

    /// Live brokers, ELR setting, minimum ISR and metadata version for a test.
    struct ElectionCase {
        live: &'static [i32],
        elr: bool,
        min_isr: usize,
        version: i16,
    }

    impl ElectionCase {
        fn run(&self, before: &Partition, edit: impl FnOnce(&mut Target<'_>)) -> Option<Partition> {
            let mut target = Target::of(before);
            edit(&mut target);
            let rules = Rules {
                metadata_version: self.version,
                elr: self.elr,
                compares_logs: true,
                min_isr: self.min_isr,
                acceptable: &|r| self.live.contains(&r.0),
                default_directory: &|_| DirectoryId::UNASSIGNED,
            };
            let record = target.change(TopicId::default(), PartitionId(0), &rules)?;
            Some(merge(before, &record).unwrap())
        }
    }

    const WITHOUT_ELR: ElectionCase = ElectionCase { live: &[1, 2, 3], elr: false, min_isr: 2, version: 27 };
    const WITH_ELR: ElectionCase = ElectionCase { live: &[1, 2, 3], elr: true, min_isr: 2, version: 27 };

    fn without(gone: i32) -> impl FnOnce(&mut Target<'_>) {
        move |target| target.isr.retain(|r| r.0 != gone)
    }

    #[test]
    fn unchanged_partition_needs_no_record() {
        assert_eq!(WITHOUT_ELR.run(&partition(&[1, 2, 3], &[1, 2, 3], Some(1)), |_| {}), None);
    }

    #[test]
    fn next_in_sync_replica_is_elected_when_the_leader_leaves() {
        let case = ElectionCase { live: &[2, 3], ..WITHOUT_ELR };
        let after = case.run(&partition(&[1, 2, 3], &[1, 3, 2], Some(1)), without(1)).unwrap();
        assert_eq!(
            (after.leader, after.leader_epoch, after.partition_epoch),
            (Some(NodeId(2)), LeaderEpoch(1), 1)
        );
        assert_eq!(after.isr, nodes(&[3, 2]));
    }

    #[test]
    fn isr_shrink_increases_the_leader_epoch_only_before_3_6() {
        let before = partition(&[1, 2, 3], &[1, 2, 3], Some(1));
        let after = WITHOUT_ELR.run(&before, without(3)).unwrap();
        assert_eq!((after.leader_epoch, after.partition_epoch), (LeaderEpoch(0), 1));
        let old = ElectionCase { version: 11, ..WITHOUT_ELR }.run(&before, without(3)).unwrap();
        assert_eq!(old.leader_epoch, LeaderEpoch(1));
    }

    #[test]
    fn last_in_sync_replica_stays_in_the_isr_without_elr() {
        let case = ElectionCase { live: &[2, 3], ..WITHOUT_ELR };
        let after = case.run(&partition(&[1, 2, 3], &[1], Some(1)), without(1)).unwrap();
        assert_eq!((after.leader, &*after.isr), (None, &*nodes(&[1])));
    }

    #[test]
    fn unclean_election_marks_the_partition_as_recovering() {
        let case = ElectionCase { live: &[2, 3], ..WITHOUT_ELR };
        let edit = |t: &mut Target<'_>| {
            without(1)(t);
            t.election = Election::Unclean;
        };
        let after = case.run(&partition(&[1, 2, 3], &[1], Some(1)), edit).unwrap();
        assert_eq!((after.leader, &*after.isr, after.recovering), (Some(NodeId(2)), &*nodes(&[2]), true));
    }

    #[test]
    fn preferred_election_needs_an_in_sync_first_replica() {
        let edit = |t: &mut Target<'_>| t.election = Election::Preferred;
        let after = WITHOUT_ELR.run(&partition(&[1, 2, 3], &[2, 1], Some(2)), edit).unwrap();
        assert_eq!(after.leader, Some(NodeId(1)));
        assert_eq!(WITHOUT_ELR.run(&partition(&[1, 2, 3], &[2, 3], Some(2)), edit), None);
    }

    #[test]
    fn replica_that_leaves_a_small_isr_joins_the_elr() {
        let case = ElectionCase { live: &[1], ..WITH_ELR };
        let after = case.run(&partition(&[1, 2, 3], &[1, 2], Some(1)), without(2)).unwrap();
        assert_eq!((&*after.isr, &*after.elr), (&*nodes(&[1]), &*nodes(&[2])));
    }

    #[test]
    fn elr_is_cleared_when_the_isr_reaches_the_minimum() {
        let before = Partition { elr: nodes(&[2]), ..partition(&[1, 2, 3], &[1], Some(1)) };
        let after = WITH_ELR.run(&before, |t| t.isr.push(NodeId(3))).unwrap();
        assert_eq!((after.isr.len(), after.elr.len()), (2, 0));
    }

    #[test]
    fn empty_isr_with_elr_stores_the_last_known_leader() {
        let case = ElectionCase { live: &[], ..WITH_ELR };
        let before = Partition { elr: nodes(&[2]), ..partition(&[1, 2], &[1], Some(1)) };
        let after = case.run(&before, without(1)).unwrap();
        assert_eq!((after.leader, after.isr.len(), &*after.elr), (None, 0, &*nodes(&[1, 2])));
        assert_eq!(after.last_known_elr, nodes(&[1]));
    }

    #[test]
    fn elr_member_is_elected_cleanly_if_the_isr_is_empty() {
        let case = ElectionCase { live: &[2], ..WITH_ELR };
        let before = Partition {
            elr: nodes(&[1, 2]),
            last_known_elr: nodes(&[1]),
            ..partition(&[1, 2, 3], &[], None)
        };
        let after = case.run(&before, |_| {}).unwrap();
        assert_eq!((after.leader, &*after.isr, &*after.elr), (Some(NodeId(2)), &*nodes(&[2]), &*nodes(&[1])));
        assert!(!after.recovering);
        assert_eq!(after.last_known_elr.len(), 0);
    }

    #[test]
    fn last_known_leader_is_elected_at_once_if_it_is_alone_or_the_election_is_unclean() {
        let alone = Partition { last_known_elr: nodes(&[3]), ..partition(&[3], &[], None) };
        let after = WITH_ELR.run(&alone, |_| {}).unwrap();
        assert_eq!((after.leader, after.recovering), (Some(NodeId(3)), true));
        assert_eq!(ElectionCase { live: &[1, 2], ..WITH_ELR }.run(&alone, |_| {}), None);

        let before = Partition { last_known_elr: nodes(&[3]), ..partition(&[1, 2, 3], &[], None) };
        assert_eq!(WITH_ELR.run(&before, |_| {}), None);
        let after = WITH_ELR.run(&before, |t| t.election = Election::Unclean).unwrap();
        assert_eq!(after.leader, Some(NodeId(3)));
    }

    #[test]
    fn replica_that_a_reassignment_removes_does_not_join_the_elr() {
        let before =
            Partition { adding: nodes(&[2]), removing: nodes(&[3]), ..partition(&[2, 3], &[3], Some(3)) };
        let after = WITH_ELR.run(&before, |t| t.isr.push(NodeId(2))).unwrap();
        assert_eq!((&*after.replicas, after.leader, after.elr.len()), (&*nodes(&[2]), Some(NodeId(2)), 0));
    }

    #[test]
    fn stored_elr_member_without_a_replica_does_not_keep_the_partition_offline() {
        let before =
            Partition { elr: nodes(&[3]), last_known_elr: nodes(&[2]), ..partition(&[2], &[], None) };
        let after = WITH_ELR.run(&before, |_| {}).unwrap();
        assert_eq!((after.leader, after.elr.len()), (Some(NodeId(2)), 0));
    }

    #[test]
    fn replica_does_not_join_the_elr_after_an_unclean_shutdown() {
        let case = ElectionCase { live: &[1], ..WITH_ELR };
        let edit = |t: &mut Target<'_>| {
            without(2)(t);
            t.unclean_shutdown = Some(NodeId(2));
        };
        let after = case.run(&partition(&[1, 2, 3], &[1, 2], Some(1)), edit).unwrap();
        assert_eq!(after.elr.len(), 0);
    }

    #[test]
    fn reassignment_completes_when_all_target_replicas_are_in_sync() {
        let before = Partition {
            adding: nodes(&[3]),
            removing: nodes(&[1]),
            ..partition(&[2, 3, 1], &[1, 2], Some(1))
        };
        let after = WITHOUT_ELR.run(&before, |t| t.isr.push(NodeId(3))).unwrap();
        assert_eq!((&*after.replicas, &*after.isr), (&*nodes(&[2, 3]), &*nodes(&[2, 3])));
        assert!(!after.is_reassigning());
        assert_eq!((after.leader, after.leader_epoch), (Some(NodeId(2)), LeaderEpoch(1)));
    }

    #[test]
    fn removed_replicas_increase_the_leader_epoch() {
        let before = Partition { removing: nodes(&[3]), ..partition(&[1, 2, 3], &[1, 2, 3], Some(1)) };
        let after = WITHOUT_ELR.run(&before, |_| {}).unwrap();
        assert_eq!((after.leader, after.leader_epoch), (Some(NodeId(1)), LeaderEpoch(1)));
    }
}

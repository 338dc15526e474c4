//! Administrator of the simulation who upgrades the quorum, adds and removes voters and replaces disks, and the checks
//! of these changes (KIP-853).
//!
//! The administrator asks any node at any time, but keeps a majority of the voters' disks. The checks read the voters
//! from the disks: each replica uses the latest voters in its log; a majority of these directories elects a leader and
//! stores each committed record; changes do not overlap; confirmed changes are committed; and a removed leader resigns.

use std::collections::BTreeMap;

use kr_wire::ids::{LeaderEpoch, NodeId, Offset};

use super::machine::{Disk, Machine, voter, voter_sets};
use super::sim::Sim;
use crate::{
    AddVoterRequest, Event, RemoveVoterRequest, ReplicaKey, Request, RequestId, Response, Role, Status,
    VoterSet,
};

/// Kind of the quorum in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Membership {
    /// The voters are static and never change.
    Fixed,
    /// The voters are static until the administrator upgrades the quorum.
    Upgraded,
    /// The first voters are in the bootstrap snapshot.
    Dynamic,
}

impl Membership {
    /// Configures a new machine in a cluster with this number of nodes.
    pub(super) fn prepare(self, machine: &mut Machine, nodes: i32) {
        if self != Self::Fixed {
            machine.know_controllers(&(1..=nodes).collect::<Vec<_>>());
        }
        if self == Self::Dynamic {
            machine.format_as_dynamic();
        }
    }
}

/// Requests of the administrator and their effects.
#[derive(Default)]
pub(crate) struct VoterChanges {
    /// Requests without a response by receiver, with the replica that they add or remove.
    pending: BTreeMap<(i32, RequestId), ReplicaKey>,
    /// All voter sets that leaders have appended, with their offsets.
    appended: Vec<(Offset, VoterSet)>,
    /// Voters of each node as of its last election or change as the leader.
    of_leaders: BTreeMap<i32, VoterSet>,
    /// Replaced disks. Messages that they sent before may still arrive.
    lost_disks: BTreeMap<ReplicaKey, Disk>,
    /// Numbers of confirmed additions and removals.
    pub(crate) confirmed: (u64, u64),
}

impl VoterChanges {
    pub(super) fn is_pending(&self, node: i32, id: RequestId) -> bool {
        self.pending.contains_key(&(node, id))
    }

    pub(super) fn forget_requests_to(&mut self, node: i32) {
        self.pending.retain(|(receiver, _), _| *receiver != node);
    }

    pub(super) fn voters_of(&self, leader: i32) -> &VoterSet {
        &self.of_leaders[&leader]
    }

    pub(crate) fn replaced_disks(&self) -> usize {
        self.lost_disks.len()
    }

    /// Returns true if a majority of the voters have their disks, even after `lost` has lost its own.
    fn keeps_majority(&self, voters: &VoterSet, lost: Option<ReplicaKey>) -> bool {
        let intact = voters.keys().filter(|key| Some(*key) != lost && !self.lost_disks.contains_key(key));
        intact.count() >= voters.majority()
    }
}

pub(crate) fn add_voter(replica: ReplicaKey) -> Request {
    let voter = Ok(voter(replica.id.0, replica.directory));
    Request::AddVoter(AddVoterRequest {
        cluster_id: None,
        replica,
        voter,
        timeout: None,
        ack_when_committed: true,
    })
}

pub(crate) fn remove_voter(replica: ReplicaKey) -> Request {
    Request::RemoveVoter(RemoveVoterRequest { cluster_id: None, replica })
}

/// Returns the latest voters in the records of a machine below `end`.
fn voters_on_disk(machine: &Machine, end: Offset) -> VoterSet {
    let latest = machine.disk.voters().into_iter().rfind(|(at, _)| *at <= end);
    latest.map_or_else(|| machine.config.voters.clone(), |(_, set)| set)
}

impl Sim {
    /// Replaces a disk, or sends a random change to every node that considers itself the leader.
    pub(super) fn operate(&mut self) -> Result<(), String> {
        let target = 1 + self.below(self.machines.len() as u64) as i32;
        let choice = self.below(24);
        if choice == 0 {
            self.replace_disk(target);
            return Ok(());
        }
        let running = self.machines.iter().filter(|(id, _)| !self.paused.contains(id));
        let leaders = running.filter_map(|(id, machine)| {
            let raft = machine.raft.as_ref().filter(|raft| raft.status().role == Role::Leader)?;
            Some((*id, raft.voters().clone()))
        });
        for (node, voters) in leaders.collect::<Vec<_>>() {
            let (current, recorded) = (self.machines[&target].key(), voters.key(NodeId(target)));
            let (replica, request) = if voters.kraft_version() == 0 {
                self.turn(node, |machine, now| machine.handle(Event::Upgrade, &[], now))?;
                continue;
            } else if !voters.contains(recorded.id) || choice == 1 {
                (current, add_voter(current))
            } else if choice > 12 && voters.is_voter(current) {
                continue;
            } else if self.changes.keeps_majority(&voters.without(recorded.id), None) {
                (recorded, remove_voter(recorded))
            } else {
                continue;
            };
            let id = self.next_request_id();
            self.changes.pending.insert((node, id), replica);
            self.turn(node, |machine, now| machine.handle(Event::Request { id, request }, &[], now))?;
        }
        Ok(())
    }

    /// Replaces the disk of a node if every voter set that may yet apply keeps a majority.
    fn replace_disk(&mut self, node: i32) {
        let key = self.machines[&node].key();
        let Some((end, committed)) = voter_sets(&self.committed, 0).next_back() else { return };
        let later = self.changes.appended.iter().filter(|(offset, _)| *offset >= end).map(|(_, set)| set);
        let is_safe = later.chain([committed]).all(|set| self.changes.keeps_majority(set, Some(key)));
        if !is_safe || !self.changes.pending.is_empty() {
            return;
        }
        let span = 1 + self.below(self.fault_interval());
        self.crash(node, span);
        let disk = self.machines.get_mut(&node).expect("machine exists").replace_disk();
        self.changes.lost_disks.insert(key, disk);
    }

    /// Checks that the directories that a new leader's log names as voters have elected it.
    pub(super) fn check_election(
        &mut self,
        node: i32,
        (epoch, offset): (LeaderEpoch, Offset),
        granting: &[NodeId],
    ) -> Result<(), String> {
        let voters = voters_on_disk(&self.machines[&node], offset);
        let votes = self.votes.iter().filter(|((voter, at), candidate)| {
            *at == epoch && candidate.id.0 == node && voters.is_voter(*voter) && voter.id.0 != node
        });
        // A single voter becomes the leader before its vote for itself is written.
        let count = votes.count() + usize::from(voters.is_voter(self.machines[&node].key()));
        if count < voters.majority() {
            return Err(format!("{node} leads epoch {epoch} with {count} valid votes of {granting:?}"));
        }
        self.changes.of_leaders.insert(node, voters);
        Ok(())
    }

    /// Checks that a new voter set differs by at most one voter from a committed one, in an epoch with a commit.
    pub(super) fn check_change(
        &mut self,
        node: i32,
        (epoch, offset): (LeaderEpoch, Offset),
        voters: &VoterSet,
    ) -> Result<(), String> {
        let before = self.changes.of_leaders.insert(node, voters.clone()).expect("the node was elected");
        self.changes.appended.push((offset, voters.clone()));
        let machine = &self.machines[&node];
        let uncommitted = Offset(machine.applied.len() as i64 + 1)..=offset;
        if machine.disk.voters().iter().any(|(end, _)| uncommitted.contains(end)) {
            return Err(format!(
                "{node} changed the voters at {offset} before the previous change was committed"
            ));
        }
        if machine.applied.last().is_none_or(|last| last.epoch != epoch) {
            return Err(format!("{node} changed the voters before the first commit of epoch {epoch}"));
        }
        let missing = |from: &VoterSet, to: &VoterSet| {
            from.keys().filter(|key| !to.keys().any(|k| k.matches(*key))).count()
        };
        if missing(&before, voters) + missing(voters, &before) > 1 {
            return Err(format!("{node} changed more than one voter at {offset}"));
        }
        Ok(())
    }

    /// Checks that a majority of the leader's voters has flushed the records that it committed after the first `known`.
    pub(super) fn check_majority(&self, leader: i32, known: usize) -> Result<(), String> {
        let Some(last) = self.committed[known..].last() else { return Ok(()) };
        let end = self.committed.len() as i64;
        let voters = self.changes.voters_of(leader);
        let current = self.machines.values().map(|machine| (machine.key(), &machine.disk));
        let disks = current.chain(self.changes.lost_disks.iter().map(|(key, disk)| (*key, disk)));
        let holds = |disk: &Disk| {
            disk.flushed >= end && (disk.log.start >= end || disk.log.at(end - 1) == Some(last))
        };
        let count = disks.filter(|(key, disk)| voters.is_voter(*key) && holds(disk)).count();
        if count < voters.majority() {
            return Err(format!(
                "{leader} committed {end}, which only {count} of {} voters have",
                voters.len()
            ));
        }
        Ok(())
    }

    /// Checks that a confirmed change is committed.
    pub(super) fn check_change_response(
        &mut self,
        node: i32,
        id: RequestId,
        response: &Response,
    ) -> Result<(), String> {
        let replica = self.changes.pending.remove(&(node, id)).expect("the request is pending");
        if response.head().error.is_some() {
            return Ok(());
        }
        let is_addition = matches!(response, Response::AddVoter(..));
        let (additions, removals) = &mut self.changes.confirmed;
        *if is_addition { additions } else { removals } += 1;
        match voter_sets(&self.machines[&node].applied, 0).next_back() {
            Some((_, committed)) if committed.is_voter(replica) == is_addition => Ok(()),
            _ => Err(format!("{node} confirmed a change of voter {replica} that is not committed")),
        }
    }

    /// Checks that a running replica uses the voters on its disk.
    pub(super) fn check_voters(&self, node: i32) -> Result<(), String> {
        let machine = &self.machines[&node];
        let Some(raft) = &machine.raft else { return Ok(()) };
        let voters = voters_on_disk(machine, raft.status().log_end);
        if *raft.voters() != voters {
            let ids = |set: &VoterSet| set.ids().map(|id| id.0).collect::<Vec<_>>();
            return Err(format!(
                "{node} uses the voters {:?}, but its log has {:?}",
                ids(raft.voters()),
                ids(&voters)
            ));
        }
        Ok(())
    }

    /// Checks that a leader has not committed its own removal.
    pub(super) fn check_leader_is_voter(&self, node: i32, status: Status) -> Result<(), String> {
        let machine = &self.machines[&node];
        let has_committed = machine.applied.last().is_some_and(|last| last.epoch == status.epoch);
        if !status.is_voter
            && has_committed
            && !voters_on_disk(machine, status.high_watermark).is_voter(machine.key())
        {
            return Err(format!("{node} still leads epoch {} after its removal", status.epoch));
        }
        Ok(())
    }
}

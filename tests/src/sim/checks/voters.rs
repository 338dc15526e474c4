//! Checks of a dynamic quorum (I25): the voters change by one at a time, each node uses the voters in its log, a new disk
//! never votes in place of the old one, and a removed leader resigns.

use std::collections::BTreeSet;

use kr_node::Inspection;
use kr_raft::{ReplicaKey, Role};
use kr_wire::batch::{Batch, Limit};
use kr_wire::control::ControlRecord;
use kr_wire::ids::Offset;

use super::Checks;

/// Ids and directories of voters.
pub type VoterKeys = BTreeSet<ReplicaKey>;

/// Voter sets in the committed metadata log, each with the end offset of its batch.
#[derive(Debug, Default)]
pub struct CommittedVoters {
    sets: Vec<(Offset, VoterKeys)>,
    /// Leader that has appended a change in the latest event.
    pub just_changed_by: Option<i32>,
    /// Number of times that a node has truncated a change.
    pub truncations: usize,
}

impl CommittedVoters {
    /// Returns the latest voters, or `None` if the log names none.
    pub fn latest(&self) -> Option<&VoterKeys> {
        self.sets.last().map(|(_, set)| set)
    }

    /// Returns the number of committed sets.
    pub fn count(&self) -> usize {
        self.sets.len()
    }

    /// Returns the sets after the first `count`.
    pub fn since(&self, count: usize) -> impl Iterator<Item = &VoterKeys> {
        self.sets[count..].iter().map(|(_, set)| set)
    }

    /// Returns the number of additions and removals.
    pub fn changes(&self) -> usize {
        self.sets.windows(2).filter(|pair| pair[0].1 != pair[1].1).count()
    }

    /// Returns the last set in the records below `end`.
    fn below(&self, end: Offset) -> Option<&VoterKeys> {
        self.sets.iter().rfind(|(at, _)| *at <= end).map(|(_, set)| set)
    }

    /// Reads the voters from a batch that has just been committed.
    pub(super) fn learn(&mut self, batch: &Batch<'_>) -> Result<(), String> {
        if !batch.header.attributes.is_control() {
            return Ok(());
        }
        let payload = batch.payload(Limit::default()).map_err(|e| format!("bad batch: {e}"))?;
        for record in payload.records() {
            let record = record.map_err(|e| format!("bad record: {e}"))?;
            let control =
                ControlRecord::decode(record.key, record.value).map_err(|e| format!("bad record: {e}"))?;
            let ControlRecord::KraftVoters(voters) = control else { continue };
            let keys = voters
                .voters
                .iter()
                .map(|v| ReplicaKey { id: v.voter_id, directory: Some(v.voter_directory_id) });
            let set: VoterKeys = keys.collect();
            if self.latest().is_some_and(|before| before.symmetric_difference(&set).count() > 1) {
                return Err(format!("I25: more than one voter changed at {}", record.offset));
            }
            self.sets.push((batch.header.next_offset(), set));
        }
        Ok(())
    }
}

impl Checks {
    /// Checks the voters that a node uses. `before` are those that it used before the event, if it was the leader then
    /// and still is.
    pub(super) fn check_voters(
        &self,
        node: Inspection<'_>,
        before: Option<&VoterKeys>,
    ) -> Result<(), String> {
        let (status, used) = (node.quorum(), node.voters());
        let Some(committed) = self.voters.below(status.high_watermark) else { return Ok(()) };
        let uses = |set: &VoterKeys| used.keys().eq(set.iter().copied());
        if status.log_end == status.high_watermark && !uses(committed) {
            let (used, stored) = (ids(used.keys()), ids(committed.iter().copied()));
            return Err(format!("I25: uses the voters {used:?}, but its log has {stored:?}"));
        }
        if before.is_some_and(|before| !uses(before) && before != committed) {
            return Err("I25: changed the voters before the previous change was committed".to_owned());
        }

        // A node that was added and removed again above its high watermark may lead until that removal is committed.
        let own = node.replica_key();
        let mut later = self.voters.sets.iter().filter(|(end, _)| *end > status.high_watermark);
        let is_added_later = later.any(|(_, set)| set.contains(&own));
        if status.role == Role::Leader && uses(committed) && !committed.contains(&own) && !is_added_later {
            return Err(format!("I25: still leads the quorum in epoch {} after its removal", status.epoch));
        }
        Ok(())
    }
}

/// Checks that a vote is not one that the candidate expects from another disk.
pub(super) fn check_vote(voter: ReplicaKey, voters_of_candidate: &VoterKeys) -> Result<(), String> {
    match voters_of_candidate.iter().find(|key| key.id == voter.id) {
        Some(expected) if !expected.matches(voter) => {
            Err("I25: voted in place of the disk that it replaced".to_owned())
        }
        _ => Ok(()),
    }
}

fn ids(keys: impl Iterator<Item = ReplicaKey>) -> Vec<i32> {
    keys.map(|key| key.id.0).collect()
}

//! Checks of the metadata quorum: one leader per epoch (I1), epochs and votes never go back (I2), high watermarks never
//! decrease and committed records are durable on a majority (I3), logs are identical (I4), new leaders have all
//! committed records (I5), committed records are never truncated (I8), and snapshots replace deleted records (I17).

use std::path::Path;

use kr_log::Disk;
use kr_log::testing::MemDisk;
use kr_node::Inspection;
use kr_raft::{ReplicaKey, Role};
use kr_wire::ids::Offset;
use kr_wire::quorum_state::QuorumState;

use super::voters::{VoterKeys, check_vote};
use super::{Checks, End};

/// Last observed state of a node's replica of the metadata log.
#[derive(Debug, Default)]
pub(super) struct QuorumMemo {
    life: u64,
    key: Option<ReplicaKey>,
    /// Voters that the node uses.
    voters: VoterKeys,
    epoch: i32,
    is_leader: bool,
    leader: Option<i32>,
    voted: Option<i32>,
    committed: Offset,
    /// All records below this offset were compared with the committed ones.
    verified: Offset,
    start: Offset,
    end: Offset,
    /// All records below this offset were flushed and not truncated since.
    durable: Offset,
    /// True if the process ended during an event, perhaps while it truncated its log.
    is_unsure: bool,
    pub(super) applied: Offset,
}

impl QuorumMemo {
    pub(super) fn ended(&mut self, how: End) {
        self.is_unsure |= how == End::Halfway;
        self.is_leader = false;
        self.leader = None;
    }
}

const METADATA_DIR: &str = "/data/__cluster_metadata-0";

impl Checks {
    pub(super) fn check_quorum(
        &mut self,
        id: i32,
        life: u64,
        node: Inspection<'_>,
        disk: &MemDisk,
    ) -> Result<(), String> {
        let status = node.quorum();
        let (epoch, leader) = (status.epoch.0, status.leader.map(|id| id.0));
        let voted = node.election().voted.map(|voter| voter.id.0);
        let is_leader = status.role == Role::Leader;
        let memo = &mut self.nodes.entry(id).or_default().quorum;
        if epoch < memo.epoch {
            return Err(format!("I2: the quorum's epoch went back from {} to {epoch}", memo.epoch));
        }
        let is_new_leader = is_leader && (!memo.is_leader || epoch != memo.epoch);
        let was_leader = is_leader && !is_new_leader;
        let is_new = epoch != memo.epoch || leader != memo.leader || voted != memo.voted;
        (memo.epoch, memo.is_leader, memo.leader, memo.voted) = (epoch, is_leader, leader, voted);
        memo.key = Some(node.replica_key());
        let earlier_voters = (!node.voters().keys().eq(memo.voters.iter().copied()))
            .then(|| std::mem::replace(&mut memo.voters, node.voters().keys().collect()));
        if earlier_voters.is_some() {
            self.voters.just_changed_by = was_leader.then_some(id);
            self.voters.truncations += usize::from(memo.life == life && status.log_end < memo.end);
        }
        if is_new {
            self.check_election(id, epoch, leader, voted, disk)?;
            let candidate = voted.filter(|voted| *voted != id).and_then(|voted| self.nodes.get(&voted));
            if let Some(candidate) = candidate.filter(|candidate| candidate.quorum.epoch == epoch) {
                check_vote(node.replica_key(), &candidate.quorum.voters)?;
            }
        }
        if was_leader {
            self.check_own_epoch(id, epoch, node)?;
        }
        let known = self.metadata.end();
        self.check_metadata_log(id, life, node, disk)?;
        if self.metadata.end() > known {
            self.check_durable_on_majority(id, earlier_voters.as_ref())?;
        }
        self.check_voters(node, earlier_voters.as_ref().filter(|_| was_leader))?;
        // A node may learn late that it was elected. If it has been replaced since, it need not have all committed
        // records.
        let is_newest = self.quorum_leaders.last_key_value().is_none_or(|(newest, _)| *newest <= epoch);
        if is_new_leader && is_newest {
            let end = self.metadata.end();
            let log = node.metadata_log();
            if log.end_offset() < end {
                let own = log.end_offset();
                return Err(format!(
                    "I5: leads the quorum in epoch {epoch} with {own} of {end} committed offsets"
                ));
            }
            let from = self.nodes[&id].quorum.verified.max(log.start_offset());
            self.metadata
                .compare_and_extend(log, from, end, |_| Ok(()))
                .map_err(|what| format!("I5: new leader: {what}"))?;
        }
        Ok(())
    }

    fn check_election(
        &mut self,
        id: i32,
        epoch: i32,
        leader: Option<i32>,
        voted: Option<i32>,
        disk: &MemDisk,
    ) -> Result<(), String> {
        if let Some(leader) = leader {
            let known = *self.quorum_leaders.entry(epoch).or_insert(leader);
            if known != leader {
                return Err(format!("I1: nodes {known} and {leader} lead the quorum in epoch {epoch}"));
            }
        }
        let Ok(bytes) = disk.read(&Path::new(METADATA_DIR).join("quorum-state")) else {
            return if epoch == 0 { Ok(()) } else { Err(format!("I2: epoch {epoch} is not on disk")) };
        };
        let text = String::from_utf8_lossy(&bytes);
        let state = QuorumState::parse(&text).map_err(|e| format!("I2: bad quorum-state: {e}"))?;
        if state.leader_epoch.0 < epoch {
            return Err(format!("I2: epoch {epoch} is shown, but {} is on disk", state.leader_epoch));
        }
        let written = state.voted_id.map(|id| id.0);
        if state.leader_epoch.0 == epoch && written != voted {
            return Err(format!("I2: voted for {voted:?} in epoch {epoch}, but {written:?} is on disk"));
        }
        if let Some(voted) = voted {
            let known = *self.votes.entry((id, epoch)).or_insert(voted);
            if known != voted {
                return Err(format!("I2: voted for {known} and {voted} in epoch {epoch}"));
            }
        }
        Ok(())
    }

    /// Checks that the leader does not advance its high watermark with records of earlier epochs alone, because these
    /// can still be replaced.
    fn check_own_epoch(&self, id: i32, epoch: i32, node: Inspection<'_>) -> Result<(), String> {
        let own = node.metadata_log().epochs().entries().iter().find(|entry| entry.epoch.0 == epoch);
        let (committed, before) = (node.committed(), self.nodes[&id].quorum.committed);
        match own {
            Some(own) if committed > before && committed <= own.start => Err(format!(
                "I3: the high watermark rose to {committed} in epoch {epoch}, which begins at {}",
                own.start
            )),
            _ => Ok(()),
        }
    }

    fn check_metadata_log(
        &mut self,
        id: i32,
        life: u64,
        node: Inspection<'_>,
        disk: &MemDisk,
    ) -> Result<(), String> {
        let log = node.metadata_log();
        let (start, end, committed) = (log.start_offset(), log.end_offset(), node.committed());
        let memo = &mut self.nodes.entry(id).or_default().quorum;
        if memo.life != life {
            memo.life = life;
            if end < memo.durable && !memo.is_unsure {
                return Err(format!("I21: the metadata log ends at {end}, but {} was flushed", memo.durable));
            }
            (memo.committed, memo.verified, memo.is_unsure) = (Offset::ZERO, Offset::ZERO, false);
            // The high watermark that a node knows at startup comes from a snapshot, which is durable.
            memo.durable = memo.durable.max(committed);
        } else {
            if end < memo.verified {
                return Err(format!("I8: the metadata log was truncated to {end} below {}", memo.verified));
            }
            if committed < memo.committed {
                return Err(format!(
                    "I3: the quorum's high watermark fell from {} to {committed}",
                    memo.committed
                ));
            }
        }
        memo.end = end;
        memo.committed = committed;
        memo.durable = memo.durable.min(end).max(log.recovery_point().min(end));
        if start != memo.start {
            memo.start = start;
            check_snapshots(start, disk)?;
        }
        let from = memo.verified.max(start);
        let to = committed.min(end);
        if to > from {
            self.metadata
                .compare_and_extend(log, from, to, |batch| self.voters.learn(batch))
                .map_err(|what| if what.starts_with('I') { what } else { format!("I4: metadata: {what}") })?;
            self.nodes.entry(id).or_default().quorum.verified = to;
        }
        Ok(())
    }

    /// Checks the records that a node has just committed. It may have changed the voters in the same event, from
    /// `earlier`, or report the commit only after a restart.
    fn check_durable_on_majority(&self, id: i32, earlier: Option<&VoterKeys>) -> Result<(), String> {
        let end = self.metadata.end();
        let disks = || self.nodes.values().map(|memo| &memo.quorum).chain(&self.replaced);
        // A process that ended during an event may have flushed more than was observed.
        let may_hold = |voter: &&ReplicaKey| {
            disks().any(|disk| {
                disk.key.is_some_and(|key| key.matches(**voter)) && (disk.durable >= end || disk.is_unsure)
            })
        };
        let holders = |voters: &VoterKeys| voters.iter().filter(may_hold).count();
        let memo = &self.nodes[&id].quorum;
        let committed = self.voters.latest().filter(|_| !memo.is_leader);
        if [Some(&memo.voters), earlier, committed]
            .into_iter()
            .flatten()
            .any(|set| holders(set) > set.len() / 2)
        {
            return Ok(());
        }
        let (count, of) = (holders(&memo.voters), memo.voters.len());
        Err(format!("I3: {end} is committed, but durable on only {count} of {of} voters"))
    }
}

fn check_snapshots(start: Offset, disk: &MemDisk) -> Result<(), String> {
    if start == Offset::ZERO {
        return Ok(());
    }
    let entries = disk.list(Path::new(METADATA_DIR)).map_err(|e| e.to_string())?;
    let ends = entries.iter().filter_map(|entry| {
        let name = entry.name.strip_suffix(".checkpoint")?;
        name.split_once('-')?.0.parse::<i64>().ok()
    });
    match ends.max() {
        Some(end) if end >= start.0 => Ok(()),
        newest => {
            Err(format!("I17: the metadata log starts at {start}, the newest snapshot ends at {newest:?}"))
        }
    }
}

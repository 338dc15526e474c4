//! Replica of a partition on this node: log, role, high watermark and ISR.
//!
//! Contains the replication rules of Kafka's `Partition`, `Replica` and `AbstractFetcherThread`. Other modules decide
//! when to send requests.

use std::sync::Arc;
use std::time::Duration;

use kr_log::Log;
use kr_wire::error_code::ErrorCode;
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset};
use kr_wire::time::{Mono, Now};

use super::checkpoints::LogName;
use super::followers::Followers;
use super::verified::{FirstWrite, VerifiedProducers};
use crate::partition_key::PartitionKey;

/// State of a partition as decided by the controller. It is shared with the metadata image.
pub(crate) type Assignment = Arc<kr_metadata::Partition>;

/// Replica of a partition.
#[derive(Debug)]
pub(crate) struct Partition {
    pub(crate) topic: Arc<str>,
    pub(crate) key: PartitionKey,
    pub(crate) log: Log,
    pub(crate) assignment: Assignment,
    /// `min.insync.replicas` of the topic.
    pub(crate) min_isr: usize,
    /// Number of segments at the last flush. If there are more now, the older ones should be flushed.
    pub(crate) segments_flushed: usize,
    /// `flush.ms` of the topic. `None` if there is no limit.
    pub(crate) flush_interval: Option<Duration>,
    /// Time of the last flush because of `flush.ms`.
    pub(crate) flushed_at: Mono,
    pub(crate) role: Role,
    /// Producers that may start a transaction in this partition.
    pub(crate) verified: VerifiedProducers,
    /// Log start offset that the files would give after a crash.
    pub(super) saved_start: Offset,
    node_id: NodeId,
    high_watermark: Offset,
}

/// Role of a replica.
#[derive(Debug)]
pub(crate) enum Role {
    Leader(Box<Leader>),
    Follower,
    /// The partition has no leader.
    Leaderless,
}

/// State of a leader.
#[derive(Debug)]
pub(crate) struct Leader {
    /// Log end offset at the start of this leader epoch.
    pub(crate) epoch_start: Offset,
    pub(crate) followers: Followers,
    pub(crate) change: Option<IsrChange>,
}

/// ISR change that the controller has not confirmed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct IsrChange {
    pub(crate) isr: Vec<NodeId>,
    pub(crate) sent: bool,
}

/// Result of a new assignment for a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Turn {
    /// The role has not changed.
    Stays,
    /// The replica is now the leader, in a new epoch.
    Leads,
    /// The replica now follows a new leader or a new epoch.
    Follows,
    /// The partition now has no leader.
    Waits,
}

/// Reason why a partition rejects an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NotWritable {
    NotLeader,
    NotEnoughReplicas,
}

impl Partition {
    pub(crate) fn new(
        node_id: NodeId,
        topic: Arc<str>,
        key: PartitionKey,
        log: Log,
        checkpointed_high_watermark: Offset,
        min_isr: usize,
    ) -> Self {
        let high_watermark = checkpointed_high_watermark.clamp(log.start_offset(), log.end_offset());
        let assignment = Arc::new(kr_metadata::Partition {
            leader_epoch: LeaderEpoch(-1),
            partition_epoch: -1,
            ..Default::default()
        });
        let segments_flushed = log.segment_count();
        Self {
            topic,
            key,
            saved_start: log.start_offset(),
            log,
            assignment,
            min_isr,
            segments_flushed,
            flush_interval: None,
            flushed_at: Mono(0),
            role: Role::Leaderless,
            verified: VerifiedProducers::default(),
            node_id,
            high_watermark,
        }
    }

    pub(super) fn log_name(&self) -> LogName {
        (self.topic.to_string(), self.key.partition)
    }

    /// Returns the offset below which records are deleted, and stay deleted after a crash.
    pub(super) fn durable_start(&self) -> Offset {
        self.saved_start.min(self.log.start_offset())
    }

    pub(crate) fn high_watermark(&self) -> Offset {
        self.high_watermark
    }

    /// Returns the offset below which a `read_committed` consumer may read.
    pub(crate) fn last_stable_offset(&self) -> Offset {
        self.log.last_stable_offset(self.high_watermark)
    }

    pub(crate) fn leader(&self) -> Option<&Leader> {
        match &self.role {
            Role::Leader(leader) => Some(leader),
            _ => None,
        }
    }

    pub(crate) fn is_leader(&self) -> bool {
        self.leader().is_some()
    }

    /// Applies a new assignment from the controller. Outdated assignments are ignored.
    ///
    /// # Errors
    /// The new leader epoch cannot be written to disk.
    pub(crate) fn assign(&mut self, news: Assignment, now: Now) -> Result<Turn, kr_log::LogError> {
        let old_epoch = self.assignment.leader_epoch;
        if news.leader_epoch < old_epoch || news.partition_epoch <= self.assignment.partition_epoch {
            return Ok(Turn::Stays);
        }
        let same_leader = news.leader == self.assignment.leader && news.leader_epoch == old_epoch;
        self.assignment = news;
        if same_leader {
            if let Role::Leader(leader) = &mut self.role {
                // The new assignment confirms or replaces any pending ISR change.
                leader.change = None;
                leader.followers.set_replicas(&self.assignment.replicas, self.node_id);
            }
            return Ok(Turn::Stays);
        }
        Ok(match self.assignment.leader {
            Some(id) if id == self.node_id => {
                self.lead(now)?;
                Turn::Leads
            }
            Some(_) => {
                self.role = Role::Follower;
                Turn::Follows
            }
            None => {
                self.role = Role::Leaderless;
                Turn::Waits
            }
        })
    }

    fn lead(&mut self, now: Now) -> Result<(), kr_log::LogError> {
        self.verified = VerifiedProducers::default();
        let epoch_start = self.log.end_offset();
        self.log.assign_epoch(self.assignment.leader_epoch, epoch_start)?;
        let mut followers = Followers::default();
        followers.set_replicas(&self.assignment.replicas, self.node_id);
        for (id, progress) in followers.iter_mut() {
            progress.caught_up_at = self.assignment.isr.contains(id).then_some(now.mono);
        }
        self.role = Role::Leader(Box::new(Leader { epoch_start, followers, change: None }));
        Ok(())
    }

    /// Returns the minimum number of in-sync replicas for writes with acks=all and for advancing the high watermark.
    pub(crate) fn effective_min_isr(&self) -> usize {
        self.min_isr.min(self.assignment.replicas.len())
    }

    /// Returns true if a replica is in the maximal ISR: the committed ISR plus the replicas that the leader has
    /// requested to add. A replica stays in it until its removal is confirmed.
    pub(crate) fn maximal_isr_contains(&self, id: NodeId) -> bool {
        self.assignment.isr.contains(&id)
            || self.leader().and_then(|l| l.change.as_ref()).is_some_and(|c| c.isr.contains(&id))
    }

    fn maximal_isr_len(&self) -> usize {
        self.assignment.replicas.iter().filter(|id| self.maximal_isr_contains(**id)).count()
    }

    /// Checks before an append that this replica is the leader and, for acks=all, that the ISR is large enough.
    pub(crate) fn writable(&self, all_acks: bool) -> Result<(), NotWritable> {
        if !self.is_leader() {
            return Err(NotWritable::NotLeader);
        }
        if all_acks && self.assignment.isr.len() < self.effective_min_isr() {
            return Err(NotWritable::NotEnoughReplicas);
        }
        Ok(())
    }

    /// Checks that a transactional write continues an open transaction, or may start one.
    pub(crate) fn check_first_write(&self, write: FirstWrite) -> Result<(), ErrorCode> {
        match self.log.has_open_transaction(write.producer, write.epoch) {
            true => Ok(()),
            false => self.verified.check(write, self.log.has_batches_of(write.producer)),
        }
    }

    /// Returns true if enough replicas are in sync. Checked after a write was replicated.
    pub(crate) fn has_min_isr(&self) -> bool {
        self.maximal_isr_len() >= self.effective_min_isr()
    }

    /// Records a follower's fetch. The follower has all records below `offset`.
    pub(crate) fn follower_fetched(
        &mut self,
        id: NodeId,
        offset: Offset,
        log_start: Option<Offset>,
        broker_epoch: Option<BrokerEpoch>,
        now: Now,
    ) {
        let end = self.log.end_offset();
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(progress) = leader.followers.get_mut(id) else { return };
        if offset >= end {
            progress.caught_up_at = Some(now.mono);
        } else if let Some((at, end_then)) = progress.last_fetch
            && offset >= end_then
        {
            progress.caught_up_at = progress.caught_up_at.max(Some(at));
        }
        progress.log_end = Some(offset);
        progress.log_start = log_start;
        progress.last_fetch = Some((now.mono, end));
        progress.broker_epoch = broker_epoch;
    }

    /// Records that a follower had all records at a time, which was that of its latest fetch.
    pub(crate) fn follower_was_caught_up(&mut self, id: NodeId, at: Mono) {
        let Role::Leader(leader) = &mut self.role else { return };
        let Some(progress) = leader.followers.get_mut(id) else { return };
        if let Some(end) = progress.log_end {
            progress.caught_up_at = progress.caught_up_at.max(Some(at));
            progress.last_fetch = Some((at, end));
        }
    }

    /// Restarts the time that in-sync followers have for their first fetch.
    pub(crate) fn await_followers(&mut self, now: Now) {
        let Role::Leader(leader) = &mut self.role else { return };
        for (_, progress) in leader.followers.iter_mut().filter(|(_, progress)| progress.log_end.is_none()) {
            progress.caught_up_at = progress.caught_up_at.map(|_| now.mono);
        }
    }

    /// Returns true if a follower that fetches at `offset` has all records of this leader.
    pub(crate) fn is_caught_up_at(&self, offset: Offset) -> bool {
        self.is_leader() && offset == self.log.end_offset()
    }

    /// Returns false if this replica leads and an in-sync follower may lack records, or an ISR change is pending.
    pub(crate) fn is_in_step(&self) -> bool {
        let Some(leader) = self.leader() else { return true };
        let end = Some(self.log.end_offset());
        let mut followers = leader.followers.iter();
        leader.change.is_none()
            && followers.all(|(id, progress)| progress.log_end == end || !self.assignment.isr.contains(id))
    }

    /// Returns true if a replica is not in the ISR.
    pub(crate) fn has_incomplete_isr(&self) -> bool {
        self.assignment.isr.len() < self.assignment.replicas.len()
    }

    /// Returns true if the ISR is smaller than the replicas without those being added (`Partition.isUnderReplicated`).
    pub(crate) fn is_under_replicated(&self) -> bool {
        self.assignment.isr.len() + self.assignment.adding.len() < self.assignment.replicas.len()
    }

    /// Advances the high watermark of a leader as far as possible. Returns `true` if it changed.
    ///
    /// The high watermark waits for all members of the maximal ISR. It also waits for replicas that are about to rejoin
    /// the ISR, so that it never decreases when they do.
    pub(crate) fn advance_high_watermark(
        &mut self,
        lag_max: Duration,
        eligible: impl Fn(NodeId, Option<BrokerEpoch>) -> bool,
        now: Now,
    ) -> bool {
        let Some(leader) = self.leader() else { return false };
        if self.assignment.isr.len() < self.effective_min_isr() {
            return false;
        }
        let mut candidate = self.log.end_offset();
        for (id, progress) in leader.followers.iter() {
            let rejoining = || progress.keeps_up(lag_max, now) && eligible(*id, progress.broker_epoch);
            if self.maximal_isr_contains(*id) || rejoining() {
                match progress.log_end {
                    Some(end) => candidate = candidate.min(end),
                    None => return false,
                }
            }
        }
        if candidate <= self.high_watermark {
            return false;
        }
        self.high_watermark = candidate;
        true
    }

    /// Requests to add a follower to the ISR if it has caught up. Returns `true` if there is a change to send.
    ///
    /// While the ISR is below its minimum size, the high watermark does not advance, so even a failed follower seems to
    /// have caught up with it. Only followers that still fetch may therefore join. Otherwise a removed follower would
    /// be added again immediately.
    pub(crate) fn expand_isr(
        &mut self,
        id: NodeId,
        lag_max: Duration,
        eligible: impl Fn(NodeId, Option<BrokerEpoch>) -> bool,
        now: Now,
    ) -> bool {
        let high_watermark = self.high_watermark;
        let log_start = self.durable_start();
        let Role::Leader(leader) = &mut self.role else { return false };
        let Some(progress) = leader.followers.get(id) else { return false };
        let caught_up =
            progress.log_end.is_some_and(|end| end >= high_watermark && end >= leader.epoch_start);
        // As a leader, it would serve the records that were deleted while it was down.
        let has_missed_trim = progress.log_start.is_some_and(|start| start < log_start);
        if leader.change.is_some()
            || self.assignment.isr.contains(&id)
            || has_missed_trim
            || !caught_up
            || !progress.keeps_up(lag_max, now)
            || !eligible(id, progress.broker_epoch)
        {
            return false;
        }
        let mut isr = self.assignment.isr.to_vec();
        isr.push(id);
        leader.change = Some(IsrChange { isr, sent: false });
        true
    }

    /// Requests to remove replicas that have fallen behind from the ISR. Returns `true` if there is a change to send.
    pub(crate) fn shrink_isr(&mut self, lag_max: impl Fn(NodeId) -> Duration, now: Now) -> bool {
        let end = self.log.end_offset();
        let node_id = self.node_id;
        let Role::Leader(leader) = &mut self.role else { return false };
        if leader.change.is_some() {
            return false;
        }
        let in_sync = |id: &NodeId| {
            *id == node_id
                || leader
                    .followers
                    .get(*id)
                    .is_some_and(|p| p.log_end == Some(end) || p.keeps_up(lag_max(*id), now))
        };
        let isr: Vec<NodeId> = self.assignment.isr.iter().copied().filter(in_sync).collect();
        if isr.len() == self.assignment.isr.len() {
            return false;
        }
        leader.change = Some(IsrChange { isr, sent: false });
        true
    }

    /// Handles an ISR that the controller has confirmed.
    pub(crate) fn isr_changed(&mut self, isr: Vec<NodeId>, leader_epoch: LeaderEpoch, partition_epoch: i32) {
        if leader_epoch != self.assignment.leader_epoch || partition_epoch < self.assignment.partition_epoch {
            return;
        }
        let Role::Leader(leader) = &mut self.role else { return };
        leader.change = None;
        let assignment = Arc::make_mut(&mut self.assignment);
        assignment.isr = isr.into();
        assignment.partition_epoch = partition_epoch;
        assignment.recovering = false;
    }

    /// Drops an ISR change that the controller has rejected permanently. The committed ISR stays valid.
    pub(crate) fn isr_change_refused(&mut self) {
        if let Role::Leader(leader) = &mut self.role {
            leader.change = None;
        }
    }

    /// Schedules an ISR change again after its request failed.
    pub(crate) fn isr_change_unsent(&mut self) {
        if let Role::Leader(leader) = &mut self.role
            && let Some(change) = &mut leader.change
        {
            change.sent = false;
        }
    }

    /// Advances a follower's high watermark to that of the leader, but not beyond its own log end offset. Returns
    /// `true` if it changed.
    pub(crate) fn follow_high_watermark(&mut self, leaders: Offset) -> bool {
        let reachable =
            leaders.clamp(self.log.start_offset(), self.log.end_offset().max(self.log.start_offset()));
        let moved = reachable > self.high_watermark;
        self.high_watermark = self.high_watermark.max(reachable);
        moved
    }

    /// Removes all records at and after an offset. Lowers the high watermark if necessary.
    pub(crate) fn truncate(&mut self, to: Offset) -> Result<(), kr_log::LogError> {
        self.log.truncate_to(to)?;
        self.high_watermark = self.high_watermark.min(self.log.end_offset());
        Ok(())
    }

    /// Removes all records and restarts the log at an offset.
    pub(crate) fn restart_at(&mut self, offset: Offset) -> Result<(), kr_log::LogError> {
        self.log.truncate_fully_and_start_at(offset)?;
        self.high_watermark = offset;
        Ok(())
    }

    /// Raises the high watermark to the log start offset after records were deleted.
    pub(crate) fn lift_high_watermark_to_start(&mut self) {
        self.high_watermark = self.high_watermark.max(self.log.start_offset());
    }

    /// Returns the offset to which a follower must truncate its log, if `epoch` ends at `leaders_end` in the leader's
    /// log.
    ///
    /// If the log has no known epochs, this is the high watermark.
    pub(crate) fn divergence_point(&self, epoch: LeaderEpoch, leaders_end: Offset) -> Offset {
        match self.log.epochs().end_offset_for(epoch, self.log.end_offset()) {
            Some(own) if own.epoch == epoch => own.end.min(leaders_end),
            Some(own) => own.end,
            None if self.log.epochs().latest().is_none() => self.high_watermark,
            None => leaders_end.min(self.log.end_offset()),
        }
    }

    /// Returns the lowest log start offset of all live replicas. DeleteRecords waits for it.
    pub(crate) fn low_watermark(&self, alive: impl Fn(NodeId) -> bool) -> Offset {
        let own = self.durable_start();
        let Some(leader) = self.leader() else { return own };
        leader
            .followers
            .iter()
            .filter(|(id, _)| alive(**id))
            .map(|(_, p)| p.log_start.unwrap_or(Offset::ZERO))
            .fold(own, Offset::min)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replica_takes_at_most_160_bytes_besides_its_log() {
        let size = size_of::<Partition>() - size_of::<Log>();
        assert!(size <= 160, "{size}: a broker can have 100,000 replicas, so box what few of them need");
    }
}

//! Work of a leader apart from answering requests: appends, the high watermark and its timers.

use kr_wire::ids::{LeaderEpoch, Offset};

use crate::high_watermark::{majority_end, may_advance};
use crate::mutants::mutant;
use crate::output::Output;
use crate::raft::Raft;
use crate::rpc::{ReplicaKey, Response};
use crate::state::State;

impl Raft {
    /// Handles records that the driver appended: sends them to waiting fetches and requests a flush.
    pub(crate) fn on_appended(&mut self, epoch: LeaderEpoch, end: Offset) {
        match &self.state {
            State::Leader(leader) if leader.epoch == epoch && end >= self.log.end => {}
            _ => {
                let at = self.log.end;
                return self
                    .fail(format!("append of epoch {epoch} up to {end} does not continue the log at {at}"));
            }
        }
        self.log.append(epoch, end);
        self.request_flush();
        self.answer_fetches_with_records();
        // This planted bug advances the high watermark without waiting for the flush.
        if mutant!(self.config, leader_counts_unflushed) {
            self.advance_high_watermark();
        }
    }

    /// Advances the high watermark as far as a majority allows, and answers the fetches that wait for it.
    pub(crate) fn advance_high_watermark(&mut self) {
        let own_end =
            if mutant!(self.config, leader_counts_unflushed) { self.log.end } else { self.log.flushed };
        let counts_itself = mutant!(self.config, removed_leader_counts_itself) && !self.is_voter();

        let State::Leader(leader) = &mut self.state else { return };
        let ends = leader.progress.voter_ends(self.config.node_id, own_end);
        let Some(end) = majority_end(ends.chain(counts_itself.then_some(Some(own_end)))) else { return };
        let end = end.min(self.log.end);
        let epoch_start =
            if mutant!(self.config, hw_ignores_own_epoch) { Offset(-1) } else { leader.epoch_start };
        if !may_advance(leader.high_watermark, end, epoch_start) {
            return;
        }

        let is_first = leader.high_watermark.replace(end).is_none();
        let epoch = leader.epoch;
        let epoch_start = leader.epoch_start;
        self.raise_high_watermark(end);
        if is_first {
            self.emit(Output::BecameLeader { epoch, epoch_start });
        }
        self.answer_fetches_with_high_watermark();
        self.complete_committed_change();
    }

    /// Sets the high watermark if `to` is higher.
    pub(crate) fn raise_high_watermark(&mut self, to: Offset) {
        if to > self.high_watermark {
            self.high_watermark = to;
            self.emit(Output::HighWatermark(to));
        }
    }

    /// Handles a sign of life from a voter. Once a majority has been heard, the deadline to resign moves.
    pub(crate) fn record_voter_contact(&mut self, voter: ReplicaKey) {
        if voter.id == self.config.node_id || !self.voters().is_voter(voter) {
            return;
        }
        let deadline = self.now.mono + self.check_quorum_timeout();
        let needed = self.voters().majority() - usize::from(self.is_voter());
        if let State::Leader(leader) = &mut self.state
            && leader.check_quorum.hears(voter.id, needed)
            && leader.check_quorum.deadline.is_some()
        {
            leader.check_quorum.deadline = Some(deadline);
        }
    }

    /// Handles the leader's timers. Returns true if it resigned.
    pub(crate) fn expire_leader(&mut self) -> bool {
        let now = self.now.mono;
        let next_begin = now + self.begin_interval();
        let next_check = now + self.check_quorum_timeout();
        let keeps_leading = mutant!(self.config, keeps_leading_alone);
        let patience = self.patience_with_followers();
        let State::Leader(leader) = &mut self.state else { return false };
        if leader.check_quorum.deadline.is_some_and(|deadline| deadline + patience <= now) {
            if !keeps_leading {
                self.become_resigned();
                return true;
            }
            leader.check_quorum.deadline = Some(next_check);
        }
        if leader.begin_deadline <= now {
            leader.begin_deadline = next_begin;
            leader.unacknowledged.extend(self.voter_history.latest().others(self.config.node_id));
            leader.progress.expire(now, self.config.timers.observer_session);
        }
        for (id, _) in leader.unpark(|parked| parked.deadline <= now) {
            let response = Response::Fetch(self.fetch_accepted());
            self.emit(Output::Reply { id, response });
        }
        self.expire_change();
        false
    }
}

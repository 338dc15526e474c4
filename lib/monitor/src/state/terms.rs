//! Terms of the active controllers, and the gaps between them.
//!
//! Polls report the present, so they add terms at the front. The metadata log reports exact times, also for the past, so its
//! elections are inserted by epoch.

use kr_wire::ids::{LeaderEpoch, NodeId};

use super::ClusterState;
use super::leader_term::{LeaderTerm, between};
use crate::event::detector::QUORUM_LATE;
use crate::event::{Change, Event, EventTime};
use crate::requests::Purpose;
use crate::snapshot::{Cluster, Known, Mode, ObservedValue, Quorum, Source, Time, UnknownReason};

/// Maximum number of stored terms.
const TERMS_MAX: usize = 100;

impl ClusterState {
    /// Records the controller in a response of the quorum, before the response is stored.
    pub(super) fn record_quorum_term(&mut self, seen: &ObservedValue<Known<Quorum>>) {
        let since = between(self.quorum.as_ref().map(|before| before.as_of), seen.as_of);
        match &seen.value {
            Ok(quorum) => self.record_current(quorum.leader, quorum.epoch, since),
            Err(UnknownReason::Unreachable(_)) => self.begin_gap(),
            Err(_) => {}
        }
    }

    /// Records the controller that a broker in ZooKeeper mode reports, before its response is stored.
    pub(super) fn record_zookeeper_term(&mut self, seen: &ObservedValue<Cluster>) {
        if self.has_migration_status() {
            return;
        }

        match seen.value.mode {
            Some(Mode::ZooKeeper) => {
                let previous = self.cluster.as_ref().filter(|before| before.value.mode == seen.value.mode);
                let since = between(previous.map(|before| before.as_of), seen.as_of);
                self.record_current(seen.value.zookeeper_controller, None, since);
            }
            // Brokers no longer report the controller, so the end of its term would never be seen.
            Some(Mode::Migration) if self.newest_epoch().is_none() => self.terms.clear(),
            _ => {}
        }
    }

    /// Records the controller in the status of a migration, as long as the brokers do not report the quorum.
    pub(super) fn record_migration_term(&mut self, since: EventTime) {
        let Some(Ok(status)) = self.migration_status() else { return };
        if self.known_quorum().is_some() || self.is_quorum_lost() {
            return;
        }

        if status.is_taken_over() {
            // Silence is no gap: perhaps only this machine cannot reach the controllers.
            let Ok(Some((leader, epoch))) = status.quorum_leader else { return };
            self.record_current(Some(leader), Some(epoch), since);
        } else if status.registered.is_ok() {
            self.record_current(status.active_controller(), None, since);
        }
    }

    fn has_migration_status(&self) -> bool {
        matches!(self.migration_status(), Some(Ok(status)) if status.registered.is_ok())
    }

    /// Ends the current term if the quorum is lost.
    pub(super) fn record_lost_quorum(&mut self) {
        if self.is_quorum_lost() {
            self.begin_gap();
        }
    }

    /// Ends the current term at the last response of the quorum.
    fn begin_gap(&mut self) {
        // If no broker answers, the fault may be on this machine.
        if self.failures.values().any(|failure| failure.is_total) {
            return;
        }

        let since = match &self.quorum {
            Some(last) => EventTime::Between(last.as_of, last.as_of),
            None => between(None, self.now),
        };
        self.record_current(None, None, since);
    }

    /// Records the term that an event begins, if it is a change of the controller.
    pub(super) fn record_controller_event(&mut self, event: &Event) {
        let Change::Controller { from, to, to_epoch, without, .. } = event.change else { return };
        // An observation has reported all other changes before.
        let (Some(leader), Some(epoch)) = (to, to_epoch) else { return };
        if event.is_resumed_term() {
            return;
        }
        self.record_election(leader, epoch, event.when);

        // An active controller writes a record twice a second, so a long pause in the log is a time without one.
        if event.source == Source::MetadataLog
            && from.is_some()
            && let Some(pause) = without.filter(|pause| *pause >= QUORUM_LATE)
        {
            let pause_ms = i64::try_from(pause.as_millis()).unwrap_or(i64::MAX);
            self.record_gap_before(epoch, Time(event.when.latest().0.saturating_sub(pause_ms)));
        }
    }

    fn record_gap_before(&mut self, epoch: LeaderEpoch, start: Time) {
        let Some(index) = self.first_term_of(epoch) else { return };
        let gap = LeaderTerm::gap(EventTime::At(start));
        match self.terms.get_mut(index + 1) {
            Some(previous) if previous.leader.is_none() => *previous = gap,
            Some(previous) if previous.is_of_zookeeper() => {}
            _ => self.insert_term(index + 1, gap),
        }
    }

    /// Records the start of an epoch. The log reports it more exactly than polls, and often earlier.
    pub(super) fn record_election(&mut self, leader: NodeId, epoch: LeaderEpoch, since: EventTime) {
        if let Some(ObservedValue { value: Ok(quorum), as_of, .. }) = &mut self.quorum
            && quorum.epoch < Some(epoch)
        {
            quorum.leader = Some(leader);
            quorum.epoch = Some(epoch);
            // An election shows that the quorum works again.
            if self.failures.remove(&Purpose::Quorum).is_some() {
                *as_of = self.now.max(*as_of);
            }
        }

        // Until the handover of a migration, the leader of the quorum is not the active controller.
        if self.migration.handover.as_ref().is_some_and(|(time, _)| since.latest() < *time) {
            return;
        }

        let elected = LeaderTerm { leader: Some(leader), epoch: Some(epoch), since };
        if let Some(index) = self.first_term_of(epoch) {
            self.terms[index] = elected;
            return;
        }

        let mut index = self.oldest_term(|term| term.epoch > Some(epoch)).map_or(0, |newer| newer + 1);
        // The log also reports the elections before a gap that the first poll found.
        let is_before_gap = self.terms.get(index).is_some_and(|next| {
            next.leader.is_none() && next.has_unknown_start() && since.latest() < next.since.latest()
        });
        if is_before_gap {
            index += 1;
        }
        // While the quorum counts as lost, its next response begins the term.
        if index > 0 || !self.is_quorum_lost() {
            self.insert_term(index, elected);
        }
    }

    /// Begins a term if the controller or its epoch has changed.
    fn record_current(&mut self, leader: Option<NodeId>, epoch: Option<LeaderEpoch>, since: EventTime) {
        // A replaced controller can answer again for a moment.
        if epoch.is_some() && epoch < self.newest_epoch() {
            return;
        }

        let term =
            if leader.is_some() { LeaderTerm { leader, epoch, since } } else { LeaderTerm::gap(since) };
        if self.terms.front().is_none_or(|known| known.leader != term.leader || known.epoch != term.epoch) {
            self.insert_term(0, term);
        }
    }

    fn insert_term(&mut self, index: usize, term: LeaderTerm) {
        self.terms.insert(index, term);
        self.terms.truncate(TERMS_MAX);
    }

    /// Returns the terms of the current quorum, newest first. Epochs start anew after a migration was rolled back.
    fn quorum_terms(&self) -> impl Iterator<Item = &LeaderTerm> {
        self.terms.iter().take_while(|term| !term.is_of_zookeeper())
    }

    fn newest_epoch(&self) -> Option<LeaderEpoch> {
        self.quorum_terms().find_map(|term| term.epoch)
    }

    /// Returns the index of the term that began an epoch. A controller can resume its epoch after a gap.
    fn first_term_of(&self, epoch: LeaderEpoch) -> Option<usize> {
        self.oldest_term(|term| term.epoch == Some(epoch))
    }

    fn oldest_term(&self, is_wanted: impl Fn(&LeaderTerm) -> bool) -> Option<usize> {
        self.terms.range(..self.quorum_terms().count()).rposition(is_wanted)
    }
}

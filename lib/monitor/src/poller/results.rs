//! Processes the results of polls: reports observations and failures, and adjusts the schedule to the
//! changes that they reveal.

use std::collections::BTreeSet;
use std::time::Duration;

use kr_client::Error;
use kr_kafka::rules::Rule;
use kr_maps::CollectMap;
use kr_wire::ids::{NodeId, Offset};

use super::exact::combine;
use super::{PollResult, Poller, convert};
use crate::clock::system_time;
use crate::cluster_update::ClusterUpdate;
use crate::event::{Change, Event, EventTime};
use crate::poller::DataRequest;
use crate::poller::schedule::PollTask;
use crate::requests::{Failure, Purpose};
use crate::snapshot::unrecorded::UnrecordedObservation;
use crate::snapshot::{Mode, Observation, ObservedValue, PartitionEnds, Source, UnknownReason};

/// Maximum delay of the metadata log when the quorum reports a new controller. A log that is read from a frozen
/// controller does not show it.
const LOG_LATE: Duration = Duration::from_secs(1);

/// Maximum number of leader changes that are stored for the history of epochs.
const LEADER_CHANGES_MAX: usize = 200_000;

impl Poller {
    /// Updates the poller with the result of a poll, and reports it. Returns false if the receiver of the updates was dropped.
    pub(super) async fn handle_result(&mut self, result: PollResult) -> bool {
        match result {
            PollResult::Observations(seen) => self.report_observations(seen).await,
            PollResult::Pulse(as_of, pulse, mode) => {
                let id = pulse.id;
                let seen = Observation::Pulses(ObservedValue::new(vec![pulse], as_of, Source::ApiVersions));
                self.report_mode(id, mode).await && self.report_observation(seen).await
            }
            PollResult::Quorum(status) => {
                self.nodes.is_quorum_silent = matches!(*status, Err(UnknownReason::Unreachable(_)));
                // The addresses of the voters are still needed if the quorum is slow or silent.
                if !matches!(*status, Err(UnknownReason::Failed(_) | UnknownReason::Unreachable(_))) {
                    self.nodes.quorum = (*status).clone().ok();
                }

                let quorum = status.map(|status| convert::quorum(&status));
                if let Ok(quorum) = &quorum
                    && let Some(high_watermark) = quorum.high_watermark
                {
                    self.poll_metadata_if_log_grew(high_watermark);
                }

                let seen = Observation::Quorum(ObservedValue::new(quorum, system_time(), Source::Quorum));
                self.report_observation(seen).await
            }
            PollResult::Topics(topics, _) => {
                // The log is newer than the response of any broker.
                if self.follows_log {
                    return true;
                }

                self.check_controller();
                let seen = Observation::Topics(ObservedValue::new(topics, system_time(), Source::Metadata));
                self.report_observation(seen).await
            }
            PollResult::Groups(poll) => {
                let seen = self.groups.learn(poll);
                self.report_observations(seen).await
            }
            PollResult::Throughput(at, request, logs) => {
                let seen = UnrecordedObservation::Throughput(self.throughput.learn(request, logs));
                self.sender.send(ClusterUpdate::Unrecorded(at, seen)).await.is_ok()
            }
            PollResult::Unrecorded(seen) => {
                self.sender.send(ClusterUpdate::Unrecorded(system_time(), seen)).await.is_ok()
            }
            PollResult::Minimums(mut configs) => {
                self.configs.learn_minimums(&mut configs, self.now());
                let seen = Observation::Configs(ObservedValue::new(configs, system_time(), Source::Configs));
                self.want_minimums();
                self.sender.send(ClusterUpdate::Observed(seen)).await.is_ok()
            }
        }
    }

    async fn report_observations(&mut self, seen: Vec<Observation>) -> bool {
        for observation in seen {
            if !self.report_observation(observation).await {
                return false;
            }
        }
        true
    }

    /// Schedules a poll of all metadata if the metadata log grows faster than an idle one, because something has changed.
    fn poll_metadata_if_log_grew(&mut self, high_watermark: Offset) {
        let has_changes = self.idle_log_rate.observe(high_watermark.0, self.now());
        if has_changes {
            self.polls.log_moved();
        }
    }

    /// In ZooKeeper mode, every Metadata response contains the controller. If it changed, the brokers are polled at
    /// once.
    fn check_controller(&mut self) {
        let with_zookeeper = self.cluster.as_ref().filter(|known| known.mode == Some(Mode::ZooKeeper));
        if with_zookeeper.is_some_and(|known| known.zookeeper_controller != self.client.view().controller) {
            self.polls.ask_now(PollTask::Shape);
        }
    }

    /// Updates the poller's state and schedule with an observation, completes it with what is already known, and reports it
    /// with its events. Returns false if the receiver of the updates was dropped.
    pub(super) async fn report_observation(&mut self, mut seen: Observation) -> bool {
        self.merge_with_state(&mut seen);
        let events = self.detect_events(&seen);
        self.groups.observe(&mut seen, &self.silent);
        if let Observation::Topics(topics) = &mut seen {
            self.configs.observe(self.detector.changed_topics());
            // Replace the parts of an outdated response by the known state.
            self.detector.known_state().correct(&mut topics.value);
        }

        if !events.is_empty() {
            self.update_from_events(&events);
            if !self.follows_log {
                self.handover.polled(&events);
            }
        }

        self.want_minimums();
        let affects_schedule =
            matches!(seen, Observation::Cluster(_) | Observation::Topics(_) | Observation::Groups(_));
        if affects_schedule {
            self.polls.set_partitions(self.detector.known_state().partitions());
            self.schedule_polls();
        }

        if self.sender.send(ClusterUpdate::Observed(seen)).await.is_err() {
            return false;
        }
        events.is_empty() || self.sender.send(ClusterUpdate::Events(events)).await.is_ok()
    }

    /// Completes an observation with what is already known, and keeps the parts of it that later polls need.
    fn merge_with_state(&mut self, seen: &mut Observation) {
        match seen {
            Observation::Cluster(seen) => {
                if self.follows_log
                    && let Some(rest) = &self.from_log
                {
                    combine(&mut seen.value, rest);
                }
                self.configs.needs_all = !seen.value.profile().follows(Rule::CapsMinIsr);
                self.cluster = Some(seen.value.clone());
            }
            Observation::Pulses(seen) => {
                for pulse in &seen.value {
                    self.note_pulse(pulse.id, pulse.round_trip.is_ok());
                    self.nodes.note_pulse(pulse);
                }
            }
            Observation::Transactions(seen) => {
                self.transaction_scan.suspects =
                    seen.value.found.iter().map(|found| found.topic_partition.topic.clone()).collect();
            }
            Observation::Groups(seen) => {
                let listed: BTreeSet<&str> = seen.value.0.iter().map(|group| &*group.id).collect();
                self.client.retain_groups(|id| listed.contains(id));
            }
            Observation::Ends(seen) => self.fill_starts(&mut seen.value),
            Observation::Configs(seen) => {
                let now = self.now();
                self.configs.learn(&mut seen.value, now);
                if self.configs.is_settling(now) {
                    self.polls.ask_again(PollTask::Configs, now + Duration::from_secs(1));
                }
            }
            _ => {}
        }
    }

    /// Returns the changes that an observation reveals and that were not reported before.
    fn detect_events(&mut self, seen: &Observation) -> Vec<Event> {
        let mut events = self.detector.observe(seen);
        self.remove_reported(&mut events);

        // Controller changes that were held back are reported later, unless the metadata log reports them first.
        let due = self.now() + LOG_LATE;
        self.held_controller_changes.extend(self.detector.take_held().into_iter().map(|event| (due, event)));
        events
    }

    /// Adds the log start offsets of the last request, because they are requested only from time to time.
    fn fill_starts(&mut self, ends: &mut [PartitionEnds]) {
        if ends.iter().any(|ends| ends.start != Err(UnknownReason::NotAsked)) {
            self.starts =
                ends.iter().map(|ends| (ends.topic_partition.clone(), ends.start.clone())).collect_map();
            return;
        }
        for ends in ends {
            if let Some(start) = self.starts.get(&ends.topic_partition) {
                ends.start = start.clone();
            }
        }
    }

    fn note_pulse(&mut self, id: NodeId, is_ok: bool) {
        if is_ok {
            self.silent.remove(&id);
            if !self.healthy.contains(&id) {
                self.healthy.push_back(id);
            }
        } else {
            self.silent.insert(id);
            self.healthy.retain(|healthy| *healthy != id);
        }
    }

    /// Requests `min.insync.replicas` of the topics for which it is needed and unknown.
    pub(super) fn want_minimums(&mut self) {
        self.configs.shows_all = self.focus.failure_effect;
        let wanted = self.configs.wanted(self.now());
        if !wanted.is_empty() {
            self.ask(DataRequest::Minimums(wanted));
        }
    }

    /// Updates the leader history and the schedule according to events.
    pub(super) fn update_from_events(&mut self, events: &[Event]) {
        let now = self.now();
        for event in events {
            self.nodes.note_event(event);
            if self.configs.apply_event(event, now) && self.is_shown(&event.change) {
                self.polls.ask_now(PollTask::Configs);
                self.polls.ask_now(PollTask::EffectiveConfigs);
            }

            match &event.change {
                // These polls were incomplete if they ran between the failure of the broker and its fencing.
                Change::Fence(_) => {
                    self.polls.repeat_soon(PollTask::GroupList, now);
                    self.polls.repeat_soon(PollTask::Transactions, now);
                }
                Change::Unfence(broker) => self.polls.ask_now(PollTask::Pulse(broker.broker)),
                // If a leader changed, a broker has often failed, or the controller in ZooKeeper mode.
                Change::Leader { .. } if !self.follows_log => self.polls.ask_now(PollTask::Shape),
                // Replicas that are being added do not count as missing.
                Change::Replicas { .. } if !self.follows_log => self.polls.ask_now(PollTask::Moves),
                _ => {}
            }

            let Change::Leader { topic_partition, to, to_epoch: Some(epoch), .. } = &event.change else {
                continue;
            };
            // Only exact events are stored: an interval has no exact time, and a gap in the epochs hides leaders.
            let EventTime::At(_) = event.when else { continue };
            if self.epoch_leader_count >= LEADER_CHANGES_MAX
                && let Some((_, forgotten)) = self.epoch_leaders.pop_first()
            {
                self.epoch_leader_count -= forgotten.len();
            }
            let known = self.epoch_leaders.entry(topic_partition.clone()).or_default();
            self.epoch_leader_count += usize::from(known.insert(*epoch, *to).is_none());
        }
        self.want_minimums();
    }

    /// Returns true if a changed config affects a displayed topic.
    fn is_shown(&self, change: &Change) -> bool {
        change.topic().is_none_or(|topic| self.focus.topics.iter().any(|shown| **shown == *topic))
    }

    pub(super) async fn failed(&mut self, poll_task: PollTask, error: &Error) -> bool {
        let (purpose, node) = subject(poll_task);
        self.nodes.is_quorum_silent |= poll_task == PollTask::Quorum;
        let text = convert::chain(error);
        // Any broker can answer this poll, and one that has passed the check of its cluster is asked first.
        let is_replaced = poll_task == PollTask::Shape && matches!(error, Error::OtherCluster(_));
        let is_total = is_replaced || matches!(error, Error::NoBroker { .. });
        if is_total {
            self.detector.lost(&text);
            // The next message detects a dropped receiver.
            _ = self.sender.send(self.adviser.update(error)).await;
        }
        // Repeated failures are reported each time, because the screen shows their age.
        let failure = Failure { at: system_time(), purpose, node, error: text, is_total };
        self.sender.send(ClusterUpdate::Failed(failure)).await.is_ok()
    }
}

/// Returns the purpose of a poll, and its node if there is only one.
fn subject(poll_task: PollTask) -> (Purpose, Option<NodeId>) {
    match poll_task {
        PollTask::Quorum => (Purpose::Quorum, None),
        PollTask::Once(_) | PollTask::Transactions | PollTask::Nodes | PollTask::Hidden => {
            (Purpose::Other, None)
        }
        // These report their failures as results.
        PollTask::Throughput
        | PollTask::EffectiveConfigs
        | PollTask::Readers
        | PollTask::TransactionList
        | PollTask::MoveSizes
        | PollTask::Acls => (Purpose::Other, None),
        PollTask::Pulse(id) => (Purpose::Broker(id), Some(id)),
        PollTask::Shape => (Purpose::Brokers, None),
        PollTask::Full => (Purpose::AllTopics, None),
        PollTask::FocusTopics => (Purpose::ShownTopics, None),
        PollTask::Ends => (Purpose::EndOffsets, None),
        PollTask::Elr => (Purpose::Elr, None),
        PollTask::Moves => (Purpose::Reassignments, None),
        PollTask::Configs => (Purpose::Configs, None),
        PollTask::GroupDetails | PollTask::OtherGroups => (Purpose::ShownGroups, None),
        PollTask::GroupList => (Purpose::AllGroups, None),
        PollTask::Disks(id) => (Purpose::LogDirs(id), Some(id)),
    }
}

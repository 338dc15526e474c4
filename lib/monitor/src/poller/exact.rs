//! Combines the metadata log with polls. The log takes precedence over the responses of brokers.

use std::collections::BTreeSet;
use std::sync::Arc;

use kr_client::admin::TopicPartition;
use kr_wire::ids::LeaderEpoch;
use kr_wire::time::Mono;

use super::Poller;
use super::observer::{LogMessage, NonTopicState};
use crate::clock::system_time;
use crate::cluster_update::ClusterUpdate;
use crate::event::{Change, Event};
use crate::poller::schedule::PollTask;
use crate::requests::{Failure, Purpose};
use crate::snapshot::unrecorded::UnrecordedObservation;
use crate::snapshot::{
    Broker, Cluster, Mode, Observation, ObservedValue, PartitionElr, Source, Topics, UnknownReason,
};

impl Poller {
    /// Reports a message about the metadata log, and switches between the log and polls as the source of the state. Returns
    /// false if the receiver of the updates was dropped.
    pub(super) async fn handle_log_message(&mut self, message: LogMessage) -> bool {
        match message {
            LogMessage::Events(events) => {
                let updates = self.updates_for_log_events(events);
                self.send_all(updates).await
            }
            LogMessage::Past(past) => self.sender.send(ClusterUpdate::Past(past)).await.is_ok(),
            LogMessage::Caught { topics, rest } => {
                // To catch up again, the observer has restarted from a snapshot, and may have skipped changes of configs.
                if self.follows_log {
                    self.reload_configs();
                }
                self.set_follows_log(true);
                self.from_log = Some(rest.clone());
                self.send_log_state(Some(topics), Some(rest)).await
            }
            LogMessage::Changed { events, topics, rest } => {
                let updates = self.updates_for_log_events(events);
                // If the log was lost, it is available again.
                self.set_follows_log(true);
                // Report the state before the events, so that the user finds it when going back to an event.
                self.send_log_state(topics, rest).await && self.send_all(updates).await
            }
            LogMessage::Lost(reason) => {
                self.set_follows_log(false);
                self.report_lost_log(&reason).await
            }
        }
    }

    /// Discards the known configs, and polls them at once.
    fn reload_configs(&mut self) {
        // Switching off discards the overrides from the log as well.
        self.configs.follow(false);
        self.configs.follow(true);
        self.polls.ask_now(PollTask::Configs);
    }

    /// Reports that the log cannot be followed. Returns false if the receiver of the updates was dropped.
    async fn report_lost_log(&mut self, reason: &UnknownReason) -> bool {
        // Without permission, the poller simply continues without the log. That is rarely worth a message.
        let is_refused = matches!(reason, UnknownReason::Denied(_) | UnknownReason::Unsupported(_));
        if is_refused && !self.needs_log {
            return true;
        }

        let failure = Failure {
            at: system_time(),
            purpose: Purpose::MetadataLog,
            node: None,
            error: reason.to_string().into(),
            is_total: false,
        };
        self.sender.send(ClusterUpdate::Failed(failure)).await.is_ok()
    }

    /// Returns the new events of the log, and corrects the start times of controllers that were reported before.
    fn updates_for_log_events(&mut self, mut events: Vec<Event>) -> Vec<ClusterUpdate> {
        self.update_from_events(&events);
        if self.follows_log {
            self.handover.logged(&events);
        } else {
            let wants_past = self.needs_log && self.from_log.is_none();
            events.retain(|event| self.handover.is_news(event, wants_past) || epoch(event).is_some());
        }
        let was_reported =
            |event: &&Event| epoch(event).is_some_and(|epoch| Some(epoch) <= self.reported_controller_epoch);
        let mut news: Vec<ClusterUpdate> =
            events.iter().filter(was_reported).filter_map(term).map(ClusterUpdate::Observed).collect();
        let late = events.iter().filter(was_reported).filter_map(Event::epoch_start);
        news.extend(
            late.map(|start| {
                ClusterUpdate::Unrecorded(system_time(), UnrecordedObservation::LateEpoch(start))
            }),
        );
        self.compare_controllers(&mut events);
        news.extend((!events.is_empty()).then_some(ClusterUpdate::Events(events)));
        news
    }

    async fn send_all(&mut self, news: Vec<ClusterUpdate>) -> bool {
        for update in news {
            if self.sender.send(update).await.is_err() {
                return false;
            }
        }
        true
    }

    /// The log and the quorum both report controller changes. Only the first report counts.
    fn compare_controllers(&mut self, events: &mut Vec<Event>) {
        self.remove_reported(events);
        let told = events.iter().filter_map(epoch).max();
        self.held_controller_changes.retain(|(_, event)| epoch(event) > told);
    }

    /// Removes controller changes that were reported before, and remembers the others as reported.
    pub(super) fn remove_reported(&mut self, events: &mut Vec<Event>) {
        events.retain(|event| {
            epoch(event)
                .is_none_or(|epoch| self.reported_controller_epoch.is_none_or(|reported| epoch > reported))
        });
        self.reported_controller_epoch =
            self.reported_controller_epoch.max(events.iter().filter_map(epoch).max());
    }

    /// Reports controller changes that the log should have reported by now, and the loss of the quorum.
    pub(super) async fn report_missed_controllers(&mut self) -> bool {
        let now = self.now();
        let is_due = |(due, _): &mut (Mono, Event)| *due <= now;
        let mut events: Vec<Event> =
            self.held_controller_changes.extract_if(.., is_due).map(|(_, event)| event).collect();
        self.remove_reported(&mut events);

        // After an election that only the log has reported, the failed poll is outdated.
        let polled_epoch = self.detector.known_state().quorum.as_ref().and_then(|quorum| quorum.epoch);
        if self.nodes.is_quorum_silent && self.reported_controller_epoch <= polled_epoch {
            events.extend(self.detector.observe_silent_quorum(system_time()));
        }
        events.is_empty() || self.sender.send(ClusterUpdate::Events(events)).await.is_ok()
    }

    pub(super) fn set_follows_log(&mut self, follows_log: bool) {
        if self.follows_log != follows_log {
            self.follows_log = follows_log;
            self.detector.set_exact(follows_log);
            self.polls.set_exact(follows_log);
            self.configs.follow(follows_log);
            self.schedule_polls();
        }
    }

    /// Reports the state from the log. Topics come last, so that the state is complete when they arrive.
    async fn send_log_state(&mut self, topics: Option<Topics>, rest: Option<NonTopicState>) -> bool {
        let at = system_time();
        let mut seen = Vec::new();
        if let Some(rest) = rest {
            seen.push(Observation::Elr(ObservedValue::new(self.eligible(&rest), at, Source::MetadataLog)));
            let moving = ObservedValue::new(Ok(rest.moving.clone()), at, Source::MetadataLog);
            seen.push(Observation::OngoingReassignment(moving));
            self.from_log = Some(rest);
            if let Some(cluster) = self.cluster.clone() {
                seen.push(Observation::Cluster(ObservedValue::new(cluster, at, Source::MetadataLog)));
            }
        }
        seen.extend(
            topics.map(|topics| Observation::Topics(ObservedValue::new(topics, at, Source::MetadataLog))),
        );
        for observation in seen {
            if !self.report_observation(observation).await {
                return false;
            }
        }
        true
    }

    /// Returns the eligible replicas of all partitions that have some, and empty entries for partitions that no longer
    /// have any.
    fn eligible(&mut self, rest: &NonTopicState) -> Vec<PartitionElr> {
        let now: BTreeSet<TopicPartition> =
            rest.eligible.iter().map(|elr| elr.topic_partition.clone()).collect();
        let before = std::mem::replace(&mut self.had_eligible, now);
        let is_over = |partition: &&TopicPartition| !self.had_eligible.contains(*partition);
        let none = |partition: &TopicPartition| PartitionElr {
            topic_partition: partition.clone(),
            eligible: Ok(Vec::new()),
            last_known: Ok(Vec::new()),
        };
        let mut eligible = rest.eligible.clone();
        eligible.extend(before.iter().filter(is_over).map(none));
        eligible
    }
}

/// Returns the epoch of a new controller.
fn epoch(event: &Event) -> Option<LeaderEpoch> {
    match event.change {
        Change::Controller { to_epoch, .. } if !event.is_resumed_term() => to_epoch,
        _ => None,
    }
}

/// Returns the leader term that starts with a controller change.
fn term(event: &Event) -> Option<Observation> {
    match event.change {
        Change::Controller { to: Some(leader), to_epoch: Some(epoch), .. } => Some(Observation::LeaderTerm(
            ObservedValue::new((leader, epoch), event.when.latest(), event.source),
        )),
        _ => None,
    }
}

/// Combines the brokers from the log with the response of a broker. The log takes precedence.
pub(super) fn combine(cluster: &mut Cluster, rest: &NonTopicState) {
    let brokers = rest.brokers.iter().map(|known| {
        let told = cluster.brokers.iter().find(|broker| broker.id == known.id);
        // The log contains the first listener of each broker, which is not necessarily the one for clients.
        let address = told.map_or_else(|| Arc::clone(&known.address), |told| Arc::clone(&told.address));
        Broker { address, ..known.clone() }
    });
    cluster.brokers = brokers.collect();
    cluster.metadata_version = rest.metadata_version.or(cluster.metadata_version);
    cluster.mode = Some(Mode::KRaft);
}

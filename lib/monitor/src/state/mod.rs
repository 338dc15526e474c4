//! Snapshot of the cluster, updated with observations and events.
//!
//! It contains the history that is needed for rates and times: a few samples for each displayed object, and the latest
//! events. Every collection has a limit. A snapshot is cheap to clone; pausing the screen keeps a clone.

pub mod age;
mod brokers;
mod configs;
pub mod diagnosis;
pub mod event_groups;
pub mod event_index;
pub mod event_summary;
mod facts;
mod gaps;
mod groups;
pub mod health;
pub(crate) mod history;
pub mod lag;
pub mod last_answer;
mod leader_term;
pub mod migration;
mod move_progress;
pub mod outage;
pub mod partition_columns;
pub mod quorum;
pub mod samples;
pub mod tally;
mod terms;
pub mod topic_summary;
mod verdicts;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_kafka::rules::Rule;
use kr_wire::ids::{NodeId, PartitionId};
use serde::{Deserialize, Serialize};
use serde_with::As;

use crate::event::detector::QUORUM_LATE;
use crate::event::migration::MigrationChange;
use crate::event::scope::Scope;
use crate::event::{BrokerChange, Change, Event, EventTime};
use crate::format::Zone;
use crate::lab::{Fault, InjectedFault, Lab};
use crate::requests::{CallLine, Failure, Purpose, TrafficSummary};
use crate::snapshot::external::{External, ExternalObservation};
use crate::snapshot::shared::Shared;
use crate::snapshot::unrecorded::{Unrecorded, UnrecordedObservation};
use crate::snapshot::{
    Broker, BrokerDisks, BrokerPulse, Cluster, EpochHistory, Group, Known, Observation, ObservedValue,
    OngoingReassignment, Partition, PartitionElr, PartitionEnds, Quorum, Reachability, Source, Time,
    TopicColumns, TopicConfig, Topics, UnknownReason,
};
use crate::stored_as::ErrFirst;
use age::OFFSETS_CURRENT;
use diagnosis::{Derived, Diagnosis, Watched};
use event_groups::EventGroup;
use event_index::EventIndex;
use event_summary::EventSummary;
use health::Counts;
use last_answer::LastAnswers;
use migration::MigrationState;
use partition_columns::PartitionColumns;
use samples::Samples;
use topic_summary::{BrokerLoad, TopicEntry, TopicSummary};

pub use groups::{GroupAnalysis, GroupTrack, SAMPLE_INTERVAL};
pub use leader_term::LeaderTerm;

/// Maximum number of stored events. An hour of serious problems in a large cluster causes about 27,000.
pub const EVENTS_MAX: usize = 50_000;
/// Maximum number of partitions with stored log end offsets: those on the screen, and some that were there recently.
const ENDS_MAX: usize = 2_000;
/// Maximum number of lines in the log of requests.
const CALLS_MAX: usize = 500;
/// Maximum number of stored failures.
const FAILURES_MAX: usize = 50;

/// Log end offsets of a partition's replicas over time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndsTrack {
    /// Latest response.
    pub latest: ObservedValue<PartitionEnds>,
    /// Log end offsets of each replica over time.
    pub samples: BTreeMap<NodeId, Samples>,
}

/// Snapshot of the cluster with its recent history.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterState {
    /// Time of the last tick.
    pub now: Time,
    /// Time zone of displayed times.
    #[serde(skip)]
    pub zone: Zone,
    /// Leaders and replicas per broker; updated by [`ClusterState::settle`]. See [`ClusterState::broker_tallies`].
    #[serde(skip)]
    pub loads: BTreeMap<NodeId, BrokerLoad>,
    /// Number of partitions in each state; updated by [`ClusterState::settle`].
    #[serde(skip)]
    pub counts: Counts,
    /// Summary of each topic, in the order of topics.
    #[serde(skip)]
    pub summaries: Shared<Vec<TopicSummary>>,
    /// Columns for filters and sorting over all topics and partitions, in the same order.
    #[serde(skip)]
    pub partition_columns: Shared<PartitionColumns>,
    /// True if the totals above match the topics and configs below.
    #[serde(skip)]
    pub is_counted: bool,
    /// Brokers and properties of the cluster.
    pub cluster: Option<ObservedValue<Cluster>>,
    /// Quorum, or the reason why it is unknown.
    #[serde(with = "As::<Option<ObservedValue<ErrFirst>>>")]
    pub quorum: Option<ObservedValue<Known<Quorum>>>,
    /// High watermark of the quorum over time.
    pub quorum_marks: Samples,
    /// Active controllers and the times without one, newest first.
    pub terms: VecDeque<LeaderTerm>,
    /// Responses of brokers about themselves.
    pub pulses: BTreeMap<NodeId, ObservedValue<BrokerPulse>>,
    /// Results of connection attempts to brokers.
    pub reach: BTreeMap<NodeId, ObservedValue<Reachability>>,
    /// Time of the last answer of each broker.
    #[serde(skip)]
    pub last_answers: LastAnswers,
    /// Topics in the order of their names.
    pub topics: Shared<Vec<TopicEntry>>,
    /// Time of the last observation of all topics.
    pub topics_as_of: Option<Time>,
    /// Log end offsets of the displayed partitions.
    pub ends: Shared<BTreeMap<TopicPartition, EndsTrack>>,
    /// Eligible leader replicas (ELR) of the displayed partitions.
    pub elr: Shared<BTreeMap<TopicPartition, ObservedValue<PartitionElr>>>,
    /// Configs of topics.
    pub configs: Shared<BTreeMap<Arc<str>, ObservedValue<TopicConfig>>>,
    /// Leader epochs of partitions whose history was opened.
    pub epochs: Shared<BTreeMap<TopicPartition, ObservedValue<EpochHistory>>>,
    /// Partitions that are being reassigned.
    #[serde(with = "As::<Option<ObservedValue<ErrFirst>>>")]
    pub moving: Option<ObservedValue<Known<Vec<OngoingReassignment>>>>,
    /// Log directories.
    pub disks: Shared<BTreeMap<NodeId, ObservedValue<BrokerDisks>>>,
    /// Groups in the order of their ids, and the reasons why some may be missing.
    pub groups: Option<ObservedValue<(Vec<Group>, Vec<UnknownReason>)>>,
    /// Details of the displayed groups.
    pub group_details: Shared<BTreeMap<Arc<str>, GroupTrack>>,
    /// Events, oldest first.
    pub events: Shared<VecDeque<Arc<Event>>>,
    /// Index of the events by object.
    #[serde(skip)]
    pub event_index: Shared<EventIndex>,
    /// Groups of related events, oldest first.
    #[serde(skip)]
    pub event_groups: Shared<VecDeque<EventGroup>>,
    /// Number of events since the start, which is also the number of the next event.
    pub events_seen: u64,
    /// Time at which the leader or the ISR of each partition last changed.
    pub changed: Shared<BTreeMap<TopicPartition, EventTime>>,
    /// Current failures.
    pub failures: BTreeMap<Purpose, Failure>,
    /// Requests and their cost.
    pub traffic: TrafficSummary,
    /// Log of requests, oldest first.
    #[serde(skip)]
    pub calls: Shared<VecDeque<CallLine>>,
    /// State of the Lab.
    #[serde(skip)]
    pub lab: Lab,
    /// Problems that the metadata does not show.
    #[serde(skip)]
    pub diagnosis: Shared<Diagnosis>,
    /// Results of the polls that cover all groups and nodes.
    #[serde(skip)]
    pub watched: Watched,
    /// Migration from ZooKeeper to KRaft.
    #[serde(skip)]
    pub migration: Shared<MigrationState>,
    /// Summary of the events for the diagnosis.
    #[serde(skip)]
    pub event_summary: Shared<EventSummary>,
    /// Cached results, such as that of [`ClusterState::causes`].
    #[serde(skip)]
    pub derived: Derived,
    /// Data that recordings do not contain.
    #[serde(skip)]
    pub unrecorded: Unrecorded,
    /// Inputs of the diagnosis that do not come from the brokers. Recordings store them after a base frame.
    #[serde(skip)]
    pub external: External,
}

impl ClusterState {
    /// Sets the time and removes outdated failures.
    pub fn tick(&mut self, now: Time) {
        self.now = now;
        self.derived = Derived::default();
        self.expire_failures(now);
        self.update_controller_loss();
    }

    /// Updates the snapshot with data that recordings do not contain.
    pub fn observe_unrecorded(&mut self, at: Time, observation: UnrecordedObservation) {
        self.unrecorded.observe(at, observation);
        self.forget_ended_moves();
    }

    /// Updates an input of the diagnosis that does not come from the brokers.
    pub fn observe_external(&mut self, observation: ExternalObservation) {
        self.outdate_causes();
        self.external.observe(observation);
    }

    /// Updates the snapshot with an observation, and clears the failures of the requests that it shows to work again.
    pub fn observe(&mut self, observation: Observation) {
        self.outdate_causes();
        self.failures.retain(|purpose, _| !purpose.is_fulfilled_by(&observation));
        self.note_answers(&observation);

        match observation {
            Observation::Cluster(seen) => self.observe_cluster(seen),
            Observation::Quorum(seen) => self.observe_quorum(seen),
            Observation::Pulses(seen) => self.observe_pulses(seen),
            Observation::Reach(seen) => {
                let (id, reach) = seen.value;
                self.reach.insert(id, ObservedValue::new(reach, seen.as_of, seen.source));
            }
            Observation::Topics(seen) => self.observe_topics(seen),
            Observation::Ends(seen) => self.observe_ends(seen),
            Observation::Elr(seen) => {
                for elr in seen.value {
                    self.elr.insert(
                        elr.topic_partition.clone(),
                        ObservedValue::new(elr, seen.as_of, seen.source),
                    );
                }
                bound(&mut self.elr, ENDS_MAX, |seen| seen.as_of);
            }
            Observation::Configs(seen) => {
                // A cleared failure can change the lost leaders, which must be the same for all topics.
                self.recount_lost_leaders();
                for config in seen.value {
                    let topic = config.topic.clone();
                    self.configs.insert(topic.clone(), ObservedValue::new(config, seen.as_of, seen.source));
                    self.recount_topic(&topic);
                }
            }
            Observation::Epochs(seen) => {
                self.epochs.insert(seen.value.topic_partition.clone(), seen);
                bound(&mut self.epochs, ENDS_MAX, |seen| seen.as_of);
            }
            Observation::OngoingReassignment(seen) => {
                self.observe_moving(seen);
                self.forget_ended_moves();
            }
            Observation::LeaderTerm(seen) => {
                let (leader, epoch) = seen.value;
                self.record_election(leader, epoch, EventTime::At(seen.as_of));
            }
            Observation::Disks(seen) => {
                for disks in seen.value {
                    self.disks.insert(disks.broker, ObservedValue::new(disks, seen.as_of, seen.source));
                }
            }
            Observation::Groups(seen) => self.observe_group_list(seen),
            Observation::GroupDetails(ObservedValue { value, as_of, source }) => {
                let details = value.into_iter().map(|detail| (detail, None)).collect();
                self.observe_groups(ObservedValue::new(details, as_of, source));
            }
            Observation::GroupReports(seen) => self.observe_groups(seen),
            Observation::GroupSummaries(seen) => self.observe_summaries(seen.value),
            Observation::Nodes(seen) => self.watched.nodes = Some(Arc::from(seen)),
            Observation::Migration(seen) => {
                let before = self.migration.status.as_ref().map(|before| before.as_of);
                let since = leader_term::between(before, seen.as_of);
                self.migration.observe(seen);
                self.record_migration_term(since);
            }
            Observation::Transactions(seen) => self.diagnosis.transactions = seen.value,
            Observation::Rebalances(seen) => self.diagnosis.rebalances = seen.value,
            Observation::Hidden(seen) => self.diagnosis.hidden = seen.value,
            Observation::UndescribedGroups(seen) => self.observe_undescribed(seen.value),
        }
        self.update_controller_loss();
    }

    fn observe_pulses(&mut self, seen: ObservedValue<Vec<BrokerPulse>>) {
        for pulse in seen.value {
            self.mark_reachable(&pulse, seen.as_of, seen.source);
            self.pulses.insert(pulse.id, ObservedValue::new(pulse, seen.as_of, seen.source));
        }
    }

    /// Marks a broker as reachable if it responded after the last failed connection attempt.
    fn mark_reachable(&mut self, pulse: &BrokerPulse, as_of: Time, source: Source) {
        let reach = self.reach.get_mut(&pulse.id).filter(|reach| reach.as_of < as_of);
        if let (Some(reach), Ok(took)) = (reach, &pulse.round_trip) {
            *reach = ObservedValue::new(Reachability::Answers(*took), as_of, source);
        }
    }

    fn observe_cluster(&mut self, mut seen: ObservedValue<Cluster>) {
        seen.value.brokers.sort_by_key(|broker| broker.id);
        self.failures.retain(|_, failure| !failure.is_total);
        self.record_zookeeper_term(&seen);

        let was_capped = self.profile().follows(Rule::CapsMinIsr);
        self.cluster = Some(seen);
        if was_capped != self.profile().follows(Rule::CapsMinIsr) {
            // The rule for the minimum ISR depends on the release, so all topics must be counted again.
            (self.summaries, self.partition_columns, self.loads) = Default::default();
            self.is_counted = false;
        }
    }

    fn observe_quorum(&mut self, seen: ObservedValue<Known<Quorum>>) {
        if let Ok(Quorum { high_watermark: Some(mark), .. }) = &seen.value {
            self.quorum_marks.push(seen.as_of, mark.0);
        }
        self.record_quorum_term(&seen);
        self.quorum = Some(seen);
    }

    /// Replaces all topics with a complete list, or merges a partial one. The totals are marked as outdated only if a topic
    /// changed.
    fn observe_topics(&mut self, seen: ObservedValue<Topics>) {
        let ObservedValue { value: Topics { is_complete, mut topics, gone }, as_of, source } = seen;
        let entry = |columns: Arc<TopicColumns>| TopicEntry { columns, as_of, source };

        if is_complete {
            let is_same = |(known, topic): (&TopicEntry, _)| Arc::ptr_eq(&known.columns, topic);
            let are_same = topics.len() == self.topics.len() && self.topics.iter().zip(&topics).all(is_same);
            if !are_same {
                self.is_counted = false;
                topics.sort_by(|a, b| a.name.cmp(&b.name));
            }
            self.topics = topics.into_iter().map(entry).collect::<Vec<_>>().into();
            self.topics_as_of = Some(as_of);
            return;
        }

        for columns in topics {
            match self.topics.binary_search_by(|known| known.columns.name.cmp(&columns.name)) {
                Ok(index) if self.topics[index].as_of <= as_of => {
                    self.is_counted &= Arc::ptr_eq(&self.topics[index].columns, &columns);
                    self.topics[index] = entry(columns);
                }
                // The known state is newer.
                Ok(_) => {}
                Err(index) => {
                    self.is_counted = false;
                    self.topics.insert(index, entry(columns));
                }
            }
        }

        for name in gone {
            if let Ok(index) = self.topics.binary_search_by(|known| known.columns.name.cmp(&name)) {
                self.is_counted = false;
                self.topics.remove(index);
            }
        }
    }

    fn observe_ends(&mut self, seen: ObservedValue<Vec<PartitionEnds>>) {
        for ends in seen.value {
            let partition = ends.topic_partition.clone();
            // A rate must not come from an earlier visit, or from a replica that has stopped answering.
            let is_recent = |track: &EndsTrack| seen.as_of.since(track.latest.as_of) < OFFSETS_CURRENT;
            let before = self.ends.remove(&partition).filter(is_recent);
            let mut samples = before.map(|track| track.samples).unwrap_or_default();
            for (node, end) in &ends.ends {
                match end {
                    Ok(end) => samples.entry(*node).or_default().push(seen.as_of, end.0),
                    Err(_) => drop(samples.remove(node)),
                }
            }
            self.ends.insert(
                partition,
                EndsTrack { latest: ObservedValue::new(ends, seen.as_of, seen.source), samples },
            );
        }
        bound(&mut self.ends, ENDS_MAX, |track| track.latest.as_of);
    }

    /// Applies events to the snapshot and adds them to its history, which keeps the latest `EVENTS_MAX`.
    pub fn apply_events(&mut self, events: Vec<Event>) {
        self.outdate_causes();
        for event in events {
            if let Some(partition) = event.change.topic_partition() {
                self.changed.insert(partition.clone(), event.when);
            }
            self.record_controller_event(&event);
            self.summarize_event(&event);

            // An unfenced broker responds to the controller, so an earlier failure to respond is outdated.
            if let Change::Unfence(BrokerChange { broker, .. }) = &event.change
                && self.is_silent(*broker)
                && self.pulses.get(broker).is_some_and(|pulse| pulse.as_of < event.when.latest())
            {
                self.pulses.remove(broker);
            }

            match &event.change {
                Change::TopicDeleted { topic } => self.forget_topic(topic),
                Change::Migration(handover @ MigrationChange::Handover { .. }) => {
                    self.migration.handover = Some((event.when.latest(), handover.clone()));
                }
                Change::Config { resource, key, value } => {
                    self.change_config(resource, key, value.as_ref(), event.when.latest());
                }
                _ => {}
            }

            event_groups::add(&mut self.event_groups, &event, self.events_seen);
            self.event_index.add(&event.change, self.events_seen);
            self.events.push_back(Arc::new(event));
            self.events_seen += 1;
        }

        while self.events.len() > EVENTS_MAX {
            if let Some(oldest) = self.events.pop_front() {
                self.event_index.forget(&oldest.change);
            }
        }
        let first = self.first_event();
        event_groups::remove_old(&mut self.event_groups, first);
        self.update_controller_loss();
    }

    /// Removes the data of a deleted topic, because a new topic may have the same name.
    fn forget_topic(&mut self, topic: &Arc<str>) {
        forget_partitions(&mut self.changed, topic);
        forget_partitions(&mut self.ends, topic);
        forget_partitions(&mut self.elr, topic);
        forget_partitions(&mut self.epochs, topic);
        if self.configs.contains_key(topic) {
            self.configs.remove(topic);
        }
    }

    /// Rebuilds the groups, the index and the summary of the events.
    pub fn rebuild_event_groups(&mut self) {
        let mut event_groups = VecDeque::new();
        let mut event_index = EventIndex::default();
        for (number, event) in (self.first_event()..).zip(&self.events) {
            event_groups::add(&mut event_groups, event, number);
            event_index.add(&event.change, number);
        }
        self.event_groups = event_groups.into();
        self.event_index = event_index.into();

        self.event_summary = Shared::default();
        let events = self.events.clone();
        for event in &events {
            self.summarize_event(event);
        }
    }

    /// Records a fault in the Lab, and adds it to the events, next to its effects.
    pub fn inject_fault(&mut self, at: Time, fault: Fault, node: Option<NodeId>) {
        self.lab.inject_fault(InjectedFault { at, fault, node });
        let change = Change::Fault { verb: fault.verb().into(), node };
        // This number differs from those of all polls and log records.
        let batch = u64::MAX - self.events_seen;
        let event = Event { when: EventTime::At(at), source: Source::Here, offset: None, batch, change };
        self.apply_events(vec![event]);
    }

    /// Updates the terms and the totals, which both depend on whether there is an active controller.
    fn update_controller_loss(&mut self) {
        self.record_lost_quorum();
        self.recount_lost_leaders();
    }

    /// Records a failed request.
    pub fn fail(&mut self, failure: Failure) {
        self.outdate_causes();
        if self.failures.len() >= FAILURES_MAX && !self.failures.contains_key(&failure.purpose) {
            return;
        }
        self.failures.insert(failure.purpose, failure);
        self.update_controller_loss();
    }

    /// Removes failures that have not occurred again for a minute.
    pub fn expire_failures(&mut self, now: Time) {
        self.failures.retain(|_, failure| now.since(failure.at) < Duration::from_secs(60));
    }

    /// Records requests and their cost.
    pub fn record_traffic(&mut self, mut traffic: TrafficSummary) {
        self.calls.extend(traffic.calls.drain(..));
        while self.calls.len() > CALLS_MAX {
            self.calls.pop_front();
        }
        // Topics from the log were up to date until the log was lost.
        if self.traffic.is_exact && !traffic.is_exact {
            let until = self.quorum.as_ref().map_or(self.now, |seen| seen.as_of);
            self.topics_as_of = self.topics_as_of.max(Some(until));
            self.topics.iter_mut().for_each(|topic| topic.as_of = topic.as_of.max(until));
        }
        if traffic.is_exact {
            // The log can return without a change of any topic, which would clear this failure too.
            self.failures.remove(&Purpose::MetadataLog);
        }
        self.traffic = traffic;
    }

    /// Returns the time since when no broker has been reachable, or `None` if one is.
    pub fn lost_since(&self) -> Option<Time> {
        let seen =
            self.cluster.as_ref().map(|seen| seen.as_of).max(self.quorum.as_ref().map(|seen| seen.as_of));
        let is_lost = self.failures.values().any(|failure| failure.is_total);
        if is_lost { seen } else { None }
    }

    /// Returns true if the quorum does not respond.
    pub fn is_quorum_lost(&self) -> bool {
        let has_failed = self.failures.contains_key(&Purpose::Quorum);
        let Some(seen) = &self.quorum else { return has_failed };
        match seen.value {
            Err(UnknownReason::Unreachable(_)) => true,
            Err(UnknownReason::Unsupported(_)) => false,
            _ => has_failed && self.now.since(seen.as_of) >= QUORUM_LATE,
        }
    }

    /// Returns true if the quorum does not respond or has no leader.
    pub fn has_no_controller(&self) -> bool {
        self.is_quorum_lost() || self.known_quorum().is_some_and(|quorum| quorum.leader.is_none())
    }

    /// Returns false if the ISRs may be outdated, because no controller updates them or no broker answers.
    pub fn are_isrs_current(&self) -> bool {
        !self.has_no_controller() && self.lost_since().is_none()
    }

    /// Returns false if the reported leader does not answer and no successor can be elected or seen.
    pub fn is_leader_known(&self, partition: &Partition<'_>) -> bool {
        partition.leader.map_or(self.lost_since().is_none(), |id| self.are_roles_known(id))
    }

    /// Returns the time of the last response of a lost quorum, or `None` if the quorum responds or never did.
    pub fn quorum_lost_since(&self) -> Option<Time> {
        let seen = self.quorum.as_ref()?;
        let gap = self.terms.front().filter(|term| term.leader.is_none());
        self.is_quorum_lost().then(|| gap.map_or(seen.as_of, |gap| gap.since.latest()))
    }

    /// Returns the number of the oldest stored event.
    pub fn first_event(&self) -> u64 {
        self.events_seen - self.events.len() as u64
    }

    /// Returns the event with this number.
    pub fn event(&self, number: u64) -> Option<&Arc<Event>> {
        self.events.get(usize::try_from(number.checked_sub(self.first_event())?).ok()?)
    }

    /// Returns the events about a scope, newest first.
    pub fn events_about<'a>(&'a self, scope: &'a Scope) -> impl Iterator<Item = &'a Event> {
        let numbers: Box<dyn Iterator<Item = u64>> = match scope {
            Scope::Partition(partition) => Box::new(self.event_index.partition(partition, self.events_seen)),
            Scope::Topic(name) => Box::new(self.event_index.topic(name, self.events_seen)),
            Scope::Broker(id) => Box::new(self.event_index.broker(*id)),
        };
        self.events_of(numbers).filter(|event| scope.contains(&event.change))
    }

    /// Returns the events about the registration or fencing of a broker, newest first.
    pub fn registration_events(&self, broker: NodeId) -> impl Iterator<Item = &Event> {
        let numbers = self.event_index.registration_candidates(broker, self.events_seen);
        self.events_of(numbers).filter(move |event| event.change.broker() == Some(broker))
    }

    fn events_of(&self, numbers: impl Iterator<Item = u64>) -> impl Iterator<Item = &Event> {
        numbers.filter_map(|number| self.event(number)).map(|event| &**event)
    }

    /// Returns the quorum, if it is known.
    pub fn known_quorum(&self) -> Option<&Quorum> {
        self.quorum.as_ref().and_then(|seen| seen.value.as_ref().ok())
    }

    /// Returns the quorum while it has a leader that answers. Lags and rates mean nothing otherwise.
    pub fn working_quorum(&self) -> Option<&Quorum> {
        self.controller().and(self.known_quorum())
    }

    /// Returns the active controller according to the quorum, the status of a migration, or a broker in ZooKeeper mode.
    /// Returns `None` while the quorum or the whole cluster does not answer.
    pub fn controller(&self) -> Option<NodeId> {
        if self.is_quorum_lost() || self.lost_since().is_some() {
            return None;
        }
        if let Some(quorum) = self.known_quorum() {
            return quorum.leader;
        }
        let of_migration = self.migration_status().and_then(|status| status.ok()?.active_controller());
        of_migration.or_else(|| self.cluster.as_ref()?.value.zookeeper_controller)
    }

    /// Returns the brokers in the order of their ids.
    pub fn brokers(&self) -> &[Broker] {
        self.cluster.as_ref().map_or(&[], |seen| &seen.value.brokers)
    }

    /// Returns the broker with this id.
    pub fn broker(&self, id: NodeId) -> Option<&Broker> {
        self.brokers().iter().find(|broker| broker.id == id)
    }

    /// Returns the index of the topic with this name.
    pub fn topic_index(&self, name: &str) -> Option<usize> {
        self.topics.binary_search_by(|known| (*known.columns.name).cmp(name)).ok()
    }

    /// Returns the topic with this name.
    pub fn topic(&self, name: &str) -> Option<&TopicEntry> {
        self.topics.get(self.topic_index(name)?)
    }

    /// Returns the partition with this name.
    pub fn partition(&self, topic_partition: &TopicPartition) -> Option<Partition<'_>> {
        self.topic(&topic_partition.topic)?.columns.partition(topic_partition.partition)
    }

    /// Returns all partitions.
    pub fn partitions(&self) -> impl Iterator<Item = (&TopicEntry, PartitionId, Partition<'_>)> {
        self.topics.iter().flat_map(|topic| {
            topic.columns.partitions().map(move |(number, partition)| (topic, number, partition))
        })
    }

    /// Returns the number of records that a replica lacks compared to the leader.
    pub fn behind(&self, partition: &TopicPartition, replica: NodeId) -> Option<i64> {
        let ends = &self.ends.get(partition)?.latest.value;
        ends.behind(self.partition(partition)?.leader?, replica)
    }

    /// Returns the largest number of records that a replica of the partition lacks, if all of them answer.
    pub fn worst_behind(&self, topic_partition: &TopicPartition) -> Option<i64> {
        let ends = &self.ends.get(topic_partition)?.latest.value;
        let partition = self.partition(topic_partition)?;
        let leader = partition.leader?;
        partition
            .replicas
            .iter()
            .try_fold(0, |worst, replica| Some(ends.behind(leader, *replica)?.max(worst)))
    }

    /// Returns the size of a replica's log in bytes, if log directories were requested.
    pub fn size(&self, partition: &TopicPartition, replica: NodeId) -> Option<u64> {
        let directories = self.disks.get(&replica)?.value.directories.as_ref().ok()?;
        directories.iter().find_map(|directory| {
            let found = directory.replicas.binary_search_by(|(at, _)| at.cmp(partition));
            found.ok().map(|index| directory.replicas[index].1)
        })
    }

    /// Returns the size of all replicas of a topic in bytes, if log directories were requested.
    pub fn topic_size(&self, topic: &str) -> Option<u64> {
        let directories = self.disks.values().filter_map(|disks| disks.value.directories.as_ref().ok());
        let sizes = directories.flatten().flat_map(|directory| {
            let replicas = &directory.replicas;
            let first = replicas.partition_point(|(partition, _)| *partition.topic < *topic);
            replicas[first..].iter().take_while(|(partition, _)| *partition.topic == *topic)
        });
        sizes.map(|(_, bytes)| *bytes).reduce(|sum, bytes| sum + bytes)
    }

    /// Returns true if a broker with a replica of the topic has not reported all its log directories.
    pub fn is_topic_size_partial(&self, topic: &TopicColumns) -> bool {
        let mut unread = self.loads.keys().filter(|id| !self.are_disks_read(**id));
        unread.any(|id| topic.partitions().any(|(_, partition)| partition.replicas.contains(id)))
    }

    /// Returns true if a broker has reported the content of all its log directories.
    pub fn are_disks_read(&self, id: NodeId) -> bool {
        let directories = self.disks.get(&id).and_then(|disks| disks.value.directories.as_ref().ok());
        directories.is_some_and(|all| all.iter().all(|directory| directory.error.is_none()))
    }
}

/// Removes the partitions of a topic. A map without any of them is not touched, because a change would copy a shared
/// map.
fn forget_partitions<V: Clone>(map: &mut Shared<BTreeMap<TopicPartition, V>>, topic: &Arc<str>) {
    let [first, last] =
        [i32::MIN, i32::MAX].map(|id| TopicPartition::new(Arc::clone(topic), PartitionId(id)));
    let partitions: Vec<TopicPartition> =
        map.range(first..=last).map(|(partition, _)| partition.clone()).collect();
    for partition in partitions {
        map.remove(&partition);
    }
}

/// Removes the oldest entries until the limit holds.
fn bound<K: Ord + Clone, V>(map: &mut BTreeMap<K, V>, max: usize, age: impl Fn(&V) -> Time) {
    if map.len() <= max {
        return;
    }
    let mut ages: Vec<(Time, K)> = map.iter().map(|(key, value)| (age(value), key.clone())).collect();
    ages.sort();
    for (_, key) in ages.into_iter().take(map.len() - max) {
        map.remove(&key);
    }
}

#[cfg(test)]
mod tests;

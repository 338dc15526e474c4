//! Derives events from the differences between two polls. Pure.
//!
//! A difference occurred at some time between the polls, so the event has an interval. All events of a poll have the
//! same interval and number, because their order is unknown. If an epoch increased by `n`, `n - 1` steps were missed;
//! no events are invented for them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use kr_client::admin::TopicPartition;
use kr_maps::CollectMap;
use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId};

use crate::event::known_state::KnownState;
use crate::event::{BrokerChange, Change, Event, EventKind, EventTime, IsrChange};
use crate::snapshot::{
    Cluster, Group, Mode, Observation, Partition, Quorum, Source, Time, TopicChange, TopicColumns,
    UnknownReason,
};

/// Age of the quorum's last response from which a failure counts as a lost quorum, because a single broker may fail
/// alone.
pub(crate) const QUORUM_LATE: Duration = Duration::from_secs(3);

/// States of groups by group id.
type States = BTreeMap<Arc<str>, Option<Arc<str>>>;

/// Groups seen by the last poll.
#[derive(Clone, Debug)]
struct SeenGroups {
    at: Time,
    states: States,
    /// True if all coordinators responded. Otherwise a group that appears later is not necessarily new.
    is_complete: bool,
}

/// Compares each observation with the known state.
#[derive(Clone, Debug, Default)]
pub struct EventDetector {
    known_state: KnownState,
    /// Topics that changed according to the last poll of topics.
    changed_topics: Vec<TopicChange>,
    /// Controller changes found while the metadata log was followed. Normally the log reports them. If it is stuck with
    /// the old controller, they are taken from here.
    held: Vec<Event>,
    /// Time of the last poll of all topics, and of later polls of single topics.
    all_topics_at: Option<Time>,
    topics_at: BTreeMap<Arc<str>, Time>,
    cluster_at: Option<Time>,
    quorum_at: Option<Time>,
    groups: Option<SeenGroups>,
    /// Start of the time without a quorum leader.
    leaderless_since: Option<Time>,
    /// Reason why the cluster could not be observed since the last poll.
    blind: Option<Arc<str>>,
    latest: Option<Time>,
    observation_count: u64,
    follows_log: bool,
}

impl EventDetector {
    /// Returns the current snapshot of the cluster.
    pub fn known_state(&self) -> &KnownState {
        &self.known_state
    }

    /// Returns the topics that changed according to the last poll of topics.
    pub fn changed_topics(&self) -> &[TopicChange] {
        &self.changed_topics
    }

    /// Returns and removes the controller changes that were held back because the metadata log should report them.
    pub fn take_held(&mut self) -> Vec<Event> {
        std::mem::take(&mut self.held)
    }

    /// Sets whether the metadata log is followed. Events that it contains are then not derived from polls as well.
    pub fn set_exact(&mut self, is_exact: bool) {
        self.follows_log = is_exact;
    }

    /// Records that the cluster cannot be observed. The next observation then includes an event about the gap.
    pub fn lost(&mut self, reason: &Arc<str>) {
        self.blind.get_or_insert_with(|| Arc::clone(reason));
    }

    /// Records that the quorum does not answer. Returns an event once, when it begins to count as lost.
    pub fn observe_silent_quorum(&mut self, now: Time) -> Option<Event> {
        let last = self.known_state.quorum.as_ref()?;
        let since = self.quorum_at?;
        if self.blind.is_some() || self.leaderless_since.is_some() || now.since(since) < QUORUM_LATE {
            return None;
        }

        self.leaderless_since = Some(since);
        self.observation_count += 1;
        let change = Change::Controller {
            from: last.leader,
            to: None,
            from_epoch: last.epoch,
            to_epoch: None,
            without: None,
        };
        let when = EventTime::Between(since, now);
        Some(Event { when, source: Source::Quorum, offset: None, batch: self.observation_count, change })
    }

    /// Processes an observation and returns the changes since the previous one. While the metadata log is followed, only
    /// those of groups are returned, and those of the controller are held back.
    pub fn observe(&mut self, seen: &Observation) -> Vec<Event> {
        self.observation_count += 1;
        let mut events = Events { number: self.observation_count, events: Vec::new() };

        match seen {
            Observation::Cluster(cluster) => {
                self.look_at_cluster(&cluster.value, cluster.as_of, &mut events);
                self.known_state.observe(seen);
            }
            Observation::Quorum(observed) => {
                if let Ok(quorum) = &observed.value {
                    self.look_at_quorum(quorum, observed.as_of, &mut events);
                }
                self.known_state.observe(seen);
            }
            Observation::Topics(topics) => {
                // Without an earlier list of all topics, existing ones would look new.
                let had_all_topics = self.known_state.has_all_topics;
                self.changed_topics = self.known_state.observe(seen);
                if had_all_topics {
                    self.compare_topics(topics.as_of, &mut events);
                }
                self.note_topics(topics.value.is_complete, topics.value.topics.iter(), topics.as_of);
            }
            Observation::Groups(listed) => {
                let (groups, gaps) = &listed.value;
                self.look_at_groups(groups, gaps, listed.as_of, &mut events);
            }
            _ => return Vec::new(),
        }

        if self.follows_log {
            self.remove_logged_events(&mut events.events);
        }
        self.note_gap(seen, &mut events);
        events.events
    }

    /// Removes the events that the metadata log reports, which are all but those of groups. Controller changes are held
    /// back in case the log misses them.
    fn remove_logged_events(&mut self, events: &mut Vec<Event>) {
        let controller_changes = events.iter().filter(|event| event.change.kind() == EventKind::Controller);
        self.held.extend(controller_changes.filter(|event| !event.is_resumed_term()).cloned());
        events.retain(|event| event.change.kind() == EventKind::Group || event.is_resumed_term());
    }

    /// Adds an event for a time without observations to the first observation after it.
    fn note_gap(&mut self, seen: &Observation, events: &mut Events) {
        let now = time_of(seen);
        if let (Some(reason), Some(before)) = (self.blind.take(), self.latest) {
            let change = Change::Blind { reason };
            let when = EventTime::Between(before, now);
            let blind = Event { when, source: Source::Probe, offset: None, batch: events.number, change };
            events.events.insert(0, blind);
        }
        self.latest = Some(now);
    }

    /// Adds events for the changes of brokers, of the ZooKeeper controller and of the metadata version since the previous poll.
    fn look_at_cluster(&mut self, now: &Cluster, at: Time, events: &mut Events) {
        let since = self.cluster_at.replace(at);
        let (Some(before), Some(since)) = (&self.known_state.cluster, since) else { return };
        let when = EventTime::Between(since, at);
        let mut add = |change| events.add(when, Source::Cluster, change);
        let change = |broker| BrokerChange { broker, epoch: None };

        for broker in &now.brokers {
            match before.brokers.iter().find(|known| known.id == broker.id) {
                None => add(Change::Registered(change(broker.id))),
                Some(known) if !known.is_fenced && broker.is_fenced => add(Change::Fence(change(broker.id))),
                Some(known) if known.is_fenced && !broker.is_fenced => {
                    add(Change::Unfence(change(broker.id)))
                }
                Some(_) => {}
            }
        }

        for known in &before.brokers {
            if !now.brokers.iter().any(|broker| broker.id == known.id) {
                add(Change::Unregistered(change(known.id)));
            }
        }

        // In ZooKeeper mode, epochs are unknown and there is no quorum to ask.
        let from = before.zookeeper_controller;
        let to = now.zookeeper_controller;
        if now.mode == Some(Mode::ZooKeeper) && before.mode == now.mode && from != to {
            add(Change::Controller { from, to, from_epoch: None, to_epoch: None, without: None });
        }

        if before.metadata_version != now.metadata_version && before.metadata_version.is_some() {
            let from = before.metadata_version;
            let to = now.metadata_version;
            add(Change::Feature { name: "metadata.version".into(), from, to });
        }
    }

    /// Adds events for a new leader, epoch or set of voters of the quorum, and measures the time without a leader.
    fn look_at_quorum(&mut self, now: &Quorum, at: Time, events: &mut Events) {
        let Some(before) = self.known_state.quorum.as_ref() else {
            self.quorum_at = Some(at);
            return;
        };
        // The responding controller does not know yet that it is no longer the leader.
        if now.epoch < before.epoch {
            return;
        }

        let since = self.quorum_at.replace(at).unwrap_or(at);
        let when = EventTime::Between(since, at);
        if now.leader.is_none() {
            self.leaderless_since.get_or_insert(since);
        }

        if (before.leader, before.epoch) != (now.leader, now.epoch) {
            let leaderless_since = if now.leader.is_some() { self.leaderless_since.take() } else { None };
            let leaderless_for = leaderless_since.map(|then| at.since(then));
            let change = Change::Controller {
                from: before.leader,
                to: now.leader,
                from_epoch: before.epoch,
                to_epoch: now.epoch,
                without: leaderless_for.filter(|span| *span > Duration::ZERO),
            };
            events.add(when, Source::Quorum, change);
        } else if now.leader.is_some()
            && let Some(lost) = self.leaderless_since.take()
        {
            let without = Some(at.since(lost));
            let change = Change::Controller {
                from: None,
                to: now.leader,
                from_epoch: None,
                to_epoch: now.epoch,
                without,
            };
            events.add(when, Source::Quorum, change);
        }

        let ids = |quorum: &Quorum| quorum.voters.iter().map(|voter| voter.id).collect::<Vec<_>>();
        let from = ids(before);
        let to = ids(now);
        if from != to {
            events.add(when, Source::Quorum, Change::Voters { from, to });
        }
    }

    /// Returns the time of the last poll that included the topic.
    fn topic_at(&self, name: &Arc<str>) -> Option<Time> {
        self.all_topics_at.max(self.topics_at.get(name).copied())
    }

    fn note_topics<'a>(
        &mut self,
        is_complete: bool,
        topics: impl Iterator<Item = &'a Arc<TopicColumns>>,
        at: Time,
    ) {
        if is_complete {
            self.all_topics_at = Some(at);
            self.topics_at.clear();
        } else {
            self.topics_at.extend(topics.map(|topic| (Arc::clone(&topic.name), at)));
        }
    }

    /// Adds events for changed topics. Unchanged topics are not examined.
    fn compare_topics(&self, at: Time, events: &mut Events) {
        for turn in &self.changed_topics {
            let since = turn.name().and_then(|name| self.topic_at(name)).unwrap_or(at);
            let when = EventTime::Between(since, at);
            let mut add = |change| events.add(when, Source::Metadata, change);
            let deleted = |topic: &TopicColumns| Change::TopicDeleted { topic: Arc::clone(&topic.name) };
            match (&turn.before, &turn.now) {
                (Some(before), Some(now)) if before.id == now.id => compare_topic(before, now, when, events),
                (before, now) => {
                    before.iter().for_each(|topic| add(deleted(topic)));
                    now.iter().for_each(|topic| add(created(topic)));
                }
            }
        }
    }

    /// Adds events for the groups that appeared, disappeared or changed their state, and remembers the states. `gaps` are the
    /// reasons why the list may be incomplete.
    fn look_at_groups(&mut self, groups: &[Group], gaps: &[UnknownReason], at: Time, events: &mut Events) {
        let mut now: States =
            groups.iter().map(|group| (Arc::clone(&group.id), group.state.clone())).collect_map();
        let is_complete = gaps.is_empty();
        let Some(SeenGroups { at: since, states: before, is_complete: was_complete }) = self.groups.take()
        else {
            self.groups = Some(SeenGroups { at, states: now, is_complete });
            return;
        };

        let when = EventTime::Between(since, at);
        let mut add = |id: &Arc<str>, from: Option<Arc<str>>, to: Option<Arc<str>>| {
            let change = Change::Group { id: Arc::clone(id), from, to };
            events.add(when, Source::Groups, change);
        };

        for (id, state) in &before {
            match now.get(id) {
                Some(to) if to != state => add(id, state.clone(), to.clone()),
                Some(_) => {}
                None if is_complete => add(id, state.clone(), None),
                // The group's coordinator did not respond, so keep its last known state.
                None => {
                    now.insert(Arc::clone(id), state.clone());
                }
            }
        }

        // A group that an incomplete list lacked may not be new.
        for (id, state) in &now {
            if was_complete && !before.contains_key(id) {
                add(id, None, state.clone());
            }
        }

        self.groups = Some(SeenGroups { at, states: now, is_complete });
    }
}

/// Events of one poll.
struct Events {
    number: u64,
    events: Vec<Event>,
}

impl Events {
    fn add(&mut self, when: EventTime, source: Source, change: Change) {
        self.events.push(Event { when, source, offset: None, batch: self.number, change });
    }
}

fn created(topic: &TopicColumns) -> Change {
    let partitions = u32::try_from(topic.len()).unwrap_or(u32::MAX);
    Change::TopicCreated { topic: Arc::clone(&topic.name), partitions }
}

fn compare_topic(before: &TopicColumns, now: &TopicColumns, when: EventTime, events: &mut Events) {
    for (id, known) in before.partitions() {
        if let Some(row) = now.partition(id)
            && row != known
        {
            compare_partition(&now.name, id, known, row, when, events);
        }
    }
    if now.len() > before.len() {
        let count = |topic: &TopicColumns| u32::try_from(topic.len()).unwrap_or(u32::MAX);
        let change =
            Change::PartitionsAdded { topic: Arc::clone(&now.name), from: count(before), to: count(now) };
        events.add(when, Source::Metadata, change);
    }
}

/// Adds events for the changes of a partition's replicas, leader and ISR, in this order.
fn compare_partition(
    topic: &Arc<str>,
    id: PartitionId,
    before: Partition<'_>,
    now: Partition<'_>,
    when: EventTime,
    events: &mut Events,
) {
    let partition = TopicPartition::new(Arc::clone(topic), id);
    let mut add = |change| events.add(when, Source::Metadata, change);

    let is_reassigned = before.replicas != now.replicas;
    if is_reassigned {
        let from = before.replicas.to_vec();
        let to = now.replicas.to_vec();
        add(Change::Replicas { topic_partition: partition.clone(), from, to });
    }

    if (before.leader, before.epoch) != (now.leader, now.epoch) {
        let is_unclean = is_unclean(before, now);
        add(Change::Leader {
            topic_partition: partition.clone(),
            from: before.leader,
            to: now.leader,
            from_epoch: before.epoch,
            to_epoch: now.epoch,
            is_unclean,
        });
    }

    for change in isr_changes(&partition, before.isr, now.isr, now.epoch, is_reassigned) {
        add(change);
    }
}

/// Returns true if the new leader may lack committed records, or `None` if two polls cannot show that. Only a single
/// election is judged. It is clean if the new leader was in the ISR. The ISR of an offline partition does not change,
/// so a new leader from outside it is unclean. An empty ISR proves nothing, because an eligible replica may become
/// leader (KIP-966).
fn is_unclean(before: Partition<'_>, now: Partition<'_>) -> Option<bool> {
    let leader = now.leader?;
    let epochs = before.epoch.zip(now.epoch);
    if epochs.is_none_or(|(before, now)| now.0 != before.0.wrapping_add(1)) {
        return None;
    }
    if before.isr.contains(&leader) {
        return Some(false);
    }
    let was_offline = before.leader.is_none() && !before.isr.is_empty();
    (was_offline && before.replicas == now.replicas).then_some(true)
}

/// Returns the changes that lead from one ISR to another. The order of replicas within an ISR does not matter.
///
/// If some replicas left and others joined, the shrink comes first. The end of a reassignment is the exception: the new
/// replicas joined before the old ones were removed, so that the ISR was never empty.
pub fn isr_changes(
    partition: &TopicPartition,
    before: &[NodeId],
    now: &[NodeId],
    epoch: Option<LeaderEpoch>,
    is_reassigned: bool,
) -> Vec<Change> {
    let has_removed = before.iter().any(|node| !now.contains(node));
    let has_added = now.iter().any(|node| !before.contains(node));
    let stayed = || before.iter().copied().filter(|node| now.contains(node)).collect::<Vec<_>>();
    let change = |from: Vec<NodeId>, to: Vec<NodeId>| IsrChange {
        topic_partition: partition.clone(),
        from,
        to,
        epoch,
    };

    match (has_removed, has_added) {
        (false, false) => Vec::new(),
        (true, false) => vec![Change::IsrShrink(change(before.to_vec(), now.to_vec()))],
        (false, true) => vec![Change::IsrExpand(change(before.to_vec(), now.to_vec()))],
        (true, true) if is_reassigned => {
            let joined = now.iter().filter(|node| !before.contains(node));
            let all: Vec<NodeId> = before.iter().chain(joined).copied().collect();
            vec![
                Change::IsrExpand(change(before.to_vec(), all.clone())),
                Change::IsrShrink(change(all, now.to_vec())),
            ]
        }
        (true, true) => vec![
            Change::IsrShrink(change(before.to_vec(), stayed())),
            Change::IsrExpand(change(stayed(), now.to_vec())),
        ],
    }
}

/// Returns the time at which a response was received.
pub fn time_of(seen: &Observation) -> Time {
    match seen {
        Observation::Cluster(seen) => seen.as_of,
        Observation::Quorum(seen) => seen.as_of,
        Observation::Pulses(seen) => seen.as_of,
        Observation::Reach(seen) => seen.as_of,
        Observation::Topics(seen) => seen.as_of,
        Observation::Ends(seen) => seen.as_of,
        Observation::Elr(seen) => seen.as_of,
        Observation::Configs(seen) => seen.as_of,
        Observation::Epochs(seen) => seen.as_of,
        Observation::OngoingReassignment(seen) => seen.as_of,
        Observation::LeaderTerm(seen) => seen.as_of,
        Observation::Disks(seen) => seen.as_of,
        Observation::Groups(seen) => seen.as_of,
        Observation::GroupDetails(seen) => seen.as_of,
        Observation::GroupReports(seen) => seen.as_of,
        Observation::Transactions(seen) => seen.as_of,
        Observation::Rebalances(seen) => seen.as_of,
        Observation::Hidden(seen) => seen.as_of,
        Observation::GroupSummaries(seen) => seen.as_of,
        Observation::Nodes(seen) => seen.as_of,
        Observation::Migration(seen) => seen.as_of,
        Observation::UndescribedGroups(seen) => seen.as_of,
    }
}

#[cfg(test)]
mod tests;

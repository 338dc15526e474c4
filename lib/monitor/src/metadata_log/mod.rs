//! Interprets the records of the metadata log: maintains the state of brokers, topics and partitions, and returns an
//! event with time and offset for each change. Pure: the requests are sent by `poller/observer.rs`.
//!
//! Only data that the screens show is kept. Records about ACLs, quotas, users and tokens are ignored.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use kr_client::admin::{LogBatch, TopicPartition};
use kr_kafka::secrets::shown_config;
use kr_kafka::topic_name;
use kr_wire::batch::{Batch, BatchError, Batches};
use kr_wire::compression::Limit;
use kr_wire::control::ControlRecord;
use kr_wire::ids::{BrokerEpoch, LeaderEpoch, NodeId, Offset, PartitionId, TopicId};
use kr_wire::metadata_records::{
    BrokerRegistrationChangeRecord, ConfigRecord, FencedChange, MetadataRecord, PartitionChangeRecord,
    PartitionRecord, RegisterBrokerRecord,
};

use crate::event::detector::isr_changes;
use crate::event::{BrokerChange, Change, Event, EventTime};
use crate::snapshot::{self, OngoingReassignment, Partition, PartitionElr, Source, Time, TopicColumns};
use partition::{Nodes, PartitionState, Reassignments};

/// `ConfigResource.Type` of topics and brokers.
const TOPIC: i8 = 2;
const BROKER: i8 = 4;

/// `ZkMigrationState.MIGRATION`: the metadata is copied, and changes are also written to ZooKeeper.
const DUAL_WRITE: i8 = 1;

#[derive(Clone, Debug)]
struct TopicState {
    name: Arc<str>,
    /// State by partition. `None` if the record of a higher partition came first.
    partitions: Vec<Option<PartitionState>>,
}

#[derive(Clone, Debug)]
struct BrokerState {
    address: Arc<str>,
    rack: Option<Arc<str>>,
    epoch: BrokerEpoch,
    is_fenced: bool,
}

/// Time, offset and batch of a record.
#[derive(Clone, Copy, Debug)]
struct RecordPosition {
    at: Time,
    offset: Offset,
    batch: Offset,
}

/// State of the cluster according to the records read so far.
#[derive(Clone, Debug, Default)]
pub struct LogState {
    topics: BTreeMap<TopicId, TopicState>,
    brokers: BTreeMap<NodeId, BrokerState>,
    features: BTreeMap<Arc<str>, i16>,
    controller: Option<(NodeId, LeaderEpoch)>,
    voters: Vec<NodeId>,
    /// Records of an open metadata transaction (KIP-868).
    transaction: Option<Vec<(MetadataRecord, RecordPosition)>>,
    /// Topics that were created or extended in the current batch, with their previous number of partitions; `None` for
    /// new topics.
    grown: BTreeMap<TopicId, (Option<u32>, RecordPosition)>,
    last_at: Option<Time>,
    /// True if controllers were seen to write records while they are idle (KIP-835).
    has_idle_records: bool,
    reassignments: Reassignments,
    changed: BTreeSet<TopicId>,
    gone: BTreeSet<Arc<str>>,
    brokers_changed: bool,
    is_dual_write: bool,
    /// Number of unreadable records, written by a newer Kafka.
    unreadable: u64,
}

impl LogState {
    /// Creates the state from a snapshot, without events.
    pub fn load(snapshot: &[u8]) -> Result<Self, BatchError> {
        let mut state = Self::default();
        for batch in Batches::new(snapshot) {
            state.replay(&batch?)?;
        }
        state.last_at = None;
        Ok(state)
    }

    /// Applies a committed batch and returns its events.
    pub fn take(&mut self, batch: &LogBatch) -> Result<Vec<Event>, BatchError> {
        self.replay(&Batch::parse(&batch.bytes)?)
    }

    /// Returns the total number of unreadable metadata records. Their changes are missing.
    pub fn unreadable(&self) -> u64 {
        self.unreadable
    }

    /// Returns the level of `metadata.version`, if known.
    pub fn metadata_version(&self) -> Option<i16> {
        self.features.get("metadata.version").copied()
    }

    /// Returns true if the controllers also write to ZooKeeper.
    pub fn is_dual_write(&self) -> bool {
        self.is_dual_write
    }

    /// Returns true if brokers changed since the last call.
    pub fn take_brokers_changed(&mut self) -> bool {
        std::mem::take(&mut self.brokers_changed)
    }

    /// Returns all registered brokers in the order of their ids.
    pub fn brokers(&self) -> Vec<snapshot::Broker> {
        let broker = |(id, broker): (&NodeId, &BrokerState)| snapshot::Broker {
            id: *id,
            address: Arc::clone(&broker.address),
            rack: broker.rack.clone(),
            is_fenced: broker.is_fenced,
            epoch: Some(broker.epoch),
        };
        self.brokers.iter().map(broker).collect()
    }

    /// Returns all topics.
    pub fn all_topics(&mut self) -> snapshot::Topics {
        self.changed.clear();
        self.gone.clear();
        let mut topics: Vec<_> = self.topics.iter().map(|(id, topic)| self.columns(*id, topic)).collect();
        topics.sort_by(|left, right| left.name.cmp(&right.name));
        snapshot::Topics { is_complete: true, topics, gone: Vec::new() }
    }

    /// Returns the topics that changed since the last call, or `None` if there are none.
    pub fn changed_topics(&mut self) -> Option<snapshot::Topics> {
        let changed = std::mem::take(&mut self.changed);
        let gone = std::mem::take(&mut self.gone);
        if changed.is_empty() && gone.is_empty() {
            return None;
        }
        let topic = |id: &TopicId| Some(self.columns(*id, self.topics.get(id)?));
        let mut topics: Vec<_> = changed.iter().filter_map(topic).collect();
        topics.sort_by(|left, right| left.name.cmp(&right.name));
        // A topic that was deleted and recreated still exists.
        let is_back = |name: &Arc<str>| topics.iter().any(|topic| topic.name == *name);
        let gone = gone.into_iter().filter(|name| !is_back(name)).collect();
        Some(snapshot::Topics { is_complete: false, topics, gone })
    }

    /// Returns the partitions with eligible replicas outside the ISR (KIP-966), in order.
    pub fn eligible(&self) -> Vec<PartitionElr> {
        let mut found: Vec<PartitionElr> = self
            .rows()
            .filter(|(_, row)| !row.eligible.is_empty() || !row.last_known.is_empty())
            .map(|(topic_partition, row)| PartitionElr {
                topic_partition,
                eligible: Ok(row.eligible.to_vec()),
                last_known: Ok(row.last_known.to_vec()),
            })
            .collect();
        found.sort_by(|left, right| left.topic_partition.cmp(&right.topic_partition));
        found
    }

    /// Returns the partitions that are being reassigned, in order.
    pub fn moving(&self) -> Vec<OngoingReassignment> {
        let moving = |(id, partition): &(TopicId, PartitionId)| {
            let topic = self.topics.get(id)?;
            let row = topic.partitions.get(usize::try_from(partition.0).ok()?)?.as_ref()?;
            let topic_partition = TopicPartition::new(Arc::clone(&topic.name), *partition);
            Some(OngoingReassignment {
                topic_partition,
                adding: row.adding.to_vec(),
                removing: row.removing.to_vec(),
            })
        };
        let mut found: Vec<OngoingReassignment> =
            self.reassignments.partitions().filter_map(moving).collect();
        found.sort_by(|left, right| left.topic_partition.cmp(&right.topic_partition));
        found
    }

    fn rows(&self) -> impl Iterator<Item = (TopicPartition, &PartitionState)> {
        self.topics.values().flat_map(|topic| {
            (0..).zip(&topic.partitions).filter_map(|(index, row)| {
                let partition = TopicPartition::new(Arc::clone(&topic.name), PartitionId(index));
                Some((partition, row.as_ref()?))
            })
        })
    }

    fn columns(&self, id: TopicId, topic: &TopicState) -> Arc<TopicColumns> {
        let is_internal = topic_name::is_internal(&topic.name);
        let mut columns = TopicColumns::new(Arc::clone(&topic.name), Some(id), is_internal);
        let is_offline = |id: &&NodeId| self.brokers.get(id).is_none_or(|broker| broker.is_fenced);
        for row in topic.partitions.iter().map_while(Option::as_ref) {
            let offline: Vec<NodeId> = row.replicas.iter().filter(is_offline).copied().collect();
            columns.push(Partition {
                leader: row.leader,
                epoch: Some(row.epoch),
                replicas: &row.replicas,
                isr: &row.isr,
                offline: &offline,
            });
        }
        Arc::new(columns)
    }

    fn replay(&mut self, batch: &Batch<'_>) -> Result<Vec<Event>, BatchError> {
        let base = batch.header.base_offset;
        let epoch = batch.header.partition_leader_epoch;
        let is_control = batch.header.attributes.is_control();
        let payload = batch.payload(Limit::default())?;
        let mut events = Vec::new();
        for record in payload.records() {
            let record = record?;
            let position =
                RecordPosition { at: Time(record.timestamp_ms), offset: record.offset, batch: base };
            if is_control {
                // Unknown control records have a later version and concern the quorum, which is polled from its leader.
                if let Ok(control) = ControlRecord::decode(record.key, record.value) {
                    self.control(&control, epoch, position, &mut events);
                }
            } else {
                match MetadataRecord::decode(record.value.unwrap_or_default()) {
                    Ok((record, _)) => self.record(record, position, &mut events),
                    Err(_) => self.unreadable += 1,
                }
            }
            self.last_at = Some(position.at);
        }
        self.add_topic_events(&mut events);
        Ok(events)
    }

    /// Applies a control record of the quorum, and adds an event for a new leader or other voters. `epoch` is that of its batch.
    fn control(
        &mut self,
        record: &ControlRecord,
        epoch: Option<LeaderEpoch>,
        position: RecordPosition,
        events: &mut Vec<Event>,
    ) {
        match record {
            ControlRecord::LeaderChange(change) => {
                let epoch = epoch.unwrap_or_default();
                if self.voters.is_empty() {
                    self.voters = change.voters.iter().map(|voter| voter.voter_id).collect();
                    self.voters.sort_unstable();
                }

                let from = self.controller.replace((change.leader_id, epoch));
                // A pause in the log is a time without a leader only if an idle one writes too.
                let without =
                    self.last_at.filter(|_| self.has_idle_records).map(|last| position.at.since(last));
                // If the same leader is elected again, there is an event as well, because the epoch changed.
                let change = Change::Controller {
                    from: from.map(|(node, _)| node),
                    to: Some(change.leader_id),
                    from_epoch: from.map(|(_, epoch)| epoch),
                    to_epoch: Some(epoch),
                    without,
                };
                events.push(event(position, change));
            }
            ControlRecord::KraftVoters(record) => {
                let mut to: Vec<NodeId> = record.voters.iter().map(|voter| voter.voter_id).collect();
                to.sort_unstable();

                let from = std::mem::replace(&mut self.voters, to.clone());
                if !from.is_empty() && from != to {
                    events.push(event(position, Change::Voters { from, to }));
                }
            }
            _ => {}
        }
    }

    fn record(&mut self, record: MetadataRecord, position: RecordPosition, events: &mut Vec<Event>) {
        match (record, &mut self.transaction) {
            (MetadataRecord::NoOp(_), _) => self.has_idle_records = true,
            (MetadataRecord::BeginTransaction(_), _) => self.transaction = Some(Vec::new()),
            (MetadataRecord::AbortTransaction(_), _) => self.transaction = None,
            (MetadataRecord::EndTransaction(_), _) => {
                for (record, position) in self.transaction.take().unwrap_or_default() {
                    self.apply(record, position, events);
                }
            }
            (record, Some(waiting)) => waiting.push((record, position)),
            (record, None) => self.apply(record, position, events),
        }
    }

    /// Applies a metadata record to the state, and adds its events. Those of new topics and partitions follow at the end of
    /// the batch.
    fn apply(&mut self, record: MetadataRecord, position: RecordPosition, events: &mut Vec<Event>) {
        match record {
            MetadataRecord::RegisterBroker(record) => self.register(record, position, events),
            MetadataRecord::UnregisterBroker(record) => {
                self.brokers.remove(&record.broker_id);
                self.touch_broker(record.broker_id);
                let change = BrokerChange { broker: record.broker_id, epoch: Some(record.broker_epoch) };
                events.push(event(position, Change::Unregistered(change)));
            }
            MetadataRecord::BrokerRegistrationChange(record) => self.change_broker(&record, position, events),
            MetadataRecord::FenceBroker(record) => {
                self.fence(record.id, record.epoch, true, position, events)
            }
            MetadataRecord::UnfenceBroker(record) => {
                self.fence(record.id, record.epoch, false, position, events)
            }
            MetadataRecord::Topic(record) => {
                let topic = TopicState { name: record.name.into(), partitions: Vec::new() };
                self.topics.insert(record.topic_id, topic);
                self.changed.insert(record.topic_id);
                self.grown.insert(record.topic_id, (None, position));
            }
            MetadataRecord::RemoveTopic(record) => {
                if let Some(topic) = self.topics.remove(&record.topic_id) {
                    self.changed.remove(&record.topic_id);
                    self.grown.remove(&record.topic_id);
                    self.gone.insert(Arc::clone(&topic.name));
                    self.reassignments.forget(record.topic_id);
                    events.push(event(position, Change::TopicDeleted { topic: topic.name }));
                }
            }
            MetadataRecord::Partition(record) => self.partition(record, position),
            MetadataRecord::PartitionChange(record) => self.change_partition(record, position, events),
            MetadataRecord::Config(record) => events.push(event(position, config(&record))),
            MetadataRecord::FeatureLevel(record) => {
                let name: Arc<str> = record.name.into();
                // Level 0 disables a feature.
                let to = (record.feature_level != 0).then_some(record.feature_level);
                let from = match to {
                    Some(level) => self.features.insert(Arc::clone(&name), level),
                    None => self.features.remove(&name),
                };
                if from != to {
                    self.brokers_changed = true;
                    events.push(event(position, Change::Feature { name, from, to }));
                }
            }
            MetadataRecord::ZkMigrationState(record) => {
                self.is_dual_write = record.zk_migration_state == DUAL_WRITE;
                self.brokers_changed = true;
            }
            MetadataRecord::ClearElr(record) => self.clear_elr(&record.topic_name),
            _ => {}
        }
    }

    fn register(&mut self, record: RegisterBrokerRecord, position: RecordPosition, events: &mut Vec<Event>) {
        let address = record.end_points.first().map(|end| format!("{}:{}", end.host, end.port));
        let fresh = BrokerState {
            address: address.unwrap_or_default().into(),
            rack: record.rack.map(Arc::from),
            epoch: record.broker_epoch,
            is_fenced: record.fenced,
        };
        let before = self.brokers.insert(record.broker_id, fresh);
        self.touch_broker(record.broker_id);
        if let Some(before) = before.filter(|before| !before.is_fenced && record.fenced) {
            let change = BrokerChange { broker: record.broker_id, epoch: Some(before.epoch) };
            events.push(event(position, Change::Fence(change)));
        }
        let change = BrokerChange { broker: record.broker_id, epoch: Some(record.broker_epoch) };
        events.push(event(position, Change::Registered(change)));
    }

    fn change_broker(
        &mut self,
        record: &BrokerRegistrationChangeRecord,
        position: RecordPosition,
        events: &mut Vec<Event>,
    ) {
        match record.fenced {
            FencedChange::Keep => {}
            FencedChange::Fence => self.fence(record.broker_id, record.broker_epoch, true, position, events),
            FencedChange::Unfence => {
                self.fence(record.broker_id, record.broker_epoch, false, position, events)
            }
        }
        if record.in_controlled_shutdown {
            let change = BrokerChange { broker: record.broker_id, epoch: Some(record.broker_epoch) };
            events.push(event(position, Change::Shutdown(change)));
        }
    }

    fn fence(
        &mut self,
        id: NodeId,
        epoch: BrokerEpoch,
        is_fenced: bool,
        position: RecordPosition,
        events: &mut Vec<Event>,
    ) {
        if let Some(broker) = self.brokers.get_mut(&id) {
            broker.is_fenced = is_fenced;
        }
        self.touch_broker(id);
        let change = BrokerChange { broker: id, epoch: Some(epoch) };
        let change = if is_fenced { Change::Fence(change) } else { Change::Unfence(change) };
        events.push(event(position, change));
    }

    /// Marks the broker and all topics with a replica on it as changed, because the state of the broker determines
    /// which replicas are offline.
    fn touch_broker(&mut self, id: NodeId) {
        self.brokers_changed = true;
        let hosts =
            |topic: &TopicState| topic.partitions.iter().flatten().any(|row| row.replicas.contains(&id));
        let touched = self.topics.iter().filter(|(_, topic)| hosts(topic)).map(|(id, _)| *id);
        self.changed.extend(touched);
    }

    fn partition(&mut self, record: PartitionRecord, position: RecordPosition) {
        let Some(topic) = self.topics.get_mut(&record.topic_id) else { return };
        let before = u32::try_from(topic.partitions.len()).unwrap_or(u32::MAX);
        self.grown.entry(record.topic_id).or_insert((Some(before), position));
        let row = PartitionState {
            leader: record.leader,
            epoch: record.leader_epoch,
            replicas: record.replicas.into(),
            isr: record.isr.into(),
            eligible: record.eligible_leader_replicas.unwrap_or_default().into(),
            last_known: record.last_known_elr.unwrap_or_default().into(),
            adding: record.adding_replicas.into(),
            removing: record.removing_replicas.into(),
        };
        self.changed.insert(record.topic_id);
        self.reassignments.note(record.topic_id, record.partition_id, row.is_reassigned());
        // The partitions of a snapshot can be in any order. Extremely high numbers are ignored.
        let Some(index) =
            usize::try_from(record.partition_id.0).ok().filter(|index| *index < MOST_PARTITIONS)
        else {
            return;
        };
        if topic.partitions.len() <= index {
            topic.partitions.resize_with(index + 1, || None);
        }
        topic.partitions[index] = Some(row);
    }

    /// Applies the change of a known partition, and adds events for its replicas, leader and ISR, in this order.
    fn change_partition(
        &mut self,
        record: PartitionChangeRecord,
        position: RecordPosition,
        events: &mut Vec<Event>,
    ) {
        let Some(topic) = self.topics.get_mut(&record.topic_id) else { return };
        let name = Arc::clone(&topic.name);
        let row =
            usize::try_from(record.partition_id.0).ok().and_then(|index| topic.partitions.get_mut(index));
        let Some(Some(row)) = row else { return };

        self.changed.insert(record.topic_id);
        let id = TopicPartition::new(name, record.partition_id);
        let before = row.clone();
        row.change(record.clone());
        self.reassignments.note(record.topic_id, record.partition_id, row.is_reassigned());

        let is_reassigned = before.replicas != row.replicas;
        if is_reassigned {
            let from = before.replicas.to_vec();
            let to = row.replicas.to_vec();
            events.push(event(position, Change::Replicas { topic_partition: id.clone(), from, to }));
        }

        if (before.leader, before.epoch) != (row.leader, row.epoch) {
            let elected = row.leader.filter(|leader| before.leader != Some(*leader));
            let is_unclean = elected.map(|leader| before.is_unclean_election(&record, leader));
            let change = Change::Leader {
                topic_partition: id.clone(),
                from: before.leader,
                to: row.leader,
                from_epoch: Some(before.epoch),
                to_epoch: Some(row.epoch),
                is_unclean,
            };
            events.push(event(position, change));
        }

        let changes = isr_changes(&id, &before.isr, &row.isr, Some(row.epoch), is_reassigned);
        events.extend(changes.into_iter().map(|change| event(position, change)));
    }

    fn clear_elr(&mut self, name: &str) {
        let is_meant = |topic: &&mut TopicState| name.is_empty() || *topic.name == *name;
        for row in
            self.topics.values_mut().filter(is_meant).flat_map(|topic| topic.partitions.iter_mut().flatten())
        {
            row.eligible = Nodes::default();
            row.last_known = Nodes::default();
        }
    }

    /// Adds events for new topics and added partitions, once all their records have been applied.
    fn add_topic_events(&mut self, events: &mut Vec<Event>) {
        for (id, (before, position)) in std::mem::take(&mut self.grown) {
            let Some(state) = self.topics.get(&id) else { continue };
            let to = u32::try_from(state.partitions.len()).unwrap_or(u32::MAX);
            let topic = Arc::clone(&state.name);
            let change = match before {
                None => Change::TopicCreated { topic, partitions: to },
                Some(from) if from < to => Change::PartitionsAdded { topic, from, to },
                Some(_) => continue,
            };
            events.push(event(position, change));
        }
    }
}

/// Maximum number of partitions of a topic, so that a corrupt record cannot allocate too much memory.
const MOST_PARTITIONS: usize = 1 << 20;

fn event(position: RecordPosition, change: Change) -> Event {
    Event {
        when: EventTime::At(position.at),
        source: Source::MetadataLog,
        offset: Some(position.offset),
        batch: u64::try_from(position.batch.0).unwrap_or(0),
        change,
    }
}

fn config(record: &ConfigRecord) -> Change {
    let resource = match (record.resource_type, record.resource_name.as_str()) {
        (TOPIC, name) => format!("topic {name}"),
        (BROKER, "") => "brokers".to_owned(),
        (BROKER, id) => format!("broker {id}"),
        (16, name) => format!("client metrics {name}"),
        (32, name) => format!("group {name}"),
        (other, name) => format!("resource {other} {name}"),
    };
    Change::Config {
        resource: resource.into(),
        key: record.name.as_str().into(),
        value: shown_config(record).map(Arc::from),
    }
}

mod partition;
mod past;
#[cfg(test)]
mod tests;

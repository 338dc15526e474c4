//! Topics and partitions.
//!
//! They are found by id and by name. Images share all parts that have not changed, and partitions share equal
//! states. Elections and validation are done by the controller.

use std::collections::VecDeque;
use std::sync::Arc;

use kr_kafka::topic_name::collision_key;
use kr_maps::SharedMap;
use kr_wire::ids::{DirectoryId, LeaderEpoch, NodeId, PartitionId, TopicId};
use kr_wire::metadata_records::{LeaderChange, LeaderRecoveryState, PartitionChangeRecord, PartitionRecord};

use super::ReplayError;

/// Number of states in [`RecentStates`]. Three replicas on three brokers have six orders.
const RECENT_STATES: usize = 32;

/// State of a partition (Kafka: `PartitionRegistration`).
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Partition {
    /// All replicas. The first one is the preferred leader.
    pub replicas: Box<[NodeId]>,
    /// Log directory of each replica, in the order of `replicas` (KIP-858).
    pub directories: Box<[DirectoryId]>,
    /// In-sync replicas.
    pub isr: Box<[NodeId]>,
    /// Replicas that the current reassignment removes.
    pub removing: Box<[NodeId]>,
    /// Replicas that the current reassignment adds.
    pub adding: Box<[NodeId]>,
    /// Eligible leader replicas: they are not in the ISR but have all committed records (KIP-966).
    pub elr: Box<[NodeId]>,
    /// Last leader of a partition without a leader (KIP-966).
    pub last_known_elr: Box<[NodeId]>,
    /// Current leader, if any.
    pub leader: Option<NodeId>,
    /// Leader epoch, incremented when the leader changes.
    pub leader_epoch: LeaderEpoch,
    /// Partition epoch, incremented by every change of the partition.
    pub partition_epoch: i32,
    /// True if the leader was elected uncleanly and has not recovered yet (KIP-704).
    pub recovering: bool,
}

impl Partition {
    /// Returns the log directory of the replica on a broker.
    pub fn directory(&self, broker: NodeId) -> Option<DirectoryId> {
        let index = self.replicas.iter().position(|r| *r == broker)?;
        self.directories.get(index).copied()
    }

    /// Returns true if a reassignment is in progress.
    pub fn is_reassigning(&self) -> bool {
        !self.adding.is_empty() || !self.removing.is_empty()
    }

    /// Returns the preferred leader, which is the first replica.
    pub fn preferred_leader(&self) -> Option<NodeId> {
        self.replicas.first().copied()
    }

    /// Returns true if the broker has a replica.
    pub fn is_replica(&self, broker: NodeId) -> bool {
        self.replicas.contains(&broker)
    }
}

/// Topic with its partitions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Topic {
    /// Topic id. A new topic with the same name has another id.
    pub id: TopicId,
    /// Topic name.
    pub name: Arc<str>,
    /// Partitions by index, starting at 0 without gaps.
    pub partitions: SharedMap<PartitionId, Arc<Partition>>,
}

/// All topics.
#[derive(Clone, Debug, Default)]
pub struct Topics {
    by_id: SharedMap<TopicId, Arc<Topic>>,
    by_name: SharedMap<Arc<str>, TopicId>,
    /// Names that differ from their [`collision_key`], each after that key.
    by_collision_key: SharedMap<(Arc<str>, Arc<str>), ()>,
    recent: RecentStates,
}

impl PartialEq for Topics {
    fn eq(&self, other: &Self) -> bool {
        self.by_id == other.by_id && self.by_name == other.by_name
    }
}

/// Latest distinct states of partitions, newest first. With few brokers, thousands of partitions have the same state.
#[derive(Clone, Debug, Default)]
struct RecentStates(Arc<VecDeque<Arc<Partition>>>);

impl RecentStates {
    /// Returns an equal state that is already in memory, or else remembers this one.
    fn share(&mut self, state: Partition) -> Arc<Partition> {
        if let Some(known) = self.0.iter().find(|known| ***known == state) {
            return Arc::clone(known);
        }
        let state = Arc::new(state);
        let recent = Arc::make_mut(&mut self.0);
        recent.truncate(RECENT_STATES - 1);
        recent.push_front(Arc::clone(&state));
        state
    }
}

impl Topics {
    pub(crate) fn get(&self, id: TopicId) -> Option<&Arc<Topic>> {
        self.by_id.get(&id)
    }

    pub(crate) fn id(&self, name: &str) -> Option<TopicId> {
        self.by_name.get(name).copied()
    }

    pub(crate) fn by_id(&self) -> &SharedMap<TopicId, Arc<Topic>> {
        &self.by_id
    }

    pub(crate) fn by_name(&self) -> &SharedMap<Arc<str>, TopicId> {
        &self.by_name
    }

    /// Returns a name that has the same [`collision_key`] as this one.
    pub(crate) fn colliding(&self, name: &str, ignore_case: bool) -> Option<Arc<str>> {
        let key: Arc<str> = collision_key(name, true).into();
        let first = (Arc::clone(&key), Arc::from(""));
        let indexed = self.by_collision_key.iter_from(&first).map(|(entry, ())| entry);
        let similar = indexed.take_while(|(other_key, _)| *other_key == key).map(|(_, name)| name);

        let wanted = collision_key(name, ignore_case);
        let mut candidates = self.by_name.contains_key(&key).then_some(&key).into_iter().chain(similar);
        candidates.find(|other| collision_key(other, ignore_case) == wanted).cloned()
    }

    fn topic_mut(&mut self, id: TopicId) -> Result<&mut Topic, ReplayError> {
        let topic = self.by_id.get_mut(&id).ok_or(ReplayError::UnknownTopic { id })?;
        Ok(Arc::make_mut(topic))
    }

    pub(super) fn create(&mut self, name: &str, id: TopicId) -> Result<(), ReplayError> {
        if self.by_name.contains_key(name) || self.by_id.contains_key(&id) {
            return Err(ReplayError::TopicExists { name: name.to_owned(), id });
        }
        let name: Arc<str> = Arc::from(name);
        let topic = Topic { id, name: Arc::clone(&name), partitions: SharedMap::default() };
        self.by_id.insert(id, Arc::new(topic));
        if let Some(entry) = collision_entry(&name) {
            self.by_collision_key.insert(entry, ());
        }
        self.by_name.insert(name, id);
        Ok(())
    }

    pub(super) fn remove(&mut self, id: TopicId) -> Result<Arc<Topic>, ReplayError> {
        let topic = self.by_id.remove(&id).ok_or(ReplayError::UnknownTopic { id })?;
        self.by_name.remove(&topic.name);
        if let Some(entry) = collision_entry(&topic.name) {
            self.by_collision_key.remove(&entry);
        }
        Ok(topic)
    }

    pub(super) fn put(&mut self, record: &PartitionRecord) -> Result<(), ReplayError> {
        let partition = self.recent.share(registration(record)?);
        let topic = self.topic_mut(record.topic_id)?;
        topic.partitions.insert(record.partition_id, partition);
        Ok(())
    }

    pub(super) fn change(&mut self, record: &PartitionChangeRecord) -> Result<(), ReplayError> {
        let id = record.topic_id;
        let index = record.partition_id;
        let topic = self.get(id).ok_or(ReplayError::UnknownTopic { id })?;
        let before =
            topic.partitions.get(&index).ok_or(ReplayError::UnknownPartition { id, partition: index })?;
        let changed = merge(before, record)?;
        let changed = self.recent.share(changed);
        self.topic_mut(id)?.partitions.insert(index, changed);
        Ok(())
    }

    /// Clears the eligible and last known leader replicas of a topic, or of all topics if the name is empty.
    pub(super) fn clear_elr(&mut self, name: &str) -> Result<(), ReplayError> {
        let has_elr = |p: &Arc<Partition>| !p.elr.is_empty() || !p.last_known_elr.is_empty();
        let ids: Vec<TopicId> = if name.is_empty() {
            let touched = |t: &&Arc<Topic>| t.partitions.values().any(has_elr);
            self.by_id.values().filter(touched).map(|t| t.id).collect()
        } else {
            vec![self.id(name).ok_or_else(|| ReplayError::UnknownTopicName { name: name.to_owned() })?]
        };
        for id in ids {
            let partitions = &mut self.topic_mut(id)?.partitions;
            for (index, partition) in partitions.clone().iter().filter(|(_, p)| has_elr(p)) {
                let cleared = Partition {
                    elr: Box::default(),
                    last_known_elr: Box::default(),
                    ..Partition::clone(partition)
                };
                partitions.insert(*index, Arc::new(cleared));
            }
        }
        Ok(())
    }
}

/// Returns the entry of a name in the index of collisions. Most names are their own key, and need none.
fn collision_entry(name: &Arc<str>) -> Option<(Arc<str>, Arc<str>)> {
    let key = collision_key(name, true);
    (key != **name).then(|| (key.into(), Arc::clone(name)))
}

/// Converts a PartitionRecord.
fn registration(record: &PartitionRecord) -> Result<Partition, ReplayError> {
    let list = |nodes: &Option<Vec<NodeId>>| nodes.clone().unwrap_or_default().into_boxed_slice();
    Ok(Partition {
        replicas: record.replicas.clone().into_boxed_slice(),
        directories: directories(record.replicas.len(), &record.directories)
            .ok_or_else(|| mismatch(record.topic_id, record.partition_id))?,
        isr: record.isr.clone().into_boxed_slice(),
        removing: record.removing_replicas.clone().into_boxed_slice(),
        adding: record.adding_replicas.clone().into_boxed_slice(),
        elr: list(&record.eligible_leader_replicas),
        last_known_elr: list(&record.last_known_elr),
        leader: record.leader,
        leader_epoch: record.leader_epoch,
        partition_epoch: record.partition_epoch,
        recovering: record.leader_recovery_state == LeaderRecoveryState::Recovering,
    })
}

/// Applies a change to a partition. Always increments the partition epoch. Increments the leader epoch if the record
/// contains a leader.
pub(crate) fn merge(before: &Partition, record: &PartitionChangeRecord) -> Result<Partition, ReplayError> {
    let new_or_old =
        |new: &Option<Vec<NodeId>>, old: &[NodeId]| -> Box<[NodeId]> { new.as_deref().unwrap_or(old).into() };
    let replicas = new_or_old(&record.replicas, &before.replicas);

    // There must be one directory for each replica.
    let resized = match &record.directories {
        Some(given) => directories(replicas.len(), given),
        // No replica has a known directory, so the placeholders are made anew for the number of replicas.
        None if before.directories.iter().all(|d| *d == DirectoryId::MIGRATING) => {
            directories(replicas.len(), &[])
        }
        None => directories(replicas.len(), &before.directories),
    };

    Ok(Partition {
        directories: resized.ok_or_else(|| mismatch(record.topic_id, record.partition_id))?,
        replicas,
        isr: new_or_old(&record.isr, &before.isr),
        removing: new_or_old(&record.removing_replicas, &before.removing),
        adding: new_or_old(&record.adding_replicas, &before.adding),
        elr: new_or_old(&record.eligible_leader_replicas, &before.elr),
        last_known_elr: new_or_old(&record.last_known_elr, &before.last_known_elr),
        leader: match record.leader {
            LeaderChange::Keep => before.leader,
            LeaderChange::Clear => None,
            LeaderChange::Set(leader) => Some(leader),
        },
        leader_epoch: match record.leader {
            LeaderChange::Keep => before.leader_epoch,
            LeaderChange::Clear | LeaderChange::Set(_) => before.leader_epoch.next(),
        },
        partition_epoch: before.partition_epoch.wrapping_add(1),
        recovering: record
            .leader_recovery_state
            .map_or(before.recovering, |state| state == LeaderRecoveryState::Recovering),
    })
}

/// Returns the directories for a number of replicas. Without input, all are MIGRATING. Returns `None` if the number is
/// wrong.
fn directories(replicas: usize, given: &[DirectoryId]) -> Option<Box<[DirectoryId]>> {
    if given.is_empty() {
        return Some(vec![DirectoryId::MIGRATING; replicas].into_boxed_slice());
    }
    (given.len() == replicas).then(|| given.into())
}

fn mismatch(id: TopicId, partition: PartitionId) -> ReplayError {
    ReplayError::Directories { id, partition }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Uuid;

    use super::*;

    #[test]
    fn names_collide_by_dots_and_on_request_by_case_until_the_topic_is_removed() {
        let mut topics = Topics::default();
        for (id, name) in (1..).zip(["a.b", "c_d", "E.f"]) {
            topics.create(name, TopicId(Uuid::from_u128(id))).unwrap();
        }
        let cases = [
            ("a_b", Some("a.b"), Some("a.b")),
            ("c.d", Some("c_d"), Some("c_d")),
            ("C.d", None, Some("c_d")),
            ("e_f", None, Some("E.f")),
            ("E_f", Some("E.f"), Some("E.f")),
            ("a-b", None, None),
        ];
        for (name, with_case, without_case) in cases {
            assert_eq!(topics.colliding(name, false).as_deref(), with_case, "{name}");
            assert_eq!(topics.colliding(name, true).as_deref(), without_case, "{name}");
        }

        topics.remove(TopicId(Uuid::from_u128(1))).unwrap();
        assert_eq!(topics.colliding("a_b", true), None);
    }

    #[test]
    fn partitions_share_an_equal_state_until_one_of_them_changes() {
        let ids = [1, 2].map(|id| TopicId(Uuid::from_u128(id)));
        let mut topics = Topics::default();
        for (name, topic_id) in ["orders", "payments"].into_iter().zip(ids) {
            topics.create(name, topic_id).unwrap();
            let replicas = vec![NodeId(1), NodeId(2)];
            topics.put(&PartitionRecord { topic_id, replicas, ..PartitionRecord::default() }).unwrap();
        }
        let states =
            |topics: &Topics| ids.map(|id| Arc::clone(&topics.by_id[&id].partitions[&PartitionId(0)]));
        let [first, second] = states(&topics);
        assert!(Arc::ptr_eq(&first, &second));

        let leader = LeaderChange::Set(NodeId(2));
        let elect = |topic_id| PartitionChangeRecord { topic_id, leader, ..PartitionChangeRecord::default() };
        topics.change(&elect(ids[0])).unwrap();
        assert_eq!(states(&topics).map(|state| state.leader), [Some(NodeId(2)), None]);
        topics.change(&elect(ids[1])).unwrap();
        let [first, second] = states(&topics);
        assert!(Arc::ptr_eq(&first, &second));
    }
}

//! Index of events by partition, topic and broker. Each event stores the distance to the previous event that may be
//! about the same object, so a search does not have to read all events.
//!
//! ```text
//!  events   a  b  a  c  b  a
//!  back     0  0  2  0  3  3        0: no previous event
//!  heads    a: 5   b: 4   c: 3
//! ```
//! Lists are found by a hash, so that several objects may share one. Callers must check the object of each event.

use std::collections::{BTreeMap, VecDeque};
use std::hash::{DefaultHasher, Hash, Hasher};

use kr_client::admin::TopicPartition;
use kr_wire::ids::NodeId;

use crate::event::Change;

/// Number of lists per kind of object; more than the number of objects that change often.
const HEADS: usize = 1 << 14;

/// Index of all stored events.
#[derive(Clone, Debug, Default)]
pub struct EventIndex {
    /// Events about partitions, and about brokers that registered or left.
    subjects: ObjectEvents,
    topics: ObjectEvents,
    /// Numbers of the events of each broker, oldest first. An event may be about several brokers.
    brokers: BTreeMap<NodeId, VecDeque<u64>>,
    /// Numbers of unclean elections, oldest first.
    unclean: VecDeque<u64>,
}

/// The index is derived from the events, so that it does not affect whether two snapshots are equal.
impl PartialEq for EventIndex {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for EventIndex {}

impl EventIndex {
    /// Adds the newest event.
    pub fn add(&mut self, change: &Change, number: u64) {
        let topic_partition = change.topic_partition().map(partition);
        self.subjects.add(topic_partition.or_else(|| change.broker().map(|id| hash(&id))), number);
        self.topics.add(change.topic().map(hash), number);
        for id in change.brokers() {
            self.brokers.entry(id).or_default().push_back(number);
        }
        if is_unclean(change) {
            self.unclean.push_back(number);
        }
    }

    /// Removes the oldest event.
    pub fn forget(&mut self, change: &Change) {
        self.subjects.back.pop_front();
        self.topics.back.pop_front();
        for id in change.brokers() {
            self.brokers.entry(id).or_default().pop_front();
        }
        if is_unclean(change) {
            self.unclean.pop_front();
        }
    }

    /// Returns the numbers of events that may be about a partition, newest first.
    pub fn partition(&self, topic_partition: &TopicPartition, events_seen: u64) -> impl Iterator<Item = u64> {
        self.subjects.follow(partition(topic_partition), events_seen)
    }

    /// Returns the numbers of events about a broker, newest first.
    pub fn broker(&self, id: NodeId) -> impl Iterator<Item = u64> {
        self.brokers.get(&id).into_iter().flatten().rev().copied()
    }

    /// Returns the numbers of unclean leader elections, newest first.
    pub fn unclean(&self) -> impl Iterator<Item = u64> {
        self.unclean.iter().rev().copied()
    }

    /// Returns the numbers of events that may be about a broker's registration or fencing, newest first.
    pub fn registration_candidates(&self, id: NodeId, events_seen: u64) -> impl Iterator<Item = u64> {
        self.subjects.follow(hash(&id), events_seen)
    }

    /// Returns the numbers of events that may be about a topic or one of its partitions, newest first.
    pub fn topic(&self, name: &str, events_seen: u64) -> impl Iterator<Item = u64> {
        self.topics.follow(hash(name), events_seen)
    }
}

fn is_unclean(change: &Change) -> bool {
    matches!(change, Change::Leader { is_unclean: Some(true), .. })
}

fn partition(topic_partition: &TopicPartition) -> usize {
    hash(&(&*topic_partition.topic, topic_partition.partition.0))
}

/// Returns the index of the object's list in [`ObjectEvents::heads`].
fn hash(thing: &(impl Hash + ?Sized)) -> usize {
    let mut hasher = DefaultHasher::new();
    thing.hash(&mut hasher);
    hasher.finish() as usize % HEADS
}

#[derive(Clone, Debug, Default)]
struct ObjectEvents {
    /// Number of each list's newest event plus one; 0 if the list is empty. The vector is empty until the first event.
    heads: Vec<u64>,
    /// Distance from each stored event to the previous one in its list; 0 if there is none.
    back: VecDeque<u32>,
}

impl ObjectEvents {
    fn add(&mut self, head: Option<usize>, number: u64) {
        let back = head.map_or(0, |head| {
            self.heads.resize(HEADS, 0);
            let before = std::mem::replace(&mut self.heads[head], number + 1);
            // If the distance does not fit, the previous event was removed long ago.
            before.checked_sub(1).map_or(0, |before| u32::try_from(number - before).unwrap_or(0))
        });
        self.back.push_back(back);
    }

    fn follow(&self, head: usize, events_seen: u64) -> impl Iterator<Item = u64> {
        let first = events_seen - self.back.len() as u64;
        let at = move |number: u64| usize::try_from(number.checked_sub(first)?).ok();
        let newest = self.heads.get(head).and_then(|after| after.checked_sub(1)).filter(|n| at(*n).is_some());
        std::iter::successors(newest, move |number| {
            let back = u64::from(*self.back.get(at(*number)?)?);
            number.checked_sub(back).filter(|before| back > 0 && at(*before).is_some())
        })
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::PartitionId;
    use proptest::prelude::*;

    use super::*;
    use crate::event::BrokerChange;

    const KEPT: usize = 12;

    fn change() -> impl Strategy<Value = Change> {
        let topic_partition = |topic: &str, number| TopicPartition::new(topic, PartitionId(number));
        let replicas = move |topic, number| Change::Replicas {
            topic_partition: topic_partition(topic, number),
            from: Vec::new(),
            to: Vec::new(),
        };
        let fence = |id| Change::Fence(BrokerChange { broker: NodeId(id), epoch: None });
        let leader = move |from: Option<i32>, to: Option<i32>| Change::Leader {
            topic_partition: topic_partition("a", 0),
            from: from.map(NodeId),
            to: to.map(NodeId),
            from_epoch: None,
            to_epoch: None,
            is_unclean: None,
        };
        prop_oneof![
            (prop_oneof![Just("a"), Just("b")], 0..2)
                .prop_map(move |(topic, number)| replicas(topic, number)),
            (1..3).prop_map(fence),
            (proptest::option::of(1..3), proptest::option::of(1..3))
                .prop_map(move |(from, to)| leader(from, to)),
            Just(Change::TopicDeleted { topic: "a".into() }),
            Just(Change::Blind { reason: "slow".into() }),
        ]
    }

    proptest! {
        /// Following a list returns all stored events about its object, newest first.
        #[test]
        fn no_event_is_missed(changes in proptest::collection::vec(change(), 0..40)) {
            let mut event_index = EventIndex::default();
            for (number, change) in changes.iter().enumerate() {
                event_index.add(change, number as u64);
                if number >= KEPT {
                    event_index.forget(&changes[number - KEPT]);
                }
            }
            let seen = changes.len() as u64;
            let all = |is_wanted: &dyn Fn(&Change) -> bool| -> Vec<u64> {
                let kept = changes.len().saturating_sub(KEPT)..changes.len();
                kept.rev().filter(|number| is_wanted(&changes[*number])).map(|number| number as u64).collect()
            };
            let met = |numbers: &mut dyn Iterator<Item = u64>, is_wanted: &dyn Fn(&Change) -> bool| -> Vec<u64> {
                numbers.filter(|number| is_wanted(&changes[*number as usize])).collect()
            };
            for topic in ["a", "b"] {
                let is_wanted = |change: &Change| change.topic() == Some(topic);
                prop_assert_eq!(met(&mut event_index.topic(topic, seen), &is_wanted), all(&is_wanted));
                for number in 0..2 {
                    let topic_partition = TopicPartition::new(topic, PartitionId(number));
                    let is_wanted = |change: &Change| change.topic_partition() == Some(&topic_partition);
                    prop_assert_eq!(met(&mut event_index.partition(&topic_partition, seen), &is_wanted), all(&is_wanted));
                }
            }
            for id in [1, 2].map(NodeId) {
                let is_wanted = |change: &Change| change.broker() == Some(id);
                prop_assert_eq!(met(&mut event_index.registration_candidates(id, seen), &is_wanted), all(&is_wanted));
                let numbers: Vec<u64> = event_index.broker(id).collect();
                prop_assert_eq!(numbers, all(&|change| change.brokers().contains(&id)));
            }
        }
    }
}

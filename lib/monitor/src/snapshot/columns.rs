//! Compact storage of topics: 100,000 partitions need a few megabytes, and unchanged topics are recognized by pointer.
//!
//! ```text
//!  rows   leader epoch start replicas isr | leader epoch ...         one entry per partition, in order
//!  nodes  1 2 3 | 2 3 1 2 3 | ...                                    replicas, ISR, offline replicas
//!         ^ if the ISR equals the replicas in the same order, it is not stored again
//! ```
//! When a response is read, unchanged topics are replaced by the known ones ([`TopicList::known`]). They have the same
//! pointer everywhere, so their partitions need not be compared.

use std::cmp::Ordering;
use std::sync::Arc;

use kr_wire::ids::{LeaderEpoch, NodeId, PartitionId, TopicId};

use crate::snapshot::scan_counter;
use crate::snapshot::shared::Shared;

/// Topic with its partitions.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicColumns {
    /// Name, not escaped.
    pub name: Arc<str>,
    /// Topic id (KIP-516).
    pub id: Option<TopicId>,
    /// True for internal topics of Kafka.
    pub is_internal: bool,
    rows: Vec<PartitionCells>,
    nodes: Vec<NodeId>,
}

/// Partition without its lists of replicas.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct PartitionCells {
    /// Leader id; -1 stands for none, as in the protocol, because an `Option` would need twice the memory.
    leader: i32,
    /// Leader epoch; -1 stands for none.
    epoch: i32,
    /// Index of its first replica in [`TopicColumns::nodes`].
    start: u32,
    replicas: u32,
    /// Number of in-sync replicas; [`SAME`] if they equal the replicas in order.
    isr: u32,
}

const SAME: u32 = u32::MAX;

/// Partition that borrows its lists from the topic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Partition<'a> {
    /// Leader; absent if the partition is offline.
    pub leader: Option<NodeId>,
    /// Leader epoch; absent if unknown. Metadata before v9 does not report it reliably.
    pub epoch: Option<LeaderEpoch>,
    /// Replicas in the order of the assignment; the first is the preferred leader.
    pub replicas: &'a [NodeId],
    /// In-sync replicas in the reported order.
    pub isr: &'a [NodeId],
    /// Offline replicas.
    pub offline: &'a [NodeId],
}

impl TopicColumns {
    /// Creates a topic without partitions.
    pub fn new(name: impl Into<Arc<str>>, id: Option<TopicId>, is_internal: bool) -> Self {
        Self { name: name.into(), id, is_internal, ..Self::default() }
    }

    /// Removes all partitions but keeps the allocated memory, so that it can be reused for the next topic.
    pub fn clear(&mut self) {
        self.rows.clear();
        self.nodes.clear();
    }

    /// Appends the next partition. Partitions must be added in order and without gaps.
    pub fn push(&mut self, partition: Partition<'_>) {
        let count =
            |nodes: &[NodeId]| u32::try_from(nodes.len()).expect("a topic has fewer than 2^32 replicas");
        let start = count(&self.nodes);
        let is_same = partition.isr == partition.replicas;
        self.nodes.extend_from_slice(partition.replicas);
        if !is_same {
            self.nodes.extend_from_slice(partition.isr);
        }
        self.nodes.extend_from_slice(partition.offline);
        self.rows.push(PartitionCells {
            leader: NodeId::to_wire(partition.leader),
            epoch: LeaderEpoch::to_wire(partition.epoch),
            start,
            replicas: count(partition.replicas),
            isr: if is_same { SAME } else { count(partition.isr) },
        });
    }

    /// Returns the number of partitions.
    pub fn len(&self) -> usize {
        self.rows.len()
    }

    /// Returns true if there are no partitions.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty()
    }

    /// Returns the partition with this number.
    pub fn partition(&self, number: PartitionId) -> Option<Partition<'_>> {
        let index = usize::try_from(number.0).ok()?;
        let cells = self.rows.get(index)?;
        scan_counter::count();

        let end = self.rows.get(index + 1).map_or(self.nodes.len(), |next| next.start as usize);
        let nodes = &self.nodes[cells.start as usize..end];
        let (replicas, rest) = nodes.split_at(cells.replicas as usize);
        let (isr, offline) =
            if cells.isr == SAME { (replicas, rest) } else { rest.split_at(cells.isr as usize) };

        let leader = NodeId::from_wire(cells.leader);
        let epoch = LeaderEpoch::from_wire(cells.epoch);
        Some(Partition { leader, epoch, replicas, isr, offline })
    }

    /// Returns all partitions in order.
    pub fn partitions(&self) -> impl Iterator<Item = (PartitionId, Partition<'_>)> {
        (0..i32::try_from(self.len()).unwrap_or(i32::MAX))
            .map(PartitionId)
            .filter_map(|number| self.partition(number).map(|partition| (number, partition)))
    }

    /// Returns true if everything except the name is equal.
    fn has_facts_of(&self, other: &Self) -> bool {
        (self.id, self.is_internal) == (other.id, other.is_internal)
            && self.rows == other.rows
            && self.nodes == other.nodes
    }
}

/// Topics in the order of their names. Cheap to clone.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopicList(Shared<Vec<Arc<TopicColumns>>>);

impl TopicList {
    /// Returns all topics.
    pub fn iter(&self) -> std::slice::Iter<'_, Arc<TopicColumns>> {
        self.0.iter()
    }

    fn at(&self, name: &str) -> Result<usize, usize> {
        self.0.binary_search_by(|topic| (*topic.name).cmp(name))
    }

    /// Returns the topic with this name.
    pub fn get(&self, name: &str) -> Option<&Arc<TopicColumns>> {
        self.at(name).ok().map(|index| &self.0[index])
    }

    /// Inserts a topic, or replaces the one with the same name.
    pub fn insert(&mut self, topic: Arc<TopicColumns>) {
        match self.at(&topic.name) {
            Ok(index) => self.0[index] = topic,
            Err(index) => self.0.insert(index, topic),
        }
    }

    /// Removes a topic.
    pub fn remove(&mut self, name: &str) -> Option<Arc<TopicColumns>> {
        self.at(name).ok().map(|index| self.0.remove(index))
    }

    /// Returns the known topic with this name if it equals `read`, otherwise a copy of `read`.
    pub fn known(&self, name: &str, read: &TopicColumns) -> Arc<TopicColumns> {
        match self.get(name) {
            Some(known) if known.has_facts_of(read) => Arc::clone(known),
            // The name is shared with the previous version of the topic. A clone allocates no spare capacity.
            Some(known) => Arc::new(TopicColumns { name: Arc::clone(&known.name), ..read.clone() }),
            None => Arc::new(TopicColumns { name: name.into(), ..read.clone() }),
        }
    }

    /// Replaces all topics, after merging each with its previous version. Returns the changed topics in the order of
    /// names. Topics with the same pointer are not examined. `topics` must be sorted by name.
    pub fn replace(
        &mut self,
        topics: &[Arc<TopicColumns>],
        merged: impl Fn(&Arc<TopicColumns>, &Arc<TopicColumns>) -> Arc<TopicColumns>,
    ) -> Vec<TopicChange> {
        let mut changes = Vec::new();
        let mut all = Vec::with_capacity(topics.len());
        let mut known = self.0.iter().peekable();
        for topic in topics {
            // Both lists are sorted, so the known topics before this name are gone.
            let previous = loop {
                let Some(old) = known.peek().copied() else { break None };
                let order = if Arc::ptr_eq(old, topic) { Ordering::Equal } else { old.name.cmp(&topic.name) };
                match order {
                    Ordering::Less => {
                        changes.push(TopicChange { before: Some(Arc::clone(old)), now: None });
                        known.next();
                    }
                    Ordering::Equal => break known.next(),
                    Ordering::Greater => break None,
                }
            };

            let now = match previous {
                Some(old) if Arc::ptr_eq(old, topic) => Arc::clone(topic),
                Some(old) => merged(old, topic),
                None => Arc::clone(topic),
            };
            if previous.is_none_or(|old| !Arc::ptr_eq(old, &now)) {
                changes.push(TopicChange { before: previous.cloned(), now: Some(Arc::clone(&now)) });
            }
            all.push(now);
        }

        let gone = known.map(|old| TopicChange { before: Some(Arc::clone(old)), now: None });
        changes.extend(gone);
        self.0 = all.into();
        changes
    }
}

/// Change of a topic: it was created, deleted or changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TopicChange {
    /// Previous version; absent if the topic is new.
    pub before: Option<Arc<TopicColumns>>,
    /// New version; absent if the topic was deleted.
    pub now: Option<Arc<TopicColumns>>,
}

impl TopicChange {
    /// Returns the name of the topic.
    pub fn name(&self) -> Option<&Arc<str>> {
        self.now.as_ref().or(self.before.as_ref()).map(|topic| &topic.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(ids: &[i32]) -> Vec<NodeId> {
        ids.iter().copied().map(NodeId).collect()
    }

    fn topic(name: &str, parts: &[(Option<i32>, &[i32], &[i32])]) -> TopicColumns {
        let mut columns = TopicColumns::new(name, None, false);
        for (leader, isr, offline) in parts {
            columns.push(Partition {
                leader: leader.map(NodeId),
                epoch: None,
                replicas: &nodes(&[1, 2, 3]),
                isr: &nodes(isr),
                offline: &nodes(offline),
            });
        }
        columns
    }

    #[test]
    fn stored_partitions_are_unchanged() {
        let parts: [(Option<i32>, &[i32], &[i32]); 4] = [
            (Some(1), &[1, 2, 3], &[]),
            (None, &[], &[1, 2, 3]),
            (Some(2), &[2, 3, 1], &[]),
            (Some(3), &[3], &[1]),
        ];
        let columns = topic("t", &parts);
        for ((number, found), (leader, isr, offline)) in columns.partitions().zip(parts) {
            assert_eq!((found.leader, found.epoch), (leader.map(NodeId), None), "{number}");
            assert_eq!((found.replicas, found.isr), (&nodes(&[1, 2, 3])[..], &nodes(isr)[..]), "{number}");
            assert_eq!(found.offline, nodes(offline), "{number}");
        }
        assert_eq!(
            (columns.len(), columns.partition(PartitionId(4)), columns.partition(PartitionId(-1))),
            (4, None, None)
        );
    }

    #[test]
    fn unchanged_topics_keep_their_pointers() {
        let mut list = TopicList::default();
        let all = |names: &[&str]| -> Vec<_> {
            names.iter().map(|name| Arc::new(topic(name, &[(Some(1), &[1], &[])]))).collect()
        };
        let keep_fresh = |_: &Arc<TopicColumns>, fresh: &Arc<TopicColumns>| Arc::clone(fresh);
        assert_eq!(list.replace(&all(&["a", "b", "d"]), keep_fresh).len(), 3);
        let read = topic("", &[(Some(1), &[1], &[])]);
        let again = ["a", "b", "d"].map(|name| list.known(name, &read));
        assert!(again.iter().zip(list.iter()).all(|(again, known)| Arc::ptr_eq(again, known)));
        assert_eq!(list.replace(&again, keep_fresh), []);
        let moved = list.known("b", &topic("", &[(Some(2), &[1], &[])]));
        let next = [moved, list.known("c", &read), Arc::clone(&again[2])];
        let turned = list.replace(&next, keep_fresh);
        let said: Vec<_> = turned.iter().map(|turn| (turn.before.is_some(), turn.now.is_some())).collect();
        assert_eq!(said, [(true, false), (true, true), (false, true)], "a was deleted, b changed, c is new");
        assert_eq!(list.iter().map(|topic| &*topic.name).collect::<Vec<_>>(), ["b", "c", "d"]);
    }
}

//! Committed offsets of groups, including those that are not replicated yet.
//!
//! Clients see only replicated offsets. A commit or deletion is staged until its append is replicated. Offsets that are
//! committed in a transaction take effect when the transaction ends.

pub(crate) mod fetch;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use kr_maps::CollectMap;
use kr_wire::group_records::{GroupRecord, KeyValue, OffsetCommitKey, OffsetCommitValue};
use kr_wire::ids::{PartitionId, ProducerId};

use crate::shard::AppendId;

pub(crate) use fetch::offset_fetch_error;
pub use fetch::{join_offset_fetch, split_offset_fetch};

/// Partition with a committed offset of a group.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct OffsetKey {
    pub(crate) group: Arc<str>,
    pub(crate) topic: Arc<str>,
    pub(crate) partition: PartitionId,
}

impl OffsetKey {
    /// Builds the record of an offset, or its tombstone.
    pub(crate) fn record(&self, value: Option<OffsetCommitValue>) -> KeyValue {
        let key = OffsetCommitKey {
            group: self.group.to_string(),
            topic: self.topic.to_string(),
            partition: self.partition,
        };
        GroupRecord::OffsetCommit(key, value).encode()
    }
}

impl From<OffsetCommitKey> for OffsetKey {
    fn from(key: OffsetCommitKey) -> Self {
        let OffsetCommitKey { group, topic, partition } = key;
        Self { group: group.into(), topic: topic.into(), partition }
    }
}

#[derive(Clone, Debug, Default)]
struct Slot {
    committed: Option<OffsetCommitValue>,
    /// Changes that are not replicated yet, oldest first. `None` is a deletion.
    staged: VecDeque<(AppendId, Option<OffsetCommitValue>)>,
}

/// Offsets of a group. The slots are boxed, because even the smallest map has room for eleven.
type Topics = BTreeMap<Arc<str>, BTreeMap<PartitionId, Box<Slot>>>;

/// Offsets of all groups of a shard.
#[derive(Debug, Default)]
pub(crate) struct Offsets {
    groups: BTreeMap<Arc<str>, Topics>,
    /// Topic and group of each entry in `groups`.
    by_topic: BTreeSet<(Arc<str>, Arc<str>)>,
    staged: BTreeMap<AppendId, Vec<OffsetKey>>,
    /// Transactional offsets that are not replicated yet.
    staged_open: BTreeMap<AppendId, (ProducerId, OpenCommits)>,
    /// Replicated offsets of open transactions.
    open: BTreeMap<ProducerId, OpenCommits>,
    /// Transactions with an offset for each partition, in the order of their latest records.
    open_order: BTreeMap<OffsetKey, Vec<ProducerId>>,
}

/// Offsets committed in a transaction. `None` if a later offset has taken effect.
type OpenCommits = BTreeMap<OffsetKey, Option<OffsetCommitValue>>;

impl Offsets {
    /// Returns the committed offset of a partition.
    pub(crate) fn committed(&self, group: &str, topic: &str, at: PartitionId) -> Option<&OffsetCommitValue> {
        self.groups.get(group)?.get(topic)?.get(&at)?.committed.as_ref()
    }

    /// Returns the offset that a partition will have after all pending changes are replicated.
    pub(crate) fn latest(&self, key: &OffsetKey) -> Option<&OffsetCommitValue> {
        let slot = self.groups.get(&key.group)?.get(&key.topic)?.get(&key.partition)?;
        slot.staged.back().map_or(&slot.committed, |(_, value)| value).as_ref()
    }

    /// Returns the committed offsets of a group, ordered by topic and partition.
    pub(crate) fn of_group(
        &self,
        group: &str,
    ) -> impl Iterator<Item = (&Arc<str>, PartitionId, &OffsetCommitValue)> {
        let slots = self.groups.get(group).into_iter().flatten();
        slots.flat_map(|(topic, partitions)| {
            partitions.iter().filter_map(move |(at, slot)| Some((topic, *at, slot.committed.as_ref()?)))
        })
    }

    /// Returns the partitions that will have an offset after all pending changes are replicated and all transactions
    /// are committed.
    pub(crate) fn keys_of_group(&self, group: &str) -> Vec<OffsetKey> {
        let committed = self.groups.get(group).into_iter().flat_map(BTreeMap::keys);
        let topics: BTreeSet<&Arc<str>> =
            committed.chain(self.unstable(group).into_iter().map(|key| &key.topic)).collect();
        topics.into_iter().flat_map(|topic| self.keys_of_topic(group, topic)).collect()
    }

    /// Like [`Self::keys_of_group`], for one topic.
    pub(crate) fn keys_of_topic(&self, group: &str, topic: &str) -> BTreeSet<OffsetKey> {
        let open = self.open_from(group, topic).take_while(|(key, _)| &*key.topic == topic);
        let staged =
            self.staged_in_transactions().filter(|(key, _)| &*key.group == group && &*key.topic == topic);
        let mut keys: BTreeSet<OffsetKey> =
            open.chain(staged).filter(|(_, value)| value.is_some()).map(|(key, _)| key.clone()).collect();

        let Some((group, topics)) = self.groups.get_key_value(group) else { return keys };
        let Some((topic, partitions)) = topics.get_key_value(topic) else { return keys };
        for (partition, slot) in partitions {
            let key = OffsetKey { group: group.clone(), topic: topic.clone(), partition: *partition };
            match slot.staged.back() {
                Some((_, None)) => {
                    keys.remove(&key);
                }
                None if slot.committed.is_none() => {}
                _ => {
                    keys.insert(key);
                }
            }
        }
        keys
    }

    /// Returns the groups that have offsets of a topic, including those in open transactions.
    pub(crate) fn groups_of_topic(&self, topic: &str) -> BTreeSet<&Arc<str>> {
        let from_topic = self.by_topic.range((Arc::from(topic), Arc::from(""))..);
        let committed = from_topic.take_while(|(other, _)| &**other == topic).map(|(_, group)| group);
        let open = self.in_transactions().filter(|key| &*key.topic == topic).map(|key| &key.group);
        committed.chain(open).collect()
    }

    /// Returns the groups that have offsets, including those in open transactions.
    pub(crate) fn groups(&self) -> BTreeSet<&Arc<str>> {
        self.groups.keys().chain(self.in_transactions().map(|key| &key.group)).collect()
    }

    /// Returns the partitions with offsets in open transactions, replicated or not.
    fn in_transactions(&self) -> impl Iterator<Item = &OffsetKey> {
        self.open_order.keys().chain(self.staged_in_transactions().map(|(key, _)| key))
    }

    /// Returns the offsets of open transactions that are not replicated yet.
    fn staged_in_transactions(&self) -> impl Iterator<Item = (&OffsetKey, &Option<OffsetCommitValue>)> {
        self.staged_open.values().flat_map(|(_, commits)| commits)
    }

    /// Returns the replicated offsets of a group in open transactions, ordered by topic and starting at `topic`.
    fn open_from(
        &self,
        group: &str,
        topic: &str,
    ) -> impl Iterator<Item = (&OffsetKey, &Option<OffsetCommitValue>)> + use<'_> {
        let group: Arc<str> = group.into();
        let first =
            OffsetKey { group: Arc::clone(&group), topic: topic.into(), partition: PartitionId(i32::MIN) };
        let of_group = self.open_order.range(first..).take_while(move |(key, _)| key.group == group);
        of_group.flat_map(|(key, producers)| {
            producers.iter().filter_map(|producer| self.open.get(producer)?.get_key_value(key))
        })
    }

    /// Returns the partitions of a group that have offsets in an open transaction.
    pub(crate) fn unstable(&self, group: &str) -> BTreeSet<&OffsetKey> {
        let staged = self.staged_in_transactions().filter(|(key, _)| &*key.group == group);
        self.open_from(group, "").chain(staged).map(|(key, _)| key).collect()
    }

    /// Stages offsets or deletions (`None`) until their append is replicated.
    pub(crate) fn stage(&mut self, append: AppendId, changes: Vec<(OffsetKey, Option<OffsetCommitValue>)>) {
        let mut keys = Vec::with_capacity(changes.len());
        for (key, value) in changes {
            self.slot(&key).staged.push_back((append, value));
            keys.push(key);
        }
        self.staged.entry(append).or_default().extend(keys);
    }

    /// Stages offsets of a transaction until their append is replicated. They take effect when the transaction is
    /// committed.
    pub(crate) fn stage_open(
        &mut self,
        append: AppendId,
        producer: ProducerId,
        commits: Vec<(OffsetKey, Option<OffsetCommitValue>)>,
    ) {
        self.staged_open.insert(append, (producer, commits.into_iter().collect_map()));
    }

    /// Applies the staged changes of an append, or discards them if it failed.
    pub(crate) fn settle(&mut self, append: AppendId, replicated: bool) {
        if let Some((producer, commits)) = self.staged_open.remove(&append)
            && replicated
        {
            commits.into_iter().for_each(|(key, value)| self.add_open(producer, key, value));
        }
        for key in self.staged.remove(&append).unwrap_or_default() {
            let slot = self.slot(&key);
            while let Some(index) = slot.staged.iter().position(|(id, _)| *id == append) {
                let Some((_, value)) = slot.staged.remove(index) else { break };
                if replicated {
                    slot.committed = value;
                }
            }
            slot.staged.shrink_to_fit();
            if replicated {
                self.supersede(&key);
            }
            self.prune(&key);
        }
    }

    /// Applies a record. An offset of a transaction takes effect when the transaction ends.
    pub(crate) fn replay(
        &mut self,
        key: OffsetKey,
        value: Option<OffsetCommitValue>,
        producer: Option<ProducerId>,
    ) {
        if let Some(producer) = producer {
            return self.add_open(producer, key, value);
        }
        self.slot(&key).committed = value;
        self.supersede(&key);
        self.prune(&key);
    }

    fn add_open(&mut self, producer: ProducerId, key: OffsetKey, value: Option<OffsetCommitValue>) {
        let order = self.open_order.entry(key.clone()).or_default();
        order.retain(|other| *other != producer);
        order.push(producer);
        self.open.entry(producer).or_default().insert(key, value);
    }

    /// Ends a transaction: applies its offsets if it was committed, otherwise discards them. As in Kafka, the order of the
    /// records decides between two transactions, and not that of their ends.
    pub(crate) fn end_transaction(&mut self, producer: ProducerId, committed: bool) {
        for (key, value) in self.open.remove(&producer).unwrap_or_default() {
            let mut order = self.open_order.remove(&key).unwrap_or_default();
            if committed && value.is_some() {
                self.slot(&key).committed = value;
                for earlier in order.iter().take_while(|other| **other != producer) {
                    self.open.entry(*earlier).or_default().insert(key.clone(), None);
                }
            }

            order.retain(|other| *other != producer);
            if !order.is_empty() {
                self.open_order.insert(key, order);
            }
        }
    }

    /// Handles an offset that is newer than those in open transactions. The older ones no longer take effect, because
    /// compaction keeps only the latest record, but the partition stays unstable. A deletion removes them completely.
    fn supersede(&mut self, later: &OffsetKey) {
        let is_deletion = self.slot(later).committed.is_none();
        for producer in self.open_order.get(later).into_iter().flatten() {
            let Some(commits) = self.open.get_mut(producer) else { continue };
            if is_deletion {
                commits.remove(later);
            } else {
                commits.insert(later.clone(), None);
            }
        }
        if is_deletion {
            self.open_order.remove(later);
        }
    }

    fn slot(&mut self, key: &OffsetKey) -> &mut Slot {
        let topics = self.groups.entry(key.group.clone()).or_default();
        let partitions = topics.entry(key.topic.clone()).or_insert_with(|| {
            self.by_topic.insert((key.topic.clone(), key.group.clone()));
            BTreeMap::new()
        });
        partitions.entry(key.partition).or_default()
    }

    /// Removes an empty slot, and its topic and group if they are empty too.
    fn prune(&mut self, key: &OffsetKey) {
        let Some(topics) = self.groups.get_mut(&key.group) else { return };
        let Some(partitions) = topics.get_mut(&key.topic) else { return };
        let is_empty = |slot: &Slot| slot.committed.is_none() && slot.staged.is_empty();
        if partitions.get(&key.partition).is_some_and(|slot| is_empty(slot)) {
            partitions.remove(&key.partition);
        }
        if partitions.is_empty() {
            topics.remove(&key.topic);
            self.by_topic.remove(&(key.topic.clone(), key.group.clone()));
        }
        if topics.is_empty() {
            self.groups.remove(&key.group);
        }
    }
}

#[cfg(test)]
mod tests {
    use kr_wire::ids::Offset;

    use super::*;

    fn key(partition: i32) -> OffsetKey {
        let partition = PartitionId(partition);
        OffsetKey { group: "g".into(), topic: "t".into(), partition }
    }

    fn at(offset: i64) -> OffsetCommitValue {
        OffsetCommitValue { offset: Offset(offset), ..Default::default() }
    }

    fn offset(offsets: &Offsets) -> Option<i64> {
        offsets.committed("g", "t", PartitionId(0)).map(|committed| committed.offset.0)
    }

    #[test]
    fn commit_is_visible_once_it_is_replicated() {
        let mut offsets = Offsets::default();
        offsets.stage(AppendId(0), vec![(key(0), Some(at(5)))]);
        assert_eq!(offset(&offsets), None);
        offsets.settle(AppendId(0), true);
        assert_eq!(offset(&offsets), Some(5));
    }

    #[test]
    fn failed_commit_keeps_the_previous_offset() {
        let mut offsets = Offsets::default();
        offsets.replay(key(0), Some(at(1)), None);
        offsets.stage(AppendId(0), vec![(key(0), Some(at(5)))]);
        offsets.stage(AppendId(1), vec![(key(0), Some(at(7)))]);
        offsets.settle(AppendId(0), false);
        assert_eq!(offset(&offsets), Some(1));
        offsets.settle(AppendId(1), true);
        assert_eq!(offset(&offsets), Some(7));
    }

    #[test]
    fn last_commit_in_an_append_wins() {
        let mut offsets = Offsets::default();
        offsets.stage(AppendId(0), vec![(key(0), Some(at(5))), (key(0), Some(at(6)))]);
        offsets.settle(AppendId(0), true);
        assert_eq!(offset(&offsets), Some(6));
    }

    #[test]
    fn deleted_offset_leaves_no_entry() {
        let mut offsets = Offsets::default();
        offsets.replay(key(0), Some(at(1)), None);
        offsets.stage(AppendId(0), vec![(key(0), None)]);
        assert!(offsets.keys_of_group("g").is_empty());
        assert_eq!(offsets.groups().len(), 1);
        offsets.settle(AppendId(0), true);
        assert_eq!(offsets.groups().len(), 0);
    }

    #[test]
    fn offsets_are_found_by_topic_until_they_are_deleted() {
        let key_of =
            |group: &str, topic: &str| OffsetKey { group: group.into(), topic: topic.into(), ..key(0) };
        let groups = |offsets: &Offsets| -> Vec<String> {
            offsets.groups_of_topic("t").into_iter().map(ToString::to_string).collect()
        };
        let mut offsets = Offsets::default();
        for topic in ["s", "t", "tt"] {
            offsets.replay(key_of("committed", topic), Some(at(1)), None);
            offsets.replay(key_of("open", topic), Some(at(1)), Some(ProducerId(1)));
        }
        offsets.replay(key_of("other", "tt"), Some(at(1)), Some(ProducerId(2)));
        offsets.stage_open(AppendId(0), ProducerId(3), vec![(key_of("staged", "t"), Some(at(1)))]);

        assert_eq!(groups(&offsets), ["committed", "open", "staged"]);
        for group in groups(&offsets) {
            assert_eq!(offsets.keys_of_topic(&group, "t"), [key_of(&group, "t")].into());
        }
        assert_eq!(offsets.keys_of_group("open").len(), 3);

        offsets.settle(AppendId(0), false);
        offsets.replay(key_of("committed", "t"), None, None);
        offsets.replay(key_of("open", "t"), None, None);
        assert!(groups(&offsets).is_empty());
    }

    #[test]
    fn transactional_offsets_take_effect_on_commit() {
        let mut offsets = Offsets::default();
        offsets.replay(key(0), Some(at(3)), Some(ProducerId(1)));
        offsets.replay(key(0), Some(at(4)), Some(ProducerId(2)));
        assert!(offsets.unstable("g").contains(&key(0)));
        offsets.end_transaction(ProducerId(2), false);
        assert_eq!(offset(&offsets), None);
        offsets.end_transaction(ProducerId(1), true);
        assert_eq!(offset(&offsets), Some(3));
        assert!(!offsets.unstable("g").contains(&key(0)));
    }

    #[test]
    fn later_record_of_two_transactions_wins_in_either_order_of_their_ends() {
        for ends in [[1, 2], [2, 1]] {
            let mut offsets = Offsets::default();
            offsets.replay(key(0), Some(at(3)), Some(ProducerId(1)));
            offsets.stage_open(AppendId(0), ProducerId(2), vec![(key(0), Some(at(4)))]);
            offsets.settle(AppendId(0), true);

            ends.into_iter().for_each(|id| offsets.end_transaction(ProducerId(id), true));

            assert_eq!(offset(&offsets), Some(4), "{ends:?}");
            assert!(offsets.unstable("g").is_empty() && offsets.open_order.is_empty());
        }
    }

    #[test]
    fn later_commit_outside_the_transaction_wins() {
        let mut offsets = Offsets::default();
        offsets.replay(key(0), Some(at(3)), Some(ProducerId(1)));
        offsets.replay(key(0), Some(at(7)), None);
        offsets.end_transaction(ProducerId(1), true);
        assert_eq!(offset(&offsets), Some(7));
    }

    #[test]
    fn offsets_of_a_transaction_are_unstable_before_they_are_replicated() {
        let mut offsets = Offsets::default();
        offsets.stage_open(AppendId(0), ProducerId(1), vec![(key(0), Some(at(3)))]);
        assert!(offsets.unstable("g").contains(&key(0)));
        offsets.settle(AppendId(0), true);
        assert!(offsets.unstable("g").contains(&key(0)));
        offsets.end_transaction(ProducerId(1), true);
        assert_eq!(offset(&offsets), Some(3));
        offsets.stage_open(AppendId(1), ProducerId(1), vec![(key(0), Some(at(9)))]);
        offsets.settle(AppendId(1), false);
        assert!(!offsets.unstable("g").contains(&key(0)));
    }
}

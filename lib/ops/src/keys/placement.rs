//! Decides from the records that were read where a key belongs, and what a new record for it replaces. Does no I/O.

use std::collections::{BTreeMap, BTreeSet};

use kr_client::produce::partitioner::Partitioner;
use kr_client::{ConsumedRecord, NewRecord};
use kr_wire::ids::{Offset, PartitionId};

use super::pattern::{Fit, KeyPattern};
use super::source::KeySource;

/// Key of a record that is about to be written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyQuery {
    pub(crate) key: Vec<u8>,
    is_tombstone: bool,
    /// Partition of the record that this one copies or corrects, if that is in the same topic and has the same key.
    partition: Option<PartitionId>,
    /// Record that this one copies or corrects, if it has the same key.
    source: Option<KeySource>,
}

impl KeyQuery {
    /// Returns `None` for a record without a key. `offset` is that of its source in `record.partition`.
    pub fn new(record: &NewRecord, offset: Option<Offset>) -> Option<Self> {
        Self::from_source(record, record.partition.and(offset).map(KeySource::Stored))
    }

    /// Returns `None` for a record without a key. The `source` can also be a dead letter.
    pub fn from_source(record: &NewRecord, source: Option<KeySource>) -> Option<Self> {
        Some(Self {
            key: record.key.as_ref()?.to_vec(),
            is_tombstone: record.value.is_none(),
            partition: record.partition,
            source,
        })
    }
}

/// Keys of a topic, as far as they were read.
#[derive(Clone, Debug, Default)]
pub struct TopicKeys {
    pub(super) partition_count: i32,
    /// `None` if the cleanup policy cannot be read.
    pub(super) is_compacted: Option<bool>,
    pub(super) stored_partitioner: Option<Partitioner>,
    pub(super) pattern: KeyPattern,
    /// Newest committed record in each partition, for the keys that were searched.
    pub(super) newest: BTreeMap<Vec<u8>, BTreeMap<PartitionId, ConsumedRecord>>,
    /// Searched keys that have a record at or after the last stable offset.
    pub(super) unstable: BTreeSet<Vec<u8>>,
    /// Last stable offset of each partition when the search began.
    pub(super) ends: BTreeMap<PartitionId, Offset>,
    /// Reason why records that matter were not read.
    pub(super) gap: Option<Gap>,
}

/// Reason why a search is incomplete.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// A limit was reached after this number of records.
    CutShort(u64),
    /// A request has failed with this message.
    Failed(String),
}

/// Place of a new record among those of its key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placement {
    /// Partition to write to, unless any will do.
    pub partition: Option<PartitionId>,
    /// Reason for that partition.
    pub reason: Reason,
    /// Newest record of the key in that partition, unless the topic is known not to be compacted.
    pub replaced: Option<ConsumedRecord>,
    /// True if the cleanup policy could not be read.
    pub is_policy_unknown: bool,
    /// Findings that the user should know before the record is sent.
    pub doubts: Vec<Doubt>,
    /// Offset of the partition from which a record of the key would make this result wrong.
    pub valid_until: Option<Offset>,
}

/// Reason for the partition of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// Its source is there.
    Source,
    /// The newest record of its key is there.
    Key,
    /// The context stores a partitioner.
    Stored(Partitioner),
    /// The other keys suggest a partitioner.
    Pattern(KeyPattern),
}

/// Finding about the key of a new record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Doubt {
    /// The key has a newer record than the source.
    Outdated(PartitionId, Offset),
    /// The key was deleted after the source was written.
    Deleted(PartitionId, Offset),
    /// The key's newest record is not the original of the dead letter, and their order is unknown.
    OtherValue(PartitionId, Offset),
    /// The key of the dead letter has no record left, as after the compaction of its tombstone.
    Vanished,
    /// The key has a record in another partition, which compaction keeps.
    AlsoIn(PartitionId),
    /// The key has a record or a tombstone in another partition that is newer than the replaced one.
    NewerIn(PartitionId),
    /// Partitions were added, and the key has no record yet in the one that producers now select.
    Grown { before: i32, now: i32, next_partition: PartitionId },
    /// The keys fit no partitioner, and this one was not found.
    Guessed,
    /// The key has a record that is in or behind an open transaction.
    Unstable,
    /// Not all records were read that could matter.
    Incomplete(Gap),
}

impl Doubt {
    /// Returns true if the source of the record is not the newest record of its key.
    pub fn is_outdated(&self) -> bool {
        matches!(
            self,
            Self::Outdated(..) | Self::Deleted(..) | Self::OtherValue(..) | Self::Vanished | Self::NewerIn(_)
        )
    }
}

impl TopicKeys {
    /// Returns `None` if the cleanup policy cannot be read.
    pub fn is_compacted(&self) -> Option<bool> {
        self.is_compacted
    }

    /// Returns false only if the cleanup policy is known to lack `compact`.
    pub fn may_be_compacted(&self) -> bool {
        self.is_compacted != Some(false)
    }

    /// Returns the partition that the topic's producers select for a key now.
    fn by_hash(&self, key: &[u8]) -> Option<PartitionId> {
        self.pattern.partitioner.by_key(key, self.partition_count)
    }

    /// Returns the partitions in which the newest record of a key is expected.
    pub(super) fn likely_partitions(&self, query: &KeyQuery) -> impl Iterator<Item = PartitionId> + use<> {
        query.partition.into_iter().chain(self.by_hash(&query.key))
    }

    pub(super) fn has_record(&self, key: &[u8], partition: PartitionId) -> bool {
        self.newest.get(key).is_some_and(|records| records.contains_key(&partition))
    }

    fn follows_other_records(&self, query: &KeyQuery) -> bool {
        query.partition.is_none() && self.stored_partitioner.is_none()
    }

    /// Returns true if it matters for a key that the topic cannot be read.
    pub(super) fn depends_on_records(&self, query: &KeyQuery) -> bool {
        self.may_be_compacted() || self.follows_other_records(query)
    }

    /// Returns the partitions whose older records could change the placement of a key.
    pub(super) fn search_scope(&self, query: &KeyQuery) -> SearchScope {
        let is_found = self.newest.contains_key(&query.key);
        let is_regular = matches!(self.pattern.fit, Fit::Exact | Fit::NoKeys);
        if self.may_be_compacted() {
            if query.is_tombstone || !is_regular {
                return SearchScope::All;
            }
            return if is_found || query.partition.is_some() {
                SearchScope::Likely
            } else {
                SearchScope::LikelyFirst
            };
        }

        if self.follows_other_records(query) && !is_regular && !is_found {
            SearchScope::All
        } else if matches!(self.pattern.fit, Fit::Grown(_)) {
            SearchScope::Likely
        } else {
            SearchScope::Nothing
        }
    }

    /// Returns the partition for a key, also for one that was not searched.
    pub fn partition(&self, query: &KeyQuery) -> Option<PartitionId> {
        self.select(query).0
    }

    /// Returns the newest record of a key in each partition. For a tombstone, only those that it could still delete count.
    fn homes<'a>(&'a self, query: &'a KeyQuery) -> impl Iterator<Item = &'a ConsumedRecord> + Clone {
        let records = self.newest.get(&query.key).into_iter().flat_map(BTreeMap::values);
        records.filter(|record| !query.is_tombstone || record.value.is_some())
    }

    fn select(&self, query: &KeyQuery) -> (Option<PartitionId>, Reason) {
        let by_hash = self.by_hash(&query.key);
        let newest =
            self.homes(query).max_by_key(|record| (record.timestamp_ms, Some(record.partition) == by_hash));
        let newest = newest.map(|record| record.partition);

        if let Some(source) = query.partition {
            // Without a partitioner that explains it, a record in another partition does not show that the key has moved.
            let has_moved = newest.is_some() && newest == by_hash && self.pattern.fit != Fit::Mixed;
            return if has_moved && newest != Some(source) {
                (newest, Reason::Key)
            } else {
                (Some(source), Reason::Source)
            };
        }
        match (self.stored_partitioner, newest) {
            (Some(stored), _) => (by_hash, Reason::Stored(stored)),
            (None, Some(_)) => (newest, Reason::Key),
            (None, None) => (by_hash, Reason::Pattern(self.pattern)),
        }
    }

    /// Returns the placement of a key that was searched.
    pub fn place(&self, query: &KeyQuery) -> Placement {
        let (partition, reason) = self.select(query);
        let mut placement = Placement {
            partition,
            reason,
            replaced: None,
            is_policy_unknown: self.is_compacted.is_none(),
            doubts: Vec::new(),
            valid_until: None,
        };
        if self.may_be_compacted() {
            self.add_effects_of_compaction(query, &mut placement);
        }

        let next_partition = self.by_hash(&query.key).filter(|next| Some(*next) != partition);
        match (self.pattern.fit, next_partition, reason) {
            (Fit::Grown(before), Some(next_partition), _) => {
                placement.doubts.push(Doubt::Grown { before, now: self.partition_count, next_partition });
            }
            (Fit::Mixed, _, Reason::Pattern(_)) => placement.doubts.push(Doubt::Guessed),
            _ => {}
        }
        placement.doubts.extend(self.gap.clone().map(Doubt::Incomplete));
        placement
    }

    /// Finds a record of the key that compaction keeps beside the new one, because it is in another partition.
    fn other_partition(&self, query: &KeyQuery, placement: &Placement) -> Option<Doubt> {
        let mut others = self.homes(query).filter(|record| Some(record.partition) != placement.partition);
        let replaced_at = match (&placement.replaced, query.source) {
            (Some(record), _) => Some(record.timestamp_ms),
            (None, Some(KeySource::Letter(letter))) => letter.timestamp_ms.map(Some),
            (None, _) => None,
        };
        match others.clone().find(|record| replaced_at.is_some_and(|time| record.timestamp_ms > time)) {
            Some(newer) => Some(Doubt::NewerIn(newer.partition)),
            None => {
                others.find(|record| record.value.is_some()).map(|record| Doubt::AlsoIn(record.partition))
            }
        }
    }

    /// Checks that the source of a record is still the newest record of its key.
    fn check_source(&self, query: &KeyQuery, placement: &Placement) -> Option<Doubt> {
        let source = query.source?;
        if let Some(newest) = &placement.replaced {
            let is_deleted_again = query.is_tombstone && newest.value.is_none();
            return if is_deleted_again { None } else { source.compare(query.partition, newest) };
        }

        let was_written = self.ends.values().any(|end| *end > Offset::ZERO);
        let is_absent = self.gap.is_none() && self.homes(query).all(|record| record.value.is_none());
        let is_revived =
            was_written && is_absent && !query.is_tombstone && !self.unstable.contains(&query.key);
        (is_revived && source.expects_original()).then_some(Doubt::Vanished)
    }

    fn add_effects_of_compaction(&self, query: &KeyQuery, placement: &mut Placement) {
        let in_partition = |partition| self.newest.get(&query.key)?.get(&partition);
        placement.replaced = placement.partition.and_then(in_partition).cloned();
        placement.valid_until = placement.partition.and_then(|partition| self.ends.get(&partition).copied());

        placement.doubts.extend(self.check_source(query, placement));
        placement.doubts.extend(self.other_partition(query, placement));
        if self.unstable.contains(&query.key) {
            placement.doubts.push(Doubt::Unstable);
        }
    }
}

/// Partitions that are searched for a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SearchScope {
    Nothing,
    /// Only [`TopicKeys::likely_partitions`].
    Likely,
    /// Those, and the others if they lack the key.
    LikelyFirst,
    All,
}
